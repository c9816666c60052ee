//! The interface through which `type: sql` runs a workload's own statements on the PostgreSQL and MySQL
//! protocols.

mod datum;

use async_trait::async_trait;
use splitbrain_checkers::history::Value;

pub(crate) use datum::converted;
pub use datum::{Datum, Operator, TypedRows};

/// The SQL syntax of a protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// Placeholders are `$1`, `$2`, ...
    Postgres,
    /// Placeholders are `?`. A schema is a database.
    Mysql,
}

impl Dialect {
    /// The dialect of the built-in driver with this name, if it speaks SQL.
    pub fn of_driver(name: &str) -> Option<Dialect> {
        match name {
            "postgres" => Some(Dialect::Postgres),
            "mysql" => Some(Dialect::Mysql),
            _ => None,
        }
    }
}

/// The server that a transaction goes to, and whether it may write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// At a writable server.
    Write,
    /// Read-only, at the server that the target's `read` setting selects.
    Read,
    /// Read-only, at a writable server.
    ReadPrimary,
}

/// The result of a statement.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rows {
    /// Rows returned, or rows matched if the statement has no result columns.
    pub count: u64,
    pub columns: Vec<String>,
    /// The first rows. NULL is nil. Types other than booleans and integers are text.
    pub first: Vec<Vec<Value>>,
}

/// Why a statement failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErrorKind {
    /// A serialization failure, a deadlock, or a lock that was not granted in time (`NOWAIT`, lock timeout).
    Conflict,
    /// A constraint, a trigger or the range of a column rejected the data.
    Constraint,
    /// The statement is wrong: its syntax, a name, a type or a privilege.
    Invalid,
    /// The statement names a table that does not exist.
    MissingTable,
    /// Any other error from the server, such as a shutdown.
    Server,
    /// There is no connection, or the response did not arrive.
    Connection,
}

/// A failed statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    pub kind: ErrorKind,
    pub message: String,
    /// The byte of the statement that the server points at.
    pub position: Option<usize>,
    /// Whether a `COMMIT` that failed in this way may still take effect.
    pub is_indeterminate: bool,
}

impl Error {
    /// An error that occurred before anything was sent.
    pub fn unsent(message: impl Into<String>) -> Error {
        let (kind, message) = (ErrorKind::Connection, message.into());
        Error { kind, message, position: None, is_indeterminate: false }
    }
}

impl ErrorKind {
    /// Classifies a SQLSTATE. The classes are those of the SQL standard and of appendix A of the PostgreSQL
    /// manual.
    pub fn of_sqlstate(state: &str) -> ErrorKind {
        match (state, state.get(..2).unwrap_or_default()) {
            ("40001" | "40P01" | "55P03", _) => ErrorKind::Conflict,
            ("42P01" | "42S02", _) => ErrorKind::MissingTable,
            // 22003 is how an unsigned column rejects a negative value. P0001 is RAISE, and 45 is SIGNAL.
            ("22003" | "P0001", _) | (_, "23" | "44" | "45") => ErrorKind::Constraint,
            (_, "0A" | "20" | "21" | "22" | "2F" | "3F" | "42" | "54" | "P0") => ErrorKind::Invalid,
            _ => ErrorKind::Server,
        }
    }
}

/// One client's connection, opened on demand. Unqualified names resolve in the session's schema only.
///
/// The caller drops a future on a timeout, and then drops the session too.
#[async_trait]
pub trait Session: Send {
    /// Begins a transaction at the target's isolation level. `statements` are those that it may run.
    async fn begin(&mut self, access: Access, statements: &[&str]) -> Result<(), Error>;

    /// Runs a statement in the open transaction with bound `parameters`, and returns at most `limit` of its
    /// rows. After an error, the transaction has to be rolled back.
    async fn query(&mut self, sql: &str, parameters: &[Value], limit: usize)
    -> Result<Rows, Error>;

    /// As [`Session::query`], with values that keep their types.
    async fn query_typed(
        &mut self,
        sql: &str,
        parameters: &[Datum],
        limit: usize,
    ) -> Result<TypedRows, Error> {
        self.query(sql, &converted(parameters), limit).await.map(TypedRows::from)
    }

    /// Lets the server compare two values in the open transaction. Neither is NULL, and at least one is a
    /// [`Datum::Other`] of this session. The default compares their text.
    async fn compare(
        &mut self,
        left: &Datum,
        operator: Operator,
        right: &Datum,
    ) -> Result<bool, Error> {
        Ok(operator.accepts(left.to_string().cmp(&right.to_string())))
    }

    /// Commits the open transaction.
    async fn commit(&mut self) -> Result<(), Error>;

    /// Rolls back the open transaction, if there is one. If that fails, the connection is closed.
    async fn rollback(&mut self);

    /// Runs and commits one statement without parameters at a writable server.
    async fn execute(&mut self, sql: &str) -> Result<(), Error>;

    /// Lets the server check a statement without running it. Returns the number of its result columns.
    async fn describe(&mut self, sql: &str) -> Result<usize, Error>;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sqlstates_separate_rejected_data_from_wrong_statements() {
        for (kind, states) in [
            (ErrorKind::Conflict, "40001 40P01 55P03"),
            (ErrorKind::Constraint, "23505 23000 23P01 22003 P0001 45000"),
            (ErrorKind::Invalid, "42601 42S22 42501 22012 22P02 21000"),
            (ErrorKind::MissingTable, "42P01 42S02"),
            (ErrorKind::Server, "HY000 08S01 57P01 40003 25006 4"),
        ] {
            for state in states.split(' ') {
                assert_eq!(ErrorKind::of_sqlstate(state), kind, "{state}");
            }
        }
    }
}
