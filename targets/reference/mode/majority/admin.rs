//! Leader transfer (section 3.10 of Ongaro's thesis), snapshots and log compaction.

use openraft::{EmptyNode, LogId, RaftMetrics};
use tokio::time::{Duration, timeout};

use super::{Majority, Message};
use crate::reference::admin::Admin;
use crate::reference::peers::MESSAGE_LIMIT;

/// How long writes are refused while the successor catches up.
const CATCH_UP_LIMIT: Duration = Duration::from_secs(1);
const STEP_LIMIT: Duration = Duration::from_secs(5);

impl Majority {
    pub(super) async fn run_admin(&self, operation: Admin) -> Result<(), String> {
        match operation {
            Admin::TransferLeader { to: Some(to) } => self.transfer(&to).await,
            Admin::TransferLeader { to: None } => Err("this mode requires a successor".to_owned()),
            Admin::Snapshot => self.snapshot().await.map(drop),
            Admin::Compact => {
                self.machine.compact_events();
                let last = self.snapshot().await?;
                let purge = self.raft.trigger().purge_log(last.index).await;
                purge.map_err(|error| error.to_string())?;
                self.reach("the log purge", STEP_LIMIT, |now| now.purged >= Some(last)).await
            }
            Admin::Defragment => self.log.defragment(),
        }
    }

    async fn transfer(&self, to: &str) -> Result<(), String> {
        let (own, successor) = (self.node.index, self.id_of(to)?);
        if self.leader().as_deref() != Some(&*self.node.name) {
            return Err(format!("{} is not the leader", self.node.name));
        }
        if successor == own {
            return Err(format!("{to} is already the leader"));
        }
        // A successor that lacks an entry would lose the election.
        let _no_writes = self.transfer.try_lock().map_err(|_| "a transfer is in progress")?;
        let has_caught_up = |now: &RaftMetrics<u64, EmptyNode>| {
            let matched = now.replication.as_ref().and_then(|all| *all.get(&successor)?);
            matched.is_some_and(|matched| Some(matched.index) >= now.last_log_index)
        };
        self.reach("replication to the successor", CATCH_UP_LIMIT, has_caught_up).await?;
        // Voters reject the successor while the leader lease lasts. This node must not win the next round.
        self.raft.runtime_config().elect(false);
        scopeguard::defer!(self.raft.runtime_config().elect(true));
        let call = self.node.peers.call(to, &Message::TimeoutNow, MESSAGE_LIMIT).await;
        let started: Result<(), String> = call.map_err(|error| error.to_string())?;
        started?;
        let has_moved =
            |now: &RaftMetrics<u64, EmptyNode>| now.current_leader.is_some_and(|id| id != own);
        self.reach("the election", STEP_LIMIT, has_moved).await
    }

    /// Returns the last entry that the snapshot is known to cover.
    async fn snapshot(&self) -> Result<LogId<u64>, String> {
        let applied = self.raft.metrics().borrow().last_applied;
        let applied = applied.ok_or("nothing has been applied yet")?;
        self.raft.trigger().snapshot().await.map_err(|error| error.to_string())?;
        self.reach("the snapshot", STEP_LIMIT, |now| now.snapshot >= Some(applied)).await?;
        Ok(applied)
    }

    async fn reach(
        &self,
        step: &str,
        limit: Duration,
        is_reached: impl FnMut(&RaftMetrics<u64, EmptyNode>) -> bool,
    ) -> Result<(), String> {
        let mut metrics = self.raft.metrics();
        match timeout(limit, metrics.wait_for(is_reached)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) => Err("the node is shutting down".to_owned()),
            Err(_) => Err(format!("{step} timed out after {limit:?}")),
        }
    }
}
