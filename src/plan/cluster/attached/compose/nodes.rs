//! Turns the running containers of a Compose project into nodes. Pure.

use std::net::Ipv4Addr;
use std::path::Path;

use splitbrain_checkers::history::Name;
use splitbrain_faults::Network;
use splitbrain_spec::{NodeRole, NodeSpec, Service, Site, node_names};
use splitbrain_support::netns::EPHEMERAL;

use super::Rejection;
use super::container::{Container, NetworkMode, Running};
use super::select::Selected;

/// The selected containers are n1, n2, ... in their order. The others are named after their services.
pub fn build(
    project: &str,
    containers: &[Container],
    selected: &[Selected],
    socket: Option<&Path>,
) -> Result<Vec<NodeSpec>, Vec<Rejection>> {
    let is_selected = |it: &Container| selected.iter().any(|one| one.container.name == it.name);
    let others = containers.iter().filter(|it| it.state.is_ok() && !is_selected(it));
    let members: Vec<&Container> = selected.iter().map(|it| it.container).chain(others).collect();
    let (mut nodes, mut errors) = (Vec::new(), Vec::new());
    for (index, container) in members.iter().enumerate() {
        match &container.state {
            Ok(running) => {
                nodes.push(node(container, running, selected.get(index), containers, socket));
            }
            Err(why) => errors.push(Rejection::new(
                format!("cannot use {}: {why}", container.name),
                format!("check its state, or remove `{}` from `--compose`", container.service),
            )),
        }
    }
    if !errors.is_empty() {
        return Err(errors);
    }
    let role =
        |index| if index < selected.len() { NodeRole::Database } else { NodeRole::Supporting };
    let services = nodes.iter().flat_map(|node| &node.service).zip((0..).map(role));
    let names = node_names(&services.collect::<Vec<_>>());
    nodes.iter_mut().zip(names).for_each(|(node, name)| node.name = name);
    share_networks(&mut nodes, &members).map_err(|error| vec![error])?;
    if !nodes.iter().any(NodeSpec::has_own_network) {
        return Err(vec![match nodes.is_empty() {
            true => Rejection::new(
                format!("no container of `{project}` is running"),
                "use `docker compose up -d` to start them",
            ),
            false => Rejection::new(
                format!("no container of `{project}` has a network of its own"),
                "use `--attach HOST:PORT,...` for servers in the host's network",
            ),
        }]);
    }
    nodes.sort_by_key(|node| node.role);
    Ok(nodes)
}

/// The node, still without its name.
fn node(
    container: &Container,
    running: &Running,
    selected: Option<&Selected>,
    project: &[Container],
    socket: Option<&Path>,
) -> NodeSpec {
    let is_published = |port: &u16| container.published.iter().any(|(_, own)| own == port);
    let mut ports: Vec<u16> = running.ports.iter().copied().collect();
    // The ports of a shared network namespace count for the container that owns it.
    ports.retain(|port| (*port < EPHEMERAL || is_published(port)) && !container.has_joined());
    ports.sort_by_key(|port| !is_published(port));
    let is_job = container.is_labelled_job
        || project.iter().any(|other| other.awaited_jobs.contains(&container.service));
    NodeSpec {
        name: Name::from(""),
        role: match selected {
            Some(selected) if selected.is_database => NodeRole::Database,
            None if is_job => NodeRole::Job,
            _ => NodeRole::Supporting,
        },
        roles: None,
        beside: Vec::new(),
        daemons: Vec::new(),
        ip: running.ip.unwrap_or(Ipv4Addr::UNSPECIFIED),
        port: selected.map(|it| it.port).or(ports.first().copied()),
        service: Some(Service {
            ports,
            aliases: container.aliases.clone(),
            published: container.published.clone(),
            is_sentinel: container.is_sentinel(),
            is_proxy: container.is_proxy(),
            ..Service::new(&container.service, container.replica)
        }),
        site: Site::Docker {
            container: container.name.clone(),
            process: running.process,
            socket: socket.map(Path::to_path_buf),
        },
    }
}

/// In each shared network namespace, the database node stands for the others, or else the container that
/// owns it. `containers` are those of the nodes.
fn share_networks(nodes: &mut [NodeSpec], containers: &[&Container]) -> Result<(), Rejection> {
    let owners: Vec<Option<usize>> = (0..nodes.len()).map(|it| owner(it, containers)).collect();
    let before = nodes.to_vec();
    for (index, node) in nodes.iter_mut().enumerate() {
        let is_database = |other: &usize| before[*other].role == NodeRole::Database;
        let network = match owners[index] {
            Some(owner) => {
                node.ip = before[owner].ip;
                let mut sharing = (0..before.len()).filter(|other| owners[*other] == Some(owner));
                match sharing.find(is_database).unwrap_or(owner) {
                    first if first == index => Network::Own,
                    first => Network::Of(before[first].name.clone()),
                }
            }
            None if containers[index].network == NetworkMode::Host => {
                node.ip = Ipv4Addr::LOCALHOST;
                Network::Foreign
            }
            None => Network::Foreign,
        };
        if is_database(&index) && network != Network::Own {
            return Err(Rejection::new(
                format!("{} has no network of its own", containers[index].name),
                "use one per database container, or `--attach HOST:PORT,...` for servers in \
                 the host's network",
            ));
        }
        node.service.iter_mut().for_each(|service| service.network = network.clone());
    }
    Ok(())
}

/// The container that created this one's network namespace. `None` if it is the host, or not one of them.
fn owner(mut index: usize, containers: &[&Container]) -> Option<usize> {
    for _ in containers {
        match &containers[index].network {
            NetworkMode::Own => return Some(index),
            NetworkMode::Host => return None,
            NetworkMode::Container(other) => {
                index = containers.iter().position(|it| it.id == *other || it.name == *other)?;
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(containers: &[Container], database: &[usize]) -> Result<Vec<String>, String> {
        let select = |index: &usize| Selected {
            container: &containers[*index],
            port: 5432,
            is_database: true,
        };
        let selected: Vec<Selected> = database.iter().map(select).collect();
        let nodes = build("kv", containers, &selected, None).map_err(|it| it[0].message.clone())?;
        let describe = |it: &NodeSpec| {
            let network = &it.service.as_ref().unwrap().network;
            format!("{} {:?} {} {network:?}", it.name, it.role, it.address())
        };
        Ok(nodes.iter().map(describe).collect())
    }

    fn container(service: &str, ports: &[u16]) -> Container {
        Container::running(service, "image", "program", ports)
    }

    fn joined(service: &str, other: &str) -> Container {
        Container { network: NetworkMode::Container(other.into()), ..container(service, &[5432]) }
    }

    #[test]
    fn every_running_container_is_a_node() {
        let containers = [
            container("migrate", &[]),
            Container { published: vec![(80, 8080)], ..container("web", &[22, 8080]) },
            Container { awaited_jobs: vec!["migrate".into()], ..container("worker", &[40000]) },
            Container { state: Err("exited".into()), ..container("seed", &[]) },
            container("db", &[5432]),
        ];
        let expected = [
            "n1 Database 10.0.0.1:5432 Own",
            "web Supporting 10.0.0.1:8080 Own",
            "worker Supporting 10.0.0.1 Own",
            "migrate Job 10.0.0.1 Own",
        ];
        assert_eq!(described(&containers, &[4]).unwrap(), expected);
        assert_eq!(described(&containers, &[]).unwrap()[2], "db Supporting 10.0.0.1:5432 Own");
        assert_eq!(described(&containers, &[3]).unwrap_err(), "cannot use kv-seed-1: exited");
        assert!(described(&containers[3..4], &[]).unwrap_err().ends_with("is running"));
    }

    #[test]
    fn one_node_stands_for_each_network_namespace() {
        let containers = [
            container("pod", &[5432]),
            joined("db", "kv-pod-1"),
            joined("outside", "another-project"),
            Container { network: NetworkMode::Host, ..container("agent", &[]) },
        ];
        let networks = |database| -> Vec<String> {
            let nodes = described(&containers, database).unwrap();
            nodes.iter().map(|it| it.rsplit(' ').next().unwrap().into()).collect()
        };
        assert_eq!(networks(&[]), ["Own", "Of(\"pod\")", "Foreign", "Foreign"]);
        assert_eq!(networks(&[1]), ["Own", "Of(\"n1\")", "Foreign", "Foreign"]);
        for database in [&[0, 1][..], &[3]] {
            assert!(described(&containers, database).unwrap_err().contains("no network of its"));
        }
        assert!(described(&containers[2..], &[]).unwrap_err().contains("a network of its own"));
    }
}
