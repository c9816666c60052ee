//! How links between nodes that run already are told apart, and so cut: one file each.
//!
//! - `local`: processes that share addresses, by their control groups
//! - `addresses`: nodes with a network namespace or a host of their own, by their addresses

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use async_trait::async_trait;
use ipnet::IpNet;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Link;
use splitbrain_faults::kinds::partition::rules::{CHAIN, table};
use splitbrain_faults::kinds::partition::ruleset::{Ruleset, Selector};
use splitbrain_injectors::links::queue_rules;
use splitbrain_sandbox::{Family, all_links};
use splitbrain_spec::{NodeSpec, Site};
use splitbrain_support::moves::Moves;

use super::routes::Routes;
use crate::attach::agent::node_agent::{Attempt, Keeper, KeeperError, Rules};

/// The chain in `mangle` that sends the packets between nodes to the queues of link faults.
const QUEUES: &str = "SPLITBRAIN_QUEUES";

/// For so many seconds after the last word from here a cut holds without anybody's help. The
/// guards of the machines are a little quicker.
pub const HOLDS: u64 = 29;
/// No link is cut any more when nothing was heard from here for so long.
pub const CUT_AT_MOST: Duration = Duration::from_secs(HOLDS + 2);

/// Makes the rules for every keeper.
#[async_trait]
pub trait Filter: Send + Sync {
    /// The rules that lead to our chain, for each keeper; given once.
    fn way_in(&self) -> Vec<Rules>;

    /// Servers that the target file does not name but its nodes talk to, each in one sentence.
    fn strangers(&self) -> &[String];

    /// The whole content of our chain that blocks `blocked` and nothing else, for each keeper.
    fn rules(&self, blocked: &Ruleset) -> Vec<Rules>;

    /// The jumps that link faults require besides [`Filter::way_in`], for each keeper.
    fn way_to_queues(&self) -> Vec<Rules>;

    /// As [`Filter::rules`], with the chain of link faults.
    fn rules_with_queues(&self, blocked: &Ruleset) -> Vec<Rules>;

    /// A connection to try for every link, for each keeper. A further entry has those of this host.
    fn attempts(&self) -> Vec<Vec<Attempt>>;

    /// `None` if every node reaches every other at its planned address.
    fn routes(&self) -> Option<&Routes> {
        None
    }

    /// Sets the current addresses of restarted containers. Changes the [rules](Filter::rules).
    fn relocate(&mut self, _moves: &Moves) {}

    /// As last [set](Filter::relocate).
    fn moves(&self) -> Moves {
        Moves::default()
    }

    /// Begins or ends a quarantine. Changes the [rules](Filter::rules).
    fn quarantine(&mut self, _quarantine: Option<Quarantine>) {}

    /// Leaves the cgroups that no longer exist out of the [rules](Filter::rules), because the kernel rejects a rule
    /// that names one. Returns whether that has changed the rules.
    fn omit_removed_cgroups(&mut self) -> bool {
        false
    }

    /// Extends the [rules](Filter::rules) to the cgroup in which systemd is about to start this node.
    ///
    /// # Errors
    /// If that cannot be created.
    async fn expect(&mut self, _node: &Name, _: &[Keeper]) -> Result<(), KeeperError> {
        Ok(())
    }

    /// Makes sure that the nodes can be cut off.
    ///
    /// # Errors
    /// If one reaches others on a way that the rules do not see.
    async fn refresh(&mut self, _: &[Keeper]) -> Result<(), KeeperError> {
        Ok(())
    }

    /// Looks for servers that were started again since the last look, which a cut may miss. If there
    /// are some, the [rules](Filter::rules) have changed.
    ///
    /// # Errors
    /// If it cannot be seen.
    async fn follow(&mut self, keepers: &[Keeper]) -> Result<Vec<Restart>, KeeperError>;
}

/// Blocks the free addresses of some subnets, one of which a container or a pod is about to get.
#[derive(Clone)]
pub struct Quarantine {
    /// An address of each, and the length of its prefix.
    pub subnets: Vec<(IpAddr, u8)>,
    pub used: BTreeSet<IpAddr>,
}

impl Quarantine {
    pub fn blocks(&self, ip: IpAddr) -> bool {
        let mut subnets = self.subnets.iter().flat_map(|(ip, prefix)| IpNet::new(*ip, *prefix));
        !self.used.contains(&ip) && subnets.any(|subnet| subnet.contains(&ip))
    }
}

/// Matches the packets that the processes of a cgroup send.
pub fn of_cgroup(path: &str) -> String {
    format!("-m cgroup --path \"{}\"", path.replace('\\', "\\\\").replace('"', "\\\""))
}

/// A node whose processes are not those that it had.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restart {
    pub node: Name,
    /// Its first process.
    pub was: u32,
    pub is: u32,
    /// Whether the rules applied to it from its start.
    pub was_confined: bool,
}

/// A text for `iptables-restore --noflush` that replaces our chain.
pub fn chain(rules: &[String]) -> String {
    table(rules.iter().map(|rule| format!("-A {CHAIN} {rule}")))
}

/// A text that creates our chain, and jumps to it from the top of these built-in ones.
pub fn way_to_chain(from: &[&str], family: Family) -> String {
    table(from.iter().map(|from| jump_to_chain(from, family)))
}

/// The rule that leads to our chain from the top of a built-in one.
pub fn jump_to_chain(from: &str, family: Family) -> String {
    format!("-I {from} 1 {} -j {CHAIN}", while_heard(family))
}

/// A text that makes the chain of link faults, empty, and leads to it. A packet that leaves a queue skips
/// the rest of its table, so the jump comes after the host's own rules.
pub fn way_to_queues(from: &[&str], family: Family) -> String {
    mangle(from.iter().map(|from| format!("-A {from} {} -j {QUEUES}", while_heard(family))))
}

/// A text that replaces the chain of link faults.
pub fn queues(nodes: &[Name], selectors: &[(Link, Selector)]) -> String {
    let links = all_links(nodes);
    let indexed = selectors.iter().filter_map(|(link, selector)| {
        Some((selector.text.clone(), links.iter().position(|other| other == link)?))
    });
    mangle(queue_rules(indexed).into_iter().map(|rule| format!("-A {QUEUES} {rule}")))
}

/// The address of the link agent's probes for the node with this index. Local nodes may share their own.
pub fn probe_address(index: usize, node: &NodeSpec) -> Ipv4Addr {
    match node.site {
        Site::Local { .. } => Ipv4Addr::new(127, 77, 0, index as u8 + 1),
        _ => node.ip,
    }
}

fn mangle(lines: impl IntoIterator<Item = String>) -> String {
    let lines: String = lines.into_iter().map(|line| line + "\n").collect();
    format!("*mangle\n:{QUEUES} - [0:0]\n{lines}COMMIT\n")
}

/// Matches for some seconds after each call of the [keeper](Keeper). The table of the match `recent` has
/// one entry, for any address.
pub fn while_heard(family: Family) -> String {
    let (name, any) = match family {
        Family::Ipv4 => ("splitbrain4", "0.0.0.0"),
        Family::Ipv6 => ("splitbrain6", "::"),
    };
    format!("-m recent --rcheck --seconds {HOLDS} --name {name} --mask {any}")
}
