//! `pause`: the node's processes are suspended and resumed, as in a long garbage collection or a virtual
//! machine migration.

use std::io;

use async_trait::async_trait;

use super::{Act, Fault, Hit, Leaves, MendedBy, Ongoing, Seen};

pub const PAUSE: Fault = Fault {
    name: "pause",
    about: "pauses the node (SIGSTOP) and resumes it when the fault ends",
    example: "one",
    done: "paused",
    options: &[],
    subject: None,
    leaves: Leaves::Frozen,
    act: &Pause,
};

struct Pause;

#[async_trait]
impl Act for Pause {
    fn mended_by(&self) -> MendedBy {
        MendedBy::Kernel
    }

    async fn begin(&self, hit: Hit) -> io::Result<Box<dyn Ongoing>> {
        hit.each(|server| server.freeze()).await?;
        Ok(Box::new(Paused(hit)))
    }
}

struct Paused(Hit);

#[async_trait]
impl Ongoing for Paused {
    async fn end(self: Box<Self>) -> io::Result<Seen> {
        self.0.each(|server| server.thaw()).await?;
        Ok("all processes were paused".into())
    }
}
