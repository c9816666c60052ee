//! A verdict stands only if the other plausible readings of its file do not contradict it.

use std::collections::HashSet;

use splitbrain_checkers::format::Question;

use super::{Checked, Refusal, Request};

/// Reads and checks the history. With `true`, the result must keep its operations.
type Check<'c> = dyn Fn(&Request<'_>, bool) -> Result<Checked, Refusal> + 'c;

pub(super) fn settle(request: &Request<'_>, check: &Check<'_>) -> Result<Checked, Refusal> {
    let mut checked = check(request, false)?;
    let validity = &checked.answer().finding.validity;
    let (rank, is_valid, is_invalid) =
        (validity.rank(), validity.is_valid(), validity.is_invalid());
    let mut alternatives = checked.alternatives().to_vec();
    alternatives.retain(|it| (is_invalid && it.affects_invalid) || (is_valid && it.affects_valid));
    for alternative in alternatives {
        let other = check(&Request { mapping: alternative.mapping, ..request.clone() }, true).ok();
        let overturns = match alternative.question {
            // An annotation is harmless unless it explains the violation.
            question @ (Question::Key | Question::Value) => {
                other.as_ref().is_some_and(|it| explains_violation(it, question))
            }
            _ => other.as_ref().is_none_or(|it| it.answer().finding.validity.rank() != rank),
        };
        if overturns {
            return Ok(checked.withheld(alternative.problem));
        }
        if let (Question::Order, Some(other)) = (alternative.question, other) {
            // In time order, a counterexample has the times of the file.
            checked = other.with_note(format!(
                "`time` and the order of the events differ from line {}; both give this verdict",
                alternative.problem.line
            ));
        }
    }
    Ok(checked)
}

/// Whether the history is valid with an annotation as its key or value.
fn explains_violation(checked: &Checked, question: Question) -> bool {
    let Checked::General(examined) = checked else { return false };
    let operations = &examined.reading.history.operations;
    // A field that some operations lack, or that never repeats, is not a key.
    let keys: Option<HashSet<_>> = operations.iter().map(|it| it.key.as_ref()).collect();
    let has_keys = keys.is_some_and(|keys| keys.len() < operations.len());
    examined.finding.validity.is_valid() && (question != Question::Key || has_keys)
}
