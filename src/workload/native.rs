//! Data types that a database supports natively.
//!
//! - etcd has locks, sets, IDs, names and watches. Consul and ZooKeeper have locks.
//! - Redis has sets, counters, both queues, IDs and names, and locks with `lock=set-nx`.
//! - Cassandra has sets, counters and names.
//! - NATS and Kafka have logs. RabbitMQ, PostgreSQL and MariaDB have queues.
//! - HTTP and external drivers have the `types` that their target declares.
//!
//! Banks, transactions and watches are never emulated.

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
