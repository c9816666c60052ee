//! The rules by which connections between processes of one host are marked, blocked and queued.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;
use splitbrain_faults::kinds::partition::ruleset::{Ruleset, Selector};
use splitbrain_sandbox::{Family, PROBE_PORT};

use super::LocalFilter;
use crate::attach::host::sockets::{End, Protocol};
use crate::attach::partition::addresses::is_of;
use crate::attach::partition::filter::{chain, of_cgroup, probe_address, queues};

/// The bits of a connection's mark that are ours; the others are left as they are.
pub const MASK: u32 = 0xff00_0000;
const SHIFT: u32 = 24;
/// So many ports fit into one rule.
const PORTS: usize = 15;

/// Where a rule sees a packet of the loopback device.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Hook {
    /// The sender's socket, and so its cgroup, is known.
    Output,
    /// Link faults queue packets here. In `OUTPUT` they would count against the sender's socket buffer.
    Input,
}

/// As many ports of a node as fit into a rule.
struct Ports {
    protocol: Protocol,
    /// Set for the ports that another node has at another address.
    ip: Option<IpAddr>,
    list: String,
}

impl Ports {
    fn as_source(&self) -> String {
        self.matches('s')
    }

    fn as_destination(&self) -> String {
        self.matches('d')
    }

    fn matches(&self, end: char) -> String {
        let address = self.ip.map(|ip| format!("-{end} {ip} ")).unwrap_or_default();
        format!("{address}-m multiport --{end}ports {}", self.list)
    }
}

impl LocalFilter {
    /// The mark of a connection that `opener` opened to `acceptor`, and our bits.
    fn mark(&self, opener: usize, acceptor: usize) -> String {
        let number = (opener * self.members.len() + acceptor + 1) as u32;
        format!("{:#x}/{MASK:#x}", number << SHIFT)
    }

    fn ports(&self, member: usize, family: Family) -> Vec<Ports> {
        let is_shared = |protocol, port| {
            let owners = self.members.iter().map(|it| &it.server);
            owners.filter(|server| server.ports(protocol).any(|it| it == port)).count() > 1
        };
        let mut groups: BTreeMap<_, BTreeSet<u16>> = BTreeMap::new();
        for &(protocol, end) in &self.members[member].server.listeners {
            let Some(port) = end.port else { continue };
            let ip = end.ip.filter(|_| is_shared(protocol, port));
            if ip.is_none_or(|ip| is_of(&ip, family)) {
                groups.entry((protocol, ip)).or_default().insert(port);
            }
        }
        if self.members[member].plan.port.is_none() {
            groups.entry((Protocol::Tcp, None)).or_default().insert(self.tested_port(member));
        }
        let mut all = Vec::new();
        for ((protocol, ip), ports) in groups {
            let ports = Vec::from_iter(ports.iter().map(u16::to_string));
            all.extend(ports.chunks(PORTS).map(|it| Ports { protocol, ip, list: it.join(",") }));
        }
        all
    }

    /// What goes to a port of `to` on a connection that `from` opened.
    fn opened(&self, from: usize, to: usize, family: Family, hook: Hook) -> Vec<Selector> {
        let openers = match hook {
            Hook::Output => {
                let paths = self.members[from].cgroups().map(|it| &it.path);
                paths
                    .filter(|it| !self.removed_groups.contains(*it))
                    .map(|it| of_cgroup(it))
                    .collect()
            }
            Hook::Input => vec![format!("-m connmark --mark {}", self.mark(from, to))],
        };
        let mut selectors = Vec::new();
        for ports in self.ports(to, family) {
            let matches = openers.iter().map(|it| format!("{it} {}", ports.as_destination()));
            selectors.extend(matches.map(|it| hook.selector(ports.protocol, &it)));
        }
        selectors
    }

    /// What comes from a port of `from` on a connection that `to` opened to it.
    fn answered(&self, from: usize, to: usize, family: Family, hook: Hook) -> Vec<Selector> {
        let mark = self.mark(to, from);
        let rule = |ports: Ports| {
            let matches = format!("-m connmark --mark {mark} {}", ports.as_source());
            hook.selector(ports.protocol, &matches)
        };
        self.ports(from, family).into_iter().map(rule).collect()
    }

    /// Datagrams from a port at which `from` takes them to such a port of `to`, as members of a cluster
    /// send them: a socket that is older than the groups has none.
    fn between_ports(&self, from: usize, to: usize, family: Family, hook: Hook) -> Vec<Selector> {
        let ports = |member: usize| {
            self.ports(member, family).into_iter().filter(|it| it.protocol == Protocol::Udp)
        };
        let rule = |own: &Ports, theirs: &Ports| {
            let matches = format!("{} {}", own.as_source(), theirs.as_destination());
            hook.selector(Protocol::Udp, &matches)
        };
        ports(from).flat_map(|own| ports(to).map(move |theirs| rule(&own, &theirs))).collect()
    }

    /// The link agent's probes. They are matched only on receipt, so that they reach their queue even
    /// during a partition.
    fn probes(&self, from: usize, to: usize, family: Family, hook: Hook) -> Option<Selector> {
        let [from, to] = [from, to].map(|index| probe_address(index, &self.members[index].plan));
        let ends = format!("-s {from} -d {to} --dport {PROBE_PORT}");
        (hook == Hook::Input && family == Family::Ipv4).then(|| hook.selector(Protocol::Udp, &ends))
    }

    /// The rules that mark connections, of which there are some all the time.
    fn marks(&self, family: Family) -> Vec<String> {
        let of_pair = |(from, to)| {
            let mark = self.mark(from, to);
            let rules = self.opened(from, to, family, Hook::Output).into_iter();
            rules.map(move |rule| format!("{} -j CONNMARK --set-xmark {mark}", rule.text))
        };
        self.pairs().flat_map(of_pair).collect()
    }

    /// Every packet from one node to another.
    fn of_link(&self, from: usize, to: usize, family: Family, hook: Hook) -> Vec<Selector> {
        let old = self.left.iter().filter_map(|old| {
            let (source, goal) = match (old.from, old.to) {
                ends if ends == (from, to) => (old.opener, old.acceptor),
                ends if ends == (to, from) => (old.acceptor, old.opener),
                _ => return None,
            };
            four_numbers(source, goal, family, hook)
        });
        let mut selectors = self.opened(from, to, family, hook);
        selectors.extend(self.answered(from, to, family, hook));
        selectors.extend(self.between_ports(from, to, family, hook));
        selectors.extend(old.chain(self.probes(from, to, family, hook)));
        selectors
    }

    fn selectors(&self, family: Family, hook: Hook) -> Vec<(Link, Selector)> {
        let of_pair = |(from, to): (usize, usize)| {
            let selectors = self.of_link(from, to, family, hook).into_iter();
            selectors.map(move |selector| (self.link(from, to), selector))
        };
        self.pairs().flat_map(of_pair).collect()
    }

    /// The whole content of our chain.
    pub fn chain(&self, blocked: &Ruleset, family: Family) -> String {
        let selectors = self.selectors(family, Hook::Output);
        chain(&[self.marks(family), blocked.rules(&selectors, family)].concat())
    }

    /// Our chain, which then also blocks packets on receipt, and the chain of link faults.
    pub fn chains_with_queues(&self, blocked: &Ruleset, family: Family) -> String {
        let received = self.selectors(family, Hook::Input);
        let all = [self.selectors(family, Hook::Output), received.clone()].concat();
        let nodes: Vec<Name> = self.members.iter().map(|it| it.server.name.clone()).collect();
        chain(&[self.marks(family), blocked.rules(&all, family)].concat())
            + &queues(&nodes, &received)
    }
}

impl Hook {
    fn selector(self, protocol: Protocol, matches: &str) -> Selector {
        let device = if self == Hook::Output { "-o lo" } else { "-i lo" };
        let protocol = protocol.name();
        Selector { text: format!("{device} -p {protocol} {matches}"), protocol: Some(protocol) }
    }
}

/// A match of one connection in one direction; `None` if it is of the other family.
fn four_numbers(source: End, goal: End, family: Family, hook: Hook) -> Option<Selector> {
    let (source_ip, goal_ip) = (source.ip?, goal.ip?);
    let (source_port, goal_port) = (source.port?, goal.port?);
    let ends = format!("-s {source_ip} -d {goal_ip} --sport {source_port} --dport {goal_port}");
    is_of(&source_ip, family).then(|| hook.selector(Protocol::Tcp, &ends))
}
