//! What the whole-program tests share: running the binary, and looking for what it left behind.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;

pub use crate::runs::{Run, newest};
use crate::{processes, shared};

/// The binary under test. It prints all details, which tests search.
pub fn splitbrain() -> Command {
    let mut command = Command::new(shared::binary());
    command.stdin(Stdio::null()).current_dir(env!("CARGO_MANIFEST_DIR")).envs(shared::SEARCHABLE);
    command
}

/// Whether a line of the output begins with this word.
pub fn shows(output: impl AsRef<[u8]>, word: &str) -> bool {
    output.as_ref().split(|it| *it == b'\n').any(|line| line.starts_with(word.as_bytes()))
}

/// Whether the target is missing and `make` installs it only on request. If so, prints the reason.
pub fn is_skipped(target: &str) -> bool {
    ["consul", "dynamodb", "rqlite"].contains(&target) && is_missing(target)
}

/// Whether the target is not installed. If so, reports the test as skipped.
pub fn is_missing(target: &str) -> bool {
    let listed = splitbrain().args(["list", "targets", "--json"]).output().unwrap();
    let listed: Vec<Value> = serde_json::from_slice(&listed.stdout).unwrap();
    let entry = listed.iter().find(|it| it["name"] == target).expect(target);
    let is_missing = entry["kind"] != "ready to run";
    if is_missing {
        shared::tier::skip_optional(&format!(
            "{target} is not installed. Run `make targets TARGETS={target}`"
        ));
    }
    is_missing
}

impl Run {
    /// The sentence of a check's witness; empty if there is none.
    pub fn witness(&self, check: &str) -> String {
        self.of_check(check)["witness"]["sentence"].as_str().unwrap_or("").to_string()
    }

    /// The line that sums up a check; empty if there is none.
    pub fn summary(&self, check: &str) -> String {
        self.of_check(check)["summary"].as_str().unwrap_or("").to_string()
    }

    /// How many violations a check counted.
    pub fn violations(&self, check: &str) -> u64 {
        self.of_check(check)["violations"].as_u64().unwrap_or(0)
    }

    /// The last operation of a check's witness: for a stale read, that read.
    pub fn last_of_witness(&self, check: &str) -> Value {
        let operations = self.of_check(check)["witness"]["operations"].clone();
        operations.as_array().and_then(|all| all.last().cloned()).unwrap_or(Value::Null)
    }

    /// What a node wrote to its log.
    pub fn log_of(&self, node: &str) -> String {
        std::fs::read_to_string(self.folder.join("nodes").join(node).join("log"))
            .unwrap_or_default()
    }

    fn starved_its_driver(&self) -> bool {
        self.stderr.contains("or this host is overloaded")
    }

    /// What verdict.json says.
    pub fn verdict_file(&self) -> Value {
        self.json("verdict.json")
    }
}

/// Runs `splitbrain run WORKLOAD --target TARGET ...` to its end, results under `results`.
pub fn run(results: &Path, workload: &str, target: &str, more: &[&str]) -> Run {
    run_as(results, [&[workload, "--target", target], more].concat())
}

/// Runs `splitbrain run ARGUMENTS` to its end, results under `results`.
pub fn run_as(results: &Path, arguments: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Run {
    let output = splitbrain()
        .arg("run")
        .args(arguments)
        .args(["--json", "--results"])
        .arg(results)
        .output()
        .expect("the binary can be run");
    Run::of(&output, results)
}

/// Runs again if a busy machine left the cluster without a verdict, or starved an external driver.
/// A cut without proof is no reason to try again.
#[track_caller]
pub fn run_until_decided(results: &Path, workload: &str, target: &str, more: &[&str]) -> Run {
    let spoilt = |run: &Run| {
        let undecided = run.kind() == "inconclusive" || run.starved_its_driver();
        (undecided && run.every_cut_is_proven())
            .then(|| run.verdict["sentence"].as_str().unwrap_or("a driver fell behind").to_string())
    };
    shared::decided(|| run(results, workload, target, more), spoilt)
}

/// What a run could leave on the host: its processes (those whose command line or environment
/// names `marker`), network devices, namespaces and rules. Compared before and after.
#[derive(Debug, PartialEq, Eq)]
pub struct Traces {
    pub processes: Vec<String>,
    pub devices: String,
    pub namespaces: Vec<PathBuf>,
    pub rules: String,
}

impl Traces {
    pub fn of(marker: &str) -> Traces {
        Traces {
            processes: processes::marked(marker).iter().map(|&pid| processes::name(pid)).collect(),
            devices: said("ip", &["-o", "link"]),
            namespaces: std::fs::read_dir("/run/netns")
                .map(|entries| entries.flatten().map(|entry| entry.path()).collect())
                .unwrap_or_default(),
            rules: without_counters(&(said("iptables-save", &[]) + &said("ip6tables-save", &[]))),
        }
    }
}

/// Rules without `[packets:bytes]`, which grow by themselves.
fn without_counters(rules: &str) -> String {
    let line = |line: &str| line.split(" [").next().unwrap_or_default().to_string() + "\n";
    rules.lines().map(line).collect()
}

/// Standard output of a program, without the comment lines that carry the time of day.
fn said(program: &str, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).output();
    let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
    let text = text.unwrap_or_default();
    text.lines().filter(|line| !line.starts_with('#')).map(|line| format!("{line}\n")).collect()
}
