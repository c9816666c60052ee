//! Bootstrap steps, the leader command and `extends`, on the reference store.

use crate::ordinary::Ordinary;
use crate::scene::{Scene, text};

/// No node starts without the token of `setup`, and `prepare` fails unless every node has joined. Only the
/// command can name n2 as the leader of a store without one.
const TARGET: &str = r#"
extends: reference
settings: { mode: [quorum] }
warm-up: 0s
setup: echo secret > {shared}/token
start: grep -q secret {shared}/token && {inherited}
after-start: |
  [ -e tried ] || {{ touch tried; exit 1; }}
  echo {node} joins {first-ip} | tee {shared}/{node}.joined
prepare: '[ $(cat {shared}/*.joined | wc -l) = {nodes} ]'
primary: { command: "cat {data}/tried {shared}/{node}.joined", contains: n2 joins }
"#;

#[test]
fn nodes_bootstrap_through_the_shared_directory_and_a_command_finds_the_leader() {
    let scene = Scene::new();
    let workload = scene.file(
        "workload.yaml",
        "type: register\noperations: { read: 1, write: 1 }\nrate: 20/s\ncheck: [convergent]\n\
         phases: [{ healthy: 1s }, { pause: primary, for: 200ms }, { settle: 1s }]",
    );
    let target = scene.file("mine.yaml", TARGET);
    let mut run = scene.start(&["run", &workload, "--target", &target]);
    assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
    assert_eq!(text(&run.run().join("nodes/n3/after-start.log")), "n3 joins 10.77.0.1\n");
    let faults = text(&run.run().join("faults.jsonl"));
    assert!(faults.contains(r#""nodes":["n2"]"#), "{faults}");
    scene.assert_nothing_is_left();
}

#[test]
fn a_failed_bootstrap_step_ends_the_run_without_a_verdict() {
    for (step, expected) in [
        ("setup: echo no entropy; exit 3", "no entropy"),
        ("after-start: no-such-program", "cannot run `after-start`"),
        ("after-start: echo refused; false\nready: { command: 'true', within: 500ms }", "refused"),
    ] {
        let scene = Scene::new();
        let target = scene.file("mine.yaml", &format!("extends: reference\n{step}"));
        let mut run = scene.start(&["run", "register", "--target", &target]);
        assert_eq!(run.end(), 255, "{}", run.stderr());
        let errors = run.stderr().split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(errors.contains(expected), "{errors}");
        scene.assert_nothing_is_left();
    }
}

#[test]
#[ignore = "long: make test-all"]
fn nodes_share_tmp_with_a_warning_unless_the_file_makes_it_private() {
    for is_private in [true, false] {
        let scene = Scene::new();
        let user = Ordinary::in_scene(&scene);
        // Deleted again on drop, if the nodes create it on the host.
        let file = tempfile::Builder::new().suffix(".pid").tempfile_in("/tmp").unwrap();
        std::fs::remove_file(&file).unwrap();
        let private = "private-tmp: true\nready: { command: 'test $(cat FILE) = {node}' }";
        let target = format!(
            "extends: reference\nstart: test -s FILE || echo {{node}} >FILE; touch FILE; {{inherited}}\n\
             after-start: test -s FILE\n{}",
            if is_private { private } else { "" }
        );
        let target =
            scene.file("mine.yaml", &target.replace("FILE", file.path().to_str().unwrap()));
        let workload =
            scene.workload(&["healthy: 3s", "{ kill: replica, for: 500ms }", "settle: 10s"]);
        let mut run = scene.start_as(user.command(&["run", &workload, "--target", &target]));
        assert_eq!(run.end(), 0, "{}{}", run.stdout(), run.stderr());
        assert_eq!(run.stdout().contains("private-tmp"), !is_private, "{}", run.stdout());
        assert_eq!(file.path().exists(), !is_private);
    }
}
