//! The schedule of a phase, as the first release computed it.

use std::fmt;
use std::time::Duration;

use splitbrain_checkers::history::Name;
use splitbrain_faults::FaultSpec;

use super::{NodeFault, Phase};
use crate::Partition;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Turn {
    Cut,
    Fault { fault: usize, number: usize },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Moment {
    Begin(Turn),
    End(Turn),
}

/// The planned moments of a phase. At one instant, ends precede starts, except for brief faults.
pub fn schedule(phase: &Phase) -> Vec<(Duration, Moment)> {
    let mut moments = Vec::new();
    if !phase.partitions().is_empty() {
        moments.push((Duration::ZERO, 1, Moment::Begin(Turn::Cut)));
    }
    for (fault, spec) in phase.node_faults().iter().map(FaultSpec::from).enumerate() {
        for (number, times) in spec.turns(phase.length()).into_iter().enumerate() {
            let turn = Turn::Fault { fault, number };
            let end = match spec.is_brief() {
                true => Some((times.from, 2)),
                false => times.to.map(|to| (to, 0)),
            };
            moments.push((times.from, 1, Moment::Begin(turn)));
            moments.extend(end.map(|(at, rank)| (at, rank, Moment::End(turn))));
        }
    }
    moments.sort_by_key(|(at, rank, _)| (*at, *rank));
    moments.into_iter().map(|(at, _, moment)| (at, moment)).collect()
}

impl Phase {
    pub fn cuts(&self) -> impl Iterator<Item = (&Partition, &[Name])> {
        let drawn: &[Vec<Name>] = match self {
            Phase::Faults { drawn, .. } => drawn,
            _ => &[],
        };
        let of = |position: usize| drawn.get(position).map_or(&[][..], Vec::as_slice);
        self.partitions().iter().enumerate().map(move |(at, partition)| (partition, of(at)))
    }

    pub fn node_faults(&self) -> &[NodeFault] {
        match self {
            Phase::Faults { nodes, .. } => nodes,
            _ => &[],
        }
    }

    pub fn partitions(&self) -> &[Partition] {
        match self {
            Phase::Faults { partitions, .. } => partitions,
            _ => &[],
        }
    }
}

impl NodeFault {
    pub fn turns(&self, phase: Duration) -> Vec<(Duration, Option<Duration>)> {
        FaultSpec::from(self).turns(phase).iter().map(|turn| (turn.from, turn.to)).collect()
    }
}

impl fmt::Display for NodeFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        FaultSpec::from(self).fmt(f)
    }
}
