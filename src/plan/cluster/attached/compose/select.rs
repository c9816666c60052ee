//! Decides which containers of a Compose project are database nodes. Pure.
//!
//! A missing database node would have no clients and no checks, and an extra one would fail them. So a
//! doubtful project is rejected, and the user names its services.

use std::collections::BTreeSet;

use splitbrain_support::names::instead_of;
use splitbrain_support::text;

use super::Rejection;
use super::container::Container;
use crate::cluster::naming::{leading_words, repository, stem};

/// The port on which the target's driver connects by default.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DriverPort {
    NoDriver,
    Unknown,
    Known(u16),
}

/// A container that is called n1, n2, ...
#[derive(Debug, Clone, Copy)]
pub struct Selected<'a> {
    pub container: &'a Container,
    pub port: u16,
    /// If not, it is a supporting node that the selection lists.
    pub is_database: bool,
}

type Nodes<'a> = Result<Vec<Selected<'a>>, Vec<Rejection>>;

pub fn sort(containers: &mut [Container]) {
    // By length, so that `db-10` follows `db-9`.
    containers.sort_by_key(|it| (it.stem().to_string(), it.name.len(), it.name.clone()));
}

/// `services` is `SERVICE[:PORT],...`. The containers are [sorted](sort).
pub fn nodes<'a>(
    project: &str,
    services: Option<&str>,
    port: DriverPort,
    containers: &'a [Container],
) -> Nodes<'a> {
    match (services, port) {
        (None, DriverPort::NoDriver) => Ok(Vec::new()),
        (None, DriverPort::Unknown) => Err(vec![no_port(project)]),
        (None, DriverPort::Known(port)) => discovered(project, port, containers),
        (Some(_), DriverPort::NoDriver) => Err(vec![Rejection::new(
            "a list of services selects the database nodes, which requires `--target`",
            format!("add `--target`, or use `--compose {project}` and name services in the faults"),
        )]),
        (Some(services), DriverPort::Unknown) => named(project, services, None, containers),
        (Some(services), DriverPort::Known(port)) => {
            named(project, services, Some(port), containers)
        }
    }
}

/// As [`nodes`], with the port of the servers that the `hosts` of a URL lead to. Behind a proxy or a
/// sentinel, the servers have the `usual` port.
pub fn nodes_at<'a>(
    project: &str,
    hosts: &[String],
    usual: DriverPort,
    containers: &'a [Container],
) -> Nodes<'a> {
    let servers = containers.iter().filter(|it| !it.holds_no_data() && !it.has_joined());
    let addressed = servers.filter_map(|it| {
        Some(Selected::database(it, hosts.iter().find_map(|host| it.port_at(host))?))
    });
    let on_one_port = match Vec::from_iter(addressed) {
        addressed if addressed.is_empty() => nodes(project, None, usual, containers),
        addressed if addressed.iter().all(|it| it.port == addressed[0].port) => {
            discovered(project, addressed[0].port, containers)
        }
        addressed => return Ok(addressed),
    };
    on_one_port.or_else(|errors| on_own_ports(hosts, containers).ok_or(errors))
}

/// The servers that run the same program as the container of the URL, which may be a sentinel, each on its only
/// port. `None` if one of them is down or has several.
fn on_own_ports<'a>(hosts: &[String], containers: &'a [Container]) -> Option<Vec<Selected<'a>>> {
    let entry = containers.iter().find(|it| hosts.iter().any(|host| it.port_at(host).is_some()))?;
    let servers = containers.iter().filter(|it| !it.holds_no_data() && !it.has_joined());
    let is_listening = |it: &&Container| it.state.as_ref().is_ok_and(|it| !it.ports.is_empty());
    let first = servers.clone().filter(is_listening).find(|it| it.runs_the_same_as(entry))?;
    let members = servers.filter(|it| it.resembles(first));
    let on_only_port = |it: &'a Container| match Vec::from_iter(&it.state.as_ref().ok()?.ports)[..]
    {
        [port] => Some(Selected::database(it, *port)),
        _ => None,
    };
    members.map(on_only_port).collect()
}

fn named<'a>(
    project: &str,
    services: &str,
    port: Option<u16>,
    containers: &'a [Container],
) -> Nodes<'a> {
    let (mut nodes, mut errors) = (Vec::<Selected>::new(), Vec::new());
    for item in services.split(',').map(str::trim) {
        let (service, port) = match item.split_once(':') {
            Some((service, written)) => {
                let invalid =
                    |_| Rejection::new(format!("invalid port in `{item}`"), "SERVICE:PORT");
                (service, written.parse().map_err(invalid))
            }
            None => (item, port.ok_or_else(|| no_port(project))),
        };
        let own: Vec<_> = containers.iter().filter(|it| it.service == service).collect();
        if own.is_empty() {
            let known: BTreeSet<&str> = containers.iter().map(|it| &*it.service).collect();
            let message = format!("the project `{project}` has no service `{service}`");
            errors.push(Rejection::new(message, instead_of(service, known)));
        }
        if nodes.iter().any(|it| it.container.service == service) {
            errors.push(Rejection::new(
                format!("`{service}` is listed twice"),
                "remove one of the two",
            ));
        }
        match port {
            Ok(port) => nodes.extend(own.iter().map(|it| Selected::database(it, port))),
            Err(error) => errors.push(error),
        }
    }
    errors.dedup();
    // A coordinator may be listed with the database, as in `patroni1,patroni2,etcd:2379`.
    if let Some(database) = nodes.iter().find(|it| Some(it.port) == port).copied() {
        for node in &mut nodes {
            let (own, other) = (node.container, database.container);
            let is_same_program = own.program().first() == other.program().first()
                && own.is_sentinel() == other.is_sentinel();
            node.is_database =
                node.port == database.port || own.stem() == other.stem() || is_same_program;
        }
    }
    if errors.is_empty() { Ok(nodes) } else { Err(errors) }
}

fn discovered<'a>(project: &str, port: u16, containers: &'a [Container]) -> Nodes<'a> {
    let candidates = containers.iter().filter(|it| !it.holds_no_data() && !it.has_joined());
    // The shards behind a mongos have its image, and often its port.
    let has_routers = containers.iter().any(|it| it.is_mongos() && it.listens_on(port));
    let candidates = candidates.filter(|it| !has_routers || it.is_mongos());
    let (nodes, others): (Vec<_>, Vec<_>) = candidates.partition(|it| it.listens_on(port));
    let Some(first) = nodes.first() else {
        let states: Vec<String> =
            containers.iter().map(|it| format!("{} ({})", it.name, it.status())).collect();
        return Err(vec![Rejection::new(
            format!("no database in `{project}` listens on port {port}: {}", states.join(", ")),
            format!(
                "check `--target`, wait for the servers to start, or name the nodes: `--compose \
                 {project}/SERVICE:PORT,...`"
            ),
        )]);
    };
    // `port` may be that of a URL, and a service without one would get the driver's.
    let naming = |nodes: &[&Container]| {
        let item = |it: &&Container| match it.nearest_port(port) {
            Some(own) => format!("{}:{own}", it.service),
            None => it.service.clone(),
        };
        let mut services: Vec<String> = nodes.iter().map(item).collect();
        services.dedup();
        format!("`--compose {project}/{}`", services.join(","))
    };
    if let Some(other) = nodes.iter().find(|it| !it.runs_the_same_as(first)) {
        return Err(vec![Rejection::new(
            format!(
                "{} and {} both listen on port {port}, but run different programs",
                first.name, other.name
            ),
            format!("remove all but the database's services from {}", naming(&nodes)),
        )]);
    }
    let resembles = |it: &&Container| nodes.iter().any(|node| it.resembles(node));
    let missing: Vec<&Container> = others.into_iter().filter(resembles).collect();
    if missing.is_empty() {
        return Ok(nodes.iter().map(|it| Selected::database(it, port)).collect());
    }
    let states: Vec<String> =
        missing.iter().map(|it| format!("{} ({})", it.name, it.status())).collect();
    let listening = missing.iter().copied().filter(|it| it.nearest_port(port).is_some());
    let all: Vec<&Container> = nodes.iter().copied().chain(listening).collect();
    if missing.iter().all(|it| it.state.is_err()) {
        return Err(vec![members_are_down(&missing, &naming(&nodes))]);
    }
    let advice = match all.len() == nodes.len() + missing.len() {
        true => format!("use {}", naming(&all)),
        false => format!("check its state, or name the other nodes: {}", naming(&all)),
    };
    let message = format!(
        "a container looks like a node, but does not listen on port {port}: {}",
        states.join(", ")
    );
    Err(vec![Rejection::new(message, advice)])
}

/// `others` is the flag that selects the running members.
fn members_are_down(down: &[&Container], others: &str) -> Rejection {
    let names = text::list(&Vec::from_iter(down.iter().map(|it| &it.name)));
    let (message, pronoun) = match down {
        [one] => (format!("the member {names} is down ({})", one.status()), "it"),
        _ => (format!("the members {names} are down"), "them"),
    };
    let start = Vec::from_iter(down.iter().map(|it| it.name.as_str())).join(" ");
    let advice = format!(
        "start {pronoun} with `docker start {start}`. If no failover depends on {pronoun}, you can test \
         only the others with {others}"
    );
    Rejection::new(message, advice)
}

impl<'a> Selected<'a> {
    fn database(container: &'a Container, port: u16) -> Selected<'a> {
        Selected { container, port, is_database: true }
    }
}

fn no_port(project: &str) -> Rejection {
    Rejection::new(
        "the target has no default client port",
        format!("add the nodes and their ports: `--compose {project}/SERVICE:PORT,...`"),
    )
}

impl Container {
    fn listens_on(&self, port: u16) -> bool {
        self.state.as_ref().is_ok_and(|it| it.ports.contains(&port))
    }

    /// Its own port that `HOST:PORT` leads to, by one of its names or as a published port.
    fn port_at(&self, address: &str) -> Option<u16> {
        let (host, port) = address.rsplit_once(':')?;
        let port = port.parse().ok()?;
        match self.aliases.iter().any(|alias| alias == host) {
            true => Some(port),
            false => self.published.iter().find(|it| it.0 == port).map(|it| it.1),
        }
    }

    /// The open port that most likely replaces this one: 27018 for 27017, or 12379 for 2379.
    fn nearest_port(&self, usual: u16) -> Option<u16> {
        let distance = |port: &u16| (port % 1000 != usual % 1000, port.abs_diff(usual));
        self.state.as_ref().ok()?.ports.iter().copied().min_by_key(distance)
    }

    fn stem(&self) -> &str {
        stem(&self.service)
    }

    fn repository(&self) -> &str {
        repository(&self.image)
    }

    fn program(&self) -> Vec<&str> {
        self.state.as_ref().map(|it| leading_words(&it.arguments)).unwrap_or_default()
    }

    fn is_mongos(&self) -> bool {
        [self.program(), leading_words(&self.command)].concat().contains(&"mongos")
    }

    fn runs_the_same_as(&self, other: &Container) -> bool {
        self.repository() == other.repository() || self.program().first() == other.program().first()
    }

    /// Whether it may be another member of the node's cluster. A setup job or a client often has the
    /// node's image, but not its command.
    fn resembles(&self, node: &Container) -> bool {
        let command = leading_words(&self.command);
        self.stem() == node.stem()
            || self.repository() == node.repository()
                && !command.is_empty()
                && command == leading_words(&node.command)
    }

    fn status(&self) -> String {
        match &self.state {
            Ok(_) if self.has_joined() => "no network of its own".to_string(),
            Ok(running) if running.ports.is_empty() => "no open port".to_string(),
            Ok(running) => {
                let ports: Vec<String> = running.ports.iter().map(u16::to_string).collect();
                format!("open: {}", ports.join(" and "))
            }
            Err(why) => why.clone(),
        }
    }
}

#[cfg(test)]
mod tests;
