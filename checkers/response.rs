//! The class of a response. It follows from the outcome and the tag that an error begins with, never from the
//! rest of the text. [`ServiceRule`](crate::availability::ServiceRule) says which responses are service.

use serde::{Deserialize, Serialize};

use crate::availability::Class;
use crate::history::{Function, MISMATCH, NOT_HELD, Outcome, PRESUMED_MISMATCH};
use crate::invariants::SQL_ERROR;

/// How a node responded to an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Response {
    Success,
    /// A write succeeded without being sent, because a read showed that it would change nothing.
    FromRead,
    /// A precondition failed, as for a held lock.
    Mismatch,
    /// A write was rolled back in favour of a concurrent one.
    Conflict,
    /// The node has no replica of the key.
    NotHeld,
    /// The object's register is missing, or the workload's own SQL raised an error.
    DataError,
    /// The node says that it is a follower.
    NotLeader,
    /// Another error that names a role, such as the leader's.
    Replication,
    Timeout,
    /// The request did not reach a working server.
    Unavailable,
    /// Any other error, or no completion.
    Error,
}

/// The error of an update whose object was created before the run but is not in its register: the
/// replica is behind, or the data is lost.
pub const MISSING: &str = "the key does not exist at this node";

/// The `error` of an ok operation that is [`Response::FromRead`].
pub const FROM_READ: &str = "answered from a read";

/// Prefix of the error of a replica read that a follower refused, in a store that is known to read only at its
/// leader. The node then has no part in whether the key converged.
pub const LEADER_ONLY: &str = "not leader: only the leader serves reads: ";

const TAGS: [(&str, Response); 7] = [
    (LEADER_ONLY, Response::NotLeader),
    ("conflict: ", Response::Conflict),
    ("not leader: ", Response::NotLeader),
    ("replication: ", Response::Replication),
    ("timed out", Response::Timeout),
    ("unavailable: ", Response::Unavailable),
    (SQL_ERROR, Response::DataError),
];

impl Response {
    /// Classifies a completion. A refusal must be definite, and only a write can lose a conflict.
    pub fn of(f: &Function, outcome: Outcome, error: Option<&str>) -> Response {
        match (outcome, error.map_or(Response::Error, Response::from_tag)) {
            (Outcome::Ok, Response::FromRead) => Response::FromRead,
            (Outcome::Ok, _) => Response::Success,
            (Outcome::Info, tag) if tag.is_refusal() => Response::Error,
            (_, Response::Conflict) if Class::of(f) != Some(Class::Write) => Response::Error,
            (_, tag) => tag,
        }
    }

    /// The class that an error's tag stands for.
    pub fn from_tag(error: &str) -> Response {
        Response::tag(error).map_or(Response::Error, |(_, response)| response)
    }

    /// The tag that an error begins with, and its class. Some tags are the whole error.
    pub fn tag(error: &str) -> Option<(&str, Response)> {
        match error {
            MISMATCH | PRESUMED_MISMATCH => Some((error, Response::Mismatch)),
            FROM_READ => Some((error, Response::FromRead)),
            NOT_HELD => Some((error, Response::NotHeld)),
            MISSING => Some((error, Response::DataError)),
            _ => TAGS.into_iter().find(|(tag, _)| error.starts_with(tag)),
        }
    }

    /// Whether it is a mismatch or a conflict.
    pub fn is_refusal(self) -> bool {
        matches!(self, Response::Mismatch | Response::Conflict)
    }

    /// Whether it is an error that no data can explain.
    pub fn is_failure(self) -> bool {
        use Response::{Error, NotLeader, Replication, Timeout, Unavailable};
        matches!(self, NotLeader | Replication | Timeout | Unavailable | Error)
    }

    /// Whether it can be a healthy follower's. `serves_reads`: it is that of a write at a node that serves reads.
    pub fn may_be_from_follower(self, serves_reads: bool) -> bool {
        matches!(self, Response::NotLeader | Response::Replication)
            || self == Response::Error && serves_reads
    }
}
