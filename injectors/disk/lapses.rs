//! The calls that point to a storage bug: those that failed, and those that no sync followed. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::breakpoint::FileCall;
use super::loss::{Damage, Renamed, Undone, UndoneChange};
use super::pattern::generalise;

/// The most failed calls that are kept until they are taken.
const MOST_FAILED: usize = 10;

/// A write that failed or was short, or a sync that failed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FailedCall {
    pub call: FileCall,
    /// Relative to the mount point.
    pub path: String,
}

/// Kinds of calls, each with a file pattern as in [`CallCounts`](super::CallCounts).
pub type CallSet = BTreeSet<(FileCall, String)>;

/// Paths are relative to the mount point.
#[derive(Debug, Default)]
pub struct Lapses {
    failed: BTreeSet<FailedCall>,
    /// The files that were written since their last sync, each with a later rename.
    unsynced: BTreeMap<PathBuf, Option<(PathBuf, Duration)>>,
    /// The patterns of the files that have had a sync.
    synced: BTreeSet<String>,
    /// The files that lost data in a power cut, until they are opened.
    damaged: BTreeSet<PathBuf>,
    /// The patterns of those that were.
    reopened: BTreeSet<String>,
    /// By pattern of the new name.
    renames: BTreeMap<String, Renames>,
}

#[derive(Debug, Default)]
struct Renames {
    /// That of the latest, until a power cut. A later sync belongs to the start-up.
    directory: Option<PathBuf>,
    has_directory_sync: bool,
    /// Whether the program went on to sync something, so that its chance to sync the directory has come.
    has_later_sync: bool,
}

impl Lapses {
    /// For a rename, the new path comes first.
    pub fn observe(&mut self, call: FileCall, paths: &[PathBuf], is_complete: bool, now: Duration) {
        let Some(path) = paths.first() else { return };
        match call {
            FileCall::Write | FileCall::Fsync
                if !is_complete && self.failed.len() < MOST_FAILED =>
            {
                self.failed.insert(FailedCall { call, path: path.to_string_lossy().into() });
            }
            _ if !is_complete => {}
            FileCall::Write => drop(self.unsynced.insert(path.clone(), None)),
            FileCall::Fsync => self.sync(path),
            FileCall::Rename => paths.get(1).into_iter().for_each(|it| self.rename(it, path, now)),
            FileCall::Unlink => drop(self.unsynced.remove(path)),
            // The program starts the file anew, as it does with a PID file.
            FileCall::Truncate => drop(self.reopened.remove(&generalise(path))),
            FileCall::Create => drop(self.damaged.remove(path)),
        }
    }

    fn sync(&mut self, path: &Path) {
        self.unsynced.remove(path);
        self.synced.insert(generalise(path));
        for renames in self.renames.values_mut() {
            renames.has_directory_sync |= renames.directory.as_deref() == Some(path);
            renames.has_later_sync |= renames.directory.is_some();
        }
    }

    fn rename(&mut self, from: &Path, to: &Path, now: Duration) {
        self.unsynced.remove(to);
        if self.unsynced.remove(from).is_some() {
            self.unsynced.insert(to.into(), Some((from.into(), now)));
        } else if self.synced.contains(&generalise(from)) {
            self.synced.insert(generalise(to));
        }
        let directory = to.parent().filter(|it| *it != Path::new("")).unwrap_or(Path::new("."));
        self.renames.entry(generalise(to)).or_default().directory = Some(directory.into());
    }

    /// The harness has made everything durable, which says nothing about the program's own syncs.
    pub fn restart(&mut self) {
        *self = Lapses { synced: std::mem::take(&mut self.synced), ..Lapses::default() };
    }

    /// The program has called `sync` or `syncfs`.
    pub fn sync_all(&mut self) {
        self.synced.extend(std::mem::take(&mut self.unsynced).keys().map(|it| generalise(it)));
        self.renames.values_mut().for_each(|it| it.has_directory_sync = true);
    }

    /// Adds the renames that preceded a sync to the damage of a power cut at `time`.
    pub fn power_cut(&mut self, damage: &mut Damage, time: Duration) {
        self.renames.values_mut().for_each(|it| it.directory = None);
        let mut unsynced = std::mem::take(&mut self.unsynced);
        for file in &mut damage.files {
            self.damaged.insert(PathBuf::from(&file.path));
            let is_undone = |it: &Undone| matches!(&it.change, UndoneChange::Rename { to, .. } if *to == file.path);
            let rename = unsynced.remove(Path::new(&file.path)).flatten();
            file.renamed =
                rename.filter(|_| !damage.undone.iter().any(is_undone)).map(|(from, at)| {
                    let from = from.to_string_lossy().into_owned();
                    Renamed { from, before: time.saturating_sub(at) }
                });
        }
    }

    /// Whether [`open`](Self::open) can have an effect.
    pub fn awaits_open(&self) -> bool {
        !self.damaged.is_empty()
    }

    pub fn open(&mut self, path: &Path) {
        if self.damaged.remove(path) {
            self.reopened.insert(generalise(path));
        }
    }

    pub fn take_failed(&mut self) -> Vec<FailedCall> {
        Vec::from_iter(std::mem::take(&mut self.failed))
    }

    /// The writes to files that never had a sync, lost data in a power cut and were opened afterwards, and the renames
    /// that no sync of their directory ever followed.
    pub fn never_synced(&self) -> CallSet {
        let writes = self.reopened.difference(&self.synced).map(|it| (FileCall::Write, it.clone()));
        let renames =
            self.renames.iter().filter(|(_, it)| it.has_later_sync && !it.has_directory_sync);
        writes.chain(renames.map(|(pattern, _)| (FileCall::Rename, pattern.clone()))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::LostFile;

    /// Plays calls such as `rename NEW OLD`. `cut FILE` is a power cut in which the file loses data.
    fn after(calls: &str) -> (Lapses, Damage) {
        let (mut lapses, mut damage, now) = (Lapses::default(), Damage::default(), Duration::ZERO);
        for call in calls.split("; ") {
            let (word, paths) = call.split_once(' ').unwrap();
            let paths = Vec::from_iter(paths.split(' ').map(PathBuf::from));
            match FileCall::WORDS.iter().find(|it| it.0 == word.trim_end_matches('!')) {
                Some((_, call)) => lapses.observe(*call, &paths, !word.ends_with('!'), now),
                None if word == "open" => lapses.open(&paths[0]),
                None => {
                    let path = paths[0].to_string_lossy().into_owned();
                    damage.files = vec![LostFile { path, ..LostFile::default() }];
                    lapses.power_cut(&mut damage, now);
                }
            }
        }
        (lapses, damage)
    }

    #[test]
    fn only_calls_that_no_sync_ever_followed_are_named() {
        for (calls, expected) in [
            ("write vote; cut vote; open vote", "write vote"),
            ("write vote; cut vote", ""),
            ("write pid; cut pid; open pid; truncate pid", ""),
            ("write 1.wal; fsync 1.wal; write 2.wal; cut 2.wal; open 2.wal", ""),
            ("write t; fsync t; rename a t; fsync .; write a; cut a; open a", ""),
            ("rename d/a t; fsync log", "rename d/a"),
            ("rename d/a t; fsync .", "rename d/a"),
            ("rename d/a t; fsync log; rename d/a t; fsync d", ""),
            ("rename a t", ""),
            ("rename a t; cut a; fsync log", ""),
            ("rename a t; fsync a; cut a; fsync .", "rename a"),
        ] {
            let found = after(calls).0.never_synced().into_iter();
            let found = Vec::from_iter(found.map(|(call, file)| format!("{call} {file}")));
            assert_eq!(found.join(", "), expected, "{calls}");
        }
    }

    #[test]
    fn a_loss_names_a_rename_only_if_that_preceded_the_sync_of_its_data() {
        let from = |calls| after(calls).1.files.remove(0).renamed.map(|it| it.from);
        assert_eq!(from("write t; rename a t; cut a").as_deref(), Some("t"));
        assert_eq!(from("write t; fsync t; rename a t; write a; cut a"), None);
    }

    #[test]
    fn failed_writes_and_syncs_are_taken_once() {
        let mut lapses = after("write! wal; write! wal; fsync! wal; create! new; write old").0;
        let calls = Vec::from_iter(lapses.take_failed().into_iter().map(|it| (it.call, it.path)));
        assert_eq!(calls, [FileCall::Write, FileCall::Fsync].map(|it| (it, "wal".into())));
        assert_eq!(lapses.take_failed(), []);
    }
}
