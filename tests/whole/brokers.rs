//! What brokers confirm and lose, and with which settings they keep it.

use crate::scene::Scene;
use crate::support::{run_as, splitbrain};

#[test]
fn a_broker_refuses_registers_and_says_what_it_has() {
    let scene = Scene::new();
    let workload = scene.file("w.yaml", "type: register\nphases: [{ healthy: 3s }]\n");
    let output = splitbrain().args(["plan", &workload, "--target", "rabbitmq"]).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(
        said.contains("does not support registers") && said.contains("`type: queue`, or"),
        "{said}"
    );
}

#[test]
#[ignore = "long: make test-all"]
fn what_brokers_lose_is_kept_by_their_controls() {
    for finding in ["findings/confirmed-messages", "findings/unclean-election"] {
        for (arguments, expected) in [(&[][..], "invalid"), (&["--control"], "valid")] {
            let scene = Scene::new();
            let run = run_as(&scene.results(), [&[finding], arguments].concat());
            assert_eq!(run.findings()[0]["result"], expected, "{finding}: {}", run.story());
        }
    }
}

/// The nodes count each other as down after the heal, which the recipe's `ready` probe must allow.
#[test]
#[ignore = "long: make test-all"]
fn quorum_queues_recover_from_a_partition_that_rabbitmq_ignores() {
    let scene = Scene::new();
    let run =
        run_as(&scene.results(), ["messages", "--target", "rabbitmq", "--seed", "3899289164"]);
    assert_eq!(run.exit, 0, "{}", run.story());
}
