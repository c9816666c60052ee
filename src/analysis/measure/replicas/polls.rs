//! The writes and the replica reads of each key.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::{Deref, Range};

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::convergence::{Convergence, KeyState};
use splitbrain_checkers::history::{Function, History, Name, Operation, Outcome, Time};
use splitbrain_workload::WorkloadType;
use splitbrain_workload::final_reads::replicas::canonical;

use super::divergence::outliers;

/// By key.
pub struct Polls<'h> {
    keys: BTreeMap<&'h Name, KeyLog<'h>>,
    /// The invocations of all `writes` and `polls`, in order.
    activity: Vec<(Time, &'h Name)>,
}

/// Each list is in the order of invocation.
#[derive(Default)]
pub struct KeyLog<'h> {
    /// Those that may have taken effect.
    pub writes: Vec<&'h Operation>,
    /// For each write, when it and all earlier ones were over.
    quiet: Vec<Time>,
    /// The successful reads of clients.
    pub reads: Vec<&'h Operation>,
    pub polls: Vec<Poll<'h>>,
}

/// A successful replica read.
pub struct Poll<'h> {
    pub operation: &'h Operation,
    pub node: &'h Name,
    pub complete: Time,
    /// Equal for equal states.
    pub state: usize,
}

impl<'h> Polls<'h> {
    pub fn of(data_type: &dyn WorkloadType, history: &'h History) -> Polls<'h> {
        let (mut keys, mut states) = (BTreeMap::<&Name, KeyLog<'h>>::new(), HashMap::new());
        let mut activity = Vec::new();
        for operation in history.operations.iter().filter(|it| it.outcome != Outcome::Fail) {
            let (Some(key), Some(node)) = (&operation.key, &operation.node) else { continue };
            let log = keys.entry(key).or_default();
            match (&operation.f, acknowledgement(operation)) {
                (Function::ReplicaRead, Some(complete)) => {
                    let next = states.len();
                    let state =
                        *states.entry(canonical(data_type, &operation.output)).or_insert(next);
                    log.polls.push(Poll { operation, node, complete, state });
                    activity.push((operation.invoke, key));
                }
                (Function::Read, Some(_)) => log.reads.push(operation),
                (f, _) if Class::of(f) == Some(Class::Write) => {
                    let end = acknowledgement(operation).unwrap_or(operation.invoke);
                    log.quiet.push(log.quiet.last().map_or(end, |earlier| end.max(*earlier)));
                    log.writes.push(operation);
                    activity.push((operation.invoke, key));
                }
                _ => {}
            }
        }
        Polls { keys, activity }
    }

    /// The keys with a write or a replica read that began in the period, in order.
    pub fn active(&self, period: Range<Time>) -> impl Iterator<Item = (&'h Name, &KeyLog<'h>)> {
        let later =
            &self.activity[self.activity.partition_point(|(time, _)| *time < period.start)..];
        let keys = later.iter().take_while(|(time, _)| *time < period.end).map(|(_, key)| *key);
        BTreeSet::from_iter(keys).into_iter().map(|key| (key, &self.keys[key]))
    }

    /// The [active](Self::active) keys that have a final state.
    pub fn active_states<'f>(
        &self,
        finals: &'f Convergence,
        period: Range<Time>,
    ) -> impl Iterator<Item = (&'f KeyState, &KeyLog<'h>)> {
        self.active(period).filter_map(|(key, log)| {
            let position = finals.keys.binary_search_by_key(&key, |state| &state.key).ok()?;
            Some((&finals.keys[position], log))
        })
    }

    /// For each node, the number of keys on which it differed at its latest read, whenever that changed.
    pub fn differing(&self) -> BTreeMap<&'h Name, Vec<(Time, usize)>> {
        let mut changes: Vec<(Time, &Name, isize)> = Vec::new();
        for log in self.values() {
            let (mut latest, mut differing) = (BTreeMap::<&Name, &Poll<'_>>::new(), Vec::new());
            let mut polls: Vec<&Poll<'_>> = log.polls.iter().collect();
            polls.sort_by_key(|poll| poll.complete);
            for poll in polls {
                let writes = log.writes_before(poll.complete);
                latest.retain(|_, it| writes.last().is_none_or(|write| write.invoke < it.complete));
                latest.insert(poll.node, poll);
                let now = outliers(latest.iter().map(|(node, poll)| (*node, poll.state)));
                changes.push((poll.complete, poll.node, 0));
                changes.extend(
                    now.iter()
                        .filter(|it| !differing.contains(*it))
                        .map(|it| (poll.complete, *it, 1)),
                );
                changes.extend(
                    differing
                        .iter()
                        .filter(|it| !now.contains(*it))
                        .map(|it| (poll.complete, *it, -1)),
                );
                differing = now;
            }
        }
        changes.sort_by_key(|(time, ..)| *time);
        let mut series: BTreeMap<&Name, Vec<(Time, usize)>> = BTreeMap::new();
        for (time, node, change) in changes {
            let steps = series.entry(node).or_default();
            if change != 0 || steps.is_empty() {
                steps.push((time, steps.last().map_or(0, |it| it.1).saturating_add_signed(change)));
            }
        }
        series
    }
}

impl<'h> Deref for Polls<'h> {
    type Target = BTreeMap<&'h Name, KeyLog<'h>>;

    fn deref(&self) -> &Self::Target {
        &self.keys
    }
}

impl<'h> KeyLog<'h> {
    pub fn writes_before(&self, time: Time) -> &[&'h Operation] {
        &self.writes[..self.writes.partition_point(|it| it.invoke < time)]
    }

    /// When the writes that began before `end` were over. An indeterminate one counts from its invocation.
    pub fn quiet_since(&self, end: Time) -> Time {
        self.quiet[..self.writes_before(end).len()].last().copied().unwrap_or_default()
    }

    /// The writes that were invoked and acknowledged within the period.
    pub fn acknowledged(
        &self,
        period: Range<Time>,
    ) -> impl DoubleEndedIterator<Item = &'h Operation> {
        let writes =
            self.writes_before(period.end).iter().skip(self.writes_before(period.start).len());
        writes.copied().filter(move |it| acknowledgement(it).is_some_and(|time| time < period.end))
    }

    /// The replica reads within the period, by node.
    pub fn polls_in(&self, period: Range<Time>) -> BTreeMap<&'h Name, Vec<&Poll<'h>>> {
        let first = self.polls.partition_point(|it| it.operation.invoke < period.start);
        let begun = self.polls[first..].iter().take_while(|it| it.operation.invoke < period.end);
        let mut by_node: BTreeMap<&Name, Vec<&Poll<'h>>> = BTreeMap::new();
        for poll in begun.filter(|it| it.complete < period.end) {
            by_node.entry(poll.node).or_default().push(poll);
        }
        by_node
    }
}

pub fn acknowledgement(operation: &Operation) -> Option<Time> {
    operation.complete.filter(|_| operation.outcome == Outcome::Ok)
}
