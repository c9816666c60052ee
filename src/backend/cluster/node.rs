//! A node: its files and its processes.

use std::fs;
use std::io;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_checkers::history::Name;

use super::command;
use super::monitor::Monitor;
use super::process::{Launch, Reporting, RunningProcess};
use crate::faults::Membership;
use crate::plan::{Ready, Server};
use crate::sandbox::data_paths::data_of;
use crate::sandbox::{MemoryGroup, Network, NodeClock, NodeDisk};
use crate::store::node_logs::LogFile;
use crate::support::error::{HarnessFault, LastWords};

/// A node that has been started.
pub struct RunningNode {
    name: Name,
    network: Arc<Network>,
    monitor: Arc<Monitor>,
    data: PathBuf,
    disk: Option<NodeDisk>,
    members: Option<Membership>,
    recover: Option<String>,
    ready: Option<Ready>,
    server: RunningProcess,
    /// In the order in which they were started, before the server.
    beside: Vec<RunningProcess>,
}

impl RunningNode {
    /// Starts a server, and what runs beside it, inside the namespaces of the node of that name.
    /// Configuration, logs and exit statuses go to its directory under `nodes`. Its data is on
    /// `disk`, if there is one, and else on tmpfs.
    pub fn start(
        name: &Name,
        server: &Server,
        network: &Arc<Network>,
        nodes: &Path,
        disk: Option<NodeDisk>,
        reporting: &Reporting,
    ) -> Result<RunningNode, HarnessFault> {
        let start = || -> io::Result<RunningNode> {
            let home = Home::new(name, server, network, nodes)?;
            let mut beside = Vec::new();
            for process in &server.beside {
                let launch = home.launch(&process.start, Some(&process.name))?;
                beside.push(RunningProcess::start(launch, reporting)?);
            }
            Ok(RunningNode {
                name: name.clone(),
                network: Arc::clone(network),
                monitor: Arc::clone(&reporting.monitor),
                disk,
                members: server.members.clone(),
                recover: server.recover.clone(),
                ready: server.ready.clone(),
                server: RunningProcess::start(home.launch(&server.start, None)?, reporting)?,
                beside,
                data: home.data,
            })
        };
        start().map_err(|error| HarnessFault::Sandbox(format!("cannot start {name}: {error}")))
    }

    pub fn name(&self) -> &Name {
        &self.name
    }

    /// Its IPv4 address.
    pub fn address(&self) -> String {
        let addresses = self.network.addresses();
        let own = addresses.iter().find(|(name, _)| *name == self.name);
        own.map_or_else(String::new, |(_, address)| address.to_string())
    }

    /// Lets its programs find that node's address under the name `of`, or nothing; the address.
    pub fn mislead(&self, of: &Name, answer: Option<&Name>) -> io::Result<Option<Ipv4Addr>> {
        self.network.answer_name(&self.name, of, answer)
    }

    /// The folder that its processes run in.
    pub fn data(&self) -> &Path {
        &self.data
    }

    /// What its data are on, where a planned fault needs that.
    pub fn disk(&self) -> Option<&NodeDisk> {
        self.disk.as_ref()
    }

    /// A command of the recipe with what is known only on this machine, as the node's own have it.
    pub fn fill(&self, text: &str) -> io::Result<String> {
        fill(text, &self.data)
    }

    /// How it leaves the cluster and joins it again, where a planned fault needs that.
    pub fn members(&self) -> io::Result<Option<Membership>> {
        let Some(Membership { remove, add, start }) = &self.members else { return Ok(None) };
        Ok(Some(Membership {
            remove: self.fill(remove)?,
            add: add.as_ref().map(|add| self.fill(add)).transpose()?,
            start: self.fill(start)?,
        }))
    }

    /// What the recipe wants done here when all nodes have ended, if this is the first.
    pub fn recovery(&self) -> Option<&str> {
        self.recover.as_deref()
    }

    /// Starts its processes again, the server by that command, and waits until the node is ready.
    pub async fn start_as(&self, command: String) -> Result<(), HarnessFault> {
        self.monitor.set_joining(&self.name, true);
        self.beside.iter().for_each(RunningProcess::let_up);
        self.server.let_up_by(command);
        if let Some(ready) = &self.ready {
            super::ready::wait(ready, self).await?;
        }
        self.monitor.set_joining(&self.name, false);
        Ok(())
    }

    /// How long its ready check may take, if it has one.
    pub fn ready_within(&self) -> Option<Duration> {
        self.ready.as_ref().map(|ready| ready.within)
    }

    /// Whether it has a ready check that passes now.
    pub async fn is_ready(&self) -> bool {
        let Some(ready) = &self.ready else { return false };
        super::ready::wait(&Ready { within: Duration::ZERO, ..ready.clone() }, self).await.is_ok()
    }

    /// The bytes of the server's log since it last started.
    pub fn current_log(&self) -> Range<u64> {
        self.server.current_log()
    }

    /// Runs a shell command as the node's processes run: in its namespaces and its folder.
    pub async fn run(&self, command: &str) -> io::Result<Output> {
        let entry = self.network.entry(&self.name);
        command::at_node(&self.fill(command)?, &self.data, entry).kill_on_drop(true).output().await
    }

    /// The group that limits its memory, where a planned fault needs one.
    pub fn memory(&self) -> Option<Arc<MemoryGroup>> {
        self.network.memory(&self.name)
    }

    /// Its wall clock, where a planned fault needs one of its own.
    pub fn clock(&self) -> io::Result<Option<NodeClock>> {
        self.network.clock(&self.name)
    }

    /// What its server wrote last.
    pub fn last_words(&self) -> LastWords {
        self.server.last_words()
    }

    /// Ends all its processes.
    pub fn end(&self) {
        self.processes().for_each(RunningProcess::end);
    }

    /// Waits until they have ended.
    pub async fn ended(&self) {
        for process in self.processes() {
            process.ended().await;
        }
    }

    /// In the order in which they are started.
    pub fn processes(&self) -> impl Iterator<Item = &RunningProcess> {
        self.beside.iter().chain([&self.server])
    }
}

/// Where the processes of a node run, and what they share.
struct Home<'a> {
    name: &'a Name,
    server: &'a Server,
    network: &'a Arc<Network>,
    data: PathBuf,
    /// The `nodes/` directory of the results.
    nodes: &'a Path,
}

impl<'a> Home<'a> {
    /// With the files of the recipe, which are kept in the results too.
    fn new(
        name: &'a Name,
        server: &'a Server,
        network: &'a Arc<Network>,
        nodes: &'a Path,
    ) -> io::Result<Home<'a>> {
        let (data, folder) = (data_of(name), nodes.join(name.as_str()));
        fs::create_dir_all(&data)?;
        fs::create_dir_all(&folder)?;
        let home = Home { name, server, network, data, nodes };
        for (path, content) in &server.files {
            for root in [&home.data, &folder] {
                let path = root.join(path);
                if let Some(parent) = path.parent() {
                    fs::create_dir_all(parent)?;
                }
                fs::write(path, home.fill(content)?)?;
            }
        }
        Ok(home)
    }

    fn fill(&self, text: &str) -> io::Result<String> {
        fill(text, &self.data)
    }

    /// The server, or the process of that name beside it.
    fn launch(&self, start: &str, process: Option<&str>) -> io::Result<Launch> {
        let command = self.fill(start)?;
        let prefix = process.map_or(String::new(), |process| format!("{process}."));
        let file = |name: &str| self.nodes.join(self.name.as_str()).join(format!("{prefix}{name}"));
        fs::write(file("start"), format!("{command}\n"))?;
        let environment = self.server.environment.iter();
        Ok(Launch {
            log: LogFile {
                node: self.name.clone(),
                process: process.map(str::to_string),
                errors: self.server.errors.clone(),
            },
            nodes: self.nodes.to_path_buf(),
            command,
            environment: environment
                .map(|(name, value)| Ok((name.clone(), self.fill(value)?)))
                .collect::<io::Result<_>>()?,
            data: self.data.clone(),
            endings: file("exit-status"),
            restart: self.server.restart,
            network: Arc::clone(self.network),
        })
    }
}

fn fill(text: &str, data: &Path) -> io::Result<String> {
    Ok(command::fill(text)?.replace("{data}", &data.to_string_lossy()))
}
