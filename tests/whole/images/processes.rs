//! The init process and the user of a container, and shells in it.

use std::fs;

use nix::sys::signal::Signal;

use super::{TINY, User};
use crate::scene::text;

#[test]
#[ignore = "long: make test-all"]
fn process_faults_and_crash_points_work_under_an_init_process() {
    let user = User::with_tiny_image();
    fs::write(user.home.join("target.yaml"), format!("{TINY}init: true\n")).unwrap();
    let phases = [
        "healthy: 1s",
        "{ stop: n1, for: 200ms }",
        "healthy: 1s",
        "{ pause: n1, for: 300ms }",
        "{ load: { node: n1, processor: 50% }, for: 500ms }",
        "{ power-cut: n1, when: { file: journal.jsonl, call: fsync }, for: 2s }",
        "healthy: 2s",
    ];
    let run = user.run(&phases, "", 0);
    assert!(text(&run.run().join("nodes/n1/log")).contains("pid 2, user 0"));
    let exits = text(&run.run().join("nodes/n1/exit-status"));
    assert!(!exits.lines().next().unwrap().contains("SIGKILL"), "{exits}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_shell_enters_the_container_and_a_killed_run_leaves_nothing() {
    let user = User::with_tiny_image();
    let mut run = user.start(&["healthy: 1s", "{ disk: { node: n1, slow: 5ms }, for: 50s }"], "");
    run.until("the first operation", |run| !text(&run.run().join("history.jsonl")).is_empty());
    let script = "echo $NODE $PWD $(cat /proc/1/comm) $(cat seed)";
    assert_eq!(
        user.shell(&format!("splitbrain shell n1 -- sh -c '{script}'")),
        "n1 /data splitbrain original\n"
    );
    run.signal(Signal::SIGKILL);
    run.end();
    user.assert_all_can_be_deleted();
}

#[test]
#[ignore = "long: make test-all"]
fn without_subordinate_ids_it_starts_as_the_volumes_owner_or_says_what_is_missing() {
    let user = User { ids: "own", ..User::with_tiny_image() };
    let phases = ["healthy: 1s", "{ clock: { node: n1, jump: 1h }, for: 500ms }", "healthy: 1s"];
    let run = user.run(&phases, "", 0);
    assert!(run.stderr().contains("n1 starts as user 70"), "{}", run.stderr());
    fs::write(user.home.join("target.yaml"), format!("{TINY}run-as: root\n")).unwrap();
    let run = user.run(&phases, "", 255);
    assert!(run.stderr().contains("newuidmap"), "{}", run.stderr());
}

#[test]
#[ignore = "long: make test-all"]
fn an_interactive_shell_returns_its_exit_code_and_the_terminal() {
    let user = User::with_tiny_image();
    let mut run = user.start(&["healthy: 50s"], "");
    run.until("the first operation", |run| !text(&run.run().join("history.jsonl")).is_empty());
    // Only the foreground process group may change the terminal's settings.
    let session = "splitbrain shell n1; echo code=$?; stty sane && echo foreground";
    let printed = user.shell(&format!("echo 'exit 7' | script -qec '{session}' /dev/null"));
    assert!(printed.contains("code=7") && printed.contains("foreground"), "{printed}");
    run.signal(Signal::SIGKILL);
    run.end();
}
