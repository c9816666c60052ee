//! Moves the rules, packet queues and probes of restarted nodes to their new network namespaces and addresses,
//! so that the faults in effect go on and can be verified.

use std::sync::{Arc, OnceLock};

use futures::future::try_join_all;
use splitbrain_checkers::history::Name;
use splitbrain_spec::NodeSpec;
use splitbrain_support::moves::Moves;

use super::connectivity::Rounds;
use super::filter::Quarantine;
use super::firewall::{Escape, Firewall, Update};
use super::probers::Probes;
use crate::access::Machine;
use crate::access::namespace::NamespaceMachine;
use crate::attach::agent::node_agent::KeeperError;
use crate::attach::links::AttachedLinks;
use crate::attach::links::protocol::Host;

pub struct Relocation {
    firewall: Arc<Firewall>,
    /// Set with the nemesis.
    pub observers: OnceLock<Observers>,
}

/// The parts of a run that have sockets in the nodes' network namespaces, or connect to the nodes.
pub struct Observers {
    pub rounds: Arc<Rounds>,
    pub probes: Option<Probes>,
    pub links: Option<Arc<AttachedLinks>>,
}

/// A node that runs again.
pub struct Arrival {
    /// The index of its keeper.
    pub keeper: usize,
    pub node: NodeSpec,
    /// The network namespace of one of its new processes.
    pub machine: Arc<NamespaceMachine>,
    /// Whether it could not communicate with other nodes despite a fault in the meantime.
    pub is_protected: bool,
}

/// No partition or link fault begins or ends while this exists.
pub struct Relocating<'a> {
    update: Update<'a>,
    observers: Option<&'a Observers>,
}

impl Arrival {
    /// See [`Update::enter`]. `None` too if the node has exited again.
    async fn enter(&self, update: &Update<'_>) -> Result<Option<u32>, String> {
        match update.enter(self.keeper, &self.machine).await {
            Err(_) if !self.machine.is_alive() => Ok(None),
            entered => entered.map_err(|error| error.to_string()),
        }
    }
}

impl Relocation {
    pub fn new(firewall: &Arc<Firewall>) -> Relocation {
        Relocation { firewall: Arc::clone(firewall), observers: OnceLock::new() }
    }

    /// Notes that a node's links may be down until it [arrives](Relocation::arrive), or until its [`Arrival`].
    pub fn depart(&self, node: &Name) {
        self.observers.get().inspect(|it| it.rounds.begin_outage(node));
    }

    /// Applies the rules in advance to a node that systemd is about to start.
    pub async fn expect(&self, node: &Name) -> Result<(), KeeperError> {
        self.firewall.expect(node).await
    }

    /// Applies the rules to a node that runs again in the same network namespace.
    pub async fn arrive(&self, node: &Name) -> Result<(), KeeperError> {
        let Some(Observers { rounds, .. }) = self.observers.get() else { return Ok(()) };
        crate::attach::follow(&self.firewall, rounds, rounds.clock).await?;
        rounds.end_outage(node);
        Ok(())
    }

    pub async fn begin(&self) -> Relocating<'_> {
        Relocating { update: self.firewall.update().await, observers: self.observers.get() }
    }
}

impl Relocating<'_> {
    /// Whether a partition or a link fault is in effect.
    pub fn has_fault(&self) -> bool {
        self.update.has_partition() || self.observers.is_some_and(|it| it.rounds.has_link_fault())
    }

    /// Saves the counters too. A quarantine lasts until the next arrival.
    pub async fn quarantine(&mut self, quarantine: Option<Quarantine>) -> Result<(), KeeperError> {
        self.update.count().await?;
        self.update.filter().quarantine(quarantine);
        self.update.apply().await
    }

    /// As [`Relocating::follow`], for the replacement of a pod. It has neither packet queues nor probers.
    pub async fn replace(
        &mut self,
        keeper: usize,
        machine: Arc<dyn Machine>,
        moves: &Moves,
        escape: Escape,
    ) -> Result<(), KeeperError> {
        let update = &mut self.update;
        update.count().await?;
        update.filter().relocate(moves);
        update.filter().quarantine(None);
        update.replace(keeper, machine).await?;
        update.apply().await?;
        if let Some(Observers { rounds, .. }) = self.observers {
            rounds.attempt(update.filter().attempts());
            rounds.end_outage(&escape.node);
        }
        update.note(escape);
        Ok(())
    }

    /// `moves` has every address that has changed since the start of the run. A node that has exited again is
    /// left for its next arrival.
    pub async fn follow(&mut self, moves: &Moves, arrivals: &[Arrival]) -> Result<(), String> {
        let update = &mut self.update;
        update.count().await.map_err(|error| error.to_string())?;
        update.filter().relocate(moves);
        let watchdogs = try_join_all(arrivals.iter().map(|it| it.enter(update))).await?;
        let mut hosts = Vec::new();
        for (Arrival { node, is_protected, .. }, watchdog) in arrivals.iter().zip(watchdogs) {
            let Some(process) = watchdog else { continue };
            hosts.push(Host { node: node.name.clone(), process, ip: node.ip });
            update.note(Escape { node: node.name.clone(), was_quarantined: *is_protected });
        }
        if let Some(links) = self.observers.and_then(|it| it.links.as_ref()) {
            links.move_queues(&hosts).await.map_err(|error| error.to_string())?;
        }
        update.filter().quarantine(None);
        update.apply().await.map_err(|error| error.to_string())?;
        let Some(Observers { rounds, probes, .. }) = self.observers else { return Ok(()) };
        if let Some(probes) = probes {
            probes.relocate(hosts, moves).await.map_err(|error| error.to_string())?;
        }
        rounds.attempt(update.filter().attempts());
        let running = arrivals.iter().filter(|it| it.machine.is_alive());
        running.for_each(|it| rounds.end_outage(&it.node.name));
        Ok(())
    }
}
