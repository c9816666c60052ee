//! Rules out revisions for indeterminate writes, from the responses of the whole history.
//!
//! Without it, the search tries n^k orders for n indeterminate writes and a gap of k revisions.

use std::collections::BTreeMap;
use std::rc::Rc;

use rustc_hash::{FxHashMap, FxHashSet};

use super::call::{Call, Step};
use super::store::Store;
use crate::history::{Name, Value};
use crate::model::Parsed;

#[derive(Debug, Clone, Default)]
pub(super) struct Lookahead {
    /// The revisions of acknowledged writes.
    taken: FxHashSet<u64>,
    /// By mod-revision, a key that was read with it, and its value.
    written: FxHashMap<u64, (Name, Option<Value>)>,
    /// By key and mod-revision, the last revision at which that entry was read.
    unchanged: FxHashMap<Name, BTreeMap<u64, u64>>,
    /// The mod-revision with which a value was read, if only one step puts it.
    unique: FxHashMap<(Name, Value), u64>,
}

impl Lookahead {
    pub fn new(calls: &[Parsed<Rc<Call>>]) -> Lookahead {
        let mut puts: FxHashMap<(&Name, &Value), usize> = FxHashMap::default();
        for (step, _) in calls.iter().flat_map(|it| it.action.steps()) {
            if let Step::Put(key, value) = step {
                *puts.entry((key, value)).or_default() += 1;
            }
        }
        let mut all = Lookahead::default();
        for call in calls.iter().map(|it| &it.action) {
            match call.writes() {
                Some(true) => all.taken.extend(call.revision()),
                // Only these read a whole revision: a writer can read its own intermediate state.
                Some(false) => all.add_read(call, &puts),
                None => {}
            }
        }
        all
    }

    fn add_read(&mut self, call: &Call, puts: &FxHashMap<(&Name, &Value), usize>) {
        for entry in call.entries() {
            let (key, Some(written)) = (&entry.key, entry.mod_revision) else { continue };
            self.written.entry(written).or_insert_with(|| (key.clone(), entry.value.clone()));
            let until = self.unchanged.entry(key.clone()).or_default().entry(written).or_default();
            *until = call.request.snapshot.or(call.revision()).unwrap_or(written).max(*until);
            if let Some(value) = entry.value.as_ref().filter(|it| puts.get(&(key, *it)) == Some(&1))
            {
                self.unique.insert((key.clone(), value.clone()), written);
            }
        }
    }

    /// Whether a response contradicts `store`, whose revision the indeterminate `call` created.
    pub fn rules_out(&self, store: &Store, call: &Call) -> bool {
        let now = store.revision;
        let is_missing = |(key, value): &(Name, Option<Value>)| {
            let entry = store.get(key).filter(|entry| entry.mod_revision == now);
            entry.is_none_or(|entry| value.as_ref().is_some_and(|value| *value != entry.value))
        };
        let is_overwritten = |key: &Name| {
            let span = self.unchanged.get(key).and_then(|spans| spans.range(..=now).next_back());
            span.is_some_and(|(written, until)| {
                now <= *until && store.get(key).is_none_or(|it| it.mod_revision != *written)
            })
        };
        let is_early = |key: &Name| {
            let entry = store.get(key).filter(|entry| entry.mod_revision == now);
            entry.and_then(|it| self.unique.get(&(key.clone(), it.value.clone()))) > Some(&now)
        };
        self.taken.contains(&now)
            || self.written.get(&now).is_some_and(is_missing)
            || call.request.keys().flatten().any(|key| is_overwritten(key) || is_early(key))
    }
}
