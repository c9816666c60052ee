//! Whether a run still fits into `--for`.

use std::time::Duration;

use crate::spec::{PhaseSpec, WorkloadSpec};

/// A guess for the start of the cluster, the final reads and the checks.
const OVERHEAD: Duration = Duration::from_secs(2);

pub struct Budget {
    length: Duration,
    /// The overhead until a run has completed.
    guess: Duration,
    /// By how many seconds each complete run exceeded its phases, ascending. Triggers can make it negative.
    overheads: Vec<f64>,
}

/// The length of the phases without `settle`, which ends when the replicas agree.
pub fn planned(workload: &WorkloadSpec) -> Duration {
    workload.phases.iter().filter(|phase| !phase.is_settle()).map(PhaseSpec::length).sum()
}

impl Budget {
    pub fn new(length: Duration, warm_up: Duration) -> Budget {
        Budget { length, guess: warm_up + OVERHEAD, overheads: Vec::new() }
    }

    pub fn add(&mut self, planned: Duration, took: Duration) {
        self.overheads.push(took.as_secs_f64() - planned.as_secs_f64());
        self.overheads.sort_by(f64::total_cmp);
    }

    /// Whether a run that starts after `elapsed` is expected to end in time.
    pub fn fits(&self, elapsed: Duration, planned: Duration) -> bool {
        // The median ignores the few runs that waited for a deadline.
        let median = self.overheads.get(self.overheads.len().saturating_sub(1) / 2).copied();
        let expected = planned.as_secs_f64() + median.unwrap_or(self.guess.as_secs_f64());
        elapsed + Duration::from_secs_f64(expected.max(0.0)) < self.length
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_fits_by_the_usual_overhead_of_earlier_ones() {
        let seconds = Duration::from_secs;
        let mut budget = Budget::new(seconds(60), seconds(1));
        let last_start =
            |budget: &Budget| (0..99).rfind(|it| budget.fits(seconds(*it), seconds(10)));
        assert_eq!(last_start(&budget), Some(46));
        [30, 28, 90].into_iter().for_each(|took| budget.add(seconds(10), seconds(took)));
        assert_eq!(last_start(&budget), Some(29));
        (0..5).for_each(|_| budget.add(seconds(40), seconds(5)));
        assert_eq!(last_start(&budget), Some(59));
    }
}
