//! Where the sandbox keeps the data of the nodes: on its own tmpfs, unless `--data-dir` is mounted there.

use std::path::{Path, PathBuf};

pub use splitbrain_injectors::disk::RESTART_COPY;

pub const DATA_ROOT: &str = "/run/splitbrain";
/// `{shared}` in a recipe. Containers mount it at the same path.
pub const SHARED: &str = "/run/splitbrain-shared";
/// `{data}` in a container, relative to its root.
pub const CONTAINER_DATA: &str = "splitbrain";
pub(super) const BACKING_ROOT: &str = "/run/splitbrain-disks";

/// A node's data directory, `{data}` in a recipe.
pub fn data_of(node: &str) -> PathBuf {
    Path::new(DATA_ROOT).join(node)
}

/// The directory that backs a node's FUSE disk.
pub fn backing_of(node: &str) -> PathBuf {
    Path::new(BACKING_ROOT).join(node)
}

/// Where the files of a node may be: behind its FUSE disk, else in its data directory.
pub fn data_directories(node: &str) -> [PathBuf; 2] {
    [backing_of(node).join("data"), data_of(node)]
}
