//! `admin`: an administrative operation that the target's recipe defines, such as a leader transfer.
//!
//! An operation that the cluster refuses is no harness error. It leaves the fault unverified.
//!
//! The phase lasts until the operation has finished, and the run's `log` has its output.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use splitbrain_checkers::history::Name;
use tokio::time::{Instant, sleep, timeout_at};

use crate::effect::Unverified;
use crate::{
    Choice, Disruptions, Effect, Evidence, Fault, FaultContext, Injector, InvalidOption, NodeState,
    Ongoing, Options, Topology,
};

pub const ADMIN: Fault = Fault {
    name: "admin",
    about: "runs an operation from the target's `admin` section: `transfer-leader`, `snapshot`, \
            `compact`, `defragment` or any other that it defines",
    example: "transfer-leader",
    done: "under an admin operation",
    options: &[(OPERATION, "snapshot"), (TO, "n2")],
    subject: Some(OPERATION),
    leaves: NodeState::Up,
    may_lose_data: true,
    is_recorded: true,
    injector: &Admin,
};

pub const OPERATION: &str = "operation";
/// The option that names the next leader.
pub const TO: &str = "to";
/// The only operation that is verified by more than the exit code of its command.
pub const TRANSFER_LEADER: &str = "transfer-leader";

/// How long a leader may take to appear, before a transfer and after it.
const LEADER_WITHIN: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(100);

/// Access to the recipe's operations on a running cluster.
#[async_trait]
pub trait Operator: Send + Sync {
    /// Runs an operation on a node. `to` is the next leader, for a transfer.
    ///
    /// # Errors
    /// Why the command failed, in one line.
    async fn run(&self, operation: &str, node: &Name, to: Option<&Name>) -> Result<(), String>;

    /// Whether the operation's command takes the next leader. If not, the cluster elects one.
    fn takes_successor(&self, operation: &str) -> bool;

    /// Asks the cluster once for its leader.
    async fn leader(&self) -> Option<Name>;
}

/// What an `admin` fault needs beyond the common context.
#[derive(Clone)]
pub struct AdminContext {
    pub operator: Arc<dyn Operator>,
    /// The leader, if it was looked up for this injection. A second lookup would delay the fault.
    pub leader: Option<Name>,
}

struct Admin;

#[async_trait]
impl Injector for Admin {
    fn is_brief(&self, _: &Options) -> bool {
        true
    }

    fn is_command(&self) -> bool {
        true
    }

    fn node_options(&self) -> &'static [&'static str] {
        &[TO]
    }

    /// No nodes: the planner fills in the recipe's default for the operation.
    fn default_nodes(&self, _: &Options) -> Choice {
        Choice::Nodes(Vec::new())
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        let invalid = |option, message: &str, accepted: &str| {
            vec![InvalidOption { option, message: message.into(), accepted: accepted.into() }]
        };
        match (options.text(OPERATION), options.value(TO)) {
            (None, _) => invalid(
                OPERATION,
                "`admin` requires the name of an operation",
                "`admin: snapshot` or `admin: { operation: snapshot, node: n1 }`",
            ),
            (Some(operation), Some(_)) if operation != TRANSFER_LEADER => {
                invalid(TO, "only `transfer-leader` supports `to`", "use `node` to select the node")
            }
            (_, Some(to)) if !to.is_string() => invalid(TO, "`to` takes one node", "`to: n2`"),
            _ => Vec::new(),
        }
    }

    fn validate_for(
        &self,
        nodes: &Choice,
        options: &Options,
        topology: &Topology,
    ) -> Vec<InvalidOption> {
        let cluster = topology.database();
        if options.text(OPERATION).as_deref() != Some(TRANSFER_LEADER) {
            return Vec::new();
        }
        let (message, accepted) = if cluster.len() < 2 {
            ("`transfer-leader` requires at least two nodes", "a larger cluster")
        } else if nodes.pick(cluster, cluster.first()).len() > 1 {
            (
                "`transfer-leader` runs on one node",
                "remove `node`, and use `to` for the next leader",
            )
        } else {
            return Vec::new();
        };
        vec![InvalidOption {
            option: OPERATION,
            message: message.into(),
            accepted: accepted.into(),
        }]
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let to = options.text(TO).map(|to| format!(" to {to}")).unwrap_or_default();
        Some(format!("admin {}{to} on {nodes}", options.text(OPERATION)?))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let unsupported = || io::Error::other("`admin` requires a cluster with a recipe");
        let admin = context.admin.as_ref().ok_or_else(unsupported)?;
        let operation = context.options.text(OPERATION).unwrap_or_default();
        let disruptions = || context.affected().map(|(_, server)| server.disruptions());
        let before: Vec<Disruptions> = disruptions().collect();
        let outcome = match &context.nodes[..] {
            [node] if operation == TRANSFER_LEADER => {
                let to = context.options.text(TO).map(Name::from);
                transfer(admin, node, to, context.topology.database(), LEADER_WITHIN).await
            }
            nodes => run_on_all(&*admin.operator, &operation, nodes).await,
        };
        let outcome = match before.into_iter().zip(disruptions()).any(was_interrupted) {
            true => outcome.or(Ok("another fault stopped the node during the operation".into())),
            false => outcome,
        };
        Ok(Box::new(Outcome(outcome)))
    }
}

/// Whether a node was up when an operation began, and another fault has killed or stopped it since. A crash
/// point holds its node before the kill is counted.
fn was_interrupted((before, after): (Disruptions, Disruptions)) -> bool {
    let is_crashing = after.is_held && after.pauses == before.pauses;
    !before.is_held && (after.shutdowns > before.shutdowns || is_crashing)
}

async fn run_on_all(
    operator: &dyn Operator,
    operation: &str,
    nodes: &[Name],
) -> Result<String, String> {
    let results = join_all(nodes.iter().map(|node| operator.run(operation, node, None))).await;
    results.into_iter().collect::<Result<(), String>>()?;
    Ok("the command exited with code 0".into())
}

/// Transfers leadership and returns the evidence, or why there is none.
async fn transfer(
    AdminContext { operator, leader }: &AdminContext,
    node: &Name,
    to: Option<Name>,
    cluster: &[Name],
    within: Duration,
) -> Result<String, String> {
    let operator = &**operator;
    let old = match leader {
        Some(leader) => Some(leader.clone()),
        None => wait_for_leader(operator, within, |_| true).await,
    };
    let old = old.ok_or("no leader was found before the transfer")?;
    match &to {
        Some(to) if *to == old => return Err(format!("{old} was already the leader")),
        Some(to) => operator.run(TRANSFER_LEADER, node, Some(to)).await?,
        None if operator.takes_successor(TRANSFER_LEADER) => {
            transfer_to_any(operator, node, &old, cluster).await?
        }
        None => operator.run(TRANSFER_LEADER, node, None).await?,
    }
    let is_expected = |new: &Name| to.as_ref().map_or(*new != old, |to| new == to);
    match wait_for_leader(operator, within, is_expected).await {
        Some(new) if is_expected(&new) => Ok(format!("leadership moved from {old} to {new}")),
        Some(new) if new == old => Err(format!("{old} was still the leader after the transfer")),
        Some(new) => Err(format!("leadership moved to {new}, not to the requested node")),
        None => Err(format!("no leader was found within {within:?} of the transfer")),
    }
}

/// Tries the followers in cluster order, starting after the leader, because some may be down.
async fn transfer_to_any(
    operator: &dyn Operator,
    node: &Name,
    old: &Name,
    cluster: &[Name],
) -> Result<(), String> {
    let position = cluster.iter().position(|name| name == old).unwrap_or_default();
    let mut first_error = None;
    for successor in cluster[position + 1..].iter().chain(&cluster[..position]) {
        match operator.run(TRANSFER_LEADER, node, Some(successor)).await {
            Ok(()) => return Ok(()),
            Err(error) => first_error.get_or_insert(error),
        };
        if operator.leader().await.as_ref() != Some(old) {
            break;
        }
    }
    Err(first_error.unwrap_or_else(|| "the cluster has no follower".into()))
}

/// The first leader that is expected, or else the last one that was seen.
async fn wait_for_leader(
    operator: &dyn Operator,
    within: Duration,
    is_expected: impl Fn(&Name) -> bool,
) -> Option<Name> {
    let deadline = Instant::now() + within;
    let mut last = None;
    while let Ok(leader) = timeout_at(deadline, operator.leader()).await {
        last = leader.or(last);
        if last.as_ref().is_some_and(&is_expected) || Instant::now() >= deadline {
            break;
        }
        sleep(POLL).await;
    }
    last
}

/// The evidence for a finished operation, or why there is none.
struct Outcome(Result<String, String>);

#[async_trait]
impl Ongoing for Outcome {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let unverified = self.0.clone().err().map(|detail| Unverified::NoAdminEffect { detail });
        let (Ok(words) | Err(words)) = self.0;
        Ok((words.into(), Effect::unverified(unverified)))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::*;

    /// A cluster of three in which n1 leads and n2 is down.
    struct Fake {
        leader: Mutex<Name>,
        /// The leader after a command that succeeds. `None`: the successor that it was given.
        elects: Option<&'static str>,
    }

    #[async_trait]
    impl Operator for Fake {
        async fn run(&self, _: &str, node: &Name, to: Option<&Name>) -> Result<(), String> {
            if node.as_str() == "n2" || to.is_some_and(|to| to.as_str() == "n2") {
                return Err("refused".into());
            }
            if let Some(next) = self.elects.map(Name::from).or(to.cloned()) {
                *self.leader.lock().unwrap() = next;
            }
            Ok(())
        }

        fn takes_successor(&self, _: &str) -> bool {
            self.elects.is_none()
        }

        async fn leader(&self) -> Option<Name> {
            Some(self.leader.lock().unwrap().clone())
        }
    }

    fn fake(elects: Option<&'static str>) -> Fake {
        Fake { leader: Mutex::new("n1".into()), elects }
    }

    #[test]
    fn only_a_crash_after_its_start_interrupts_an_operation() {
        let state = |is_held, shutdowns, pauses| Disruptions { is_held, shutdowns, pauses };
        let up = state(false, 0, 0);
        assert!(
            was_interrupted((up, state(false, 1, 0))) && was_interrupted((up, state(true, 0, 0)))
        );
        assert!(!was_interrupted((up, up)) && !was_interrupted((up, state(true, 0, 1))));
        assert!(!was_interrupted((state(true, 1, 0), state(true, 2, 0))));
    }

    #[tokio::test]
    async fn only_a_transfer_that_moves_the_leader_is_verified() {
        let moved = Ok("leadership moved from n1 to n3");
        for (elects, node, to, expected) in [
            (Some("n3"), "n1", None, moved),
            (None, "n1", None, moved),
            (None, "n1", Some("n3"), moved),
            (Some("n1"), "n1", None, Err("n1 was still the leader after the transfer")),
            (Some("n1"), "n3", None, Err("n1 was still the leader after the transfer")),
            (Some("n3"), "n2", None, Err("refused")),
            (None, "n1", Some("n2"), Err("refused")),
            (None, "n1", Some("n1"), Err("n1 was already the leader")),
            (
                Some("n2"),
                "n1",
                Some("n3"),
                Err("leadership moved to n2, not to the requested node"),
            ),
        ] {
            let admin = AdminContext { operator: Arc::new(fake(elects)), leader: None };
            let cluster = ["n1", "n2", "n3"].map(Name::from);
            let to = to.map(Name::from);
            let outcome = transfer(&admin, &node.into(), to, &cluster, Duration::ZERO).await;
            assert_eq!(outcome, expected.map(String::from).map_err(String::from));
        }
    }

    #[tokio::test]
    async fn an_operation_that_one_node_refuses_is_unverified() {
        for (nodes, is_verified) in [(["n1", "n3"], true), (["n1", "n2"], false)] {
            let outcome = run_on_all(&fake(None), "compact", &nodes.map(Name::from)).await;
            let (_, effect) = Box::new(Outcome(outcome)).heal().await.unwrap();
            assert_eq!(effect.unverified.is_none(), is_verified);
        }
    }
}
