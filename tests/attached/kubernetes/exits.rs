//! The same exit gives the same outcome in the sandbox, under Compose and in a pod.

use serde_json::{Value, json};

use super::Kubernetes;
use crate::docker::Docker;
use crate::scene::{Run, light};

/// What a server does after a pause, the exit code of the run, and a part of its report.
const CASES: [(&str, i32, &str); 4] = [
    ("exit 0", 0, "(exit code 0) and was restarted"),
    ("touch /data/broken; exit 0", 1, "crashed (exit code 0)"),
    ("exit 3", 1, "crashed (exit code 3)"),
    ("exit 137", 2, "The signal did not come from splitbrain"),
];

/// Redis, which shuts down after a pause. Once it is broken, it does so 4 s after each start.
fn command(ending: &str) -> Value {
    let script = format!(
        "redis-server --dir /data --appendonly yes --protected-mode no &
         last=$(date +%s)
         while now=$(date +%s); [ $((now - last)) -lt 4 ]; do
             [ -e /data/broken ] || last=$now; sleep 0.2
         done
         redis-cli shutdown; wait; {ending}"
    );
    // Compose and Kubernetes both expand a single `$`.
    json!(["sh", "-c", script.replace('$', "$$")])
}

fn workload() -> String {
    light(&["healthy: 2s", "{ pause: all, for: 5s }", "healthy: 5s"])
}

#[track_caller]
fn assert_outcome(run: &Run, (ending, exit, text): (&str, i32, &str)) {
    assert_eq!(run.exit, exit, "{ending}: {}", run.story());
    let page = std::fs::read_to_string(run.folder.join("report.html")).unwrap();
    assert!(page.contains(text), "{ending}: {}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn in_the_sandbox_and_under_compose() {
    let docker = Docker::start();
    for case in CASES {
        let db =
            json!({"image": "local/redis", "restart": "always", "entrypoint": command(case.0)});
        let shell = docker.shell();
        shell.write("compose.yaml", &json!({"services": {"db": db}}).to_string());
        shell.write("t.yaml", "compose: compose.yaml\ndriver: redis\n");
        assert_outcome(&shell.run(&workload(), "--target t.yaml"), case);
        shell.succeed("rm -r results; docker compose -p app up --detach --wait");
        assert_outcome(&shell.run(&workload(), "--target redis --compose app --yes"), case);
        shell.succeed("docker compose -p app down --volumes --timeout 0");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn in_a_pod() {
    let kubernetes = Kubernetes::start();
    kubernetes.call("load", &["redis"]);
    for (number, case) in CASES.into_iter().enumerate() {
        let manifest = format!(
            "apiVersion: v1
kind: Pod
metadata: {{ name: db{number} }}
spec:
  terminationGracePeriodSeconds: 1
  volumes: [{{ name: data, emptyDir: {{}} }}]
  containers:
    - name: server
      image: local/redis
      imagePullPolicy: Never
      volumeMounts: [{{ name: data, mountPath: /data }}]
      command: {}",
            command(case.0)
        );
        let (shell, pod) = (&kubernetes.shell, format!("pod/db{number}"));
        shell.write("pod.yaml", &manifest);
        shell.succeed("kubectl create --validate=false --filename pod.yaml");
        shell.succeed(&format!("kubectl wait {pod} --for condition=Ready --timeout 200s"));
        assert_outcome(&kubernetes.run(&workload(), &format!("--target redis --kube {pod}")), case);
        shell.succeed(&format!("kubectl delete {pod} --wait=false"));
    }
}
