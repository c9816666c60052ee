//! A server that has a systemd unit of its own. The unit's configuration is not changed.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use tokio::time::{Instant, sleep};

use super::{Supervisor, run};
use crate::access::Machine;
use crate::attach::agent::node_agent::Keeper;
use crate::attach::discovery::patroni;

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
/// How long systemd may take to clean up after the main process has exited.
const CLEANUP: Duration = Duration::from_secs(3);
const PAUSE: Duration = Duration::from_millis(50);

pub struct Unit {
    pub(super) name: String,
    /// Where `systemctl` runs.
    pub(super) machine: Arc<dyn Machine>,
}

impl Unit {
    /// Why a signal to the unit would hit more than the server with these processes. `sharing` names the other nodes
    /// in it.
    pub(super) async fn other_use(
        &self,
        processes: &[u32],
        sharing: &[&str],
    ) -> Result<Option<String>, String> {
        let (name, machine) = (&self.name, &*self.machine);
        if !sharing.is_empty() {
            return Ok(Some(format!("{name} also runs {}", sharing.join(", "))));
        }
        // A command that we start there is in our unit, or in that of our ssh session.
        if of_process(machine, "self").await?.as_ref() == Some(name) {
            return Ok(Some(format!("{name} also runs splitbrain")));
        }
        // Otherwise the unit is a launcher such as cron, supervisord or a CI runner.
        let main = self.property("MainPID").await?;
        let is_server = main.parse().is_ok_and(|main| processes.contains(&main));
        Ok((!is_server && !is_patroni(machine, &main).await).then(|| {
            format!(
                "the server (process {}) is not the main process ({main}) of {name}",
                processes[0]
            )
        }))
    }

    /// Fails if a stop would do harm, or could not be reverted.
    pub(super) async fn require_harmless_stop(&self) -> Result<(), String> {
        for (property, harmless, harm) in STOP_HAZARDS {
            let value = self.property(property).await?;
            if !harmless.contains(&value.as_str()) {
                return Err(format!(
                    "{} has `{property}={value}`, so {harm}. Change that, or use `pause` instead",
                    self.name
                ));
            }
        }
        Ok(())
    }

    async fn property(&self, name: &str) -> Result<String, String> {
        let value = self.systemctl(&["show", "--value", &format!("--property={name}")]).await?;
        Ok(value.trim().to_string())
    }

    async fn systemctl(&self, arguments: &[&str]) -> Result<String, String> {
        run(&*self.machine, &[&["systemctl"], arguments, &[&self.name]].concat()).await
    }
}

#[async_trait]
impl Supervisor for Unit {
    async fn process(&self, _: &Keeper) -> Result<Option<u32>, String> {
        Ok(self.property("MainPID").await?.parse().ok().filter(|process| *process > 0))
    }

    /// It also waits for a process that systemd started before the stop reached it.
    async fn has_exited(&self, keeper: &Keeper, _: u32) -> bool {
        !matches!(self.process(keeper).await, Ok(Some(_)))
    }

    async fn record(&self, _: &Keeper, _: u32) -> Result<Vec<String>, String> {
        Ok([&self.name, "systemd", "", "", ""].map(String::from).into())
    }

    async fn kill(&self, _: &Keeper, _: u32) -> Result<(), String> {
        // Our starts must not count towards `StartLimitBurst`, at which systemd leaves the server down or
        // performs its `StartLimitAction`, such as a reboot. One shell sends the stop within `RestartSec`.
        let script = format!(
            "systemctl reset-failed \"$1\"; systemctl kill --signal=SIGKILL \"$1\" && \
             systemctl stop --no-block {ALONE} \"$1\""
        );
        run(&*self.machine, &["sh", "-c", &script, "sh", &self.name]).await.map(drop)
    }

    async fn stop(&self, _: &Keeper, _: u32) -> Result<(), String> {
        self.systemctl(&["stop", "--no-block", ALONE]).await.map(drop)
    }

    async fn prepare_start(&self) -> bool {
        let deadline = Instant::now() + CLEANUP;
        // A connection test in the cgroup postpones its removal, which must not come after our rules for it.
        let has_cgroup =
            async || self.property("ControlGroup").await.is_ok_and(|it| !it.is_empty());
        while Instant::now() < deadline && has_cgroup().await {
            sleep(PAUSE).await;
        }
        // It fails for a unit that systemd has unloaded, which has no counters either.
        let _ = self.systemctl(&["reset-failed"]).await;
        true
    }

    fn is_usual_start(&self) -> bool {
        true
    }

    async fn start(&self, _: &Keeper) -> Result<(), String> {
        self.systemctl(&["start", "--no-block"]).await.map(drop)
    }
}

impl fmt::Display for Unit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "systemd unit {}", self.name)
    }
}

/// Patroni starts exactly one server, and starts it again when its own unit restarts.
async fn is_patroni(machine: &dyn Machine, process: &str) -> bool {
    let line = machine.read(&format!("/proc/{process}/cmdline")).await.unwrap_or_default();
    patroni::is_command(&Vec::from_iter(String::from_utf8_lossy(&line).split('\0').map(Into::into)))
}

/// The unit of a process, which is a name in `/proc`.
pub(super) async fn of_process(
    machine: &dyn Machine,
    process: &str,
) -> Result<Option<String>, String> {
    let groups = machine.read(&format!("/proc/{process}/cgroup")).await;
    let groups = groups.map_err(|error| error.to_string())?;
    Ok(of_cgroups(&String::from_utf8_lossy(&groups)).map(str::to_string))
}

/// The system service that a process is in, from its `/proc/PID/cgroup`.
pub(super) fn of_cgroups(groups: &str) -> Option<&str> {
    let of_systemd = |line: &&str| line.starts_with("0::") || line.contains(":name=systemd:");
    let paths = groups.lines().filter(of_systemd).filter_map(|line| line.split(':').nth(2));
    // The outermost one: a service may have child cgroups, including ours.
    paths.flat_map(|path| path.split('/')).find(|part| part.ends_with(".service"))
}
