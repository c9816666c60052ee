//! `--attach`, `--compose` and `--kube`, which replace the `access` and `nodes` of a target file.

use std::net::SocketAddrV4;
use std::ops::Range;
use std::path::Path;

use splitbrain_spec::cluster::url::{Protocol, is_url};
use splitbrain_spec::{Clients, NodeSpec, PodSelection, TargetRef};
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::netns;

use super::compose::{self, DriverPort};
use super::nodes::DOCKER;
use super::supporting::{FIELD as SUPPORTING, SENTINEL};
use super::values::address_of;
use super::{Access, Attached, FIELDS, Rejection, clients, kube, read_nodes};
use crate::cluster::layer::NodeCount;
use crate::cluster::recipe::Recipe;
use crate::cluster::storage::{self, Candidate};
use crate::registry::Registry;
use crate::yaml::fields::{Reader, Schema};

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

/// The target file `driver: NAME`. A URL configures the client as a section does, which leaves settings such as
/// the isolation level to the server.
pub(crate) fn driver_only(target: &TargetRef, bytes: &Range<usize>) -> Node {
    let name = &*target.base;
    // These two have no setting that a server could decide, and `etcd` is no driver.
    let url = target
        .source
        .url()
        .filter(|it| ![Protocol::Etcd, Protocol::Memcached].contains(&it.protocol));
    let has_section = url.is_some_and(|url| url.protocol.driver() == name);
    let section = has_section.then(|| entry(name, map(Vec::new(), bytes)));
    map([entry("driver", text(name, bytes))].into_iter().chain(section).collect(), bytes)
}

impl Flag<'_> {
    /// Addresses of this host are `access: local`. Any others must be in its network namespaces. `supporting` has
    /// the values of that flag, which add to the field of the target file, whose errors go to `file`.
    pub fn attach(&self, file: &Reader, list: &str, supporting: &[String], recipe: &mut Recipe) {
        let nodes = match is_url(list) {
            true => self.apply_url(list, recipe),
            false => Some(items(list, self.bytes.start)),
        };
        let Some(nodes) = nodes else { return };
        // Collected first, so that every invalid address is reported.
        let addresses = Vec::from_iter(nodes.iter().map(|node| self.address(node)));
        let Some(addresses) = addresses.into_iter().collect::<Option<Vec<_>>>() else { return };
        let place = |node: Node| self.placed(node, addresses[0]);
        let nodes = Vec::from_iter(nodes.into_iter().map(place));
        let mut services = self.services(file, supporting, self.bytes.start + list.len(), recipe);
        let mut is_valid = true;
        for service in &mut services {
            let nodes = service.value.one_or_many().iter().cloned();
            let placed = Vec::from_iter(nodes.map(|it| self.supporting(it).and_then(place)));
            is_valid &= placed.iter().all(Option::is_some);
            service.value.kind = Kind::List(placed.into_iter().flatten().collect());
        }
        if let Some(nodes) = nodes.into_iter().collect::<Option<Vec<_>>>().filter(|_| is_valid) {
            let is_local = netns::is_own((*addresses[0].ip()).into());
            self.read(if is_local { "local" } else { "namespace" }, nodes, services, recipe);
        }
    }

    /// Rejects the name of a program, which may run several times.
    fn supporting(&self, node: Node) -> Option<Node> {
        let Some(name) = node.as_text().filter(|it| !it.contains(':')) else { return Some(node) };
        let message = format!("`{name}` is neither HOST:PORT nor a process ID");
        let advice = "use `--supporting NAME=HOST:PORT,...`, or `--supporting NAME=PID,...` for local processes";
        self.line.refuse(&node.bytes, message, advice);
        None
    }

    /// The node as a target file has it. It must be of the same kind as the `first` one.
    fn placed(&self, node: Node, first: SocketAddrV4) -> Option<Node> {
        if node.as_text().is_none() {
            return Some(node);
        }
        let address = self.address(&node)?;
        let (own, other) = match [first, address].map(|it| netns::is_own((*it.ip()).into())) {
            [true, true] => return Some(node),
            [false, false] => return self.in_namespace((address, node)),
            [true, false] => (first, address),
            [false, true] => (address, first),
        };
        self.line.refuse(
            &node.bytes,
            format!("{own} is an address of this host, but {other} is not"),
            "use only addresses of this host, or only addresses in its network namespaces",
        );
        None
    }

    /// The supporting services of the target file, with those of each `[SERVICE=]NODE,...` in `flags`. These
    /// follow the position `end` of the line.
    fn services(
        &self,
        file: &Reader,
        flags: &[String],
        mut end: usize,
        recipe: &Recipe,
    ) -> Vec<Entry> {
        let field = self.file.entry(SUPPORTING.0);
        let written = field.and_then(|it| file.entries(&it.value, SUPPORTING.0, &["SERVICE"]));
        let mut services = written.unwrap_or_default().to_vec();
        services.iter_mut().for_each(|service| service.place_at(&self.bytes));
        let unnamed = if recipe.driver == "redis-sentinel" { SENTINEL } else { SUPPORTING.0 };
        for flag in flags {
            end += " --supporting ".len() + flag.len();
            let (name, list) = flag.split_once('=').unwrap_or((unnamed, flag));
            let process = |node: Node| match node.as_text().map(str::parse::<u32>) {
                Some(Ok(process)) => Node { kind: Kind::Number(process.into()), ..node },
                _ => node,
            };
            let earlier = services.extract_if(.., |service| service.key == name).next();
            let earlier = earlier.iter().flat_map(|service| service.value.one_or_many()).cloned();
            let nodes = earlier.chain(items(list, end - list.len()).into_iter().map(process));
            let bytes = end - flag.len()..end;
            services.push(entry(name, Node { bytes, kind: Kind::List(nodes.collect()) }));
        }
        services
    }

    /// `selection` is a path, `PROJECT` or `PROJECT/SERVICE[:PORT],...`. Returns the project's name.
    pub fn compose(
        &self,
        selection: &str,
        url: Option<&str>,
        recipe: &mut Recipe,
    ) -> Option<String> {
        if let Some(url) = url {
            let start = self.bytes.end + " --attach ".len();
            Flag { bytes: start..start + url.len(), ..*self }.apply_url(url, recipe)?;
        }
        let hosts = recipe.url.as_ref().map(|url| &url.hosts[..]).unwrap_or_default();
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
                hosts,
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
            self.line.refuse(&node.bytes, "this address must be HOST:PORT, not a URL", advice);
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
                "use a target file with `access: ssh` for other hosts (docs/existing-cluster.md)",
            ),
            Err(error) => (
                format!("cannot connect to {address}: {error}"),
                "check the address and the server. For other hosts, use a target file with \
                 `access: ssh` (docs/existing-cluster.md)",
            ),
        };
        let advice = format!(
            "{advice}. For Kubernetes pods and Services, use `--kube` (docs/existing-cluster.md)"
        );
        self.line.refuse(&bytes, message, advice);
        None
    }

    /// Names the nodes n1, n2, ... and reads them with the file's fields that affect them.
    fn read(&self, access: &str, nodes: Vec<Node>, services: Vec<Entry>, recipe: &mut Recipe) {
        let nodes = (1..).zip(nodes).map(|(number, node)| entry(&format!("n{number}"), node));
        let mut entries = vec![
            entry("access", text(access, &self.bytes)),
            entry("nodes", map(nodes.collect(), &self.bytes)),
        ];
        entries.extend(
            (!services.is_empty()).then(|| entry(SUPPORTING.0, map(services, &self.bytes))),
        );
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

pub(super) fn text(text: &str, bytes: &Range<usize>) -> Node {
    Node { bytes: bytes.clone(), kind: Kind::Text(text.into()) }
}

pub(super) fn map(entries: Vec<Entry>, bytes: &Range<usize>) -> Node {
    Node { bytes: bytes.clone(), kind: Kind::Map(entries) }
}

pub(super) fn entry(key: &str, value: Node) -> Entry {
    Entry { key: key.into(), key_bytes: value.bytes.clone(), value }
}

/// The items of a list with commas that begins at `start`.
fn items(list: &str, mut start: usize) -> Vec<Node> {
    let item = |item: &str| {
        let bytes = start..start + item.len();
        start = bytes.end + 1;
        text(item.trim(), &bytes)
    };
    list.split(',').map(item).collect()
}
