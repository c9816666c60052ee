//! Keeps the data directories of the nodes when a run fails.
//!
//! They are on tmpfs in the sandbox, and the outcome is known only after the sandbox has ended. So
//! the controller passes a descriptor of each directory to the supervisor, which keeps its file
//! system alive. A run that passes copies nothing.

use std::fs::{self, File};
use std::io::{self, IoSlice, IoSliceMut, Read};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::os::unix::fs::{FileExt, OpenOptionsExt, PermissionsExt};
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};

use nix::sys::socket::{ControlMessage, ControlMessageOwned, MsgFlags, recvmsg, sendmsg};
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::container;
use splitbrain_sandbox::data_paths::{self, RESTART_COPY};

use crate::RunFolder;

/// The most descriptors that Linux passes in one message.
const MOST_NODES: usize = 253;
/// Bytes kept per run, shared equally by the directories. Blocks of zeros are holes and do not count.
pub const LIMIT: u64 = 100 << 20;
/// Longer files are not even scanned for zeros.
const LONGEST_FILE: u64 = 1 << 30;
const BLOCK: usize = 4096;

/// `data.json`: what is in `data/`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptData {
    pub files: usize,
    pub bytes: u64,
    pub limit: u64,
    /// Files that exceeded the limit or could not be copied, relative to `data/`.
    pub omitted: Vec<String>,
}

/// Created before the sandbox is entered, so that both sides have it.
pub struct NodeData {
    inside: UnixDatagram,
    outside: UnixDatagram,
}

impl NodeData {
    pub fn new() -> io::Result<NodeData> {
        UnixDatagram::pair().map(|(inside, outside)| NodeData { inside, outside })
    }

    /// Inside the sandbox, after the run: hands the data directories to the supervisor.
    pub fn share(&self, nodes: &[Name]) -> io::Result<()> {
        let open = |node: &Name| {
            container::keep_only_changes(node)?;
            let [behind_disk, plain] = data_paths::data_directories(node);
            File::open(behind_disk).or_else(|_| File::open(plain))
        };
        let directories: Vec<File> = nodes.iter().map(open).collect::<io::Result<_>>()?;
        let descriptors: Vec<RawFd> = directories.iter().map(File::as_raw_fd).collect();
        let rights = [ControlMessage::ScmRights(&descriptors)];
        let byte = [IoSlice::new(&[0])];
        sendmsg::<()>(self.inside.as_raw_fd(), &byte, &rights, MsgFlags::empty(), None)?;
        Ok(())
    }

    /// After the sandbox has ended: copies the data into the results. `None` if there is none.
    pub fn keep(self, nodes: &[Name], folder: &RunFolder) -> io::Result<Option<KeptData>> {
        let mut kept = KeptData { limit: LIMIT, ..KeptData::default() };
        let directories = self.receive()?;
        let mut sources = Vec::new();
        for (node, directory) in nodes.iter().zip(&directories) {
            let source = PathBuf::from(format!("/proc/self/fd/{}", directory.as_raw_fd()));
            sources.push((format!("{node}.restart"), source.join(RESTART_COPY)));
            sources.push((node.to_string(), source));
        }
        sources.retain(|(_, source)| source.is_dir());
        for (name, source) in &sources {
            copy_node(source, &folder.data(), name, LIMIT / sources.len() as u64, &mut kept);
        }
        if kept.files == 0 && kept.omitted.is_empty() {
            return Ok(None);
        }
        folder.write_json(crate::KEPT_DATA, &kept)?;
        Ok(Some(kept))
    }

    fn receive(&self) -> io::Result<Vec<OwnedFd>> {
        let (mut byte, mut space) = ([0], nix::cmsg_space!([RawFd; MOST_NODES]));
        let mut buffers = [IoSliceMut::new(&mut byte)];
        let flags = MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_CMSG_CLOEXEC;
        let message =
            recvmsg::<()>(self.outside.as_raw_fd(), &mut buffers, Some(&mut space), flags)?;
        match message.cmsgs()?.next() {
            Some(ControlMessageOwned::ScmRights(descriptors)) => {
                // SAFETY: the kernel has just created these descriptors for us.
                Ok(descriptors.into_iter().map(|it| unsafe { OwnedFd::from_raw_fd(it) }).collect())
            }
            _ => Err(io::Error::other("the sandbox did not pass its data directories")),
        }
    }
}

/// Copies the regular files under `source` to `data/node`, smallest first.
fn copy_node(source: &Path, data: &Path, node: &str, mut room: u64, kept: &mut KeptData) {
    let mut files = Vec::new();
    list(source, Path::new(""), &mut files);
    files.sort();
    for (length, path) in files {
        let name = Path::new(node).join(&path);
        let copy = data.join(&name);
        let copied =
            (length <= LONGEST_FILE).then(|| copy_sparse(&source.join(&path), &copy, room));
        match copied {
            Some(Ok(bytes)) => {
                room -= bytes;
                kept.bytes += bytes;
                kept.files += 1;
            }
            _ => {
                // There may be no partial copy.
                let _ = fs::remove_file(&copy);
                kept.omitted.push(name.to_string_lossy().into_owned());
            }
        }
    }
}

/// Adds the regular files with their lengths. Symbolic links are not followed: outside the
/// sandbox they would point into the host.
fn list(root: &Path, directory: &Path, files: &mut Vec<(u64, PathBuf)>) {
    for entry in fs::read_dir(root.join(directory)).into_iter().flatten().flatten() {
        let path = directory.join(entry.file_name());
        match entry.metadata() {
            Ok(metadata) if metadata.is_dir() => list(root, &path, files),
            Ok(metadata) if metadata.is_file() => files.push((metadata.len(), path)),
            _ => {}
        }
    }
}

/// Returns the bytes written; an error if they would exceed `room`.
fn copy_sparse(from: &Path, to: &Path, room: u64) -> io::Result<u64> {
    let mut source = File::open(from)?;
    let metadata = source.metadata()?;
    fs::create_dir_all(to.parent().unwrap_or(to))?;
    let mode = metadata.permissions().mode() & 0o777 | 0o600;
    let copy = File::options().write(true).create_new(true).mode(mode).open(to)?;
    let (mut buffer, mut offset, mut written) = (vec![0; 64 * BLOCK], 0, 0);
    loop {
        let length = source.read(&mut buffer)?;
        if length == 0 {
            copy.set_len(offset)?;
            return Ok(written);
        }
        for block in buffer[..length].chunks(BLOCK) {
            if *block != [0; BLOCK][..block.len()] {
                written += block.len() as u64;
                if written > room {
                    return Err(io::ErrorKind::FileTooLarge.into());
                }
                copy.write_all_at(block, offset)?;
            }
            offset += block.len() as u64;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn small_files_come_first_zeros_are_free_and_links_are_not_followed() {
        let (source, data) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let wal = [vec![7; 100], vec![0; 1 << 20]].concat();
        fs::create_dir(source.path().join("wal")).unwrap();
        fs::write(source.path().join("wal/0.wal"), &wal).unwrap();
        fs::write(source.path().join("term"), "5").unwrap();
        fs::write(source.path().join("snapshot"), vec![1; 3 * BLOCK]).unwrap();
        symlink("term", source.path().join("link")).unwrap();
        let mut kept = KeptData::default();
        copy_node(source.path(), data.path(), "n1", 2 * BLOCK as u64, &mut kept);
        let omitted = vec!["n1/snapshot".to_string()];
        assert_eq!(kept, KeptData { files: 2, bytes: 1 + BLOCK as u64, limit: 0, omitted });
        assert_eq!(fs::read(data.path().join("n1/wal/0.wal")).unwrap(), wal);
        assert_eq!(fs::read_dir(data.path().join("n1")).unwrap().count(), 2);
    }
}
