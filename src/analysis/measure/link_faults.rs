//! The latency and the errors of clients while links were slow or lossy.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use splitbrain_checkers::availability::{Class, ServiceRule};
use splitbrain_checkers::history::Operation;
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::response::Response;

use super::seconds;
use crate::cluster::windows::{faults_of, invoked_in};
use crate::run_data::RunData;

/// The operations that were invoked in a window that had only link faults.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct LinkFault {
    /// The number of the window, counted from 1.
    pub fault: usize,
    /// `None` without such operations.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reads: Option<Requests>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writes: Option<Requests>,
}

/// The operations of one class, at all nodes.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Requests {
    pub operations: usize,
    /// Those that were not served, including the timeouts.
    pub errors: usize,
    pub timeouts: usize,
    /// The median latency of the served ones, at the slowest node. `None` if none was served.
    #[serde(rename = "p50_seconds", serialize_with = "seconds::optional")]
    pub p50: Option<Duration>,
}

pub(crate) fn measure(run: &RunData) -> Vec<LinkFault> {
    let has_only_links = |window: &Partition| {
        let mut faults = faults_of(&run.cluster.faults, window).peekable();
        window.cut.is_empty() && faults.peek().is_some() && faults.all(|it| it.fault == "link")
    };
    let windows =
        Vec::from_iter(run.cluster.windows.iter().zip(1..).filter(|it| has_only_links(it.0)));
    if windows.is_empty() {
        return Vec::new();
    }
    let rule = ServiceRule::new(&run.history.operations, &run.cluster.windows);
    let of_window = |(window, fault)| {
        let [reads, writes] = [Class::Read, Class::Write].map(|class| {
            let own =
                invoked_in(&run.history, window).iter().filter(|it| it.class() == Some(class));
            Requests::of(own, &rule)
        });
        LinkFault { fault, reads, writes }
    };
    windows.into_iter().map(of_window).collect()
}

impl Requests {
    fn of<'a>(all: impl Iterator<Item = &'a Operation>, rule: &ServiceRule) -> Option<Requests> {
        let mut counts = Requests { operations: 0, errors: 0, timeouts: 0, p50: None };
        let mut latencies = BTreeMap::<_, Vec<Duration>>::new();
        for operation in all.filter(|it| it.response() != Response::FromRead) {
            counts.operations += 1;
            if rule.is_served(operation) {
                latencies.entry(&operation.node).or_default().extend(operation.latency());
            } else {
                counts.errors += 1;
                counts.timeouts += usize::from(operation.response() == Response::Timeout);
            }
        }
        let median = |mut own: Vec<Duration>| {
            own.sort_unstable();
            own.get(own.len().saturating_sub(1) / 2).copied()
        };
        counts.p50 = latencies.into_values().filter_map(median).max();
        (counts.operations > 0).then_some(counts)
    }
}
