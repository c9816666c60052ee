//! Read-only files that a disk starts with, such as a container image.
//!
//! A directory gets its entries when the kernel first looks it up. A file is a sparse placeholder, and is
//! read from its source until its first change copies it. Neither step is journalled: the base is durable.

use std::collections::{BTreeMap, HashMap};
use std::ffi::OsString;
use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, Read, Seek};
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::entry::path_of;

/// The initial contents of a disk. The disk never writes to them.
pub trait Base: Send + Sync {
    /// The root directory.
    ///
    /// # Errors
    /// If its source cannot be read.
    fn root(&self) -> io::Result<BaseFile>;

    /// The entries of a directory, whose path is relative to the root.
    ///
    /// # Errors
    /// If its source cannot be read. The program that uses the disk gets the error.
    fn list(&self, directory: &Path) -> io::Result<BTreeMap<OsString, BaseFile>>;
}

/// A regular file, directory or symbolic link of a [`Base`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct BaseFile {
    /// Has its contents.
    pub source: PathBuf,
    /// Of the source. Gives its type, length and modification time.
    pub metadata: Metadata,
    /// Its user and group ID on the disk.
    pub owner: (u32, u32),
    /// Its permission bits on the disk.
    pub mode: u32,
}

impl BaseFile {
    pub fn new(source: PathBuf, metadata: Metadata, owner: (u32, u32), mode: u32) -> BaseFile {
        BaseFile { source, metadata, owner, mode }
    }

    /// Creates it at a new path. A directory is empty. A file is a hole unless `with_contents` is set.
    ///
    /// # Errors
    /// If the path exists or cannot be written.
    pub fn create(&self, path: &Path, with_contents: bool) -> io::Result<()> {
        if self.metadata.is_symlink() {
            symlink(fs::read_link(&self.source)?, path)?;
        } else if self.metadata.is_dir() {
            fs::create_dir(path)?;
            File::open(path)?.set_modified(self.metadata.modified()?)?;
        } else {
            let mut file = File::create_new(path)?;
            match with_contents {
                true => drop(io::copy(&mut File::open(&self.source)?, &mut file)?),
                false => file.set_len(self.metadata.len())?,
            }
            file.set_modified(self.metadata.modified()?)?;
        }
        self.set_attributes(path)
    }

    /// Gives its owner and mode to a file of its type. An owner that the user namespace does not map is
    /// skipped.
    ///
    /// # Errors
    /// If the file is missing or cannot be changed.
    pub fn set_attributes(&self, path: &Path) -> io::Result<()> {
        let found = fs::symlink_metadata(path)?;
        let (uid, gid) = self.owner;
        let is_chowned =
            (found.uid(), found.gid()) != self.owner && lchown(path, Some(uid), Some(gid)).is_ok();
        // A change of owner clears the set-ID bits.
        if !found.is_symlink() && (is_chowned || found.mode() & 0o7777 != self.mode) {
            fs::set_permissions(path, Permissions::from_mode(self.mode))?;
        }
        Ok(())
    }
}

/// The parts of a base that the backing directory does not have yet.
pub(super) struct Lower {
    base: Box<dyn Base>,
    state: Mutex<State>,
}

/// By the inode of the placeholder.
#[derive(Default)]
struct State {
    /// The path in the base.
    directories: HashMap<u64, PathBuf>,
    /// The source.
    files: HashMap<u64, PathBuf>,
}

impl Lower {
    pub fn new(base: Box<dyn Base>, root: &File) -> io::Result<Lower> {
        base.root()?.set_attributes(&path_of(root).join("."))?;
        let lower = Lower { base, state: Mutex::default() };
        lower.state().directories.insert(root.metadata()?.ino(), PathBuf::new());
        lower.populate(root)?;
        Ok(lower)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Creates the entries of a directory, if it is a placeholder.
    pub fn populate(&self, directory: &File) -> io::Result<()> {
        let mut state = self.state();
        let before = directory.metadata()?;
        let Some(path) = state.directories.get(&before.ino()).cloned() else { return Ok(()) };
        for (name, file) in self.base.list(&path)? {
            let place = path_of(directory).join(&name);
            match file.create(&place, false) {
                // An earlier attempt failed halfway.
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => continue,
                result => result?,
            }
            let inode = fs::symlink_metadata(&place)?.ino();
            if file.metadata.is_dir() {
                state.directories.insert(inode, path.join(name));
            } else if file.metadata.is_file() {
                state.files.insert(inode, file.source);
            }
        }
        state.directories.remove(&before.ino());
        File::open(path_of(directory))?.set_modified(before.modified()?)
    }

    /// Where the contents of a placeholder are. `None` for any other inode.
    pub fn source(&self, inode: u64) -> Option<PathBuf> {
        self.state().files.get(&inode).cloned()
    }

    /// Fills a file with its contents, if it is a placeholder.
    pub fn copy_up(&self, inode: u64, mut file: &File) -> io::Result<()> {
        let mut state = self.state();
        let Some(source) = state.files.get(&inode) else { return Ok(()) };
        let length = file.metadata()?.len();
        file.rewind()?;
        io::copy(&mut File::open(source)?.take(length), &mut file)?;
        state.files.remove(&inode);
        Ok(())
    }
}
