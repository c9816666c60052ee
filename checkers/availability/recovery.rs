//! Recovery time: after the start of a fault (failover) and after its end.
//!
//! A node has recovered, for a class of operations, at the first response after its last outage in
//! the period. The period ends with the heal or with the next fault. A node that responds briefly
//! and then fails again has therefore not recovered. The time is that of the response's arrival.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::spans::{self, Request};
use super::{Availability, Class};
use crate::history::{History, Name, Time};
use crate::partition::Partition;

/// When a node recovered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "success", rename_all = "kebab-case")]
pub enum FirstSuccess {
    /// It recovered after this time.
    After { time: Duration },
    /// It had not recovered after this many operations.
    Never { attempted: usize },
    /// Nothing was attempted.
    NotExercised,
}

impl FirstSuccess {
    /// The slower of two; never is slowest. Where one was not exercised neither is the whole.
    pub fn worst(self, other: FirstSuccess) -> FirstSuccess {
        use FirstSuccess::{After, Never, NotExercised};
        match (self, other) {
            (Never { attempted: a }, Never { attempted: b }) => Never { attempted: a + b },
            (never @ Never { .. }, _) | (_, never @ Never { .. }) => never,
            (NotExercised, _) | (_, NotExercised) => NotExercised,
            (After { time: a }, After { time: b }) => After { time: a.max(b) },
        }
    }
}

/// One partition, node and class.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    pub partition: usize,
    pub node: Name,
    pub class: Class,
    /// From the beginning of the cut, before the heal.
    pub after_cut: FirstSuccess,
    /// From the command to heal, before the next cut.
    pub after_heal: FirstSuccess,
}

pub(super) fn recoveries(
    history: &History,
    partitions: &[Partition],
    availability: &Availability,
) -> Vec<Recovery> {
    let requests = Request::by_cell(history, partitions, availability);
    let mut recoveries = Vec::new();
    for (index, cut) in partitions.iter().enumerate() {
        let healed = cut.heal_commanded;
        let later = partitions.iter().map(|p| p.commanded).filter(|&at| at >= healed);
        let next = later.min().unwrap_or(Time::MAX);
        for node in &availability.nodes {
            for &class in &availability.classes {
                let requests = requests.get(&(node, class)).map_or(&[][..], Vec::as_slice);
                recoveries.push(Recovery {
                    partition: index,
                    node: node.clone(),
                    class,
                    after_cut: back(requests, cut.began, healed),
                    after_heal: back(requests, healed, next),
                });
            }
        }
    }
    recoveries
}

/// The recovery time within [from, to).
fn back(requests: &[Request], from: Time, to: Time) -> FirstSuccess {
    let requests = spans::within(requests, from, to);
    if requests.is_empty() {
        return FirstSuccess::NotExercised;
    }
    let lasting =
        spans::spans(&requests, spans::UNSTEADY, None).last().map_or(0, |outage| outage.next);
    let first = requests[lasting..].iter().filter_map(|request| request.response).min();
    first.map_or(FirstSuccess::Never { attempted: requests.len() }, |at| FirstSuccess::After {
        time: at.since(from),
    })
}
