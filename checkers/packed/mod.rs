//! A history in a fraction of the memory of a [`History`](crate::history::History), for long
//! histories of registers and transactions.
//!
//! Each operation is one record of bytes. The checkers scan the records, and unpack only the
//! operations of a counterexample. A [`Stream`](crate::format::Stream) packs a file while it is
//! parsed, and [`Table::pack`](crate::format::plume::Table::pack) packs Plume's format. Nemesis
//! events are not kept.

mod codec;
mod packer;

use std::borrow::Borrow;
use std::cell::OnceCell;
use std::collections::BTreeMap;

use crate::checker::Checker;
use crate::history::{Function, Name, Operation, Outcome, Time, Value};
use crate::register::{CAS_REGISTER, REGISTER};
use crate::transactions::Workload;
pub(crate) use codec::{Decoder, Encoder, STEP_NAMES};
pub(crate) use packer::Packer;

/// Operations that share a [`Base`].
const PAGE: usize = 64;

/// The outcome of a record, by its two lowest bits. `None`: no completion.
const OUTCOMES: [Option<Outcome>; 4] =
    [None, Some(Outcome::Ok), Some(Outcome::Fail), Some(Outcome::Info)];

/// Flag: the input is not stored, because it is the output without the results of reads.
const IMPLIED_INPUT: u8 = 4;
/// Flag: the record has an intended time.
const HAS_INTENDED: u8 = 8;

/// Whether the checker can check a packed history: with
/// [`register::check_packed`](crate::register::check_packed) or an
/// [`Analyser`](crate::transactions::Analyser).
pub fn supports(checker: &Checker) -> bool {
    Workload::of(checker.name).is_some()
        || [REGISTER.name, CAS_REGISTER.name].contains(&checker.name)
}

/// Operations in the order of their invocations.
#[derive(Debug, Default)]
pub struct PackedHistory {
    /// Per record: flags, label, process, index, invocation, the completion and the intended time
    /// if there are any, output, and the input unless it is implied.
    bytes: Vec<u8>,
    /// By position: where its record begins.
    offsets: Vec<u32>,
    /// By page.
    bases: Vec<Base>,
    labels: Vec<Label>,
    /// In the order of [`OUTCOMES`].
    counts: [usize; 4],
}

/// The index and invocation of a page's first operation. Records store the differences.
#[derive(Debug, Clone, Copy)]
struct Base {
    index: u64,
    invoke: u64,
}

/// The fields that many operations share.
#[derive(Debug)]
pub(crate) struct Label {
    pub f: Function,
    node: Option<Name>,
    key: Option<Name>,
    pub error: Option<Name>,
}

/// One operation, with its values still encoded.
pub(crate) struct Record<'p> {
    pub label: &'p Label,
    pub process: u64,
    index: u64,
    pub invoke: Time,
    pub complete: Option<Time>,
    pub outcome: Outcome,
    intended: Option<Time>,
    /// The output, and then the input unless it is implied.
    pub values: Decoder<'p>,
    pub is_input_implied: bool,
}

/// The operations of one key of a [`PackedHistory`].
#[derive(Debug)]
pub struct PackedKey<'p> {
    pub(crate) history: &'p PackedHistory,
    pub(crate) positions: Vec<u32>,
}

impl PackedHistory {
    /// The number of operations.
    pub fn len(&self) -> usize {
        self.offsets.len()
    }

    pub fn is_empty(&self) -> bool {
        self.offsets.is_empty()
    }

    /// How many operations completed with this outcome, or with `None`, never completed.
    pub fn count(&self, outcome: Option<Outcome>) -> usize {
        self.counts[usize::from(outcome_bits(outcome))]
    }

    /// Unpacks the operation at a position.
    ///
    /// # Panics
    /// The position is not below [`len`](Self::len).
    pub fn operation(&self, position: usize) -> Operation {
        let record = self.record(position);
        let Label { node, key, .. } = record.label;
        Operation { node: node.clone(), key: key.clone(), ..record.without_place() }
    }

    /// The key of the operation at a position, without unpacking it.
    ///
    /// # Panics
    /// The position is not below [`len`](Self::len).
    pub fn key(&self, position: usize) -> Option<&Name> {
        self.labels[self.label_index(self.offsets[position])].key.as_ref()
    }

    #[inline]
    fn label_index(&self, offset: u32) -> usize {
        Decoder::new(&self.bytes[offset as usize + 1..]).natural() as usize
    }

    /// As [`keys::split_by_key`](crate::keys::split_by_key).
    pub fn split_by_key(&self) -> BTreeMap<Option<Name>, PackedKey<'_>> {
        let mut places: BTreeMap<Option<&Name>, usize> = BTreeMap::new();
        let mut place_of = Vec::with_capacity(self.labels.len());
        for label in &self.labels {
            let (next, is_checked) = (places.len(), label.f != Function::ReplicaRead);
            place_of.push(is_checked.then(|| *places.entry(label.key.as_ref()).or_insert(next)));
        }
        let mut lists = vec![Vec::new(); places.len()];
        for (position, offset) in (0..).zip(&self.offsets) {
            if let Some(place) = place_of[self.label_index(*offset)] {
                lists[place].push(position);
            }
        }
        let key = |(key, place): (Option<&Name>, usize)| {
            let positions = std::mem::take(&mut lists[place]);
            (key.cloned(), PackedKey { history: self, positions })
        };
        places.into_iter().map(key).collect()
    }

    #[inline]
    pub(crate) fn record(&self, position: usize) -> Record<'_> {
        let mut bytes = Decoder::new(&self.bytes[self.offsets[position] as usize..]);
        let (flags, base) = (bytes.byte(), self.bases[position / PAGE]);
        let outcome = OUTCOMES[usize::from(flags & 3)];
        let (label, process) = (&self.labels[bytes.natural() as usize], bytes.natural());
        let (index, invoke) = (bytes.near(base.index), bytes.near(base.invoke));
        Record {
            label,
            process,
            index,
            invoke: Time(invoke),
            complete: outcome.map(|_| Time(bytes.near(invoke))),
            outcome: outcome.unwrap_or(Outcome::Info),
            intended: (flags & HAS_INTENDED != 0).then(|| Time(bytes.near(invoke))),
            values: bytes,
            is_input_implied: flags & IMPLIED_INPUT != 0,
        }
    }
}

fn outcome_bits(outcome: Option<Outcome>) -> u8 {
    OUTCOMES.iter().position(|it| *it == outcome).unwrap_or_default() as u8
}

impl Record<'_> {
    /// The operation without node and key, whose reference counts threads would contend for.
    #[inline]
    pub fn without_place(mut self) -> Operation {
        let mut request = self.values;
        let output = self.values.value();
        Operation {
            index: self.index,
            process: self.process,
            node: None,
            f: self.label.f.clone(),
            key: None,
            input: if self.is_input_implied { request.request() } else { self.values.value() },
            output,
            invoke: self.invoke,
            complete: self.complete,
            outcome: self.outcome,
            intended: self.intended,
            error: self.label.error.clone(),
        }
    }
}

/// Operations by position, whether they are packed or not.
pub(crate) trait Operations {
    /// An operation that is packed stays in memory from then on.
    fn at(&self, position: u32) -> &Operation;

    /// A copy without input and output, for passes over all operations.
    fn without_values(&self, position: u32) -> Operation;
}

impl<O: Borrow<Operation>> Operations for &[O] {
    fn at(&self, position: u32) -> &Operation {
        self[position as usize].borrow()
    }

    fn without_values(&self, position: u32) -> Operation {
        let whole = self.at(position);
        let [node, key, error] = [&whole.node, &whole.key, &whole.error].map(Clone::clone);
        let (f, input, output) = (whole.f.clone(), Value::Nil, Value::Nil);
        Operation { node, f, key, input, output, error, ..*whole }
    }
}

/// Unpacks operations on demand.
pub(crate) struct Unpacked<'p> {
    history: &'p PackedHistory,
    /// The positions in the history; `None` for all.
    positions: Option<&'p [u32]>,
    pages: Vec<OnceCell<Box<Page>>>,
}

type Page = [OnceCell<Box<Operation>>; PAGE];

impl<'p> Unpacked<'p> {
    pub fn new(history: &'p PackedHistory, positions: Option<&'p [u32]>) -> Unpacked<'p> {
        let count = positions.map_or(history.len(), <[u32]>::len);
        Unpacked { history, positions, pages: vec![OnceCell::new(); count.div_ceil(PAGE)] }
    }

    fn unpack(&self, position: u32) -> Operation {
        let position = self.positions.map_or(position, |all| all[position as usize]);
        self.history.operation(position as usize)
    }
}

impl Operations for Unpacked<'_> {
    fn at(&self, position: u32) -> &Operation {
        let empty = || Box::new([const { OnceCell::new() }; PAGE]);
        let page = self.pages[position as usize / PAGE].get_or_init(empty);
        page[position as usize % PAGE].get_or_init(|| Box::new(self.unpack(position)))
    }

    fn without_values(&self, position: u32) -> Operation {
        Operation { input: Value::Nil, output: Value::Nil, ..self.unpack(position) }
    }
}
