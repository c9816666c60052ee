//! The fields beside a fault that say when it starts and ends.

use std::ops::Range;
use std::time::Duration;

use super::fields::{Field, Fields, Reader};
use super::shape::Shape;
use crate::faults::Timing;

pub const FIELDS: [Field; 2] = [("from", "2s", Shape::Text), ("rolling", "5s", Shape::Text)];

/// `lasts` is the field for the duration: `for` in a list of faults, `after` in a phase.
pub fn read(reader: &Reader, fields: &Fields, lasts: &str) -> Option<Timing> {
    let time = |name: &str| match fields.get(name) {
        Some(entry) => reader.duration(&entry.value, name, fields.example(name)),
        None => Some(Duration::ZERO),
    };
    let (from, lasts, rolling) = (time("from"), time(lasts), time("rolling"));
    Some(Timing { from: from?, lasts: lasts?, rolling: rolling?, ..Timing::default() })
}

/// The position of each timing field that is present.
pub fn places(fields: &Fields) -> Vec<(String, Range<usize>)> {
    let entries = FIELDS.iter().filter_map(|(name, ..)| fields.get(name));
    entries.map(|entry| (entry.key.clone(), entry.value.bytes.clone())).collect()
}
