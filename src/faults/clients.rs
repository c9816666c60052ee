//! `clients` as one end of a link fault or a partition. Pure.

use serde_json::Value;
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::hosts::{CLIENTS, is_clients};

use super::{Choice, FaultSpec, FaultTarget};

impl FaultSpec {
    /// Whether it distinguishes clients from servers, which requires that they have their own hosts.
    pub fn names_clients(&self, cluster: &[Name]) -> bool {
        let is_named = match &self.target {
            FaultTarget::Links(shape) => shape.names().iter().any(|name| name.as_str() == CLIENTS),
            FaultTarget::Nodes(_) if !self.is_link() => return false,
            FaultTarget::Nodes(Choice::Nodes(nodes)) => {
                nodes.iter().any(|name| name.as_str() == CLIENTS)
            }
            FaultTarget::Nodes(_) => false,
        };
        let is_named = is_named
            || self.spares_clients()
            || self.options.iter().any(|(_, value)| mentions_clients(value));
        is_named && is_clients(CLIENTS, cluster)
    }
}

fn mentions_clients(value: &Value) -> bool {
    match value {
        Value::String(word) => word == CLIENTS,
        Value::Array(items) => items.iter().any(mentions_clients),
        Value::Object(fields) => fields.values().any(mentions_clients),
        _ => false,
    }
}
