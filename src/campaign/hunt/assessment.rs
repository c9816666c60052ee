//! Whether a run without a failure has tested the target.

use splitbrain_analysis::input::describe::is_write;
use splitbrain_analysis::{Reason, Recorded, Role, ServerFailure, Source, Status, Summary};
use splitbrain_checkers::history::{Operation, Outcome};
use splitbrain_spec::hunt::light_load_recovery;
use splitbrain_spec::{Note, NoteKind};
use splitbrain_support::text;

/// Whether the load was too much for the cluster.
pub fn was_overloaded(summary: &Summary, run: &Recorded) -> bool {
    let mut reasons = summary.outcome.iter().flat_map(|outcome| &outcome.reasons);
    light_load_recovery(&run.reading.history).is_some()
        || reasons.any(|reason| reason.source == Source::Responses)
}

/// Whether the store acknowledged a write, or the workload has no clients.
pub(super) fn has_written(run: &Recorded) -> bool {
    let is_acknowledged_write = |it: &Operation| it.outcome == Outcome::Ok && is_write(it);
    run.plan.workload.clients == 0
        || run.reading.history.operations.iter().any(is_acknowledged_write)
}

/// A note on a node that may need an operator. That is no finding, so a failure of the same run would hide it.
pub(super) fn undecided_exit(summary: &Summary) -> Option<Note> {
    let reason = summary.outcome.as_ref()?.reasons.iter().find(|it| {
        it.status == Status::Unknown && it.role() == Some(Role::Server(ServerFailure::Crash))
    })?;
    let exit = text::fit(&text::plain(&reason.message), 200);
    Some(NoteKind::Untested.about("exit", format!("not a finding: {exit}. See {}", summary.report)))
}

/// Why a run without a failure does not count as clean. A hunt needs neither a CAP verdict nor a result
/// for `available`.
pub fn doubt(summary: &Summary, tolerates_unverified: bool) -> Option<&str> {
    let Some(outcome) = &summary.outcome else { return Some("the run has no outcome") };
    let matters = |it: &&Reason| match it.source {
        _ if it.status == Status::Fail => true,
        Source::Verdict => false,
        Source::Fault => !tolerates_unverified,
        _ => it.role() != Some(Role::Availability),
    };
    // A server's state explains why the run ended early.
    let reason = outcome.reasons.iter().filter(matters).min_by_key(|it| !it.is_of_server());
    reason.map(|reason| reason.message.as_str())
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::verdict::Kind;

    use super::*;
    use crate::matrix::sample;

    #[test]
    fn a_run_without_a_result_is_not_clean() {
        let is_clean = |unknown: &[(Source, &str)], tolerates_unverified| {
            let reason = |&(source, name): &(Source, &str)| Reason {
                source,
                name: name.into(),
                status: Status::Unknown,
                message: String::new(),
                next_step: None,
                is_of_loss: false,
            };
            let reasons = unknown.iter().map(reason).collect();
            let outcome = Some(splitbrain_analysis::Outcome { reasons, ..Default::default() });
            let summary = Summary { outcome, ..sample::run(Kind::Inconclusive) };
            doubt(&summary, tolerates_unverified).is_none()
        };
        assert!(is_clean(&[], false));
        assert!(is_clean(&[(Source::Verdict, "verdict"), (Source::Check, "available")], false));
        let unverified = [(Source::Fault, "faults")];
        assert!(is_clean(&unverified, true) && !is_clean(&unverified, false));
        for unknown in [
            (Source::Check, "linearizable"),
            (Source::Check, "crash-free"),
            (Source::Check, "recovers"),
            (Source::Incomplete, "complete"),
            (Source::Responses, "responses"),
        ] {
            assert!(!is_clean(&[unknown], true), "{unknown:?}");
        }
    }
}
