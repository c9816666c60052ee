//! What an error says about whether a document was changed: the one place where it is decided.

use mongodb::error::{
    Error, ErrorKind, SYSTEM_OVERLOADED_ERROR, TRANSIENT_TRANSACTION_ERROR, WriteFailure,
};

use crate::driver::{CONFLICT, NOT_LEADER, Reply};

const UNAUTHORIZED: i32 = 13;
const WRITE_CONFLICT: i32 = 112;
const DUPLICATE_KEY: i32 = 11000;
const NOT_WRITABLE_PRIMARY: i32 = 10107;
const NOT_PRIMARY_NO_SECONDARY_OK: i32 = 13435;

/// Codes with which a server promises that nothing was changed. Others may come when the change is
/// made already: a server that steps down or shuts down interrupts whoever waits for a majority.
const REFUSALS: [i32; 8] = [
    2, // BadValue
    UNAUTHORIZED,
    59, // CommandNotFound
    WRITE_CONFLICT,
    NOT_WRITABLE_PRIMARY,
    DUPLICATE_KEY,
    NOT_PRIMARY_NO_SECONDARY_OK,
    13436, // NotPrimaryOrSecondary
];

/// The code of a rejected command or write. A write concern error has none: the write was applied.
fn code(error: &Error) -> Option<i32> {
    match &*error.kind {
        ErrorKind::Command(refusal) => Some(refusal.code),
        ErrorKind::Write(WriteFailure::WriteError(refusal)) => Some(refusal.code),
        _ => None,
    }
}

pub fn is_unauthorized(error: &Error) -> bool {
    code(error) == Some(UNAUTHORIZED)
}

/// A read changed nothing, whatever became of it.
pub fn of_a_read(error: &Error) -> Reply {
    let kind = match code(error) {
        Some(WRITE_CONFLICT | DUPLICATE_KEY) => CONFLICT,
        Some(NOT_WRITABLE_PRIMARY | NOT_PRIMARY_NO_SECONDARY_OK) => NOT_LEADER,
        _ => "",
    };
    Reply::Fail(format!("{kind}{}", error.kind))
}

/// For a write that the library sends only once: `Fail` if nothing was sent or the server guarantees that
/// nothing was changed, else `Info`.
pub fn of_a_write(error: &Error) -> Reply {
    let definite = match &*error.kind {
        // No server was chosen yet. (`ConnectionPoolCleared` guarantees nothing: a missed heartbeat also
        // ends requests that are in flight.)
        ErrorKind::ServerSelection { .. } => true,
        // The library puts this label on errors of a connection that was not established yet.
        ErrorKind::Io(_) => error.contains_label(SYSTEM_OVERLOADED_ERROR),
        _ => code(error).is_some_and(|code| REFUSALS.contains(&code)),
    };
    if definite { of_a_read(error) } else { Reply::Info(error.kind.to_string()) }
}

/// For a transaction that will never commit. Only a write conflict counts as a response: the library also
/// labels network and server selection errors as transient.
pub fn of_an_abort(error: &Error) -> Reply {
    if code(error) == Some(WRITE_CONFLICT) { Reply::Mismatch } else { of_a_read(error) }
}

/// The library retries a commit regardless of `retryWrites` and may return the error of the second attempt,
/// so no code is definite. Only the server's transient label says that the transaction was aborted.
pub fn of_a_commit(error: &Error) -> Reply {
    match error.contains_label(TRANSIENT_TRANSACTION_ERROR) {
        true => of_an_abort(error),
        false => Reply::Info(error.kind.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use std::io;
    use std::sync::Arc;

    use serde_json::{from_value, json};

    use super::*;

    fn command(code: i32) -> Error {
        ErrorKind::Command(from_value(json!({ "code": code })).unwrap()).into()
    }

    fn statement(code: i32) -> Error {
        let error = from_value(json!({ "code": code })).unwrap();
        ErrorKind::Write(WriteFailure::WriteError(error)).into()
    }

    fn concern(code: i32) -> Error {
        let error = from_value(json!({ "code": code })).unwrap();
        ErrorKind::Write(WriteFailure::WriteConcernError(error)).into()
    }

    #[test]
    fn a_refusal_is_definite() {
        for error in [command(10107), statement(10107), command(112), statement(11000)] {
            assert!(matches!(of_a_write(&error), Reply::Fail(_)), "{error}");
        }
    }

    #[test]
    fn what_may_come_after_the_change_leaves_a_write_open() {
        // Shutting down, the time is up, stepping down, interrupted by an election.
        for code in [91, 50, 189, 11602] {
            assert!(matches!(of_a_write(&command(code)), Reply::Info(_)), "{code}");
        }
        // Too few members have it; that this one leads no longer changes nothing about it.
        for code in [64, 10107] {
            assert!(matches!(of_a_write(&concern(code)), Reply::Info(_)), "{code}");
        }
    }

    fn transient(code: i32) -> Error {
        let labels = [TRANSIENT_TRANSACTION_ERROR];
        let error = from_value(json!({ "code": code, "errorLabels": labels })).unwrap();
        let error: Error = ErrorKind::Write(WriteFailure::WriteConcernError(error)).into();
        assert!(error.contains_label(TRANSIENT_TRANSACTION_ERROR));
        error
    }

    #[test]
    fn a_commit_is_indeterminate_unless_the_server_reports_an_abort() {
        for error in [command(10107), command(13436), command(112), concern(64)] {
            assert!(matches!(of_a_commit(&error), Reply::Info(_)), "{error}");
        }
        assert!(matches!(of_a_commit(&transient(251)), Reply::Fail(_)));
    }

    #[test]
    fn only_a_write_conflict_is_a_mismatch() {
        assert_eq!(of_an_abort(&command(112)), Reply::Mismatch);
        for error in [transient(251), command(10107), command(11602)] {
            assert!(matches!(of_an_abort(&error), Reply::Fail(_)), "{error}");
        }
    }

    #[test]
    fn a_broken_connection_leaves_a_write_open() {
        let broken: Error = ErrorKind::Io(Arc::new(io::ErrorKind::ConnectionReset.into())).into();
        assert!(matches!(of_a_write(&broken), Reply::Info(_)));
        assert!(matches!(of_a_read(&broken), Reply::Fail(_)));
    }
}
