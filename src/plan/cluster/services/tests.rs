use std::fs;

use splitbrain_spec::{Awaited, NodeRole, Site, TargetSpec};

use crate::load::load_target_spec;
use crate::tests::registry;

const SHOP: &str = "\
driver: redis
service: queue:6380
settings: { sync: [always, never] }
lists: { peers: { each: \"{ip}\", join: \",\" } }
services:
  migrate: { start: migrate, job: true, depends-on: [queue] }
  worker: { start: \"work {index} {peers}\", replicas: 2, depends-on: [migrate], ports: [\"90-91:80\"] }
  queue: { image: redis, command: \"serve {sync}\", aliases: [cache] }
";

fn load(text: &str) -> Result<TargetSpec, String> {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("shop.yaml");
    fs::write(&path, text).unwrap();
    let loaded = load_target_spec(&path.to_str().unwrap().into(), &[], &registry(&[]));
    loaded.map_err(|all| Vec::from_iter(all.iter().map(|it| it.message.clone())).join("\n"))
}

#[test]
fn each_replica_is_a_node_with_its_own_placeholders() {
    let target = load(SHOP).unwrap();
    assert_eq!(target.nodes.all_names().join(" "), "n1 worker-1 worker-2 migrate");
    let [queue, _, worker, migrate] = target.nodes.all() else { panic!("four nodes") };
    assert_eq!((queue.role, queue.port), (NodeRole::Database, Some(6380)));
    assert_eq!(queue.site.container().unwrap().command.as_ref().unwrap(), &["serve", "always"]);
    assert_eq!(migrate.role, NodeRole::Job);
    let Site::Sandbox(server) = &worker.site else { panic!("in the sandbox") };
    assert_eq!(server.start, "work 2 10.77.0.2,10.77.0.3");

    let of = |node: &str| &target.stack.deployments[node];
    assert_eq!(of("n1").networks["default"], ["cache", "n1", "queue", "queue-1"]);
    assert_eq!((&*of("n1").host_name, &*of("worker-2").host_name), ("queue", "worker-2"));
    assert_eq!(of("worker-2").published, [(91, 80)].into());
    assert_eq!(of("worker-2").depends_on, [("migrate".into(), Awaited::Ready)].into());
}

#[test]
fn a_target_needs_no_driver() {
    for file in ["services: { n: { start: x }, b: { start: y } }", "nodes: 2\nstart: x"] {
        let target = load(file).unwrap();
        assert_eq!(
            (target.driver, target.nodes.database().len(), target.nodes.all().len()),
            (None, 0, 2)
        );
    }
    assert!(load("nodes: 2\nstart: x\nuser: app").unwrap_err().contains("missing field `driver`"));
}

#[test]
fn errors_name_their_cause() {
    for (old, new, error) in [
        ("service: queue:6380\n", "", "which service the driver connects to"),
        ("driver: redis\n", "", "`service` requires a driver"),
        ("queue:6380", "migrate", "`migrate` is a setup job"),
        ("queue:6380", "queue:x", "invalid port"),
        ("queue:6380", "qeue", "unknown service `qeue`"),
        ("[migrate]", "[migrat]", "depends on the unknown service `migrat`"),
        ("aliases: [cache]", "depends-on: [worker]", "forms a cycle"),
        ("aliases: [cache]", "ports: [\"91:1\"]", "both publish port 91"),
        ("replicas: 2", "replicas: 99", "101 replicas in total"),
        ("start: migrate, ", "", "missing field `start` in a service"),
        ("job: true", "jobs: true", "unknown field `jobs` in a service"),
        ("services:", "nodes: 3\nservices:", "`nodes` cannot be used here"),
        ("services:", "compose: c.yaml\nservices:", "`compose` cannot be combined"),
        ("services:", "profiles: [a]\nservices:", "`profiles` requires `compose`"),
    ] {
        assert!(SHOP.contains(old), "{old}");
        let errors = load(&SHOP.replacen(old, new, 1)).unwrap_err();
        assert!(errors.contains(error), "{new}: {errors}");
    }
}

/// The services that the driver connects to, and whether a warning names others.
fn selected(services: &str) -> Result<(String, bool), String> {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("own.yaml"), format!("services: {{ {services} }}")).unwrap();
    let path = directory.path().join("own.yaml");
    let target = load(&format!(
        "driver: redis\nsettings: {{ read: primary, wait: 0 }}\ncompose: {}",
        path.display()
    ))?;
    let names = target.nodes.database().iter().map(|it| it.service.as_ref().unwrap().name.as_str());
    let is_warned = target.stack.warnings.iter().any(|it| it.contains("are not database nodes"));
    Ok((Vec::from_iter(names).join(" "), is_warned))
}

#[test]
fn a_helper_with_the_image_of_the_database_is_no_node() {
    let pair = |server: &str, name: &str, other: &str| {
        format!("a1: &a {{ image: redis, {server} }}, a2: *a, {name}: {{ image: redis, {other} }}")
    };
    for (server, helper) in [
        ("command: redis-server", "command: sh -c 'redis-cli -h redis ping'"),
        ("command: --appendonly yes", "entrypoint: bash"),
        ("tty: true", "command: sleep infinity"),
        ("command: /start.sh, expose: [6379]", "command: /certificates.sh"),
        ("command: sh -c 'sleep 1;exec redis-server'", "command: sh -c 'sleep 9; redis-cli ping'"),
        ("command: bin/redis-server-start.sh", "command: bin/other-server-start.sh"),
    ] {
        let services = pair(server, "form", helper);
        assert_eq!(selected(&services), Ok(("a1 a2".into(), true)), "{services}");
    }
    let same_script = pair("command: /start.sh, expose: [6379]", "b", "command: /start.sh");
    assert_eq!(selected(&same_script), Ok(("a1 a2 b".into(), false)));
    for (name, doubtful) in [
        ("a3", "command: /join.sh"),
        ("replica", "command: /join.sh"),
        ("b", "command: sh -c 'sleep 9 && redis-server'"),
        ("b", "command: /join.sh, expose: [6379]"),
    ] {
        let error = selected(&pair("command: redis-server", name, doubtful)).unwrap_err();
        assert!(error.contains("run different programs"), "{name}: {error}");
    }
}
