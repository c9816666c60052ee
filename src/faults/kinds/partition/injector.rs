//! `partition` as a kind of fault.

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_support::text;

use super::active::ActivePartitions;
use super::options::{self, MODE, PORT};
use super::partitioner::Findings;
use super::ruleset::{Block, Mode, Ticket};
use super::verify;
use crate::effect::Unverified;
use crate::{
    Effect, Evidence, Fault, FaultContext, Injector, InvalidOption, NodeState, Ongoing, Options,
    RecoveredBy,
};

pub const PARTITION: Fault = Fault {
    name: "partition",
    about: "drops or rejects the packets between groups of nodes, or between clients and nodes",
    example: "{ isolate: one }",
    done: "partitioned",
    options: &[(MODE, "reject"), (PORT, "2380")],
    subject: None,
    leaves: NodeState::Up,
    may_lose_data: false,
    is_recorded: true,
    injector: &PartitionInjector,
};

struct PartitionInjector;

#[async_trait]
impl Injector for PartitionInjector {
    fn validate(&self, written: &Options) -> Vec<InvalidOption> {
        options::mode(written).err().into_iter().chain(options::ports(written).err()).collect()
    }

    /// On an attached cluster the rules expire unless the controller renews them.
    fn recovered_by(&self) -> RecoveredBy {
        RecoveredBy::Kernel
    }

    fn label(&self, shape: &str, options: &Options) -> Option<String> {
        Some(match options.is_empty() {
            true => shape.to_string(),
            false => format!("{shape} ({options})"),
        })
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let no_shape = || io::Error::other("the partition selects no links");
        let (cut, partitions) = context.partition.ok_or_else(no_shape)?;
        let ticket = partitions.add(cut, &context.options).await.map_err(io::Error::other)?;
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
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let partial = self.partitions.remove(self.ticket).await.map_err(io::Error::other)?;
        let Some((block, findings)) = partial else { return Ok(Default::default()) };
        let (evidence, doubt) = assess(&block, findings);
        let unverified = doubt.map(|detail| Unverified::NoPartition { detail });
        Ok((evidence.into(), Effect::unverified(unverified)))
    }
}

/// The evidence for a port or client partition, and why it is unverified, if it is. Probes are not enough:
/// a partition of a port that the system does not use has no effect.
fn assess(block: &Block, findings: Findings) -> (String, Option<String>) {
    let Findings { counters, mut doubts } = findings;
    let mut counts = Vec::new();
    for meter in block.meters() {
        let packets = counters.metered.get(&meter).copied().unwrap_or(0);
        let scope = meter.port.map(|port| format!(" on port {port}")).unwrap_or_default();
        counts.push(text::count(packets as usize, "packet", "packets") + &scope);
        if packets == 0 {
            doubts.push(match meter.port {
                Some(port) => format!("no packet on the partitioned links used port {port}"),
                None => "the partition blocked no packet except probes".into(),
            });
        }
    }
    let verb = if block.mode == Mode::Reject { "rejected" } else { "dropped" };
    (format!("{verb} {}", counts.join(", ")), verify::summary(&doubts))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_port_must_have_had_traffic() {
        let ports = [80, 443].into();
        let block = Block { ports, partial: Some(Ticket(1)), ..Block::dropping(&[].into()) };
        let mut findings = Findings::default();
        findings.counters.metered.insert(block.meters()[0], 12);
        let (evidence, doubt) = assess(&block, findings.clone());
        assert_eq!(evidence, "dropped 12 packets on port 80, 0 packets on port 443");
        assert_eq!(doubt.unwrap(), "no packet on the partitioned links used port 443");
        findings.counters.metered.insert(block.meters()[1], 1);
        assert_eq!(assess(&block, findings.clone()).1, None);
        findings.doubts.push("leak".into());
        assert_eq!(assess(&block, findings).1.unwrap(), "leak");
    }
}
