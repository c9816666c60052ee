//! A `splitbrain` process and its results, for the tests of sandboxes and of existing clusters. Each test program
//! adds the methods that only it needs.

use std::fs;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Output};
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::Value;

/// A running `splitbrain`. It is killed if the test ends first.
pub struct Started {
    pub child: Child,
    /// The directory with the file `stderr`.
    pub folder: PathBuf,
    pub results: PathBuf,
    /// How long [`end`](Self::end) waits.
    pub patience: Duration,
}

impl Started {
    /// The directory of the newest run.
    pub fn run(&self) -> PathBuf {
        newest(&self.results)
    }

    pub fn stderr(&self) -> String {
        text(&self.folder.join("stderr"))
    }

    /// The exit code if it has exited, or 128 plus the signal that killed it.
    pub fn ended(&mut self) -> Option<i32> {
        let status = self.child.try_wait().unwrap()?;
        Some(status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)))
    }

    /// Waits for the exit code.
    #[track_caller]
    pub fn end(&mut self) -> i32 {
        let deadline = Instant::now() + self.patience;
        loop {
            if let Some(exit) = self.ended() {
                return exit;
            }
            assert!(Instant::now() < deadline, "splitbrain does not exit: {}", self.stderr());
            sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for Started {
    fn drop(&mut self) {
        // An error means that it has exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A finished `splitbrain run --json`.
pub struct Run {
    pub exit: i32,
    /// The printed JSON, or null.
    pub verdict: Value,
    pub folder: PathBuf,
    pub stdout: String,
    pub stderr: String,
}

impl Run {
    pub fn of(output: &Output, results: &Path) -> Run {
        Run {
            exit: output.status.code().unwrap_or(-1),
            verdict: serde_json::from_slice(&output.stdout).unwrap_or(Value::Null),
            folder: newest(results),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }

    /// `CP`, `AP`, ...
    pub fn kind(&self) -> &str {
        self.verdict["kind"].as_str().unwrap_or("none")
    }

    /// `valid`, `invalid`, `unknown` or `missing`.
    pub fn finding(&self, check: &str) -> String {
        self.of_check(check)["result"].as_str().unwrap_or("missing").to_string()
    }

    pub fn of_check(&self, check: &str) -> Value {
        let findings = self.findings();
        let mut all = findings.as_array().into_iter().flatten();
        all.find(|finding| finding["check"] == check).cloned().unwrap_or(Value::Null)
    }

    pub fn findings(&self) -> Value {
        self.json("findings.json")
    }

    pub fn partitions(&self) -> Vec<Value> {
        self.lines("partitions.jsonl")
    }

    pub fn every_cut_is_proven(&self) -> bool {
        self.partitions().iter().all(|it| it["proof"]["proof"] == "confirmed")
    }

    /// Null if the run lacks the file.
    pub fn json(&self, file: &str) -> Value {
        serde_json::from_str(&text(&self.folder.join(file))).unwrap_or(Value::Null)
    }

    pub fn lines(&self, file: &str) -> Vec<Value> {
        text(&self.folder.join(file)).lines().map(|it| serde_json::from_str(it).unwrap()).collect()
    }

    /// The details for a failed assertion.
    pub fn story(&self) -> String {
        let Run { exit, stdout, stderr, .. } = self;
        let (findings, partitions) = (self.findings(), text(&self.folder.join("partitions.jsonl")));
        format!(
            "exit {exit}\nstdout:\n{stdout}findings {findings:#}\npartitions:\n{partitions}\
             stderr:\n{stderr}"
        )
    }
}

/// The directory of the newest run under `results`, or `results` itself if there is none.
pub fn newest(results: &Path) -> PathBuf {
    let directories = |path: &Path| -> Vec<PathBuf> {
        let entries = fs::read_dir(path).into_iter().flatten().flatten();
        entries.map(|it| it.path()).filter(|it| it.is_dir() && !it.is_symlink()).collect()
    };
    let runs = directories(results).into_iter().flat_map(|it| directories(&it));
    let newest = runs.max_by_key(|it| (it.metadata().and_then(|it| it.created()).ok(), it.clone()));
    newest.unwrap_or_else(|| results.to_path_buf())
}

/// The text of a file. Empty if it is missing.
pub fn text(path: &Path) -> String {
    String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
}
