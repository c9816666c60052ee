//! The store as a model of the general search.

use std::borrow::Cow;
use std::rc::Rc;

use rustc_hash::FxHashMap;

use super::call::{Call, RevisionError};
use super::lookahead::Lookahead;
use super::parse;
use super::store::{Entry, Store};
use crate::checker::Options;
use crate::history::{MISMATCH, Name, Operation, PRESUMED_MISMATCH, Time, Value};
use crate::model::{After, Model, Parsed, Parts};

#[derive(Debug, Clone, Default)]
pub(super) struct VersionedKv {
    first_revision: u64,
    observes_mismatches: bool,
    has_revisions: bool,
    parts: FxHashMap<Name, u32>,
    /// Reads of a given revision, by that revision.
    snapshot_reads: FxHashMap<u64, Vec<Rc<Call>>>,
    lookahead: Lookahead,
}

impl VersionedKv {
    fn add(&mut self, operation: &Operation) -> Result<Rc<Call>, String> {
        let call = parse::call(operation)?;
        if let Some(snapshot) = call.request.snapshot {
            if snapshot < self.first_revision {
                return Err(format!("it reads revision {snapshot}, before the initial one"));
            }
            // Some APIs take the revision as a lower bound, which is not modelled.
            let newest = call.entries().filter_map(|entry| entry.mod_revision).max();
            if newest > Some(snapshot) && newest <= call.revision() {
                return Err(format!(
                    "a read of revision {snapshot} returned a newer entry, which is a violation \
                     unless the revision is only a lower bound"
                ));
            }
        }
        self.has_revisions |= call.uses_revisions();
        for key in call.request.keys().flatten() {
            let next = self.parts.len() as u32;
            self.parts.entry(key.clone()).or_insert(next);
        }
        Ok(Rc::new(call))
    }

    /// Compares a new revision with the reads that ask for it.
    fn compare_snapshot_reads(&self, mut store: Store) -> Store {
        for read in self.snapshot_reads.get(&store.revision).into_iter().flatten() {
            if read.steps().any(|(step, result)| result.is_some_and(|it| !store.returns(step, it)))
            {
                store.contradicted.push(read.clone());
            }
        }
        store
    }
}

impl Model for VersionedKv {
    const OBJECT: &'static str = "a versioned key-value store";
    const FUNCTIONS: &'static [&'static str] =
        &["kv-get", "kv-put", "kv-create", "kv-delete", "kv-range", "kv-txn", "kv-compact"];
    const DEFERS_UNANSWERED: bool = true;
    type State = Store;
    type Action = Rc<Call>;

    fn new(options: &Options<'_>) -> Result<Self, String> {
        let first_revision = match &options.initial {
            Value::Nil => 1,
            Value::Int(revision @ 1..) => revision.unsigned_abs(),
            other => {
                return Err(format!(
                    "the initial value is the revision of the empty store; expected a positive \
                     integer, found {other:#}"
                ));
            }
        };
        let observes_mismatches = options.observe_failed_cas;
        Ok(Self { first_revision, observes_mismatches, ..Self::default() })
    }

    fn action(&mut self, operation: &Operation) -> Result<Option<Rc<Call>>, String> {
        self.add(operation).map(Some).map_err(|why| format!("operation {}: {why}", operation.index))
    }

    fn refusal(&mut self, operation: &Operation) -> Option<Rc<Call>> {
        let is_mismatch = match operation.error.as_deref() {
            None | Some(PRESUMED_MISMATCH) => self.observes_mismatches,
            Some(error) => error == MISMATCH,
        };
        let call = is_mismatch.then(|| self.add(operation))?.ok()?;
        (!call.request.conditions.is_empty() && call.request.otherwise.is_empty()).then_some(call)
    }

    fn settle(&mut self, calls: &[Parsed<Rc<Call>>]) {
        self.lookahead = Lookahead::new(calls);
        self.snapshot_reads.clear();
        for call in calls.iter().map(|it| &it.action) {
            if let Some(revision) = call.request.snapshot {
                self.snapshot_reads.entry(revision).or_default().push(call.clone());
            }
        }
    }

    fn initial(&self) -> Store {
        let revision = if self.has_revisions { self.first_revision } else { 0 };
        self.compare_snapshot_reads(Store::empty(revision))
    }

    fn apply(&self, store: &Store, call: &Rc<Call>) -> After<Store> {
        match store.execute(call) {
            None => After::Refused,
            Some(Cow::Borrowed(_)) => After::Same,
            Some(Cow::Owned(next)) if next.revision == store.revision => After::Next(next),
            Some(Cow::Owned(next)) => After::Next(self.compare_snapshot_reads(next)),
        }
    }

    fn is_pure(&self, call: &Rc<Call>) -> bool {
        call.error().is_some() || call.request.compact.is_none() && call.writes() == Some(false)
    }

    fn observes(&self, call: &Rc<Call>) -> bool {
        call.observes()
    }

    fn parts<'a>(&self, call: &'a Rc<Call>) -> Parts<'a> {
        if self.has_revisions {
            return Parts::All;
        }
        let mut keys = call.request.keys();
        match keys.next().flatten() {
            Some(key) if keys.all(|other| other == Some(key)) => Parts::One(self.parts[key]),
            _ => Parts::All,
        }
    }

    fn enables(&self, _: &Store, unanswered: &Rc<Call>, pending: &Rc<Call>) -> bool {
        unanswered.request.compact.is_none() || pending.error() == Some(RevisionError::Compacted)
    }

    fn may_await_unanswered(&self, store: &Store, due: &Rc<Call>) -> bool {
        let own = u64::from(due.writes() == Some(true));
        due.revision().is_none_or(|revision| store.revision + own < revision)
    }

    // Acknowledged calls are never ruled out, so that the search stops at the wrong response.
    fn is_hopeless(&self, store: &Store, by: &Rc<Call>, _: Time) -> bool {
        by.response.is_none() && by.request.compact.is_none() && self.lookahead.rules_out(store, by)
    }

    fn heap_bytes(store: &Store) -> usize {
        (store.entries.len() + store.contradicted.len()) * size_of::<usize>() + size_of::<Entry>()
    }

    fn describe(&self, store: &Store) -> String {
        store.to_string()
    }
}
