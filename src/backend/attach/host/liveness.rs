//! Crashes on an attached cluster. splitbrain sees no exit status there, only whether the server's
//! processes are the same at the end of the run as at its start. `containers` records the exits of whole containers.

use std::time::Duration;

use futures::future::join_all;
use splitbrain_spec::{NodeRole, NodeSpec, Site};
use splitbrain_store::processes::{ExitStatus, Observed, Oom, Requester};
use tokio::time::{Instant, sleep};

use super::processes;
use crate::attach::AttachedCluster;
use crate::attach::agent::node_agent::Keeper;
use crate::cluster::monitor::Monitor;

/// How long a supervisor gets to replace a server that is gone.
const REPLACED_WITHIN: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(500);

/// A server at one instant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sighting {
    /// The processes that listen at its address.
    listeners: Vec<u32>,
    /// Its failover manager, which restarts the server to demote it.
    manager: Option<u32>,
    /// The OOM kills of its machine since boot.
    oom_kills: Option<u64>,
}

impl AttachedCluster {
    /// The server of each node; `None` where it cannot be seen.
    pub async fn sightings(&self) -> Vec<Option<Sighting>> {
        join_all((0..self.nodes.len()).map(|number| self.sighting(number))).await
    }

    /// Reports the servers that are gone or were replaced since `before`, on the monitor's clock.
    pub(crate) async fn report_exits(&self, before: &[Option<Sighting>], monitor: &Monitor) {
        for server in self.servers.get().into_iter().flatten() {
            server.unexplained_restarts().await.into_iter().for_each(|it| _ = monitor.exited(it));
        }
        let each = before.iter().enumerate().map(|(number, it)| self.exit(number, it.as_ref()));
        for exit in join_all(each).await.into_iter().flatten() {
            monitor.exited(exit);
        }
    }

    async fn exit(&self, number: usize, before: Option<&Sighting>) -> Option<Observed> {
        let (before, deadline) = (before?, Instant::now() + REPLACED_WITHIN);
        let old = *before.listeners.first()?;
        let mut now = self.sighting(number).await?;
        while now.listeners.is_empty() && Instant::now() < deadline {
            sleep(PAUSE).await;
            now = self.sighting(number).await?;
        }
        let mut exit = Observed::new(self.nodes[number].name.clone(), ExitStatus::NoListener);
        exit.oom = (now.oom_kills > before.oom_kills).then_some(Oom::Host);
        if let Some(&new) = now.listeners.first() {
            // An engine reports the restarts of its containers.
            if self.managed.is_some()
                || now.listeners.iter().any(|it| before.listeners.contains(it))
            {
                return None;
            }
            let is_managed = before.manager.is_some() && before.manager == now.manager;
            exit.status = ExitStatus::Replaced { old, new };
            exit.requester = is_managed.then_some(Requester::Manager);
        }
        Some(exit)
    }

    async fn sighting(&self, number: usize) -> Option<Sighting> {
        let keeper: &Keeper = &self.keepers[number.min(self.keepers.len() - 1)];
        let mut node: NodeSpec = self.nodes[number].clone();
        let has_exits = node.role != NodeRole::Database && node.site.is_containerized();
        if has_exits || node.site.pod().is_some() {
            return None;
        }
        node.ip = self.firewall.moves().await.current_v4(node.ip);
        if let Site::Local { process } = &mut node.site {
            // A process named in the target would be returned even if it is gone.
            *process = None;
        }
        let sockets = keeper.sockets().await.ok()?;
        let listeners = processes::roots(&node, &sockets).unwrap_or_default();
        let manager = processes::managers(&node, &sockets).pop_first();
        let vmstat = keeper.machine().read("/proc/vmstat").await.unwrap_or_default();
        let count = |line: &str| line.strip_prefix("oom_kill ")?.parse().ok();
        Some(Sighting {
            listeners,
            manager,
            oom_kills: String::from_utf8_lossy(&vmstat).lines().find_map(count),
        })
    }
}
