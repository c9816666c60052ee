//! Clusters that run already get the verdicts that those of the sandbox get, and are afterwards
//! what they were before.

use std::fs;
use std::time::Duration;

use crate::access::{in_containers, nodes, on_hosts, on_loopback, processes};
use crate::groups::Groups;
use crate::hosts::Hosts;
use crate::namespace::{Namespace, Network};
use crate::scene::{Footprint, Run, Scene, WORKLOAD, foreign_rules, light};
use crate::servers::{
    Cluster, etcd_in_namespaces, etcd_on_loopback, redis_on_loopback, zookeeper_on_hosts,
};
use crate::support::{holds_within, post};

/// Runs in the namespace with foreign rules there, and compares what was before and after.
fn run_on_loopback(namespace: &Namespace, cluster: &Cluster, target: &str, more: &[&str]) -> Run {
    foreign_rules(namespace);
    let before = Footprint::of(namespace, &processes(cluster));
    let scene = Scene::new(namespace, target, WORKLOAD);
    let run = scene.run_until_decided(more);
    // The difference comes first, because CI truncates long output.
    let after = Footprint::of(namespace, &processes(cluster));
    assert!(after == before, "before: {before:?}\nafter: {after:?}\n{}", run.story());
    fs::read_dir(scene.results()).expect("results");
    // The story needs the folder, which goes with the scene.
    run.assert_cuts(2);
    let sentence = run.verdict["sentence"].as_str().unwrap();
    assert!(sentence.contains("clients outside the partition"), "{sentence}");
    assert_ne!(run.finding("linearizable"), "missing", "{}", run.story());
    run
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_on_loopback_is_cp() {
    let _groups = Groups::new();
    let namespace = Namespace::new();
    let cluster = etcd_on_loopback(&namespace);
    let target = on_loopback("etcd", &cluster);
    let run = run_on_loopback(&namespace, &cluster, &target, &["--expect", "CP"]);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{:#}", run.verdict);
}

#[test]
#[ignore = "long: make test-all"]
fn rounds_on_etcd_pass_and_leave_nothing() {
    let _groups = Groups::new();
    let namespace = Namespace::new();
    let cluster = etcd_on_loopback(&namespace);
    let before = Footprint::of(&namespace, &processes(&cluster));
    let workload = "type: register\nclients: 2\nrate: 10/s\ncheck: [linearizable, durable]\n\
        phases: [healthy: 2s, { partition: { isolate: one }, for: 3s }, healthy: 3s, settle: 15s]";
    let scene = Scene::new(&namespace, &on_loopback("etcd", &cluster), workload);
    let run = scene.run(&["--soak", "30s"]);
    assert_eq!(run.exit, 0, "{:#}\n{}", run.verdict["outcome"], run.stderr);
    assert!(run.verdict["soak"]["old_keys"]["read"].as_u64() > Some(0), "{:#}", run.verdict);
    assert_eq!(Footprint::of(&namespace, &processes(&cluster)), before);
}

/// Named by their processes, and on a host without any rule: not even an empty table is left.
#[test]
#[ignore = "long: make test-all"]
fn etcd_by_process_leaves_no_table_behind() {
    let _groups = Groups::new();
    let namespace = Namespace::new();
    let cluster = etcd_on_loopback(&namespace);
    let pids = processes(&cluster);
    let node =
        |index: usize, address: &str| format!("{{ address: {address}, process: {} }}", pids[index]);
    let target = format!("driver: etcd\naccess: local\nnodes:\n{}", nodes(&cluster, node));
    let before = Footprint::of(&namespace, &pids);
    let scene = Scene::new(&namespace, &target, WORKLOAD);
    let run = scene.run_until_decided(&["--set", "read=serializable"]);
    assert_eq!((run.kind(), run.exit), ("mixed", 1), "{}", run.story());
    run.assert_cuts(2);
    assert_eq!(Footprint::of(&namespace, &pids), before);
}

#[test]
#[ignore = "long: make test-all"]
fn redis_on_loopback_loses_acknowledged_writes() {
    let _groups = Groups::new();
    let namespace = Namespace::new();
    let cluster = redis_on_loopback(&namespace);
    let target = on_loopback("redis", &cluster);
    let run = run_on_loopback(&namespace, &cluster, &target, &[]);
    assert_eq!((run.kind(), run.exit), ("neither", 1), "{:#}", run.verdict);
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_in_foreign_namespaces_is_cp_with_clients_beside_it() {
    let network = Network::of(3);
    let cluster = etcd_in_namespaces(&network);
    network.nodes().iter().for_each(foreign_rules);
    let pids = processes(&cluster);
    let node =
        |index: usize, address: &str| format!("{{ address: {address}, process: {} }}", pids[index]);
    let nodes = nodes(&cluster, node);
    let target = format!("driver: etcd\naccess: namespace\nclients: beside\nnodes:\n{nodes}");
    let footprints =
        || network.nodes().iter().map(|node| Footprint::of(node, &pids)).collect::<Vec<_>>();
    let before = footprints();
    let scene = Scene::new(network.controller(), &target, WORKLOAD);
    let run = scene.run_until_decided(&["--expect", "CP"]);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
    run.assert_cuts(2);
    assert!(run.had_probers());
    assert_eq!(footprints(), before);
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_in_containers_is_cp() {
    let network = Network::of(3);
    let cluster = etcd_in_namespaces(&network);
    let target = in_containers("etcd", &network, &cluster);
    let before = Footprint::of(network.node(0), &[]);
    let scene = Scene::new(network.controller(), &target, WORKLOAD);
    let run = scene.run_until_decided(&["--expect", "CP"]);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
    run.assert_cuts(2);
    assert!(run.had_probers());
    assert_eq!(Footprint::of(network.node(0), &[]), before);
}

#[test]
#[ignore = "long: make test-all"]
fn zookeeper_on_hosts_by_ssh_is_cp() {
    let hosts = Hosts::new(3);
    let cluster = zookeeper_on_hosts(&hosts);
    let network = hosts.network();
    network.nodes().iter().for_each(foreign_rules);
    let target = on_hosts("zookeeper", &hosts, &cluster);
    let footprints =
        || network.nodes().iter().map(|node| Footprint::of(node, &[])).collect::<Vec<_>>();
    let before = footprints();
    let scene = Scene::new(network.controller(), &target, WORKLOAD);
    let run = scene.run_until_decided(&["--set", "read=confirmed", "--expect", "CP"]);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
    run.assert_cuts(2);
    assert_eq!(footprints(), before);
}

/// All hosts are cut at once, however many there are.
#[test]
#[ignore = "long: make test-all"]
fn five_hosts_are_cut_at_once() {
    const WORKLOAD: &str = "\
type: register
operations: { read: 5, write: 3 }
keys: 5
clients: 1
rate: 20/s
phases:
  - healthy: 1s
  - partition: { groups: [[n1, n2], [n3, n4, n5]] }
    for: 4s
  - healthy: 2s
check: [linearizable]
";
    let hosts = Hosts::new(5);
    let cluster = zookeeper_on_hosts(&hosts);
    let target = on_hosts("zookeeper", &hosts, &cluster);
    let scene = Scene::new(hosts.network().controller(), &target, WORKLOAD);
    let run = scene.run(&["--set", "read=confirmed"]);
    assert_eq!(run.finding("linearizable"), "valid", "{}", run.story());
    run.assert_cuts(1);
    let cut = run.partitions().remove(0);
    assert_eq!(cut["cut"].as_array().unwrap().len(), 12, "{cut:#}");
}

/// With this alarm, etcd serves reads and rejects every write until an operator disarms it.
#[test]
#[ignore = "long: make test-all"]
fn an_existing_cluster_that_stops_accepting_writes_does_not_pass() {
    let _groups = Groups::new();
    let namespace = Namespace::new();
    let cluster = etcd_on_loopback(&namespace);
    let phases = ["healthy: 1s", "{ partition: { isolate: n3 }, for: 8s }", "healthy: 1s"];
    let scene = Scene::new(&namespace, &on_loopback("etcd", &cluster), &light(&phases));
    let mut started = scene.start();
    started.until_cut();
    let alarm = r#"{"action": "ACTIVATE", "memberID": 1, "alarm": "NOSPACE"}"#;
    let raise = || post(&namespace, &cluster.addresses[0], "/v3/maintenance/alarm", alarm);
    assert!(
        holds_within(Duration::from_secs(8), || raise().is_some_and(|it| it.contains("NOSPACE")))
    );
    assert!(holds_within(Duration::from_secs(150), || started.goes_on().is_err()));
    assert_ne!(started.end(), 0);
    let findings = fs::read_to_string(scene.newest().join("findings.json")).unwrap();
    assert!(findings.contains("the cluster stopped serving writes"), "{findings}");
}
