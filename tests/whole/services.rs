//! Targets of several services that need no image.

use crate::scene::{Scene, text};
use crate::support::{Run, splitbrain};

/// `web` needs the file of the setup job, and `probe` looks up its replicas through libc and through DNS.
const TARGET: &str = r#"
services:
  probe:
    start: |
      getent ahostsv4 web | grep STREAM | sort; getent ahostsv4 shop-front | grep -c STREAM
      python3 {target-dir}/query.py
      exec sleep 600
    depends-on: [web]
  web:
    start: cat {target-dir}/prepared && exec python3 -m http.server 80
    replicas: 2
    aliases: [shop-front]
    ports: ["8080-8081:80"]
    ready: { http: "http://{ip}/" }
    depends-on: [prepare]
  prepare: { start: "sleep 0.3; echo prepared >{target-dir}/prepared", job: true }
"#;

const QUERY: &str = r#"
import socket
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.sendto(b"id\1\0\0\1\0\0\0\0\0\0\5web-2\0\0\1\0\1", ("127.0.0.11", 53))
print("dns", socket.inet_ntoa(udp.recv(512)[-4:]), flush=True)
"#;

/// Fails unless both replicas respond at the end, by name and at their published ports.
const COMMAND: &str = "until [ -e $SPLITBRAIN_DONE ]; do curl -s -m 1 --noproxy '*' -o /dev/null web-1; sleep 0.1; done
    for host in web-1 localhost:8080 localhost:8081; do curl -sSf --noproxy '*' -o /dev/null $host || exit 1; done";

fn run(scene: &Scene, target: &str) -> Run {
    scene.file("query.py", QUERY);
    let phases = "phases: [{ healthy: 1s }, { partition: { between: [[probe], [web]] }, for: 1s }, { healthy: 1s }]";
    let (workload, target) = (scene.file("w.yaml", phases), scene.file("t.yaml", target));
    run_with_command(scene, &workload, &target, COMMAND)
}

fn run_with_command(scene: &Scene, workload: &str, target: &str, script: &str) -> Run {
    let arguments = ["run", workload, "--target", target, "--json", "--", "sh", "-c", script];
    let mut command = splitbrain();
    let output = command.args(arguments).current_dir(scene.path()).output().unwrap();
    Run::of(&output, &scene.results())
}

#[test]
fn services_start_in_order_and_find_each_other() {
    let scene = Scene::new();
    let run = run(&scene, TARGET);
    assert_eq!(run.exit, 0, "{}", run.story());
    let log = text(&run.folder.join("nodes/probe/log"));
    let firsts: Vec<&str> = log.lines().filter_map(|line| line.split(' ').next()).collect();
    assert_eq!(firsts, ["10.77.0.2", "10.77.0.3", "2", "dns"], "{log}");
    assert!(log.contains("dns 10.77.0.3"), "{log}");
    scene.assert_nothing_is_left();
}

#[test]
fn a_service_that_exits_has_crashed() {
    let scene = Scene::new();
    let waits =
        "until grep -qs partition {target-dir}/results/*/*/history.jsonl; do sleep 0.1; done";
    let run = run(&scene, &TARGET.replace("exec sleep 600", waits));
    assert_eq!((run.exit, &*run.finding("crash-free")), (1, "invalid"), "{}", run.story());
}

#[test]
fn a_failed_setup_job_ends_the_run_before_its_dependents_start() {
    let scene = Scene::new();
    let run = run(&scene, &TARGET.replace("sleep 0.3;", "exit 3;"));
    let stderr = &run.stderr;
    assert!(
        run.exit == 255 && stderr.contains("prepare exited unexpectedly (exit code 3)"),
        "{stderr}"
    );
    assert!(!run.folder.join("nodes/web-1").exists());
}

/// `web` has no ready probe. Its second start does what the argument says before it listens.
fn run_restarted(second_start: &str) -> Run {
    let scene = Scene::new();
    let target = format!(
        "failover-allowance: 1s\nservices:\n  web:\n    ports: [80]\n    start: \
         mkdir started || {second_start}; exec python3 -m http.server 80\n"
    );
    let phases = "phases: [{ healthy: 1s }, { kill: web, for: 500ms }, { healthy: 500ms }]";
    let (workload, target) = (scene.file("w.yaml", phases), scene.file("t.yaml", &target));
    let test = "until [ -e $SPLITBRAIN_DONE ]; do curl -s -m 1 --noproxy '*' web; sleep 0.1; done";
    run_with_command(&scene, &workload, &target, test)
}

#[test]
#[ignore = "long: make test-all"]
fn a_service_without_a_probe_has_recovered_when_it_listens_again() {
    let slow = run_restarted("sleep 3");
    assert_eq!(slow.exit, 0, "{}", slow.story());
    let hung = run_restarted("sleep 600");
    assert_ne!(hung.exit, 0, "{}", hung.story());
    assert!(hung.verdict.to_string().contains("nothing listens on port 80"), "{}", hung.story());
}

#[test]
#[ignore = "long: make test-all"]
fn services_find_each_other_in_a_driver_test() {
    let scene = Scene::new();
    let target = r#"
driver: reference
service: db
primary: false
services:
  db:
    start: >
      getent hosts settings &&
      exec {self} reference-node --node n1 --peers n1={ip}:8000 --data {data} --mode single
    ready: { http: "http://{ip}:8000/status", contains: '"ready":true' }
  config: { start: exec sleep 600, aliases: [settings] }
"#;
    let output =
        splitbrain().args(["driver-test", &scene.file("t.yaml", target)]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}
