//! A second instance of the target's driver. Clients of one instance may share a connection pool or an
//! external process, so a new client is not enough to rule out a stuck one.

use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use splitbrain_targets::driver::{Client, Cluster, Driver, Node};

use crate::drivers;
use crate::run::clients::ClientContext;
use crate::spec::TargetSpec;

pub struct Separate {
    driver: Arc<dyn Driver>,
    /// With its own directory for logs, which would otherwise replace those of the first instance.
    cluster: Cluster,
}

impl Separate {
    /// `None` if the workload cannot use one, and for Maelstrom, whose client IDs must be unique.
    pub fn start(target: &TargetSpec, shared: &ClientContext) -> Option<Arc<dyn Driver>> {
        if shared.workload.data_type.features().needs_prepared_driver
            || shared.workload.shell.is_some()
            || target.is_maelstrom()
        {
            return None;
        }
        let mut cluster = shared.cluster.clone();
        cluster.surroundings.logs = cluster.surroundings.logs.map(|logs| logs.join("recovery"));
        let driver = drivers::following(target, &shared.addresses).ok()?;
        Some(Arc::new(Separate { driver, cluster }))
    }
}

#[async_trait]
impl Driver for Separate {
    async fn connect(&self, _: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        self.driver.connect(&self.cluster, node).await
    }

    async fn connect_for(
        &self,
        data_type: &str,
        _: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        self.driver.connect_for(data_type, &self.cluster, node).await
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        self.driver.primary(&self.cluster).await
    }

    fn types(&self) -> Vec<&str> {
        self.driver.types()
    }
}
