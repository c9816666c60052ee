//! A server without a unit of its own, which the user's command starts again.

use std::fmt;
use std::net::SocketAddrV4;
use std::sync::atomic::{AtomicU32, Ordering};

use async_trait::async_trait;
use splitbrain_spec::{NodeSpec, Site};
use splitbrain_targets::loopback::endpoint;

use super::launch::Surroundings;
use super::{Supervisor, run};
use crate::access::Machine;
use crate::attach::agent::node_agent::Keeper;
use crate::attach::host::processes;

/// Kills a process with its descendants. Some may have exited by then.
const KILL: &str = r#"
family() {
    echo "$1"
    for child in $(grep -ls "^PPid:.$1\$" /proc/[0-9]*/status | cut -d/ -f3); do family "$child"; done
}
kill -KILL $(family "$1") 2>/dev/null
true
"#;

/// After SIGTERM, PostgreSQL waits until every client has disconnected. An existing cluster has no recipe with a
/// `stop-signal`, so the process itself says what it is.
const STOP: &str = r#"
case $(cat "/proc/$1/comm") in
postgres | postmaster) kill -INT "$1" ;;
*) kill -TERM "$1" ;;
esac
"#;

pub struct PlainProcess {
    /// Without the process that the target file names, which a restart replaces.
    node: NodeSpec,
    command: String,
    /// The process that is shutting down, and may no longer listen. 0 if there is none.
    stopping: AtomicU32,
}

/// Why a start command cannot replace this process, if so.
pub async fn obstacle(
    node: &NodeSpec,
    machine: &dyn Machine,
    process: u32,
) -> Result<Option<String>, String> {
    let mut daemons = node.daemons.iter();
    if let Some(daemon) = daemons.find(|it| !it.is_manager || it.program.contains("patroni")) {
        return Ok(Some(format!("{} would restart it at once", daemon.program)));
    }
    if node.port.is_none() {
        return Ok(Some("it has no port by which to find it again".into()));
    }
    let link = format!("/proc/{process}/ns/pid");
    let namespaces = run(machine, &["readlink", &link, "/proc/self/ns/pid"]).await?;
    let mut namespaces = namespaces.lines();
    if namespaces.next() != namespaces.next() {
        return Ok(Some("it runs in a container".into()));
    }
    let lacks_setpriv = run(machine, &["sh", "-c", "command -v setpriv"]).await.is_err();
    Ok(lacks_setpriv.then(|| "a start command requires `setpriv` of util-linux".into()))
}

impl PlainProcess {
    pub fn new(node: &NodeSpec, command: &str) -> PlainProcess {
        let mut node = node.clone();
        if let Site::Local { process } = &mut node.site {
            *process = None;
        }
        PlainProcess { node, command: command.into(), stopping: AtomicU32::new(0) }
    }
}

#[async_trait]
impl Supervisor for PlainProcess {
    async fn process(&self, keeper: &Keeper) -> Result<Option<u32>, String> {
        let stopping = self.stopping.load(Ordering::Relaxed);
        if stopping > 0 && !self.has_exited(keeper, stopping).await {
            return Ok(Some(stopping));
        }
        let sockets = keeper.sockets().await.map_err(|error| error.to_string())?;
        Ok(processes::roots(&self.node, &sockets).ok().map(|roots| roots[0]))
    }

    async fn has_exited(&self, keeper: &Keeper, process: u32) -> bool {
        // The last thread of a process holds its files, and a zombie has only its first one.
        let script = "grep -qs '^State:.[^ZX]' /proc/$1/task/*/status || echo exited";
        let said = keeper.ask(&["sh", "-c", script, "sh", &process.to_string()]).await;
        let has_exited = said.is_ok_and(|it| !it.is_empty());
        if has_exited {
            self.stopping.store(0, Ordering::Relaxed);
        }
        has_exited
    }

    async fn record(&self, keeper: &Keeper, process: u32) -> Result<Vec<String>, String> {
        let NodeSpec { name, ip, port, .. } = &self.node;
        let surroundings = Surroundings::read(&*keeper.machine(), process).await?;
        let address = endpoint(SocketAddrV4::new(*ip, port.unwrap_or_default()));
        let script = surroundings.script(&self.command, address);
        keeper.save_launcher(name, &script).await.map_err(|error| error.to_string())?;
        Ok([name, "command", "", "", ""].map(String::from).into())
    }

    async fn kill(&self, keeper: &Keeper, process: u32) -> Result<(), String> {
        run(&*keeper.machine(), &["sh", "-c", KILL, "sh", &process.to_string()]).await.map(drop)
    }

    async fn stop(&self, keeper: &Keeper, process: u32) -> Result<(), String> {
        self.stopping.store(process, Ordering::Relaxed);
        run(&*keeper.machine(), &["sh", "-c", STOP, "sh", &process.to_string()]).await.map(drop)
    }

    async fn prepare_start(&self) -> bool {
        false
    }

    fn is_usual_start(&self) -> bool {
        false
    }

    async fn start(&self, keeper: &Keeper) -> Result<(), String> {
        keeper.launch(&self.node.name).await.map_err(|error| error.to_string())
    }
}

impl fmt::Display for PlainProcess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the server at {}", self.node.address())
    }
}
