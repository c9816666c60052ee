//! `run`: a custom fault. A shell command on the node injects it, and another one undoes it.

use std::collections::BTreeMap;
use std::io;

use async_trait::async_trait;
use futures::future::try_join_all;
use splitbrain_checkers::history::Name;
use splitbrain_support::text;

use crate::effect::Unverified;
use crate::recipe::Rendered;
use crate::{
    Effect, Evidence, Fault, FaultContext, Injector, InvalidOption, NodeState, Ongoing, Options,
    Server,
};

pub const RUN: Fault = Fault {
    name: "run",
    about: "runs a shell command on the node, and the `undo` command when the fault ends; both can use \
            the target's placeholders",
    example: "{ command: \"touch {data}/full\", undo: \"rm {data}/full\", node: one }",
    done: "under a custom fault",
    options: &[(COMMAND, "\"touch {data}/full\""), (UNDO, "\"rm {data}/full\"")],
    subject: Some(COMMAND),
    leaves: NodeState::Up,
    may_lose_data: true,
    is_recorded: false,
    injector: &Run,
};

pub const COMMAND: &str = "command";
pub const UNDO: &str = "undo";

/// The commands with the target's placeholders filled in, by option and node. Those without such
/// placeholders are left out.
pub type Commands = BTreeMap<String, BTreeMap<Name, String>>;

/// The most columns that a command takes in a label.
const COMMAND_WIDTH: usize = 40;

struct Run;

#[async_trait]
impl Injector for Run {
    fn is_command(&self) -> bool {
        true
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        let missing = |name: &&&str| options.text(name).is_none_or(|text| text.trim().is_empty());
        let invalid = |option: &&'static str| InvalidOption {
            option,
            message: format!("`run` requires a shell command in `{option}`"),
            accepted: match *option {
                UNDO => {
                    "`undo: \"rm {data}/full\"`, or `undo: \"true\"` if there is nothing to undo"
                }
                _ => "`command: \"touch {data}/full\"`",
            }
            .into(),
        };
        [COMMAND, UNDO].iter().filter(missing).map(invalid).collect()
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let command = text::fit(&text::plain(options.text(COMMAND)?.trim()), COMMAND_WIDTH);
        Some(format!("run `{command}` on {nodes}"))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let command = run(&context, COMMAND).await?;
        Ok(Box::new(Applied { context, command }))
    }
}

/// How a command ended, from best to worst. Any other failure is a harness error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Succeeded,
    /// It failed after another fault killed or stopped the node under it, as the workload intends.
    Interrupted,
    /// It failed, and another fault had the node paused or down. It may have done nothing.
    Blocked,
}

/// Runs the command in an option on all affected nodes, and returns the worst outcome.
async fn run(context: &FaultContext, option: &str) -> io::Result<Outcome> {
    let written = context.options.text(option).unwrap_or_default();
    let rendered = match context.options.rendered() {
        Some(Rendered::Commands(commands)) => commands.get(option),
        _ => None,
    };
    let outcomes = context.affected().map(|(name, server)| {
        let command = rendered.and_then(|commands| commands.get(name));
        run_on(&**server, command.unwrap_or(&written))
    });
    Ok(try_join_all(outcomes).await?.into_iter().max().unwrap_or(Outcome::Succeeded))
}

async fn run_on(server: &dyn Server, command: &str) -> io::Result<Outcome> {
    let before = server.disruptions();
    let Err(error) = server.run(command).await else { return Ok(Outcome::Succeeded) };
    let after = server.disruptions();
    let outcome = if error.kind() == io::ErrorKind::NotFound {
        return Err(error);
    } else if !before.is_held && after.shutdowns > before.shutdowns {
        Outcome::Interrupted
    } else if before.is_held || after != before {
        Outcome::Blocked
    } else {
        return Err(error);
    };
    tracing::info!("another fault explains this: {error}");
    Ok(outcome)
}

struct Applied {
    context: FaultContext,
    command: Outcome,
}

#[async_trait]
impl Ongoing for Applied {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let undo = match run(&self.context, UNDO).await {
            // There may be nothing to undo.
            Err(error) if self.command != Outcome::Succeeded => {
                tracing::info!("`undo` failed after `command` did: {error}");
                Outcome::Blocked
            }
            undo => undo?,
        };
        let failed = |option: &str| {
            let unverified = Unverified::CommandFailed { option: option.into() };
            (format!("`{option}` failed").into(), Effect::unverified(Some(unverified)))
        };
        Ok(match (self.command, undo) {
            (Outcome::Blocked, _) => failed(COMMAND),
            (_, Outcome::Interrupted | Outcome::Blocked) => failed(UNDO),
            (Outcome::Interrupted, _) => {
                ("another fault took the node down during `command`".into(), Effect::default())
            }
            (Outcome::Succeeded, _) => {
                ("`command` and `undo` exited with code 0".into(), Effect::default())
            }
        })
    }
}
