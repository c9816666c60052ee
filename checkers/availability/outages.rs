//! The list of outages that a partition does not explain, with nodes that were down together
//! grouped.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::downtime::{Interval, Outages};
use super::spans::SHORTEST;
use super::{Availability, Class, Level, Period, Window};
use crate::history::{History, Name, Time};
use crate::words::list;

/// An interval in which these nodes served almost no operations of these classes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outage {
    pub from: Time,
    pub to: Time,
    pub nodes: Vec<Name>,
    pub classes: Vec<Class>,
}

impl Outage {
    pub fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    /// `all nodes were unavailable`, `n2 was unavailable for writes`.
    pub fn who(&self, availability: &Availability) -> String {
        let nodes = match self.nodes.len() {
            1 => format!("{} was", self.nodes[0]),
            all if all == availability.nodes.len() => "all nodes were".to_string(),
            _ => format!("{} were", list(&self.nodes)),
        };
        match self.classes[..] {
            [class] if availability.classes.len() > 1 => format!("{nodes} unavailable for {class}"),
            _ => format!("{nodes} unavailable"),
        }
    }

    /// `for 0.899 s after partition 1 healed (from 11.141 s)`. Names the period that contains most
    /// of the outage.
    pub fn when(&self, availability: &Availability) -> String {
        let windows = &availability.windows;
        let shared = |window: &&Window| window.to.min(self.to).since(window.from.max(self.from));
        let period = windows.iter().max_by_key(shared).map(|window| window.period);
        let during = match period.filter(|_| windows.len() > 1) {
            None => String::new(),
            Some(Period::Healthy) => "before the first partition ".into(),
            Some(Period::Cut { partition }) => format!("during partition {} ", partition + 1),
            Some(Period::After { partition }) => {
                format!("after partition {} healed ", partition + 1)
            }
        };
        let bound = if self.is_ongoing(availability) { "at least " } else { "" };
        format!("for {bound}{:.3} s {during}(from {})", self.length().as_secs_f64(), self.from)
    }

    /// Whether it had not ended when clients stopped, so that its length is a lower bound.
    pub fn is_ongoing(&self, availability: &Availability) -> bool {
        self.to >= availability.clients_stopped()
    }
}

impl Outages<'_> {
    /// The outages of whole nodes in time order, without the fault windows in which the node is rated
    /// unavailable: those are in [`Availability::rows`].
    ///
    /// Outages of the whole cluster are those of [`Outages::cluster`]. Among the others, nodes and
    /// classes with nearly the same interval share an entry.
    pub fn list(&self) -> Vec<Outage> {
        let mut outages: Vec<Outage> = Vec::new();
        for &class in &self.availability.classes {
            let all_nodes = self.of_nodes(class).count();
            for outage in self.availability.of_class(class, self) {
                let interval = (outage.from, outage.to);
                let same = outages.iter_mut().find(|other| {
                    let is_same = match outage.nodes.len() == all_nodes {
                        true => (other.from, other.to) == interval,
                        false => is_alike((other.from, other.to), interval),
                    };
                    is_same && other.nodes == outage.nodes && !other.classes.contains(&class)
                });
                match same {
                    Some(other) => other.absorb(interval).classes.push(class),
                    None => outages.push(outage),
                }
            }
        }
        outages.sort_by_key(|outage| outage.from);
        outages
    }

    /// The outages in which nodes served other requests, such as those of other shards. Nodes with nearly the same
    /// interval share an entry.
    pub fn partial(&self) -> Vec<Outage> {
        let mut all = Vec::new();
        for &class in &self.availability.classes {
            for node in &self.availability.nodes {
                for span in self.spans(node, class).iter().filter(|it| it.is_partial()) {
                    add(&mut all, node, class, (span.from, span.to));
                }
            }
        }
        all
    }
}

impl Availability {
    /// The [list](Outages::list) of [`Outages::of`].
    pub fn outages(&self, history: &History) -> Vec<Outage> {
        Outages::of(history, self).list()
    }

    fn of_class(&self, class: Class, all: &Outages<'_>) -> Vec<Outage> {
        let outage = |(from, to), nodes| Outage { from, to, nodes, classes: vec![class] };
        let nodes: Vec<Name> = all.of_nodes(class).map(|(node, _)| node.clone()).collect();
        let total = self.unexplained(&nodes, class, &all.of_cluster(class).unwrap_or_default());
        let mut partial: Vec<Outage> = Vec::new();
        for (node, intervals) in all.of_nodes(class) {
            for interval in self.unexplained(std::slice::from_ref(node), class, &intervals) {
                if !total.iter().any(|total| is_alike(*total, interval)) {
                    add(&mut partial, node, class, interval);
                }
            }
        }
        // With all nodes in it, an entry lies within an outage of the cluster and would repeat it.
        partial.retain(|outage| outage.nodes.len() < nodes.len());
        total.into_iter().map(|interval| outage(interval, nodes.clone())).chain(partial).collect()
    }

    /// The intervals without the fault windows in which all these nodes are rated unavailable.
    fn unexplained(&self, nodes: &[Name], class: Class, intervals: &[Interval]) -> Vec<Interval> {
        let mut parts = intervals.to_vec();
        for window in &self.windows {
            let is_unavailable = |node: &Name| {
                let row = self.row(window.period, node, class);
                row.is_some_and(|row| row.level == Level::Unavailable)
            };
            if matches!(window.period, Period::Cut { .. }) && nodes.iter().all(is_unavailable) {
                parts = parts
                    .into_iter()
                    .flat_map(|(from, to)| [(from, to.min(window.from)), (from.max(window.to), to)])
                    .filter(|(from, to)| to.since(*from) >= SHORTEST)
                    .collect();
            }
        }
        parts
    }
}

impl Outage {
    /// Narrows the outage to the part that it shares with another.
    fn absorb(&mut self, (from, to): Interval) -> &mut Outage {
        (self.from, self.to) = (self.from.max(from), self.to.min(to));
        self
    }
}

/// Adds the node to an outage of the class with nearly this interval, or to a new one.
fn add(all: &mut Vec<Outage>, node: &Name, class: Class, (from, to): Interval) {
    match all.iter_mut().find(|it| it.classes == [class] && is_alike((it.from, it.to), (from, to)))
    {
        Some(other) => other.absorb((from, to)).nodes.push(node.clone()),
        None => all.push(Outage { from, to, nodes: vec![node.clone()], classes: vec![class] }),
    }
}

/// Whether two intervals share at least four fifths of the longer one.
fn is_alike(one: Interval, other: Interval) -> bool {
    let shared = one.1.min(other.1).since(one.0.max(other.0));
    let longer = one.1.since(one.0).max(other.1.since(other.0));
    shared * 5 >= longer * 4
}

#[cfg(test)]
mod tests;
