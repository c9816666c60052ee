//! Creates, inspects and drops the keyspace and its tables.

use std::collections::BTreeMap;
use std::sync::Arc;

use scylla::client::session::Session;
use tokio::net::TcpStream;

use super::{PORT, session};
use crate::driver::{Cluster, CreateError, Node, TableState};
use crate::login::{Login, Way};
use crate::tables::TableFit;

/// The keyspace, as the driver lists it among its tables.
pub const KEYSPACE: &str = "keyspace splitbrain";
pub const REGISTERS: (&str, &str) =
    ("registers", "key text PRIMARY KEY, value text, nothing boolean");

/// A session without prepared statements, which therefore needs no table.
pub struct Schema {
    session: Session,
    _way: Way,
}

/// Fails until the node accepts clients, which it does once it has joined the ring.
pub async fn has_joined(node: &Node) -> Result<(), CreateError> {
    let address = node.endpoint(PORT);
    let connected = TcpStream::connect(address).await.map(drop);
    connected.map_err(|error| CreateError::Starting(format!("{} ({address}): {error}", node.name)))
}

impl Schema {
    pub async fn open(login: &Login, cluster: &Cluster, node: &Node) -> Result<Schema, String> {
        let limit = cluster.surroundings.connect_limit();
        let (session, _way) =
            session::connect(login, node.endpoint(PORT), Arc::default(), limit).await?;
        Ok(Schema { session, _way })
    }

    /// Creates what is missing of the keyspace and the registers. It looks first, because `IF NOT EXISTS`
    /// still requires the CREATE permission.
    pub async fn create(&self, nodes: &[Node]) -> Result<(), CreateError> {
        if !self.exists(KEYSPACE).await? {
            for node in nodes {
                has_joined(node).await?;
            }
            let mut centers = self.column("SELECT data_center FROM system.local").await?;
            centers.extend(self.column("SELECT data_center FROM system.peers").await?);
            let (known, all) = (centers.len(), nodes.len());
            if known < all {
                return Err(format!("the ring has only {known} of {all} nodes").into());
            }
            let replication = replication(&centers, all);
            self.execute(&format!(
                "CREATE KEYSPACE IF NOT EXISTS splitbrain WITH replication = {replication}"
            ))
            .await?;
        }
        let (name, columns) = REGISTERS;
        if !self.exists(name).await? {
            self.execute(&format!("CREATE TABLE IF NOT EXISTS splitbrain.{name} ({columns})"))
                .await?;
        }
        Ok(())
    }

    pub async fn state(&self, table: &str) -> Result<TableState, String> {
        let rows = match table {
            _ if !self.exists(table).await? => return Ok(TableState::Missing),
            KEYSPACE => self.listed("table").await?,
            _ => self.column(&format!("SELECT key FROM splitbrain.{table} LIMIT 1")).await?,
        };
        Ok(if rows.is_empty() { TableState::Empty } else { TableState::HasRows })
    }

    /// `columns` are as in `CREATE TABLE`.
    pub async fn fit(&self, (table, columns): (&str, &str)) -> Result<TableFit, String> {
        let columns = columns.split(", ").take_while(|column| !column.starts_with("PRIMARY KEY"));
        let required = Vec::from_iter(columns.filter_map(|column| column.split(' ').next()));
        let query = format!(
            "SELECT column_name FROM system_schema.columns \
             WHERE keyspace_name = 'splitbrain' AND table_name = '{table}'"
        );
        Ok(TableFit::of_columns(&self.column(&query).await?, &required))
    }

    pub async fn remove(&self, table: &str) -> Result<(), String> {
        match table {
            KEYSPACE => self.execute("DROP KEYSPACE IF EXISTS splitbrain").await,
            _ => self.execute(&format!("DROP TABLE IF EXISTS splitbrain.{table}")).await,
        }
    }

    async fn exists(&self, table: &str) -> Result<bool, String> {
        Ok(match table {
            KEYSPACE => !self.listed("keyspace").await?.is_empty(),
            _ => self.listed("table").await?.iter().any(|name| name == table),
        })
    }

    /// The names in `system_schema.tables` or `system_schema.keyspaces` that belong to the keyspace.
    async fn listed(&self, kind: &str) -> Result<Vec<String>, String> {
        let query = format!(
            "SELECT {kind}_name FROM system_schema.{kind}s WHERE keyspace_name = 'splitbrain'"
        );
        self.column(&query).await
    }

    /// The result of a query for one text column, without nulls.
    async fn column(&self, query: &str) -> Result<Vec<String>, String> {
        let result = self.session.query_unpaged(query, ()).await;
        let result = result.map_err(|error| format!("{query}: {error}"))?.into_rows_result();
        let result = result.map_err(|error| error.to_string())?;
        let rows = result.rows::<(Option<String>,)>().map_err(|error| error.to_string())?;
        rows.filter_map(|row| {
            row.map(|(text,)| text).map_err(|error| error.to_string()).transpose()
        })
        .collect()
    }

    async fn execute(&self, statement: &str) -> Result<(), String> {
        let result = self.session.query_unpaged(statement, ()).await;
        result.map(drop).map_err(|error| format!("{statement}: {error}"))
    }
}

/// Makes every node a replica, up to `most` per data center. `centers` has the data center of each node.
fn replication(centers: &[String], most: usize) -> String {
    let mut counts = BTreeMap::<String, usize>::new();
    for center in centers {
        *counts.entry(center.replace('\'', "''")).or_default() += 1;
    }
    let factors =
        counts.into_iter().map(|(center, count)| format!("'{center}': {}", count.min(most)));
    format!("{{'class': 'NetworkTopologyStrategy', {}}}", Vec::from_iter(factors).join(", "))
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_data_center_gets_its_own_factor() {
        let centers = ["east", "o'hare", "east", "east"].map(String::from);
        let expected = "{'class': 'NetworkTopologyStrategy', 'east': 2, 'o''hare': 1}";
        assert_eq!(super::replication(&centers, 2), expected);
    }
}
