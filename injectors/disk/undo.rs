//! How to take back a change of directory entries.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use super::entry::Entry;
use super::loss::UndoneChange;
use super::model::Inode;

/// `kept` and `replaced` are where a removed entry waits.
#[derive(Debug)]
pub enum Undo {
    Made(Entry),
    Removed { entry: Entry, kept: Entry },
    Moved { from: Entry, to: Entry, replaced: Option<Entry> },
}

impl Undo {
    pub fn describe(&self, root: &File) -> UndoneChange {
        match self {
            Undo::Made(entry) => UndoneChange::Create { path: entry.path_below(root) },
            Undo::Removed { entry, .. } => UndoneChange::Remove { path: entry.path_below(root) },
            Undo::Moved { from, to, .. } => {
                UndoneChange::Rename { path: from.path_below(root), to: to.path_below(root) }
            }
        }
    }

    /// Returns the entries that changed.
    pub fn apply(self) -> io::Result<Vec<Entry>> {
        match self {
            Undo::Made(entry) => {
                remove(&entry.path())?;
                Ok(vec![entry])
            }
            Undo::Removed { entry, kept } => {
                fs::rename(kept.path(), entry.path())?;
                Ok(vec![entry])
            }
            Undo::Moved { from, to, replaced } => {
                fs::rename(to.path(), from.path())?;
                if let Some(kept) = replaced {
                    fs::rename(kept.path(), to.path())?;
                }
                Ok(vec![from, to])
            }
        }
    }

    /// The change has become durable. Deletes what it had removed, and returns that.
    pub fn discard(self) -> Option<Inode> {
        let (Undo::Removed { kept, .. } | Undo::Moved { replaced: Some(kept), .. }) = self else {
            return None;
        };
        let inode = kept.inode().ok();
        // What stays there costs memory and nothing else.
        let _ = remove(&kept.path());
        inode
    }
}

/// A file or an empty folder.
fn remove(path: &Path) -> io::Result<()> {
    match fs::symlink_metadata(path)?.is_dir() {
        true => fs::remove_dir(path),
        false => fs::remove_file(path),
    }
}
