//! The results of `SHOW` statements, whose names differ between versions.

use std::collections::HashMap;

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error, Row};

const SYNTAX_ERROR: u16 = 1064;
/// How compatible servers reject a statement: also as an unknown error, or as not supported.
const UNSUPPORTED: [u16; 3] = [SYNTAX_ERROR, 1105, 1235];
/// Access denied to a table, and to an operation.
const ACCESS_DENIED: [u16; 2] = [1142, 1227];

/// Neither statement needs a privilege.
const STATE: [&str; 2] = [
    "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_incoming_addresses', 'wsrep_local_index', \
     'wsrep_cluster_size', 'wsrep_cluster_state_uuid', 'wsrep_cluster_status', \
     'wsrep_local_state_comment', 'wsrep_last_committed', 'Slaves_connected', 'Slaves_running', \
     'Binlog_snapshot_file', 'Binlog_snapshot_position')",
    "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('server_id', 'server_uuid', 'version', 'port', \
     'read_only', 'wsrep_on', 'group_replication_group_name')",
];
const CHANNELS: [&str; 3] = ["SHOW ALL SLAVES STATUS", "SHOW REPLICA STATUS", "SHOW SLAVE STATUS"];

/// A row by column, or status variables by name. Names are in lower case, and use MySQL's current terms.
#[derive(Debug, Default)]
pub struct Fields(HashMap<String, String>);

impl Fields {
    pub fn new<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Fields {
        let renamed = |name: &str| {
            name.to_lowercase().replace("master", "source").replace("slave", "replica")
        };
        Fields(pairs.into_iter().map(|(name, value)| (renamed(name), value.into())).collect())
    }

    fn of_row(row: &Row) -> Fields {
        let pair = |(index, column): (usize, &mysql_async::Column)| {
            let value: Option<String> = row.get_opt(index).and_then(Result::ok);
            (column.name_str().into_owned(), value.unwrap_or_default())
        };
        let pairs: Vec<_> = row.columns_ref().iter().enumerate().map(pair).collect();
        Fields::new(pairs.iter().map(|(name, value)| (&**name, &**value)))
    }

    pub fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Empty if it is missing or null.
    pub fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// 0 if it is missing.
    pub fn number(&self, name: &str) -> u64 {
        self.get(name).parse().unwrap_or(0)
    }

    pub fn port(&self, name: &str) -> Option<u16> {
        self.get(name).parse().ok().filter(|port| *port != 0)
    }

    /// Of a server's [`state`].
    pub fn is_mariadb(&self) -> bool {
        self.get("version").contains("MariaDB")
    }

    /// The ID of the Galera cluster or replication group of the server with this [`state`].
    pub fn group(&self) -> Option<&str> {
        if self.get("wsrep_on") == "ON" || self.number("wsrep_cluster_size") > 0 {
            return Some(self.get("wsrep_cluster_state_uuid"));
        }
        Some(self.get("group_replication_group_name")).filter(|it| !it.is_empty())
    }

    /// The privileges with which an account sees the sources and replicas of the server with this [`state`].
    pub fn replication_privileges(&self) -> &'static str {
        match self.is_mariadb() {
            true => "REPLICATION MASTER ADMIN, REPLICA MONITOR ON *.*",
            false => "REPLICATION SLAVE, REPLICATION CLIENT ON *.*",
        }
    }
}

/// The server's variables that concern replication.
pub async fn state(connection: &mut Conn) -> Result<Fields, Error> {
    let mut pairs: Vec<(String, String)> = Vec::new();
    for statement in STATE {
        pairs.extend(connection.query::<(String, String), _>(statement).await?);
    }
    Ok(Fields::new(pairs.iter().map(|(name, value)| (&**name, &**value))))
}

/// A row for each source of the server, including stopped ones.
pub async fn channels(connection: &mut Conn) -> Result<Vec<Fields>, Error> {
    rows(connection, &CHANNELS).await
}

/// The result of the first of these spellings that the server knows.
pub async fn rows(connection: &mut Conn, spellings: &[&str]) -> Result<Vec<Fields>, Error> {
    let mut result = Ok(Vec::new());
    for statement in spellings {
        result = connection.query::<Row, _>(*statement).await;
        if !matches!(&result, Err(Error::Server(error)) if error.code == SYNTAX_ERROR) {
            break;
        }
    }
    Ok(result?.iter().map(Fields::of_row).collect())
}

pub fn is_unsupported(error: &Error) -> bool {
    matches!(error, Error::Server(error) if UNSUPPORTED.contains(&error.code))
}

pub fn is_denied(error: &Error) -> bool {
    matches!(error, Error::Server(error) if ACCESS_DENIED.contains(&error.code))
}

/// Whether `read_only` is off. It is 0 or 1, and from MariaDB 12 on OFF, ON, NO_LOCK or NO_LOCK_NO_ADMIN.
pub fn is_off(read_only: &str) -> bool {
    ["0", "OFF"].contains(&read_only)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_are_accepted_only_where_read_only_is_off() {
        assert!(["0", "OFF"].iter().all(|value| is_off(value)));
        assert!(!["1", "ON", "NO_LOCK", "NO_LOCK_NO_ADMIN"].iter().any(|value| is_off(value)));
    }
}
