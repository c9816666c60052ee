//! `splitbrain check --model-program COMMAND`: linearizability against the user's own model.

mod process;

use std::process::Command;
use std::str::FromStr;
use std::time::{Duration, Instant};

use splitbrain_checkers::checker::{Checker, Options, Scope};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::history::History;
use splitbrain_checkers::keys;
use splitbrain_checkers::program::{self, Header};

use super::Refusal;
use crate::analysis::check::within;
use crate::support::text::plain;
use process::Process;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Names the model in the output. A function pointer cannot hold the process, so running this checker
/// decides nothing; [`ModelProgram::check`] does.
pub(super) static LABEL: Checker = Checker {
    name: "model program",
    check: "linearizable",
    about: "the model of --model-program",
    functions: &[],
    scope: Scope::Whole(|_, _| keys::finding(LABEL.check, [])),
};

/// A command line, split as a shell would but without expansion.
#[derive(Debug, Clone)]
pub(crate) struct ModelProgram {
    line: String,
    words: Vec<String>,
}

impl FromStr for ModelProgram {
    type Err = &'static str;

    fn from_str(line: &str) -> Result<Self, Self::Err> {
        let words = shlex::split(line).filter(|words| !words.is_empty());
        let words =
            words.ok_or("expected a command with balanced quotes, such as 'python3 model.py'")?;
        Ok(ModelProgram { line: line.to_owned(), words })
    }
}

impl ModelProgram {
    /// Starts the program, and checks the history for up to `time`.
    pub(super) fn check(
        &self,
        history: &History,
        options: &Options<'_>,
        time: Duration,
    ) -> Result<Finding, Refusal> {
        self.run(history, options, time).map_err(|why| {
            Refusal::Model(plain(&format!("the model program `{}` failed: {why}", self.line)))
        })
    }

    fn run(
        &self,
        history: &History,
        options: &Options<'_>,
        time: Duration,
    ) -> Result<Finding, String> {
        let mut command = Command::new(&self.words[0]);
        command.args(&self.words[1..]);
        let mut process = Process::start(command, RESPONSE_TIMEOUT).map_err(|error| {
            format!("{error}; pass an executable such as ./model, or 'python3 model.py'")
        })?;
        let header = process.exchange(b"").map_err(|error| {
            format!("{error}. It must begin by printing {{\"initial\": STATE}}")
        })?;
        let header = Header::parse(&header)?;
        let finding = within(time, options.limits, |limits| {
            process.deadline = Instant::now().checked_add(time);
            let mut transport = |line: &str| {
                process.exchange(format!("{line}\n").as_bytes()).map_err(|error| error.to_string())
            };
            program::check(history, &header, &mut transport, &Options { limits, ..options.clone() })
        })?;
        // After the deadline, a response may still be on its way.
        if process.deadline.is_none_or(|deadline| Instant::now() < deadline) {
            process.finish().map_err(|error| error.to_string())?;
        }
        Ok(finding)
    }
}
