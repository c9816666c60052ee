//! Verdicts, and what Kubernetes itself says that the faults did.

use std::thread;

use serde_json::json;

use super::{AS_TESTER, ETCD, Kubernetes, MINUTE, example, poll, stored};
use crate::engine::assert_verified;
use crate::paths::{STREAMS, assert_only_open_links_deliver, inject_each};
use crate::scene::{Run, light};
use crate::shared;

const UID: &str = ".metadata.uid";

#[track_caller]
fn assert_unverified(run: &Run, reason: &str) {
    let has_reason = run.partitions().iter().any(|it| it["proof"].to_string().contains(reason));
    assert!(run.exit == 2 && has_reason, "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn a_run_partitions_pauses_kills_and_deletes_pods() {
    let kubernetes = Kubernetes::with_etcd();
    let deleted = kubernetes.field("etcd-2", UID);
    let workload = light(&[
        "healthy: 1s",
        "{ pause: etcd-0, for: 1s }",
        "{ kill: etcd-1, for: 1s }",
        "{ delete-pod: etcd-2, for: 1s }",
        "healthy: 2s",
        "{ partition: { isolate: etcd-2 }, for: 5s }",
        "healthy: 2s",
    ]);
    let run = kubernetes.run(&workload, &format!("{ETCD} --allow-delete"));
    assert_verified(&run);
    run.assert_cuts(1);
    let partition = &run.partitions()[0];
    let served = |pod| run.latencies(pod, &partition["began"], &partition["heal_commanded"]).len();
    assert!(served("etcd-2") == 0 && served("etcd-0") > 0, "{}", run.story());
    for expected in ["tester", "https://172.18.0.2:6443", "etcd-0", "ephemeral"] {
        assert!(run.stderr.contains(expected), "{expected}: {}", run.stderr);
    }
    let exit_code = ".status.containerStatuses[0].lastState.terminated.exitCode";
    assert_eq!(["etcd-0", "etcd-1"].map(|pod| kubernetes.field(pod, exit_code)), ["", "137"]);
    assert_ne!(kubernetes.field("etcd-2", UID), deleted);
    for pod in ["etcd-1", "etcd-2"] {
        let log = stored(&run, &format!("nodes/{pod}/log"));
        assert_eq!(log.matches("restarting local member").count(), 1, "{log}");
    }
    kubernetes.assert_clean();
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_is_cp_and_survives_kills_and_pod_deletion() {
    let kubernetes = Kubernetes::with_etcd();
    let register = || kubernetes.run(include_str!("../../../workloads/register.yaml"), ETCD);
    let run = shared::decided(register, Run::undecided);
    assert_eq!((run.exit, run.kind()), (0, "CP"), "{}", run.story());
    run.assert_cuts(2);
    for workload in [include_str!("../../../workloads/kill.yaml"), example("pod-faults.yaml")] {
        let run = kubernetes.run(workload, &format!("{ETCD} --allow-delete"));
        assert_verified(&run);
        assert_eq!(run.finding("durable"), "valid", "{}", run.story());
    }
    kubernetes.assert_clean();
}

/// Isolates Patroni's leader for longer than its lease. `expected` has the exit code and the result of `durable`.
fn patroni_failover(is_synchronous: bool, expected: (i32, &str)) {
    let kubernetes = Kubernetes::start();
    kubernetes.call("load", &["patroni"]);
    let mode = format!("synchronous_mode: {is_synchronous}");
    kubernetes.deploy(
        &include_str!("../../kubernetes/patroni.yaml").replace("synchronous_mode: false", &mode),
    );
    let shell = &kubernetes.shell;
    let annotation = |map: &str, name: &str| {
        shell.succeed(&format!(
            "kubectl get configmap patroni-{map} --ignore-not-found --output 'jsonpath={{.metadata.annotations.{name}}}'"
        ))
    };
    assert!(!is_synchronous || poll(MINUTE, || !annotation("sync", "sync_standby").is_empty()));
    let leader = annotation("leader", "leader");
    shell.write("pg.yaml", example("pg.yaml"));
    let workload = "type: register
clients: 2
rate: 20/s
phases: [{ healthy: 3s }, { partition: { isolate: leader }, for: 35s }, { healthy: 10s }, { settle: 40s }]
check: [durable]";
    let run = kubernetes.run(workload, "--target pg.yaml --kube app=patroni");
    run.assert_cuts(1);
    assert_ne!(annotation("leader", "leader"), leader, "{}", run.story());
    shell.succeed("! grep -r -e hush-hush -e $(printf hush-hush | base64) results $HOME $TMPDIR");
    assert_eq!((run.exit, &*run.finding("durable")), expected, "{}", run.story());
    kubernetes.assert_clean();
}

#[test]
#[ignore = "long: make test-all"]
fn patroni_loses_writes_when_its_leader_is_isolated() {
    patroni_failover(false, (1, "invalid"));
}

#[test]
#[ignore = "long: make test-all"]
fn patroni_loses_no_write_in_synchronous_mode() {
    patroni_failover(true, (0, "valid"));
}

#[test]
#[ignore = "long: make test-all"]
fn restarts_by_the_kubelet_and_replaced_pods_are_followed() {
    let kubernetes = Kubernetes::with_etcd();
    let run = kubernetes
        .run(&light(&["healthy: 1s", "{ pause: etcd-1, for: 28s }", "healthy: 3s"]), ETCD);
    assert_verified(&run);
    assert_eq!(kubernetes.restarts("etcd-1"), 1);
    assert!(stored(&run, "report.html").contains("failed liveness probe"));

    let delete_during = |fault: &str, trace: &str| {
        thread::scope(|scope| {
            scope.spawn(|| {
                assert!(poll(MINUTE, || kubernetes.leftovers().contains(trace)));
                kubernetes.shell.succeed("kubectl delete pod etcd-2");
            });
            kubernetes.run(&light(&["healthy: 1s", fault, "healthy: 20s"]), ETCD)
        })
    };
    let run = delete_during("{ pause: etcd-0, for: 6s }", "paused:");
    assert_verified(&run);
    assert!(stored(&run, "report.html").contains("its pod was replaced"));
    let run = delete_during("{ partition: { isolate: etcd-2 }, for: 20s }", "DROP");
    assert_unverified(&run, "etcd-2");
    kubernetes.assert_clean();
}

#[test]
#[ignore = "long: make test-all"]
fn a_partition_that_a_service_bypasses_is_unverified() {
    let kubernetes = Kubernetes::with_etcd();
    kubernetes.shell.succeed("kubectl expose pod etcd-0 --name direct --port 2379");
    let workload =
        light(&["healthy: 1s", "{ partition: { isolate: etcd-2 }, for: 5s }", "healthy: 2s"]);
    assert_verified(&kubernetes.run(&workload, ETCD));
    // As with kube-proxy's `--masquerade-all`.
    kubernetes.on_node("iptables -t nat -A POSTROUTING -m conntrack --ctstate DNAT -j MASQUERADE");
    assert_unverified(&kubernetes.run(&workload, ETCD), "Service");
    // The remaining Service selects the pods of both sides.
    kubernetes.shell.succeed("kubectl delete service direct");
    assert_unverified(&kubernetes.run(&workload, ETCD), "Service");
}

#[test]
#[ignore = "long: make test-all"]
fn a_pod_of_another_namespace_is_a_bypass_but_the_kubelet_is_not() {
    let kubernetes = Kubernetes::with_etcd();
    let workload =
        light(&["healthy: 1s", "{ partition: { isolate: etcd-2 }, for: 11s }", "healthy: 2s"]);
    let run = kubernetes.run(&workload, ETCD);
    assert_verified(&run);
    assert!(!run.folder.join("bypasses.jsonl").exists(), "{}", stored(&run, "bypasses.jsonl"));
    let witness = kubernetes.shell.succeed(
        "kubectl run witness --namespace default --image local/pause --image-pull-policy Never --command -- \
             bash -c 'for _ in {1..300}; do for ip; do : <>/dev/tcp/$ip/2379; done; sleep 1; done' - \
             $(kubectl get pods --output 'jsonpath={..podIP}') >&2
         kubectl wait pod/witness --namespace default --for condition=Ready >&2
         kubectl get pod/witness --namespace default --output 'jsonpath={.status.podIP}'",
    );
    let recorded = stored(&kubernetes.run(&workload, ETCD), "bypasses.jsonl");
    assert!(recorded.contains(&format!(r#""containers":["{witness}"]"#)), "{recorded}");
}

#[test]
#[ignore = "long: make test-all"]
fn partitions_hold_through_headless_services_and_cluster_ips() {
    let (mut services, mut command) = (String::new(), vec!["perl".to_string(), "-e".into()]);
    // Kubernetes expands a single `$`.
    command.push(STREAMS.replace('$', "$$"));
    for pod in ["etcd-0", "etcd-1", "etcd-2"] {
        command.extend([format!("{pod},headless,{pod}.peers"), format!("{pod},service,to-{pod}")]);
        services += &format!(
            "---
apiVersion: v1
kind: Service
metadata: {{ name: to-{pod} }}
spec:
  selector: {{ statefulset.kubernetes.io/pod-name: {pod} }}
  publishNotReadyAddresses: true
  ports: [{{ name: tcp, port: 7000 }}, {{ name: udp, port: 7000, protocol: UDP }}]
"
        );
    }
    let oracle = json!({ "name": "streams", "image": "local/pause", "imagePullPolicy": "Never", "command": command });
    let manifest = include_str!("../../kubernetes/etcd.yaml")
        .replace("containers:\n", &format!("containers:\n        - {oracle}\n"));
    let kubernetes = Kubernetes::start();
    kubernetes.deploy(&(manifest + &services));
    let shapes = [
        "{ isolate: n1 }",
        "halves",
        "{ bridge: n2 }",
        "{ one-way: { from: [n1], to: [n2, n3] } }",
        "{ isolate: n2, mode: reject }",
    ];
    let target = format!("{ETCD} --container server {AS_TESTER}");
    let windows = inject_each(&kubernetes.shell, &target, &shapes);
    let log = kubernetes.shell.succeed("for n in 0 1 2; do kubectl logs etcd-$n -c streams; done");
    assert_only_open_links_deliver(&windows, &log, 8);
    kubernetes.assert_clean();
}

#[test]
#[ignore = "long: make test-all"]
fn an_agent_without_nftables_uses_legacy_iptables() {
    let kubernetes = Kubernetes::with_etcd();
    let in_agents = |script: &str| {
        kubernetes.shell.succeed(&format!(
            "for n in 0 1 2; do kubectl exec etcd-$n -c splitbrain-agent-1 -- sh -c '{script}'; done"
        ))
    };
    assert_verified(&kubernetes.run(&light(&["healthy: 1s"]), ETCD));
    assert_eq!(in_agents("iptables -V").matches("nf_tables").count(), 3);
    in_agents("echo exit 1 >/usr/bin/xtables-nft-multi");
    let workload =
        light(&["healthy: 1s", "{ partition: { isolate: etcd-2 }, for: 3s }", "healthy: 2s"]);
    let run = kubernetes.run(&workload, ETCD);
    assert_verified(&run);
    run.assert_cuts(1);
    assert_eq!(in_agents("iptables -V").matches("legacy").count(), 3);
    kubernetes.assert_clean();
}
