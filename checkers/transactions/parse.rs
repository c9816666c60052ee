//! From operations to flat arrays of micro-operations, with small numbers for keys and writes.

use std::ops::Range;

use rustc_hash::FxHashMap;

use super::Workload;
use super::tokens::{Token, Tokens, WriteIndex};
use crate::history::{Function, Operation, Outcome, Time, Value};
use crate::packed::{PackedHistory, Record, STEP_NAMES};

/// No such thing; also a read whose value is unknown or useless.
pub(super) const NONE: u32 = u32::MAX;

/// The version before the first write of a key.
pub(super) const INITIAL: u32 = u32::MAX - 1;

/// More than this of anything would not fit beside the marks above and those of the graph.
const MOST: usize = 1 << 28;

#[derive(Debug, Clone)]
pub(super) struct Transaction {
    /// Position in the history's operations.
    pub operation: u32,
    /// Position of its first micro-operation.
    first: u32,
    pub invoke: Time,
    /// [`Time::MAX`] unless acknowledged.
    pub complete: Time,
    pub process: u64,
    pub outcome: Outcome,
}

/// A micro-operation.
#[derive(Debug, Clone, Copy)]
pub(super) struct Step {
    pub key: u32,
    /// The number of a write. Of a read, at first the token of a register's value or the number of a
    /// [list](Parsed::list), and once it is resolved the version: a write, [`INITIAL`] or [`NONE`].
    pub value: u32,
    pub is_write: bool,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Write {
    pub transaction: u32,
    pub key: u32,
    pub value: Token,
    /// Whether its transaction wrote nothing later to the key.
    pub is_final: bool,
}

/// All transactions in the order of their invocations.
#[derive(Debug)]
pub(super) struct Parsed {
    pub workload: Workload,
    pub transactions: Vec<Transaction>,
    pub steps: Vec<Step>,
    pub tokens: Tokens,
    pub keys: Vec<Value>,
    key_numbers: FxHashMap<Token, u32>,
    pub writes: Vec<Write>,
    pub index: WriteIndex,
    /// The number of acknowledged reads.
    pub reads: usize,
    /// The elements of the lists that acknowledged reads returned, and where each list begins.
    elements: Vec<Token>,
    list_starts: Vec<usize>,
    /// By key: whether some value was written to it twice, so that it says nothing.
    pub is_ambiguous: Vec<bool>,
}

impl Parsed {
    /// Takes the transactions of a history apart; an error says which operation is none.
    pub fn new(operations: &[Operation], workload: Workload) -> Result<Self, String> {
        let mut parser = Parser::new(workload, operations.len());
        let mut order: Vec<u32> = (0..operations.len() as u32).collect();
        if !operations.is_sorted_by_key(|operation| operation.invoke) {
            order.sort_by_key(|position| operations[*position as usize].invoke);
        }
        for position in order {
            parser.operation(position, &operations[position as usize])?;
            parser.check_size()?;
        }
        Ok(parser.finish())
    }

    /// As [`Parsed::new`].
    pub fn of_packed(history: &PackedHistory, workload: Workload) -> Result<Self, String> {
        let mut parser = Parser::new(workload, history.len());
        for position in 0..history.len() {
            if parser.record(position as u32, history.record(position)).is_none() {
                parser.operation(position as u32, &history.operation(position))?;
            }
            parser.check_size()?;
        }
        Ok(parser.finish())
    }

    /// The list of an unresolved read.
    pub fn list(&self, number: u32) -> &[Token] {
        &self.elements[self.list_starts[number as usize]..self.list_starts[number as usize + 1]]
    }

    /// Frees the lists, once every read is resolved.
    pub fn drop_lists(&mut self) {
        (self.elements, self.list_starts) = (Vec::new(), Vec::new());
    }

    pub fn key_number(&self, key: &Value) -> Option<u32> {
        self.key_numbers.get(&self.tokens.find(key)?).copied()
    }

    /// The last write of the value to the key.
    pub fn write_of(&self, key: u32, value: &Value) -> Option<u32> {
        self.index.find(key, self.tokens.find(value)?)
    }

    /// The value of a write.
    pub fn written(&self, write: u32) -> Value {
        self.tokens.value(self.writes[write as usize].value)
    }

    /// False if several transactions all have the time zero, as in Plume's format.
    pub fn has_times(&self) -> bool {
        let is_timed =
            |t: &Transaction| t.invoke.0 > 0 || (t.complete.0 > 0 && t.complete != Time::MAX);
        self.transactions.len() < 2 || self.transactions.iter().any(is_timed)
    }

    pub fn steps_of(&self, transaction: u32) -> &[Step] {
        &self.steps[self.range(transaction)]
    }

    /// Where its micro-operations are.
    pub fn range(&self, transaction: u32) -> Range<usize> {
        let first = |number: usize| self.transactions.get(number).map(|next| next.first as usize);
        let number = transaction as usize;
        first(number).unwrap_or_default()..first(number + 1).unwrap_or(self.steps.len())
    }

    /// The transactions that were acknowledged.
    pub fn acknowledged(&self) -> impl Iterator<Item = u32> {
        let outcomes = self.transactions.iter().map(|transaction| transaction.outcome);
        (0..).zip(outcomes).filter(|(_, outcome)| *outcome == Outcome::Ok).map(|(number, _)| number)
    }

    pub fn outcome(&self, transaction: u32) -> Outcome {
        self.transactions[transaction as usize].outcome
    }

    pub fn writer(&self, write: u32) -> u32 {
        self.writes[write as usize].transaction
    }
}

/// What a read of a list returned; nil is the empty list.
pub(super) fn elements(value: &Value) -> &[Value] {
    match value {
        Value::List(elements) => elements,
        _ => &[],
    }
}

struct Parser {
    parsed: Parsed,
    /// By key, the last write to it.
    last_write: Vec<u32>,
    /// The micro-operations of the next transaction: whether it is a write, its key, and the token of
    /// its value or the end of its list in [`Parsed::elements`].
    pending: Vec<(bool, Token, usize)>,
}

impl Parser {
    fn new(workload: Workload, operations: usize) -> Parser {
        let parsed = Parsed {
            workload,
            transactions: Vec::with_capacity(operations),
            steps: Vec::with_capacity(2 * operations),
            tokens: Tokens::default(),
            keys: Vec::new(),
            key_numbers: FxHashMap::default(),
            writes: Vec::with_capacity(operations),
            index: WriteIndex::default(),
            reads: 0,
            elements: Vec::new(),
            list_starts: vec![0],
            is_ambiguous: Vec::new(),
        };
        Parser { parsed, last_write: Vec::new(), pending: Vec::new() }
    }

    fn check_size(&self) -> Result<(), String> {
        match self.parsed.steps.len().max(self.parsed.tokens.len()) > MOST {
            true => Err("the history has too many micro-operations".to_owned()),
            false => Ok(()),
        }
    }

    fn finish(self) -> Parsed {
        let mut parsed = self.parsed;
        parsed.index = WriteIndex::new(parsed.keys.len(), &parsed.writes);
        let keys = 0..parsed.keys.len() as u32;
        parsed.is_ambiguous = keys.map(|key| parsed.index.has_duplicates(key)).collect();
        parsed
    }

    /// Whether the micro-operation of this name is a write; `None` if the workload has none.
    #[inline]
    fn is_write(&self, name: &str) -> Option<bool> {
        match (name, self.parsed.workload) {
            ("r" | "read", _) => Some(false),
            ("append", Workload::ListAppend) | ("w" | "write", Workload::RwRegister) => Some(true),
            _ => None,
        }
    }

    fn operation(&mut self, position: u32, operation: &Operation) -> Result<(), String> {
        if operation.f == Function::ReplicaRead {
            return Ok(());
        }
        self.steps(operation).map_err(|what| format!("operation {}: {what}", operation.index))?;
        let Operation { invoke, complete, process, outcome, .. } = *operation;
        self.push(position, (invoke, complete), process, outcome);
        Ok(())
    }

    fn steps(&mut self, operation: &Operation) -> Result<(), String> {
        if operation.f.as_str() != "txn" {
            return Err(format!("expected `txn`, found `{}`", operation.f));
        }
        let is_ok = operation.outcome == Outcome::Ok;
        let value = if is_ok { &operation.output } else { &operation.input };
        let Value::List(micro_operations) = value else {
            return Err(format!("expected a list of micro-operations, found `{value:#}`"));
        };
        match &operation.input {
            Value::List(asked) if asked.len() != micro_operations.len() => {
                return Err(format!(
                    "the invocation has {} micro-operations, but the completion has {}",
                    asked.len(),
                    micro_operations.len()
                ));
            }
            _ => {}
        }
        self.pending.clear();
        for micro_operation in micro_operations {
            self.step(micro_operation, is_ok).ok_or_else(|| {
                format!("expected {}, found `{micro_operation:#}`", self.parsed.workload.form())
            })?;
        }
        Ok(())
    }

    fn step(&mut self, form: &Value, is_ok: bool) -> Option<()> {
        let Value::List(parts) = form else { return None };
        let [Value::Text(f), key, value] = parts.as_ref() else { return None };
        let is_write = self.is_write(f)?;
        let Parsed { workload, tokens, elements, .. } = &mut self.parsed;
        let value = match (*workload, value) {
            _ if !is_write && !is_ok => 0,
            (Workload::RwRegister, _) => tokens.of(value) as usize,
            _ if is_write => tokens.of(value) as usize,
            (Workload::ListAppend, Value::Nil | Value::List(_)) => {
                elements.extend(self::elements(value).iter().map(|element| tokens.of(element)));
                elements.len()
            }
            _ => return None,
        };
        self.pending.push((is_write, tokens.of(key), value));
        Some(())
    }

    /// As [`Self::operation`], without unpacking. `None` for whatever is no transaction of the
    /// workload.
    #[inline]
    fn record(&mut self, position: u32, record: Record<'_>) -> Option<()> {
        let Record { mut values, outcome, is_input_implied, .. } = record;
        let is_ok = outcome == Outcome::Ok;
        if !is_ok && !is_input_implied {
            values.skip();
        }
        (record.label.f.as_str() == "txn" && values.open()).then_some(())?;
        self.pending.clear();
        while let Some(name) = values.step() {
            let is_write = self.is_write(STEP_NAMES[usize::from(name)])?;
            let Parsed { workload, tokens, elements, .. } = &mut self.parsed;
            let key = tokens.of(&values.value());
            let value = if is_write || (is_ok && *workload == Workload::RwRegister) {
                tokens.of(&values.value()) as usize
            } else if !is_ok {
                values.skip();
                0
            } else if values.open() {
                while !values.close() {
                    elements.push(tokens.of(&values.value()));
                }
                elements.len()
            } else {
                (values.value() == Value::Nil).then_some(elements.len())?
            };
            self.pending.push((is_write, key, value));
        }
        values.close();
        if is_ok && !is_input_implied && values.open() {
            let asked =
                std::iter::from_fn(|| values.step().map(|_| (values.skip(), values.skip())));
            (asked.count() == self.pending.len()).then_some(())?;
        }
        self.push(position, (record.invoke, record.complete), record.process, outcome);
        Some(())
    }

    /// Adds the transaction with the pending micro-operations.
    #[inline]
    fn push(
        &mut self,
        operation: u32,
        (invoke, complete): (Time, Option<Time>),
        process: u64,
        outcome: Outcome,
    ) {
        let Parser { parsed, last_write, pending } = self;
        let Parsed { transactions, steps, tokens, keys, key_numbers, writes, .. } = parsed;
        let (transaction, first) = (transactions.len() as u32, steps.len() as u32);
        let complete = complete.filter(|_| outcome == Outcome::Ok).unwrap_or(Time::MAX);
        transactions.push(Transaction { operation, first, invoke, complete, process, outcome });
        for &(is_write, key, value) in &*pending {
            let key = *key_numbers.entry(key).or_insert_with(|| {
                keys.push(tokens.value(key));
                last_write.push(NONE);
                keys.len() as u32 - 1
            });
            let value = if is_write {
                let number = writes.len() as u32;
                let last = std::mem::replace(&mut last_write[key as usize], number);
                if let Some(last) = writes.get_mut(last as usize)
                    && last.transaction == transaction
                {
                    last.is_final = false;
                }
                writes.push(Write { transaction, key, value: value as Token, is_final: true });
                number
            } else if outcome != Outcome::Ok {
                NONE
            } else if parsed.workload == Workload::ListAppend {
                parsed.list_starts.push(value);
                parsed.list_starts.len() as u32 - 2
            } else {
                value as Token
            };
            parsed.reads += usize::from(!is_write && outcome == Outcome::Ok);
            steps.push(Step { key, value, is_write });
        }
    }
}
