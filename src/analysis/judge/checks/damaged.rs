//! Results of `shell` and `code` that do not have the shape of any value.
//!
//! The trial has shown that the client can return a readable result, so such a one is a value that nobody wrote. It is
//! recorded as an error, which no checker examines.

use splitbrain_checkers::finding::{Finding, Witness};
use splitbrain_checkers::history::{History, Operation, Outcome};
use splitbrain_checkers::invariants::INVARIANT;
use splitbrain_spec::RunSpec;
use splitbrain_support::text;
use splitbrain_workload::types::shell::output::has_error;
use splitbrain_workload::types::shell::unreadable_output;

use crate::measure::invented::Invented;

/// `None` also for the runs up to 0.5.0, in which such a result is indeterminate.
pub(crate) fn find(plan: &RunSpec, history: &History) -> Option<Invented> {
    are_possible(plan).then(|| in_history(history))?
}

/// Whether the history of a run with this plan can have damaged values.
pub fn are_possible(plan: &RunSpec) -> bool {
    plan.workload.shell.is_some() && plan.decisions.covers_whole_run
}

/// Makes the finding a violation if the history has damaged values.
pub fn reject(finding: &mut Finding, history: &History) {
    if let Some(damaged) = in_history(history) {
        damaged.violate(finding);
    }
}

fn in_history(history: &History) -> Option<Invented> {
    let mut all = history.operations.iter().filter_map(|it| Some((it, damaged_value(it)?)));
    let (first, value) = all.next()?;
    let of_key = first.key.as_ref().map(|key| format!(" of key {key}")).unwrap_or_default();
    let sentence =
        format!("a {}{of_key} returned `{}`, which was never written", first.f, text::plain(value));
    // As a failed operation, it would read as a rejected write.
    let read = Operation {
        outcome: Outcome::Ok,
        output: value.trim_matches('"').into(),
        error: None,
        ..first.clone()
    };
    let witness = Witness { sentence, operations: vec![read], arrows: Vec::new(), instead: None };
    let reads = 1 + all.count();
    let summary = text::count(reads, "damaged value", "damaged values");
    Some(Invented { reads, summary, is_of_counters: false, witness })
}

/// An error message or an empty result shows a client that has ignored a failure, and says nothing about the data.
fn damaged_value(operation: &Operation) -> Option<&str> {
    // An error that names a timeout, a connection or a role starts with its tag instead.
    let value = unreadable_output(operation.error.as_deref()?)?;
    let is_empty = ["", "null"].contains(&value);
    let is_error = has_error(value) || value.to_lowercase().contains("error");
    (operation.f.as_str() != INVARIANT && !is_empty && !is_error).then_some(value)
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;
    use splitbrain_drivers::errors::tagged;
    use splitbrain_workload::types::shell::unreadable;

    use super::*;

    #[test]
    fn an_error_message_is_no_damaged_value() {
        for (output, is_damaged) in [
            ("4#?!", true),
            ("[1,\"2\\u0000\"]", true),
            ("7.5", true),
            ("", false),
            ("null", false),
            ("ERR unknown command", false),
            ("{\"error\":\"internal\"}", false),
            ("MASTERDOWN Link with MASTER is down", false),
            ("Could not connect to Redis", false),
        ] {
            let mut read = notation::history("0 read@k -> 1 0..1").operations.remove(0);
            let error = unreadable(output, "integers");
            read.error = Some(tagged(&error).into());
            assert_eq!(damaged_value(&read), is_damaged.then_some(output));
        }
    }
}
