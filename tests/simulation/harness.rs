//! Runs one cell of the matrix. One client sends one request at a time to the first of two nodes, and the
//! fault is too brief to affect a request.

use std::sync::Arc;

use splitbrain_analysis::{RunData, judge_run};
use splitbrain_spec::{Check, RunSpec};
use splitbrain_store::RunFolder;
use splitbrain_workload::{DataType, Properties};

use super::backend::{self, Recording};
use super::process::{Event, Lifecycle, Processes, Trigger};
use super::store::{LATENCY, PHASE, Store, StoreDriver};
use super::{Fault, Sabotage};

const TARGET: &str = "\
driver: memory
about: a store in this process
nodes: 2
roles: { n2: [votes, data] }
operations: [read, write, cas]
failover-allowance: 1s
warm-up: 100ms
start: exec true
ready: { command: echo up, contains: up, within: 1s }
";

pub fn properties(data_type: &DataType) -> &'static Properties {
    splitbrain_workload::find(data_type.name).unwrap().properties()
}

/// `more`: further lines of the workload file.
pub fn plan(data_type: &DataType, fault: Fault, more: &str) -> RunSpec {
    let hold = if properties(data_type).is_held { "hold: 1ms" } else { "" };
    let fault = match fault {
        Fault::Kill => "kill: all, for",
        Fault::Pause => "pause: n2, for",
        Fault::Partition => "partition: { isolate: n2 }, for",
        Fault::None => "healthy",
    };
    let healthy = format!("{{ healthy: {PHASE:?} }}");
    let workload = format!(
        "type: {}\nclients: 1\nrate: 20/s\n{hold}\n{more}\n\
         phases: [{healthy}, {{ {fault}: 1s }}, {healthy}, {{ settle: 1s }}]",
        data_type.name
    );
    let mut plan = backend::load(&workload, TARGET, false, 1);
    plan.workload.checks.retain(|check| *check != Check::Available);
    for phase in plan.workload.phases.iter_mut().filter(|phase| phase.is_fault()) {
        phase.set_lengths(LATENCY, LATENCY);
    }
    // Without a fault no key would retire, and later writes could overwrite every lost one.
    if fault == "healthy" && data_type.name.ends_with("register") {
        plan.workload.writes_per_key = Some(4);
    }
    plan
}

/// The plan that 0.3.0 stored for a workload without `settle`.
pub fn without_settle(mut plan: RunSpec) -> RunSpec {
    plan.decisions.tracks_loss = false;
    plan.workload.phases.retain(|it| !it.is_settle());
    plan.workload.checks.retain(|it| ![Check::Durable, Check::Convergent].contains(it));
    plan
}

/// Runs the plan against a store that implements `native`, and judges the run.
pub async fn run(plan: &RunSpec, native: &'static DataType, sabotage: Sabotage) -> RunData {
    run_and(plan, native, sabotage, |_| {}).await
}

/// As [`run`]. `tamper` can change the recording before it is judged.
pub async fn run_and(
    plan: &RunSpec,
    native: &'static DataType,
    sabotage: Sabotage,
    tamper: impl FnOnce(&RunFolder),
) -> RunData {
    let recording = record(plan, native, sabotage).await;
    tamper(&recording.folder);
    judge_run(&recording.folder, plan.clone()).unwrap().0
}

/// Runs the plan against a store that implements `native`.
pub async fn record(plan: &RunSpec, native: &'static DataType, sabotage: Sabotage) -> Recording {
    let mut plan = plan.clone();
    plan.target.types.0.truncate(1);
    plan.target.types.0[0].name = native.name.into();
    let incident =
        (sabotage == Sabotage::Crashes).then_some((Event::Exits(2), Trigger::AfterHeal(5)));
    let processes = Processes::new(&plan, Lifecycle { incident, ..Lifecycle::default() });
    let faults = plan.workload.faults().count();
    let driver = Arc::new(StoreDriver(Store::new(native, sabotage, &processes, faults)));
    backend::play(&plan, &processes, driver, Arc::new(processes.clone())).await.unwrap()
}
