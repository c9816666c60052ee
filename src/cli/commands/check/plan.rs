//! What the plan of a run says about the meaning of its history.

use std::io;
use std::path::Path;
use std::sync::Arc;

use splitbrain_analysis::judge::checks::{self, damaged};
use splitbrain_analysis::judge_run_with;
use splitbrain_campaign::recorded::split_workload;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::format::Status;
use splitbrain_checkers::history::{History, MISMATCH};
use splitbrain_drivers::observes_mismatches;
use splitbrain_spec::{Check, RunSpec};
use splitbrain_store::RunFolder;

use super::Request;

/// One workload of a stored run.
pub(super) struct Run {
    folder: RunFolder,
    plan: RunSpec,
}

/// Applies the plan to the request, if the file is the history of a run.
pub(super) fn apply<'a>(file: &Path, mut request: Request<'a>) -> Request<'a> {
    let Some(run) = Run::of(file) else { return request };
    if !observes_mismatches(&run.plan) {
        request.mapping.errors.entry(MISMATCH.into()).or_insert(Status::Fail);
    }
    Request { run: Some(Arc::new(run)), ..request }
}

impl Run {
    /// `None` unless the file is the history in a run's directory.
    fn of(file: &Path) -> Option<Run> {
        let file = file.canonicalize().ok()?;
        let (directory, _) = split_workload(file.parent()?);
        let run = RunFolder::open(directory).ok()?;
        let mut workloads = run.spec().ok()?.views().into_iter();
        let plan = workloads.find(|view| run.view(view).history() == file)?;
        Some(Run { folder: run.view(&plan), plan })
    }

    pub fn may_have_damaged_values(&self) -> bool {
        damaged::are_possible(&self.plan)
    }

    /// Adds the violations that the history alone does not show.
    pub fn complete(&self, finding: &mut Finding, history: &History) -> io::Result<()> {
        if self.may_have_damaged_values() {
            damaged::reject(finding, history);
        }
        if finding.check == Check::EVENTUAL.as_str() && !finding.validity.is_invalid() {
            // A later fault can repair replicas that missed their deadline, which only the plan has.
            let eventual = Vec::from_iter(checks::find(Check::EVENTUAL.as_str()));
            let (data, _) = judge_run_with(&self.folder, self.plan.clone(), eventual)
                .map_err(|error| io::Error::other(format!("{error:#}")))?;
            let diverged = data.replicas.filter(|it| it.answers.diverged_after.is_some());
            if let Some(replicas) = diverged {
                *finding = replicas.eventual;
            }
        }
        Ok(())
    }
}
