//! Nodes that have ended go on from the data that they have left, one alone or all together.

use crate::scene::{Scene, faults, text};
use crate::support;

const PHASES: [&str; 6] = [
    "healthy: 2s",
    "{ kill: n2, for: 2s }",
    "healthy: 6s",
    "{ kill: all, for: 2s }",
    "healthy: 12s",
    "settle: 20s",
];

/// Runs it and makes sure that all nodes have the same data at the end.
#[track_caller]
pub fn converges_after_two_faults(scene: &Scene, workload: &str, target: &str) {
    let run = support::run(&scene.results(), workload, target, &[]);
    assert_eq!(faults(&run.folder).len(), 2, "{target}: {}", run.story());
    // These lose acknowledged writes in a crash or a failover by design.
    let converged = match target {
        "patroni" | "redis" | "redis-sentinel" => run.verdict["replicas"]["agree"] == true,
        _ => run.finding("convergent") == "valid",
    };
    assert!(converged, "{target}: {}", run.story());
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn the_first_node_does_what_the_recipe_wants_when_all_have_ended() {
    let scene = Scene::new();
    let workload = scene.workload(&["healthy: 1s", PHASES[1], "healthy: 1s", PHASES[3], PHASES[5]]);
    let said = scene.path().join("said");
    let recover = format!("nodes: 3\nrecover: echo {{node}} >> {}\n", said.display());
    let target = scene.target(&[("nodes: 3\n", &recover)]);
    let mut run = scene.start(&["run", &workload, "--target", &target]);
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    assert_eq!(text(&said), "n1\n");
    scene.assert_nothing_is_left();
}

/// Every database of these tests is there after `make test-all` has installed them.
#[test]
#[ignore = "long: make test-all"]
fn databases_start_on_what_they_have_left() {
    for target in [
        "consul",
        "etcd",
        "etcd-3.6",
        "galera",
        "mariadb",
        "nats",
        "patroni",
        "postgres",
        "redis",
        "redis-sentinel",
        "rqlite",
        "zookeeper",
    ] {
        if support::is_skipped(target) {
            continue;
        }
        starts_on_what_it_has_left(target);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn mongodb_itself_starts_on_what_it_has_left() {
    starts_on_what_it_has_left("mongodb");
}

#[test]
#[ignore = "long: make test-all"]
fn synchronous_patroni_can_fail_over_as_soon_as_it_is_ready() {
    let scene = Scene::new();
    let workload = scene.workload(&["healthy: 200ms", "{ kill: leader, for: 50s }", "settle: 30s"]);
    let run =
        support::run(&scene.results(), &workload, "patroni", &["--set", "synchronous-mode=true"]);
    let log = |node| text(&run.folder.join(format!("nodes/n{node}/log")));
    assert!((1..=3).any(|it| log(it).contains("promoted self to leader")), "{}", run.story());
    scene.assert_nothing_is_left();
}

/// FerretDB has one node, so all nodes end both times.
#[test]
#[ignore = "long: make test-all"]
fn a_database_of_one_process_starts_on_what_it_has_left() {
    let scene = Scene::new();
    let phases = PHASES.map(|phase| phase.replace("n2", "all"));
    let workload = scene.workload(&phases.each_ref().map(String::as_str));
    converges_after_two_faults(&scene, &workload, "ferretdb");
}

#[track_caller]
fn starts_on_what_it_has_left(target: &str) {
    let scene = Scene::new();
    let workload = scene.workload(&PHASES);
    converges_after_two_faults(&scene, &workload, target);
}

/// Of those that take long: in JVMs, or because nodes wait for each other.
#[test]
#[ignore = "long: make test-all"]
fn slow_databases_start_on_what_they_have_left() {
    const REGISTERS: &str = "type: register\noperations: { read: 5, write: 3 }\nkeys: 4";
    const QUEUES: &str =
        "type: queue\noperations: { enqueue: 5, dequeue: 1 }\nwrites-per-key: 100000";
    for (target, data, check) in [
        ("cassandra", REGISTERS, "convergent"),
        ("dgraph", REGISTERS, "convergent"),
        ("hbase", REGISTERS, "convergent"),
        ("kafka", "type: log", "log"),
        ("rabbitmq", QUEUES, "total-queue"),
    ] {
        let scene = Scene::new();
        let workload = format!(
            "{data}\nclients: 2\nrate: 20/s\ntimeout: 1s\ncheck: [{check}]\nphases:\n\
             - healthy: 2s\n- {{ kill: n2, for: 2s }}\n- healthy: 60s\n\
             - {{ kill: all, for: 2s }}\n- healthy: 120s\n- settle: 60s\n"
        );
        let run = support::run(&scene.results(), &scene.file("w.yaml", &workload), target, &[]);
        assert_eq!(run.finding(check), "valid", "{target}: {}", run.story());
        let back = &run.verdict["recovery"]["success"];
        assert_eq!(back, "after", "{target}: not every node answered again: {}", run.story());
        scene.assert_nothing_is_left();
    }
}
