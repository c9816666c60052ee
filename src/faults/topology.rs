//! The names, roles and services of a cluster's nodes. Pure.

mod roles;

use std::collections::BTreeMap;

pub use roles::{ROLE_NAMES, role_list, role_names};
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::hosts::CLIENTS;
use splitbrain_targets::members::Roles;

use super::{Choice, is_role};

/// Marks a name as that of a service, even if it is also a keyword or a node: `service:primary`.
const EXPLICIT: &str = "service:";

/// What a node is to the run. Its [`Roles`] say what it is to the cluster. Clusters list their nodes in this order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeRole {
    /// The driver connects to it.
    #[default]
    Database,
    /// It takes part in faults, but has neither a driver nor clients.
    Supporting,
    /// A supporting node that is expected to exit with 0.
    Job,
    /// The API server of pods. It only takes part in partitions.
    ApiServer,
}

/// The service that a node is a replica of.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Service {
    pub name: Name,
    /// Counts from 1.
    pub replica: u32,
    /// The TCP ports that it is known to serve.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<u16>,
    /// The other host names and addresses by which other nodes know it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub aliases: Vec<String>,
    /// Each TCP port of this host that is forwarded to it, with its own port.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub published: Vec<(u16, u16)>,
    /// Whether it runs a Redis sentinel.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_sentinel: bool,
    /// Whether it is a known proxy or pooler.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_proxy: bool,
    #[serde(default, skip_serializing_if = "Network::is_own")]
    pub network: Network,
    /// The number of its replica group, if it holds the data behind the database nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_group: Option<usize>,
    /// The init containers of its pod that are not sidecars.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub init_containers: Vec<String>,
}

/// Whose network namespace a node is in.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Network {
    #[default]
    Own,
    /// That of the host, or of a container outside the project. Network faults do not apply to it.
    Foreign,
    /// That of another node, whose network faults it shares.
    Of(Name),
}

impl Network {
    pub fn is_own(&self) -> bool {
        *self == Network::Own
    }
}

impl Service {
    pub fn new(name: &str, replica: u32) -> Service {
        let (ports, aliases, published, is_sentinel, network) = Default::default();
        Service {
            name: name.into(),
            replica,
            ports,
            aliases,
            published,
            is_sentinel,
            is_proxy: false,
            network,
            storage_group: None,
            init_containers: Vec::new(),
        }
    }

    /// `worker-2`.
    pub fn replica_name(&self) -> String {
        format!("{}-{}", self.name, self.replica)
    }
}

/// Whether faults give this word a meaning of their own.
pub fn is_keyword(word: &str) -> bool {
    Choice::WORDS.iter().any(|(keyword, _)| *keyword == word)
        || word == CLIENTS
        || is_role(word, &[])
}

/// A name for each replica, in the same order: `n1`, `n2` for database nodes, and `worker` or `worker-2`
/// for the others. The names are distinct, are valid as host and file names, and shadow no keyword and no
/// other service.
pub fn node_names(replicas: &[(&Service, NodeRole)]) -> Vec<Name> {
    let mut names: Vec<Name> = Vec::new();
    let mut databases = 0;
    for (service, role) in replicas {
        if *role == NodeRole::Database {
            databases += 1;
            names.push(format!("n{databases}").into());
            continue;
        }
        let plain = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let base = service.name.to_ascii_lowercase().replace(|c| !plain(c), "-");
        let is_alone = replicas.iter().filter(|(other, _)| other.name == service.name).count() == 1;
        let is_free = |name: &str| {
            let is_numbered = name.strip_prefix('n').is_some_and(|it| it.parse::<u32>().is_ok());
            let is_other = |other: &Service| other.name != service.name && *other.name == *name;
            !(is_keyword(name) || is_numbered)
                && names.iter().all(|taken| **taken != *name)
                && !replicas.iter().any(|(other, _)| is_other(other))
        };
        let mut name = if is_alone { base.clone() } else { format!("{base}-{}", service.replica) };
        while !is_free(&name) {
            name = format!("{name}-{}", service.replica);
        }
        names.push(name.into());
    }
    names
}

/// The nodes of a cluster as faults and reports see them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Topology {
    names: Vec<Name>,
    /// Sorted.
    roles: Vec<NodeRole>,
    services: Vec<Option<Service>>,
    /// Nodes with another name that only labels show.
    aliases: Vec<(Name, Name)>,
    /// Those that were stated or reported.
    known_roles: BTreeMap<Name, Roles>,
}

impl Topology {
    pub fn new(nodes: impl IntoIterator<Item = (Name, NodeRole, Option<Service>)>) -> Topology {
        let mut nodes: Vec<_> = nodes.into_iter().collect();
        nodes.sort_by_key(|(_, role, _)| *role);
        let (names, roles, services) = nodes.into_iter().collect();
        Topology { names, roles, services, ..Topology::default() }
    }

    pub fn with_aliases(self, aliases: Vec<(Name, Name)>) -> Topology {
        Topology { aliases, ..self }
    }

    /// Database nodes without services.
    pub fn of_database(names: impl IntoIterator<Item = Name>) -> Topology {
        Topology::new(names.into_iter().map(|name| (name, NodeRole::Database, None)))
    }

    pub fn all(&self) -> &[Name] {
        &self.names
    }

    /// Empty if the target has no driver.
    pub fn database(&self) -> &[Name] {
        self.up_to(NodeRole::Database)
    }

    /// The nodes that keywords such as `one` and `all`, and the shapes of partitions, select from: the
    /// database nodes or, without a driver, all nodes except jobs.
    pub fn selectable(&self) -> &[Name] {
        match self.database() {
            [] => self.up_to(NodeRole::Supporting),
            database => database,
        }
    }

    /// Whether the nodes are Kubernetes pods, followed by their API server.
    pub fn has_pods(&self) -> bool {
        self.roles.last() == Some(&NodeRole::ApiServer)
    }

    /// Whether it is a further container in the pod of another node.
    pub fn is_sidecar(&self, node: &str) -> bool {
        self.has_pods() && self.service(node).is_some_and(|it| !it.network.is_own())
    }

    pub fn is_selectable(&self, node: &Name) -> bool {
        self.selectable().contains(node)
    }

    /// The node, if `one` and `replica` may select it.
    pub fn candidate(&self, node: &Name) -> Option<Name> {
        self.is_selectable(node).then(|| node.clone())
    }

    /// Whether it is a node without a driver and clients.
    pub fn is_supporting(&self, node: &str) -> bool {
        self.role(node).is_some_and(|role| role != NodeRole::Database)
    }

    fn up_to(&self, last: NodeRole) -> &[Name] {
        &self.names[..self.roles.partition_point(|role| *role <= last)]
    }

    fn position(&self, node: &str) -> Option<usize> {
        self.names.iter().position(|name| **name == *node)
    }

    pub fn role(&self, node: &str) -> Option<NodeRole> {
        Some(self.roles[self.position(node)?])
    }

    pub fn service(&self, node: &str) -> Option<&Service> {
        self.services[self.position(node)?].as_ref()
    }

    /// Each service with its nodes, in cluster order.
    pub fn services(&self) -> Vec<(Name, Vec<Name>)> {
        let mut services: Vec<(Name, Vec<Name>)> = Vec::new();
        for Service { name, .. } in self.services.iter().flatten() {
            if services.iter().all(|(known, _)| known != name) {
                services.push((name.clone(), self.matching(|service| service.name == *name)));
            }
        }
        services
    }

    fn matching(&self, matches: impl Fn(&Service) -> bool) -> Vec<Name> {
        let nodes = self.names.iter().zip(&self.services);
        let found = nodes.filter(|(_, service)| service.as_ref().is_some_and(&matches));
        found.map(|(name, _)| name.clone()).collect()
    }

    /// The nodes that a word names, tried as a node, a service and a replica (`db-2`). Empty for an unknown
    /// word, and for a keyword that is no node's name.
    pub fn lookup(&self, word: &str) -> Vec<Name> {
        let name = match word.strip_prefix(EXPLICIT) {
            Some(name) => name,
            None if self.position(word).is_some() => return vec![word.into()],
            None if is_keyword(word) => return Vec::new(),
            None => word,
        };
        // Workloads for any target call the database nodes n1, n2 and so on.
        let mut numbered = (1..).zip(self.database()).filter(|_| self.has_pods());
        if let Some((_, pod)) = numbered.find(|(number, _)| word == format!("n{number}")) {
            return vec![pod.clone()];
        }
        let replicas = self.matching(|service| *service.name == *name);
        if replicas.is_empty() { self.matching(|it| it.replica_name() == name) } else { replicas }
    }

    /// The words that name nodes in a fault, for suggestions.
    pub fn words(&self) -> Vec<String> {
        let mut words: Vec<String> = self.names.iter().map(Name::to_string).collect();
        for (service, nodes) in self.services() {
            let is_plain = self.lookup(&service) == nodes;
            let word = if is_plain { service.to_string() } else { format!("{EXPLICIT}{service}") };
            if !words.contains(&word) {
                words.push(word);
            }
        }
        words
    }

    /// A node's name for people: `n1 (db)`, `n2 (db-2)`, `worker-1`.
    pub fn label(&self, node: &str) -> String {
        match self.alias(node) {
            Some(alias) => format!("{node} ({alias})"),
            None => node.into(),
        }
    }

    /// Its other name, or its service or replica, unless the node is named after it.
    pub fn alias(&self, node: &str) -> Option<String> {
        if let Some((_, alias)) = self.aliases.iter().find(|(name, _)| name == node) {
            return (alias != node).then(|| alias.to_string());
        }
        // A pod's name begins with that of its workload.
        let service = self.service(node).filter(|_| !self.has_pods())?;
        let alias = match self.matching(|other| other.name == service.name).len() {
            1 => service.name.to_string(),
            _ => service.replica_name(),
        };
        (alias != node && service.replica_name() != node).then_some(alias)
    }

    /// A fault's name with each node replaced by its [label](Self::label): `kill n1 (db)`, or
    /// `kill n1 (db, leader)`.
    pub fn labelled(&self, text: &str) -> String {
        let is_separator = |c: char| !c.is_alphanumeric() && !"-_./@".contains(c);
        let (mut labelled, mut rest) = (String::new(), text);
        while let Some(start) = rest.find(|c| !is_separator(c)) {
            let end = rest[start..].find(is_separator).map_or(rest.len(), |length| start + length);
            let alias = self.alias(&rest[start..end]);
            labelled += &rest[..end];
            rest = &rest[end..];
            match (alias, rest.strip_prefix(" (")) {
                (Some(alias), Some(note)) => {
                    labelled += &format!(" ({alias}, ");
                    rest = note;
                }
                (Some(alias), None) => labelled += &format!(" ({alias})"),
                (None, _) => {}
            }
        }
        labelled + rest
    }
}

impl Topology {
    /// From words such as `db* db* worker migrate!`: `*` marks a database node and `!` a job.
    pub fn of_services(words: &str) -> Topology {
        let mut replicas: Vec<(Service, NodeRole)> = Vec::new();
        for word in words.split(' ') {
            let role = match word.chars().last() {
                Some('*') => NodeRole::Database,
                Some('!') => NodeRole::Job,
                _ if word == "api-server" => NodeRole::ApiServer,
                _ => NodeRole::Supporting,
            };
            let name = word.trim_end_matches(['*', '!']);
            let earlier = replicas.iter().filter(|(it, _)| *it.name == *name).count();
            replicas.push((Service::new(name, earlier as u32 + 1), role));
        }
        let names = node_names(&replicas.iter().map(|(it, role)| (it, *role)).collect::<Vec<_>>());
        let nodes = names.into_iter().zip(replicas);
        Topology::new(nodes.map(|(name, (service, role))| (name, role, Some(service))))
    }
}

impl Topology {
    /// All nodes but setup jobs, the sidecars of pods and the API server.
    pub fn long_running(&self) -> &[Name] {
        let is_included =
            |node: &Name| self.role(node) <= Some(NodeRole::Supporting) && !self.is_sidecar(node);
        &self.all()[..self.all().partition_point(is_included)]
    }

    /// The nodes of each supporting service. A supporting node without a service counts as one.
    pub fn supporting_services(&self) -> Vec<Vec<Name>> {
        let service = |node: &Name| self.service(node).map_or(node, |it| &it.name).clone();
        let mut services: Vec<Vec<Name>> = Vec::new();
        for node in &self.long_running()[self.database().len()..] {
            match services.iter_mut().find(|nodes| service(&nodes[0]) == service(node)) {
                Some(nodes) => nodes.push(node.clone()),
                None => services.push(vec![node.clone()]),
            }
        }
        services
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_named_after_their_role_and_service() {
        for (services, names) in [
            ("web db* worker worker db* migrate!", "n1 n2 web worker-1 worker-2 migrate"),
            ("primary all clients n1 db*", "n1 primary-1 all-1 clients-1 n1-1"),
            ("worker worker worker-1", "worker-1-1 worker-2 worker-1"),
            ("My.App my-app a_b", "my-app-1 my-app a_b"),
        ] {
            assert_eq!(Topology::of_services(services).all().join(" "), names);
        }
    }

    #[test]
    fn keywords_select_from_the_database_or_else_from_all_services() {
        let selectable = |services| Topology::of_services(services).selectable().join(" ");
        assert_eq!(selectable("web db* migrate!"), "n1");
        assert_eq!(selectable("migrate! web db"), "web db");
        assert_eq!(Topology::of_services("migrate! web").role("migrate"), Some(NodeRole::Job));
    }

    #[test]
    fn a_word_names_a_node_a_service_or_a_replica() {
        let topology = Topology::of_services("primary* replica* replica* sentinel sentinel n1");
        for (word, nodes) in [
            ("n1", "n1"),
            ("service:n1", "n1-1"),
            ("sentinel", "sentinel-1 sentinel-2"),
            ("sentinel-2", "sentinel-2"),
            ("primary", ""),
            ("service:primary", "n1"),
            ("service:replica", "n2 n3"),
            ("replica-2", "n3"),
            ("sentinel-3", ""),
        ] {
            assert_eq!(topology.lookup(word).join(" "), nodes, "{word}");
        }
        assert_eq!(topology.services()[1], ("replica".into(), vec!["n2".into(), "n3".into()]));
    }

    #[test]
    fn labels_add_the_service_where_the_name_lacks_it() {
        let topology = Topology::of_services("db* cache* cache* worker worker");
        assert_eq!(
            topology.labelled("bridge n1: n3 | worker-1, n10 dir/n1"),
            "bridge n1 (db): n3 (cache-2) | worker-1, n10 dir/n1"
        );
        assert_eq!(topology.labelled("kill n1 (leader)"), "kill n1 (db, leader)");
        let named = Topology::of_services("primary* replica*");
        assert_eq!(named.labelled("n1 | n2 (leader)"), "n1 (primary) | n2 (replica, leader)");
    }
}
