//! Commands whose output has no reader, or cannot be written.

use std::fs::File;
use std::process::{Command, Stdio};

use crate::scene::Scene;
use crate::support::{newest, splitbrain};

/// The exit code with both standard output and standard error closed at the other end.
fn exit_without_a_reader(command: &mut Command) -> Option<i32> {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    command.stdin(Stdio::null()).stdout(writer.try_clone().unwrap()).stderr(writer);
    command.status().unwrap().code()
}

#[test]
fn a_command_keeps_its_exit_code_without_a_reader() {
    for (arguments, exit) in [
        ("doctor", 0),
        ("doctor --json", 0),
        ("--help", 0),
        ("list targets", 0),
        ("schema target", 0),
        ("plan register --target reference", 0),
        ("targets install etcd --dry-run", 0),
        ("plan register --target no-such-target", 254),
        ("--no-such-flag", 254),
    ] {
        let found = exit_without_a_reader(splitbrain().args(arguments.split(' ')));
        assert_eq!(found, Some(exit), "{arguments}");
    }
}

#[test]
fn a_failing_run_without_a_reader_is_reported_and_leaves_nothing() {
    let scene = Scene::new();
    let mut run = splitbrain();
    run.args(["run", &scene.workload(&["healthy: 2s", "settle: 1s"]), "-v", "-t", "reference"]);
    run.args(["--set", "mode=single", "--set", "bug=stale-cache", "--results"]);
    run.arg(scene.results()).env("SPLITBRAIN_TEST", scene.path());
    assert_eq!(exit_without_a_reader(&mut run), Some(1));
    scene.assert_nothing_is_left();
    let directory = newest(&scene.results());
    assert!(directory.join("report.html").is_file());
    assert_eq!(exit_without_a_reader(splitbrain().arg("report").arg(&directory)), Some(1));
    let mut check = splitbrain();
    check.arg("check").arg(directory.join("history.jsonl")).args(["--model", "cas-register"]);
    assert_eq!(exit_without_a_reader(&mut check), Some(1));
}

#[test]
fn output_to_a_full_disk_is_an_error() {
    for arguments in ["schema target", "--help"] {
        let full = File::create("/dev/full").unwrap();
        let output = splitbrain().args(arguments.split(' ')).stdout(full).output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(255), "{arguments}: {error}");
        assert!(error.contains("cannot write to standard output"), "{error}");
    }
}
