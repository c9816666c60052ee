//! The rules by which connections between processes of one host are marked and cut.

use std::net::IpAddr;

use super::LocalFilter;
use crate::backend::attach::filter::chain;
use crate::backend::attach::sockets::{End, Protocol};
use crate::faults::partition::ruleset::{Ruleset, Selector};
use crate::sandbox::Family;

/// The bits of a connection's mark that are ours; the others are left as they are.
pub const MASK: u32 = 0xff00_0000;
const SHIFT: u32 = 24;
/// So many ports fit into one rule.
const PORTS: usize = 15;

impl LocalFilter {
    /// The mark of a connection that `opener` opened to `acceptor`, and our bits.
    fn mark(&self, opener: usize, acceptor: usize) -> String {
        let number = (opener * self.members.len() + acceptor + 1) as u32;
        format!("{:#x}/{MASK:#x}", number << SHIFT)
    }

    /// Protocol and ports of a node, as many as fit into a rule.
    fn ports(&self, member: usize) -> Vec<(Protocol, String)> {
        let ports = self.members[member].server.ports.iter();
        ports
            .flat_map(|(protocol, ports)| {
                let ports: Vec<String> = ports.iter().map(u16::to_string).collect();
                let rules = ports.chunks(PORTS).map(|ports| (*protocol, ports.join(",")));
                rules.collect::<Vec<_>>()
            })
            .collect()
    }

    /// `-o lo -p tcp ... --dports PORTS`: what goes to a port of `to` from the group of `from`.
    fn opened(&self, from: usize, to: usize) -> Vec<Selector> {
        let group = quoted(&self.members[from].group.path);
        let rule = |(protocol, ports): (Protocol, String)| {
            on_loopback(
                protocol,
                &format!("-m cgroup --path {group} -m multiport --dports {ports}"),
            )
        };
        self.ports(to).into_iter().map(rule).collect()
    }

    /// What comes from a port of `from` on a connection that `to` opened to it.
    fn answered(&self, from: usize, to: usize) -> Vec<Selector> {
        let mark = self.mark(to, from);
        let rule = |(protocol, ports): (Protocol, String)| {
            on_loopback(
                protocol,
                &format!("-m connmark --mark {mark} -m multiport --sports {ports}"),
            )
        };
        self.ports(from).into_iter().map(rule).collect()
    }

    /// Datagrams from a port at which `from` takes them to such a port of `to`, as members of a cluster
    /// send them: a socket that is older than the groups has none.
    fn between_ports(&self, from: usize, to: usize) -> Vec<Selector> {
        let ports = |member: usize| {
            let ports = self.ports(member).into_iter();
            ports.filter(|(protocol, _)| *protocol == Protocol::Udp).map(|(_, ports)| ports)
        };
        let rule = |own: &str, theirs: &str| {
            let ports = format!("-m multiport --sports {own} -m multiport --dports {theirs}");
            on_loopback(Protocol::Udp, &ports)
        };
        ports(from).flat_map(|own| ports(to).map(move |theirs| rule(&own, &theirs))).collect()
    }

    /// The rules that mark connections, of which there are some all the time.
    fn marks(&self) -> Vec<String> {
        let of_pair = |(from, to)| {
            let mark = self.mark(from, to);
            let rules = self.opened(from, to).into_iter();
            rules.map(move |rule| format!("{} -j CONNMARK --set-xmark {mark}", rule.text))
        };
        self.pairs().flat_map(of_pair).collect()
    }

    /// Every packet from one node to another.
    fn selectors(&self, from: usize, to: usize, family: Family) -> Vec<Selector> {
        let old = self.left.iter().filter_map(|old| {
            let (source, goal) = match (old.from, old.to) {
                ends if ends == (from, to) => (old.opener, old.acceptor),
                ends if ends == (to, from) => (old.acceptor, old.opener),
                _ => return None,
            };
            four_numbers(source, goal, family)
        });
        let matches = self.opened(from, to).into_iter().chain(self.answered(from, to));
        matches.chain(self.between_ports(from, to)).chain(old).collect()
    }

    /// The whole content of our chain.
    pub fn chain(&self, blocked: &Ruleset, family: Family) -> String {
        let of_pair = |(from, to): (usize, usize)| {
            let selectors = self.selectors(from, to, family).into_iter();
            selectors.map(move |selector| (self.link(from, to), selector))
        };
        let selectors: Vec<_> = self.pairs().flat_map(of_pair).collect();
        chain(&[self.marks(), blocked.rules(&selectors, family)].concat())
    }
}

fn on_loopback(protocol: Protocol, matches: &str) -> Selector {
    let protocol = protocol.name();
    Selector { text: format!("-o lo -p {protocol} {matches}"), protocol: Some(protocol) }
}

/// A match of one connection in one direction; `None` if it is of the other family.
fn four_numbers(source: End, goal: End, family: Family) -> Option<Selector> {
    let (source_ip, goal_ip) = (source.ip?, goal.ip?);
    let fits = match family {
        Family::Ipv4 => matches!(source_ip, IpAddr::V4(_)),
        Family::Ipv6 => matches!(source_ip, IpAddr::V6(_)),
    };
    let (source_port, goal_port) = (source.port?, goal.port?);
    let ends = format!("-s {source_ip} -d {goal_ip} --sport {source_port} --dport {goal_port}");
    fits.then(|| on_loopback(Protocol::Tcp, &ends))
}

/// A word as `iptables-restore` reads it back.
fn quoted(word: &str) -> String {
    format!("\"{}\"", word.replace('\\', "\\\\").replace('"', "\\\""))
}
