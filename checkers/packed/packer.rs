//! Pairs events into the records of a [`PackedHistory`].
//!
//! Only plain histories are packed: those that [`fit`](crate::format::fit) leaves as they are, and
//! that need no hint about the shape of their values. The operations have the checker's own function
//! names, the values are no maps, and integers do not occur together with strings such as `"7"`.

use std::collections::hash_map::Entry;

use rustc_hash::FxHashMap;

use super::codec::{Encoder, is_flat, is_scalar};
use super::{Base, HAS_INTENDED, IMPLIED_INPUT, Label, PAGE, PackedHistory, outcome_bits};
use crate::format::is_acknowledgement;
use crate::history::{Completion, Function, HistoryError, Name, Operation, Outcome, Value};

/// The counterpart of [`HistoryBuilder`](crate::history::HistoryBuilder).
///
/// `steps` is the value of a transaction from [`Encoder::steps`]. If it is empty, the value is that
/// of the operation or the completion.
#[derive(Debug)]
pub(crate) struct Packer {
    functions: &'static [&'static str],
    history: PackedHistory,
    records: Encoder,
    /// By the index of the function and the addresses of node, key and error. The labels keep these
    /// names alive.
    labels: FxHashMap<[usize; 4], u32>,
    /// By process: the operation, its position and its `steps`.
    in_flight: FxHashMap<u64, (Operation, usize, Vec<u8>)>,
    /// Buffers for `steps`, to be used again.
    spare: Vec<Vec<u8>>,
    request: Encoder,
    is_plain: bool,
}

impl Packer {
    /// For a checker with these functions.
    pub fn new(functions: &'static [&'static str]) -> Packer {
        Packer {
            functions,
            history: PackedHistory::default(),
            records: Encoder::default(),
            labels: FxHashMap::default(),
            in_flight: FxHashMap::default(),
            spare: Vec::new(),
            request: Encoder::default(),
            is_plain: true,
        }
    }

    /// Whether everything so far could be packed.
    pub fn is_plain(&self) -> bool {
        self.is_plain && !(self.records.has_integers && self.records.has_numeric_text)
    }

    /// Takes note of the scalars in an encoder whose `steps` follow.
    pub fn note_scalars(&mut self, encoder: &Encoder) {
        self.records.has_integers |= encoder.has_integers;
        self.records.has_numeric_text |= encoder.has_numeric_text;
    }

    pub fn invoke(&mut self, operation: Operation, steps: &[u8]) -> Result<(), HistoryError> {
        let (index, process) = (operation.index, operation.process);
        match self.in_flight.entry(process) {
            Entry::Occupied(open) => {
                Err(HistoryError::InvokedTwice { index, process, open: open.get().0.index })
            }
            Entry::Vacant(vacant) => {
                let mut buffer = self.spare.pop().unwrap_or_default();
                buffer.clear();
                buffer.extend_from_slice(steps);
                let position = self.history.reserve(&operation);
                vacant.insert((operation, position, buffer));
                Ok(())
            }
        }
    }

    /// The operation that the process has in flight.
    pub fn in_flight(&mut self, process: u64) -> Option<&mut Operation> {
        self.in_flight.get_mut(&process).map(|open| &mut open.0)
    }

    pub fn complete(
        &mut self,
        process: u64,
        Completion { index, time, outcome, output, error }: Completion,
        steps: &[u8],
    ) -> Result<(), HistoryError> {
        let Some((open, position, input)) = self.in_flight.remove(&process) else {
            return Err(HistoryError::NeverInvoked { index, process });
        };
        let operation = Operation { complete: Some(time), outcome, output, error, ..open };
        self.write(position, &operation, [&input, steps]);
        self.spare.push(input);
        Ok(())
    }

    /// Adds a whole operation, with the `steps` of its input and its output.
    pub fn push(&mut self, operation: &Operation, steps: [&[u8]; 2]) {
        let position = self.history.reserve(operation);
        self.write(position, operation, steps);
    }

    /// `None` unless the history is plain and its records take less than 4 GiB.
    pub fn finish(mut self) -> Option<PackedHistory> {
        for (operation, position, input) in std::mem::take(&mut self.in_flight).into_values() {
            self.write(position, &operation, [&input, &[]]);
        }
        self.is_plain().then_some(PackedHistory { bytes: self.records.bytes, ..self.history })
    }

    fn write(&mut self, position: usize, operation: &Operation, [input, output]: [&[u8]; 2]) {
        let has_steps = !input.is_empty() || !output.is_empty();
        let offset = u32::try_from(self.records.bytes.len()).ok();
        let Some((label, offset)) = self.label(operation, has_steps).zip(offset) else {
            self.is_plain = false;
            return;
        };
        let is_implied = match (input, output) {
            ([], []) => operation.input == operation.output,
            ([], _) | (_, []) => false,
            _ => {
                self.request.bytes.clear();
                self.request.request(output);
                self.request.bytes == input
            }
        };
        let outcome = outcome_bits(operation.complete.map(|_| operation.outcome));
        let implied = if is_implied { IMPLIED_INPUT } else { 0 };
        let intended = operation.intended.map_or(0, |_| HAS_INTENDED);
        let (records, base) = (&mut self.records, self.history.bases[position / PAGE]);
        self.history.offsets[position] = offset;
        self.history.counts[usize::from(outcome)] += 1;
        records.bytes.push(outcome | implied | intended);
        records.natural(label.into());
        records.natural(operation.process);
        records.near(base.index, operation.index);
        records.near(base.invoke, operation.invoke.0);
        for time in [operation.complete, operation.intended].into_iter().flatten() {
            records.near(operation.invoke.0, time.0);
        }
        let mut append = |steps: &[u8], value: &Value| match steps {
            [] => records.value(value),
            steps => records.bytes.extend_from_slice(steps),
        };
        append(output, &operation.output);
        if !is_implied {
            append(input, &operation.input);
        }
    }

    /// The number of the operation's label; `None` if the operation is not plain.
    fn label(&mut self, operation: &Operation, has_steps: bool) -> Option<u32> {
        let Operation { f, node, key, input, output, error, .. } = operation;
        let is_plain = match f {
            Function::Cas => is_flat(input) && is_flat(output),
            Function::ReplicaRead => is_scalar(input),
            _ => is_scalar(input) && is_scalar(output),
        };
        let is_update =
            matches!(f, Function::Write | Function::Cas) && operation.outcome == Outcome::Ok;
        let is_plain = is_plain
            && (!is_update || is_acknowledgement(output, input))
            && (error.is_none() || operation.outcome != Outcome::Ok);
        (is_plain && (!has_steps || f.as_str() == "txn")).then_some(())?;
        let function = match f {
            Function::ReplicaRead => usize::MAX,
            _ => self.functions.iter().position(|known| *known == f.as_str())?,
        };
        let address = |name: &Option<Name>| name.as_ref().map_or(0, |name| name.as_ptr().addr());
        let identity = [function, address(node), address(key), address(error)];
        Some(*self.labels.entry(identity).or_insert_with(|| {
            let [node, key, error] = [node, key, error].map(Clone::clone);
            self.history.labels.push(Label { f: f.clone(), node, key, error });
            self.history.labels.len() as u32 - 1
        }))
    }
}

impl PackedHistory {
    /// The position of the next operation. Its record is written when it completes.
    fn reserve(&mut self, operation: &Operation) -> usize {
        if self.offsets.len().is_multiple_of(PAGE) {
            self.bases.push(Base { index: operation.index, invoke: operation.invoke.0 });
        }
        self.offsets.push(0);
        self.offsets.len() - 1
    }
}
