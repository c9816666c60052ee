//! What a run records of the user's command: `command.json`, `command.log` and `command-faults.json`.

pub mod assertion;
mod log;

use std::path::PathBuf;
use std::time::Duration;
use std::{fmt, io};

pub use log::{OutputLine, OutputLog, Stream};
use nix::sys::signal::Signal;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Time;

use super::{COMMAND, COMMAND_FAULTS, COMMAND_LOG, RunFolder, SCHEDULE_DONE};

/// The content of `command.json`: the last execution.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandRecord {
    pub started: Time,
    /// `None` while it runs, and after a hard kill.
    pub ended: Option<Ended>,
    /// Under `--after-recovery`, the executions before it. All of them exited with 0.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<Execution>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Execution {
    pub started: Time,
    pub ended: Ended,
}

impl CommandRecord {
    /// The lines of the last execution.
    pub fn own_output<'a>(&self, output: &'a [OutputLine]) -> &'a [OutputLine] {
        // The log rounds times to milliseconds.
        let start = self.started - Duration::from_millis(1);
        &output[output.partition_point(|line| line.time < start)..]
    }
}

/// An entry of `command-faults.json`: a fault that the command injected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandFault {
    /// The argument of `inject`.
    pub fault: String,
    /// With the nodes that it affected.
    pub label: String,
    /// When its injection and its heal were requested.
    pub from: Time,
    pub to: Option<Time>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ended {
    pub time: Time,
    pub status: CommandStatus,
    /// The TCP connections that were attempted from its host. `None` outside the sandbox.
    pub connections: Option<u64>,
    /// Whether it sent a packet of any protocol to a node. `None` if that was not observed.
    #[serde(default)]
    pub reached_node: Option<bool>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CommandStatus {
    Code(i32),
    /// Killed by this signal, which splitbrain did not send.
    Signal(i32),
    TimedOut,
    /// Terminated because the run ended early.
    Stopped,
    /// It could not be started or observed.
    Error(String),
}

/// Continues "the command".
impl fmt::Display for CommandStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CommandStatus::Code(code) => write!(f, "exited with code {code}"),
            CommandStatus::Signal(number) => match Signal::try_from(*number) {
                Ok(signal) => write!(f, "was killed by {signal}"),
                Err(_) => write!(f, "was killed by signal {number}"),
            },
            CommandStatus::TimedOut => f.write_str("exceeded its time limit"),
            CommandStatus::Stopped => f.write_str("was stopped before it finished"),
            CommandStatus::Error(error) => write!(f, "could not be run: {error}"),
        }
    }
}

impl RunFolder {
    pub fn write_command(&self, record: &CommandRecord) -> io::Result<()> {
        self.write_json(COMMAND, record)
    }

    /// `None` if no command was started.
    pub fn command(&self) -> io::Result<Option<CommandRecord>> {
        match self.read_json(COMMAND) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            read => read.map(Some),
        }
    }

    pub fn write_command_faults(&self, faults: &[CommandFault]) -> io::Result<()> {
        self.write_json(COMMAND_FAULTS, &faults)
    }

    pub fn command_faults(&self) -> io::Result<Vec<CommandFault>> {
        match self.read_json(COMMAND_FAULTS) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            read => read,
        }
    }

    pub fn command_log(&self) -> PathBuf {
        self.path.join(COMMAND_LOG)
    }

    /// In time order. Empty if there is no log.
    pub fn command_output(&self) -> io::Result<Vec<OutputLine>> {
        match std::fs::read(self.command_log()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            read => Ok(log::parse(&String::from_utf8_lossy(&read?))),
        }
    }

    /// The file whose existence tells the command that the schedule is over.
    pub fn schedule_done(&self) -> PathBuf {
        self.path.join(SCHEDULE_DONE)
    }
}
