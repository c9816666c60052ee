//! How the options of `config` reach the servers.

mod files;
mod record;
mod rejected;
mod remedies;
mod statements;
mod timers;
mod topologies;
mod vary;

use std::fs;

use splitbrain_spec::{RunRequest, RunSpec, ServerSpec, TargetRef};

use super::server;
use crate::output::summary::printed;
use crate::tests::built_ins::registry;
use crate::{load_faults, load_spec, workload_yaml};

const WORKLOAD: &str = "type: register\nphases: [{ healthy: 2s }, { settle: 2s }]\n";

/// Plans `w.yaml`, which is [`WORKLOAD`] with these `fields`. In `line`, `./` is the directory of the `files`.
fn plan_with(files: &[(&str, &str)], fields: &str, line: &str) -> Result<RunSpec, String> {
    let directory = tempfile::tempdir().unwrap();
    let workload =
        if fields.contains("phases") { fields.into() } else { format!("{WORKLOAD}{fields}") };
    for (name, text) in files.iter().chain(&[("w.yaml", &*workload)]) {
        fs::write(directory.path().join(name), text).unwrap();
    }
    let line = format!("./w.yaml --target {line}")
        .replace("./", &format!("{}/", directory.path().display()));
    let words = Vec::from_iter(line.split(" --"));
    let values = |flag: &str| {
        Vec::from_iter(words.iter().filter_map(|it| it.strip_prefix(flag)).map(String::from))
    };
    let attach = String::from_iter(values("attach ").iter().map(|it| format!(" --attach {it}")));
    let mut request = RunRequest {
        workload: words[0].into(),
        target: TargetRef::from(values("target ").concat() + &attach),
        set: values("set "),
        seed: Some(1),
        ..RunRequest::default()
    };
    request.overrides.config = values("config ");
    load_spec(&request, &registry()).map_err(|errors| {
        errors.iter().map(|it| format!("{}: {}\n", it.message, it.accepted)).collect()
    })
}

#[track_caller]
fn plan(fields: &str, line: &str) -> RunSpec {
    plan_with(&[], fields, line).unwrap_or_else(|errors| panic!("{line}: {errors}"))
}

fn node(plan: &RunSpec, number: usize) -> &ServerSpec {
    server(&plan.target.nodes.all()[number - 1])
}

fn text(plan: &RunSpec) -> String {
    printed(plan, 200, true, &|_| String::new())
}

#[test]
fn flags_override_the_workload_which_overrides_the_target() {
    let target =
        [("t.yaml", "extends: redis-replication\nconfig: { hz: 1, timeout: 1, databases: 1 }")];
    let fields = "config: { hz: 2, timeout: 2, n3: { hz: 4 } }";
    let plan = plan_with(&target, fields, "./t.yaml --config hz=3").unwrap();
    assert!(node(&plan, 1).files["redis.conf"].ends_with("databases 1\ntimeout 2\nhz 3\n"));
    assert!(node(&plan, 3).files["redis.conf"].ends_with("databases 1\ntimeout 2\nhz 4\n"));
    super::round_trip::assert_round_trip(&plan);
}

#[test]
fn options_reach_the_service_that_has_them() {
    let plan = plan(
        "config: { down-after-milliseconds: 500, n2: { sentinel: { quorum: 3 } } }",
        "redis-sentinel",
    );
    let commands = |node: &str| {
        let steps = plan.target.config.steps.iter().filter(|step| *step.node == *node);
        Vec::from_iter(
            steps.flat_map(|step| &step.commands).map(|it| it.split_once("main ").unwrap().1),
        )
    };
    assert_eq!(commands("n1"), ["down-after-milliseconds 500"]);
    assert_eq!(commands("n2"), ["down-after-milliseconds 500", "quorum 3"]);
}

#[test]
fn patroni_2_takes_options() {
    let plan = plan("config: { ttl: 20 }", "patroni@2.1.7");
    assert_eq!(plan.target.config.options(), ["ttl=20"]);
}

#[test]
fn an_old_name_replaces_the_recipes_option() {
    let plan = plan("config: { min-slaves-to-write: 1, min-slaves-max-lag: 7 }", "redis");
    assert_eq!(plan.target.settings["min-replicas"], "1");
    assert!(!node(&plan, 1).files["redis.conf"].contains("min-replicas-max-lag"));
}

#[test]
fn mongodb_reads_both_services_back() {
    let plan =
        plan("config: { storage.syncPeriodSecs: 5, electionTimeoutMillis: 2000 }", "mongodb");
    let steps = &plan.target.config.steps;
    assert!(steps.len() == 6 && steps.iter().all(|step| step.read_back.is_some()), "{steps:?}");
}

#[test]
fn a_flag_of_the_server_stays_one_word() {
    let plan = plan("config: { heartbeat-interval: 50, log-level: \"a; $(b)\" }", "etcd");
    assert!(node(&plan, 1).start.ends_with(" --heartbeat-interval=50 '--log-level=a; $(b)'"));
}

#[test]
fn a_setting_takes_precedence_over_its_option() {
    let plan = plan("config: { appendonly: yes }", "redis --set appendonly=no");
    assert!(!node(&plan, 1).files["redis.conf"].contains("appendonly yes"));
    assert!(text(&plan).contains("appendonly is replaced by the setting appendonly=no"));
}

#[test]
fn generated_workloads_and_injected_faults_keep_the_options() {
    let fields = "config: { save: [60 1, 9 9], n2: { hz: 5 }, quorum: 3, logfile-x: \"\" }";
    let first = plan(fields, "redis-sentinel");
    let again =
        plan(&workload_yaml(&first.workload, &first.request.target, &[], ""), "redis-sentinel");
    assert_eq!(again.target.config.steps.len(), first.target.config.steps.len());
    let injected = load_faults(&first, &["kill: n1".into()], 1, &registry()).unwrap();
    assert_eq!(injected.target.nodes, first.target.nodes);
    let lines = |plan: &RunSpec| {
        std::collections::BTreeSet::from_iter(
            node(plan, 2).files["redis.conf"].lines().map(String::from),
        )
    };
    assert_eq!(lines(&again), lines(&first));
}

#[test]
fn secrets_are_masked() {
    let plan = plan("config: { my_api_key: hunter2-hunter2, num_tokens: 8 }", "zookeeper");
    assert!(node(&plan, 1).files["zoo.cfg"].contains("hunter2"));
    assert!(!text(&plan).contains("hunter2"));
    assert_eq!(plan.target.config.options(), ["my_api_key=***", "num_tokens=8"]);
}
