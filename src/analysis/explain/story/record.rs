//! Queries on a recorded run: who led, and what state the cluster was in.

use std::time::Duration;

use splitbrain_checkers::history::{Name, Operation, Outcome, Time};
use splitbrain_store::exits::Cause;
use splitbrain_workload::final_reads::settle_start;

use super::Liveness;
use crate::cluster::faults::{Fault, LAG};
use crate::cluster::{Claimants, LeaderSpan, sides};
use crate::input::describe::{end, is_read};
use crate::input::key_prefix::KeyPrefix;
use crate::run_data::RunData;

/// For how long nodes that serve again may still be catching up, unless the target declares more.
const RECOVERY: Duration = Duration::from_secs(2);

pub(super) struct Record<'a> {
    pub run: &'a RunData,
    pub prefix: KeyPrefix<'a>,
    pub faults: Vec<Fault<'a>>,
    /// The nodes that hold the story's data.
    pub holders: Vec<Name>,
    settle: Time,
    /// The nodes that count towards a majority for that data.
    pub voters: Vec<Name>,
    pub claimants: Claimants,
    /// When the first fault was commanded or a process exited.
    pub disturbed: Option<Time>,
}

impl<'a> Record<'a> {
    pub fn of(run: &'a RunData) -> Record<'a> {
        Record::without(run, &[])
    }

    /// The record of the shard that has none of these nodes.
    pub fn without(run: &'a RunData, outsiders: &[Name]) -> Record<'a> {
        let mut holders = run.plan.target.nodes.database_names();
        holders.retain(|node| !outsiders.contains(node));
        Record {
            run,
            prefix: KeyPrefix::of(run),
            faults: Fault::all(&run.cluster),
            voters: if outsiders.is_empty() { run.cluster.voters.clone() } else { holders.clone() },
            holders,
            settle: settle_start(&run.history),
            claimants: Claimants::of(&run.cluster, &run.history, outsiders),
            disturbed: run.cluster.first_disturbance(&run.diagnosis.exits),
        }
    }

    /// Whether a fault preceded this time, and none is missing from the records because it was never healed.
    pub fn has_only_recorded_faults(&self, time: Time) -> bool {
        self.faults.iter().any(|it| it.commanded <= time)
            && self.run.cluster.unhealed.iter().all(|it| time < it.commanded)
    }

    /// When the first fault after this one's end was commanded.
    pub fn next_fault(&self, fault: &Fault<'_>) -> Time {
        let next = self.faults.iter().map(|it| it.commanded).find(|it| *it > fault.ended);
        next.unwrap_or(Time::MAX)
    }

    /// When the fault had healed, its election was over, and its nodes had stopped failing requests.
    pub fn settled(&self, fault: &Fault<'_>) -> Time {
        let all = &self.run.history.operations;
        let later = &all[all.partition_point(|it| it.invoke < fault.ended)..];
        let last_failure = |node: &Name| {
            let requests = later.iter().filter(|it| is_at(it, node) && it.class().is_some());
            requests.take_while(|it| !it.answered()).map(|it| it.invoke).last()
        };
        let nodes = self.run.availability.nodes.iter().filter(|it| fault.touches(it));
        let election = self.election_after(fault).map(|it| it.from);
        nodes.filter_map(last_failure).chain(election).fold(fault.healed, Time::max)
    }

    /// When the replicas should have caught up after that.
    pub fn recovered(&self, fault: &Fault<'_>) -> Time {
        self.settled(fault) + self.repair_time().max(RECOVERY)
    }

    /// Whether the replicas should have caught up with all faults before the read.
    pub fn is_calm(&self, read: &Operation) -> bool {
        let mut faults = self.faults.iter().filter(|it| it.commanded <= end(read));
        faults.all(|it| read.invoke.since(it.healed) >= self.repair_time().max(LAG))
    }

    /// As the target declares it.
    fn repair_time(&self) -> Duration {
        self.run.plan.target.replication.repair_time.unwrap_or_default()
    }

    /// Whether it is one of the final reads.
    pub fn is_final(&self, operation: &Operation) -> bool {
        self.settle <= operation.invoke
    }

    /// The running or paused nodes that claimed to lead.
    pub fn leaders(&self, time: Time) -> Vec<&Name> {
        let leaders = self.claimants.at(time);
        let runs = |node: &&Name| matches!(self.state(node, time), Liveness::Up | Liveness::Paused);
        leaders.into_iter().filter(runs).collect()
    }

    /// Those just before an event at this time.
    pub fn leaders_before(&self, time: Time) -> Vec<&Name> {
        self.leaders(Time(time.0.saturating_sub(1)))
    }

    pub fn touches_leader(&self, fault: &Fault<'_>) -> bool {
        self.leaders_before(fault.commanded).into_iter().any(|it| fault.touches(it))
    }

    /// When a running node first denied leading, if it still led at `time`.
    pub fn first_denial(&self, node: &Name, time: Time) -> Option<Time> {
        let responded = self.claimants.first_denial(node, time)?;
        (self.leaders(time).contains(&node) && self.state(node, responded) == Liveness::Up)
            .then_some(responded)
    }

    /// The first election after the fault's start, unless it came after its end and another fault's start.
    pub fn election_after(&self, fault: &Fault<'_>) -> Option<&LeaderSpan> {
        let period = fault.commanded..self.next_fault(fault);
        self.claimants.elections.iter().find(|it| period.contains(&it.from))
    }

    /// The first and the last election after a fault, if the winner of the first was replaced by this time.
    pub fn two_elections(&self, fault: &Fault<'_>, time: Time) -> Option<[&LeaderSpan; 2]> {
        let (first, end) = (self.election_after(fault)?, self.next_fault(fault).min(time));
        let last =
            self.claimants.elections.iter().rfind(|it| first.from < it.from && it.from <= end)?;
        (last.node != first.node).then_some([first, last])
    }

    /// The verified partition that kept the node in a minority throughout the operation.
    pub fn isolation(&self, node: &Name, operation: &Operation) -> Option<&Fault<'a>> {
        self.faults.iter().find(|fault| {
            let mut reached = self.voters.clone();
            reached.retain(|other| !fault.separates(node, other));
            fault.contains(operation) && !sides::has_majority(&self.voters, &reached)
        })
    }

    /// The successful operations, in the order of their invocations.
    pub fn successes(&self) -> impl DoubleEndedIterator<Item = &'a Operation> + Clone + use<'a> {
        self.run.answered().operations.iter().filter(|it| it.outcome == Outcome::Ok)
    }

    /// The successful reads of the operation's key.
    pub fn reads_like(&self, operation: &Operation) -> Vec<&'a Operation> {
        self.successes().filter(|it| is_read(it) && it.key == operation.key).collect()
    }

    pub fn state(&self, node: &Name, time: Time) -> Liveness {
        let active = self.faults.iter().filter(|it| it.is_active(time));
        match active.map(|it| it.state(node)).rfind(|it| *it != Liveness::Up) {
            Some(state) => state,
            None if self.has_exited(node, time) => Liveness::Crashed,
            None => Liveness::Up,
        }
    }

    /// Whether the server had exited by itself, and has neither been restarted nor responded since.
    pub fn has_exited(&self, node: &Name, time: Time) -> bool {
        let mut exits = self.run.diagnosis.exits.iter();
        let last = exits.rfind(|it| it.node == *node && it.process.is_none() && it.time <= time);
        last.is_some_and(|exit| {
            let is_since = |then: Time| exit.time < then && then <= time;
            let restarts = |it: &Fault<'_>| it.state(node) == Liveness::Down && is_since(it.ended);
            !(exit.cause == Cause::Restart && exit.time < time
                || self.faults.iter().any(restarts)
                || self.successes().any(|it| is_at(it, node) && is_since(it.invoke)))
        })
    }
}

pub(super) fn is_at(operation: &Operation, node: &Name) -> bool {
    operation.node.as_ref() == Some(node)
}
