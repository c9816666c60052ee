//! The data types of workloads: one file or directory each, listed in `registry`.
//!
//! A [`DataType`] describes a type: it defines its operations, generates them, and names its checkers. A
//! `WorkloadType` adds its properties and its behaviour in each stage of a run. A type that a database lacks
//! is built on compare-and-set (`on_cas`). `audit` finds lost writes in the final reads.
//!
//! This crate is internal to splitbrain, and has no stable API.

pub mod audit;
mod background;
pub mod canaries;
mod create;
pub mod final_reads;
mod keys;
pub mod ledger;
pub mod lockstep;
mod native;
pub mod native_types;
mod objects;
pub(crate) mod on_cas;
pub mod padding;
pub mod preload;
mod properties;
pub mod races;
mod registry;
mod rehearse;
pub mod script;
pub mod setup;
mod steps;
pub mod stored_types;
mod table;
mod targeting;
#[cfg(test)]
mod tests;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;
pub mod types;
mod workload_type;
pub mod write_once;

use std::fmt;
use std::sync::Arc;

pub use background::{BackgroundClient, BackgroundProcess};
pub use create::Create;
pub use keys::{AUTO_WRITES_PER_KEY, Heard, Keys, SIZE_LIMIT, emulated_size_limit};
use native::Native;
pub(crate) use objects::RequestSource;
pub use objects::{AUTO_OVERWRITES, Objects, WARM_UP_BASE};
use on_cas::Built;
pub use on_cas::{Caller, Effect, OnCas, encode, holds_object};
pub(crate) use properties::Features;
pub use properties::Properties;
use rand::RngCore;
pub use registry::{REGISTRY, TYPES, all, find};
pub use rehearse::rehearse;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::convergence;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_targets::driver::{Driver, Request};
pub use steps::{first_reads, is_read_only_transaction, written_keys};
pub use table::Table;
pub use types::lock::HOLD;
pub use types::register::{REGISTER, REGISTER_TYPE};
pub(crate) use workload_type::Weights;
pub use workload_type::{DriverTest, FieldError, KeyField, WorkloadType};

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

/// The final read of types whose `read` returns a whole object.
const FINAL_READ: Last = Last { f: "read", request: plain_read, until_nothing: false };

fn plain_read(key: &Name) -> Request {
    Request { f: Function::Read, key: key.clone(), value: Value::Nil }
}

type Answered = fn(&mut Keys, &Request, &Value) -> Option<Request>;

/// What a workload stores.
pub struct DataType {
    /// The value of `type:` in a workload.
    pub name: &'static str,
    /// A one-line description.
    pub about: &'static str,
    /// The YAML of the built-in workload with the same name.
    pub workload: &'static str,
    /// The operations with their default weights.
    pub operations: &'static [(&'static str, u32)],
    /// The operations without which every check would hold trivially.
    pub needed: &'static [&'static str],
    /// The invariant that `model` checks. `{check}` stands for the name of the check.
    pub promise: &'static str,
    /// The default checker, by its name in the registry.
    pub model: &'static str,
    /// Whether `model` checks linearizability, the C of CAP.
    pub is_one_copy: bool,
    /// The initial state that is passed to the checker; nil for the checker's default.
    pub beginning: fn() -> Value,
    /// Other checkers that a workload may name.
    pub weaker: &'static [&'static str],
    /// How replicas are compared in the `settle` phase; `None` if the type has no replica reads.
    pub copies: Option<convergence::DataType>,
    /// The final read of a type without replica reads.
    pub last: Option<Last>,
    /// Operations that take effect by themselves eventually, so a failure is recorded as indeterminate.
    pub lapses: &'static [&'static str],
    /// How to build the type on registers.
    pub on_cas: Option<OnCas>,
    /// The other keys that belong to an object.
    pub parts: fn(&Name) -> Vec<Name>,
    pub request: fn(&mut Keys, &Asked<'_>, &mut dyn RngCore) -> Request,
    /// Called with each successful response. Returns the request that the same process sends next.
    pub answered: Option<Answered>,
}

/// The final read of an object, sent in the `settle` phase.
pub struct Last {
    /// The `f` of the request.
    pub f: &'static str,
    pub request: fn(&Name) -> Request,
    /// Whether it removes data and is repeated until it returns nil.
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
    /// The description of the built-in type with this name.
    pub fn find(name: &str) -> Option<&'static DataType> {
        find(name).map(WorkloadType::info)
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

    /// The request that reads an object without changing it, if the type has one.
    pub fn read(&self, key: &Name) -> Option<Request> {
        match &self.last {
            Some(last) => (!last.until_nothing).then(|| (last.request)(key)),
            None => self.copies.map(|_| plain_read(key)),
        }
    }

    /// What holds if its model does.
    pub fn promise(&self) -> String {
        self.promise.replace("{check}", self.checker().check)
    }

    /// What judges it.
    pub fn checker(&self) -> &'static Checker {
        splitbrain_checkers::registry::find(self.model)
            .expect("a data type names a checker of the registry")
    }

    /// Whether its operations are those of registers.
    pub fn is_of_registers(&self) -> bool {
        self.functions().all(|f| matches!(f, Function::Read | Function::Write | Function::Cas))
    }

    /// Whether it can be built on what a database does with registers.
    pub fn can_be_built_on(&self, able: &[Function]) -> bool {
        let [reads, writes, compares] =
            [Function::Read, Function::Write, Function::Cas].map(|f| able.contains(&f));
        self.on_cas.is_some_and(|it| reads && writes && (compares || it.or_write))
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
