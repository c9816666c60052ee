//! Leader lookups for faults that select nodes by role.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_checkers::history::Name;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use super::Session;
use crate::faults::upgrade::{self, UPGRADED};
use crate::faults::{Choice, FaultSpec, FaultTarget};
use crate::support::error::HarnessFault;

/// How long a cluster may take to name its leader when a fault needs it.
const PRIMARY_WITHIN: Duration = Duration::from_secs(10);
/// The same when the leader is only recorded.
const LEADER_WITHIN: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_millis(100);
const NO_PRIMARY: &str = "a fault targets the leader or a follower, but no leader was found";

/// Whether this is the error of [`Session::primary`].
pub fn is_missing_leader(error: &HarnessFault) -> bool {
    matches!(error, HarnessFault::Sandbox(message) if message.starts_with(NO_PRIMARY))
}

impl Session {
    /// The current leader.
    ///
    /// # Errors
    /// If none is found in time.
    pub async fn primary(&self) -> Result<Name, HarnessFault> {
        let deadline = Instant::now() + PRIMARY_WITHIN;
        loop {
            // A lookup that is sent during an election may hang until after the deadline.
            let is_last = Instant::now() >= deadline;
            let reason = match self.shared.driver.primary(&self.shared.cluster).await {
                Ok(Some(primary)) => return Ok(primary),
                Ok(None) => "no node is the leader".to_string(),
                Err(reason) => reason,
            };
            if is_last {
                return Err(HarnessFault::Sandbox(format!(
                    "{NO_PRIMARY} within {PRIMARY_WITHIN:?}: {reason}"
                )));
            }
            sleep(RETRY).await;
        }
    }

    /// An upgrade that names no nodes, with its current [order](upgrade::order). Other faults are unchanged.
    pub(super) async fn in_upgrade_order<'s>(
        &self,
        spec: &'s FaultSpec,
        turn: usize,
    ) -> Cow<'s, FaultSpec> {
        if !spec.is_upgrade() || matches!(spec.target, FaultTarget::Nodes(Choice::Nodes(_))) {
            return Cow::Borrowed(spec);
        }
        let driver = &self.shared.registers;
        // An election may be in progress. Without a leader, any order will do.
        let leaders = match driver.knows_primary() && self.primary().await.is_ok() {
            true => driver.primaries(&self.shared.cluster).await.unwrap_or_default(),
            false => Vec::new(),
        };
        tracing::info!("leaders before the upgrade: {}", leaders.join(" "));
        let upgraded = self.handles.nodes.iter().filter(|it| it.settings().contains_key(UPGRADED));
        let upgraded = Vec::from_iter(upgraded.map(|node| node.name().clone()));
        let drawn = upgrade::order(&spec.drawn, &upgraded, &leaders, turn);
        Cow::Owned(FaultSpec { drawn, ..spec.clone() })
    }

    /// Asks once, in the background, so that the fault is not delayed.
    pub fn look_up_leader(&self) -> JoinHandle<Option<Name>> {
        let shared = Arc::clone(&self.shared);
        tokio::spawn(async move {
            timeout(LEADER_WITHIN, shared.driver.primary(&shared.cluster)).await.ok()?.ok()?
        })
    }
}
