//! Re-exported by [`crate::report::junit`].

use std::path::Path;

use crate::plan::Plan;
use crate::report::junit;
use crate::report::result::TestResult;

/// The JUnit file of a run that has no verdict.
pub fn without_verdict(
    plan: &Plan,
    folder: &Path,
    reason: &str,
) -> Result<String, quick_junit::SerializeError> {
    junit::document(&TestResult::without_verdict(&plan.into(), Some(folder), reason))
}
