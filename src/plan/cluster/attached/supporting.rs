//! Reads the supporting nodes of an existing cluster that is no Compose project: the field `supporting`.
//!
//! The driver `redis-sentinel` uses the services whose names end with `sentinel`.

use std::net::Ipv4Addr;

use splitbrain_checkers::history::Name;
use splitbrain_faults::Network;
use splitbrain_spec::{NodeRole, NodeSpec, Service, Site, node_names};
use splitbrain_support::document::{Entry, Kind};

use super::Access;
use super::nodes::{Nodes, valid_name};
use super::values::process_of;
use crate::yaml::fields::Field;
use crate::yaml::shape::Shape;

pub const FIELD: Field =
    ("supporting", "{ sentinel: [127.0.0.1:26379, 127.0.0.1:26380] }", Shape::Named(&Shape::Any));

/// The service of the sentinels, which the driver `redis-sentinel` asks for the primary.
pub const SENTINEL: &str = "sentinel";

impl Nodes<'_> {
    /// Appends them to the database nodes. Returns whether all are valid.
    pub(super) fn add_supporting(&self, nodes: &mut Vec<NodeSpec>) -> bool {
        let Some(field) = self.fields.get(FIELD.0) else { return true };
        let example = ["SERVICE: [ADDRESS:PORT, ...]"];
        let Some(services) = self.reader.entries(&field.value, FIELD.0, &example) else {
            return false;
        };
        let mut listed = Vec::new();
        for entry in services {
            if entry.value.one_or_many().is_empty() {
                let message = format!("the service `{}` has no nodes", entry.key);
                self.reader.refuse(&entry.value.bytes, message, "list its addresses, or remove it");
            }
            let numbered = (1..).zip(entry.value.one_or_many());
            listed
                .extend(numbered.map(|(number, it)| (Service::new(&entry.key, number), entry, it)));
        }
        let names =
            node_names(&Vec::from_iter(listed.iter().map(|it| (&it.0, NodeRole::Supporting))));
        let mut is_valid = services.iter().filter(|it| !valid_name(self.reader, it)).count() == 0;
        for (name, (service, entry, value)) in names.into_iter().zip(listed) {
            if nodes.iter().any(|node| node.name == name) {
                let message = format!("`{name}` is also the name of a database node");
                self.reader.refuse(&entry.key_bytes, message, "rename the service or the node");
                is_valid = false;
            }
            let entry = Entry { key: name.to_string(), value: value.clone(), ..entry.clone() };
            match self.supporting_node(name, &entry, service, nodes) {
                Some(node) => nodes.push(node),
                None => is_valid = false,
            }
        }
        is_valid
    }

    fn supporting_node(
        &self,
        name: Name,
        entry: &Entry,
        mut service: Service,
        earlier: &[NodeSpec],
    ) -> Option<NodeSpec> {
        let node = match entry.value.kind {
            // A failover script may listen on no port.
            Kind::Number(_) if self.access == Access::Local => {
                let site = Site::Local { process: Some(process_of(self.reader, &entry.value)?) };
                NodeSpec::database(name, Ipv4Addr::LOCALHOST, None, site)
            }
            _ => self.located(entry)?,
        };
        let shares_network = |other: &&NodeSpec| {
            matches!(self.access, Access::Namespace | Access::Ssh) && other.ip == node.ip
        };
        match earlier.iter().find(shares_network) {
            Some(owner) if earlier.iter().all(|it| it.address() != node.address()) => {
                service.network = Network::Of(owner.name.clone());
            }
            _ if self.is_new(entry, &node, earlier) => {}
            _ => return None,
        }
        service.ports.extend(node.port);
        service.is_sentinel = service.name.ends_with(SENTINEL);
        Some(NodeSpec { role: NodeRole::Supporting, service: Some(service), ..node })
    }
}
