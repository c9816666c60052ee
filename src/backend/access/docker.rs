//! From a container's name to its process and its address, by the engine's API over its unix
//! socket. Docker and podman speak the same.

use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;

use nix::errno::Errno;
use nix::sys::signal::kill;
use nix::unistd::Pid;
pub use splitbrain_containers::engine::RestartPolicy;
use splitbrain_containers::engine::{Engine, Inspected};

/// A container that runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Container {
    /// Its first process, as this host sees it.
    pub process: u32,
    /// Its address in the first network, by name, in which it has one.
    pub ip: Option<Ipv4Addr>,
    /// Whether its engine starts it again.
    pub restart: RestartPolicy,
}

/// Looks up a container by its name or id.
///
/// # Errors
/// Why there is none that could be used, and what to do about it.
pub async fn find(socket: &Path, name: &str) -> Result<Container, String> {
    let container = container(inspected(socket, name).await?, name)?;
    container.ok_or_else(|| format!("container `{name}` is not running: start it"))
}

async fn inspected(socket: &Path, name: &str) -> Result<Inspected, String> {
    let engine = Engine::new(socket)?;
    match engine.inspect(name).await? {
        Some(inspected) => Ok(inspected),
        None => Err(format!("there is no container `{name}` ({})", running(&engine).await)),
    }
}

/// The running containers, for an error message.
async fn running(engine: &Engine) -> String {
    let listed = match engine.list(false).await {
        Ok(listed) => listed,
        Err(why) => return format!("cannot list containers: {why}"),
    };
    let mut names: Vec<&str> = listed.iter().map(|container| container.name()).collect();
    names.sort_unstable();
    match &*names {
        [] => "none is running".to_string(),
        names => format!("running: {}", names.join(", ")),
    }
}

fn container(inspected: Inspected, name: &str) -> Result<Option<Container>, String> {
    let Some(process) = inspected.process() else { return Ok(None) };
    if inspected.host_config.network_mode == "host" {
        // To cut it off would be to cut this host off.
        return Err(format!(
            "container `{name}` uses the host's network (`--network host`). Use \
             `access: local` and `process: {process}`"
        ));
    }
    if i32::try_from(process).is_ok_and(|id| kill(Pid::from_raw(id), None) == Err(Errno::ESRCH)) {
        return Err(format!(
            "process {process} of container `{name}` is not on this host. The engine \
             runs on another host or in a virtual machine. Run splitbrain there"
        ));
    }
    let ip = inspected.endpoints().into_iter().find_map(|endpoint| match endpoint.ip {
        IpAddr::V4(ip) => Some(ip),
        IpAddr::V6(_) => None,
    });
    Ok(Some(Container { process, ip, restart: inspected.host_config.restart_policy }))
}

#[cfg(test)]
mod tests;
