//! The real planner, controller, timeline and analysis against simulated clusters with known verdicts.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::verdict::Kind;
use tokio::sync::watch;
use tokio::task::LocalSet;

use super::cluster::{Damage, Design, SimulatedCluster};
use super::harness;
use crate::analysis::{RunData, Status, judge_run};
use crate::backend::Handles;
use crate::backend::cluster::monitor::Monitor;
use crate::faults::Capabilities;
use crate::run::controller::Controller;
use crate::run::session::Session;
use crate::run::timeline::Timeline;
use crate::spec::RunSpec;
use crate::store::{Ending, RunFolder};
use crate::support::clock::Clock;
use crate::support::progress::Progress;
use crate::support::pulse::Heart;
use crate::workload::REGISTER;

const NO_FAILOVER: &str = "failover: false";

/// The built-in `register`. The target's `rate` saves CPU time, and `more` has further lines of its file.
fn plan(design: Design, seed: u64, more: &str) -> RunSpec {
    let target = format!("driver: memory\nnodes: 3\nrate: 120/s\nstart: exec true\n{more}");
    harness::load("register", &target, !design.hides_leader, seed)
}

async fn run(plan: &RunSpec, design: Design) -> RunData {
    let (results, clock) = (tempfile::tempdir().unwrap(), Clock::start());
    let folder = RunFolder::for_run(results.path(), plan).unwrap();
    let cluster =
        Arc::new(SimulatedCluster::new(design, plan.workload.faults().count(), plan.seed, clock));
    let play = async {
        let (shared, clients) =
            harness::clients(plan, &folder, cluster.clone(), &REGISTER, clock).await;
        let (servers, links, nodes, managed) = Default::default();
        let handles = Handles {
            capabilities: Capabilities::SANDBOX,
            nemesis: cluster,
            servers,
            links,
            nodes,
            managed,
        };
        let monitor = Arc::new(Monitor::default());
        monitor.set_clock(clock);
        let session =
            Session::new(plan, &folder, handles, monitor, shared, clients, Heart::steady());
        let mut controller = Controller::new(plan, &session);
        controller.warm_up().await?;
        Timeline::new(plan, &session, controller)
            .play(&Progress::Quiet, watch::channel(false).1)
            .await
    };
    assert_eq!(LocalSet::new().run_until(play).await.unwrap(), Ending::Complete);
    harness::complete(&folder);
    let data = judge_run(&folder, plan.clone()).unwrap().0;
    let phases = plan.workload.phases.iter().filter(|phase| phase.is_fault());
    for (phase, length) in phases.zip(seconds(&data)) {
        assert!(
            (phase.length().as_secs()..=phase.longest().as_secs()).contains(&length),
            "{length} s"
        );
    }
    data
}

/// The length of each partition.
fn seconds(data: &RunData) -> Vec<u64> {
    data.partitions.iter().map(|it| it.heal_commanded.since(it.began).as_secs()).collect()
}

/// Prints the runs without a verdict or with a needless unknown outcome, which `--nocapture` shows.
async fn assert_no_wrong_verdict(seeds: Range<u64>) {
    let (mut wrong, mut unknown) = (Vec::new(), Vec::new());
    for seed in seeds.clone() {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let design = Design::draw(&mut random);
        let declaration =
            if design.failover.is_none() && random.random() { NO_FAILOVER } else { "" };
        let data = run(&plan(design, seed, declaration), design).await;
        let (outcome, verdict) = (&data.outcome, data.verdict.kind);
        let is_status_right = match design.verdict() {
            Kind::Mixed | Kind::Neither => outcome.status == Status::Fail,
            _ if design.damage.is_some() => outcome.status != Status::Pass,
            _ => outcome.status != Status::Fail,
        };
        let line = format!(
            "seed {seed}, {design:?}, {:?} s: {}; {}",
            seconds(&data),
            data.verdict.sentence,
            outcome.headline
        );
        if !is_status_right || ![design.verdict(), Kind::Inconclusive].contains(&verdict) {
            wrong.push(line);
        } else if verdict == Kind::Inconclusive
            || outcome.status == Status::Unknown && design.damage.is_none()
        {
            unknown.push(line);
        }
    }
    let runs = seeds.count();
    println!("{} of {runs} runs are undecided\n{}", unknown.len(), unknown.join("\n"));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(unknown.len() <= 1 + runs / 10);
}

#[tokio::test(start_paused = true)]
async fn no_random_cluster_gets_a_wrong_verdict() {
    assert_no_wrong_verdict(0..10).await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn none_of_hundreds_of_clusters_gets_a_wrong_verdict() {
    assert_no_wrong_verdict(10..210).await;
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_serves_alone_is_cp_only_after_the_wait_or_a_declaration() {
    let (design, short) = (Design::default(), Duration::from_secs(40));
    let mut bounded = plan(design, 1, "");
    bounded.workload.phases[3].set_lengths(short, short);
    for (plan, status, reason, length) in [
        (plan(design, 1, ""), Status::Pass, "no failover within 90 s", 90..96),
        (plan(design, 1, NO_FAILOVER), Status::Pass, "the target declares no failover", 12..35),
        (bounded, Status::Unknown, "`--max-partition 3m`, or set `failover: false`", 40..41),
    ] {
        let data = run(&plan, design).await;
        assert_eq!(data.outcome.status, status, "{:?}", data.outcome);
        assert!(data.verdict.reason.contains(reason), "{}", data.verdict.reason);
        assert!(length.contains(&seconds(&data)[1]), "{:?}", seconds(&data));
    }
}

#[tokio::test(start_paused = true)]
async fn background_errors_in_the_final_reads_do_not_prevent_a_pass() {
    let design = Design { errors: 0.02, ..Design::default() };
    let outcome = run(&plan(design, 1, NO_FAILOVER), design).await.outcome;
    assert_eq!(outcome.status, Status::Pass, "{outcome:?}");
}

#[tokio::test(start_paused = true)]
async fn recovery_is_judged_under_load_whether_or_not_a_healthy_phase_follows() {
    for (damage, has_healthy_phase, expected) in [
        (None, true, None),
        (None, false, None),
        (Some(Damage::DeadConnections), true, Some("n3 served only")),
        (Some(Damage::DeadConnections), false, Some("n3 served only")),
        (Some(Damage::UnreadableKey), true, Some("stopped serving some reads (k1)")),
        (Some(Damage::RetryStorm), true, Some("the load")),
    ] {
        let design = Design { damage, catch_up: Duration::from_secs(10), ..Design::default() };
        let mut plan = plan(design, 1, "");
        plan.workload.retain_phases(|number| {
            matches!(number, 0 | 1 | 5) || number == 2 && has_healthy_phase
        });
        let outcome = run(&plan, design).await.outcome;
        assert_eq!(outcome.status == Status::Pass, expected.is_none(), "{damage:?}: {outcome:?}");
        assert!(outcome.headline.contains(expected.unwrap_or("CP")), "{outcome:?}");
    }
}
