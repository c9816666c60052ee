//! Real clusters with arbiters, observers and learners, whose roles the driver has to ask for.

use crate::scene::Scene;
use crate::support::{self, Run, splitbrain};

const KILL: &str = "{ kill: n2, for: 5s }";

/// Runs one fault on a target, and checks that `report` judges the stored run alike, with these roles.
fn run(scene: &Scene, target: &str, fault: &str, more: &[&str], roles: &str) -> Run {
    let workload = format!(
        "type: register\nrate: 5/s\nclients: 2\n\
         phases: [{{ healthy: 3s }}, {fault}, {{ healthy: 10s }}, {{ settle: 20s }}]\n"
    );
    let (workload, target) = (scene.file("w.yaml", &workload), scene.file("t.yaml", target));
    let start = if more.contains(&"CP") { support::run_until_decided } else { support::run };
    let run = start(&scene.results(), &workload, &target, more);
    let report = splitbrain().arg("report").arg(&run.folder).output().unwrap();
    assert_eq!(report.status.code(), Some(run.exit), "{}", run.story());
    let printed = String::from_utf8_lossy(&report.stdout);
    assert!(printed.contains(&format!("roles      {roles}\n")), "{printed}\n{}", run.story());
    run
}

#[test]
#[ignore = "long: make test-all"]
fn a_mongodb_arbiter_prevents_no_pass_and_hides_no_loss() {
    let target = r#"
extends: mongodb
lists:
  members: { each: "{{ _id: {index}, host: '{ip}', arbiterOnly: {index} > 2 }}", join: "," }
"#;
    let scene = Scene::new();
    let passed = run(&scene, target, KILL, &[], "n3: [votes]");
    assert_eq!((passed.exit, &*passed.finding("convergent")), (0, "valid"), "{}", passed.story());

    let (scene, fault) = (Scene::new(), "{ partition: { isolate: leader }, for: 30s }");
    let lost = run(&scene, target, fault, &["--set", "write-concern=1"], "n3: [votes]");
    assert_eq!((lost.exit, &*lost.finding("convergent")), (1, "invalid"), "{}", lost.story());
}

#[test]
#[ignore = "long: make test-all"]
fn zookeeper_observers_make_no_majority() {
    let target = r#"
extends: zookeeper
nodes: 5
# The partition names its nodes, so it may spare the leader.
failover: false
settings: { read: confirmed }
start: sed -i '/^server.[45]=/s/$/:observer/' zoo.cfg; {inherited}
"#;
    let (scene, fault) =
        (Scene::new(), "{ partition: { groups: [[n1, n2], [n3, n4, n5]] }, for: 25s }");
    // Rating a node requires 381 reads and as many writes.
    let flags = ["--rate", "250", "--expect", "CP", "--expect", "failover<20s"];
    let run = run(&scene, target, fault, &flags, "n4, n5: [data, clients]");
    assert_eq!((run.kind(), run.exit), ("CP", 0), "{}", run.story());
    assert!(!run.verdict.to_string().contains("no failover"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn an_etcd_learner_has_final_reads_but_no_clients() {
    let target = r#"
extends: etcd
nodes: 4
start: >
  if [ {index} -lt 4 ]; then MEMBERS=$(echo {members} | sed 's/,n4=.*//'); else STATE=existing;
  until etcdctl --endpoints {first-ip}:2379 member add n4 --learner --peer-urls http://{ip}:2380;
  do sleep 1; done; fi; {inherited}
"#;
    let scene = Scene::new();
    let run = run(&scene, target, KILL, &[], "n4: [data]");
    assert_eq!((run.exit, &*run.finding("convergent")), (0, "valid"), "{}", run.story());
    let history = std::fs::read_to_string(run.folder.join("history.jsonl")).unwrap();
    let at_learner = Vec::from_iter(history.lines().filter(|it| it.contains(r#""node":"n4""#)));
    assert!(!at_learner.is_empty() && at_learner.iter().all(|it| it.contains("replica-read")));
}
