//! Members and other processes that are not nodes, `--discover`, and supporting nodes outside Compose.

use std::fs;
use std::time::Duration;

use crate::access::on_hosts;
use crate::flags::Shell;
use crate::groups::Groups;
use crate::hosts::Hosts;
use crate::namespace::{Namespace, Network};
use crate::scene::{Footprint, Run, Scene, light};
use crate::servers::{Server, etcd_in_namespaces, etcd_on_loopback, home, redis_replication};
use crate::support::{ask, holds_within, need};

const ISOLATE_LEADER: [&str; 3] =
    ["healthy: 1s", "{ partition: { isolate: leader }, for: 3s }", "healthy: 1s"];

fn shell(namespace: &Namespace) -> Shell {
    Shell::new(vec![format!("--net=/proc/{}/ns/net", namespace.process())])
}

pub fn reasons(run: &Run) -> String {
    run.verdict["outcome"]["reasons"].to_string()
}

/// A Redis primary on port 6379, and a replica on port 6380 of this address.
pub fn local_replication(namespace: &Namespace, ip: &str) -> [Server; 2] {
    need("redis-server", "redis-server");
    let mut servers = ["6379", "6380"].map(|port| {
        let mut command = namespace.command("redis-server");
        command.args(["--port", port, "--save", "", "--repl-diskless-sync-delay", "0"]);
        command.args(
            ["--bind", ip, "--replicaof", "127.0.0.1", "6379"].iter().filter(|_| port != "6379"),
        );
        Server::start("redis", &home(namespace, port), &mut command)
    });
    let state = || ask(namespace, &format!("{ip}:6380"), "INFO\r\nQUIT\r\n").unwrap_or_default();
    servers[1].wait_until(|| state().contains("master_link_status:up"));
    servers
}

/// A script that keeps a connection open to each `IP/PORT`.
fn watcher(namespace: &Namespace, servers: &[String]) -> Server {
    let home = home(namespace, "watcher");
    let script =
        "for server; do exec {open}</dev/tcp/$server; done; echo open; read -rt 300 <&$open";
    fs::write(home.join("watch.sh"), script).unwrap();
    let mut command = namespace.command("bash");
    let mut watcher = Server::start("watcher", &home, command.arg("watch.sh").args(servers));
    watcher.wait_until(|| fs::read_to_string(home.join("log")).is_ok_and(|it| it.contains("open")));
    watcher
}

/// A sentinel of the primary at `primary`, which calls it down after a second.
fn sentinel(namespace: &Namespace, primary: &str) -> Server {
    let home = home(namespace, "sentinel");
    let settings = format!(
        "port 5000\nprotected-mode no\nsentinel monitor group {primary} 6379 2\n\
         sentinel down-after-milliseconds group 1000\nsentinel failover-timeout group 3000\n"
    );
    fs::write(home.join("sentinel.conf"), settings).unwrap();
    let mut command = namespace.command("redis-server");
    Server::start("sentinel", &home, command.args(["sentinel.conf", "--sentinel"]))
}

#[test]
#[ignore = "long: make test-all"]
fn an_unrelated_server_is_named_and_never_stands_in_for_a_node() {
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let (_servers, shell) = (local_replication(&namespace, "127.0.0.1"), shell(&namespace));
    let mut command = namespace.command("redis-server");
    command.args(["--port", "6390", "--save", ""]);
    let mut unrelated = Server::start("redis", &home(&namespace, "6390"), &mut command);
    let mut sentinel = sentinel(&namespace, "127.0.0.1");
    let info = |port: u16| shell.succeed(&format!("redis-cli -p {port} info all || true"));
    unrelated.wait_until(|| info(6390).contains("role:master"));
    sentinel.wait_until(|| info(5000).contains("slaves=1"));

    let flags = "-t redis-sentinel --supporting 127.0.0.1:5000 --attach";
    let doctor = |nodes: &str| shell.succeed(&format!("splitbrain doctor --json {flags} {nodes}"));
    assert!(!doctor("127.0.0.1:6379,127.0.0.1:6380").contains("separate clusters"));
    let checks = doctor("127.0.0.1:6379,127.0.0.1:6380,127.0.0.1:6390");
    assert!(checks.contains("separate clusters (n1 n2 | n3)"), "{checks}");
    let nodes = "127.0.0.1:6379,127.0.0.1:6380,127.0.0.1:6390";
    let run = shell.run(&light(&["healthy: 1s"]), &format!("{flags} {nodes}"));
    assert!(run.exit == 254 && run.stderr.contains("nodes of one cluster"), "{}", run.story());

    shell.write(
        "seed.yaml",
        "{ driver: redis-sentinel, access: local, nodes: { n1: '127.0.0.1:5000' } }",
    );
    let file = shell.succeed("splitbrain doctor -t seed.yaml --discover");
    assert!(file.contains(":6379") && file.contains(":6380") && !file.contains(":6390"), "{file}");

    shell.succeed("redis-cli config resetstat");
    let run = shell.run(&light(&["healthy: 1s"]), &format!("{flags} 127.0.0.1:6390"));
    assert!(run.exit == 254 && run.stderr.contains("no node belongs"), "{}", run.story());
    let commands = info(6379);
    assert!(!commands.contains("cmdstat_get") && !commands.contains("cmdstat_set"), "{commands}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_missing_voter_prevents_a_pass_and_the_printed_file_has_it() {
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let (mut cluster, shell) = (etcd_on_loopback(&namespace), shell(&namespace));
    let [first, second, third] = &cluster.addresses[..] else { panic!("three members") };
    let workload =
        light(&["healthy: 1s", "{ partition: { isolate: n1 }, for: 2s }", "healthy: 2s"]);
    let run = shell.run(&workload, &format!("-t etcd --attach {first},{second}"));
    assert_eq!((run.exit, run.kind()), (2, "inconclusive"), "{}", run.story());
    assert!(run.partitions().is_empty(), "{}", run.story());
    let forced = shell.run(&workload, &format!("-t etcd --attach {first},{second} --force"));
    assert_eq!((forced.exit, forced.partitions().len()), (2, 1), "{}", forced.story());
    let advice = format!("--target etcd --attach {first},{second} --discover");
    let page = fs::read_to_string(run.folder.join("report.html")).unwrap();
    for text in [reasons(&run), page] {
        assert!(text.contains(third) && text.contains(&advice), "{}", run.story());
    }
    let advised = shell.run(&workload, &format!("{advice} --yes"));
    assert_eq!(advised.exit, 0, "{}", advised.story());

    shell.rejects(&format!("run register -t etcd --attach {second} --discover"), "`--yes`");
    let file = shell.succeed(&format!("splitbrain doctor -t etcd --attach {second} --discover"));
    let nodes = format!("nodes:\n  n1: \"{second}\"\n  n2: \"{first}\"\n  n3: \"{third}\"\n");
    assert_eq!(file, format!("driver: etcd\naccess: local\n{nodes}"));
    shell.write("cluster.yaml", &file);
    assert!(!shell.succeed("splitbrain doctor -t cluster.yaml").contains("members"));

    drop(cluster.servers.pop());
    let output = shell.output(&format!("splitbrain doctor -t etcd --attach {first} --discover"));
    let checks = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(1) && checks.contains("FAIL  members"), "{checks}");
    // The same message, whether or not the member is listed.
    for nodes in [format!("http://{third},http://{first}"), format!("{first},{second} -t etcd")] {
        let run = shell.run(&workload, &format!("--yes --attach {nodes}"));
        assert!(run.exit == 2 && run.partitions().is_empty(), "{}", run.story());
        assert!(reasons(&run).contains(&format!("{third} is down")), "{}", run.story());
    }
    shell.rejects(
        &format!("doctor --attach http://{first},http://127.0.0.1:1"),
        "correct the address",
    );
}

#[test]
#[ignore = "long: make test-all"]
fn a_process_at_both_sides_prevents_a_pass_unless_it_is_named() {
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let (_servers, shell) = (local_replication(&namespace, "127.0.0.1"), shell(&namespace));
    let watcher = watcher(&namespace, &["127.0.0.1/6379".into(), "127.0.0.1/6380".into()]);
    let run = |fields: &str, flags: &str| {
        shell.write("cluster.yaml", &format!("driver: redis-replication\n{fields}"));
        let target = format!("-t cluster.yaml --attach 127.0.0.1:6379,127.0.0.1:6380 {flags}");
        shell.run(&light(&ISOLATE_LEADER), &target)
    };
    let stopped = run("", "");
    assert_eq!(stopped.exit, 2, "{}", stopped.story());
    assert!(stopped.stderr.contains("no fault was injected"), "{}", stopped.story());
    let unnamed = run("", "--force");
    assert_eq!(unnamed.exit, 2, "{}", unnamed.story());
    let name = format!("connected to watch.sh (bash, process {})", watcher.process());
    assert!(reasons(&unnamed).contains(&name), "{}", unnamed.story());

    let application = run("applications: [watch.sh]", "");
    assert_eq!(application.exit, 0, "{}", application.story());
    let before = Footprint::of(&namespace, &[watcher.process()]);
    let node = run("", &format!("--supporting watcher={}", watcher.process()));
    assert_eq!(node.exit, 0, "{}", node.story());
    node.assert_cuts(1);
    assert_eq!(node.partitions()[0]["cut"].as_array().unwrap().len(), 4, "{}", node.story());
    assert_eq!(Footprint::of(&namespace, &[watcher.process()]), before);
}

#[test]
fn a_replica_is_found_at_the_address_that_it_listens_on() {
    let namespace = Namespace::new();
    let _servers = local_replication(&namespace, "127.0.0.2");
    let doctor =
        "splitbrain doctor -t redis-replication --attach 127.0.0.1:6379 --discover || true";
    let file = shell(&namespace).succeed(doctor);
    assert!(file.contains("n2: \"127.0.0.2:6380\""), "{file}");
}

#[test]
fn local_nodes_on_one_port_are_partitioned_by_their_addresses() {
    need("redis-server", "redis-server");
    let (_groups, namespace) = (Groups::new(), Namespace::new());
    let ips = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
    let mut servers = ips.map(|ip| {
        let mut command = namespace.command("redis-server");
        command.args(["--bind", ip, "--save", "", "--repl-diskless-sync-delay", "0"]);
        command.args(["--replicaof", ips[0], "6379"].iter().filter(|_| ip != ips[0]));
        Server::start("redis", &home(&namespace, ip), &mut command)
    });
    let addresses = ips.map(|ip| format!("{ip}:6379"));
    for (replica, address) in servers.iter_mut().zip(&addresses).skip(1) {
        let state = || ask(&namespace, address, "INFO\r\nQUIT\r\n").unwrap_or_default();
        replica.wait_until(|| state().contains("master_link_status:up"));
    }
    let workload =
        light(&["healthy: 1s", "{ partition: { isolate: n3 }, for: 3s }", "healthy: 1s"]);
    let flags = format!("-t redis-replication --attach {}", addresses.join(","));
    let shell = shell(&namespace);
    let run = shell.run(&workload, &flags);
    assert_eq!(run.exit, 0, "{}", run.story());
    run.assert_cuts(1);
}

#[test]
fn members_are_found_in_other_network_namespaces() {
    let network = Network::of(3);
    let (cluster, shell) = (etcd_in_namespaces(&network), shell(network.controller()));
    let plan =
        format!("splitbrain plan register -t etcd --attach {} --discover", cluster.addresses[0]);
    let plan = shell.succeed(&plan);
    assert!(cluster.addresses.iter().all(|address| plan.contains(address)), "{plan}");
}

#[test]
#[ignore = "long: make test-all"]
fn another_host_at_both_sides_prevents_a_pass_unless_it_is_named() {
    let hosts = Hosts::new(2);
    let (cluster, outside) = (redis_replication(hosts.network()), hosts.network().neighbour());
    let servers = Vec::from_iter(cluster.addresses.iter().map(|it| it.replace(':', "/")));
    let _watcher = watcher(&outside, &servers);
    let address = hosts.ip(2);
    for (fields, exit) in [(String::new(), 2), (format!("applications: [{address}]\n"), 0)] {
        let target = on_hosts("redis-replication", &hosts, &cluster) + &fields;
        let run = Scene::new(hosts.network().controller(), &target, &light(&ISOLATE_LEADER))
            .run(&["--force"]);
        assert_eq!(run.exit, exit, "{}", run.story());
        assert_eq!(reasons(&run).contains(&address), exit == 2, "{}", run.story());
    }
}

/// One sentinel is on a replica's host, and two have hosts of their own.
#[test]
#[ignore = "long: make test-all"]
fn sentinels_on_other_hosts_are_discovered_and_partitioned() {
    let hosts = Hosts::new(4);
    let (network, primary) = (hosts.network(), hosts.ip(0));
    let mut cluster = redis_replication(network);
    cluster.servers.truncate(2);
    cluster.addresses.truncate(1);
    let sentinels = [1, 2, 3].map(|index| sentinel(network.node(index), &primary));
    let have_met = || sentinels.iter().all(|it| it.log().matches("+sentinel").count() == 2);
    assert!(holds_within(Duration::from_secs(60), have_met));
    let shell = shell(network.controller());
    shell.write("one.yaml", &on_hosts("redis-sentinel", &hosts, &cluster));
    // Its checks fail, because the sentinels are not listed yet.
    let file =
        String::from_utf8(shell.output("splitbrain doctor -t one.yaml --discover").stdout).unwrap();
    assert_eq!((file.matches(":6379").count(), file.matches(":5000").count()), (2, 3), "{file}");

    let phases = ["healthy: 1s", "{ partition: { isolate: leader }, for: 12s }", "healthy: 2s"];
    let scene = Scene::new(network.controller(), &file, &light(&phases));
    let run = scene.run(&[]);
    assert_eq!((run.exit, &*run.finding("linearizable")), (1, "invalid"), "{}", run.story());
    run.assert_cuts(1);
}
