//! What stops the server of an attached node outside containers, and starts it again: its systemd unit, or the user's
//! start command. The watchdog uses the same if splitbrain dies.

mod launch;
mod plain;
mod proposal;
mod unit;

use std::fmt::Display;
use std::sync::Arc;

use async_trait::async_trait;
use launch::Surroundings;
use plain::PlainProcess;
use splitbrain_spec::{Clients, NodeSpec, TargetSpec};
use splitbrain_support::netns;
use unit::Unit;

use super::processes;
use crate::access::local::LocalMachine;
use crate::access::{AccessError, Machine};
use crate::attach::agent::node_agent::{self, Keeper};

/// Why a node with `clients: beside` cannot be restarted.
pub const CLIENTS_WOULD_STAY: &str =
    "its clients would stay in the old network namespace. Set `clients: outside`";

/// Each method gets the keeper of the node's machine, and some the server's main process.
#[async_trait]
pub trait Supervisor: Display + Send + Sync {
    /// The main process. `None` while the server is down.
    async fn process(&self, keeper: &Keeper) -> Result<Option<u32>, String>;

    async fn has_exited(&self, keeper: &Keeper, process: u32) -> bool;

    /// The node agent's record, from which the cleanup starts the server. Call it before the process ends.
    async fn record(&self, keeper: &Keeper, process: u32) -> Result<Vec<String>, String>;

    /// Kills all processes of the server, and cancels its automatic restart.
    async fn kill(&self, keeper: &Keeper, process: u32) -> Result<(), String>;

    /// Begins a graceful stop.
    async fn stop(&self, keeper: &Keeper, process: u32) -> Result<(), String>;

    /// Waits until the stop is complete. Returns whether the server's cgroup is gone with it.
    async fn prepare_start(&self) -> bool;

    /// Begins to start the server, unless it runs.
    async fn start(&self, keeper: &Keeper) -> Result<(), String>;

    /// Whether the server was started in this way before the run, so that a failed start is the server's own failure.
    fn is_usual_start(&self) -> bool;
}

/// The processes that listen at a node's address.
struct Listener {
    processes: Vec<u32>,
    unit: Option<String>,
    /// Where to run `systemctl`.
    machine: Arc<dyn Machine>,
}

/// Finds the supervisor of every node that a fault may end, in node order. Changes nothing. `machines` has
/// one entry per node, or one for all.
///
/// # Errors
/// One reason for each node that cannot safely be stopped.
pub async fn find_all(
    target: &TargetSpec,
    machines: &[Arc<dyn Machine>],
    may_end: impl Fn(&NodeSpec) -> bool,
) -> Result<Vec<Option<Arc<dyn Supervisor>>>, Vec<String>> {
    let nodes = target.nodes.all();
    if !nodes.iter().any(&may_end) {
        return Ok(vec![None; nodes.len()]);
    }
    // All nodes are located: one that no fault hits may share a unit with one that is hit.
    let (mut listeners, mut errors) = (Vec::new(), Vec::new());
    for (node, machine) in nodes.iter().zip(machines.iter().cycle()) {
        match Listener::of(node, machine).await {
            Ok(listener) => listeners.push(listener),
            Err(error) => errors.push(error),
        }
    }
    if !errors.is_empty() {
        errors.dedup();
        return Err(errors);
    }
    let mut supervisors = Vec::new();
    for (node, listener) in nodes.iter().zip(&listeners) {
        if !may_end(node) {
            supervisors.push(None);
            continue;
        }
        let others = nodes.iter().zip(&listeners).filter(|(other, _)| other.name != node.name);
        let sharing = others.filter(|(_, other)| listener.is_shared_with(other));
        let sharing: Vec<&str> = sharing.map(|(other, _)| &*other.name).collect();
        let found = if target.clients == Clients::Beside {
            Err(CLIENTS_WOULD_STAY.into())
        } else if node.site.namespace_process().is_some_and(netns::is_pod) {
            Err("it is a Kubernetes pod. Select it with `--kube` (docs/existing-cluster.md)".into())
        } else {
            listener.supervisor(node, target.start_command(node), &sharing).await
        };
        match found {
            Ok(supervisor) => supervisors.push(Some(supervisor)),
            Err(error) => errors.push(format!("{}: {error}", node.name)),
        }
    }
    if errors.is_empty() { Ok(supervisors) } else { Err(errors) }
}

impl Listener {
    async fn of(node: &NodeSpec, machine: &Arc<dyn Machine>) -> Result<Listener, String> {
        let sockets = node_agent::sockets(&**machine).await.map_err(|error| error.to_string())?;
        let processes = processes::roots(node, &sockets)?;
        // systemd runs outside the node's network namespace.
        let machine: Arc<dyn Machine> = match node.site.namespace_process() {
            Some(_) => Arc::new(LocalMachine::new()),
            None => Arc::clone(machine),
        };
        let unit = unit::of_process(&*machine, &processes[0].to_string()).await?;
        Ok(Listener { processes, unit, machine })
    }

    /// Units of the same name on different hosts are different units.
    fn is_shared_with(&self, other: &Listener) -> bool {
        self.unit == other.unit && self.machine.name() == other.machine.name()
    }

    /// `sharing` names the other nodes in the same unit.
    async fn supervisor(
        &self,
        node: &NodeSpec,
        command: Option<&String>,
        sharing: &[&str],
    ) -> Result<Arc<dyn Supervisor>, String> {
        let (process, machine) = (self.processes[0], &*self.machine);
        let mut reason = format!("process {process} is not in a systemd service");
        if let Some(name) = self.unit.clone() {
            let unit = Unit { name, machine: Arc::clone(&self.machine) };
            match unit.other_use(&self.processes, sharing).await? {
                Some(other_use) => reason = other_use,
                None => return unit.require_harmless_stop().await.map(|()| Arc::new(unit) as _),
            }
        }
        if let Some(obstacle) = plain::obstacle(node, machine, process).await? {
            return Err(format!(
                "{reason}, and {obstacle}. Give the server its own unit, or use `pause`"
            ));
        }
        match command.filter(|it| proposal::is_complete(it)) {
            Some(command) => {
                let surroundings = Surroundings::read(machine, process).await?;
                surroundings.require_program(machine, command).await?;
                Ok(Arc::new(PlainProcess::new(node, command)))
            }
            None => {
                let line = machine.read(&format!("/proc/{process}/cmdline")).await;
                let advice = proposal::advice(&node.address(), &line.unwrap_or_default());
                Err(format!("{reason}. {advice}"))
            }
        }
    }
}

async fn run(machine: &dyn Machine, command: &[&str]) -> Result<String, String> {
    let output = machine.run(command, b"").await.map_err(|error: AccessError| error.to_string())?;
    output.text().map_err(|complaint| format!("`{}`: {complaint}", command.join(" ")))
}

#[cfg(test)]
mod tests;
