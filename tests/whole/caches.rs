//! Caches that a partition separates from their origin.

use crate::scene::Scene;
use crate::support::{Run, run_as, run_until_decided};

/// The age of the stalest read, in whole seconds.
fn staleness(run: &Run) -> u64 {
    run.verdict_file()["staleness"]["oldest"]["age"]["secs"].as_u64().unwrap_or(0)
}

/// Runs the workload `cache`, which must pass with this verdict, and returns its staleness.
#[track_caller]
fn staleness_with(target: &str, setting: &str, verdict: &str) -> u64 {
    let scene = Scene::new();
    let flags = ["--set", setting, "--expect", verdict];
    let run = run_until_decided(&scene.results(), "cache", target, &flags);
    assert_eq!((run.kind(), run.exit), (verdict, 0), "{}", run.story());
    staleness(&run)
}

#[test]
#[ignore = "long: make test-all"]
fn a_lost_purge_is_found() {
    let scene = Scene::new();
    let run = run_as(&scene.results(), ["lost-purge"]);
    assert_eq!((&*run.finding("eventual"), run.exit), ("invalid", 1), "{}", run.story());
    assert!(run.log_of("n1").contains("purging "), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn a_retried_purge_arrives_after_the_heal() {
    let scene = Scene::new();
    let run = run_as(&scene.results(), ["lost-purge", "--control"]);
    assert_eq!((&*run.finding("eventual"), run.exit), ("valid", 0), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn varnish_exceeds_the_ttl_only_with_grace() {
    assert!(staleness_with("varnish", "grace=0", "neither") < 4);
    assert!(staleness_with("varnish", "grace=3600", "mixed") >= 15);
    assert_eq!(staleness_with("varnish", "cache=false", "CP"), 0);
}

#[test]
#[ignore = "long: make test-all"]
fn unbound_exceeds_the_ttl_only_with_serve_expired() {
    assert!(staleness_with("unbound", "serve-expired=no", "neither") < 4);
    assert!(staleness_with("unbound", "serve-expired=yes", "mixed") >= 15);
}

#[test]
#[ignore = "long: make test-all"]
fn config_overrides_the_ttl_at_the_resolvers() {
    let scene = Scene::new();
    let workload = scene.file(
        "resolvers.yaml",
        "target: unbound\nset: { record-ttl: 1 }\nconfig: { cache-min-ttl: 10 }\n\
         type: register\nkeys: 2\nrate: 5/s\nphases: [healthy: 5s]\n",
    );
    let run = run_as(&scene.results(), [workload]);
    assert_eq!(run.finding("linearizable"), "invalid", "{}", run.story());
    assert!(staleness(&run) >= 3, "{}", run.story());
}
