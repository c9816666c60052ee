//! The watchers of `type: watch`. Each is one logical process with its own client for the whole run.

use std::rc::Rc;
use std::time::Duration;

use futures::future::join_all;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::Outcome;
use splitbrain_targets::driver::{Node, Request};
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep};

use super::beside::Beside;
use super::process::LogicalProcess;
use super::{Mode, Shared};
use crate::workload::watch::{Role, WATCH, Watcher};

/// The pause between two operations in the `settle` phase.
const FINAL_PAUSE: Duration = Duration::from_millis(20);

pub(super) struct RunningWatcher {
    slot: usize,
    /// Locked while an operation is in flight.
    state: Mutex<(Watcher, LogicalProcess)>,
}

impl RunningWatcher {
    /// The watchers of a node. Other data types have none.
    pub fn all(shared: &Shared, node: &Node) -> Vec<RunningWatcher> {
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

    async fn step(&self, watcher: &mut Watcher, process: &mut LogicalProcess, request: &Request) {
        let operation = self.ask_recorded(process, request.clone()).await;
        watcher.observe(request, (operation.outcome == Outcome::Ok).then_some(&operation.output));
    }
}
