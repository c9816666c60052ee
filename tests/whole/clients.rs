//! The load and the clients: an adapted rate, a load spike, moving clients and a paused lock holder.

use std::path::Path;
use std::process::Command;

use crate::scene::{faults, text};
use crate::support::{Run, run_as, splitbrain};

/// Serves 50 requests per second.
const SLOW_STORE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/whole/clients/store.yaml");

#[track_caller]
fn assert_exit(results: &Path, arguments: &[&str], exit: i32) -> Run {
    let run = run_as(results, arguments);
    assert_eq!(run.exit, exit, "{arguments:?}: {}", run.story());
    run
}

fn planned_rate(run: &Run) -> f64 {
    let plan = text(&run.folder.join("plan.yaml"));
    plan.lines().find_map(|line| line.strip_prefix("  rate: ")?.parse().ok()).expect("a rate")
}

#[test]
#[ignore = "long: make test-all"]
fn retries_are_printed_recorded_and_counted() {
    let results = tempfile::tempdir().unwrap();
    let workload = results.path().join("retries.yaml");
    let yaml = "{ type: register, operations: { read: 1, write: 1 }, clients: 1, rate: 10/s, timeout: 300ms, \
        retries: 2, phases: [healthy: 1s, { pause: n1, for: 2s }, healthy: 1s] }";
    std::fs::write(&workload, yaml).unwrap();
    let run =
        run_as(results.path(), [workload.to_str().unwrap(), "-t", SLOW_STORE, "--show-requests"]);
    let printed = &run.stderr;
    for part in ["  > n1 PUT /", "  < n1 200", "  < n1 no response", ", retry 1: "] {
        assert!(printed.contains(part), "{part}: {printed}");
    }
    assert!(run.verdict["retries"]["total"].as_u64() > Some(0), "{}", run.story());
    assert!(
        text(&run.folder.join("requests.jsonl"))
            .contains(r#"{"node":"n1","retry":1,"request":"PUT /"#)
    );
}

#[test]
#[ignore = "long: make test-all"]
fn a_built_in_workload_adapts_to_a_slow_store_and_its_replay_keeps_the_rate() {
    let results = tempfile::tempdir().unwrap();
    let arguments = ["single", "--target", SLOW_STORE, "--time", "3s"];
    let run = assert_exit(results.path(), &arguments, 0);
    let said = &run.stdout;
    assert!(said.contains("at a rate lowered from 250 to"), "{said}");
    assert!(5.0 * planned_rate(&run) < 50.0, "{said}");
    let replay = assert_exit(results.path(), &[run.folder.to_str().unwrap()], 0);
    assert_eq!(planned_rate(&replay), planned_rate(&run));

    for fixed in [["--rate", "250"], ["--expect", "p50<100ms"]] {
        let run = run_as(results.path(), [&arguments[..], &fixed].concat());
        assert!(run.exit != 0 && planned_rate(&run) == 50.0, "{fixed:?}: {}", run.story());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_load_spike_causes_a_long_outage_unless_the_store_sheds_load() {
    let results = tempfile::tempdir().unwrap();
    for (overload, exit) in [("overload=queue", 1), ("overload=shed", 0)] {
        assert_exit(results.path(), &["load-spike", "-t", SLOW_STORE, "--set", overload], exit);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn read_your_writes_holds_for_sticky_clients_and_for_moving_ones_only_with_sessions() {
    let results = tempfile::tempdir().unwrap();
    for (mode, routing, exit) in [
        ("mode=gossip-lww", "sticky", 0),
        ("mode=gossip-lww", "per-request", 1),
        ("mode=session", "per-request", 0),
    ] {
        let arguments = ["moving-clients", "-t", "reference", "--set", mode, "--routing", routing];
        let run = assert_exit(results.path(), &arguments, exit);
        assert_eq!(run.finding("read-your-writes"), ["valid", "invalid"][exit as usize]);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_client_that_fails_over_misses_its_writes_without_a_session() {
    let results = tempfile::tempdir().unwrap();
    let workload = results.path().join("failover.yaml");
    let yaml = "type: register\nrouting: failover\noperations: { read: 9, write: 1 }\nkeys: 100\n\
                check: [read-your-writes]\nphases:\n  - healthy: 1s\n  - for: 7s\n    faults: \
                [{ partition: { isolate: n1 } }, { kill: n1, from: 3s }]\n  - healthy: 1s\n";
    std::fs::write(&workload, yaml).unwrap();
    for (mode, routing, exit) in [
        ("mode=gossip-lww", "sticky", 0),
        ("mode=gossip-lww", "failover", 1),
        ("mode=session", "failover", 0),
    ] {
        let arguments = ["-t", "reference", "--set", mode, "--routing", routing];
        assert_exit(
            results.path(),
            &[&[workload.to_str().unwrap()], &arguments[..]].concat(),
            exit,
        );
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_paused_holder_loses_its_lock_only_if_its_lease_expires() {
    let results = tempfile::tempdir().unwrap();
    for (lease, exit) in [("lease=2", 1), ("lease=60", 0)] {
        let arguments = ["paused-holder", "-t", "etcd", "--set", lease];
        let run = assert_exit(results.path(), &arguments, exit);
        let seen = faults(&run.folder)[0]["seen"].to_string();
        assert!(seen.contains("the clients were paused, holding"), "{seen}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn mongodb_keeps_read_your_writes_at_secondaries_only_in_causal_sessions() {
    let results = tempfile::tempdir().unwrap();
    let settings = ["--set", "read-concern=majority", "--set", "read-preference=nearest"];
    let lag = "link: { node: replica, delay: 500ms, spare-clients: true }";
    let schedule = ["--fault", lag, "--time", "40s", "--rate", "45"];
    for (session, exit) in [("session=none", 1), ("session=causal", 0)] {
        let arguments = ["moving-clients", "-t", "mongodb", "--set", session];
        let run =
            assert_exit(results.path(), &[&arguments[..], &settings, &schedule].concat(), exit);
        assert_eq!(run.finding("read-your-writes"), ["valid", "invalid"][exit as usize]);
    }
}

#[test]
fn a_low_soft_limit_on_open_files_does_not_limit_the_clients() {
    let results = tempfile::tempdir().unwrap();
    let script = r#"ulimit -Sn 16 && exec "$0" run single -t reference --time 2s --results "$1""#;
    let mut shell = Command::new("sh");
    shell.args(["-c", script]).arg(splitbrain().get_program()).arg(results.path());
    let output = shell.output().unwrap();
    assert!(output.status.success(), "{output:?}");
}
