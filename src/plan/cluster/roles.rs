//! The field `roles` of a target file: which nodes vote, hold data and serve clients.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use splitbrain_checkers::history::Name;
use splitbrain_spec::{NodeRole, ROLE_NAMES, Topology};
use splitbrain_support::names::instead_of;
use splitbrain_targets::members::Roles;

use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::shape::Shape;

pub const FIELD: Field = (
    "roles",
    "{ n2: [data, clients], n3: [votes] }",
    Shape::Named(&Shape::Words(|| ROLE_NAMES.into())),
);

/// The roles that a target file states.
#[derive(Debug, Clone, Default)]
pub struct StatedRoles {
    /// The position of the field's name.
    bytes: Range<usize>,
    entries: Vec<Statement>,
}

#[derive(Debug, Clone)]
struct Statement {
    /// A node, a service or a replica.
    name: String,
    bytes: Range<usize>,
    /// `None` if they have an error.
    roles: Option<Roles>,
}

impl StatedRoles {
    pub fn read(reader: &Reader, fields: &Fields) -> StatedRoles {
        let Some(field) = fields.get(FIELD.0) else { return StatedRoles::default() };
        let known = ROLE_NAMES.map(|name| (name, name));
        let mut entries = Vec::new();
        for entry in reader.entries(&field.value, "`roles`", &["n1", "n2"]).unwrap_or_default() {
            let items = entry.value.one_or_many();
            let words = Vec::from_iter(items.iter().map(|it| reader.word(it, "role", &known)));
            let roles = words.into_iter().collect::<Option<Vec<_>>>().map(|words| {
                let [votes, data, clients] = ROLE_NAMES.map(|name| words.contains(&name));
                Roles::new(votes, data, clients)
            });
            entries.push(Statement {
                name: entry.key.clone(),
                bytes: entry.key_bytes.clone(),
                roles,
            });
        }
        StatedRoles { bytes: field.key_bytes.clone(), entries }
    }

    /// The roles of each node that is named. A node's own entry outranks that of its service.
    pub(crate) fn by_node(&self, topology: &Topology) -> BTreeMap<Name, Roles> {
        let named =
            self.entries.iter().filter_map(|it| Some((topology.lookup(&it.name), it.roles?)));
        let mut named = Vec::from_iter(named);
        named.sort_by_key(|(nodes, _)| Reverse(nodes.len()));
        let each =
            |(nodes, roles): (Vec<Name>, Roles)| nodes.into_iter().map(move |it| (it, roles));
        named.into_iter().flat_map(each).collect()
    }

    /// Rejects unknown names and roles that cannot be tested. `topology` has the stated roles.
    pub(crate) fn validate(&self, reader: &Reader, topology: &Topology) {
        if self.entries.is_empty() {
            return;
        }
        if topology.database().is_empty() {
            let message = "`roles` requires a driver";
            return reader.refuse(&self.bytes, message, "add `driver`, or remove `roles`");
        }
        self.entries.iter().for_each(|entry| entry.validate(reader, topology));
        if topology.serving().is_empty() {
            let accepted = "add `clients` to the roles of a database node";
            reader.refuse(&self.bytes, "no node serves clients", accepted);
        }
        if !topology.all().iter().any(|node| topology.roles(node).data) {
            reader.refuse(&self.bytes, "no node holds data", "add `data` to the roles of a node");
        }
    }
}

impl Statement {
    fn validate(&self, reader: &Reader, topology: &Topology) {
        let Statement { name, bytes, roles } = self;
        let Some(kind) = topology.lookup(name).first().and_then(|node| topology.role(node)) else {
            let words = topology.words();
            let accepted = instead_of(name, words.iter().map(String::as_str));
            return reader.refuse(bytes, format!("unknown node or service `{name}`"), accepted);
        };
        match kind {
            NodeRole::Job | NodeRole::ApiServer => {
                let what = if kind == NodeRole::Job { "a setup job" } else { "the API server" };
                reader.refuse(
                    bytes,
                    format!("`{name}` is {what}, which has no roles"),
                    "remove it",
                );
            }
            NodeRole::Supporting if roles.is_some_and(|roles| roles.clients) => reader.refuse(
                bytes,
                format!("`{name}` cannot serve clients: the driver does not connect to it"),
                "remove `clients`, or make it a database node",
            ),
            NodeRole::Supporting | NodeRole::Database => {}
        }
    }
}
