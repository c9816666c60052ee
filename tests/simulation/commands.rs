//! The commands that combine runs agree with the outcome of each run.

use std::path::Path;
use std::sync::LazyLock;

use splitbrain::cli::commands::compare::{self, Compared};
use splitbrain_analysis::{RunData, Status, Summary};
use splitbrain_campaign::audit::{Schedule, ScheduleResult, Scorecard, Subject};
use splitbrain_campaign::matrix::{Row, Standing, sample};
use splitbrain_checkers::verdict::Kind;
use splitbrain_spec::Assumed;
use splitbrain_spec::workload::expect;
use splitbrain_spec::workload::expect::Expectation;
use splitbrain_support::exit::Exit;

/// Making a sample costs more than a simulated run.
static ROW: LazyLock<Row> = LazyLock::new(|| sample::row(&[], &[], &[]));

/// A run that fails although its verdict is expected is no success for `matrix`, `compare` or `audit`.
pub fn assert_agreement(data: &RunData, summary: &Summary) {
    let (kind, mut data) = (data.verdict.kind, data.clone());
    let run = Compared::of(&data);
    // The runs of a matrix expect no verdict.
    let suits_matrix =
        kind != Kind::Inconclusive || expect::verdicts(&data.plan.workload.expect).next().is_none();
    data.plan.workload.expect = vec![Expectation::Verdict(kind)];
    let outcome = splitbrain_analysis::synthetic::outcome(&data);
    if !suits_matrix || outcome.status == Status::Unknown || summary.kept.is_some() {
        return;
    }
    let mut row = Row { expected: vec![kind.into()], ..ROW.clone() };
    row.runs.push(summary.clone());
    row.judge(1, true);
    if outcome.status == Status::Pass {
        return assert_eq!(row.standing, Standing::AsExpected, "{outcome:?}");
    }
    assert_eq!(row.standing, Standing::Another, "{outcome:?}");

    let passed = Compared { outcome: Status::Pass, ..run };
    assert_eq!(compare::exit([passed, run]), Exit::Invalid, "{outcome:?}");

    // An audit assumes its verdict in each run.
    data.plan.workload.expect.clear();
    data.plan.workload.tolerance.assume =
        data.plan.workload.tolerance.assume.or(Assumed::weakest(&[kind]));
    data.outcome = splitbrain_analysis::synthetic::outcome(&data);
    let result =
        ScheduleResult::of(Schedule::named("clean-partitions").unwrap(), &data, Path::new(""));
    let subject = Subject { expected: vec![kind], ..Subject::default() };
    assert_eq!(Scorecard::new(subject, vec![result], 1).exit(), Exit::Invalid, "{outcome:?}");
}
