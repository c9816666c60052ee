//! The processes of this host that are not nodes, but are connected to several of them.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::verdict::Bypass;

use super::bypasses::groups;
use super::host::{Connection, Host};
use super::processes;

/// How a node is recognised at the end of a connection.
pub enum NodeEnd {
    Processes(Vec<u32>),
    Address(std::net::IpAddr),
}

/// A process with its workers.
#[derive(Default)]
struct Outsider {
    /// Its eldest process.
    family: u32,
    /// Its lowest process with a connection.
    process: u32,
    nodes: BTreeSet<Name>,
    /// The other families that it is connected to.
    peers: BTreeSet<u32>,
}

/// One bypass for each group of connected processes that reaches at least two nodes. `own` is the ID of
/// splitbrain, whose descendants include the clients. The `applications` do not count either.
pub fn bypasses(
    time: Time,
    host: &Host,
    nodes: &[(Name, NodeEnd)],
    own: u32,
    applications: &[String],
) -> Vec<Bypass> {
    let node_of = |process: u32| {
        let has = |end: &NodeEnd| matches!(end, NodeEnd::Processes(all) if all.contains(&process));
        nodes.iter().find(|(_, end)| has(end))
    };
    let ours = processes::descendants(&[own], &host.parents);
    let is_outsider = |process: u32| {
        let is_application = |name: &String| host.is_named(process, name);
        node_of(process).is_none()
            && !ours.contains(&process)
            && !applications.iter().any(is_application)
    };
    let family = |process: u32| host.lineage(process).last().unwrap_or(process);
    let mut outsiders = BTreeMap::<u32, Outsider>::new();
    for Connection { process, socket, peer } in host.connections() {
        if !is_outsider(process) {
            continue;
        }
        let new = Outsider { family: family(process), process, ..Outsider::default() };
        let outsider = outsiders.entry(new.family).or_insert(new);
        outsider.process = outsider.process.min(process);
        let is_there =
            |end: &NodeEnd| matches!(end, NodeEnd::Address(ip) if socket.peer.ip == Some(*ip));
        match peer.and_then(node_of).or_else(|| nodes.iter().find(|(_, end)| is_there(end))) {
            Some((node, _)) => outsider.nodes.extend([node.clone()]),
            None => outsider.peers.extend(peer.filter(|it| is_outsider(*it)).map(family)),
        }
    }
    let outsiders = Vec::from_iter(outsiders.into_values());
    let bypass = |group: Vec<&Outsider>| {
        let direct = group.iter().filter(|outsider| !outsider.nodes.is_empty());
        let name =
            |it: &&Outsider| format!("{} (process {})", host.program(it.process), it.process);
        let nodes = group.iter().flat_map(|outsider| outsider.nodes.iter().cloned());
        Bypass::new(time, nodes.collect(), direct.map(name).collect())
    };
    let groups = groups(&outsiders, |one, other| one.peers.contains(&other.family));
    groups.into_iter().map(bypass).filter(|bypass| bypass.nodes.len() > 1).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Process 1 is init, which never counts as the owner of a socket.
    const BASE: u32 = 100;
    const PROCESSES: [(u32, u32, &str); 9] = [
        (1, 0, "store"),
        (2, 0, "store"),
        (3, 0, "splitbrain"),
        (4, 3, "driver"),
        (5, 0, "watcher"),
        (6, 0, "watcher"),
        (7, 0, "pool"),
        (8, 7, "pool"),
        (9, 7, "pool"),
    ];

    /// Processes 1 and 2 are the nodes. Returns the programs of each bypass.
    fn found(connections: &[(u32, u32)], applications: &[String]) -> Vec<String> {
        let processes = PROCESSES.map(|(id, parent, name)| (BASE + id, BASE + parent, name));
        let connections = (40_000..).zip(connections);
        let connections =
            connections.map(|(port, (from, to))| (BASE + from, port, BASE + to, 7000 + *to as u16));
        let host = Host::of(&processes, &[], &Vec::from_iter(connections));
        let nodes = [1, 2].map(|it| (format!("n{it}").into(), NodeEnd::Processes(vec![BASE + it])));
        let programs = |bypass: Bypass| {
            Vec::from_iter(bypass.containers.iter().flat_map(|it| it.split(' ').next())).join(" ")
        };
        bypasses(Time(0), &host, &nodes, BASE + 3, applications).into_iter().map(programs).collect()
    }

    #[test]
    fn a_process_at_two_nodes_is_a_bypass_in_either_direction() {
        assert_eq!(found(&[(5, 1), (5, 2), (6, 1)], &[]), ["watcher"]);
        assert_eq!(found(&[(1, 5), (2, 5)], &[]), ["watcher"]);
    }

    #[test]
    fn connected_processes_and_the_workers_of_one_count_together() {
        assert!(found(&[(5, 1), (6, 2)], &[]).is_empty());
        assert_eq!(found(&[(5, 1), (6, 2), (5, 6)], &[]), ["watcher watcher"]);
        assert_eq!(found(&[(8, 1), (9, 2)], &[]), ["pool"]);
    }

    #[test]
    fn nodes_clients_and_named_applications_are_no_bypass() {
        assert!(found(&[(1, 2), (3, 1), (3, 2), (4, 1), (4, 2)], &[]).is_empty());
        let connections = [(5, 1), (5, 2), (8, 1), (8, 2)];
        assert_eq!(found(&connections, &["pool".into()]), ["watcher"]);
    }
}
