//! The parameters and the result of a power cut.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::draw;

/// A file system whose behaviour in a power cut is modelled, with its default options.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FileSystem {
    Ext4,
    Xfs,
}

impl fmt::Display for FileSystem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            FileSystem::Ext4 => "ext4",
            FileSystem::Xfs => "XFS",
        })
    }
}

/// Totals of what a power cut discarded.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lost {
    /// Files that lost unsynced data.
    pub files: u64,
    /// Unsynced 512-byte sectors that were discarded.
    pub sectors: u64,
    /// Unsynced sectors that survived.
    pub survived: u64,
    /// Directory changes (create, remove, rename) that were undone.
    pub entries: u64,
}

/// A file that lost unsynced data in a power cut.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LostFile {
    /// Relative to the mount point.
    pub path: String,
    /// Counted from the first to the last changed byte of each discarded sector.
    pub bytes: u64,
    /// Set if it got its name before its data was synced, and kept that name.
    #[serde(default)]
    pub renamed: Option<Renamed>,
    /// Set if the other file system keeps some of that data.
    #[serde(default)]
    pub only_on: Option<FileSystem>,
    /// Whether it has the length of an append without its data, which only ext4 leaves.
    #[serde(default)]
    pub ends_in_zeros: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Renamed {
    pub from: String,
    /// How long before the power cut.
    pub before: Duration,
}

/// An unsynced directory change that a power cut undid. Paths are relative to the mount point.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "lowercase")]
#[non_exhaustive]
pub enum UndoneChange {
    Create { path: String },
    Remove { path: String },
    Rename { path: String, to: String },
}

/// `rename of a.tmp to a`.
impl fmt::Display for UndoneChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            UndoneChange::Create { path } => write!(f, "creation of {path}"),
            UndoneChange::Remove { path } => write!(f, "removal of {path}"),
            UndoneChange::Rename { path, to } => write!(f, "rename of {path} to {to}"),
        }
    }
}

impl UndoneChange {
    /// Its one or two paths.
    pub fn paths(&self) -> Vec<&str> {
        match self {
            UndoneChange::Create { path } | UndoneChange::Remove { path } => vec![path],
            UndoneChange::Rename { path, to } => vec![path, to],
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Undone {
    #[serde(flatten)]
    pub change: UndoneChange,
    /// Set if the other file system had committed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub only_on: Option<FileSystem>,
}

/// The full result of a power cut.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Damage {
    pub lost: Lost,
    /// The files that lost data, except those that had been removed for good.
    pub files: Vec<LostFile>,
    /// Whether any program has written a file, created an entry or hit a breakpoint since the mount or the
    /// last [`Disk::sync`](super::Disk::sync). If none has, the power cut could not discard anything.
    pub was_written: bool,
    /// The newest first.
    #[serde(default)]
    pub undone: Vec<Undone>,
}

/// The unsynced data that survives a power cut.
#[derive(Debug, Default, Clone, Copy, Serialize, Deserialize)]
pub struct Survivors {
    /// From 0 (nothing) to 1 (everything).
    pub share: f64,
    /// The same seed selects the same sectors.
    pub seed: u64,
    /// Without one, XFS decides if it loses more than ext4 can.
    pub file_system: Option<FileSystem>,
}

/// As [`Survivors`], with separate shares for the journal and for the data of files.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Survival {
    /// Of the uncommitted changes of names, lengths and extents.
    pub journal: f64,
    pub data: f64,
    pub seed: u64,
    pub file_system: Option<FileSystem>,
}

impl From<Survivors> for Survival {
    fn from(Survivors { share, seed, file_system }: Survivors) -> Survival {
        Survival { journal: share, data: share, seed, file_system }
    }
}

impl Survival {
    pub(super) fn include(&self, file: u64, sector: u64) -> bool {
        fraction(&[self.seed, file, sector]) < self.data
    }

    /// How many of the oldest records of a journal survive. Every number can, and their mean is near the share.
    pub(super) fn prefix(&self, records: usize) -> usize {
        let part = fraction(&[self.seed]).powf(1.0 / self.journal - 1.0);
        records.min((part * (records + 1) as f64) as usize)
    }
}

/// At least 0, and less than 1.
fn fraction(words: &[u64]) -> f64 {
    (draw(words) >> 11) as f64 / (1_u64 << 53) as f64
}
