//! Cuts and heals links between nodes that run already, and proves it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Partition;
use tokio::sync::Mutex;
use tokio::task::JoinHandle;

use super::firewall::Firewall;
use super::follow;
use super::keeper::KeeperError;
use super::rounds::Rounds;
use super::verify::{Observation, judge};
use crate::faults::partition::{Active, Cut, Nemesis, verify};
use crate::sandbox::Prober;
use crate::support::clock::Clock;
use crate::support::error::HarnessFault;

/// How long to wait before a cut until all can connect, where a busy machine keeps one from it.
const READY_LIMIT: Duration = Duration::from_secs(3);
/// How long to wait after a heal until all can connect again.
const HEAL_LIMIT: Duration = Duration::from_secs(5);
/// A cut is applied after the round that shows how it was before; how far back that may be.
const BEFORE: Duration = Duration::from_secs(5);

/// The nemesis of an attached cluster.
pub struct AttachedNemesis {
    clock: Clock,
    nodes: Vec<Name>,
    firewall: Arc<Firewall>,
    rounds: Arc<Rounds>,
    /// Where they can run.
    prober: Option<Prober>,
    /// The rounds that are made while a cut lasts.
    going_on: Mutex<Option<JoinHandle<KeeperError>>>,
}

impl AttachedNemesis {
    pub fn new(
        clock: Clock,
        nodes: Vec<Name>,
        firewall: Arc<Firewall>,
        rounds: Arc<Rounds>,
        prober: Option<Prober>,
    ) -> AttachedNemesis {
        AttachedNemesis { clock, nodes, firewall, rounds, prober, going_on: Mutex::new(None) }
    }

    async fn try_to_cut(&self, cut: Cut) -> Result<Active, KeeperError> {
        follow(&self.firewall, &self.rounds, self.clock).await?;
        self.firewall.refresh().await?;
        self.rounds.make_until_whole(self.clock.now() + READY_LIMIT).await?;
        let (commanded, applied) = self.firewall.cut(&cut.links, self.clock).await?;
        let rounds = Arc::clone(&self.rounds);
        let going_on = tokio::spawn(async move { rounds.go_on().await });
        *self.going_on.lock().await = Some(going_on);
        Ok(Active { cut, commanded, applied })
    }

    async fn try_to_heal(&self, active: &Active) -> Result<Partition, KeeperError> {
        if let Some(going_on) = self.going_on.lock().await.take() {
            if going_on.is_finished() {
                if let Ok(error) = going_on.await {
                    return Err(error);
                }
            } else {
                going_on.abort();
            }
        }
        // Who was restarted since the last look is still to be seen.
        follow(&self.firewall, &self.rounds, self.clock).await?;
        let (dropped, doubts) = self.firewall.seen().await?;
        let (heal_commanded, healed) = self.firewall.cut(&BTreeSet::new(), self.clock).await?;
        if let Some(prober) = &self.prober {
            prober.hurry();
        }
        self.rounds.make_until_whole(healed + HEAL_LIMIT).await?;
        let probes = self.prober.as_ref();
        let probes = probes.map(|prober| prober.log(active.commanded - verify::BEFORE));
        Ok(judge(&Observation {
            course: active.course(&self.nodes, heal_commanded),
            dropped: &dropped,
            rounds: &self.rounds.since(active.commanded - BEFORE),
            probes: probes.as_ref(),
            doubts: &doubts,
        }))
    }
}

#[async_trait]
impl Nemesis for AttachedNemesis {
    async fn cut(&self, cut: Cut) -> Result<Active, HarnessFault> {
        self.try_to_cut(cut).await.map_err(fault)
    }

    async fn heal(&self, active: Active) -> Result<Partition, HarnessFault> {
        self.try_to_heal(&active).await.map_err(fault)
    }
}

fn fault(error: KeeperError) -> HarnessFault {
    HarnessFault::Sandbox(error.to_string())
}
