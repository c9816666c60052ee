//! Events as the parsers leave them: what was said, and nothing made up for what was not.

use super::names::{NameId, Names};
use super::{Problem, ProblemKind};
use crate::history::{Event, Function, Kind, Operation, Process, Time, Value};
use crate::settled::FINAL;

/// The header of a list or a name, and the allocator's overhead for it.
const ALLOCATION: usize = 24;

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
    pub intended: Option<Time>,
    pub error: Option<NameId>,
}

impl Entry {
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
    pub(super) names: Names,
    /// Lines are counted within the chunk.
    pub(super) problems: Vec<Problem>,
    /// How many lines end in this chunk.
    pub(super) lines: usize,
    /// How many lines say nothing of the history.
    pub(super) passed_over: usize,
    /// Whether the events stand in no order, and all have a time.
    pub(super) times_only: bool,
}

impl Chunk {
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
    /// bytes.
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
        self.entries.iter().map(event).sum::<usize>()
            + self.problems.iter().map(problem).sum::<usize>()
            + self.names.iter().map(|name| ALLOCATION + name.len()).sum::<usize>()
    }

    /// What could not be read, with lines counted from the beginning of the chunk.
    pub fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
