//! Waits until nodes are ready, where no client of the workload shows it.

use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_checkers::history::{Name, Time};
use tokio::time::{Instant, sleep};

use super::Session;
use crate::support::text;

/// Between two probes of a node.
const PAUSE: Duration = Duration::from_millis(250);

impl Session {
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
