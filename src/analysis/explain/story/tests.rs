//! Each pattern with its evidence, and without one part of it. Times are in nanoseconds, and a process
//! runs on the node of its number.

mod causes;
mod occurrences;
mod wording;

use std::ops::Range;

use serde_json::json;
use splitbrain_checkers::convergence::{Cell, Convergence, KeyState, KeyStatus};
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::partition::Proof as Verification;
use splitbrain_store::LeaderSample;

use super::Pattern::*;
use super::*;
use crate::explain::violations;
use crate::explain::violations::{Proof, Timing, Violation, ViolationKind};
use crate::judge::checks::Anomaly;
use crate::judge::outcome::Status;
use crate::synthetic;

const SECOND: u64 = 1_000_000_000;

struct Scene(RunData);

impl Scene {
    /// Without faults, and checked for linearizability. Semicolons separate the operations.
    fn of(operations: &str) -> Scene {
        Scene::in_units(operations, 1)
    }

    /// With times in units of this many nanoseconds.
    fn in_units(operations: &str, unit: u64) -> Scene {
        Scene(synthetic::of_operations(operations, unit))
    }

    /// Isolates n1 from 100 to 200.
    fn partition(mut self) -> Scene {
        self.0.cluster.partitions.push(synthetic::fault_window(100, 200));
        self
    }

    fn fault(mut self, kind: &str, nodes: &[&str], Range { start, end }: Range<u64>) -> Scene {
        let file = json!({ "node": "n1", "path": "wal", "bytes": 7 });
        let dropped = json!({ "files": [file], "more_files": 0, "directory_changes": 0 });
        let record = json!({
            "fault": kind, "name": format!("{kind} {}", nodes.join(" ")), "nodes": nodes,
            "commanded": start, "began": start, "heal_commanded": end, "healed": end,
            "pulse": { "wanted": 1, "kept": 1 },
            "effect": { "dropped": (kind == "power-cut").then_some(dropped) },
        });
        self.0.cluster.faults.push(serde_json::from_value(record).unwrap());
        self
    }

    fn leader(mut self, node: &str, term: Range<u64>) -> Scene {
        let samples = &mut self.0.cluster.samples;
        samples.extend((0..400).step_by(5).map(|time| LeaderSample {
            asked: Time(time),
            responded: Time(time),
            node: Some(node.into()),
            leader: term.contains(&time).then(|| node.into()),
        }));
        samples.sort_by_key(|it| it.responded);
        self
    }

    /// n2 is elected at 120, and n1 leads until `end`.
    fn failover(self, end: u64) -> Scene {
        self.leader("n1", 0..end).leader("n2", 120..400)
    }

    /// The samples so far become those of shards.
    fn sharded(mut self) -> Scene {
        self.0.cluster.shard_samples = std::mem::take(&mut self.0.cluster.samples);
        self
    }

    /// The final reads find the key `x` at these nodes only.
    fn held_by(mut self, nodes: &[&str]) -> Scene {
        let cells = nodes.iter().map(|it| Cell { node: (*it).into(), last: None }).collect();
        let keys = vec![KeyState { key: "x".into(), status: KeyStatus::Agreed, cells }];
        self.0.convergence =
            Some(Convergence { keys, ..synthetic::consistent().convergence.unwrap() });
        self
    }

    /// Replaces the finding with one whose counterexample has the operations at these positions.
    fn violates(mut self, check: &str, positions: &[usize]) -> Scene {
        let operations =
            positions.iter().map(|it| self.0.history.operations[*it].clone()).collect();
        let witness =
            Witness { sentence: String::new(), operations, arrows: Vec::new(), instead: None };
        let validity = Validity::Invalid { witness: Box::new(witness) };
        let finding =
            Finding { check: check.into(), validity, ..self.0.findings[0].finding.clone() };
        self.0.findings = vec![synthetic::result(finding)];
        self.0.diagnosis.violations = violations::of_run(&self.0);
        self
    }

    /// The last operation shows that this write is lost.
    fn loses(self, write: usize) -> Scene {
        let last = self.0.history.operations.len() - 1;
        let Scene(mut run) = self.violates("durable", &[write, last]);
        let operation = &run.history.operations[write];
        run.diagnosis.violations = vec![Violation {
            kind: ViolationKind::LostWrite,
            time: end(operation),
            timing: Timing::Healthy,
            node: operation.node.clone(),
            proof: Proof::Lost { write, key: None, final_reads: vec![last] },
        }];
        Scene(run)
    }

    fn explains(mut self, sentence: &str, instead: Option<&str>) -> Scene {
        if let Validity::Invalid { witness } = &mut self.0.findings[0].finding.validity {
            (witness.sentence, witness.instead) = (sentence.into(), instead.map(Into::into));
        }
        self
    }

    fn texts(&self) -> Vec<String> {
        self.story().steps.into_iter().map(|it| it.event.text).collect()
    }

    fn story(&self) -> Story {
        let story = of_run(&self.0);
        assert!((3..=6).contains(&story.steps.len()), "{story:#?}");
        assert!(story.steps.is_sorted_by_key(|it| it.event.time), "{story:#?}");
        story
    }

    fn patterns(&self) -> Vec<Pattern> {
        self.story().patterns
    }

    fn kinds(&self) -> Vec<EventKind> {
        self.story().steps.iter().map(|it| it.event.kind).collect()
    }
}

const ALL: &[&str] = &["n1", "n2", "n3"];
const BOTH_WRITE: &str = "2 write 1 130..131; 1 write 2 140..141; 1 read -> 1 300..301";
const STALE_AT_N1: &str = "2 write 1 10..11; 2 write 2 130..131; 1 read -> 1 150..151";
const GONE: &str = "1 write 1 50..51; 2 read -> nil 300..301";

#[test]
fn a_split_brain_has_its_steps_and_the_cluster_at_each() {
    let story = Scene::of(BOTH_WRITE).partition().failover(210).loses(1).story();
    assert_eq!(story.title(), "How it happened: split brain, rollback");
    let times = Vec::from_iter(story.steps.iter().map(|it| it.event.time.0));
    assert_eq!(times, [100, 120, 131, 141, 141, 301]);
    let cluster = |step: usize| {
        let Cluster { nodes, blocked } = &story.steps[step].cluster;
        (blocked.len(), [0, 1].map(|it| (nodes[it].leader, nodes[it].value.as_deref())))
    };
    assert_eq!(cluster(0), (4, [(true, None), (false, None)]));
    assert_eq!(cluster(4), (4, [(true, Some("2")), (true, Some("1"))]));
    assert_eq!(cluster(5), (0, [(false, Some("1")), (true, Some("1"))]));
    let json = serde_json::to_value(&story).unwrap();
    assert_eq!(json["patterns"], json!(["split-brain", "rollback"]));
    assert_eq!(json["steps"][1]["text"], "n2 became leader");
    let both = &story.steps[4].event.text;
    assert!(both.ends_with("such as w(2) on x at n1 and w(1) on x at n2"), "{both}");
}

#[test]
fn a_split_brain_needs_two_leaders_that_write_across_a_verified_partition() {
    let scene = |operations: &str| Scene::of(operations).partition().loses(1);
    assert_eq!(scene(BOTH_WRITE).patterns(), []);
    assert_eq!(scene(BOTH_WRITE).failover(115).patterns(), [Rollback]);
    assert_eq!(scene(&BOTH_WRITE.replace("131", "131 info")).failover(210).patterns(), [Rollback]);
    assert_eq!(scene(BOTH_WRITE).leader("n1", 0..400).leader("n2", 0..400).patterns(), []);
    let mut leaking = scene(BOTH_WRITE).failover(210);
    leaking.0.cluster.partitions[0].proof = Verification::Missing { reason: "leak".into() };
    assert_eq!(leaking.patterns(), []);
    let later = format!("{BOTH_WRITE}; 2 write@y 1 310..311; 2 read@y -> nil 320..321");
    assert_eq!(Scene::of(&later).partition().failover(210).loses(3).patterns(), []);
}

#[test]
fn only_the_failover_of_its_own_shard_explains_a_lost_write() {
    // n2 replaces n1 in the partition. The whole cluster's samples follow the other shard, where n4 replaces n3.
    let scene = || {
        let other = |it: Scene| it.leader("n3", 0..250).leader("n4", 260..400);
        let scene = Scene::of(GONE).partition().fault("kill", &["n3"], 250..280);
        other(scene.failover(210).leader("n3", 0..250).sharded()).loses(0)
    };
    let elections = |scene: Scene| {
        Vec::from_iter(scene.texts().into_iter().filter(|it| it.contains("became leader")))
    };
    assert_eq!(elections(scene().held_by(&["n1", "n2"])), ["n2 became leader"]);
    assert_eq!(scene().held_by(&["n1", "n2"]).patterns(), [Rollback]);
    // Without replica reads, the key's shard is unknown.
    assert_eq!((elections(scene()), scene().patterns()), (vec![], vec![]));
    let one_shard_was_hit =
        Scene::of(GONE).partition().failover(210).leader("n3", 0..400).sharded();
    assert_eq!(one_shard_was_hit.failover(210).loses(0).patterns(), [Rollback]);
}

#[test]
fn a_leader_that_returns_after_the_heal_has_its_step() {
    let scene = Scene::of("2 write 1 150..151; 1 read -> nil 300..301").partition();
    let mut scene = scene.leader("n1", 0..400).leader("n2", 120..230);
    let samples = scene.0.cluster.samples.iter_mut();
    for sample in samples.filter(|it| (110..240).contains(&it.asked.0)) {
        sample.leader.take_if(|it| it.as_str() == "n1");
    }
    let mut texts = scene.loses(0).texts();
    texts.retain(|it| it.contains("became leader"));
    assert_eq!(texts, ["n2 became leader", "n1 became leader again"]);
}

#[test]
fn a_deposed_leader_has_a_successor_and_has_not_stepped_down() {
    let scene = || Scene::of(STALE_AT_N1).partition();
    assert_eq!(scene().failover(210).patterns(), [DeposedLeaderRead]);
    assert_eq!(scene().failover(140).patterns(), []);
    assert_eq!(scene().leader("n1", 0..400).patterns(), []);
    let paused = Scene::of(STALE_AT_N1).fault("pause", &["n1"], 100..150).failover(100).story();
    assert_eq!(paused.patterns, [DeposedLeaderRead]);
    assert_eq!(paused.steps[1].cluster.nodes[0].state, Liveness::Paused);
}

#[test]
fn a_leader_that_reads_stale_while_healthy_is_not_blamed_for_being_deposed() {
    let cached = format!("1 write@y 1 20..21; 1 read@y -> nil 30..31; {STALE_AT_N1}");
    let scene = Scene::of(&cached).partition().failover(210).violates("linearizable", &[0, 3, 4]);
    assert_eq!(scene.patterns(), [NoFaultNeeded]);
}

#[test]
fn a_violation_before_any_fault_has_its_operation_and_is_told_apart() {
    let cached = format!("1 write@y 1 20..21; 1 read@y -> nil 30..31; {STALE_AT_N1}");
    let scene = Scene::of(&cached).partition().violates("linearizable", &[0, 3, 4]);
    let early = "the linearizable check was violated before any fault, when n1 served \
                 r -> nil on y; the other steps show a later violation";
    assert!(scene.texts().iter().any(|it| it.ends_with(early)), "{:#?}", scene.texts());
    assert!(needs_no_fault(&scene.0, "linearizable"));
}

#[test]
fn a_violation_without_a_pattern_gives_way_to_a_counterexample_from_before_the_faults() {
    let early = "1 add@y 1 20..21; 1 read@y -> 0 30..31";
    let scene = || Scene::of(&format!("{early}; 2 add 1 110..111; 2 read -> 0 300..301"));
    let scene = || scene().fault("kill", &["n2"], 100..200);
    let mut run = scene().violates("durable", &[2, 3]).0;
    run.findings.extend(scene().violates("linearizable", &[0, 1]).0.findings);
    run.findings.sort_by_key(|it| it.check != "durable");
    run.diagnosis.violations = violations::of_run(&run);
    let story = Scene(run).story();
    assert_eq!(story.check.as_deref(), Some("linearizable"));
    assert!(story.steps.iter().all(|it| !it.event.text.contains("kill")), "{story:#?}");
}

#[test]
fn a_lagging_replica_is_behind_another_and_catches_up() {
    let reads = ["3 read -> 2 140..141", "3 read -> 2 160..161", "1 read -> 2 300..301"];
    let scene =
        |reads: &[&str]| Scene::of(&format!("{STALE_AT_N1};{}", reads.join(";"))).partition();
    assert_eq!(scene(&reads).patterns(), [LaggingReplica]);
    for omitted in 0..reads.len() {
        let mut fewer = reads.to_vec();
        fewer.remove(omitted);
        assert_eq!(scene(&fewer).patterns(), [], "{fewer:?}");
    }
    assert_eq!(scene(&reads).leader("n1", 0..400).patterns(), []);
    assert_eq!(scene(&[&reads.join(";"), "1 read -> 2 135..136"]).patterns(), []);
}

#[test]
fn a_rollback_loses_the_last_writes_of_a_leader_whose_successor_never_had_them() {
    let patterns = |more: &str, killed| {
        let scene = Scene::of(&format!("{GONE};{more}")).fault("kill", killed, 100..110);
        scene.failover(100).loses(0).patterns()
    };
    assert_eq!(patterns("", &ALL[..1]), [Rollback]);
    assert_eq!(patterns("", ALL), []);
    assert_eq!(patterns("2 read -> 1 130..131", &ALL[..1]), []);
    assert_eq!(patterns("1 write@y 1 60..61; 2 read@y -> 1 290..291", &ALL[..1]), []);
}

#[test]
fn unsynced_data_is_lost_in_the_power_cut_itself() {
    let cut = |operations: &str, nodes| Scene::of(operations).fault("power-cut", nodes, 100..110);
    assert_eq!(cut(GONE, ALL).patterns(), [UnsyncedData]);
    assert_eq!(cut(GONE, ALL).failover(100).loses(0).patterns(), [UnsyncedData]);
    assert_eq!(cut(GONE, &ALL[2..]).patterns(), []);
    assert_eq!(cut(GONE, ALL).fault("kill", ALL, 60..70).patterns(), []);
    assert_eq!(cut(&format!("{GONE}; 1 read -> 1 150..151"), ALL).loses(0).patterns(), []);
    let mut unread = cut(GONE, ALL).violates("durable", &[0, 1]);
    unread.0.diagnosis.violations.clear();
    assert_eq!(unread.patterns(), [UnsyncedData]);
    let mut synced = cut(GONE, ALL);
    synced.0.durability.lost = 66;
    assert_eq!(synced.patterns(), []);
    let mut harmless = cut(GONE, ALL);
    harmless.0.cluster.faults[0].set_effect(Default::default());
    assert_eq!(harmless.patterns(), []);
}

#[test]
fn a_loss_everywhere_names_the_crash_of_all_nodes_among_many() {
    let kill =
        |scene: Scene, nodes, at: u64| scene.fault("kill", nodes, at * SECOND..(at + 1) * SECOND);
    let scene = (6..10).fold(Scene::in_units(GONE, SECOND), |it, at| kill(it, &ALL[2..], 10 * at));
    let steps = kill(scene, ALL, 100).loses(0).story().steps;
    let mut faults = steps.iter().filter(|it| it.event.kind == EventKind::Fault);
    assert!(faults.any(|it| it.event.nodes.len() == ALL.len()), "{steps:#?}");
}

#[test]
fn replicas_diverge_only_if_they_have_recovered() {
    let operations = "2 write 1 130..131; 1 read -> nil 300..301; 2 read -> 1 300..301";
    let mut scene = Scene::of(operations).partition().violates("convergent", &[1, 2]);
    scene.0.findings[0].anomaly = Some(Anomaly::Divergence);
    assert_eq!(scene.patterns(), [Divergence]);
    assert_eq!(scene.story().steps[1].event.text, "n2 acknowledged w(1) on x");
    scene.0.findings[0].anomaly = Some(Anomaly::DivergenceInOutage);
    assert_eq!(scene.patterns(), []);
}

#[test]
fn no_fault_is_needed_only_for_what_showed_before_the_first() {
    assert_eq!(Scene::of(GONE).patterns(), [NoFaultNeeded]);
    assert_eq!(Scene::of(GONE).fault("kill", ALL, 350..360).patterns(), [NoFaultNeeded]);
    assert_eq!(Scene::of(GONE).partition().loses(0).patterns(), []);
    assert_eq!(Scene::of(GONE).partition().violates("convergent", &[0]).patterns(), []);
    let mut interrupted = Scene::of(GONE);
    interrupted.0.cluster.unhealed.push(synthetic::unhealed_fault(100));
    assert_eq!(interrupted.patterns(), []);
}

#[test]
fn overlapping_transactions_are_concurrent_and_blame_no_node() {
    let story = |start| {
        let operations = format!(
            "1 transaction@pay [] -> [1 []] 10..20; 2 transaction@pay [] -> [1 []] {start}..30
             2 invariant@funded -> [1 [[[id 7]]]] 40..50"
        );
        let scene = Scene::of(&operations).violates("convergent", &[0, 1, 2]);
        scene.explains("Invariant funded returned 1 row (id=7).", None).story().steps
    };
    assert_eq!(story(25)[1].event.text, "a client of n2 ran pay() -> committed");
    let steps = story(15);
    assert!(steps[1].event.text.starts_with("concurrently, "), "{steps:#?}");
    assert!(steps[2].event.text.contains("1 row (id=7)") && steps[2].event.nodes.is_empty());
}

#[test]
fn a_violated_invariant_ends_the_story_although_a_transaction_outlasts_its_check() {
    let operations =
        "1 transaction@pay [] -> [1 []] 10..90; 2 invariant@funded -> [1 [[[id 7]]]] 40..50";
    let scene = Scene::of(operations).violates("convergent", &[0, 1]);
    let texts = scene.explains("Invariant funded returned 1 row (id=7).", None).texts();
    let [.., transaction, check] = &texts[..] else { panic!("{texts:#?}") };
    assert_eq!(transaction, "a client of n1 began pay()");
    assert!(check.contains("a client of n2") && check.contains("1 row (id=7)"), "{check}");
}

#[test]
fn a_crash_follows_its_fault_and_shows_on_its_node() {
    let mut scene = Scene::of("1 write 1 10..11").fault("kill", &["n2"], 100..110);
    let exit = json!({ "node": "n2", "time": 120, "status": "exit code 1", "cause": "crash" });
    scene.0.diagnosis.exits.push(serde_json::from_value(exit).unwrap());
    scene.0.diagnosis.crashes.push(("n2".into(), Time(120)));
    let story = scene.violates("crash-free", &[]).story();
    let states = Vec::from_iter(story.steps.iter().map(|it| it.cluster.nodes[1].state));
    assert_eq!(states, [Liveness::Down, Liveness::Up, Liveness::Crashed]);
    assert_eq!(story.patterns, []);
}

#[test]
fn an_outage_names_an_earlier_fault_that_changed_the_files_of_its_node() {
    let scene = Scene::in_units("2 read -> nil 300..301", SECOND)
        .fault("power-cut", &["n2"], SECOND..2 * SECOND)
        .fault("pause", &["n1"], 200 * SECOND..201 * SECOND);
    let texts = scene.violates("recovers", &[0]).texts();
    assert!(texts.iter().any(|it| it.starts_with("power-cut n2")), "{texts:#?}");
}

#[test]
fn every_check_with_a_counterexample_has_a_story() {
    for check in crate::judge::checks::CHECKS.iter().filter(|it| it.name != "available") {
        for scene in [Scene::of(GONE), Scene::of(GONE).partition()] {
            let scene = scene.violates(check.name, &[]);
            assert_eq!(scene.story().check.as_deref(), Some(check.name));
            assert!(scene.kinds().contains(&EventKind::Violation));
        }
    }
}

#[test]
fn a_pass_has_steps_and_no_pattern() {
    use EventKind::*;
    let mut scene = Scene::of("2 write 1 130..131; 1 write 2 140..141 fail");
    scene.0.outcome.status = Status::Pass;
    assert_eq!(scene.kinds(), [Start, Operations, End]);
    let scene = scene.partition().failover(210);
    assert_eq!(scene.kinds(), [Start, Fault, Leader, Operations, Heal, End]);
    assert_eq!((scene.story().title().as_str(), scene.patterns()), ("What happened", vec![]));
}

#[test]
fn a_heal_precedes_only_a_read_that_began_after_it_was_complete() {
    for (read, is_healed) in [("195..205", false), ("205..215", false), ("215..220", true)] {
        let mut scene = Scene::of(&STALE_AT_N1.replace("150..151", read)).partition();
        scene.0.cluster.partitions[0].healed = Some(Time(210));
        assert_eq!(scene.kinds().contains(&EventKind::Heal), is_healed, "{read}");
        assert_eq!(scene.story().steps.pop().unwrap().cluster.blocked.is_empty(), is_healed);
    }
}

#[test]
fn a_write_between_two_leader_samples_shares_the_step_of_the_election() {
    let scene =
        |write| Scene::of(&STALE_AT_N1.replace("130..131", write)).partition().failover(210);
    let (election, write) = ("n2 became leader", "n2 acknowledged w(2) on x");
    assert_eq!(scene("110..112").texts()[2..4], [write, election]);
    assert_eq!(scene("130..131").texts()[2..4], [election, write]);
    let step = scene("116..118").story().steps.remove(2);
    assert_eq!(step.event.text, format!("{election}; concurrently, {write}"));
    assert!(step.cluster.nodes[1].leader);
    let mut sparse = scene("130..131");
    sparse.0.cluster.samples.retain(|it| !(100..120).contains(&it.asked.0));
    assert_eq!(sparse.texts()[2], format!("by this time, {election}"));
}

#[test]
fn a_write_during_an_injection_is_concurrent_with_it() {
    for (write, overlaps) in [("80..85", false), ("85..95", true), ("95..105", true)] {
        let mut scene = Scene::of(&STALE_AT_N1.replace("130..131", write)).partition();
        scene.0.cluster.partitions[0].commanded = Time(90);
        assert_eq!(scene.texts()[2].starts_with("concurrently, "), overlaps, "{write}");
    }
}

#[test]
fn the_last_step_says_what_was_wrong() {
    let last = |sentence: &str, instead| {
        let scene = Scene::of("1 add 1 10..11; 2 read -> 0 20..21").violates("convergent", &[0, 1]);
        scene.explains(sentence, instead).texts().pop().unwrap()
    };
    assert_eq!(last("The sum was 1.", None), "n2 served r -> 0 on x. The sum was 1");
    assert!(
        last("too low", Some("1 was due")).ends_with("x: too low. In a correct store, 1 was due")
    );
    assert!(last("It read. 2 others ran.", None).ends_with("It read. 2 others ran"));
}

#[test]
fn a_missing_element_is_divergence_if_the_last_reads_dispute_it() {
    let patterns = |held, anomaly| {
        let operations =
            format!("1 add 7 130..131; 1 read -> {held} 300..301; 2 read -> [] 310..311");
        let mut scene = Scene::of(&operations).partition().violates("set-full", &[0, 2]);
        let mut other = scene.0.findings[0].clone();
        other.anomaly = anomaly;
        scene.0.findings.push(other);
        scene.patterns()
    };
    assert_eq!(patterns("[7]", Some(Anomaly::Divergence)), [Divergence]);
    assert_eq!(patterns("[8]", Some(Anomaly::Divergence)), []);
    assert_eq!(patterns("[7]", None), []);
}

#[test]
fn an_invented_value_is_divergence_if_only_some_recovered_replicas_keep_it() {
    let patterns = |later: &str, with_divergence| {
        let operations = format!("1 write 1 10..11; 3 read -> 9 300..301; {later}");
        let mut scene = Scene::of(&operations).partition().violates("convergent", &[1]);
        scene.0.findings[0].anomaly = Some(Anomaly::Invention { with_divergence });
        scene.patterns()
    };
    assert_eq!(patterns("1 read -> 1 310..311", true), [Divergence]);
    assert_eq!(patterns("1 read -> 1 310..311", false), []);
    assert_eq!(patterns("1 read -> 9 310..311", true), []);
    assert_eq!(patterns("1 read -> 1 310..311; 3 read -> nil 320..321", true), []);
}

#[test]
fn a_fault_after_the_write_had_gone_missing_is_left_out() {
    let at = |second: u64| format!("{}..{}", second * SECOND + 300, second * SECOND + 301);
    let shows_kill = |scene: Scene| {
        let texts = scene.fault("kill", ALL, 5 * SECOND..6 * SECOND).texts();
        texts.iter().any(|it| it.starts_with("kill"))
    };
    for (elements, second, is_suspect) in [("[8]", 2, false), ("[7]", 2, true), ("[8]", 0, true)] {
        let (early, late) = (at(second), at(9));
        let set = format!("1 add 7 130..131; 2 read -> {elements} {early}; 2 read -> [8 9] {late}");
        assert_eq!(
            shows_kill(Scene::of(&set).partition().violates("set-full", &[0, 2])),
            is_suspect
        );
        let list = format!(
            "1 txn [[append k 7]] -> [[append k 7]] 130..131
             3 txn [[r k nil]] -> [[r k {elements}]] {early}
             2 txn [[r k nil]] -> [[r k [8 9]]] {late}"
        );
        assert_eq!(shows_kill(Scene::of(&list).loses(0)), is_suspect, "{list}");
    }
}

#[test]
fn the_manual_states_every_rule() {
    let manual = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/automation.md");
    let manual = std::fs::read_to_string(manual).unwrap();
    for pattern in [
        SplitBrain,
        DeposedLeaderRead,
        LaggingReplica,
        Rollback,
        UnsyncedData,
        Divergence,
        NoFaultNeeded,
    ] {
        let row = format!("| `{}` | {}. |", json!(pattern).as_str().unwrap(), pattern.rule());
        assert!(manual.contains(&row), "{row}");
    }
}

#[test]
fn a_stale_read_at_the_writer_says_if_no_read_saw_the_write() {
    for (other, is_unseen) in [(1, true), (2, false)] {
        let operations = format!(
            "1 write 1 10..11; 2 read -> {other} 19..22; 1 write 2 20..21; 1 read -> 1 90..91"
        );
        let last = Scene::of(&operations).texts().pop().unwrap();
        assert_eq!(last.ends_with("no read ever saw w(2)"), is_unseen, "{last}");
    }
}

#[test]
fn a_write_that_no_replica_has_afterwards_is_not_called_stale() {
    let last = |held| {
        let operations = format!(
            "1 write 1 10..11; 1 write 2 110..111; 2 read -> 1 210..211; 1 replica-read -> {held} 300..301; \
             2 replica-read -> 1 300..301; 3 replica-read -> 1 300..301"
        );
        Scene::of(&operations).partition().texts().join("\n")
    };
    assert!(last(1).contains("afterwards no replica had w(2)"), "{}", last(1));
    assert!(last(2).contains("stale for"), "{}", last(2));
}

#[test]
fn an_acknowledged_compare_and_set_is_not_a_deposed_leaders_read() {
    let scene = Scene::of("1 write 1 10..11; 2 write 2 130..131; 1 cas [1 3] 150..151");
    assert!(!scene.partition().failover(210).patterns().contains(&DeposedLeaderRead));
}

#[test]
fn the_value_of_a_rejected_write_is_not_called_invented() {
    let mut scene = Scene::of("1 write 9 110..111; 3 read -> 9 300..301");
    scene.0.history.operations[0].outcome = splitbrain_checkers::history::Outcome::Fail;
    let mut result = scene.violates("convergent", &[0, 1]).0.findings.remove(0);
    result.anomaly = Some(Anomaly::Invention { with_divergence: false });
    assert_eq!(result.label(), "rejected writes applied");
}

#[test]
fn an_early_end_is_stated_once() {
    let mut run = synthetic::consistent();
    run.incomplete = Some("the run ended early: no disk".into());
    run.outcome = crate::synthetic::outcome(&run);
    assert_eq!(of_run(&run).steps.pop().map(|it| it.event.text), run.incomplete);
}
