//! The settings that decide a run's verdict, as the servers and the clients had them before the first fault.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

use crate::support::text::list;

/// The content of `settings.json`. It is empty for the runs of earlier releases.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RecordedSettings {
    /// In the order of the recipe. A setting that no node reported is absent.
    pub servers: Vec<ServerSetting>,
    /// The settings of the recipe that the clients apply, by their names for `--set`.
    pub clients: BTreeMap<String, String>,
    /// Why a node reported nothing, such as a missing privilege.
    pub unread: BTreeMap<Name, String>,
}

/// An option of the servers, under the vendor's name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ServerSetting {
    pub name: String,
    /// By the nodes that reported it. Never empty.
    pub values: BTreeMap<Name, String>,
}

impl RecordedSettings {
    /// The name and the value of each setting, for people. Those of the servers come first.
    pub fn pairs(&self) -> Vec<(String, String)> {
        let servers = self.servers.iter().map(|it| (it.name.clone(), it.value()));
        servers.chain(self.clients.clone()).collect()
    }

    /// The settings that both runs recorded, with different values. One that only one run recorded is not
    /// known to have changed.
    pub fn changes(&self, later: &RecordedSettings) -> Vec<(String, [String; 2])> {
        let later = BTreeMap::from_iter(later.pairs());
        let change = |(name, before): (String, String)| {
            let after = later.get(&name).filter(|it| **it != before)?.clone();
            Some((name, [before, after]))
        };
        self.pairs().into_iter().filter_map(change).collect()
    }
}

impl ServerSetting {
    /// `1`, or `0 on n1, 1 on n2 and n3` if the nodes differ. An empty value is `""`.
    pub fn value(&self) -> String {
        let mut nodes = BTreeMap::<&str, Vec<&Name>>::new();
        for (node, value) in &self.values {
            nodes.entry(if value.is_empty() { "\"\"" } else { value }).or_default().push(node);
        }
        let is_uniform = nodes.len() == 1;
        let each = nodes.iter().map(|(value, nodes)| match is_uniform {
            true => value.to_string(),
            false => format!("{value} on {}", list(nodes)),
        });
        Vec::from_iter(each).join(", ")
    }
}
