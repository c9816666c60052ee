use splitbrain_spec::{Site, sample};

use super::*;

const ROOT: &str = "mount 1 0 0:9 / / rw - overlay overlay rw";

fn process(command: &str, lines: &[&str]) -> Vec<Process> {
    let command = command.replace('|', "\t");
    inventory::parse(&format!("process 7\ncommand {command}\t\n{ROOT}\n{}", lines.join("\n")))
}

/// The problems of a container that runs this process.
fn problems(driver: &str, command: &str, lines: &[&str]) -> String {
    let mut target = sample::of_three_nodes().target;
    target.driver = Some(driver.into());
    let mut node = target.nodes.all()[0].clone();
    node.site = Site::Docker { container: "db".into(), process: 7, socket: None };
    let processes = process(command, lines);
    let all = [storage::hazards, servers::hazards].map(|find| find(&target, &node, &processes));
    all.concat().into_iter().map(|it| it.problem).collect()
}

#[test]
fn only_data_on_a_mount_that_a_restart_empties_is_a_hazard() {
    let tmpfs = "mount 2 1 0:5 / /data rw shared:1 - tmpfs tmpfs rw";
    let volume = "mount 2 1 0:5 /volumes/a /data rw - tmpfs tmpfs rw";
    let private =
        "mount 2 1 8:1 /tmp/systemd-private-1-zk.service-a/tmp /tmp rw - ext4 /dev/sda1 rw";
    assert!(problems("http", "etcd", &["file /data/wal", tmpfs]).contains("/data, a `tmpfs`"));
    assert!(problems("postgres", "postgres", &["directory /data", tmpfs]).contains("`tmpfs`"));
    assert!(
        problems("zookeeper", "java", &["file /tmp/zookeeper/log.1", private])
            .contains("PrivateTmp")
    );
    assert_eq!(problems("http", "etcd", &["file /data/wal", volume]), "");
    assert_eq!(problems("http", "etcd", &["file /data2/wal", "file /data/a (deleted)", tmpfs]), "");
}

#[test]
fn a_server_that_the_driver_does_not_ask_is_judged_by_its_process() {
    assert!(problems("memcached", "/usr/bin/memcached|-m|64", &[]).contains("only in memory"));
    assert!(problems("http", "consul|agent|-dev", &[]).contains("`-dev`"));
    assert!(problems("shell", "redis-server *:6379", &[]).contains("append-only"));
    assert!(problems("shell", "postgres: walreceiver streaming", &[]).contains("`wal_keep_size`"));
    for (driver, command, line) in [
        ("http", "consul|agent|-server", ""),
        ("shell", "memcached_exporter", ""),
        ("shell", "redis-server *:6379", "file /data/appendonlydir/appendonly.aof.1.incr.aof"),
        ("shell", "redis-server *:26379 [sentinel]", ""),
        ("redis-sentinel", "redis-server *:6379", ""),
        ("postgres", "postgres: walreceiver streaming", ""),
    ] {
        assert_eq!(problems(driver, command, &[line]), "", "{command}");
    }
}

#[test]
fn the_watchdog_of_one_patroni_counts_for_every_later_leader() {
    let node = &sample::of_three_nodes().target.nodes.all()[0].clone();
    let patroni = process("python3|/usr/bin/patroni|a.yml", &[]);
    assert_eq!(watchdog(node, &patroni, false), None);
    assert_eq!(watchdog(node, &patroni, true).unwrap().scope, Scope::Primary);
    assert_eq!(watchdog(node, &process("etcd", &[]), true), None);
    assert_eq!(
        watchdog(node, &process("db", &["file /dev/watchdog0"]), false).unwrap().scope,
        Scope::Node
    );
}

#[test]
fn an_argument_of_the_unit_must_not_undo_a_change_of_appendonly() {
    let is_safe = |value: &str, file: &str| {
        let unit =
            format!("unit ExecStart={{ argv[]=redis-server a.conf --appendonly {value} ; pid=7 }}");
        problems("redis", "redis-server *:6379", &[&unit, file]).is_empty()
    };
    assert!(is_safe("yes", "file /data/a.aof") && is_safe("no", ""));
    assert!(!is_safe("no", "file /data/a.aof") && !is_safe("yes", ""));
}

#[test]
fn a_cluster_that_cannot_form_again_limits_how_many_nodes_may_exit_at_once() {
    let hazard = |product: &str| {
        let mut target = sample::of_three_nodes().target;
        target.survey.product = Some(product.into());
        lost_quorum(&target).map(|it| (it.disruptions, it.scope))
    };
    assert_eq!(hazard("galera"), Some((vec![Disruption::Shutdown], Scope::AtLeast(3))));
    assert_eq!(hazard("mysql-group"), Some((Disruption::EXITS.into(), Scope::AtLeast(2))));
    assert_eq!(hazard("postgres"), None);
}

#[test]
fn a_pod_needs_a_volume_that_its_server_uses() {
    let volume = "mount 2 1 8:1 /pods/a /data rw - ext4 /dev/sda1 rw";
    let lacks_volume = |lines: &[&str]| storage::uses_no_volume(&process("etcd", lines));
    assert!(lacks_volume(&["directory /", "file /var/wal", "file /dev/null", volume]));
    assert!(!lacks_volume(&["directory /", "file /data/wal", volume]));
}
