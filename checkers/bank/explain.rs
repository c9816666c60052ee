//! The sentence of the first wrong read.

use super::Why;
use super::judge::Survey;
use crate::abbreviate::name;
use crate::checker::Options;
use crate::evidence::{doer, witness};
use crate::finding::Witness;
use crate::history::Operation;

/// The first wrong read, with the read that it is held to where the proof needs one. Other reads
/// can be left out; of a transfer that is forgotten the accounts stay known.
pub(super) fn explain(
    operations: &[&Operation],
    survey: &Survey,
    options: &Options<'_>,
) -> Option<Witness> {
    let wrong = survey.details.wrong.first()?;
    let read = *operations.iter().find(|operation| operation.index == wrong.operation)?;
    let end = options.clock.instant(read.complete.unwrap_or(read.invoke));
    let reference = survey.reference.map(|position| operations[position]);
    let total_is_given = options.initial != crate::history::Value::Nil;
    let baseline = match reference {
        Some(reference) => format!("the first {}", doer(reference)),
        None => "the initial state".to_owned(),
    };
    let said = match &wrong.why {
        Why::UnexpectedAccount { account } => format!(
            "contains account {}, which is not in {baseline} or in an earlier transfer",
            name(account)
        ),
        Why::MissingAccount { account } => {
            format!("is missing account {}, which is in {baseline}", name(account))
        }
        Why::NilBalance { account } => format!("has no balance for account {}", name(account)),
        Why::WrongTotal { sum } => {
            let total = survey.details.total.unwrap_or_default();
            match total_is_given {
                true => format!("saw a total of {sum} instead of {total}"),
                false => format!("saw a total of {sum}, but {baseline} saw {total}"),
            }
        }
        Why::NegativeBalance { account, balance } => {
            format!("saw a negative balance of {balance} in account {}", name(account))
        }
    };
    let needs_reference = match wrong.why {
        Why::WrongTotal { .. } => !total_is_given,
        Why::UnexpectedAccount { .. } | Why::MissingAccount { .. } => true,
        Why::NilBalance { .. } | Why::NegativeBalance { .. } => false,
    };
    let mut shown = vec![read];
    shown.extend(reference.filter(|_| needs_reference));
    Some(witness(format!("The {} that completed at {end} {said}.", doer(read)), &shown, &[]))
}
