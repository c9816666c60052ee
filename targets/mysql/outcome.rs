//! What an error says about whether the statement took effect: the one place where it is decided.

use mysql_async::{Error, ServerError};

use crate::driver::{CONFLICT, NOT_LEADER, Reply};

/// Errors that guarantee that nothing was changed. Any other may occur while a statement commits
/// (interrupted, shut down, error during COMMIT).
const REFUSALS: [u16; 11] = [
    RECORD_CHANGED,
    1044, // access to the database denied
    1045, // access denied
    1047, // Galera: the node is not in the primary component
    1064, // syntax error
    1142, // access to the table denied
    NO_SUCH_TABLE,
    1205, // lock wait timeout: the statement is rolled back
    DEADLOCK,
    READ_ONLY,
    1406, // value too long
];
const NO_SUCH_DATABASE: u16 = 1049;
const NO_SUCH_TABLE: u16 = 1146;
const READ_ONLY: u16 = 1290;
/// A deadlock, or a failed certification in Galera.
const DEADLOCK: u16 = 1213;
/// A write conflict under `innodb_snapshot_isolation`, which is on by default since MariaDB 11.6.2.
const RECORD_CHANGED: u16 = 1020;

/// Whether the table or its database does not exist.
pub fn is_missing(error: &Error) -> bool {
    matches!(error, Error::Server(server) if [NO_SUCH_TABLE, NO_SUCH_DATABASE].contains(&server.code))
}

/// Whether a server refused because it accepts no writes.
pub fn is_read_only(error: &ServerError) -> bool {
    error.code == READ_ONLY
}

/// Whether a statement was rolled back in favour of another.
pub fn is_conflict(error: &Error) -> bool {
    matches!(error, Error::Server(server) if [DEADLOCK, RECORD_CHANGED].contains(&server.code))
}

/// A read changed nothing, whatever became of it.
pub fn of_a_read(error: &Error) -> Reply {
    Reply::Fail(text(error))
}

/// `Fail` if the server promises that nothing was changed, else `Info`.
pub fn of_a_write(error: &Error) -> Reply {
    match error {
        Error::Server(server) if REFUSALS.contains(&server.code) => Reply::Fail(text(error)),
        _ => Reply::Info(text(error)),
    }
}

pub fn text(error: &Error) -> String {
    match error {
        Error::Server(server) => {
            let kind = match server.code {
                DEADLOCK | RECORD_CHANGED => CONFLICT,
                READ_ONLY => NOT_LEADER,
                _ => "",
            };
            format!("{kind}error {}: {}", server.code, server.message)
        }
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(code: u16) -> Error {
        Error::Server(ServerError { code, message: String::new(), state: String::new() })
    }

    #[test]
    fn a_refusal_is_definite() {
        for code in [1047, 1205, 1213, 1290] {
            assert!(matches!(of_a_write(&server(code)), Reply::Fail(_)), "{code}");
        }
    }

    #[test]
    fn deadlocks_and_changed_records_are_conflicts() {
        for code in [1020, 1213] {
            assert!(is_conflict(&server(code)), "{code}");
            let reply = of_a_write(&server(code));
            assert!(matches!(reply, Reply::Fail(why) if why.starts_with(CONFLICT)), "{code}");
        }
        assert!(!is_conflict(&server(1205)));
    }

    #[test]
    fn what_may_come_during_a_commit_leaves_a_write_open() {
        // Unknown, shutting down, error during COMMIT, interrupted, connection killed.
        for code in [1105, 1053, 1180, 1317, 1927] {
            assert!(matches!(of_a_write(&server(code)), Reply::Info(_)), "{code}");
        }
    }

    #[test]
    fn a_broken_connection_leaves_a_write_open() {
        let broken = Error::from(std::io::Error::from(std::io::ErrorKind::ConnectionReset));
        assert!(matches!(of_a_write(&broken), Reply::Info(_)));
        assert!(matches!(of_a_read(&broken), Reply::Fail(_)));
    }
}
