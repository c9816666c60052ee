//! Whole files through [`load`](super::load): what is refused and where, and what loads.

mod adapt;
mod admin;
mod attached;
mod bootstrap;
pub mod built_ins;
mod code;
mod command;
mod config;
mod crash_states;
mod data;
mod enough;
mod extends;
mod flags;
mod good;
mod implied;
mod load;
mod members;
mod network;
mod newcomer;
mod node_options;
mod own_target;
mod parent_file;
mod predictions;
mod recipes;
mod refused;
mod roles;
mod round_trip;
mod schedule;
mod sections;
mod services;
mod shell;
mod soak;
mod sql;
mod stored;
mod sweep;
mod timing;
mod together;
mod urls;
mod verdicts;
mod versions;
mod watch;

use std::collections::BTreeMap;

use splitbrain_checkers::history::Function;
use splitbrain_spec::{NodeSpec, RunRequest, RunSpec, ServerSpec, Site};

use super::{Able, Mistakes, Registry, SectionMistake, WORKLOADS, load_spec};

/// The lines that `plan` prints about a run.
fn outlook(plan: &RunSpec) -> Vec<String> {
    super::outlook::outlook(plan).iter().map(ToString::to_string).collect()
}

fn limit_warnings(plan: &RunSpec) -> Vec<String> {
    super::rules::warnings::warnings(plan).iter().map(ToString::to_string).collect()
}

/// A workload that fits [`TARGET`]; every test changes a part of it.
const WORKLOAD: &str = "\
type: register
operations: { read: 5, write: 3, cas: 2 }
keys: 10
writes-per-key: 50
clients: 3
rate: 50/s
timeout: 1s
phases:
  - healthy: 3s
  - partition: { isolate: one }
    for: 8s
  - settle: 10s
check: [linearizable, convergent, available]
";

/// A target of three nodes with two settings.
const TARGET: &str = "\
driver: http
about: a store for tests
nodes: 3
operations: [read, write, cas]
failover-allowance: 2s
settings:
  read: [linearizable, serializable]
  mode: [quorum, single]
when:
  - { setting: { mode: single }, nodes: 1 }
lists:
  members: { each: \"{node}={ip}\", join: \",\" }
start: exec store --data {data} --peers {members}
ready: { http: \"http://{ip}:80/health\", contains: ok, within: 30s }
http: { read: { method: GET } }
names: true
members: { remove: \"store remove {node} --at {at}\", start: \"rm {data}/db; {start}\" }
";

/// [`TARGET`] with a leader that is never replaced, so that any partition can give a verdict.
fn without_failover() -> String {
    format!("{TARGET}failover: false\n")
}

/// Lets a target have versions.
const VERSIONS: &str =
    "version: store --version\nversions: { conda: store, supported: 1.0.., programs: store }\n";

/// The drivers `http`, which wants a method GET, `redis`, and `sql`, which has transactions and watches.
pub fn registry<'a>(targets: &'a [(&'a str, &'a str)]) -> Registry<'a> {
    Registry {
        targets,
        drivers: &["http", "redis", "zookeeper", "sql", "postgres", "shell"],
        check_section: &check_section,
        find_container: &|_, name| match name {
            "store-1" => Ok((71, Some([172, 18, 0, 2].into()))),
            "store-2" => Ok((72, Some([172, 18, 0, 3].into()))),
            _ => Err(format!("there is no container `{name}`")),
        },
    }
}

fn check_section(
    driver: &str,
    section: &serde_json::Value,
    _settings: &BTreeMap<String, String>,
) -> Result<Able, Vec<SectionMistake>> {
    let path: Vec<String> = ["read", "method"].map(str::to_string).into();
    if driver == "http" && section["read"]["method"] != "GET" {
        return Err(vec![SectionMistake {
            path,
            message: "no such method".into(),
            accepted: "GET".into(),
        }]);
    }
    let types: &[&str] = match driver {
        "sql" => &["bank", "list-append", "rw-register", "watch"],
        "postgres" => &["sql"],
        _ => &[],
    };
    let types = types.iter().map(ToString::to_string).collect();
    Ok(Able { operations: vec![Function::Read, Function::Write], types, primary: true })
}

/// Loads texts from files named `w.yaml` and `t.yaml` in a folder of their own.
fn load_texts(
    workload: &str,
    target: &str,
    set: &[&str],
    time: Option<&str>,
) -> Result<RunSpec, Mistakes> {
    let folder = tempfile::tempdir().expect("a folder");
    let write = |name: &str, text: &str| {
        let path = folder.path().join(name);
        std::fs::write(&path, text).expect("written");
        path.to_str().expect("a path in UTF-8").to_string()
    };
    let request = RunRequest {
        workload: write("w.yaml", workload),
        target: write("t.yaml", target).into(),
        set: set.iter().map(|set| set.to_string()).collect(),
        seed: Some(7),
        time: time.map(str::to_string),
        ..RunRequest::default()
    };
    load_spec(&request, &registry(&[]))
}

/// Replaces one part of a text, which has to be there.
fn with(text: &str, part: &str, replacement: &str) -> String {
    assert!(text.contains(part), "`{part}` is not in the text");
    text.replacen(part, replacement, 1)
}

/// A plan that loads.
#[track_caller]
fn good(workload: &str, target: &str, set: &[&str], time: Option<&str>) -> RunSpec {
    load_texts(workload, target, set, time).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

/// The text of a workload that comes with the program.
fn built_in(name: &str) -> &'static str {
    WORKLOADS.iter().find(|(known, _)| *known == name).expect("a built-in workload").1
}

/// What starts a node of the sandbox.
fn server(node: &NodeSpec) -> &ServerSpec {
    match &node.site {
        Site::Sandbox(server) => server,
        other => panic!("{other:?}"),
    }
}
