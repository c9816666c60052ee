//! `partition` as a kind of fault.

use std::io;
use std::sync::Arc;

use async_trait::async_trait;

use super::active::{ActivePartitions, Ticket};
use crate::faults::{
    Evidence, Fault, FaultContext, Injector, NodeState, Ongoing, Options, RecoveredBy,
};

pub const PARTITION: Fault = Fault {
    name: "partition",
    about: "drops the packets between groups of nodes",
    example: "{ isolate: one }",
    done: "partitioned",
    options: &[],
    subject: None,
    leaves: NodeState::Up,
    injector: &Block,
};

struct Block;

#[async_trait]
impl Injector for Block {
    /// On an attached cluster the rules expire unless the controller renews them.
    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Kernel
    }

    fn label(&self, shape: &str, options: &Options) -> Option<String> {
        Some(if options.is_empty() { shape.into() } else { format!("{shape} ({options})") })
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let no_shape = || io::Error::other("the partition selects no links");
        let (cut, partitions) = context.partition.ok_or_else(no_shape)?;
        let ticket = partitions.add(cut).await.map_err(io::Error::other)?;
        Ok(Box::new(Blocked { partitions, ticket }))
    }
}

struct Blocked {
    partitions: Arc<ActivePartitions>,
    ticket: Ticket,
}

#[async_trait]
impl Ongoing for Blocked {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        self.partitions.remove(self.ticket).await.map_err(io::Error::other)?;
        Ok(Evidence::default())
    }
}
