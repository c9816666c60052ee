//! Operations that are recorded whole, with the times of their call and return.

use super::ProblemKind;
use super::chunk::{Chunk, Entry};
use super::clients::assign_processes;
use super::doubts::shell_word;
use super::names::NameId;
use super::timestamp::{Timestamp, has_unit};
use crate::history::{Name, Process, Value};

/// The names of the times of the call and of the return.
pub(super) const CALL: [&str; 4] = ["call", "calltime", "start", "invoke"];
pub(super) const RETURN: [&str; 6] = ["return", "returntime", "ret", "end", "finish", "complete"];

/// The role of a field that has the length of an operation. `:FACTOR` may follow it.
pub(super) const DURATION: &str = "duration";

/// Clients with a name are numbered from here.
pub(super) const NAMED_CLIENTS: u64 = 1_000_000;

pub(super) fn named_client(name: NameId) -> u64 {
    NAMED_CLIENTS + name.index() as u64
}

/// The times of the call and, if there was one, of the return.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span {
    pub call: Timestamp,
    pub end: Option<Timestamp>,
}

impl Span {
    /// `names` are those of the two fields in the file.
    pub fn read(call: &Value, end: &Value, names: [&str; 2]) -> Result<Span, String> {
        let [call_name, end_name] = names;
        let start = Timestamp::read(call_name, call)?;
        let start = start.ok_or_else(|| format!("`{call_name}` is missing or negative"))?;
        // Porcupine cannot express a missing return, so its users write an impossible time.
        let is_possible = |it: &Timestamp| {
            (*it != Timestamp::default() || *it == start) && it.whole < i64::MAX as u64
        };
        match Timestamp::read(end_name, end)?.filter(is_possible) {
            Some(time) if time < start => {
                Err(format!("`{end_name}` ({end}) is before `{call_name}` ({call})"))
            }
            end => Ok(Span { call: start, end }),
        }
    }

    /// The span that has this duration, and begins or ends at `time`.
    pub fn lasting(anchor: Anchor, time: &Value, duration: &Duration<'_>) -> Result<Span, String> {
        let Duration { name, value, role } = duration;
        let is_nanoseconds = has_unit(time);
        let factor = match role.split_once(':') {
            Some((_, factor)) => {
                factor.parse::<f64>().ok().filter(|it| it.is_normal() && *it > 0.0)
            }
            None => (is_nanoseconds == has_unit(value)).then_some(1.0),
        };
        let factor = factor.ok_or_else(|| {
            let unit = if is_nanoseconds { "nanoseconds" } else { "the unit of the row's time" };
            format!(
                "`{name}` needs a positive factor that converts it to {unit}; pass \
                 --map-field {}={DURATION}:FACTOR",
                shell_word(name)
            )
        })?;
        let length = Timestamp::read(name, value)?.map(|it| it.scaled(factor));
        let length = length.map(|it| if is_nanoseconds { Timestamp::from(it.whole) } else { it });
        let time =
            Timestamp::read(anchor.role(), time)?.ok_or("the row's time is missing or negative")?;
        match (length.map(|it| anchor.bounds(time, it)), anchor) {
            (Some((call, end)), _) => Ok(Span { call, end: Some(end) }),
            (None, Anchor::Call) => Ok(Span { call: time, end: None }),
            (None, Anchor::Return) => {
                Err(format!("`{name}` is `{value}`, so the row has no start"))
            }
        }
    }
}

/// A field of a row that is mapped to a duration.
pub(super) struct Duration<'m> {
    pub name: Name,
    pub value: Value,
    /// [`DURATION`], with its factor if it has one.
    pub role: &'m str,
}

/// The time that a row has beside its duration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Anchor {
    Call,
    Return,
}

impl Anchor {
    pub fn role(self) -> &'static str {
        match self {
            Anchor::Call => CALL[0],
            Anchor::Return => RETURN[0],
        }
    }

    /// The start and the end of an operation.
    pub fn bounds(self, time: Timestamp, duration: Timestamp) -> (Timestamp, Timestamp) {
        match self {
            Anchor::Call => (time, time.plus(duration)),
            Anchor::Return => (time.minus(duration).unwrap_or_default(), time),
        }
    }
}

/// An operation. Its events get their process and time from here, and the completion counts only if the
/// span ends.
#[derive(Debug, Clone)]
pub(super) struct Interval {
    /// `None` if the file does not name it.
    pub client: Option<u64>,
    pub span: Span,
    pub invocation: Entry,
    pub completion: Entry,
}

impl Chunk {
    /// Turns the operations of a file into events.
    pub(super) fn expand_intervals(&mut self) {
        let intervals = std::mem::take(&mut self.intervals);
        let Some(first) = intervals.first().map(|it| it.invocation.line) else { return };
        if self.entries.iter().any(|entry| entry.process != Some(Process::Nemesis)) {
            let message = "this line is a whole operation, but others are events; if all are whole \
                           operations, pass --map-field NAME=call";
            self.problem(first as usize, ProblemKind::Inconsistent, message.to_owned());
        }
        for (process, Interval { span, invocation, completion, .. }) in assign_processes(intervals)
        {
            let process = Some(Process::Client(process));
            self.push_at(
                Entry { process, named: None, index: None, ..invocation },
                Some(span.call),
            );
            if span.end.is_some() {
                self.push_at(Entry { process, named: None, index: None, ..completion }, span.end);
            }
        }
        self.times_only = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_return_at_zero_is_missing_only_if_the_call_was_later() {
        let has_end =
            |call| Span::read(&Value::Int(call), &Value::Int(0), ["", ""]).unwrap().end.is_some();
        assert_eq!([0, 1].map(has_end), [true, false]);
    }
}
