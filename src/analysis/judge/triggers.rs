//! What became of each `when` and `until`.

use splitbrain_checkers::history::Time;
use splitbrain_faults::{Edge, Firing, TriggerRecord};
use splitbrain_store::Ending;
use splitbrain_support::text;

use crate::input::recorded::Recorded;
use crate::unknown::{Cause, Doubt};

/// The most `file` triggers that never fired and get a sentence each.
const NAMED_POINTS: usize = 3;

/// A line for the fault window that contains `time`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TriggerNote {
    pub time: Time,
    pub text: String,
}

/// The notes on the triggers that started or were to end a fault.
pub fn notes(triggers: &[TriggerRecord]) -> Vec<TriggerNote> {
    let note = |record: &TriggerRecord| {
        let TriggerRecord { edge, trigger, armed, .. } = record;
        let word = match edge {
            Edge::When => "when",
            Edge::Until => "until",
        };
        let (time, result) = match (&record.fired, edge) {
            (None, Edge::When) => return None,
            (None, Edge::Until) => (*armed, "not within the limit".into()),
            (Some(Firing { time, node, file }), _) => {
                let file = file.as_ref().map(|file| format!(" ({})", text::plain(file)));
                let waited = text::duration(time.since(*armed));
                let result = format!("{node}{} after {waited}", file.unwrap_or_default());
                (if *edge == Edge::When { *time + trigger.plus } else { *armed }, result)
            }
        };
        Some(TriggerNote { time, text: format!("{word} {trigger}: {result}") })
    };
    triggers.iter().filter_map(note).collect()
}

/// The faults of a complete run that were not injected because their `when` never fired, unless it is
/// optional. Each has a sentence, except that many crash points share one.
pub fn never_fired(recorded: &Recorded) -> Vec<Doubt> {
    let is_complete = recorded.record.ending == Some(Ending::Complete);
    let (mut sentences, mut of_files) = (Vec::new(), Vec::new());
    for (phase, planned) in recorded.plan.workload.phases.iter().enumerate() {
        for (index, fault) in planned.faults().iter().enumerate() {
            let Some(when) = fault.timing.when.as_ref().filter(|it| !it.optional) else { continue };
            if is_complete && !has_fired(recorded, phase, index) {
                let number = phase + 1;
                let fault = fault.display_name(&recorded.plan.target.nodes.all_names());
                let sentence = format!(
                    "the trigger of \"{fault}\" never fired in phase {number}, so it was not tested"
                );
                match when.event.breakpoint() {
                    Some(_) => of_files.push(sentence),
                    None => sentences.push(Cause::SilentTrigger.doubt(sentence)),
                }
            }
        }
    }
    if of_files.len() > NAMED_POINTS {
        let count = of_files.len();
        of_files = vec![format!("{count} `file` triggers never fired, so they were not tested")];
    }
    sentences.extend(of_files.into_iter().map(|it| Cause::SilentFileTrigger.doubt(it)));
    sentences
}

/// How many optional triggers were armed, and never fired.
pub fn silent_optional(triggers: &[TriggerRecord]) -> usize {
    triggers.iter().filter(|it| it.trigger.optional && it.fired.is_none()).count()
}

/// Whether the `when` of a planned fault fired.
pub fn has_fired(recorded: &Recorded, phase: usize, fault: usize) -> bool {
    let is_its = |it: &&TriggerRecord| (it.phase, it.fault, it.edge) == (phase, fault, Edge::When);
    recorded.triggers.iter().filter(is_its).any(|record| record.fired.is_some())
}
