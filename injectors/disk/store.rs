//! The backing files of a disk, and which of their changes are not durable yet.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use nix::errno::Errno;
use nix::fcntl::FallocateFlags;

use super::changed::{Changed, Update};
use super::entry::{Entry, files, hold, path_of};
use super::loss::{Damage, Lost, LostFile, Survivors, UndoneChange};
use super::writers::{UNKNOWN, Writers};

/// Files that always have their newest state. The durable state (old sectors, lengths and directory
/// entries) is kept beside them until they are synced.
///
/// A file's data is durable once it is synced. Changes of directories and of file lengths form one
/// transaction, as in the ext4 journal. A sync commits it if it is a directory's, or if the transaction
/// has changed the synced inode (`ext4_fsync_journal` in Linux's fs/ext4/fsync.c).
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
    /// The running transaction, oldest first.
    journal: Vec<Change>,
    /// Inodes that it has changed, so that `fsync` commits it.
    touched: BTreeSet<u64>,
    /// Inodes that it has created, resized or given other extents, so that `fdatasync` commits it too.
    reshaped: BTreeSet<u64>,
    /// Names what was removed.
    last: u64,
}

/// A sync of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SyncCall {
    Fsync,
    Fdatasync,
}

/// An uncommitted change. Those of directory entries have what it takes to undo them.
#[derive(Debug)]
enum Change {
    Made(Entry),
    Removed { entry: Entry, kept: Entry },
    Moved { from: Entry, to: Entry, replaced: Option<Entry> },
    Updated { inode: u64, update: Update },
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
        let made = fs::symlink_metadata(entry.path())?;
        // A further hard link changes only the link count.
        match made.nlink() {
            1 => unsynced.reshaped.insert(made.ino()),
            _ => unsynced.touched.insert(made.ino()),
        };
        unsynced.journal.push(Change::Made(entry));
        Ok(())
    }

    /// Removes a file or an empty folder.
    pub fn remove(&self, entry: Entry) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let kept = self.put_aside(&mut unsynced, &entry)?;
        unsynced.journal.push(Change::Removed { entry, kept });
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
        // ext4 writes a file's data before it commits a rename that replaces another file
        // (`auto_da_alloc`, on by default).
        let flushed = match replaced {
            Some(_) => unsynced.flush(inode, Changed::flush_delayed_blocks),
            None => Ok(()),
        };
        unsynced.touched.insert(inode);
        unsynced.journal.push(Change::Moved { from, to, replaced });
        flushed
    }

    fn put_aside(&self, unsynced: &mut Unsynced, entry: &Entry) -> io::Result<Entry> {
        let path = entry.path();
        let metadata = fs::symlink_metadata(&path)?;
        if metadata.is_dir() && fs::read_dir(&path)?.next().is_some() {
            return Err(Errno::ENOTEMPTY.into());
        }
        unsynced.touched.insert(metadata.ino());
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
        let mut unsynced = self.unsynced();
        let (count, update) = unsynced.changed(inode, file)?.write(from, bytes)?;
        unsynced.record(inode, update);
        Ok(count)
    }

    pub fn note_writer(&self, inode: u64, writer: u64) {
        if let Some(changed) = self.unsynced().files.get_mut(&inode) {
            changed.writers.insert(writer);
        }
    }

    pub fn set_length(&self, inode: u64, file: &Arc<File>, length: u64) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let update = unsynced.changed(inode, file)?.set_length(length)?;
        unsynced.record(inode, update);
        Ok(())
    }

    /// Shortens a file as damage does: no power cut undoes it, and it makes nothing else durable.
    pub fn cut(&self, inode: u64, file: &File, length: u64) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        file.set_len(length)?;
        unsynced.files.get_mut(&inode).into_iter().for_each(|changed| changed.cut(length));
        for change in &mut unsynced.journal {
            match change {
                Change::Updated { inode: updated, update } if *updated == inode => {
                    update.cut(length)
                }
                _ => {}
            }
        }
        Ok(())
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
        let updates = unsynced.changed(inode, file)?.allocate(mode, from..from + length)?;
        unsynced.record(inode, updates);
        unsynced.reshaped.insert(inode);
        Ok(())
    }

    /// Records a change of a file's permissions, owner or timestamps.
    pub fn touch(&self, inode: u64) {
        self.unsynced().touched.insert(inode);
    }

    /// A descriptor of the file is being closed.
    pub fn close(&self, inode: u64) -> io::Result<()> {
        self.unsynced().flush(inode, Changed::close)
    }

    /// Makes a file's data durable, and commits the journal if that is needed for this file.
    pub fn sync_file(&self, inode: u64, call: SyncCall) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        if unsynced.reshaped.contains(&inode)
            || call == SyncCall::Fsync && unsynced.touched.contains(&inode)
            || unsynced.files.get(&inode).map_or(Ok(false), Changed::sync_changes_metadata)?
        {
            unsynced.commit();
        }
        unsynced.files.get_mut(&inode).map_or(Ok(()), Changed::synced)?;
        unsynced.forget_clean(inode);
        Ok(())
    }

    /// Commits the journal, as a sync of any directory does.
    pub fn commit(&self) {
        self.unsynced().commit();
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
        unsynced.commit();
    }

    /// Nobody has that file open any more.
    pub fn forget(&self, inode: u64) {
        self.unsynced().forget_removed(inode);
    }

    /// Discards what is not durable. Also returns the entries that changed.
    /// Nothing may write meanwhile.
    pub fn take_back(&self, survivors: Survivors) -> io::Result<(Damage, Vec<Entry>)> {
        let mut unsynced = self.unsynced();
        let mut lost = Lost::default();
        let mut paths = self.paths()?;
        let surviving = unsynced.journal.len() as f64 * survivors.share;
        unsynced.commit_oldest(surviving as usize);
        let (mut touched, mut undone, mut freed) = (Vec::new(), Vec::new(), BTreeMap::new());
        while let Some(change) = unsynced.journal.pop() {
            if let Change::Updated { inode, update } = &change {
                let from = freed.entry(*inode).or_insert(u64::MAX);
                *from = update.frees_from().map_or(*from, |start| start.min(*from));
            } else {
                lost.entries += 1;
                undone.extend(change.describe(&self.root));
                touched.extend(change.undo()?);
            }
        }
        unsynced.touched.clear();
        unsynced.reshaped.clear();
        // A file whose removal was undone has a path only now.
        for (inode, path) in self.paths()? {
            paths.entry(inode).or_insert(path);
        }
        let files =
            restore(std::mem::take(&mut unsynced.files), &freed, paths, survivors, &mut lost)?;
        Ok((Damage { lost, files, undone, ..Damage::default() }, touched))
    }

    /// See [`Disk::discard_writes_of`](super::Disk::discard_writes_of).
    pub fn take_back_from(
        &self,
        victims: &[u64],
        open: &Writers,
        survivors: Survivors,
    ) -> io::Result<Option<(Lost, Vec<LostFile>)>> {
        let mut unsynced = self.unsynced();
        unsynced.commit();
        let is_hit =
            |file: &Changed| file.writers.iter().any(|it| victims.contains(it) || *it == UNKNOWN);
        let is_shared = |(inode, file): (&u64, &Changed)| {
            file.writers.iter().chain(&open.of(*inode)).any(|it| !victims.contains(it))
        };
        if unsynced.files.iter().filter(|(_, file)| is_hit(file)).any(is_shared) {
            return Ok(None);
        }
        let all = std::mem::take(&mut unsynced.files).into_iter();
        let (hit, others) = all.partition(|(_, file)| is_hit(file));
        unsynced.files = others;
        let mut lost = Lost::default();
        let files = restore(hit, &BTreeMap::new(), self.paths()?, survivors, &mut lost)?;
        Ok(Some((lost, files)))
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

/// Restores the durable contents of `files`, adds the sectors to `lost`, and returns the files that lost data.
/// All maps are by inode. `freed` has the offsets from which undone changes had released blocks.
fn restore(
    files: BTreeMap<u64, Changed>,
    freed: &BTreeMap<u64, u64>,
    mut paths: BTreeMap<u64, String>,
    survivors: Survivors,
    lost: &mut Lost,
) -> io::Result<Vec<LostFile>> {
    let mut named = Vec::new();
    for (number, (inode, changed)) in (0..).zip(files) {
        let freed_from = freed.get(&inode).copied().unwrap_or(u64::MAX);
        let sectors = changed.restore(freed_from, |sector| survivors.include(number, sector))?;
        lost.sectors += sectors.lost;
        lost.survived += sectors.survived;
        if sectors.lost > 0 {
            lost.files += 1;
            named.extend(
                paths.remove(&inode).map(|path| LostFile { path, bytes: sectors.lost_bytes }),
            );
        }
    }
    Ok(named)
}

impl Unsynced {
    /// Adds a file's updates to the journal. Any call that makes them also changes its timestamps.
    fn record(&mut self, inode: u64, updates: impl IntoIterator<Item = Update>) {
        self.touched.insert(inode);
        for update in updates {
            self.reshaped.insert(inode);
            self.journal.push(Change::Updated { inode, update });
        }
    }

    /// Journals the data that `write_back` writes, if any.
    fn flush(
        &mut self,
        inode: u64,
        write_back: fn(&mut Changed) -> io::Result<Option<Update>>,
    ) -> io::Result<()> {
        if let Some(update) = self.files.get_mut(&inode).map_or(Ok(None), write_back)? {
            self.record(inode, [update]);
        }
        Ok(())
    }

    fn changed(&mut self, inode: u64, file: &Arc<File>) -> io::Result<&mut Changed> {
        use std::collections::btree_map::Entry::{Occupied, Vacant};
        match self.files.entry(inode) {
            Occupied(changed) => Ok(changed.into_mut()),
            Vacant(place) => Ok(place.insert(Changed::new(file)?)),
        }
    }

    fn commit(&mut self) {
        self.commit_oldest(self.journal.len());
        let (touched, reshaped) =
            (std::mem::take(&mut self.touched), std::mem::take(&mut self.reshaped));
        for &inode in touched.union(&reshaped) {
            self.files.get_mut(&inode).into_iter().for_each(Changed::committed);
            self.forget_clean(inode);
        }
    }

    fn commit_oldest(&mut self, count: usize) {
        let changes: Vec<Change> = self.journal.drain(..count).collect();
        for change in changes {
            match change {
                Change::Removed { kept, .. } | Change::Moved { replaced: Some(kept), .. } => {
                    let inode = fs::symlink_metadata(kept.path()).map(|metadata| metadata.ino());
                    // What stays there costs memory and nothing else.
                    let _ = remove(&kept.path());
                    inode.into_iter().for_each(|inode| self.forget_removed(inode));
                }
                Change::Updated { inode, update } => {
                    if let Some(changed) = self.files.get_mut(&inode) {
                        changed.apply(update);
                    }
                }
                Change::Made(_) | Change::Moved { replaced: None, .. } => {}
            }
        }
    }

    fn forget_clean(&mut self, inode: u64) {
        if self.files.get(&inode).is_some_and(Changed::is_clean) {
            self.files.remove(&inode);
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
    fn describe(&self, root: &File) -> Option<UndoneChange> {
        Some(match self {
            Change::Made(entry) => UndoneChange::Create { path: entry.path_below(root) },
            Change::Removed { entry, .. } => UndoneChange::Remove { path: entry.path_below(root) },
            Change::Moved { from, to, .. } => {
                UndoneChange::Rename { path: from.path_below(root), to: to.path_below(root) }
            }
            Change::Updated { .. } => return None,
        })
    }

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
            Change::Updated { .. } => Ok(Vec::new()),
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
