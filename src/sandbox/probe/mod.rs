//! The prober: every 10 ms, a small datagram from every node to every other, in each family. A large cluster
//! is probed less often.
//!
//! One thread serves all nodes' sockets, each of which lives in its node's namespace. The
//! receiving kernel stamps every arrival, so instants do not depend on when that thread gets to
//! run; and every probe has a number, so a sender that was held up is told apart from a link
//! that is down. Ticks are on an absolute schedule; one that was missed is left out. While somebody
//! waits for links to come back, probes follow each other faster, so that the instant is exact.
//!
//! Where a fault holds packets back, the kernel has stamped them before: there each probe is read as it
//! comes, and that is when it arrived.

mod log;
mod socket;
mod state;
mod station;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, SystemTime};
use std::{io, mem};

pub use log::{Family, Probe, ProbeLog, Stream};
use socket::Arrival;
pub use socket::{PORT as PROBE_PORT, probe_arrives};
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Link;
use splitbrain_injectors::ask_for_short_slices;
use splitbrain_support::clock::Clock;
use splitbrain_support::moves::Moves;
use state::LinkWatch;
pub use state::{LinkEvent, LinkState};
pub use station::Station;
use station::{Ends, Peer};

/// From one probe to the next, in a cluster of up to six hosts.
pub const TICK: Duration = Duration::from_millis(10);
/// The streams that are probed every [`TICK`]. With more, the interval grows so that the packet rate does not:
/// 25 nodes would otherwise send 120,000 probes per second.
const STREAMS_PER_TICK: u32 = 60;
/// Partition verification needs several probes in the second before a partition.
const LONGEST_TICK: Duration = Duration::from_millis(200);
/// How many times faster links are probed while a heal is awaited, and for how long at most.
const HASTE: u32 = 10;
const HASTY: Duration = Duration::from_millis(100);
/// In `arrived`: not yet, or never.
const NEVER: Time = Time::MAX;

/// Why the links cannot be watched.
#[derive(Debug, thiserror::Error)]
pub enum ProbeError {
    #[error("probe socket on {0}: {1}")]
    Socket(Name, io::Error),
    #[error("no probe arrived on {} within {limit:?} after the network came up", .links.join(", "))]
    NotUp { links: Vec<String>, limit: Duration },
}

/// Watches every link until it is stopped.
pub struct Prober {
    shared: Arc<Shared>,
    /// Until it is stopped.
    thread: Mutex<Option<JoinHandle<Result<(), ProbeError>>>>,
}

struct Shared {
    clock: Clock,
    stopping: AtomicBool,
    /// Until when (nanoseconds of the run) ticks are hasty.
    hasty_until: AtomicU64,
    /// The next tick is due at once.
    is_due: AtomicBool,
    nodes: Vec<Name>,
    families: Vec<Family>,
    records: Mutex<Records>,
    /// For the worker to take: the new sockets of stations, and the current addresses.
    relocations: Mutex<Vec<(BTreeMap<usize, Ends>, Moves)>>,
}

/// The probes of the run: 8 bytes each, so 10 kB a second for three nodes and 48 kB for six.
struct Records {
    /// How many of each sender's first probes were discarded. Positions here count from the next.
    discarded: u64,
    /// Per sender, when each of its probes was sent.
    sent: Vec<Vec<Time>>,
    /// Per (sender, receiver, family): when each of the sender's probes arrived.
    arrived: BTreeMap<(usize, usize, Family), Vec<Time>>,
    /// Per (sender, receiver).
    watches: BTreeMap<(usize, usize), LinkWatch>,
    /// Where packets are held back: for how long nothing may arrive though the link is up.
    held_back: BTreeMap<(usize, usize), Duration>,
    /// Where they were, with the end of that.
    were_held_back: BTreeMap<(usize, usize), Time>,
}

impl Prober {
    /// Opens all sockets and starts to probe. `observe` is called, from the prober's thread, for
    /// every link that goes down or comes up.
    ///
    /// # Errors
    /// If a socket cannot be opened.
    pub fn start(
        stations: &[Station],
        clock: Clock,
        observe: impl FnMut(LinkEvent) + Send + 'static,
    ) -> Result<Prober, ProbeError> {
        Prober::start_on(stations, None, clock, observe)
    }

    /// As [`Prober::start`]. With `routes`, only those links are probed, each at the given address of its
    /// receiver. The reverse link must have the address from which the probes are sent.
    pub fn start_on(
        stations: &[Station],
        routes: Option<&BTreeMap<Link, Ipv4Addr>>,
        clock: Clock,
        observe: impl FnMut(LinkEvent) + Send + 'static,
    ) -> Result<Prober, ProbeError> {
        let open = |station: &Station| station.open(routes.is_some());
        let ends = stations.iter().map(open).collect::<Result<Vec<Ends>, _>>()?;
        let peers: Vec<Vec<Peer>> = stations.iter().map(|it| it.peers(stations, routes)).collect();
        let families: Vec<Family> = stations
            .first()
            .into_iter()
            .flat_map(|first| first.addresses.keys().copied())
            .collect();
        let nodes: Vec<Name> = stations.iter().map(|station| station.node.clone()).collect();
        let records = Mutex::new(Records::new(&peers));
        let stopping = AtomicBool::new(false);
        let hasty_until = AtomicU64::new(0);
        let (relocations, moves) = Default::default();
        let shared = Arc::new(Shared {
            clock,
            stopping,
            hasty_until,
            is_due: AtomicBool::new(false),
            nodes,
            families,
            records,
            relocations,
        });
        let observe = Box::new(observe);
        let worker = Worker { shared: Arc::clone(&shared), ends, peers, moves, observe };
        let thread = thread::Builder::new()
            .name("prober".to_string())
            .spawn(move || worker.run())
            .expect("the system can start a thread");
        Ok(Prober { shared, thread: Mutex::new(Some(thread)) })
    }

    /// Replaces the sockets of these stations, and translates all addresses from the next tick on.
    pub fn relocate(&self, stations: &[Station], moves: Moves) -> Result<(), ProbeError> {
        let mut ends = BTreeMap::new();
        for station in stations {
            if let Some(index) = self.shared.nodes.iter().position(|it| *it == station.node) {
                ends.insert(index, station.open(true)?);
            }
        }
        unpoisoned(&self.shared.relocations).push((ends, moves));
        Ok(())
    }

    /// The families that are probed: IPv4, and IPv6 where the nodes have it.
    pub fn families(&self) -> &[Family] {
        &self.shared.families
    }

    /// Probes every link now and ten times as often as usual, for a tenth of a second or until
    /// [`Prober::take_time`].
    pub fn hurry(&self) {
        let until = self.shared.clock.now() + HASTY;
        self.shared.hasty_until.store(until.0, Ordering::Relaxed);
        self.probe_now();
    }

    /// Probes every link without waiting for the next tick.
    pub(crate) fn probe_now(&self) {
        self.shared.is_due.store(true, Ordering::Relaxed);
        if let Some(thread) = &*unpoisoned(&self.thread) {
            thread.thread().unpark();
        }
    }

    /// Back to the usual interval.
    pub fn take_time(&self) {
        self.shared.hasty_until.store(0, Ordering::Relaxed);
    }

    /// Says on which links packets are held back from now on, each with the time for which nothing may
    /// arrive though it is up.
    pub fn hold_back(&self, links: &BTreeMap<Link, Duration>) {
        let place = |name: &Name| self.shared.nodes.iter().position(|node| node == name);
        let held_back = links
            .iter()
            .filter_map(|(link, &silence)| Some(((place(&link.from)?, place(&link.to)?), silence)));
        let held_back = held_back.collect();
        let mut records = self.shared.lock();
        let (now, before) =
            (self.shared.clock.now(), mem::replace(&mut records.held_back, held_back));
        records.were_held_back.extend(before.into_keys().map(|link| (link, now)));
    }

    /// The links on which packets have been held back at some time since then.
    pub fn held_back_since(&self, since: Time) -> BTreeSet<Link> {
        let records = self.shared.lock();
        let were = records.were_held_back.iter().filter(|(_, end)| **end >= since);
        let links = records.held_back.keys().chain(were.map(|(link, _)| link));
        let name = |node: usize| self.shared.nodes[node].clone();
        links.map(|&(from, to)| Link { from: name(from), to: name(to) }).collect()
    }

    /// Waits until every link is up in both directions.
    ///
    /// # Errors
    /// The links that were not within the limit.
    pub fn wait_until_up(&self, limit: Duration) -> Result<(), ProbeError> {
        let deadline = self.shared.clock.now() + limit;
        loop {
            let down: Vec<String> = {
                let records = self.shared.lock();
                let down = records.watches.iter().filter(|(_, watch)| !watch.is_up());
                let name = |node: usize| &self.shared.nodes[node];
                down.map(|((from, to), _)| format!("{} -> {}", name(*from), name(*to))).collect()
            };
            if down.is_empty() {
                return Ok(());
            }
            if self.shared.clock.now() >= deadline {
                return Err(ProbeError::NotUp { links: down, limit });
            }
            thread::sleep(TICK / 2);
        }
    }

    /// How many probes every link has been sent after `since`.
    pub fn ticks_since(&self, since: Time) -> usize {
        let after = |sent: &Vec<Time>| sent.len() - sent.partition_point(|&time| time <= since);
        self.shared.lock().sent.iter().map(after).min().unwrap_or(0)
    }

    /// Every probe that was sent at `since` or later, up to now.
    pub fn log(&self, since: Time) -> ProbeLog {
        let records = self.shared.lock();
        let stream = |(from, to, family): (usize, usize, Family)| Stream {
            link: Link { from: self.shared.nodes[from].clone(), to: self.shared.nodes[to].clone() },
            family,
        };
        records
            .arrived
            .iter()
            .map(|(&key, arrived)| {
                let sent = &records.sent[key.0];
                let first = sent.partition_point(|&time| time < since);
                let probe = |number: usize| Probe {
                    sent: sent[number],
                    arrived: arrived.get(number).copied().filter(|&time| time != NEVER),
                };
                (stream(key), (first..sent.len()).map(probe).collect())
            })
            .collect()
    }

    /// Frees the probes that were sent before `time`.
    pub fn discard_before(&self, time: Time) {
        self.shared.lock().discard_before(time);
    }

    /// Stops and waits for the thread. Stopping once more does nothing.
    ///
    /// # Errors
    /// What ended the prober before its time.
    ///
    /// # Panics
    /// If the prober's thread did, or `observe`.
    pub fn stop(&self) -> Result<(), ProbeError> {
        self.shared.stopping.store(true, Ordering::Relaxed);
        match unpoisoned(&self.thread).take() {
            Some(thread) => thread.join().unwrap_or_else(|cause| std::panic::resume_unwind(cause)),
            None => Ok(()),
        }
    }
}

/// Nobody reads what it would still see.
impl Drop for Prober {
    fn drop(&mut self) {
        self.shared.stopping.store(true, Ordering::Relaxed);
    }
}

/// What a mutex holds, also after a panic of another holder: the data are plain, and the panic
/// comes out where the thread is joined.
fn unpoisoned<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Records> {
        unpoisoned(&self.records)
    }
}

impl Records {
    fn new(peers: &[Vec<Peer>]) -> Records {
        let mut arrived = BTreeMap::new();
        let mut watches = BTreeMap::new();
        for (from, peers) in peers.iter().enumerate() {
            for peer in peers {
                watches.insert((from, peer.station), LinkWatch::default());
                arrived.insert((from, peer.station, peer.family), Vec::new());
            }
        }
        let sent = vec![Vec::new(); peers.len()];
        let (held_back, were_held_back) = Default::default();
        Records { discarded: 0, sent, arrived, watches, held_back, were_held_back }
    }

    fn discard_before(&mut self, time: Time) {
        let earlier = self.sent.iter().map(|sent| sent.partition_point(|&sent| sent < time));
        let count = earlier.min().unwrap_or(0);
        for times in self.sent.iter_mut().chain(self.arrived.values_mut()) {
            times.drain(..count.min(times.len()));
        }
        self.watches.values_mut().for_each(|watch| watch.renumber(count as u64));
        self.discarded += count as u64;
    }
}

/// The time between two probes of each of these streams.
fn interval(streams: usize) -> Duration {
    (TICK * streams as u32 / STREAMS_PER_TICK).clamp(TICK, LONGEST_TICK)
}

/// The prober's thread.
struct Worker {
    shared: Arc<Shared>,
    ends: Vec<Ends>,
    /// By station.
    peers: Vec<Vec<Peer>>,
    moves: Moves,
    observe: Box<dyn FnMut(LinkEvent) + Send>,
}

impl Worker {
    fn run(mut self) -> Result<(), ProbeError> {
        let clock = self.shared.clock;
        let start = clock.now();
        let interval = interval(self.peers.iter().map(Vec::len).sum());
        ask_for_short_slices();
        while !self.shared.stopping.load(Ordering::Relaxed) {
            let hasty = clock.now().0 < self.shared.hasty_until.load(Ordering::Relaxed);
            let tick = if hasty { interval / HASTE } else { interval };
            self.shared.is_due.store(false, Ordering::Relaxed);
            let relocations = mem::take(&mut *unpoisoned(&self.shared.relocations));
            for (ends, moves) in relocations {
                ends.into_iter().for_each(|(index, ends)| self.ends[index] = ends);
                self.moves = moves;
            }
            self.send();
            // The kernel delivers as it sends. What it has put off is read a tick later, with its stamp.
            self.look()?;
            let passed = clock.now().since(start).as_nanos() / tick.as_nanos();
            let next = start + Duration::from_nanos((tick.as_nanos() * (passed + 1)) as u64);
            // Or less, if somebody wants a probe now.
            self.pause(next.since(clock.now()))?;
        }
        Ok(())
    }

    /// Sleeps, and looks at every probe that comes meanwhile if some are held back.
    fn pause(&mut self, length: Duration) -> Result<(), ProbeError> {
        let clock = self.shared.clock;
        let until = clock.now() + length;
        while !self.shared.lock().held_back.is_empty() && clock.now() < until {
            if self.shared.is_due.load(Ordering::Relaxed) {
                break;
            }
            let sockets = self.ends.iter().flat_map(BTreeMap::values);
            socket::wait(sockets, until.since(clock.now()).min(TICK));
            self.look()?;
        }
        thread::park_timeout(until.since(clock.now()));
        Ok(())
    }

    /// Takes what has arrived, and tells of links that changed by that.
    fn look(&mut self) -> Result<(), ProbeError> {
        let events = self.receive()?;
        events.into_iter().for_each(&mut self.observe);
        Ok(())
    }

    fn send(&self) {
        for (from, ends) in self.ends.iter().enumerate() {
            let number = {
                // Recorded first: no probe can arrive that has not been recorded as sent.
                let Records { discarded, sent, .. } = &mut *self.shared.lock();
                sent[from].push(self.shared.clock.now());
                *discarded + sent[from].len() as u64 - 1
            };
            for peer in &self.peers[from] {
                if let Some(ip) = self.moves.get(peer.ip) {
                    ends[&peer.family].send(ip, number);
                }
            }
        }
    }

    /// Takes everything that has arrived. Returns the links that changed.
    fn receive(&self) -> Result<Vec<LinkEvent>, ProbeError> {
        let offset = self.wall_clock_offset();
        let mut events = Vec::new();
        let mut records = self.shared.lock();
        for (to, ends) in self.ends.iter().enumerate() {
            for (&family, socket) in ends {
                let failed = |error| ProbeError::Socket(self.shared.nodes[to].clone(), error);
                while let Some(arrival) = socket.receive().map_err(failed)? {
                    let is_sender = |peer: &&Peer| self.moves.get(peer.ip) == Some(arrival.from);
                    let from = self.peers[to].iter().find(is_sender);
                    if let Some(&Peer { station: from, .. }) = from {
                        let change = self.record(&mut records, from, to, family, &arrival, offset);
                        events.extend(change.map(|change| self.event(from, to, change)));
                    }
                }
            }
        }
        let now = self.shared.clock.now();
        let Records { sent, watches, held_back, .. } = &mut *records;
        for (&(from, to), watch) in watches {
            let silence = held_back.get(&(from, to)).copied().unwrap_or_default();
            let change = watch.sent(&sent[from], now, silence);
            events.extend(change.map(|change| self.event(from, to, change)));
        }
        Ok(events)
    }

    fn record(
        &self,
        records: &mut Records,
        from: usize,
        to: usize,
        family: Family,
        arrival: &Arrival,
        offset: Duration,
    ) -> Option<(Time, LinkState)> {
        let number = arrival.number.checked_sub(records.discarded)? as usize;
        let sent = *records.sent[from].get(number)?;
        // A step of the wall clock since the stamp would show here: an arrival is after its
        // sending and before now.
        let stamped = Time(arrival.wall.saturating_sub(offset).as_nanos() as u64);
        let now = self.shared.clock.now().max(sent);
        // The fault that held this probe back may have ended before it is read.
        let is_held_back = records.held_back.contains_key(&(from, to))
            || records.were_held_back.get(&(from, to)).is_some_and(|end| sent <= *end);
        let time = if is_held_back { now } else { stamped.clamp(sent, now) };
        let arrived = records.arrived.get_mut(&(from, to, family))?;
        if arrived.len() <= number {
            arrived.resize(number + 1, NEVER);
        }
        arrived[number] = time;
        records.watches.get_mut(&(from, to)).expect("a link").arrival(number as u64, time)
    }

    fn event(&self, from: usize, to: usize, (time, link): (Time, LinkState)) -> LinkEvent {
        let name = |node: usize| self.shared.nodes[node].clone();
        LinkEvent { time, from: name(from), to: name(to), link }
    }

    /// Wall clock (since 1970) minus the run's clock, both read at the same moment: again if
    /// this thread was interrupted between the readings.
    fn wall_clock_offset(&self) -> Duration {
        let read = || {
            let before = self.shared.clock.now();
            let wall = SystemTime::now();
            let after = self.shared.clock.now();
            let wall = wall.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            let middle = Duration::from_nanos(before.0.midpoint(after.0));
            (after.since(before), wall.saturating_sub(middle))
        };
        let readings = (0..3).map(|_| read());
        readings.min_by_key(|(width, _)| *width).expect("three readings").1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_large_clusters_are_probed_less_often() {
        let millis =
            [1, 3, 6, 10, 25, 100].map(|hosts| interval(2 * hosts * (hosts - 1)).as_millis());
        assert_eq!(millis, [10, 10, 10, 30, 200, 200]);
    }
}
