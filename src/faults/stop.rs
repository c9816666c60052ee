//! `stop`: the node is shut down with SIGTERM, as for maintenance, and restarted when the fault ends.

use std::io;

use async_trait::async_trait;
use nix::sys::signal::Signal;

use super::kill::Down;
use super::{Fault, FaultContext, Injector, NodeState, Ongoing, RecoveredBy};

pub const STOP: Fault = Fault {
    name: "stop",
    about: "shuts the node down (SIGTERM) and restarts it on the same data when the fault ends",
    example: "primary",
    done: "stopped",
    options: &[],
    subject: None,
    leaves: NodeState::Ended,
    injector: &Stop,
};

pub struct Stop;

#[async_trait]
impl Injector for Stop {
    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Supervisor(Signal::SIGTERM)
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let tidy = context.each(|server| server.stop()).await?;
        let seen = match tidy.into_iter().all(|tidy| tidy) {
            true => "all processes exited on SIGTERM",
            false => "some processes did not exit on SIGTERM and were killed",
        };
        Ok(Box::new(Down { context, seen }))
    }
}
