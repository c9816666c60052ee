//! The watchers of `type: watch`. Each is one logical process with its own client for the whole run.

use std::rc::Rc;
use std::time::Duration;

use futures::future::join_all;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::Outcome;
use splitbrain_targets::driver::{Node, Reply, Request};
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep};

use super::beside::Beside;
use super::process::LogicalProcess;
use super::{ClientContext, Mode};
use crate::run::recovery::Response;
use crate::workload::watch::{Role, WATCH, Watcher, revision_of};

/// The pause between two operations in the `settle` phase.
const FINAL_PAUSE: Duration = Duration::from_millis(20);

pub(super) struct RunningWatcher {
    slot: usize,
    /// Locked while an operation is in flight.
    state: Mutex<(Watcher, LogicalProcess)>,
}

impl RunningWatcher {
    /// The watchers of a node. Other data types have none.
    pub fn all(shared: &ClientContext, node: &Node) -> Vec<RunningWatcher> {
        if *shared.workload.data_type != WATCH || shared.workload.clients == 0 {
            return Vec::new();
        }
        let mut seeds = ChaCha8Rng::seed_from_u64(shared.seed);
        // The clients use the streams from 1 upwards.
        seeds.set_stream(u64::MAX - node.index as u64);
        let mut all = Vec::new();
        for (slot, prefix) in shared.objects.keys().into_iter().enumerate() {
            for role in Role::ALL {
                let watcher = Watcher::new(prefix.clone(), role, ChaCha8Rng::from_rng(&mut seeds));
                let state = Mutex::new((watcher, LogicalProcess::new(shared)));
                all.push(RunningWatcher { slot, state });
            }
        }
        all
    }

    /// Waits for the operation in flight.
    pub async fn idle(&self) {
        drop(self.state.lock().await);
    }
}

impl Beside {
    /// Runs one watcher whenever the clients' operations are recorded.
    pub(super) async fn watch(self: Rc<Self>, number: usize, mut mode: watch::Receiver<Mode>) {
        let RunningWatcher { slot, state } = &self.watchers[number];
        while mode.wait_for(|&mode| mode == Mode::Recorded).await.is_ok() {
            let pause = {
                let (watcher, process) = &mut *state.lock().await;
                if *mode.borrow() != Mode::Recorded {
                    continue;
                }
                let request = watcher.request(self.shared.objects.acknowledged(*slot));
                self.step(watcher, process, &request).await;
                watcher.pause(&request)
            };
            sleep(pause).await;
        }
    }

    /// Runs every watcher until it has caught up with the last acknowledged write, or until the deadline.
    pub(super) async fn catch_up(&self, deadline: Instant) {
        let each = self.watchers.iter().map(|RunningWatcher { slot, state }| async move {
            let Some(acknowledged) = self.shared.objects.acknowledged(*slot) else { return };
            let (watcher, process) = &mut *state.lock().await;
            while let Some(request) = watcher.final_request(acknowledged) {
                self.step(watcher, process, &request).await;
                if Instant::now() >= deadline {
                    return;
                }
                sleep(FINAL_PAUSE).await;
            }
        });
        join_all(each).await;
    }

    /// Fails if a watcher is behind and receives nothing, although this node accepts a write that it is owed.
    pub(super) async fn probe_subscriptions(&self) -> Response {
        let silences = join_all(self.watchers.iter().map(|watcher| self.silence(watcher))).await;
        silences.into_iter().flatten().next().map_or(Response::Served, Response::Failed)
    }

    /// Lets a watcher take one unrecorded step after a new write. Describes its silence, if that was in vain.
    async fn silence(&self, RunningWatcher { slot, state }: &RunningWatcher) -> Option<String> {
        let ClientContext { objects, driver, workload, clock, .. } = &*self.shared;
        let acknowledged = objects.acknowledged(*slot)?;
        let (watcher, process) = &mut *state.lock().await;
        let awaited = watcher.awaited(acknowledged)?;
        let mut random = ChaCha8Rng::seed_from_u64(clock.now().0);
        let put = objects.request(&workload.plainest(Class::Write)?, *slot, &mut random);
        let mut writer = LogicalProcess { number: 0, client: None };
        let Reply::Ok(written) = self.ask(driver, &mut writer, &put).await else { return None };
        let revision = revision_of(&written).filter(|revision| *revision >= awaited)?;
        sleep(FINAL_PAUSE).await;
        let request = watcher.final_request(acknowledged)?;
        let (result, error) = match self.ask(driver, process, &request).await {
            Reply::Ok(result) => (Some(result), None),
            Reply::Mismatch => (None, None),
            Reply::Fail(error) | Reply::Info(error) | Reply::Broken(error) => (None, Some(error)),
        };
        watcher.observe(&request, result.as_ref());
        let error = error.map(|error| format!(" (`{}` failed: {error})", request.f));
        (watcher.awaited(acknowledged)? <= awaited).then(|| {
            format!(
                "watcher {} of prefix {} still waits for revision {awaited}{}, although {} has \
                 acknowledged revision {revision}",
                process.number,
                put.key,
                error.unwrap_or_default(),
                self.node.name
            )
        })
    }

    async fn step(&self, watcher: &mut Watcher, process: &mut LogicalProcess, request: &Request) {
        let operation = self.ask_recorded(process, request.clone()).await;
        watcher.observe(request, (operation.outcome == Outcome::Ok).then_some(&operation.output));
    }
}
