//! The downtime of the whole service: the time in which no node served reads, or none accepted writes.
//!
//! The candidates are the periods in which every node had an [outage](Outages) or was stopped. The service was down in
//! those parts of them in which no request succeeded, although every running node got one. While any node served only
//! some keys, the evidence must come from one key: it failed at every running node and succeeded at none. The
//! history does not name the shards, so the longest such period stands for the worst shard.
//!
//! A time without requests is no downtime, but it counts in the [longest estimate](Estimate::Longest).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::OnceLock;
use std::time::Duration;

use splitbrain_checkers::availability::{self, Availability, Class, Outages, ServiceRule};
use splitbrain_checkers::history::{History, Name, Operation, Outcome, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::FaultRecord;
use splitbrain_spec::RunSpec;
use splitbrain_spec::cluster::application::APPLICATION;

use crate::cluster::ClusterHistory;
use crate::cluster::windows::serving;
use crate::input::periods::Periods;
use crate::run_data::RunData;

/// The minimum length of an outage, as in the availability checker.
pub(crate) const SHORTEST: Duration = Duration::from_millis(100);

/// How long outages are taken to be, within what the history allows. `Longest` also gives the most conflicts.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Estimate {
    Shortest,
    Measured,
    Longest,
}

impl Estimate {
    pub fn apply(self, outages: Outages<'_>) -> Outages<'_> {
        match self {
            Estimate::Shortest => outages.narrowed(),
            Estimate::Measured => outages,
            Estimate::Longest => outages.widened(),
        }
    }
}

/// A period in which no node served one class of operations.
#[derive(Debug, Clone, PartialEq)]
pub struct ServiceOutage {
    pub during: Range<Time>,
    /// Whether other keys were served meanwhile.
    pub is_of_shard: bool,
    /// Whether the clients stopped before it ended.
    pub is_ongoing: bool,
}

impl ServiceOutage {
    pub fn length(&self) -> Duration {
        length(&self.during)
    }
}

/// The outages of one class from the start of a fault to the start of the next. One that lasts through several
/// faults counts in full for each.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Downtime {
    pub outages: Vec<ServiceOutage>,
    /// False without an outage and without a response during the fault, because nothing is known then.
    pub is_measured: bool,
}

impl Downtime {
    pub fn total(&self) -> Duration {
        self.outages.iter().map(ServiceOutage::length).sum()
    }

    /// The longest outage, or the earliest of several that are equally long.
    pub fn longest(&self) -> Option<&ServiceOutage> {
        self.outages.iter().rev().max_by_key(|it| it.length())
    }

    /// Whether other keys were served during the longest outage.
    pub fn is_of_shard(&self) -> bool {
        self.longest().is_some_and(|it| it.is_of_shard)
    }

    pub fn is_ongoing(&self) -> bool {
        self.outages.iter().any(|it| it.is_ongoing)
    }
}

/// By the position of the fault window and the class. `None` is the time before the first fault. A class without
/// requests is absent.
pub type Downtimes = BTreeMap<(Option<usize>, Class), Downtime>;

/// The parts of a run that its downtime depends on.
#[derive(Clone, Copy)]
pub(crate) struct Service<'a> {
    pub history: &'a History,
    pub windows: &'a [Partition],
    pub faults: &'a [FaultRecord],
    pub availability: &'a Availability,
    /// Whether one leader was observed for all keys.
    pub has_one_leader: bool,
}

/// The downtimes of each estimate, measured when they are first needed.
#[derive(Debug, Default)]
pub struct DowntimeCache {
    of_servers: [OnceLock<Downtimes>; 3],
    of_address: [OnceLock<Downtimes>; 3],
}

/// A copy of a run may be changed, so it measures its downtimes again.
impl Clone for DowntimeCache {
    fn clone(&self) -> DowntimeCache {
        DowntimeCache::default()
    }
}

/// Runs do not differ by what has been measured so far.
impl PartialEq for DowntimeCache {
    fn eq(&self, _: &DowntimeCache) -> bool {
        true
    }
}

impl RunData {
    pub fn downtimes(&self, estimate: Estimate) -> &Downtimes {
        let cache = &self.downtime_cache.of_servers[estimate as usize];
        cache.get_or_init(|| self.service().downtimes(estimate))
    }

    /// The same at the application's address, which counts as one node that no fault stops. Empty if it served nothing.
    pub fn address_downtimes(&self, estimate: Estimate) -> &Downtimes {
        self.downtime_cache.of_address[estimate as usize].get_or_init(|| {
            let history = &self.measurements.application;
            let (nodes, classes) = (vec![APPLICATION.into()], vec![Class::Read, Class::Write]);
            let availability = &Availability { nodes, classes, ..self.availability.clone() };
            let service = Service { history, availability, faults: &[], ..self.service() };
            service.downtimes(estimate)
        })
    }

    /// The downtime of one node in each fault. It is at least that of the service, which begins when a fault stops
    /// the last node, and so before the first request that fails there.
    pub fn node_downtimes(
        &self,
        outages: &Outages<'_>,
        node: &str,
        class: Class,
    ) -> Vec<availability::Downtime> {
        let service = |fault| self.downtimes(Estimate::Measured).get(&(fault, class));
        let mut all = outages.node(node, class);
        for (fault, own) in all.iter_mut().enumerate() {
            let Some(down) = service(Some(fault)).filter(|it| !it.is_of_shard()) else { continue };
            // A node's outage is divided among the faults that it lasts through.
            let neighbours =
                [fault.checked_sub(1), Some(fault + 1)].into_iter().filter_map(service);
            let is_shared =
                neighbours.flat_map(|it| &it.outages).any(|it| down.outages.contains(it));
            if !is_shared && down.total() > own.total {
                own.total = down.total();
                own.outages = own.outages.max(1);
                own.ongoing |= down.is_ongoing();
            }
        }
        all
    }

    pub(crate) fn service(&self) -> Service<'_> {
        Service::new(&self.plan, &self.history, &self.cluster, &self.availability)
    }
}

impl<'a> Service<'a> {
    pub fn new(
        plan: &RunSpec,
        history: &'a History,
        cluster: &'a ClusterHistory,
        availability: &'a Availability,
    ) -> Service<'a> {
        let is_sharded = plan.target.traits.sharded == Some(true) || cluster.has_shard_leaders();
        let has_one_leader = !is_sharded && !cluster.claims.is_empty();
        let (windows, faults) = (&cluster.windows, &cluster.faults);
        Service { history, windows, faults, availability, has_one_leader }
    }

    pub fn downtimes(self, estimate: Estimate) -> Downtimes {
        let of_nodes = estimate.apply(Outages::new(self.history, self.windows, self.availability));
        let rule = ServiceRule::new(&self.history.operations, self.windows);
        let mut all = Downtimes::new();
        for class in self.classes() {
            let requests = Requests::new(self, &rule, class);
            let outages = self.by_fault(requests.outages(&of_nodes, estimate));
            let silences = self.by_fault(match estimate {
                Estimate::Longest => requests.silences(),
                _ => Vec::new(),
            });
            for (position, (outages, silences)) in outages.into_iter().zip(silences).enumerate() {
                let fault = position.checked_sub(1);
                let is_measured = !outages.is_empty() || self.was_served(fault, class);
                let mut downtime = Downtime { outages, is_measured };
                let silence = silences.into_iter().max_by_key(ServiceOutage::length);
                if let Some(silence) = silence.filter(|it| it.length() > downtime.total()) {
                    downtime.outages = vec![silence];
                }
                all.insert((fault, class), downtime);
            }
        }
        all
    }

    /// The classes of the load. A workload that only writes has reads too, but they are its final reads.
    pub fn classes(self) -> Vec<Class> {
        let stop = self.load().end;
        let load = || self.history.operations.iter().filter(|it| it.due() < stop);
        let all = self.availability.classes.iter().copied();
        all.filter(|class| load().any(|it| it.class() == Some(*class))).collect()
    }

    fn was_served(self, fault: Option<usize>, class: Class) -> bool {
        let nodes = &self.availability.nodes;
        fault.is_none_or(|it| !serving(self.history, nodes, &self.windows[it], class).is_empty())
    }

    /// The outages before the first fault, and then those of each fault.
    fn by_fault(self, outages: Vec<ServiceOutage>) -> Vec<Vec<ServiceOutage>> {
        let begun = |time: Time| self.windows.partition_point(|it| it.commanded < time);
        let mut all = vec![Vec::new(); self.windows.len() + 1];
        for outage in outages {
            let Range { start, end } = outage.during;
            // A fault also fails the requests that are in flight when it starts.
            let first = begun(end.min(start + self.availability.latency_bound));
            all[first..=begun(end)].iter_mut().for_each(|it| it.push(outage.clone()));
        }
        all
    }

    /// From the first request until the clients stopped.
    fn load(self) -> Range<Time> {
        let windows = self.availability.windows.iter();
        let start = windows.clone().map(|it| it.from).min().unwrap_or_default();
        start..windows.map(|it| it.to).max().unwrap_or_default()
    }
}

struct Request<'a> {
    node: &'a Name,
    key: Option<&'a Name>,
    /// From its scheduled time until its result, or until the end of the history.
    during: Range<Time>,
    /// A refusal that the data explains is served too, as when a compare-and-set finds another value.
    is_served: bool,
    is_success: bool,
}

/// The requests of one class.
struct Requests<'a> {
    service: Service<'a>,
    class: Class,
    /// In the order of their scheduled times.
    all: Vec<Request<'a>>,
    /// When each success arrived, in ascending order.
    successes: Vec<Time>,
    /// The nodes that got a request, with the periods in which a fault had stopped them.
    nodes: BTreeMap<&'a Name, Periods>,
}

impl<'a> Requests<'a> {
    fn new(service: Service<'a>, rule: &ServiceRule, class: Class) -> Requests<'a> {
        let request = |it: &'a Operation| {
            Some(Request {
                node: it.node.as_ref().filter(|node| service.availability.nodes.contains(node))?,
                key: it.key.as_ref(),
                during: it.due()..it.complete.unwrap_or(service.history.end),
                is_served: rule.is_served(it),
                is_success: it.outcome == Outcome::Ok,
            })
        };
        let of_class = service.history.operations.iter().filter(|it| it.class() == Some(class));
        let mut all = Vec::from_iter(of_class.filter_map(request));
        all.sort_by_key(|it| it.during.start);
        let mut successes =
            Vec::from_iter(all.iter().filter(|it| it.is_success).map(|it| it.during.end));
        successes.sort_unstable();
        let stops = |node: &'a Name| {
            let own = service.faults.iter().filter(|it| it.silences(node));
            (node, Periods::from_iter(own.map(|it| it.commanded..it.heal_commanded)))
        };
        let nodes = BTreeSet::from_iter(all.iter().map(|it| it.node));
        let nodes = BTreeMap::from_iter(nodes.into_iter().map(stops));
        Requests { service, class, all, successes, nodes }
    }

    fn outages(&self, of_nodes: &Outages<'_>, estimate: Estimate) -> Vec<ServiceOutage> {
        let (mut partial, mut each) = (Vec::new(), Vec::new());
        for (node, stops) in &self.nodes {
            let spans = of_nodes.spans(node, self.class);
            partial.extend(spans.iter().filter(|it| it.is_partial()).map(|it| it.from..it.to));
            each.push(Periods::from_iter(
                spans.iter().map(|it| it.from..it.to).chain(stops.iter()),
            ));
        }
        let candidates = each.into_iter().reduce(|all, next| all.intersection(&next));
        let (candidates, partial) = (candidates.unwrap_or_default(), Periods::from_iter(partial));
        let (needs_evidence, stop) = (estimate != Estimate::Longest, self.service.load().end);
        let busy = needs_evidence.then(|| self.busy());
        let mut whole = Vec::from_iter(candidates.iter().flat_map(|it| self.without_success(&it)));
        // While each node serves only its own shards, all nodes fail requests in the gaps between successes.
        let is_proven = |gap: &Range<Time>| {
            self.is_down(gap)
                && (!partial.overlap(gap.start, gap.end) || self.worst_shard(gap, true).is_some())
        };
        whole.retain(|it| length(it) >= SHORTEST && (!needs_evidence || is_proven(it)));
        let whole = Periods::from_iter(whole);
        let of_shards = |periods: &Periods, needs_evidence: bool| {
            let periods = periods.iter().filter(|it| partial.overlap(it.start, it.end));
            Vec::from_iter(periods.filter_map(|it| self.worst_shard(&it, needs_evidence)))
        };
        // A node that gets few requests for a shard has no outage, so a partial one at any node suffices. Under one
        // leader, a node without an outage shows that the rare failures of a key were separate ones.
        let at_any_node = partial.iter().filter(|_| !self.service.has_one_leader);
        let proven = of_shards(&Periods::from_iter(candidates.iter().chain(at_any_node)), true);
        let possible = if needs_evidence { Vec::new() } else { of_shards(&candidates, false) };
        let down = Periods::from_iter(whole.iter().chain(proven).chain(possible));
        let mut outages = Vec::new();
        for period in down.iter() {
            let of_all_keys: Duration = whole.within(period.clone()).map(|it| length(&it)).sum();
            let (is_of_shard, is_ongoing) = (2 * of_all_keys < length(&period), period.end >= stop);
            let parts = match &busy {
                Some(busy) => Vec::from_iter(busy.within(period)),
                None => vec![period],
            };
            let parts = parts.into_iter().filter(|it| length(it) >= SHORTEST);
            outages.extend(parts.map(|during| ServiceOutage { during, is_of_shard, is_ongoing }));
        }
        outages
    }

    /// The periods in which a request was pending, with the pauses that are shorter than the latency bound.
    fn busy(&self) -> Periods {
        let (bound, stop) = (self.service.availability.latency_bound, self.service.load().end);
        let pending = self.all.iter().map(|it| it.during.clone());
        Periods::from_iter(pending.chain(std::iter::once(stop..stop))).bridged(bound)
    }

    /// The periods between two responses of any nodes. The service may have been down in each.
    fn silences(&self) -> Vec<ServiceOutage> {
        let Range { start, end } = self.service.load();
        let responses = self.all.iter().filter(|it| it.is_served).map(|it| it.during.end);
        let mut times = Vec::from_iter(responses.filter(|it| *it < end).chain([start, end]));
        times.sort_unstable();
        let periods = times.windows(2).map(|pair| pair[0]..pair[1]);
        let long = periods.filter(|it| length(it) >= SHORTEST);
        long.map(|during| ServiceOutage { during, is_of_shard: false, is_ongoing: false }).collect()
    }

    /// The parts into which the successes divide a period.
    fn without_success(&self, period: &Range<Time>) -> Vec<Range<Time>> {
        let later = &self.successes[self.successes.partition_point(|it| *it <= period.start)..];
        let inside = later.iter().copied().take_while(|it| *it < period.end);
        let times = Vec::from_iter([period.start].into_iter().chain(inside).chain([period.end]));
        times.windows(2).map(|pair| pair[0]..pair[1]).collect()
    }

    fn due_in(&self, period: Range<Time>) -> &[Request<'a>] {
        let later = &self.all[self.all.partition_point(|it| it.during.start < period.start)..];
        &later[..later.partition_point(|it| it.during.start < period.end)]
    }

    /// Whether these are all nodes that ran throughout the period.
    fn are_all_running(&self, nodes: &BTreeSet<&Name>, period: &Range<Time>) -> bool {
        let mut all = self.nodes.iter();
        all.all(|(node, stops)| nodes.contains(*node) || stops.overlap(period.start, period.end))
    }

    /// Whether every running node failed a request in a period without a success, or kept one waiting. A request
    /// must have spent half of its latency there, so that the pauses between slow responses are no outage.
    fn is_down(&self, period: &Range<Time>) -> bool {
        let is_unserved = |it: &&Request<'_>| {
            let wait = it.during.end.min(period.end).since(it.during.start.max(period.start));
            !it.is_served && period.start <= it.during.start
                || !wait.is_zero() && 2 * wait >= length(&it.during)
        };
        let requests = self.due_in(period.start - length(period)..period.end).iter();
        let nodes = BTreeSet::from_iter(requests.filter(is_unserved).map(|it| it.node));
        self.are_all_running(&nodes, period)
    }

    /// The longest part of a period in which one key failed and no node served it. With `needs_evidence`, it must
    /// have failed at every running node: each side of a partition may serve the shards that the other lacks.
    fn worst_shard(&self, period: &Range<Time>, needs_evidence: bool) -> Option<Range<Time>> {
        let mut keys: BTreeMap<&Name, Vec<&Request<'a>>> = BTreeMap::new();
        for request in self.due_in(period.clone()) {
            if let Some(key) = request.key {
                keys.entry(key).or_default().push(request);
            }
        }
        let mut outages = Vec::new();
        for own in keys.values() {
            let mut previous: Option<&Request<'a>> = None;
            for series in own.split_inclusive(|it| it.is_success) {
                let success = series.last().copied().filter(|it| it.is_success);
                let failures = series.iter().filter(|it| !it.is_served);
                let start = match previous {
                    None => period.start,
                    Some(last) if !needs_evidence => last.during.end,
                    // An isolated leader serves its own clients for a while after the other nodes have lost it.
                    Some(last) => {
                        let first = failures.clone().find(|it| it.node == last.node);
                        first.map_or(last.during.end, |it| it.during.start)
                    }
                };
                let during = start..success.map_or(period.end, |it| it.during.end.min(period.end));
                let during = if needs_evidence { while_in_use(during, series) } else { during };
                let nodes = BTreeSet::from_iter(failures.map(|it| it.node));
                if !nodes.is_empty() && (!needs_evidence || self.are_all_running(&nodes, &during)) {
                    outages.push(during);
                }
                previous = success;
            }
        }
        outages.into_iter().filter(|it| !it.is_empty()).max_by_key(length)
    }
}

/// Drops the time before or after a key's requests if it is longer than they took. A key that is not yet in use, or
/// has been retired, says nothing about its shard.
fn while_in_use(period: Range<Time>, requests: &[&Request<'_>]) -> Range<Time> {
    let first = requests.first().map_or(period.start, |it| it.during.start);
    let last = requests.iter().map(|it| it.during.end).max().unwrap_or(period.end);
    let in_use = last.since(first);
    let start = if first.since(period.start) > in_use { first } else { period.start };
    let end = if period.end.since(last) > in_use { last } else { period.end };
    start..end
}

fn length(period: &Range<Time>) -> Duration {
    period.end.since(period.start)
}

#[cfg(test)]
mod tests;
