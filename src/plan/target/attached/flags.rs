//! `--attach`, `--compose` and `--kube`, which replace the `access` and `nodes` of a target file.

use std::net::SocketAddrV4;
use std::ops::Range;
use std::path::Path;

use super::compose::{self, DriverPort};
use super::nodes::DOCKER;
use super::values::address_of;
use super::{Access, Attached, FIELDS, Rejection, clients, kube, read_nodes};
use crate::document::{Entry, Kind, Node};
use crate::plan::registry::Registry;
use crate::plan::target::layer::NodeCount;
use crate::plan::target::recipe::Recipe;
use crate::plan::target::storage::{self, Candidate};
use crate::plan::yaml::fields::{Reader, Schema};
use crate::spec::{Clients, NodeSpec, PodSelection};
use crate::support::netns;

/// A flag that supplies the nodes of an existing cluster.
pub struct Flag<'a> {
    /// Collects the errors.
    pub line: &'a Reader,
    /// The position of the flag's value in `line`.
    pub bytes: Range<usize>,
    /// The file that `--target` names.
    pub file: &'a Node,
    pub registry: &'a Registry<'a>,
    /// The nodes of a session in progress, which replace the discovery of containers and pods.
    pub(crate) pinned: Option<&'a [NodeSpec]>,
}

/// The target file `driver: NAME`.
pub fn driver_only(name: &str, bytes: &Range<usize>) -> Node {
    map(vec![entry("driver", text(name, bytes))], bytes)
}

impl Flag<'_> {
    /// Addresses of this host are `access: local`. Any others must be in its network namespaces.
    pub fn attach(&self, list: &str, recipe: &mut Recipe) {
        let mut start = self.bytes.start;
        let item = |item: &str| {
            let bytes = start..start + item.len();
            start = bytes.end + 1;
            let node = text(item.trim(), &bytes);
            Some((self.address(&node)?, node))
        };
        // Collected first, so that every invalid address is reported.
        let nodes: Vec<_> = list.split(',').map(item).collect();
        let Some(nodes) = nodes.into_iter().collect::<Option<Vec<_>>>() else { return };
        let (own, other): (Vec<_>, Vec<_>) =
            nodes.into_iter().partition(|(address, _)| netns::is_own((*address.ip()).into()));
        match (own.first(), other.first()) {
            (_, None) => self.read("local", own.into_iter().map(|(_, node)| node), recipe),
            (None, _) => {
                let nodes: Vec<_> = other.into_iter().map(|it| self.in_namespace(it)).collect();
                if let Some(nodes) = nodes.into_iter().collect::<Option<Vec<_>>>() {
                    self.read("namespace", nodes, recipe);
                }
            }
            (Some((own, _)), Some((other, node))) => self.line.refuse(
                &node.bytes,
                format!("{own} is an address of this host, but {other} is not"),
                "use only addresses of this host, or only addresses in its network namespaces",
            ),
        }
    }

    /// `selection` is a path, `PROJECT` or `PROJECT/SERVICE[:PORT],...`. Returns the project's name.
    pub fn compose(&self, selection: &str, recipe: &mut Recipe) -> Option<String> {
        let docker = self.kept("docker");
        let fields =
            docker.as_ref().and_then(|it| self.line.fields(&it.value, &self.bytes, &DOCKER));
        let socket = fields.as_ref().and_then(|fields| fields.get("socket"));
        let socket = socket.and_then(|it| self.line.text(&it.value, "socket", "/run/docker.sock"));
        let clients = match self.kept("clients") {
            Some(entry) => clients(self.line, &entry, Access::Docker)?,
            None => Clients::Outside,
        };
        let socket = socket.as_deref().map(Path::new);
        let find_storage = |candidates: &[Candidate]| match self.kept(storage::FIELD.0) {
            Some(entry) => storage::read(self.line, &entry, candidates),
            None => storage::recognise(&recipe.driver, candidates),
        };
        let discovered = match self.pinned {
            Some(nodes) => Ok((selection.into(), nodes.to_vec())),
            None => compose::discover(
                selection,
                socket,
                driver_port(recipe),
                self.registry,
                find_storage,
            ),
        };
        match discovered {
            Ok((project, nodes)) => {
                recipe.base.nodes = Some(NodeCount::Fixed(nodes.len()));
                recipe.attached = Some(Attached { nodes, clients });
                Some(project)
            }
            Err(errors) => {
                for Rejection { message, advice } in errors {
                    self.line.refuse(&self.bytes, message, advice);
                }
                None
            }
        }
    }

    /// The flags override the section `kubernetes` of the target file, whose errors go to `file`.
    pub(crate) fn kube(&self, file: &Reader, flags: &PodSelection, recipe: &mut Recipe) {
        let section = match self.file.entry(kube::FIELD.0) {
            Some(entry) => kube::read_section(file, entry, &[]),
            None => Some(PodSelection::default()),
        };
        let Some(selection) = section.map(|it| flags.clone().or(it)) else { return };
        if self
            .kept("clients")
            .is_none_or(|it| clients(self.line, &it, Access::Kubernetes).is_some())
        {
            let storage = self.kept(storage::FIELD.0);
            kube::attach(self.line, &self.bytes, &selection, storage.as_ref(), self.pinned, recipe);
        }
    }

    /// For a file with `access: kubernetes`. It is read again for each run of a campaign, so it must not depend
    /// on the current context.
    pub fn pods_of_file(&self, file: &Reader, recipe: &mut Recipe) {
        if let Some(entry) = self.file.entry(kube::FIELD.0)
            && let Some(selection) =
                kube::read_section(file, entry, &["pods", "context", "namespace"])
        {
            let storage = self.file.entry(storage::FIELD.0);
            kube::attach(file, &entry.key_bytes, &selection, storage, self.pinned, recipe);
        }
    }

    /// A field of the target file that applies to the flag's nodes.
    fn kept(&self, field: &str) -> Option<Entry> {
        let mut entry = self.file.entry(field)?.clone();
        entry.place_at(&self.bytes);
        Some(entry)
    }

    fn address(&self, node: &Node) -> Option<SocketAddrV4> {
        if let Some((_, rest)) = node.as_text()?.split_once("://") {
            let address = rest.rsplit('@').next().and_then(|it| it.split('/').next());
            let advice = format!("use `{}`", address.unwrap_or(rest));
            self.line.refuse(&node.bytes, "`--attach` takes HOST:PORT, not a URL", advice);
            return None;
        }
        address_of(self.line, node).map(|(_, address)| address)
    }

    fn in_namespace(&self, (address, node): (SocketAddrV4, Node)) -> Option<Node> {
        let bytes = node.bytes.clone();
        let (message, advice) = match netns::namespace_of(address) {
            Ok(Some(process)) => {
                let process = Node { bytes: bytes.clone(), kind: Kind::Number(process.into()) };
                return Some(map(vec![entry("address", node), entry("process", process)], &bytes));
            }
            Ok(None) => (
                format!("the server at {address} is not on this host"),
                "use a target file with `access: ssh` for other hosts (docs/attach.md)",
            ),
            Err(error) => (
                format!("cannot connect to {address}: {error}"),
                "check the address and the server. For other hosts, use a target file with \
                 `access: ssh` (docs/attach.md)",
            ),
        };
        let advice = format!(
            "{advice}. For Kubernetes pods and Services, use `--kube` (docs/kubernetes.md)"
        );
        self.line.refuse(&bytes, message, advice);
        None
    }

    /// Names the nodes n1, n2, ... and reads them with the file's fields that affect them.
    fn read(&self, access: &str, nodes: impl IntoIterator<Item = Node>, recipe: &mut Recipe) {
        let nodes = (1..).zip(nodes).map(|(number, node)| entry(&format!("n{number}"), node));
        let mut entries = vec![
            entry("access", text(access, &self.bytes)),
            entry("nodes", map(nodes.collect(), &self.bytes)),
        ];
        entries.extend(["clients", storage::FIELD.0].into_iter().filter_map(|it| self.kept(it)));
        let (root, schema) =
            (map(entries, &self.bytes), Schema { what: "a target", fields: &FIELDS });
        if let Some(fields) = self.line.fields(&root, &self.bytes, &schema) {
            read_nodes(self.line, &fields, self.registry, recipe);
        }
    }
}

fn driver_port(recipe: &Recipe) -> DriverPort {
    if recipe.driver.is_empty() {
        return DriverPort::NoDriver;
    }
    recipe.driver_port().map_or(DriverPort::Unknown, DriverPort::Known)
}

fn text(text: &str, bytes: &Range<usize>) -> Node {
    Node { bytes: bytes.clone(), kind: Kind::Text(text.into()) }
}

fn map(entries: Vec<Entry>, bytes: &Range<usize>) -> Node {
    Node { bytes: bytes.clone(), kind: Kind::Map(entries) }
}

fn entry(key: &str, value: Node) -> Entry {
    Entry { key: key.into(), key_bytes: value.bytes.clone(), value }
}
