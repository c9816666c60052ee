//! Cases of stores with a leader under partitions: CAP verdicts, and the length of the partitions.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_analysis::{RunData, Status, judge_run};
use splitbrain_checkers::history::Time;
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::RunSpec;
use splitbrain_spec::workload::expect::Expectation;
use splitbrain_support::error::HarnessFault;
use splitbrain_workload::REGISTER;

use super::backend::{self, Recording};
use super::case::{Case, Score, Truth};
use super::cluster::{Damage, Design, Existing, SimulatedCluster};
use super::process::{Host, Lifecycle, Processes};
use crate::tier;

pub const SANDBOX: &str = "driver: memory\nnodes: 3\nstart: exec true";
pub const ATTACHED: &str = "driver: memory\naccess: local\n\
    nodes: { n1: '127.0.0.1:1', n2: '127.0.0.1:2', n3: '127.0.0.1:3' }";
const NO_FAILOVER: &str = "failover: false";

/// The built-in `register`. The target's `rate` saves CPU time, and `more` has further lines of its file.
fn plan(design: Design, seed: u64, more: &str) -> RunSpec {
    let target = format!("{SANDBOX}\nrate: 120/s\n{more}");
    backend::load(REGISTER.workload, &target, !design.hides_leader, seed)
}

/// As [`plan`], for an existing cluster.
fn attached_plan(design: Design, seed: u64, more: &str) -> RunSpec {
    let target = format!("{ATTACHED}\nrate: 120/s\n{more}");
    backend::load(REGISTER.workload, &target, !design.hides_leader, seed)
}

async fn run(plan: &RunSpec, design: Design) -> RunData {
    run_on(plan, design, None).await
}

async fn run_on(plan: &RunSpec, design: Design, existing: Option<Existing>) -> RunData {
    let recording = record(plan, design, existing, Host::Idle).await.unwrap();
    judge_run(&recording.folder, plan.clone()).unwrap().0
}

pub async fn record(
    plan: &RunSpec,
    design: Design,
    existing: Option<Existing>,
    host: Host,
) -> Result<Recording, HarnessFault> {
    let processes = Processes::new(plan, Lifecycle { host, ..Lifecycle::default() });
    let cluster = Arc::new(SimulatedCluster::new(design, existing, plan, &processes));
    let recording = backend::play_sampled(
        plan,
        &processes,
        cluster.clone(),
        cluster.clone(),
        design.is_sampled,
    )
    .await?;
    assert_eq!(cluster.misrouted(), 0, "{design:?}, {existing:?}");
    let phases = plan.workload.phases.iter().filter(|phase| phase.is_fault());
    for (phase, partition) in phases.zip(recording.folder.partitions().unwrap()) {
        let length = partition.heal_commanded.since(partition.began).as_secs();
        let longest = phase.longest() + existing.unwrap_or_default().tests;
        let may_end_early = phase.faults().iter().any(|it| it.timing.until.is_some());
        let least = if may_end_early { 0 } else { phase.length().as_secs() };
        assert!((least..=longest.as_secs()).contains(&length), "{length} s");
    }
    Ok(recording)
}

/// The length of each partition.
fn seconds(data: &RunData) -> Vec<u64> {
    data.cluster.windows.iter().map(|it| it.heal_commanded.since(it.began).as_secs()).collect()
}

/// A run of the built-in `register`.
#[derive(Debug, Clone, Copy)]
pub struct CapCase {
    design: Design,
    existing: Option<Existing>,
    host: Host,
    declares_no_failover: bool,
    /// Whether the run expects the true verdict.
    expects_verdict: bool,
}

impl CapCase {
    pub fn draw(random: &mut impl Rng) -> CapCase {
        let design = Design::draw(random);
        CapCase {
            design,
            existing: None,
            declares_no_failover: design.failover.is_none() && random.random(),
            host: if random.random_bool(0.2) { Host::Busy } else { Host::Idle },
            expects_verdict: random.random(),
        }
    }
}

impl Case for CapCase {
    fn truth(&self) -> Truth {
        match self.design.verdict() {
            Kind::Mixed | Kind::Neither if !self.expects_verdict => {
                Truth::Broken(&["linearizable"])
            }
            _ if self.design.damage.is_some() => Truth::Suspect,
            _ => Truth::Correct,
        }
    }

    fn verdict(&self) -> Option<Kind> {
        Some(self.design.verdict())
    }

    fn is_noisy(&self) -> bool {
        self.design.errors > 0.0 || self.host == Host::Busy
    }

    async fn play(&self, seed: u64) -> Result<Recording, HarnessFault> {
        let plan = if self.existing.is_some() { attached_plan } else { plan };
        let mut plan =
            plan(self.design, seed, if self.declares_no_failover { NO_FAILOVER } else { "" });
        if self.expects_verdict {
            plan.workload.expect.push(Expectation::Verdict(self.design.verdict()));
        }
        record(&plan, self.design, self.existing, self.host).await
    }
}

/// `existing` gives the cluster of a seed, if it is not in the sandbox.
async fn assert_no_wrong_verdict(seeds: Range<u64>, existing: fn(u64) -> Option<Existing>) {
    let mut score = Score::default();
    for seed in seeds.clone() {
        let case = CapCase::draw(&mut ChaCha8Rng::seed_from_u64(seed));
        score.add(&CapCase { existing: existing(seed), ..case }, seed).await;
    }
    score.assert(1 + seeds.count() / 10);
}

#[tokio::test(start_paused = true)]
async fn no_random_cluster_gets_a_wrong_verdict() {
    assert_no_wrong_verdict(0..tier::size(1, 10), |_| None).await;
}

/// An existing cluster on which one step of every injection and heal takes 5 s, or every step.
fn slow(seed: u64) -> Option<Existing> {
    let delay = |step| Duration::from_secs(if [step, 3].contains(&(seed % 4)) { 5 } else { 0 });
    Some(Existing { tests: delay(0), command: (delay(1), delay(2)), ..Existing::default() })
}

#[tokio::test(start_paused = true)]
async fn slow_injections_and_heals_change_no_verdict() {
    assert_no_wrong_verdict(0..tier::size(1, 4), slow).await;
}

/// With this seed, the rate rises above the store's capacity just before the first partition.
#[tokio::test(start_paused = true)]
async fn the_rate_adapts_during_a_slow_injection() {
    assert_no_wrong_verdict(36..37, slow).await;
}

#[tokio::test(start_paused = true)]
#[ignore = "long: make test-all"]
async fn slow_injections_and_heals_change_the_verdict_of_none_of_a_hundred_clusters() {
    assert_no_wrong_verdict(10..110, slow).await;
}

/// The store serves slightly less than the planned rate, so its queue shows only after the warm-up.
#[tokio::test(start_paused = true)]
async fn only_a_hunt_begins_its_faults_before_the_rate_is_found() {
    let design = Design { service_time: Duration::from_millis(10), ..Design::default() };
    let workload = "type: register\ncheck: [linearizable]\nawait-recovery: true\n\
        phases: [{ healthy: 2s }, { partition: { isolate: n2 }, for: 1s }, { healthy: 1s }]";
    for for_hunt in [true, false] {
        let mut plan = backend::load(workload, &format!("{SANDBOX}\nrate: 120/s"), true, 1);
        plan.for_hunt = for_hunt;
        let data = run(&plan, design).await;
        let baseline = data.cluster.windows[0].commanded.since(data.history.nemesis[0].time);
        assert_eq!(baseline < Duration::from_millis(2500), for_hunt, "{baseline:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_first_fault_waits_until_a_stall_no_longer_prevents_a_pass() {
    let design = Design { stall: (1_800, 6_500), ..Design::default() };
    let workload = "type: register\ncheck: [linearizable]\nclients: 1\nrate: 40/s\n\
        phases: [{ healthy: 2s }, { partition: { isolate: n2 }, for: 1s }, { healthy: 2s }]";
    let data = run(&backend::load(workload, SANDBOX, true, 1), design).await;
    assert_eq!(data.outcome.status, Status::Pass, "{:?}", data.outcome);
    // By then, as many requests have succeeded as failed in the stall.
    let first_fault = data.cluster.windows[0].commanded;
    assert!(first_fault.since(Time(0)).as_secs() >= 9, "{first_fault}");
}

#[tokio::test(start_paused = true)]
async fn an_existing_cluster_recovers_before_the_next_partition() {
    let (failover, catch_up) = (Some(Duration::from_secs(2)), Duration::from_secs(20));
    let design = Design { failover, catch_up, has_fencing: true, ..Design::default() };
    let data = run_on(&attached_plan(design, 1, ""), design, Some(Existing::default())).await;
    let pause = data.cluster.windows[1].commanded.since(data.cluster.windows[0].heal_commanded);
    assert_eq!((data.verdict.kind, pause.as_secs()), (Kind::CP, catch_up.as_secs()));
}

#[tokio::test(start_paused = true)]
async fn only_an_existing_cluster_gets_time_for_tcp_backoff() {
    let design = Design { catch_up: Duration::from_secs(50), ..Design::default() };
    let workload = "type: register\nclients: 1\nrate: 8/s\ncheck: [linearizable]\n\
        phases: [{ healthy: 4s }, { partition: { isolate: n2 }, for: 3s }, { healthy: 1s }]";
    for (nodes, status) in [(ATTACHED, Status::Pass), (SANDBOX, Status::Fail)] {
        let plan = backend::load(workload, &format!("{nodes}\nfailover-allowance: 1s"), true, 1);
        let outcome =
            run_on(&plan, design, (nodes == ATTACHED).then(Existing::default)).await.outcome;
        assert_eq!(outcome.status, status, "{outcome:?}");
    }
}

/// The leader serves alone, so each of these runs would wait 90 s for a failover.
#[tokio::test(start_paused = true)]
async fn a_run_that_cannot_get_a_verdict_waits_for_no_failover() {
    let (design, sound) = (Design::default(), Existing::default());
    let unhealthy = Existing { tests: Duration::from_secs(5), fails_in_tests: true, ..sound };
    let (plan, least) = (attached_plan(design, 1, ""), Duration::from_secs(12));
    let mut unrated = plan.clone();
    unrated.workload.phases[1].set_lengths(least, least + Duration::from_secs(1));
    for (plan, existing, reason, longest) in tier::sample(
        3,
        [
            (&plan, unhealthy, "before the first partition", 40),
            (&plan, Existing { leaks: true, ..sound }, "is unverified", 12),
            (&unrated, sound, "too few", 12),
        ],
    ) {
        let data = run_on(plan, design, Some(existing)).await;
        assert_eq!(data.outcome.status, Status::Unknown, "{:?}", data.outcome);
        assert!(data.verdict.reason.contains(reason), "{}", data.verdict.reason);
        assert!(seconds(&data)[1] <= longest, "{reason}: {:?}", seconds(&data));
    }
}

/// The majority serves only part of its requests, which a linearizable run has to wait out.
#[tokio::test(start_paused = true)]
async fn a_final_verdict_waits_for_no_steady_state() {
    let overloaded = Design {
        failover: Some(Duration::from_secs(2)),
        has_fencing: true,
        errors_in_partition: 0.3,
        stale_reads_end: Some(Duration::from_secs(4)),
        ..Design::default()
    };
    for (has_stale_reads, verdict, lengths) in
        tier::sample(2, [(true, Kind::Neither, 12..20), (false, Kind::Inconclusive, 40..41)])
    {
        let design = Design { has_stale_reads, ..overloaded };
        let mut plan = plan(design, 1, "");
        for phase in plan.workload.phases.iter_mut().filter(|phase| phase.is_fault()) {
            phase.set_lengths(phase.length(), Duration::from_secs(40));
        }
        let data = run(&plan, design).await;
        assert_eq!(data.verdict.kind, verdict, "{}", data.verdict.sentence);
        assert!(seconds(&data).iter().all(|it| lengths.contains(it)), "{:?}", seconds(&data));
    }
}

/// The run has failed before the leader is isolated, unless it expects this verdict.
#[tokio::test(start_paused = true)]
async fn a_final_verdict_waits_for_a_failover_only_if_the_run_can_pass() {
    let design = Design {
        failover: Some(Duration::from_secs(40)),
        has_stale_reads: true,
        stale_reads_end: Some(Duration::from_secs(4)),
        ..Design::default()
    };
    for (expected, length) in tier::sample(2, [(None, 12..35), (Some(Kind::Neither), 40..70)]) {
        let mut plan = plan(design, 1, "");
        plan.workload.expect.extend(expected.map(Expectation::Verdict));
        let data = run(&plan, design).await;
        assert_eq!(data.verdict.kind, Kind::Neither, "{}", data.verdict.sentence);
        assert!(length.contains(&seconds(&data)[1]), "{expected:?}: {:?}", seconds(&data));
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_serves_alone_is_cp_only_after_the_wait_or_a_declaration() {
    let (design, short) = (Design::default(), Duration::from_secs(40));
    let mut bounded = plan(design, 1, "");
    bounded.workload.phases[3].set_lengths(short, short);
    for (plan, status, reason, length) in tier::sample(
        3,
        [
            (plan(design, 1, ""), Status::Pass, "no failover within 90 s", 90..96),
            (plan(design, 1, NO_FAILOVER), Status::Pass, "the target declares no failover", 12..35),
            (bounded, Status::Unknown, "a failover may take 90 s", 40..41),
        ],
    ) {
        let data = run(&plan, design).await;
        assert_eq!(data.outcome.status, status, "{:?}", data.outcome);
        assert!(data.verdict.reason.contains(reason), "{}", data.verdict.reason);
        assert!(length.contains(&seconds(&data)[1]), "{:?}", seconds(&data));
    }
}

#[tokio::test(start_paused = true)]
async fn the_servers_timers_decide_the_wait_for_a_failover() {
    let timers = "record: { driver: [timer] }\nfailover-timers: { detection: { timer: 1s } }";
    for (timer, failover, kind, reason, length) in tier::sample(
        3,
        [
            (5, None, Kind::CP, "no failover within 35 s", 35..40),
            (100, Some(100), Kind::Neither, "", 100..150),
            (200, Some(200), Kind::Inconclusive, "a failover may take 230 s", 180..181),
        ],
    ) {
        let failover = failover.map(Duration::from_secs);
        let design = Design { timer: Some(timer), failover, ..Design::default() };
        let data = run(&plan(design, 1, timers), design).await;
        assert_eq!(data.verdict.kind, kind, "{}", data.verdict.sentence);
        assert!(data.verdict.reason.contains(reason), "{}", data.verdict.reason);
        assert!(length.contains(&seconds(&data)[1]), "{:?}", seconds(&data));
    }
}

#[tokio::test(start_paused = true)]
async fn a_slow_closed_loop_extends_a_partition_only_if_availability_is_asked_for() {
    let workload = "type: register\nclients: 1\ntimeout: 5s\n\
        phases: [healthy: 5s, { partition: { isolate: leader }, for: 8s }, healthy: 5s]\n";
    let design =
        Design { service_time: Duration::from_millis(100), hangs: true, ..Design::default() };
    for (more, length) in [("", 8..9), ("check: [linearizable, available]", 25..181)] {
        let plan = backend::load(&format!("{workload}{more}"), SANDBOX, true, 1);
        let data = run(&plan, design).await;
        assert!(length.contains(&seconds(&data)[0]), "{more}: {:?}", seconds(&data));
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
    for (damage, has_healthy_phase, expected) in tier::sample(
        4,
        [
            (None, true, None),
            (None, false, None),
            (Some(Damage::DeadConnections), true, Some("n3 served only")),
            (Some(Damage::DeadConnections), false, Some("n3 served only")),
            (Some(Damage::UnreadableKey), true, Some("stopped serving some reads (k1)")),
            (Some(Damage::UnreadableReplica), true, Some("n3 stopped serving")),
            (Some(Damage::RetryStorm), true, Some("the load")),
        ],
    ) {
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

#[tokio::test(start_paused = true)]
async fn roles_decide_where_clients_and_final_reads_go() {
    let learner = Design { has_learner: true, ..Design::default() };
    let arbiter = Design { has_empty_replica: true, ..learner };
    for (design, roles, status, headline) in [
        (learner, "data", Status::Pass, "CP"),
        (arbiter, "votes", Status::Pass, "CP"),
        // A learner must hold the data, although no client reads it.
        (arbiter, "data", Status::Fail, "n3"),
        (Design { has_stale_reads: true, ..arbiter }, "votes", Status::Fail, "stale reads"),
    ] {
        let mut plan = plan(design, 1, &format!("{NO_FAILOVER}\nroles: {{ n3: [{roles}] }}"));
        plan.workload.retain_phases(|number| matches!(number, 0 | 1 | 2 | 5));
        let outcome = run(&plan, design).await.outcome;
        assert_eq!(outcome.status, status, "{design:?}, {roles}: {outcome:?}");
        assert!(outcome.headline.contains(headline), "{design:?}, {roles}: {outcome:?}");
    }
}
