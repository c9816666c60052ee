//! Links between processes of one host, which share its addresses.
//!
//! Every node's processes are put into a control group of their own. A socket keeps the group in
//! which it was made, so whoever *opens* a connection is known: packets from node A's group to a
//! port of node B are from A to B, and mark the connection in the connection tracker as opened by
//! A to B; packets that come from a port of B on a connection with that mark are from B to A. (An
//! accepted socket has the group of its listener, which is older than we are, so groups alone do
//! not tell; and on the loopback device the receiving socket is not known when INPUT is passed.)
//! Connections that are older than the groups are listed and told by their four numbers. Marks of an
//! earlier run would tell a lie, so [`marks`] takes them away before and afterwards.
//!
//! A node whose processes are in several systemd units has a cgroup below each, so that stopping one unit does
//! not kill the processes of another.

mod member;
mod rules;

use std::collections::BTreeSet;
use std::path::Path;

use async_trait::async_trait;
use member::{Member, inode};
pub use rules::MASK;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;
use splitbrain_faults::kinds::partition::ruleset::Ruleset;
use splitbrain_sandbox::{Family, PROBE_PORT};
use splitbrain_spec::{NodeSpec, Site};

use super::filter::{Filter, Restart, jump_to_chain, way_to_chain, way_to_queues};
use super::marks;
use crate::attach::agent::node_agent::{Attempt, Group, Keeper, KeeperError, Rules};
use crate::attach::host::processes;
use crate::attach::host::processes::Server;
use crate::attach::host::sockets::{End, Protocol, Socket};

/// Times to look for processes that were started meanwhile.
const LOOKS: usize = 5;

/// A connection from before the groups: opened by one node to another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Old {
    from: usize,
    to: usize,
    opener: End,
    acceptor: End,
}

/// Tells processes of one host apart.
pub struct LocalFilter {
    members: Vec<Member>,
    families: Vec<Family>,
    /// Those that were there when the groups were made.
    old: BTreeSet<Old>,
    /// Those of them that are still there.
    left: BTreeSet<Old>,
    /// Ports whose connections have no marks but those of this run.
    clean: BTreeSet<u16>,
    strangers: Vec<String>,
    /// The paths of the members' cgroups that systemd has removed with a stopped unit.
    removed_groups: BTreeSet<String>,
}

impl LocalFilter {
    /// Finds the nodes' processes and puts each node's into a group of its own.
    ///
    /// # Errors
    /// If a node is not found, or no group can be made.
    pub async fn new(nodes: &[NodeSpec], keeper: &Keeper) -> Result<LocalFilter, KeeperError> {
        let mut servers = find(nodes, keeper).await?;
        let mut groups = Vec::new();
        // Until no process is found that was started while we looked.
        for _ in 0..LOOKS {
            groups.clear();
            for server in &servers {
                groups.push(keeper.groups(&server.name, &server.processes).await?.0);
            }
            let again = find(nodes, keeper).await?;
            if again == servers {
                break;
            }
            servers = again;
        }
        let members = servers.into_iter().zip(groups).zip(nodes);
        let members = members.map(|((server, groups), plan)| Member {
            server,
            groups,
            unit: None,
            plan: plan.clone(),
        });
        let mut filter = LocalFilter::of(members.collect(), keeper.families().to_vec());
        filter.clean_ports(keeper).await?;
        let sockets = keeper.sockets().await?;
        filter.old = filter.connections(&sockets);
        filter.left = filter.old.clone();
        let servers: Vec<&Server> = filter.members.iter().map(|member| &member.server).collect();
        filter.strangers = processes::strangers(&servers, &sockets);
        Ok(filter)
    }

    fn of(members: Vec<Member>, families: Vec<Family>) -> LocalFilter {
        LocalFilter {
            members,
            families,
            old: BTreeSet::new(),
            left: BTreeSet::new(),
            clean: BTreeSet::new(),
            strangers: Vec::new(),
            removed_groups: BTreeSet::new(),
        }
    }

    /// Takes the marks from connections to ports that are new to us.
    async fn clean_ports(&mut self, keeper: &Keeper) -> Result<(), KeeperError> {
        let listeners = self.members.iter().flat_map(|member| &member.server.listeners);
        let ports = listeners.filter_map(|(_, end)| end.port);
        let new: BTreeSet<u16> = ports.filter(|port| !self.clean.contains(port)).collect();
        if !new.is_empty() {
            keeper.unmark(&marks::command(&new)).await?;
            self.clean.extend(new);
        }
        Ok(())
    }

    /// What can be said without looking: groups by the nodes' names, and the ports of clients.
    pub fn sketch(nodes: &[NodeSpec]) -> LocalFilter {
        let member = |plan: &NodeSpec| {
            let path = format!("<cgroup of the process>/splitbrain-<namespace>-{}", plan.name);
            let end = plan.port.map(|port| End { ip: Some(plan.ip.into()), port: Some(port) });
            let listeners = end.map(|end| (Protocol::Tcp, end)).into_iter().collect();
            let server = Server { name: plan.name.clone(), processes: Vec::new(), listeners };
            Member {
                server,
                groups: vec![Group { folder: path.clone(), path }],
                unit: None,
                plan: plan.clone(),
            }
        };
        LocalFilter::of(nodes.iter().map(member).collect(), vec![Family::Ipv4])
    }

    /// Every connection that one node has opened to another.
    fn connections(&self, sockets: &[Socket]) -> BTreeSet<Old> {
        let open = sockets.iter().filter(|socket| !socket.takes_connections());
        let old = |socket: &Socket| {
            let from = self.member_that(|server| socket.is_of(&server.processes))?;
            let to = self.member_that(|server| server.accepts(socket.peer))?;
            if from == to || self.members[from].server.accepts(socket.local) {
                return None;
            }
            Some(Old { from, to, opener: socket.local, acceptor: socket.peer })
        };
        open.filter(|socket| socket.protocol == Protocol::Tcp).filter_map(old).collect()
    }

    /// The port to which connections are attempted. For a process without one, it is a closed port.
    fn tested_port(&self, member: usize) -> u16 {
        self.members[member].plan.port.unwrap_or(PROBE_PORT + 1 + member as u16)
    }

    fn member_that(&self, fits: impl Fn(&Server) -> bool) -> Option<usize> {
        self.members.iter().position(|member| fits(&member.server))
    }

    fn link(&self, from: usize, to: usize) -> Link {
        let name = |member: usize| self.members[member].server.name.clone();
        Link { from: name(from), to: name(to) }
    }

    fn pairs(&self) -> impl Iterator<Item = (usize, usize)> {
        let count = self.members.len();
        (0..count)
            .flat_map(move |from| (0..count).map(move |to| (from, to)))
            .filter(|(from, to)| from != to)
    }
}

#[async_trait]
impl Filter for LocalFilter {
    fn way_in(&self) -> Vec<Rules> {
        vec![Rules::of(&self.families, |family| way_to_chain(&["OUTPUT"], family))]
    }

    fn rules(&self, blocked: &Ruleset) -> Vec<Rules> {
        vec![Rules::of(&self.families, |family| self.chain(blocked, family))]
    }

    /// A partition must also drop the packets that leave a queue, so `INPUT` leads to its chain too.
    fn way_to_queues(&self) -> Vec<Rules> {
        vec![Rules::of(&self.families, |family| {
            let jump = jump_to_chain("INPUT", family);
            format!("*filter\n{jump}\nCOMMIT\n{}", way_to_queues(&["INPUT"], family))
        })]
    }

    fn rules_with_queues(&self, blocked: &Ruleset) -> Vec<Rules> {
        vec![Rules::of(&self.families, |family| self.chains_with_queues(blocked, family))]
    }

    fn attempts(&self) -> Vec<Vec<Attempt>> {
        let attempt = |(from, to): (usize, usize)| {
            let goal = &self.members[to].plan;
            Attempt {
                link: self.link(from, to),
                ip: goal.ip,
                port: self.tested_port(to),
                group: Some(self.members[from].groups[0].folder.clone()),
            }
        };
        vec![self.pairs().map(attempt).collect()]
    }

    fn strangers(&self) -> &[String] {
        &self.strangers
    }

    fn omit_removed_cgroups(&mut self) -> bool {
        let groups = self.members.iter().flat_map(Member::cgroups);
        let removed = groups.filter(|it| !Path::new(&it.folder).exists());
        let removed = BTreeSet::from_iter(removed.map(|it| it.path.clone()));
        let has_changed = removed != self.removed_groups;
        self.removed_groups = removed;
        has_changed
    }

    /// systemd adopts a cgroup that exists already, so the rules can name it before the first packet.
    async fn expect(&mut self, node: &Name, keepers: &[Keeper]) -> Result<(), KeeperError> {
        let Some(member) = self.members.iter_mut().find(|it| it.server.name == *node) else {
            return Ok(());
        };
        let Group { folder, path } = &member.groups[0];
        let parent = |path: &str| path.rsplit_once('/').map(|(parent, _)| parent.to_string());
        // Without a parent, systemd does not manage this hierarchy.
        let Some((folder, path)) = parent(folder).zip(parent(path)) else { return Ok(()) };
        keepers[0].ask(&["mkdir", "-p", "-m", "755", &folder]).await?;
        let group = Group { folder, path };
        member.unit = inode(&group).map(|inode| (group, inode));
        Ok(())
    }

    /// A node that is not there is left as it was: it may come back.
    async fn follow(&mut self, keepers: &[Keeper]) -> Result<Vec<Restart>, KeeperError> {
        let keeper = &keepers[0];
        let (sockets, parents) = (keeper.sockets().await?, processes::parents());
        let mut restarts = Vec::new();
        for member in &mut self.members {
            if let Site::Local { process: Some(named) } = member.plan.site
                && !parents.contains_key(&named)
            {
                // Whoever listens in its place.
                member.plan.site = Site::Local { process: None };
            }
            let Some(server) = member.now(&sockets, &parents) else { continue };
            let known = &member.server.processes;
            // systemd removes our cgroup with a stopped daemon's, and a rule cannot name a missing one.
            let is_stale = member.groups.iter().any(|it| !Path::new(&it.folder).exists());
            if is_stale || server.processes.iter().any(|process| !known.contains(process)) {
                let (groups, moved) = keeper.groups(&server.name, &server.processes).await?;
                member.groups = groups;
                let was_confined = member.is_unit_covered();
                // Those that were started by one in the group are in it.
                restarts.extend(moved.first().map(|is| Restart {
                    node: server.name.clone(),
                    was: known[0],
                    is: *is,
                    was_confined,
                }));
            }
            member.server = server;
        }
        self.clean_ports(keeper).await?;
        let now = self.connections(&keeper.sockets().await?);
        if !restarts.is_empty() {
            // What a process opened before it was put into the group has no mark.
            self.old.extend(now.iter().cloned());
        }
        self.left = self.old.intersection(&now).cloned().collect();
        Ok(restarts)
    }
}

async fn find(nodes: &[NodeSpec], keeper: &Keeper) -> Result<Vec<Server>, KeeperError> {
    let sockets = keeper.sockets().await?;
    processes::find(nodes, &sockets, &processes::parents())
        .map_err(|complaint| keeper.refused("locating the nodes", complaint))
}

#[cfg(test)]
mod tests;
