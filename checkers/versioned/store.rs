//! The state of the store, and the effect of a call on it.

use std::borrow::Cow;
use std::hash::{BuildHasher, Hash, Hasher};
use std::rc::Rc;

use rustc_hash::FxBuildHasher;

use super::call::{Call, Condition, ReadEntry, Request, Response, RevisionError, Step, StepResult};
use crate::history::{Name, Value};

#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct Entry {
    pub key: Name,
    pub value: Value,
    pub version: u64,
    pub mod_revision: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Store {
    /// The XOR of the entries' hashes, so that hashing a state does not visit every key.
    digest: u64,
    /// Stays 0 if the history has no revisions, so that writes to different keys commute.
    pub revision: u64,
    pub compacted: Option<u64>,
    /// Sorted by key.
    pub entries: Vec<Rc<Entry>>,
    /// The snapshot reads that differ from the store at their revision. This replaces the
    /// snapshots themselves.
    pub contradicted: Vec<Rc<Call>>,
}

impl Hash for Store {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.digest, self.revision, self.compacted).hash(hasher);
    }
}

impl Store {
    pub fn empty(revision: u64) -> Store {
        Store { revision, ..Store::default() }
    }

    pub fn get(&self, key: &str) -> Option<&Entry> {
        self.position(key).ok().map(|position| &*self.entries[position])
    }

    /// The store after the call, borrowed if it is unchanged. `None` if the response is wrong.
    pub fn execute(&self, call: &Rc<Call>) -> Option<Cow<'_, Store>> {
        let (request, unknown) = (&call.request, Response::default());
        let response = call.response.as_ref().unwrap_or(&unknown);
        let mut store = Cow::Borrowed(self);
        let error = self.error(request);
        if error.or(response.error).is_some() {
            return (error == response.error).then_some(store);
        }
        let succeeded = request.conditions.iter().all(|(key, it)| self.holds(key, *it));
        let steps = request.branch(succeeded);
        let next = if self.revision == 0 { 0 } else { self.revision + 1 };
        if !agrees(response.succeeded, succeeded)
            || request.before_revision.is_some_and(|limit| self.revision >= limit)
            || !agrees(response.results.as_ref().map(Vec::len), steps.len())
            || !(agrees(response.revision, self.revision) || agrees(response.revision, next))
        {
            return None;
        }
        if request.snapshot.is_some() {
            let is_right = !self.contradicted.contains(call);
            return (is_right && agrees(response.revision, self.revision)).then_some(store);
        }
        for (position, step) in steps.iter().enumerate() {
            if call.results().get(position).is_some_and(|result| !store.returns(step, result)) {
                return None;
            }
            match step {
                Step::Put(key, value) => store.to_mut().write(key, Some(value), next),
                Step::Delete(key) if store.get(key).is_some() => {
                    store.to_mut().write(key, None, next);
                }
                _ => {}
            }
        }
        if request.compact.is_some() {
            store.to_mut().compacted = request.compact;
        }
        let has_version = |(key, it): &(Name, u64)| store.holds(key, Condition::Version(*it));
        let is_right = response.version.as_ref().is_none_or(has_version);
        (is_right && agrees(response.revision, store.revision)).then_some(store)
    }

    /// Whether the step has this result here.
    pub fn returns(&self, step: &Step, result: &StepResult) -> bool {
        let from = |key: &Name| self.position(key).unwrap_or_else(|position| position);
        let (span, limit) = match step {
            Step::Get(key) => (self.position(key).map_or(0..0, |it| it..it + 1), None),
            Step::Range { start, end, limit } => {
                (from(start)..end.as_ref().map_or(self.entries.len(), from), *limit)
            }
            Step::Put(..) | Step::Delete(_) => (0..0, None),
        };
        let found = self.entries.get(span).unwrap_or_default();
        let count = found.len() as u64;
        let are_found = |entries: &Vec<ReadEntry>| {
            entries.len() as u64 == count.min(limit.unwrap_or(count))
                && entries.iter().zip(found).all(|(read, entry)| entry.matches(read))
        };
        let deletes = matches!(step, Step::Delete(key) if self.get(key).is_some());
        agrees(result.count, count)
            && agrees(result.deleted, deletes.into())
            && result.entries.as_ref().is_none_or(are_found)
    }

    fn position(&self, key: &str) -> Result<usize, usize> {
        self.entries.binary_search_by(|entry| entry.key.as_str().cmp(key))
    }

    fn holds(&self, key: &str, condition: Condition) -> bool {
        let entry = self.get(key);
        match condition {
            Condition::Version(expected) => entry.map_or(0, |it| it.version) == expected,
            Condition::ModRevision(expected) => entry.map_or(0, |it| it.mod_revision) == expected,
        }
    }

    fn error(&self, request: &Request) -> Option<RevisionError> {
        let revision = request.snapshot.or(request.compact)?;
        let is_repeated = request.compact.is_some() && request.compact == self.compacted;
        if is_repeated || Some(revision) < self.compacted {
            return Some(RevisionError::Compacted);
        }
        (revision > self.revision).then_some(RevisionError::Future)
    }

    /// Deletes the key if there is no value.
    fn write(&mut self, key: &Name, value: Option<&Value>, revision: u64) {
        self.revision = revision;
        let (position, version) = match self.position(key) {
            Ok(position) => {
                let old = self.entries.remove(position);
                self.digest ^= FxBuildHasher.hash_one(&old);
                (position, old.version + 1)
            }
            Err(position) => (position, 1),
        };
        if let Some(value) = value.cloned() {
            let entry = Entry { key: key.clone(), value, version, mod_revision: revision };
            self.digest ^= FxBuildHasher.hash_one(&entry);
            self.entries.reserve_exact(1);
            self.entries.insert(position, Rc::new(entry));
        }
    }
}

impl Entry {
    fn matches(&self, read: &ReadEntry) -> bool {
        read.key == self.key
            && agrees(read.value.as_ref(), &self.value)
            && agrees(read.version, self.version)
            && agrees(read.mod_revision, self.mod_revision)
    }
}

fn agrees<T: PartialEq>(recorded: Option<T>, actual: T) -> bool {
    recorded.is_none_or(|recorded| recorded == actual)
}
