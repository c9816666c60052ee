//! From events as they were read to a history.

use std::sync::Arc;

use super::annotations::{Annotations, Events};
use super::chunk::{Buffers, Chunk, Entry};
use super::conflicts::Conflicts;
use super::keyed::{may_hold_key, other_key};
use super::known_errors::KnownErrors;
use super::names::{NameId, Names};
use super::order::{Arranged, Basis, JITTER};
use super::parsed::{Lines, Side};
use super::timestamp::epoch_note;
use super::{
    Format, FormatError, Interpretation, Mapping, Order, PackedReading, Problem, ProblemKind,
    Question, Reading,
};
use crate::abbreviate;
use crate::clock::Clock;
use crate::history::{
    Completion, Event, Function, HistoryBuilder, HistoryError, Kind, Name, Operation, Outcome,
    PRESUMED_MISMATCH, Process, Time, Value,
};
use crate::packed::Packer;

/// Whether events come as they happened.
#[derive(Debug, Default, Clone, Copy)]
struct Pace {
    /// It was looked at before.
    is_known: bool,
    is_broken: bool,
    /// Whether there were invocations, and whether there were ends.
    invocations: bool,
    ends: bool,
    /// Whether some event speaks against keys inside the values.
    has_plain_values: bool,
    first: Option<Time>,
    /// As [`Chunk::has_separated_keys`].
    has_separated_keys: Option<bool>,
    /// The index of the event before, and the latest time.
    last: Option<(Option<u64>, Option<Time>)>,
}

impl Pace {
    /// Looks at the next event.
    #[inline]
    fn step(&mut self, entry: &Entry) {
        match self.last {
            None => self.first = entry.time,
            Some((index, time)) => {
                // An index that grows outranks times that go back a little.
                let jitter = if index.is_some() { JITTER } else { 0 };
                self.is_broken |= entry.time.map(|it| Time(it.0.saturating_add(jitter))) < time
                    || entry.time.is_some() != time.is_some()
                    || entry.index.is_some() != index.is_some()
                    || (entry.index.is_some() && entry.index <= index);
            }
        }
        self.is_broken |= entry.named.is_some();
        self.has_plain_values = self.has_plain_values || !may_hold_key(entry);
        self.last = Some((entry.index, entry.time.max(self.last.and_then(|last| last.1))));
        match entry.kind {
            Kind::Invoke => self.invocations = true,
            _ => self.ends |= entry.process != Some(Process::Nemesis),
        }
    }

    fn is_ordered(&self) -> bool {
        let last = self.last.and_then(|(_, time)| time);
        !self.is_broken
            && (self.has_plain_values || !self.invocations)
            && (self.invocations || !self.ends)
            && (last.is_none() || last != self.first)
    }
}

/// Joins chunks in the order of the file and pairs their events into operations.
///
/// An event without index gets its position, and one without time its index, if no event has a
/// time. Client events that do not say their process are paired by what they do:
/// [`HistoryBuilder::complete_unnamed`].
///
/// It sees one event after the other, so it takes them as they come. Where that may not be how they
/// happened ([`Joiner::is_ordered`]), [`read`](super::read) has to look at all of them together.
#[derive(Debug)]
pub struct Joiner {
    format: Format,
    builder: HistoryBuilder,
    /// Takes the client events in place of the builder.
    packer: Option<Packer>,
    /// Of all chunks, so that the same node or key is one string in the whole history.
    names: Names,
    /// The same for the names of the chunk at hand, as far as they were needed.
    shared: Vec<Option<Name>>,
    problems: Vec<Problem>,
    /// Of the chunks before.
    lines: usize,
    events: u64,
    has_times: bool,
    first: Time,
    last: Time,
    pace: Pace,
    /// Whether client events say their process; not known before the first.
    say_process: Option<bool>,
    /// Whether it was said that only some events have times, and that only some have processes.
    mixed: (bool, bool),
    annotations: Annotations,
    doubts: Vec<Problem>,
    seen: Events,
    mapping: Arc<Mapping>,
    conflicts: Conflicts,
    has_index: bool,
    /// Failed compare-and-sets that found another value.
    mismatches: usize,
    /// Kept only for a [`Parsed`](super::Parsed).
    pub(super) operation_lines: Option<Lines>,
}

impl Joiner {
    pub fn new(format: Format) -> Self {
        Self { operation_lines: None, ..Self::with_packer(format, None) }
    }

    pub(super) fn with_packer(format: Format, packer: Option<Packer>) -> Self {
        Self {
            format,
            builder: HistoryBuilder::new(),
            operation_lines: packer.is_none().then(Lines::default),
            packer,
            names: Names::default(),
            shared: Vec::new(),
            problems: Vec::new(),
            lines: 0,
            events: 0,
            has_times: false,
            first: Time(0),
            last: Time(0),
            pace: Pace::default(),
            say_process: None,
            mixed: (false, false),
            annotations: Annotations::default(),
            doubts: Vec::new(),
            seen: Events::default(),
            mapping: Arc::default(),
            conflicts: Conflicts::default(),
            has_index: false,
            mismatches: 0,
        }
    }

    /// For events that [`arrange`](super::order::arrange) has put in order.
    pub(super) fn arranged(format: Format, arranged: &Arranged) -> Self {
        let Arranged { conflicts, has_index, .. } = *arranged;
        let pace = Pace { is_known: true, ..Pace::default() };
        let (is_reordered, has_only_completions) =
            (arranged.basis != Basis::File, arranged.only_ends);
        let seen = Events { is_reordered, has_only_completions, ..Events::default() };
        Self { pace, seen, conflicts, has_index, ..Self::with_packer(format, None) }
    }

    /// Whether index and time say of all events so far that they stand as they happened, and
    /// their values are no pairs of a key and a value.
    pub fn is_ordered(&self) -> bool {
        self.events < 2 || self.pace.is_ordered()
    }

    pub(super) fn has_problems(&self) -> bool {
        !self.problems.is_empty() || self.annotations.problems(self.seen).next().is_some()
    }

    /// False if the history should be packed, and cannot be.
    pub(super) fn is_plain(&self) -> bool {
        let has_processes = self.say_process != Some(false) && !self.mixed.1;
        self.packer.as_ref().is_none_or(|it| {
            it.is_plain() && has_processes && !self.annotations.errors.has_checked_delete
        })
    }

    /// Takes the next chunk.
    pub fn push(&mut self, chunk: Chunk) {
        self.drain(chunk);
    }

    /// As [`Joiner::push`], and returns the memory of the chunk.
    pub(super) fn drain(&mut self, mut chunk: Chunk) -> Buffers {
        self.pace.is_broken |= chunk.needs_whole_file();
        for problem in chunk.problems {
            self.problems.push(Problem { line: self.lines + problem.line, ..problem });
        }
        self.doubts.extend(chunk.doubts);
        self.annotations.merge(chunk.annotations, self.lines);
        self.annotations.count(&chunk.entries);
        self.mapping = chunk.mapping;
        self.shared.clear();
        self.shared.resize(chunk.names.len(), None);
        if let Some(has_keys) = chunk.has_separated_keys {
            self.pace.is_broken |=
                *self.pace.has_separated_keys.get_or_insert(has_keys) != has_keys;
        }
        let steps = chunk.steps.unwrap_or_default();
        if let Some(packer) = &mut self.packer {
            packer.note_scalars(&steps);
        }
        for entry in chunk.entries.drain(..) {
            let line = self.lines + entry.line as usize;
            self.look_for_mixture(&entry, line);
            let range = entry.steps.start as usize..entry.steps.end as usize;
            let steps = steps.bytes.get(range).unwrap_or_default();
            if let Err(error) = self.add(entry, steps, &chunk.names) {
                self.pace.is_broken |= self.pace.has_separated_keys == Some(true);
                self.inconsistent(line, error.to_string());
            }
        }
        self.lines += chunk.lines;
        Buffers { entries: chunk.entries, steps: steps.bytes }
    }

    fn add(&mut self, entry: Entry, steps: &[u8], names: &Names) -> Result<(), HistoryError> {
        let index = entry.index.unwrap_or(self.events);
        let line = self.lines + entry.line as usize;
        if !self.pace.is_known {
            self.has_index = entry.index.is_some();
            self.conflicts.observe(&entry, entry.kind, line);
            self.pace.step(&entry);
        }
        let time = match entry.time {
            // Equal times are those of a coarse clock.
            Some(time) if self.events > 0 && !self.pace.is_known && !self.pace.is_broken => {
                time.max(Time(self.last.0.saturating_add(1)))
            }
            Some(time) => time,
            None if self.has_times => self.last,
            None => Time(index),
        };
        if self.events == 0 {
            self.first = time;
        }
        self.events += 1;
        self.last = time;
        if entry.process == Some(Process::Nemesis) {
            return self.nemesis(entry, index, time, names);
        }
        let outcome = match entry.kind {
            Kind::Invoke => return self.invoke(entry, steps, (index, time), names),
            Kind::Ok => Outcome::Ok,
            Kind::Fail => Outcome::Fail,
            Kind::Info => Outcome::Info,
        };
        self.seen.completions += 1;
        let mut error = self.name(entry.error, names);
        if KnownErrors::concerns(&entry) {
            self.annotations.errors.observe(&entry, error.as_deref(), line, &self.mapping);
        }
        // That is what a suite means that gives no other reason.
        if outcome == Outcome::Fail && entry.f == Function::Cas && error.is_none() {
            error = Some(self.names.name(PRESUMED_MISMATCH));
        }
        if outcome == Outcome::Fail && entry.f == Function::Cas {
            self.mismatches += usize::from(error.as_deref() == Some(PRESUMED_MISMATCH));
        }
        if let Some(Process::Client(process)) = entry.process {
            self.match_invocation(process, &entry, line, names);
        }
        let completion = Completion { index, time, outcome, output: entry.value, error };
        match entry.process {
            Some(Process::Client(process)) => match &mut self.packer {
                Some(packer) => packer.complete(process, completion, steps),
                None => self.builder.complete(process, completion),
            },
            _ => {
                let key = self.name(entry.key, names);
                self.builder.complete_unnamed(&entry.f, key.as_ref(), completion)
            }
        }
    }

    /// Reports a completion whose key or function is not that of its invocation.
    #[inline]
    fn match_invocation(&mut self, process: u64, entry: &Entry, line: usize, names: &Names) {
        let Some(open) = self.in_flight(process) else { return };
        let key = entry.key.map(|key| names.get(key)).filter(|key| open.key.as_ref() != Some(key));
        let mut message = key.map(|key| {
            let invoked = open
                .key
                .as_deref()
                .map_or("none".into(), |it| format!("`{}`", abbreviate::name(it)));
            other_key(&abbreviate::name(key), &invoked)
        });
        if open.f != entry.f {
            match (open.f.as_str(), entry.f.as_str()) {
                // Some suites drain by dequeues, and record only their completions as such.
                ("drain", "dequeue") => open.f = entry.f.clone(),
                // This is also the function of an event without one.
                ("txn", _) | (_, "txn") => {}
                _ => {
                    message = Some(format!(
                        "this completion has the `f` `{}`, but its invocation has `{}`; pass --map-op \
                         if they are the same operation",
                        entry.f, open.f
                    ));
                }
            }
        }
        let index = open.index;
        if let Some(lines) = &mut self.operation_lines {
            lines.add(index, Side::Output, line);
        }
        if let Some(message) = message {
            self.pace.is_broken |= self.pace.has_separated_keys == Some(true);
            self.inconsistent(line, message);
        }
    }

    fn in_flight(&mut self, process: u64) -> Option<&mut Operation> {
        match &mut self.packer {
            Some(packer) => packer.in_flight(process),
            None => self.builder.in_flight(process),
        }
    }

    fn invoke(
        &mut self,
        entry: Entry,
        steps: &[u8],
        (index, time): (u64, Time),
        names: &Names,
    ) -> Result<(), HistoryError> {
        let process = match entry.process {
            Some(Process::Client(process)) => Some(process),
            _ => None,
        };
        self.seen.invocations += 1;
        self.seen.keys += usize::from(entry.key.is_some());
        if let Some(lines) = &mut self.operation_lines {
            lines.add(index, Side::Input, self.lines + entry.line as usize);
        }
        let operation = Operation {
            index,
            process: process.unwrap_or_default(),
            node: self.name(entry.node, names),
            f: entry.f,
            key: self.name(entry.key, names),
            input: entry.value,
            output: Value::Nil,
            invoke: time,
            complete: None,
            outcome: Outcome::Info,
            intended: entry.intended,
            error: None,
        };
        if process.is_some() {
            return match &mut self.packer {
                Some(packer) => packer.invoke(operation, steps),
                None => self.builder.invoke(operation),
            };
        }
        self.builder.invoke_unnamed(operation);
        Ok(())
    }

    fn nemesis(
        &mut self,
        entry: Entry,
        index: u64,
        time: Time,
        names: &Names,
    ) -> Result<(), HistoryError> {
        let event = Event {
            index,
            time,
            process: Process::Nemesis,
            node: self.name(entry.node, names),
            kind: entry.kind,
            f: entry.f,
            key: self.name(entry.key, names),
            value: entry.value,
            intended: entry.intended,
            error: self.name(entry.error, names),
        };
        self.builder.push(event)
    }

    /// The name of the chunk, as the whole history has it.
    fn name(&mut self, id: Option<NameId>, names: &Names) -> Option<Name> {
        let id = id?;
        let shared = &mut self.shared[id.index()];
        Some(shared.get_or_insert_with(|| self.names.name(names.get(id))).clone())
    }

    /// Times on some events only: there is no one order. Processes on some client events only:
    /// the numbers that the others get may be those of others. Each is said once.
    fn look_for_mixture(&mut self, entry: &Entry, line: usize) {
        let has_time = entry.time.is_some();
        if self.events > 0 && has_time != self.has_times && !self.mixed.0 {
            self.mixed.0 = true;
            self.mixture(line, "`time`", has_time);
        }
        self.has_times |= has_time;
        if entry.process != Some(Process::Nemesis) {
            let says = entry.process.is_some();
            if *self.say_process.get_or_insert(says) != says && !self.mixed.1 {
                self.mixed.1 = true;
                self.mixture(line, "`process`", says);
            }
        }
    }

    fn mixture(&mut self, line: usize, what: &str, has_it: bool) {
        let message = match has_it {
            true => format!("this event has a {what}, but earlier events do not"),
            false => format!("this event has no {what}, but earlier events do"),
        };
        self.inconsistent(line, format!("{message}; set it on all events or on none"));
    }

    fn inconsistent(&mut self, line: usize, message: String) {
        self.problems.push(Problem { line, kind: ProblemKind::Inconsistent, message });
    }

    /// How the events so far were read. `syntax` names the format.
    pub(super) fn interpretation(
        &self,
        syntax: &str,
        clock: Clock,
        mapping: &Mapping,
    ) -> Interpretation {
        let order = match clock {
            _ if self.has_index => "`index`",
            _ if mapping.order == Some(Order::Text) => "the text of the times",
            Clock::Nanoseconds if mapping.order != Some(Order::Index) => "time",
            _ => "position",
        };
        let mut notes = vec![format!("read as {syntax}, ordered by {order}")];
        notes.extend(mapping.note().into_iter().chain(self.annotations.notes(self.seen)));
        notes.extend(epoch_note(self.first, self.last).filter(|_| clock == Clock::Nanoseconds));
        let mut alternatives = self.annotations.alternatives(self.seen, mapping);
        // Otherwise some events lack their times, and that reading is in time order too.
        if alternatives.iter().all(|it| it.question != Question::Time) {
            alternatives.extend(self.conflicts.alternative(mapping));
        }
        Interpretation { notes, alternatives }
    }

    fn collect_problems(&mut self) {
        self.problems.append(&mut self.doubts);
        self.problems.extend(self.annotations.problems(self.seen));
        self.problems.sort_by_key(|problem| problem.line);
    }

    /// Ends the history: operations in the order of their invocations, problems in that of lines.
    ///
    /// # Errors
    /// Not one event could be read, and not because the first was cut off.
    pub fn finish(mut self) -> Result<Reading, FormatError> {
        let is_history = self.events > 0 || !self.doubts.is_empty();
        self.collect_problems();
        let is_cut = |problem: &Problem| problem.kind == ProblemKind::CutOff;
        if !is_history
            && !self.problems.iter().any(is_cut)
            && let Some(first) = self.problems.first()
        {
            return Err(FormatError::NoEvent { first: first.clone() });
        }
        let clock = self.clock();
        let mut history = self.builder.finish();
        if !history.operations.is_sorted_by_key(|operation| operation.invoke) {
            history.operations.sort_by_key(|operation| operation.invoke);
        }
        Ok(Reading { history, problems: self.problems, format: self.format, clock })
    }

    /// As [`Joiner::finish`], without notes. `None` unless operations were packed, and all of them.
    pub(super) fn finish_packed(mut self, interpretation: Interpretation) -> Option<PackedReading> {
        self.collect_problems();
        let clock = self.clock();
        let history = self.packer?.finish().filter(|history| !history.is_empty())?;
        Some(PackedReading {
            history,
            problems: self.problems,
            clock,
            notes: Vec::new(),
            interpretation,
            mismatches: self.mismatches,
        })
    }

    pub(super) fn clock(&self) -> Clock {
        if self.has_times { Clock::Nanoseconds } else { Clock::Events }
    }
}
