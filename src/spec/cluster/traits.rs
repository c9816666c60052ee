//! What a target file declares about its system.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// `None` is an omitted field.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Traits {
    /// `false`: no node takes over from an isolated leader, however long it is isolated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failover: Option<bool>,
    /// The `failover` of the recipe that the file extends. The file may add a failover manager, so this decides only
    /// which server `code` gets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recipe_failover: Option<bool>,
    /// The most operations per second of all clients, for a workload whose rate is not fixed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate: Option<f64>,
    /// The least timeout, for a workload that adapts or omits its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout: Option<Duration>,
    /// Whether a compare-and-set mismatch means that the value differed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observe_failed_cas: Option<bool>,
    /// Whether each node has a /tmp of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub private_tmp: Option<bool>,
    /// Whether the keys are divided among several leaders.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sharded: Option<bool>,
}

impl Traits {
    /// These fields, and those of `below` where they are omitted.
    pub fn over(self, below: Traits) -> Traits {
        Traits {
            failover: self.failover.or(below.failover),
            recipe_failover: self.recipe_failover.or(below.recipe_failover),
            rate: self.rate.or(below.rate),
            timeout: self.timeout.or(below.timeout),
            observe_failed_cas: self.observe_failed_cas.or(below.observe_failed_cas),
            private_tmp: self.private_tmp.or(below.private_tmp),
            sharded: self.sharded.or(below.sharded),
        }
    }

    /// What still holds for a cluster that is not started exactly as the recipe says.
    pub fn of_clients(self) -> Traits {
        Traits { failover: None, recipe_failover: None, private_tmp: None, sharded: None, ..self }
    }
}
