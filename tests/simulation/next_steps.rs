//! Applies each next step as it is printed, and runs again.

mod advice;

use std::sync::Arc;
use std::time::Duration;

use splitbrain_analysis::{Outcome, Status, judge_run, warnings};
use splitbrain_spec::{RunRequest, Soak};
use splitbrain_store::Ending;
use splitbrain_workload::{DataType, REGISTER};

use super::backend::{self, SOAK};
use super::cluster::{Damage, Design};
use super::gossip::{Gossip, GossipStore};
use super::process::{Host, Lifecycle, Processes};
use super::verdicts::{SANDBOX, record};
use super::{Fault, Sabotage, harness};

const CAP: &str = "type: register\nexpect: CP";
const LIGHT: &str = "type: register\nclients: 1\nrate: 20/s\ncheck: [linearizable]";
const PARTITION: &str = "{ partition: { isolate: leader }, for: 3s }";

struct Scenario {
    file: String,
    /// Further lines of the target.
    target: String,
    for_hunt: bool,
    host: Host,
    flags: RunRequest,
    design: Design,
    /// Replaces the store of `design`.
    gossip: Option<Gossip>,
}

impl Scenario {
    /// A CP store. The `faults` begin in line 3, and the other `fields` follow the phases.
    fn new(faults: &[&str], fields: &str) -> Scenario {
        let phases = [&["healthy: 3s"], faults, &["healthy: 2s", "settle: 5s"]].concat();
        let failover = Some(Duration::from_secs(1));
        Scenario {
            file: format!("phases:\n- {}\n{fields}", phases.join("\n- ")),
            target: String::new(),
            for_hunt: false,
            host: Host::Idle,
            flags: RunRequest { seed: Some(1), ..RunRequest::default() },
            design: Design { failover, has_fencing: true, ..Design::default() },
            gossip: None,
        }
    }

    async fn run(&self) -> Outcome {
        let target = format!("{SANDBOX}\nrate: 120/s\nfailover-allowance: 2s\n{}", self.target);
        let mut plan =
            backend::load_with(&self.file, &target, self.gossip.is_none(), self.flags.clone());
        plan.for_hunt = self.for_hunt;
        let Some(gossip) = self.gossip else {
            return record(&plan, self.design, None, self.host).await.unwrap().outcome();
        };
        let processes = Processes::new(&plan, Lifecycle::default());
        let store = Arc::new(GossipStore::new(gossip, &processes));
        backend::play(&plan, &processes, store, Arc::new(processes.clone()))
            .await
            .unwrap()
            .outcome()
    }

    fn add_flag(&mut self, flag: &str) {
        let (name, value) = flag.split_once([' ', '=']).unwrap();
        let RunRequest { time, overrides, .. } = &mut self.flags;
        let field = match name {
            "--time" => time,
            "--rate" => &mut overrides.rate,
            "--max-partition" => &mut overrides.max_partition,
            "--failover" => return overrides.cluster.failover = value.parse().ok(),
            _ => panic!("{flag}"),
        };
        *field = Some(value.into());
    }

    fn apply(&mut self, step: &str) {
        let parts = Vec::from_iter(step.split('`'));
        let Some((_, place)) = parts[0].split_once("workload.yaml:") else {
            return self.add_flag(parts[1]);
        };
        if place == " add " {
            let list = format!("{}: [", parts[3]);
            self.file = self.file.replace(&list, &format!("{list}{}, ", parts[1]));
            return;
        }
        let mut lines = Vec::from_iter(self.file.lines().map(String::from));
        let words = place.split(':').take(1).chain(parts[4].split([' ', ',']));
        for number in words.filter_map(|it| it.parse::<usize>().ok()) {
            assert!(lines[number - 1].contains(parts[1]), "{step}");
            lines[number - 1] = lines[number - 1].replace(parts[1], parts[3]);
        }
        self.file = lines.join("\n");
    }

    /// A reason has a step that contains `expected`, and the run passes after that step.
    async fn assert_fixed_by(mut self, expected: &str) {
        let before = self.run().await;
        let step = before
            .reasons
            .iter()
            .filter_map(|it| it.next_step.as_ref())
            .find(|it| it.contains(expected));
        let step = step.unwrap_or_else(|| panic!("no `{expected}` in {before:#?}"));
        self.apply(step);
        let after = self.run().await;
        assert_eq!((after.status, after.next_step()), (Status::Pass, None), "{step}: {after:#?}");
    }
}

#[tokio::test(start_paused = true)]
async fn short_partitions_are_lengthened_in_their_lines() {
    Scenario::new(&[PARTITION, "healthy: 3s", PARTITION], CAP)
        .assert_fixed_by("workload.yaml:3: change `for: 3s` to `for: ")
        .await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn a_scaled_partition_is_extended_by_a_flag() {
    let mut scenario = Scenario::new(&[PARTITION], CAP);
    scenario.add_flag("--time 9s");
    scenario.assert_fixed_by("`--max-partition 3m`").await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn one_of_several_workloads_names_the_shared_line() {
    let workloads = "workloads:\n  a: { type: register, rate: 2/s, check: [linearizable] }\n  \
                     b: { type: register, expect: CP }";
    Scenario::new(&[PARTITION], workloads).assert_fixed_by("workload.yaml:3: change").await;
}

#[tokio::test(start_paused = true)]
async fn a_soak_run_has_the_step_of_its_round() {
    let soak = Soak { length: Duration::from_secs(15), round: Duration::from_secs(1) };
    let scenario = Scenario::new(&[PARTITION], CAP);
    SOAK.scope(soak, scenario.assert_fixed_by("workload.yaml:3: change")).await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn a_missing_failover_is_awaited_or_declared() {
    let bounded = || {
        let mut scenario = Scenario::new(&[PARTITION], CAP);
        scenario.add_flag("--max-partition 40s");
        Scenario { design: Design::default(), ..scenario }
    };
    bounded().assert_fixed_by("`--max-partition 3m`, or with `--failover=false`").await;
    let mut declared = bounded();
    declared.add_flag("--failover=false");
    assert_eq!(declared.run().await.status, Status::Pass);
}

#[tokio::test(start_paused = true)]
async fn a_fault_that_ends_before_the_failover_is_lengthened() {
    let mut scenario = Scenario::new(&[PARTITION], &format!("{LIGHT}\nexpect: [failover<20s]"));
    scenario.design.failover = Some(Duration::from_secs(10));
    scenario.assert_fixed_by(":3: change `for: 3s` to `for: 30s`").await;
}

#[tokio::test(start_paused = true)]
async fn a_healthy_phase_that_ends_before_the_recovery_is_lengthened() {
    let fields = format!("{LIGHT}\nawait-recovery: false\nexpect: [writes-back<20s]");
    let mut scenario =
        Scenario::new(&[PARTITION, "healthy: 1s", PARTITION, "healthy: 15s"], &fields);
    scenario.design.catch_up = Duration::from_secs(10);
    scenario.assert_fixed_by(":4: change `healthy: 1s` to `healthy: 30s`").await;
}

#[tokio::test(start_paused = true)]
async fn too_few_operations_get_more_time() {
    Scenario::new(&[], &format!("{LIGHT}\nexpect: [p99<1s]")).assert_fixed_by("`--time ").await;
}

#[tokio::test(start_paused = true)]
async fn clients_that_never_moved_are_a_warning() {
    let file = format!("{LIGHT}\nrouting: failover\nphases: [healthy: 3s]");
    let scenario = Scenario::new(&[], "");
    let plan = backend::load(&file, SANDBOX, true, 1);
    let recording = record(&plan, scenario.design, None, Host::Idle).await.unwrap();
    let (data, _) = judge_run(&recording.folder, plan).unwrap();
    assert_eq!(data.outcome.status, Status::Pass, "{:?}", data.outcome);
    assert!(warnings(&data).iter().any(|it| it.starts_with("no client moved")));
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn an_overloaded_store_gets_a_lower_rate() {
    let fields = "type: register\nrate: 8/s\ncheck: [linearizable]";
    let mut scenario = Scenario::new(&["healthy: 5s"], fields);
    scenario.design.service_time = Duration::from_millis(13);
    assert!(scenario.run().await.next_step().unwrap().contains("`--rate 60`"));
    scenario.assert_fixed_by("`--rate 60`").await;
}

#[tokio::test(start_paused = true)]
async fn a_short_settle_is_lengthened() {
    let fields =
        "type: register\noperations: { read: 1, write: 1 }\ncheck: [eventual]\nexpect: [agreed<1m]";
    let mut scenario = Scenario::new(&[&PARTITION.replace("leader", "n1")], fields);
    scenario.gossip = Some(Gossip { repair: Duration::from_secs(20), ..Gossip::default() });
    scenario.assert_fixed_by(":5: change `settle: 5s` to `settle: 30s`").await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn an_outage_at_the_end_gets_a_longer_healthy_phase() {
    let mut scenario = Scenario::new(&[PARTITION], &format!("{LIGHT}\nexpect: [writes-back<1m]"));
    scenario.design.catch_up = Duration::from_secs(37);
    scenario.assert_fixed_by(":4: change `healthy: 2s` to `healthy: 30s`").await;
}

#[tokio::test(start_paused = true)]
async fn sparse_requests_get_a_higher_rate() {
    let fields = format!("{}\nexpect: [failover<2s]", LIGHT.replace("20/s", "2/s"));
    Scenario::new(&[&PARTITION.replace("3s", "20s")], &fields).assert_fixed_by("`--rate 24`").await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn a_verdict_gets_the_check_that_it_requires() {
    let fields = "type: register\nexpect: mixed\ncheck: [available]";
    let mut scenario = Scenario::new(&[&PARTITION.replace("3s", "30s")], fields);
    scenario.design.has_stale_reads = true;
    scenario.assert_fixed_by("add `linearizable` to `check`").await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn a_verdict_gets_the_partition_that_it_requires() {
    let link = "{ partition: bridge, for: 5s }";
    let mut scenario = Scenario::new(&[link], CAP);
    let before = scenario.run().await;
    let fault = before.next_step().unwrap().split('`').nth(1).unwrap();
    scenario.file = scenario.file.replace(link, &format!("{{ {fault}, for: 40s }}"));
    assert_eq!(scenario.run().await.status, Status::Pass, "{before:#?}");
}

#[tokio::test(start_paused = true)]
async fn a_latency_limit_lengthens_only_the_phase_before_the_faults() {
    Scenario::new(&[PARTITION], &format!("{LIGHT}\nexpect: [p99(before-faults)<1s]"))
        .assert_fixed_by(":2: change `healthy: 3s`")
        .await;
}

#[tokio::test(start_paused = true)]
async fn a_run_that_ends_at_an_undecided_outage_has_only_the_step_for_that() {
    let mut scenario = Scenario::new(&[PARTITION], &format!("{LIGHT}\nawait-recovery: true"));
    (scenario.for_hunt, scenario.host) = (true, Host::Busy);
    scenario.design.damage = Some(Damage::RetryStorm);
    let outcome = scenario.run().await;
    assert!(outcome.headline.contains("ended early"), "{outcome:#?}");
    assert!(
        matches!(outcome.next_steps()[..], [step] if step.contains("idle host")),
        "{outcome:#?}"
    );
}

#[tokio::test(start_paused = true)]
async fn a_stored_run_without_final_reads_has_a_caveat() {
    for has_settle in [true, false] {
        let mut plan = harness::plan(&REGISTER, Fault::Kill, "check: [linearizable]");
        plan.workload.phases.retain(|it| has_settle || !it.is_settle());
        let warnings = warnings(&harness::run(&plan, &REGISTER, Sabotage::Nothing).await);
        assert_eq!(
            warnings.iter().any(|it| it.contains("no final reads")),
            !has_settle,
            "{warnings:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_lost_register_is_unknown_until_final_reads_confirm_it() {
    for name in ["log", "names", "stock"] {
        let settled = harness::plan(DataType::find(name).unwrap(), Fault::Kill, "");
        let unsettled = harness::without_settle(settled.clone());
        let run = async |plan, sabotage| harness::run(plan, &REGISTER, sabotage).await.outcome;
        assert_eq!(run(&unsettled, Sabotage::Nothing).await.status, Status::Pass, "{name}");
        let outcome = run(&unsettled, Sabotage::LosesEverything).await;
        assert_eq!(outcome.status, Status::Unknown, "{name}: {outcome:?}");
        assert!(outcome.next_step().unwrap().contains("itself again"), "{name}: {outcome:?}");
        assert_eq!(run(&settled, Sabotage::LosesEverything).await.status, Status::Fail, "{name}");
    }
}

#[test]
fn a_full_disk_is_no_error_of_the_harness() {
    let outcome = Outcome::without_history(Ending::LOW_DISK);
    assert!(outcome.next_step().unwrap().contains("`--results`"), "{outcome:#?}");
}

#[tokio::test(start_paused = true)]
async fn names_and_stock_are_unknown_until_the_clients_compete() {
    for (name, fields, status) in [
        ("names", "keys: 1\nwrites-per-key: 1", Status::Unknown),
        ("names", "keys: 1\nwrites-per-key: 2", Status::Pass),
        ("stock", "keys: 1\nwrites-per-key: 5", Status::Unknown),
        ("stock", "keys: 1\nwrites-per-key: 6", Status::Pass),
        ("stock", "keys: 1000\nwrites-per-key: 2", Status::Unknown),
    ] {
        let data_type = DataType::find(name).unwrap();
        let run = async |fields: &str, sabotage| {
            let plan = harness::plan(data_type, Fault::Pause, fields);
            harness::run(&plan, data_type, sabotage).await.outcome
        };
        assert_eq!(run(fields, Sabotage::DiscardsWrites).await.status, Status::Fail, "{fields}");
        let outcome = run(fields, Sabotage::Nothing).await;
        assert_eq!(outcome.status, status, "{fields}: {outcome:?}");
        if status == Status::Unknown {
            let step = outcome.next_step().unwrap();
            let edited = fields.lines().map(|line| {
                let (field, _) = line.split_once(' ').unwrap();
                step.split('`').find(|it| it.starts_with(field)).unwrap_or(line)
            });
            let after = run(&Vec::from_iter(edited).join("\n"), Sabotage::Nothing).await;
            assert_eq!(after.status, Status::Pass, "{step}: {after:?}");
        }
    }
}
