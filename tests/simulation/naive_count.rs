//! Compares `errors` and `uptime` with a count from the history that uses none of the analysis.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_analysis::judge::limits::judge;
use splitbrain_analysis::{Held, RunData, judge_run};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Name, Operation};
use splitbrain_spec::workload::expect::StoppedNodes;

use super::backend;
use super::case::{pick, pick_seconds};
use super::process::{Lifecycle, Processes};
use super::shards::{Log, NODES, ShardedStore, Sharding};
use crate::tier;

/// In percent.
#[derive(Debug, Clone, Copy)]
pub struct Count {
    pub errors: f64,
    /// Of the worst node and class. Each request stands for the time until the next.
    pub uptime: f64,
}

/// Counts the scheduled requests of a run with a fixed `rate`, in which no request takes a second and succeeds.
pub fn count(data: &RunData, stopped: StoppedNodes) -> Count {
    let all = data.history.operations.iter();
    let mut cells: BTreeMap<(&Name, Class), Vec<&Operation>> = BTreeMap::new();
    for request in all.filter(|it| it.intended.is_some()) {
        if let Some(cell) = request.node.as_ref().zip(request.class()) {
            cells.entry(cell).or_default().push(request);
        }
    }
    cells.values_mut().for_each(|own| own.sort_by_key(|it| it.due()));
    let is_stopped = |node: &Name, request: &Operation| {
        data.cluster.faults.iter().any(|fault| {
            ["kill", "pause"].contains(&&*fault.fault)
                && fault.nodes.contains(node)
                && (fault.commanded..fault.heal_commanded).contains(&request.due())
        })
    };
    let others_serve = |request: &Operation| {
        cells.iter().any(|((node, class), own)| {
            let next = own.get(own.partition_point(|it| it.due() < request.due()));
            Some(*class) == request.class()
                && !is_stopped(node, request)
                && next.is_some_and(|it| it.answered())
        })
    };
    let (mut failures, mut total, mut uptime) = (0_u32, 0_u32, 100.0_f64);
    for ((node, _), own) in &cells {
        let counts = |request: &Operation| match stopped {
            _ if !is_stopped(node, request) => true,
            StoppedNodes::Included => true,
            StoppedNodes::Excluded => false,
            StoppedNodes::UnlessOthersServe => !others_serve(request),
        };
        let (mut up, mut all) = (0.0, 0.0);
        for pair in own.windows(2).filter(|pair| counts(pair[0])) {
            let time = pair[1].due().since(pair[0].due()).as_secs_f64();
            total += 1;
            all += time;
            if pair[0].answered() {
                up += time;
            } else {
                failures += 1;
            }
        }
        uptime = uptime.min(100.0 * up / all);
    }
    Count { errors: 100.0 * f64::from(failures) / f64::from(total), uptime }
}

/// The limits that do not fail although they are `margin` points stricter than the count, or do not pass although
/// they are as much more lenient.
pub fn disagreements(data: &RunData, margin: f64) -> Vec<String> {
    let mut all = Vec::new();
    for stopped in [StoppedNodes::UnlessOthersServe, StoppedNodes::Included, StoppedNodes::Excluded]
    {
        let Count { errors, uptime } = count(data, stopped);
        let scope = stopped.word().map(|it| format!("({it})")).unwrap_or_default();
        for (metric, sign, bound, wrong) in [
            ("errors", "<=", errors - margin, Held::Valid),
            ("errors", "<=", errors + margin, Held::Invalid),
            ("uptime", ">=", uptime + margin, Held::Valid),
            ("uptime", ">=", uptime - margin, Held::Invalid),
        ] {
            if (0.01..99.99).contains(&bound) {
                let limit = format!("{metric}{scope}{sign}{bound:.2}%");
                let view = judge(&limit.parse().unwrap(), data);
                if [wrong, Held::Unknown].contains(&view.result) {
                    all.push(format!("{limit} is {:?}: {}", view.result, view.measured));
                }
            }
        }
    }
    all
}

/// One shard on n1, n2 and n4, which n1 leads. The faults stop a spare node, the leader, a quorum or all nodes.
async fn play(seed: u64) -> (String, RunData) {
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let victims = ["all", "n3", "[n1, n2]", "n1"][seed as usize % 4];
    let faults = [victims, pick(random, &["all", "n3", "n2"])].map(|nodes| {
        let (kind, length) = (pick(random, &["kill", "pause"]), pick_seconds(random, &[5, 9]));
        format!("{{ {kind}: {nodes}, for: {length:?} }}, healthy: 8s")
    });
    // The write-once keys and their final reads must not count.
    let loss = ["", ", lost=0"][seed as usize % 2];
    let workload = format!(
        "type: register\noperations: {{ read: 1, write: 1 }}\nclients: 1\nrate: 20/s\ntimeout: 200ms\n\
         check: [linearizable]\nexpect: [errors<99%{loss}]\nphases: [healthy: 5s, {}]",
        faults[..random.random_range(1..=2)].join(", ")
    );
    let target =
        format!("driver: memory\nnodes: {NODES}\noperations: [read, write]\nstart: exec true");
    let plan = backend::load(&workload, &target, true, seed);
    let start_time = pick_seconds(random, &[0, 2]);
    let processes = Processes::new(&plan, Lifecycle { start_time, ..Lifecycle::default() });
    let election = Duration::from_millis(pick(random, &[500, 3_000]));
    let design = Sharding { shards: 1, election, waits: random.random(), ..Sharding::default() };
    let (store, mut log) = (Arc::new(ShardedStore::new(design, &processes, seed)), Log::default());
    let recording = tokio::select! {
        biased;
        recording = backend::play(&plan, &processes, store.clone(), Arc::new(processes.clone())) => recording,
        () = store.run(&mut log) => unreachable!(),
    };
    let recording = recording.unwrap();
    (workload, judge_run(&recording.folder, plan).unwrap().0)
}

#[tokio::test(start_paused = true)]
async fn errors_and_uptime_agree_with_a_naive_count() {
    let mut wrong = Vec::new();
    for seed in super::seeds::selected(0..tier::size(3, 12)) {
        let (workload, data) = play(seed).await;
        // Requests are a tenth of a second apart, and those in flight at a fault may count either way.
        let found = disagreements(&data, 4.0);
        wrong.extend((!found.is_empty()).then(|| format!("seed {seed}: {workload}\n{found:#?}")));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
