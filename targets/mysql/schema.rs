//! Creates, inspects and drops the tables and the driver's own database.

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error, Row};

use super::outcome::is_missing;
use crate::driver::TableState;
use crate::tables::{KEY_PREFIX, TableFit};

/// The default database, and the only one that the driver creates.
pub const OWN_DATABASE: &str = "splitbrain";
/// That database, as the driver lists it among its tables.
pub const DATABASE_ENTRY: &str = "database splitbrain";
const COLUMNS: &str = "name VARBINARY(255) PRIMARY KEY, value VARBINARY(16000) NOT NULL";

pub fn quoted(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

/// A connection to a writable server, and the account's database, which need not exist.
pub struct Schema<'a> {
    pub connection: Conn,
    pub database: &'a str,
    pub registers: &'a str,
}

impl Schema<'_> {
    /// Creates the registers if they are missing. It looks first, because `IF NOT EXISTS` still requires the
    /// CREATE privilege.
    pub async fn create(&mut self) -> Result<(), Error> {
        if self.state(self.registers).await? != TableState::Missing {
            return Ok(());
        }
        if self.database == OWN_DATABASE && self.state(DATABASE_ENTRY).await? == TableState::Missing
        {
            self.connection
                .query_drop(format!("CREATE DATABASE IF NOT EXISTS {OWN_DATABASE}"))
                .await?;
        }
        self.define(format!("CREATE TABLE IF NOT EXISTS `{}` ({COLUMNS})", self.registers)).await
    }

    pub async fn state(&mut self, table: &str) -> Result<TableState, Error> {
        let query = match table {
            DATABASE_ENTRY => format!("SHOW TABLES FROM {OWN_DATABASE}"),
            _ => format!("SELECT 1 FROM {} LIMIT 1", self.qualified(table)),
        };
        match self.connection.query_first::<Row, _>(query).await {
            Ok(None) => Ok(TableState::Empty),
            Ok(Some(_)) => Ok(TableState::HasRows),
            Err(error) if is_missing(&error) => Ok(TableState::Missing),
            Err(error) => Err(error),
        }
    }

    pub async fn fit(&mut self, table: &str) -> Result<TableFit, Error> {
        // The first column is the key.
        let required: &[&str] = match table {
            DATABASE_ENTRY => return self.state(table).await.map(TableFit::of_state),
            _ if table == self.registers => &["name", "value"],
            _ => &["number", "name", "item"],
        };
        let table = self.qualified(table);
        let columns = self.connection.query::<Row, _>(format!("SHOW COLUMNS FROM {table}")).await;
        let columns = match columns {
            Err(error) if is_missing(&error) => return Ok(TableFit::Missing),
            columns => columns?,
        };
        let text = |row: &Row, field: &str| row.get_opt::<String, _>(field).and_then(Result::ok);
        let names = Vec::from_iter(columns.iter().filter_map(|row| text(row, "Field")));
        if let foreign @ TableFit::Foreign(_) = TableFit::of_columns(&names, required) {
            return Ok(foreign);
        }
        let is_unique_key = |row: &Row| {
            text(row, "Field").is_some_and(|name| name.eq_ignore_ascii_case(required[0]))
                && matches!(text(row, "Key").as_deref(), Some("PRI" | "UNI"))
        };
        if !columns.iter().any(is_unique_key) {
            return Ok(TableFit::Foreign(format!("its column `{}` is not unique", required[0])));
        }
        let other = format!("SELECT 1 FROM {table} WHERE name NOT LIKE '{KEY_PREFIX}%' LIMIT 1");
        let is_shared = names.len() > required.len()
            || self.connection.query_first::<Row, _>(other).await?.is_some();
        Ok(if is_shared { TableFit::Shared } else { TableFit::Exclusive })
    }

    pub async fn remove(&mut self, table: &str) -> Result<(), Error> {
        if table == DATABASE_ENTRY {
            let statement = format!("DROP DATABASE IF EXISTS {OWN_DATABASE}");
            return self.connection.query_drop(statement).await;
        }
        match self.define(format!("DROP TABLE IF EXISTS `{table}`")).await {
            Err(error) if is_missing(&error) => Ok(()),
            dropped => dropped,
        }
    }

    /// Replicas filter and rewrite such a statement by its default database. With a qualified name, it would stop
    /// a replica that does not have the database.
    async fn define(&mut self, statement: String) -> Result<(), Error> {
        self.connection.query_drop(format!("USE {}", quoted(self.database))).await?;
        self.connection.query_drop(statement).await
    }

    fn qualified(&self, table: &str) -> String {
        format!("{}.`{table}`", quoted(self.database))
    }
}
