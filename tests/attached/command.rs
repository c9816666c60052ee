//! The user's command against an existing cluster, where no PID namespace cleans up after it.

use std::fs;
use std::path::Path;
use std::time::Duration;

use crate::foreign::{Access, Foreign};
use crate::support::holds_within;

const FAULTS: &str = "type: register\nclients: 0\nphases:\n  - healthy: 1s\n  \
                      - { partition: { isolate: n3 }, for: 2s }\n  - healthy: 500ms\n";

/// Leaves a daemon that ignores SIGTERM, and connects to the isolated node until the schedule is over.
const SCRIPT: &str = r#"
(trap '' TERM; setsid sleep 300 & echo "daemon $!")
until [ -e "$SPLITBRAIN_DONE" ]; do
  : < "/dev/tcp/$SPLITBRAIN_N3_HOST/$SPLITBRAIN_N3_PORT" || exit
  sleep 0.1
done
"#;

fn daemon(run: &Path) -> Option<String> {
    let log = fs::read_to_string(run.join("command.log")).ok()?;
    Some(format!("/proc/{}", log.lines().next()?.split_once("daemon ")?.1))
}

#[test]
#[ignore = "long: make test-all"]
fn it_reaches_the_nodes_and_its_daemon_is_gone_after_the_run_or_a_kill() {
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene_of(FAULTS);
    let command = ["--", "bash", "-c", SCRIPT];
    let run = scene.run(&command);
    assert_eq!((run.exit, &*run.finding("command")), (0, "valid"), "{}", run.story());
    assert!(!Path::new(&daemon(&run.folder).unwrap()).exists());

    let mut killed = scene.start_with(&scene.results(), &command);
    let has_started = || scene.newest() != run.folder && daemon(&scene.newest()).is_some();
    assert!(holds_within(Duration::from_secs(60), has_started), "{}", killed.stderr());
    let daemon = daemon(&scene.newest()).unwrap();
    assert!(Path::new(&daemon).exists());
    killed.child.kill().unwrap();
    assert!(holds_within(Duration::from_secs(5), || !Path::new(&daemon).exists()));
}

#[test]
fn it_injects_only_the_kinds_that_were_confirmed() {
    let script = r#"
        "$SPLITBRAIN_EXECUTABLE" inject 'partition: { isolate: n1 }'; [ $? = 254 ] || exit 3
        "$SPLITBRAIN_EXECUTABLE" inject 'pause: n2' && sleep 0.3"#;
    let world = Foreign::new(Access::Loopback);
    let scene = world.scene_of("phases: [healthy: 200ms]");
    let run = scene.run(&["--allow", "pause: n3", "--", "sh", "-c", script]);
    assert_eq!((run.exit, run.faults().len()), (0, 1), "{}", run.story());
    let output = fs::read_to_string(run.folder.join("command.log")).unwrap();
    assert!(output.contains("`partition` was not confirmed"), "{output}");
}

#[test]
fn shell_commands_get_the_runs_keys_and_end_with_a_killed_controller() {
    let world = Foreign::new(Access::Loopback);
    let directory = tempfile::tempdir().unwrap();
    let scene = world.scene_of(&format!(
        r#"
type: ids
workdir: {}
timeout: 60s
shell:
  generate: |
    : < "/dev/tcp/$HOST/$PORT"
    [[ $KEY = splitbrain-* ]]
    if [ -e hang ]; then sleep 300 & echo "/proc/$!" > pid; wait; fi
    echo "$REQUEST"
phases: [healthy: 2s]"#,
        directory.path().display()
    ));
    let run = scene.run(&[]);
    assert_eq!(run.exit, 0, "{}", run.story());

    fs::write(directory.path().join("hang"), "").unwrap();
    let mut killed = scene.start_with(&scene.results(), &[]);
    let is_running = || {
        let process = fs::read_to_string(directory.path().join("pid")).unwrap_or_default();
        Path::new(process.trim()).join("exe").exists()
    };
    assert!(holds_within(Duration::from_secs(60), is_running), "{}", killed.stderr());
    assert!(killed.stderr().contains("stays in this cluster"), "{}", killed.stderr());
    killed.child.kill().unwrap();
    assert!(holds_within(Duration::from_secs(5), || !is_running()));
}
