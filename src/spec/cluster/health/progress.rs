//! Whether a replica has applied a write that was made after the last heal.

use std::fmt;

use splitbrain_checkers::history::Name;
use splitbrain_targets::members::Position;

use super::{FinalHealth, Health, NodeReport, Offsets};

#[derive(Debug, PartialEq, Eq)]
pub enum Progress {
    /// It has, from each of its sources.
    Current,
    /// It is further behind than before the run.
    Behind,
    Unchecked(Reason),
}

#[derive(Debug, PartialEq, Eq)]
pub enum Reason {
    Delayed,
    Filtered,
    /// The replica reports no position, or its source is no node or reports none.
    NoPosition,
    LaggedBefore,
    /// The log of a source has not grown.
    NoWrite,
}

impl Progress {
    /// Of a node that reports running replication at the `end`.
    pub fn of(node: &Name, start: &Health, end: &FinalHealth) -> Progress {
        let (Some(before), Some(after)) = (start.report(node), end.nodes.report(node)) else {
            return Progress::Unchecked(Reason::NoPosition);
        };
        let (initial, remaining) = (start.offsets(), lag(after, &end.goals));
        let healed = end.healed.as_ref().unwrap_or(&initial);
        let lacks_goal = |it: &Position| !end.goals.contains_key(&it.log);
        // A log that began with a failover is not among the earlier ones.
        let is_idle = |it: &Position| end.goals.get(&it.log) <= healed.get(&it.log);
        Progress::Unchecked(if after.delay.is_some() {
            Reason::Delayed
        } else if remaining > lag(before, &initial) {
            return Progress::Behind;
        } else if after.is_filtered {
            Reason::Filtered
        } else if remaining > 0 {
            Reason::LaggedBefore
        } else if after.applied().next().is_none() || after.applied().any(lacks_goal) {
            Reason::NoPosition
        } else if after.applied().any(is_idle) {
            Reason::NoWrite
        } else {
            return Progress::Current;
        })
    }
}

/// How far a replica is behind these ends of the logs, in the vendor's unit.
fn lag(replica: &NodeReport, ends: &Offsets) -> u64 {
    let of_stream = |it: &Position| Some(ends.get(&it.log)?.saturating_sub(it.offset));
    replica.applied().filter_map(of_stream).fold(0, u64::saturating_add)
}

impl fmt::Display for Reason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Reason::Delayed => "delayed",
            Reason::Filtered => "filtered",
            Reason::NoPosition => "no positions to compare",
            Reason::LaggedBefore => "it lags as before the run",
            Reason::NoWrite => "its source had no new write",
        })
    }
}
