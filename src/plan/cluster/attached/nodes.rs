//! Reads the `nodes` map of an existing cluster.

use std::path::PathBuf;

use splitbrain_checkers::history::Name;
use splitbrain_spec::{NodeSpec, Site};
use splitbrain_support::document::{Entry, Kind, Node};

use super::Access;
use super::values::{address_of, ip_of, port_of, process_of, ssh};
use crate::registry::Registry;
use crate::yaml::fields::{Field, Fields, Reader, Schema};
use crate::yaml::shape::Shape;

pub(super) const DOCKER: Schema =
    Schema { what: "`docker`", fields: &[("socket", "/var/run/docker.sock", Shape::Text)] };
const ADDRESS: Field = ("address", "127.0.0.1:7001", Shape::Text);
const PROCESS: Field = ("process", "4711", Shape::Count);
const BESIDE: Field = ("beside", "[8008]", Shape::List(&Shape::Count));
/// Marks of connections tell so many nodes of one host apart.
const MOST_LOCAL_NODES: usize = 15;

/// Reads the map of nodes.
pub(super) struct Nodes<'a> {
    pub reader: &'a Reader,
    pub access: Access,
    pub registry: &'a Registry<'a>,
    pub fields: &'a Fields<'a>,
}

impl Nodes<'_> {
    pub fn read(&self) -> Option<Vec<NodeSpec>> {
        let entry = self.fields.require("nodes")?;
        let entries = self.reader.entries(&entry.value, "nodes", &["NAME: ADDRESS:PORT"])?;
        if entries.is_empty() {
            self.reader.refuse(
                &entry.value.bytes,
                "`nodes` is empty",
                "a map such as `{ n1: 127.0.0.1:7001, ... }`",
            );
        }
        let mut nodes: Vec<NodeSpec> = Vec::new();
        let mut complete = true;
        for entry in entries {
            match valid_name(self.reader, entry).then(|| self.located(entry)).flatten() {
                Some(node) if self.is_new(entry, &node, &nodes) => nodes.push(node),
                _ => complete = false,
            }
        }
        complete &= self.add_supporting(&mut nodes);
        let count = nodes.len().max(entries.len());
        if self.access == Access::Local && count > MOST_LOCAL_NODES {
            let message = format!("too many nodes on one host: {count}");
            let accepted = format!("at most {MOST_LOCAL_NODES} with `access: local`");
            self.reader.refuse(&entry.key_bytes, message, accepted);
        }
        complete.then_some(nodes)
    }

    /// Whether no earlier node is the same; if one is, that is a mistake.
    pub fn is_new(&self, entry: &Entry, node: &NodeSpec, earlier: &[NodeSpec]) -> bool {
        let shared = |other: &&NodeSpec| {
            let is_same =
                other.port == node.port && (node.port.is_some() || other.site == node.site);
            other.ip == node.ip && (self.access != Access::Local || is_same)
        };
        let Some(other) = earlier.iter().find(shared) else { return true };
        let (message, accepted) = match self.access {
            Access::Local => ("address and port", "use a different port or address for each node"),
            _ => (
                "address",
                "use a different address for each node, or `access: local` for processes that \
                 share one",
            ),
        };
        let message = format!("{} and {} have the same {message}", other.name, node.name);
        self.reader.refuse(&entry.value.bytes, message, accepted);
        false
    }

    /// A database node with the entry's name, at the place that its value describes.
    pub fn located(&self, entry: &Entry) -> Option<NodeSpec> {
        let (address, fields) = match &entry.value.kind {
            Kind::Map(_) => (None, Some(&entry.value)),
            _ => (Some(&entry.value), None),
        };
        match self.access {
            Access::Docker => self.container(entry, address, fields),
            _ => self.process(entry, address, fields),
        }
    }

    /// A node with an address, and what else says where it is.
    fn process(
        &self,
        entry: &Entry,
        address: Option<&Node>,
        map: Option<&Node>,
    ) -> Option<NodeSpec> {
        let known: &[Field] = match self.access {
            Access::Ssh => {
                &[("address", "10.0.0.1:2379", Shape::Text), ("ssh", "{ host: db1 }", Shape::Any)]
            }
            Access::Local => &[ADDRESS, PROCESS, BESIDE],
            _ => &[ADDRESS, PROCESS],
        };
        let schema = Schema { what: "a node", fields: known };
        let fields = match map {
            Some(map) => Some(self.reader.fields(map, &entry.key_bytes, &schema)?),
            None => None,
        };
        let written = match (&fields, address) {
            (Some(fields), _) => &fields.require("address")?.value,
            (None, written) => written?,
        };
        let address = address_of(self.reader, written);
        let get = |name| fields.as_ref().and_then(|fields| fields.get(name));
        let site = match self.access {
            Access::Local => Some(Site::Local {
                process: match get("process") {
                    Some(entry) => Some(process_of(self.reader, &entry.value)?),
                    None => None,
                },
            }),
            Access::Ssh => {
                let host = address.as_ref().map(|(host, _)| host.clone());
                ssh(self.reader, self.fields.get("ssh"), get("ssh"), host).map(Site::Ssh)
            }
            _ => match get("process") {
                Some(entry) => {
                    process_of(self.reader, &entry.value).map(|process| Site::Namespace { process })
                }
                None => {
                    let message = "missing field `process`, which identifies the node's \
                                       network namespace";
                    let accepted =
                        "add its process ID: `{ address: 10.0.0.1:2379, process: 4711 }`";
                    self.reader.refuse(&entry.value.bytes, message, accepted);
                    None
                }
            },
        };
        let beside = (self.access == Access::Local).then(|| get(BESIDE.0)).flatten();
        let beside = beside.map_or(&[][..], |entry| entry.value.one_or_many());
        let beside = Vec::from_iter(beside.iter().map(|port| port_of(self.reader, port)));
        let ((_, address), beside) = (address?, beside.into_iter().collect::<Option<_>>()?);
        let (ip, port) = (*address.ip(), Some(address.port()));
        Some(NodeSpec { beside, ..NodeSpec::database(Name::from(&*entry.key), ip, port, site?) })
    }

    /// A container, which is looked up.
    fn container(
        &self,
        entry: &Entry,
        written: Option<&Node>,
        map: Option<&Node>,
    ) -> Option<NodeSpec> {
        let reader = self.reader;
        let example = "redis-1:6379";
        let schema = Schema {
            what: "a node",
            fields: &[
                ("container", "redis-1", Shape::Text),
                ("port", "6379", Shape::Count),
                ("ip", "172.18.0.2", Shape::Text),
            ],
        };
        let (container, port, ip, bytes) = match (written, map) {
            (Some(written), _) => {
                let text = reader.text(written, "a node", example)?;
                let parts = text.rsplit_once(':').map(|(name, port)| (name, port.parse::<u16>()));
                let Some((name, Ok(port))) = parts else {
                    let message = format!("`{text}` is not of the form CONTAINER:PORT");
                    reader.refuse(&written.bytes, message, format!("a value such as `{example}`"));
                    return None;
                };
                (name.to_string(), port, None, written.bytes.clone())
            }
            (None, map) => {
                let fields = reader.fields(map?, &entry.key_bytes, &schema)?;
                let named = &fields.require("container")?.value;
                let container = reader.text(named, "container", "redis-1")?;
                let port = port_of(reader, &fields.require("port")?.value)?;
                let ip = match fields.get("ip") {
                    Some(entry) => Some(ip_of(reader, &entry.value)?),
                    None => None,
                };
                (container, port, ip, named.bytes.clone())
            }
        };
        let socket = self.socket()?;
        let found = (self.registry.find_container)(socket.as_deref(), &container);
        let refuse = |message: String, accepted: &str| reader.refuse(&bytes, message, accepted);
        let (process, found_ip) = match found {
            Ok(found) => found,
            Err(reason) => {
                refuse(reason, "the name of a running container (see `docker ps`)");
                return None;
            }
        };
        let Some(ip) = ip.or(found_ip) else {
            let message = format!("the container `{container}` has no IPv4 address of its own");
            refuse(
                message,
                "add its address: `{ container: redis-1, port: 6379, ip: 172.18.0.2 }`",
            );
            return None;
        };
        let site = Site::Docker { container, process, socket };
        Some(NodeSpec::database(Name::from(&*entry.key), ip, Some(port), site))
    }

    /// Where the engine listens; `Some(None)`: where it usually does.
    fn socket(&self) -> Option<Option<PathBuf>> {
        let Some(entry) = self.fields.get("docker") else { return Some(None) };
        let fields = self.reader.fields(&entry.value, &entry.key_bytes, &DOCKER)?;
        match fields.get("socket") {
            Some(entry) => {
                let text = self.reader.text(&entry.value, "socket", "/var/run/docker.sock")?;
                Some(Some(PathBuf::from(text)))
            }
            None => Some(None),
        }
    }
}

/// Whether the entry's key can name a node or a service. If not, that is an error.
pub(super) fn valid_name(reader: &Reader, entry: &Entry) -> bool {
    let name = &entry.key;
    let letters = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let is_valid = name.len() <= 32
        && name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(letters);
    if !is_valid {
        reader.refuse(
            &entry.key_bytes,
            format!("invalid node name `{name}`"),
            "up to 32 characters from a-z, 0-9 and `-`, starting with a letter, such as `n1`",
        );
    }
    is_valid
}
