//! How links between nodes that run already are told apart, and so cut: one file each.
//!
//! - `local`: processes that share addresses, by their control groups
//! - `addresses`: nodes with a network namespace or a host of their own, by their addresses

use std::time::Duration;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;

use super::keeper::{Attempt, Keeper, KeeperError, Rules};
use crate::faults::partition::rules::{CHAIN, table};
use crate::faults::partition::ruleset::Ruleset;
use crate::sandbox::Family;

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

    /// A connection to try for every link, for each keeper.
    fn attempts(&self) -> Vec<Vec<Attempt>>;

    /// Makes sure that the nodes can be cut off.
    ///
    /// # Errors
    /// If one is not there, or reaches others on a way that the rules do not see.
    async fn refresh(&mut self, keepers: &[Keeper]) -> Result<(), KeeperError>;

    /// Looks for servers that were started again since the last look, which a cut may miss. If there
    /// are some, the [rules](Filter::rules) have changed.
    ///
    /// # Errors
    /// If it cannot be seen.
    async fn follow(&mut self, keepers: &[Keeper]) -> Result<Vec<Restart>, KeeperError>;
}

/// A node whose processes are not those that it had.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restart {
    pub node: Name,
    /// Its first process.
    pub was: u32,
    pub is: u32,
}

/// A text for `iptables-restore --noflush` that replaces our chain.
pub fn chain(rules: &[String]) -> String {
    table(rules.iter().map(|rule| format!("-A {CHAIN} {rule}")))
}

/// A text that makes our chain, empty, and leads to it from the top of a built-in one, for some
/// seconds after each word to the [keeper](Keeper). The table of the match `recent` has one entry,
/// for any address.
pub fn way_to_chain(from: &str, family: Family) -> String {
    let (name, any) = match family {
        Family::Ipv4 => ("splitbrain4", "0.0.0.0"),
        Family::Ipv6 => ("splitbrain6", "::"),
    };
    let recent = format!("-m recent --rcheck --seconds {HOLDS} --name {name} --mask {any}");
    table([format!("-I {from} 1 {recent} -j {CHAIN}")])
}
