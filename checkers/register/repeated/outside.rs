//! What the writes that a counterexample leaves out can still do.
//!
//! A counterexample must have no linearization whatever those writes did. If they could take effect
//! at any time, it would have to list every write of a repeated value. So two time bounds remain:
//!
//! - If it has the last writes of a value, by completion, the others completed no later than these.
//! - Writes that began after the *horizon*, where the search got stuck, take effect after it.
//!
//! Within these bounds a value may be written any number of times. That only adds linearizations, so
//! a set without one refutes the history. A larger set has tighter bounds, as minimisation requires.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use rustc_hash::FxHashSet;

use super::moments::{Candidate, Need};
use crate::register::step::{AFTER_ALL, BEFORE_ALL, INITIAL, Steps, ValueId};

/// The writes of each value, split at the horizon.
pub(super) struct Writes {
    horizon: u64,
    /// By value: finish and source of the writes that began by the horizon, the last first.
    until_horizon: Vec<Vec<(u64, u32)>>,
    /// By value: whether a write began after the horizon.
    has_later: Vec<bool>,
}

/// The writes outside a set of operations, as far as the set needs their values.
pub(super) struct Outside {
    /// Values that may be written at any time.
    pub free: Vec<ValueId>,
    /// Values whose other writes are bounded in time.
    pub excluded: Vec<Excluded>,
    /// Writes that the search places instead of the bounded ones.
    pub stand_ins: Vec<Candidate>,
}

/// Each other write of `value` satisfies one of the bounds.
pub(super) struct Excluded {
    pub value: ValueId,
    pub completed_by: Option<u64>,
    pub began_after: Option<u64>,
}

impl Writes {
    pub fn new(compacted: &Steps<'_>, horizon: u64) -> Self {
        let values = compacted.values.len();
        let (mut until_horizon, mut has_later) = (vec![Vec::new(); values], vec![false; values]);
        for step in &compacted.steps {
            let Some(value) = step.writes() else { continue };
            match step.start <= horizon {
                true => until_horizon[value as usize].push((step.finish, step.source)),
                false => has_later[value as usize] = true,
            }
        }
        for writes in &mut until_horizon {
            writes.sort_unstable_by_key(|write| Reverse(*write));
        }
        Self { horizon, until_horizon, has_later }
    }

    /// All operations of `set` began by the horizon, and its refused cas completed by then.
    pub fn outside(&self, set: &[Candidate]) -> Outside {
        let inside: FxHashSet<u32> = set.iter().map(|candidate| candidate.source).collect();
        let (mut free, mut excluded, mut stand_ins) = (Vec::new(), Vec::new(), Vec::new());
        let found: BTreeSet<ValueId> = set.iter().filter_map(Candidate::found).collect();
        // Any other value can explain a refused cas.
        let needed = match set.iter().any(|it| matches!(it.need, Need::Not(_))) {
            true => (0..self.has_later.len() as ValueId).collect(),
            false => found.clone(),
        };
        let open: Vec<&Candidate> = set.iter().filter(|it| it.finish > self.horizon).collect();
        for value in needed {
            let completed_by = self.completed_by(value, &inside);
            if completed_by == Some(AFTER_ALL) {
                free.push(value);
                continue;
            }
            if let Some(end) = completed_by {
                // One write serves all readers that begin after the bound.
                let early = set.iter().filter(|it| it.need != Need::Anything && it.start <= end);
                let count = 1 + early.filter(|reader| reader.need.is_met(value)).count();
                stand_ins.extend(std::iter::repeat_n(stand_in(value, BEFORE_ALL, end), count));
            }
            let is_written_later = self.has_later[value as usize] && found.contains(&value);
            let began_after = is_written_later.then_some(self.horizon);
            if let Some(horizon) = began_after {
                let readers = open.iter().filter(|reader| reader.found() == Some(value));
                stand_ins.extend(readers.map(|_| stand_in(value, horizon + 1, AFTER_ALL)));
            }
            if completed_by.or(began_after).is_some() {
                excluded.push(Excluded { value, completed_by, began_after });
            }
        }
        if stand_ins.iter().any(Candidate::is_sure) {
            // Makes the stand-ins optional: they can all go first and leave the initial value.
            stand_ins.push(stand_in(INITIAL, BEFORE_ALL, BEFORE_ALL));
        }
        Outside { free, excluded, stand_ins }
    }

    /// By when the set shows that the outside writes of a value up to the horizon had completed:
    /// [`AFTER_ALL`] if it does not, and `None` if there are none.
    fn completed_by(&self, value: ValueId, inside: &FxHashSet<u32>) -> Option<u64> {
        let writes = &self.until_horizon[value as usize];
        let first_outside = writes.iter().position(|(_, source)| !inside.contains(source))?;
        Some(writes[..first_outside].last().map_or(AFTER_ALL, |(finish, _)| *finish))
    }
}

/// A write always has a place, so the search never gets stuck at it or asks for its source.
fn stand_in(value: ValueId, start: u64, finish: u64) -> Candidate {
    Candidate { start, finish, need: Need::Anything, writes: Some(value), source: u32::MAX }
}
