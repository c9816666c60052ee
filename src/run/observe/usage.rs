//! The memory and disk space of a sandbox node.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::Duration;
use std::{fs, io};

use splitbrain_backend::cluster::{ProcessSet, RunningNode};
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::data_paths::data_directories;
use splitbrain_spec::RunSpec;
use splitbrain_spec::workload::expect::Quantity;
use splitbrain_store::rounds::Usage;
use splitbrain_store::{MEMORY, RunFolder};
use splitbrain_support::process::proportional_memory;

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) fn of(node: &RunningNode) -> Usage {
    Usage {
        memory: total_memory(&processes(node)),
        disk: data_directories(node.name()).iter().find_map(|it| disk(it)),
    }
}

/// Follows the peak memory of each node. The value at the end would miss a leak that a restart has reset.
pub(crate) struct MemorySampler {
    stop: Sender<()>,
    thread: JoinHandle<BTreeMap<Name, Option<u64>>>,
}

impl MemorySampler {
    /// `None` without a limit on `memory`, because a sample briefly locks a server's address space.
    pub fn start(plan: &RunSpec, nodes: &[Arc<RunningNode>]) -> io::Result<Option<MemorySampler>> {
        if !plan.workload.each().iter().any(|it| it.limits(Quantity::Memory)) {
            return Ok(None);
        }
        let (nodes, (stop, stopped)) = (nodes.to_vec(), mpsc::channel());
        let thread = thread::Builder::new().name("memory".into()).spawn(move || {
            let mut peaks = BTreeMap::new();
            sample(&nodes, &mut peaks);
            while stopped.recv_timeout(SAMPLE_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                sample(&nodes, &mut peaks);
            }
            sample(&nodes, &mut peaks);
            peaks
        })?;
        Ok(Some(MemorySampler { stop, thread }))
    }

    /// Takes a last sample, and writes the peaks.
    pub fn finish(self, folder: &RunFolder) -> io::Result<()> {
        drop(self.stop);
        let peaks =
            self.thread.join().map_err(|_| io::Error::other("the memory sampler panicked"))?;
        folder.write_json(MEMORY, &peaks)
    }
}

/// A node without processes gets no entry. One whose processes cannot be inspected gets `None`.
fn sample(nodes: &[Arc<RunningNode>], peaks: &mut BTreeMap<Name, Option<u64>>) {
    for node in nodes {
        let processes = processes(node);
        if !processes.is_empty() {
            let peak = peaks.entry(node.name().clone()).or_default();
            *peak = total_memory(&processes).max(*peak);
        }
    }
}

fn processes(node: &RunningNode) -> Vec<i32> {
    let family = ProcessSet(node.processes().cloned().collect()).family();
    family.unwrap_or_default().into_keys().collect()
}

/// Unlike the resident size, the proportional one counts the shared buffers of forked servers once.
fn total_memory(processes: &[i32]) -> Option<u64> {
    processes.iter().filter_map(proportional_memory).reduce(|all, one| all + one)
}

fn disk(path: &Path) -> Option<u64> {
    let metadata = fs::symlink_metadata(path).ok()?;
    match metadata.is_dir() {
        true => Some(fs::read_dir(path).ok()?.flatten().filter_map(|it| disk(&it.path())).sum()),
        false => Some(metadata.blocks() * 512),
    }
}
