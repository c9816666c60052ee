//! The cause of a failure, against stores whose culprit is known.

use std::fmt::Debug;
use std::time::Duration;

use serde_json::json;
use splitbrain_analysis::{FailureCause, Outcome, Party, RunData, Status, judge_run};
use splitbrain_checkers::history::{self, Function};
use splitbrain_workload::script::Script;
use splitbrain_workload::types::shell::Code;

use super::backend::Recording;
use super::cluster::Design;
use super::eventual::ApCase;
use super::gossip::{Flaw, Gossip, Object};
use super::stories::play_with_leader;

const PHASES: &str = "[healthy: 3s, { partition: { isolate: NODE }, for: 6s }, healthy: 4s, \
    { partition: { isolate: OTHER }, for: 6s }, healthy: 4s, settle: 3s]";

/// Every failure has a cause. No simulated case has a client of the user or a documented behaviour.
pub fn assert_no_other_party(outcome: &Outcome, case: &impl Debug) {
    assert_eq!(outcome.cause.is_some(), outcome.status == Status::Fail, "{outcome:?}: {case:?}");
    let is_possible = |it: &FailureCause| matches!(it.party, Party::Store | Party::Undetermined);
    assert!(outcome.cause.iter().all(is_possible), "{outcome:?}: {case:?}");
}

fn judged(Recording { folder, .. }: &Recording) -> RunData {
    judge_run(folder, folder.spec().unwrap()).unwrap().0
}

/// The store is flawed only in the first partition, which isolates `node`. The second isolates a correct node.
async fn flawed_at(node: usize, design: Design, checks: &str) -> RunData {
    let [own, other] = [node, (node + 1) % 3].map(|it| format!("n{}", it + 1));
    let phases = PHASES.replace("NODE", &own).replace("OTHER", &other);
    let design = Design { failover: Some(Duration::from_secs(1)), flawed_fault: Some(0), ..design };
    judged(&play_with_leader(design, checks, &phases, node as u64).await.unwrap())
}

fn nodes(cause: &FailureCause) -> Vec<&str> {
    cause.nodes.iter().map(|it| it.as_str()).collect()
}

#[tokio::test(start_paused = true)]
async fn a_leader_without_fencing_is_named_and_not_the_nodes_that_reveal_it() {
    for (leader, checks) in [(0, "linearizable"), (1, "linearizable, durable"), (2, "linearizable")]
    {
        let run =
            flawed_at(leader, Design { first_leader: leader, ..Design::default() }, checks).await;
        let (cause, name) = (run.outcome.cause.as_ref().unwrap(), format!("n{}", leader + 1));
        assert_eq!((cause.party, nodes(cause)), (Party::Store, vec![&*name]), "{cause:?}");
        let partition = &run.cluster.partitions[0];
        let alone = run.history.operations.iter().filter(|it| {
            it.node.as_deref() == Some(&name)
                && matches!(it.f, Function::Write | Function::Cas)
                && it.outcome == history::Outcome::Ok
                && partition.began <= it.invoke
                && it.complete < Some(partition.heal_commanded)
        });
        let count = alone.count();
        assert_eq!(cause.operations, Some(count));
        assert!(
            cause
                .text
                .ends_with(&format!("{name} acknowledged {count} writes without a majority."))
        );
    }
}

#[tokio::test(start_paused = true)]
async fn an_isolated_node_that_serves_stale_reads_is_named() {
    for node in 0..3 {
        let design = Design { has_fencing: true, has_stale_reads: true, ..Design::default() };
        let cause = flawed_at(node, design, "linearizable").await.outcome.cause.unwrap();
        assert_eq!(nodes(&cause), [format!("n{}", node + 1)], "{cause:?}");
        assert!(cause.text.ends_with("stale reads without a majority."), "{cause:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_store_that_repeats_increments_is_not_mistaken_for_a_retrying_client() {
    let store =
        Gossip { object: Object::Counter, flaw: Some(Flaw::CountsHintsTwice), ..Gossip::default() };
    let phases = PHASES.replace("NODE", "n1").replace("OTHER", "n2");
    let recording = ApCase::of(store, false).play_phases(&phases, 1).await.unwrap();
    let mut run = judged(&recording);
    assert_eq!(run.outcome.cause.as_ref().unwrap().party, Party::Store);
    let shell =
        json!({ "script": Script::default(), "directory": "", "code": Code::of_file("likes.py") });
    run.plan.workload.shell = serde_json::from_value(shell).unwrap();
    let cause = splitbrain_analysis::explain::cause::of_run(&run).unwrap();
    assert!(matches!(cause.party, Party::Store | Party::Undetermined), "{cause:?}");
}
