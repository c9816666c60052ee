//! An attached cluster as the backend of a run.

use std::sync::Arc;

use async_trait::async_trait;

use super::AttachedCluster;
use super::bypasses::Recorder;
use super::keeper::KeeperError;
use super::liveness::Sighting;
use crate::backend::access::namespace;
use crate::backend::cluster::Reporting;
use crate::backend::cluster::monitor::Monitor;
use crate::backend::{Backend, Enter, Handles};
use crate::faults::Capabilities;
use crate::spec::{Clients, NodeSpec, RunSpec};
use crate::store::RunFolder;
use crate::support::clock::Clock;
use crate::support::error::HarnessFault;

pub(crate) struct Attached<'a> {
    plan: &'a RunSpec,
    folder: &'a RunFolder,
    monitor: Arc<Monitor>,
    cluster: AttachedCluster,
    /// The servers at the start, to find those that exit during the run.
    before: Vec<Option<Sighting>>,
}

impl<'a> Attached<'a> {
    /// Claims the machines. Must be [closed](Backend::close), whatever happens.
    pub async fn start(
        plan: &'a RunSpec,
        folder: &'a RunFolder,
        reporting: &Reporting,
    ) -> Result<Attached<'a>, HarnessFault> {
        let cluster = AttachedCluster::acquire(plan, &reporting.faults).await.map_err(failed)?;
        let before = cluster.sightings().await;
        Ok(Attached { plan, folder, monitor: Arc::clone(&reporting.monitor), cluster, before })
    }
}

#[async_trait(?Send)]
impl Backend for Attached<'_> {
    async fn open(&mut self, clock: Clock) -> Result<Handles, HarnessFault> {
        self.folder.become_latest().map_err(HarnessFault::unwritten)?;
        let recorder = Recorder::new(&self.plan.target.nodes, self.folder);
        Ok(Handles {
            capabilities: match self.plan.target.nodes.all().iter().any(|it| it.service.is_some()) {
                true => Capabilities::PROJECT,
                false => Capabilities::attached(self.plan.target.is_remote()),
            },
            servers: self.cluster.find_servers(self.plan).await.map_err(failed)?,
            nemesis: Arc::new(
                self.cluster.partitioner(self.plan, clock, &self.folder.links(), recorder).await?,
            ),
            links: self.cluster.links.get().map(|links| Arc::clone(links) as _),
            nodes: Vec::new(),
        })
    }

    fn client_entry(&self, node: &NodeSpec) -> Enter {
        let (beside, site) = (self.plan.target.clients == Clients::Beside, node.site.clone());
        Box::new(move || if beside { namespace::enter_site(&site) } else { Ok(()) })
    }

    async fn close(self: Box<Self>, clock: Clock, is_judged: bool) -> Result<(), HarnessFault> {
        if is_judged {
            self.cluster.record_exits(&self.before, &self.monitor, clock).await;
        }
        self.cluster.release().await
    }
}

fn failed(error: KeeperError) -> HarnessFault {
    HarnessFault::Sandbox(error.to_string())
}
