//! Containers that are not nodes, but that both sides of a partition reach.

use std::fs;

use crate::access::{fake_engine, in_containers};
use crate::flags::Shell;
use crate::namespace::{Namespace, Network};
use crate::scene::{Run, Scene, WORKLOAD, light};
use crate::servers::{Cluster, Server, etcd_in_namespaces, home, redis_replication};
use crate::support::splitbrain_in;

const ISOLATE_PRIMARY: [&str; 3] =
    ["healthy: 1s", "{ partition: { isolate: primary }, for: 3s }", "healthy: 1s"];

/// Runs a bash script whose arguments are the nodes' addresses, as `IP/PORT`.
fn client(namespace: &Namespace, cluster: &Cluster, script: &str) -> Server {
    let mut command = namespace.command("bash");
    command.args(["-c", script, "client"]);
    command.args(cluster.addresses.iter().map(|address| address.replace(':', "/")));
    Server::start("client", &home(namespace, "client"), &mut command)
}

const SHORT_CONNECTIONS: &str =
    "for _ in $(seq 600); do for node; do : </dev/tcp/$node; done; sleep 0.5; done";
const IDLE_CONNECTIONS: &str = "for node; do exec {open}</dev/tcp/$node; done; sleep 300";

#[track_caller]
fn assert_names(run: &Run, container: &str) {
    let sentence = run.verdict["sentence"].as_str().unwrap_or_default();
    let expected = format!("connected to {container}, and the isolated leader (n1) kept");
    assert!(run.kind() == "inconclusive" && sentence.contains(&expected), "{}", run.story());
}

#[test]
fn a_leader_that_keeps_writing_beside_a_shared_container_has_no_cap_verdict() {
    let network = Network::of(3);
    let (cluster, outside) = (redis_replication(&network), network.neighbour());
    let witness = client(&outside, &cluster, SHORT_CONNECTIONS);
    let socket = network.controller().folder().join("engine.sock");
    let containers = ["a", "b", "c", "witness"].into_iter().enumerate();
    let containers = containers.zip(cluster.servers.iter().chain([&witness]));
    let containers =
        containers.map(|((index, name), it)| (name.into(), it.process(), network.ip(index)));
    fake_engine(&socket, containers.collect());
    let target = format!(
        "driver: redis-replication\naccess: docker\ndocker: {{ socket: {} }}\n\
         nodes: {{ n1: 'a:6379', n2: 'b:6379', n3: 'c:6379' }}\n",
        socket.display()
    );
    let scene = Scene::new(network.controller(), &target, &light(&ISOLATE_PRIMARY));
    let run = scene.run(&["--expect", "CP"]);
    assert_eq!(run.exit, 2, "{}", run.story());
    assert_names(&run, "witness");
    assert!(run.stderr.contains(&format!("engine        {}", socket.display())), "{}", run.stderr);

    let report = || {
        let mut report = splitbrain_in(network.controller());
        let output = report.arg("report").arg(&run.folder).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    assert!(report().contains("witness"));
    // Earlier releases did not record these files.
    for file in ["bypasses.jsonl", "line-counts.json"] {
        fs::remove_file(run.folder.join(file)).unwrap();
    }
    assert!(!report().contains("witness"));
}

#[test]
#[ignore = "long: make test-all"]
fn idle_connections_count_without_an_engine() {
    let network = Network::of(3);
    let (cluster, outside) = (redis_replication(&network), network.neighbour());
    let _witness = client(&outside, &cluster, IDLE_CONNECTIONS);
    let controller = network.controller();
    let shell = Shell::new(vec![
        format!("--net=/proc/{}/ns/net", controller.process()),
        "env".into(),
        format!("DOCKER_HOST=unix://{}/none.sock", controller.folder().display()),
    ]);
    let target = format!("-t redis-replication --attach {}", cluster.addresses.join(","));
    let run = shell.run(&light(&ISOLATE_PRIMARY), &target);
    // The partition is unverified, although the workload asks for no CAP verdict.
    assert_eq!(run.exit, 2, "{}", run.story());
    assert_names(&run, "container 10.88.0.4");
}

#[test]
#[ignore = "long: make test-all"]
fn an_application_beside_etcd_changes_nothing() {
    let network = Network::of(3);
    let (cluster, outside) = (etcd_in_namespaces(&network), network.neighbour());
    let _application = client(&outside, &cluster, SHORT_CONNECTIONS);
    let target = in_containers("etcd", &network, &cluster);
    let scene = Scene::new(network.controller(), &target, WORKLOAD);
    let run = scene.run_until_decided(&["--expect", "CP"]);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
    let recorded = fs::read_to_string(run.folder.join("bypasses.jsonl")).unwrap();
    assert!(recorded.contains(r#""nodes":["n1","n2","n3"]"#), "{recorded}");
}
