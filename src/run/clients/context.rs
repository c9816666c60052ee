//! The state that all clients of a workload share.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use splitbrain_checkers::history::Value;
use splitbrain_spec::WorkloadSpec;
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::moves::AddressBook;
use splitbrain_targets::driver::{Cluster, Driver};
use splitbrain_workload::Objects;
use tokio::sync::mpsc;

use super::Tally;
use super::duties::NodeDuties;
use super::routing::WaitingSessions;
use crate::observe::feed::Events;
use crate::observe::record::{Entry, Recorder};

pub struct ClientContext {
    /// The driver for the workload's data type.
    pub driver: Arc<dyn Driver>,
    /// The driver for registers, which the probes use.
    pub registers: Arc<dyn Driver>,
    /// With the addresses from the start of the run. The drivers translate them.
    pub cluster: Cluster,
    pub addresses: AddressBook,
    pub workload: WorkloadSpec,
    pub seed: u64,
    pub clock: Clock,
    pub objects: Objects,
    pub warm_up_objects: Objects,
    pub recorder: Recorder,
    pub tally: Tally,
    /// Receives the errors that end the run without a verdict.
    pub faults: mpsc::UnboundedSender<HarnessFault>,
    pub next_process: AtomicU64,
    /// Empty if clients are sticky.
    pub sessions: WaitingSessions,
    pub duties: NodeDuties,
}

impl ClientContext {
    /// Records an event of the nemesis in this workload's history.
    pub fn mark(&self, f: &str, value: Value) -> Result<(), HarnessFault> {
        ClientContext::mark_all([self], f, value)
    }

    /// Records an event of the nemesis in each history.
    pub fn mark_all<'a>(
        all: impl IntoIterator<Item = &'a ClientContext>,
        f: &str,
        value: Value,
    ) -> Result<(), HarnessFault> {
        tracing::info!(%value, "{f}");
        let entry = Entry::nemesis(f, value);
        let record = |it: &ClientContext| it.recorder.record(entry.clone()).map(drop);
        all.into_iter().try_for_each(record).map_err(HarnessFault::unwritten)
    }

    /// Subscribes to the events of its history.
    pub fn events(&self) -> Events {
        self.recorder.feed().subscribe()
    }

    pub(super) fn new_process_number(&self) -> u64 {
        self.next_process.fetch_add(1, Ordering::Relaxed)
    }

    /// The workload's objects, or those of the warm-up.
    pub(super) fn objects(&self, of_workload: bool) -> &Objects {
        if of_workload { &self.objects } else { &self.warm_up_objects }
    }
}
