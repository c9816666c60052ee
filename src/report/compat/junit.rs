//! Re-exported by [`crate::report::junit`].

use std::path::Path;

use crate::plan::Plan;
use crate::report::junit;

/// The JUnit file of a run that has no verdict.
pub fn without_verdict(
    plan: &Plan,
    folder: &Path,
    reason: &str,
) -> Result<String, quick_junit::SerializeError> {
    junit::no_verdict(&plan.into(), folder, reason)
}
