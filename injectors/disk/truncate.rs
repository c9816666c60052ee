//! Silent corruption: a file loses the end of its data.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::draw;
use super::entry::{files, path_of};
use super::flip::extents;
use super::pattern::matches_file;
use super::store::Store;

/// A file that was truncated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Truncation {
    /// Relative to the mount point.
    pub file: PathBuf,
    /// Its new length.
    pub length: u64,
    /// The bytes of data that it lost, without the zeros after them.
    pub lost: u64,
}

/// See [`Disk::truncate`](super::Disk::truncate).
pub fn truncate(
    store: &Store,
    pattern: &str,
    bytes: Option<u64>,
    seed: u64,
) -> io::Result<Option<Truncation>> {
    let root = path_of(&store.root);
    let mut matching = Vec::new();
    for file in files(&root, Path::new(""))?.into_iter().filter(|it| matches_file(pattern, it)) {
        // A running program may have removed it.
        if let Ok(metadata) = fs::metadata(root.join(&file)) {
            matching.push((metadata.modified()?, file));
        }
    }
    matching.sort();
    for (_, path) in matching.into_iter().rev() {
        let file = match File::options().read(true).write(true).open(root.join(&path)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            file => file?,
        };
        let end = end_of_data(&file)?;
        if end > 0 {
            let lost = bytes.unwrap_or_else(|| 1 + draw(&[seed]) % end.div_ceil(2)).min(end);
            store.cut(file.metadata()?.ino(), &file, end - lost)?;
            return Ok(Some(Truncation { file: path, length: end - lost, lost }));
        }
    }
    Ok(None)
}

/// The offset after the last byte that is not zero. Logs are often preallocated, with holes or with zeros.
fn end_of_data(file: &File) -> io::Result<u64> {
    let mut buffer = vec![0; 1 << 16];
    for (start, mut end) in extents(file)?.into_iter().rev() {
        while end > start {
            let from = end.saturating_sub(buffer.len() as u64).max(start);
            let count = file.read_at(&mut buffer[..(end - from) as usize], from)?;
            if let Some(last) = buffer[..count].iter().rposition(|byte| *byte != 0) {
                return Ok(from + last as u64 + 1);
            }
            end = from;
        }
    }
    Ok(0)
}
