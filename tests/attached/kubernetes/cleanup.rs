//! Nothing is left when splitbrain is killed or loses its connection.

use std::time::Instant;

use super::{AS_TESTER, ETCD, Kubernetes, MINUTE, poll};
use crate::engine::assert_verified;
use crate::scene::light;

/// Starts a run in the background, and returns once the node shows the fault. The file `exit` gets its exit code.
fn start_fault(kubernetes: &Kubernetes, fault: &str, has_begun: impl FnMut() -> bool) {
    let shell = &kubernetes.shell;
    shell.write(
        "w.yaml",
        &light(&["healthy: 1s", &format!("{{ {fault}, for: 200s }}"), "healthy: 1s"]),
    );
    shell.succeed(&format!(
        "(set +e; splitbrain run w.yaml {ETCD} {AS_TESTER} --allow-delete &
          echo $! >pid; wait $!; echo $? >exit) >run.log 2>&1 &"
    ));
    assert!(poll(MINUTE, has_begun), "{fault}: {}", shell.succeed("cat run.log"));
}

fn kill_during(kubernetes: &Kubernetes, fault: &str, has_begun: impl FnMut() -> bool) {
    start_fault(kubernetes, fault, has_begun);
    kubernetes.shell.succeed("kill -9 $(cat pid)");
    let killed = Instant::now();
    kubernetes.assert_clean_within(MINUTE);
    println!("{fault}: clean after {:.0?}", killed.elapsed());
    let keys = kubernetes.shell.succeed(
        "kubectl rollout status statefulset/etcd --timeout 60s >&2
         kubectl exec etcd-0 -- etcdctl get --prefix --keys-only ''",
    );
    assert_eq!(keys.trim(), "", "{fault}");
}

#[test]
#[ignore = "long: make test-all"]
fn nothing_is_left_after_sigkill_during_a_partition_or_pause() {
    let kubernetes = Kubernetes::with_etcd();
    for (fault, trace) in [
        ("partition: { isolate: etcd-1 }", "DROP"),
        ("partition: { isolate: api-server, mode: reject }", "REJECT"),
        ("pause: etcd-1", "paused: etcd"),
    ] {
        kill_during(&kubernetes, fault, || kubernetes.leftovers().contains(trace));
    }
    // The server was resumed, and not rescued by its liveness probe.
    assert_eq!(kubernetes.restarts("etcd-1"), 0);
    assert_verified(&kubernetes.run(&light(&["healthy: 1s"]), ETCD));
}

#[test]
#[ignore = "long: make test-all"]
fn nothing_is_left_after_sigkill_while_a_server_is_down() {
    let kubernetes = Kubernetes::with_etcd();
    let servers = || kubernetes.on_node("pgrep --uid 65532 --exact etcd");
    for fault in ["kill: etcd-0", "stop: etcd-1", "restart: etcd-2", "delete-pod: etcd-0"] {
        let before = servers();
        kill_during(&kubernetes, fault, || servers() != before);
    }
    assert_verified(&kubernetes.run(&light(&["healthy: 1s"]), ETCD));
}

#[test]
#[ignore = "long: make test-all"]
fn the_watchdog_heals_after_a_lost_connection() {
    let kubernetes = Kubernetes::start();
    // The liveness probe would end the pause before the watchdog does.
    let manifest = include_str!("../../kubernetes/etcd.yaml");
    kubernetes.deploy(&manifest.replace("failureThreshold: 4", "failureThreshold: 99"));
    start_fault(
        &kubernetes,
        "faults: [{ partition: { isolate: etcd-1 } }, { pause: etcd-2 }]",
        || {
            let traces = kubernetes.leftovers();
            traces.contains("DROP") && traces.contains("paused: etcd")
        },
    );
    kubernetes.on_node("iptables -I INPUT -s 172.18.0.1 -j DROP");
    let lost = Instant::now();
    assert!(poll(MINUTE, || kubernetes.leftovers().is_empty()), "{}", kubernetes.leftovers());
    println!("clean after {:.0?}", lost.elapsed());
    kubernetes.on_node("iptables -D INPUT -s 172.18.0.1 -j DROP");
    kubernetes.assert_clean_within(2 * MINUTE);
    let printed = kubernetes.shell.succeed("cat exit run.log");
    assert!(printed.starts_with("255\n"), "{printed}");
    assert_eq!(kubernetes.restarts("etcd-2"), 0);
}

#[test]
#[ignore = "long: make test-all"]
fn the_run_or_heal_removes_the_rules_of_a_crashed_agent() {
    let kubernetes = Kubernetes::with_etcd();
    let shell = &kubernetes.shell;
    let crash_agent_after = |command: &str| {
        let has_begun = || kubernetes.leftovers().contains("DROP");
        start_fault(&kubernetes, "partition: { isolate: etcd-1 }", has_begun);
        let running = ".status.ephemeralContainerStatuses[?(@.state.running)].containerID";
        let agent = kubernetes.field("etcd-1", running).replace("containerd://", "");
        shell.succeed(command);
        kubernetes.on_node(&format!("ctr tasks kill --signal KILL {agent}"));
    };
    // Only the lost journal says who created the filter tables, so they stay, empty.
    let assert_only_empty_tables = || {
        assert!(!kubernetes.leftovers().contains("SPLITBRAIN"));
        let is_empty_table = |line: &str| {
            ["rule: *filter", "rule: COMMIT"].contains(&line) || line.contains(" ACCEPT [")
        };
        let is_clean = || kubernetes.leftovers().lines().all(is_empty_table);
        assert!(poll(MINUTE, is_clean), "{}", kubernetes.leftovers());
    };
    crash_agent_after("true");
    let printed = shell.succeed("until [ -s exit ]; do sleep 0.2; done; cat exit run.log");
    assert_only_empty_tables();
    assert!(printed.starts_with("255\n"), "{printed}");

    crash_agent_after("kill -9 $(cat pid)");
    assert!(kubernetes.leftovers().contains("DROP"));
    shell.succeed(&format!("splitbrain heal {ETCD} --namespace test --context tester"));
    assert_only_empty_tables();
}
