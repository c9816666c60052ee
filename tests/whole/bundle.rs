//! `splitbrain bundle` makes a directory that reproduces a failure elsewhere, and reveals nothing of this host.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use crate::ordinary::Ordinary;
use crate::scene::{Scene, text};
use crate::support::{shows, splitbrain};

const WORKLOAD: &str = "
target: store.yaml
set: { mode: single, bug: stale-cache }
control: { set: { bug: none } }
type: register
keys: 1
clients: 4
rate: 30/s
phases: [{ healthy: 2s }]
check: [linearizable]
";

/// Standard output and error.
#[track_caller]
fn run(scene: &Scene, arguments: &str, exit: i32) -> String {
    let output = splitbrain()
        .env("API_TOKEN", "inherited-token")
        .args(arguments.split(' '))
        .current_dir(scene.path())
        .output()
        .unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(exit), "{arguments}: {printed}");
    printed
}

/// A failed run of a target that needs a script, which logs its own path and the password.
fn failed_run() -> Scene {
    let scene = Scene::new();
    let script = scene.file("greet.sh", "echo $0 hush-hush $API_TOKEN");
    let target = format!(
        "extends: reference\nuser: me\npassword: hush-hush\nstart: sh {script} || exit; {{inherited}}"
    );
    scene.file("store.yaml", &target);
    scene.file("w.yaml", WORKLOAD);
    run(&scene, "run w.yaml", 1);
    scene
}

/// No file of `bug-report` has a secret or a path of the scene.
#[track_caller]
fn assert_no_leaks(scene: &Scene) {
    let leaks = Command::new("grep")
        .args(["-rlF", "-e", "hush-hush", "-e", "inherited-token", "-e"])
        .args([scene.path(), &scene.path().join("bug-report")])
        .output()
        .unwrap();
    assert_eq!(leaks.status.code(), Some(1), "{leaks:?}");
}

#[test]
#[ignore = "long: make test-all"]
fn another_user_reproduces_the_failure_without_the_original_files() {
    let scene = failed_run();
    let printed = run(&scene, "bundle --runs 1 --quiet", 0);
    assert!(
        printed.contains("bug-report/store/greet.sh") && !printed.contains("data/"),
        "{printed}"
    );
    let bundle = scene.path().join("bug-report");
    let issue = text(&bundle.join("ISSUE.md"));
    assert!(issue.contains("reproduced in 1 of 1 run. The control passed in 1 of 1"), "{issue}");
    assert!(issue.contains("✗ linearizable"), "`--quiet` shortened the summary: {issue}");
    assert!(issue.contains("built-in/reference.yaml"), "{issue}");
    assert!(text(&bundle.join("built-in/reference.yaml")).contains("\nstart:"));
    assert_no_leaks(&scene);

    assert!(run(&scene, "bundle", 254).contains("bug-report exists"));
    assert!(run(&scene, "bundle -o b --control bug=nome", 254).contains("invalid `--control`"));
    scene.file("greet.sh", &format!("cat {}/w.yaml", scene.path().display()));
    assert!(run(&scene, "bundle -o b", 254).contains("greet.sh names /"));

    for name in ["greet.sh", "store.yaml", "w.yaml"] {
        fs::remove_file(scene.path().join(name)).unwrap();
    }
    fail_elsewhere(&scene);
}

/// The replicas and the readiness probe log in with the password in the target, and the clients with that
/// of a private file.
const REDIS: &str = r#"
extends: redis-replication
password: { file: password.txt }
files:
  redis.conf: "{inherited}\nrequirepass hush-hush\nmasterauth hush-hush\n"
ready:
  command: >
    redis-cli -h {ip} -a hush-hush info replication |
    grep -Eq "slave1:.*state=online|master_link_status:up" && echo replicated
  contains: replicated
  within: 60s
"#;

const STALE_READS: &str = "
target: store.yaml
set: { read: replica }
type: register
operations: { read: 4, write: 1 }
keys: 1
clients: 2
rate: 20/s
timeout: 500ms
phases: [{ healthy: 1s }, { partition: { isolate: n3 }, for: 3s }, { healthy: 1s }]
check: [linearizable]
";

#[test]
#[ignore = "long: make test-all"]
fn redis_with_a_password_runs_from_its_redacted_bundle() {
    let scene = Scene::new();
    let target = scene.file("store.yaml", REDIS);
    let password = scene.file("password.txt", "hush-hush\n");
    fs::set_permissions(&password, Permissions::from_mode(0o600)).unwrap();
    scene.file("w.yaml", STALE_READS);
    run(&scene, "run w.yaml", 1);

    let printed = run(&scene, "bundle --runs 1", 0);
    let row = "store/password.txt (only its owner may read it), with the password `redacted`";
    assert!(printed.contains(row) && printed.contains("reproduced in 1 of 1"), "{printed}");
    assert_no_leaks(&scene);

    for path in [target, password] {
        fs::remove_file(path).unwrap();
    }
    scene.file("bug-report/store/password.txt", "redacted");
    assert!(fail_elsewhere(&scene).contains("linearizable"));
}

#[test]
fn a_private_file_needs_include_and_doubtful_values_are_replaced() {
    let scene = Scene::new();
    let login =
        scene.file("login.json", "{ \"token\": \"hush-hush\",\n\"sort_key\": \"customer\" }");
    fs::set_permissions(login, Permissions::from_mode(0o600)).unwrap();
    let target = "extends: reference\nuser: me\npassword: password\n\
        start: cut -d'\"' -f4 {target-dir}/login.json || exit; {inherited}";
    scene.file("store.yaml", target);
    scene.file("w.yaml", &WORKLOAD.replace("control:", "#"));
    run(&scene, "run w.yaml", 1);

    let printed = run(&scene, "bundle -o a --runs 1", 0);
    assert!(printed.contains("store/login.json (only its owner may read it)"), "{printed}");
    assert!(!scene.path().join("a/store/login.json").exists());
    assert!(text(&scene.path().join("a/nodes/n1/log")).contains("redacted\n"));

    let printed = run(&scene, "bundle -o b --runs 0 --include login.json", 0);
    assert!(printed.contains("b/store/login.json:2  a value with the name of"), "{printed}");
    let copy = scene.path().join("b/store/login.json");
    assert!(text(&copy).ends_with("\"redacted\",\n\"sort_key\": \"redacted\" }"));
    assert_eq!(fs::metadata(copy).unwrap().permissions().mode() & 0o777, 0o600);
}

#[test]
#[ignore = "long: make test-all"]
fn a_failing_control_a_broken_bundle_and_a_passed_run_are_reported() {
    let scene = failed_run();
    assert!(
        run(&scene, "bundle --runs 1 --control mode=single", 2)
            .contains("control passed in 0 of 1")
    );
    scene.file(".hidden", "");
    scene.file("greet.sh", "cat $(dirname $0)/.hidden");
    assert!(run(&scene, "bundle -o b --runs 1", 255).contains("--include"));
    run(&scene, "bundle -o b --runs 1 --include .hidden", 0);
    run(&scene, "run w.yaml --control", 0);
    assert!(run(&scene, "bundle -o c", 254).contains("did not fail"));
}

/// Runs the command of the issue text as another user, in a copy of the bundle. Returns its output.
#[track_caller]
fn fail_elsewhere(scene: &Scene) -> String {
    // Its sender has to share it.
    let bundle = scene.path().join("bug-report");
    assert_eq!(fs::metadata(&bundle).unwrap().permissions().mode() & 0o777, 0o700);
    fs::set_permissions(bundle, Permissions::from_mode(0o755)).unwrap();
    let issue = text(&scene.path().join("bug-report/ISSUE.md"));
    let command = issue.lines().find(|line| line.starts_with("splitbrain run")).expect(&issue);
    let user = Ordinary::in_scene(scene);
    let output =
        user.shell(&format!("cp -r ../bug-report copy; cd copy; {command}")).output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(shows(&output.stdout, "FAIL"), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "long: make test-all"]
fn a_command_that_lacks_a_file_does_not_reproduce_its_failure() {
    let scene = Scene::new();
    for directory in ["cases", "helpers"] {
        fs::create_dir(scene.path().join(directory)).unwrap();
    }
    scene.file("cases/one", "");
    scene.file("helpers/__init__.py", "");
    // A bundle does not follow a dynamic import.
    scene.file(
        "check.py",
        "import os, sys\n__import__('helpers')\nassert not os.listdir(sys.argv[1])",
    );
    scene.file("w.yaml", "target: reference\nphases: [{ healthy: 1s }]");
    let run = |line: &str, exit| run(&scene, &format!("{line} -- python3 check.py cases"), exit);
    run("run w.yaml", 1);
    let printed = run("bundle -o b --runs 1", 2);
    for part in ["ModuleNotFoundError", "directory   cases", "program     python3"] {
        assert!(printed.contains(part), "{part}: {printed}");
    }
    assert!(!run("bundle --runs 1 --include helpers --include cases", 0).contains("directory   "));
    fs::remove_file(scene.path().join("check.py")).unwrap();
    assert!(fail_elsewhere(&scene).contains("AssertionError"));
}

#[test]
#[ignore = "long: make test-all"]
fn a_node_program_is_bundled() {
    let scene = Scene::new();
    let program = scene.file("node.py", include_str!("maelstrom/node.py"));
    let mut command = splitbrain();
    command.args(["run", "echo", "--time", "5s", "--node", "python3 node.py echo-broken"]);
    assert_eq!(command.current_dir(scene.path()).output().unwrap().status.code(), Some(1));
    assert!(run(&scene, "bundle --runs 1", 0).contains("bug-report/program/node.py"));
    fs::remove_file(program).unwrap();
    assert!(fail_elsewhere(&scene).contains("hello"));
}
