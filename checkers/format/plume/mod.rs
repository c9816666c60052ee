//! The text format of Plume, PolySI and AWDIT: one `r(key,value,session,transaction)` or
//! `w(key,value,session,transaction)` per line, all integers.
//!
//! - The value 0 is the initial value, and becomes nil. If the first transaction of a session only
//!   writes 0, to keys that no earlier line gave a value, it sets up that state and is left out.
//! - The transaction -1 marks an aborted operation.
//! - A session's transactions are in the order of their first lines.
//! - There are no times. Every operation begins and ends at time zero, which keeps session order
//!   and implies no real-time order. Its `index` is its first line, and its `process` the session.

mod parse;

use std::ops::Range;

use rustc_hash::FxHashMap;

use super::{Format, FormatError, PackedReading, Problem, Reading, Recorded, text};
use crate::clock::Clock;
use crate::history::{Function, History, Operation, Outcome, Time, Value};
use crate::packed::{Encoder, Packer};
pub use parse::{Lines, TableBuilder};

/// The note of every history in this format.
pub const NOTE: &str = "Plume text format: 0 is the initial value (nil), and there are no times";

/// Bytes that [`Table::parse`] parses at a time.
const BLOCK: usize = 256 << 10;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Step {
    /// An index into [`Table::keys`].
    pub key: u32,
    pub value: i64,
    pub is_write: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Transaction {
    id: i64,
    /// An index into [`Table::sessions`].
    pub session: u32,
    line: u32,
    steps: Range<u32>,
    pub is_committed: bool,
}

/// A parsed file, in a fraction of the memory of its [`History`].
#[derive(Debug, Default)]
pub struct Table {
    pub(crate) transactions: Vec<Transaction>,
    steps: Vec<Step>,
    pub(crate) keys: Vec<i64>,
    pub(crate) sessions: Vec<i64>,
    pub(crate) problems: Vec<Problem>,
}

/// Whether the first line that is neither blank nor a comment begins with `r(` or `w(`.
pub fn is_plume(text: &[u8]) -> bool {
    let mut lines = text::without_mark(text).split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii);
    let first = lines.find(|line| !line.is_empty() && !text::is_comment(line));
    matches!(first, Some([b'r' | b'w', b'(', ..]))
}

impl Table {
    /// Parses UTF-8 text. A malformed line becomes a [`Problem`] of the history.
    pub fn parse(text: &[u8]) -> Table {
        let (text, mut builder) = (text::without_mark(text), TableBuilder::default());
        for block in super::jsonl::split_at_lines(text, text.len() / BLOCK) {
            builder.push(Lines::parse(block));
        }
        builder.finish()
    }

    /// Joins the parts of each transaction whose lines are not adjacent.
    fn join_fragments(&mut self) {
        let mut last_ids = vec![i64::MIN; self.sessions.len()];
        let mut committed = self.transactions.iter().filter(|it| it.is_committed);
        if committed.all(|it| std::mem::replace(&mut last_ids[it.session as usize], it.id) < it.id)
        {
            return;
        }
        let mut first_lines = FxHashMap::default();
        for part in self.transactions.iter_mut().filter(|it| it.is_committed) {
            part.line = *first_lines.entry((part.session, part.id)).or_insert(part.line);
        }
        self.transactions.sort_by_key(|part| part.line);
        let (mut steps, mut joined) = (Vec::with_capacity(self.steps.len()), Vec::new());
        for parts in self.transactions.chunk_by(|one, other| one.line == other.line) {
            let start = steps.len() as u32;
            parts.iter().for_each(|part| steps.extend_from_slice(self.steps_of(part)));
            joined.push(Transaction { steps: start..steps.len() as u32, ..parts[0] });
        }
        (self.steps, self.transactions) = (steps, joined);
    }

    fn drop_setup(&mut self) {
        let mut has_begun = vec![false; self.sessions.len()];
        let mut has_value = vec![false; self.keys.len()];
        self.transactions.retain(|it| {
            let steps = &self.steps[it.steps.start as usize..it.steps.end as usize];
            for step in steps.iter().filter(|step| step.is_write && step.value != 0) {
                has_value[step.key as usize] |= it.is_committed;
            }
            !it.is_committed
                || std::mem::replace(&mut has_begun[it.session as usize], true)
                || steps.iter().any(|step| !step.is_write || has_value[step.key as usize])
        });
    }

    /// If the file lists one session after the other, merges them at equal speed. The checker is
    /// fastest if transactions are near their commit order.
    fn interleave(&mut self) {
        let mut lengths = vec![0_u64; self.sessions.len()];
        let committed = || self.transactions.iter().filter(|it| it.is_committed);
        committed().for_each(|it| lengths[it.session as usize] += 1);
        let pairs = committed().zip(committed().skip(1));
        let changes = pairs.filter(|(one, other)| one.session != other.session).count();
        if changes >= self.sessions.len() {
            return;
        }
        let mut ranks = vec![0_u64; self.sessions.len()];
        let mut progress = |transaction: &Transaction| {
            let session = transaction.session as usize;
            ranks[session] += u64::from(transaction.is_committed);
            (ranks[session] << 32) / (lengths[session] + 1)
        };
        let mut keyed: Vec<_> = self.transactions.drain(..).map(|it| (progress(&it), it)).collect();
        keyed.sort_by_key(|(progress, _)| *progress);
        self.transactions.extend(keyed.into_iter().map(|(_, transaction)| transaction));
    }

    pub(crate) fn steps_of(&self, transaction: &Transaction) -> &[Step] {
        &self.steps[transaction.steps.start as usize..transaction.steps.end as usize]
    }

    /// How many transactions committed, and how many aborted.
    pub fn outcomes(&self) -> (usize, usize) {
        let committed = self.transactions.iter().filter(|it| it.is_committed).count();
        (committed, self.transactions.len() - committed)
    }

    /// The history. A committed transaction has its steps only in `output`.
    ///
    /// # Errors
    /// The file has no transaction.
    pub fn into_recorded(mut self) -> Result<Recorded, FormatError> {
        let problems = std::mem::take(&mut self.problems);
        if self.transactions.is_empty() {
            let first = problems.into_iter().next();
            return Err(first.map_or(FormatError::Empty, |first| FormatError::NoEvent { first }));
        }
        let (f, names) = (Function::from_name("txn"), ["r", "w"].map(Value::from));
        let step = |step: &Step| {
            let value = if step.value == 0 { Value::Nil } else { step.value.into() };
            let name = names[usize::from(step.is_write)].clone();
            exact([name, self.keys[step.key as usize].into(), value].into_iter())
        };
        let operation = |transaction: &Transaction| {
            let steps = exact(self.steps_of(transaction).iter().map(step));
            let operation = self.without_steps(transaction, &f);
            match transaction.is_committed {
                true => Operation { output: steps, ..operation },
                false => Operation { input: steps, ..operation },
            }
        };
        let operations = self.transactions.iter().map(operation).collect();
        let history = History { operations, ..History::default() };
        let reading =
            Reading { history, problems, format: Format::JepsenLog, clock: Clock::Events };
        Ok(Recorded { reading, notes: vec![NOTE.to_owned()], second_run: None })
    }

    /// The history of [`into_recorded`](Self::into_recorded), packed. `None` if the file has no
    /// transaction, or if the packed history would take 4 GiB.
    pub fn pack(&self) -> Option<PackedReading> {
        let (f, mut steps) = (Function::from_name("txn"), Encoder::default());
        let mut packer = Packer::new(&["txn"]);
        for transaction in &self.transactions {
            steps.bytes.clear();
            steps.open();
            for step in self.steps_of(transaction) {
                steps.step(if step.is_write { b"w" } else { b"r" })?;
                steps.integer(self.keys[step.key as usize]);
                if step.value == 0 { steps.nil() } else { steps.integer(step.value) }
            }
            steps.close();
            let mut values: [&[u8]; 2] = [&[], &[]];
            values[usize::from(transaction.is_committed)] = &steps.bytes;
            packer.push(&self.without_steps(transaction, &f), values);
        }
        let history = packer.finish().filter(|history| !history.is_empty())?;
        let (problems, notes) = (self.problems.clone(), vec![NOTE.to_owned()]);
        Some(PackedReading {
            history,
            problems,
            clock: Clock::Events,
            notes,
            interpretation: Default::default(),
            mismatches: 0,
        })
    }

    fn without_steps(&self, transaction: &Transaction, f: &Function) -> Operation {
        Operation {
            index: transaction.line.into(),
            process: self.sessions[transaction.session as usize].cast_unsigned(),
            node: None,
            f: f.clone(),
            key: None,
            input: Value::Nil,
            output: Value::Nil,
            invoke: Time(0),
            complete: Some(Time(0)),
            outcome: if transaction.is_committed { Outcome::Ok } else { Outcome::Fail },
            intended: None,
            error: None,
        }
    }
}

/// A list without spare capacity.
fn exact(items: impl ExactSizeIterator<Item = Value>) -> Value {
    let mut list = crate::history::List::with_capacity(items.len());
    list.extend(items);
    Value::List(list)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::read;

    fn shown(text: &str) -> Vec<String> {
        let reading = read(text.as_bytes()).unwrap();
        assert_eq!(reading.problems, []);
        let show = |o: &Operation| format!("{} {} {:?} {o}", o.index, o.process, o.outcome);
        reading.history.operations.iter().map(show).collect()
    }

    #[test]
    fn lines_are_grouped_by_session_and_transaction() {
        let text = "# a run\r\nw(7,1,4,0)\r\n r(7, 0, 5, 0)\n\nw(8,-2,4,0)\nw(7,9,4,-1)\nr(7,9,4,-1)\n\
                    r(8,-2,4,1)";
        assert_eq!(
            shown(text),
            [
                "2 4 Ok T(w 7 1, w 8 -2)",
                "3 5 Ok T(r 7 -> nil)",
                "6 4 Fail T(w 7 9)",
                "8 4 Ok T(r 8 -> -2)"
            ]
        );
    }

    #[test]
    fn consecutive_sessions_are_interleaved_without_the_setup() {
        let text = "w(1,0,9,9)\nw(1,1,0,0)\nw(1,2,0,1)\nw(1,3,1,2)\nw(1,4,1,3)\n";
        let lines: Vec<String> = shown(text).iter().map(|line| line[..1].to_owned()).collect();
        assert_eq!(lines, ["2", "4", "3", "5"]);
    }

    #[test]
    fn a_write_of_zero_after_another_value_is_no_setup() {
        assert_eq!(shown("w(1,1,0,0)\nw(1,0,1,1)\n").len(), 2);
    }

    #[test]
    fn a_malformed_line_is_a_gap() {
        for line in
            ["w(1,2,3)", "w(1,2,3,4) x", "w(a,2,3,4)", "w(1,99999999999999999999,3,4)", "w(1"]
        {
            let reading = read(format!("w(1,1,0,0)\n{line}").as_bytes()).unwrap();
            assert!(reading.has_gaps() && reading.problems[0].line == 2, "{line}");
        }
        assert!(matches!(read(b"w(1)"), Err(FormatError::NoEvent { .. })));
    }
}
