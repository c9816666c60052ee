use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::{Event, NOT_HELD, Operation, Value};
use splitbrain_checkers::notation;
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::workload::expect::Expectation;
use splitbrain_spec::{Diverges, PhaseSpec};
use splitbrain_workload::canaries::WATCH_MARK;

use super::*;
use crate as analysis;
use crate::judge::checks::durable;
use crate::judge::outcome::Status;
use crate::synthetic;

/// In the tests' histories, n3 is isolated from 100 until `HEAL`.
const HEAL: u64 = 200;
const SETTLE: u64 = 1000;
const DEADLINE: u64 = 30;
/// The result of a replica read at a node that does not hold the key.
const ELSEWHERE: i64 = -1;

/// Process `N` is at node `nN`. The key `w` is watched.
fn assess(data_type: &str, lines: &str) -> Replicas {
    compared(data_type, lines).0
}

fn compared(data_type: &str, lines: &str) -> (Replicas, (Convergence, Finding)) {
    compared_with(data_type, lines, &[])
}

/// The `faults` follow the partition.
fn compared_with(
    data_type: &str,
    lines: &str,
    faults: &[FaultRecord],
) -> (Replicas, (Convergence, Finding)) {
    let (plan, history, window) = recorded(data_type, lines);
    let mut finals = compare(&plan, &history).unwrap();
    let windows =
        Vec::from_iter([window].into_iter().chain(faults.iter().map(|it| it.stretch(&[]))));
    let timeline = Timeline { windows: &windows, faults, leaders: Vec::new() };
    (Replicas::of(&plan, &history, &timeline, &Exits::default(), &mut finals), finals)
}

fn recorded(data_type: &str, lines: &str) -> (RunSpec, History, Partition) {
    static BASE: std::sync::LazyLock<(RunSpec, Partition)> = std::sync::LazyLock::new(|| {
        let mut data = synthetic::consistent();
        (data.plan, data.cluster.windows.remove(0))
    });
    let (mut plan, window) = BASE.clone();
    plan.decisions.watches_replicas = true;
    plan.workload.data_type = splitbrain_workload::find(data_type).unwrap();
    plan.workload.phases.retain(PhaseSpec::is_fault);
    plan.workload.phases.push(PhaseSpec::Settle { limit: Duration::from_nanos(DEADLINE) });
    let components = vec![vec!["n1".into(), "n2".into()], vec!["n3".into()]];
    let window = Partition {
        components,
        commanded: Time(100),
        began: Time(100),
        heal_commanded: Time(HEAL),
        healed: Some(Time(HEAL)),
        ..window
    };
    let mut history = History::default();
    history.operations.extend(
        lines.lines().filter(|it| !it.is_empty()).flat_map(|it| notation::history(it).operations),
    );
    history.operations.sort_by_key(|it| it.invoke);
    for (index, operation) in (0..).zip(&mut history.operations) {
        (operation.index, operation.node) = (index, Some(format!("n{}", operation.process).into()));
        if operation.output == Value::Int(ELSEWHERE) {
            (operation.outcome, operation.error) = (Outcome::Fail, Some(NOT_HELD.into()));
        }
    }
    let marks = [("heal", HEAL), ("settle", SETTLE), (READ_REPAIR_MARK, 2 * SETTLE)];
    history.nemesis = marks.map(|(f, time)| synthetic::mark(f, Time(time))).into();
    history.nemesis.push(Event {
        value: Value::list(["w".into()]),
        ..synthetic::mark(WATCH_MARK, Time(HEAL))
    });
    history.nemesis.sort_by_key(|it| it.time);
    (plan, history, window)
}

fn poll(key: &str, time: u64, values: [i64; 3]) -> String {
    (1..)
        .zip(values)
        .map(|(node, value)| format!("{node} replica-read@{key} -> {value} {time}..{}\n", time + 1))
        .collect()
}

fn finals(key: &str, values: [i64; 3]) -> String {
    [10, 20, 30].map(|time| poll(key, SETTLE + time, values)).concat()
}

#[test]
fn a_loss_says_whether_every_replica_had_returned_the_write() {
    for (polled, expected) in [([2, 2, 2], true), ([1, 1, 2], false)] {
        let writes = "1 write@k 1 10..11\n3 write@k 2 20..21\n".to_string();
        let losses =
            assess("register", &(writes + &poll("k", 50, polled) + &finals("k", [1; 3]))).losses;
        assert_eq!(Vec::from_iter(losses.iter().map(|it| it.was_replicated)), [expected]);
    }
}

#[test]
fn the_three_answers_match_their_definitions_on_random_registers() {
    let mut seen = std::collections::BTreeSet::new();
    for seed in 0..2000 {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let last = random.random_range(1..=4);
        let write = |value| {
            format!("{} write@k {value} 1{value}0..1{value}5\n", random.random_range(1..=3))
        };
        let writes: String = (1..=last).map(write).collect();
        let common = random.random_range(1..=5);
        let values = [(); 3]
            .map(|()| if random.random_bool(0.8) { common } else { random.random_range(1..=5) });
        let Replicas { answers, eventual, .. } =
            assess("register", &(writes + &finals("k", values)));

        let agree = values.iter().all(|it| *it == values[0]);
        let (invented, discarded) =
            (values.iter().any(|it| *it > last), values.iter().all(|it| *it < last));
        let found = (answers.agree, answers.invented > 0, answers.discarded > 0);
        assert_eq!(found, (Some(agree), invented, discarded), "seed {seed}");
        assert_eq!(eventual.validity.is_invalid(), !agree || invented, "seed {seed}");
        seen.insert(found);
    }
    assert_eq!(seen.len(), 6);
}

#[test]
fn the_true_time_to_agreement_lies_within_the_bounds() {
    const LONGEST_STEP: u64 = 30;
    for seed in 0..300 {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let arrivals = [(); 3].map(|()| random.random_range(0..600));
        // The other key is not watched, and must not loosen the bounds.
        let mut lines =
            "1 write@w 1 10..11\n1 write@w 2 110..111\n1 write@k 1 120..121\n".to_string();
        for (node, arrival) in (1..).zip(arrivals) {
            let mut time = HEAL;
            while time < 900 {
                let [invoke, effect, complete] = [(); 3].map(|()| {
                    time += random.random_range(1..=LONGEST_STEP / 3);
                    time
                });
                let value = 1 + u8::from(effect >= HEAL + arrival);
                lines += &format!("{node} replica-read@w -> {value} {invoke}..{complete}\n");
            }
        }
        let answers =
            assess("register", &(lines + &finals("w", [2; 3]) + &finals("k", [1; 3]))).answers;
        let ((least, most), truth) = (answers.time().unwrap(), arrivals.into_iter().max().unwrap());
        assert!((least..=most).contains(&Duration::from_nanos(truth)), "seed {seed}: {answers:?}");
        assert!(most - least <= Duration::from_nanos(2 * LONGEST_STEP), "seed {seed}: {answers:?}");
    }
}

#[test]
fn without_watched_keys_the_time_is_only_an_upper_bound() {
    let answers =
        assess("register", &format!("1 write@w 1 110..111\n{}", finals("w", [1; 3]))).answers;
    assert_eq!(answers.time(), Some((Duration::ZERO, Duration::from_nanos(SETTLE + 11 - HEAL))));
}

#[test]
fn a_counter_that_is_too_low_discarded_writes_and_one_that_is_too_high_invented_some() {
    for (sum, discarded, invented) in [(1, 1, 0), (2, 0, 0), (3, 0, 1)] {
        let lines = format!("1 add@k 1 110..111\n3 add@k 1 120..121\n{}", finals("k", [sum; 3]));
        let Replicas { answers, eventual, .. } = assess("counter", &lines);
        assert_eq!((answers.discarded, answers.invented), (discarded, invented));
        assert_eq!(eventual.validity.is_valid(), invented == 0);
        let excess =
            "1 counter is too high (k is 3, but its increments add up to 2); the nodes agree";
        assert_eq!(eventual.summary == excess, invented == 1, "{}", eventual.summary);
    }
}

#[test]
fn a_pass_needs_a_key_that_was_last_written_in_the_fault_on_each_side() {
    let mut lines: String = (1..=5).map(|it| format!("3 write@k {it} 1{it}0..1{it}5\n")).collect();
    lines += &format!(
        "1 write@k 6 300..301\n1 write@a 1 110..111\n{}{}",
        finals("k", [6; 3]),
        finals("a", [1; 3])
    );
    let Validity::Unknown { reason } = assess("register", &lines).eventual.validity else {
        panic!()
    };
    assert!(reason.starts_with("no key was last written at n3 during"), "{reason}");
    let covered =
        assess("register", &format!("{lines}3 write@b 1 170..171\n{}", finals("b", [1; 3])));
    assert_eq!((covered.eventual.validity, covered.blind_spot), (Validity::Valid, None));
}

#[test]
fn divergence_names_the_node_and_conflicts_name_the_winner() {
    let writes = "1 write@k 1 110..111\n3 write@k 2 120..121\n";
    let diverged = assess("register", &(writes.to_string() + &finals("k", [1, 1, 2])));
    assert_eq!(diverged.eventual.summary, "nodes disagree on 1 of 1 key: n3 differs on 1 key");
    let agreed = assess("register", &(writes.to_string() + &finals("k", [1; 3])));
    let sides = &agreed.answers.conflicts[0].sides;
    assert_eq!(Vec::from_iter(sides.iter().map(|it| (it.won, it.lost))), [(1, 0), (0, 1)]);
}

#[test]
fn repair_by_reads_is_told_from_slow_repair() {
    let writes = ["k", "w"]
        .map(|key| format!("1 write@{key} 1 10..11\n1 write@{key} 2 110..111\n"))
        .concat();
    let repaired = |polls: &[String]| {
        let answers =
            assess("register", &(polls.concat() + &writes + &finals("w", [2; 3]))).answers;
        (answers.agree, answers.repaired_by_reads)
    };
    let late = poll("k", SETTLE, [2, 2, 1]) + &finals("k", [2; 3]);
    assert_eq!(repaired(&[poll("w", 300, [2; 3]), late.clone()]), (Some(true), 1));
    assert_eq!(repaired(&[poll("w", 900, [2, 2, 1]), late]), (Some(true), 0));
    assert_eq!(
        repaired(&[finals("k", [2, 2, 1]), poll("k", 2 * SETTLE, [2; 3])]),
        (Some(false), 1)
    );
    assert_eq!(
        repaired(&[finals("k", [2, 2, 1]), poll("k", 2 * SETTLE, [2, 2, 1])]),
        (Some(false), 0)
    );
}

/// Whether `convergent` is violated if one of the replicas misses the write at second 10 in all polls,
/// which go on until 3 s after `settle`. The limit is 30 s.
fn is_violated(for_hunt: bool, heal: u64, settle: u64, is_marked: bool) -> bool {
    let mut plan = RunSpec { for_hunt, ..synthetic::consistent().plan };
    plan.workload.phases = vec![PhaseSpec::Settle { limit: Duration::from_secs(30) }];
    (plan.workload.checks, plan.workload.expect) = (vec![Check::Convergent], Vec::new());
    let at = |second: u64| Time(second * 1_000_000_000);
    let operation = |line: &str, second| Operation {
        invoke: at(second),
        complete: Some(Time(at(second).0 + 1)),
        ..notation::history(line).operations.remove(0)
    };
    let mut history = History { end: at(settle + 3), ..History::default() };
    history.operations.push(operation("0 write@k 1 0..1", 10));
    for second in 11..=settle + 3 {
        for (position, node) in plan.target.nodes.database_names().into_iter().enumerate() {
            let value = if position == 0 { "nil" } else { "1" };
            let read = operation(&format!("1 replica-read@k -> {value} 0..1"), second);
            let index = history.operations.len() as u64;
            history.operations.push(Operation { node: Some(node), index, ..read });
        }
    }
    history.nemesis.push(synthetic::mark("heal", at(heal)));
    history.nemesis.extend(is_marked.then(|| synthetic::mark("settle", at(settle))));
    let validity = compare(&plan, &history).unwrap().1.validity;
    assert!(!validity.is_valid());
    validity.is_invalid()
}

#[test]
fn in_a_hunt_a_disagreement_must_outlast_the_limit_from_the_last_write_and_heal() {
    assert!(is_violated(true, 9, 37, true));
    assert!(!is_violated(true, 9, 20, true), "it had 13 s");
    assert!(!is_violated(true, 30, 37, true), "it had 10 s since the heal");
    assert!(!is_violated(false, 9, 37, true), "other runs count from `settle`");
}

#[test]
fn a_comparison_that_was_interrupted_shows_no_violation() {
    assert!(!is_violated(true, 11, 37, false));
}

#[test]
fn each_question_needs_its_own_excuse() {
    use Status::{Fail, Pass, Unknown};
    let undecided = poll("u", SETTLE, [1; 3]) + "1 write@u 1 1..2\n";
    let missing = finals("m", [0; 3]).replace("-> 0", "-> nil");
    let mut data = synthetic::consistent();
    // With CP and with AP expected, then both with `diverges` in the target, then CP with it in the workload.
    for (what, reads, statuses) in [
        ("agreed", finals("k", [2; 3]), [Pass; 5]),
        ("sharded", finals("k", [2, ELSEWHERE, ELSEWHERE]), [Pass; 5]),
        ("discarded", finals("k", [1; 3]), [Fail, Pass, Fail, Pass, Fail]),
        ("diverged", finals("k", [1, 1, 2]), [Fail, Fail, Pass, Pass, Pass]),
        ("undecided", finals("k", [2; 3]) + &undecided, [Unknown, Unknown, Pass, Pass, Pass]),
        (
            "discarded, undecided",
            finals("k", [1; 3]) + &undecided,
            [Fail, Unknown, Fail, Pass, Fail],
        ),
        ("no rival", finals("k", [2; 3]) + &missing + "3 write@m 3 130..131", [Fail; 5]),
        ("invented", finals("k", [2, 2, 9]), [Fail; 5]),
        (
            "a delete lost a conflict",
            finals("k", [2; 3]) + "1 delete@k 130..131",
            [Fail, Pass, Fail, Pass, Fail],
        ),
        (
            "a single delete was undone",
            finals("k", [2; 3]) + &finals("d", [4; 3]) + "3 write@d 4 5..6\n3 delete@d 130..131",
            [Fail; 5],
        ),
    ] {
        let lines = format!("1 write@k 1 110..111\n3 write@k 2 120..121\n{reads}");
        let (replicas, (finals, convergent)) = compared("register", &lines);
        let (plan, history, _) = recorded("register", &lines);
        let run = durable::Run {
            plan: &plan,
            history: &history,
            windows: &[],
            faults: &[],
            is_complete: true,
        };
        data.durability = durable::assess(&run, Some(&finals));
        (data.replicas, data.convergence) = (Some(replicas), Some(finals));
        data.findings[1] = synthetic::result(convergent);
        let cases = [
            (Kind::CP, false, false),
            (Kind::AP, false, false),
            (Kind::CP, true, false),
            (Kind::AP, true, false),
            (Kind::CP, false, true),
        ];
        let status = |(kind, in_target, in_workload): (Kind, bool, bool)| {
            (data.verdict.kind, data.plan.workload.expect) =
                (kind, vec![Expectation::Verdict(kind)]);
            data.plan.target.replication.diverges = in_target.then_some(Diverges::Always(true));
            data.plan.workload.tolerance.diverges = in_workload.then_some(Diverges::Always(true));
            crate::synthetic::outcome(&data).status
        };
        assert_eq!(cases.map(status), statuses, "{what}");
    }
}

#[test]
fn a_diverged_counter_has_discarded_nothing() {
    let lines = format!("1 add@k 1 110..111\n3 add@k 2 120..121\n{}", finals("k", [1, 1, 2]));
    let answers = assess("pn-counter", &lines).answers;
    assert_eq!((answers.agree, answers.discarded, answers.invented), (Some(false), 0, 0));
}

#[test]
fn an_interrupted_repair_adds_to_the_upper_bound() {
    let seconds = Duration::from_secs;
    let heal = |(least, most): (u64, Option<u64>)| Heal {
        fault: None,
        at_least: seconds(least),
        at_most: most.map(seconds),
    };
    let heals = [(1, Some(2)), (3, None), (1, Some(2))].map(heal).into();
    let answers = Answers { heals, ..assess("register", &finals("k", [1; 3])).answers };
    assert_eq!(answers.time(), Some((seconds(3), seconds(5))));
}

#[test]
fn a_key_that_no_node_holds_is_not_excused() {
    let undecidable = |values| {
        let read = format!("1 read@k -> 1 {0}..{0}\n", SETTLE + 50);
        let replicas =
            assess("register", &format!("1 write@k 1 110..111\n{}{read}", finals("k", values)));
        assert_eq!(replicas.answers.agree, None);
        replicas.undecidable
    };
    assert_eq!(undecidable([ELSEWHERE; 3]), None);
}

#[test]
fn a_later_fault_hides_no_divergence_and_an_unjudged_heal_is_named() {
    let [commanded, began, heal_commanded, healed] = [500, 500, 600, 600].map(Time);
    let next = [FaultRecord {
        commanded,
        began,
        heal_commanded,
        healed,
        ..analysis::measure::cost::tests::slow(0, 0)
    }];
    let stale = |from: u64, to: u64| [from, to].map(|time| poll("w", time, [2, 2, 1])).concat();
    for (what, reads, has_diverged, is_judged) in [
        ("agreed", stale(201, 210) + &poll("w", 220, [2; 3]), false, true),
        ("agreed before the next fault", stale(201, 400) + &poll("w", 410, [2; 3]), false, true),
        ("stuck", stale(201, 400), true, true),
        ("before the deadline", stale(201, 210), false, false),
        ("just restarted", stale(480, 490), false, false),
        ("unread", String::new(), false, false),
    ] {
        let lines =
            format!("1 write@w 1 10..11\n1 write@w 2 110..111\n{reads}{}", finals("w", [2; 3]));
        let Replicas { answers, eventual, .. } = compared_with("register", &lines, &next).0;
        assert_eq!(eventual.validity.is_invalid(), has_diverged, "{what}");
        assert_eq!(answers.agree, Some(!has_diverged), "{what}");
        assert_eq!(answers.unjudged.is_empty(), is_judged, "{what}");
        let words = if has_diverged { "n3 differs on 1 key after fault 1" } else { "(sampled)" };
        assert!(eventual.summary.contains(words), "{what}: {}", eventual.summary);
    }
}

#[test]
fn a_run_that_ended_before_settle_lacks_its_final_reads() {
    let mut history = notation::history("1 write@k 1 300..301");
    history.nemesis.push(synthetic::mark("heal", Time(HEAL)));
    let (finals, _) = compare(&synthetic::consistent().plan, &history).unwrap();
    assert_eq!(
        finals.agreement,
        Agreement::Unknown { reason: "the final reads are missing".into() }
    );
}

#[test]
fn shards_without_replicas_are_checked_at_the_node_of_each_key() {
    let agrees = |is_single_copy: bool, reads: String| {
        let lines = "1 write@k 1 10..11\n1 write@k 2 20..21\n".to_string() + &reads;
        let (plan, history, _) = recorded("register", &lines);
        let check = |history: &History, nodes: &[Name]| {
            convergence::check(history, nodes, &Default::default())
        };
        let (mut finals, mut finding) = check(&history, &plan.target.nodes.replicas());
        unreplicated::check_alone(&history, (&mut finals, &mut finding), is_single_copy, check);
        (matches!(finals.agreement, Agreement::Agreed { .. }), finding.validity.is_valid())
    };
    let at_n2 = |value| finals("k", [ELSEWHERE, value, ELSEWHERE]);
    assert_eq!(agrees(true, at_n2(2)), (true, true));
    assert_eq!(agrees(false, at_n2(2)), (false, false));
    assert_eq!(agrees(true, at_n2(1)), (true, false), "a lost write");
    assert_eq!(agrees(true, at_n2(9)), (true, false), "an invented value");
    assert_eq!(agrees(true, poll("k", SETTLE + 10, [ELSEWHERE, 2, ELSEWHERE])), (false, false));
}

#[test]
fn a_shard_without_replicas_decides_whether_it_lost_a_write() {
    for (data_type, write, kept, gone) in [
        ("register", "write", "1", "nil"),
        ("set", "add", "[1]", "[]"),
        ("counter", "add", "1", "0"),
    ] {
        for (state, lost) in [(kept, 0), (gone, 1)] {
            let mut lines = format!("1 {write}@k 1 10..11");
            for time in [1001, 1011, 1021] {
                for (node, state) in [(1, state), (2, "-1"), (3, "-1")] {
                    lines += &format!("\n{node} replica-read@k -> {state} {time}..{}", time + 1);
                }
            }
            let (mut plan, history, _) = recorded(data_type, &lines);
            plan.decisions.tracks_loss = true;
            let (windows, faults) = (&[], &[]);
            let run =
                durable::Run { plan: &plan, history: &history, windows, faults, is_complete: true };
            let found = durable::assess(&run, None);
            assert_eq!((found.acknowledged, found.lost), (1, lost), "{lines}");
            assert!(lost > 0 || found.open.is_none(), "{lines}: {:?}", found.open);
        }
    }
}

#[test]
fn replicas_that_differ_leave_a_loss_open_unless_all_clients_read_the_write() {
    for (read, is_open) in [(2, false), (1, true)] {
        let writes = "1 write@k 1 10..11\n1 write@k 2 110..111\n";
        let lines = format!("{writes}{}3 read@k -> {read} 1040..1041", finals("k", [2, 2, 1]));
        let (mut plan, mut history, _) = recorded("register", &lines);
        (plan.decisions.tracks_loss, history.end) = (true, Time(1041));
        let (windows, faults) = (&[], &[]);
        let run =
            durable::Run { plan: &plan, history: &history, windows, faults, is_complete: true };
        let found = durable::assess(&run, None);
        assert_eq!((found.lost, found.open.is_some()), (0, is_open), "{:?}", found.open);
    }
}
