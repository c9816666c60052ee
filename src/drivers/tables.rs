//! Tables that a driver creates in an existing cluster. Only those that we created are dropped afterwards.

use std::time::Duration;

use splitbrain_targets::driver::{Cluster, Driver, Node, TableState};
use tokio::time::timeout;

/// How long a query may take, and how long dropping a table.
const QUERY_WITHIN: Duration = Duration::from_secs(3);
const DROP_WITHIN: Duration = Duration::from_secs(15);

/// The driver's tables that did not exist before its first client connected.
#[derive(Debug, Default)]
pub struct NewTables(Vec<&'static str>);

impl NewTables {
    /// Looks through one node. Call it before any client connects.
    ///
    /// # Errors
    /// The node could not be queried.
    pub async fn find(
        driver: &dyn Driver,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<NewTables, String> {
        let mut missing = Vec::new();
        for table in driver.tables() {
            if state(driver, cluster, node, table).await? == TableState::Missing {
                missing.push(table);
            }
        }
        Ok(NewTables(missing))
    }

    /// Drops them through one node. A table with rows is kept: another application may use it by now.
    ///
    /// # Errors
    /// Which tables remain, and why.
    pub async fn drop_empty(
        &self,
        driver: &dyn Driver,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<(), String> {
        let mut remaining = Vec::new();
        for table in &self.0 {
            let dropped = match state(driver, cluster, node, table).await {
                Ok(TableState::Missing) => Ok(()),
                Ok(TableState::Empty) => {
                    let dropped = timeout(DROP_WITHIN, driver.drop_table(cluster, node, table));
                    dropped.await.unwrap_or_else(|_| Err("timed out".to_string()))
                }
                Ok(TableState::HasRows) => Err("it is not empty".to_string()),
                Err(error) => Err(error),
            };
            remaining
                .extend(dropped.err().map(|why| format!("table `{table}` was not dropped: {why}")));
        }
        if remaining.is_empty() { Ok(()) } else { Err(remaining.join("; ")) }
    }

    /// Runs `work` and then drops the tables that it created, using the first node that responds.
    pub async fn around<T>(
        driver: &dyn Driver,
        cluster: &Cluster,
        work: impl Future<Output = T>,
    ) -> T {
        for node in &cluster.nodes {
            if let Ok(new) = NewTables::find(driver, cluster, node).await {
                let result = work.await;
                if let Err(why) = new.drop_empty(driver, cluster, node).await {
                    crate::support::screen::say(format!("splitbrain: {why}"));
                }
                return result;
            }
        }
        work.await
    }
}

async fn state(
    driver: &dyn Driver,
    cluster: &Cluster,
    node: &Node,
    table: &str,
) -> Result<TableState, String> {
    let state = timeout(QUERY_WITHIN, driver.table_state(cluster, node, table)).await;
    state.unwrap_or_else(|_| Err("timed out".to_string()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Mutex;

    use async_trait::async_trait;
    use splitbrain_checkers::history::Name;
    use splitbrain_targets::driver::Client;

    use super::*;

    struct Database(Mutex<BTreeMap<&'static str, TableState>>);

    #[async_trait]
    impl Driver for Database {
        async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
            Err("no clients".to_string())
        }

        async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
            Ok(None)
        }

        fn tables(&self) -> Vec<&'static str> {
            vec!["theirs", "ours", "adopted", "unused"]
        }

        async fn table_state(
            &self,
            _: &Cluster,
            _: &Node,
            table: &str,
        ) -> Result<TableState, String> {
            Ok(self.0.lock().unwrap().get(table).copied().unwrap_or(TableState::Missing))
        }

        async fn drop_table(&self, _: &Cluster, _: &Node, table: &str) -> Result<(), String> {
            self.0.lock().unwrap().remove(table);
            Ok(())
        }
    }

    #[tokio::test]
    async fn only_a_new_and_empty_table_is_dropped() {
        let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
        let cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
        let database = Database(Mutex::new([("theirs", TableState::Empty)].into()));
        let new = NewTables::find(&database, &cluster, &node).await.unwrap();
        let created = [("ours", TableState::Empty), ("adopted", TableState::HasRows)];
        database.0.lock().unwrap().extend(created);
        let remaining = new.drop_empty(&database, &cluster, &node).await;
        assert_eq!(remaining.unwrap_err(), "table `adopted` was not dropped: it is not empty");
        let tables: Vec<_> = database.0.lock().unwrap().keys().copied().collect();
        assert_eq!(tables, ["adopted", "theirs"]);
    }
}
