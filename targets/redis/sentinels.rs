//! Finds the sentinels of a cluster, and the name of the group that they monitor.

use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::sync::OnceLock;

use redis::aio::MultiplexedConnection;
use redis::{ErrorKind, RedisResult};
use serde_json::Value as Json;
use splitbrain_checkers::history::Name;

use super::{PORT, connect, node_address};
use crate::containers::Container;
use crate::driver::{Cluster, Node};
use crate::login::Login;
use crate::loopback::url_host;
use crate::section::{Mistake, Section};

/// A co-located sentinel listens this far above its server: on 26379 for 6379.
const ABOVE_SERVER: u16 = 20000;
/// The default port, and those that further sentinels usually get.
const USUAL_PORTS: RangeInclusive<u16> = 26379..=26399;

/// The fields `sentinels` and `group` of the driver's section.
#[derive(Debug, Default)]
pub struct Sentinels {
    /// Host and port. Empty: they are discovered.
    listed: Vec<(String, u16)>,
    /// Configured, or learned from the first response.
    group: OnceLock<String>,
}

/// Where one sentinel listens.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    pub address: String,
    /// The node or supporting service that it is on, if known.
    pub node: Option<Name>,
}

impl Sentinels {
    pub fn take(section: &mut Section, mistakes: &mut Vec<Mistake>) -> Sentinels {
        let group = section.take_text("group", "a name such as mymaster", mistakes);
        let group = group.map_or_else(OnceLock::new, |group| group.to_string().into());
        let address = |item: &Json| {
            let (host, port) = item.as_str()?.rsplit_once(':')?;
            Some((host.to_string(), port.parse().ok()?))
        };
        let listed = section.take("sentinels").and_then(|list| {
            let items = list.as_array().filter(|items| !items.is_empty());
            let listed = items.and_then(|items| items.iter().map(address).collect());
            if listed.is_none() {
                let accepted = "a list of HOST:PORT, such as [\"10.0.0.7:26379\"]";
                mistakes.push(section.not_accepted("sentinels", list, accepted));
            }
            listed
        });
        Sentinels { listed: listed.unwrap_or_default(), group }
    }

    /// The sentinels that a node's clients ask: the one on the node, or else all.
    pub fn of(&self, cluster: &Cluster, node: &Node) -> Vec<Location> {
        let mut all = self.known(cluster);
        let is_own = |it: &Location| it.node.as_ref() == Some(&node.name);
        if all.iter().any(is_own) {
            all.retain(is_own);
        } else if all.is_empty() {
            let port = node.endpoint(PORT).port().saturating_add(ABOVE_SERVER);
            let address = format!("{}:{port}", url_host(node.ip));
            all.push(Location { address, node: Some(node.name.clone()) });
        } else {
            // Spreads the clients over the sentinels.
            let first = node.index % all.len();
            all.rotate_left(first);
        }
        all
    }

    /// Those that are listed, or that containers run.
    fn known(&self, cluster: &Cluster) -> Vec<Location> {
        let containers = cluster.containers();
        let at = |container: &Container, port: u16| {
            let node = cluster.nodes.iter().find(|node| node.name == container.name);
            let ip = url_host(node.map_or(container.ip, |node| node.ip));
            Location { address: format!("{ip}:{port}"), node: Some(container.name.clone()) }
        };
        let mut found = Vec::new();
        for (host, port) in &self.listed {
            let before = found.len();
            let mut named = Vec::from_iter(containers.iter().filter(|it| it.is_known_as(host)));
            // Local processes share their host.
            if named.iter().any(|it| it.ports.contains(port)) {
                named.retain(|it| it.ports.contains(port));
            }
            found.extend(named.into_iter().map(|it| at(it, *port)));
            if found.len() == before {
                found.push(Location { address: format!("{host}:{port}"), node: None });
            }
        }
        for container in containers.iter().filter(|_| self.listed.is_empty()) {
            found.extend(sentinel_ports(container).into_iter().map(|port| at(container, port)));
        }
        found
    }

    /// The group's name, if it is configured or was learned.
    pub fn known_group(&self) -> Option<&str> {
        self.group.get().map(String::as_str)
    }

    /// The group's name. Unless it is known, the sentinel at the other end of `connection` is asked.
    pub async fn group(
        &self,
        cluster: &Cluster,
        connection: &mut MultiplexedConnection,
    ) -> Result<&str, String> {
        if let Some(group) = self.group.get() {
            return Ok(group);
        }
        let mut command = redis::cmd("SENTINEL");
        let groups = command.arg("MASTERS").query_async::<Vec<_>>(connection).await;
        let group = choose(cluster, &groups.map_err(|error| error.to_string())?)?;
        Ok(self.group.get_or_init(|| group))
    }
}

/// Other ports are not tried, because a login would reveal the password to an unrelated program.
fn sentinel_ports(container: &Container) -> Vec<u16> {
    let usual: Vec<u16> =
        container.ports.iter().copied().filter(|port| USUAL_PORTS.contains(port)).collect();
    let is_named = container.hosts.first().is_some_and(|service| service.ends_with("sentinel"));
    match (&usual[..], &container.ports[..]) {
        ([], [port]) if container.is_sentinel => vec![*port],
        ([], []) if is_named => vec![*USUAL_PORTS.start()],
        _ => usual,
    }
}

/// The only group in a response to `SENTINEL MASTERS`, or the one whose primary is a node.
fn choose(cluster: &Cluster, groups: &[HashMap<String, String>]) -> Result<String, String> {
    let is_ours = |group: &&HashMap<String, String>| {
        let field = |name: &str| group.get(name).map_or("", String::as_str);
        let address = node_address(cluster, format!("{}:{}", field("ip"), field("port")));
        groups.len() == 1 || cluster.nodes.iter().any(|it| it.endpoint(PORT).to_string() == address)
    };
    let name = |group: &HashMap<String, String>| group.get("name").cloned();
    let ours: Vec<String> = groups.iter().filter(is_ours).filter_map(name).collect();
    let all: Vec<String> = groups.iter().filter_map(name).collect();
    match &ours[..] {
        [only] => Ok(only.clone()),
        _ if all.is_empty() => Err("it monitors no group".into()),
        _ => Err(format!(
            "it monitors the groups {}. Give the address of a server of one group, or choose it with \
             `?master_name=NAME` in the URL or `redis-sentinel: {{ group: NAME }}` in a target file",
            all.join(", ")
        )),
    }
}

/// Connects with the servers' login, or else without one: sentinels often have no password.
pub async fn connect_to(login: Login, address: String) -> RedisResult<MultiplexedConnection> {
    let anonymous = Login { tls: login.tls.clone(), ..Login::default() };
    match connect(login, address.clone()).await {
        Err(error) if error.kind() == ErrorKind::AuthenticationFailed => {
            let mut connection = connect(anonymous, address).await?;
            redis::cmd("PING").exec_async(&mut connection).await.map_err(|_| error)?;
            Ok(connection)
        }
        connected => connected,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::containers::tests::cluster;

    fn container(name: &str, last: u8, port: u16) -> Container {
        let (hosts, ports) = (vec![name.trim_end_matches(char::is_numeric).into()], vec![port]);
        Container { hosts, ports, ..Container::new(name.into(), [192, 0, 2, last].into()) }
    }

    fn read(section: &Json) -> Result<Sentinels, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let mut section = Section::new(section, Vec::new(), &mut mistakes).unwrap();
        let sentinels = Sentinels::take(&mut section, &mut mistakes);
        if mistakes.is_empty() { Ok(sentinels) } else { Err(mistakes) }
    }

    fn asked_by_n3(section: &Json, supporting: &[Container]) -> Vec<String> {
        let cluster = cluster(supporting);
        let found = read(section).unwrap().of(&cluster, &cluster.nodes[2]);
        let mut addresses: Vec<String> = found.into_iter().map(|it| it.address).collect();
        addresses.sort();
        addresses
    }

    #[test]
    fn sentinels_are_found_by_port_or_command_line_or_else_on_the_node() {
        let exporter = container("sentinel-exporter", 9, 9355);
        assert_eq!(asked_by_n3(&json!({}), std::slice::from_ref(&exporter)), ["192.0.2.3:26379"]);
        let unusual = Container { is_sentinel: true, ..container("watch2", 8, 5000) };
        let supporting = [container("watch1", 7, 26380), unusual, exporter];
        assert_eq!(asked_by_n3(&json!({}), &supporting), ["192.0.2.7:26380", "192.0.2.8:5000"]);
    }

    #[test]
    fn listed_sentinels_replace_the_discovery() {
        let supporting = [container("watch1", 7, 26379), container("watch2", 8, 26379)];
        let listed = json!({ "sentinels": ["watch:1", "203.0.113.1:2"] });
        let expected = ["192.0.2.7:1", "192.0.2.8:1", "203.0.113.1:2"];
        assert_eq!(asked_by_n3(&listed, &supporting), expected);
        for invalid in [json!([]), json!(["watch"]), json!("watch:1")] {
            assert!(read(&json!({ "sentinels": invalid })).is_err());
        }
    }

    #[test]
    fn of_several_groups_the_one_of_the_nodes_is_chosen() {
        let chosen = |groups: &[(&str, &str)]| {
            let group = |(name, ip): &(&str, &str)| {
                let fields = [("name", *name), ("ip", ip), ("port", "6379")];
                HashMap::from(fields.map(|(name, value)| (name.to_string(), value.to_string())))
            };
            choose(&cluster(&[]), &groups.iter().map(group).collect::<Vec<_>>())
        };
        assert_eq!(chosen(&[("cache", "203.0.113.1")]).unwrap(), "cache");
        assert_eq!(chosen(&[("main", "203.0.113.1"), ("jobs", "db-2")]).unwrap(), "jobs");
        assert!(chosen(&[("a", "db-1"), ("b", "db-2")]).unwrap_err().contains("groups a, b"));
        assert!(chosen(&[]).is_err());
        assert!(chosen(&[("main", "203.0.113.1"), ("staging", "203.0.113.2")]).is_err());
    }
}
