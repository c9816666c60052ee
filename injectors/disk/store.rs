//! The backing files of a disk, and which of their changes are not durable yet.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use nix::errno::Errno;
use nix::fcntl::{FallocateFlags, fallocate};

use super::changed::Changed;
use super::entry::{Entry, files, hold, path_of};
use super::loss::{Lost, LostFile, Survivors};

const KEEP_SIZE: FallocateFlags = FallocateFlags::FALLOC_FL_KEEP_SIZE;

/// Files that always have their newest state. The durable state (old sectors, lengths and directory
/// entries) is kept beside them until they are synced.
///
/// A file's contents are durable once it is synced. Directory changes become durable in order, all of
/// them with any sync of any file or directory, as in a commit of the ext4 journal.
#[derive(Debug)]
pub struct Store {
    pub root: Arc<File>,
    /// Keeps what was removed for as long as the disk still has it.
    removed: Arc<File>,
    unsynced: Mutex<Unsynced>,
}

#[derive(Debug, Default)]
struct Unsynced {
    /// By inode.
    files: BTreeMap<u64, Changed>,
    entries: Vec<Change>,
    /// Names what was removed.
    last: u64,
}

/// What was done to entries, with what it takes to undo it.
#[derive(Debug)]
enum Change {
    Made(Entry),
    Removed { entry: Entry, kept: Entry },
    Moved { from: Entry, to: Entry, replaced: Option<Entry> },
}

impl Store {
    /// What is in the folder is taken to be on the disk.
    pub fn new(folder: &Path) -> io::Result<Store> {
        let open = |name: &str| {
            let path = folder.join(name);
            fs::create_dir_all(&path)?;
            hold(&path).map(Arc::new)
        };
        let (root, removed) = (open("data")?, open("removed")?);
        Ok(Store { root, removed, unsynced: Mutex::default() })
    }

    fn unsynced(&self) -> MutexGuard<'_, Unsynced> {
        self.unsynced.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Something new under that name, which `make` makes.
    pub fn make(&self, entry: Entry, make: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        make(&entry.path())?;
        unsynced.entries.push(Change::Made(entry));
        Ok(())
    }

    /// Removes a file or an empty folder.
    pub fn remove(&self, entry: Entry) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let kept = self.put_aside(&mut unsynced, &entry)?;
        unsynced.entries.push(Change::Removed { entry, kept });
        Ok(())
    }

    /// Replaces the entry `to`, if there is one.
    pub fn rename(&self, from: Entry, to: Entry) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let inode = fs::symlink_metadata(from.path())?.ino();
        let replaced = match fs::symlink_metadata(to.path()) {
            Ok(_) => Some(self.put_aside(&mut unsynced, &to)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        if let Err(error) = fs::rename(from.path(), to.path()) {
            return replaced
                .map_or(Ok(()), |kept| fs::rename(kept.path(), to.path()))
                .and(Err(error));
        }
        let replaces = replaced.is_some();
        unsynced.entries.push(Change::Moved { from, to, replaced });
        // ext4 writes a file's data before it commits a rename that replaces another file
        // (`auto_da_alloc`, on by default).
        if replaces { unsynced.sync_contents(inode) } else { Ok(()) }
    }

    fn put_aside(&self, unsynced: &mut Unsynced, entry: &Entry) -> io::Result<Entry> {
        let path = entry.path();
        if fs::symlink_metadata(&path)?.is_dir() && fs::read_dir(&path)?.next().is_some() {
            return Err(Errno::ENOTEMPTY.into());
        }
        unsynced.last += 1;
        let kept = Entry::new(&self.removed, &OsString::from(unsynced.last.to_string()));
        fs::rename(path, kept.path())?;
        Ok(kept)
    }

    /// Writes as much as there is room for; returns how much that was.
    pub fn write(
        &self,
        inode: u64,
        file: &Arc<File>,
        from: u64,
        bytes: &[u8],
    ) -> io::Result<usize> {
        self.unsynced().changed(inode, file)?.write(from, bytes)
    }

    pub fn set_length(&self, inode: u64, file: &Arc<File>, length: u64) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let changed = unsynced.changed(inode, file)?;
        if length < file.metadata()?.len() {
            changed.free(length..u64::MAX)?;
        }
        file.set_len(length)
    }

    /// As `fallocate`.
    pub fn allocate(
        &self,
        inode: u64,
        file: &Arc<File>,
        mode: FallocateFlags,
        (from, length): (u64, u64),
    ) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let changed = unsynced.changed(inode, file)?;
        let moves =
            FallocateFlags::FALLOC_FL_COLLAPSE_RANGE | FallocateFlags::FALLOC_FL_INSERT_RANGE;
        if mode.intersects(moves) {
            changed.free(from..u64::MAX)?;
        } else if !(mode - KEEP_SIZE).is_empty() {
            changed.free(from..from + length)?;
        }
        let allocate = |mode| fallocate(file, mode, from as i64, length as i64);
        if mode - KEEP_SIZE != FallocateFlags::FALLOC_FL_ZERO_RANGE {
            return Ok(allocate(mode)?);
        }
        // tmpfs has no zero-range. Allocating first makes a full disk fail before data is zeroed.
        allocate(KEEP_SIZE)?;
        allocate(FallocateFlags::FALLOC_FL_PUNCH_HOLE | KEEP_SIZE)?;
        Ok(allocate(mode & KEEP_SIZE)?)
    }

    /// Makes all directory changes durable, and the contents of the given file.
    pub fn sync(&self, inode: Option<u64>) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        if let Some(inode) = inode {
            unsynced.sync_contents(inode)?;
        }
        let entries = unsynced.entries.len();
        unsynced.keep_entries(entries);
        Ok(())
    }

    /// Records that a sync of this file failed.
    pub fn fail_sync(&self, inode: u64) {
        if let Some(changed) = self.unsynced().files.get_mut(&inode) {
            changed.fail_sync();
        }
    }

    /// Makes everything durable.
    pub fn sync_all(&self) {
        let mut unsynced = self.unsynced();
        unsynced.files.clear();
        let entries = unsynced.entries.len();
        unsynced.keep_entries(entries);
    }

    /// Nobody has that file open any more.
    pub fn forget(&self, inode: u64) {
        self.unsynced().forget_removed(inode);
    }

    /// Discards what is not durable. Also returns the files that lost data and the entries that
    /// changed. Nothing may write meanwhile.
    pub fn take_back(&self, survivors: Survivors) -> io::Result<(Lost, Vec<LostFile>, Vec<Entry>)> {
        let mut unsynced = self.unsynced();
        let (mut lost, mut lost_bytes) = (Lost::default(), Vec::new());
        let mut paths = self.paths()?;
        for (number, (inode, changed)) in (0..).zip(std::mem::take(&mut unsynced.files)) {
            let sectors = changed.restore(|sector| survivors.include(number, sector))?;
            lost.sectors += sectors.lost;
            lost.survived += sectors.survived;
            if sectors.lost > 0 {
                lost.files += 1;
                lost_bytes.push((inode, sectors.lost_bytes));
            }
        }
        let surviving = unsynced.entries.len() as f64 * survivors.share;
        unsynced.keep_entries(surviving as usize);
        let mut touched = Vec::new();
        while let Some(change) = unsynced.entries.pop() {
            lost.entries += 1;
            touched.extend(change.undo()?);
        }
        // A file whose removal was undone has a path only now.
        for (inode, path) in self.paths()? {
            paths.entry(inode).or_insert(path);
        }
        let named = |(inode, bytes)| Some(LostFile { path: paths.remove(&inode)?, bytes });
        Ok((lost, lost_bytes.into_iter().filter_map(named).collect(), touched))
    }

    /// The path of every file, by inode.
    fn paths(&self) -> io::Result<BTreeMap<u64, String>> {
        let root = path_of(&self.root);
        let mut paths = BTreeMap::new();
        for file in files(&root, Path::new(""))? {
            let inode = fs::symlink_metadata(root.join(&file))?.ino();
            paths.insert(inode, file.to_string_lossy().into_owned());
        }
        Ok(paths)
    }
}

impl Unsynced {
    fn sync_contents(&mut self, inode: u64) -> io::Result<()> {
        let Some(changed) = self.files.get(&inode) else { return Ok(()) };
        match changed.synced()? {
            Some(rest) => self.files.insert(inode, rest),
            None => self.files.remove(&inode),
        };
        Ok(())
    }

    fn changed(&mut self, inode: u64, file: &Arc<File>) -> io::Result<&mut Changed> {
        use std::collections::btree_map::Entry::{Occupied, Vacant};
        match self.files.entry(inode) {
            Occupied(changed) => Ok(changed.into_mut()),
            Vacant(place) => Ok(place.insert(Changed::new(file)?)),
        }
    }

    /// The disk has so many of the oldest changes of entries.
    fn keep_entries(&mut self, count: usize) {
        let changes: Vec<Change> = self.entries.drain(..count).collect();
        for change in changes {
            if let Change::Removed { kept, .. } | Change::Moved { replaced: Some(kept), .. } =
                change
            {
                let inode = fs::symlink_metadata(kept.path()).map(|metadata| metadata.ino());
                // What stays there costs memory and nothing else.
                let _ = remove(&kept.path());
                inode.into_iter().for_each(|inode| self.forget_removed(inode));
            }
        }
    }

    /// A file without a name cannot be lost.
    fn forget_removed(&mut self, inode: u64) {
        if self.files.get(&inode).is_some_and(Changed::is_removed) {
            self.files.remove(&inode);
        }
    }
}

impl Change {
    /// Returns the entries that are others now.
    fn undo(self) -> io::Result<Vec<Entry>> {
        match self {
            Change::Made(entry) => {
                remove(&entry.path())?;
                Ok(vec![entry])
            }
            Change::Removed { entry, kept } => {
                fs::rename(kept.path(), entry.path())?;
                Ok(vec![entry])
            }
            Change::Moved { from, to, replaced } => {
                fs::rename(to.path(), from.path())?;
                if let Some(kept) = replaced {
                    fs::rename(kept.path(), to.path())?;
                }
                Ok(vec![from, to])
            }
        }
    }
}

/// A file or an empty folder.
fn remove(path: &Path) -> io::Result<()> {
    match fs::symlink_metadata(path)?.is_dir() {
        true => fs::remove_dir(path),
        false => fs::remove_file(path),
    }
}
