//! The disks and the servers of all nodes, as the search uses them.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use futures::future::try_join_all;
use splitbrain_checkers::history::Name;
use splitbrain_faults::{Dropped, Servers};
use splitbrain_sandbox::NodeDisk;

use super::evidence::Calls;
use super::selection::{self, Gap, State};
use crate::session::Session;

pub struct Nodes<'a> {
    session: &'a Session,
    servers: Servers,
    pub names: Vec<Name>,
    /// In the order of the names.
    disks: Vec<&'a NodeDisk>,
}

impl<'a> Nodes<'a> {
    pub fn new(session: &'a Session) -> Nodes<'a> {
        let nodes = session.handles.nodes.iter();
        let (names, disks) = nodes.filter_map(|it| Some((it.name().clone(), it.disk()?))).unzip();
        Nodes { session, servers: session.servers(), names, disks }
    }

    /// All servers are down, so the target's `recover` comes first.
    pub async fn start(&self) -> io::Result<()> {
        if let Some((_, first)) = self.servers.first() {
            first.recover().await?;
        }
        try_join_all(self.servers.iter().map(|(_, server)| server.start())).await.map(drop)
    }

    pub async fn kill(&self) -> io::Result<()> {
        try_join_all(self.servers.iter().map(|(_, server)| server.kill())).await?;
        // A server may exit because another one was killed a moment earlier.
        self.session.monitor.take_exits();
        Ok(())
    }

    pub async fn start_record(&self) -> io::Result<()> {
        try_join_all(self.disks.iter().map(|it| it.start_record())).await.map(drop)
    }

    pub async fn end_record(&self, record: usize) -> io::Result<Calls> {
        let recordings = try_join_all(self.disks.iter().map(|it| it.end_record(record))).await?;
        Ok(Calls {
            record,
            ended: recordings.iter().filter_map(|it| it.ended).min(),
            nodes: self.names.clone(),
            calls: recordings.into_iter().map(|it| it.calls).collect(),
            origin: self.session.shared.clock.origin(),
        })
    }

    /// See [`selection::states`].
    pub async fn states(
        &self,
        calls: &Calls,
        gaps: &[Gap],
        seen: &mut BTreeSet<Vec<u64>>,
    ) -> io::Result<Vec<State>> {
        let crashes = selection::crashes(gaps);
        let digests = self.disks.iter().map(|it| it.crash_state_digests(calls.record, &crashes));
        Ok(selection::states(gaps, &try_join_all(digests).await?, seen))
    }

    /// Gives the nodes the files of a state, and returns what it lacks. The servers must be down.
    pub async fn enter(&self, calls: &Calls, state: &State) -> io::Result<Option<Dropped>> {
        let disks = self.disks.iter().enumerate();
        let entered =
            disks.map(|(node, it)| it.enter_crash_state(calls.record, state.crash_of(node)));
        let damage = Vec::from_iter(self.names.iter().cloned().zip(try_join_all(entered).await?));
        let (outside, names) = (Arc::clone(&self.disks[state.node].outside), self.names.clone());
        let sync_callers = outside.take_sync_callers(&names);
        // Every node returns to that instant, except for its files outside the data directory.
        tokio::task::spawn_blocking(move || outside.note_power_cut(&names)).await?;
        Ok(Dropped::of(&damage).map(|it| it.with_sync_callers(sync_callers)))
    }

    /// Brings back the files from before the first state.
    pub async fn leave(&self) -> io::Result<()> {
        try_join_all(self.disks.iter().map(|it| it.leave_crash_states())).await.map(drop)
    }

    /// Why the writes outside the data directories are not traced, if they are not.
    pub fn untraced(&self) -> Option<String> {
        self.disks.first()?.outside.refusal()
    }
}
