//! From a connection URL or a bare address to the right nodes, and what is settled before the first write.

use crate::quick_starts::QuickStart;
use crate::scene::light;
use crate::support::need;

const PARTITION: [&str; 3] =
    ["healthy: 1s", "{ partition: { isolate: n2 }, for: 2s }", "healthy: 1s"];

#[test]
#[ignore = "long: make test-all"]
fn discovery_stays_in_the_group_of_the_address() {
    need("redis-server", "redis-server");
    let cluster = QuickStart::new("two-groups");
    let file = cluster.shell.succeed("splitbrain doctor --attach 127.0.0.1:6390 --discover");
    assert!(file.contains("driver: redis-sentinel") && file.contains(":26379"), "{file}");
    assert!(!file.contains(":6379"), "{file}");
    // Applications need no INFO at a sentinel.
    cluster.shell.succeed("redis-cli -p 26379 acl setuser default -info");
    for url in ["redis+sentinel://localhost/staging/0", "'redis-sentinel://localhost/0#staging'"] {
        let file = cluster.shell.succeed(&format!("splitbrain doctor --attach {url} --discover"));
        assert!(
            file.contains("group: staging") && file.contains(":6390") && !file.contains(":6379"),
            "{file}"
        );
    }
    for (arguments, error) in [
        ("doctor --attach redis://localhost:26379", "it monitors the groups"),
        ("doctor --attach redis+sentinel://localhost/other/0", "correct the group's name"),
        ("doctor --attach redis://localhost:6379,localhost:6390", "separate clusters"),
        ("doctor --attach postgres://localhost:6379 -t etcd", "does not match the URL"),
        ("doctor -t etcd --attach localhost:6379 --discover", "`redis-server` listens there"),
        ("doctor --attach redis://192.0.2.1", "not contacted"),
        ("run register --attach redis://localhost:6390", "requires `--yes`"),
    ] {
        cluster.shell.rejects(arguments, error);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn ipv6_loopback_and_replication_over_tls_work_and_tls_is_never_dropped() {
    need("redis-server", "redis-server");
    let cluster = QuickStart::new("redis-tls");
    let run = cluster.shell.run(&light(&PARTITION), "--yes --attach 'redis://[::1]/2'");
    assert!(run.exit == 0 && run.stderr.contains("n2 [::1]:6380"), "{}", run.story());
    run.assert_cuts(1);
    let commands = cluster.shell.succeed("redis-cli -h ::1 info commandstats");
    assert!(commands.contains("cmdstat_select"), "{commands}");
    let ca = cluster.namespace.folder().join("redis-tls/cert");
    cluster.shell.succeed(&format!(
        "splitbrain doctor --attach 'rediss://[::1]:7379?sslrootcert={}'",
        ca.display()
    ));
    cluster.shell.rejects("doctor --attach 'rediss://[::1]:7379'", "UnknownIssuer");
    cluster.shell.rejects("doctor --attach 'rediss://[::1]:6379'", "TLS");
}

#[test]
fn a_connected_application_is_named_first_and_a_flag_or_an_answer_settles_it() {
    need("redis-server", "redis-server");
    let cluster = QuickStart::new("redis-chain");
    let shell = &cluster.shell;
    shell.write(
        "shop.sh",
        "exec 3</dev/tcp/127.0.0.1/6379 4</dev/tcp/127.0.0.1/6380; : >open; read -rt 200 <&3",
    );
    shell.succeed("bash shop.sh >/dev/null 2>&1 & until [ -e open ]; do sleep 0.1; done");
    let advice = "`--applications shop.sh`";
    assert!(shell.succeed("splitbrain doctor --json --attach redis://localhost").contains(advice));
    let workload = light(&PARTITION).replace("n2", "leader");
    let run = shell.run(&workload, "--yes --attach redis://localhost");
    assert!(run.exit == 2 && run.stderr.contains(advice), "{}", run.story());
    assert!(run.partitions().is_empty(), "{}", run.story());
    let run = shell.run(&workload, "--yes --attach redis://localhost --failover=true");
    assert_eq!((run.exit, run.partitions().len()), (2, 1), "{}", run.story());
    for (flag, exit) in
        [("--applications other", 2), ("--applications shop.sh", 0), ("--failover=no", 0)]
    {
        assert_eq!(
            shell.output(&format!("splitbrain report {flag}")).status.code(),
            Some(exit),
            "{flag}"
        );
    }
    let screen = shell.succeed(
        "printf 'n\\ny\\n' | XDG_STATE_HOME=$PWD script -qec 'splitbrain run w.yaml --attach redis://localhost' /dev/null",
    );
    assert!(screen.contains("Does anything promote a replica"), "{screen}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_partition_of_a_unix_socket_is_never_confirmed() {
    need("/usr/lib/postgresql", "postgresql");
    let cluster = QuickStart::new("postgres-socket");
    let flags = "-t postgres --attach localhost:5432,localhost:5433";
    let run = cluster.shell.run(&light(&PARTITION), &format!("{flags},localhost:5434"));
    let cause = "n1 and n2 are connected by a Unix socket";
    assert!(run.exit == 2 && run.partitions()[0].to_string().contains(cause), "{}", run.story());
    cluster.shell.rejects(&format!("run w.yaml {flags}"), cause);
    cluster.shell.rejects("doctor --attach postgres://localhost", "Unix socket");
}

#[test]
#[ignore = "long: make test-all"]
fn a_delayed_standby_is_named_and_logical_replication_is_left_alone() {
    need("/usr/lib/postgresql", "postgresql");
    let cluster = QuickStart::new("postgres");
    let sql = |arguments: &str| {
        cluster.shell.succeed(&format!("psql -h 127.0.0.1 -U postgres {arguments}"))
    };
    sql(
        "-p 5434 -c 'ALTER SYSTEM SET recovery_min_apply_delay = 3600000' -c 'SELECT pg_reload_conf()'",
    );
    let workload = light(&["healthy: 1s", "settle: 10s"]).replace("linearizable", "convergent");
    let run = cluster.shell.run(&workload, "--yes --attach postgres://localhost");
    let warnings = run.verdict["warnings"].to_string();
    assert!(
        run.exit == 0 && warnings.contains("n3 applies changes with a delay of 1h"),
        "{}",
        run.story()
    );
    sql(
        "-c \"CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 port=1' PUBLICATION p WITH (connect = false)\" \
         -c 'ALTER SUBSCRIPTION feed ENABLE'",
    );
    cluster
        .shell
        .rejects("run w.yaml --yes --attach postgres://localhost", "the subscription `feed`");
}

#[test]
#[ignore = "long: make test-all"]
fn a_login_without_privileges_finds_the_standbys_and_its_options_apply() {
    need("/usr/lib/postgresql", "postgresql");
    let shell = &QuickStart::new("postgres").shell;
    // The table can only be created through the `search_path` of the URL.
    shell.succeed(
        "psql -h 127.0.0.1 -U postgres -c 'CREATE USER app' -c 'CREATE SCHEMA shop AUTHORIZATION app' \
         -c 'REVOKE ALL ON SCHEMA public FROM public'",
    );
    let url = "jdbc:postgresql://localhost:5432,localhost:5433/postgres?user=app&targetServerType=primary\
               &options=-c%20search_path%3Dshop&tcpKeepAlive=true";
    let run = shell.run(&light(&PARTITION), &format!("--yes --attach '{url}'"));
    assert!(run.exit == 0 && run.stderr.contains(":5434"), "{}", run.story());
    assert!(run.verdict["warnings"].to_string().contains("pg_read_all_stats"), "{}", run.story());
    assert!(run.verdict["changes"].to_string().contains("`tcpKeepAlive`"), "{}", run.story());
    let keywords = "host=localhost port=5434 user=app dbname=postgres options=-csearch_path=shop";
    shell.succeed(&format!("splitbrain doctor --attach '{keywords}'"));

    // With two primaries, the login cannot tell whether they belong together.
    shell.succeed("psql -h 127.0.0.1 -p 5433 -U postgres -c 'SELECT pg_promote()'");
    shell.rejects(&format!("doctor --attach '{url}'"), "GRANT pg_read_all_stats");
}

#[test]
#[ignore = "long: make test-all"]
fn the_endpoints_of_etcd_are_a_url() {
    need("etcd", "etcd-server");
    need("etcdctl", "etcd-client");
    let shell = &QuickStart::new("etcd").shell;
    let run = shell
        .run(&light(&PARTITION), "--yes --attach http://127.0.0.1:2379,http://127.0.0.1:22379");
    assert!(run.exit == 0 && run.stderr.contains(":32379"), "{}", run.story());
    let file = shell
        .succeed("ETCDCTL_ENDPOINTS=localhost:2379 splitbrain doctor --attach etcd:// --discover");
    assert!(file.contains("driver: etcd") && !file.contains("http:"), "{file}");
    shell.rejects("doctor --attach http://127.0.0.1:2379 -t couchdb", "use `127.0.0.1:2379`");
}

#[test]
#[ignore = "long: make test-all"]
fn zookeeper_stays_below_its_chroot() {
    need("/usr/share/java/zookeeper.jar", "libzookeeper-java");
    need("/usr/share/java/commons-cli.jar", "libcommons-cli-java");
    let shell = &QuickStart::new("zookeeper").shell;
    let client = "java -cp /usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar \
                  org.apache.zookeeper.ZooKeeperMain";
    shell.succeed(&format!("{client} setAcl / world:anyone:r"));
    let workload = "{ type: register, phases: [healthy: 2s], check: [durable] }";
    let run = shell.run(workload, "--yes --attach localhost:2181,localhost:2182/k1");
    assert_eq!(run.exit, 0, "{}", run.story());
    shell.rejects("run w.yaml --yes --attach localhost:2181/k2", "the chroot `/k2` does not exist");
}

#[test]
#[ignore = "long: make test-all"]
fn a_nats_server_without_jetstream_neither_votes_nor_holds_data() {
    let cluster = QuickStart::new("nats");
    let output =
        cluster.shell.succeed("splitbrain doctor --attach nats://localhost:4221 --discover 2>&1");
    assert!(output.contains("n4: [clients]") && !output.contains("warn "), "{output}");
}
