//! Operations of several statements.

use async_trait::async_trait;
use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error};
use splitbrain_checkers::history::Name;

use super::MysqlClient;
use super::outcome::{is_conflict, of_a_read, of_a_write};
use super::registers::Registers;
use crate::driver::{Client, Reply, Request};
use crate::transaction::{Statements, carry_out, only_reads};

/// A client whose operations are transactions.
pub struct Transactions {
    pub client: MysqlClient,
    /// As `SET TRANSACTION ISOLATION LEVEL` has it; `None`: what the servers have as their default.
    pub isolation: Option<&'static str>,
    /// Whether a commit was sent.
    pub is_committing: bool,
}

/// A connection inside a transaction.
struct Open<'a>(&'a mut Conn, &'a Registers);

#[async_trait]
impl Statements for Open<'_> {
    type Error = Error;

    async fn read(&mut self, key: &str) -> Result<Option<String>, Error> {
        let held: Option<Vec<u8>> = self.0.exec_first(&*self.1.read, (key,)).await?;
        Ok(held.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
    }

    async fn write(&mut self, key: &str, text: &str) -> Result<(), Error> {
        self.0.exec_drop(&*self.1.write, (key, text)).await
    }

    async fn append(&mut self, key: &str, text: &str) -> Result<(), Error> {
        self.0.exec_drop(&*self.1.append, (key, text)).await
    }
}

#[async_trait]
impl Client for Transactions {
    /// One that only reads goes where reads go, any other to a server that accepts writes.
    async fn request(&mut self, request: &Request) -> Reply {
        self.is_committing = false;
        let sql = self.client.registers.clone();
        let connection = match only_reads(request) && self.client.reads_local {
            true => self.client.own().await,
            false => self.client.writable().await,
        };
        let connection = match connection {
            Ok(connection) => connection,
            Err(why) => return Reply::Fail(why),
        };
        let statements = [&*sql.read, &*sql.write, &*sql.append];
        let statements = if only_reads(request) { &statements[..1] } else { &statements[..] };
        let answer = match begin(connection, statements, self.isolation, "BEGIN").await {
            Ok(()) => carry_out(&mut Open(connection, &sql), request).await,
            Err(error) => Err(error),
        };
        self.is_committing = matches!(answer, Ok(Reply::Ok(_)));
        let end = if self.is_committing { "COMMIT" } else { "ROLLBACK" };
        // Of a lock that was waited for in vain only the statement is rolled back, so that is asked for
        // after an error as well.
        let ended = connection.query_drop(end).await;
        let error = match (answer, ended) {
            (Ok(reply), Ok(())) => return reply,
            (Err(error), Ok(())) => error,
            (_, Err(error)) => {
                (self.client.own, self.client.writable) = (None, None);
                error
            }
        };
        self.client.forget(&error);
        match self.is_committing {
            // It gave way to another: that is an answer.
            _ if is_conflict(&error) => Reply::Mismatch,
            true => of_a_write(&error),
            false => of_a_read(&error),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.client.delete(key).await
    }

    fn changed_nothing(&self) -> bool {
        !self.is_committing
    }
}

/// Puts statements into the connection's cache. This has to happen before BEGIN: when Galera aborts a
/// transaction while it prepares a statement, the abort is not reported and the remaining statements commit.
pub async fn prepare(connection: &mut Conn, statements: &[&str]) -> Result<(), Error> {
    for statement in statements {
        connection.prep(*statement).await?;
    }
    Ok(())
}

/// `start` is the statement that starts the transaction.
pub async fn begin(
    connection: &mut Conn,
    statements: &[&str],
    isolation: Option<&str>,
    start: &str,
) -> Result<(), Error> {
    prepare(connection, statements).await?;
    if let Some(level) = isolation {
        connection.query_drop(format!("SET TRANSACTION ISOLATION LEVEL {level}")).await?;
    }
    connection.query_drop(start).await
}
