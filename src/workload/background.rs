//! Processes that a data type runs at each node in addition to the clients, such as watchers.

use std::time::Duration;

use async_trait::async_trait;
use splitbrain_checkers::history::{Name, Operation};
use splitbrain_targets::driver::{Reply, Request};
use tokio::time::Instant;

use super::Objects;

/// One logical process with its own client for the whole run. Its operations do not count as load.
#[async_trait(?Send)]
pub trait BackgroundProcess {
    /// Sends the next operation while the clients run. Returns the pause before the one after it.
    async fn step(&mut self, client: &mut dyn BackgroundClient) -> Duration;

    /// Sends the last operations in the `settle` phase, until the deadline at most.
    async fn finish(&mut self, client: &mut dyn BackgroundClient, deadline: Instant);

    /// Tests after the last phase, with unrecorded requests, whether the node still serves this process.
    /// Describes the stall otherwise.
    async fn stall(&mut self, client: &mut dyn BackgroundClient) -> Option<String>;
}

/// What a run provides to a [`BackgroundProcess`].
#[async_trait(?Send)]
pub trait BackgroundClient {
    fn node(&self) -> &Name;

    /// The number of the process in the history.
    fn process(&self) -> u64;

    fn objects(&self) -> &Objects;

    /// Sends the request and records it.
    async fn send(&mut self, request: Request) -> Operation;

    async fn send_unrecorded(&mut self, request: &Request) -> Reply;

    /// Sends the workload's plainest write to the object in this slot, unrecorded and on a new connection.
    /// `None` if the workload has no write.
    async fn write_separately(&self, slot: usize) -> Option<(Request, Reply)>;
}
