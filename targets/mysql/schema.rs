//! Creates, inspects and drops the tables and the driver's own database.

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error};

use super::outcome::is_missing;
use crate::driver::TableState;

/// The default database, and the only one that the driver creates.
pub const OWN_DATABASE: &str = "splitbrain";
/// That database, as the driver lists it among its tables.
pub const DATABASE_ENTRY: &str = "database splitbrain";
pub const REGISTERS: &str = "registers";
const COLUMNS: &str = "name VARBINARY(255) PRIMARY KEY, value VARBINARY(16000) NOT NULL";

/// A connection to a writable server, and the account's database, which need not exist.
pub struct Schema<'a> {
    pub connection: Conn,
    pub database: &'a str,
}

impl Schema<'_> {
    /// Creates the registers if they are missing. It looks first, because `IF NOT EXISTS` still requires the
    /// CREATE privilege.
    pub async fn create(&mut self) -> Result<(), Error> {
        if self.state(REGISTERS).await? != TableState::Missing {
            return Ok(());
        }
        if self.database == OWN_DATABASE && self.state(DATABASE_ENTRY).await? == TableState::Missing
        {
            self.connection
                .query_drop(format!("CREATE DATABASE IF NOT EXISTS {OWN_DATABASE}"))
                .await?;
        }
        let table = self.qualified(REGISTERS);
        self.connection.query_drop(format!("CREATE TABLE IF NOT EXISTS {table} ({COLUMNS})")).await
    }

    pub async fn state(&mut self, table: &str) -> Result<TableState, Error> {
        let query = match table {
            DATABASE_ENTRY => format!("SHOW TABLES FROM {OWN_DATABASE}"),
            _ => format!("SELECT 1 FROM {} LIMIT 1", self.qualified(table)),
        };
        match self.connection.query_first::<mysql_async::Row, _>(query).await {
            Ok(None) => Ok(TableState::Empty),
            Ok(Some(_)) => Ok(TableState::HasRows),
            Err(error) if is_missing(&error) => Ok(TableState::Missing),
            Err(error) => Err(error),
        }
    }

    pub async fn remove(&mut self, table: &str) -> Result<(), Error> {
        let statement = match table {
            DATABASE_ENTRY => format!("DROP DATABASE IF EXISTS {OWN_DATABASE}"),
            _ => format!("DROP TABLE IF EXISTS {}", self.qualified(table)),
        };
        self.connection.query_drop(statement).await
    }

    fn qualified(&self, table: &str) -> String {
        format!("`{}`.{table}", self.database.replace('`', "``"))
    }
}
