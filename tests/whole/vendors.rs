//! A database's Compose file, a driver's name and a login are enough for a CAP verdict.

use std::fs;
use std::process::Command;

use crate::scene::Scene;
use crate::support::{Run, run_until_decided, splitbrain};

const DOCKER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/docker");
const LINEARIZABLE: [&str; 2] = ["--set", "read-concern=linearizable"];

/// The output of a script that builds images.
fn built(script: &str, argument: Option<&str>) -> String {
    let output = Command::new(format!("{DOCKER}/{script}")).args(argument).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().into()
}

/// Runs `register` on a file of `tests/docker/vendors`, whose name begins with the driver's.
fn run(scene: &Scene, file: &str, fields: &str, variables: &str, flags: &[&str]) -> Run {
    let driver = file.split('-').next().unwrap();
    let (image, images) = (built("vendors/image", Some(driver)), built("images", None));
    scene.file(".env", &format!("IMAGE={image}\nAPP_IMAGE={images}/app.tar\n{variables}"));
    for name in [&format!("{file}.yaml"), "initiate.py"] {
        fs::copy(format!("{DOCKER}/vendors/{name}"), scene.path().join(name)).unwrap();
    }
    let target = scene
        .file("target.yaml", &format!("{{ compose: {file}.yaml, driver: {driver}, {fields} }}"));
    run_until_decided(&scene.results(), "register", &target, flags)
}

#[test]
#[ignore = "long: make test-all"]
fn nats_serves_stale_reads() {
    let scene = Scene::new();
    let run = run(&scene, "nats", "user: app, password: example", "", &[]);
    // Reads fail until the servers close their routes to the isolated one, which takes longer at a lower rate.
    assert!(["neither", "mixed"].contains(&run.kind()), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn cassandra_with_quorums_is_cp() {
    let scene = Scene::new();
    let run = run(&scene, "cassandra", "", "", &[]);
    assert_eq!(run.kind(), "CP", "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn mongodb_with_one_replica_set_is_cp() {
    let scene = Scene::new();
    let run = run(&scene, "mongodb", "", "", &LINEARIZABLE);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn mongodb_with_one_router_is_cp() {
    let scene = Scene::new();
    let run = run(&scene, "mongodb-sharded", "", "", &LINEARIZABLE);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn mongodb_with_two_routers_is_cp() {
    let scene = Scene::new();
    let run = run(&scene, "mongodb-sharded", "", "ROUTERS=2", &LINEARIZABLE);
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
}

/// Whether `plan register` accepts the target, and its output on one line. Each service is
/// `NAME IMAGE REPLICAS [COMMAND]`.
fn plan(services: &[&str], fields: &str, set: &[&str]) -> (bool, String) {
    let mut compose = String::from("services:\n");
    for service in services {
        let words = Vec::from_iter(service.split(' '));
        let [name, image, scale, command @ ..] = &words[..] else { panic!("{service}") };
        compose +=
            &format!("  {name}: {{ image: {image}, scale: {scale}, command: {command:?} }}\n");
    }
    plan_file(&compose, fields, set)
}

fn plan_file(compose: &str, fields: &str, set: &[&str]) -> (bool, String) {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("compose.yaml"), compose).unwrap();
    fs::write(directory.path().join("t.yaml"), format!("{{ compose: compose.yaml, {fields} }}"))
        .unwrap();
    let mut command = splitbrain();
    command
        .current_dir(&directory)
        .env("DOCKER_HOST", format!("unix://{}/none", directory.path().display()));
    command
        .args(["plan", "register", "-t", "t.yaml"])
        .args(set.iter().flat_map(|it| ["--set", it]));
    let output = command.output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.success(), Vec::from_iter(printed.replace('│', "").split_whitespace()).join(" "))
}

#[test]
fn a_driver_has_its_settings_and_their_rules() {
    for (fields, set, is_accepted, expected) in [
        ("cassandra", &[][..], true, "--set read=quorum"),
        ("cassandra", &["read=one"], true, "operations: read, write, delete"),
        ("cassandra", &["write=serial"], true, "operations: read, write, cas"),
        ("cassandra, warm-up: 3s", &["write=serial"], true, "warm-up 3s"),
        ("cassandra", &["read=serial"], false, "cannot be combined with write=quorum"),
        ("cassandra", &["hints=false"], false, "cannot set `hints`"),
        ("mongodb", &[], true, "(driver mongodb) seed"),
        ("mongodb", &["read-concern=majority"], true, "--set read-concern=majority"),
        ("mongodb", &["read-concern=linearizable", "session=causal"], false, "cannot be combined"),
        ("mysql, user: root", &["read=local"], true, "--set read=local"),
        ("nats", &["read=leader"], true, "--set read=leader"),
    ] {
        let (accepted, printed) = plan(&["db db 3"], &format!("driver: {fields}"), set);
        assert!(
            accepted == is_accepted && printed.contains(expected),
            "{fields} {set:?}: {printed}"
        );
    }
}

#[test]
fn the_database_is_recognised_by_its_name() {
    for (driver, services, expected) in [
        (
            "nats",
            &["a nats:2 1 -n a", "b nats:1 1 -n b", "box nats-box 1", "web app 3"][..],
            "a, b",
        ),
        (
            "cassandra",
            &["cassandra1 x 1", "cassandra2 y 2", "cassandra3 x 0"],
            "cassandra1, cassandra2",
        ),
        ("etcd", &["kv x 3 /bin/etcd", "etcd-gateway x 1 etcd gateway"], "kv"),
        ("redis", &["a redis 1", "b redis 2 redis-server", "c redis 3 redis-sentinel"], "a, b"),
        (
            "mongodb",
            &[
                "a mongo 2",
                "b mongo 1 --port=27018",
                "rs-init mongo 1 mongosh",
                "ui mongo-express 1",
            ],
            "a, b:27018",
        ),
        ("mongodb", &["a mongo 2 mongos", "b mongo 3 mongod --replSet b"], "a"),
        ("mysql, user: root", &["db a/tidb 2", "kv a/tikv 3", "ui a/tidb-vision 1"], "db:4000"),
    ] {
        let (accepted, printed) = plan(services, &format!("driver: {driver}"), &[]);
        assert!(
            accepted && printed.contains(&format!("connects to {expected} faults")),
            "{printed}"
        );
    }
}

#[test]
fn one_published_port_selects_all_peers_but_no_proxy() {
    let compose = "services:
      a: { image: own, ports: ['1:9042'] }
      b: { image: own }
      front: { image: haproxy, expose: [9042] }
      web: { image: web, ports: ['9042:80'] }";
    let (accepted, printed) = plan_file(compose, "driver: cassandra", &[]);
    assert!(accepted && printed.contains("connects to a, b faults"), "{printed}");
}

#[test]
fn a_doubtful_selection_is_the_only_error() {
    for (driver, services, expected) in [
        ("etcd", ["a x 1", "b x 3"], "none is named after `etcd` or declares port 2379"),
        ("redis", ["a redis 3", "b valkey 3"], "`a` and `b` both match `redis`"),
        ("redis", ["a redis 3", "replica redis 1 sh join.sh"], "one or several of a, replica"),
        ("redis, service: c", ["a redis 3", "b x 1"], "unknown service `c`"),
        ("cassandra", ["a x 1", "b x 3"], "one or several of a, b"),
        ("rdis", ["a redis 3", "b x 1"], "`rdis`"),
        ("mysql", ["a mysql 3", "b x 1"], "add `user: NAME`"),
    ] {
        let (accepted, printed) = plan(&services, &format!("driver: {driver}"), &[]);
        assert!(
            !accepted && printed.contains(expected) && printed.contains(" 1 error;"),
            "{printed}"
        );
    }
}

#[test]
fn storage_nodes_are_recognised_or_declared() {
    let tidb =
        ["db a/tidb 2", "pd a/pd 3", "kv0 a/tikv 1", "kv1 a/tikv 1", "kv2 a/tikv 1", "web web 3"];
    let sets = [
        "db m 1 mongos",
        "left m 1 --replSet=a",
        "right m 1 --replSet a",
        "init1 m 1",
        "init2 m 1",
    ];
    for (services, field, expected) in [
        (&tidb[..], "", Some("storage kv0, kv1, kv2 storage pd-1, pd-2, pd-3 compose")),
        (&tidb, "storage: []", None),
        (&sets, "", Some("storage left, right compose")),
        (&["db x 1", "data x 3"], "", Some("storage data-1, data-2, data-3 compose")),
        (&["db x 1", "replica x 2", "worker y 3"], "", None),
        (&["db x 3", "agent x 3"], "", None),
        (&["db x 1", "data y 2"], "storage: data", Some("storage data-1, data-2 compose")),
    ] {
        let (accepted, printed) =
            plan(services, &format!("driver: mysql, user: root, service: db, {field}"), &[]);
        assert!(accepted && printed.contains(expected.unwrap_or("user root compose")), "{printed}");
        assert_eq!(printed.contains("behind a front end"), expected.is_some(), "{printed}");
    }
    let (accepted, printed) =
        plan(&tidb, "driver: mongodb, service: db, storage: [[kv0], [db, dp], pd, pd]", &[]);
    for error in [
        "at least two nodes",
        "`db` is the driver's",
        "unknown service `dp`",
        "in two replica groups",
    ] {
        assert!(!accepted && printed.contains(error), "{error}: {printed}");
    }
}
