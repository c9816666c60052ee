//! What clients store and do: a file for each data type, and its line in [`TYPES`].
//!
//! A type says which operations there are, makes them, and names the checkers that judge what came of
//! them. Databases have some types by their own means; any other is built on compare-and-set
//! ([`on_cas`]), for which the type says what its operations do to an object.

mod bank;
mod causal;
mod counter;
mod create;
mod ids;
mod keys;
mod lists;
mod lock;
mod log;
mod names;
mod native;
mod objects;
mod on_cas;
mod priority_queue;
mod queue;
mod register;
mod rehearse;
mod rw_registers;
mod set;
mod steps;
mod stock;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;

use rand::RngCore;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::convergence;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_checkers::registry;
use splitbrain_targets::driver::{Driver, Request};

pub use create::Create;
pub use keys::{AUTO_WRITES_PER_KEY, Heard, Keys};
pub use lock::HOLD;
use native::Native;
pub use objects::Objects;
use on_cas::{Built, OnCas};
pub use register::REGISTER;
pub use rehearse::rehearse;

/// Every data type, in the order of `splitbrain list types`.
pub static TYPES: &[&DataType] = &[
    &REGISTER,
    &set::SET,
    &counter::COUNTER,
    &queue::QUEUE,
    &priority_queue::PRIORITY_QUEUE,
    &log::LOG,
    &lock::LOCK,
    &ids::IDS,
    &names::NAMES,
    &stock::STOCK,
    &bank::BANK,
    &lists::LIST_APPEND,
    &rw_registers::RW_REGISTER,
    &causal::CAUSAL,
];

/// Prefixes of the entries in a target's `types` that restrict a native type, as in `grow-only-set`.
const GROW_ONLY: &str = "grow-only-";
const KEYLESS: &str = "keyless-";

/// What most types have, so that each says only what is its own. An operation takes no value.
const PLAIN: DataType = DataType {
    name: "",
    about: "",
    workload: "",
    operations: &[],
    needed: &[],
    promise: "",
    model: "",
    is_one_copy: false,
    beginning: || Value::Nil,
    weaker: &[],
    copies: None,
    last: None,
    lapses: &[],
    on_cas: None,
    parts: |_| Vec::new(),
    request: |keys, asked, _| Request {
        f: asked.f.clone(),
        key: keys.name(asked.slot),
        value: Value::Nil,
    },
    answered: None,
};

type Answered = fn(&mut Keys, &Request, &Value) -> Option<Request>;

/// What a workload stores.
pub struct DataType {
    /// As `type:` in a workload has it.
    pub name: &'static str,
    /// What it is, and which question it answers, in one line.
    pub about: &'static str,
    /// The built-in workload of its name.
    pub workload: &'static str,
    /// What clients do, and how often each if a workload does not say.
    pub operations: &'static [(&'static str, u32)],
    /// Of these, the ones without which every promise would hold.
    pub needed: &'static [&'static str],
    /// What holds if the model below does. `{check}` stands for the name of what was checked.
    pub promise: &'static str,
    /// What judges it; a name in the checkers' registry.
    pub model: &'static str,
    /// Whether that decides if an object behaves as one copy (is linearizable), which is the C of CAP.
    pub is_one_copy: bool,
    /// What an object holds before the first operation, as the model is told; nil where that is what it
    /// takes for granted.
    pub beginning: fn() -> Value,
    /// Other models that a workload may ask for by name.
    pub weaker: &'static [&'static str],
    /// How the nodes' own copies are compared when all links are healed; `None`: they cannot be read.
    pub copies: Option<convergence::DataType>,
    /// What is asked of each object at the end.
    pub last: Option<Last>,
    /// What comes about by itself in the end, so that no answer to it means that it will not happen.
    pub lapses: &'static [&'static str],
    /// How it is built where a database has only registers.
    pub on_cas: Option<OnCas>,
    /// The keys that a database makes for one object, beside its own.
    pub parts: fn(&Name) -> Vec<Name>,
    pub request: fn(&mut Keys, &Asked<'_>, &mut dyn RngCore) -> Request,
    /// Hears what was answered. What the same process has to do next, before it does anything else.
    pub answered: Option<Answered>,
}

/// What is asked of each object when clients have stopped and all is healed, where nodes' own copies tell
/// nothing: without it nobody knew what is still there.
pub struct Last {
    /// What it is: the `f` of each request.
    pub f: &'static str,
    pub request: fn(&Name) -> Request,
    /// Again and again, until nothing comes back.
    pub until_nothing: bool,
}

/// What a transaction does, for types that have some.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Transaction {
    /// The least and the greatest number of its steps.
    pub length: (usize, usize),
    /// How many of 100 steps read.
    pub reads_percent: u32,
    /// Whether each append is a transaction of its own; so many of 100 transactions read then.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub appends_alone: bool,
}

impl Default for Transaction {
    fn default() -> Transaction {
        Transaction { length: (1, 4), reads_percent: 50, appends_alone: false }
    }
}

/// What a client is to do next.
pub struct Asked<'a> {
    pub f: &'a Function,
    /// The slot of the key.
    pub slot: usize,
    pub transaction: &'a Transaction,
}

impl DataType {
    /// The type of that name.
    pub fn find(name: &str) -> Option<&'static DataType> {
        TYPES.iter().copied().find(|data_type| data_type.name == name)
    }

    pub fn functions(&self) -> impl Iterator<Item = Function> {
        self.operations.iter().map(|(name, _)| Function::from_name(name))
    }

    /// What is asked of an object when clients have stopped.
    pub fn question(&self, f: Function, key: &Name) -> Request {
        match &self.last {
            Some(last) if f.as_str() == last.f => (last.request)(key),
            _ => Request { f, key: key.clone(), value: Value::Nil },
        }
    }

    /// What holds if its model does.
    pub fn promise(&self) -> String {
        self.promise.replace("{check}", self.checker().check)
    }

    /// What judges it.
    pub fn checker(&self) -> &'static Checker {
        registry::find(self.model).expect("a data type names a checker of the registry")
    }

    /// Whether its operations are those of registers.
    pub fn is_of_registers(&self) -> bool {
        self.functions().all(|f| matches!(f, Function::Read | Function::Write | Function::Cas))
    }

    /// Whether an acknowledged operation leaves data that must survive a crash. A lock is only leased.
    pub fn stores_data(&self) -> bool {
        !self.is_held()
    }

    /// Whether a write replaces the value before it.
    pub fn overwrites(&self) -> bool {
        self.is_of_registers() || *self == rw_registers::RW_REGISTER
    }

    /// Whether later operations on a key can hide that it lost data: a write overwrites the evidence,
    /// and an indeterminate add, transfer or dequeue can explain the difference.
    pub fn can_hide_loss(&self) -> bool {
        let masked =
            [&counter::COUNTER, &bank::BANK, &queue::QUEUE, &priority_queue::PRIORITY_QUEUE];
        self.overwrites() || masked.contains(&self)
    }

    /// Whether clients keep its objects for some time.
    pub fn is_held(&self) -> bool {
        *self == lock::LOCK
    }

    /// Whether a database has it by its own means, among those that its driver names.
    pub fn is_native(&self, native: &[String]) -> bool {
        self.is_of_registers() || native.iter().any(|name| name == self.name)
    }

    /// Whether the database's own sets, among the `native` types, do not support `remove`.
    pub fn is_grow_only(&self, native: &[String]) -> bool {
        self.has_restriction(GROW_ONLY, native)
    }

    /// Whether the database stores a single object of this type, so that all keys name the same one.
    pub fn is_keyless(&self, native: &[String]) -> bool {
        self.has_restriction(KEYLESS, native)
    }

    fn has_restriction(&self, restriction: &str, native: &[String]) -> bool {
        native.iter().any(|name| name.strip_prefix(restriction) == Some(self.name))
    }

    /// Whether it can be built on what a database does with registers.
    pub fn can_be_built_on(&self, able: &[Function]) -> bool {
        let [reads, writes, compares] =
            [Function::Read, Function::Write, Function::Cas].map(|f| able.contains(&f));
        self.on_cas.is_some_and(|it| reads && writes && (compares || it.or_write))
    }

    /// By which means a database has it. Nothing has to be said of registers.
    pub fn means(&self, native: &[String], able: &[Function]) -> Option<String> {
        const COMPARED: &str =
            "clients read a register and set what had become of it if it was still the same";
        const WRITTEN: &str = "clients read a register and wrote what had become of it, for there was no \
                               compare-and-set";
        let own = || format!("`{}` was driven by the database's own means", self.name);
        (!self.is_of_registers()).then(|| match able.contains(&Function::Cas) {
            _ if self.is_native(native) => own(),
            true => COMPARED.to_string(),
            false => WRITTEN.to_string(),
        })
    }

    /// The driver that takes its operations: the database's own, or one that builds it on what is `able`.
    pub fn driver(&'static self, registers: Arc<dyn Driver>, able: &[Function]) -> Arc<dyn Driver> {
        // Some databases have more than values in their registers, such as what a client has seen.
        let own = if self.is_of_registers() { REGISTER.name } else { self.name };
        match self.on_cas {
            _ if registers.types().contains(&own) => {
                Arc::new(Native { driver: registers, data_type: own })
            }
            Some(specification) => {
                Arc::new(Built::new(registers, specification, able.contains(&Function::Cas)))
            }
            None => registers,
        }
    }
}

impl fmt::Debug for DataType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl PartialEq for DataType {
    fn eq(&self, other: &DataType) -> bool {
        self.name == other.name
    }
}

/// By its name.
impl Serialize for DataType {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name)
    }
}

impl<'de> Deserialize<'de> for &'static DataType {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        let unknown = || serde::de::Error::custom(format!("there is no data type `{name}`"));
        DataType::find(&name).ok_or_else(unknown)
    }
}
