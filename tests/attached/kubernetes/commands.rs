//! `doctor`, `up`, `heal`, `hunt` and `audit`, and the runs that are rejected.

use super::{AS_TESTER, ETCD, Kubernetes, MINUTE};
use crate::scene::light;

const AGENTS: &str = "kubectl get pods --output 'jsonpath={..ephemeralContainers}'";
const UIDS: &str = "kubectl get pods --output 'jsonpath={.items[*].metadata.uid}'";

/// A Deployment whose pod sleeps, and has Bash. `fields` are added to the pod's specification.
fn deployment(name: &str, fields: &str) -> String {
    format!(
        "---
apiVersion: apps/v1
kind: Deployment
metadata: {{ name: {name} }}
spec:
  selector: {{ matchLabels: {{ app: {name} }} }}
  template:
    metadata: {{ labels: {{ app: {name} }} }}
    spec: {{ containers: [{{ name: main, image: local/pause, imagePullPolicy: Never }}], {fields} }}
"
    )
}

#[test]
#[ignore = "long: make test-all"]
fn unsafe_runs_are_rejected_before_an_agent_is_added() {
    let kubernetes = Kubernetes::with_etcd();
    let others = [("network", "hostNetwork: true"), ("pid", "hostPID: true"), ("stateless", "")];
    kubernetes.deploy(&others.map(|(name, fields)| deployment(name, fields)).concat());
    let shell = &kubernetes.shell;
    let rejects = |fault: &str, flags: &str, error: &str| {
        shell.write(
            "w.yaml",
            &light(&["healthy: 1s", &format!("{{ {fault}, for: 1s }}"), "healthy: 1s"]),
        );
        shell.rejects(&format!("run w.yaml {ETCD} {AS_TESTER} {flags}"), error);
    };
    shell.rejects(&format!("run register {ETCD} --yes"), "--context");
    shell.rejects(
        &format!("run single -t etcd --kube pod/etcd-0 {AS_TESTER}"),
        "not selected: etcd-1, etcd-2",
    );
    rejects("kill: one", "--supporting app=network", "hostNetwork");
    rejects("kill: one", "--supporting app=pid", "hostPID");
    rejects("link: { delay: 10ms }", "", "link");
    rejects("delete-pod: one", "", "--allow-delete");
    rejects(
        "delete-pod: stateless",
        "--supporting app=stateless --allow-delete",
        "PersistentVolumeClaim",
    );
    shell.succeed("kubectl label namespace test pod-security.kubernetes.io/enforce=baseline");
    rejects("kill: one", "", "Pod Security");
    shell.succeed("grep -v pods/exec roles.yaml | kubectl replace --validate=false --filename -");
    rejects("kill: one", "", "create pods/exec");
    assert_eq!(shell.succeed(AGENTS), "");
}

#[test]
#[ignore = "long: make test-all"]
fn a_wrong_agent_image_does_not_block_the_next_run() {
    let kubernetes = Kubernetes::with_etcd();
    let printed = kubernetes.shell.succeed(&format!(
        "! splitbrain run register {ETCD} {AS_TESTER} --agent-image local/etcd 2>&1"
    ));
    assert!(printed.contains("perl") && printed.contains("--agent-image"), "{printed}");
    let run = kubernetes.run(&light(&["healthy: 3s"]), ETCD);
    assert_eq!(run.exit, 0, "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn up_partitions_an_operator_and_heal_ends_that() {
    let kubernetes = Kubernetes::with_etcd();
    kubernetes.deploy(&deployment("operator", ""));
    let shell = &kubernetes.shell;
    let pods = format!("{ETCD} --supporting deployment/operator --namespace test --context tester");
    shell.succeed(&format!("splitbrain doctor {pods}; splitbrain heal {pods}"));
    assert_eq!(shell.succeed(AGENTS), "");
    let reachable = || {
        shell.succeed(
            "kubectl exec deployment/operator -- sh -c '
                 for address in 10.96.0.1/443 172.18.0.2/6443 $STORE_SERVICE_HOST/2379; do
                     ! timeout 2 bash -c \": <>/dev/tcp/$address\" || echo ${address#*/}
                 done' | xargs",
        )
    };
    shell.succeed(&format!(
        "splitbrain up {pods} --yes >up.log 2>&1 & echo $! >pid
         until grep -q Ctrl-C up.log; do kill -0 $! || {{ cat up.log; exit 1; }}; sleep 0.2; done
         splitbrain inject 'partition: {{ isolate: api-server }}'"
    ));
    assert_eq!(reachable(), "2379\n");
    shell.succeed("splitbrain revert --wait; splitbrain inject 'partition: { isolate: operator }'");
    assert_eq!(reachable(), "\n");
    shell.succeed(&format!("kill -9 $(cat pid); splitbrain heal {pods}"));
    assert!(!kubernetes.leftovers().contains("rule:"));
    assert_eq!(reachable(), "443 6443 2379\n");
    // The sweeper outlives a killed run to delete its keys.
    kubernetes.assert_clean_within(MINUTE);
    shell.succeed(&format!("splitbrain doctor {pods}"));
}

/// Returns what a campaign on etcd prints, unwrapped. It must pass, and delete no pod.
fn campaign(command: &str) -> String {
    let mut kubernetes = Kubernetes::with_etcd();
    kubernetes.shell.limit_seconds = 900;
    let shell = &kubernetes.shell;
    let pods = shell.succeed(UIDS);
    let printed = shell.succeed(&format!("splitbrain {command} {ETCD} {AS_TESTER} 2>&1"));
    assert_eq!(shell.succeed(UIDS), pods, "{printed}");
    kubernetes.assert_clean();
    Vec::from_iter(printed.split_whitespace()).join(" ")
}

#[test]
#[ignore = "long: make test-all"]
fn a_hunt_passes_etcd() {
    let printed = campaign("hunt --for 60s --seed 1");
    assert!(printed.contains("no failures in"), "{printed}");
}

#[test]
#[ignore = "long: make test-all"]
fn an_audit_passes_etcd() {
    let printed = campaign("audit --only network");
    assert!(printed.contains("✓ api-server-partition"), "{printed}");
}
