//! The nemesis of the sandbox.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Partition;

use super::apply::{self, ApplyError};
use super::cut::Cut;
use super::{Active, Nemesis, rules, verify};
use crate::sandbox::{Network, Prober, Stream, TICK, ask_for_short_slices};
use crate::support::clock::Clock;
use crate::support::error::HarnessFault;

/// How long to wait after a heal for a probe on every link that was cut.
const HEAL_LIMIT: Duration = Duration::from_secs(5);
/// How long a set of links stays blocked at least, if it replaces another or is replaced.
const SHORTEST: Duration = Duration::from_millis(25);
/// How far back to look for a probe if a link fault delayed or dropped probes before the partition.
const BEFORE_LINK_FAULTS: Duration = Duration::from_secs(120);

/// Injects and heals partitions between the sandbox's nodes. Each call blocks for tens of milliseconds,
/// so the async methods run it on a separate thread.
#[derive(Clone)]
pub struct SandboxNemesis {
    network: Arc<Network>,
    prober: Arc<Prober>,
    clock: Clock,
    /// When links were last all open: the injection of the first of the partitions that replaced each other.
    blocked_since: Arc<Mutex<Time>>,
}

impl SandboxNemesis {
    /// A nemesis for these nodes; `clock` is the prober's.
    pub fn new(network: Arc<Network>, prober: Arc<Prober>, clock: Clock) -> SandboxNemesis {
        SandboxNemesis { network, prober, clock, blocked_since: Arc::default() }
    }

    /// As [`Nemesis::cut`], on this thread.
    ///
    /// # Errors
    /// If a rule could not be applied. Some may be in effect then, so the run has to end.
    pub fn cut_blocking(&self, cut: Cut) -> Result<Active, ApplyError> {
        ask_for_short_slices();
        let addresses = self.network.addresses();
        let (families, second_ip) = (self.prober.families(), self.network.has_second_addresses());
        let texts = rules::apply_texts(&cut.links, &addresses, families, second_ip);
        let armed = apply::arm(&self.network, &texts)?;
        let commanded = self.clock.now();
        *self.blocked_since() = commanded;
        armed.fire()?;
        Ok(Active { cut, commanded, applied: self.clock.now() })
    }

    /// As [`Nemesis::heal`], on this thread. Waits until probes get through on every link, or five
    /// seconds.
    ///
    /// # Errors
    /// If a rule could not be read or removed: the run has to end.
    pub fn heal_blocking(&self, active: Active) -> Result<Partition, ApplyError> {
        ask_for_short_slices();
        let addresses = self.network.addresses();
        let families = self.prober.families();
        let undo = rules::undo_texts(&active.cut.links, &addresses, families);
        let armed = apply::arm(&self.network, &undo)?;
        if *self.blocked_since() < active.commanded {
            self.wait_for_evidence(&active);
        }
        let dropped = self.dropped_packets()?;
        self.prober.hurry();
        let heal_commanded = self.clock.now();
        armed.fire()?;
        self.wait_for_probes(&active.cut, heal_commanded);
        self.prober.take_time();
        for ((node, family), saved) in apply::save(&self.network, families)? {
            if !rules::is_gone(&saved) {
                return Err(ApplyError::StillThere { node, family: family.name() });
            }
        }
        Ok(self.verify(&active, heal_commanded, &dropped))
    }

    fn replace_blocking(
        &self,
        active: Active,
        cut: Cut,
    ) -> Result<(Partition, Active), ApplyError> {
        ask_for_short_slices();
        let (addresses, families) = (self.network.addresses(), self.prober.families());
        let second_ip = self.network.has_second_addresses();
        let texts =
            rules::replace_texts(&active.cut.links, &cut.links, &addresses, families, second_ip);
        let armed = apply::arm(&self.network, &texts)?;
        self.wait_for_evidence(&active);
        let dropped = self.dropped_packets()?;
        let commanded = self.clock.now();
        armed.fire()?;
        let applied = self.clock.now();
        let ended =
            Partition { healed: Some(applied), ..self.verify(&active, commanded, &dropped) };
        Ok((ended, Active { cut, commanded, applied }))
    }

    fn verify(
        &self,
        active: &Active,
        heal_commanded: Time,
        dropped: &BTreeMap<Stream, u64>,
    ) -> Partition {
        let nodes = self.network.names();
        let since = *self.blocked_since();
        // A link fault verifies the links that it holds packets on.
        let held_back = self.prober.held_back_since(since);
        let before = if held_back.is_empty() { verify::BEFORE } else { BEFORE_LINK_FAULTS };
        let mut probes = self.prober.log(since - before);
        let is_cut = |stream: &Stream| active.cut.links.contains(&stream.link);
        probes.retain(|stream, _| is_cut(stream) || !held_back.contains(&stream.link));
        let course = active.course(&nodes, heal_commanded);
        verify::judge(&verify::Observation { course, dropped, probes: &probes })
    }

    /// Two changes may be due within milliseconds. The set of links between them still has to be probed.
    fn wait_for_evidence(&self, active: &Active) {
        let until = active.applied + SHORTEST;
        while self.clock.now() < until {
            self.prober.hurry();
            thread::sleep(until.since(self.clock.now()));
            self.prober.take_time();
        }
    }

    fn blocked_since(&self) -> MutexGuard<'_, Time> {
        self.blocked_since.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn wait_for_probes(&self, cut: &Cut, heal_commanded: Time) {
        let deadline = heal_commanded + HEAL_LIMIT;
        let seen = || {
            let probes = self.prober.log(heal_commanded - verify::BEFORE);
            verify::healed(cut, heal_commanded, &probes).is_some()
        };
        while !seen() && self.clock.now() < deadline {
            thread::sleep(TICK);
        }
    }

    /// What the rules that are there have dropped so far, by link and family.
    fn dropped_packets(&self) -> Result<BTreeMap<Stream, u64>, ApplyError> {
        let mut dropped = BTreeMap::new();
        for ((node, family), saved) in apply::save(&self.network, self.prober.families())? {
            let counted = rules::counters(&saved).map_err(|line| {
                let program = apply::saver(family);
                ApplyError::Unreadable { program, node, line: line.to_string() }
            })?;
            let counted = counted.into_iter();
            dropped.extend(counted.map(|(link, packets)| (Stream { link, family }, packets)));
        }
        Ok(dropped)
    }
}

#[async_trait]
impl Nemesis for SandboxNemesis {
    async fn cut(&self, cut: Cut) -> Result<Active, HarnessFault> {
        let nemesis = self.clone();
        blocking(move || nemesis.cut_blocking(cut)).await
    }

    async fn heal(&self, active: Active) -> Result<Partition, HarnessFault> {
        let nemesis = self.clone();
        blocking(move || nemesis.heal_blocking(active)).await
    }

    async fn replace(&self, active: Active, cut: Cut) -> Result<(Partition, Active), HarnessFault> {
        let nemesis = self.clone();
        blocking(move || nemesis.replace_blocking(active, cut)).await
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ApplyError> + Send + 'static,
) -> Result<T, HarnessFault> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|panic| HarnessFault::Sandbox(format!("the nemesis panicked: {panic}")))?
        .map_err(|error| HarnessFault::Sandbox(error.to_string()))
}
