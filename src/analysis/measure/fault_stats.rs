//! One row of figures per fault window. Rows outlive their history, so those of several analyses can be joined.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::{Availability, FirstSuccess, Period};
use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::kinds::partition::PARTITION;
use splitbrain_support::text;

use super::downtime::{Estimate, Service};
use crate::cluster::ClusterHistory;
use crate::cluster::windows::{Episodes, faults_of};
use crate::input::recorded::Recorded;

/// A fault, or several that overlap. Its number in messages is its position, counted from 1.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultStats {
    /// The key in the workload: `kill`, or `kill + partition`.
    pub kind: String,
    /// `kill n1 (leader)`.
    pub label: String,
    pub start: Time,
    /// How long no node served reads, or none served writes, until the next fault. `None` with too few operations.
    pub downtime: Option<Elapsed>,
    /// From the heal until every node served reads and writes. `None` if a node got no request.
    pub recovery: Option<Elapsed>,
    /// Why it could not be verified. `None` if it was.
    pub unverified: Option<String>,
    /// The same in typed form, if the fault recorded one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unverified_effect: Option<splitbrain_faults::Unverified>,
    /// Whether a `random` phase drew it.
    pub is_random: bool,
}

/// A measured duration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Elapsed {
    pub time: Duration,
    /// The observation ended first.
    pub is_lower_bound: bool,
}

impl fmt::Display for Elapsed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&text::length(self.time, self.is_lower_bound))
    }
}

/// The rows of each kind, with their positions.
pub fn by_kind(rows: &[FaultStats]) -> BTreeMap<&str, Vec<(usize, &FaultStats)>> {
    let mut kinds = BTreeMap::<_, Vec<_>>::new();
    for (position, row) in rows.iter().enumerate() {
        kinds.entry(row.kind.as_str()).or_default().push((position, row));
    }
    kinds
}

/// A row for each window. [`unverified`](crate::judge::unverified::unverified) adds the verification.
pub(crate) fn measure(
    recorded: &Recorded,
    cluster: &ClusterHistory,
    availability: &Availability,
) -> Vec<FaultStats> {
    let (history, windows) = (&recorded.reading.history, &cluster.windows[..]);
    let service = Service::new(&recorded.plan, history, cluster, availability);
    let all = service.downtimes(Estimate::Measured);
    let (episodes, is_truncated) = (Episodes::of(recorded), recorded.is_truncated());
    let row = |(position, window): (usize, &Partition)| {
        let others = faults_of(&recorded.faults, window).map(|it| it.fault.as_str());
        let partition = (!window.cut.is_empty()).then_some(PARTITION.name);
        let kind = Vec::from_iter(BTreeSet::from_iter(others.chain(partition))).join(" + ");
        let downtimes = availability.classes.iter().map(|class| {
            let down = all.get(&(Some(position), *class)).filter(|it| it.is_measured)?;
            Some(Elapsed { time: down.total(), is_lower_bound: down.is_ongoing() })
        });
        let downtimes = Vec::from_iter(downtimes);
        let longest = downtimes.iter().flatten().max().copied();
        let next = windows.get(position + 1).map_or(Time::MAX, |it| it.commanded);
        let is_recorded = !is_truncated || next <= history.end;
        FaultStats {
            label: window.name.clone(),
            start: window.began,
            downtime: longest
                .filter(|it| !it.time.is_zero() || !downtimes.contains(&None))
                .filter(|_| is_recorded),
            recovery: recovery(availability, position).filter(|_| is_recorded),
            unverified: None,
            unverified_effect: None,
            // The user's command may inject other faults at the same time.
            is_random: matches!(
                episodes.at(window.commanded),
                [phase] if phase.is_random() && phase.faults().iter().any(|it| it.fault == kind)
            ),
            kind,
        }
    };
    windows.iter().enumerate().map(row).collect()
}

fn recovery(availability: &Availability, partition: usize) -> Option<Elapsed> {
    let own = availability.recoveries.iter().filter(|it| it.partition == partition);
    match own.map(|it| it.after_heal).reduce(FirstSuccess::worst)? {
        FirstSuccess::After { time } => Some(Elapsed { time, is_lower_bound: false }),
        FirstSuccess::Never { .. } => {
            let observed = availability.window(Period::After { partition })?;
            Some(Elapsed { time: observed.to.since(observed.from), is_lower_bound: true })
        }
        FirstSuccess::NotExercised => None,
    }
}
