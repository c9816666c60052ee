//! The fields beside a fault that say when it starts and ends.

use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::history::Name;
use splitbrain_faults::{At, Call, Timing, Trigger, TriggerEvent};
use splitbrain_spec::workload::phase_yaml::EVENTS;
use splitbrain_support::document::{Entry, Kind};

use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;
use crate::yaml::{shape, values};

pub const FIELDS: [Field; 4] = [
    ("from", "2s", Shape::Text),
    ("rolling", "5s", Shape::Text),
    ("when", "{ log: receiving snapshot }", TRIGGER),
    ("until", "new-leader", TRIGGER),
];

const MOST_NTH: u64 = 1_000_000_000;

const EVENT: Shape = Shape::Word(|| shape::names(&EVENTS));
const TRIGGER: Shape = Shape::Either(&[EVENT, Shape::Fields(&LONG_FORM)]);
const LONG_FORM: Schema = Schema {
    what: "a trigger",
    fields: &[
        ("event", "new-leader", EVENT),
        ("log", "receiving snapshot", Shape::Text),
        ("file", "\"*.snap\"", Shape::Text),
        ("call", "rename", Shape::Word(|| shape::names(&Call::WORDS))),
        ("at", "after", Shape::Word(|| shape::names(&At::WORDS))),
        ("nth", "3", Shape::Count),
        ("node", "n2", Shape::Text),
        ("plus", "1s", Shape::Text),
        ("optional", "true", Shape::Boolean),
    ],
};

/// `lasts` is the field for the duration: `for` in a list of faults, `after` in a phase.
pub fn read(reader: &Reader, fields: &Fields, lasts: &str) -> Option<Timing> {
    let time = |name| optional_duration(reader, fields, name);
    let trigger = |name| fields.get(name).map_or(Some(None), |it| trigger(reader, it).map(Some));
    let (from, lasts, rolling) = (time("from"), time(lasts), time("rolling"));
    let (when, until) = (trigger("when"), trigger("until"));
    let (from, lasts, rolling, when, until) = (from?, lasts?, rolling?, when?, until?);
    Some(Timing { from, lasts, rolling, when, until, ..Timing::default() })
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
        return Some(Trigger::new(word(entry)?, Duration::ZERO));
    }
    let fields = reader.fields(&entry.value, &entry.key_bytes, &LONG_FORM)?;
    let plus = optional_duration(reader, &fields, "plus");
    let optional = fields.get("optional").map_or(Some(false), |field| {
        if entry.key != "when" {
            reader.refuse(&field.key_bytes, "only `when` supports `optional`", "remove it");
        }
        values::boolean(reader, &fields, "optional")
    });
    let text = |entry: &Entry| reader.text(&entry.value, &entry.key, fields.example(&entry.key));
    let reject = |bytes: &Range<usize>, message: &str, accepted: &str| {
        reader.refuse(bytes, message, accepted);
        None
    };
    let node = fields.get("node").map_or(Some(None), |node| text(node).map(|it| Some(it.into())));
    let mut kinds = ["event", "log", "file"].into_iter().filter_map(|name| fields.get(name));
    let event = match (kinds.next(), kinds.next()) {
        (None, _) => {
            let accepted = "add `log: TEXT`, `file: PATTERN` or `event: new-leader`";
            reject(&entry.value.bytes, "the trigger has no event", accepted)
        }
        (Some(one), Some(other)) => {
            let message = format!("a trigger cannot have both `{}` and `{}`", one.key, other.key);
            reject(&other.key_bytes, &message, "remove one of the two")
        }
        (Some(file), None) if file.key == "file" => file_event(reader, &fields, text(file), node),
        (Some(kind), None) => {
            for field in ["call", "at", "nth"].into_iter().filter_map(|name| fields.get(name)) {
                let message = format!("only a `file` trigger supports `{}`", field.key);
                reader.refuse(&field.key_bytes, message, "remove it");
            }
            match fields.get("node") {
                _ if kind.key == "log" => {
                    text(kind).zip(node).map(|(pattern, node)| TriggerEvent::Log { pattern, node })
                }
                Some(node) => {
                    let message = "only `log` and `file` triggers support `node`";
                    reject(&node.key_bytes, message, "remove it")
                }
                None => word(kind),
            }
        }
    };
    Some(Trigger { event: event?, plus: plus?, optional: optional? })
}

/// `pattern` and `node` are `None` if they are invalid.
fn file_event(
    reader: &Reader,
    fields: &Fields,
    pattern: Option<String>,
    node: Option<Option<Name>>,
) -> Option<TriggerEvent> {
    let call = fields.require("call").and_then(|it| reader.word(&it.value, "call", &Call::WORDS));
    let side = |entry: &Entry| reader.word(&entry.value, "value of `at`", &At::WORDS);
    let at = fields.get("at").map_or(Some(At::default()), side);
    let nth = fields.get("nth").map_or(Some(1), |entry| {
        let nth = reader.count(&entry.value, "`nth`", MOST_NTH, fields.example("nth"))?;
        if nth == 0 {
            reader.refuse(&entry.value.bytes, "`nth` must not be zero", "`1` for the first call");
        }
        (nth > 0).then_some(nth)
    });
    Some(TriggerEvent::File { pattern: pattern?, call: call?, at: at?, nth: nth?, node: node? })
}
