//! What a power cut discarded, and which part of that most likely matters. [`effect`](super::effect) has its format.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_injectors::disk::{self, Damage, FileSystem, Renamed, UndoneChange};
use splitbrain_support::text;

use super::FaultRecord;

/// How many damaged files and how many directory changes are recorded for one power cut, and how many of
/// both are printed.
const FILES_RECORDED: usize = 100;
const FILES_SHOWN: usize = 5;

const UNTRACED_SYNCS: &str = "sync() and syncfs() were not traced, and have no effect on the simulated \
                              disk. A database that relies on them loses data only here.";

/// The unsynced changes that a power cut discarded.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dropped {
    /// Largest loss first.
    files: Vec<DroppedFile>,
    /// Files that lost data but are not in `files`.
    more_files: u64,
    /// Creations, removals and renames that were undone.
    directory_changes: u64,
    /// Some of those: the renames first, and otherwise the oldest. Runs of earlier releases lack them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    undone: Vec<Undone>,
    /// The nodes whose disk missed a `sync` or `syncfs`. `None` if that is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sync_callers: Option<Vec<Name>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Undone {
    node: Name,
    #[serde(flatten)]
    undone: disk::Undone,
}

/// In the order in which losses are printed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Loss {
    /// The file kept its new name, and lost its data.
    RenamedFile,
    Rename,
    Log,
    /// The server did not sync the file either, as is usual for a cache.
    RenameOfUnsynced,
    Data,
    Entry,
}

impl Undone {
    fn is_rename(&self) -> bool {
        matches!(self.undone.change, UndoneChange::Rename { .. })
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct DroppedFile {
    node: Name,
    /// Relative to the node's data directory.
    path: String,
    bytes: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    renamed: Option<Renamed>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    only_on: Option<FileSystem>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    ends_in_zeros: bool,
}

impl FaultRecord {
    /// The path and the discarded bytes of the file that lost most in a power cut.
    pub fn largest_discard(&self) -> Option<(&str, u64)> {
        let file = self.options.effect.as_ref()?.dropped.as_ref()?.files.first()?;
        Some((&file.path, file.bytes))
    }

    /// The most bytes that it can have discarded. `None` if it undid a change to a directory, or lists only some files.
    pub fn most_discarded_bytes(&self) -> Option<u64> {
        let dropped = self.options.effect.as_ref().and_then(|it| it.dropped.as_ref());
        let Some(dropped) = dropped else { return Some(0) };
        let is_whole = dropped.more_files == 0 && dropped.directory_changes == 0;
        is_whole.then(|| dropped.files.iter().map(|it| it.bytes).sum())
    }
}

impl Dropped {
    /// `None` if no node lost anything.
    pub fn of(nodes: &[(Name, Damage)]) -> Option<Dropped> {
        let (mut files, mut undone) = (Vec::new(), Vec::new());
        let (mut all_files, mut directory_changes) = (0, 0);
        for (node, damage) in nodes {
            all_files += damage.lost.files;
            directory_changes += damage.lost.entries;
            let of_node = |it: &disk::Undone| Undone { node: node.clone(), undone: it.clone() };
            undone.extend(damage.undone.iter().rev().map(of_node));
            files.extend(damage.files.iter().map(|file| DroppedFile {
                node: node.clone(),
                path: file.path.clone(),
                bytes: file.bytes,
                renamed: file.renamed.clone(),
                only_on: file.only_on,
                ends_in_zeros: file.ends_in_zeros,
            }));
        }
        files.sort_by_key(|file| Reverse(file.bytes));
        files.truncate(FILES_RECORDED);
        undone.sort_by_key(|it| !it.is_rename());
        undone.truncate(FILES_RECORDED);
        let more_files = all_files.saturating_sub(files.len() as u64);
        (all_files + directory_changes > 0).then_some(Dropped {
            files,
            more_files,
            directory_changes,
            undone,
            sync_callers: None,
        })
    }

    pub fn with_sync_callers(self, sync_callers: Option<Vec<Name>>) -> Dropped {
        Dropped { sync_callers, ..self }
    }

    /// `None` if the simulated disk is known to have ignored no sync.
    pub(super) fn ignored_syncs(&self) -> Option<String> {
        let Some(callers) = &self.sync_callers else { return Some(UNTRACED_SYNCS.into()) };
        (!callers.is_empty()).then(|| {
            format!(
                "{} called sync() or syncfs(), which the simulated disk missed. A real disk may have kept \
                 this data.",
                text::list(callers)
            )
        })
    }

    /// The loss that most likely matters. If several files are equally likely, only their number.
    pub fn summary(&self, clues: &str) -> Option<String> {
        let is_one_file = self.files.iter().all(|it| it.path == self.files[0].path);
        match self.ranked(clues).into_iter().next() {
            Some((false, Loss::Data, _)) if !is_one_file => Some(format!(
                "{} files lost unsynced data",
                self.files.len() as u64 + self.more_files
            )),
            Some((.., line)) => Some(text::plain(&line) + &self.other_nodes()),
            None => self.lines(clues).into_iter().next(),
        }
    }

    /// Keeps a line about one node from suggesting that the others lost nothing.
    fn other_nodes(&self) -> String {
        let nodes = BTreeSet::from_iter(self.files.iter().map(|it| &it.node));
        match nodes.len() {
            0 | 1 => String::new(),
            count if self.more_files > 0 => format!(" (at least {count} nodes lost data)"),
            count => format!(" ({count} nodes lost data)"),
        }
    }

    /// Each loss, and whether its file is a word of `clues`. Those come first, and then the order is by
    /// [`Loss`] and by size.
    fn ranked(&self, clues: &str) -> Vec<(bool, Loss, String)> {
        let words = clues.split(|it: char| !it.is_alphanumeric() && !"._-".contains(it));
        let words = Vec::from_iter(words.map(|it| it.trim_end_matches('.')));
        let is_named = |path: &str| path.rsplit('/').next().is_some_and(|it| words.contains(&it));
        let files = self.files.iter().map(|file| {
            let bytes = text::count(file.bytes as usize, "unsynced byte", "unsynced bytes");
            let (node, path) = (&file.node, &file.path);
            let (loss, line) = match &file.renamed {
                Some(Renamed { from, before }) => {
                    let before = text::duration(*before);
                    let rename = format!(
                        "{node} had renamed {from} to {path} {before} earlier without syncing it"
                    );
                    (Loss::RenamedFile, format!("{rename}, and lost {bytes}"))
                }
                None => {
                    let loss = if is_write_ahead_log(path) { Loss::Log } else { Loss::Data };
                    (loss, format!("{node} lost {bytes} in {path}"))
                }
            };
            let zeros =
                if file.ends_in_zeros { ", which on ext4 leaves zeros in their place" } else { "" };
            (is_named(path), loss, line + &only_on(file.only_on) + zeros)
        });
        let changes = self.undone.iter().map(|it| {
            let disk::Undone { change, only_on: system } = &it.undone;
            let is_unsynced = |file: &DroppedFile| {
                file.node == it.node && change.paths().contains(&file.path.as_str())
            };
            let loss = match it.is_rename() {
                true if self.files.iter().any(is_unsynced) => Loss::RenameOfUnsynced,
                true => Loss::Rename,
                false => Loss::Entry,
            };
            let line = format!("{} lost the unsynced {change}{}", it.node, only_on(*system));
            (change.paths().into_iter().any(is_named), loss, line)
        });
        let mut shown = Vec::from_iter(files.chain(changes));
        shown.sort_by_key(|&(is_named, loss, _)| (!is_named, loss));
        shown
    }

    pub fn lines(&self, clues: &str) -> Vec<String> {
        let mut shown = self.ranked(clues);
        shown.truncate(FILES_SHOWN);
        let files_shown = shown
            .iter()
            .filter(|(_, loss, _)| matches!(loss, Loss::RenamedFile | Loss::Log | Loss::Data))
            .count();
        let mut lines = Vec::from_iter(shown.iter().map(|(.., line)| text::plain(line)));
        lines.dedup();
        let more = self.files.len() - files_shown + self.more_files as usize;
        if more > 0 {
            let files = text::count(more, "more file", "more files");
            lines.push(format!("{files} lost unsynced data"));
        }
        if self.directory_changes as usize > shown.len() - files_shown {
            let count = self.directory_changes as usize;
            let changes =
                text::count(count, "unsynced directory change", "unsynced directory changes");
            lines.push(format!("{changes} undone (create, remove or rename)"));
        }
        lines.extend(self.ignored_syncs());
        lines
    }
}

fn only_on(system: Option<FileSystem>) -> String {
    system.map(|it| format!(" (only on {it})")).unwrap_or_default()
}

/// By the usual words in its path. Acknowledged writes are lost there, while a larger loss is often in a
/// file that the server rebuilds, such as shared memory.
fn is_write_ahead_log(path: &str) -> bool {
    const WORDS: [&str; 7] = ["wal", "journal", "commitlog", "binlog", "redo", "aof", "translog"];
    let mut words = path.split(|it: char| !it.is_ascii_alphabetic());
    words.any(|word| WORDS.iter().any(|it| word.eq_ignore_ascii_case(it)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn undone(change: UndoneChange) -> disk::Undone {
        disk::Undone { change, only_on: None }
    }

    /// Files of 1 to `count` bytes.
    fn damage(count: u64, entries: u64) -> Damage {
        let file = |bytes: u64| json!({ "path": format!("wal/{bytes}\u{1b}"), "bytes": bytes });
        let files: Vec<_> = (1..=count).map(file).collect();
        let lost = json!({ "files": count, "sectors": count, "survived": 0, "entries": entries });
        serde_json::from_value(json!({ "lost": lost, "files": files, "was_written": true }))
            .unwrap()
    }

    #[test]
    fn the_largest_losses_are_named_and_the_rest_counted() {
        let nodes = [("n1".into(), damage(2, 1)), ("n2".into(), damage(1_500, 1))];
        let dropped = Dropped::of(&nodes).unwrap();
        assert_eq!((dropped.files.len(), dropped.more_files), (FILES_RECORDED, 1_402));
        let lines = dropped.lines("");
        assert_eq!(lines[0], "n2 lost 1,500 unsynced bytes in wal/1500 ");
        let rest = [
            "1,497 more files lost unsynced data",
            "2 unsynced directory changes undone (create, remove or rename)",
            UNTRACED_SYNCS,
        ];
        assert_eq!(lines[FILES_SHOWN..], rest);
    }

    #[test]
    fn a_summary_counts_the_nodes_that_lost_data() {
        let nodes = [("n1".into(), damage(1, 0)), ("n2".into(), damage(2, 0))];
        let summary = |nodes| Dropped::of(nodes).unwrap().summary("").unwrap();
        assert!(summary(&nodes).ends_with(" (2 nodes lost data)"));
        assert!(!summary(&nodes[1..]).contains("nodes"));
    }

    #[test]
    fn files_that_an_error_names_come_first_and_then_renames() {
        let mut damage = damage(9, 2);
        damage.files[0].path = "db/MANIFEST".into();
        damage.undone = vec![
            undone(UndoneChange::Create { path: "db/lock".into() }),
            undone(UndoneChange::Rename { path: "db/a.tmp".into(), to: "db/a".into() }),
        ];
        let stored = serde_json::to_value(Dropped::of(&[("n1".into(), damage)])).unwrap();
        assert_eq!(
            stored["undone"][0],
            json!({ "node": "n1", "change": "rename", "path": "db/a.tmp", "to": "db/a" })
        );
        let dropped: Dropped = serde_json::from_value(stored).unwrap();
        let rename = "n1 lost the unsynced rename of db/a.tmp to db/a";
        let lines = dropped.lines("cannot parse /data/db/MANIFEST.");
        assert_eq!(lines[..2], ["n1 lost 1 unsynced byte in db/MANIFEST", rename]);
        assert_eq!(lines[5], "5 more files lost unsynced data");
        assert_eq!(dropped.lines("deadlock in MANIFEST-2")[0], rename);
    }

    #[test]
    fn a_write_ahead_log_comes_before_larger_losses_and_their_renames() {
        let mut damage = damage(3, 0);
        for (file, path) in damage.files.iter_mut().zip(["db-wal", "wallet", "db-shm"]) {
            file.path = path.into();
        }
        damage.undone =
            vec![undone(UndoneChange::Rename { path: "tmp".into(), to: "wallet".into() })];
        let lines = Dropped::of(&[("n1".into(), damage)]).unwrap().lines("");
        let files = Vec::from_iter(lines[..3].iter().filter_map(|it| it.rsplit(' ').next()));
        assert_eq!(files, ["db-wal", "wallet", "db-shm"]);
    }

    #[test]
    fn a_summary_names_a_file_only_if_something_points_to_it() {
        let summary = |paths: [&str; 2], clues| {
            let mut damage = damage(2, 0);
            damage.files.iter_mut().zip(paths).for_each(|(file, path)| file.path = path.into());
            Dropped::of(&[("n1".into(), damage)]).unwrap().summary(clues).unwrap()
        };
        assert_eq!(summary(["map", "shm"], ""), "2 files lost unsynced data");
        assert!(summary(["map", "shm"], "cannot read map").ends_with("in map"));
        assert!(summary(["wal", "shm"], "").ends_with("in wal"));
        assert!(summary(["db", "db"], "").ends_with("in db"));
    }

    #[test]
    fn a_rename_before_a_sync_is_named_with_the_file_system_that_it_needs() {
        let mut damage = damage(2, 0);
        let before = std::time::Duration::from_secs(2);
        damage.files[0].path = "snap".into();
        damage.files[0].renamed = Some(Renamed { from: "snap.tmp".into(), before });
        damage.files[0].only_on = Some(FileSystem::Xfs);
        let stored = serde_json::to_value(Dropped::of(&[("n1".into(), damage)])).unwrap();
        assert_eq!(stored["files"][1]["only_on"], "xfs");
        assert_eq!(
            serde_json::from_value::<Dropped>(stored).unwrap().summary("").unwrap(),
            "n1 had renamed snap.tmp to snap 2 s earlier without syncing it, and lost 1 unsynced byte \
             (only on XFS)"
        );
    }

    #[test]
    fn the_syncfs_limit_is_stated_only_if_a_node_can_have_called_it() {
        let of = |damage| Dropped::of(&[("n1".into(), damage)]);
        assert_eq!(of(damage(0, 0)), None);
        for damage in [damage(1, 0), damage(0, 1)] {
            let lines = |callers| of(damage.clone()).unwrap().with_sync_callers(callers).lines("");
            assert_eq!(lines(None)[1..], [UNTRACED_SYNCS]);
            assert_eq!(lines(Some(Vec::new())).len(), 1);
            assert!(lines(Some(vec!["n1".into()]))[1].starts_with("n1 called sync() or syncfs()"));
        }
    }
}
