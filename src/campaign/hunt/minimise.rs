//! Shrinks a case whose failure may be a race, and measures how often the result fails.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::shrink::{Case, shrink};

/// A smaller case is rejected after this many runs without a failure.
const TRIES: usize = 4;
/// The rate of the result is measured in at least this many runs.
const MEASURED: usize = 6;
/// A case is useful if it fails at least once in this many runs.
const USEFUL: usize = 4;

/// How often a case failed in the same way.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rate {
    pub failed: usize,
    pub runs: usize,
}

impl Rate {
    /// Of the run that found a failure.
    pub const ONCE: Rate = Rate { failed: 1, runs: 1 };

    pub fn add(&mut self, other: Rate) {
        self.failed += other.failed;
        self.runs += other.runs;
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Rate { runs: 0 | 1, .. } => f.write_str("It failed once and was not run again."),
            Rate { failed, runs } => write!(f, "It failed in {failed} of {runs} runs."),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    Shrink,
    Measure,
}

/// Runs cases.
pub trait Trials {
    /// Runs a case at least once and at `most` so often. `None` if this stage has no time left.
    fn run(&mut self, case: &Case, stage: Stage, most: usize) -> Option<Rate>;
    /// The best case so far. The last call has the result.
    fn keep(&mut self, case: &Case, rate: Rate);
}

/// Keeps the smallest case that fails at a useful rate, or else `whole`. `first` are tried before the
/// systematic steps. `sizes` are the numbers of nodes that the cluster can have, ascending.
pub fn minimise(whole: &Case, first: Vec<Case>, sizes: &[usize], trials: &mut dyn Trials) {
    let mut accepted = vec![(whole.clone(), Rate::ONCE)];
    let mut fails = |case: &Case| {
        // If the best case always fails, a smaller one that sometimes passes is not worth more runs.
        let is_reliable =
            accepted.last().is_some_and(|(_, it)| it.runs > 1 && it.failed == it.runs);
        let mut rate = Rate::default();
        let tries = if is_reliable { TRIES / 2 } else { TRIES };
        while rate.failed == 0 && rate.runs < tries {
            rate.add(trials.run(case, Stage::Shrink, tries - rate.runs)?);
        }
        if rate.failed > 0 {
            trials.keep(case, rate);
            accepted.push((case.clone(), rate));
        }
        Some(rate.failed > 0)
    };
    let start = first.into_iter().find(|case| fails(case) == Some(true));
    shrink(start.unwrap_or_else(|| whole.clone()), sizes, &mut fails);

    // One failure was enough to accept a step, so the smallest case may have been lucky.
    while let Some((case, mut rate)) = accepted.pop() {
        while rate.runs < MEASURED
            && let Some(more) = trials.run(&case, Stage::Measure, MEASURED - rate.runs)
        {
            rate.add(more);
        }
        if rate.failed * USEFUL >= rate.runs || accepted.is_empty() {
            return trials.keep(&case, rate);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::analysis::synthetic;
    use crate::faults::{Choice, FaultSpec};
    use crate::spec::PhaseSpec;

    /// A case fails in the runs that `fails` selects by its number of faults and its own run count.
    struct Race {
        fails: fn(usize, usize) -> bool,
        runs: Vec<Case>,
        budget: usize,
        kept: Option<(usize, Rate)>,
    }

    impl Trials for Race {
        fn run(&mut self, case: &Case, _: Stage, _: usize) -> Option<Rate> {
            let number = self.runs.iter().filter(|earlier| *earlier == case).count();
            self.runs.push(case.clone());
            let failed = usize::from((self.fails)(case.steps(), number));
            (self.runs.len() <= self.budget).then_some(Rate { failed, runs: 1 })
        }

        fn keep(&mut self, case: &Case, rate: Rate) {
            self.kept = Some((case.steps(), rate));
        }
    }

    fn minimised(budget: usize, fails: fn(usize, usize) -> bool) -> (usize, String) {
        let mut workload = synthetic::consistent().plan.workload;
        let pause = FaultSpec::on_nodes("pause", Choice::Primary);
        workload.phases = vec![PhaseSpec::of_faults([pause], Duration::from_secs(1)); 3];
        (workload.clients, workload.keys) = (1, 1);
        let mut race = Race { fails, runs: Vec::new(), budget, kept: None };
        minimise(&Case::new(workload, Vec::new()), Vec::new(), &[], &mut race);
        race.kept.map(|(faults, rate)| (faults, rate.to_string())).unwrap()
    }

    #[test]
    fn a_race_is_shrunk_and_its_rate_is_measured() {
        let every_third = |faults, run| faults > 0 && run % 3 == 2;
        assert_eq!(minimised(99, every_third), (1, "It failed in 2 of 6 runs.".into()));
    }

    #[test]
    fn a_case_that_was_only_lucky_gives_way_to_a_larger_one() {
        let lucky = |faults, run| faults > 1 || faults == 1 && run == 0;
        assert_eq!(minimised(99, lucky), (2, "It failed in 6 of 6 runs.".into()));
    }

    #[test]
    fn a_failure_that_never_recurs_is_kept_whole() {
        assert_eq!(minimised(99, |_, _| false), (3, "It failed in 1 of 6 runs.".into()));
        assert_eq!(minimised(0, |_, _| true), (3, "It failed once and was not run again.".into()));
    }
}
