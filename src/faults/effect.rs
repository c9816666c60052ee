//! What a fault was measured to do: the `effect` object of a line in `faults.jsonl`.
//!
//! - `unverified` has a `reason`, which is a variant of `Unverified` in kebab case, and that variant's
//!   fields.
//! - `dropped` describes a power cut: `files` (`node`, `path`, `bytes`), `more_files`, `directory_changes`
//!   and `undone` (`node`, `change`, `path`, `to`). Each list has at most 100 entries. `bytes` counts from
//!   the first to the last changed byte of each discarded sector. `sync_callers` lists the nodes whose
//!   disk missed a `sync` or `syncfs`, and is absent if their calls were not traced.
//!   A file that was renamed before its sync has `renamed`: the old name `from`, and the time `before` the cut.
//!   A file or a change has `only_on` (`ext4` or `xfs`) if the other file system keeps it, and a file has
//!   `ends_in_zeros` if it kept the length of a lost append.
//! - `failed_calls` has the first writes and syncs that a disk fault failed: `node`, `call` and `path`.
//! - `trigger` is the call that fired a `file` trigger in `when`: `node`, `file`, `call` and `at`.

use std::fmt;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_injectors::disk::{Call, FailedCall, FileCall, Trouble};
use splitbrain_support::text;

use super::dropped::Dropped;
use super::{FaultRecord, FileEvent};

/// The measured effect of a fault. Empty for most faults, and in runs of earlier releases.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Effect {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) unverified: Option<Unverified>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) dropped: Option<Dropped>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) failed_calls: Vec<Failed>,
    /// The call that fired the fault's `when`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trigger: Option<FileEvent>,
}

/// Why a fault that was injected without an error had no observable effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "reason", rename_all = "kebab-case")]
pub enum Unverified {
    NothingWiped,
    NothingTruncated {
        pattern: String,
    },
    CommandFailed {
        option: String,
    },
    NoDiskCall {
        trouble: Trouble,
    },
    NoPacket {
        option: String,
    },
    NoLinkEvidence {
        detail: String,
    },
    NoHttp,
    NoClockChange,
    /// Something else than the run started the server.
    EarlyRestart,
    NoDiskWrite,
    Untraced {
        detail: String,
    },
    SharedVolume {
        volume: String,
        writers: Vec<Name>,
    },
    NoAdminEffect {
        detail: String,
    },
    NoPartition {
        detail: String,
    },
    FinishedJob,
    NoLockHolder,
    NotRejoined {
        nodes: Vec<Name>,
    },
}

/// A write that failed or was short, or a sync that failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failed {
    pub node: Name,
    #[serde(flatten)]
    call: FailedCall,
}

impl Failed {
    pub(super) fn of(nodes: impl Iterator<Item = (Name, Vec<FailedCall>)>) -> Vec<Failed> {
        let of_node = |(node, calls): (Name, Vec<FailedCall>)| {
            calls.into_iter().map(move |call| Failed { node: node.clone(), call })
        };
        nodes.flat_map(of_node).collect()
    }
}

impl fmt::Display for Failed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (node, path) = (&self.node, text::plain(&self.call.path));
        match self.call.call {
            FileCall::Write => write!(f, "a write of {node} to {path} failed or was short"),
            _ => write!(f, "a sync of {path} failed on {node}"),
        }
    }
}

impl Effect {
    pub(super) fn unverified(unverified: Option<Unverified>) -> Effect {
        Effect { unverified, ..Effect::default() }
    }

    /// Of a fault on nothing but setup jobs that had finished.
    pub fn on_finished_jobs() -> Effect {
        Effect::unverified(Some(Unverified::FinishedJob))
    }
}

impl FaultRecord {
    pub fn unverified_effect(&self) -> Option<&Unverified> {
        self.options.effect.as_ref()?.unverified.as_ref()
    }

    /// The call that fired its `file` trigger.
    pub fn crash_point(&self) -> Option<&FileEvent> {
        self.options.effect.as_ref()?.trigger.as_ref()
    }

    /// The first calls that a disk fault failed.
    pub fn failed_calls(&self) -> &[Failed] {
        self.options.effect.as_ref().map_or(&[], |it| &it.failed_calls)
    }

    /// Whether it is a link fault that worked, but whose random option selected no packet.
    pub fn affected_no_packet(&self) -> bool {
        matches!(self.unverified_effect(), Some(Unverified::NoPacket { .. }))
    }

    /// Whether it is a power cut of this node that discarded anything.
    pub fn discarded_data_of(&self, node: &Name) -> bool {
        self.nodes.contains(node)
            && self.options.effect.as_ref().is_some_and(|it| it.dropped.is_some())
    }

    /// Whether it is a power cut of nodes that had written nothing.
    pub fn had_nothing_to_discard(&self) -> bool {
        self.unverified_effect() == Some(&Unverified::NoDiskWrite)
    }
}

impl fmt::Display for Unverified {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unverified::NoLockHolder => f.write_str("none of the paused clients held a lock"),
            Unverified::NotRejoined { nodes } => {
                write!(f, "{} did not rejoin within `ready.within`", text::list(nodes))
            }
            Unverified::NothingWiped => f.write_str(
                "the data directory had no data to wipe",
            ),
            Unverified::NothingTruncated { pattern } => write!(
                f,
                "no file that matches `{}` contained data",
                text::plain(pattern)
            ),
            Unverified::CommandFailed { option } => write!(
                f,
                "`{option}` failed while another fault had the node paused or down"
            ),
            Unverified::NoDiskCall { trouble } => f.write_str(match trouble {
                Trouble::Full => "no write needed more space during the fault, so none failed",
                Trouble::Slow(_) => {
                    "no sync or read reached the disk during the fault, so none was delayed"
                }
                Trouble::Errors(Call::Read) => {
                    "no read reached the disk during the fault, so none failed"
                }
                Trouble::Errors(Call::Write) => "no write was made during the fault, so none failed",
                Trouble::Errors(Call::Fsync) => {
                    "no fsync call was made during the fault, so none failed"
                }
            }),
            Unverified::NoPacket { option } => {
                write!(f, "`{option}` affected no packet")
            }
            Unverified::NoHttp => {
                f.write_str("no HTTP/1 response or request crossed the selected links")
            }
            Unverified::NoAdminEffect { detail } => f.write_str(detail),
            Unverified::NoLinkEvidence { detail } => f.write_str(detail),
            Unverified::FinishedJob => f.write_str(
                "it hit only a setup job that had finished",
            ),
            Unverified::NoPartition { detail } => f.write_str(detail),
            Unverified::EarlyRestart => f.write_str("the server was started again before the fault ended"),
            Unverified::NoClockChange => {
                f.write_str("the clock skew was too small to measure")
            }
            Unverified::SharedVolume { volume, writers } => write!(
                f,
                "the shared volume {volume} of {} kept its unsynced writes",
                text::list(writers)
            ),
            Unverified::Untraced { detail } => {
                write!(f, "it may have missed files outside `{{data}}`: {detail}")
            }
            Unverified::NoDiskWrite => f.write_str(
                "nothing was written to the data directory, so the power cut had nothing to discard",
            ),
        }
    }
}
