//! Data types that a database has by its own means.

use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use splitbrain_targets::driver::{Client, Cluster, Driver, Node};

/// A driver whose clients take the operations of one type.
pub struct Native {
    pub driver: Arc<dyn Driver>,
    pub data_type: &'static str,
}

#[async_trait]
impl Driver for Native {
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        self.driver.connect_for(self.data_type, cluster, node).await
    }

    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        self.driver.primary(cluster).await
    }
}
