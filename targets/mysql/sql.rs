//! A workload's own SQL.

use async_trait::async_trait;
use mysql_async::consts::{ColumnFlags, ColumnType};
use mysql_async::prelude::Queryable;
use mysql_async::{Column, Conn, Params, Row, Value as Field};
use splitbrain_checkers::history::Value;

use super::MysqlClient;
use super::outcome::{is_conflict, of_a_write, text};
use super::transactions::begin;
use crate::driver::Reply;
use crate::sql::{self, Access, Datum, Error, ErrorKind, Operator, Rows, TypedRows, converted};

/// Errors in a statement that have the generic SQLSTATE HY000.
const INVALID: [u16; 7] = [
    1093, // the table of an UPDATE is read in a subquery
    1111, // invalid use of an aggregate function
    1193, // unknown system variable
    1267, // illegal mix of collations
    1288, // the target is not updatable
    1364, // a column has no default value
    1366, // incorrect value for a column
];
/// MySQL's error for a CHECK constraint, which has the SQLSTATE HY000 too.
const CHECK_VIOLATED: u16 = 3819;
/// `ER_SIGNAL_EXCEPTION`: a SIGNAL statement, which can choose any SQLSTATE.
const SIGNALLED: u16 = 1644;
/// A lock wait timeout, which is also MariaDB's error for `NOWAIT`, and MySQL's error for `NOWAIT`.
const LOCK_NOT_GRANTED: [u16; 2] = [1205, 3572];
/// The character set of binary strings.
const BINARY: u16 = 63;

pub struct SqlSession {
    client: MysqlClient,
    isolation: Option<&'static str>,
    /// Whether the open transaction is on the connection to the client's own node.
    is_local: bool,
}

impl SqlSession {
    pub fn new(client: MysqlClient, isolation: Option<&'static str>) -> SqlSession {
        SqlSession { client, isolation, is_local: false }
    }

    /// The connection of the open transaction. It is never reopened: a new one would autocommit.
    fn open(&mut self) -> Result<&mut Conn, Error> {
        let slot = if self.is_local { &mut self.client.own } else { &mut self.client.writable };
        slot.as_mut().ok_or_else(|| Error::unsent("no open transaction"))
    }

    fn failure(&mut self, sql: &str, error: &mysql_async::Error) -> Error {
        self.client.forget(error);
        let (message, is_indeterminate) =
            (text(error), matches!(of_a_write(error), Reply::Info(_)));
        let mysql_async::Error::Server(server) = error else {
            return Error { is_indeterminate, ..Error::unsent(message) };
        };
        let kind = match server.code {
            _ if is_conflict(error) => ErrorKind::Conflict,
            code if LOCK_NOT_GRANTED.contains(&code) => ErrorKind::Conflict,
            CHECK_VIOLATED => ErrorKind::Constraint,
            code if INVALID.contains(&code) => ErrorKind::Invalid,
            code => match ErrorKind::of_sqlstate(&server.state) {
                ErrorKind::Server if code == SIGNALLED => ErrorKind::Constraint,
                kind => kind,
            },
        };
        Error { kind, message, position: position(sql, &server.message), is_indeterminate }
    }
}

#[async_trait]
impl sql::Session for SqlSession {
    async fn begin(&mut self, access: Access, statements: &[&str]) -> Result<(), Error> {
        self.is_local = access == Access::Read && self.client.reads_local;
        let connection = match self.is_local {
            true => self.client.own().await,
            false => self.client.writable().await,
        };
        let connection = connection.map_err(Error::unsent)?;
        let start = if access == Access::Write { "BEGIN" } else { "START TRANSACTION READ ONLY" };
        let begun = begin(connection, statements, self.isolation, start).await;
        begun.map_err(|error| self.failure("", &error))
    }

    async fn query(
        &mut self,
        sql: &str,
        parameters: &[Value],
        limit: usize,
    ) -> Result<Rows, Error> {
        self.query_typed(sql, &converted(parameters), limit).await.map(Rows::from)
    }

    async fn query_typed(
        &mut self,
        sql: &str,
        parameters: &[Datum],
        limit: usize,
    ) -> Result<TypedRows, Error> {
        let parameters = Params::from(parameters.iter().map(field).collect::<Vec<_>>());
        let connection = self.open()?;
        let rows: Vec<Row> = match connection.exec(sql, parameters).await {
            Ok(rows) => rows,
            Err(error) => return Err(self.failure(sql, &error)),
        };
        let Some(columns) = rows.first().map(Row::columns) else {
            // The end of an empty result set reports no affected rows.
            return Ok(TypedRows { count: connection.affected_rows(), ..TypedRows::default() });
        };
        let count = rows.len() as u64;
        let values = |row: Row| row.unwrap().into_iter().zip(&*columns).map(datum).collect();
        let first = rows.into_iter().take(limit).map(values).collect();
        let columns = columns.iter().map(|column| column.name_str().into_owned()).collect();
        Ok(TypedRows { count, columns, first })
    }

    /// Uses the text protocol, because no statement may be [prepared](super::transactions::prepare) in a
    /// transaction.
    async fn compare(
        &mut self,
        left: &Datum,
        operator: Operator,
        right: &Datum,
    ) -> Result<bool, Error> {
        let sql = format!("SELECT ({} {operator} {}) IS TRUE", literal(left), literal(right));
        let holds = self.open()?.query_first::<bool, _>(&sql).await;
        holds.map(Option::unwrap_or_default).map_err(|error| self.failure(&sql, &error))
    }

    async fn commit(&mut self) -> Result<(), Error> {
        let committed = self.open()?.query_drop("COMMIT").await;
        committed.map_err(|error| {
            (self.client.own, self.client.writable) = (None, None);
            self.failure("", &error)
        })
    }

    async fn rollback(&mut self) {
        if let Ok(connection) = self.open()
            && connection.query_drop("ROLLBACK").await.is_err()
        {
            (self.client.own, self.client.writable) = (None, None);
        }
    }

    /// Uses the text protocol, because MySQL cannot prepare CREATE TRIGGER and its like.
    async fn execute(&mut self, sql: &str) -> Result<(), Error> {
        let executed = self.client.writable().await.map_err(Error::unsent)?.query_drop(sql).await;
        executed.map_err(|error| self.failure(sql, &error))
    }

    async fn describe(&mut self, sql: &str) -> Result<usize, Error> {
        let prepared = self.client.writable().await.map_err(Error::unsent)?.prep(sql).await;
        prepared.map(|it| it.num_columns().into()).map_err(|error| self.failure(sql, &error))
    }
}

fn field(datum: &Datum) -> Field {
    match datum {
        Datum::Null => Field::NULL,
        Datum::Bool(value) => Field::Int((*value).into()),
        Datum::Int(value) => Field::Int(*value),
        Datum::Float(value) => Field::Float(*value),
        Datum::Bytes(bytes) => Field::Bytes(bytes.clone()),
        // A string would be rounded to a double, or taken for the bytes of a BIT(64).
        Datum::Number(text) if text.parse::<i64>().is_err() => {
            text.parse().map_or_else(|_| text.as_str().into(), Field::UInt)
        }
        other => other.to_string().into(),
    }
}

fn datum((field, column): (Field, &Column)) -> Datum {
    let kind = column.column_type();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    match (field, kind) {
        (Field::NULL, _) => Datum::Null,
        (Field::Float(value), _) => Datum::Float(value),
        (Field::Bytes(bytes), ColumnType::MYSQL_TYPE_NEWDECIMAL) => Datum::number(&text(&bytes)),
        (Field::Bytes(bytes), ColumnType::MYSQL_TYPE_BIT) => bits(&bytes, column),
        (Field::Bytes(bytes), ColumnType::MYSQL_TYPE_JSON) => Datum::Text(text(&bytes)),
        (Field::Bytes(bytes), _) if column.character_set() == BINARY => Datum::Bytes(bytes),
        (Field::Bytes(bytes), ColumnType::MYSQL_TYPE_STRING) => {
            Datum::Padded(text(&bytes).trim_end_matches(' ').into())
        }
        (Field::Bytes(bytes), _) => {
            String::from_utf8(bytes).map_or_else(|it| Datum::Bytes(it.into_bytes()), Datum::Text)
        }
        (time @ (Field::Date(..) | Field::Time(..)), _) => {
            Datum::Other { text: time.as_sql(true).replace('\'', ""), type_id: kind as u32 }
        }
        (number, _) => Datum::number(&number.as_sql(true)),
    }
}

/// A `BIT` column arrives as big-endian bytes. An expression of that type, such as `max(flags)`, has the
/// binary flag and arrives as decimal digits.
fn bits(bytes: &[u8], column: &Column) -> Datum {
    let is_expression = column.flags().contains(ColumnFlags::BINARY_FLAG);
    let digits = str::from_utf8(bytes).ok().filter(|_| is_expression);
    let big_endian = || bytes.iter().fold(0_u64, |number, byte| (number << 8) | u64::from(*byte));
    let number = digits.and_then(|digits| digits.parse().ok()).unwrap_or_else(big_endian);
    Datum::number(&number.to_string())
}

/// A value as SQL. Text is hexadecimal, which needs no escaping in any SQL mode.
fn literal(datum: &Datum) -> String {
    let digits: Vec<String> = datum.to_string().bytes().map(|it| format!("{it:02X}")).collect();
    let text = format!("_utf8mb4 x'{}'", digits.concat());
    match datum {
        Datum::Int(value) => value.to_string(),
        Datum::Other { type_id, .. } if *type_id == ColumnType::MYSQL_TYPE_TIME as u32 => {
            format!("CAST({text} AS TIME(6))")
        }
        Datum::Other { .. } => format!("CAST({text} AS DATETIME(6))"),
        _ => text,
    }
}

/// The server gives no position, but its message quotes the rest of the statement or the unknown name.
fn position(sql: &str, message: &str) -> Option<usize> {
    if let Some((_, rest)) = message.split_once(" near '") {
        let (rest, _) = rest.rsplit_once("' at line")?;
        return sql.rfind(rest.trim_end_matches("..."));
    }
    let name = message.split('\'').nth(1)?.rsplit('.').next()?;
    let is_word = |character: char| character.is_alphanumeric() || character == '_';
    let mut matches = sql.match_indices(name).map(|(at, _)| at);
    matches
        .find(|&at| !sql[..at].ends_with(is_word) && !sql[at + name.len()..].starts_with(is_word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_position_comes_from_the_quoted_text() {
        let sql = "SELECT total,\n tot FROM t\nWHERE a = 'x' ORDR BY 1";
        for (message, rest) in [
            ("check the manual for the right syntax to use near 'ORDR BY 1' at line 3", "ORDR"),
            ("Unknown column 'tot' in 'field list'", "tot FROM"),
            ("Table 'splitbrain_1.t' doesn't exist", "t\nWHERE"),
        ] {
            assert!(sql[position(sql, message).unwrap()..].starts_with(rest), "{message}");
        }
        assert_eq!(position(sql, "Subquery returns more than 1 row"), None);
    }
}
