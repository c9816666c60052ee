//! The hazards of Redis and PostgreSQL that only their processes show.

use splitbrain_spec::{NodeRole, NodeSpec, TargetSpec};
use splitbrain_targets::hazards::{AofAtStart, Disruption, ENABLE_AOF, Hazard, Scope};

use super::inventory::Process;
use crate::access::Machine;

const APPENDONLY: &str = include_str!("appendonly.sh");

pub fn hazards(target: &TargetSpec, node: &NodeSpec, processes: &[Process]) -> Vec<Hazard> {
    let driver = target.driver.as_deref().filter(|_| node.role == NodeRole::Database);
    let of_process = |process| {
        reverted_aof(node, process).or_else(|| unasked(node, driver.unwrap_or_default(), process))
    };
    let mut hazards = Vec::from_iter(processes.iter().filter_map(of_process));
    hazards.dedup();
    hazards
}

fn has_aof(process: &Process) -> bool {
    process.files.iter().any(|it| it.extension().is_some_and(|it| it == "aof"))
}

/// Whether the node's Redis would restart like this. `None` if its configuration cannot be read.
pub async fn starts_with(
    wanted: &AofAtStart,
    processes: &[Process],
    machine: &dyn Machine,
) -> Option<bool> {
    let server = processes.iter().find(|it| is_redis(it))?;
    let is_wanted = |value: &str| value.eq_ignore_ascii_case("yes") == wanted.is_on;
    if let Some(value) = aof_argument(server) {
        return Some(is_wanted(value));
    }
    let command = ["sh", "-c", APPENDONLY, "sh", &server.id.to_string(), wanted.file.to_str()?];
    let values = machine.run(&command, b"").await.ok()?.text().ok()?;
    Some(is_wanted(values.lines().next_back().unwrap_or("no")))
}

fn is_redis(process: &Process) -> bool {
    ["redis-server", "valkey-server"].contains(&process.program())
        && !process.words().any(|it| it.contains("sentinel"))
}

fn aof_argument(process: &Process) -> Option<&str> {
    process.unit_command.rsplit_once("--appendonly ")?.1.split(' ').next()
}

/// An argument of Redis overrides its configuration file, so not even `CONFIG REWRITE` keeps a change of it.
fn reverted_aof(node: &NodeSpec, process: &Process) -> Option<Hazard> {
    let value = aof_argument(process)?;
    (value.eq_ignore_ascii_case("yes") != has_aof(process)).then(|| {
        let problem = format!(
            "its unit has `--appendonly {value}`, so a restart would load outdated data or none"
        );
        let fix = "give that argument the value that the server has now";
        Hazard::new(&node.name, Disruption::EXITS, Scope::Node, problem, fix)
    })
}

/// A server with unsafe defaults, which the target's driver does not ask for its settings.
fn unasked(node: &NodeSpec, driver: &str, process: &Process) -> Option<Hazard> {
    if is_redis(process) && !has_aof(process) && !driver.starts_with("redis") {
        let problem = "Redis has no append-only file open, so it can restart without its data";
        return Some(Hazard::new(&node.name, Disruption::EXITS, Scope::Node, problem, ENABLE_AOF));
    }
    let is_standby =
        process.program() == "postgres:" && process.words().any(|it| it == "walreceiver");
    (is_standby && driver != "postgres").then(|| {
        let problem = "it is unknown whether this standby has a slot or `wal_keep_size`, without which it may \
            have to be rebuilt";
        Hazard::new(&node.name, Disruption::ALL, Scope::Node, problem, "add `--target postgres`")
    })
}
