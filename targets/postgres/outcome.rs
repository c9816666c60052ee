//! What an error says about whether a statement took effect: the one place where it is decided.

use tokio_postgres::Error;
use tokio_postgres::error::{Severity, SqlState};

use crate::driver::{CONFLICT, NOT_LEADER, Reply};

/// Why a statement gave no result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trouble {
    /// Surely without effect: never sent, or rolled back.
    Refused(String),
    /// Rejected because the table does not exist.
    NoTable(String),
    /// Rejected by a standby.
    ReadOnly(String),
    /// Rolled back in favour of another transaction: it may be asked for again.
    Conflict(String),
    /// Sent, and without a definite answer.
    Open(String),
}

impl Trouble {
    pub fn text(self) -> String {
        match self {
            Trouble::Refused(text) | Trouble::NoTable(text) | Trouble::Open(text) => text,
            Trouble::ReadOnly(text) => format!("{NOT_LEADER}{text}"),
            Trouble::Conflict(text) => format!("{CONFLICT}{text}"),
        }
    }

    /// The outcome of a write or a compare-and-set.
    pub fn of_a_write(self) -> Reply {
        match self {
            Trouble::Open(text) => Reply::Info(text),
            definite => Reply::Fail(definite.text()),
        }
    }
}

/// Sorts an error that came after a statement was sent.
///
/// An `ERROR` means that the transaction was rolled back: once a commit is written, PostgreSQL
/// reports no error any more, only a warning. What ends the connection (`FATAL`, `PANIC`, no
/// answer) leaves it open, and so does a server that says itself that it does not know.
pub fn classify(server: &str, error: &Error) -> Trouble {
    let Some(answer) = error.as_db_error() else {
        return Trouble::Open(format!("{server}: {error}"));
    };
    let code = answer.code();
    let text = format!("{server}: {} ({})", answer.message(), code.code());
    of_an_answer(answer.parsed_severity(), code)(text)
}

/// What an answer means. Not every server that speaks the protocol gives a severity for programs
/// (PGAdapter does not), and then an error promises nothing but what its code says.
fn of_an_answer(severity: Option<Severity>, code: &SqlState) -> fn(String) -> Trouble {
    let conflicts = [SqlState::T_R_SERIALIZATION_FAILURE, SqlState::T_R_DEADLOCK_DETECTED];
    // Proxies and distributed servers report these for statements that may have committed: connection
    // errors (08), cancellation and shutdown (57), I/O errors (58) and internal errors (XX).
    let is_unknown = *code == SqlState::T_R_STATEMENT_COMPLETION_UNKNOWN
        || ["08", "57", "58", "XX"].iter().any(|class| code.code().starts_with(class));
    match severity {
        Some(Severity::Error) | None if conflicts.contains(code) => Trouble::Conflict,
        Some(Severity::Error) | None if *code == SqlState::UNDEFINED_TABLE => Trouble::NoTable,
        Some(Severity::Error) if *code == SqlState::READ_ONLY_SQL_TRANSACTION => Trouble::ReadOnly,
        Some(Severity::Error) if !is_unknown => Trouble::Refused,
        _ => Trouble::Open,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_definite_unless_it_may_come_after_the_commit() {
        let trouble =
            |severity, code| of_an_answer(severity, &SqlState::from_code(code))("".into());
        let error = Some(Severity::Error);
        let (refused, conflict, open) =
            (Trouble::Refused("".into()), Trouble::Conflict("".into()), Trouble::Open("".into()));
        for (severity, code, expected) in [
            (error, "42501", &refused),
            (error, "42P01", &Trouble::NoTable("".into())),
            (error, "25006", &Trouble::ReadOnly("".into())),
            (error, "57P01", &open),
            (error, "58030", &open),
            (error, "XX000", &open),
            (error, "40001", &conflict),
            (error, "40P01", &conflict),
            (error, "40003", &open),
            (error, "57014", &open),
            (error, "08006", &open),
            (Some(Severity::Fatal), "40001", &open),
            (Some(Severity::Fatal), "57P01", &open),
            (None, "40001", &conflict),
            (None, "XX000", &open),
        ] {
            assert_eq!(&trouble(severity, code), expected, "{severity:?} {code}");
        }
    }
}
