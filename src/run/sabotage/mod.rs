//! The sabotage matrix: a correct store that misbehaves in one way, for each data type with its default
//! settings and checks.
//!
//! A cell plans a workload with one kill, and runs the real generator, clients, final reads and judge
//! in this process. One client works in a closed loop and phases end after a number of requests, so
//! the result does not depend on timing.

mod store;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use futures::future::join_all;
use serde_json::json;
use splitbrain_checkers::history::{Function, Value};
use splitbrain_targets::driver::Driver;
use tokio::sync::mpsc;

use super::clients::{NodeClients, Shared, Tally};
use super::final_reads::final_reads;
use super::record::{Entry, Recorder};
use crate::analysis::{RunData, Status, judge_run};
use crate::plan::drivers;
use crate::plan::{self, Able, Plan, Registry, Request};
use crate::store::RunFolder;
use crate::store::exits::{Exit, Exits};
use crate::support::clock::Clock;
use crate::workload::{Create, DataType, Keys, Objects, REGISTER, TYPES};
use Sabotage::*;
use store::{Connection, Store};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sabotage {
    Nothing,
    LosesEverything,
    LosesTail,
    LosesOneWrite,
    AppliesTwice,
    ServesStaleData,
    InventsAValue,
    Crashes,
}

const ALL: [Sabotage; 8] = [
    Nothing,
    LosesEverything,
    LosesTail,
    LosesOneWrite,
    AppliesTwice,
    ServesStaleData,
    InventsAValue,
    Crashes,
];

/// The cells that pass, and why the type allows that behaviour. Every other sabotage must fail the run.
const ALLOWED: &[(&str, Sabotage, &str)] = &[
    ("lock", LosesOneWrite, "a lost release only keeps the lock taken until its lease expires"),
    ("register", AppliesTwice, "a write is idempotent, and a repeated cas is refused"),
    ("causal", AppliesTwice, "a write is idempotent"),
    ("rw-register", AppliesTwice, "a write is idempotent"),
    ("set", AppliesTwice, "add and remove are idempotent"),
    ("lock", AppliesTwice, "a repeated acquire or release is refused"),
    ("names", AppliesTwice, "a repeated claim is refused"),
    ("ids", AppliesTwice, "IDs must be unique, not consecutive"),
    ("stock", AppliesTwice, "the invariant forbids overselling, not selling too little"),
    ("log", ServesStaleData, "a poll may return a prefix of the log"),
    ("bank", ServesStaleData, "an old snapshot has the right total"),
    ("g-counter", InventsAValue, "only the final reads count"),
    ("pn-counter", InventsAValue, "only the final reads count"),
    ("g-counter", ServesStaleData, "only the final reads count"),
    ("pn-counter", ServesStaleData, "only the final reads count"),
    ("ids", InventsAValue, "any value that was not issued before is a valid ID"),
    ("names", InventsAValue, "a response carries no value"),
    ("stock", InventsAValue, "a response carries no value"),
];

const TARGET: &str = "\
driver: memory
about: a store in this process
nodes: 1
operations: [read, write, cas]
failover-allowance: 1s
start: exec true
ready: { command: echo up, contains: up, within: 1s }
";

/// `more`: further lines of the workload file.
fn plan(data_type: &DataType, more: &str) -> Plan {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("sabotage.yaml");
    let hold = if data_type.is_held() { "hold: 1ms" } else { "" };
    let workload = format!(
        "type: {}\nclients: 1\ntimeout: 10min\n{hold}\n{more}\n\
         phases: [{{ healthy: 1s }}, {{ kill: n1, for: 1s }}, {{ healthy: 1s }}, {{ settle: 10min }}]",
        data_type.name
    );
    std::fs::write(&path, workload).unwrap();
    let able = || Able {
        operations: vec![Function::Read, Function::Write, Function::Cas],
        types: TYPES.iter().map(|data_type| data_type.name.to_string()).collect(),
        primary: false,
    };
    let registry = Registry {
        targets: &[("memory", TARGET)],
        drivers: &["memory"],
        check_section: &|_, _, _| Ok(able()),
        find_container: &|_, _| Err("no containers".into()),
    };
    let (workload, target) = (path.to_str().unwrap().into(), "memory".into());
    let request = Request { workload, target, seed: Some(1), ..Request::default() };
    plan::load(&request, &registry).unwrap_or_else(|errors| panic!("{errors}"))
}

/// Runs the plan against a store that implements `native`, and judges the run.
async fn run(plan: &Plan, native: &'static DataType, sabotage: Sabotage) -> RunData {
    let results = tempfile::tempdir().unwrap();
    let folder = RunFolder::create(results.path(), plan).unwrap();
    let store = Store::new(native, sabotage);
    let shared = shared(plan, &folder, &store, native).await;
    let node = shared.cluster.nodes[0].clone();
    let clients = [NodeClients::start(shared.clone(), node, || Ok(())).unwrap()];
    let mark = |f: &str| shared.recorder.record(Entry::nemesis(f, Value::Nil)).unwrap();
    let healthy = async || {
        mark("healthy");
        clients[0].resume();
        store.at_end_of_phase(|| clients[0].pause()).await;
        clients[0].drained().await;
    };

    healthy().await;
    shared.objects.seal();
    let began = mark("fault");
    store.restart();
    let (heal_commanded, healed) = (mark("heal"), mark("healed"));
    healthy().await;
    mark("settle");
    // Replicas need time to agree. Other final reads would only be retried until the deadline.
    let limit = match plan.workload.data_type {
        it if it.copies.is_none() => Duration::ZERO,
        it if it.is_one_copy => plan.workload.timeout,
        // An eventual counter is polled until the deadline if its sum is wrong.
        _ => Duration::from_secs(10),
    };
    final_reads(&clients, &shared, &folder.history(), limit).await.unwrap();
    mark("end");

    let fault = json!({
        "fault": "kill", "name": "kill n1", "nodes": ["n1"], "commanded": began, "began": began,
        "heal_commanded": heal_commanded, "healed": healed, "pulse": {"wanted": 1, "kept": 1},
    });
    folder.append_fault(&serde_json::from_value(fault).unwrap()).unwrap();
    if sabotage == Crashes {
        let exits = vec![Exit::crash("n1".into(), healed, "exit code 2")];
        folder.write_exits(&Exits { exits, ..Exits::default() }).unwrap();
    }
    let record = json!({
        "splitbrain": "0", "started": "2026-01-01T00:00:00+00:00", "ended": "complete",
        "machine": {"cores": 1, "memory_mib": 1, "kernel": "6"},
    });
    folder.write_json("run.json", &record).unwrap();
    judge_run(&folder, plan.clone()).unwrap().0
}

async fn shared(
    plan: &Plan,
    folder: &RunFolder,
    store: &Arc<Store>,
    native: &DataType,
) -> Arc<Shared> {
    let workload = plan.workload.clone();
    let data_type = workload.data_type;
    let registers: Arc<dyn Driver> = Arc::new(Connection(store.clone()));
    let mut cluster = drivers::cluster(&plan.target);
    cluster.surroundings.timeout = workload.timeout;
    let keys = match data_type.on_cas.filter(|_| native != data_type) {
        Some(specification) => {
            let create = Create { specification, prefix: "k", keys: workload.keys, heard: None };
            create.at(&*registers, &cluster, workload.timeout).await.unwrap()
        }
        None => Keys::new("k", workload.keys, workload.writes_per_key, None),
    };
    let objects =
        |keys| Objects::new(data_type, keys, &workload.transaction).held_for(workload.hold);
    let clock = Clock::start();
    Arc::new(Shared {
        driver: data_type.driver(registers.clone(), &plan.target.operations),
        registers,
        cluster,
        seed: plan.seed,
        clock,
        objects: objects(keys),
        warm_up_objects: objects(Keys::new("warm-up-", 1, None, None)),
        workload: workload.clone(),
        recorder: Recorder::create(&folder.history(), clock).unwrap(),
        tally: Tally::default(),
        faults: mpsc::unbounded_channel().0,
        next_process: AtomicU64::new(0),
    })
}

/// How many writes `durable` reports as lost; `None` if it is unknown or was not checked.
fn lost(data: &RunData) -> Option<usize> {
    let durable = data.findings.iter().find(|finding| finding.check == "durable")?;
    (durable.validity.rank() != 1).then_some(durable.violations)
}

/// What is wrong with the result of a cell, if anything.
async fn cell(plan: &Plan, native: &'static DataType, sabotage: Sabotage) -> Option<String> {
    let data_type = plan.workload.data_type;
    let data = run(plan, native, sabotage).await;
    let is_allowed = ALLOWED.iter().any(|(name, it, _)| (*name, *it) == (data_type.name, sabotage));
    let expected = if sabotage == Nothing || is_allowed { Status::Pass } else { Status::Fail };
    let is_counted = match sabotage {
        _ if !data_type.stores_data() => true,
        Nothing => lost(&data) == Some(0),
        LosesOneWrite => lost(&data).is_some_and(|lost| (1..=2).contains(&lost)),
        LosesEverything | LosesTail => lost(&data) > Some(0),
        _ => true,
    };
    (data.outcome.status != expected || !is_counted).then(|| {
        let (name, lost) = (data_type.name, lost(&data));
        format!("{name}, {sabotage:?}: expected {expected:?}, lost {lost:?}, {:?}", data.outcome)
    })
}

async fn assert_all(cells: impl IntoIterator<Item = impl Future<Output = Option<String>>>) {
    let wrong: Vec<String> = join_all(cells).await.into_iter().flatten().collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[tokio::test]
async fn no_sabotage_passes_unless_the_type_allows_it() {
    // The store has neither SQL nor watches.
    let types = TYPES.iter().filter(|data_type| !["sql", "watch"].contains(&data_type.name));
    let plans: Vec<Plan> = types.map(|data_type| plan(data_type, "")).collect();
    let cells = plans.iter().flat_map(|plan| ALL.map(|it| cell(plan, plan.workload.data_type, it)));
    assert_all(cells).await;
}

#[tokio::test]
async fn types_built_on_compare_and_set_show_loss_too() {
    let built = TYPES.iter().filter(|it| it.on_cas.is_some() && it.stores_data());
    let plans: Vec<Plan> = built.map(|data_type| plan(data_type, "")).collect();
    let sabotages = [Nothing, LosesEverything, LosesTail];
    assert_all(plans.iter().flat_map(|plan| sabotages.map(|it| cell(plan, &REGISTER, it)))).await;
}

#[tokio::test]
async fn fixed_keys_stay_fixed_and_a_loss_that_they_hide_does_not_pass() {
    let plan = plan(&REGISTER, "keys: 3\ncheck: [durable]\nexpect: [lost=0]");
    for sabotage in [LosesEverything, LosesTail] {
        let data = run(&plan, &REGISTER, sabotage).await;
        assert_eq!(data.convergence.as_ref().unwrap().keys.len(), 3);
        assert_eq!((data.outcome.status, lost(&data)), (Status::Unknown, None), "{sabotage:?}");
        assert!(data.limits[0].measured.contains("writes-per-key: auto"), "{:?}", data.limits);
    }
}

#[tokio::test]
async fn the_limit_on_lost_writes_needs_no_check() {
    for (name, check) in [("register", "linearizable"), ("log", "log"), ("counter", "linearizable")]
    {
        let data_type = DataType::find(name).unwrap();
        let plan = plan(data_type, &format!("check: [{check}]\nexpect: [lost=0]"));
        for (sabotage, result) in [(Nothing, "valid"), (LosesTail, "invalid")] {
            let limits = run(&plan, data_type, sabotage).await.limits;
            assert_eq!(json!(limits[0].result), result, "{name}: {limits:?}");
        }
    }
}

#[tokio::test]
async fn final_reads_that_were_interrupted_prove_no_loss() {
    let lists = TYPES.iter().find(|it| it.name == "list-append").unwrap();
    let mut data = run(&plan(lists, ""), lists, LosesEverything).await;
    assert!(lost(&data) > Some(0));
    data.incomplete = Some("the run was interrupted".into());
    let limit = crate::analysis::limits::judge(&"lost=0".parse().unwrap(), &data);
    assert_eq!(limit.result, crate::analysis::Held::Unknown, "{limit:?}");
}
