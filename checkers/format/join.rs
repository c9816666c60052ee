//! From events as they were read to a history.

use super::chunk::{Chunk, Entry};
use super::keyed::may_hold_key;
use super::names::{NameId, Names};
use super::{Format, FormatError, Problem, ProblemKind, Reading};
use crate::clock::Clock;
use crate::history::{
    Completion, Event, Function, HistoryBuilder, HistoryError, Kind, MISMATCH, Name, Operation,
    Outcome, Process, Time, Value,
};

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
    /// Index and time of the event before.
    last: Option<(Option<u64>, Option<Time>)>,
}

impl Pace {
    /// Looks at the next event.
    #[inline]
    fn step(&mut self, entry: &Entry) {
        match self.last {
            None => self.first = entry.time,
            Some((index, time)) => {
                self.is_broken |= entry.time < time
                    || entry.time.is_some() != time.is_some()
                    || entry.index.is_some() != index.is_some()
                    || (entry.index.is_some() && entry.index <= index);
            }
        }
        self.is_broken |= entry.named.is_some();
        self.has_plain_values = self.has_plain_values || !may_hold_key(entry);
        self.last = Some((entry.index, entry.time));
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
    /// Of all chunks, so that the same node or key is one string in the whole history.
    names: Names,
    /// The same for the names of the chunk at hand, as far as they were needed.
    shared: Vec<Option<Name>>,
    problems: Vec<Problem>,
    /// Of the chunks before.
    lines: usize,
    events: u64,
    has_times: bool,
    last: Time,
    pace: Pace,
    /// Whether client events say their process; not known before the first.
    say_process: Option<bool>,
    /// Whether it was said that only some events have times, and that only some have processes.
    mixed: (bool, bool),
}

impl Joiner {
    pub fn new(format: Format) -> Self {
        Self {
            format,
            builder: HistoryBuilder::new(),
            names: Names::default(),
            shared: Vec::new(),
            problems: Vec::new(),
            lines: 0,
            events: 0,
            has_times: false,
            last: Time(0),
            pace: Pace::default(),
            say_process: None,
            mixed: (false, false),
        }
    }

    /// For events that [`arrange`](super::order::arrange) has put in order.
    pub(super) fn arranged(format: Format) -> Self {
        let pace = Pace { is_known: true, ..Pace::default() };
        Self { pace, ..Self::new(format) }
    }

    /// Whether index and time say of all events so far that they stand as they happened, and
    /// their values are no pairs of a key and a value.
    pub fn is_ordered(&self) -> bool {
        self.events < 2 || self.pace.is_ordered()
    }

    /// Takes the next chunk.
    pub fn push(&mut self, chunk: Chunk) {
        for problem in chunk.problems {
            self.problems.push(Problem { line: self.lines + problem.line, ..problem });
        }
        self.shared.clear();
        self.shared.resize(chunk.names.len(), None);
        for entry in chunk.entries {
            let line = self.lines + entry.line as usize;
            self.look_for_mixture(&entry, line);
            if let Err(error) = self.add(entry, &chunk.names) {
                self.inconsistent(line, error.to_string());
            }
        }
        self.lines += chunk.lines;
    }

    fn add(&mut self, entry: Entry, names: &Names) -> Result<(), HistoryError> {
        let index = entry.index.unwrap_or(self.events);
        if !self.pace.is_known {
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
        self.events += 1;
        self.last = time;
        if entry.process == Some(Process::Nemesis) {
            return self.nemesis(entry, index, time, names);
        }
        let outcome = match entry.kind {
            Kind::Invoke => return self.invoke(entry, index, time, names),
            Kind::Ok => Outcome::Ok,
            Kind::Fail => Outcome::Fail,
            Kind::Info => Outcome::Info,
        };
        let mut error = self.name(entry.error, names);
        // That is what a suite means that gives no other reason.
        if outcome == Outcome::Fail && entry.f == Function::Cas && error.is_none() {
            error = Some(self.names.name(MISMATCH));
        }
        let completion = Completion { index, time, outcome, output: entry.value, error };
        match entry.process {
            Some(Process::Client(process)) => {
                // Some suites drain by dequeues, and record only their completions as such.
                if entry.f.as_str() == "dequeue"
                    && let Some(drain) = self.builder.in_flight(process)
                    && drain.f.as_str() == "drain"
                {
                    drain.f = entry.f;
                }
                self.builder.complete(process, completion)
            }
            _ => {
                let key = self.name(entry.key, names);
                self.builder.complete_unnamed(&entry.f, key.as_ref(), completion)
            }
        }
    }

    fn invoke(
        &mut self,
        entry: Entry,
        index: u64,
        time: Time,
        names: &Names,
    ) -> Result<(), HistoryError> {
        let process = match entry.process {
            Some(Process::Client(process)) => Some(process),
            _ => None,
        };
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
            return self.builder.invoke(operation);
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

    /// Ends the history: operations in the order of their invocations, problems in that of lines.
    ///
    /// # Errors
    /// Not one event could be read, and not because the first was cut off.
    pub fn finish(mut self) -> Result<Reading, FormatError> {
        self.problems.sort_by_key(|problem| problem.line);
        let is_cut = |problem: &Problem| problem.kind == ProblemKind::CutOff;
        if self.events == 0
            && !self.problems.iter().any(is_cut)
            && let Some(first) = self.problems.first()
        {
            return Err(FormatError::NoEvent { first: first.clone() });
        }
        let mut history = self.builder.finish();
        if !history.operations.is_sorted_by_key(|operation| operation.invoke) {
            history.operations.sort_by_key(|operation| operation.invoke);
        }
        let clock = if self.has_times { Clock::Nanoseconds } else { Clock::Events };
        Ok(Reading { history, problems: self.problems, format: self.format, clock })
    }
}
