//! `upgrade`: the node is shut down and restarted on the target's second version, which it then keeps.
//!
//! In a sharded cluster, all replicas precede the primaries. A restart that interrupts a dequeue can leave
//! `total-queue` unknown, because the dequeue may have taken a missing message.

use std::io;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;

use super::restart::{Reconfiguration, Settings};
use super::stop::shut_down;
use crate::choice::RANDOM;
use crate::{Fault, FaultContext, Injector, NodeState, Ongoing, Options};

/// The setting of an upgraded node, whose value is the new version. No recipe can declare this name.
pub const UPGRADED: &str = "@version";

pub(crate) const UPGRADE: Fault = Fault {
    name: "upgrade",
    about: "shuts the node down (SIGTERM) and restarts it on the second version of `--target NAME@OLD,NEW`, \
            which it keeps after the heal",
    example: "one",
    done: "down for an upgrade",
    options: &[],
    subject: None,
    leaves: NodeState::Ended,
    may_lose_data: true,
    is_recorded: false,
    injector: &Upgrade,
};

/// The order in which an upgrade takes the nodes: followers, then leaders, then those that are done. An old
/// follower may be unable to replicate from a new leader. The next node is at the index `turn`.
pub fn order(drawn: &[Name], upgraded: &[Name], leaders: &[Name], turn: usize) -> Vec<Name> {
    let mut order = drawn.to_vec();
    order.sort_by_key(|node| (upgraded.contains(node), leaders.contains(node)));
    order.rotate_right(turn.min(drawn.len()));
    order
}

struct Upgrade;

#[async_trait]
impl Injector for Upgrade {
    fn is_brief(&self, _: &Options) -> bool {
        true
    }

    fn label(&self, nodes: &str, _: &Options) -> Option<String> {
        Some(format!("{} the next {}", UPGRADE.name, nodes.strip_prefix(RANDOM)?))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let mut change = Reconfiguration::new(Settings::new(), &context.options);
        let version = change.outcomes.iter().find_map(|it| it.settings.get(UPGRADED).cloned());
        let version = version.ok_or_else(|| io::Error::other("the plan has no second version"))?;
        change.set.insert(UPGRADED.into(), version.clone());
        let mut down = shut_down(context).await?;
        let changed = down.context.each(|server| server.reconfigure(&change)).await?;
        down.words += &match changed.contains(&true) {
            true => format!("; upgraded to {version}"),
            false => format!("; already on {version}"),
        };
        Ok(Box::new(down))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_turn_takes_a_new_node_and_a_leader_only_after_the_followers() {
        let names = |text: &str| Vec::from_iter(text.split(' ').map(Name::from));
        let mut upgraded = Vec::new();
        for (turn, leaders) in ["a b", "a d", "a d", "c d"].into_iter().enumerate() {
            upgraded.push(order(&names("a b c d"), &upgraded, &names(leaders), turn).remove(turn));
        }
        assert_eq!(upgraded, names("c b a d"));
    }
}
