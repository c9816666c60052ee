//! `restart`: the node is shut down with SIGTERM and restarted immediately.

use std::io;

use async_trait::async_trait;

use super::stop::Stop;
use super::{Fault, FaultContext, Injector, NodeState, Ongoing, Options, RecoveredBy};

pub const RESTART: Fault = Fault {
    name: "restart",
    about: "shuts the node down (SIGTERM) and restarts it immediately; add `rolling: 5s` for a rolling restart",
    example: "all",
    done: "down for a restart",
    options: &[],
    subject: None,
    leaves: NodeState::Ended,
    injector: &Restart,
};

struct Restart;

#[async_trait]
impl Injector for Restart {
    fn is_brief(&self, _: &Options) -> bool {
        true
    }

    fn recovered_by(&self) -> RecoveredBy {
        Stop.recovered_by()
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        Stop.begin(context).await
    }
}
