//! `pause`: the node's processes are suspended and resumed, as in a long garbage collection or a virtual
//! machine migration.

use std::io;

use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext, Injector, NodeState, Ongoing, RecoveredBy};

pub const PAUSE: Fault = Fault {
    name: "pause",
    about: "pauses the node (SIGSTOP) and resumes it when the fault ends",
    example: "one",
    done: "paused",
    options: &[],
    subject: None,
    leaves: NodeState::Frozen,
    injector: &Pause,
};

struct Pause;

#[async_trait]
impl Injector for Pause {
    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Kernel
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        context.each(|server| server.freeze()).await?;
        Ok(Box::new(Paused(context)))
    }
}

struct Paused(FaultContext);

#[async_trait]
impl Ongoing for Paused {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        self.0.each(|server| server.thaw()).await?;
        Ok("all processes were paused".into())
    }
}
