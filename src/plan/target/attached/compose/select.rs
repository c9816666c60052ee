//! Decides which containers of a Compose project are database nodes. Pure.
//!
//! A missing node would carry data around a partition, and an extra one would make partitions ineffective.
//! So a doubtful project is rejected, and the user names its services.

use std::collections::BTreeSet;

use super::Rejection;
use crate::support::names::instead_of;

/// Programs, subcommands, images and services that accept clients on behalf of the nodes.
const PROXIES: [&str; 18] = [
    "caddy",
    "envoy",
    "gateway",
    "grpc-proxy",
    "haproxy",
    "lb",
    "maxscale",
    "mysqlrouter",
    "nginx",
    "nutcracker",
    "pgbouncer",
    "pgcat",
    "pgpool",
    "proxy",
    "proxysql",
    "socat",
    "toxiproxy",
    "traefik",
];
/// Programs that only start another one.
const LAUNCHERS: [&str; 8] =
    ["bash", "catatonit", "docker-init", "dumb-init", "env", "podman-init", "sh", "tini"];

#[derive(Debug, Clone)]
pub struct Container {
    pub name: String,
    pub service: String,
    pub image: String,
    /// As configured, with the entrypoint.
    pub command: String,
    /// Whether it runs in the network namespace of another container (`network_mode: service:NAME`).
    pub has_joined: bool,
    /// On `Err`, why it cannot be a node.
    pub state: Result<Running, String>,
}

#[derive(Debug, Clone)]
pub struct Running {
    /// The ports on which its network namespace listens.
    pub ports: BTreeSet<u16>,
    /// The command line of its first process.
    pub arguments: String,
}

type Nodes = Result<Vec<(String, u16)>, Vec<Rejection>>;

/// `services` is `SERVICE[:PORT],...`, and `port` is the driver's default.
pub fn nodes(
    project: &str,
    services: Option<&str>,
    port: Option<u16>,
    mut containers: Vec<Container>,
) -> Nodes {
    // By length, so that `db-10` follows `db-9`.
    containers.sort_by_key(|it| (it.stem().to_string(), it.name.len(), it.name.clone()));
    match (services, port) {
        (Some(services), _) => named(project, services, port, &containers),
        (None, Some(port)) => discovered(project, port, &containers),
        (None, None) => Err(vec![no_port(project)]),
    }
}

fn named(project: &str, services: &str, port: Option<u16>, containers: &[Container]) -> Nodes {
    let (mut nodes, mut errors) = (Vec::new(), Vec::new());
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
        match port {
            Ok(port) => nodes.extend(own.iter().map(|it| (it.name.clone(), port))),
            Err(error) => errors.push(error),
        }
    }
    errors.dedup();
    if errors.is_empty() { Ok(nodes) } else { Err(errors) }
}

fn discovered(project: &str, port: u16, containers: &[Container]) -> Nodes {
    let candidates = containers.iter().filter(|it| !it.is_proxy() && !it.has_joined);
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
    let naming = |nodes: &[&Container]| {
        let mut services: Vec<&str> = nodes.iter().map(|it| &*it.service).collect();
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
    let missing = others.iter().filter(|it| nodes.iter().any(|node| it.resembles(node)));
    let rejection = |it: &&Container| {
        Rejection::new(
            format!(
                "{} looks like a node, but does not listen on port {port}: {}",
                it.name,
                it.status()
            ),
            format!(
                "check its state, or name the nodes as SERVICE[:PORT]. The others are {}",
                naming(&nodes)
            ),
        )
    };
    let errors: Vec<Rejection> = missing.map(rejection).collect();
    match errors.is_empty() {
        true => Ok(nodes.iter().map(|it| (it.name.clone(), port)).collect()),
        false => Err(errors),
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

    /// The service without its number: `etcd` of `etcd-2`.
    fn stem(&self) -> &str {
        self.service.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-' || c == '_')
    }

    /// The image without registry and tag.
    fn repository(&self) -> &str {
        // An image without a name is listed by its ID.
        let name = self.image.strip_prefix("sha256:").unwrap_or(&self.image);
        let name = name.rsplit('/').next().unwrap_or_default();
        name.split([':', '@']).next().unwrap_or_default()
    }

    fn program(&self) -> Vec<&str> {
        self.state.as_ref().map(|it| leading_words(&it.arguments)).unwrap_or_default()
    }

    fn is_proxy(&self) -> bool {
        let mut names = self.program().into_iter().take(2).chain([self.stem(), self.repository()]);
        names.any(|name| PROXIES.contains(&name))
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
            Ok(running) if running.ports.is_empty() => "no open port".to_string(),
            Ok(running) => {
                let ports: Vec<String> = running.ports.iter().map(u16::to_string).collect();
                format!("open: {}", ports.join(" and "))
            }
            Err(why) => why.clone(),
        }
    }
}

/// The program and its subcommands: `etcd gateway` of `/sbin/tini -- /bin/etcd gateway --debug`.
fn leading_words(command: &str) -> Vec<&str> {
    let words = command.split_whitespace().map(|word| word.trim_matches(['\'', '"', ':']));
    let names = words.map(|word| match word.starts_with('-') {
        true => word,
        false => word.rsplit('/').next().unwrap_or(word),
    });
    let names = names.skip_while(|name| name.starts_with('-') || LAUNCHERS.contains(name));
    names.take_while(|name| !name.starts_with('-')).collect()
}

#[cfg(test)]
mod tests;
