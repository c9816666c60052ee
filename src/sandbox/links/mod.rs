//! Link faults between the sandbox's hosts: maps them to the injector, and verifies them with the probes.

mod verify;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Link;
use splitbrain_injectors::links::{self, Impairment, Layer, Links, LinksError, Quality, Receiver};

use super::probe::PROBE_PORT;
use super::{Network, Probe, Prober, Station, TICK, second_ip_of};
use crate::support::clock::Clock;
pub use verify::LinkSeen;
pub(crate) use verify::ObservedLink;
use verify::{Window, silence};

/// A fault is unverified if more than one packet in this many was dropped unintentionally.
const MISSED_ONE_IN: u64 = 200;
/// The doubts that are spelled out. The rest are counted.
const DOUBTS_SHOWN: usize = 3;

/// Injects and heals link faults. Any number of calls may be in progress at once.
pub struct SandboxLinks {
    network: Arc<Network>,
    prober: Arc<Prober>,
    clock: Clock,
    seed: u64,
    /// Every link between two hosts, by its index in the injector.
    pairs: Vec<Link>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// It vanishes with the sandbox.
    injector: Option<Arc<Links>>,
    faults: u64,
    /// For how long each link may be silent, by fault.
    silences: BTreeMap<u64, BTreeMap<Link, Duration>>,
}

/// A link fault that is in effect.
#[must_use = "the fault lasts until it is healed"]
pub struct Worse {
    number: u64,
    layer: Layer,
    /// By link between hosts.
    impairments: Vec<(Link, Impairment)>,
    began: Time,
}

/// The measurements of a link fault that has healed.
#[derive(Debug)]
pub(crate) struct Observed {
    pub links: Vec<ObservedLink>,
    /// Why they do not match the request, if they do not.
    pub doubt: Option<QualityError>,
}

/// Why a link fault failed or is unverified.
#[derive(Debug, thiserror::Error)]
pub enum QualityError {
    #[error(transparent)]
    Links(#[from] LinksError),
    #[error(
        "{missed} of {packets} packets were dropped unintentionally because the machine is overloaded"
    )]
    Missed { missed: u64, packets: u64 },
    #[error("{}", .0.join("; "))]
    Unlike(Vec<String>),
}

/// Adds a link fault without effect to one node, and removes it.
///
/// # Errors
/// If the kernel has no NFQUEUE or rejects the rules.
pub fn try_links(network: &Network) -> Result<(), LinksError> {
    let stations = network.stations();
    let Some(first) = stations.first() else { return Ok(()) };
    let link = links::Link { to: 0, sources: first.addresses.values().copied().collect() };
    let links = Links::open(vec![receiver(first)], vec![link], 0)?;
    let _until_it_is_closed = links.add(&[(0, Quality::default())])?;
    links.close()
}

fn receiver(station: &Station) -> Receiver {
    let namespace = Arc::clone(&station.namespace);
    Receiver { name: station.node.to_string(), namespace }
}

impl SandboxLinks {
    /// `clock` is the prober's. `seed` determines which packets are affected.
    pub fn new(
        network: Arc<Network>,
        prober: Arc<Prober>,
        clock: Clock,
        seed: u64,
    ) -> SandboxLinks {
        let hosts: Vec<_> = network.stations().into_iter().map(|host| host.node).collect();
        let pairs = hosts.iter().flat_map(|from| hosts.iter().map(move |to| (from, to)));
        let pairs = pairs.filter(|(from, to)| from != to);
        let pairs = pairs.map(|(from, to)| Link { from: from.clone(), to: to.clone() });
        let pairs = pairs.collect();
        SandboxLinks { network, prober, clock, seed, pairs, state: Mutex::default() }
    }

    /// Opens the injector on the first call, which runs iptables. Call it before the timeline starts.
    pub(crate) fn injector(&self) -> Result<Arc<Links>, LinksError> {
        let mut state = self.state();
        if let Some(injector) = &state.injector {
            return Ok(Arc::clone(injector));
        }
        Ok(Arc::clone(state.injector.insert(Arc::new(self.open()?))))
    }

    /// Impairs these links at one instant, on top of other faults. An end is a node or `clients`.
    pub(crate) fn inject(&self, impairments: &[(Link, Impairment)]) -> Result<Worse, LinksError> {
        let (injector, hosts) = (self.injector()?, self.network.hosts());
        let impairments: Vec<(Link, Impairment)> = impairments
            .iter()
            .flat_map(|(link, it)| {
                hosts.links(link).into_iter().map(move |link| (link, it.clone()))
            })
            .collect();
        let silences = impairments.iter().map(|(link, it)| (link.clone(), silence(&it.quality)));
        let mut state = self.state();
        state.faults += 1;
        let number = state.faults;
        state.silences.insert(number, silences.collect());
        self.tell_prober(&state);
        drop(state);
        let index =
            |link: &Link| self.pairs.iter().position(|pair| pair == link).expect("two hosts");
        let indexed: Vec<(usize, Impairment)> =
            impairments.iter().map(|(link, it)| (index(link), it.clone())).collect();
        let layer = injector.impair(&indexed)?;
        Ok(Worse { number, layer, impairments, began: self.clock.now() })
    }

    /// Heals a fault, waits for the packets that it delayed, and verifies it.
    pub(crate) fn heal(&self, fault: Worse) -> Result<Observed, LinksError> {
        let Worse { number, layer, impairments, began } = fault;
        let injector = self.injector()?;
        let ended = self.clock.now();
        let healed = injector.heal(layer)?;
        // The prober needs a tick to read the last probes.
        let longest = impairments.iter().map(|(_, it)| it.quality.longest()).max();
        thread::sleep(longest.unwrap_or_default() + TICK);
        let mut state = self.state();
        state.silences.remove(&number);
        self.tell_prober(&state);
        drop(state);
        let mut log: BTreeMap<Link, Vec<Probe>> = BTreeMap::new();
        for (stream, probes) in self.prober.log(began) {
            let during = probes.into_iter().filter(|probe| probe.sent < ended);
            log.entry(stream.link).or_default().extend(during);
        }
        let probes = |link: &Link| log.get(link).map_or(&[][..], Vec::as_slice);
        let (mut links, mut doubts) = (Vec::new(), Vec::new());
        for ((link, asked), &(_, tally)) in impairments.iter().zip(&healed.links) {
            let back = Link { from: link.to.clone(), to: link.from.clone() };
            let is_two_way = impairments.iter().any(|(other, _)| *other == back);
            let opposite = if is_two_way { &[][..] } else { probes(&back) };
            let window =
                Window { link, asked, tally, began, ended, probes: probes(link), opposite };
            links.push(window.observe());
            doubts.extend(window.doubt());
        }
        if doubts.len() > DOUBTS_SHOWN {
            let more = doubts.split_off(DOUBTS_SHOWN).len();
            doubts.push(format!("and {more} more"));
        }
        let packets: u64 =
            links.iter().map(|link| link.tally.counted.packets + link.tally.masked).sum();
        let doubt = match healed.missed {
            missed if missed > packets / MISSED_ONE_IN => {
                Some(QualityError::Missed { missed, packets })
            }
            _ => (!doubts.is_empty()).then_some(QualityError::Unlike(doubts)),
        };
        Ok(Observed { links, doubt })
    }

    fn open(&self) -> Result<Links, LinksError> {
        let stations = self.network.stations();
        let place = |name: &str| stations.iter().position(|station| &*station.node == name);
        let link = |link: &Link| {
            let from = &stations[place(&link.from).expect("a host")];
            let mut sources: Vec<IpAddr> = from.addresses.values().copied().collect();
            if self.network.has_second_addresses() {
                let second = |ip: &IpAddr| match ip {
                    IpAddr::V4(ip) => Some(IpAddr::V4(second_ip_of(*ip))),
                    IpAddr::V6(_) => None,
                };
                sources.extend(from.addresses.values().filter_map(second));
            }
            links::Link { to: place(&link.to).expect("a host"), sources }
        };
        let links = self.pairs.iter().map(link).collect();
        let injector = Links::open(stations.iter().map(receiver).collect(), links, self.seed)?;
        injector.set_probe_port(PROBE_PORT);
        Ok(injector)
    }

    /// The delays of overlapping faults add up.
    fn tell_prober(&self, state: &State) {
        let mut all: BTreeMap<Link, Duration> = BTreeMap::new();
        for (link, silence) in state.silences.values().flatten() {
            *all.entry(link.clone()).or_default() += *silence;
        }
        self.prober.hold_back(&all);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
