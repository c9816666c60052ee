//! How isolated transactions were: which levels held, and what shows of the others that they did not.

use serde::{Deserialize, Serialize};
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::history::History;
use splitbrain_checkers::transactions::{self, Workload};

/// What was found of the transactions of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Isolation {
    /// Those that committed.
    pub transactions: usize,
    /// Every level, each after all that it implies.
    pub levels: Vec<Level>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Level {
    pub level: transactions::Level,
    /// Whether a complete check found nothing that it forbids (`true`) or something (`false`); `None` if
    /// neither is known.
    pub held: Option<bool>,
    /// The anomaly that refutes it, or why nothing is known: `G2-item`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub because: String,
}

impl Isolation {
    /// Levels that held and that are implied by no other one that did.
    pub fn strongest(&self) -> Vec<&Level> {
        let held = || self.levels.iter().filter(|level| level.held == Some(true));
        let is_implied = |level: &Level| {
            held().any(|other| other.level != level.level && other.level.implies(level.level))
        };
        held().filter(|level| !is_implied(level)).collect()
    }

    /// Undecided levels that imply no other undecided one: the next that may hold.
    pub fn weakest_undecided(&self) -> Vec<&Level> {
        self.weakest(None)
    }

    /// Levels that did not hold and that imply no other one that did not.
    pub fn weakest_refuted(&self) -> Vec<&Level> {
        self.weakest(Some(false))
    }

    fn weakest(&self, held: Option<bool>) -> Vec<&Level> {
        let alike = || self.levels.iter().filter(|level| level.held == held);
        let implies = |level: &Level| {
            alike().any(|other| other.level != level.level && level.level.implies(other.level))
        };
        alike().filter(|level| !implies(level)).collect()
    }
}

/// What is said of a history of transactions; nothing of any other. `unfinished`: why what was not refuted may
/// still be.
pub fn isolation(
    history: &History,
    checker: &str,
    options: &Options<'_>,
    unfinished: Option<&str>,
) -> Option<Isolation> {
    let found = transactions::survey(history, Workload::of(checker)?, options).ok()?;
    let nothing_read = (found.reads == 0).then_some("no acknowledged transaction read a key");
    let unfinished = unfinished.or(nothing_read);
    let levels = found.levels.iter().map(|verdict| {
        let (held, because) = match unfinished {
            Some(reason) if verdict.holds != Some(false) => (None, reason.to_string()),
            _ => (verdict.holds, verdict.reason.clone()),
        };
        Level { level: verdict.level, held, because }
    });
    Some(Isolation { transactions: found.committed, levels: levels.collect() })
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::synthetic::isolation::*;

    #[test]
    fn the_strongest_that_held_and_the_weakest_that_did_not() {
        let skew = write_skew();
        let names = |levels: Vec<&Level>| -> Vec<(&str, String)> {
            levels.iter().map(|level| (level.level.name(), level.because.clone())).collect()
        };
        assert_eq!(names(skew.strongest()), [("strong-snapshot-isolation", String::new())]);
        assert_eq!(names(skew.weakest_refuted()), [("repeatable-read", "G2-item".to_string())]);
        assert_eq!(skew.transactions, 2);
        assert_eq!(of("register", None), None);
    }

    #[test]
    fn part_of_a_run_keeps_nothing_and_refutes_all_the_same() {
        let part = of("list-append", Some("the run was killed")).unwrap();
        assert_eq!(part.strongest(), Vec::<&Level>::new());
        assert_eq!(part.weakest_refuted()[0].level, transactions::Level::RepeatableRead);
        assert!(part.levels[0].because.contains("killed"));
    }
}
