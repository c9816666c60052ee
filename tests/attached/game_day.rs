//! A drawn schedule of overlapping faults has the same outcome on an existing cluster as in the sandbox, and leaves the
//! cluster healthy, also if splitbrain is killed.

use std::thread;

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::deployments::{Cluster, Deployment};
use crate::flags::Shell;
use crate::scene::light;
use crate::support::seeds;

const KINDS: [&str; 6] = ["kill", "stop", "restart", "pause", "partition", "link"];
const DEPLOYMENTS: [Deployment; 3] =
    [Deployment::Processes, Deployment::Systemd, Deployment::Compose { has_userland_proxy: true }];
/// Each with its target in the sandbox, and what its asynchronous replication may do.
const DATABASES: [(&str, &str, &str); 2] =
    [("etcd", "etcd", ""), ("redis-cluster", "redis --set appendonly=yes", "--loses --assume AP")];

/// Two or three faults, which begin within 3 s and last for 3 to 6 s.
fn schedule(random: &mut ChaCha8Rng) -> String {
    let kinds = Vec::from_iter(KINDS.choose_multiple(random, 3).take(random.random_range(2..=3)));
    let faults = kinds.into_iter().map(|kind| {
        let node = format!("n{}", random.random_range(1..=3));
        let fault = match *kind {
            "partition" => format!("partition: {{ isolate: {node} }}"),
            "link" => "link: { delay: 20ms }".into(),
            _ => format!("{kind}: {node}"),
        };
        let (from, length) = (random.random_range(0..=3), random.random_range(3..=6));
        format!("{{ {fault}, from: {from}s, for: {length}s }}")
    });
    format!("{{ faults: [{}], for: 9s }}", Vec::from_iter(faults).join(", "))
}

/// Any six consecutive seeds have each database in each deployment, and so do those whose run is also killed.
fn check(seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let (database, target, flags) = DATABASES[seed as usize % DATABASES.len()];
    let deployment = DEPLOYMENTS[seed as usize % DEPLOYMENTS.len()];
    let schedule = schedule(&mut random);
    println!("seed {seed}: {database}, {deployment:?}, {schedule}");
    let workload = light(&["healthy: 2s", &schedule, "healthy: 4s"]);
    let (cluster, sandbox) = thread::scope(|scope| {
        let sandbox =
            scope.spawn(|| Shell::new(Vec::new()).run(&workload, &format!("-t {target} {flags}")));
        (Cluster::start(database, deployment, "none"), sandbox.join().unwrap())
    });
    let flags = format!("--yes --attach {} {flags} {}", cluster.url("all"), cluster.start_flags());
    let existing = cluster.shell.run(&workload, &flags);
    assert_eq!(sandbox.exit, 0, "seed {seed}: {}", sandbox.story());
    assert_eq!(existing.exit, 0, "seed {seed}: {}", existing.story());
    cluster.verify();
    if seed % 5 == 4 {
        let delay = random.random_range(0.0..8.0);
        cluster.shell.succeed(&format!(
            "rm -rf results; splitbrain run w.yaml {flags} >/dev/null 2>&1 & run=$!
             until grep -qs '\"f\":\"\\(fault\\|partition\\)\"' results/*/latest/history.jsonl; do kill -0 $run; sleep 0.1; done
             sleep {delay:.1}; kill -KILL $run"
        ));
        cluster.verify();
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_sample_of_overlapping_faults_passes_as_in_the_sandbox() {
    check(0);
}

#[test]
#[ignore = "long: make test-all"]
fn all_drawn_overlapping_faults_pass_as_in_the_sandbox() {
    seeds(0..30).for_each(check);
}

#[test]
#[ignore = "long: make test-all"]
fn a_server_that_restarts_inside_a_partition_stays_on_its_side() {
    let faults = "{ faults: [{ partition: { isolate: n2 } }, { link: { delay: 10ms } }, \
                  { kill: n2, from: 2s, for: 1s }, { restart: n3, from: 4s, for: 1s }], for: 10s }";
    for deployment in DEPLOYMENTS {
        let cluster = Cluster::start("etcd", deployment, "none");
        let flags = format!("--attach {} {}", cluster.url("all"), cluster.start_flags());
        let run = cluster.shell.run(&light(&["healthy: 2s", faults, "healthy: 4s"]), &flags);
        assert_eq!(run.exit, 0, "{deployment:?}: {}", run.story());
        // Its linearizable requests need the majority.
        let partition = &run.partitions()[0];
        let served = run.latencies("n2", &partition["began"], &partition["heal_commanded"]);
        assert!(served.is_empty(), "{deployment:?}: {served:?}");
        cluster.verify();
    }
}

#[test]
#[ignore = "long: make test-all"]
fn containers_of_redis_cluster_that_could_swap_addresses_go_down_one_at_a_time() {
    let cluster = Cluster::start("redis-cluster", DEPLOYMENTS[2], "defaults");
    let flags = format!("--yes --attach {} --loses --assume AP", cluster.url("all"));
    let run = |fault| cluster.shell.run(&light(&["healthy: 2s", fault, "healthy: 4s"]), &flags);
    let together = run("{ faults: [{ stop: n1 }, { kill: n2, from: 1s }], for: 3s }");
    assert_eq!(together.exit, 254, "{}", together.story());
    assert!(together.story().contains("`ipv4_address`"), "{}", together.story());
    let alone = run("{ kill: n2, for: 3s }");
    assert_eq!(alone.exit, 0, "{}", alone.story());
    cluster.verify();
}
