//! The outage that a failed run is about.

use std::time::Duration;

use splitbrain_checkers::availability::{Availability, Class, Outage, Outages};
use splitbrain_checkers::history::{Operation, Time};
use splitbrain_spec::workload::expect::Quantity;

use super::Event;
use super::facts::{Downtime, Extent, Fact};
use super::record::Record;
use crate::cluster::faults::{Fault, LAG};
use crate::judge::checks::CheckResult;
use crate::measure::downtime::{Estimate, ServiceOutage};

/// Fewer failures in a row may be chance.
const LASTING: usize = 3;

/// The last success of a node that never recovered, if it had stopped serving before any fault.
pub(super) fn hang_before_faults<'a>(
    record: &Record<'_>,
    result: &'a CheckResult,
) -> Option<&'a Operation> {
    let witness = result.validity.witness().filter(|_| result.role().is_of_recovery())?;
    let (last, fault) = (witness.operations.first()?, record.disturbed?);
    let later = record
        .run
        .history
        .operations
        .iter()
        .filter(|it| last.invoke < it.invoke && it.invoke + LAG < fault);
    (later.filter(|it| (&it.node, it.class()) == (&last.node, last.class())).count() >= LASTING)
        .then_some(last)
}

/// The outages of a run, including those that a fault explains.
pub(super) struct Downtimes {
    whole: Vec<Outage>,
    partial: Vec<Outage>,
}

impl Downtimes {
    pub fn of(record: &Record<'_>) -> Downtimes {
        let run = record.run;
        // The list leaves out the fault windows in which the rows rate a node unavailable.
        let unrated = Availability { rows: Vec::new(), ..run.availability.clone() };
        let outages = Outages::new(&run.history, &run.cluster.windows, &unrated);
        Downtimes { whole: outages.list(), partial: outages.partial() }
    }

    /// The longest one between the start of a fault and that of the next, and its length without the time in
    /// which the fault had cut off or stopped its nodes.
    pub fn after(&self, record: &Record<'_>, fault: &Fault<'_>) -> Option<(&Outage, Duration)> {
        let next = record.next_fault(fault);
        let all = record.run.availability.nodes.len();
        let unexplained = |it: &Outage| {
            let is_expected = it.nodes.len() < all && it.nodes.iter().all(|it| fault.touches(it));
            let from = match is_expected {
                // That limit is about the other nodes.
                true if record.run.violates(&[Quantity::Failover]) => Time::MAX,
                true => fault.ended,
                false => fault.commanded,
            };
            it.to.min(next).since(it.from.max(from))
        };
        let outages = self.whole.iter().chain(&self.partial).map(|it| (it, unexplained(it)));
        outages.filter(|(_, length)| !length.is_zero()).max_by_key(|(_, length)| *length)
    }

    pub fn event(&self, record: &Record<'_>, fault: &Fault<'_>) -> Option<Event> {
        let (outage, availability) = (self.after(record, fault)?.0, &record.run.availability);
        let is_partial = self.partial.contains(outage);
        let alike = if is_partial { &self.partial } else { &self.whole }
            .iter()
            .filter(|it| it.nodes == outage.nodes && it.from < outage.to && outage.from < it.to);
        let is_of_service = !is_partial && outage.nodes.len() == availability.nodes.len();
        let length = |class: &Class| {
            if let Some(it) = of_service(record, outage, *class).filter(|_| is_of_service) {
                return Some((*class, it.length(), it.is_ongoing));
            }
            let of_class = alike.clone().filter(|it| it.classes.contains(class));
            let longest = of_class.max_by_key(|it| it.length())?;
            Some((*class, longest.length(), longest.is_ongoing(availability)))
        };
        let has_failover = record.election_after(fault).is_some_and(|it| it.from <= fault.ended);
        let downtime = Downtime {
            lengths: availability.classes.iter().filter_map(length).collect(),
            extent: match outage.nodes.len() == availability.nodes.len() {
                _ if is_partial => Extent::SomeRequests,
                true => Extent::AllNodes,
                false => Extent::SomeNodes,
            },
            since: Some(outage.from).filter(|it| *it + LAG < fault.commanded),
            lacks_failover: record.touches_leader(fault) && !fault.is_brief() && !has_failover,
            is_direct: record.is_direct(),
        };
        // A fault also fails the operations in flight.
        let event = Event::new(outage.from.max(fault.commanded), Fact::Outage(downtime));
        Some(Event { until: Some(outage.to), nodes: outage.nodes.clone(), ..event })
    }
}

/// The outage that the line `downtime` counts for this one of all nodes.
fn of_service<'r>(record: &Record<'r>, outage: &Outage, class: Class) -> Option<&'r ServiceOutage> {
    let downtimes = record.run.downtimes(Estimate::Measured).iter().filter(|it| it.0.1 == class);
    let all = downtimes.flat_map(|it| &it.1.outages).filter(|it| !it.is_of_shard);
    let overlapping = all.filter(|it| it.during.start < outage.to && outage.from < it.during.end);
    overlapping.max_by_key(|it| it.length())
}
