//! Who was answered in the course of a run: few numbers, enough for a line as long as a word.

use std::num::ParseIntError;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::{Class, ServiceRule};
use splitbrain_checkers::history::{Name, Operation, Time};

use crate::run_data::RunData;

/// A run has so many slices, however long it is.
const SLICES: usize = 80;

/// From the first phase until the cluster is left to settle, in slices of equal length.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Course {
    /// When links were cut and healed, in slices from the beginning.
    pub cuts: Vec<(f64, f64)>,
    pub lanes: Vec<Lane>,
}

/// Percent of operations of one class that were answered in each slice; `None` where none was due.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lane {
    pub class: Class,
    /// At the node that answered the smallest share of the slice.
    pub worst: Shares,
    /// At the node that answered the largest.
    pub best: Shares,
}

/// As JSON one text: `100 100 57 - 0`. A line for each number would bury the rest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Shares(pub Vec<Option<u8>>);

impl From<Shares> for String {
    fn from(shares: Shares) -> String {
        let word = |share: &Option<u8>| share.map_or("-".to_string(), |share| share.to_string());
        shares.0.iter().map(word).collect::<Vec<_>>().join(" ")
    }
}

impl TryFrom<String> for Shares {
    type Error = ParseIntError;

    fn try_from(text: String) -> Result<Shares, ParseIntError> {
        let share = |word: &str| if word == "-" { Ok(None) } else { word.parse().map(Some) };
        text.split_whitespace().map(share).collect::<Result<_, _>>().map(Shares)
    }
}

/// The course of a run, a lane for each class of its operations.
pub fn course(data: &RunData) -> Course {
    let clients = || data.phases.iter().filter(|phase| phase.name != "settle");
    let from = clients().map(|phase| phase.from).min().unwrap_or_default();
    let to = clients().map(|phase| phase.to).max().unwrap_or(data.history.end);
    let width = (to.since(from).as_nanos() as f64 / SLICES as f64).max(1.0);
    let slice = |at: Time| at.since(from).as_nanos() as f64 / width;
    let cuts = data.cluster.windows.iter().map(|cut| (slice(cut.began), slice(cut.heal_commanded)));
    let rule = ServiceRule::new(&data.history.operations, &data.cluster.windows);
    let is_stopped = |node: &Name, at: usize| {
        let mut stops = data.cluster.faults.iter().filter(|it| it.silences(node));
        stops.any(|it| slice(it.began) < (at + 1) as f64 && (at as f64) < slice(it.heal_commanded))
    };
    let lane = |&class: &Class| {
        let due = data.history.operations.iter().filter(|operation| {
            operation.class() == Some(class) && (from..to).contains(&operation.due())
        });
        lane(class, &data.availability.nodes, due, is_stopped, |operation| {
            let in_time = rule.is_served_within(operation, data.availability.latency_bound);
            (slice(operation.due()) as usize, in_time)
        })
    };
    Course { cuts: cuts.collect(), lanes: data.availability.classes.iter().map(lane).collect() }
}

/// `judge` gives the slice of an operation, and whether it was answered.
fn lane<'a>(
    class: Class,
    nodes: &[Name],
    operations: impl Iterator<Item = &'a Operation>,
    is_stopped: impl Fn(&Name, usize) -> bool,
    judge: impl Fn(&Operation) -> (usize, bool),
) -> Lane {
    let mut counts = vec![[(0_u32, 0_u32); SLICES]; nodes.len()];
    for operation in operations {
        let node = nodes.iter().position(|node| Some(node) == operation.node.as_ref());
        let (slice, answered) = judge(operation);
        if let Some((yes, all)) = node.and_then(|node| counts[node].get_mut(slice)) {
            *yes += u32::from(answered);
            *all += 1;
        }
    }
    let shares = |slice: usize| {
        let asked = counts.iter().map(move |node| node[slice]).filter(|(_, all)| *all > 0);
        asked.map(|(yes, all)| percent(yes, all))
    };
    // The clients of a node that does not respond send few requests, so it has none in many slices.
    let estimate = |(node, own): (&Name, &[(u32, u32); SLICES]), slice: usize| {
        let share = |(yes, all): &(u32, u32)| (*all > 0).then(|| percent(*yes, *all));
        let before = own[..=slice].iter().rev().find_map(share);
        let after = own[slice..].iter().find_map(share);
        let stopped = (own[slice].1 == 0 && is_stopped(node, slice)).then_some(0);
        [before, after, stopped].into_iter().flatten().min()
    };
    let worst = |slice: usize| {
        shares(slice).next()?;
        nodes.iter().zip(&counts).filter_map(|it| estimate(it, slice)).min()
    };
    Lane {
        class,
        worst: Shares((0..SLICES).map(worst).collect()),
        best: Shares((0..SLICES).map(|slice| shares(slice).max()).collect()),
    }
}

/// Only a whole is 100 and only nothing is 0.
fn percent(answered: u32, all: u32) -> u8 {
    match answered {
        0 => 0,
        some if some == all => 100,
        some => (some * 100 / all).clamp(1, 99) as u8,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::synthetic;

    #[test]
    fn reads_go_on_everywhere_and_writes_on_one_side_only() {
        let data = synthetic::stale_reads();
        let course = course(&data);
        assert_eq!(course.cuts.len(), data.cluster.windows.len());
        let lane = |class| course.lanes.iter().find(|lane| lane.class == class).expect("a lane");
        let during = |Shares(values): &Shares| {
            let (from, to) = course.cuts[0];
            let middle = &values[from as usize + 2..to as usize - 2];
            middle.iter().flatten().copied().min().expect("operations during the cut")
        };
        assert!(during(&lane(Class::Read).worst) > 50, "{course:?}");
        assert_eq!(during(&lane(Class::Write).worst), 0, "{course:?}");
        assert!(during(&lane(Class::Write).best) > 50, "{course:?}");
        assert_eq!(lane(Class::Read).worst.0.len(), SLICES);
        let text = serde_json::to_string(&course).unwrap();
        assert_eq!(serde_json::from_str::<Course>(&text).unwrap(), course);
    }

    #[test]
    fn a_node_that_gets_few_requests_is_not_shown_as_serving_between_its_failures() {
        let mut data = synthetic::stale_reads();
        let cut = data.cluster.windows[0].began..data.cluster.windows[0].heal_commanded;
        let mut failures = 0..;
        data.history.operations.retain(|it| {
            let is_blocked = it.node.as_deref() == Some("n1") && cut.contains(&it.due());
            !is_blocked || it.class() == Some(Class::Write) && failures.next().unwrap() % 40 == 0
        });
        let course = course(&data);
        let (from, to) = course.cuts[0];
        let writes = course.lanes.iter().find(|it| it.class == Class::Write).unwrap();
        let during = &writes.worst.0[from as usize + 2..to as usize - 2];
        assert!(during.iter().flatten().all(|it| *it == 0), "{during:?}");
    }

    #[test]
    fn a_single_failure_is_seen() {
        assert_eq!([percent(0, 9), percent(1, 900), percent(899, 900)], [0, 1, 99]);
        assert_eq!(percent(7, 7), 100);
    }
}
