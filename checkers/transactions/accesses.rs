//! The input of the decision procedures: what each committed transaction read and wrote, as numbers.

use std::ops::Range;

use super::Workload;
use super::cycle::{Link, OVERWRITES, READS};
use super::graph::session_predecessors;
use super::parse::{INITIAL, NONE, Parsed};
use super::versions::{Next, Versions};
use crate::history::Time;

/// A version is a transaction's last write to a key. Version `k` is the initial one of key `k`.
/// Transactions that did not commit have no accesses.
#[derive(Debug)]
pub(super) struct Accesses {
    pub keys: usize,
    /// By version.
    pub key: Vec<u32>,
    /// By version; [`INITIAL`] for an initial one.
    pub writer: Vec<u32>,
    write_starts: Vec<u32>,
    /// The versions of other transactions that were read, by reader and in program order.
    pub reads: Vec<u32>,
    read_starts: Vec<u32>,
    /// By transaction: its predecessor in the session, which has a lower number, or [`NONE`].
    pub previous: Vec<u32>,
    /// Dependencies that `reads` does not show, such as the order of appends.
    pub known: Vec<Link>,
    /// By transaction: invocation and completion. Empty if the history has no times.
    pub times: Vec<(Time, Time)>,
    /// The committed transactions in their likely commit order. This affects only speed.
    pub likely_order: Vec<u32>,
}

impl Accesses {
    /// No transactions yet. Add the writes of all transactions, and then their reads.
    pub fn empty(keys: usize) -> Accesses {
        Accesses {
            keys,
            key: (0..keys as u32).collect(),
            writer: vec![INITIAL; keys],
            write_starts: vec![keys as u32],
            reads: Vec::new(),
            read_starts: vec![0],
            previous: Vec::new(),
            known: Vec::new(),
            times: Vec::new(),
            likely_order: Vec::new(),
        }
    }

    /// Requires that no aborted write was read. Leaves out keys whose values are not unique.
    pub fn new(parsed: &Parsed, versions: &Versions) -> Accesses {
        let mut accesses = Accesses::empty(parsed.keys.len());
        let transactions = 0..parsed.transactions.len() as u32;
        let is_committed = |transaction: &u32| versions.is_committed[*transaction as usize];
        let (mut keys, mut rest) = (Vec::new(), &parsed.writes[..]);
        for transaction in transactions.clone() {
            let count = rest.iter().take_while(|write| write.transaction == transaction).count();
            let writes = rest.split_off(..count).unwrap_or_default();
            keys.clear();
            if is_committed(&transaction) {
                let all = writes.iter().map(|write| write.key);
                keys.extend(all.filter(|key| !parsed.is_ambiguous[*key as usize]));
            }
            accesses.push_writes(&mut keys);
        }
        let mut written_by = vec![NONE; parsed.keys.len()];
        for reader in transactions.clone() {
            accesses.push_reads(parsed, versions, reader, &mut written_by);
        }
        if parsed.workload == Workload::ListAppend {
            accesses.add_append_order(parsed, versions);
        }
        accesses.previous = session_predecessors(parsed, versions);
        accesses.likely_order = transactions.filter(is_committed).collect();
        if parsed.has_times() {
            accesses.times = parsed.transactions.iter().map(|t| (t.invoke, t.complete)).collect();
            accesses.likely_order.sort_by_key(|number| accesses.times[*number as usize].1);
        }
        accesses
    }

    /// Adds the next transaction, which wrote these keys.
    pub fn push_writes(&mut self, keys: &mut Vec<u32>) {
        keys.sort_unstable();
        keys.dedup();
        self.key.extend_from_slice(keys);
        self.writer.resize(self.key.len(), self.write_starts.len() as u32 - 1);
        self.write_starts.push(self.key.len() as u32);
    }

    /// Assigns the new entries of `reads` to the next transaction.
    pub fn end_reads(&mut self) {
        self.read_starts.push(self.reads.len() as u32);
    }

    fn push_reads(
        &mut self,
        parsed: &Parsed,
        versions: &Versions,
        reader: u32,
        written_by: &mut [u32],
    ) {
        for step in parsed.steps_of(reader) {
            if step.is_write {
                written_by[step.key as usize] = reader;
                continue;
            }
            // A list shows other transactions' appends below the reader's own.
            let is_external =
                parsed.workload == Workload::ListAppend || written_by[step.key as usize] != reader;
            match versions.seen(parsed, reader, step.value) {
                NONE => {}
                INITIAL => self.reads.extend(is_external.then_some(step.key)),
                write if is_external => {
                    let version = self.written(parsed.writer(write), step.key);
                    self.reads.extend(version);
                }
                write => {
                    self.known.push(Link { from: parsed.writer(write), to: reader, kind: READS });
                }
            }
        }
        self.end_reads();
    }

    fn add_append_order(&mut self, parsed: &Parsed, versions: &Versions) {
        for (write, next) in parsed.writes.iter().zip(&versions.next) {
            let followers = match next {
                Next::Nothing => &[],
                Next::Write(next) => std::slice::from_ref(next),
                Next::Several { first, last } => {
                    &versions.members[*first as usize..=*last as usize]
                }
            };
            let from = write.transaction;
            let others = followers.iter().map(|next| parsed.writer(*next)).filter(|to| *to != from);
            self.known.extend(others.map(|to| Link { from, to, kind: OVERWRITES }));
        }
    }

    pub fn transactions(&self) -> u32 {
        self.write_starts.len() as u32 - 1
    }

    pub fn reads_of(&self, transaction: u32) -> &[u32] {
        let at = transaction as usize;
        &self.reads[self.read_starts[at] as usize..self.read_starts[at + 1] as usize]
    }

    /// The versions that a transaction wrote, sorted by key.
    pub fn writes_of(&self, transaction: u32) -> Range<u32> {
        self.write_starts[transaction as usize]..self.write_starts[transaction as usize + 1]
    }

    /// The version of a key that a transaction wrote.
    pub fn written(&self, transaction: u32, key: u32) -> Option<u32> {
        let Range { start, end } = self.writes_of(transaction);
        let offset = self.key[start as usize..end as usize].binary_search(&key).ok()?;
        Some(start + offset as u32)
    }

    pub fn key_of(&self, version: u32) -> u32 {
        self.key[version as usize]
    }

    pub fn writer_of(&self, version: u32) -> u32 {
        self.writer[version as usize]
    }
}
