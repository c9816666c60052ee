//! `exits.json`: the judged exits and their excuses. Only runs without facts are judged from it.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_support::text;

/// The content of the file. A run without such exits or faults has none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exits {
    pub exits: Vec<Exit>,
    pub excuses: Vec<Excuse>,
}

/// A process exited after the cluster was ready, or a node did not come back after a restart.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exit {
    pub node: Name,
    /// The name under `beside`; `None` for the server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub process: Option<String>,
    pub time: Time,
    /// `exit code 2`, `signal SIGABRT`, or what was seen instead of an exit status.
    pub status: String,
    /// The fault from which the node was restarting, if it had not responded since: `kill`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// The time since that restart, if the node has no clients and ran long enough to count as started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uptime: Option<Duration>,
    /// Exit code 0.
    #[serde(default)]
    pub is_clean: bool,
    pub cause: Cause,
    /// The bytes of its log that this process wrote.
    #[serde(default)]
    pub log: Range<u64>,
}

/// What an exit means for the run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// A finding.
    Crash,
    /// `restart: true` or a restart policy covers it.
    Restart,
    /// A correct server may exit on this fault.
    Fault(Reason),
    /// Neither a finding nor compatible with a pass; the text says why.
    Unclear(String),
}

/// A fault on which a correct server may exit or log a panic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reason {
    DiskError,
    Corruption,
    MemoryShortage,
    Removal,
    Command,
    Wipe,
}

/// An interval in which a fault explains the exits and error lines of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Excuse {
    pub node: Name,
    pub reason: Reason,
    pub from: Time,
    /// `None` while the fault lasts, and for damage that is never repaired.
    pub to: Option<Time>,
}

impl Exits {
    pub fn crashes(&self) -> impl Iterator<Item = &Exit> {
        self.exits.iter().filter(|exit| exit.cause == Cause::Crash)
    }

    /// The first exit with which the run cannot pass.
    pub fn first_final(&self) -> Option<&Exit> {
        self.exits.iter().find(|exit| matches!(exit.cause, Cause::Crash | Cause::Unclear(_)))
    }

    /// The faults that excuse this node at this time.
    pub fn reasons(&self, node: &Name, time: Time) -> impl Iterator<Item = Reason> {
        self.excuses.iter().filter(move |it| it.covers(node, time)).map(|it| it.reason)
    }
}

impl Excuse {
    pub fn covers(&self, node: &Name, time: Time) -> bool {
        self.node == *node && self.from <= time && self.to.is_none_or(|to| time <= to)
    }
}

impl Exit {
    /// `n2`, or `agent on n2`.
    pub fn subject(&self) -> String {
        match &self.process {
            Some(process) => format!("{process} on {}", self.node),
            None => self.node.to_string(),
        }
    }

    /// `did not come back after a kill` or `exited 4 s after restarting from a kill`, if either happened.
    pub fn failed_restart(&self) -> Option<String> {
        let fault = match self.after.as_deref()? {
            "stop" | "restart" => "a graceful shutdown".to_string(),
            "power-cut" => "a power cut".to_string(),
            "kill" => "a kill".to_string(),
            "upgrade" => "an upgrade".to_string(),
            other => format!("a {other} fault"),
        };
        Some(match self.uptime {
            Some(uptime) => {
                format!("exited {} after restarting from {fault}", text::duration(uptime))
            }
            None => format!("did not come back after {fault}"),
        })
    }
}

/// `n2 crashed (exit code 2)`, `n1 did not come back after a kill`.
impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (subject, status) = (self.subject(), &self.status);
        match (&self.cause, self.failed_restart()) {
            (Cause::Crash, Some(failed)) if self.uptime.is_some() => {
                write!(f, "{subject} {failed} ({status})")
            }
            (Cause::Crash, Some(failed)) => write!(f, "{subject} {failed}"),
            (Cause::Crash, None) => write!(f, "{subject} crashed ({status})"),
            (Cause::Restart, _) => write!(f, "{subject} exited ({status}) and was restarted"),
            (Cause::Fault(reason), _) => write!(f, "{subject} exited ({status}) after {reason}"),
            // This status quotes the readiness probe, and a terminal shows only the start of a long text.
            (Cause::Unclear(why), Some(failed)) => {
                write!(f, "{subject} {failed}. {why} ({status})")
            }
            (Cause::Unclear(why), None) => write!(f, "{subject} exited ({status}). {why}"),
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Reason::DiskError => "an injected disk error",
            Reason::Corruption => "injected corruption",
            Reason::MemoryShortage => "an injected memory shortage",
            Reason::Removal => "its removal from the cluster",
            Reason::Command => "a `run:` fault",
            Reason::Wipe => "a wipe",
        })
    }
}

impl Exit {
    /// A crash of the node's server, without log lines.
    pub fn crash(node: Name, time: Time, status: &str) -> Exit {
        let status = status.to_string();
        Exit {
            node,
            process: None,
            time,
            status,
            after: None,
            uptime: None,
            is_clean: false,
            cause: Cause::Crash,
            log: 0..0,
        }
    }
}

#[cfg(test)]
mod tests {}
