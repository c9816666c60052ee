//! What ends a run with exit code 255: the harness or the cluster failed, so there is no verdict.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use splitbrain_targets::driver::{INVALID_TARGET, UNSUPPORTED};

/// A harness error. Each message says what happened, where, and what to look at.
#[derive(Debug, Clone, thiserror::Error)]
pub enum HarnessFault {
    #[error("{} exited unexpectedly ({status}){}\n{last_words}", last_words.node, in_the_background(status))]
    NodeDied { status: String, last_words: LastWords },
    #[error("{} was not ready within {within:?}: {reason}\n{last_words}", last_words.node)]
    NeverReady { within: Duration, reason: String, last_words: LastWords },
    #[error(
        "the recipe's prepare command failed ({status}): {command}\n{}\n{}",
        quoted(said),
        logs.iter().map(LastWords::to_string).collect::<Vec<_>>().join("\n")
    )]
    PrepareFailed { command: String, status: String, said: String, logs: Vec<LastWords> },
    #[error("the driver panicked at {node} during {operation}: {message}")]
    DriverPanic { node: String, operation: String, message: String },
    #[error("{}", driver_broken(node, operation, why))]
    DriverBroken { node: String, operation: String, why: String },
    #[error("{UNWRITTEN_HISTORY}: {0}\nFree some disk space and run again")]
    History(String),
    #[error("{0}")]
    Sandbox(String),
}

fn driver_broken(node: &str, operation: &str, why: &str) -> String {
    match why.strip_prefix(UNSUPPORTED) {
        Some(response) => format!(
            "the {operation} at {node} is not supported by the store: {response}\nhelp: use a workload \
             without it. Built-in ones adapt to the target's `operations`, such as `[read, write]`. \
             `splitbrain driver-test TARGET` shows what is supported"
        ),
        None if why.starts_with(INVALID_TARGET) => format!("{node}: {why}"),
        None => format!(
            "the external driver at {node} failed during {operation}: {why}\nThe run has no result. \
             Check the driver with `splitbrain driver-test TARGET`"
        ),
    }
}

/// The start of the message of [`HarnessFault::History`], which `run.json` keeps only as text.
pub const UNWRITTEN_HISTORY: &str = "the history could not be written";

impl HarnessFault {
    /// A file of the run could not be written.
    pub fn unwritten(error: std::io::Error) -> HarnessFault {
        HarnessFault::History(error.to_string())
    }

    /// The log of the node that it is about, if it is about one.
    pub fn log(&self) -> Option<PathBuf> {
        match self {
            HarnessFault::NodeDied { last_words, .. }
            | HarnessFault::NeverReady { last_words, .. } => Some(last_words.log.clone()),
            _ => None,
        }
    }
}

/// What to look at where a command ended as if all were well.
fn in_the_background(status: &str) -> &'static str {
    match status {
        "exit code 0" => {
            "\nThe start command succeeded. The server has to stay in the foreground: do not use `&` \
             or an option like `--daemonize`"
        }
        _ => "",
    }
}

/// The last that a node wrote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastWords {
    pub node: String,
    pub log: PathBuf,
    pub tail: String,
}

impl fmt::Display for LastWords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "log of {}: {}\n{}", self.node, self.log.display(), quoted(&self.tail))
    }
}

/// Lines that somebody else wrote, set apart.
fn quoted(tail: &str) -> String {
    if tail.is_empty() {
        return "  (empty)".into();
    }
    tail.lines().map(|line| format!("  | {line}")).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_may_be_in_the_background_is_told_to_stay() {
        let died = |status: &str| {
            let last_words =
                LastWords { node: "n1".into(), log: "log".into(), tail: String::new() };
            HarnessFault::NodeDied { status: status.into(), last_words }.to_string()
        };
        assert!(died("exit code 0").contains("has to stay in the foreground"));
        assert_eq!(
            died("exit code 1"),
            "n1 exited unexpectedly (exit code 1)\nlog of n1: log\n  (empty)"
        );
    }
}
