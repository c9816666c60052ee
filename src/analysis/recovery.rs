//! `recovers`: after the last heal, every node serves again what it served before the faults.
//!
//! The finding exists only if the check is violated or unknown.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::finding::{Finding, Validity, Witness};
use splitbrain_checkers::history::{Name, Operation};

use crate::faults::{FaultRecord, wipe};
use crate::store::exits::{Exits, Reason};
use crate::store::recovery::{Extent, Outage, Recovery, Service};
use crate::support::text;

pub const RECOVERS: &str = "recovers";

/// `damage` is a fault of the run that a correct system need not recover from by itself.
pub fn check(
    recovery: &Recovery,
    damage: Option<Reason>,
    operations: &[Operation],
) -> Option<Finding> {
    let outages = most_telling(&recovery.outages);
    let first = *outages.first()?;
    let what = describe(&outages);
    let doubt = match damage {
        Some(reason) => Some(format!("It may need an operator after {reason}")),
        None if recovery.new_client_was_served => Some(
            "A new client was served after the deadline, so a client may have been stuck".into(),
        ),
        None if first.extent == Extent::Refusal => {
            Some("It refuses as a follower, which no node did before the faults".into())
        }
        None if recovery.pulse.is_weak() => {
            Some(format!("The machine was overloaded: {}", recovery.pulse))
        }
        None => None,
    };
    let evidence = evidence(recovery, &outages);
    let (summary, validity, violations) = match doubt {
        Some(doubt) => {
            let reason = format!("{what}. {doubt}. {evidence}");
            (reason.clone(), Validity::Unknown { reason }, 0)
        }
        None => {
            let witness = Box::new(Witness {
                sentence: format!("{what}. {evidence}"),
                operations: last_requests(first, operations),
                arrows: Vec::new(),
                instead: None,
            });
            let nodes: BTreeSet<&Name> = outages.iter().map(|outage| &outage.node).collect();
            (format!("{what} and did not recover"), Validity::Invalid { witness }, nodes.len())
        }
    };
    let check = RECOVERS.into();
    Some(Finding { check, validity, summary, operations: 0, violations, keys: Vec::new() })
}

/// The first fault beyond the fault model. Damage to one node can stop the others.
pub fn damage(exits: &Exits, faults: &[FaultRecord]) -> Option<Reason> {
    let wipe =
        faults.iter().any(|fault| wipe::is_requested(&fault.options)).then_some(Reason::Wipe);
    let mut reasons = exits.excuses.iter().map(|excuse| excuse.reason).chain(wipe);
    reasons.find(|reason| !matches!(reason, Reason::MemoryShortage | Reason::Removal))
}

/// The outages of the first kind that there is: of the cluster's clients, of a node's clients, of replica
/// reads, of `ready` probes, refusals.
fn most_telling(outages: &[Outage]) -> Vec<&Outage> {
    let rank = |outage: &Outage| match (outage.extent, outage.service) {
        (Extent::Refusal, _) => 4,
        (_, Service::Ready) => 3,
        (_, Service::ReplicaReads) => 2,
        (Extent::Node, _) => 1,
        (Extent::Cluster, _) => 0,
    };
    let best = outages.iter().map(rank).min();
    outages.iter().filter(|outage| Some(rank(outage)) == best).collect()
}

/// `the cluster stopped serving writes`, `n1 and n2 stopped serving reads and writes`.
fn describe(outages: &[&Outage]) -> String {
    let mut by_subject: BTreeMap<&str, BTreeSet<Service>> = BTreeMap::new();
    for outage in outages {
        let subject = if outage.extent == Extent::Cluster { "the cluster" } else { &*outage.node };
        by_subject.entry(subject).or_default().insert(outage.service);
    }
    let mut by_services: BTreeMap<BTreeSet<Service>, Vec<&str>> = BTreeMap::new();
    for (subject, services) in by_subject {
        by_services.entry(services).or_default().push(subject);
    }
    let clause = |(services, subjects): (BTreeSet<Service>, Vec<&str>)| {
        let verb = if services.contains(&Service::Ready) { "passing" } else { "serving" };
        let services: Vec<String> = services.iter().map(Service::to_string).collect();
        format!("{} stopped {verb} {}", text::list(&subjects), text::list(&services))
    };
    by_services.into_iter().map(clause).collect::<Vec<_>>().join(", ")
}

fn evidence(recovery: &Recovery, outages: &[&Outage]) -> String {
    let last_served = outages.iter().map(|outage| outage.last_served).max().unwrap_or_default();
    let asked = outages.iter().map(|outage| outage.asked).min().unwrap_or_default();
    let failures = outages.iter().map(|outage| outage.failures).sum();
    let error = outages.iter().max_by_key(|outage| outage.failures).map_or("", |it| &*it.error);
    format!(
        "The last success was at {last_served} and the last heal at {}. After both, {} failed in {} \
         (most common error: {})",
        recovery.healed,
        text::count(failures, "request", "requests"),
        text::duration(asked),
        text::fit(&text::plain(error), 200),
    )
}

/// The last success and the last failure of the outage in the history, if it has both.
fn last_requests(outage: &Outage, operations: &[Operation]) -> Vec<Operation> {
    let class = match outage.service {
        Service::Reads => Some(Class::Read),
        Service::Writes => Some(Class::Write),
        Service::ReplicaReads => None,
        Service::Ready => return Vec::new(),
    };
    let is_its =
        |it: &&Operation| it.node.as_ref() == Some(&outage.node) && Class::of(&it.f) == class;
    let mut latest_first = operations.iter().rev().filter(is_its);
    let failed = latest_first.next().filter(|operation| !operation.answered());
    let served = latest_first.find(|operation| operation.answered());
    served
        .zip(failed)
        .map_or_else(Vec::new, |(served, failed)| vec![served.clone(), failed.clone()])
}

#[cfg(test)]
mod tests;
