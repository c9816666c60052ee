//! `kill`: the node's processes are killed with SIGKILL, and restarted when the fault ends.

use std::io;

use async_trait::async_trait;
use nix::sys::signal::Signal;

use crate::process::PROCESS;
use crate::wipe::{WIPE, Wiped};
use crate::{
    Effect, Evidence, Fault, FaultContext, Injector, InvalidOption, NodeState, Ongoing, Options,
    RecoveredBy, Unverified, process, wipe,
};

pub const KILL: Fault = Fault {
    name: "kill",
    about: "kills the node or one `process` (SIGKILL) and restarts it when the fault ends, on the same \
            data unless `wipe: true`",
    example: "leader",
    done: "down",
    options: &[PROCESS, WIPE],
    subject: None,
    leaves: NodeState::Ended,
    may_lose_data: true,
    is_recorded: true,
    injector: &Kill,
};

struct Kill;

#[async_trait]
impl Injector for Kill {
    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        [process::validate(options), wipe::validate(options)].concat()
    }

    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Supervisor(Signal::SIGKILL)
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        Some(format!("{} {}", wipe::verb(KILL.name, options), process::label(nodes, options)))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let context = process::select(context)?;
        context.each(|server| server.kill()).await?;
        let words = format!("{} were killed", process::affected(&context.options));
        Ok(Box::new(Down::new(context, words).await?))
    }
}

/// Nodes that are down until the heal.
pub struct Down {
    pub context: FaultContext,
    /// The evidence so far.
    pub words: String,
    effect: Effect,
}

impl Down {
    /// Call when the processes have exited. Wipes the nodes if the options say so.
    pub async fn new(context: FaultContext, words: String) -> io::Result<Down> {
        let Wiped { words: wiped, unverified } = wipe::apply(&context).await?;
        Ok(Down {
            context,
            words: format!("{words}{wiped}"),
            effect: Effect::unverified(unverified),
        })
    }
}

#[async_trait]
impl Ongoing for Down {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let over = self.context.start().await?;
        // The kubelet decides when a pod returns, and the record has that time.
        let is_early = over.is_some() && !self.context.topology.has_pods();
        let effect =
            if is_early { Effect::unverified(Some(Unverified::EarlyRestart)) } else { self.effect };
        Ok((Evidence { over, ..self.words.into() }, effect))
    }
}
