//! The systemd unit of an attached node's server.
//!
//! Outside containers, `kill`, `stop` and `restart` require one, so that the watchdog can start the server if
//! splitbrain dies. They stop the whole unit, so it must belong to that node alone. Its configuration is not changed.

use std::fmt;
use std::sync::Arc;

use splitbrain_spec::{Clients, NodeSpec, TargetSpec};
use splitbrain_support::netns;

use super::processes;
use crate::access::local::LocalMachine;
use crate::access::{AccessError, Machine};
use crate::attach::agent::node_agent;
use crate::attach::discovery::patroni;

/// Why a node with `clients: beside` cannot be restarted.
pub const CLIENTS_WOULD_STAY: &str =
    "its clients would stay in the old network namespace. Set `clients: outside`";

/// A property of a unit, its harmless values, and what a stop does with any other.
const STOP_HAZARDS: [(&str, &[&str], &str); 5] = [
    ("Transient", &["no"], "systemd would forget it once it is stopped"),
    ("RefuseManualStart", &["no"], "it could not be started again"),
    ("RefuseManualStop", &["no"], "it cannot be kept down"),
    ("BoundBy", &[""], "that unit would be stopped too"),
    // Versions before 235 lack it.
    (
        "RuntimeDirectoryPreserve",
        &["no", "yes", ""],
        "a stop would delete files that a crash keeps",
    ),
];
/// Without it, the units that require this one would be stopped too, and stay so.
const ALONE: &str = "--job-mode=ignore-requirements";

#[derive(Clone)]
pub struct Supervisor {
    unit: String,
    machine: Arc<dyn Machine>,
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
) -> Result<Vec<Option<Supervisor>>, Vec<String>> {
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
            Err("it is a Kubernetes pod. Select it with `--kube` (docs/kubernetes.md)".into())
        } else {
            listener.supervisor(&sharing).await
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
        let unit = unit_of(&*machine, &processes[0].to_string()).await?;
        Ok(Listener { processes, unit, machine })
    }

    /// Units of the same name on different hosts are different units.
    fn is_shared_with(&self, other: &Listener) -> bool {
        self.unit == other.unit && self.machine.name() == other.machine.name()
    }

    /// `sharing` names the other nodes in the same unit.
    async fn supervisor(&self, sharing: &[&str]) -> Result<Supervisor, String> {
        const OWN_UNIT: &str = "Give the server its own unit";
        let (process, machine) = (self.processes[0], &*self.machine);
        let Some(unit) = &self.unit else {
            return Err(format!("process {process} is not in a systemd service. {OWN_UNIT}"));
        };
        if !sharing.is_empty() {
            return Err(format!("{unit} also runs {}. {OWN_UNIT}", sharing.join(", ")));
        }
        // A command that we start there is in our unit, or in that of our ssh session.
        if unit_of(machine, "self").await?.as_ref() == Some(unit) {
            return Err(format!("{unit} also runs splitbrain. {OWN_UNIT}"));
        }
        // Otherwise the unit is a launcher such as cron, supervisord or a CI runner. The signal would
        // hit all its processes, and restarting it need not bring the server back.
        let main = property(machine, unit, "MainPID").await?;
        let is_server = main.parse().is_ok_and(|main| self.processes.contains(&main));
        if !is_server && !is_patroni(machine, &main).await {
            return Err(format!(
                "the server (process {process}) is not the main process ({main}) of {unit}, so the \
                 unit may run other programs. If a failover manager starts the server, use `pause` or a \
                 partition instead. Otherwise, give the server its own unit, and use \
                 `exec` in wrapper scripts"
            ));
        }
        for (name, harmless, harm) in STOP_HAZARDS {
            let value = property(machine, unit, name).await?;
            if !harmless.contains(&value.as_str()) {
                return Err(format!(
                    "{unit} has `{name}={value}`, so {harm}. Change that, or use `pause` instead"
                ));
            }
        }
        Ok(Supervisor { unit: unit.clone(), machine: Arc::clone(&self.machine) })
    }
}

impl Supervisor {
    /// The server's main process; `None` while it is down.
    ///
    /// # Errors
    /// If the supervisor cannot be queried.
    pub async fn process(&self) -> Result<Option<u32>, String> {
        let main = property(&*self.machine, &self.unit, "MainPID").await?;
        Ok(main.parse().ok().filter(|process| *process > 0))
    }

    /// Kills all processes of the unit, and cancels its automatic restart.
    ///
    /// # Errors
    /// If systemd refuses that.
    pub async fn kill(&self) -> Result<(), String> {
        // Our starts must not count towards `StartLimitBurst`, at which systemd leaves the server down or
        // performs its `StartLimitAction`, such as a reboot. One shell sends the stop within `RestartSec`.
        let script = format!(
            "systemctl reset-failed \"$1\"; systemctl kill --signal=SIGKILL \"$1\" && \
             systemctl stop --no-block {ALONE} \"$1\""
        );
        run(&*self.machine, &["sh", "-c", &script, "sh", &self.unit]).await.map(drop)
    }

    /// Begins to stop the unit as it is configured to.
    ///
    /// # Errors
    /// If systemd refuses that.
    pub async fn stop(&self) -> Result<(), String> {
        run(&*self.machine, &["systemctl", "stop", "--no-block", ALONE, &self.unit]).await.map(drop)
    }

    /// Begins to start the unit, once its stop is complete.
    ///
    /// # Errors
    /// If systemd refuses that.
    pub async fn start(&self) -> Result<(), String> {
        // It fails for a unit that systemd has unloaded, which has no counters either.
        let _ = run(&*self.machine, &["systemctl", "reset-failed", &self.unit]).await;
        run(&*self.machine, &["systemctl", "start", "--no-block", &self.unit]).await.map(drop)
    }

    /// The node agent's record of the stopped unit, from which the cleanup starts it.
    pub fn record(&self) -> Vec<String> {
        [&self.unit, "systemd", "", "", ""].map(String::from).into()
    }
}

impl fmt::Display for Supervisor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "systemd unit {}", self.unit)
    }
}

/// Patroni starts exactly one server, and starts it again when its own unit restarts.
async fn is_patroni(machine: &dyn Machine, process: &str) -> bool {
    let line = machine.read(&format!("/proc/{process}/cmdline")).await.unwrap_or_default();
    patroni::is_command(&Vec::from_iter(String::from_utf8_lossy(&line).split('\0').map(Into::into)))
}

async fn property(machine: &dyn Machine, unit: &str, name: &str) -> Result<String, String> {
    let property = format!("--property={name}");
    let value = run(machine, &["systemctl", "show", "--value", &property, unit]).await?;
    Ok(value.trim().to_string())
}

async fn run(machine: &dyn Machine, command: &[&str]) -> Result<String, String> {
    let output = machine.run(command, b"").await.map_err(|error: AccessError| error.to_string())?;
    output.text().map_err(|complaint| format!("`{}`: {complaint}", command.join(" ")))
}

/// `process` is a name in `/proc`.
async fn unit_of(machine: &dyn Machine, process: &str) -> Result<Option<String>, String> {
    let groups = machine.read(&format!("/proc/{process}/cgroup")).await;
    let groups = groups.map_err(|error| error.to_string())?;
    Ok(unit(&String::from_utf8_lossy(&groups)).map(str::to_string))
}

/// The system service that a process is in, from its `/proc/PID/cgroup`.
fn unit(groups: &str) -> Option<&str> {
    let of_systemd = |line: &&str| line.starts_with("0::") || line.contains(":name=systemd:");
    let paths = groups.lines().filter(of_systemd).filter_map(|line| line.split(':').nth(2));
    // The outermost one: a service may have child cgroups, including ours.
    paths.flat_map(|path| path.split('/')).find(|part| part.ends_with(".service"))
}

#[cfg(test)]
mod tests;
