//! `pause`: the node's processes are suspended and resumed, as in a long garbage collection or a virtual
//! machine migration.

use std::io;

use async_trait::async_trait;

use crate::process::PROCESS;
use crate::{
    Evidence, Fault, FaultContext, Injector, InvalidOption, NodeState, Ongoing, Options,
    RecoveredBy, process,
};

pub const PAUSE: Fault = Fault {
    name: "pause",
    about: "pauses the node or one `process` (SIGSTOP) and resumes it when the fault ends",
    example: "one",
    done: "paused",
    options: &[PROCESS],
    subject: None,
    leaves: NodeState::Frozen,
    may_lose_data: false,
    is_recorded: true,
    injector: &Pause,
};

struct Pause;

#[async_trait]
impl Injector for Pause {
    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        process::validate(options)
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        Some(format!("{} {}", PAUSE.name, process::label(nodes, options)))
    }

    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Kernel
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let context = process::select(context)?;
        context.each(|server| server.freeze()).await?;
        Ok(Box::new(Paused(context)))
    }
}

struct Paused(FaultContext);

#[async_trait]
impl Ongoing for Paused {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        self.0.each(|server| server.thaw()).await?;
        Ok(format!("{} were paused", process::affected(&self.0.options)).into())
    }
}
