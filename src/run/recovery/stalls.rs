//! What can stay broken while every node serves: single keys, kinds of write, and the subscriptions of watchers.

use splitbrain_checkers::history::{Function, Name};
use tokio::time::sleep;

use super::{Prober, Response};
use crate::run::clients::{NodeClients, Probe};
use crate::store::recovery::{Stall, Stalled};

impl Prober<'_> {
    /// Probes the suspects and all subscriptions until they work or the deadline has passed. Returns
    /// those that do not.
    pub(super) async fn stalls(&self) -> Vec<Stall> {
        let clock = self.shared.clock;
        let since = clock.now();
        let is_native = self.target.types.has(self.shared.workload.data_type);
        let suspects = self.services().suspects(is_native).into_iter();
        let serving = || self.clients.iter().filter(|it| it.duties.runs_workload);
        let subscriptions = serving().map(|it| Stalled::Subscription(it.node.clone()));
        let stall = |subject| Stall { subject, since, failures: 0, error: String::new() };
        let mut stalls: Vec<Stall> = suspects.chain(subscriptions).map(stall).collect();
        loop {
            for clients in serving() {
                stalls = remaining(stalls, clients).await;
            }
            if stalls.is_empty() || clock.now().since(since) >= self.longest_deadline() {
                return stalls;
            }
            sleep(self.patience.pause).await;
        }
    }
}

/// Probes the stalls at one node. One node that accepts a write clears its key or kind.
async fn remaining(stalls: Vec<Stall>, clients: &NodeClients) -> Vec<Stall> {
    let probes = stalls.iter().filter_map(|stall| probe(stall, &clients.node));
    let mut responses = clients.probe(probes.collect()).await.into_iter();
    let update = |stall: Stall| match probe(&stall, &clients.node).and_then(|_| responses.next()) {
        None => Some(stall),
        Some(Response::Failed(error)) => {
            Some(Stall { failures: stall.failures + 1, error, ..stall })
        }
        Some(Response::Served | Response::NoEffect) => None,
    };
    stalls.into_iter().filter_map(update).collect()
}

fn probe(stall: &Stall, node: &Name) -> Option<Probe> {
    match &stall.subject {
        Stalled::Key(key) => Some(Probe::Key(key.clone())),
        Stalled::Read(key) => Some(Probe::Read(key.clone())),
        Stalled::Operation(f) => Some(Probe::Operation(Function::from_name(f))),
        Stalled::Subscription(at) => (at == node).then_some(Probe::Subscriptions),
    }
}
