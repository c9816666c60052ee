//! `plan.yaml`: its format, and what each built-in workload plans.

use std::fs;
use std::path::Path;

use splitbrain_plan::{Mistakes, Registry, WORKLOADS, load_spec, plan_file};
use splitbrain_spec::{RunRequest, RunSpec};

use crate::hermetic::splitbrain;
use crate::shared::tier;
use crate::support::{assert_snapshot, field_lines, transcript};

const SEED: u64 = 7;
const ADDRESSES: &str = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003";

/// The workloads whose type the reference store does not have.
const TRANSACTIONAL: [&str; 7] = [
    "bank",
    "isolation",
    "list-append",
    "rw-register",
    "transfer",
    "txn-list-append",
    "txn-rw-register",
];

/// Plans whose whole file is compared: the arguments, separated by `|`. Files are in `workloads/`, next to
/// this one.
const WHOLE_FILES: &[&str] = &[
    "triggers.yaml|--target|reference",
    "partitions.yaml|--target|reference",
    "data.yaml|--target|etcd",
    "register|--target|etcd|--fault|admin: transfer-leader|--time|20s|--expect|writes-back<2s",
    "findings/etcd-locks|--control",
    "demo|--target|redis|--attach|ADDRESSES",
    "g-set|--node|/bin/cat",
];

/// Plans whose workload is compared, in addition to each built-in one.
const VARIANTS: &[&str] = &[
    "register|--target|etcd|--set|read=serializable|--expect|AP",
    "audit/kill-leader|--target|reference|--set|mode=quorum",
    "pause|--target|etcd|--attach|ADDRESSES",
    "lin-kv|--node|/bin/cat",
    "g-counter|--node|/bin/cat",
    "unique-ids|--node|/bin/cat",
    "kafka|--node|/bin/cat",
];

/// The arguments that plan a built-in workload.
fn built_in(&(name, yaml): &(&str, &str)) -> Option<String> {
    let flags = match name {
        _ if yaml.lines().any(|line| line.starts_with("target: ")) => "",
        // These require a cluster. `plan::tests::sweep` plans them for fixed pods.
        "audit/api-server-partition" | "audit/delete-leader" => return None,
        "sql" => "|--target|postgres",
        "echo" => "|--node|/bin/cat",
        _ if name.starts_with("upgrade") => "|--target|etcd@3.6.4,3.6.5",
        _ if TRANSACTIONAL.contains(&name) => "|--target|etcd",
        _ => "|--target|reference",
    };
    Some(format!("{name}{flags}"))
}

fn workloads() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/compat/workloads"))
}

fn load(case: &str) -> Result<RunSpec, Mistakes> {
    load_spec(&request(case), &Registry::built_in(&|_, name| Err(format!("no container {name}"))))
}

fn request(case: &str) -> RunRequest {
    let mut words = case.split('|').map(|word| word.replace("ADDRESSES", ADDRESSES));
    let mut workload = words.next().unwrap();
    if workload.ends_with(".yaml") {
        // Cargo runs tests in the package's directory. An absolute path would be in the snapshot.
        workload.insert_str(0, "tests/compat/workloads/");
    }
    let mut request = RunRequest { workload, seed: Some(SEED), ..RunRequest::default() };
    let mut target = String::new();
    while let Some(flag) = words.next() {
        let mut value = || words.next().unwrap();
        match flag.as_str() {
            "--target" => target = value(),
            "--attach" => target += &format!(" --attach {}", value()),
            "--node" => target = format!("maelstrom --node {}", value()),
            "--set" => request.set.push(value()),
            "--fault" => request.fault.push(value()),
            "--expect" => request.expect.push(value()),
            "--time" => request.time = Some(value()),
            "--control" => request.control = true,
            _ => panic!("a request has no {flag}"),
        }
    }
    RunRequest { target: target.as_str().into(), ..request }
}

/// Asserts that the file reads back as the same plan, in the library and in the program.
fn plan_yaml(case: &str) -> String {
    let plan = load(case).unwrap_or_else(|errors| panic!("{case}: {errors}"));
    let yaml = plan_file::to_yaml(&plan).unwrap();
    assert_eq!(plan_file::parse("plan.yaml", &yaml).unwrap(), plan, "{case}");
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("plan.yaml"), &yaml).unwrap();
    let output = splitbrain(directory.path(), &["plan", "plan.yaml"]);
    assert!(output.status.success(), "{case}: {}", transcript(&output));
    yaml
}

/// The lines of a plan that its workload can change.
fn workload_lines(yaml: &str) -> String {
    let fields = "decisions request.set request.target target.config target.no_primary \
                  target.replication target.traits target.versions workload.";
    let is_shown = |line: &String| fields.split(' ').any(|field| line.starts_with(field));
    field_lines(yaml).into_iter().filter(is_shown).collect()
}

#[test]
fn the_format_of_plan_yaml_is_unchanged() {
    for case in WHOLE_FILES {
        assert_snapshot("plan-yaml", case.split('|').next().unwrap(), &plan_yaml(case));
    }
}

#[test]
fn built_in_workloads_plan_as_before() {
    let cases =
        WORKLOADS.iter().filter_map(built_in).chain(VARIANTS.iter().map(ToString::to_string));
    for case in tier::sample(10, cases) {
        assert_snapshot("workloads", &case, &workload_lines(&plan_yaml(&case)));
    }
}

#[test]
fn command_lines_keep_their_exit_code() {
    for (line, exit) in [
        ("demo --target reference --fail-fast", 0),
        ("kill --target reference --command-timeout 30s -- sh -c true", 0),
        ("no-clients.yaml --target reference --fail-fast -- true", 0),
        ("no-clients.yaml --target reference", 254),
        ("sql --target reference", 254),
        ("set --target reference --fail-fast", 0),
        (&format!("power-cut --target etcd --attach {ADDRESSES}"), 254),
    ] {
        let arguments: Vec<_> = ["plan"].into_iter().chain(line.split(' ')).collect();
        let output = splitbrain(workloads(), &arguments);
        assert_eq!(output.status.code(), Some(exit), "{line}: {}", transcript(&output));
    }
}
