//! The private cluster itself, and the agent's image.

use std::process::Command;

use super::{Kubernetes, guide};
use crate::docker::Docker;
use crate::support::succeed;

/// The writable sysctls but the last PID, and the mounts, devices, routes and rules of this host.
fn host() -> String {
    let script = "find /proc/sys -type f -perm -644 ! -name ns_last_pid | sort | xargs grep -s ''
        cat /proc/self/mountinfo; ip -brief link; ip route; iptables-save | grep -e '^-'; true";
    succeed(Command::new("sh").args(["-c", script]))
}

#[test]
#[ignore = "long: make test-all"]
fn the_cluster_has_no_route_out_and_changes_nothing_on_the_host() {
    let before = host();
    assert!(before.contains("/proc/sys/kernel/panic:"), "{before}");
    let kubernetes = Kubernetes::with_etcd();
    let user = kubernetes.shell.succeed("id -un; ip route | cut -d' ' -f1");
    assert_eq!(user, "nobody\n172.18.0.0/24\n");
    assert_eq!(kubernetes.on_node("ip route show default; ip -6 route show default"), "");
    assert_eq!(host(), before);
    drop(kubernetes);
    assert_eq!(host(), before);
}

/// The cluster's image comes from the same command of the Dockerfile, but from this host's files.
#[test]
#[ignore = "long: make test-all"]
fn the_documented_command_builds_a_small_agent_image() {
    let base =
        succeed(&mut Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/docker/debian")));
    let build = guide().lines().find(|line| line.starts_with("splitbrain agent-image")).unwrap();
    let docker = Docker::start();
    let shell = docker.shell();
    shell.succeed(&format!("docker import '{}' debian:12-slim\n{build}", base.trim()));
    let bytes = shell.succeed(
        "docker run --name agent --cap-add NET_ADMIN splitbrain-agent:1 bash -ec '
             iptables -A INPUT -m recent --rcheck -j REJECT; iptables-save | grep REJECT
             ss -ltn; ip route; perl -MPOSIX -MSocket -e 1; flock /run/lock true' >&2
         docker export agent | wc -c",
    );
    assert!(bytes.trim().parse::<u32>().unwrap() < 25_000_000, "{bytes}");
}
