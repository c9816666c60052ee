//! Names in folders, and files by their descriptors: neither changes when a folder is moved.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use nix::fcntl::{OFlag, open};
use nix::sys::stat::Mode;

/// A name in a folder.
#[derive(Debug, Clone)]
pub struct Entry {
    pub folder: Arc<File>,
    pub name: OsString,
}

impl Entry {
    pub fn new(folder: &Arc<File>, name: &OsStr) -> Entry {
        Entry { folder: Arc::clone(folder), name: name.to_os_string() }
    }

    pub fn path(&self) -> PathBuf {
        path_of(&self.folder).join(&self.name)
    }

    pub fn inode(&self) -> io::Result<u64> {
        Ok(fs::symlink_metadata(self.path())?.ino())
    }

    /// The inode of its folder, and its name.
    pub fn key(&self) -> io::Result<(u64, OsString)> {
        Ok((self.folder.metadata()?.ino(), self.name.clone()))
    }

    /// Its current path relative to `root`, or only its name if the kernel cannot report that.
    pub fn path_below(&self, root: &File) -> String {
        let [folder, root] = [&*self.folder, root].map(|it| fs::read_link(path_of(it)).ok());
        let below =
            folder.as_ref().zip(root).and_then(|(folder, root)| folder.strip_prefix(root).ok());
        below.unwrap_or(Path::new("")).join(&self.name).to_string_lossy().into_owned()
    }
}

/// A path that leads to an open file, whatever it is called by now.
pub fn path_of(file: &File) -> PathBuf {
    PathBuf::from(format!("/proc/self/fd/{}", file.as_raw_fd()))
}

/// Holds on to what is there, be it a file, a folder or a symbolic link, without opening it.
pub fn hold(path: &Path) -> io::Result<File> {
    // `OpenOptions::custom_flags` drops `O_PATH` on musl, where it is part of `O_ACCMODE`.
    Ok(open(path, OFlag::O_PATH | OFlag::O_NOFOLLOW | OFlag::O_CLOEXEC, Mode::empty())?.into())
}

/// Every regular file below `root/folder`, relative to `root`, sorted.
pub fn files(root: &Path, folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(root.join(folder))? {
        let entry = entry?;
        let path = folder.join(entry.file_name());
        let kind = entry.file_type()?;
        if kind.is_dir() {
            found.extend(files(root, &path)?);
        } else if kind.is_file() {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}
