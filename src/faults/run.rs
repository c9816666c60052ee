//! `run`: a custom fault. A shell command on the node injects it, and another one undoes it.

use std::io;

use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext, Injector, InvalidOption, NodeState, Ongoing, Options};
use crate::support::text;

pub const RUN: Fault = Fault {
    name: "run",
    about: "runs a shell command on the node, and the `undo` command when the fault ends",
    example: "{ command: \"touch {data}/full\", undo: \"rm {data}/full\", node: one }",
    done: "under a custom fault",
    options: &[("command", "\"touch {data}/full\""), ("undo", "\"rm {data}/full\"")],
    subject: Some("command"),
    leaves: NodeState::Up,
    injector: &Run,
};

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
                "undo" => {
                    "`undo: \"rm {data}/full\"`, or `undo: \"true\"` if there is nothing to undo"
                }
                _ => "`command: \"touch {data}/full\"`",
            }
            .into(),
        };
        ["command", "undo"].iter().filter(missing).map(invalid).collect()
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let command = text::fit(&text::plain(options.text("command")?.trim()), COMMAND_WIDTH);
        Some(format!("run `{command}` on {nodes}"))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        run(&context, "command").await?;
        Ok(Box::new(Done(context)))
    }
}

async fn run(context: &FaultContext, option: &str) -> io::Result<()> {
    let command = context.options.text(option).unwrap_or_default();
    context.each(|server| server.run(&command)).await.map(drop)
}

struct Done(FaultContext);

#[async_trait]
impl Ongoing for Done {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        run(&self.0, "undo").await?;
        Ok("`command` and `undo` exited with code 0".into())
    }
}
