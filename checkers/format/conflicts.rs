//! Where the order of a file's events disagrees with their times.
//!
//! Only the order of a completion and an invocation matters to a checker.

use super::chunk::Entry;
use super::{Alternative, Mapping, Order, Problem, ProblemKind, Question};
use crate::history::{Kind, Process, Time};

/// Observes events in the order of their indexes or positions.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Conflicts {
    last_invocation: Option<Time>,
    last_completion: Option<Time>,
    /// The process of the last completion, unless several have that time.
    completed_by: Option<Process>,
    /// The first line whose time precedes an earlier completion.
    early_invocation: Option<usize>,
    /// The first line whose time precedes an earlier invocation.
    early_completion: Option<usize>,
    /// The first invocation that only its position orders after a completion.
    tie: Option<usize>,
}

impl Conflicts {
    #[inline]
    pub fn observe(&mut self, entry: &Entry, kind: Kind, line: usize) {
        let Entry { time, process, index, .. } = *entry;
        if time.is_none() || process == Some(Process::Nemesis) {
            return;
        }
        if kind == Kind::Invoke {
            if time < self.last_completion {
                self.early_invocation.get_or_insert(line);
            } else if time == self.last_completion
                && index.is_none()
                && (process.is_none() || process != self.completed_by)
            {
                self.tie.get_or_insert(line);
            }
            self.last_invocation = self.last_invocation.max(time);
            return;
        }
        if time < self.last_invocation {
            self.early_completion.get_or_insert(line);
        }
        if time > self.last_completion {
            (self.last_completion, self.completed_by) = (time, process);
        } else if time == self.last_completion && process != self.completed_by {
            self.completed_by = None;
        }
    }

    /// The reading in time order, if it differs and the user has not chosen an order.
    pub fn alternative(&self, mapping: &Mapping) -> Option<Alternative> {
        if mapping.order.is_some() {
            return None;
        }
        let early = self.early_invocation.into_iter().chain(self.early_completion).min();
        let (line, conflict) = match early {
            Some(line) => (line, "`time` contradicts the `index` or position of this event"),
            None => {
                (self.tie?, "this invocation has the same `time` as another process's completion")
            }
        };
        let message = format!(
            "{conflict}, and the two orders do not give the same verdict; pass --order time or --order \
             index"
        );
        Some(Alternative {
            question: Question::Order,
            // Otherwise the times only allow more orders.
            affects_valid: self.early_completion.is_some(),
            affects_invalid: true,
            mapping: Mapping { order: Some(Order::Time), ..mapping.clone() },
            problem: Problem { line, kind: ProblemKind::Inconsistent, message },
        })
    }
}
