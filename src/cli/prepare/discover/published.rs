//! From a URL with a port that a container publishes to the cluster of that container.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddrV4};

use splitbrain_backend::attach::discovery;
use splitbrain_checkers::history::Name;
use splitbrain_containers::engine::{self, Engine, Listed};
use splitbrain_spec::{NodeSpec, TargetRef, TargetSource, TargetSpec};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::inform;
use splitbrain_support::{netns, text};
use splitbrain_targets::loopback::endpoint;

use super::seed::{change_url, set_addresses};
use crate::cli::commands::{refuse, runtime};
use crate::cli::prepare::loading;

/// What the published ports of a URL lead to.
#[derive(Debug, PartialEq, Eq)]
enum Destination {
    Project(String),
    /// The own addresses of containers outside any Compose project.
    Containers(Vec<SocketAddrV4>),
}

/// Replaces the published ports of the target's URL with their Compose project or their containers. An error has
/// been printed.
pub fn follow(target: &mut TargetRef) -> Result<(), Exit> {
    let (Some(url), TargetSource::Attach { supporting, .. }) =
        (target.source.url(), &target.source)
    else {
        return Ok(());
    };
    let addresses = url.hosts.iter().filter_map(|host| Some(netns::resolve(host).ok()?.1));
    let addresses = Vec::from_iter(addresses);
    // Connecting to the engine's socket may start the engine, so a local server rules that out first.
    let mut has_forwarder = false;
    for address in &addresses {
        if !netns::is_own((*address.ip()).into()) {
            return Ok(());
        }
        match runtime()?.block_on(discovery::listener(*address)) {
            Ok(listener) if listener.is_forwarder => has_forwarder = true,
            Ok(_) => return Ok(()),
            // Docker without its userland proxy has no listener.
            Err(_) => {}
        }
    }
    let listing =
        engine::block_on(async { Engine::new(&engine::socket(None)?)?.list(false).await });
    let containers = listing.unwrap_or_else(|error| {
        if has_forwarder {
            inform(format!("cannot ask which container publishes the URL's port: {error}"));
        }
        Vec::new()
    });
    let published = publishers(&addresses, &containers);
    let Some(destination) = destination(&published).map_err(refuse)? else { return Ok(()) };
    let found = describe(&published);
    match destination {
        Destination::Project(project) if !supporting.is_empty() => {
            return Err(refuse(format!(
                "{found}, and every container of the Compose project `{project}` is a node. Remove `--supporting`"
            )));
        }
        Destination::Project(project) => {
            inform(format!(
                "{found}, so the nodes are the containers of the Compose project `{project}`. The clients connect \
                 to the database containers directly"
            ));
            target.source = TargetSource::Compose { project, url: Some(url.to_string()) };
        }
        Destination::Containers(own) => {
            inform(format!("{found}. The clients connect to the containers directly"));
            set_addresses(target, &own);
            // A published port is no proxy, but another address of its container.
            change_url(target, |it| it.via.clone_from(&url.via));
        }
    }
    Ok(())
}

struct Published<'a> {
    address: SocketAddrV4,
    container: &'a Listed,
    own_port: u16,
}

/// An address that nothing publishes is left out, as that of a stopped container is.
fn publishers<'a>(addresses: &[SocketAddrV4], containers: &'a [Listed]) -> Vec<Published<'a>> {
    let find = |&address: &SocketAddrV4| {
        containers.iter().find_map(|container| {
            let own_port = container.port_behind(endpoint(address))?;
            Some(Published { address, container, own_port })
        })
    };
    addresses.iter().filter_map(find).collect()
}

/// `127.0.0.1:5432 is published by shop-db-1`.
fn describe(published: &[Published]) -> String {
    let addresses = Vec::from_iter(published.iter().map(|it| endpoint(it.address).to_string()));
    let mut containers = Vec::from_iter(published.iter().map(|it| it.container.name()));
    containers.dedup();
    let verb = if addresses.len() == 1 { "is" } else { "are" };
    format!("{} {verb} published by {}", text::list(&addresses), text::list(&containers))
}

fn destination(published: &[Published]) -> Result<Option<Destination>, String> {
    let own_address = |it: &Published| {
        it.container.addresses().find_map(|ip| match ip {
            IpAddr::V4(ip) => Some(SocketAddrV4::new(ip, it.own_port)),
            IpAddr::V6(_) => None,
        })
    };
    let projects = BTreeSet::from_iter(published.iter().map(|it| it.container.project()));
    match Vec::from_iter(projects)[..] {
        [] => Ok(None),
        [Some(project)] => Ok(Some(Destination::Project(project.into()))),
        _ => match published.iter().map(own_address).collect() {
            Some(own) => Ok(Some(Destination::Containers(own))),
            None => Err(format!(
                "{}, but there is no common Compose project, and a container has no address of its own. List \
                 the containers in a target file with `access: docker` (docs/existing-cluster.md)",
                describe(published)
            )),
        },
    }
}

/// The indexes of the database containers that the target's URL leads to. For a sentinel, that is the first one
/// that it monitors. Empty for a proxy.
pub async fn addressed(target: &TargetRef, listed: &TargetSpec) -> Vec<usize> {
    let hosts = target.source.url().map(|url| url.hosts).unwrap_or_default();
    let is_addressed = |node: &NodeSpec| {
        let mut hosts = hosts.iter().filter_map(|host| host.rsplit_once(':'));
        hosts.any(|(host, port)| {
            node.service.iter().any(|service| {
                service.aliases.iter().any(|alias| alias == host)
                    || service.published.iter().any(|(public, _)| port.parse() == Ok(*public))
            })
        })
    };
    let is_sentinel = |node: &&NodeSpec| node.service.as_ref().is_some_and(|it| it.is_sentinel);
    let nodes = listed.nodes.database();
    if listed.nodes.all().iter().filter(is_sentinel).any(is_addressed) {
        for index in 0..nodes.len() {
            let variant = discovery::container_variant(listed, index).await;
            if matches!(variant, Ok(Some("redis-sentinel"))) {
                return vec![index];
            }
        }
    }
    (0..nodes.len()).filter(|index| is_addressed(&nodes[*index])).collect()
}

/// A project may have several clusters of one database, such as a cache and a queue. Only that of the URL gets
/// clients. An error has been printed.
pub fn keep_own_cluster(target: &mut TargetRef, listed: TargetSpec) -> Result<TargetSpec, Exit> {
    let given = target.clone();
    let TargetSource::Compose { project, .. } = &mut target.source else { return Ok(listed) };
    // A path cannot have a list of services, and a list is the user's own choice.
    if project.contains('/') || TargetSource::is_compose_path(project) {
        return Ok(listed);
    }
    let addressed = runtime()?.block_on(addressed(&given, &listed));
    if addressed.is_empty() {
        return Ok(listed);
    }
    let mut surveyed = listed.clone();
    runtime()?.block_on(discovery::survey(&mut surveyed)).map_err(refuse)?;
    let nodes = listed.nodes.database();
    let is_own =
        |cluster: &&Vec<Name>| addressed.iter().all(|at| cluster.contains(&nodes[*at].name));
    // The survey lists no clusters if all nodes form one.
    let Some(own) = surveyed.survey.clusters.iter().find(is_own) else { return Ok(listed) };
    let item = |node: &NodeSpec| Some(format!("{}:{}", node.service.as_ref()?.name, node.port?));
    let mut services =
        Vec::from_iter(nodes.iter().filter(|it| own.contains(&it.name)).filter_map(item));
    services.dedup();
    *project = format!("{project}/{}", services.join(","));
    loading::target(target, &[])
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn container(project: Option<&str>, ip: &str, ports: &[(&str, u16, u16, &str)]) -> Listed {
        let port = |(host, public, own, kind): &(&str, u16, u16, &str)| json!({ "IP": host, "PublicPort": public, "PrivatePort": own, "Type": kind });
        let listed = json!({
            "Names": ["/db"],
            "Labels": project.map(|it| json!({ "com.docker.compose.project": it })),
            "Ports": Value::from_iter(ports.iter().map(port)),
            "NetworkSettings": { "Networks": { "default": { "IPAddress": ip } } },
        });
        serde_json::from_value(listed).unwrap()
    }

    fn found(addresses: &str) -> Result<Option<Destination>, String> {
        let containers = [
            container(
                Some("dns"),
                "10.0.0.1",
                &[("0.0.0.0", 7000, 53, "udp"), ("::", 7000, 53, "tcp")],
            ),
            container(Some("other"), "10.0.0.2", &[("127.0.0.2", 7000, 80, "tcp")]),
            container(Some("kv"), "10.0.0.3", &[("127.0.0.1", 7000, 6379, "tcp")]),
            container(Some("kv"), "10.0.0.4", &[("0.0.0.0", 7001, 6379, "tcp")]),
            // As Podman lists them, with and without root.
            container(None, "10.0.0.5", &[("", 7002, 6379, "tcp")]),
            container(None, "", &[("", 7003, 6379, "tcp")]),
        ];
        let addresses = Vec::from_iter(addresses.split(',').map(|it| it.parse().unwrap()));
        destination(&publishers(&addresses, &containers))
    }

    #[test]
    fn the_address_the_port_and_the_protocol_select_the_project() {
        let project = |name: &str| Ok(Some(Destination::Project(name.into())));
        assert_eq!(found("127.0.0.1:7000"), project("kv"));
        assert_eq!(found("127.0.0.2:7000"), project("other"));
        assert_eq!(found("127.0.0.1:7009,127.0.0.3:7001,127.0.0.1:7000"), project("kv"));
        assert_eq!(found("127.0.0.3:7000"), Ok(None));
        assert_eq!(found("127.0.0.1:6379"), Ok(None));
    }

    #[test]
    fn containers_without_a_common_project_are_reached_at_their_own_addresses() {
        let own = ["10.0.0.4:6379", "10.0.0.5:6379"].map(|it| it.parse().unwrap());
        assert_eq!(
            found("127.0.0.1:7001,127.0.0.1:7002"),
            Ok(Some(Destination::Containers(own.into())))
        );
        assert!(found("127.0.0.1:7003").unwrap_err().contains("`access: docker`"));
    }
}
