//! With `--yes`, a fault is either rejected, or leaves every earlier key on every member and replication running.

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::deployments::{Cluster, Deployment};
use crate::scene::{Run, light};
use crate::support::seeds;

const DATABASES: [&str; 5] = ["redis", "postgres", "etcd", "patroni", "mongodb"];
const KINDS: [&str; 5] = ["kill", "stop", "restart", "pause", "partition"];

fn fault(kind: &str, nodes: &str, seconds: u32) -> String {
    match kind {
        "partition" => format!("{{ partition: {{ isolate: {nodes} }}, for: {seconds}s }}"),
        _ => format!("{{ {kind}: {nodes}, for: {seconds}s }}"),
    }
}

fn workload(faults: &[String]) -> String {
    let mut phases = vec!["healthy: 1s"];
    phases.extend(faults.iter().flat_map(|it| [it, "healthy: 2s"]));
    light(&phases)
}

fn run(cluster: &Cluster, faults: &[String], flags: &str) -> Run {
    cluster.shell.run(&workload(faults), &format!("--attach '{}' {flags}", cluster.url("all")))
}

#[track_caller]
fn assert_rejected(run: &Run, part: &str) {
    assert!(run.exit == 254 && run.stderr.contains(part), "{part}: {}", run.story());
}

/// The error of `inject` during `up` with these flags, followed by its exit code.
fn inject(cluster: &Cluster, flags: &str, fault: &str) -> String {
    cluster.shell.succeed(&format!(
        "splitbrain up --attach '{}' --yes {flags} >up.log 2>&1 & up=$!
         until splitbrain status >/dev/null 2>&1; do kill -0 $up; sleep 0.2; done
         splitbrain inject '{fault}' 2>&1 >/dev/null && echo 0 || echo $?
         sleep 1; kill $up; wait $up || true",
        cluster.url("all")
    ))
}

fn check(seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let database = DATABASES[seed as usize % DATABASES.len()];
    let supervisors = [Deployment::Systemd, Deployment::Compose { has_userland_proxy: true }];
    let supervisor = *supervisors.choose(&mut random).unwrap();
    let faults = Vec::from_iter((0..random.random_range(1..=2)).map(|_| {
        let kind = *KINDS.choose(&mut random).unwrap();
        let selectors = ["leader", "follower", "one", "all"];
        let selectors = if kind == "partition" { &selectors[..3] } else { &selectors };
        fault(kind, selectors.choose(&mut random).unwrap(), random.random_range(1..=6))
    }));
    println!("seed {seed}: {database}, {supervisor:?}, {faults:?}");
    let cluster = Cluster::start(database, supervisor, "defaults");
    let run = run(&cluster, &faults, "--yes");
    println!("seed {seed}: exit code {}", run.exit);
    if run.exit >= 254 {
        assert_rejected(&run, "`--allow-damage`");
    }
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn no_drawn_fault_damages_a_cluster_with_its_vendors_defaults() {
    seeds(0..20).for_each(check);
}

#[test]
#[ignore = "long: make test-all"]
fn redis_without_an_append_only_file_keeps_its_data_unless_damage_is_allowed() {
    let cluster = Cluster::start("redis", Deployment::Systemd, "defaults");
    let (shell, kill) = (&cluster.shell, [fault("kill", "leader", 1)]);
    assert_rejected(&run(&cluster, &kill, "--yes --force"), "`appendonly yes`");
    let target = format!("--yes --attach '{}'", cluster.url("all"));
    for command in ["audit", "hunt", "up --allow 'kill: leader'"] {
        shell.rejects(&format!("{command} {target}"), "`appendonly yes`");
    }
    let injected = inject(&cluster, "--allow 'kill: follower'", "kill: leader");
    assert!(injected.contains("`appendonly yes`") && injected.ends_with("254\n"), "{injected}");
    // The nodes are listed here, so nothing else requires `--yes`.
    shell.write("w.yaml", &workload(&[fault("kill", "follower", 1)]));
    let listed = "--target redis-replication --attach 127.0.0.1:6379,127.0.0.1:6389,127.0.0.1:6399";
    shell.rejects(&format!("run w.yaml {listed}"), "add `--yes`");

    let safe = run(&cluster, &[fault("kill", "follower", 1)], "--yes");
    assert!(safe.exit == 0 && safe.faults().len() == 1, "{}", safe.story());
    cluster.verify();

    let allowed = run(&cluster, &kill, "--yes --allow-damage");
    assert_eq!(allowed.faults().len(), 1, "{}", allowed.story());
}

#[test]
#[ignore = "long: make test-all"]
fn redis_is_restarted_only_if_its_configuration_file_has_its_appendonly() {
    let cluster = Cluster::start("redis", Deployment::Systemd, "files");
    let (shell, restart) = (&cluster.shell, [fault("restart", "leader", 1)]);
    let configure = |line: &str| {
        shell.succeed(&format!(
            "for file in /run/cluster/member?/more.conf; do echo '{line}' >$file; done"
        ))
    };
    configure("appendonly yes");
    assert_rejected(&run(&cluster, &restart, "--yes"), "`CONFIG SET appendonly yes`");

    configure("");
    shell.succeed(
        "for port in 6379 6389 6399; do
             redis-cli -p $port config rewrite
             redis-cli -p $port config set appendonly yes
             while redis-cli -p $port info | grep -q 'aof_rewrite_[a-z_]*:1'; do sleep 0.1; done
         done",
    );
    assert_rejected(&run(&cluster, &restart, "--yes"), "`CONFIG REWRITE`");

    shell.succeed("for port in 6379 6389 6399; do redis-cli -p $port config rewrite; done");
    let safe = run(&cluster, &restart, "--yes --failover=false");
    assert_eq!(safe.faults().len(), 1, "{}", safe.story());
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn up_reads_the_settings_again_for_each_injection() {
    let cluster = Cluster::start("postgres", Deployment::Processes, "defaults");
    let codes = cluster.shell.succeed(&format!(
        "splitbrain up --attach '{}' --yes --failover=false >up.log 2>&1 & up=$!
         until splitbrain status >/dev/null 2>&1; do kill -0 $up; sleep 0.2; done
         for size in 64 0; do
             psql -h 127.0.0.1 -U postgres -c \"ALTER SYSTEM SET wal_keep_size = $size\" \
                 -c 'SELECT pg_reload_conf()' >/dev/null
             splitbrain inject 'pause: follower' >/dev/null 2>&1 && echo 0 || echo $?
             splitbrain revert >/dev/null
         done
         kill $up; wait $up || true",
        cluster.url("all")
    ));
    assert_eq!(codes, "0\n254\n");
    cluster.verify();
}

#[test]
fn a_standby_is_partitioned_only_if_its_wal_is_retained() {
    let cluster = Cluster::start("postgres", Deployment::Processes, "defaults");
    let partition = [fault("partition", "follower", 2)];
    assert_rejected(&run(&cluster, &partition, "--yes"), "`wal_keep_size`");
    cluster.shell.succeed(
        "psql -h 127.0.0.1 -U postgres -c \"ALTER SYSTEM SET wal_keep_size = 64\" -c 'SELECT pg_reload_conf()'",
    );
    let run = run(&cluster, &partition, "--yes");
    assert!(run.exit == 0 && run.partitions().len() == 1, "{}", run.story());
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn more_kills_than_systemd_allows_starts_leave_the_server_running() {
    let cluster = Cluster::start("etcd", Deployment::Systemd, "defaults");
    let limit = "printf '[Unit]\\nStartLimitIntervalSec=1h\\nStartLimitBurst=2\\n'";
    cluster
        .shell
        .succeed(&format!("{limit} >>/run/units/member2.service; systemctl daemon-reload"));
    let run = run(&cluster, &vec![fault("kill", "n2", 1); 3], "--yes");
    assert_eq!((run.exit, run.faults().len()), (0, 3), "{}", run.story());
    assert_eq!(inject(&cluster, "--allow 'kill: n2'", "kill: n2"), "0\n");
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn the_leader_of_a_patroni_without_rewind_gets_no_fault() {
    for deployment in [Deployment::Systemd, Deployment::Compose { has_userland_proxy: true }] {
        let cluster = Cluster::start("patroni", deployment, "defaults");
        for kind in ["kill", "pause"] {
            assert_rejected(
                &run(&cluster, &[fault(kind, "leader", 2)], "--yes"),
                "`use_pg_rewind`",
            );
        }
        let run = run(&cluster, &[fault("pause", "follower", 2)], "--yes");
        assert_eq!((run.exit, run.faults().len()), (0, 1), "{}", run.story());
        cluster.verify();
    }
}
