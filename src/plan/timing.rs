//! The fields beside a fault that say when it starts and ends.

use std::ops::Range;
use std::time::Duration;

use super::document::{Entry, Kind};
use super::fields::{Field, Fields, Reader, Schema};
use super::shape::{self, Shape};
use crate::faults::{Timing, Trigger, TriggerEvent};

pub const FIELDS: [Field; 4] = [
    ("from", "2s", Shape::Text),
    ("rolling", "5s", Shape::Text),
    ("when", "{ log: receiving snapshot }", TRIGGER),
    ("until", "new-leader", TRIGGER),
];

/// The events that are one word.
pub const EVENTS: [(&str, &TriggerEvent); 3] = [
    ("new-leader", &TriggerEvent::NewLeader),
    ("write-elsewhere", &TriggerEvent::WriteElsewhere),
    ("others-end", &TriggerEvent::OthersEnd),
];

const EVENT: Shape = Shape::Word(|| shape::names(&EVENTS));
const TRIGGER: Shape = Shape::Either(&[EVENT, Shape::Fields(&LONG_FORM)]);
const LONG_FORM: Schema = Schema {
    what: "a trigger",
    fields: &[
        ("event", "new-leader", EVENT),
        ("log", "receiving snapshot", Shape::Text),
        ("node", "n2", Shape::Text),
        ("plus", "1s", Shape::Text),
    ],
};

/// `lasts` is the field for the duration: `for` in a list of faults, `after` in a phase.
pub fn read(reader: &Reader, fields: &Fields, lasts: &str) -> Option<Timing> {
    let time = |name| optional_duration(reader, fields, name);
    let trigger = |name| fields.get(name).map_or(Some(None), |it| trigger(reader, it).map(Some));
    let (from, lasts, rolling) = (time("from"), time(lasts), time("rolling"));
    let (when, until) = (trigger("when"), trigger("until"));
    let (from, lasts, rolling, when, until) = (from?, lasts?, rolling?, when?, until?);
    Some(Timing { from, lasts, rolling, when, until, fixed_roles: false })
}

/// The position of each timing field that is present.
pub fn places(fields: &Fields) -> Vec<(String, Range<usize>)> {
    let entries = FIELDS.iter().filter_map(|(name, ..)| fields.get(name));
    entries.map(|entry| (entry.key.clone(), entry.value.bytes.clone())).collect()
}

/// Zero if the field is absent.
fn optional_duration(reader: &Reader, fields: &Fields, name: &str) -> Option<Duration> {
    match fields.get(name) {
        Some(entry) => reader.duration(&entry.value, name, fields.example(name)),
        None => Some(Duration::ZERO),
    }
}

fn trigger(reader: &Reader, entry: &Entry) -> Option<Trigger> {
    let word = |entry: &Entry| reader.word(&entry.value, "event", &EVENTS).cloned();
    if !matches!(entry.value.kind, Kind::Map(_)) {
        return Some(Trigger { event: word(entry)?, plus: Duration::ZERO });
    }
    let fields = reader.fields(&entry.value, &entry.key_bytes, &LONG_FORM)?;
    let plus = optional_duration(reader, &fields, "plus");
    let text = |entry: &Entry| reader.text(&entry.value, &entry.key, fields.example(&entry.key));
    let reject = |bytes: &Range<usize>, message: &str, accepted: &str| {
        reader.refuse(bytes, message, accepted);
        None
    };
    let event = match (fields.get("event"), fields.get("log"), fields.get("node")) {
        (Some(event), None, None) => word(event),
        (None, Some(log), None) => Some(TriggerEvent::Log { pattern: text(log)?, node: None }),
        (None, Some(log), Some(node)) => {
            let (pattern, node) = (text(log), text(node));
            Some(TriggerEvent::Log { pattern: pattern?, node: Some(node?.into()) })
        }
        (Some(_), Some(log), _) => {
            let message = "a trigger cannot have both `event` and `log`";
            reject(&log.key_bytes, message, "remove one of the two")
        }
        (Some(_), None, Some(node)) => {
            reject(&node.key_bytes, "only a `log` trigger supports `node`", "remove it")
        }
        (None, None, _) => {
            let accepted = "add `log: TEXT` or `event: new-leader`";
            reject(&entry.value.bytes, "the trigger has no event", accepted)
        }
    };
    Some(Trigger { event: event?, plus: plus? })
}
