//! Plays a list of planned runs on the [`Pool`], and combines their outcomes into one.

use std::ops::ControlFlow;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::child_runs::{ChildRun, Outcome};
use super::pool::{Event, Pool};
use crate::analysis::Status;
use crate::support::exit::Exit;
use crate::support::text;

/// The result of a batch, as `--json` prints it.
#[derive(Debug, Serialize, Deserialize)]
pub struct Batch {
    pub outcome: Brief,
    pub planned: usize,
    pub failed: usize,
    /// Those that have ended, in the planned order.
    pub runs: Vec<BatchRun>,
}

/// The main fields of an outcome.
#[derive(Debug, Serialize, Deserialize)]
pub struct Brief {
    pub status: Status,
    pub headline: String,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct BatchRun {
    pub seed: u64,
    pub outcome: Brief,
    /// `None` if the run did not start.
    pub directory: Option<PathBuf>,
    /// Why the harness failed or the cluster did not start. The status is then unknown.
    pub error: Option<String>,
}

impl BatchRun {
    fn new(seed: u64, outcome: Outcome) -> BatchRun {
        let (status, headline, directory, error) = match outcome {
            Ok(summary) => {
                let outcome = summary.outcome.unwrap_or_default();
                (outcome.status, outcome.headline, Some(summary.scope.folder), None)
            }
            Err(error) => {
                let headline = error.reason.lines().next().unwrap_or_default().into();
                (Status::Unknown, headline, error.directory, Some(error.reason))
            }
        };
        let directory = directory.map(PathBuf::from);
        BatchRun { seed, outcome: Brief { status, headline }, directory, error }
    }

    pub fn has_failed(&self) -> bool {
        self.outcome.status == Status::Fail
    }
}

impl Batch {
    /// Starts the runs in order, whenever the pool has room. `ended` may print. No run starts after it
    /// breaks, or after an interrupt. An interrupted run counts only if it has failed.
    pub fn play(
        runs: &[ChildRun],
        mut pool: Pool<'_>,
        mut ended: impl FnMut(&ChildRun, &BatchRun) -> ControlFlow<()>,
    ) -> Batch {
        let mut results = Vec::from_iter(runs.iter().map(|_| None));
        let (mut started, mut is_open) = (0, true);
        while let Some(event) = pool.next(is_open && started < runs.len()) {
            match event {
                Event::Room => {
                    pool.start(started, &runs[started]);
                    started += 1;
                }
                Event::Ended(number, finished) => {
                    let run = &runs[number];
                    let result = BatchRun::new(run.plan.seed, finished.outcome);
                    if result.has_failed() || !finished.was_stopped {
                        is_open &= pool.bars().suspend(|| ended(run, &result)).is_continue();
                        results[number] = Some(result);
                    }
                }
                Event::Suspects(..) => {}
            }
        }
        Batch::new(runs.len(), results.into_iter().flatten().collect())
    }

    /// It passes only if every planned run has passed.
    fn new(planned: usize, runs: Vec<BatchRun>) -> Batch {
        let [passed, unknown, failed] = [Status::Pass, Status::Unknown, Status::Fail]
            .map(|status| runs.iter().filter(|it| it.outcome.status == status).count());
        let all = text::count(planned, "run", "runs");
        let (status, mut headline) = match failed {
            0 if passed == planned => (Status::Pass, format!("{passed} of {all} passed")),
            0 => (Status::Unknown, format!("{passed} of {all} passed")),
            _ => (Status::Fail, format!("{failed} of {all} failed")),
        };
        for (count, label) in [(unknown, "unknown"), (planned - runs.len(), "not completed")] {
            headline.extend((count > 0).then(|| format!(", {count} {label}")));
        }
        Batch { outcome: Brief { status, headline }, planned, failed, runs }
    }

    pub fn has_error(&self) -> bool {
        self.runs.iter().any(|run| run.error.is_some())
    }

    pub fn exit(&self) -> Exit {
        match self.outcome.status {
            Status::Unknown if self.has_error() => Exit::HarnessFault,
            status => status.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use Status::{Fail, Pass, Unknown};

    use super::*;
    use crate::campaign::child_runs::RunError;

    #[test]
    fn a_batch_passes_only_if_every_planned_run_does() {
        let error = || BatchRun::new(0, Err(RunError::new("n1 exited")));
        let run = |status| {
            let outcome = Brief { status, headline: String::new() };
            BatchRun { outcome, error: None, ..error() }
        };
        for (runs, exit, headline) in [
            (vec![run(Pass), run(Pass)], Exit::Valid, "2 of 2 runs passed"),
            (vec![run(Fail), run(Pass)], Exit::Invalid, "1 of 2 runs failed"),
            (vec![run(Pass), run(Unknown)], Exit::Unknown, "1 of 2 runs passed, 1 unknown"),
            (vec![run(Pass)], Exit::Unknown, "1 of 2 runs passed, 1 not completed"),
            (vec![run(Pass), error()], Exit::HarnessFault, "1 of 2 runs passed, 1 unknown"),
            (vec![error(), run(Fail)], Exit::Invalid, "1 of 2 runs failed, 1 unknown"),
        ] {
            let batch = Batch::new(2, runs);
            assert_eq!((batch.exit(), &*batch.outcome.headline), (exit, headline));
        }
    }
}
