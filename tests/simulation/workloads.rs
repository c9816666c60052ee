//! Several workloads on one simulated cluster.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_analysis as analysis;
use splitbrain_analysis::{Status, Workloads};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Outcome;
use splitbrain_checkers::verdict::Kind;

use super::backend::{self, Recording};
use super::cluster::{Damage, Design, Existing};
use super::gossip::{Flaw, Gossip, GossipStore};
use super::process::{Host, Lifecycle, Processes};
use super::verdicts::{ATTACHED, SANDBOX, record};

const STRICT: &str = "strict: { type: register, expect: CP }";
const LOCAL: &str = "local: { type: register, set: { read: local }, expect: mixed }";
const LIGHT: &str = "light: { type: register, clients: 1, rate: 8/s, check: [linearizable] }";
const PARTITION: &str = "{ partition: { isolate: leader }, for: 15s }, healthy: 4s";

fn fails_over_after(seconds: u64) -> Design {
    Design { failover: Some(Duration::from_secs(seconds)), has_fencing: true, ..Design::default() }
}

async fn play(workloads: [&str; 2], faults: &str, design: Design, nodes: &str) -> Recording {
    let file = format!(
        "workloads: {{ {} }}\nphases: [healthy: 4s, {faults}, settle: 10s]",
        workloads.join(", ")
    );
    let settings = if nodes == SANDBOX { "settings: { read: [leader, local] }" } else { "" };
    let target = format!("{nodes}\nrate: 120/s\nfailover-allowance: 4s\n{settings}");
    let (plan, existing) =
        (backend::load(&file, &target, true, 1), (nodes == ATTACHED).then(Existing::default));
    record(&plan, design, existing, Host::Idle).await.unwrap()
}

fn judge(Recording { folder, .. }: &Recording) -> Workloads {
    Workloads::judge(folder, folder.spec().unwrap().views()).unwrap()
}

#[track_caller]
fn assert_statuses(all: &Workloads, expected: [Status; 2]) {
    assert_eq!(
        Vec::from_iter(all.data().map(|it| it.outcome.status)),
        expected,
        "{:#?}",
        all.outcome()
    );
}

#[tokio::test(start_paused = true)]
async fn each_workload_has_its_own_settings_keys_and_verdict() {
    let recording = play([STRICT, LOCAL], PARTITION, fails_over_after(2), SANDBOX).await;
    let (all, folder) = (judge(&recording), &recording.folder);
    assert_statuses(&all, [Status::Pass; 2]);
    assert_eq!(Vec::from_iter(all.data().map(|it| it.verdict.kind)), [Kind::CP, Kind::Mixed]);
    let keys = Vec::from_iter(all.data().map(|it| {
        let run = analysis::read(&folder.view(&it.plan), it.plan.clone()).unwrap();
        BTreeSet::from_iter(run.reading.history.operations.iter().map(|it| it.key.clone()))
    }));
    assert!(keys[0].is_disjoint(&keys[1]));
    assert!(folder.has_history() && !folder.history().exists());
}

/// `record` asserts that no request crosses the partition.
#[tokio::test(start_paused = true)]
async fn the_partition_of_an_existing_cluster_confines_the_clients_of_every_workload() {
    let all = judge(&play([LIGHT, STRICT], PARTITION, fails_over_after(2), ATTACHED).await);
    assert_statuses(&all, [Status::Pass; 2]);
}

#[tokio::test(start_paused = true)]
async fn a_partition_lasts_until_every_workload_has_its_evidence() {
    for workloads in [[LIGHT, STRICT], [STRICT, LIGHT]] {
        let all = judge(&play(workloads, PARTITION, fails_over_after(25), SANDBOX).await);
        assert_statuses(&all, [Status::Pass; 2]);
        let partition = &all.worst().cluster.windows[0];
        let seconds = partition.heal_commanded.since(partition.began).as_secs();
        assert!((25..60).contains(&seconds), "{seconds} s");
    }
}

#[tokio::test(start_paused = true)]
async fn write_elsewhere_waits_for_a_write_of_every_workload() {
    let slow = "slow: { type: register, clients: 1, rate: 1/s, check: [linearizable] }";
    let faults =
        "{ partition: { isolate: leader }, until: write-elsewhere, for: 60s }, healthy: 4s";
    let Recording { folder, .. } = &play([LIGHT, slow], faults, fails_over_after(2), SANDBOX).await;
    let partition = &folder.partitions().unwrap()[0];
    for view in folder.spec().unwrap().views() {
        let run = analysis::read(&folder.view(&view), view).unwrap();
        let mut during = run
            .reading
            .history
            .operations
            .iter()
            .filter(|it| (partition.began..partition.heal_commanded).contains(&it.invoke));
        assert!(during.any(|it| it.class() == Some(Class::Write) && it.outcome == Outcome::Ok));
    }
}

#[tokio::test(start_paused = true)]
async fn a_violation_fails_only_its_workload() {
    let stale = LOCAL.replace("mixed", "CP");
    let all = judge(&play([LIGHT, &stale], PARTITION, fails_over_after(2), SANDBOX).await);
    assert_statuses(&all, [Status::Pass, Status::Fail]);
}

#[tokio::test(start_paused = true)]
async fn every_workload_probes_the_recovery() {
    let design = Design { damage: Some(Damage::UnreadableReplica), ..fails_over_after(2) };
    let all =
        judge(&play([LIGHT, &LIGHT.replace("light", "other")], PARTITION, design, SANDBOX).await);
    for data in all.data() {
        assert!(data.outcome.reasons.iter().any(|it| it.name == "recovers"), "{:#?}", data.outcome);
    }
}

#[tokio::test(start_paused = true)]
async fn only_an_adaptive_rate_is_lowered_and_stored() {
    let design = Design { service_time: Duration::from_millis(15), ..fails_over_after(2) };
    let recording =
        play([LIGHT, "heavy: { type: register }"], "healthy: 10s", design, SANDBOX).await;
    let views = recording.folder.spec().unwrap().views();
    assert_eq!(Vec::from_iter(views.iter().map(|it| it.lowered_rate().is_some())), [false, true]);
}

/// Only canaries show a divergence that the next fault repairs.
#[tokio::test(start_paused = true)]
async fn every_workload_compares_its_replicas_between_faults() {
    let one = "{ type: register, operations: [read, write], clients: 1, rate: 10/s, assume: AP, \
        check: [linearizable, convergent] }";
    let file = format!(
        "workloads: {{ a: {one}, b: {one} }}\nphases: [healthy: 3s, \
         {{ partition: {{ isolate: n3 }}, for: 6s }}, healthy: 10s, \
         {{ partition: {{ isolate: n1 }}, for: 6s }}, healthy: 4s, settle: 3s]"
    );
    let plan = backend::load(
        &file,
        &format!("{SANDBOX}\nfailover-allowance: 1s\nrepair-time: 4s"),
        false,
        1,
    );
    for (flaw, status) in [(None, Status::Pass), (Some(Flaw::RepairsAfterNextFault), Status::Fail)]
    {
        let processes = Processes::new(&plan, Lifecycle::default());
        let store = Arc::new(GossipStore::new(Gossip { flaw, ..Gossip::default() }, &processes));
        let recording = backend::play(&plan, &processes, store, Arc::new(processes.clone())).await;
        assert_statuses(&judge(&recording.unwrap()), [status; 2]);
    }
}
