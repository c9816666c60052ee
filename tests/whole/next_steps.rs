//! Follows the next steps that need real processes. Those of simulated runs are in `src/run/sabotage`.

use crate::scene::Scene;
use crate::support::splitbrain;

/// Returns the line `fix`, if there is one.
#[track_caller]
fn run(phase: &str, flags: &[&str], exit: i32) -> Option<String> {
    let scene = Scene::new();
    let fields = "target: reference\ntype: register\nclients: 1\nrate: 20/s\ncheck: [linearizable]";
    scene.file("w.yaml", &format!("{fields}\nphases: [healthy: 2s, {phase}, healthy: 2s]"));
    let mut command = splitbrain();
    command.args(["run", "w.yaml", "--set", "mode=majority"]).args(flags);
    let output = command.current_dir(scene.path()).output().unwrap();
    assert_eq!(output.status.code(), Some(exit), "{output:?}");
    String::from_utf8(output.stdout)
        .unwrap()
        .lines()
        .find(|it| it.starts_with("fix "))
        .map(String::from)
}

#[test]
#[ignore = "long: make test-all"]
fn a_command_that_exits_early_runs_after_the_recovery() {
    let phase = "{ pause: n1, for: 1s }";
    assert!(run(phase, &["--", "true"], 2).unwrap().contains("`--after-recovery`"));
    assert_eq!(run(phase, &["--after-recovery", "--", "true"], 0), None);
}

#[test]
#[ignore = "long: make test-all"]
fn a_trigger_fires_in_a_longer_phase() {
    let faults = "[pause: leader, { pause: follower, when: new-leader, for: 20ms }]";
    let phase = |length| format!("{{ faults: {faults}, for: {length} }}");
    assert!(run(&phase("50ms"), &[], 2).unwrap().contains("lengthen that phase"));
    assert_eq!(run(&phase("8s"), &[], 0), None);
}
