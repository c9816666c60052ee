//! Real databases from Debian's packages get the verdicts that they deserve.
//!
//! Run by `make whole`. Each brings up a cluster on the cores of this machine.

use std::collections::BTreeSet;
use std::path::Path;

use crate::shared;
use crate::support::{Run, is_skipped, run, run_until_decided, splitbrain};

const TWO_READ_LEVELS: &str = "\
workloads:
  strict: { type: register, set: { read: linearizable }, expect: CP }
  local: { type: register, set: { read: serializable }, expect: mixed }
phases: [healthy: 3s, { partition: { isolate: leader }, for: 15s }, healthy: 4s, settle: 10s]
";

#[test]
#[ignore = "long: make test-all"]
fn etcd_is_cp_or_mixed_by_the_read_level_of_each_workload() {
    let results = tempfile::tempdir().unwrap();
    let file = results.path().join("levels.yaml");
    std::fs::write(&file, TWO_READ_LEVELS).unwrap();
    let run = shared::decided(
        || run(results.path(), file.to_str().unwrap(), "etcd", &[]),
        |run| {
            (run.exit == 2 && run.every_cut_is_proven())
                .then(|| run.verdict["sentence"].to_string())
        },
    );
    assert_eq!(run.exit, 0, "{}", run.story());
    assert_eq!(
        ["strict", "local"].map(|it| &run.verdict["workloads"][it]["kind"]),
        ["CP", "mixed"]
    );

    let expect_cp =
        |path| splitbrain().arg("report").arg(path).args(["--expect", "CP"]).output().unwrap();
    assert_eq!(expect_cp(run.folder.join("workloads/strict")).status.code(), Some(0));
    let both_cp = expect_cp(run.folder.clone());
    assert_eq!(both_cp.status.code(), Some(1), "{both_cp:?}");
    let summary = std::fs::read(run.folder.join("summary.json")).unwrap();
    let summary: serde_json::Value = serde_json::from_slice(&summary).unwrap();
    assert_eq!(
        ["strict", "local"].map(|it| &summary["workloads"][it]["outcome"]["status"]),
        ["pass", "fail"]
    );
}

#[test]
fn etcd_with_linearizable_reads_is_cp() {
    let results = tempfile::tempdir().unwrap();
    let run = decided(results.path(), "etcd", &["--expect", "CP"]);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
    assert_eq!(run.finding("linearizable"), "valid", "{}", run.story());
    assert_eq!(run.finding("convergent"), "valid", "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_with_serializable_reads_is_refuted_with_a_witness() {
    let results = tempfile::tempdir().unwrap();
    let set = ["--set", "read=serializable"];
    let run = decided(results.path(), "etcd", &set);
    assert_eq!(run.exit, 1, "{}", run.story());
    assert_eq!(run.finding("linearizable"), "invalid", "{}", run.story());
    assert!(!run.witness("linearizable").is_empty(), "{}", run.story());
    assert_eq!(run.kind(), "mixed", "{}", run.story());
    let verdict = run.verdict_file();
    let standing = |model: &str| standing_of(&run, model);
    assert_eq!(standing("linearizable").unwrap(), "refuted");
    assert_eq!(standing("monotonic-reads").unwrap(), "not-refuted");
    assert_eq!(standing("eventual").unwrap(), "not-refuted");
    assert!(verdict["staleness"]["stale"].as_u64() > Some(0), "{}", verdict["staleness"]);
}

/// The result of a model of the consistency hierarchy in `verdict.json`.
fn standing_of(run: &Run, model: &str) -> Option<serde_json::Value> {
    let verdict = run.verdict_file();
    let steps = verdict["ladder"]["steps"].as_array()?;
    steps.iter().find(|step| step["model"] == model).map(|step| step["standing"].clone())
}

#[test]
#[ignore = "long: make test-all"]
fn redis_cluster_loses_acknowledged_writes_and_is_not_ap() {
    let results = tempfile::tempdir().unwrap();
    let run = decided(results.path(), "redis", &[]);
    assert_eq!(run.exit, 1, "{}", run.story());
    assert_eq!(run.finding("linearizable"), "invalid", "{}", run.story());
    assert_eq!(run.finding("convergent"), "invalid", "{}", run.story());
    assert!(run.witness("convergent").contains("acknowledged"), "{}", run.story());
    // The replicas agree, although on older values.
    assert_eq!(standing_of(&run, "eventual").unwrap(), "not-refuted", "{}", run.story());
    assert_eq!(run.kind(), "neither", "{}", run.story());
}

/// A node that was cut off serves stale reads until it misses its leader, for two seconds at most:
/// mostly, not always, a read of a key that was written meanwhile falls into them.
#[test]
#[ignore = "long: make test-all"]
fn zookeeper_with_local_reads_is_refuted_as_linearizable() {
    let results = tempfile::tempdir().unwrap();
    let refuted = ["77", "78", "79"].into_iter().map(|seed| {
        let set = ["--set", "read=local", "--seed", seed];
        decided(&results.path().join(seed), "zookeeper", &set)
    });
    let run = refuted.into_iter().find(|run| run.exit == 1).expect("one of three is refuted");
    assert_eq!(run.finding("linearizable"), "invalid", "{}", run.story());
    assert!(!run.witness("linearizable").is_empty(), "{}", run.story());
}

/// A leader answers a sync by itself, so its reads may be stale for as long as it does not know
/// that it was deposed, and for the moment in which a follower is ahead of it: of the ten keys that
/// are in use, each at most once in each of two cuts.
#[test]
#[ignore = "long: make test-all"]
fn zookeeper_with_sync_before_reads_is_stale_at_most_at_its_leader() {
    let results = tempfile::tempdir().unwrap();
    let run = decided(results.path(), "zookeeper", &["--set", "read=sync"]);
    match run.finding("linearizable").as_str() {
        "valid" => assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story()),
        "invalid" => {
            assert_eq!((run.kind(), run.exit), ("neither", 1), "{}", run.story());
            assert!(run.violations("linearizable") <= 20, "{}", run.story());
            let stale = run.last_of_witness("linearizable");
            let node = stale["node"].as_str().unwrap_or("nobody");
            assert!(run.log_of(node).contains("LEADING"), "{}", run.story());
        }
        other => panic!("{other}: {}", run.story()),
    }
}

#[test]
#[ignore = "long: make test-all"]
fn zookeeper_with_reads_that_the_majority_confirms_is_cp() {
    let results = tempfile::tempdir().unwrap();
    let more = ["--set", "read=confirmed", "--expect", "CP"];
    let run = decided(results.path(), "zookeeper", &more);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
}

/// Every row of cuts in their recipes: who waits for a replica halts, who does not goes on alone, and
/// reads at replicas are stale.
#[test]
#[ignore = "long: make test-all"]
fn the_designs_of_other_databases_get_their_verdicts() {
    every_row_is_as_expected(&["postgres", "mariadb", "olric", "dynamodb"]);
}

/// Registries, caches, names and documents: stale reads by design, writes that a failover loses, keys
/// without a copy, and a compare-and-set that several clients win.
#[test]
#[ignore = "long: make test-all"]
fn the_designs_of_other_stores_get_their_verdicts() {
    every_row_is_as_expected(&[
        "consul",
        "redis-sentinel",
        "memcached",
        "dns",
        "couchdb",
        "ferretdb",
    ]);
}

#[test]
#[ignore = "long: make test-all"]
fn transactions_of_postgres_are_as_isolated_as_it_promises() {
    let results = tempfile::tempdir().unwrap();
    let (rows, exit, story) = measure(results.path(), &["postgres", "--only", "isolation"]);
    assert_eq!((rows, exit), (4, Some(0)), "{story}");
    assert_eq!(story.matches("\n✓ postgres ").count(), rows, "{story}");
}

fn decided(results: &Path, target: &str, more: &[&str]) -> Run {
    run_until_decided(results, "workloads/register.yaml", target, more)
}

#[track_caller]
fn every_row_is_as_expected(targets: &[&str]) {
    let targets: Vec<&str> = targets.iter().copied().filter(|it| !is_skipped(it)).collect();
    let results = tempfile::tempdir().unwrap();
    let unpacked = libraries_in_tmp();
    let (rows, exit, story) =
        measure(results.path(), &[&targets[..], &["--only", "partitions"][..]].concat());
    assert!(rows >= targets.len(), "{story}");
    assert_eq!(exit, Some(0), "{story}");
    assert!(story.contains(&format!("\n{rows} of {rows} rows as expected.")), "{story}");
    assert_eq!(libraries_in_tmp(), unpacked, "left by servers that were killed");
}

/// Runs a matrix: how many runs it plans, its exit code, and what it said.
fn measure(results: &Path, what: &[&str]) -> (usize, Option<i32>, String) {
    let matrix = |more: &[&str]| {
        let mut command = splitbrain();
        command.arg("matrix").args(what).args(["--seed", "1", "--results"]).arg(results);
        command.args(more).output().unwrap()
    };
    let said = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let plan = said(&matrix(&["--plan"]).stdout);
    let output = matrix(&[]);
    let story = said(&output.stdout) + &said(&output.stderr);
    (plan.lines().count(), output.status.code(), story)
}

/// What JVMs unpack where they are not told to use another folder.
fn libraries_in_tmp() -> BTreeSet<String> {
    let entries = std::fs::read_dir("/tmp").unwrap().flatten();
    let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
    names.filter(|name| name.contains(".so")).collect()
}
