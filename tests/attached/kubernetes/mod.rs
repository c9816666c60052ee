//! `--kube` on the private cluster of `tests/kubernetes`. splitbrain runs as nobody, without a route to the
//! pods, and with only the permissions that the manual lists.

mod charts;
mod cleanup;
mod commands;
mod exits;
mod faults;
mod fixtures;
mod logins;

use std::fs;
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

use crate::docker::Held;
use crate::flags::Shell;
use crate::manual;
use crate::scene::Run;
use crate::support::{holds_within, succeed};

const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/kubernetes");
fn guide() -> &'static str {
    manual::section(
        include_str!("../../../docs/existing-cluster.md"),
        "## Test a database on Kubernetes",
    )
}
/// The flags of every command that asks for confirmation.
const AS_TESTER: &str = "--namespace test --context tester --yes";
const ETCD: &str = "--target etcd --kube statefulset/etcd";
const MINUTE: Duration = Duration::from_secs(60);

struct Kubernetes {
    cluster: Held,
    /// The user's shell. Its kubectl is the administrator's, in the namespace `test`.
    shell: Shell,
}

impl Kubernetes {
    fn start() -> Kubernetes {
        let script = format!("{FILES}/cluster");
        let cluster = Held::start(&script);
        let shell = Shell::through(vec![script, "exec".into(), cluster.name.clone()]);
        shell.open_to_all_users();
        shell.write("roles.yaml", example("roles.yaml"));
        shell.succeed(
            "kubectl create namespace test; kubectl config set-context admin --namespace test",
        );
        shell.succeed(manual::block(manual::section(guide(), "### Permissions"), "sh"));
        Kubernetes { cluster, shell }
    }

    fn with_etcd() -> Kubernetes {
        let kubernetes = Kubernetes::start();
        kubernetes.deploy(include_str!("../../kubernetes/etcd.yaml"));
        kubernetes
    }

    fn deploy(&self, manifest: &str) {
        self.shell.write("manifest.yaml", manifest);
        self.shell.succeed(
            "kubectl create --validate=false --filename manifest.yaml
             kubectl rollout status statefulsets,deployments --timeout 200s",
        );
    }

    /// Runs a command of the script `cluster`.
    fn call(&self, command: &str, arguments: &[&str]) -> String {
        let mut script = Command::new(format!("{FILES}/cluster"));
        succeed(script.args([command, &self.cluster.name]).args(arguments))
    }

    fn on_node(&self, script: &str) -> String {
        self.call("node", &["sh", "-ec", script])
    }

    fn run(&self, workload: &str, flags: &str) -> Run {
        self.shell.run(workload, &format!("{flags} {AS_TESTER}"))
    }

    /// A field of a pod, by its JSONPath.
    fn field(&self, pod: &str, path: &str) -> String {
        self.shell.succeed(&format!(
            "kubectl get pod {pod} --ignore-not-found --output 'jsonpath={{{path}}}'"
        ))
    }

    fn restarts(&self, pod: &str) -> u32 {
        self.field(pod, ".status.containerStatuses[0].restartCount").parse().unwrap()
    }

    /// The rules, paused processes, and processes and files of agents on the node.
    fn leftovers(&self) -> String {
        self.call("node", &[&format!("{FILES}/leftovers")])
    }

    /// Also requires that the user has no process left.
    #[track_caller]
    fn assert_clean_within(&self, limit: Duration) {
        let processes = ["sh", "-c", "pgrep --list-name --uid nobody || [ $? = 1 ]"];
        let mut left = String::new();
        let is_clean = poll(limit, || {
            left = self.leftovers() + &self.call("root", &processes);
            left.is_empty()
        });
        assert!(is_clean, "{left}");
    }

    /// After a command has exited. The pods notice the end of their streams a little later.
    #[track_caller]
    fn assert_clean(&self) {
        let left = self.leftovers();
        assert!(!left.contains("rule:") && !left.contains("paused:"), "{left}");
        self.assert_clean_within(Duration::from_secs(10));
    }
}

fn stored(run: &Run, file: &str) -> String {
    fs::read_to_string(run.folder.join(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

/// As `holds_within`, for conditions that start processes.
fn poll(limit: Duration, mut condition: impl FnMut() -> bool) -> bool {
    holds_within(limit, || {
        sleep(Duration::from_secs(1));
        condition()
    })
}

/// The YAML block of the guide that starts with the comment `# NAME`.
fn example(name: &str) -> &'static str {
    let mut blocks = manual::blocks(guide(), "yaml").into_iter();
    blocks.find(|block| block.starts_with(&format!("# {name}\n"))).expect(name)
}
