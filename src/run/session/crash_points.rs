//! Injects faults at calls that a disk holds, and records the calls that the disks saw.

use std::collections::BTreeMap;
use std::io;
use std::pin::pin;
use std::time::Duration;

use futures::future::try_join_all;
use splitbrain_backend::cluster::ProcessSet;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_faults::{FaultId, FileEvent, Firing, HeldCall, Server};
use splitbrain_sandbox::NodeBreakpoint;
use splitbrain_store::CrashPoint;
use splitbrain_support::error::HarnessFault;
use tokio::time::timeout;

use super::Session;

/// How long a call stays held after SIGSTOP. If it is the main thread's, the process stops only once the
/// call is released, on its way back to user space.
const STOPS_WITHIN: Duration = Duration::from_millis(50);

/// A `file` trigger that has fired. Dropping it releases the held calls.
pub(crate) struct Hit {
    pub event: FileEvent,
    pub time: Time,
    /// Of all watched nodes. Others than the event's may have been hit too.
    pub breakpoints: BTreeMap<Name, NodeBreakpoint>,
}

impl Hit {
    pub fn firing(&self) -> Firing {
        let FileEvent { node, file, .. } = self.event.clone();
        Firing { time: self.time, node, file: Some(file) }
    }

    pub fn release(&mut self) {
        self.breakpoints.clear();
    }
}

impl Session {
    /// Runs the injection of a fault on `nodes`, and releases the held calls as that fault requires.
    pub(super) async fn strike<T>(
        &self,
        mut hit: Hit,
        held: HeldCall,
        (id, nodes): (FaultId, &[Name]),
        injection: impl Future<Output = io::Result<T>>,
    ) -> io::Result<T> {
        hit.breakpoints.retain(|node, _| nodes.contains(node) || *node == hit.event.node);
        let mut injection = pin!(injection);
        match held {
            HeldCall::Crash | HeldCall::PowerCut => {
                self.holds.claim(id, nodes);
                self.crash(hit, held, nodes).await?;
            }
            HeldCall::Pause => match timeout(STOPS_WITHIN, &mut injection).await {
                Ok(injected) => return injected,
                Err(_) => hit.release(),
            },
            HeldCall::Proceed => {}
        }
        injection.await
    }

    /// Kills the nodes before any of their held calls returns or takes effect. It takes no lock, because
    /// another fault may hold one while it waits for the same processes.
    async fn crash(&self, hit: Hit, held: HeldCall, nodes: &[Name]) -> io::Result<()> {
        let running = || nodes.iter().filter_map(|node| self.handles.node(node));
        let processes = ProcessSet(running().flat_map(|node| node.processes().cloned()).collect());
        if held == HeldCall::PowerCut {
            processes.send_stop()?;
            try_join_all(running().map(|node| node.set_powered(false))).await?;
        }
        let killed = processes.send_kill()?;
        let mut breakpoints = hit.breakpoints;
        breakpoints.retain(|node, _| nodes.contains(node));
        try_join_all(breakpoints.values().map(NodeBreakpoint::fail_calls)).await?;
        killed.exited().await?;
        try_join_all(breakpoints.into_values().map(NodeBreakpoint::disarm)).await.map(drop)
    }

    /// The calls on all disks since the last use of this method.
    pub async fn take_crash_points(&self) -> Result<Vec<CrashPoint>, HarnessFault> {
        let disks = self.handles.nodes.iter().filter_map(|node| node.disk());
        let counts = try_join_all(disks.map(|disk| disk.take_call_counts())).await;
        let counts = counts.map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        let mut sums: BTreeMap<_, u64> = BTreeMap::new();
        for (call, files) in counts.into_iter().flatten() {
            for (file, count) in files {
                *sums.entry((file, call)).or_default() += count;
            }
        }
        Ok(sums
            .into_iter()
            .map(|((file, call), count)| CrashPoint::new(file, call, count))
            .collect())
    }

    /// Stores them, if the nodes have simulated disks.
    pub async fn record_crash_points(&self) -> Result<(), HarnessFault> {
        if self.handles.nodes.iter().all(|node| node.disk().is_none()) {
            return Ok(());
        }
        let mut points = self.take_crash_points().await?;
        let disks = self.handles.nodes.iter().filter_map(|node| node.disk());
        let unsynced = try_join_all(disks.map(|disk| disk.never_synced())).await;
        let unsynced = unsynced.map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        for point in &mut points {
            let call = (point.call, point.file.clone());
            point.never_synced = unsynced.iter().any(|it| it.contains(&call));
        }
        self.folder.write_crash_points(&points).map_err(HarnessFault::unwritten)
    }
}
