//! Pods as charts and operators deploy them: with sidecars, Services that follow a role, and policies.

use std::thread;

use serde_json::json;

use super::{AS_TESTER, Kubernetes, MINUTE, poll, stored};
use crate::engine::assert_verified;
use crate::scene::light;

const MANIFEST: &str = include_str!("../../kubernetes/redis.yaml");
const REDIS: &str = "--target redis-replication --kube statefulset/db";

impl Kubernetes {
    fn with_redis() -> Kubernetes {
        Kubernetes::with_redis_from(MANIFEST)
    }

    fn with_redis_from(manifest: &str) -> Kubernetes {
        let kubernetes = Kubernetes::start();
        kubernetes.call("load", &["redis"]);
        kubernetes.deploy(manifest);
        kubernetes.shell.succeed("kubectl label pod db-0 role=primary");
        kubernetes.await_replicas();
        kubernetes
    }

    fn in_redis(&self, pod: &str, command: &str) -> String {
        self.shell.succeed(&format!("kubectl exec {pod} -c redis -- {command}"))
    }

    fn await_replicas(&self) {
        let is_linked = |pod: &str| self.in_redis(pod, "redis-cli info").contains("link_status:up");
        assert!(poll(MINUTE, || is_linked("db-1") && is_linked("db-2")));
    }
}

#[test]
#[ignore = "long: make test-all"]
fn sidecars_are_nodes_and_services_lead_to_their_pods() {
    let kubernetes = Kubernetes::with_redis();
    // db-1 advertises the name of the Service, and db-2 its cluster IP.
    let ip = "$(kubectl get service primary --output 'jsonpath={.spec.clusterIP}')";
    kubernetes.in_redis("db-2", &format!("redis-cli replicaof {ip} 6379"));
    kubernetes.await_replicas();
    let workload = light(&[
        "healthy: 1s",
        "{ kill: db-1.shipper, for: 1s }",
        "{ pause: db-2.monitor, for: 1s }",
        "{ partition: { isolate: db-0 }, for: 2s }",
        "healthy: 2s",
    ]);
    let run = kubernetes.run(&workload, &format!("{REDIS} --supporting statefulset/db"));
    assert_verified(&run);
    run.assert_cuts(1);
    for pod in ["db-1", "db-2"] {
        assert!(!run.latencies(pod, &json!(0), &json!(u64::MAX)).is_empty(), "{}", run.story());
    }
    assert!(run.stderr.contains("Kubernetes") && !run.stderr.contains("include"), "{}", run.stderr);
    assert_eq!(stored(&run, "nodes/db-1.shipper/log"), "shipper started\n");
    assert!(!run.folder.join("nodes/db-1.prepare").exists());
    assert_eq!(kubernetes.field("db-1", ".status..restartCount").matches('1').count(), 1);
    kubernetes.assert_clean();
}

#[test]
#[ignore = "long: make test-all"]
fn a_sidecar_in_a_crash_loop_fails_the_run_and_prevents_the_next() {
    let kubernetes = Kubernetes::with_redis();
    kubernetes.in_redis("db-1", "touch /data/fragile");
    let workload =
        light(&["healthy: 1s", "{ partition: { isolate: db-1 }, for: 5s }", "healthy: 3s"]);
    // Even a sidecar that may exit has to recover.
    kubernetes.shell.succeed("kubectl label pod db-1 splitbrain.may-exit=true");
    let run = kubernetes.run(&workload, REDIS);
    assert_eq!(run.exit, 1, "{}", run.story());
    assert!(stored(&run, "nodes/db-1.monitor/log").contains("monitor failed"));
    kubernetes.shell.rejects(&format!("run w.yaml {REDIS} {AS_TESTER}"), "is down: monitor");
}

#[test]
#[ignore = "long: make test-all"]
fn as_many_pods_must_be_ready_as_before() {
    let kubernetes = Kubernetes::with_redis();
    let exit_after = |changes: &[(&str, &str)]| {
        thread::scope(|scope| {
            scope.spawn(|| {
                assert!(poll(MINUTE, || kubernetes.leftovers().contains("paused:")));
                for (pod, command) in changes {
                    kubernetes.in_redis(pod, &format!("{command} /data/unready"));
                }
            });
            let phases = ["healthy: 1s", "{ pause: db-0.shipper, for: 8s }", "healthy: 12s"];
            kubernetes.run(&light(&phases), REDIS).exit
        })
    };
    kubernetes.in_redis("db-2", "touch /data/unready");
    kubernetes.shell.succeed("kubectl wait pod/db-2 --for condition=Ready=false --timeout 60s");
    assert_eq!(exit_after(&[("db-2", "rm"), ("db-1", "touch")]), 0);
    assert_eq!(exit_after(&[("db-2", "touch")]), 1);
}

#[test]
#[ignore = "long: make test-all"]
fn a_pod_that_turns_unready_after_the_last_phase_fails_the_run() {
    let sidecar = "- name: monitor\n";
    let probe = "readinessProbe: { exec: { command: [test, '!', -e, /data/late] } }";
    let kubernetes = Kubernetes::with_redis_from(
        &MANIFEST.replace(sidecar, &format!("{sidecar}          {probe}\n")),
    );
    let workload =
        light(&["healthy: 1s", "{ partition: { isolate: db-1 }, for: 6s }", "healthy: 1s"]);
    let run = thread::scope(|scope| {
        scope.spawn(|| {
            assert!(poll(2 * MINUTE, || kubernetes.leftovers().contains("DROP")));
            kubernetes.in_redis("db-1", "touch /data/late");
        });
        kubernetes.run(&workload, REDIS)
    });
    assert_eq!(run.exit, 1, "{}", run.story());
    assert!(stored(&run, "summary.json").contains("[monitor])"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn sidecars_survive_a_deleted_pod_and_a_killed_run() {
    let kubernetes = Kubernetes::with_redis();
    let workload = light(&["healthy: 1s", "{ delete-pod: db-1, for: 1s }", "healthy: 3s"]);
    let run = kubernetes.run(&workload, &format!("{REDIS} --allow-delete"));
    assert_verified(&run);
    assert_eq!(stored(&run, "nodes/db-1.monitor/log"), "monitor started\n");

    let faults = "{ faults: [{ partition: { isolate: db-1 } }, { pause: db.monitor }], for: 200s }";
    let shell = &kubernetes.shell;
    shell.write("w.yaml", &light(&["healthy: 1s", faults, "healthy: 1s"]));
    shell.succeed(&format!(
        "splitbrain run w.yaml {REDIS} {AS_TESTER} >run.log 2>&1 & echo $! >pid"
    ));
    let has_begun = |traces: String| traces.contains("DROP") && traces.contains("paused:");
    assert!(poll(MINUTE, || has_begun(kubernetes.leftovers())), "{}", shell.succeed("cat run.log"));
    shell.succeed("kill -9 $(cat pid)");
    kubernetes.assert_clean_within(MINUTE);
}

#[test]
#[ignore = "long: make test-all"]
fn an_operator_is_proposed_required_and_probed_under_a_policy() {
    let kubernetes = Kubernetes::with_redis();
    let shell = &kubernetes.shell;
    kubernetes.deploy(include_str!("../../kubernetes/crd.yaml"));
    shell.succeed("kubectl wait crd/stores.stores.test --for condition=Established");
    kubernetes.deploy(include_str!("../../kubernetes/operator.yaml"));
    shell.succeed(
        "uid=$(kubectl get store shop --output 'jsonpath={.metadata.uid}')
         owner=\"{ apiVersion: stores.test/v1, kind: Store, name: shop, uid: $uid }\"
         kubectl patch statefulset db --patch \"metadata: { ownerReferences: [$owner] }\"",
    );
    let printed = shell.succeed(
        "splitbrain doctor --target redis-replication --kube release=shop --discover >found.yaml
         splitbrain plan register --target found.yaml >/dev/null
         splitbrain plan register --target redis-replication --kube release=shop --discover 2>&1",
    );
    let printed = Vec::from_iter(printed.split_whitespace()).join(" ");
    for expected in [
        "--kube statefulset/db",
        "add `--supporting deployment/pooler@test`",
        "only with `--operator deployment/operator@test`.",
    ] {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }

    let workload =
        light(&["healthy: 2s", "{ partition: { isolate: leader }, for: 3s }", "healthy: 2s"]);
    // The documented Roles cannot identify the operator.
    let run =
        kubernetes.run(&workload, &format!("{REDIS} --discover --supporting deployment/pooler"));
    assert_eq!(run.exit, 2, "{}", run.story());
    assert!(stored(&run, "report.html").contains("the operator of the Store shop"));
    assert_eq!(run.stderr.matches("Forbidden").count(), 1, "{}", run.stderr);
    assert!(run.stderr.contains("untested"), "{}", run.stderr);
    let as_admin = "--namespace test --context admin --yes";
    assert_verified(
        &shell.run(&workload, &format!("{REDIS} --supporting deployment/operator {as_admin}")),
    );
    shell.write("fixed.yaml", "driver: redis-replication\nfailover: false\n");
    let run = kubernetes.run(&workload, "--target fixed.yaml --kube statefulset/db");
    assert_verified(&run);
    assert!(!run.stderr.contains("untested"), "{}", run.stderr);

    // The test cluster enforces no NetworkPolicy. Plugins drop or reject what one does not admit.
    for action in ["DROP", "REJECT"] {
        let rule = "FORWARD -d 10.244.0.0/24 -p tcp --syn ! --dport 6379";
        kubernetes.on_node(&format!("iptables -I {rule} -j {action}"));
        let run = kubernetes.run(&workload, &format!("{REDIS} --operator deployment/operator"));
        assert_verified(&run);
        run.assert_cuts(1);
    }
}
