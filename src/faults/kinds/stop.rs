//! `stop`: the node is shut down with SIGTERM, as for maintenance, and restarted when the fault ends.
//!
//! Processes that are left after 20 s are killed.

use std::io;

use async_trait::async_trait;
use nix::sys::signal::Signal;

use super::kill::Down;
use crate::process::PROCESS;
use crate::wipe::WIPE;
use crate::{
    Fault, FaultContext, FaultRecord, Injector, InvalidOption, NodeState, Ongoing, Options,
    RecoveredBy, process, wipe,
};

pub const STOP: Fault = Fault {
    name: "stop",
    about: "shuts the node or one `process` down (SIGTERM) and restarts it when the fault ends, on the \
            same data unless `wipe: true`",
    example: "leader",
    done: "stopped",
    options: &[PROCESS, WIPE],
    subject: None,
    leaves: NodeState::Ended,
    may_lose_data: true,
    is_recorded: true,
    injector: &Stop,
};

/// Stored runs have this evidence, so it cannot be reworded.
const KILLED: &str = "some processes did not exit on the stop signal and were killed";

impl FaultRecord {
    /// Whether a shutdown of this fault ended in SIGKILL.
    pub fn became_kill(&self) -> bool {
        self.seen.contains(KILLED)
    }
}

pub struct Stop;

#[async_trait]
impl Injector for Stop {
    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        [process::validate(options), wipe::validate(options)].concat()
    }

    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Supervisor(Signal::SIGTERM)
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        Some(format!("{} {}", wipe::verb(STOP.name, options), process::label(nodes, options)))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        Ok(Box::new(shut_down(context).await?))
    }
}

pub async fn shut_down(context: FaultContext) -> io::Result<Down> {
    let context = process::select(context)?;
    let graceful = context.each(|server| server.stop()).await?;
    let words = match graceful.contains(&false) {
        false => format!("{} exited on the stop signal", process::affected(&context.options)),
        true => KILLED.into(),
    };
    Down::new(context, words).await
}
