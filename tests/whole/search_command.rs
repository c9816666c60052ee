//! `hunt` and `audit` with the user's own command.

use std::process::Output;

use crate::scene::Scene;
use crate::support::splitbrain;

/// Sends requests to n1 until the schedule is over. The argument is the longest outage that it survives,
/// in seconds.
const TEST: &str = r#"
import os, socket, sys, time

def is_served() -> bool:
    address = (os.environ["SPLITBRAIN_N1_HOST"], int(os.environ["SPLITBRAIN_N1_PORT"]))
    try:
        with socket.create_connection(address, 0.2):
            return True
    except OSError:  # A killed node refuses the connection, and one without power lets it time out.
        return False

down_since = None
while not os.path.exists(os.environ["SPLITBRAIN_DONE"]):
    down_since = None if is_served() else down_since or time.monotonic()
    if down_since and time.monotonic() - down_since >= float(sys.argv[1]):
        sys.exit("n1 is unreachable")
    time.sleep(0.02)
"#;

const KILL: &str = "type: register\nclients: 0\n\
                    phases: [{ healthy: 500ms }, { kill: n1, for: 700ms }, { healthy: 300ms }]";

/// Runs a line of `splitbrain` on one reference node. Returns its standard output.
#[track_caller]
fn run(scene: &Scene, arguments: &str, command: &str, exit: i32) -> String {
    scene.file("test.py", TEST);
    scene.file("kill.yaml", KILL);
    let line =
        format!("splitbrain {arguments} -t reference --set mode=single --seed 1 -- {command}");
    let output = shell(scene, &line);
    assert_eq!(output.status.code(), Some(exit), "{line}: {output:?}");
    scene.assert_nothing_is_left();
    String::from_utf8(output.stdout).unwrap()
}

fn shell(scene: &Scene, line: &str) -> Output {
    let binary = std::fs::canonicalize(splitbrain().get_program()).unwrap();
    let mut shell = std::process::Command::new("sh");
    shell.arg("-c").arg(format!("splitbrain() {{ \"$0\" \"$@\"; }}; {line}")).arg(binary);
    shell.current_dir(scene.path()).output().unwrap()
}

/// The text with its line wrapping undone.
fn flat(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The command line that a hunt has printed.
fn reproduce(printed: &str) -> &str {
    let line = printed.lines().find(|line| line.starts_with("reproduce")).expect(printed);
    &line[line.find("splitbrain run").expect(printed)..]
}

#[test]
#[ignore = "long: make test-all"]
fn a_hunt_fails_with_its_command_and_only_then() {
    let (hunt, scene) = ("hunt kill.yaml --for 1ms --no-shrink", Scene::new());
    let printed = run(&scene, hunt, "python3 test.py 0", 1);
    assert!(flat(&printed).contains("n1 is unreachable"), "{printed}");
    assert!(reproduce(&printed).ends_with(" -- python3 test.py 0"), "{printed}");
    let stored = shell(&scene, "splitbrain run results/hunt/found.yaml");
    assert_eq!(stored.status.code(), Some(254), "{stored:?}");
    run(&scene, hunt, "python3 test.py 30", 0);
}

#[test]
fn an_audit_does_not_blame_faults_for_a_broken_command() {
    let printed = run(&Scene::new(), "audit", "sh -c 'echo no such table; exit 3'", 2);
    let reason = "the command fails without any fault: it exited with code 3";
    assert!(flat(&printed).contains(reason) && printed.contains("UNKNOWN"), "{printed}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_command_that_tests_nothing_or_needs_no_fault_is_unknown() {
    let until_done = "until [ -e $SPLITBRAIN_DONE ]; do sleep 0.1; done";
    // It passes the baseline, but not a longer run.
    let limited = "timeout 6 python3 test.py 30";
    for (command, reason) in [
        ("false", "fails without any fault"),
        (limited, "fails without any fault"),
        ("true", "before the first fault, so it tests nothing"),
        (&format!("sh -c '{until_done}'"), "sent no packet"),
    ] {
        let scene = Scene::new();
        let printed = run(&scene, "hunt --for 1ms --exclude load", command, 2);
        assert!(flat(&printed).contains(reason), "{command}: {printed}");
        assert!(!scene.path().join("results/hunt/found.yaml").exists());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_drawn_failure_of_the_command_is_shrunk_and_reproduced() {
    let scene = Scene::new();
    let others = "partition,link,admin,clock,disk,stutter,member,restart,stop,load,power-cut";
    let printed = run(&scene, &format!("hunt --for 1m --exclude {others}"), "python3 test.py 0", 1);
    assert!(flat(&printed).contains("It failed in"), "{printed}");
    assert_eq!(shell(&scene, reproduce(&printed)).status.code(), Some(1), "{printed}");
}

#[test]
#[ignore = "long: make test-all"]
fn an_audit_fails_with_its_command_and_only_then() {
    let (audit, scene) = ("audit --only disk", Scene::new());
    let printed = flat(&run(&scene, audit, "python3 test.py 0", 1));
    for expected in
        ["a failed command after a power cut", "n1 is unreachable", "-- python3 test.py 0"]
    {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
    run(&scene, audit, "python3 test.py 30", 0);
}
