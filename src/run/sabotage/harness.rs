//! Runs one cell of the matrix: the real planner, setup, generator, clients, final reads, recovery probes and judge,
//! against a store in this process.
//!
//! One client sends one request at a time to the first of two nodes, and phases end after a number of requests,
//! on Tokio's paused clock.

use std::sync::Arc;
use std::time::Duration;

use serde_json::json;
use splitbrain_checkers::history::{Function, Time, Value};
use splitbrain_targets::driver::Driver;
use tokio::task::LocalSet;
use tokio::time::sleep;

use tempfile::TempDir;
use tokio::sync::mpsc;

use super::store::{LATENCY, Store, StoreDriver};
use super::{Fault, Sabotage};
use crate::analysis::{RunData, judge_run};
use crate::backend::cluster::monitor::Monitor;
use crate::drivers;
use crate::plan::{self, Able, Registry};
use crate::run::clients::{ClientContext, NodeClients};
use crate::run::final_reads::final_reads;
use crate::run::record::{Entry, Recorder};
use crate::run::recovery::{Patience, Prober};
use crate::spec::{Check, PhaseSpec, RunRequest, RunSpec};
use crate::store::RunFolder;
use crate::store::exits::{Exit, Exits};

use crate::support::clock::Clock;
use crate::support::progress::Progress;
use crate::support::pulse::Heart;
use crate::workload::setup::{Prepared, Setup};
use crate::workload::{DataType, TYPES, WorkloadType};

/// The deadline for what is known to happen, and for what is known not to.
const LONG: Duration = Duration::from_secs(600);
const SHORT: Duration = Duration::from_millis(300);
/// The deadline for replicas that may never agree on the expected state.
const POLLING: Duration = Duration::from_secs(1);

const TARGET: &str = "\
driver: memory
about: a store in this process
nodes: 2
operations: [read, write, cas]
failover-allowance: 1s
start: exec true
ready: { command: echo up, contains: up, within: 1s }
";

/// `more`: further lines of the workload file.
pub fn plan(data_type: &DataType, fault: Fault, more: &str) -> RunSpec {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("sabotage.yaml");
    let hold = if data_type.is_held() { "hold: 1ms" } else { "" };
    let fault = match fault {
        Fault::Kill => "kill: all, for",
        Fault::Pause => "pause: n2, for",
        Fault::Partition => "partition: { isolate: n2 }, for",
        Fault::None => "healthy",
    };
    let workload = format!(
        "type: {}\nclients: 1\nrate: 100/s\ntimeout: 10min\n{hold}\n{more}\n\
         phases: [{{ healthy: 1s }}, {{ {fault}: 1s }}, {{ healthy: 1s }}, {{ settle: 10min }}]",
        data_type.name
    );
    std::fs::write(&path, workload).unwrap();
    let mut plan = load(path.to_str().unwrap(), TARGET, false, 1);
    // No request is sent during the fault.
    plan.workload.checks.retain(|check| *check != Check::Available);
    plan
}

/// Plans a workload for the text of a target file, whose driver may find the leader.
pub fn load(workload: &str, target: &str, finds_leader: bool, seed: u64) -> RunSpec {
    let able = || Able {
        operations: vec![Function::Read, Function::Write, Function::Cas],
        types: TYPES.iter().map(|data_type| data_type.name.to_string()).collect(),
        primary: finds_leader,
    };
    let registry = Registry {
        targets: &[("simulated", target)],
        drivers: &["memory"],
        check_section: &|_, _, _| Ok(able()),
        find_container: &|_, _| Err("no containers".into()),
    };
    let (workload, target) = (workload.into(), "simulated".into());
    let request = RunRequest { workload, target, seed: Some(seed), ..RunRequest::default() };
    plan::load_spec(&request, &registry).unwrap_or_else(|errors| panic!("{errors}"))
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
    judge_run(&recording.folder, recording.plan).unwrap().0
}

/// A finished run that has not been judged.
pub struct Recording {
    pub plan: RunSpec,
    pub folder: RunFolder,
    _results: TempDir,
}

/// Runs the plan against a store that implements `native`.
pub async fn record(plan: &RunSpec, native: &'static DataType, sabotage: Sabotage) -> Recording {
    LocalSet::new().run_until(record_locally(plan, native, sabotage)).await
}

async fn record_locally(
    plan: &RunSpec,
    native: &'static DataType,
    sabotage: Sabotage,
) -> Recording {
    let mut plan = plan.clone();
    let limit = settle_limit(plan.workload.data_type, sabotage);
    let settles = matches!(plan.workload.phases.last(), Some(PhaseSpec::Settle { .. }));
    if sabotage == Sabotage::FreezesAReplica {
        *plan.workload.phases.last_mut().unwrap() = PhaseSpec::Settle { limit };
    }
    let results = tempfile::tempdir().unwrap();
    let folder = RunFolder::for_run(results.path(), &plan).unwrap();
    let store = Store::new(native, sabotage);
    let (shared, clients) =
        clients(&plan, &folder, Arc::new(StoreDriver(store.clone())), native, Clock::start()).await;
    let mark = |f: &str| shared.recorder.record(Entry::nemesis(f, Value::Nil)).unwrap();
    let healthy = async || {
        sleep(LATENCY).await;
        mark("healthy");
        clients[0].resume();
        store.at_end_of_phase(|| clients[0].pause()).await;
        clients[0].drained().await;
        sleep(LATENCY).await;
    };

    healthy().await;
    if let Some(fault) = plan.workload.faults().next() {
        shared.objects.seal();
        let times = [mark("fault"), mark("heal"), mark("healed")];
        shared.tally.seen.services.faults_changed(times[2]);
        record_fault(&folder, fault.kind().unwrap().name, times);
    }
    store.heal();
    healthy().await;
    if settles {
        mark("settle");
        final_reads(&clients, &shared, &folder.history(), limit).await.unwrap();
    }
    let end = mark("end");

    let allowance = if sabotage.stops_service() { SHORT } else { LONG };
    let prober = Prober {
        target: &plan.target,
        shared: &shared,
        clients: &clients,
        readiness: Vec::new(),
        monitor: &Monitor::new(folder.clone()),
        heart: &Heart::steady(),
        folder: &folder,
        patience: Patience { allowance, pause: SHORT / 10, last_probes: Duration::ZERO },
    };
    if let Some(recovery) = prober.unrecovered(Vec::new()).await {
        folder.write_recovery(&recovery).unwrap();
    }
    if sabotage == Sabotage::Crashes {
        let exits = vec![Exit::crash("n1".into(), end, "exit code 2")];
        folder.write_exits(&Exits { exits, ..Exits::default() }).unwrap();
    }
    complete(&folder);
    Recording { plan, folder, _results: results }
}

/// Records that the run was played to its end.
pub fn complete(folder: &RunFolder) {
    let record = json!({
        "splitbrain": "0", "started": "2026-01-01T00:00:00+00:00", "ended": "complete",
        "machine": {"cores": 1, "memory_mib": 1, "kernel": "6"},
    });
    folder.write_json("run.json", &record).unwrap();
}

/// Replicas need time to agree, and watchers to catch up. Other final reads would only be retried until the
/// deadline.
fn settle_limit(data_type: &'static dyn WorkloadType, sabotage: Sabotage) -> Duration {
    match data_type {
        it if it.needs_settle() && sabotage.must_pass(it.name) => LONG,
        it if it.copies.is_none() => Duration::ZERO,
        it if sabotage.must_pass(it.name) => LONG,
        it if it.is_one_copy && sabotage != Sabotage::FreezesAReplica => LONG,
        // Replicas are polled until the deadline if they disagree, or if an eventual counter's sum is wrong.
        _ => POLLING,
    }
}

fn record_fault(folder: &RunFolder, kind: &str, [began, heal_commanded, healed]: [Time; 3]) {
    let record = json!({
        "name": kind, "commanded": began, "began": began, "heal_commanded": heal_commanded,
        "healed": healed, "pulse": {"wanted": 1, "kept": 1},
        // Of a partition.
        "cut": [{"from": "n1", "to": "n2"}, {"from": "n2", "to": "n1"}],
        "components": [["n1"], ["n2"]], "dropped_packets": [], "proof": {"proof": "confirmed"},
        // Of another fault.
        "fault": kind, "nodes": if kind == "kill" { json!(["n1", "n2"]) } else { json!(["n2"]) },
    });
    match kind {
        "partition" => folder.append_partition(&serde_json::from_value(record).unwrap()).unwrap(),
        _ => folder.append_fault(&serde_json::from_value(record).unwrap()).unwrap(),
    }
}

/// The paused clients of all nodes, as tasks of the current `LocalSet`.
pub async fn clients(
    plan: &RunSpec,
    folder: &RunFolder,
    database: Arc<dyn Driver>,
    native: &DataType,
    clock: Clock,
) -> (Arc<ClientContext>, Vec<NodeClients>) {
    let workload = plan.workload.clone();
    let data_type = workload.data_type;
    let mut cluster = drivers::cluster(&plan.target);
    cluster.surroundings.timeout = workload.timeout;
    let setup = Setup {
        data_type,
        keys: workload.keys,
        spare_keys: 0,
        writes_per_key: workload.writes_per_key,
        transaction: &workload.transaction,
        hold: workload.hold,
        script: None,
        database,
        driver: plan.target.driver_name(),
        cluster: &cluster,
        is_native: native.name == data_type.name,
        is_attached: false,
        run: "sabotage",
        prefix: "",
        announce: None,
        progress: &Progress::Quiet,
    };
    let Prepared { database: registers, objects, warm_up_objects } =
        data_type.set_up(&setup).await.unwrap();
    let shared = Arc::new(ClientContext {
        addresses: Default::default(),
        sessions: Default::default(),
        duties: Default::default(),
        driver: data_type.driver(registers.clone(), &plan.target.operations),
        registers,
        cluster,
        seed: plan.seed,
        clock,
        objects: objects.into(),
        warm_up_objects: warm_up_objects.into(),
        workload: workload.clone(),
        recorder: Recorder::create(&folder.history(), clock).unwrap().into(),
        tally: Default::default(),
        faults: mpsc::unbounded_channel().0,
        next_process: Default::default(),
    });
    let start = |node| NodeClients::spawn_local(shared.clone(), node);
    shared.assign_duties(&plan.target.nodes.topology());
    let clients = shared.nodes_with_duties().cloned().map(start).collect();
    (shared, clients)
}
