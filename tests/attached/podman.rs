//! Real containers: Podman with runc, in namespaces of its own.

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

use serde_json::Value;

use crate::flags::{Shell, section};
use crate::scene::light;
use crate::support::need;

const COMPOSE: &str = "--target etcd --compose kv";

/// Podman with the project of `podman.sh`. It ends with this value, or with the test.
struct Podman {
    unshare: Child,
}

impl Podman {
    fn start() -> Podman {
        need("podman", "podman");
        need("runc", "runc");
        need("/usr/lib/podman/netavark", "netavark");
        need("etcd", "etcd-server");
        let mut unshare = Command::new("unshare")
            .args(["--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"])
            .args(["sh", "-c", include_str!("podman.sh"), "podman"])
            .arg(format!("podman-test-{:08x}", rand::random::<u32>()))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .process_group(0)
            .spawn()
            .expect("unshare of util-linux");
        let mut line = String::new();
        BufReader::new(unshare.stdout.take().unwrap()).read_line(&mut line).unwrap();
        let podman = Podman { unshare };
        assert_eq!(line, "ready\n", "Podman did not start");
        podman
    }

    /// Runs commands next to Podman, with its socket as the only engine.
    fn shell(&self) -> Shell {
        let namespace =
            |option: &str, name: &str| format!("--{option}=/proc/{}/ns/{name}", self.unshare.id());
        let enter = [
            namespace("net", "net"),
            namespace("mount", "mnt"),
            namespace("pid", "pid_for_children"),
        ];
        let environment = [
            "env",
            "DOCKER_HOST=unix:///run/test/podman.sock",
            "CONTAINERS_CONF=/run/test/containers.conf",
            "CONTAINERS_STORAGE_CONF=/run/test/storage.conf",
        ];
        Shell::new(enter.into_iter().chain(environment.map(String::from)).collect())
    }
}

impl Drop for Podman {
    fn drop(&mut self) {
        // Closes its input first.
        let _ = self.unshare.wait();
    }
}

/// The firewall rules, queueing disciplines and process states of the nodes, and the node agent's files.
fn footprint(shell: &Shell) -> String {
    shell.succeed(
        "for pid in $(podman inspect --format '{{.State.Pid}}' kv-etcd-1-1 kv-etcd-2-1 kv-etcd-3-1); do
             nsenter -t $pid -n sh -c 'iptables-save | grep -v \"^#\"; ip -o link | cut -d\" \" -f6,7'
             grep TracerPid /proc/$pid/status
         done
         ls /run/splitbrain 2>/dev/null || true",
    )
}

#[test]
#[ignore = "long: make test-all"]
fn faults_take_effect_in_containers_and_leave_nothing() {
    let podman = Podman::start();
    let shell = podman.shell();
    let before = footprint(&shell);
    let phases = [
        "healthy: 1s",
        "{ pause: n1, for: 3s }",
        "healthy: 3s",
        "{ kill: n2, for: 2s }",
        "healthy: 3s",
        "{ partition: { isolate: n2 }, for: 4s }",
        "healthy: 2s",
    ];
    let run = shell.run(&light(&phases), COMPOSE);
    assert_eq!((run.exit, &*run.finding("linearizable")), (0, "valid"), "{}", run.story());
    let announced = run.stderr.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in [
        "n3 10.89.7.13:2379 (kv-etcd-3-1), exporter 10.89.7.13 (kv-exporter-1)",
        "web 10.89.7.21 (kv-web-1) not running kv-setup-1",
    ] {
        assert!(announced.contains(part), "{announced}");
    }
    run.assert_cuts(1);
    let partition = &run.partitions()[0];
    assert_eq!(run.latencies("n2", &partition["began"], &partition["heal_commanded"]), [0_u64; 0]);
    let [pause, kill] = &run.faults()[..] else { panic!("{:#?}", run.faults()) };
    assert_eq!((&pause["fault"], &kill["fault"]), (&"pause".into(), &"kill".into()));
    assert_eq!(run.latencies("n1", &pause["began"], &pause["heal_commanded"]), [0_u64; 0]);
    assert_eq!(run.latencies("n2", &kill["began"], &kill["heal_commanded"]), [0_u64; 0]);
    let restarts = "podman inspect --format '{{.RestartCount}}' kv-etcd-1-1 kv-etcd-2-1";
    assert_eq!(shell.succeed(restarts), "0\n0\n", "the restart policy stays unused");
    assert_eq!(footprint(&shell), before);
}

#[test]
#[ignore = "long: make test-all"]
fn published_ports_lead_to_the_project() {
    let podman = Podman::start();
    let shell = podman.shell();
    let phases = ["healthy: 1s", "{ partition: { isolate: n2 }, for: 3s }", "healthy: 1s"];
    let url = "http://localhost:7001,http://localhost:7002";
    let run = shell.run(&light(&phases), &format!("--yes --attach {url}"));
    assert!(run.exit == 0 && run.stderr.contains("(kv-etcd-3-1)"), "{}", run.story());
    run.assert_cuts(1);

    let without_socket = "DOCKER_HOST=unix:///run/test/missing.sock splitbrain doctor";
    let printed = shell.succeed(&format!("! {without_socket} --attach {url} 2>&1"));
    assert!(printed.contains("missing.sock"), "{printed}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_delay_slows_replication_between_containers() {
    let podman = Podman::start();
    let shell = podman.shell();
    let before = footprint(&shell);
    let phases = ["healthy: 2s", "{ link: { delay: 50ms }, for: 4s }", "healthy: 3s"];
    let run = shell.run(&light(&phases), COMPOSE);
    assert_eq!((run.exit, &*run.finding("linearizable")), (0, "valid"), "{}", run.story());
    let delay = &run.faults()[0];
    let fastest = |from: &Value, to: &Value| {
        let nodes = ["n1", "n2", "n3"].into_iter();
        nodes.flat_map(|node| run.latencies(node, from, to)).min().expect("operations")
    };
    // Every operation waits for another node.
    assert!(fastest(&delay["began"], &delay["heal_commanded"]) >= 50);
    assert!(fastest(&delay["healed"], &u64::MAX.into()) < 50);
    assert_eq!(footprint(&shell), before);
}

#[test]
#[ignore = "long: make test-all"]
fn the_manual_works_and_a_stopped_node_is_rejected() {
    let podman = Podman::start();
    let shell = podman.shell();
    shell.follow(section("### Databases in a Compose project"));
    // The exporter shares the network of n3, and is now the older of the two.
    shell.succeed(
        "pid() { podman inspect --format '{{.State.Pid}}' kv-etcd-3-1; }
         old=$(pid); kill -KILL $old
         for _ in $(seq 20); do
             sleep 1; [ $(pid) != $old ] && splitbrain doctor -t etcd --compose kv >doctor && break
         done
         grep kv-etcd-3-1 doctor",
    );
    shell.rejects("plan register --target etcd --compose vk", "or use one of: kv");
    shell.rejects("plan register --target zookeeper --compose kv", "listens on port 2181");
    shell.rejects(
        "run register -t etcd --attach 127.0.0.1:7001,127.0.0.1:7002",
        "Use `--compose PROJECT`",
    );
    shell.succeed("podman stop --time 0 kv-etcd-2-1");
    shell.rejects(&format!("run register {COMPOSE}"), "the member kv-etcd-2-1 is down");
}
