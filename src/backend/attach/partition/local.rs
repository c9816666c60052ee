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

mod rules;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use async_trait::async_trait;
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

/// A node and its cgroups.
#[derive(Debug, Clone)]
struct Member {
    server: Server,
    /// Not empty. The first is the server's.
    groups: Vec<Group>,
    /// The cgroup of its unit, with its inode, once a fault has restarted it.
    unit: Option<(Group, u64)>,
    plan: NodeSpec,
}

impl Member {
    /// Every cgroup whose packets are this node's.
    fn cgroups(&self) -> impl Iterator<Item = &Group> {
        self.groups.iter().chain(self.unit.iter().map(|(group, _)| group))
    }

    /// Whether the rules have covered its unit throughout. A rule does not follow a cgroup that is created anew.
    fn is_unit_covered(&self) -> bool {
        self.unit.as_ref().is_some_and(|(group, known)| inode(group) == Some(*known))
    }

    /// Its server as it is now. One that was started again may take no clients before it has heard its
    /// peers: until then any port at which it took connections tells who it is, and all still count.
    fn now(&self, sockets: &[Socket], parents: &BTreeMap<u32, u32>) -> Option<Server> {
        let at = |port: Option<u16>| {
            let plan = NodeSpec { port, ..self.plan.clone() };
            processes::find(&[plan], sockets, parents).ok()?.pop()
        };
        at(self.plan.port).or_else(|| {
            let mut server = self.server.ports(Protocol::Tcp).find_map(|port| at(Some(port)))?;
            server.listeners.extend(&self.server.listeners);
            Some(server)
        })
    }
}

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

fn inode(group: &Group) -> Option<u64> {
    fs::metadata(&group.folder).ok().map(|it| it.ino())
}

async fn find(nodes: &[NodeSpec], keeper: &Keeper) -> Result<Vec<Server>, KeeperError> {
    let sockets = keeper.sockets().await?;
    processes::find(nodes, &sockets, &processes::parents())
        .map_err(|complaint| keeper.refused("locating the nodes", complaint))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attach::host::sockets::parse;

    fn end(ip: &str, port: u16) -> End {
        End { ip: ip.parse().ok(), port: Some(port) }
    }

    /// Two nodes, n1 with a second port; n1 had opened a connection to n2 before.
    fn filter() -> LocalFilter {
        let member = |number: u16, ports: &[u16]| {
            let name: Name = format!("n{number}").into();
            let listeners = ports.iter().map(|port| (Protocol::Tcp, end("127.0.0.1", *port)));
            let processes = vec![number.into()];
            let path = format!("user.slice/a\\x2d/splitbrain-{name}");
            Member {
                server: Server { name: name.clone(), processes, listeners: listeners.collect() },
                groups: vec![Group { folder: format!("/sys/fs/cgroup/{path}"), path }],
                unit: None,
                plan: NodeSpec::database(
                    name,
                    [127, 0, 0, 1].into(),
                    Some(7000 + number),
                    Site::Local { process: None },
                ),
            }
        };
        let members = vec![member(1, &[7001, 17001]), member(2, &[7002])];
        let mut filter = LocalFilter::of(members, vec![Family::Ipv4]);
        let sockets = "tcp ESTAB 0 0 127.0.0.1:40000 127.0.0.1:7002 users:((\"a\",pid=1,fd=1))\n\
                       tcp ESTAB 0 0 127.0.0.1:7002 127.0.0.1:40000 users:((\"a\",pid=2,fd=1))\n\
                       tcp ESTAB 0 0 127.0.0.1:40001 127.0.0.1:7002 users:((\"b\",pid=9,fd=1))\n";
        filter.left = filter.connections(&parse(sockets).unwrap());
        filter
    }

    #[test]
    fn a_link_is_cut_for_whoever_opened_the_connection() {
        let filter = filter();
        let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
        let rules = filter.rules(&Ruleset::dropping(&links));
        let drops: Vec<&str> =
            rules[0].ipv4.lines().filter(|line| line.ends_with("DROP")).collect();
        let end = "-m comment --comment \"n1 -> n2\" -j DROP";
        let group = "-m cgroup --path \"user.slice/a\\\\x2d/splitbrain-n1\"";
        let expected = [
            format!("-o lo -p tcp {group} -m multiport --dports 7002 {end}"),
            format!(
                "-o lo -p tcp -m connmark --mark 0x3000000/0xff000000 -m multiport \
                 --sports 7001,17001 {end}"
            ),
            format!("-o lo -p tcp -s 127.0.0.1 -d 127.0.0.1 --sport 40000 --dport 7002 {end}"),
        ];
        assert_eq!(drops, expected.map(|rule| format!("-A SPLITBRAIN {rule}")));
        assert_eq!(rules[0].ipv6, "", "no family that the machine does not have");
    }

    #[test]
    fn a_removed_cgroup_has_no_rule_until_it_exists_again() {
        let (mut filter, directory) = (filter(), tempfile::tempdir().unwrap());
        let folder = directory.path().join("n1");
        filter.members[0].groups[0].folder = folder.to_string_lossy().into_owned();
        filter.members[1].groups[0].folder = directory.path().to_string_lossy().into_owned();
        let named = |filter: &LocalFilter| {
            let text = filter.rules(&Ruleset::default()).remove(0).ipv4;
            ["splitbrain-n1", "splitbrain-n2"].map(|it| text.contains(it))
        };
        assert!(filter.omit_removed_cgroups() && !filter.omit_removed_cgroups());
        assert_eq!(named(&filter), [false, true]);
        fs::create_dir(folder).unwrap();
        assert!(filter.omit_removed_cgroups());
        assert_eq!(named(&filter), [true, true]);
    }

    #[test]
    fn a_unit_is_covered_only_while_it_has_the_cgroup_that_the_rules_name() {
        let (mut filter, directory) = (filter(), tempfile::tempdir().unwrap());
        let [folder, other] = ["a", "b"].map(|it| directory.path().join(it));
        [&folder, &other].iter().for_each(|it| fs::create_dir(it).unwrap());
        let group = Group { folder: folder.to_str().unwrap().into(), path: "a.service".into() };
        filter.members[0].unit = inode(&group).map(|inode| (group, inode));
        let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
        let text = filter.rules(&Ruleset::dropping(&links)).remove(0).ipv4;
        assert!(text.lines().any(|it| it.contains("a.service") && it.ends_with("DROP")), "{text}");
        assert!(filter.members[0].is_unit_covered());
        fs::rename(other, folder).unwrap();
        assert!(!filter.members[0].is_unit_covered());
    }

    #[test]
    fn each_cgroup_of_a_node_is_marked_and_blocked() {
        let mut filter = filter();
        let path = "ha.service/splitbrain-n1";
        filter.members[0].groups.push(Group { folder: String::new(), path: path.into() });
        let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
        let text = filter.rules(&Ruleset::dropping(&links)).remove(0).ipv4;
        for action in ["-j CONNMARK", "-j DROP"] {
            assert!(text.lines().any(|it| it.contains(path) && it.contains(action)), "{text}");
        }
    }

    #[test]
    fn a_link_is_queued_on_receipt_and_a_partition_drops_it_afterwards() {
        let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
        let text = filter().rules_with_queues(&Ruleset::dropping(&links)).remove(0).ipv4;
        let received = [
            "-i lo -p tcp -m connmark --mark 0x2000000/0xff000000 -m multiport --dports 7002",
            "-i lo -p tcp -m connmark --mark 0x3000000/0xff000000 -m multiport --sports 7001,17001",
            "-i lo -p tcp -s 127.0.0.1 -d 127.0.0.1 --sport 40000 --dport 7002",
            "-i lo -p udp -s 127.77.0.1 -d 127.77.0.2 --dport 61777",
        ];
        let queued: Vec<&str> = text.lines().filter(|line| line.contains("num 77 ")).collect();
        let queue = "-j NFQUEUE --queue-num 77 --queue-bypass";
        assert_eq!(queued, received.map(|it| format!("-A SPLITBRAIN_QUEUES {it} {queue}")));
        for selector in received {
            let rule =
                format!("-A SPLITBRAIN {selector} -m comment --comment \"n1 -> n2\" -j DROP");
            assert!(text.contains(&rule), "{text}");
        }
    }

    #[test]
    fn a_server_that_takes_no_clients_yet_is_known_by_its_other_ports() {
        let member = &filter().members[0];
        let said = "tcp LISTEN 0 9 127.0.0.1:17001 0.0.0.0:* users:((\"a\",pid=71,fd=1))\n";
        let server = member.now(&parse(said).unwrap(), &BTreeMap::new()).unwrap();
        assert_eq!(server.processes, [71]);
        assert_eq!(server.listeners, member.server.listeners);
        assert_eq!(member.now(&[], &BTreeMap::new()), None);
    }

    #[test]
    fn datagrams_of_sockets_that_were_there_before_are_cut_by_their_ports() {
        let mut filter = filter();
        for (member, port) in filter.members.iter_mut().zip([8301, 8302]) {
            member.server.listeners.insert((Protocol::Udp, end("*", port)));
        }
        let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
        let text = filter.rules(&Ruleset::dropping(&links)).remove(0).ipv4;
        let rule = "-o lo -p udp -m multiport --sports 8301 -m multiport --dports 8302 -m comment";
        assert!(text.contains(rule), "{text}");
    }

    #[test]
    fn a_port_that_two_nodes_share_is_matched_with_its_address() {
        let mut filter = filter();
        filter.families.push(Family::Ipv6);
        for (member, ip) in filter.members.iter_mut().zip(["127.0.0.8", "::9"]) {
            let shared = [Protocol::Tcp, Protocol::Udp].map(|protocol| (protocol, end(ip, 80)));
            member.server.listeners.extend(shared);
        }
        let links = BTreeSet::from([Link { from: "n1".into(), to: "n2".into() }]);
        let rules = filter.rules(&Ruleset::dropping(&links)).remove(0);
        for (text, own, other) in [
            (&rules.ipv4, "-s 127.0.0.8 -m multiport --sports 80 ", "::9"),
            (&rules.ipv6, "-d ::9 -m multiport --dports 80 ", "127.0.0.8"),
        ] {
            assert!(text.lines().any(|it| it.contains(own) && it.ends_with("DROP")), "{text}");
            assert!(!text.contains(other), "{text}");
        }
    }

    #[test]
    fn without_a_cut_connections_are_marked_and_nothing_is_dropped() {
        let text = filter().rules(&Ruleset::default()).remove(0).ipv4;
        assert_eq!(text.matches("-j CONNMARK --set-xmark").count(), 2);
        assert!(text.contains("--dports 7001,17001 -j CONNMARK --set-xmark 0x3000000/0xff000000"));
        assert!(!text.contains("DROP"), "{text}");
    }

    #[test]
    fn what_others_open_is_nobodys_link() {
        assert_eq!(filter().left.len(), 1);
    }
}
