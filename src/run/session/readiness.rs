//! Waits until nodes are ready, where no client of the workload shows it.

use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_checkers::history::{Name, Time};
use tokio::time::{Instant, sleep};

use super::Session;
use crate::support::text;

/// Between two probes of a node.
const PAUSE: Duration = Duration::from_millis(250);
/// How long a node without a ready probe may take to listen.
const LISTENS_WITHIN: Duration = Duration::from_secs(30);

impl Session {
    /// Waits until these nodes of the sandbox pass their ready probe, or listen if they have none. Responses
    /// to clients do not show that, because a driver may route around a node. `recovers` judges a timeout.
    pub async fn until_started(&self, nodes: &[Name]) {
        for node in self.handles.nodes.iter().filter(|node| nodes.contains(node.name())) {
            let deadline = Instant::now() + node.ready_within().unwrap_or(LISTENS_WITHIN);
            while Instant::now() < deadline
                && (node.listening_ports().is_empty() || node.probe_ready().await.is_err())
            {
                sleep(PAUSE).await;
            }
        }
    }

    /// Returns when each of these nodes has been ready once.
    ///
    /// # Errors
    /// A node that is still not ready after this time, with the reason.
    pub async fn until_ready(&self, nodes: &[Name], within: Duration) -> Result<(), String> {
        let (since, deadline) = (self.shared.clock.now(), Instant::now() + within);
        let probes = self.handles.readiness();
        let delay = |node: &Name| {
            probes
                .iter()
                .find(|(name, _)| name == node)
                .map_or(Duration::ZERO, |(_, it)| it.delay())
        };
        let wait = async |node: &Name| loop {
            match self.check_ready(node, since).await {
                Err(_) if Instant::now() < deadline + delay(node) => sleep(PAUSE).await,
                result => {
                    let (node, within) = (self.topology.label(node), text::duration(within));
                    return result
                        .map_err(|why| format!("{node} was not ready within {within}: {why}"));
                }
            }
        };
        try_join_all(nodes.iter().map(wait)).await.map(drop)
    }

    /// For a database node either sign is enough: its ready probe may expect a role that has failed over,
    /// and a follower may refuse reads.
    async fn check_ready(&self, node: &Name, since: Time) -> Result<(), String> {
        let mut read = Ok(());
        if let Some(clients) = self.clients.iter().find(|clients| clients.node == *node) {
            read = clients.first_answer(Duration::ZERO).await;
            if read.is_ok() {
                return read;
            }
        }
        self.monitor.check_running(node)?;
        match self.handles.readiness().into_iter().find(|(name, _)| name == node) {
            Some((_, readiness)) => readiness.check(since).await,
            None => read,
        }
    }
}
