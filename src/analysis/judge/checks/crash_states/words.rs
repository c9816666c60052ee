//! A failed crash state in words.

use splitbrain_checkers::history::Value;
use splitbrain_faults::Call;
use splitbrain_store::crash_states::{DiskCall, FailedState, LostWrite, PowerCut, Symptom};
use splitbrain_support::text;

use crate::judge::checks::Quoted;
use crate::judge::checks::crash_free::with_quote;

/// Columns of a value, and of a client's error.
const VALUE: usize = 40;
const ERROR: usize = 120;
/// How many losses of a power cut are named.
const LOSSES: usize = 3;

/// `n1 did not start after a power cut at its rename of snap.tmp to snap`.
pub fn summary(state: &FailedState) -> String {
    let effect = match &state.symptom {
        Symptom::Exit(exit) => format!("{} did not start", exit.node),
        Symptom::NoService { key: None, .. } => "no write succeeded".into(),
        Symptom::NoService { node, .. } => format!("{node} did not serve reads"),
        Symptom::StuckDriver => "the driver did not reconnect".into(),
        Symptom::WrongValue { .. } if state.write.is_none() => "a later write was lost".into(),
        Symptom::WrongValue { .. } => "an acknowledged write was lost".into(),
        Symptom::Disagreement { .. } => "the replicas differed".into(),
    };
    let place = state.last_cut().calls.last().map(|it| format!(" at {}'s {}", it.node, noun(it)));
    let second = if state.cut_in_recovery.is_some() { "second " } else { "" };
    let crash = if state.last_cut().dropped.is_some() { "power cut" } else { "crash" };
    match &state.failed_call {
        Some(call) => format!("{effect} after {}'s failed {} and a {crash}", call.node, noun(call)),
        None => format!("{effect} after a {second}{crash}{}", place.unwrap_or_default()),
    }
}

/// The symptom, and the call that most likely caused it.
pub fn counterexample(state: &FailedState, quoted: Option<&Quoted>) -> String {
    let mut sentences = vec![summary(state), outcome(state, quoted)];
    sentences.extend(state.write.as_ref().map(durability));
    sentences.extend(dropped(state.last_cut(), quoted));
    sentences.join(". ")
}

/// `after the restart, n1 returned nil for key 7 instead of 3`.
pub fn outcome(state: &FailedState, quoted: Option<&Quoted>) -> String {
    let restart = match state.is_second_restart {
        true => "After a further write and a second restart",
        false => "After the restart",
    };
    with_quote(format!("{restart}, {}", symptom(&state.symptom)), quoted)
}

pub fn symptom(symptom: &Symptom) -> String {
    let shown = |value: &Value| text::fit(&text::plain(&format!("{value:#}")), VALUE);
    match symptom {
        Symptom::Exit(exit) => format!("{} exited ({})", exit.node, exit.status.describe()),
        Symptom::NoService { node, key, error, within } => {
            let request =
                key.as_ref().map_or("a write".into(), |key| format!("a read of key {key}"));
            let (within, error) = (text::duration(*within), text::fit(&text::plain(error), ERROR));
            format!("{request} at {node} failed for {within}: {error}")
        }
        Symptom::StuckDriver => "only a new instance of the driver was served".into(),
        Symptom::WrongValue { node, key, found, expected } => {
            format!("{node} returned {} for key {key} instead of {}", shown(found), shown(expected))
        }
        Symptom::Disagreement { key, values } => {
            let each = values.iter().map(|(node, value)| format!("{} at {node}", shown(value)));
            format!("key {key} was {}", text::list(&Vec::from_iter(each)))
        }
    }
}

/// Whether the lost value had been synced, as far as the calls during its write show that.
pub fn durability(write: &LostWrite) -> String {
    match (&write.synced, &write.unsynced) {
        (None, None) => "No write call stored that value before it was acknowledged".into(),
        (Some(call), None) => {
            format!("The calls during that write had all been synced, the last to {}", path(call))
        }
        (Some(synced), Some(unsynced)) if !unsynced.has_failed => {
            let (synced, unsynced) = (path(synced), path(unsynced));
            format!(
                "Of the calls during that write, one to {synced} had been synced, and one to {unsynced} had not"
            )
        }
        (_, Some(call)) => format!("During that write, {}", clause(call)),
    }
}

/// The losses of unsynced data that most likely matter. A file that the server's error names comes first.
pub fn dropped(cut: &PowerCut, quoted: Option<&Quoted>) -> Option<String> {
    let lines = cut.dropped.as_ref()?.lines(quoted.map_or("", |it| &it.quote.text));
    Some(lines[..lines.len().min(LOSSES)].join("; "))
}

/// `n1 wrote to snap.tmp, and had not synced it`.
pub fn clause(call: &DiskCall) -> String {
    let (node, path) = (&call.node, path(call));
    let action = match call.call {
        _ if call.has_failed => return format!("{node}'s {}", failure(call)),
        Call::Create => format!("created {path}"),
        Call::Write => format!("wrote to {path}"),
        Call::Fsync => format!("synced {path}"),
        Call::Rename => format!("renamed {path}"),
        Call::Unlink => format!("removed {path}"),
        Call::Truncate => format!("changed the length of {path}"),
    };
    let unsynced = match call.call {
        _ if call.is_synced => "",
        Call::Rename => ", and had not synced that file's data",
        _ => ", and had not synced it",
    };
    format!("{node} {action}{unsynced}")
}

/// `rename of snap.tmp to snap`.
pub fn noun(call: &DiskCall) -> String {
    let name = match call.call {
        Call::Create => "creation of",
        Call::Write => "write to",
        Call::Fsync => "sync of",
        Call::Rename => "rename of",
        Call::Unlink => "removal of",
        Call::Truncate => "truncation of",
    };
    format!("{name} {}", path(call))
}

fn failure(call: &DiskCall) -> String {
    let or_short = if call.call == Call::Write { " or was short" } else { "" };
    format!("{} failed{or_short}", noun(call))
}

fn path(call: &DiskCall) -> String {
    text::plain(&match (&call.from, call.path.as_str()) {
        (Some(from), to) => format!("{from} to {to}"),
        (None, ".") => "the data directory".into(),
        (None, path) => path.into(),
    })
}
