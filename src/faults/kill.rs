//! `kill`: the node's processes are killed with SIGKILL, and restarted when the fault ends.

use std::io;

use async_trait::async_trait;
use nix::sys::signal::Signal;

use super::{Act, Fault, Hit, Leaves, MendedBy, Ongoing, Seen};

pub const KILL: Fault = Fault {
    name: "kill",
    about: "kills the node (SIGKILL) and restarts it on the same data when the fault ends",
    example: "primary",
    done: "down",
    options: &[],
    subject: None,
    leaves: Leaves::Ended,
    act: &Kill,
};

struct Kill;

#[async_trait]
impl Act for Kill {
    fn mended_by(&self) -> MendedBy {
        MendedBy::Supervisor(Signal::SIGKILL)
    }

    async fn begin(&self, hit: Hit) -> io::Result<Box<dyn Ongoing>> {
        hit.each(|server| server.kill()).await?;
        Ok(Box::new(Down { hit, seen: "all processes were killed" }))
    }
}

/// Nodes whose processes have ended, until they are started again.
pub struct Down {
    pub hit: Hit,
    pub seen: &'static str,
}

#[async_trait]
impl Ongoing for Down {
    async fn end(self: Box<Self>) -> io::Result<Seen> {
        let over = self.hit.start().await?;
        Ok(Seen { over, ..self.seen.into() })
    }
}
