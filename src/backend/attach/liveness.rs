//! Crashes on an attached cluster. splitbrain sees no exit status there, only whether the server's
//! processes are the same at the end of the run as at its start. `containers` records the exits of whole containers.

use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::Name;
use tokio::time::{Instant, sleep};

use super::host::is_patroni;
use super::keeper::Keeper;
use super::{AttachedCluster, processes};
use crate::backend::cluster::monitor::Monitor;
use crate::spec::{NodeRole, NodeSpec, Site};
use crate::store::exits::{Cause, Exit};
use crate::support::clock::Clock;

/// How long a supervisor gets to replace a server that is gone.
const REPLACED_WITHIN: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(500);

/// A server at one instant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sighting {
    /// The processes that listen at its address.
    listeners: Vec<u32>,
    /// The Patroni process beside it, which restarts the server to demote it.
    manager: Option<u32>,
    /// The OOM kills of its machine since boot.
    oom_kills: Option<u64>,
}

impl AttachedCluster {
    /// The server of each node; `None` where it cannot be seen.
    pub async fn sightings(&self) -> Vec<Option<Sighting>> {
        join_all((0..self.nodes.len()).map(|number| self.sighting(number))).await
    }

    /// Records the servers that are gone since `before`, or were replaced without a fault.
    pub async fn record_exits(&self, before: &[Option<Sighting>], monitor: &Monitor, clock: Clock) {
        let each =
            self.nodes.iter().zip(before).enumerate().map(|(number, (node, before))| async move {
                let name: &Name = &node.name;
                // Without a listener at the start there is nothing to compare.
                let before = before.as_ref().filter(|before| !before.listeners.is_empty())?;
                if monitor.is_held_down(name)
                    || monitor.exits().exits.iter().any(|exit| exit.node == *name)
                {
                    return None;
                }
                let deadline = Instant::now() + REPLACED_WITHIN;
                let mut now = self.sighting(number).await?;
                while now.listeners.is_empty() && Instant::now() < deadline {
                    sleep(PAUSE).await;
                    now = self.sighting(number).await?;
                }
                let is_explained = monitor.was_restarted(name)
                    || self.managed.is_some()
                    || before.manager.is_some() && before.manager == now.manager;
                let (status, cause) = compare(before, &now, is_explained)?;
                let last_sign = monitor.last_response(name).filter(|_| now.listeners.is_empty());
                let exit =
                    Exit::crash(name.clone(), last_sign.unwrap_or_else(|| clock.now()), &status);
                let after = monitor.unconfirmed_restart(name).map(|restart| restart.fault);
                Some(Exit { after, cause, ..exit })
            });
        join_all(each).await.into_iter().flatten().for_each(|exit| monitor.record(exit));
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
        let manager = processes::companions(&node, &sockets).into_iter().find(|it| is_patroni(*it));
        let vmstat = keeper.machine().read("/proc/vmstat").await.unwrap_or_default();
        let count = |line: &str| line.strip_prefix("oom_kill ")?.parse().ok();
        Some(Sighting {
            listeners,
            manager,
            oom_kills: String::from_utf8_lossy(&vmstat).lines().find_map(count),
        })
    }
}

/// The status and cause to record, if the server exited between two sightings.
fn compare(before: &Sighting, now: &Sighting, was_restarted: bool) -> Option<(String, Cause)> {
    let was = before.listeners.first()?;
    let Some(is) = now.listeners.first() else {
        let cause = match now.oom_kills > before.oom_kills {
            true => Cause::Unclear("The OOM killer was active on its machine".into()),
            false => Cause::Crash,
        };
        return Some(("no process listens at its address".into(), cause));
    };
    let is_same = before.listeners.iter().any(|process| now.listeners.contains(process));
    let why = "It crashed or was restarted from outside. See its log";
    (!is_same && !was_restarted)
        .then(|| (format!("process {was} was replaced by {is}"), Cause::Unclear(why.into())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_is_gone_crashed_and_one_that_was_replaced_may_have() {
        let cause = |listeners: &[u32], oom_kills, was_restarted| {
            let before = Sighting { listeners: vec![7, 8], manager: None, oom_kills: Some(1) };
            let now = Sighting {
                listeners: listeners.to_vec(),
                manager: None,
                oom_kills: Some(oom_kills),
            };
            compare(&before, &now, was_restarted).map(|(_, cause)| cause)
        };
        assert_eq!(cause(&[7, 9], 2, false), None);
        assert_eq!(cause(&[9], 1, true), None);
        assert_eq!(cause(&[], 1, true), Some(Cause::Crash));
        assert!(matches!(cause(&[], 2, false), Some(Cause::Unclear(_))));
        assert!(matches!(cause(&[9], 1, false), Some(Cause::Unclear(_))));
    }
}
