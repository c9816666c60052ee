//! Reading recorded histories from bytes, and writing our own.
//!
//! [`read`] tells the formats apart by their content:
//! - JSON lines, our own (`jsonl.rs`): one event a line
//! - a JSON array of events, as elle-cli has them, or events over several lines (`json_array.rs`)
//! - a JSON object with such an array in one field (`envelope.rs`)
//! - EDN, Jepsen's: events one after the other, or in one vector or list (`edn.rs`, `jepsen.rs`)
//! - lines of text in which Jepsen tells its events: `history.txt`, its console (`jepsen_log.rs`)
//! - a table with a header (`table.rs`)
//! - whole operations, as users of Porcupine write them down (`calls.rs`, `etcd.rs`, `lab.rs`)
//! - one row per operation, in JSON, EDN or CSV (`rows.rs`)
//! - the text format of Plume, PolySI and AWDIT ([`plume`])
//!
//! Each may be UTF-8, or UTF-16 with a byte order mark, and have comments and blank lines (`text.rs`).
//! Whatever can be read is read; what cannot is a [`Problem`] with its line. A history whose end is
//! missing is a history of the time before. The order of events is that of `order.rs`. A [`Stream`]
//! reads a long file in blocks, which the caller can parse in parallel.
//!
//! For another tool's file, use [`read_with`] and [`Parsed::fit`]. They take a [`Mapping`], and report
//! everything that was not understood and could change the verdict. [`suggest_flags`] proposes a mapping.

mod annotations;
mod calls;
mod chunk;
mod clients;
mod conflicts;
mod doubts;
mod draft;
mod edn;
mod envelope;
mod etcd;
mod fast_line;
mod fields;
mod fit;
mod integers;
mod intervals;
mod jepsen;
mod jepsen_log;
mod join;
mod json_array;
pub mod jsonl;
mod keyed;
mod known_errors;
mod lab;
mod late_effects;
mod mapping;
mod maps;
mod names;
mod order;
mod parsed;
pub mod plume;
mod recorded;
mod records;
mod request;
mod results;
mod roles;
mod row_times;
mod rows;
mod steps;
mod stream;
mod suggestion;
mod table;
mod text;
mod text_times;
mod timestamp;
mod write;

use serde::Serialize;

use crate::clock::Clock;
use crate::history::{History, Value};
pub use chunk::Chunk;
pub(crate) use doubts::unknown_field;
pub(crate) use edn::{Edn, Reader as EdnReader};
pub use fit::fit;
pub use join::Joiner;
pub use mapping::{EventType, Mapping, Order, Status};
pub use maps::ambiguous_reads;
pub use parsed::{Alternative, Interpretation, Parsed, Question};
pub use recorded::{
    Recorded, SecondRun, read_recorded, read_together, read_together_with, read_with,
};
pub(crate) use results::is_acknowledgement;
pub use stream::{Assembler, PackedReading, Rejection, Stream};
pub use suggestion::suggest_flags;
pub use text::without_mark;
pub use write::{write_content, write_event, write_history, write_place, write_string};

/// A format of recorded histories.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Format {
    JsonLines,
    /// Also JSON objects that stand over several lines, and whole operations.
    JsonArray,
    Edn,
    /// Also the other line formats: `history.txt`, a table and [`plume`].
    JepsenLog,
}

/// What a problem means for the history that was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProblemKind {
    /// The file ends within an event. All before it was read, so nothing but the end is missing.
    CutOff,
    /// An event could not be read, and is missing from the history.
    Unreadable,
    /// An event does not fit those before it, and is missing from the history.
    Inconsistent,
}

/// Something that could not be read as it stands.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct Problem {
    /// From 1.
    pub line: usize,
    pub kind: ProblemKind,
    /// What is wrong, and what would be accepted.
    pub message: String,
}

/// A history as far as it could be read.
#[derive(Debug, Clone, PartialEq)]
pub struct Reading {
    pub history: History,
    pub problems: Vec<Problem>,
    pub format: Format,
    /// What the times are. Where events carry none, their positions stand for them.
    pub clock: Clock,
}

impl Reading {
    /// Whether events may be missing between others. Then nothing can be refuted: the operation
    /// that would explain the rest may be among the missing. A missing end is no such gap.
    pub fn has_gaps(&self) -> bool {
        self.problems.iter().any(|problem| problem.kind != ProblemKind::CutOff)
    }
}

/// The bytes are no history in a format that we know.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    #[error("the file is empty; a history needs at least one event")]
    Empty,
    /// Only [`detect`] says so; [`read`] takes it.
    #[error("the file is UTF-16; convert it with `iconv -f UTF-16 -t UTF-8 FILE`")]
    Utf16,
    #[error(
        "{file} is UTF-16 without a byte order mark; convert it with `iconv -f {encoding} -t UTF-8 FILE`"
    )]
    UnmarkedUtf16 { file: String, encoding: &'static str },
    #[error(
        "not a history: the file starts with `{beginning}`. Supported formats: JSON Lines \
         ({{\"index\":0,\"time\":...), a JSON array of such events, Jepsen's EDN ({{:type :invoke, \
         ...), history.txt and log (0 :invoke :read nil), CSV with a header \
         (process,type,f,value), Plume text (w(key,value,session,transaction)) and \
         Porcupine operations ({{\"ClientId\":0,\"Input\":...). Other column names need --map-field"
    )]
    Unknown { beginning: String },
    #[error("not a history: no event could be parsed; {first}")]
    NoEvent { first: Problem },
}

/// Reads a history in whichever format it is.
///
/// # Errors
/// None of the formats, or no event at all; a broken history in a known format is a [`Reading`]
/// with problems.
pub fn read(bytes: &[u8]) -> Result<Reading, FormatError> {
    read_recorded(bytes).map(|recorded| recorded.reading)
}

/// Tells the format by how the text begins.
///
/// # Errors
/// None of the formats.
pub fn detect(bytes: &[u8]) -> Result<Format, FormatError> {
    text::reject_unmarked_utf16(bytes)?;
    if text::utf16(bytes).is_some() {
        return Err(FormatError::Utf16);
    }
    if plume::is_plume(bytes) {
        return Ok(Format::JepsenLog);
    }
    recorded::form(text::without_mark(bytes), &Mapping::default()).map(|form| form.format())
}

/// The value that a text says in EDN, of which JSON's numbers, strings and arrays are a part:
/// `5`, `"x"`, `[1 2]`, `nil` (or `null`).
///
/// # Errors
/// Why it is none, for a person.
pub fn parse_value(text: &str) -> Result<Value, String> {
    let mut reader = EdnReader::new(text.as_bytes());
    let form = reader.form().map_err(|error| match error {
        edn::EdnError::End => "unexpected end of input".to_owned(),
        edn::EdnError::Unexpected { message, .. } => message,
    })?;
    match (reader.peek(), form) {
        (Some(_), form) => Err(format!("more than one value; the first is `{form}`")),
        (None, Edn::Symbol(name)) if name == "null" => Ok(Value::Nil),
        (None, form) => Ok(value(form)),
    }
}

/// The value of an EDN form.
pub(crate) fn value(form: Edn) -> Value {
    jepsen::value(form, &mut names::Names::default())
}

#[cfg(test)]
mod tests;
