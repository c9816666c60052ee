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
        let table = self.qualified(self.registers);
        self.connection.query_drop(format!("CREATE TABLE IF NOT EXISTS {table} ({COLUMNS})")).await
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
        let statement = match table {
            DATABASE_ENTRY => format!("DROP DATABASE IF EXISTS {OWN_DATABASE}"),
            _ => format!("DROP TABLE IF EXISTS {}", self.qualified(table)),
        };
        self.connection.query_drop(statement).await
    }

    fn qualified(&self, table: &str) -> String {
        format!("`{}`.`{table}`", self.database.replace('`', "``"))
    }
}
