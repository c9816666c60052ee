//! Finds the cause of a hunt's first finding.

use std::io;
use std::time::Duration;

use splitbrain_plan::stored_secrets;
use splitbrain_report::conclude::conclude_views;
use splitbrain_spec::RunSpec;
use splitbrain_store::RunFolder;
use splitbrain_support::screen::say;

use super::{Asked, Record, report};
use crate::control::Controls;
use crate::explain::Investigation;

/// The most time for the control runs of a finding.
const EXPLAINING: Duration = Duration::from_secs(120);

/// Plays the control runs that tell a setting or the user's client from the store. Shrinking has found the faults.
pub(super) fn explain_first_finding(controls: &Controls<'_>, asked: &Asked) -> io::Result<()> {
    let Controls { planner, directory, interrupt, plan, .. } = *controls;
    if asked.no_shrink || plan.target.is_attached() || interrupt.came() {
        return Ok(());
    }
    let Some(record) = Record::read(directory)? else { return Ok(()) };
    let findings = report::findings(&record, directory);
    let Some((data, run)) = findings.first().and_then(|it| it.run.as_ref()) else { return Ok(()) };
    let folder = RunFolder::open(run)?;
    let mut replay = RunSpec { command: plan.command.clone(), ..folder.spec()? };
    stored_secrets::restore(&mut replay, planner.registry()).map_err(io::Error::other)?;
    let Some(mut investigation) = Investigation::new(planner, replay, &folder, data)? else {
        return Ok(());
    };
    investigation.experiments.candidates.faults.clear();
    if !investigation.experiments.candidates.has_suspects() {
        return Ok(());
    }
    say("splitbrain: looking for the cause of the finding");
    investigation.play(&folder, asked.length.min(EXPLAINING), interrupt)?;
    conclude_views(&folder, folder.spec()?.views(), None).map(drop).map_err(io::Error::other)
}
