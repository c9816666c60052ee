//! Checks the models of a run that is still being recorded.

use super::checks::{self, CheckResult};
use super::context::{Context, Processes};
use crate::spec::RunSpec;
use crate::store::RunFolder;

/// The first model that the history so far violates. It is judged as that of an interrupted run, so no later
/// operation can retract the violation.
///
/// # Errors
/// If a file of the run cannot be read.
pub(crate) fn violated_model(
    folder: &RunFolder,
    plan: RunSpec,
) -> anyhow::Result<Option<CheckResult>> {
    let mut models = checks::select(&plan.workload);
    models.retain(|check| check.role.is_model());
    let recorded = super::read(folder, plan)?;
    let processes = Processes::read(folder, &recorded)?;
    let results = checks::run_all(&models, &Context::new(&recorded, &processes, &models));
    Ok(results.into_iter().find(|result| result.validity.is_invalid()))
}
