//! `--compose` on a Docker engine: discovery, partitions and link faults.

use std::fs;

use serde_json::{Value, json};

use crate::docker::{Docker, footprint};
use crate::flags::{Shell, section};
use crate::scene::{Run, light};
use crate::shared;
use crate::support::need;

#[test]
#[ignore = "long: make test-all"]
fn a_partition_blocks_every_network_of_containers_without_a_shell() {
    let docker = Docker::start();
    let shell = docker.up("etcd", "");
    let before = footprint(&shell);
    let phases = ["healthy: 1s", "{ partition: { isolate: n3 }, for: 4s }", "healthy: 2s"];
    let run = shell.run(&light(&phases), "--target etcd --compose etcd");
    assert_eq!((run.exit, &*run.finding("linearizable")), (0, "valid"), "{}", run.story());
    run.assert_cuts(1);
    let partition = &run.partitions()[0];
    assert_eq!(run.latencies("n3", &partition["began"], &partition["heal_commanded"]), [0_u64; 0]);
    assert_eq!(footprint(&shell), before);
}

/// Runs a workload on a project and on the built-in target, and compares the verdicts. `sides` is the number
/// of nodes on each side of the project's last partition.
fn fails_over_as_in_the_sandbox(
    shell: &Shell,
    phases: &str,
    attached: &str,
    built_in: &str,
    sides: [usize; 2],
) {
    let workload = format!(
        "type: register\nclients: 2\nrate: 25/s\nphases: [{{ healthy: 3s }}, {phases}, {{ settle: 40s }}]\n\
         check: [linearizable, convergent, available]\n"
    );
    let decided = |shell: &Shell, target: &str| {
        let undecided = |run: &Run| (run.kind() == "inconclusive").then(|| run.story());
        shared::decided(|| shell.run(&workload, target), undecided)
    };
    let before = footprint(shell);
    let run = decided(shell, attached);
    assert_eq!((run.exit, run.kind()), (1, "neither"), "{}", run.story());
    assert_eq!(footprint(shell), before);
    let partitions = run.partitions();
    run.assert_cuts(partitions.len());
    let last = partitions.last().unwrap();
    let size = |side: usize| last["components"][side].as_array().unwrap().len();
    assert_eq!([size(0), size(1)], sides, "{last:#}");
    let leaders = fs::read_to_string(run.folder.join("leaders.jsonl")).unwrap();
    let successors = last["components"][0].as_array().unwrap();
    let has_led = |node: &Value| leaders.contains(&format!("\"leader\":{node}"));
    assert!(successors.iter().any(has_led), "no failover: {leaders}");
    shell.succeed("docker kill $(docker ps --quiet)");

    let host = Shell::through(vec!["env".into()]);
    let sandbox = decided(&host, &format!("--target {built_in}"));
    let verdict = |run: &Run| (run.exit, run.kind().to_string(), run.finding("linearizable"));
    assert_eq!(verdict(&sandbox), verdict(&run), "{}", sandbox.story());
}

#[test]
#[ignore = "long: make test-all"]
fn patroni_beside_etcd_fails_over_as_in_the_sandbox() {
    need("patroni", "patroni");
    let docker = Docker::start();
    let shell = docker.up("patroni", "");
    shell.write("login.yaml", "driver: patroni\nuser: postgres\npassword: patroni-secret\n");
    let phases = "{ partition: { isolate: primary }, for: 60s }, { healthy: 15s }";
    let attached = "--target login.yaml --compose patroni";
    fails_over_as_in_the_sandbox(&shell, phases, attached, "patroni", [4, 1]);
}

#[test]
#[ignore = "long: make test-all"]
fn redis_beside_its_sentinels_fails_over_as_in_the_sandbox() {
    need("redis-server", "redis-server");
    let docker = Docker::start();
    let shell = docker.up("sentinel", "");
    let phases = "{ partition: { isolate: replica }, for: 16s }, { healthy: 6s }, \
                  { partition: { isolate: primary }, for: 16s }, { healthy: 6s }";
    let attached = "--target redis-sentinel --compose sentinel";
    fails_over_as_in_the_sandbox(&shell, phases, attached, "redis-sentinel", [5, 1]);
}

#[test]
#[ignore = "long: make test-all"]
fn the_guide_passes_the_fixed_worker_and_fails_the_buggy_one() {
    let docker = Docker::start();
    let shell = docker.up("shop", "WORKER=fixed");
    let before = footprint(&shell);
    shell.follow(section("### Test a running project"));
    assert_eq!(footprint(&shell), before);
    shell.succeed("docker compose --project-name shop up --detach --no-deps worker");
    let workload = "phases: [{ healthy: 2s }, { partition: { between: [[worker], [db]] }, for: 5s }, { healthy: 2s }]";
    let run = shell.run(workload, "--compose shop -- python3 orders.py");
    let output = fs::read_to_string(run.folder.join("command.log")).unwrap_or_default();
    assert!(run.exit == 1 && output.contains("orders lost"), "{output}{}", run.story());
    run.assert_cuts(1);
}

/// `caller` reaches `web` only through its published port, and logs whether each request succeeds.
const LAYOUTS: &str = r#"
x-idle: &idle { image: local/app, command: sleep 1000 }
networks: { default: {}, other: {} }
services:
  web: { image: local/app, command: httpd -f -p 80 -h /etc, ports: ["8080:80"] }
  caller:
    image: local/app
    networks: [other]
    extra_hosts: ["host.docker.internal:host-gateway"]
    command: [sh, -c, "while :; do timeout 1 wget -qO /dev/null host.docker.internal:8080/passwd && echo up || echo down; sleep 0.2; done"]
  worker: { <<: *idle, deploy: { replicas: 2 } }
  sidecar: { <<: *idle, network_mode: "service:web" }
  agent: { <<: *idle, network_mode: host }
  offline: { <<: *idle, network_mode: none }
"#;

fn layouts(docker: &Docker) -> Shell {
    let shell = docker.shell();
    shell.write("compose.yaml", LAYOUTS);
    shell.succeed("docker compose --project-name app up --detach");
    shell
}

fn fault(fault: &str) -> String {
    format!("phases: [{{ healthy: 1s }}, {{ {fault}, for: 3s }}, {{ healthy: 1s }}]")
}

#[test]
#[ignore = "long: make test-all"]
fn partitions_cover_every_network_layout() {
    const WAIT: &str = "--compose app -- sh -c 'until [ -e $SPLITBRAIN_DONE ]; do sleep 0.2; done; \
                        curl -s -m 1 --noproxy 127.0.0.1 -o /dev/null 127.0.0.1:8080; true'";
    let docker = Docker::start();
    let shell = layouts(&docker);
    let before = footprint(&shell);

    let run = shell.run(&fault("partition: { between: [[sidecar], [worker]] }"), WAIT);
    assert_eq!(run.exit, 0, "{}", run.story());
    run.assert_cuts(1);
    let cut = run.partitions()[0]["cut"].as_array().unwrap().clone();
    assert!(cut.contains(&json!({ "from": "web", "to": "worker-2" })), "{cut:?}");

    let failures = || shell.succeed("docker logs app-caller-1 2>&1 | grep -c down || true");
    let earlier = failures();
    let run = shell.run(&fault("partition: { between: [[caller], [web]] }"), WAIT);
    assert_eq!(run.exit, 0, "{}", run.story());
    run.assert_cuts(1);
    assert_ne!(failures(), earlier);

    let run = shell.run(&fault("partition: { between: [[offline], [web]] }"), WAIT);
    assert!(run.exit == 2 && run.story().contains("share no network"), "{}", run.story());
    for (partition, error) in [
        ("{ isolate: agent }", "`agent` has no network of its own"),
        ("{ between: [[sidecar], [web]] }", "share a network namespace"),
    ] {
        shell.write("w.yaml", &fault(&format!("partition: {partition}")));
        shell.rejects("run w.yaml --compose app -- true", error);
    }
    shell.rejects("run w.yaml --compose ./missing.yaml -- true", "cannot open");
    assert_eq!(footprint(&shell), before);

    let scale = "docker compose -p app up --detach --no-recreate --scale worker=3 && ";
    let run = shell.run(
        &fault("partition: { between: [[worker], [web]] }").replace("1s", "8s"),
        &WAIT.replace("until", &format!("{scale}until")),
    );
    assert!(
        run.exit == 2 && run.story().contains("app-worker-3, which started"),
        "{}",
        run.story()
    );
    shell.succeed("docker pause app-web-1");
    shell.rejects("run w.yaml --compose app -- true", "docker unpause app-web-1");
}

#[test]
#[ignore = "long: make test-all"]
fn faults_of_the_clients_affect_a_published_port() {
    let docker = Docker::start();
    let shell = layouts(&docker);
    let before = footprint(&shell);
    shell.write(
        "client.py",
        "import os, time, urllib.request
while not os.path.exists(os.environ['SPLITBRAIN_DONE']):
    start = time.monotonic()
    try:
        urllib.request.urlopen('http://127.0.0.1:8080/passwd', timeout=2).read()
        print('slow' if time.monotonic() - start > 0.8 else 'fast')
    except OSError:
        print('failed')
    time.sleep(0.1)
",
    );
    // The handshake and the request each take two delays.
    for (written, expected) in [
        ("link: { node: clients, delay: 200ms }", "slow"),
        ("partition: { between: [[clients], [web]] }", "failed"),
    ] {
        let run = shell.run(&fault(written), "--compose app -- python3 client.py");
        let output = fs::read_to_string(run.folder.join("command.log")).unwrap_or_default();
        let is_affected = output.contains(expected) && output.contains("fast");
        assert!(run.exit == 0 && is_affected, "{output}{}", run.story());
    }
    assert_eq!(footprint(&shell), before);
}

#[test]
#[ignore = "long: make test-all"]
fn database_nodes_that_meet_at_published_ports_are_rejected() {
    let docker = Docker::start();
    let shell = docker.shell();
    shell.write(
        "compose.yaml",
        r#"services:
  a: { image: local/redis, command: --protected-mode no --repl-diskless-sync-delay 0, ports: ["7001:6379"] }
  b:
    image: local/redis
    command: --protected-mode no --replicaof host.docker.internal 7001
    extra_hosts: ["host.docker.internal:host-gateway"]
"#,
    );
    shell.succeed(
        "docker compose --project-name kv up --detach
         until docker exec kv-b-1 redis-cli role | grep -q connected; do sleep 0.2; done",
    );
    shell.rejects("run register -t redis-replication --compose kv", "instead of published ports");
    shell.rejects("run register -t redis-sentinel --compose kv", "no sentinel responded");
}

#[test]
#[ignore = "long: make test-all"]
fn a_route_reaches_pods_in_nested_namespaces() {
    need("etcd", "etcd-server");
    need("etcdctl", "etcd-client");
    let docker = Docker::start();
    let shell = docker.shell();
    shell.succeed(include_str!("pods.sh"));
    shell.write(
        "pods.yaml",
        "type: register
clients: 2
rate: 10/s
phases:
  - healthy: 2s
  - { partition: { isolate: n3 }, for: 4s }
  - { pause: n1, for: 1s }
  - { link: { delay: 20ms }, for: 3s }
  - healthy: 5s
check: [linearizable]
",
    );
    let pods = "--target etcd --attach 10.244.0.5:2379,10.244.0.6:2379,10.244.0.7:2379";
    shell.rejects(&format!("run pods.yaml {pods}"), "--kube");
    shell.succeed(&format!(
        "ip route add 10.244.0.0/24 via 172.18.0.2
         splitbrain run pods.yaml {pods}
         grep -q '\"proof\":\"confirmed\"' results/pods-etcd/latest/partitions.jsonl",
    ));
    shell.rejects(&format!("run kill {pods}"), "supervisor");
}

#[test]
#[ignore = "long: make test-all"]
fn a_second_run_on_a_project_is_rejected() {
    let docker = Docker::start();
    let shell = docker.up("etcd", "");
    shell.write("w.yaml", "phases: [{ healthy: 1s }, { pause: one, for: 1s }, { healthy: 1s }]\n");
    let run = "splitbrain run w.yaml --compose etcd --yes --";
    // The command of the first run starts the second.
    shell.write("second.sh", &format!("{run} true 2>second.log; echo $? >second.exit\n"));
    shell.output(&format!("{run} sh second.sh"));
    shell.succeed("grep -x 254 second.exit && grep 'is held by' second.log");
}
