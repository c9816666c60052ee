//! Every command that takes a target, with every flag that selects one. No cluster is started.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;

use tempfile::TempDir;

use crate::support::splitbrain;

/// A flag with a value that the planner rejects, a target for it, and a part of the planner's error.
/// That error shows that the command used the flag.
const PROBES: [(&str, &str, &str, &str); 5] = [
    ("--set", "unknown-setting=1", "etcd", "unknown setting `unknown-setting`"),
    ("--attach", "nowhere", "etcd", "`nowhere` is not of the form HOST:PORT"),
    ("--compose", "kv", "etcd", "missing.sock"),
    ("--node", "./missing", "maelstrom", "there is no program"),
    ("--without", "proxy", "etcd", "`--without` requires a Compose file"),
];

/// A command, whether it also takes its target as a positional argument, and the flags that it rejects,
/// each with a part of the advice.
type Row = (&'static str, bool, &'static [(&'static str, &'static str)]);

const COMMANDS: [Row; 11] = [
    ("run register", false, &[]),
    ("plan register", false, &[]),
    ("up", false, &[]),
    ("audit", false, &[]),
    ("driver-test", true, &[]),
    ("hunt", false, &[]),
    ("cost", false, &[("--attach", "`start:` or `--node`"), ("--compose", "`start:` or `--node`")]),
    (
        "doctor",
        false,
        &[("--node", "`splitbrain doctor` without a target"), ("--without", "`--compose`")],
    ),
    (
        "heal",
        false,
        &[("--node", "`splitbrain heal` without a target"), ("--without", "`--compose`")],
    ),
    ("matrix", true, &[("--set", "use `run` or `audit`")]),
    (
        "targets install --dry-run",
        true,
        &[("--set", "Remove the flag"), ("--attach", "`doctor`"), ("--compose", "`doctor`")],
    ),
];

/// An empty working directory, without a container engine.
struct Directory(TempDir);

impl Directory {
    fn new() -> Directory {
        Directory(tempfile::tempdir().unwrap())
    }

    /// The exit code, standard output, and standard error with its line wrapping undone.
    fn run(&self, command: &str, arguments: &[&str]) -> (i32, String, String) {
        let engine = format!("unix://{}/missing.sock", self.0.path().display());
        let mut program = splitbrain();
        program.args(command.split(' ')).args(arguments);
        let output = program.current_dir(&self.0).env("DOCKER_HOST", engine).output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        let words: Vec<&str> = error.split_whitespace().filter(|word| *word != "│").collect();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap(), words.join(" "))
    }

    fn assert_rejects(&self, command: &str, arguments: &[&str], parts: &[&str]) {
        let (exit, _, error) = self.run(command, arguments);
        let context = format!("{command} {arguments:?}: {error}");
        assert_eq!(exit, 254, "{context}");
        assert!(parts.iter().all(|part| error.contains(part)), "expected {parts:?} of {context}");
        assert_eq!(fs::read_dir(&self.0).unwrap().count(), 0, "{context}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn every_command_uses_each_flag_or_says_why_not() {
    let directory = Directory::new();
    for (command, has_positional, rejected) in COMMANDS {
        let (_, help, _) = directory.run(command, &["--help"]);
        for (flag, value, target, planner_error) in PROBES {
            let combined = format!("{target} {flag} {value}");
            let mut spellings = vec![vec!["--target", target, flag, value]];
            spellings.extend(has_positional.then(|| vec![target, flag, value]));
            if flag != "--set" {
                spellings.push(vec!["-t", &combined]);
                spellings.extend(has_positional.then(|| vec![&*combined]));
            }
            spellings.extend((flag == "--node").then(|| vec![flag, value]));
            let advice = rejected.iter().find(|(name, _)| *name == flag).map(|(_, advice)| *advice);
            let rejection = format!("cannot use `{flag}`: ");
            let parts = advice.map_or(vec![planner_error], |advice| vec![&rejection, advice]);
            for arguments in spellings {
                directory.assert_rejects(command, &arguments, &parts);
            }
            let is_hidden =
                command.starts_with("targets install") && ["--node", "--without"].contains(&flag);
            let is_listed = help.contains(&format!(" {flag} <"));
            assert_eq!(is_listed, advice.is_none() && !is_hidden, "{command} {flag}");
        }
    }
}

#[test]
fn the_table_has_every_command_that_takes_a_target() {
    let program = splitbrain::cli::definition();
    let takes_target = |command: &clap::Command| {
        command.get_arguments().any(|it| it.get_id().as_str().starts_with("target"))
    };
    let found = program.get_subcommands();
    let found = found.filter(|it| takes_target(it) || it.get_subcommands().any(takes_target));
    let listed = COMMANDS.iter().filter_map(|(command, ..)| command.split(' ').next());
    assert_eq!(BTreeSet::from_iter(found.map(clap::Command::get_name)), listed.collect());
}

#[test]
fn a_flag_that_fits_no_single_target_is_rejected() {
    let directory = Directory::new();
    let cases: [(&str, &[&str], &str); 8] = [
        ("doctor --set read=serializable", &[], "`--set` needs a target"),
        ("heal --set read=serializable", &[], "`--set` needs a target"),
        ("matrix --attach nowhere", &[], "`--attach` needs a target"),
        ("driver-test --compose kv", &[], "`--compose` needs a target"),
        ("matrix etcd reference --compose kv", &[], "`--compose` applies to one target"),
        ("driver-test etcd --target reference", &[], "cannot be used with"),
        ("plan register --compose kv -t", &["etcd --attach nowhere"], "already has `--attach`"),
        ("hunt --plan -t etcd --attach 127.0.0.1:1", &[], "one schedule at a time"),
    ];
    for (command, arguments, error) in cases {
        directory.assert_rejects(command, arguments, &[error]);
    }
    for command in ["audit", "cost", "driver-test", "targets install"] {
        directory.assert_rejects(command, &[], &["required arguments were not provided"]);
    }
    directory.assert_rejects("hunt", &[], &["no target given for `hunt`"]);
}

#[test]
fn collecting_hunts_says_that_it_ignores_a_target() {
    let note = "ignores the target flags";
    Directory::new().assert_rejects("hunt --collect . -t etcd", &[], &[note, "no hunt results"]);
}

#[test]
fn both_spellings_plan_the_same_hunt_of_a_program() {
    let directory = Directory::new();
    let program = directory.0.path().canonicalize().unwrap().join("node");
    fs::write(&program, "#!/bin/sh\n").unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
    let hunt = "hunt --plan --parts 1 --seed 1";
    let target = format!("maelstrom --node {}", program.display());
    let (exit, commands, error) = directory.run(hunt, &["--node", "./node"]);
    assert_eq!(exit, 0, "{error}");
    assert!(commands.contains(program.to_str().unwrap()), "{commands}");
    assert_eq!(directory.run(hunt, &["-t", &target]), (exit, commands, error));
}
