//! Silent corruption: bit flips in written data.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::unistd::{Whence, lseek};
use serde::{Deserialize, Serialize};

use super::draw;
use super::entry::files;
use super::pattern::matches_file;

/// A flipped bit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flip {
    /// Relative to the mount point.
    pub file: PathBuf,
    /// Offset in the file.
    pub byte: u64,
    /// 0 is the least significant bit.
    pub bit: u8,
}

/// Flips so many bits in the files under `root` that a pattern names, wherever something was written.
///
/// # Errors
/// If nothing was written to any such file.
pub fn flip(root: &Path, pattern: &str, bits: u32, seed: u64) -> io::Result<Vec<Flip>> {
    let mut written = Vec::new();
    for file in files(root, Path::new(""))? {
        if matches_file(pattern, &file) {
            for (from, to) in extents(&File::open(root.join(&file))?)? {
                written.push((file.clone(), from, to));
            }
        }
    }
    let length: u64 = written.iter().map(|(_, from, to)| to - from).sum();
    if length == 0 {
        let missing = format!("cannot flip bits: no file that matches `{pattern}` contains data");
        return Err(io::Error::new(io::ErrorKind::NotFound, missing));
    }
    let mut chosen = BTreeSet::new();
    let mut number = 0;
    while (chosen.len() as u64) < u64::from(bits).min(length * 8) {
        chosen.insert(draw(&[seed, number]) % (length * 8));
        number += 1;
    }
    let flip = |chosen: u64| {
        let mut at = chosen / 8;
        let mut extents = written.iter();
        let (file, from) = loop {
            let (file, from, to) = extents.next().expect("less than the length of all");
            match at.checked_sub(to - from) {
                Some(further) => at = further,
                None => break (file, from),
            }
        };
        let flip = Flip { file: file.clone(), byte: from + at, bit: (chosen % 8) as u8 };
        let file = File::options().read(true).write(true).open(root.join(file))?;
        let mut byte = [0];
        file.read_exact_at(&mut byte, flip.byte)?;
        file.write_all_at(&[byte[0] ^ 1 << flip.bit], flip.byte)?;
        Ok(flip)
    };
    chosen.into_iter().map(flip).collect()
}

/// Where a file has been written to.
pub fn extents(file: &File) -> io::Result<Vec<(u64, u64)>> {
    let mut extents = Vec::new();
    let mut at = 0;
    loop {
        let from = match lseek(file, at, Whence::SeekData) {
            Err(Errno::ENXIO) => return Ok(extents),
            from => from?,
        };
        at = lseek(file, from, Whence::SeekHole)?;
        extents.push((from as u64, at as u64));
    }
}
