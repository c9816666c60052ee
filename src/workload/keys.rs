//! The keys of a run, by slot.
//!
//! `writes-per-key: auto` also replaces a register after 50 writes. A fifth of the keys stay in use across
//! faults, because only an old key can show a very stale read. The keys of emulated types stay too.
//! Any key retires when its object has grown to the size limit of its type, if the run has one.

use std::collections::HashSet;
use std::fmt;

use rand::{Rng, RngCore};
use splitbrain_checkers::history::{Name, Value};
use splitbrain_support::screen::warn;

use super::WorkloadType;

/// The `writes-per-key` that stands for `auto`: keys retire when a fault begins or ends.
pub const AUTO_WRITES_PER_KEY: u32 = u32::MAX;
/// The size limit of a set and of an emulated object that grows, in updates. Requests carry the whole object.
pub const SIZE_LIMIT: u32 = 250;
/// One key in this many retires only by size.
const ONE_LASTING_IN: usize = 5;

/// Called with each key before its first use.
pub type Heard = Box<dyn Fn(&Name) + Send + Sync>;

/// The keys that are in use at a time.
///
/// A retired key is never written again, so the final reads show whether its last write survived. A
/// fifth of the keys (at least one of several) retire only by size: a read cannot be staler than its key is
/// old, so these keys show how stale reads get in a long partition.
pub struct Keys {
    /// What names begin with.
    prefix: String,
    /// By slot.
    active: Vec<Key>,
    /// Every key that was ever in use, in order.
    names: Vec<Name>,
    /// After so many updates a key retires.
    updates: u32,
    /// The keys of so many slots, the first ones, outlive the others.
    lasting: usize,
    /// After so many updates a lasting key retires too. Only types whose objects grow set a limit.
    size_limit: u32,
    /// The workload's own `writes-per-key`, or `u32::MAX` if keys must stay.
    lowest_size_limit: u32,
    /// Whether keys also retire when a fault begins or ends.
    is_auto: bool,
    /// Whether a write that would overwrite a value takes a new key instead.
    writes_once: bool,
    /// Values count up from here.
    base: u32,
    /// Offers count up from here.
    offer_base: u32,
    /// Of any key.
    highest_offer: u32,
    heard: Option<Heard>,
    /// The keys that exist but are not in use. `None` if any new name will do.
    spare: Option<Vec<Name>>,
    /// How many of the spare keys are reserved to replace full ones.
    replacements: usize,
}

#[derive(Debug)]
struct Key {
    name: Name,
    /// How many it has taken.
    updates: u32,
    /// The value that was last seen by anyone.
    observed: Option<Value>,
}

impl Key {
    fn new(name: Name) -> Key {
        Key { name, updates: 0, observed: None }
    }
}

impl Keys {
    /// `active` keys at a time, named by `prefix` and a number; those that do not last retire after
    /// `updates` updates, or around faults if that is [`AUTO_WRITES_PER_KEY`].
    pub fn new(prefix: &str, active: usize, updates: Option<u32>, heard: Option<Heard>) -> Keys {
        let mut keys = Keys {
            prefix: prefix.to_string(),
            active: Vec::with_capacity(active),
            names: Vec::new(),
            updates: updates.unwrap_or(u32::MAX),
            lasting: if active > 1 { active.div_ceil(ONE_LASTING_IN) } else { 0 },
            size_limit: u32::MAX,
            lowest_size_limit: updates.map_or(u32::MAX, |_| requested_size(updates)),
            is_auto: updates == Some(AUTO_WRITES_PER_KEY),
            writes_once: false,
            base: 0,
            offer_base: 0,
            highest_offer: 0,
            heard,
            spare: None,
            replacements: 0,
        };
        for _ in 0..active {
            let fresh = keys.fresh();
            keys.active.push(Key::new(fresh));
        }
        keys
    }

    /// These and no others.
    pub fn fixed(names: Vec<Name>) -> Keys {
        Keys {
            prefix: String::new(),
            active: names.iter().cloned().map(Key::new).collect(),
            lasting: names.len(),
            names,
            updates: u32::MAX,
            size_limit: u32::MAX,
            lowest_size_limit: u32::MAX,
            is_auto: false,
            writes_once: false,
            base: 0,
            offer_base: 0,
            highest_offer: 0,
            heard: None,
            spare: Some(Vec::new()),
            replacements: 0,
        }
    }

    /// Fixed keys in a database. [`Keys::unused`] and [`Keys::manual`] need the prefix and the announcement too.
    pub(super) fn created(prefix: &str, names: Vec<Name>, heard: Option<Heard>) -> Keys {
        Keys { prefix: prefix.into(), heard, ..Keys::fixed(names) }
    }

    /// Of fixed keys, uses only the first `active`. The others remain for [`Keys::extra`].
    pub(super) fn with_spares(mut self, active: usize) -> Keys {
        let spare = Some(self.names.split_off(active));
        Keys { spare, ..Keys::created(&self.prefix, self.names, self.heard) }
    }

    /// Reserves this many of the spare keys to replace those that reach `size_limit`.
    pub(super) fn with_replacements(self, replacements: usize, size_limit: u32) -> Keys {
        Keys { replacements, size_limit, ..self }
    }

    /// Lets [`Keys::limit_size`] retire keys even without a `writes-per-key`.
    pub(super) fn retiring_by_size(self) -> Keys {
        Keys { lowest_size_limit: requested_size(Some(self.updates)), ..self }
    }

    /// A new key that has no slot, but is one of [`Keys::all`]. `None` if fixed keys have run out.
    pub(super) fn extra(&mut self) -> Option<Name> {
        let Some(spare) = &mut self.spare else { return Some(self.fresh()) };
        let is_unreserved = spare.len() > self.replacements;
        spare.pop_if(|_| is_unreserved).inspect(|name| self.names.push(name.clone()))
    }

    /// Tells of a key that a database makes for one of these.
    pub fn tell_of(&self, name: &Name) {
        if let Some(heard) = &self.heard {
            heard(name);
        }
    }

    /// How many are in use at a time.
    pub fn slots(&self) -> usize {
        self.active.len()
    }

    /// How many of them, the first ones, outlive faults.
    pub(super) fn lasting(&self) -> usize {
        self.lasting
    }

    /// With `writes-per-key: auto`, retires this key even if it is a lasting one.
    pub(super) fn replace(&mut self, name: &Name) {
        if let Some(slot) = self.slot_of(name).filter(|_| self.is_auto) {
            self.active[slot] = Key::new(self.fresh());
        }
    }

    pub(super) fn write_once(&mut self) {
        self.writes_once = true;
    }

    /// Call before a write that ignores the value. Until then, the slot's old key is still read.
    pub(super) fn before_overwrite(&mut self, slot: usize) {
        if self.writes_once && self.active[slot].updates > 0 {
            self.active[slot] = Key::new(self.fresh());
        }
    }

    /// The key that is in use in this slot.
    pub fn name(&self, slot: usize) -> Name {
        self.active[slot].name.clone()
    }

    /// How many updates it has taken.
    pub fn updates(&self, slot: usize) -> u32 {
        self.active[slot].updates
    }

    /// Counts an update of the key in this slot and returns the value to write: 1, 2, 3, ...
    pub fn update(&mut self, slot: usize) -> u32 {
        self.active[slot].updates += 1;
        self.value(self.active[slot].updates)
    }

    /// The value of a key's update with this number.
    pub(super) fn value(&self, update: u32) -> u32 {
        self.base + update
    }

    /// Makes values count up from `base + 1`.
    pub(super) fn count_from(&mut self, base: u32) {
        self.base = base;
    }

    /// With `writes-per-key: auto`, also retires keys after this many updates.
    pub(super) fn limit_auto(&mut self, updates: u32) {
        if self.is_auto {
            self.updates = updates;
        }
    }

    /// Retires every key after this many updates, unless the workload asks for more.
    pub(super) fn limit_size(&mut self, updates: u32) {
        self.size_limit = self.size_limit.min(updates.max(self.lowest_size_limit));
    }

    /// With `writes-per-key: auto`, retires every key that was updated, except the lasting ones. Returns
    /// the keys that replace them.
    pub(super) fn seal(&mut self) -> &[Name] {
        let known = self.names.len();
        for slot in self.lasting..self.active.len() {
            if self.is_auto && self.active[slot].updates > 0 {
                self.active[slot] = Key::new(self.fresh());
            }
        }
        &self.names[known..]
    }

    /// A key that is never written.
    pub(super) fn unused(&self) -> Name {
        let name: Name = format!("{}0", self.prefix).into();
        self.tell_of(&name);
        name
    }

    /// What precedes the names of keys that are chosen by hand. No numbered key starts with it.
    pub(super) fn manual_prefix(&self) -> String {
        format!("{}-", self.prefix)
    }

    /// The key for a name that was chosen by hand. It has no slot, but it is one of [`Keys::all`].
    pub(super) fn manual(&mut self, name: &str) -> Name {
        let name: Name = format!("{}{name}", self.manual_prefix()).into();
        if !self.names.contains(&name) {
            self.tell_of(&name);
            self.names.push(name.clone());
        }
        name
    }

    /// As [`Keys::update`], of a key that is still in use.
    pub fn update_of(&mut self, name: &Name) -> Option<u32> {
        Some(self.update(self.slot_of(name)?))
    }

    /// `None` if the key has retired.
    pub(super) fn slot_of(&self, name: &Name) -> Option<usize> {
        self.active.iter().position(|key| key.name == *name)
    }

    /// Counts an update of a key under which one thing after the other is on offer, and says which it is
    /// about, from 1: half the time the newest, else any. So it shows whether what was had once can be had
    /// again.
    pub fn offer(&mut self, slot: usize, wanted_by: u32, random: &mut dyn RngCore) -> u32 {
        self.update(slot);
        let newest = self.updates(slot).div_ceil(wanted_by);
        self.highest_offer = self.highest_offer.max(newest);
        self.offer_base
            + if random.random_bool(0.5) { newest } else { random.random_range(1..=newest) }
    }

    /// For one more update of a retired key. Its earlier offers may be taken, so it gets a new one.
    pub(super) fn revive(&mut self, name: &Name) -> Keys {
        self.highest_offer += 1;
        Keys { offer_base: self.highest_offer - 1, ..Keys::fixed(vec![name.clone()]) }
    }

    /// Puts a fresh key into the slot if its key has taken all its updates; whether it did.
    pub fn retire(&mut self, slot: usize) -> bool {
        let limit = if slot < self.lasting { u32::MAX } else { self.updates };
        if self.active[slot].updates < limit.min(self.size_limit) {
            return false;
        }
        if self.spare.is_some() && self.replacements == 0 {
            warn(
                "the emulated type has used all keys that were created in advance, \
                 so its values grow and requests slow down from now on",
            );
            self.size_limit = u32::MAX;
            return false;
        }
        self.replacements = self.replacements.saturating_sub(1);
        self.extra().map(|name| self.active[slot] = Key::new(name)).is_some()
    }

    /// What this key was last seen to hold.
    pub fn observed(&self, slot: usize) -> Option<&Value> {
        self.active[slot].observed.as_ref()
    }

    /// Remembers what a key was seen to hold, if it is still in use.
    pub fn observe(&mut self, name: &Name, value: &Value) {
        if let Some(key) = self.active.iter_mut().find(|key| key.name == *name) {
            key.observed = Some(value.clone());
        }
    }

    /// Every key so far, but only the first `unwritten` of those that have had no update.
    pub fn written(&self, unwritten: usize) -> Vec<Name> {
        let without_update = self.active.iter().filter(|it| it.updates == 0).map(|it| &it.name);
        let omitted: HashSet<&Name> = without_update.skip(unwritten).collect();
        self.names.iter().filter(|it| !omitted.contains(it)).cloned().collect()
    }

    /// Every key so far.
    pub fn all(&self) -> &[Name] {
        &self.names
    }

    fn fresh(&mut self) -> Name {
        let name: Name = format!("{}{}", self.prefix, self.names.len() + 1).into();
        self.tell_of(&name);
        self.names.push(name.clone());
        name
    }
}

/// After how many updates an emulated object retires, if it grows.
pub fn emulated_size_limit(
    data_type: &'static dyn WorkloadType,
    writes_per_key: Option<u32>,
) -> Option<u32> {
    data_type.grows().then(|| SIZE_LIMIT.max(requested_size(writes_per_key)))
}

/// The number in a `writes-per-key`, or else 0.
fn requested_size(writes_per_key: Option<u32>) -> u32 {
    writes_per_key.filter(|it| *it != AUTO_WRITES_PER_KEY).unwrap_or(0)
}

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keys").field("active", &self.active).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fifth_of_the_keys_lasts_but_not_the_only_one() {
        let lasting = [1, 2, 5, 10, 11].map(|n| Keys::new("k", n, Some(50), None).lasting);
        assert_eq!(lasting, [0, 1, 1, 2, 3]);
    }

    #[test]
    fn a_limited_lasting_key_retires_only_if_the_others_do() {
        for (updates, retires_at) in [(Some(2), Some(5)), (Some(7), Some(7)), (None, None)] {
            let mut keys = Keys::new("k", 2, updates, None);
            keys.limit_size(5);
            let mut is_last = |_: &u32| keys.update(0) > 0 && keys.retire(0);
            assert_eq!((1..10).find(&mut is_last), retires_at, "{updates:?}");
        }
    }

    #[test]
    fn only_auto_keys_that_were_written_and_do_not_last_are_sealed() {
        for (updates, fresh) in [(Some(AUTO_WRITES_PER_KEY), 1), (Some(50), 0), (None, 0)] {
            let mut keys = Keys::new("k", 3, updates, None);
            keys.update(0);
            keys.update(1);
            assert_eq!(keys.seal().len(), fresh, "{updates:?}");
            assert_eq!((&*keys.name(0), &*keys.name(2)), ("k1", "k3"));
            assert_eq!(keys.name(1) == "k4", fresh == 1);
        }
    }

    #[test]
    fn a_key_retires_after_its_last_update_and_everybody_has_heard_of_the_next() {
        let (sender, heard) = std::sync::mpsc::channel();
        let tell: Heard = Box::new(move |name| sender.send(name.clone()).unwrap());
        let mut keys = Keys::new("k", 2, Some(2), Some(tell));
        assert_eq!((keys.update(1), keys.retire(1)), (1, false));
        assert_eq!((keys.update(1), keys.retire(1)), (2, true));
        assert_eq!((&*keys.name(1), keys.update(1)), ("k3", 1));
        assert_eq!((keys.update(0), keys.update(0), keys.retire(0)), (1, 2, false));
        assert_eq!(heard.try_iter().collect::<Vec<_>>(), keys.all());
    }

    #[test]
    fn replacements_and_extra_keys_have_separate_reserves() {
        let names = ["a", "b", "c", "d"].map(Name::from).to_vec();
        let mut keys = Keys::fixed(names).with_spares(1).with_replacements(2, 3);
        assert_eq!([keys.extra(), keys.extra()], [Some("d".into()), None]);
        let retired = Vec::from_iter((1..20).filter(|_| keys.update(0) > 0 && keys.retire(0)));
        assert_eq!((retired, keys.all().len()), (vec![3, 6], 4));
    }

    #[test]
    fn only_a_sample_of_the_unwritten_keys_is_left_for_the_final_reads() {
        let mut keys = Keys::new("k", 1_000, Some(1), None);
        keys.update(500);
        keys.update(999);
        keys.retire(999);
        assert_eq!(keys.written(2), ["k1", "k2", "k501", "k1000"].map(Name::from));
    }
}
