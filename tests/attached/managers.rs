//! Failover managers and their coordinators, runs that end before their first fault, and shards without replicas.

use std::fs;
use std::path::PathBuf;

use crate::flags::Shell;
use crate::groups::{self, Groups};
use crate::members::{local_replication, reasons};
use crate::namespace::Namespace;
use crate::scene::{Footprint, Run, light};
use crate::servers::{Server, home};
use crate::support::{ask, need};

const MANAGER: &str = include_str!("manager.pl");
const ISOLATE_LEADER: [&str; 3] =
    ["healthy: 1s", "{ partition: { isolate: leader }, for: 8s }", "healthy: 2s"];
const URL: &str = "--attach redis://127.0.0.1:6379 --yes";
const COORDINATOR: &str = "--supporting coordinator=127.0.0.1:6390";

fn redis(namespace: &Namespace, port: &str, options: &[&str]) -> Server {
    need("redis-server", "redis-server");
    let mut command = namespace.command("redis-server");
    command.args(["--port", port, "--save", ""]).args(options);
    let mut server = Server::start("redis", &home(namespace, port), &mut command);
    server.wait_until(|| ask(namespace, &format!("127.0.0.1:{port}"), "QUIT\r\n").is_some());
    server
}

/// A cgroup such as systemd creates for a service.
struct Unit(PathBuf);

impl Drop for Unit {
    fn drop(&mut self) {
        _ = fs::remove_dir(&self.0);
    }
}

/// A Redis primary and its replica, each with a `manager.pl` in another cgroup, and their coordinator.
struct Managed {
    managers: [Server; 2],
    unit: Unit,
    _servers: ([Server; 2], Server),
    shell: Shell,
    namespace: Namespace,
    _groups: Groups,
}

impl Managed {
    fn new(options: &[&str]) -> Managed {
        let (_groups, namespace) = (Groups::new(), Namespace::new());
        let _servers = (local_replication(&namespace, "127.0.0.1"), redis(&namespace, "6390", &[]));
        let managers = [["6379", "6380"], ["6380", "6379"]].map(|ports| {
            let home = home(&namespace, &format!("manager-{}", ports[0]));
            fs::write(home.join("manager.pl"), MANAGER).unwrap();
            let mut command = namespace.command("perl");
            command.arg("manager.pl").args(ports).arg("6390").args(options);
            let mut manager = Server::start("manager", &home, &mut command);
            manager
                .wait_until(|| fs::read(home.join("log")).is_ok_and(|it| it.starts_with(b"tick")));
            manager
        });
        let unit = Unit(groups::mount().unwrap().join(format!("ha-{}", namespace.identity())));
        fs::create_dir(&unit.0).unwrap();
        for manager in &managers {
            fs::write(unit.0.join("cgroup.procs"), manager.process().to_string()).unwrap();
        }
        Managed { managers, unit, _servers, shell: Shell::of(&namespace), namespace, _groups }
    }

    fn footprint(&self) -> Footprint {
        Footprint::of(&self.namespace, &self.managers.each_ref().map(Server::process))
    }
}

/// The arguments after the workload of the command that a run printed.
fn printed_arguments(run: &Run) -> &str {
    let command = run.stderr.lines().find_map(|it| it.split_once(": splitbrain run w.yaml "));
    command.unwrap_or_else(|| panic!("no command: {}", run.story())).1
}

#[test]
#[ignore = "long: make test-all"]
fn a_manager_fails_over_once_its_coordinator_is_included() {
    let cluster = Managed::new(&[]);
    let (before, workload) = (cluster.footprint(), light(&ISOLATE_LEADER));
    let stopped = cluster.shell.run(&workload, URL);
    assert_eq!((stopped.exit, stopped.partitions().len()), (2, 0), "{}", stopped.story());
    for (manager, node) in cluster.managers.iter().zip(["n1", "n2"]) {
        let daemon = format!("manager.pl (process {}) with {node}", manager.process());
        assert!(stopped.stderr.contains(&daemon), "{}", stopped.story());
    }
    assert!(reasons(&stopped).contains(COORDINATOR), "{}", stopped.story());

    let run = cluster.shell.run(&workload, printed_arguments(&stopped));
    run.assert_cuts(1);
    assert_eq!((run.exit, &*run.finding("linearizable")), (1, "invalid"), "{}", run.story());
    let role = cluster.shell.succeed("redis-cli -p 6380 role");
    assert!(role.starts_with("master"), "{role}\n{}", run.story());
    assert_eq!(cluster.footprint(), before);
    let ticks = cluster.managers[0].log();
    assert!(
        ticks.contains(&format!("/ha-{}/splitbrain-", cluster.namespace.identity())),
        "{ticks}"
    );
    assert!(!fs::read_dir(&cluster.unit.0).unwrap().flatten().any(|it| it.path().is_dir()));
}

#[test]
#[ignore = "long: make test-all"]
fn a_terminal_is_asked_about_the_coordinator_despite_yes() {
    let cluster = Managed::new(&[]);
    let phases = ["healthy: 1s", "{ partition: { isolate: follower }, for: 2s }", "healthy: 1s"];
    cluster.shell.write("w.yaml", &light(&phases));
    for (answer, partitions) in [("n", "0"), ("y", "1")] {
        let line = format!("splitbrain run w.yaml --results {answer} {URL}");
        let output =
            cluster.shell.output(&format!("echo {answer} | script -qec '{line}' /dev/null"));
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(printed.contains("Include the coordinator?"), "{printed}");
        let count = format!("cat {answer}/*/latest/partitions.jsonl | grep -c coordinator || true");
        assert_eq!(cluster.shell.succeed(&count).trim(), partitions, "{printed}");
    }
    let audit = cluster.shell.output(&format!("splitbrain audit --only network {URL}"));
    let printed = String::from_utf8_lossy(&audit.stderr);
    assert!(audit.status.code() == Some(2) && printed.contains(COORDINATOR), "{printed}");
    cluster.shell.succeed("test ! -e results");
}

#[test]
#[ignore = "long: make test-all"]
fn a_manager_that_does_not_fail_over_prevents_a_pass() {
    let cluster = Managed::new(&["paused"]);
    let phases = ["healthy: 2s", "{ partition: { isolate: leader }, for: 92s }", "healthy: 2s"];
    let workload = light(&phases).replace("[linearizable]", "[linearizable, available]");
    let run = cluster.shell.run(&workload, &format!("{URL} {COORDINATOR}"));
    assert_eq!((run.exit, run.kind()), (2, "inconclusive"), "{}", run.story());
    assert!(reasons(&run).contains("manager.pl did not replace the leader n1"), "{}", run.story());
    cluster.shell.succeed(&format!("splitbrain report {} --failover=false", run.folder.display()));
}

#[test]
fn a_cluster_that_fails_requests_gets_no_fault() {
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let (_servers, shell) = (local_replication(&namespace, "127.0.0.1"), Shell::of(&namespace));
    // Only the readiness check may read.
    shell.succeed("redis-cli -p 6379 acl setuser default resetkeys '%W~*' '%R~splitbrain-doctor'");
    shell.succeed("redis-cli -p 6380 acl setuser default resetkeys '%W~*' '%R~splitbrain-doctor'");
    let nodes = "nodes: { n1: '127.0.0.1:6379', n2: '127.0.0.1:6380' }";
    shell.write("cluster.yaml", &format!("driver: redis-replication\naccess: local\n{nodes}"));
    let workload =
        light(&["healthy: 1s", "{ partition: { isolate: n2 }, for: 2s }", "healthy: 1s"]);
    let run = shell.run(&workload, "-t cluster.yaml");
    assert_eq!((run.exit, run.partitions().len()), (2, 0), "{}", run.story());
    assert!(reasons(&run).contains("no usable response"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn failing_writes_stop_only_a_run_that_requires_a_verdict() {
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let (_servers, shell) = (local_replication(&namespace, "127.0.0.1"), Shell::of(&namespace));
    // One of the five keys is writable.
    shell.succeed("redis-cli -p 6379 acl setuser default resetkeys '%R~*' '%W~*k1'");
    let nodes = "nodes: { n1: '127.0.0.1:6379', n2: '127.0.0.1:6380' }";
    shell.write("cluster.yaml", &format!("driver: redis-replication\naccess: local\n{nodes}"));
    let phases = ["healthy: 3s", "{ partition: { isolate: n2 }, for: 8s }", "healthy: 1s"];
    let workload = light(&phases) + "writes-per-key: 100000\n";
    let run = shell.run(&workload, "-t cluster.yaml --expect CP --failover=false");
    assert_eq!((run.exit, run.partitions().len()), (2, 0), "{}", run.story());
    assert!(reasons(&run).contains("writes got no usable response"), "{}", run.story());
    shell.run(&workload, "-t cluster.yaml").assert_cuts(1);
}

#[test]
#[ignore = "long: make test-all"]
fn repmgrd_requires_its_own_consent() {
    need("/usr/lib/postgresql", "postgresql");
    let cluster = crate::quick_starts::QuickStart::new("postgres");
    let home = home(&cluster.namespace, "repmgrd");
    let script = "#!/bin/bash\nexec 3</dev/tcp/127.0.0.1/5432; echo open; read -rt 60 <&3";
    fs::write(home.join("repmgrd"), script).unwrap();
    let mut command = cluster.namespace.command("sh");
    command.args(["-c", "chmod +x repmgrd; exec ./repmgrd"]);
    let mut daemon = Server::start("repmgrd", &home, &mut command);
    daemon.wait_until(|| fs::read(home.join("log")).is_ok_and(|it| it.starts_with(b"open")));

    let phases = ["healthy: 1s", "{ partition: { isolate: follower }, for: 2s }", "healthy: 1s"];
    cluster.shell.write("w.yaml", &light(&phases));
    let output =
        cluster.shell.output("splitbrain run w.yaml --attach postgres://localhost --yes --force");
    let printed = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{printed}");
    cluster.shell.write("rows.yaml", "driver: postgres\nmatrix: [{ expect: CP }]");
    let matrix =
        cluster.shell.output("splitbrain matrix rows.yaml --attach 127.0.0.1:5432,127.0.0.1:5433");
    let rejection = String::from_utf8_lossy(&matrix.stderr);
    assert!(matrix.status.code() == Some(2) && rejection.contains("two primaries"), "{rejection}");
    cluster.shell.succeed("test ! -e results");
    let (_, command) = printed.trim().rsplit_once("To accept that: ").expect(&printed);
    cluster.shell.succeed(&format!("{command}; test -s results/*/latest/partitions.jsonl"));
}

#[test]
#[ignore = "long: make test-all"]
fn shards_without_replicas_pass_as_a_single_copy() {
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let options = ["--cluster-enabled", "yes"];
    let _servers = ["7001", "7002", "7003"].map(|port| redis(&namespace, port, &options));
    let shell = Shell::of(&namespace);
    shell.succeed(
        "redis-cli --cluster create 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003 --cluster-yes
         for port in 7001 7002 7003; do
             until redis-cli -p $port cluster info | grep -q state:ok; do sleep 0.2; done
         done",
    );
    let printed =
        shell.succeed("splitbrain run register --attach redis://127.0.0.1:7001 --yes 2>&1");
    assert!(printed.contains("single copy") && !printed.contains("follower"), "{printed}");
    assert!(printed.contains("✓ convergent"), "{printed}");
}
