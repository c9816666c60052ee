//! The files that nodes write outside their data directories. Power cuts do not cover them, and nodes that
//! share one can bypass the network. The same tracing finds calls of `sync` and `syncfs`, and passes them to the simulated
//! disk, which would not see them otherwise.

mod content;
mod reuse;
mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{fmt, io};

pub(crate) use content::Kind;
use nix::sys::inotify::WatchDescriptor;
use reuse::Watches;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_injectors::writes::Tracer;
pub use view::View;

const FILES_RECORDED: usize = 100;
/// Deleted files are forgotten at this interval. A write is reported before its file exists, so newer
/// entries stay.
const PRUNE_INTERVAL: Duration = Duration::from_secs(10);

/// The content of `outside-files.json`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OutsideRecord {
    /// Those that survived a power cut or have several writers. The most serious come first.
    pub files: Vec<OutsideFile>,
    /// Why the writes of a run with a power cut could not be traced. Only in the runs up to 0.5.0; later
    /// ones record it with each power cut.
    pub untraced: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutsideFile {
    /// As its writers see it.
    pub path: String,
    pub writers: Vec<Name>,
    pub kind: Kind,
    /// It kept its changes through a power cut of one of its writers.
    pub survived: bool,
    /// It was used after that, or could not be watched.
    pub reused: bool,
}

/// Collects the files of all nodes. Its methods read files, and so may block.
#[derive(Debug, Default)]
pub struct OutsideFiles(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// By the sandbox's path.
    files: BTreeMap<PathBuf, Tracked>,
    watches: Watches,
    pruned: Option<Instant>,
    /// For each traced node, whether its disk has missed a `sync` or `syncfs` since the baseline or its last power cut.
    has_missed_sync: BTreeMap<Name, bool>,
    flushers: BTreeMap<Name, Flusher>,
    /// Why this host cannot trace.
    refusal: Option<String>,
}

/// Makes a node's files durable, and returns whether it did.
#[derive(Clone)]
struct Flusher(Arc<dyn Fn() -> bool + Send + Sync>);

impl fmt::Debug for Flusher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Flusher")
    }
}

#[derive(Debug, Default)]
struct Tracked {
    path: PathBuf,
    writers: BTreeSet<Name>,
    /// It was written since the last pruning.
    is_recent: bool,
    /// Its digest when the cluster became ready.
    baseline: Option<u64>,
    survived_as: Option<Kind>,
    /// `None` for a power cut after which it could not be watched.
    watches: BTreeSet<Option<WatchDescriptor>>,
}

impl Tracked {
    /// `None` if it is irrelevant, or is data that has not changed since the bootstrap.
    fn kind(&self, real: &Path) -> Option<Kind> {
        let has_changed = || self.baseline.is_none() || self.baseline != content::digest(real);
        content::kind(&self.path, real).filter(|kind| *kind == Kind::Marker || has_changed())
    }
}

impl OutsideFiles {
    /// The tracer for the processes of one node.
    pub fn tracer(self: &Arc<Self>, view: View) -> io::Result<Tracer> {
        self.state().has_missed_sync.insert(view.node.clone(), false);
        let of_writes = Arc::new((Arc::clone(self), view));
        let of_syncs = Arc::clone(&of_writes);
        Tracer::start_with_sync_paths(
            move |write| of_writes.0.add(&of_writes.1, write.path, write.source),
            move |path| of_syncs.0.apply_sync(&of_syncs.1, path),
        )
    }

    /// Sets the function that a `sync` or `syncfs` of this node calls.
    pub fn apply_syncs_with(&self, node: &Name, flush: impl Fn() -> bool + Send + Sync + 'static) {
        self.state().flushers.insert(node.clone(), Flusher(Arc::new(flush)));
    }

    /// `path` is that of a `syncfs`.
    fn apply_sync(&self, view: &View, path: Option<&Path>) {
        if path.is_some_and(|path| view.outside(path).is_some()) {
            return;
        }
        // A flush can wait for the disk, so it must not hold the lock.
        let flusher = self.state().flushers.get(&view.node).cloned();
        if !flusher.is_some_and(|Flusher(flush)| flush()) {
            self.state().has_missed_sync.insert(view.node.clone(), true);
        }
    }

    /// Notes why this host cannot trace the nodes.
    pub fn set_refusal(&self, reason: String) {
        self.state().refusal = Some(reason);
    }

    pub fn refusal(&self) -> Option<String> {
        self.state().refusal.clone()
    }

    /// Those of these nodes whose disk missed a `sync` or `syncfs` before this power cut. `None` unless all are traced.
    pub fn take_sync_callers(&self, nodes: &[Name]) -> Option<Vec<Name>> {
        let (mut state, mut callers) = (self.state(), Vec::new());
        for node in nodes {
            if std::mem::take(state.has_missed_sync.get_mut(node)?) {
                callers.push(node.clone());
            }
        }
        Some(callers)
    }

    fn add(&self, view: &View, path: &Path, source: Option<&Path>) {
        let Some(path) = view.outside(path) else { return };
        let source = source.and_then(|it| view.outside(it)).map(|it| view.in_sandbox(&it));
        let mut state = self.state();
        state.prune();
        let mut paths = BTreeSet::from([path.clone()]);
        if let Some(source) = source {
            // A renamed directory takes its files along.
            let moved = state.files.range(source.clone()..);
            let moved = moved.map_while(|(real, _)| real.strip_prefix(&source).ok());
            paths.extend(moved.map(|rest| path.iter().chain(rest).collect::<PathBuf>()));
        }
        for path in paths {
            let file = state.files.entry(view.in_sandbox(&path)).or_default();
            file.writers.insert(view.node.clone());
            (file.path, file.is_recent) = (path, true);
        }
    }

    /// Accepts the current content of all files as durable.
    pub fn set_baseline(&self) {
        self.state().has_missed_sync.values_mut().for_each(|it| *it = false);
        for (real, file) in &mut self.state().files {
            file.baseline = content::kind(&file.path, real).and_then(|_| content::digest(real));
        }
    }

    /// Call while these nodes are down after a power cut.
    pub fn note_power_cut(&self, nodes: &[Name]) {
        let State { files, watches, .. } = &mut *self.state();
        for (real, file) in files {
            if !nodes.iter().any(|node| file.writers.contains(node)) || !real.exists() {
                continue;
            }
            // Reading a watched file would count as its reuse.
            if file.watches.is_empty() {
                file.survived_as = file.kind(real);
            }
            if let Some(kind) = file.survived_as.filter(|kind| *kind != Kind::Marker) {
                file.watches.insert(watches.add(real, kind));
            }
        }
    }

    /// Call once, after the nodes have exited.
    pub fn finish(&self) -> Vec<OutsideFile> {
        let State { files, watches, .. } = std::mem::take(&mut *self.state());
        let fired = watches.fired();
        let describe = |(real, file): (PathBuf, Tracked)| {
            let shared = || (file.writers.len() > 1).then(|| file.kind(&real)).flatten();
            Some(OutsideFile {
                kind: file.survived_as.or_else(shared)?,
                survived: file.survived_as.is_some(),
                reused: file.watches.iter().any(|it| it.is_none_or(|it| fired.contains(&it))),
                path: file.path.to_string_lossy().into_owned(),
                writers: file.writers.into_iter().collect(),
            })
        };
        let mut files: Vec<OutsideFile> = files.into_iter().filter_map(describe).collect();
        files.sort_by_key(|file| (!file.reused, file.writers.len() == 1, file.kind));
        files.truncate(FILES_RECORDED);
        files
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn prune(&mut self) {
        if self.pruned.is_none_or(|last| last.elapsed() > PRUNE_INTERVAL) {
            self.files.retain(|real, file| {
                std::mem::take(&mut file.is_recent) || file.survived_as.is_some() || real.exists()
            });
            self.pruned = Some(Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn only_changed_files_that_are_used_after_a_power_cut_count_as_reused() {
        let (files, directory) = (OutsideFiles::default(), tempfile::tempdir().unwrap());
        let path = |name: &str| directory.path().join(name);
        let view = |node: &str| View::new(&node.into(), false, None);
        let write = |node: &str, name: &str| {
            files.add(&view(node), &path(name), None);
            fs::write(path(name), "text").unwrap();
        };
        write("n1", "config");
        files.set_baseline();
        fs::create_dir(path("new")).unwrap();
        for name in ["config", "deleted", "new/table", "scratch", "server.log", "wal.log"] {
            write("n1", name);
        }
        for (node, name) in [("n2", "unaffected"), ("n2", "shared"), ("n3", "shared")] {
            write(node, name);
        }
        files.add(&view("n1"), &path("db"), Some(&path("new")));
        fs::rename(path("new"), path("db")).unwrap();
        fs::remove_file(path("deleted")).unwrap();
        (0..2).for_each(|_| files.note_power_cut(&["n1".into()]));
        write("n1", "server.log");
        for name in ["config", "db/table", "wal.log", "unaffected"] {
            fs::read(path(name)).unwrap();
        }
        let found = files.finish();
        let found =
            found.iter().map(|it| (it.path.rsplit('/').next().unwrap(), it.survived, it.reused));
        let expected = [
            ("table", true, true),
            ("wal.log", true, true),
            ("shared", false, false),
            ("scratch", true, false),
            ("server.log", true, false),
        ];
        assert_eq!(Vec::from_iter(found), expected);
    }
}
