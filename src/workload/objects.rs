//! The objects of a run, which all clients share.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use rand::RngCore;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Kind, Name, Value};
use splitbrain_targets::driver::Request;

use super::canaries::Canaries;
use super::targeting::{Target, Targeting};
use super::write_once::{Share, WriteOnce};
use super::{Asked, DataType, HOLD, Keys, Transaction, WorkloadType};

/// With `writes-per-key: auto`, a key whose writes replace each other also retires after this many, so
/// that the final reads sample the whole run.
pub const AUTO_OVERWRITES: u32 = 50;
/// The warm-up writes values above this, so that they are recognisable wherever they turn up. It is
/// below the step between two priorities of a priority queue.
pub const WARM_UP_BASE: u32 = 900_000;

/// Generates the operations of a type whose setup defines them, instead of [`DataType::request`].
pub trait RequestSource: Send + Sync {
    /// An operation of this kind.
    fn next(&self, f: &Function, random: &mut dyn RngCore) -> Request;

    /// A write with this key, if there is one.
    fn write_to(&self, key: &str, random: &mut dyn RngCore) -> Option<Request>;

    /// A write that is likely to conflict with this one. `None` for a read.
    fn partner(&self, request: &Request, random: &mut dyn RngCore) -> Option<Request>;

    /// A request that tests whether a node serves this class.
    fn probe(&self, class: Class, random: &mut dyn RngCore) -> Request;

    /// The requests of the `settle` phase.
    fn final_reads(&self) -> Vec<Request>;
}

/// Objects of one type under their keys.
pub struct Objects {
    data_type: &'static DataType,
    is_held: bool,
    transaction: Transaction,
    hold: Duration,
    keys: Mutex<Keys>,
    source: Option<Box<dyn RequestSource>>,
    canaries: Option<Mutex<Canaries>>,
    write_once: Option<Mutex<WriteOnce>>,
    targeting: Option<Mutex<Targeting>>,
    /// The keys on which the live check has found a violation.
    violated: Mutex<Vec<Name>>,
    /// The keys of the writes since [`Objects::track_writes`].
    tracked: OnceLock<Mutex<BTreeSet<Name>>>,
}

impl Objects {
    pub fn of(data_type: &dyn WorkloadType, mut keys: Keys, transaction: &Transaction) -> Objects {
        if data_type.properties().overwrites {
            keys.limit_auto(AUTO_OVERWRITES);
        }
        for name in keys.all() {
            (data_type.info().parts)(name).iter().for_each(|part| keys.tell_of(part));
        }
        Objects {
            data_type: data_type.info(),
            is_held: data_type.properties().is_held,
            transaction: transaction.clone(),
            hold: HOLD,
            keys: Mutex::new(keys),
            source: None,
            canaries: None,
            write_once: None,
            targeting: None,
            violated: Mutex::default(),
            tracked: OnceLock::new(),
        }
    }

    /// Objects without keys, whose operations come from `source`.
    pub(crate) fn from_source(
        data_type: &dyn WorkloadType,
        source: Box<dyn RequestSource>,
    ) -> Objects {
        let empty = Objects::of(data_type, Keys::fixed(Vec::new()), &Transaction::default());
        Objects { source: Some(source), ..empty }
    }

    pub fn source(&self) -> Option<&dyn RequestSource> {
        self.source.as_deref()
    }

    pub fn with_canaries(self, canaries: Option<Canaries>) -> Objects {
        Objects { canaries: canaries.map(Mutex::new), ..self }
    }

    pub fn canaries(&self) -> Option<MutexGuard<'_, Canaries>> {
        Some(self.canaries.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Call after [`Objects::with_canaries`].
    pub fn with_write_once(self, writer: Option<WriteOnce>) -> Objects {
        if writer.as_ref().is_some_and(|it| it.share == Share::All) {
            self.lock().write_once();
            self.canaries().into_iter().for_each(|mut it| it.write_once());
        }
        Objects { write_once: writer.map(Mutex::new), ..self }
    }

    pub fn write_once(&self) -> Option<MutexGuard<'_, WriteOnce>> {
        Some(self.write_once.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// The write of a write-once key that is due at a node that has just acknowledged a write.
    pub fn write_to_new_key(&self, node: &Name) -> Option<Request> {
        let new_key = || {
            let mut keys = self.lock();
            let key = keys.extra()?;
            (self.data_type.parts)(&key).iter().for_each(|part| keys.tell_of(part));
            Some(key)
        };
        let mut canaries = self.canaries();
        let is_urgent = canaries.as_ref().is_some_and(|it| it.lacks_replicated());
        let request = self.write_once()?.next_write(node, is_urgent, new_key)?;
        canaries.iter_mut().for_each(|it| it.writing_once(&request.key));
        Some(self.announced(request))
    }

    /// For `key-choice: targeted`.
    pub fn with_targeting(self, is_targeted: bool) -> Objects {
        let targeting = is_targeted.then(|| Mutex::new(Targeting::new(&self.lock())));
        Objects { targeting, ..self }
    }

    fn targeting(&self) -> Option<MutexGuard<'_, Targeting>> {
        Some(self.targeting.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// A client's next operation of this kind. `slot` is a uniform choice, which targeting replaces.
    /// `is_returning` says that the client's node has failed one of its latest requests.
    pub fn choose(
        &self,
        f: &Function,
        slot: usize,
        is_returning: bool,
        random: &mut dyn RngCore,
    ) -> Request {
        let target = self.targeting().map(|mut it| it.choose(f, is_returning, random));
        match target.unwrap_or(Target::Slot(slot)) {
            Target::Slot(slot) => self.request(f, slot, random),
            Target::Key(key) => self.data_type.question(f.clone(), &key),
        }
    }

    /// Call after each acknowledged write of the workload.
    pub fn acknowledged(&self, key: &Name) {
        self.targeting().into_iter().for_each(|mut it| it.acknowledged(key));
    }

    /// Keeps further writes from hiding the state of a key with a violation.
    pub fn add_violated(&self, key: &Name) {
        let mut violated = self.violated.lock().unwrap_or_else(PoisonError::into_inner);
        if !violated.contains(key) {
            violated.push(key.clone());
            self.lock().replace(key);
        }
    }

    pub fn violated(&self) -> Vec<Name> {
        self.violated.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The canary write that is due at a node that has just acknowledged a write.
    pub fn canary_write(&self, node: &Name) -> Option<Request> {
        let request = self.canaries()?.next_write(node, || self.lock().extra())?;
        Some(self.announced(request))
    }

    /// What the type has remembered of the responses for the object in this slot.
    pub(crate) fn observed(&self, slot: usize) -> Option<Value> {
        self.lock().observed(slot).cloned()
    }

    /// Locks that are kept for so long.
    pub fn held_for(self, hold: Duration) -> Objects {
        Objects { hold, ..self }
    }

    /// Objects for the warm-up, whose values cannot be mistaken for recorded ones.
    pub fn for_warm_up(self) -> Objects {
        self.lock().count_from(WARM_UP_BASE);
        self
    }

    /// Call when a fault begins or ends. With `writes-per-key: auto` the keys in use are replaced, so
    /// that the data written so far stays untouched until the final reads.
    pub fn seal(&self) {
        self.targeting().into_iter().for_each(|mut it| it.faults_changed());
        let mut keys = self.lock();
        let parts: Vec<Name> = keys.seal().iter().flat_map(self.data_type.parts).collect();
        parts.iter().for_each(|part| keys.tell_of(part));
    }

    /// How many keys are in use at a time.
    pub fn slots(&self) -> usize {
        self.lock().slots()
    }

    /// A key of these objects that is never written.
    pub fn unused_key(&self) -> Name {
        self.lock().unused()
    }

    /// What precedes the name in a [`manual_key`](Objects::manual_key).
    pub fn manual_prefix(&self) -> String {
        self.lock().manual_prefix()
    }

    /// A key that the workload never writes. The final reads and the cleanup include it.
    pub fn manual_key(&self, name: &str) -> Name {
        self.lock().manual(name)
    }

    /// An operation of this kind on the object in this slot.
    pub fn request(&self, f: &Function, slot: usize, random: &mut dyn RngCore) -> Request {
        if let Some(source) = &self.source {
            return source.next(f, random);
        }
        let asked = Asked { f, slot, transaction: &self.transaction };
        let request = (self.data_type.request)(&mut self.lock(), &asked, random);
        self.announced(request)
    }

    /// An operation of this kind on a key that may have retired.
    pub fn request_for(&self, key: &Name, f: &Function, random: &mut dyn RngCore) -> Request {
        if let Some(request) = self.source().and_then(|source| source.write_to(key, random)) {
            return request;
        }
        // Only the key's own generator knows which names and items are new. A transaction would add others.
        let slot = self.lock().slot_of(key).filter(|_| f.as_str() != "txn");
        if let Some(slot) = slot {
            return self.request(f, slot, random);
        }
        let mut keys = self.lock().revive(key);
        keys.count_from(WARM_UP_BASE);
        let asked = Asked { f, slot: 0, transaction: &self.transaction };
        self.announced((self.data_type.request)(&mut keys, &asked, random))
    }

    /// Announces a value that extends the request's key, such as a claimed name. A driver may store it as a key.
    fn announced(&self, request: Request) -> Request {
        if let Some(tracked) =
            self.tracked.get().filter(|_| Class::of(&request.f) == Some(Class::Write))
        {
            tracked
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .extend(super::written_keys(&request).cloned());
        }
        if let Value::Text(name) = &request.value
            && !request.key.is_empty()
            && name.starts_with(&*request.key)
        {
            self.lock().tell_of(name);
        }
        request
    }

    /// Hears how an operation ended, and with which value. What the same process has to do next, and
    /// after which pause, before it does anything else.
    pub fn ended(
        &self,
        request: &Request,
        kind: Kind,
        value: &Value,
    ) -> Option<(Duration, Request)> {
        let answered = self.data_type.answered.filter(|_| kind == Kind::Ok)?;
        let next = answered(&mut self.lock(), request, value)?;
        let pause = if self.is_held { self.hold } else { Duration::ZERO };
        Some((pause, next))
    }

    /// Every key that any operation has named so far.
    pub fn keys(&self) -> Vec<Name> {
        self.lock().all().to_vec()
    }

    /// The keys of the final reads. An unwritten key cannot have lost anything, so a sample of those suffices to show
    /// a value that nobody wrote.
    pub fn keys_to_settle(&self) -> Vec<Name> {
        const UNWRITTEN: usize = 100;
        self.lock().written(UNWRITTEN)
    }

    /// From now on, remembers the keys for which it generates writes.
    pub fn track_writes(&self) {
        self.tracked.get_or_init(Mutex::default);
    }

    pub fn tracked_writes(&self) -> BTreeSet<Name> {
        self.tracked
            .get()
            .map(|it| it.lock().unwrap_or_else(PoisonError::into_inner).clone())
            .unwrap_or_default()
    }

    fn lock(&self) -> MutexGuard<'_, Keys> {
        self.keys.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
