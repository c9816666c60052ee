//! `member`: a membership change. A node is removed from the cluster and rejoins without its data.

use std::io;
use std::time::Duration;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use tokio::time::{Instant, sleep};

use crate::effect::Unverified;
use crate::{
    Choice, Effect, Evidence, Fault, FaultContext, Injector, InvalidOption, Needs, NodeState,
    Ongoing, Options, Topology,
};

pub const MEMBER: Fault = Fault {
    name: "member",
    about: "changes membership: removes the node, then adds it back without data when the fault ends \
            (`remove: n3`) or immediately (`add: n3`)",
    example: "{ remove: n3 }",
    done: "removed from the cluster",
    options: &[("remove", "n3"), ("add", "n3")],
    subject: Some("remove"),
    leaves: NodeState::Outside,
    may_lose_data: true,
    is_recorded: false,
    injector: &Member,
};

/// How long a change is retried. Some clusters reject it until they have been healthy for a while.
const AGREE_WITHIN: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(500);

/// The shell commands that change a cluster's membership. `remove` and `add` run on another node, whose
/// address replaces `{at}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Membership {
    pub remove: String,
    /// Runs before the new member starts. `None` if starting it is enough.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub add: Option<String>,
    /// Replaces the recipe's `start` for a new member.
    pub start: String,
}

/// A new member was started, and exited or did not become ready. The run continues, and judges that as it
/// does a failed restart.
#[derive(Debug, thiserror::Error)]
#[error("the new member did not become ready")]
pub struct NotRejoined;

struct Member;

#[async_trait]
impl Injector for Member {
    fn is_brief(&self, options: &Options) -> bool {
        options.value("add").is_some()
    }

    fn is_aimed(&self) -> bool {
        true
    }

    fn needs(&self, _: &Options) -> Needs {
        Needs { members: true, ..Needs::default() }
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        let accepted = || "`remove: n3` or `add: n3`".into();
        match options.iter().count() {
            1 => Vec::new(),
            0 => {
                let message = "`member` requires `remove` or `add`".into();
                vec![InvalidOption { option: "remove", message, accepted: accepted() }]
            }
            _ => {
                let message = "`remove` and `add` cannot be combined".into();
                vec![InvalidOption { option: "add", message, accepted: accepted() }]
            }
        }
    }

    fn validate_for(
        &self,
        nodes: &Choice,
        options: &Options,
        topology: &Topology,
    ) -> Vec<InvalidOption> {
        let cluster = topology.database();
        let option = if self.is_brief(options) { "add" } else { "remove" };
        match nodes.pick(cluster, cluster.first()).len() < cluster.len() {
            true => Vec::new(),
            false => {
                let message = "at least one node must remain in the cluster".into();
                vec![InvalidOption { option, message, accepted: format!("`{option}: one`") }]
            }
        }
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let change = if self.is_brief(options) { "add" } else { "remove" };
        Some(format!("member {change} {nodes}"))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        for (name, server) in context.affected() {
            server.leave()?;
            at_another(&context, name, &server.membership()?.remove).await?;
        }
        Ok(Box::new(Outside(context)))
    }
}

struct Outside(FaultContext);

#[async_trait]
impl Ongoing for Outside {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let (Outside(context), mut failed) = (*self, Vec::new());
        // One after the other: a cluster takes one change at a time.
        for (name, server) in context.affected() {
            if let Some(command) = server.membership()?.add {
                at_another(&context, name, &command).await?;
            }
            if let Err(error) = server.join().await {
                let NotRejoined = error.downcast::<NotRejoined>()?;
                failed.push(name.clone());
            }
        }
        if failed.is_empty() {
            return Ok(("the node was removed and rejoined the cluster".into(), Effect::default()));
        }
        let unverified = Unverified::NotRejoined { nodes: failed };
        Ok((unverified.to_string().into(), Effect::unverified(Some(unverified))))
    }
}

/// Runs a command about one node on the others in turn, until it succeeds.
async fn at_another(context: &FaultContext, about: &Name, command: &str) -> io::Result<()> {
    let deadline = Instant::now() + AGREE_WITHIN;
    let is_other = |(name, _): &&(Name, _)| name != about && !context.nodes.contains(name);
    let mut others = context.members().iter().filter(is_other).cycle();
    loop {
        let Some((_, other)) = others.next() else {
            return Err(io::Error::other("no other node can run the membership command"));
        };
        match other.run(command).await {
            Ok(()) => return Ok(()),
            Err(error) if Instant::now() >= deadline => return Err(error),
            Err(error) => tracing::info!("{about}: {error}"),
        }
        sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_comes_or_goes_while_others_stay() {
        let told = |names: &[&str]| {
            let mut options = Options::default();
            names.iter().for_each(|name| options.set(name, true.into()));
            options
        };
        let wrong = |names: &[&str]| -> Vec<String> {
            Member.validate(&told(names)).into_iter().map(|invalid| invalid.message).collect()
        };
        assert!(wrong(&["remove"]).is_empty() && wrong(&["add"]).is_empty());
        assert_eq!(wrong(&[]), ["`member` requires `remove` or `add`"]);
        assert_eq!(wrong(&["remove", "add"]), ["`remove` and `add` cannot be combined"]);
        let cluster = ["n1", "n2", "n3"].map(Name::from);
        let invalid = |nodes| MEMBER.validate_for(&nodes, &told(&["add"]), &cluster);
        assert!(invalid(Choice::Majority).is_empty());
        assert_eq!(invalid(Choice::All)[0].accepted, "`add: one`");
    }
}
