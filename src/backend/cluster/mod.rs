//! The cluster under test: starts its nodes, waits until they are ready, watches and stops them.
//!
//! A node is a server and the processes beside it, in the node's own namespaces. Configuration,
//! logs and exit statuses go to the results. Data is on the sandbox's tmpfs.

pub mod command;
pub mod family;
mod files;
mod home;
mod listening;
pub mod monitor;
mod node;
mod order;
mod process;
mod ready;
mod server;
mod signals;
pub mod wiring;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;
use std::sync::Arc;

use splitbrain_checkers::history::Name;

use crate::faults::{self, Needs};
use crate::sandbox::data_paths::{DATA_ROOT, backing_of, data_of};
use crate::sandbox::{Network, NodeDisk};
use crate::spec::{Configuration, NodeSpec, ServerSpec, Site, TargetSpec};
use crate::support::error::HarnessFault;

pub use node::RunningNode;
use order::Startup;
pub use process::Reporting;
pub use signals::ProcessSet;

/// What `prepare` said, beside the folder of the nodes.
const PREPARE_LOG: &str = "prepare.log";

/// Every node of a run.
pub struct RunningCluster {
    nodes: Vec<Arc<RunningNode>>,
}

impl RunningCluster {
    /// Starts every node, runs the recipe's `prepare`, and waits for the ready checks.
    /// Configuration and logs go to `nodes_folder`. The nodes get what the planned faults `need`.
    pub async fn start(
        target: &TargetSpec,
        need: Needs,
        network: &Arc<Network>,
        nodes_folder: &Path,
        reporting: &Reporting,
    ) -> Result<RunningCluster, HarnessFault> {
        if target.second_ip {
            let added = network.add_second_addresses();
            added.map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        }
        let mut disks = BTreeMap::new();
        for (number, (NodeSpec { name, .. }, _)) in
            servers(target).enumerate().filter(|_| need.disk)
        {
            disks.insert(name, disk(name, number as u64, reporting).await?);
        }
        let disks = RefCell::new(disks);
        let start = |node: &NodeSpec| {
            let Site::Sandbox(server) = &node.site else { unreachable!("a node of the sandbox") };
            let configuration = Configuration {
                node: node.name.clone(),
                settings: target.settings.clone(),
                server: server.clone(),
            };
            let disk = disks.borrow_mut().remove(&node.name);
            RunningNode::start(configuration, network, nodes_folder, disk, reporting)
        };
        let startup = Startup::new(target, network, &reporting.monitor);
        let cluster = RunningCluster { nodes: startup.start_all(&start).await? };
        if let Some(command) = &target.prepare {
            if let Some(port) = target.listens {
                for plan in target.nodes.database() {
                    ready::wait_for_port(&plan.name, (plan.ip, port).into()).await?;
                }
            }
            cluster.prepare(command, &nodes_folder.with_file_name(PREPARE_LOG)).await?;
        }
        startup.all_ready().await?;
        for node in &cluster.nodes {
            // What recipes prepare without a sync would have been on a disk long ago.
            if let Some(disk) = node.disk() {
                disk.sync().await.map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
            }
        }
        Ok(cluster)
    }

    /// What the command says goes to `log`.
    async fn prepare(&self, command: &str, log: &Path) -> Result<(), HarnessFault> {
        let failed = |error| HarnessFault::Sandbox(format!("cannot run sh: {error}"));
        let command = command::fill(command).map_err(failed)?;
        let mut shell = command::shell(&command, Path::new(DATA_ROOT));
        let output = File::create(log).map_err(failed)?;
        shell.stdout(output.try_clone().map_err(failed)?).stderr(output);
        let status = tokio::process::Command::from(shell).status().await.map_err(failed)?;
        if status.success() {
            return Ok(());
        }
        Err(HarnessFault::PrepareFailed {
            command,
            status: status.to_string(),
            said: splitbrain_targets::bounded::log_tail(log).trim().to_string(),
            logs: self.nodes.iter().map(|node| node.last_words()).collect(),
        })
    }

    /// The nodes, in their order, for whoever does something to them.
    pub fn servers(&self) -> Arc<[(Name, Arc<dyn faults::Server>)]> {
        let server = |node: &Arc<RunningNode>| (node.name().clone(), Arc::clone(node) as _);
        self.nodes.iter().map(server).collect()
    }

    pub fn nodes(&self) -> &[Arc<RunningNode>] {
        &self.nodes
    }

    /// Ends every node and waits for it; keeps how each ended beside its log.
    pub async fn stop(self) {
        for node in &self.nodes {
            node.end();
        }
        for node in &self.nodes {
            node.ended().await;
        }
    }
}

/// Mounts the disk of a node. `number` tells the disks apart. A failure of the disk itself is a
/// harness error.
async fn disk(name: &Name, number: u64, reporting: &Reporting) -> Result<NodeDisk, HarnessFault> {
    let behind = backing_of(name);
    let disk = NodeDisk::mount(&data_of(name), &behind, number).await;
    let disk = disk.map_err(|error| HarnessFault::Sandbox(format!("{name}: {error}")))?;
    let (failure, faults, name) = (disk.failure(), reporting.faults.clone(), name.clone());
    tokio::spawn(async move {
        if let Some(reason) = failure.await {
            // A closed channel means that the run is over already.
            let _ = faults.send(HarnessFault::Sandbox(format!("{name}: {reason}")));
        }
    });
    Ok(disk)
}

/// The nodes that a run starts.
fn servers(target: &TargetSpec) -> impl Iterator<Item = (&NodeSpec, &ServerSpec)> {
    target.nodes.all().iter().filter_map(|node| match &node.site {
        Site::Sandbox(server) => Some((node, server)),
        _ => None,
    })
}
