//! Whether a node keeps its data where a restart discards it.

use std::path::{Path, PathBuf};

use splitbrain_spec::{NodeRole, NodeSpec, Site, TargetSpec};
use splitbrain_targets::hazards::{Disruption, Hazard, Scope};

use super::inventory::{Mount, Process};

/// The start of a program's name, and the argument with which it keeps its data only in memory.
const IN_MEMORY: [(&str, Option<&str>); 5] = [
    ("memcached", None),
    ("olric", None),
    ("consul", Some("-dev")),
    ("java", Some("-inMemory")),
    ("node", Some("--in-memory")),
];

pub fn hazards(target: &TargetSpec, node: &NodeSpec, processes: &[Process]) -> Vec<Hazard> {
    let of_process = |process| {
        let (problem, fix) = in_memory(process).or_else(|| on_volatile_mount(node, process))?;
        Some(Hazard::new(&node.name, Disruption::EXITS, Scope::Node, problem, fix))
    };
    let mut hazards = Vec::from_iter(processes.iter().filter_map(of_process));
    let is_database = target.driver.is_some() && node.role == NodeRole::Database;
    if is_database && node.site.pod().is_some() && uses_no_volume(processes) {
        let problem =
            "the server uses no volume, and Kubernetes restarts a container without its files";
        let fix = "mount a volume at its data directory";
        hazards.push(Hazard::new(&node.name, Disruption::EXITS, Scope::Node, problem, fix));
    }
    hazards.dedup();
    hazards
}

fn in_memory(process: &Process) -> Option<(String, &'static str)> {
    let (_, argument) = IN_MEMORY.iter().find(|(name, argument)| {
        process.program().starts_with(name)
            && argument.is_none_or(|it| process.words().any(|word| word == it))
    })?;
    // An exporter has the name of its server.
    if process.program().contains("exporter") {
        return None;
    }
    Some(match argument {
        Some(argument) => (
            format!("with `{argument}`, the server keeps its data only in memory"),
            "start it with a data directory instead",
        ),
        None => ("the server keeps its data only in memory".into(), "use `pause` or a partition"),
    })
}

/// An application may have temporary files there, so only a database's open files count.
fn on_volatile_mount(node: &NodeSpec, process: &Process) -> Option<(String, &'static str)> {
    let is_data = |path: &&PathBuf| node.role == NodeRole::Database || **path == process.directory;
    let mut paths = process.used_paths().filter(is_data);
    paths.find_map(|path| {
        let Mount { root, point, file_system } = process.mount_of(path)?;
        let place = format!("the server has files in {}", point.display());
        match node.site {
            // A volume on the host's tmpfs is a directory of it, and outlasts the container.
            Site::Docker { .. } if file_system == "tmpfs" && root == "/" => {
                Some((format!("{place}, a `tmpfs` that a restart empties"), "use a volume instead"))
            }
            _ if root.contains("/systemd-private-") => Some((
                format!("{place}, which `PrivateTmp` empties at a restart"),
                "move its data directory",
            )),
            _ => None,
        }
    })
}

pub(super) fn uses_no_volume(processes: &[Process]) -> bool {
    let uses_volume = |process: &Process| {
        process
            .used_paths()
            .filter_map(|it| process.mount_of(it))
            .any(|it| it.point != Path::new("/"))
    };
    processes.iter().any(|it| !it.mounts.is_empty()) && !processes.iter().any(uses_volume)
}
