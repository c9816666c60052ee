//! The `settle` phase: the clients have stopped, and the final reads show what is left of the data.
//!
//! The reads are recorded in the history, where the checkers judge them.

pub(crate) mod audited;
pub mod comparison;
mod expected;
pub mod replicas;

use std::time::Duration;

use async_trait::async_trait;
pub use expected::{Expected, Patience};
use futures::future::LocalBoxFuture;
use replicas::Replicas;
use splitbrain_checkers::history::{History, Name, Operation, Time};
use splitbrain_support::error::HarnessFault;
use splitbrain_targets::driver::Request;
use tokio::time::Instant;

use super::{Objects, WorkloadType};

/// The nemesis event after which replica reads only show whether the clients' final reads repaired anything.
pub const READ_REPAIR_MARK: &str = "read-repair";
/// The nemesis event with which an interrupted run records that its final reads are complete.
pub const SETTLED_MARK: &str = "settled";

/// The clients of one node.
#[async_trait]
pub trait SettleClient: Sync {
    fn node(&self) -> &Name;

    /// Sends and records the requests, and returns the results in the same order. There are none if the
    /// clients are gone.
    async fn send(&self, requests: Vec<Request>) -> Vec<Operation>;

    /// Waits until the node's background processes have [finished](super::BackgroundProcess::finish).
    async fn finish_background(&self, deadline: Instant);
}

/// What a run provides to [`WorkloadType::final_reads`].
pub struct Settle<'a> {
    pub data_type: &'static dyn WorkloadType,
    /// The nodes that serve clients.
    pub nodes: &'a [&'a dyn SettleClient],
    /// The nodes whose replicas are read.
    pub replicas: &'a [&'a dyn SettleClient],
    pub objects: &'a Objects,
    pub seed: u64,
    /// The maximum length of the phase, not counting the time to read the history.
    pub limit: Duration,
    pub patience: Patience,
    /// Records a nemesis event.
    pub mark: &'a dyn Fn(&str) -> Result<(), HarnessFault>,
    /// Reads the history so far when it is awaited.
    pub history: LocalBoxFuture<'a, Result<History, HarnessFault>>,
}

impl Settle<'_> {
    /// Reads every key until the reads are complete and miss nothing, or until the limit has passed.
    pub async fn read_keys(self) -> Result<(), HarnessFault> {
        let Settle { data_type, nodes, objects, limit, history, .. } = self;
        if data_type.copies.is_some() {
            let keys = objects.keys_to_settle();
            let expected = match self.patience {
                Patience::None => Expected::default(),
                patience => Expected::of(data_type, history.await?, patience),
            };
            let replicas = Replicas { nodes: self.replicas, data_type };
            let differing = replicas.settle(nodes, &keys, &expected, limit).await;
            if !differing.is_empty() {
                (self.mark)(READ_REPAIR_MARK)?;
                replicas.poll(&differing).await;
            }
        } else if data_type.stores_data() {
            let history = history.await?;
            audited::until_audited(nodes, data_type, &history, Instant::now() + limit).await;
        }
        Ok(())
    }
}

/// When the `settle` phase began; [`Time::MAX`] if the history has none.
pub fn settle_start(history: &History) -> Time {
    let mark = history.nemesis.iter().rfind(|event| event.f.as_str() == "settle");
    mark.map_or(Time::MAX, |event| event.time)
}
