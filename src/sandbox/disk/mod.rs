//! A node's simulated disk. It is served by a separate process, because a process that serves a FUSE file
//! system must not use it.

mod connection;
mod protocol;
mod server;

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use connection::Connection;
use nix::libc;
use nix::unistd::syncfs;
use protocol::{BreakpointRequest, DiskRequest, Request};
use serde::de::DeserializeOwned;
pub use server::serve_disk;
use splitbrain_checkers::history::Name;
#[cfg(doc)]
use splitbrain_injectors::disk::Disk;
use splitbrain_injectors::disk::{
    Breakpoint, CallCounts, CallSet, Crash, Damage, FailedCall, Flip, Lost, Recording, Survival,
    Survivors, Trouble, Truncation,
};
use tokio::process::{Child, Command};
use tokio::runtime::Handle;
use tokio::sync::{Mutex, watch};
use tokio::task::JoinHandle;

use super::outside::OutsideFiles;
use crate::image::Tree;

/// A disk that is mounted for a node. It disappears with the sandbox.
pub struct NodeDisk {
    /// Killed on drop.
    _server: Child,
    mount_point: PathBuf,
    relay: JoinHandle<()>,
    connection: Connection,
    failure: watch::Receiver<Option<String>>,
    imposed: Mutex<Imposed>,
    last_breakpoint: AtomicU64,
    /// Added to every seed, so that no two disks fail alike.
    number: u64,
    /// The volumes that its node writes to together with others.
    pub shared: Vec<Arc<SharedDisk>>,
    /// Identifies its node to those volumes.
    pub writer: u64,
    /// The files of the cluster that no disk covers.
    pub outside: Arc<OutsideFiles>,
}

/// The disk of a volume with several writers. It loses power only when all of them do.
pub struct SharedDisk {
    /// Where the first writer mounts it.
    pub name: String,
    pub writers: Vec<Name>,
    pub disk: NodeDisk,
}

/// A breakpoint on a node's disk. Dropping it disarms it, and the calls that it holds proceed.
pub struct NodeBreakpoint {
    connection: Connection,
    id: u64,
}

/// The faults that are in effect, so that they can be suspended.
#[derive(Default)]
struct Imposed {
    /// Each with the calls that it hit before it was last suspended.
    troubles: Vec<(Trouble, u64)>,
    is_off: bool,
    /// Those that have ended. It is part of the seed, so that each tears other writes.
    power_cuts: u64,
    /// What the current power cut discarded when it was suspended.
    damage: Option<Damage>,
}

impl NodeDisk {
    /// Mounts an empty disk at `folder`, with its backing files in `behind`. Both are created. `number`
    /// must differ for each disk of a run.
    pub async fn mount(folder: &Path, behind: &Path, number: u64) -> io::Result<NodeDisk> {
        std::fs::create_dir_all(folder)?;
        std::fs::create_dir_all(behind)?;
        let mut server = Command::new("/proc/self/exe")
            .arg("disk")
            .args([folder, behind])
            // Keeps Ctrl-C away from it.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let gone = || io::Error::from_raw_os_error(libc::EPIPE);
        let stdin = server.stdin.take().ok_or_else(gone)?;
        let stdout = server.stdout.take().ok_or_else(gone)?;
        let (fail, failure) = watch::channel(None);
        let (connection, relay) = Connection::open(stdin, stdout, fail);
        let (imposed, last_breakpoint) = Default::default();
        let disk = NodeDisk {
            _server: server,
            mount_point: folder.into(),
            relay,
            connection,
            failure,
            imposed,
            last_breakpoint,
            number,
            shared: Vec::new(),
            writer: 0,
            outside: Arc::default(),
        };
        // The first response comes after the mount, and reports its error.
        disk.sync().await?;
        Ok(disk)
    }

    /// As [`mount`](Self::mount), but the disk starts with the files of `base`.
    pub(crate) async fn mount_over(
        base: &Tree,
        folder: &Path,
        behind: &Path,
        number: u64,
    ) -> io::Result<NodeDisk> {
        std::fs::create_dir_all(behind)?;
        std::fs::write(behind.join(server::BASE), serde_json::to_vec(base)?)?;
        NodeDisk::mount(folder, behind, number).await
    }

    /// See [`Disk::add_mount`]. `folder` is created.
    pub(crate) async fn add_mount(&self, folder: &Path) -> io::Result<()> {
        std::fs::create_dir_all(folder)?;
        self.ask(DiskRequest::AddMount(folder.into())).await
    }

    /// Resolves to the reason when the disk itself fails, or to `None` when it is dropped. After such a
    /// failure the database gets errors that no fault asked for, so the run must end without a verdict.
    pub fn failure(&self) -> impl Future<Output = Option<String>> + use<> {
        let mut failure = self.failure.clone();
        async move { failure.wait_for(Option::is_some).await.ok()?.clone() }
    }

    /// Applies a `sync` of its node, and returns whether that covered all of the node's files. The function
    /// blocks, so call it outside the runtime.
    pub fn flusher(&self) -> impl Fn() -> bool + Send + Sync + use<> {
        let (runtime, connection) = (Handle::current(), self.connection.clone());
        let mount_point = self.mount_point.clone();
        // Flushing a shared volume would also save the unsynced writes of other nodes.
        let covers_all = self.shared.is_empty();
        move || {
            // The kernel still holds the stores to mapped files.
            let is_written_back = File::open(&mount_point).is_ok_and(|it| syncfs(&it).is_ok());
            let flushed =
                runtime.block_on(connection.ask::<bool>(Request::Disk(DiskRequest::Flush)));
            is_written_back && flushed.unwrap_or(false) && covers_all
        }
    }

    /// See [`Disk::sync`]. It includes the node's shared volumes.
    pub async fn sync(&self) -> io::Result<()> {
        for volume in &self.shared {
            volume.disk.ask::<()>(DiskRequest::Sync).await?;
        }
        self.ask(DiskRequest::Sync).await
    }

    /// See [`Disk::discard_writes_of`].
    pub async fn discard_writes_of(
        &self,
        writers: &[u64],
        survivors: Survivors,
    ) -> io::Result<Option<Damage>> {
        let seed = survivors.seed.wrapping_add(self.number);
        self.ask(DiskRequest::DiscardWritesOf(writers.to_vec(), Survivors { seed, ..survivors }))
            .await
    }

    /// See [`Disk::power_off`].
    pub async fn power_off(&self) -> io::Result<()> {
        let mut imposed = self.imposed.lock().await;
        imposed.is_off = true;
        self.ask(DiskRequest::PowerOff).await
    }

    /// See [`Disk::power_on`].
    pub async fn power_on(&self, survivors: Survivors) -> io::Result<Lost> {
        Ok(self.power_on_with_damage(survivors).await?.lost)
    }

    /// See [`Disk::power_on_with_damage`].
    pub async fn power_on_with_damage(&self, survivors: Survivors) -> io::Result<Damage> {
        let mut imposed = self.imposed.lock().await;
        let seed = survivors.seed.wrapping_add(self.number).wrapping_add(imposed.power_cuts << 32);
        imposed.power_cuts += 1;
        imposed.is_off = false;
        let damage = self.ask(DiskRequest::PowerOn(Survivors { seed, ..survivors })).await?;
        Ok(imposed.damage.take().unwrap_or(damage))
    }

    /// See [`Disk::begin`].
    pub async fn begin(&self, trouble: Trouble) -> io::Result<()> {
        let mut imposed = self.imposed.lock().await;
        imposed.troubles.push((trouble, 0));
        self.ask(DiskRequest::Begin(trouble)).await
    }

    /// See [`Disk::end`].
    pub async fn end(&self, trouble: Trouble) -> io::Result<u64> {
        let mut imposed = self.imposed.lock().await;
        let position = imposed.troubles.iter().position(|(other, _)| *other == trouble);
        let earlier = position.map_or(0, |position| imposed.troubles.remove(position).1);
        Ok(earlier + self.ask::<u64>(DiskRequest::End(trouble)).await?)
    }

    /// Suspends all faults and breakpoints while the harness itself uses the disk. The node must be down.
    pub async fn without_faults<T>(
        &self,
        work: impl Future<Output = io::Result<T>>,
    ) -> io::Result<T> {
        let mut imposed = self.imposed.lock().await;
        for (trouble, hits) in &mut imposed.troubles {
            *hits += self.ask::<u64>(DiskRequest::End(*trouble)).await?;
        }
        if imposed.is_off {
            let damage = self.ask(DiskRequest::PowerOn(Survivors::default())).await?;
            imposed.damage.get_or_insert(damage);
        }
        self.ask::<()>(DiskRequest::IgnoreCalls(true)).await?;
        let result = work.await?;
        self.ask::<()>(DiskRequest::IgnoreCalls(false)).await?;
        if imposed.is_off {
            self.ask::<()>(DiskRequest::PowerOff).await?;
        }
        for (trouble, _) in &imposed.troubles {
            self.ask::<()>(DiskRequest::Begin(*trouble)).await?;
        }
        Ok(result)
    }

    /// See [`Disk::flip`].
    pub async fn flip(&self, pattern: &str, bits: u32, seed: u64) -> io::Result<Vec<Flip>> {
        let (pattern, seed) = (pattern.into(), seed.wrapping_add(self.number));
        self.ask(DiskRequest::Flip { pattern, bits, seed }).await
    }

    /// See [`Disk::truncate`].
    pub async fn truncate(
        &self,
        pattern: &str,
        bytes: Option<u64>,
        seed: u64,
    ) -> io::Result<Option<Truncation>> {
        let (pattern, seed) = (pattern.into(), seed.wrapping_add(self.number));
        self.ask(DiskRequest::Truncate { pattern, bytes, seed }).await
    }

    async fn ask<T: DeserializeOwned>(&self, request: DiskRequest) -> io::Result<T> {
        self.connection.ask(Request::Disk(request)).await
    }

    /// See [`Disk::take_call_counts`].
    pub async fn take_call_counts(&self) -> io::Result<CallCounts> {
        self.ask(DiskRequest::TakeCallCounts).await
    }

    /// See [`Disk::take_failed_calls`].
    pub async fn take_failed_calls(&self) -> io::Result<Vec<FailedCall>> {
        self.ask(DiskRequest::TakeFailedCalls).await
    }

    /// See [`Disk::never_synced`].
    pub async fn never_synced(&self) -> io::Result<CallSet> {
        self.ask(DiskRequest::NeverSynced).await
    }

    /// See [`Disk::start_record`].
    pub async fn start_record(&self) -> io::Result<()> {
        self.ask(DiskRequest::StartRecord).await
    }

    /// See [`Disk::end_record`].
    pub async fn end_record(&self, number: usize) -> io::Result<Recording> {
        self.ask(DiskRequest::EndRecord(number)).await
    }

    /// See [`Disk::crash_state_digests`].
    pub async fn crash_state_digests(
        &self,
        record: usize,
        crashes: &[Crash],
    ) -> io::Result<Vec<u64>> {
        let crashes = crashes.iter().map(|crash| self.own(*crash));
        self.ask(DiskRequest::CrashStateDigests(record, crashes.collect())).await
    }

    /// See [`Disk::enter_crash_state`].
    pub async fn enter_crash_state(&self, record: usize, crash: Crash) -> io::Result<Damage> {
        self.ask(DiskRequest::EnterCrashState(record, self.own(crash))).await
    }

    /// See [`Disk::leave_crash_states`].
    pub async fn leave_crash_states(&self) -> io::Result<()> {
        self.ask(DiskRequest::LeaveCrashStates).await
    }

    fn own(&self, crash: Crash) -> Crash {
        let own = |it: Survival| Survival { seed: it.seed.wrapping_add(self.number), ..it };
        Crash { power_cut: crash.power_cut.map(own), ..crash }
    }

    /// See [`Disk::arm`]. Also returns a future that resolves to the matching path at the hit.
    pub async fn arm(
        &self,
        breakpoint: Breakpoint,
    ) -> io::Result<(NodeBreakpoint, impl Future<Output = io::Result<String>> + use<>)> {
        let id = self.last_breakpoint.fetch_add(1, Ordering::Relaxed);
        let armed = NodeBreakpoint { connection: self.connection.clone(), id };
        let hit = self.connection.ask::<String>(BreakpointRequest::Arm(id, breakpoint).into());
        self.connection.ask::<()>(BreakpointRequest::Ping.into()).await?;
        Ok((armed, hit))
    }
}

impl Drop for NodeDisk {
    fn drop(&mut self) {
        // The server is about to be killed, which is no failure.
        self.relay.abort();
    }
}

impl NodeBreakpoint {
    /// See [`splitbrain_injectors::disk::ArmedBreakpoint::fail_calls`].
    pub async fn fail_calls(&self) -> io::Result<()> {
        self.connection.ask(BreakpointRequest::FailCalls(self.id).into()).await
    }

    /// Like dropping it, but returns when the disk accepts changes again.
    pub async fn disarm(self) -> io::Result<()> {
        self.connection.ask(BreakpointRequest::Disarm(self.id).into()).await
    }
}

impl Drop for NodeBreakpoint {
    fn drop(&mut self) {
        drop(self.connection.ask::<()>(BreakpointRequest::Disarm(self.id).into()));
    }
}
