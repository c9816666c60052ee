//! The processes of a node, with their commands, open files and mounts.

use std::path::{Path, PathBuf};

use splitbrain_spec::{NodeSpec, Site};
use tokio::sync::OnceCell;

use crate::access::Machine;
use crate::attach::agent::node_agent;
use crate::attach::discovery::patroni;
use crate::attach::host::processes;
use crate::attach::host::sockets::Socket;

const SCRIPT: &str = include_str!("inventory.sh");

#[derive(Debug, Default)]
pub struct Process {
    pub id: u32,
    /// A server that sets its title has one word with spaces.
    pub command: Vec<String>,
    /// The `ExecStart` of its systemd unit.
    pub unit_command: String,
    pub directory: PathBuf,
    /// Without the deleted ones.
    pub files: Vec<PathBuf>,
    pub mounts: Vec<Mount>,
}

/// A line of `mountinfo`.
#[derive(Debug)]
pub struct Mount {
    /// The directory of its file system that is mounted.
    pub root: String,
    pub point: PathBuf,
    pub file_system: String,
}

impl Process {
    pub fn is_patroni(&self) -> bool {
        patroni::is_command(&self.command)
    }

    pub fn has_watchdog(&self) -> bool {
        self.files.iter().any(|it| it.to_string_lossy().starts_with("/dev/watchdog"))
    }

    /// The words of its command or title.
    pub fn words(&self) -> impl Iterator<Item = &str> {
        self.command.iter().flat_map(|it| it.split_whitespace())
    }

    pub fn program(&self) -> &str {
        self.words().next().and_then(|it| it.rsplit('/').next()).unwrap_or_default()
    }

    /// Its directory and its open files, without those of the kernel.
    pub fn used_paths(&self) -> impl Iterator<Item = &PathBuf> {
        let is_virtual =
            |path: &Path| ["/dev", "/proc", "/sys"].iter().any(|it| path.starts_with(it));
        [&self.directory].into_iter().chain(&self.files).filter(move |it| !is_virtual(it))
    }

    pub fn mount_of(&self, path: &Path) -> Option<&Mount> {
        let above = self.mounts.iter().filter(|it| path.starts_with(&it.point));
        above.max_by_key(|it| it.point.components().count())
    }
}

/// The processes that a fault of the node hits. The nodes of one machine share its `sockets`.
pub async fn of(
    node: &NodeSpec,
    machine: &dyn Machine,
    sockets: &OnceCell<Vec<Socket>>,
) -> Vec<Process> {
    let mut own = Vec::new();
    let scope = match node.site {
        Site::Docker { .. } | Site::Pod(_) => "container",
        Site::Local { .. } => "shared",
        _ => "host",
    };
    if !node.site.is_containerized() {
        let list = async || node_agent::sockets(machine).await.unwrap_or_default();
        let sockets = sockets.get_or_init(list).await;
        own.extend(processes::roots(node, sockets).unwrap_or_default());
        own.extend(processes::companions(node, sockets));
        own.extend(node.daemons.iter().map(|it| it.process));
    }
    let ids = Vec::from_iter(own.iter().map(u32::to_string));
    let mut command = vec!["sh", "-c", SCRIPT, "sh", scope];
    command.extend(ids.iter().map(String::as_str));
    let output = machine.run(&command, b"").await.map(|it| it.stdout).unwrap_or_default();
    let mut found = parse(&String::from_utf8_lossy(&output));
    found.retain(|it| node.site.is_containerized() || own.contains(&it.id) || it.is_patroni());
    found
}

pub fn parse(output: &str) -> Vec<Process> {
    let mut all: Vec<Process> = Vec::new();
    for (key, value) in output.lines().filter_map(|line| line.split_once(' ')) {
        match (key, all.last_mut()) {
            ("process", _) => {
                all.push(Process { id: value.parse().unwrap_or(0), ..Process::default() })
            }
            ("command", Some(it)) => {
                it.command = value.split_terminator('\t').map(Into::into).collect()
            }
            ("unit", Some(it)) => it.unit_command += value,
            ("directory", Some(it)) => it.directory = value.into(),
            ("file", Some(it)) if !value.ends_with(" (deleted)") => it.files.push(value.into()),
            ("mount", Some(it)) => it.mounts.extend(mount(value)),
            _ => {}
        }
    }
    all
}

/// `ID PARENT DEVICE ROOT POINT OPTIONS [TAG...] - TYPE SOURCE OPTIONS`.
fn mount(line: &str) -> Option<Mount> {
    let (before, after) = line.split_once(" - ")?;
    let mut fields = before.split(' ').skip(3);
    let (root, point) = (fields.next()?.into(), fields.next()?.replace("\\040", " ").into());
    Some(Mount { root, point, file_system: after.split(' ').next()?.into() })
}
