//! A history with everything that a strict check needs to know about its file.

use super::fit::adapt;
use super::{Mapping, Problem, Recorded};
use crate::checker::Checker;
use crate::history::{Operation, Value};

/// The result of [`read_with`](super::read_with). A verdict holds if, after [`Parsed::fit`], the reading
/// has no [gaps](super::Reading::has_gaps) and no alternative contradicts it.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Parsed {
    pub recorded: Recorded,
    pub interpretation: Interpretation,
    pub(super) lines: Lines,
}

/// How a file was read, and how else it could be.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct Interpretation {
    /// The format, the order, the mapping, synonyms and ignored annotations.
    pub notes: Vec<String>,
    pub alternatives: Vec<Alternative>,
}

/// Another plausible reading of a file, which could overturn its verdict.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Alternative {
    pub question: Question,
    /// Whether it could overturn a pass.
    pub affects_valid: bool,
    /// Whether it could overturn a violation.
    pub affects_invalid: bool,
    /// The mapping that reads the file in that way.
    pub mapping: Mapping,
    /// What to report if the verdicts differ.
    pub problem: Problem,
}

/// What a file leaves open.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Question {
    /// Whether the times order the events.
    Order,
    /// Whether an annotation is the key.
    Key,
    /// Whether an annotation is the value.
    Value,
    /// Whether a request with an unknown error can take effect after its return. It cannot overturn a violation.
    LateEffect,
    /// Whether annotations are the times.
    Time,
    /// Whether an annotation is the process.
    Process,
    /// Whether an annotation or a well-known error is the result of its operation.
    Result,
    /// Whether an annotation is a revision or a version. It cannot overturn a violation.
    Revision,
}

/// The input or the output of an operation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Side {
    #[default]
    Input,
    Output,
}

impl Side {
    pub fn of(self, operation: &Operation) -> &Value {
        if self == Side::Input { &operation.input } else { &operation.output }
    }

    pub fn of_mut(self, operation: &mut Operation) -> &mut Value {
        if self == Side::Input { &mut operation.input } else { &mut operation.output }
    }

    pub fn name(self) -> &'static str {
        if self == Side::Input { "input" } else { "output" }
    }
}

/// For each side, the low bits of an operation's index and its line. It only serves messages.
#[derive(Debug, Clone, Default)]
pub(super) struct Lines([Vec<(u32, u32)>; 2]);

impl Lines {
    pub fn add(&mut self, index: u64, side: Side, line: usize) {
        self.0[side as usize].push((index as u32, line as u32));
    }

    pub fn get(&self, index: u64, side: Side) -> usize {
        let mut lines = self.0[side as usize].iter().chain(&self.0[Side::Input as usize]);
        lines.find(|it| it.0 == index as u32).map_or(1, |it| it.1 as usize)
    }
}

impl From<Recorded> for Parsed {
    fn from(recorded: Recorded) -> Parsed {
        Parsed { recorded, interpretation: Interpretation::default(), lines: Lines::default() }
    }
}

impl Parsed {
    /// As [`fit`](super::fit), but each field or result that the model would not check becomes a
    /// [`Problem`]. `mapping` is the one that the file was read with.
    pub fn fit(&mut self, checker: &Checker, mapping: &Mapping) {
        let Recorded { reading, notes, .. } = &mut self.recorded;
        let lines = std::mem::take(&mut self.lines);
        let (more, doubts) = adapt(&mut reading.history.operations, checker, mapping);
        notes.extend(more);
        reading.problems.extend(doubts.into_problems(|(index, side)| lines.get(index, side)));
        reading.problems.sort_by_key(|problem| problem.line);
    }
}
