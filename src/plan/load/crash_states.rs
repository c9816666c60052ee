//! Rejects `crash-states` where it cannot work. An audit schedule goes without it, and says so.

use std::time::Duration;

use splitbrain_spec::{NoteKind, RunSpec};
use splitbrain_support::document::mistakes::{Mistake, Mistakes};
use splitbrain_support::document::source::Place;

use crate::arguments::Arguments;
use crate::workload::CRASH_STATES;

pub(super) fn apply(mut plan: RunSpec) -> Result<RunSpec, Mistakes> {
    if !plan.workload.searches_crash_states() {
        return Ok(plan);
    }
    let Some(why) = plan.why_no_crash_states() else { return Ok(plan) };
    let message = format!("crash states cannot be searched: {why}");
    if plan.decisions.audit {
        plan.workload.crash_states = Duration::ZERO;
        plan.decisions.changes.push(NoteKind::Field.with(message));
        return Ok(plan);
    }
    let Arguments { source, workload, .. } = Arguments::new(&plan.request);
    let accepted = format!("remove `{CRASH_STATES}`, and use `power-cut` with a `file` trigger");
    Err(Mistakes::new(vec![Mistake { place: Place::new(&source, workload), message, accepted }]))
}
