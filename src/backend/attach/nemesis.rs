//! Cuts and heals links between nodes that run already, and proves it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::{Link, Partition};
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
    /// When links were last all open: the injection of the first of the partitions that replaced each other.
    blocked_since: Mutex<Time>,
}

impl AttachedNemesis {
    pub fn new(
        clock: Clock,
        nodes: Vec<Name>,
        firewall: Arc<Firewall>,
        rounds: Arc<Rounds>,
        prober: Option<Prober>,
    ) -> AttachedNemesis {
        let (going_on, blocked_since) = Default::default();
        AttachedNemesis { clock, nodes, firewall, rounds, prober, going_on, blocked_since }
    }

    async fn try_to_cut(&self, cut: Cut) -> Result<Active, KeeperError> {
        follow(&self.firewall, &self.rounds, self.clock).await?;
        self.firewall.refresh().await?;
        self.rounds.make_until_whole(self.clock.now() + READY_LIMIT).await?;
        let (commanded, applied) = self.firewall.cut(&cut.links, self.clock).await?;
        *self.blocked_since.lock().await = commanded;
        self.start_rounds().await;
        Ok(Active { cut, commanded, applied })
    }

    async fn start_rounds(&self) {
        let rounds = Arc::clone(&self.rounds);
        *self.going_on.lock().await = Some(tokio::spawn(async move { rounds.go_on().await }));
    }

    /// Ends `active` and blocks `next`, which is empty for a heal. Returns the record of `active`, and
    /// when `next` was in effect.
    async fn try_to_end(
        &self,
        active: &Active,
        next: &BTreeSet<Link>,
    ) -> Result<(Partition, Time), KeeperError> {
        if let Some(going_on) = self.going_on.lock().await.take() {
            if going_on.is_finished() {
                if let Ok(error) = going_on.await {
                    return Err(error);
                }
            } else {
                going_on.abort();
            }
        }
        let since = *self.blocked_since.lock().await;
        // Two changes may be due within moments. The set of links between them still has to be tested.
        let is_chained = since < active.commanded || !next.is_empty();
        if is_chained && self.rounds.since(active.applied).is_empty() {
            self.rounds.make().await?;
        }
        // A server may have been restarted since the last look.
        follow(&self.firewall, &self.rounds, self.clock).await?;
        let (dropped, doubts) = self.firewall.seen().await?;
        let (heal_commanded, applied) = self.firewall.cut(next, self.clock).await?;
        if next.is_empty() {
            self.prober.iter().for_each(Prober::hurry);
            self.rounds.make_until_whole(applied + HEAL_LIMIT).await?;
        } else {
            self.start_rounds().await;
        }
        let probes = self.prober.as_ref().map(|prober| prober.log(since - verify::BEFORE));
        // The rounds of the partitions that this one replaced have verified those.
        let mut rounds = self.rounds.since(since - BEFORE);
        rounds.retain(|round| round.ended <= since || round.began >= active.commanded);
        let mut record = judge(&Observation {
            course: active.course(&self.nodes, heal_commanded),
            dropped: &dropped,
            rounds: &rounds,
            probes: probes.as_ref(),
            doubts: &doubts,
        });
        if !next.is_empty() {
            record.healed = Some(applied);
        }
        Ok((record, applied))
    }
}

#[async_trait]
impl Nemesis for AttachedNemesis {
    async fn cut(&self, cut: Cut) -> Result<Active, HarnessFault> {
        self.try_to_cut(cut).await.map_err(fault)
    }

    async fn heal(&self, active: Active) -> Result<Partition, HarnessFault> {
        Ok(self.try_to_end(&active, &BTreeSet::new()).await.map_err(fault)?.0)
    }

    async fn replace(&self, active: Active, cut: Cut) -> Result<(Partition, Active), HarnessFault> {
        let (ended, applied) = self.try_to_end(&active, &cut.links).await.map_err(fault)?;
        let commanded = ended.heal_commanded;
        Ok((ended, Active { cut, commanded, applied }))
    }
}

fn fault(error: KeeperError) -> HarnessFault {
    HarnessFault::Sandbox(error.to_string())
}
