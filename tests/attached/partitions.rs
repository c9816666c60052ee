//! Partitions of an existing cluster that overlap, reject or block a port.

use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::foreign::{Access, Foreign};
use crate::scene::light;
use crate::support::holds_within;

/// The peer ports of the etcd members.
fn peer_ports(access: Access) -> &'static str {
    if access == Access::Loopback { "[23801, 23802]" } else { "2380" }
}

fn check_overlap(access: Access) {
    let ports = peer_ports(access);
    let phase = format!(
        "{{ for: 9s, faults: [
            {{ partition: {{ isolate: n1 }}, for: 6s }},
            {{ partition: {{ isolate: n2, mode: reject }}, from: 3s }},
            {{ pause: n3, from: 2s, for: 3s }},
            {{ partition: {{ between: [[n1], [n2]], port: {ports} }}, for: 6s }} ] }}"
    );
    let world = Foreign::new(access);
    let scene = world.scene_of(&light(&["healthy: 1s", &phase, "healthy: 3s"]));
    let run = scene.run(&[]);
    assert_eq!(run.exit, 0, "{}{:#?}", run.story(), run.faults());
    run.assert_cuts(3);
    let port = run.faults().into_iter().find(|fault| fault["fault"] == "partition").unwrap();
    assert!(port["seen"].as_str().unwrap().starts_with("dropped "), "{port}");
    world.is_as_it_was_within(Duration::from_secs(2)).unwrap();
}

#[test]
#[ignore = "long: make test-all"]
fn overlapping_partitions_of_local_processes_are_verified() {
    check_overlap(Access::Loopback);
}

#[test]
#[ignore = "long: make test-all"]
fn overlapping_partitions_of_containers_and_hosts_are_verified() {
    check_overlap(Access::Containers);
    check_overlap(Access::Ssh);
}

#[test]
#[ignore = "long: make test-all"]
fn a_leak_after_a_change_of_the_partitions_is_detected() {
    let phase = "{ for: 7s, faults: [{ partition: { isolate: n1 } }, \
                 { partition: { isolate: n2, mode: reject }, from: 2s }] }";
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene_of(&light(&["healthy: 1s", phase, "healthy: 1s"]));
    let mut run = scene.start();
    let records = || std::fs::read_to_string(scene.newest().join("partitions.jsonl"));
    let is_replaced = || records().is_ok_and(|records| !records.is_empty());
    assert!(holds_within(Duration::from_secs(60), is_replaced), "{}", run.stderr());
    let mut accept = world.controller().command("iptables");
    assert!(accept.args(["-I", "OUTPUT", "-j", "ACCEPT"]).status().unwrap().success());
    assert_eq!(run.end(), 2, "{}", run.stderr());
    let records = records().unwrap();
    let [first, second] = records.lines().collect::<Vec<_>>()[..] else { panic!("{records}") };
    assert!(first.contains("confirmed") && second.contains("\"missing\""), "{records}");
}

#[test]
#[ignore = "long: make test-all"]
fn the_watchdog_removes_reject_and_port_rules_after_a_kill() {
    let phase = "{ for: 90s, faults: [{ partition: { isolate: n3, mode: reject } }, \
                 { partition: { isolate: n1, port: 23801 } }] }";
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene_of(&light(&["healthy: 1s", phase, "settle: 5s"]));
    let mut run = scene.start();
    run.until_cut();
    world.until_cut_off(2);
    kill(Pid::from_raw(run.child.id() as i32), Signal::SIGKILL).unwrap();
    assert_eq!(run.end(), 128 + Signal::SIGKILL as i32);
    assert!(world.is_held());
    world.assert_left_within(Duration::from_secs(30));
    world.is_as_it_was_within(Duration::from_secs(30)).unwrap();
}

#[test]
fn clients_are_rejected_as_one_end() {
    let world = Foreign::new(Access::Loopback);
    let run = world.scene_of(&light(&["{ partition: { isolate: clients }, for: 2s }"])).run(&[]);
    assert!(run.stderr.contains("`clients` is not supported on an existing"), "{}", run.story());
    world.is_as_it_was_within(Duration::ZERO).unwrap();
}
