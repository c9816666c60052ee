//! Which node provides which service, before the first fault and since the last heal.
//!
//! Clients and probes report their responses. Nothing here reads a clock.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Name, Time, Value};
use splitbrain_checkers::response::Response as Tag;
use splitbrain_targets::driver::Request;

use super::failing_writes::{Completion, FailingWrites, PROBED, Streaks};
use crate::spec::WorkloadSpec;
use crate::store::node_logs::pattern;
use crate::store::recovery::{Extent, Outage, Service, Stalled};
use crate::workload;

/// A longer pause between two requests does not count as time in which the node was asked.
const LONGEST_GAP: Duration = Duration::from_secs(2);
/// A node provided a service before the first fault if one request in so many succeeded.
const ONE_IN: usize = 10;
/// The most distinct errors that are counted for one outage.
const ERRORS: usize = 32;

/// What a response shows of a service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Response {
    Served,
    /// A mismatch, a conflict, an empty queue or an error of the user's SQL. It is no outage, but a store
    /// that accepts no write can give it too. Only the probes after the workload can tell.
    NoEffect,
    Failed(String),
}

impl Response {
    pub fn of(request: &Request, result: Result<&Value, &str>) -> Response {
        match result {
            Ok(Value::Nil) if request.f.as_str() == "dequeue" => Response::NoEffect,
            Ok(_) => Response::Served,
            Err(error) => error.into(),
        }
    }
}

impl From<&str> for Response {
    fn from(error: &str) -> Response {
        match Tag::from_tag(error) {
            Tag::NotHeld => Response::Served,
            tag if tag.is_failure() => Response::Failed(error.into()),
            _ => Response::NoEffect,
        }
    }
}

/// The service that a request of the workload uses. A watcher's requests use none.
pub fn service_of(request: &Request) -> Option<Service> {
    Class::of(&request.f).map(|class| match class {
        Class::Write if !workload::is_read_only_transaction(&request.f, &request.value) => {
            Service::Writes
        }
        _ => Service::Reads,
    })
}

#[derive(Debug, Default)]
pub struct Services(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    cells: BTreeMap<(Name, Service), Cell>,
    writes: FailingWrites,
    /// By key.
    reads: Streaks,
    /// The last injection or heal.
    last_fault: Option<Time>,
    /// Only a request from this time on shows that a node serves.
    epoch: Time,
}

/// One service of one node.
#[derive(Debug, Default)]
struct Cell {
    baseline: Baseline,
    /// The end of the latest request that succeeded.
    last_success: Option<Time>,
    /// The latest request that did not fail.
    last_served: Option<Range<Time>>,
    /// The failures since then and since the last heal.
    streak: Option<Streak>,
}

/// The requests before the first fault.
#[derive(Debug, Default)]
struct Baseline {
    served: usize,
    failed: usize,
    last_error: String,
}

#[derive(Debug)]
struct Streak {
    during: Range<Time>,
    asked: Duration,
    failures: usize,
    /// By [`pattern`]: how often, and the first of them.
    errors: BTreeMap<String, (usize, String)>,
    last_error: String,
}

impl Services {
    /// Records a request that was in flight `during` this time.
    pub fn observe(&self, node: &Name, service: Service, during: Range<Time>, response: Response) {
        self.state().observe(node, service, during, response);
    }

    /// As [`observe`](Self::observe), for a request of the workload. It also counts for its keys and its kind.
    pub fn observe_request(
        &self,
        (node, service): (&Name, Service),
        start: Time,
        response: Response,
        workload: &WorkloadSpec,
        request: &Request,
        completion: Completion<'_>,
    ) {
        let mut state = self.state();
        let (during, has_failed) =
            (start..completion.time, matches!(response, Response::Failed(_)));
        match service {
            Service::Writes => state.writes.observe(workload, request, completion),
            _ if request.f == Function::Read && !request.key.is_empty() => {
                state.reads.count(&request.key, has_failed, during.end)
            }
            _ => {}
        }
        state.observe(node, service, during, response);
    }

    /// The keys and kinds of write whose latest attempts all failed, although a node serves others.
    /// `is_native` is whether the target itself implements the data type.
    pub fn suspects(&self, is_native: bool) -> Vec<Stalled> {
        let state = self.state();
        let serves =
            |service| state.of(service).any(|(_, cell)| cell.last_success >= Some(state.epoch));
        let reads = state.reads.suspects().take(PROBED).cloned().map(Stalled::Read);
        let writes =
            state.writes.suspects(is_native).into_iter().filter(|_| serves(Service::Writes));
        writes.chain(reads.filter(|_| serves(Service::Reads))).collect()
    }

    /// Call at every injection and after every heal.
    pub fn faults_changed(&self, now: Time) {
        let mut state = self.state();
        (state.last_fault, state.epoch) = (Some(now), now);
        state.cells.values_mut().for_each(|cell| cell.streak = None);
        state.writes.forget_failures();
        state.reads = Streaks::default();
    }

    /// Makes every node show again that it serves.
    pub fn start_epoch(&self, now: Time) {
        self.state().epoch = now;
    }

    /// Whether every node serves the workload's clients again.
    pub fn has_recovered(&self) -> bool {
        !self.outages().iter().any(|outage| outage.service.is_of_clients())
    }

    /// The services that nodes have provided but not in this epoch, unless their role has changed. One
    /// that was not requested yet has no failures.
    pub fn outages(&self) -> Vec<Outage> {
        let state = self.state();
        let outage = |((node, service), cell): (&(Name, Service), &Cell)| {
            let is_out = state.is_expected(*service, cell) && !state.is_serving(cell);
            is_out.then(|| state.outage(node, *service, cell)).flatten()
        };
        state.cells.iter().filter_map(outage).collect()
    }

    /// The nodes that were asked for this service at some time and have not provided it in this epoch.
    pub fn lacking(&self, service: Service) -> Vec<Name> {
        let state = self.state();
        let lacking = state.of(service).filter(|(_, cell)| !state.is_serving(cell));
        lacking.map(|(node, _)| node.clone()).collect()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn observe(&mut self, node: &Name, service: Service, during: Range<Time>, response: Response) {
        let last_fault = self.last_fault;
        let cell = self.cells.entry((node.clone(), service)).or_default();
        if last_fault.is_none() {
            cell.baseline.count(&response);
        }
        if response == Response::Served {
            cell.last_success = cell.last_success.max(Some(during.end));
        }
        // Responses arrive out of order: a timeout ends after later requests have succeeded.
        let is_outdated = cell.last_served.as_ref().is_some_and(|it| during.start < it.start);
        match response {
            _ if is_outdated => {}
            Response::Served | Response::NoEffect => {
                (cell.last_served, cell.streak) = (Some(during), None);
            }
            Response::Failed(_) if last_fault.is_some_and(|time| during.start < time) => {}
            Response::Failed(error) => {
                cell.streak.get_or_insert_with(|| Streak::new(during.start)).count(during, error);
            }
        }
    }

    fn of(&self, service: Service) -> impl Iterator<Item = (&Name, &Cell)> {
        let cells = self.cells.iter().filter(move |((_, it), _)| *it == service);
        cells.map(|((node, _), cell)| (node, cell))
    }

    /// Whether the node has provided the service, and not as a follower that took over for a while.
    fn is_expected(&self, service: Service, cell: &Cell) -> bool {
        let leads = |cell: &Cell| cell.last_success.is_some() && !cell.baseline.is_follower();
        leads(cell) || cell.last_success.is_some() && !self.of(service).any(|(_, it)| leads(it))
    }

    fn is_serving(&self, cell: &Cell) -> bool {
        cell.streak.is_none() && cell.last_served.as_ref().is_some_and(|it| it.start >= self.epoch)
    }

    /// `None` if the node has become a follower.
    fn outage(&self, node: &Name, service: Service, cell: &Cell) -> Option<Outage> {
        let streak = cell.streak.as_ref();
        let another_serves = self.of(service).any(|(_, other)| self.is_serving(other));
        let extent = match streak.map(|streak| &*streak.last_error) {
            Some(_) if service == Service::Ready => Extent::Node,
            _ if !another_serves => Extent::Cluster,
            Some(error) if self.is_demoted(node, service, error) => return None,
            Some(error) if Tag::from_tag(error) == Tag::NotLeader => Extent::Refusal,
            _ => Extent::Node,
        };
        let errors = streak.into_iter().flat_map(|streak| streak.errors.values());
        let most_common = errors.min_by_key(|(count, _)| Reverse(*count));
        Some(Outage {
            node: node.clone(),
            service,
            last_served: cell.last_success.unwrap_or_default(),
            since: streak.map_or(self.epoch, |streak| streak.during.start),
            asked: streak.map(|streak| streak.asked).unwrap_or_default(),
            failures: streak.map_or(0, |streak| streak.failures),
            error: most_common.map(|(_, error)| error.clone()).unwrap_or_default(),
            extent,
        })
    }

    /// Whether followers refused this service before the first fault, and this error is such a refusal.
    fn is_demoted(&self, node: &Name, service: Service, error: &str) -> bool {
        let reads = self.cells.get(&(node.clone(), Service::Reads));
        let serves_reads = reads.is_some_and(|reads| self.is_serving(reads));
        let mut followers = self.of(service).filter(|(_, cell)| cell.baseline.is_follower());
        followers.any(|(_, follower)| {
            pattern(&follower.baseline.last_error) == pattern(error)
                || Tag::from_tag(error)
                    .may_be_from_follower(service == Service::Writes && serves_reads)
        })
    }
}

impl Baseline {
    fn count(&mut self, response: &Response) {
        match response {
            Response::Served => self.served += 1,
            Response::NoEffect => {}
            Response::Failed(error) => {
                self.failed += 1;
                self.last_error.clone_from(error);
            }
        }
    }

    /// A node that served at first and then failed for another reason than its role is no follower.
    fn is_follower(&self) -> bool {
        self.served * ONE_IN < self.served + self.failed
            && (self.served == 0 || Tag::from_tag(&self.last_error).may_be_from_follower(false))
    }
}

impl Streak {
    fn new(start: Time) -> Streak {
        let (asked, failures, errors, last_error) = Default::default();
        Streak { during: start..start, asked, failures, errors, last_error }
    }

    fn count(&mut self, during: Range<Time>, error: String) {
        let pause = during.start.since(self.during.end).saturating_sub(LONGEST_GAP);
        self.asked += during.end.since(self.during.end).saturating_sub(pause);
        self.during.end = self.during.end.max(during.end);
        self.failures += 1;
        let key = pattern(&error);
        if self.errors.len() < ERRORS || self.errors.contains_key(&key) {
            self.errors.entry(key).or_insert_with(|| (0, error.clone())).0 += 1;
        }
        self.last_error = error;
    }
}

#[cfg(test)]
mod tests;
