//! Slow, lossy and flaky links between the sandbox's nodes.

mod seen;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Link;
use splitbrain_injectors::links::{self, Layer, Links, LinksError, Quality, Receiver};

use super::{Network, Probe, Prober, Station, second_ip_of};
use crate::support::clock::Clock;
pub use seen::LinkSeen;
use seen::{judge, silence};

/// Packets that were lost though nobody asked for it: with more of them than one in so many, the fault
/// was another one.
const MISSED_ONE_IN: u64 = 200;

/// Makes the sandbox's links worse and mends them. Calls take some tens of milliseconds, and mending as
/// long as a packet may be on its way.
pub struct SandboxLinks {
    network: Arc<Network>,
    prober: Arc<Prober>,
    clock: Clock,
    seed: u64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// From the first fault on. It vanishes with the sandbox.
    engine: Option<Links>,
    faults: u64,
    /// For how long each link may be silent, by fault.
    silences: BTreeMap<u64, BTreeMap<Link, Duration>>,
}

/// Links that are worse until they are mended.
#[must_use = "links stay worse until they are mended"]
pub struct Worse {
    number: u64,
    layer: Layer,
    qualities: Vec<(Link, Quality)>,
    began: Time,
}

/// Why links were not as slow or lossy as was asked.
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

/// Holds packets of one node up for no time, and leaves nothing behind.
///
/// # Errors
/// If links cannot be made worse here: the kernel has no queues for packets, or refuses the rules.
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
    /// For these nodes; `clock` is the prober's, and chances come from `seed`.
    pub fn new(
        network: Arc<Network>,
        prober: Arc<Prober>,
        clock: Clock,
        seed: u64,
    ) -> SandboxLinks {
        SandboxLinks { network, prober, clock, seed, state: Mutex::default() }
    }

    /// Gives links these qualities, all at one instant, on top of those that they have.
    ///
    /// # Errors
    /// If the kernel has no queues for packets, or refuses the rules: the run has to end.
    pub fn worsen(&self, qualities: Vec<(Link, Quality)>) -> Result<Worse, QualityError> {
        let mut state = self.state();
        let pairs = self.pairs();
        if state.engine.is_none() {
            state.engine = Some(self.open(&pairs)?);
        }
        state.faults += 1;
        let number = state.faults;
        let silences = qualities.iter().map(|(link, quality)| (link.clone(), silence(quality)));
        state.silences.insert(number, silences.collect());
        self.tell_prober(&state);
        let place = |link: &Link| pairs.iter().position(|pair| pair == link).expect("two nodes");
        let placed: Vec<(usize, Quality)> =
            qualities.iter().map(|(link, quality)| (place(link), quality.clone())).collect();
        let layer = state.engine.as_ref().expect("opened above").add(&placed)?;
        Ok(Worse { number, layer, qualities, began: self.clock.now() })
    }

    /// Takes the qualities away again, waits until what was on its way has arrived, and says what was
    /// seen of each link.
    ///
    /// # Errors
    /// If links were not what was asked for: the run has to end.
    pub fn mend(&self, worse: Worse) -> Result<Vec<LinkSeen>, QualityError> {
        let Worse { number, layer, qualities, began } = worse;
        let ended = self.clock.now();
        let done = self.state().engine.as_ref().expect("it makes them worse").remove(layer)?;
        let longest = qualities.iter().map(|(_, quality)| quality.longest()).max();
        thread::sleep(longest.unwrap_or_default());
        let mut state = self.state();
        state.silences.remove(&number);
        self.tell_prober(&state);
        drop(state);
        let packets = done.links.iter().map(|(_, counted)| counted.packets).sum();
        if done.missed > packets / MISSED_ONE_IN {
            return Err(QualityError::Missed { missed: done.missed, packets });
        }
        let log = self.prober.log(began);
        let probes = |link: &Link| -> Vec<Probe> {
            let of_link = log.iter().filter(|(stream, _)| stream.link == *link);
            let meanwhile =
                of_link.flat_map(|(_, probes)| probes).filter(|probe| probe.sent < ended);
            meanwhile.copied().collect()
        };
        let judged = qualities.iter().zip(&done.links).map(|((link, quality), (_, counted))| {
            judge(link, quality, counted, (began, &probes(link)))
        });
        let (seen, doubts): (Vec<_>, Vec<_>) = judged.partition(Result::is_ok);
        match doubts.is_empty() {
            true => Ok(seen.into_iter().flatten().collect()),
            false => {
                Err(QualityError::Unlike(doubts.into_iter().filter_map(Result::err).collect()))
            }
        }
    }

    /// Every link between two nodes.
    fn pairs(&self) -> Vec<Link> {
        let names = self.network.names();
        let pairs = names.iter().flat_map(|from| names.iter().map(move |to| (from, to)));
        let pairs = pairs.filter(|(from, to)| from != to);
        pairs.map(|(from, to)| Link { from: from.clone(), to: to.clone() }).collect()
    }

    fn open(&self, pairs: &[Link]) -> Result<Links, LinksError> {
        let stations = self.network.stations();
        let place = |name: &str| stations.iter().position(|station| &*station.node == name);
        let link = |link: &Link| {
            let from = &stations[place(&link.from).expect("a node")];
            let mut sources: Vec<IpAddr> = from.addresses.values().copied().collect();
            if self.network.has_second_addresses() {
                let second = |ip: &IpAddr| match ip {
                    IpAddr::V4(ip) => Some(IpAddr::V4(second_ip_of(*ip))),
                    IpAddr::V6(_) => None,
                };
                sources.extend(from.addresses.values().filter_map(second));
            }
            links::Link { to: place(&link.to).expect("a node"), sources }
        };
        let receivers = stations.iter().map(receiver).collect();
        Links::open(receivers, pairs.iter().map(link).collect(), self.seed)
    }

    /// Of several faults on a link each may hold a packet up.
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
