//! Events as the parsers leave them: what was said, and nothing made up for what was not.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use super::annotations::Annotations;
use super::intervals::Interval;
use super::names::{NameId, Names};
use super::text_times::Ranks;
use super::timestamp::Timestamp;
use super::{Mapping, Problem, ProblemKind};
use crate::history::{Event, Function, Kind, Name, Operation, Process, Time, Value};
use crate::packed::Encoder;
use crate::settled::FINAL;

/// The header of a list or a name, and the allocator's overhead for it.
const ALLOCATION: usize = 24;

/// How many times the size of a packed history its check takes, at most.
const CHECK_FACTOR: usize = 4;

/// One event with the line that it was read from. Names are those of its [`Chunk`].
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Entry {
    /// From 1, within its chunk.
    pub line: u32,
    pub index: Option<u64>,
    pub time: Option<Time>,
    /// `None` if the event does not say who caused it.
    pub process: Option<Process>,
    /// Who caused it, if that has a name and no number.
    pub named: Option<NameId>,
    pub node: Option<NameId>,
    pub kind: Kind,
    pub f: Function,
    pub key: Option<NameId>,
    pub value: Value,
    /// Where the value is in [`Chunk::steps`] instead. Empty unless it is a packed transaction.
    pub steps: Range<u32>,
    pub intended: Option<Time>,
    pub error: Option<NameId>,
}

impl Entry {
    /// An invocation whose optional fields are all empty.
    #[inline]
    pub fn invocation(line: u32, f: Function) -> Entry {
        Entry {
            line,
            index: None,
            time: None,
            process: None,
            named: None,
            node: None,
            kind: Kind::Invoke,
            f,
            key: None,
            value: Value::Nil,
            steps: 0..0,
            intended: None,
            error: None,
        }
    }

    /// Keeps the mark of a read of the end (`final?`) as what it asks for.
    pub fn mark(&mut self, is_final: bool, names: &mut Names) {
        let asks_nothing = self.kind == Kind::Invoke && self.value == Value::Nil;
        if is_final && asks_nothing && self.f == Function::Read {
            self.value = Value::Text(names.name(FINAL));
        }
    }
}

/// Events of some consecutive lines.
#[derive(Debug, Clone, Default)]
pub struct Chunk {
    pub(super) entries: Vec<Entry>,
    /// The positions of the entries whose time has a fraction, and its billionths.
    pub(super) fractions: Vec<(usize, u32)>,
    /// The positions of the entries whose time is negative, and its magnitude. They have no time yet.
    pub(super) negative_times: Vec<(usize, Timestamp)>,
    /// The ranks of the times, if they are compared as text.
    pub(super) ranks: Ranks,
    /// Whole operations that are not yet among the entries.
    pub(super) intervals: Vec<Interval>,
    pub(super) names: Names,
    /// The numbers of the clients that rows name.
    pub(super) client_names: BTreeMap<u64, Name>,
    /// Lines are counted within the chunk.
    pub(super) problems: Vec<Problem>,
    /// How many lines end in this chunk.
    pub(super) lines: usize,
    /// How many lines say nothing of the history.
    pub(super) passed_over: usize,
    /// Whether the events stand in no order, and all have a time.
    pub(super) times_only: bool,
    /// Whether some time has no date, so that the times may pass midnight.
    pub(super) has_times_of_day: bool,
    /// The values of transactions, if the history is being packed.
    pub(super) steps: Option<Encoder>,
    /// Whether keys were taken out of the values; `None` if no event has a bearing on that.
    pub(super) has_separated_keys: Option<bool>,
    /// Whether these lines may mean something else in the whole file.
    pub(super) is_irregular: bool,
    pub(super) mapping: Arc<Mapping>,
    pub(super) annotations: Annotations,
    /// As `problems`, but in what is certainly a history.
    pub(super) doubts: Vec<Problem>,
}

/// The large allocations of a [`Chunk`]. A stream reuses them, because some allocators, such as musl's, return
/// them to the kernel at once, and the next chunk then takes a page fault for every page.
#[derive(Debug, Default)]
pub(super) struct Buffers {
    pub entries: Vec<Entry>,
    pub steps: Vec<u8>,
}

impl Chunk {
    pub(super) fn new(mapping: &Arc<Mapping>, is_packed: bool) -> Chunk {
        Chunk {
            mapping: mapping.clone(),
            names: Names::new(mapping.is_verbatim),
            steps: is_packed.then(Encoder::default),
            ..Chunk::default()
        }
    }

    /// Gives an empty chunk the memory of an earlier one.
    pub(super) fn reuse(&mut self, Buffers { entries, mut steps }: Buffers) {
        self.entries = entries;
        if let Some(encoder) = &mut self.steps {
            steps.clear();
            encoder.bytes = steps;
        }
    }

    /// Whether the events can be ordered only together with the rest of their file.
    pub(super) fn needs_whole_file(&self) -> bool {
        self.negative_times.iter().any(|it| it.1 != Timestamp::MISSING)
            || self.times_only
            || self.has_times_of_day
            || !self.fractions.is_empty()
            || !self.intervals.is_empty()
    }

    /// Moves the values of transactions to [`Chunk::steps`], where the parser has not done so.
    pub(super) fn encode_steps(&mut self) {
        let Some(encoder) = &mut self.steps else { return };
        for entry in self.entries.iter_mut().filter(|entry| entry.f.as_str() == "txn") {
            let start = encoder.bytes.len() as u32;
            if encoder.steps(&entry.value).is_some() {
                (entry.value, entry.steps) = (Value::Nil, start..encoder.bytes.len() as u32);
            }
        }
        self.is_irregular |= u32::try_from(encoder.bytes.len()).is_err();
    }

    /// Reports the event at `start`, which does not end before the text does. The file is truncated only
    /// if no other event follows.
    pub(super) fn report_endless(&mut self, line: usize, text: &[u8], start: usize) {
        let (kind, message) = match super::text::has_later_event(text, start) {
            true => (
                ProblemKind::Unreadable,
                "a bracket or quote of this event is not closed; the rest of the file was not read",
            ),
            false => (
                ProblemKind::CutOff,
                "the file is truncated in this event; all earlier events were read",
            ),
        };
        self.problem(line, kind, message.to_owned());
    }

    /// Reports the bracket that is missing at the end of the file, if one is.
    pub(super) fn report_unclosed(&mut self, line: usize, close: Option<u8>) {
        if let Some(close) = close.map(char::from) {
            let message = format!(
                "the file is truncated before the closing `{close}`; all earlier events were read"
            );
            self.problem(line, ProblemKind::CutOff, message);
        }
    }

    pub(super) fn problem(&mut self, line: usize, kind: ProblemKind, message: String) {
        // Messages quote the input, which can be of any length.
        let message = crate::abbreviate::message(&message).into_owned();
        self.problems.push(Problem { line, kind, message });
    }

    /// The events alone, as [`write_event`](super::write_event) takes them. One that says no
    /// index or time has zero, and one that does not say who caused it is the nemesis's.
    pub fn events(&self) -> impl Iterator<Item = Event> + '_ {
        let name = |id: NameId| self.names.get(id).clone();
        self.entries.iter().map(move |entry| Event {
            index: entry.index.unwrap_or_default(),
            time: entry.time.unwrap_or_default(),
            process: entry.process.unwrap_or(Process::Nemesis),
            node: entry.node.map(name),
            kind: entry.kind,
            f: entry.f.clone(),
            key: entry.key.map(name),
            value: entry.value.clone(),
            intended: entry.intended,
            error: entry.error.map(name),
        })
    }

    /// An estimate of the memory that these events take in a [`History`](crate::history::History), in
    /// bytes. For a packed history it includes the tables of the check, which are larger.
    pub fn history_bytes(&self) -> usize {
        fn heap(value: &Value) -> usize {
            let Value::List(items) = value else { return 0 };
            ALLOCATION + items.iter().map(|item| size_of::<Value>() + heap(item)).sum::<usize>()
        }
        let event = |entry: &Entry| {
            heap(&entry.value)
                + match (entry.process, entry.kind) {
                    (Some(Process::Nemesis), _) => size_of::<Event>(),
                    (_, Kind::Invoke) => size_of::<Operation>(),
                    _ => 0,
                }
        };
        let problem = |problem: &Problem| size_of::<Problem>() + problem.message.len();
        let events = match &self.steps {
            Some(steps) => CHECK_FACTOR * (steps.bytes.len() + 12 * self.entries.len()),
            None => self.entries.iter().map(event).sum(),
        };
        events
            + self.annotations.bytes()
            + self.problems.iter().map(problem).sum::<usize>()
            + self.names.iter().map(|name| ALLOCATION + name.len()).sum::<usize>()
    }

    /// What could not be read, with lines counted from the beginning of the chunk.
    pub fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
