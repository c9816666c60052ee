//! `run`: a custom fault. A shell command on the node injects it, and another one undoes it.

use std::io;

use async_trait::async_trait;

use super::{Act, Fault, Hit, Leaves, Ongoing, Options, Seen, Unfit};
use crate::support::text;

pub const RUN: Fault = Fault {
    name: "run",
    about: "runs a shell command on the node, and the `undo` command when the fault ends",
    example: "{ command: \"touch {data}/full\", undo: \"rm {data}/full\", node: one }",
    done: "under a custom fault",
    options: &[("command", "\"touch {data}/full\""), ("undo", "\"rm {data}/full\"")],
    subject: Some("command"),
    leaves: Leaves::Up,
    act: &Run,
};

/// The most columns that a command takes in a label.
const COMMAND_WIDTH: usize = 40;

struct Run;

#[async_trait]
impl Act for Run {
    fn unfit(&self, options: &Options) -> Vec<Unfit> {
        let missing = |name: &&&str| options.text(name).is_none_or(|text| text.trim().is_empty());
        let unfit = |option: &&'static str| Unfit {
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
        ["command", "undo"].iter().filter(missing).map(unfit).collect()
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let command = text::fit(&text::plain(options.text("command")?.trim()), COMMAND_WIDTH);
        Some(format!("run `{command}` on {nodes}"))
    }

    async fn begin(&self, hit: Hit) -> io::Result<Box<dyn Ongoing>> {
        run(&hit, "command").await?;
        Ok(Box::new(Done(hit)))
    }
}

async fn run(hit: &Hit, option: &str) -> io::Result<()> {
    let command = hit.options.text(option).unwrap_or_default();
    hit.each(|server| server.run(&command)).await.map(drop)
}

struct Done(Hit);

#[async_trait]
impl Ongoing for Done {
    async fn end(self: Box<Self>) -> io::Result<Seen> {
        run(&self.0, "undo").await?;
        Ok("`command` and `undo` exited with code 0".into())
    }
}
