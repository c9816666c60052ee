//! Runs the recipe's admin operations on the nodes of the sandbox.

use std::process::Output;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_backend::cluster::RunningNode;
use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::admin::Operator;
use splitbrain_spec::cluster::admin::{Commands, SUCCESSOR, takes_successor};
use splitbrain_support::text;
use tokio::time::timeout;

use crate::clients::ClientContext;

const COMMAND_WITHIN: Duration = Duration::from_secs(60);
/// The most columns of a command's output in an error. The run's log has all of it.
const OUTPUT_WIDTH: usize = 200;

pub struct RecipeOperator {
    pub commands: Commands,
    pub nodes: Vec<Arc<RunningNode>>,
    pub shared: Arc<ClientContext>,
}

impl RecipeOperator {
    fn command(&self, operation: &str, node: &Name, to: Option<&Name>) -> Option<String> {
        let mut command = self.commands.get(operation)?.get(node)?.clone();
        if let Some(to) = to {
            let to = self.shared.cluster.nodes.iter().find(|node| node.name == *to)?;
            let values = [to.name.to_string(), to.index.to_string(), to.ip.to_string()];
            for (name, value) in SUCCESSOR.iter().zip(values) {
                command = command.replace(&format!("{{{name}}}"), &value);
            }
        }
        Some(command)
    }
}

#[async_trait]
impl Operator for RecipeOperator {
    async fn run(&self, operation: &str, node: &Name, to: Option<&Name>) -> Result<(), String> {
        let running = self.nodes.iter().find(|running| running.name() == node);
        let (Some(running), Some(command)) = (running, self.command(operation, node, to)) else {
            return Err(format!("the plan has no `{operation}` command for {node}"));
        };
        let Output { status, stdout, stderr } = timeout(COMMAND_WITHIN, running.run(&command))
            .await
            .map_err(|_| format!("the command timed out on {node} after {COMMAND_WITHIN:?}"))?
            .map_err(|error| format!("the command could not start on {node}: {error}"))?;
        let output = String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned();
        tracing::info!(%node, %status, command, output, "admin {operation}");
        if status.success() {
            return Ok(());
        }
        // Indented lines are stack frames.
        let last =
            output.lines().rfind(|line| line.starts_with(|first: char| !first.is_whitespace()));
        let last = text::fit(&text::plain(last.unwrap_or("no output")), OUTPUT_WIDTH);
        Err(format!("the command failed on {node} ({status}): {last}"))
    }

    fn takes_successor(&self, operation: &str) -> bool {
        let mut commands = self.commands.get(operation).into_iter().flat_map(|all| all.values());
        commands.any(|command| takes_successor(command))
    }

    async fn leader(&self) -> Option<Name> {
        self.shared.driver.primary(&self.shared.cluster).await.ok()?
    }
}
