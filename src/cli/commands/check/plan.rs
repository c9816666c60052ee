//! What the plan of a run says about the meaning of its history.

use std::path::Path;

use splitbrain_analysis::judge::checks::damaged;
use splitbrain_campaign::recorded::split_workload;
use splitbrain_checkers::format::Status;
use splitbrain_checkers::history::MISMATCH;
use splitbrain_drivers::observes_mismatches;
use splitbrain_spec::RunSpec;
use splitbrain_store::RunFolder;

use super::Request;

/// Applies the plan to the request, if the file is the history of a run.
pub(super) fn apply<'a>(file: &Path, mut request: Request<'a>) -> Request<'a> {
    let Some(plan) = plan_of(file) else { return request };
    if !observes_mismatches(&plan) {
        request.mapping.errors.entry(MISMATCH.into()).or_insert(Status::Fail);
    }
    Request { may_have_damaged_values: damaged::are_possible(&plan), ..request }
}

/// `None` unless the file is the history in a run's directory.
fn plan_of(file: &Path) -> Option<RunSpec> {
    let file = file.canonicalize().ok()?;
    let (directory, _) = split_workload(file.parent()?);
    let run = RunFolder::open(directory).ok()?;
    run.spec().ok()?.views().into_iter().find(|view| run.view(view).history() == file)
}
