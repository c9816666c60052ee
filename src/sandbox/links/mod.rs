//! Link faults between the sandbox's hosts.

mod probed;
mod verify;

use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

pub use probed::{Observed, ProbedLinks, QualityError, Worse, all_links};
use splitbrain_checkers::partition::Link;
use splitbrain_injectors::links::{self, Impairment, Links, LinksError, Quality};
use splitbrain_support::clock::Clock;
pub use verify::{LinkSeen, ObservedLink};

use super::{Network, Prober, Station};

/// Injects and heals link faults. Any number of calls may be in progress at once.
pub struct SandboxLinks {
    network: Arc<Network>,
    prober: Arc<Prober>,
    clock: Clock,
    seed: u64,
    /// Its queues and rules vanish with the sandbox.
    opened: Mutex<Option<Arc<ProbedLinks>>>,
}

/// Adds a link fault without effect to one node, and removes it.
///
/// # Errors
/// If the kernel has no NFQUEUE or rejects the rules.
pub fn try_links(network: &Network) -> Result<(), LinksError> {
    network.stations().first().map_or(Ok(()), try_queue)
}

/// As [`try_links`], in the network namespace of a station.
pub fn try_queue(station: &Station) -> Result<(), LinksError> {
    let link = links::Link { to: 0, sources: station.addresses.values().copied().collect() };
    let links = Links::open(vec![probed::receiver(station)], vec![link], 0)?;
    let _until_it_is_closed = links.add(&[(0, Quality::default())])?;
    links.close()
}

impl SandboxLinks {
    /// `clock` is the prober's. `seed` determines which packets are affected.
    pub fn new(
        network: Arc<Network>,
        prober: Arc<Prober>,
        clock: Clock,
        seed: u64,
    ) -> SandboxLinks {
        SandboxLinks { network, prober, clock, seed, opened: Mutex::default() }
    }

    /// Opens the injector on the first call, which runs iptables. Call it before the timeline starts.
    pub fn injector(&self) -> Result<Arc<ProbedLinks>, LinksError> {
        let mut opened = self.opened.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(links) = &*opened {
            return Ok(Arc::clone(links));
        }
        let (stations, prober) = (self.network.stations(), Arc::clone(&self.prober));
        let sources = |station: &Station| self.sources(station);
        let links = ProbedLinks::open(&stations, sources, prober, self.clock, self.seed)?;
        Ok(Arc::clone(opened.insert(Arc::new(links))))
    }

    /// The links between hosts that make up these links, whose ends are nodes or `clients`.
    pub fn with_client_hosts(&self, impairments: &[(Link, Impairment)]) -> Vec<(Link, Impairment)> {
        let hosts = self.network.hosts();
        let between_hosts = impairments.iter().flat_map(|(link, it)| {
            hosts.links(link).into_iter().map(move |link| (link, it.clone()))
        });
        between_hosts.collect()
    }

    /// Impairs these links between hosts at one instant, on top of other faults.
    pub fn inject(&self, impairments: Vec<(Link, Impairment)>) -> Result<Worse, LinksError> {
        let fault = self.injector()?.inject(impairments)?;
        // In a large cluster, a short fault could fall between two ticks.
        self.prober.probe_now();
        Ok(fault)
    }

    /// Heals a fault, waits for the packets that it delayed, and verifies it.
    pub fn heal(&self, fault: Worse) -> Result<Observed, LinksError> {
        self.injector()?.heal(fault)
    }

    fn sources(&self, station: &Station) -> Vec<IpAddr> {
        let families = station.addresses.keys();
        families.flat_map(|family| self.network.ips(&station.node, *family)).collect()
    }
}
