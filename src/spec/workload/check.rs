//! The checks that a workload can ask for.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use splitbrain_checkers::registry;
use splitbrain_checkers::transactions::Level;
use splitbrain_workload::{DataType, Properties};

/// The checks that a workload can ask for.
pub const CHECKS: [(&str, &str); 5] = [
    (
        "linearizable",
        "each key behaves like a single copy: operations take effect in real-time order",
    ),
    (
        "convergent",
        "after the faults all nodes agree, no acknowledged write is lost, and no value appears \
         that was never written",
    ),
    ("available", "which nodes served reads and writes during partitions"),
    ("durable", "no acknowledged write is missing from the final reads"),
    (
        "eventual",
        "after the faults all nodes agree, on values that were written; a write may lose to another",
    ),
];

/// A check that the workload asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Check {
    Linearizable,
    Convergent,
    Available,
    Durable,
    /// Another model of the data type, by its name in the checkers' registry.
    Model(&'static str),
    /// What transactions were promised.
    Isolation(Level),
}

impl Check {
    /// The replicas agree, on values that were written.
    pub const EVENTUAL: Check = Check::Model("eventual");

    /// Whether it compares the replicas.
    pub fn is_of_agreement(self) -> bool {
        [Check::Convergent, Check::EVENTUAL].contains(&self)
    }

    /// Whether it is a model that cannot stay available in a partition (Bailis and others, "Highly available
    /// transactions", VLDB 2014). Transactions get no CAP verdict, so isolation levels do not count.
    pub fn needs_coordination(self) -> bool {
        [Check::Linearizable, Check::Model("sequential")].contains(&self)
    }

    /// Every check that is not for one data type alone, with its name.
    const COMMON: [(&'static str, Check); 5] = [
        ("linearizable", Check::Linearizable),
        ("convergent", Check::Convergent),
        ("eventual", Check::EVENTUAL),
        ("available", Check::Available),
        ("durable", Check::Durable),
    ];

    /// The checks of a data type with their names.
    pub fn applicable(data_type: &DataType, properties: &Properties) -> Vec<(&'static str, Check)> {
        let own = (!data_type.is_one_copy).then_some(data_type.model);
        let models = own.into_iter().chain(data_type.weaker.iter().copied());
        let applies = |check: &Check| match check {
            Check::Linearizable => data_type.is_one_copy,
            _ if check.is_of_agreement() => data_type.copies.is_some(),
            Check::Durable => properties.stores_data,
            _ => true,
        };
        let common = Check::COMMON.into_iter().filter(|(_, check)| applies(check));
        common.chain(models.map(|name| (name, Check::Model(name)))).collect()
    }

    /// The isolation level that it checks, if any.
    pub fn level(self) -> Option<Level> {
        if let Check::Isolation(level) = self { Some(level) } else { None }
    }

    /// The name in a workload.
    pub fn as_str(self) -> &'static str {
        match self {
            Check::Model(name) => name,
            Check::Isolation(isolation) => isolation.name(),
            _ => Check::COMMON.iter().find(|(_, check)| *check == self).expect("it is common").0,
        }
    }
}

/// What an isolation begins with in `plan.yaml`: some have the names of models.
const ISOLATION: &str = "isolation ";

/// By its name.
impl Serialize for Check {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let kind = if self.level().is_some() { ISOLATION } else { "" };
        serializer.collect_str(&format_args!("{kind}{}", self.as_str()))
    }
}

impl<'de> Deserialize<'de> for Check {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Check, D::Error> {
        let name = String::deserialize(deserializer)?;
        let check = match name.strip_prefix(ISOLATION) {
            Some(name) => Level::find(name).map(Check::Isolation),
            None => {
                let common = Check::COMMON.iter().find(|(common, _)| *common == name);
                let model = || registry::find(&name).map(|checker| Check::Model(checker.name));
                common.map(|(_, check)| *check).or_else(model)
            }
        };
        check.ok_or_else(|| serde::de::Error::custom(format!("unknown check `{name}`")))
    }
}

/// The checks that no workload has to list.
pub const IMPLICIT_CHECKS: [&str; 8] = [
    "retained",
    "crash-free",
    "crash-states",
    "recovers",
    "error-free",
    "client-crash-free",
    "client-recovers",
    "command",
];
