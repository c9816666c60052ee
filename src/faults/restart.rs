//! `restart`: the node is shut down with SIGTERM and restarted immediately.

use std::io;

use async_trait::async_trait;

use super::stop::Stop;
use super::{Act, Fault, Hit, Leaves, MendedBy, Ongoing, Options};

pub const RESTART: Fault = Fault {
    name: "restart",
    about: "shuts the node down (SIGTERM) and restarts it immediately; add `rolling: 5s` for a rolling restart",
    example: "all",
    done: "down for a restart",
    options: &[],
    subject: None,
    leaves: Leaves::Ended,
    act: &Restart,
};

struct Restart;

#[async_trait]
impl Act for Restart {
    fn is_brief(&self, _: &Options) -> bool {
        true
    }

    fn mended_by(&self) -> MendedBy {
        Stop.mended_by()
    }

    async fn begin(&self, hit: Hit) -> io::Result<Box<dyn Ongoing>> {
        Stop.begin(hit).await
    }
}
