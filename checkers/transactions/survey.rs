//! The answers for all levels at once.

use super::analysis::Analysis;
use super::level::Level;
use super::verdict::{NotHeld, Workload, holds};
use crate::checker::Options;
use crate::history::History;

/// Every level of one history.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Survey {
    /// Transactions that were acknowledged, or seen by an acknowledged one.
    pub committed: usize,
    /// Reads by acknowledged transactions. Without any, no level was exercised.
    pub reads: usize,
    /// The name and count of each anomaly, the most severe first.
    pub anomalies: Vec<(String, usize)>,
    /// In the order of [`Level::all`].
    pub levels: Vec<LevelVerdict>,
}

#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct LevelVerdict {
    pub level: Level,
    /// `None` if unknown.
    pub holds: Option<bool>,
    /// The anomaly that violates the level, or why it is unknown. Empty if it holds.
    pub reason: String,
}

impl Survey {
    /// The levels that hold and that no other such level implies.
    pub fn strongest(&self) -> Vec<Level> {
        let held = self.levels.iter().filter(|it| it.holds == Some(true)).map(|it| it.level);
        let is_implied = |level: Level| held.clone().any(|it| it != level && it.implies(level));
        held.clone().filter(|level| !is_implied(*level)).collect()
    }
}

/// Decides every level.
///
/// # Errors
/// A sentence that names an operation that is no transaction of the workload.
pub fn survey(
    history: &History,
    workload: Workload,
    options: &Options<'_>,
) -> Result<Survey, String> {
    Ok(of(&mut Analysis::new(history, workload, &options.initial)?, options))
}

pub(super) fn of(analysis: &mut Analysis<'_>, options: &Options<'_>) -> Survey {
    let all: Vec<Level> = Level::all().collect();
    analysis.decide(&all, options);
    let verdict = |level| {
        let (holds, reason) = match holds(analysis, level) {
            Ok(()) => (Some(true), String::new()),
            Err(NotHeld::Violated(violation)) => (Some(false), violation.name()),
            Err(NotHeld::Unknown(reason)) => (None, reason),
        };
        LevelVerdict { level, holds, reason }
    };
    let mut anomalies: Vec<(String, usize)> =
        analysis.tally.all().map(|(violation, count, _)| (violation.name(), count)).collect();
    // Several levels can each have no version order.
    anomalies.dedup();
    Survey {
        committed: analysis.versions.is_committed.iter().filter(|committed| **committed).count(),
        reads: analysis.parsed.reads,
        anomalies,
        levels: all.into_iter().map(verdict).collect(),
    }
}
