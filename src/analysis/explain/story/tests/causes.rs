//! Which writes and faults a story has. Times are in tenths of a second.

use std::time::Duration;

use splitbrain_checkers::availability::FirstSuccess;
use splitbrain_checkers::history::Outcome;
use splitbrain_spec::workload::expect::Expectation;

use super::*;
use crate::judge::limits;
use crate::judge::limits::{Held, LimitView};

const TENTH: u64 = 100_000_000;

impl Scene {
    fn in_tenths(operations: &str) -> Scene {
        Scene::in_units(operations, TENTH)
    }

    fn isolates(mut self, node: &str, Range { start, end }: Range<u64>) -> Scene {
        let mut partition = synthetic::fault_window(start * TENTH, end * TENTH);
        let others = Vec::from_iter(ALL.iter().filter(|it| **it != node).map(|it| Name::from(*it)));
        let links = |other: &Name| {
            let (from, to) = (Name::from(node), other.clone());
            [Link { from: to.clone(), to: from.clone() }, Link { from, to }]
        };
        partition.cut = others.iter().flat_map(links).collect();
        partition.components = vec![others, vec![node.into()]];
        self.0.cluster.partitions.push(partition);
        self
    }

    fn has(self, kind: &str, nodes: &[&str], Range { start, end }: Range<u64>) -> Scene {
        self.fault(kind, nodes, start * TENTH..end * TENTH)
    }

    /// The counterexample has the last `count` operations.
    fn ends_with(self, count: usize) -> Scene {
        let all = self.0.history.operations.len();
        self.violates("convergent", &Vec::from_iter(all - count..all))
    }

    /// The last two operations are reads that differ.
    fn diverges(self) -> Scene {
        let mut scene = self.ends_with(2);
        scene.0.findings[0].anomaly = Some(Anomaly::Divergence);
        scene
    }

    /// The time of each fault in the story.
    fn faults(&self) -> Vec<u64> {
        let steps = self.story().steps.into_iter().filter(|it| it.event.kind == EventKind::Fault);
        steps.map(|it| it.event.time.0 / TENTH).collect()
    }

    fn step(&self, text: &str) -> Event {
        let step = self.story().steps.into_iter().find(|it| it.event.text.contains(text));
        step.unwrap_or_else(|| panic!("no `{text}` in {:#?}", self.texts())).event
    }
}

#[test]
fn the_delete_that_a_replica_missed_is_the_one_after_its_value() {
    for outcome in ["", "info"] {
        let operations = format!(
            "1 delete 54..55; 1 write 3 81..82; 1 delete 197..198 {outcome}
             1 replica-read -> nil 350..351; 3 replica-read -> 3 352..353"
        );
        let scene = Scene::in_tenths(&operations).isolates("n3", 40..60).isolates("n3", 180..250);
        let scene = scene.diverges();
        assert_eq!(scene.step("delete").time, Time(198 * TENTH));
        assert_eq!(scene.step("w(3)").time, Time(82 * TENTH));
        assert_eq!(scene.faults(), [180]);
    }
}

#[test]
fn a_rejected_delete_does_not_explain_a_missing_key() {
    let operations = "3 write 3 50..51; 2 delete 197..198 fail
                      1 replica-read -> nil 350..351; 3 replica-read -> 3 352..353";
    let scene = Scene::in_tenths(operations).isolates("n3", 40..60).isolates("n2", 180..250);
    let scene = scene.diverges();
    assert_eq!(scene.faults(), [40]);
    assert!(scene.texts().iter().all(|it| !it.contains("delete")), "{:#?}", scene.texts());
}

#[test]
fn a_wrong_count_goes_back_to_the_add_that_timed_out() {
    let scene = |operations: &str| {
        let scene = Scene::in_tenths(operations).isolates("n3", 50..120).isolates("n1", 241..300);
        scene.ends_with(1)
    };
    let only = scene("3 add 1 62..72 info; 1 replica-read -> 2 350..351");
    assert_eq!(only.step("add(1)").text, "n3 gave no definite response to add(1) on x");
    assert_eq!(only.faults(), [50]);
    // A read between the partitions tells in which of them the count went wrong.
    for (count, fault) in [(1, 241), (3, 50)] {
        let operations = format!(
            "3 add 1 62..72 info; 1 read -> {count} 200..201; 1 add 1 250..260 info
             1 read -> 4 350..351"
        );
        assert_eq!(scene(&operations).faults(), [fault]);
    }
}

#[test]
fn a_count_that_is_too_high_shows_at_its_read_and_not_at_later_adds() {
    let operations = "1 add 1 10..11; 2 read -> 2 20..21; 1 add 1 300..301";
    let scene = Scene::in_tenths(operations).violates("linearizable", &[1, 2]);
    assert_eq!(scene.step("-> 2").time, Time(21 * TENTH));
    assert_eq!(scene.step("add(1)").time, Time(11 * TENTH));
}

#[test]
fn a_wrong_total_follows_the_transfers_since_the_previous_read() {
    let operations = "1 transfer [0 1 5] 60..61; 2 read -> [5 15] 200..201
                      1 transfer [1 0 3] 250..251; 2 read -> [5 12] 260..261";
    let scene = Scene::in_tenths(operations).isolates("n1", 50..120).ends_with(1);
    assert_eq!((scene.step("transfer").time, scene.faults()), (Time(251 * TENTH), vec![]));
    let concurrent = Scene::in_tenths(&operations.replace("250..251", "250..270")).ends_with(1);
    assert_eq!(concurrent.step("n1 began transfer").time, Time(250 * TENTH));
}

#[test]
fn a_wrong_total_follows_the_transfers_that_raced() {
    let operations = "1 transfer [[from 0] [to 1] [amount 5]] 200..204
                      2 transfer [[from 0] [to 2] [amount 7]] 201..205
                      1 transfer [[from 3] [to 4] [amount 1]] 206..208
                      2 transfer [[from 1] [to 2] [amount 2]] 207..209
                      2 read -> [5 12] 210..211";
    let texts = Scene::in_tenths(operations).ends_with(1).texts().join("\n");
    let shows = |amount| texts.contains(&format!("amount {amount}"));
    assert_eq!([5, 7, 1, 2].map(shows), [true, true, false, false], "{texts}");
}

#[test]
fn replication_that_stopped_goes_back_to_the_fault_on_its_nodes() {
    let scene = |last_delivered: u64| {
        let operations = format!(
            "1 write@a 1 {last_delivered}..{}; 1 write@b 1 70..71; 1 write 7 125..126
             2 replica-read@a -> 1 340..341; 1 replica-read@b -> 1 342..343
             2 replica-read@b -> nil 344..345
             1 replica-read -> 7 350..351; 2 replica-read -> nil 352..353",
            last_delivered + 1
        );
        Scene::in_tenths(&operations).has("clock", &["n1"], 20..40).isolates("n3", 100..140)
    };
    let stopped = scene(30).has("pause", &["n2"], 120..130).diverges();
    assert_eq!(stopped.faults(), [20]);
    assert_eq!(
        stopped.step("on b").text,
        "n1 acknowledged w(1) on b, early in a series of its writes that n2 missed"
    );
    assert_eq!(scene(200).diverges().faults(), [0; 0]);
}

#[test]
fn a_value_has_its_write_even_if_that_was_not_acknowledged() {
    for (outcome, text) in [("info", "gave no definite response to"), ("fail", "rejected")] {
        let operations = format!(
            "2 write 47 90..91; 1 write 48 105..115 {outcome}
             1 replica-read -> 48 350..351; 2 replica-read -> 47 352..353"
        );
        let scene = Scene::in_tenths(&operations).isolates("n1", 100..200).diverges();
        assert_eq!(scene.step("w(48)").text, format!("n1 {text} w(48) on x"));
        assert_eq!((scene.step("w(47)").nodes, scene.faults()), (vec!["n2".into()], vec![100]));
    }
}

#[test]
fn without_a_fault_on_its_values_the_story_says_so() {
    let operations = "2 write@a 1 95..96; 1 write 1 100..101; 2 write 2 102..103
                      1 replica-read@a -> 1 340..341
                      1 replica-read -> 1 350..351; 2 replica-read -> 2 352..353";
    // On another node, over by then, and too late to keep the write from arriving.
    for (node, period) in [("n3", 20..70), ("n3", 90..150), ("n1", 20..70), ("n1", 200..250)] {
        let scene = Scene::in_tenths(operations).isolates(node, period).diverges();
        assert_eq!(scene.step("fault").text, "no fault affected n1 and n2 at this time");
        assert_eq!(scene.faults(), [0; 0]);
    }
    let scene = || Scene::in_tenths(operations);
    assert_eq!(scene().isolates("n1", 90..150).diverges().faults(), [90]);
    // A crash can take the write from the node that lacks it, but not from one that has it.
    assert_eq!(scene().has("kill", &["n1"], 200..250).diverges().faults(), [200]);
    assert_eq!(scene().has("kill", &["n2"], 200..250).diverges().faults(), [0; 0]);
    // A fault that never healed has no record.
    let mut interrupted = scene().isolates("n3", 20..70).diverges();
    interrupted.0.cluster.unhealed.push(synthetic::unhealed_fault(90 * TENTH));
    assert!(!interrupted.kinds().contains(&EventKind::NoFault));
}

#[test]
fn a_write_that_lost_to_a_skewed_clock_has_no_later_partition() {
    let operations = "1 write 1 30..31; 2 write 2 90..91; 2 replica-read -> 1 350..351";
    let scene = Scene::in_tenths(operations).has("clock", &["n1"], 20..40).isolates("n2", 150..200);
    assert_eq!(scene.has("clock", &["n1"], 150..200).loses(1).faults(), [20]);
}

#[test]
fn a_replica_that_alternates_was_not_repaired() {
    let faults = |earlier: &str| {
        let operations = format!(
            "2 write 1 110..111; 1 replica-read -> {earlier} 290..291; 1 replica-read -> 1 300..301
             1 replica-read -> nil 350..351; 2 replica-read -> 1 352..353"
        );
        Scene::in_tenths(&operations).isolates("n1", 100..200).diverges().faults()
    };
    assert_eq!([faults("nil"), faults("1")], [vec![100], vec![]]);
}

#[test]
fn a_lagging_replica_does_not_clear_the_crash_that_lost_a_write() {
    let faults = |node: u64| {
        let operations =
            format!("1 write 1 10..11; {node} read -> nil 50..51; 2 read -> nil 350..351");
        Scene::in_tenths(&operations).has("kill", &["n1"], 100..110).loses(0).faults()
    };
    assert_eq!([faults(2), faults(1)], [vec![100], vec![]]);
}

#[test]
fn an_undone_delete_is_a_value_that_is_back() {
    let operations = "1 write 3 10..11; 1 delete 110..111; 2 replica-read -> 3 350..351";
    let texts = Scene::in_tenths(operations).isolates("n3", 100..200).loses(1).texts();
    assert_eq!(texts[0], "n1 acknowledged w(3) on x");
    assert_eq!(texts.last().unwrap(), "the deleted value was back (r -> 3)");
}

#[test]
fn sets_differ_by_the_last_update_of_an_element() {
    let operations = "1 add 7 10..11; 1 add 8 12..13; 1 remove 7 110..111
                      1 replica-read -> [8] 350..351; 3 replica-read -> [7 8] 352..353";
    let scene = Scene::in_tenths(operations).isolates("n3", 100..200).diverges();
    assert_eq!(scene.step("remove(7)").time, Time(111 * TENTH));
    assert_eq!((scene.step("add").time, scene.faults()), (Time(11 * TENTH), vec![100]));
}

#[test]
fn a_read_of_a_newer_value_leads_to_its_write_and_to_a_rollback() {
    let with = |outcome: &str| {
        let operations = format!(
            "1 write 1 10..11; 1 write 2 105..106; 1 read -> 2 107..108
             2 write@y 1 140..141 {outcome}; 2 read -> 1 150..151"
        );
        Scene::of(&operations).partition().failover(130).violates("linearizable", &[0, 2, 4])
    };
    // A new leader that has committed nothing may only be catching up.
    assert_eq!(with("fail").patterns(), []);
    let scene = with("");
    assert_eq!(scene.step("w(2)").time, Time(106));
    assert_eq!(scene.texts().pop().unwrap(), "n2 served r -> 1 on x, stale for 44 ns");
    assert_eq!(scene.patterns(), [Rollback]);
}

#[test]
fn a_release_in_the_counterexample_leads_to_its_acquire() {
    let operations = "1 acquire 10..11; 2 acquire 50..51; 2 release 52..53; 1 release 100..101";
    let scene = Scene::in_tenths(operations).violates("convergent", &[0, 2, 3]);
    assert_eq!(scene.step("n1 acknowledged acquire").time, Time(11 * TENTH));
    assert_eq!(scene.step("n2 acknowledged acquire").time, Time(51 * TENTH));
}

#[test]
fn a_crash_follows_no_fault_that_was_over_on_another_node() {
    let crashes = |node, period| {
        let mut scene = Scene::in_tenths("1 write 1 10..11").has("kill", &[node], period);
        scene.0.diagnosis.crashes.push(("n2".into(), Time(300 * TENTH)));
        scene.violates("crash-free", &[])
    };
    assert_eq!(crashes("n1", 100..110).step("fault").text, "no fault affected n2 at this time");
    assert_eq!(crashes("n2", 100..110).faults(), [100]);
    assert_eq!(crashes("n1", 280..310).faults(), [280]);
    assert_eq!(crashes("n2", 100..110).has("restart", &["n2"], 200..200).faults(), [100, 200]);
}

#[test]
fn a_node_that_hung_before_the_first_fault_needs_none() {
    let operations = "1 write 1 20..21; 1 write 2 30..40; 1 write 3 41..50; 1 write 4 51..60; 1 write 5 300..310";
    for (start, faults) in [(200, &[][..]), (25, &[25])] {
        let mut scene = Scene::in_tenths(operations).has("pause", &["n1"], start..220);
        scene.0.history.operations[1..].iter_mut().for_each(|it| it.outcome = Outcome::Info);
        let scene = scene.violates("recovers", &[0, 4]);
        assert_eq!(scene.faults(), faults, "{:#?}", scene.texts());
        assert_eq!(needs_no_fault(&scene.0, "recovers"), faults.is_empty());
    }
}

#[test]
fn two_holders_of_a_lock_before_the_first_fault_need_none() {
    let operations = "1 acquire 20..21; 2 acquire 22..23; 1 release 30..31";
    for (start, expected) in [(200, true), (10, false)] {
        let scene = Scene::in_tenths(operations).has("pause", &["n1"], start..220);
        let scene = scene.violates("linearizable", &[0, 1, 2]);
        assert_eq!(needs_no_fault(&scene.0, "linearizable"), expected);
    }
}

#[test]
fn a_failed_run_tells_its_outage_and_that_it_had_not_ended() {
    let mut run = synthetic::consistent();
    let start = run.cluster.windows[1].began + Duration::from_secs(2);
    for it in run.history.operations.iter_mut().filter(|it| start <= it.invoke) {
        (it.outcome, it.error) = (Outcome::Fail, Some("503".into()));
    }
    run.availability.windows[4].to = run.history.end;
    run.cluster.partitions.clone_from(&run.cluster.windows);
    run.outcome.status = Status::Fail;
    let outage = Scene(run.clone()).step("no node served");
    assert!(outage.text.contains("writes for ≥ "), "{outage:?}");
    assert!(outage.time.since(start).max(start.since(outage.time)).as_secs() < 1, "{outage:?}");

    let never = FirstSuccess::Never { attempted: 100 };
    run.availability.recoveries.iter_mut().for_each(|it| it.after_cut = never);
    let limit = limits::judge(&"failover(writes)<1s".parse().unwrap(), &run);
    assert!(limit.measured.starts_with("≥ "), "{limit:?}");
}

#[test]
fn a_violated_limit_on_loss_follows_a_lost_write() {
    let operations =
        "1 write 1 50..51; 1 write 2 130..131; 1 write 3 205..206; 2 read -> nil 300..301";
    let Scene(mut run) = Scene::of(operations).partition().failover(210);
    run.findings.clear();
    run.diagnosis.violations.clear();
    run.durability.lost_writes = run.history.operations[..3].iter().map(|it| it.index).collect();
    run.plan.workload.expect = vec![Expectation::Limit("lost=0".parse().unwrap())];
    run.limits = vec![LimitView {
        limit: "lost=0".into(),
        result: Held::Invalid,
        measured: String::new(),
        value: None,
        cause: None,
    }];
    let scene = Scene(run);
    assert_eq!(scene.texts().pop().unwrap(), "w(2) was gone (r -> nil)");
    assert_eq!(scene.patterns(), [Rollback]);
}
