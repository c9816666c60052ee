//! Everything that limits the outcome of a run and has no row among its checks.

pub(crate) mod changes;
pub(crate) mod restart_loops;
mod target_defaults;
pub(crate) mod timing;
pub(crate) mod warnings;

use changes::changes;
use splitbrain_faults::Unverified;
use splitbrain_spec::{Note, NoteKind};
use timing::conditions;

use crate::explain::story::EventKind;
use crate::input::key_prefix::KeyPrefix;
use crate::judge::checks::{Role, ServerFailure};
use crate::judge::outcome::{Source, Status};
use crate::run_data::RunData;

const NOTHING_ON_DISK: &str =
    "a power cut hit nodes that had written nothing to their data directory";

pub fn notes(data: &RunData) -> Vec<Note> {
    let caveat = data
        .cluster
        .faults
        .iter()
        .find_map(|it| it.caveat())
        .filter(|_| data.outcome.status == Status::Fail);
    let loss = caveat.map(|it| NoteKind::IgnoredSync.with(it));
    let lists =
        [changes(data), reasons(data), warnings::all(data), Vec::from_iter(loss), conditions(data)];
    let (mut all, prefix) = (lists.concat(), KeyPrefix::of(data));
    all.iter_mut().for_each(|it| it.message = prefix.remove_from(&it.message));
    all
}

/// The first reason is the headline, and checks, limits and the verdict have lines of their own.
fn reasons(data: &RunData) -> Vec<Note> {
    let Some((first, others)) = data.outcome.reasons.split_first() else { return Vec::new() };
    let has_crashed = first.role() == Some(Role::Server(ServerFailure::Crash));
    // With a loss, that is a finding and no doubt about the fault.
    let no_write = Unverified::NoDiskWrite.to_string();
    let has_lost = data.outcome.status == Status::Fail && data.durability.lost > 0;
    let notes = others.iter().filter_map(|reason| match reason.source {
        Source::Check | Source::Limit | Source::Verdict => None,
        Source::Fault if has_lost && reason.message.contains(&no_write) => {
            let note = NoteKind::Reason.about(&reason.name, NOTHING_ON_DISK);
            (!story_has_empty_power_cut(data)).then_some(note)
        }
        Source::Incomplete if has_crashed => Some(NoteKind::EarlyEnd.with(&reason.message)),
        _ => Some(NoteKind::Reason.about(&reason.name, &reason.message)),
    });
    let mut notes = Vec::from_iter(notes);
    notes.dedup();
    notes
}

/// The step of such a power cut says that it had nothing to discard.
fn story_has_empty_power_cut(data: &RunData) -> bool {
    let steps = &data.diagnosis.story.steps;
    let has_step =
        |time| steps.iter().any(|it| (it.event.kind, it.event.time) == (EventKind::Fault, time));
    data.cluster.faults.iter().any(|it| it.had_nothing_to_discard() && has_step(it.commanded))
}

/// The `warnings` of `summary.json`.
pub fn warnings(data: &RunData) -> Vec<String> {
    Note::warnings(&notes(data))
}
