//! Replicated clusters with their vendors' defaults and an application that keeps writing. The oracle is the
//! vendor's client: after a run, a new row reaches every replica, and no node has anything of ours.

use std::thread;
use std::time::Duration;

use crate::quick_starts::{QuickStart, REPLICATION};
use crate::scene::{Run, light};
use crate::support::{holds_within, need, succeed};

const PARTITION: [&str; 3] =
    ["healthy: 1s", "{ partition: { isolate: follower }, for: 2s }", "healthy: 1s"];
const REPLICAS: usize = 3;

impl QuickStart {
    fn run_beside_application(&self, attach: &str) -> Run {
        thread::scope(|scope| {
            let run = scope
                .spawn(|| self.shell.run(&light(&PARTITION), &format!("--yes --attach {attach}")));
            for number in (1..).take_while(|_| !run.is_finished()) {
                // A fault may fail it.
                self.script("order").arg(format!("order-{number}")).output().unwrap();
                thread::sleep(Duration::from_millis(300));
            }
            run.join().unwrap()
        })
    }

    fn assert_unharmed_by(&self, attach: &str) -> Run {
        let footprint = self.footprint();
        let run = self.run_beside_application(attach);
        assert!(run.exit == 0 && summary(&run).contains("as before"), "{}", run.story());
        assert_eq!(self.footprint(), footprint);
        succeed(self.script("order").arg("afterwards"));
        let copies = || succeed(&mut self.script("copies"));
        let is_intact = |copy: &&str| {
            ["precious", "order-", "afterwards"].iter().all(|it| copy.contains(it))
                && !copy.contains("splitbrain")
        };
        let are_intact = || copies().lines().filter(is_intact).count() == REPLICAS;
        assert!(holds_within(REPLICATION, are_intact), "{}\n{}", copies(), run.story());
        run
    }

    /// Runs `damage` once the history has `event`. `$run` is the process of the run.
    fn run_with_damage(&self, phases: &[&str], attach: &str, event: &str, damage: &str) -> Run {
        let flags = format!(
            "--yes --attach {attach} & run=$!
             until grep -qs '{event}' results/*/*/history.jsonl; do kill -0 $run; sleep 0.1; done
             {{ {damage}; }} >&2; wait $run"
        );
        self.shell.run(&light(phases), &flags)
    }
}

fn summary(run: &Run) -> &str {
    run.verdict["cluster"]["summary"].as_str().unwrap_or_default()
}

fn assert_no_recovery(run: &Run) {
    let label = &run.verdict["outcome"]["label"];
    assert!(run.exit == 1 && label == "no recovery", "{}", run.story());
    assert!(summary(run).starts_with("replication stopped on n2"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn mariadb_replicas_get_no_writes_and_the_password_stays_secret() {
    need("mariadbd", "mariadb-server");
    let cluster = QuickStart::new("mariadb");
    cluster.shell.write(
        "app.yaml",
        "{ driver: mariadb, user: app, password: app, mysql: { database: shop } }",
    );
    cluster.shell.write("calm.yaml", &light(&["healthy: 1s"]));
    for command in ["run calm.yaml", "driver-test"] {
        let command = format!("{command} -t app.yaml --attach 127.0.0.1:3307");
        cluster.shell.rejects(&command, "only replicas accept writes");
        cluster.shell.rejects(&format!("{command},127.0.0.1:3306"), "REPLICA MONITOR");
    }
    let run = cluster.assert_unharmed_by("mysql://dba:hush/hush@localhost:3307/shop");
    assert!(!run.story().contains("hush"), "{}", run.story());
    assert_eq!(cluster.shell.succeed("grep -rl hush results || true"), "");
}

#[test]
#[ignore = "long: make test-all"]
fn a_replica_that_stays_stopped_fails_the_run_and_gets_no_writes() {
    need("mariadbd", "mariadb-server");
    let cluster = QuickStart::new("mariadb");
    let replica = "mariadb --no-defaults -h 127.0.0.1 -P 3307 -u dba -phush/hush -Ne";
    let (url, stop) = ("mysql://dba:hush/hush@localhost/shop", format!("{replica} 'STOP SLAVE'"));
    assert_no_recovery(&cluster.run_with_damage(&["healthy: 4s"], url, "invoke", &stop));
    assert_eq!(cluster.shell.succeed(&format!("{replica} 'SELECT @@gtid_binlog_pos'")).trim(), "");
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_is_found_behind_its_proxies() {
    need("pgbouncer", "pgbouncer");
    need("haproxy", "haproxy");
    let cluster = QuickStart::new("postgres");
    succeed(&mut cluster.script("proxies"));
    let run = cluster.assert_unharmed_by("postgres://postgres@localhost:6432");
    for part in ["`pgbouncer` in front of 127.0.0.1:5432", "n2, n3\n"] {
        assert!(run.stderr.contains(part), "{part}: {}", run.story());
    }
    let file =
        cluster.shell.succeed("splitbrain doctor --attach postgres://localhost:5001 --discover");
    assert!(file.matches(":543").count() == REPLICAS && !file.contains(":5001"), "{file}");
    cluster.shell.rejects(
        "run w.yaml -t postgres --attach localhost:6432,localhost:5000",
        "only passes requests on",
    );
}

#[test]
#[ignore = "long: make test-all"]
fn a_standby_whose_wal_was_removed_fails_the_run() {
    need("/usr/lib/postgresql", "postgresql");
    let phases = ["healthy: 1s", "{ partition: { isolate: n2 }, for: 12s }", "healthy: 1s"];
    let import = "sleep 1; for _ in 1 2 3 4; do psql -h 127.0.0.1 -U postgres \
                  -c \"INSERT INTO registers VALUES ('')\" -c 'SELECT pg_switch_wal()'; done; sleep 2; \
                  psql -h 127.0.0.1 -U postgres -c CHECKPOINT";
    let cluster = QuickStart::new("postgres");
    assert_no_recovery(&cluster.run_with_damage(
        &phases,
        "postgres://localhost",
        "partition",
        import,
    ));
}

#[test]
#[ignore = "long: make test-all"]
fn a_chain_of_writable_redis_replicas_is_unharmed_and_an_interrupt_reports_damage() {
    need("redis-server", "redis-server");
    let cluster = QuickStart::new("redis-chain");
    cluster.assert_unharmed_by("redis://localhost");
    cluster.shell.succeed("rm -r results");
    let damage = "redis-cli -p 6381 replicaof 127.0.0.1 1; kill $run";
    let run = cluster.run_with_damage(&["healthy: 1m"], "redis://localhost", "invoke", damage);
    assert!(
        run.exit == 2 && summary(&run).starts_with("replication stopped on n3"),
        "{}",
        run.story()
    );
}

#[test]
fn a_command_without_the_port_is_rejected_before_it_runs() {
    need("redis-server", "redis-server");
    let shell = &QuickStart::new("redis-chain").shell;
    let workload = |port: &str| {
        format!(
            "{{ type: ids, phases: [healthy: 2s], shell: {{ generate: 'redis-cli -e -h $HOST {port} incr $KEY' }} }}"
        )
    };
    shell.succeed("redis-cli -p 6380 replicaof no one");
    let flags = "--yes --attach redis://localhost:6380";
    shell.write("w.yaml", &workload(""));
    shell.rejects(&format!("run w.yaml {flags}"), "`generate` omits the port of n1, which is 6380");
    let planned = shell.succeed("splitbrain plan w.yaml --attach redis://localhost:6380 2>&1");
    assert!(planned.contains("`run` will reject this workload"), "{planned}");
    let run = shell.run(&workload("-p $PORT"), flags);
    assert!(run.exit != 254 && run.lines("history.jsonl").len() > 2, "{}", run.story());
    assert_eq!(shell.succeed("redis-cli keys 'splitbrain*'").trim(), "");
}

#[test]
#[ignore = "long: make test-all"]
fn a_standby_that_receives_but_does_not_apply_has_not_caught_up() {
    need("/usr/lib/postgresql", "postgresql");
    let cluster = QuickStart::new("postgres");
    let psql = "psql -h 127.0.0.1 -U postgres";
    cluster.shell.succeed(&format!(
        "{psql} -p 5433 -c 'ALTER SYSTEM SET max_standby_streaming_delay = -1' -c 'SELECT pg_reload_conf()'"
    ));
    let block = format!(
        "{psql} -p 5433 -c 'BEGIN; TABLE registers; SELECT pg_sleep(200)' >/dev/null 2>&1 &
         sleep 1; {psql} -c 'TRUNCATE registers'"
    );
    let run = cluster.run_with_damage(&["healthy: 4s"], "postgres://localhost", "invoke", &block);
    assert!(run.exit == 2 && summary(&run).starts_with("n2 has not caught up"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn an_interrupt_ends_a_run_within_a_minute_although_the_replicas_never_agree() {
    need("redis-server", "redis-server");
    let shell = &QuickStart::new("redis-chain").shell;
    let workload = light(&["healthy: 10m", "settle: 10m"]).replace("linearizable", "convergent");
    let flags = "--yes --attach redis://localhost & run=$!
        until grep -qs invoke results/*/*/history.jsonl; do kill -0 $run; sleep 0.1; done
        redis-cli -p 6381 replicaof 127.0.0.1 1 >&2; sleep 2
        start=$(date +%s); kill -INT $run; wait $run || code=$?
        echo $(($(date +%s) - start)) >seconds; exit $code";
    let run = shell.run(&workload, flags);
    let seconds: u32 = shell.succeed("cat seconds").trim().parse().unwrap();
    // The replicas had less time than `settle`, so their difference is no violation.
    assert!(run.exit == 2 && (20..60).contains(&seconds), "{seconds} s: {}", run.story());
    assert_eq!(shell.succeed("redis-cli keys 'splitbrain*'").trim(), "");
}

#[test]
#[ignore = "long: make test-all"]
fn redis_clients_do_not_follow_a_replica_into_another_cluster() {
    need("redis-server", "redis-server");
    let cluster = QuickStart::new("redis-chain");
    cluster.shell.succeed("redis-server --port 6390 --daemonize yes --repl-diskless-sync-delay 0 --dbfilename other.rdb");
    let damage = "redis-cli -p 6381 replicaof 127.0.0.1 6390; sleep 3; redis-cli client kill type normal; sleep 1; kill $run";
    let run = cluster.run_with_damage(&["healthy: 1m"], "redis://localhost", "invoke", damage);
    assert!(summary(&run).starts_with("n3 follows no primary among the nodes"), "{}", run.story());
    let commands = cluster.shell.succeed("redis-cli -p 6390 info commandstats");
    assert!(!commands.contains("_set:") && !commands.contains("_del:"), "{commands}");
    assert_eq!(cluster.shell.succeed("redis-cli keys 'splitbrain*'").trim(), "");
}

#[test]
#[ignore = "long: make test-all"]
fn redis_clients_leave_a_demoted_primary_and_do_not_follow_it_into_another_cluster() {
    need("redis-server", "redis-server");
    let cluster = QuickStart::new("redis-chain");
    cluster.shell.succeed("redis-server --port 6390 --daemonize yes --dbfilename other.rdb");
    let damage = "sleep 1; redis-cli config set replica-read-only no; redis-cli replicaof 127.0.0.1 6390; sleep 2; \
                  redis-cli config resetstat; sleep 2; kill $run";
    cluster.run_with_damage(&["healthy: 1m"], "redis://localhost", "invoke", damage);
    for port in [6379, 6390] {
        let commands = cluster.shell.succeed(&format!("redis-cli -p {port} info commandstats"));
        assert!(!commands.contains("_set:"), "{port}: {commands}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_redis_counter_is_native_unless_the_login_lacks_its_command() {
    need("redis-server", "redis-server");
    let shell = &QuickStart::new("redis-chain").shell;
    for (denied, is_native) in [("-incrby", false), ("-incrby -multi", false), ("-multi", true)] {
        shell.succeed(&format!(
            "for port in 6379 6380 6381; do redis-cli -p $port acl setuser app on '>p' '~*' '&*' +@all {denied}; done"
        ));
        let run = shell.run(
            "{ type: counter, phases: [healthy: 2s] }",
            "--yes --attach redis://app:p@localhost",
        );
        let changes = run.verdict["changes"].as_array().unwrap();
        let is_emulated = changes.iter().any(|it| it["kind"] == "emulation");
        assert!(run.exit == 0 && is_emulated != is_native, "{}", run.story());
        let commands = shell.succeed("redis-cli info commandstats");
        assert_eq!(
            commands.contains("_incrby:") && !commands.contains("_incrby:calls=0"),
            is_native
        );
    }
    for flags in ["", "--attach", "--rate x --attach"] {
        let command = format!(
            "! REDISCLI_AUTH=p splitbrain run counter --yes {flags} redis://hush@localhost 2>&1"
        );
        assert!(!shell.succeed(&command).contains("hush"), "{command}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn both_primaries_are_cleaned_after_a_promotion() {
    need("/usr/lib/postgresql", "postgresql");
    let cluster = QuickStart::new("postgres");
    let damage = "sleep 1; psql -h 127.0.0.1 -p 5433 -U postgres -c 'SELECT pg_promote()'; sleep 1; kill $run";
    let run = cluster.run_with_damage(&["healthy: 1m"], "postgres://localhost", "invoke", damage);
    let is_clean = || !succeed(&mut cluster.script("copies")).contains("splitbrain");
    assert!(
        summary(&run).contains("primaries at once") && holds_within(REPLICATION, is_clean),
        "{}",
        run.story()
    );
}

#[test]
#[ignore = "long: make test-all"]
fn etcd_is_unharmed() {
    need("etcdctl", "etcd-client");
    QuickStart::new("etcd").assert_unharmed_by("127.0.0.1:2379");
}

#[test]
#[ignore = "long: make test-all"]
fn mongodb_with_the_database_of_its_url_is_unharmed() {
    QuickStart::new("mongodb").assert_unharmed_by("'mongodb://localhost/shop?replicaSet=rs0'");
}
