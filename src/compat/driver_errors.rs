//! Parses the error texts of our own drivers. A released `Reply`, like a stored history, holds only text.

use splitbrain_checkers::invariants::SQL_ERROR;
use splitbrain_targets::driver::SHADOWED;

/// Splits the error of a `Reply::Broken` into what the driver did and what is accepted instead.
pub(crate) fn split_accepted(error: &str) -> (&str, Option<&str>) {
    error.split_once("; accepted: ").map_or((error, None), |(did, accepted)| (did, Some(accepted)))
}

/// Whether an HTTP response matched two conditions of the target file.
pub(crate) fn is_shadowed_condition(error: &str) -> bool {
    error.starts_with(SHADOWED)
}

/// Whether the server rejected one of the workload's own statements.
pub(crate) fn is_statement_error(error: &str) -> bool {
    error.starts_with(SQL_ERROR)
}
