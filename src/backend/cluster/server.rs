//! What faults do to the processes of a node.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use splitbrain_checkers::history::Name;
use tokio::time::{Instant, sleep, timeout};

use super::family;
use super::node::RunningNode;
use super::process::RunningProcess;
use crate::faults::{Membership, Server, keep_on};
use crate::sandbox::{MemoryGroup, NodeClock, NodeDisk};

/// How long processes may take to do what a signal says.
const WITHIN: Duration = Duration::from_secs(5);
/// How long they may take to end when they are asked to; then they are killed.
const STOPS_WITHIN: Duration = Duration::from_secs(20);
/// How long a command of the user's own may take.
const RUNS_WITHIN: Duration = Duration::from_secs(30);
/// Pause between two looks.
const PAUSE: Duration = Duration::from_millis(2);

#[async_trait]
impl Server for RunningNode {
    async fn freeze(&self) -> io::Result<()> {
        self.signal_until(Signal::SIGSTOP, |state| ['T', 't'].contains(&state)).await
    }

    async fn thaw(&self) -> io::Result<()> {
        self.signal_until(Signal::SIGCONT, |state| !['T', 't'].contains(&state)).await
    }

    async fn kill(&self) -> io::Result<()> {
        self.processes().for_each(RunningProcess::keep_down);
        // Standing still, none of them sees another one end, or starts something more.
        self.freeze().await?;
        self.signal_until(Signal::SIGKILL, |_| false).await
    }

    async fn stop(&self) -> io::Result<bool> {
        self.processes().for_each(RunningProcess::keep_down);
        for process in self.family()?.keys() {
            // One that has ended meanwhile takes no signal.
            let _ = kill(Pid::from_raw(*process), Signal::SIGTERM);
        }
        let deadline = Instant::now() + STOPS_WITHIN;
        while !self.family()?.is_empty() {
            if Instant::now() >= deadline {
                Server::kill(self).await?;
                return Ok(false);
            }
            sleep(PAUSE).await;
        }
        Ok(true)
    }

    async fn recover(&self) -> io::Result<()> {
        match self.recovery() {
            Some(command) => Server::run(self, command).await,
            None => Ok(()),
        }
    }

    async fn start(&self) -> io::Result<Option<Instant>> {
        self.processes().for_each(RunningProcess::let_up);
        Ok(None)
    }

    fn membership(&self) -> io::Result<Membership> {
        self.members()?.ok_or_else(|| io::Error::other("the target has no `members` section"))
    }

    async fn join(&self) -> io::Result<()> {
        Server::kill(self).await?;
        self.start_as(self.membership()?.start).await.map_err(io::Error::other)
    }

    async fn answer_name(&self, of: &Name, answer: Option<&Name>) -> io::Result<()> {
        let found = self.mislead(of, answer)?;
        let found = found.map_or_else(String::new, |address| address.to_string());
        let look = format!("[ \"$(getent ahostsv4 {of} | sed -n '1s/ .*//p')\" = \"{found}\" ]");
        Server::run(self, &look).await
    }

    fn keep_on(&self, processors: &[usize]) -> io::Result<()> {
        // What is started meanwhile by one that was not told yet may be anywhere.
        for _ in 0..2 {
            for process in self.family()?.keys() {
                for thread in family::threads(*process) {
                    // One that has ended meanwhile is nowhere.
                    let _ = keep_on(thread, processors);
                }
            }
        }
        Ok(())
    }

    async fn run(&self, command: &str) -> io::Result<()> {
        let command = &command.replace("{at}", &self.address());
        let output = timeout(RUNS_WITHIN, RunningNode::run(self, command)).await;
        let late = || io::Error::other(format!("`{command}` timed out after {RUNS_WITHIN:?}"));
        let output = output.map_err(|_| late())??;
        if output.status.success() {
            return Ok(());
        }
        let said = [output.stdout, output.stderr].concat();
        let said = String::from_utf8_lossy(&said).trim().to_string();
        Err(io::Error::other(format!("`{command}` failed ({}): {said}", output.status)))
    }

    fn disk(&self) -> io::Result<&NodeDisk> {
        RunningNode::disk(self)
            .ok_or_else(|| io::Error::other("the node has no fault-injecting disk"))
    }

    fn memory(&self) -> io::Result<Arc<MemoryGroup>> {
        RunningNode::memory(self).ok_or_else(|| io::Error::other("the node has no memory cgroup"))
    }

    fn clock(&self) -> io::Result<NodeClock> {
        RunningNode::clock(self)?
            .ok_or_else(|| io::Error::other("the node has no clock of its own"))
    }
}

impl RunningNode {
    fn family(&self) -> io::Result<BTreeMap<i32, char>> {
        let groups: Vec<Pid> = self.processes().map(RunningProcess::group).collect();
        family::of(&groups)
    }

    /// Sends a signal to every process of the node until each is in a wanted state.
    async fn signal_until(&self, signal: Signal, is_wanted: fn(char) -> bool) -> io::Result<()> {
        let deadline = Instant::now() + WITHIN;
        loop {
            let mut others = self.family()?;
            others.retain(|_, state| !is_wanted(*state));
            if others.is_empty() {
                return Ok(());
            }
            if Instant::now() >= deadline {
                let processes = others.len();
                let what =
                    format!("{processes} processes did not react to {signal} within {WITHIN:?}");
                return Err(io::Error::other(what));
            }
            for process in others.keys() {
                // One that has ended meanwhile takes no signal.
                let _ = kill(Pid::from_raw(*process), signal);
            }
            sleep(PAUSE).await;
        }
    }
}
