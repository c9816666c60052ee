//! Notices that containers exit and start, and moves rules, probes and clients to their new network
//! namespaces and addresses.
//!
//! While a container starts during a network fault, the others drop packets from all unused addresses of its
//! networks. A fault of `clients` that overlaps a restart is unverified.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_containers::engine::{Endpoint, Listed};
use splitbrain_support::moves::Moves;
use splitbrain_support::netns;

use super::{Container, Containers, Instance};
use crate::attach::partition::filter::Quarantine;
use crate::attach::partition::relocation::{Arrival, Relocating};

/// How often processes are checked while all containers run, and how often the engine is asked otherwise.
const CHECK: Duration = Duration::from_millis(50);
const POLL: Duration = Duration::from_millis(250);
pub(super) const PROJECT: &str = "com.docker.compose.project";

/// Where the rules and the clients take the containers to be.
pub(super) struct Places {
    all: Vec<Place>,
    pub is_closed: bool,
}

struct Place {
    /// Of the instance that was followed. `None` while the container is down.
    serial: Option<u64>,
    /// The last known ones.
    endpoints: Vec<Endpoint>,
    /// Whether another container may have taken them. Until then the clients keep their connections.
    is_vacated: bool,
}

impl Places {
    pub fn new(containers: &[Container]) -> Places {
        let place = |it: &Container| Place {
            serial: Some(0),
            endpoints: it.first.endpoints(),
            is_vacated: false,
        };
        Places { all: containers.iter().map(place).collect(), is_closed: false }
    }

    /// The container to start next. Docker assigns the lowest free address, so this order usually keeps them.
    pub fn first_to_start(&self, due: &[usize]) -> Option<usize> {
        let precedes = |a: usize, b: usize| {
            let is_lower = |own: &Endpoint| {
                self.all[b].endpoints.iter().any(|it| is_alike(own, it) && own.ip < it.ip)
            };
            self.all[a].endpoints.iter().any(is_lower)
        };
        due.iter().copied().min_by_key(|&it| due.iter().filter(|&&a| precedes(a, it)).count())
    }

    fn vacate(&mut self, except: Option<usize>) {
        for (index, place) in self.all.iter_mut().enumerate() {
            place.is_vacated |= place.serial.is_none() && Some(index) != except;
        }
    }
}

/// The moves of one container. `current` is empty while it is down.
pub(super) fn moved(
    original: Vec<Endpoint>,
    current: &[Endpoint],
) -> impl Iterator<Item = (IpAddr, Option<IpAddr>)> {
    let now = |old: &Endpoint| current.iter().find(|it| is_alike(old, it)).map(|it| it.ip);
    original.into_iter().map(move |old| (old.ip, now(&old)))
}

fn is_alike(a: &Endpoint, b: &Endpoint) -> bool {
    a.network == b.network && a.ip.is_ipv4() == b.ip.is_ipv4()
}

impl Containers {
    /// Returns only with an error.
    pub(super) async fn track(self: &Arc<Self>) -> String {
        loop {
            let is_whole = self.all.iter().all(|it| it.running().is_some());
            tokio::time::sleep(if is_whole { CHECK } else { POLL }).await;
            if let Err(error) = self.refresh(&mut *self.places.lock().await).await {
                return format!("cannot follow the containers: {error}");
            }
        }
    }

    /// Follows what has happened without a start by this run.
    pub(super) async fn refresh(self: &Arc<Self>, places: &mut Places) -> Result<(), String> {
        try_join_all((0..self.all.len()).map(|index| self.observe(index))).await?;
        let serials = self.all.iter().map(|it| it.running().map(|instance| instance.serial));
        if !serials.eq(places.all.iter().map(|place| place.serial)) {
            self.follow(&mut self.relocation.begin().await, places, None).await?;
        }
        self.publish(places).await
    }

    /// Notes the exit of a container's instance, and the start of the next.
    pub(super) async fn observe(self: &Arc<Self>, index: usize) -> Result<(), String> {
        let container = &self.all[index];
        let _observing = container.observing.lock().await;
        if container.running().is_some() {
            return Ok(());
        }
        self.note_exit(index);
        let Some(now) = self.engine.inspect(&container.name).await? else { return Ok(()) };
        // `docker compose up` may have replaced it under the same name.
        let is_ours = now.config.labels.get(PROJECT) == container.first.config.labels.get(PROJECT);
        let mut state = container.state();
        if is_ours && now.state.started_at > state.instance.started {
            let serial = state.instance.serial + 1;
            state.instance = Instance::new(serial, &container.node, &container.name, &now);
            (state.has_exited, state.is_paused) = (false, false);
            drop(state);
            self.learn_secrets(&now);
            self.report_running(index, true);
            container.serial.send_replace(serial);
        }
        Ok(())
    }

    fn report_running(&self, index: usize, is_running: bool) {
        if let Some(recording) = self.recording.get() {
            recording.monitor.set_running(&self.all[index].node.name, is_running);
        }
    }

    fn note_exit(self: &Arc<Self>, index: usize) {
        let mut state = self.all[index].state();
        if std::mem::replace(&mut state.has_exited, true) {
            return;
        }
        let instance = state.instance.clone();
        drop(state);
        self.disconnect(index);
        self.report_running(index, false);
        if !instance.is_doomed {
            let exit = tokio::spawn(Arc::clone(self).record_exit(index, instance));
            self.tasks().exits.push(exit);
        }
    }

    /// Notes that the network namespace that a container has created goes down.
    pub(super) fn disconnect(&self, owner: usize) {
        let nodes = self.all.iter().filter(|it| it.owner == owner);
        nodes.for_each(|it| self.relocation.depart(&it.node.name));
    }

    /// Starts a container so that the network faults in effect apply to it from the first packet on.
    pub(super) async fn start(
        self: &Arc<Self>,
        index: usize,
        places: &mut Places,
    ) -> Result<(), String> {
        let container = &self.all[index];
        places.vacate(Some(index));
        self.publish(places).await?;
        let mut relocating = self.relocation.begin().await;
        let mut is_protected = true;
        if relocating.has_fault() {
            let quarantine = self.quarantine(&places.all[index].endpoints).await?;
            is_protected = quarantine.subnets.iter().all(|(_, prefix)| *prefix > 0);
            if is_protected {
                relocating.quarantine(Some(quarantine)).await.map_err(|error| error.to_string())?;
            }
        }
        let id = container.state().instance.id.clone();
        let started = self.engine.start(&id).await;
        if started.is_ok() {
            container.state().is_stopped = false;
            let noted = self.keepers[index].note_started(&self.journal_key(index)).await;
            noted.map_err(|error| error.to_string())?;
            self.observe(index).await?;
        }
        // Also ends the quarantine.
        self.follow(&mut relocating, places, is_protected.then_some(index)).await?;
        drop(relocating);
        started.map_err(|error| format!("cannot start container {}: {error}", container.name))?;
        self.publish(places).await
    }

    /// The free addresses in the networks of these endpoints.
    async fn quarantine(&self, endpoints: &[Endpoint]) -> Result<Quarantine, String> {
        let mut used = netns::addresses(std::process::id());
        used.extend(self.engine.list(false).await?.iter().flat_map(Listed::addresses));
        let running = self.all.iter().filter_map(Container::running);
        used.extend(running.flat_map(|instance| instance.endpoints).map(|it| it.ip));
        Ok(Quarantine { subnets: endpoints.iter().map(|it| (it.ip, it.prefix)).collect(), used })
    }

    /// `protected` is the container that could not escape the network faults.
    async fn follow(
        &self,
        relocating: &mut Relocating<'_>,
        places: &mut Places,
        protected: Option<usize>,
    ) -> Result<(), String> {
        let mut arrivals = Vec::new();
        for (owner, (container, place)) in self.all.iter().zip(&mut places.all).enumerate() {
            let running = container.running();
            let before = std::mem::replace(&mut place.serial, running.as_ref().map(|it| it.serial));
            let Some(instance) = running.filter(|_| before != place.serial) else { continue };
            (place.endpoints, place.is_vacated) = (instance.endpoints.clone(), false);
            let nodes = self.all.iter().enumerate();
            let nodes = nodes.filter(|(_, it)| it.owner == owner && it.node.has_own_network());
            arrivals.extend(nodes.map(|(keeper, it)| Arrival {
                keeper,
                node: it.node.clone(),
                machine: Arc::clone(&instance.machine),
                is_protected: protected == Some(owner),
            }));
        }
        if !arrivals.is_empty() {
            places.vacate(None);
        }
        let moves = self.moves(places, |place| place.serial.is_some());
        relocating.follow(&moves, &arrivals).await
    }

    /// Tells the clients and the command where the containers are.
    async fn publish(&self, places: &Places) -> Result<(), String> {
        let moves = self.moves(places, |place| !place.is_vacated);
        if self.addresses.publish(moves.clone()) {
            tracing::info!(?moves, "addresses changed");
        }
        let servers = self.all.iter().filter(|it| it.port.is_some()).map(|it| it.node.ip.into());
        let moves: Moves = servers.map(|ip| (ip, moves.get(ip))).collect();
        self.redirect.update(moves).await
    }

    fn moves(&self, places: &Places, has_addresses: fn(&Place) -> bool) -> Moves {
        let mut moves = Vec::new();
        for (container, place) in self.all.iter().zip(&places.all) {
            let current = if has_addresses(place) { &place.endpoints[..] } else { &[] };
            moves.extend(moved(container.first.endpoints(), current));
        }
        moves.into_iter().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Network N is 10.0.N.0/24.
    fn endpoints(hosts: &[(u8, u8)]) -> Vec<Endpoint> {
        let endpoint = |&(network, host): &(u8, u8)| Endpoint {
            network: network.to_string(),
            ip: [10, 0, network, host].into(),
            prefix: 24,
        };
        hosts.iter().map(endpoint).collect()
    }

    #[test]
    fn each_address_moves_within_its_network() {
        let (before, after) = (endpoints(&[(1, 2), (2, 2)]), endpoints(&[(2, 5)]));
        let expected = [(before[0].ip, None), (before[1].ip, Some(after[0].ip))];
        assert_eq!(Vec::from_iter(moved(before, &after)), expected);
    }

    #[test]
    fn containers_start_in_the_order_of_their_addresses() {
        let place = |hosts: &[(u8, u8)]| Place {
            serial: None,
            endpoints: endpoints(hosts),
            is_vacated: false,
        };
        let all = vec![place(&[(1, 2), (2, 4)]), place(&[(2, 3)]), place(&[(2, 2)])];
        let places = Places { all, is_closed: false };
        let firsts = [&[0, 1, 2][..], &[0, 1], &[0], &[]].map(|due| places.first_to_start(due));
        assert_eq!(firsts, [Some(2), Some(1), Some(0), None]);
    }
}
