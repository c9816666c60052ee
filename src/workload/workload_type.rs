//! The interface between a data type and the rest of the controller, which never asks which type it has.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use async_trait::async_trait;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Name, Value};
use splitbrain_support::error::HarnessFault;
use splitbrain_support::text;
use splitbrain_targets::driver::{Cluster, Driver, Node, Request};

use super::audit::{Audit, Trail};
use super::background::BackgroundProcess;
use super::final_reads::Settle;
use super::script::Script;
use super::setup::{Prepared, Setup, SetupFailure, key_prefix};
use super::{AUTO_WRITES_PER_KEY, DataType, Features, Objects, Properties};

/// The weight of each operation of a workload.
pub type Weights = BTreeMap<Function, u32>;

/// The behaviour of a data type. The provided methods suit objects that are stored under keys, which is
/// all that a [`Table`](super::Table) needs.
#[async_trait(?Send)]
pub trait WorkloadType: Sync {
    /// The name, the operations and the checkers.
    fn info(&self) -> &'static DataType;

    fn properties(&self) -> &Properties;

    /// Compares the acknowledged writes of one key with its final reads. `None` if the type has no audit.
    fn audit(&self, trail: &Trail<'_>) -> Option<Audit>;

    fn features(&self) -> &Features {
        &Features::NONE
    }

    // Planning

    /// The errors in a workload's `keys` and `writes-per-key`.
    fn validate(&self, _keys: usize, _writes_per_key: Option<u32>) -> Vec<FieldError> {
        Vec::new()
    }

    /// Whether the driver with this name supports the type without listing it.
    fn is_implied_by(&self, _driver: &str) -> bool {
        false
    }

    /// The error and the advice for a target that neither has the type nor can emulate it.
    fn unsupported_by(&self, target: &str) -> (String, &'static str) {
        let name = self.info().name;
        match self.info().on_cas {
            Some(_) => (
                format!(
                    "{target} supports neither `type: {name}` nor the compare-and-set to emulate it"
                ),
                "use `type: register`, or a target with read, write and cas",
            ),
            None => (
                format!("{target} does not support the transactions that `type: {name}` requires"),
                "use `type: register`, or a target with transactions such as postgres",
            ),
        }
    }

    /// Whether these operations observe the state, given that they include the [needed](DataType::needed)
    /// ones.
    fn is_observed_by(&self, _weights: &Weights) -> bool {
        true
    }

    /// The share of the rarer class, reads or writes, among the operations that clients send.
    fn rarer_share(&self, weights: &Weights) -> f64 {
        let mut classes: BTreeMap<Class, f64> = BTreeMap::new();
        for (function, weight) in weights {
            if let Some(class) = Class::of(function) {
                *classes.entry(class).or_default() += f64::from(*weight);
            }
        }
        let rarer = classes.values().copied().filter(|weight| *weight > 0.0).reduce(f64::min);
        rarer.unwrap_or(0.0) / classes.values().sum::<f64>().max(1.0)
    }

    // Running

    /// Creates what the clients work on.
    async fn set_up(&self, setup: &Setup<'_>) -> Result<Prepared, SetupFailure> {
        setup.create_keys().await
    }

    /// The processes that run at one node in addition to its clients.
    fn background(
        &self,
        _objects: &Objects,
        _seeds: &mut ChaCha8Rng,
    ) -> Vec<Box<dyn BackgroundProcess>> {
        Vec::new()
    }

    /// Runs the `settle` phase. It fails only if the history cannot be read.
    async fn final_reads(&self, settle: Settle<'_>) -> Result<(), HarnessFault> {
        settle.read_keys().await
    }

    /// The request that continues a final read after this response. Queues are drained.
    fn continuation(&self, request: &Request, response: &Value) -> Option<Request> {
        let drains = self.info().last.as_ref().is_some_and(|last| last.until_nothing);
        (drains && *response != Value::Nil).then(|| request.clone())
    }

    /// The driver that deletes what [`set_up`](Self::set_up) has announced, if those are not keys. The run
    /// then creates none of the driver's own tables.
    fn deleter(&self, _database: &Arc<dyn Driver>, _driver: &str) -> Option<Arc<dyn Driver>> {
        None
    }

    /// Replaces the random operations with which `driver-test` tests a native type.
    fn driver_test(&self) -> Option<&dyn DriverTest> {
        None
    }

    // Judging

    /// The initial state that is passed to the checkers.
    fn initial_state(&self, _script: Option<&Script>) -> Value {
        (self.info().beginning)()
    }

    // Output

    /// The labelled lines of `splitbrain plan` about the objects.
    fn describe_objects(
        &self,
        keys: usize,
        writes_per_key: Option<u32>,
        _script: Option<&Script>,
    ) -> Vec<(&'static str, String)> {
        let retirement = match writes_per_key {
            Some(AUTO_WRITES_PER_KEY) => ", replaced around each fault".to_string(),
            Some(writes) => format!(", replaced after {writes} writes"),
            None => String::new(),
        };
        vec![("keys", format!("{keys} active{retirement}"))]
    }

    /// What the `settle` phase does.
    fn describe_settle(&self) -> &'static str {
        "final reads of every key until all nodes agree"
    }

    /// The operations that the report's timeline leaves out, which are neither client reads nor writes.
    fn describe_unplotted(&self, count: usize) -> String {
        format!("{} in the settle phase", text::count(count, "final read", "final reads"))
    }

    /// Whether the type was native or emulated. `None` if there is no such choice.
    fn describe_support(&self, is_native: bool, has_cas: bool) -> Option<String> {
        let info = self.info();
        (!info.is_of_registers()).then(|| match (is_native, has_cas) {
            (true, _) => format!("the database's native {} operations were used", info.name),
            (false, true) => "the data type was built on read and compare-and-set".into(),
            (false, false) => {
                "the data type was built on read and write, as the target has no compare-and-set"
                    .into()
            }
        })
    }

    /// How to find the data that the run with this name leaves in an existing cluster.
    fn describe_leftovers(&self, run: &str) -> String {
        format!("keys with the prefix `{}`", key_prefix(run))
    }
}

/// An error in one field of a workload.
pub struct FieldError {
    pub field: KeyField,
    pub message: &'static str,
    pub accepted: String,
}

pub enum KeyField {
    Keys,
    WritesPerKey,
}

/// A fixed sequence of requests that tests a driver's implementation of a type.
#[async_trait(?Send)]
pub trait DriverTest {
    /// Works on the [parts](DataType::parts) of `key`. Returns what it verified, or what went wrong.
    async fn run(
        &self,
        driver: &dyn Driver,
        cluster: &Cluster,
        node: &Node,
        key: &Name,
    ) -> Result<&'static str, String>;
}

/// Most code needs only the description, as in `workload.data_type.name`.
impl Deref for dyn WorkloadType {
    type Target = DataType;

    fn deref(&self) -> &DataType {
        self.info()
    }
}

impl fmt::Debug for dyn WorkloadType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.info().fmt(f)
    }
}

impl Serialize for dyn WorkloadType {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name)
    }
}

impl<'de> Deserialize<'de> for &'static dyn WorkloadType {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        crate::find(&name).ok_or_else(|| de::Error::custom(format!("unknown data type `{name}`")))
    }
}

impl PartialEq for dyn WorkloadType {
    fn eq(&self, other: &Self) -> bool {
        self.info() == other.info()
    }
}
