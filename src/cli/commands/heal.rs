//! `splitbrain heal`: removes the firewall rules and other state that a run left on an existing cluster or
//! on this host, and starts the containers that it has stopped.

use std::cell::RefCell;
use std::io::{self, Write};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use splitbrain_backend::attach::agent::node_agent;
use splitbrain_backend::attach::pods::agent_to_heal;
use splitbrain_backend::attach::{
    clear_marks, mend_host, open_machines, restore, start_containers,
};
use splitbrain_backend::sweeper;
use splitbrain_containers::engine;
use splitbrain_plan::{Registry, load_target_spec, project_containers};
use splitbrain_sandbox::heal_memory_groups;
use splitbrain_spec::TargetSpec;
use splitbrain_support::exit::Exit;
use tokio::runtime::Runtime;

use super::{harness_error, runtime};
use crate::cli::prepare::loading::{existing_cluster, with_registry};
use crate::cli::{Selection, TargetArgs, TargetUse};

/// How long the servers of restarted containers may take to listen.
const LISTEN_WITHIN: Duration = Duration::from_secs(30);

pub(crate) fn execute(target: &TargetArgs) -> Exit {
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(exit) => return exit,
    };
    if let Err(error) = start_stopped(target, &runtime) {
        return harness_error(error);
    }
    let target = match existing_cluster(target, TargetUse::Heal) {
        Ok(target) => target,
        Err(exit) => return exit,
    };
    for group in heal_memory_groups() {
        println!("removed cgroup {}", group.display());
    }
    let healed = runtime.block_on(async {
        match &target {
            Some((_, target)) => heal_cluster(target).await,
            None => mend_host().await,
        }
    });
    let mut exit = Exit::Valid;
    for machine in healed {
        match machine {
            Ok(healed) => print(&healed),
            Err(error) => exit = harness_error(error),
        }
    }
    exit
}

fn print((machine, lines): &(String, Vec<String>)) {
    println!("{machine}:{}", if lines.is_empty() { " nothing to heal" } else { "" });
    lines.iter().for_each(|line| println!("  {line}"));
}

/// Starts the target's containers that a run has stopped, and waits until the target can be loaded.
fn start_stopped(flags: &TargetArgs, runtime: &Runtime) -> Result<(), node_agent::KeeperError> {
    let Ok(Selection { target: Some(target), set }) = flags.select(TargetUse::Heal) else {
        return Ok(());
    };
    // The socket and name of each container that loading has asked for.
    let containers = RefCell::new(Vec::new());
    let loads = || {
        let loaded = with_registry(|registry| {
            let find_container = &|socket: Option<&Path>, name: &str| {
                containers.borrow_mut().push((engine::socket(socket)?, name.to_string()));
                (registry.find_container)(socket, name)
            };
            Ok(load_target_spec(&target, &set, &Registry { find_container, ..*registry }).is_ok())
        });
        loaded.is_ok_and(|loads| loads)
    };
    loads();
    let mut own = containers.take();
    let socket = own.first().map(|(socket, _)| socket.clone()).or(engine::socket(None).ok());
    if let Some(socket) = socket {
        let names = project_containers(&target.source, Some(&socket));
        own.extend(names.into_iter().map(|name| (socket.clone(), name)));
    }
    let is_own = |name: &str, socket: &Path| {
        own.iter().any(|it| it.1 == name && it.0.canonicalize().ok() == socket.canonicalize().ok())
    };
    let healed = runtime.block_on(start_containers(is_own))?;
    healed.iter().for_each(print);
    let deadline = Instant::now() + LISTEN_WITHIN;
    while !healed.is_empty() && !loads() && Instant::now() < deadline {
        thread::sleep(Duration::from_millis(250));
    }
    Ok(())
}

/// Starts a container for the node agent. See [`restore`].
pub(crate) fn start_container(socket: &Path, id: &str, started: &str) -> Exit {
    match runtime().map(|runtime| runtime.block_on(restore(socket, id, started))) {
        Ok(Ok(())) => Exit::Valid,
        Ok(Err(error)) => harness_error(error),
        Err(exit) => exit,
    }
}

/// The name of every machine and what was done there.
async fn heal_cluster(
    target: &TargetSpec,
) -> Vec<Result<(String, Vec<String>), node_agent::KeeperError>> {
    let mut healed = Vec::new();
    let mut machines = Vec::new();
    if !target.has_pods() {
        machines = open_machines(target).await;
    }
    for node in target.nodes.selected().iter().filter(|node| node.site.pod().is_some()) {
        match agent_to_heal(node).await.transpose() {
            Some(agent) => machines.push(agent),
            None => healed.push(Ok((node.name.to_string(), Vec::new()))),
        }
    }
    for machine in machines {
        healed.push(match machine {
            Ok(machine) => {
                let lines = node_agent::heal(&*machine).await;
                lines.map(|lines| (machine.name().to_string(), lines))
            }
            Err(error) => Err(error.into()),
        });
    }
    healed
}

/// Deletes the keys of a run, which it hears of from the run itself.
pub fn sweep(run: &Path) -> Exit {
    match sweeper::serve(run) {
        Ok(left) => {
            // A run that was killed does not hear it.
            let _ = writeln!(io::stdout(), "{left}");
            Exit::Valid
        }
        Err(error) => harness_error(error),
    }
}

/// Part of what the keeper of this host does, which no other program there can.
pub fn unmark(ports: &[u16]) -> Exit {
    match clear_marks(ports) {
        Ok(0) => Exit::Valid,
        Ok(count) => {
            println!("cleared the marks of {count} connections");
            Exit::Valid
        }
        Err(error) => harness_error(format!(
            "cannot change connection marks: {error}. This requires a kernel module: \
             modprobe nf_conntrack_netlink"
        )),
    }
}
