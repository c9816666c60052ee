//! What a recipe can ask for besides one server per node.

use crate::scene::{Scene, text};
use crate::support::splitbrain;

/// The program beside each server ends after a moment, again and again, and nobody minds, but for
/// what one of them writes. Each node started when the one before it has been asked.
#[test]
fn processes_beside_a_server_are_started_again_and_nodes_in_turn() {
    let scene = Scene::new();
    let workload = scene.workload(&["healthy: 3s", "settle: 2s"]);
    let target = scene.target(&[
        (
            "nodes: 3\n",
            "nodes: 3\nrestart: true\nin-turn: true\n\
             beside: { agent: \"echo {node} began; sleep 0.5\" }\n",
        ),
        ("errors: [\"panicked at\"]", "errors: [n2 began]"),
        // No node of this cluster is ready before a majority has started.
        (
            "http: \"http://{ip}:8000/status\", contains: '\"ready\":true'",
            "command: \"echo {data}\", contains: \"/{node}\"",
        ),
    ]);
    let mut run = scene.start(&["run", &workload, "--target", &target]);
    assert_eq!(run.end(), 1, "{}", run.stderr());
    let said = run.stdout();
    assert!(said.contains("✗ error-free ") && said.contains("n2 wrote \"n2 began\""), "{said}");
    assert!(said.contains("✓ linearizable") && said.contains("✓ convergent"), "{said}");
    assert!(said.contains("and was restarted") && !said.contains("crash-free"), "{said}");
    for node in ["n1", "n2", "n3"] {
        let file = |name: &str| text(&run.run().join("nodes").join(node).join(name));
        assert!(file("agent.log").matches(&format!("{node} began")).count() > 1, "{node}");
        assert!(file("agent.exit-status").contains("exit code 0, on its own\n"), "{node}");
        assert_eq!(file("exit-status"), "signal SIGKILL, at the end of the run\n");
    }
    let log = text(&run.run().join("log"));
    let at = |words: &str| log.find(words).unwrap_or_else(|| panic!("{words}: {log}"));
    assert!(at("n1 is ready") < at("n2 started") && at("n2 is ready") < at("n3 started"));
    scene.assert_nothing_is_left();
}

#[test]
fn a_plan_of_which_only_the_beginning_is_read_is_no_failure() {
    let splitbrain = splitbrain().get_program().to_string_lossy().into_owned();
    let command = format!("{splitbrain} plan register --target etcd | head -1");
    let output = std::process::Command::new("sh").args(["-c", &command]).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert_eq!(String::from_utf8_lossy(&output.stdout).lines().count(), 1);
}
