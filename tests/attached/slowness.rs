//! Slow injections and heals do not change the verdict, although clients follow the leader.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::Value;

use crate::access::{nodes, processes};
use crate::namespace::Network;
use crate::scene::{Run, Scene};
use crate::servers::redis_replication;

const DELAY_SECONDS: u64 = 5;

/// Makes a program of the node agent wait first if the shell `condition` holds.
fn delay(scene: &Scene, program: &str, condition: &str) {
    let script = format!(
        "#!/bin/sh\n{condition} && sleep {DELAY_SECONDS}\nPATH=${{PATH#*:}}\nexec {program} \"$@\"\n"
    );
    let path = scene.programs().join(program);
    fs::write(&path, script).unwrap();
    fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
}

/// Isolates a node of a Redis primary with two replicas. Each connection test and each change of the rules
/// is delayed.
fn run_slowly(isolated: &str, read: &str) -> Run {
    let network = Network::of(3);
    let cluster = redis_replication(&network);
    let pids = processes(&cluster);
    let node =
        |index: usize, address: &str| format!("{{ address: {address}, process: {} }}", pids[index]);
    let target = format!(
        "driver: redis-replication\naccess: namespace\nfailover: false\nnodes:\n{}",
        nodes(&cluster, node)
    );
    let workload = format!(
        "{{ type: register, clients: 5, rate: 40/s, check: [linearizable, available], \
         phases: [healthy: 3s, {{ partition: {{ isolate: {isolated} }}, for: 8s }}, healthy: 2s] }}"
    );
    let scene = Scene::new(network.controller(), &target, &workload);
    delay(&scene, "iptables-restore", "true");
    delay(&scene, "timeout", r#"[ "$2" = bash ]"#);
    let run = scene.run_until_decided(&["--set", &format!("read={read}")]);
    run.assert_cuts(1);
    let history = fs::read_to_string(run.folder.join("history.jsonl")).unwrap();
    let mark = history.lines().find(|line| line.contains(r#""f":"partition""#)).unwrap();
    let (mark, partition) = (serde_json::from_str::<Value>(mark).unwrap(), &run.partitions()[0]);
    let times = [&mark["time"], &partition["commanded"], &partition["began"]];
    for step in times.map(|time| time.as_u64().unwrap()).windows(2) {
        assert!(step[1] - step[0] >= DELAY_SECONDS * 1_000_000_000, "not delayed: {times:?}");
    }
    run
}

#[test]
#[ignore = "long: make test-all"]
fn a_slow_partition_of_the_primary_is_cp() {
    let run = run_slowly("primary", "primary");
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{:#}", run.verdict);
}

#[test]
#[ignore = "long: make test-all"]
fn a_slow_partition_of_a_replica_shows_its_stale_reads() {
    let run = run_slowly("n3", "replica");
    assert_eq!((run.kind(), run.exit), ("mixed", 1), "{:#}", run.verdict);
}
