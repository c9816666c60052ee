//! Operations as the algorithms see them: two instants and two numbers.
//!
//! Values become dense numbers, so that every table is a plain array; what cannot matter to a
//! register (failed operations, reads without an answer) is left out here, and what a register
//! does not know is refused here.

use std::borrow::{Borrow, Cow};

use crate::evidence::{malformed, refusal};
use crate::history::{Function, MISMATCH, Operation, Outcome, PRESUMED_MISMATCH, Value};
use crate::numbering::Interner;
use crate::packed::PackedKey;

/// The number of a value; [`INITIAL`] is the register's initial value.
pub(crate) type ValueId = u32;

/// The number of the initial value.
pub(crate) const INITIAL: ValueId = 0;

/// Before every recorded instant. Recorded instants are shifted up by one to make room for it.
pub(crate) const BEFORE_ALL: u64 = 0;

/// After every recorded instant: when an operation ends that may still take effect.
pub(crate) const AFTER_ALL: u64 = u64::MAX;

/// One operation that may have touched the register.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Step {
    pub start: u64,
    /// [`AFTER_ALL`] unless the operation was acknowledged.
    pub finish: u64,
    observes: Id,
    writes: Id,
    /// Position of the operation in the caller's slice.
    pub source: u32,
    /// Acknowledged: it surely took effect.
    pub sure: bool,
}

impl Step {
    pub fn new(
        (start, finish): (u64, u64),
        observes: Option<ValueId>,
        writes: Option<ValueId>,
        source: u32,
        sure: bool,
    ) -> Step {
        Step { start, finish, observes: observes.into(), writes: writes.into(), source, sure }
    }

    /// The value that it found: what a read returned, what a cas replaced.
    pub fn observes(&self) -> Option<ValueId> {
        self.observes.get()
    }

    /// The value that it left.
    pub fn writes(&self) -> Option<ValueId> {
        self.writes.get()
    }

    /// The same operation with other values.
    pub fn with(&self, observes: Option<ValueId>, writes: Option<ValueId>) -> Step {
        Step { observes: observes.into(), writes: writes.into(), ..*self }
    }
}

/// An `Option<u32>` in half the memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Id(u32);

impl Id {
    pub const NONE: Id = Id(u32::MAX);

    pub fn get(self) -> Option<u32> {
        (self != Id::NONE).then_some(self.0)
    }
}

impl From<Option<u32>> for Id {
    fn from(id: Option<u32>) -> Id {
        id.map_or(Id::NONE, Id)
    }
}

/// A cas that was refused because the value differed from the one it expected.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Refusal {
    pub start: u64,
    pub finish: u64,
    pub expected: ValueId,
    pub source: u32,
    /// It failed without an error, so it may have had another reason.
    pub is_presumed: bool,
}

/// What [`compact`] makes of the operations of one register.
#[derive(Debug)]
pub(crate) struct Steps<'a> {
    /// In the caller's order.
    pub steps: Vec<Step>,
    /// What each [`ValueId`] stands for.
    pub values: Vec<Cow<'a, Value>>,
    /// Checked only if the caller asks for it.
    pub refusals: Vec<Refusal>,
    /// The positions of the failed operations.
    pub failed: Vec<u32>,
}

/// Turns the operations of one register into steps.
///
/// # Errors
/// A sentence that names the first operation that a register does not have, or that cannot be
/// an operation at all.
pub(crate) fn compact<'a, O: Borrow<Operation>>(
    operations: &'a [O],
    initial: &'a Value,
) -> Result<Steps<'a>, String> {
    let mut compactor = Compactor::new(operations.len(), initial);
    for (source, operation) in operations.iter().enumerate() {
        if source % PREFETCHED == 0 {
            prefetch(&operations[source..]);
        }
        compactor.add(source as u32, operation.borrow(), Cow::Borrowed)?;
    }
    Ok(compactor.finish())
}

/// As [`compact`].
pub(crate) fn compact_packed<'a>(
    key: &PackedKey<'_>,
    initial: &'a Value,
) -> Result<Steps<'a>, String> {
    let mut compactor = Compactor::new(key.positions.len(), initial);
    for (source, position) in (0..).zip(&key.positions) {
        let operation = key.history.record(*position as usize).without_place();
        compactor.add(source, &operation, |value| Cow::Owned(value.clone()))?;
    }
    Ok(compactor.finish())
}

struct Compactor<'a> {
    numbering: Interner<Cow<'a, Value>>,
    steps: Vec<Step>,
    refusals: Vec<Refusal>,
    failed: Vec<u32>,
}

impl<'a> Compactor<'a> {
    fn new(operations: usize, initial: &'a Value) -> Self {
        let mut numbering = Interner::of(operations);
        numbering.number(Cow::Borrowed(initial));
        let steps = Vec::with_capacity(operations);
        Compactor { numbering, steps, refusals: Vec::new(), failed: Vec::new() }
    }

    #[inline]
    fn add<'o>(
        &mut self,
        source: u32,
        operation: &'o Operation,
        keep: impl Fn(&'o Value) -> Cow<'a, Value>,
    ) -> Result<(), String> {
        if operation.outcome == Outcome::Fail {
            self.failed.push(source);
        }
        let Some((observes, writes)) = effect(operation)? else { return Ok(()) };
        let (start, end) = operation.interval()?;
        let (start, end) = (start.0.saturating_add(1), end.0.saturating_add(1));
        let observes = observes.map(|value| self.numbering.number(keep(value)));
        if operation.outcome == Outcome::Fail {
            let is_presumed = operation.error.as_deref() == Some(PRESUMED_MISMATCH);
            let refusal = |expected| Refusal { start, finish: end, expected, source, is_presumed };
            self.refusals.extend(observes.map(refusal));
            return Ok(());
        }
        let writes = writes.map(|value| self.numbering.number(keep(value)));
        let sure = operation.outcome == Outcome::Ok;
        let finish = if sure { end } else { AFTER_ALL };
        self.steps.push(Step::new((start, finish), observes, writes, source, sure));
        Ok(())
    }

    fn finish(self) -> Steps<'a> {
        let Compactor { numbering, steps, refusals, failed } = self;
        Steps { steps, values: numbering.into_values(), refusals, failed }
    }
}

/// Operations that [`prefetch`] loads at a time.
const PREFETCHED: usize = 64;

/// Loads the first operations into the cache. Those of one key lie far apart, and in a loop without
/// branches their cache misses overlap.
fn prefetch<O: Borrow<Operation>>(operations: &[O]) {
    let loads = operations.iter().take(PREFETCHED).map(|operation| {
        let operation: &Operation = operation.borrow();
        let flags = operation.complete.is_some()
            ^ matches!(operation.f, Function::Read)
            ^ matches!(operation.input, Value::Nil)
            ^ matches!(operation.output, Value::Nil);
        operation.invoke.0 ^ operation.outcome as u64 ^ u64::from(flags)
    });
    std::hint::black_box(loads.fold(0, u64::wrapping_add));
}

/// The value that an operation found and the value that it left.
type Effect<'a> = (Option<&'a Value>, Option<&'a Value>);

/// What an operation did; `None` if it cannot matter. Of failed operations only a refused cas
/// matters: it found anything but the value returned.
fn effect(operation: &Operation) -> Result<Option<Effect<'_>>, String> {
    let outcome = operation.outcome;
    match operation.f {
        Function::Read if outcome == Outcome::Ok => Ok(Some((Some(&operation.output), None))),
        Function::Read => Ok(None),
        Function::Write if outcome == Outcome::Fail => Ok(None),
        Function::Write => Ok(Some((None, Some(&operation.input)))),
        Function::Cas => {
            let Some((expected, new)) = operation.input.as_pair() else {
                return Err(malformed(operation, "a cas of [expected new]", &operation.input));
            };
            let refused = matches!(operation.error.as_deref(), Some(MISMATCH | PRESUMED_MISMATCH));
            Ok(match outcome {
                Outcome::Ok if expected == new => Some((Some(expected), None)),
                Outcome::Info if expected == new => None,
                Outcome::Fail if !refused => None,
                Outcome::Fail => Some((Some(expected), None)),
                Outcome::Ok | Outcome::Info => Some((Some(expected), Some(new))),
            })
        }
        Function::ReplicaRead => Err(format!(
            "operation {} is a replica read, which need not be linearizable; remove replica reads \
             from the history",
            operation.index
        )),
        Function::Other(_) if operation.is_delete() => {
            Ok((outcome != Outcome::Fail).then_some((None, Some(&Value::Nil))))
        }
        Function::Other(_) => Err(refusal(
            operation,
            "a register supports read, write, cas, and delete without a value",
        )),
    }
}
