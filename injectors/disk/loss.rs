//! The parameters and the result of a power cut.

use serde::{Deserialize, Serialize};

use super::draw;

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
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LostFile {
    /// Relative to the mount point.
    pub path: String,
    /// Counted from the first to the last changed byte of each discarded sector.
    pub bytes: u64,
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
impl std::fmt::Display for UndoneChange {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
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
    pub undone: Vec<UndoneChange>,
}

/// The unsynced data that survives a power cut.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Survivors {
    /// From 0 (nothing) to 1 (everything).
    pub share: f64,
    /// The same seed selects the same sectors.
    pub seed: u64,
}

impl Survivors {
    pub(super) fn include(&self, file: u64, sector: u64) -> bool {
        ((draw(&[self.seed, file, sector]) >> 11) as f64) < self.share * (1_u64 << 53) as f64
    }
}
