//! `kill`: the node's processes are killed with SIGKILL, and restarted when the fault ends.

use std::io;

use async_trait::async_trait;
use nix::sys::signal::Signal;

use super::{Evidence, Fault, FaultContext, Injector, NodeState, Ongoing, RecoveredBy};

pub const KILL: Fault = Fault {
    name: "kill",
    about: "kills the node (SIGKILL) and restarts it on the same data when the fault ends",
    example: "primary",
    done: "down",
    options: &[],
    subject: None,
    leaves: NodeState::Ended,
    injector: &Kill,
};

struct Kill;

#[async_trait]
impl Injector for Kill {
    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Supervisor(Signal::SIGKILL)
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        context.each(|server| server.kill()).await?;
        Ok(Box::new(Down { context, seen: "all processes were killed" }))
    }
}

/// Nodes whose processes have ended, until they are started again.
pub struct Down {
    pub context: FaultContext,
    pub seen: &'static str,
}

#[async_trait]
impl Ongoing for Down {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        let over = self.context.start().await?;
        Ok(Evidence { over, ..self.seen.into() })
    }
}
