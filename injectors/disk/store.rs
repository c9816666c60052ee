//! The backing files of a disk. It makes each change, and tells the [`Model`], which decides what a power cut undoes.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use nix::errno::Errno;
use nix::fcntl::FallocateFlags;

use super::entry::{Entry, files, hold, path_of};
use super::loss::{Damage, FileSystem, Survival, Survivors};
use super::model::{BLOCK, Change, CrashState, Entries, Inode, Model, blocks_of};
use super::record::{Attributes, Image, Record, Relink, Step};
use super::undo::Undo;
use super::writers::{UNKNOWN, Writers};
use super::{contents, now};

/// The directory with a disk's files as its last power cut left them, relative to its backing files.
pub const RESTART_COPY: &str = "../.restart";

/// Files that always have their newest state.
#[derive(Debug)]
pub struct Store {
    pub root: Arc<File>,
    /// Keeps what was removed for as long as the disk still has it.
    removed: Arc<File>,
    unsynced: Mutex<Unsynced>,
}

#[derive(Debug, Default)]
struct Unsynced {
    model: Model,
    /// Those that the model tracks.
    files: BTreeMap<Inode, Arc<File>>,
    /// For the changes of entries that are not durable, oldest first.
    undo: VecDeque<Undo>,
    /// How many changes of entries preceded those.
    durable: u64,
    /// Names what was removed.
    last: u64,
    record: Option<Record>,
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

    /// Records a call that leaves the backing files as they are, such as a sync.
    pub fn record(&self, change: Change) {
        self.unsynced().apply(change);
    }

    /// Records new permissions, owners or timestamps. `held` is as from [`hold`].
    pub fn touch(&self, inode: Inode, held: &File) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        unsynced.apply(Change::Touch(inode));
        if unsynced.record.is_none() {
            return Ok(());
        }
        let metadata = held.metadata()?;
        // A symbolic link has no permissions, and its target cannot be read through a descriptor's path.
        if !metadata.is_symlink() {
            let attributes = Attributes::of(&path_of(held), &metadata)?;
            unsynced.note(|| Step::Attributes(metadata.ino(), attributes));
        }
        Ok(())
    }

    /// Records a write that a fault has failed.
    pub fn fail_write(&self, inode: Inode) {
        self.unsynced().note(|| Step::FailedWrite(inode));
    }

    /// Makes everything durable, and starts a record.
    pub fn start_record(&self) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        unsynced.apply(Change::SyncAll);
        let image = Image::read(&path_of(&self.root))?;
        let is_too_large = image.is_none();
        let record = unsynced.record.insert(Record::new(image.unwrap_or_default()));
        if is_too_large {
            record.end(now());
        }
        Ok(())
    }

    /// See [`Record::sync_delay`].
    pub fn sync_delay(&self) -> Duration {
        self.unsynced().record.as_mut().map_or(Duration::ZERO, |it| it.sync_delay(now()))
    }

    /// Call before a change that the record cannot describe.
    pub fn end_record_early(&self) {
        self.unsynced().end_record_early();
    }

    pub fn take_record(&self) -> Option<Record> {
        self.unsynced().record.take()
    }

    /// Replaces all files by those of an image, or by those from before the first replacement. Returns the old and
    /// the new names in the root.
    pub fn replace(&self, image: Option<&Image>) -> io::Result<Vec<OsString>> {
        let mut unsynced = self.unsynced();
        unsynced.apply(Change::SyncAll);
        let root = path_of(&self.root);
        let [original, discarded] =
            ["original", "discarded"].map(|it| path_of(&self.removed).join(it));
        let aside = if fs::exists(&original)? { &discarded } else { &original };
        fs::create_dir(aside)?;
        let mut names = move_entries(&root, aside)?;
        if *aside == discarded {
            fs::remove_dir_all(aside)?;
        }
        match image {
            Some(image) => image.write(&root)?,
            None => move_entries(&original, &root).and_then(|_| fs::remove_dir(&original))?,
        }
        names.extend(entry_names(&root)?);
        Ok(names)
    }

    /// Replaces the [`RESTART_COPY`] by the present files, before a recovery changes them. It leaves none if they exceed
    /// the limit of a record or cannot be copied, because a power cut works without it.
    pub fn copy_for_restart(&self) {
        let root = path_of(&self.root);
        let copy = root.join(RESTART_COPY);
        // An error means that there is no copy.
        let remove = || drop(fs::remove_dir_all(&copy));
        remove();
        let Ok(Some(image)) = Image::read(&root) else { return };
        if fs::create_dir(&copy).and_then(|()| image.write(&copy)).is_err() {
            remove();
        }
    }

    /// Something new under that name, which `make` makes.
    pub fn make(&self, entry: Entry, make: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        make(&entry.path())?;
        let made = fs::symlink_metadata(entry.path())?;
        // A further hard link changes only the link count.
        let created = (made.nlink() == 1).then_some(made.ino());
        let (name, attributes) = (entry.key()?, Attributes::of(&entry.path(), &made)?);
        let entries = Entries { touched: vec![name.0, made.ino()], created, replacing: None };
        let relink = Relink::Create(name, made.ino(), attributes);
        unsynced.change_entries(entries, relink, Undo::Made(entry));
        Ok(())
    }

    /// Removes a file or an empty folder.
    pub fn remove(&self, entry: Entry) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let name = entry.key()?;
        let touched = vec![name.0, entry.inode()?];
        let kept = self.put_aside(&mut unsynced, &entry)?;
        let entries = Entries { touched, ..Entries::default() };
        unsynced.change_entries(entries, Relink::Remove(name), Undo::Removed { entry, kept });
        Ok(())
    }

    /// Replaces the entry `to`, if there is one.
    pub fn rename(&self, from: Entry, to: Entry) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let inode = from.inode()?;
        let (old_name, new_name) = (from.key()?, to.key()?);
        let mut touched = vec![old_name.0, new_name.0, inode];
        let replaced = match to.inode() {
            Ok(replaced) => {
                touched.push(replaced);
                Some(self.put_aside(&mut unsynced, &to)?)
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        if let Err(error) = fs::rename(from.path(), to.path()) {
            return replaced
                .map_or(Ok(()), |kept| fs::rename(kept.path(), to.path()))
                .and(Err(error));
        }
        let replacing = replaced.is_some().then_some(inode);
        let entries = Entries { touched, created: None, replacing };
        let relink = Relink::Rename { from: old_name, to: new_name };
        unsynced.change_entries(entries, relink, Undo::Moved { from, to, replaced });
        Ok(())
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

    /// Writes as much as there is room for, and returns how much that was.
    pub fn write(
        &self,
        (inode, file): (Inode, &Arc<File>),
        writer: u64,
        offset: u64,
        data: &[u8],
    ) -> io::Result<usize> {
        let mut unsynced = self.unsynced();
        let before = unsynced.find(inode, file, offset..offset + data.len() as u64)?;
        let written = file.write_at(data, offset);
        let count = *written.as_ref().unwrap_or(&0);
        let allocates = file.metadata()?.blocks() > before.blocks();
        if count > 0 {
            let data = data[..count].into();
            unsynced.apply(Change::Write { inode, offset, data, allocates, writer });
        }
        if count < data.len() {
            unsynced.note(|| Step::FailedWrite(inode));
        }
        written
    }

    pub fn set_length(&self, inode: Inode, file: &Arc<File>, length: u64) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        unsynced.find(inode, file, length..u64::MAX)?;
        file.set_len(length)?;
        unsynced.apply(Change::SetLength { inode, length });
        Ok(())
    }

    /// Shortens a file as damage does: no power cut undoes it, and it makes nothing else durable.
    pub fn cut(&self, inode: Inode, file: &File, length: u64) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        unsynced.end_record_early();
        file.set_len(length)?;
        unsynced.apply(Change::Cut { inode, length });
        Ok(())
    }

    /// As `fallocate`.
    pub fn allocate(
        &self,
        inode: Inode,
        file: &Arc<File>,
        mode: FallocateFlags,
        bytes: Range<u64>,
    ) -> io::Result<()> {
        let mut unsynced = self.unsynced();
        let zeroes = !(mode - contents::KEEP_SIZE).is_empty();
        let extends = !mode.contains(contents::KEEP_SIZE);
        let changed = if zeroes { bytes.clone() } else { bytes.end..bytes.end };
        unsynced.find(inode, file, changed)?;
        contents::allocate(file, mode, bytes.clone())?;
        unsynced.apply(Change::Allocate { inode, bytes, zeroes, extends });
        Ok(())
    }

    /// Nobody has that file open any more.
    pub fn forget(&self, inode: Inode) {
        self.unsynced().forget_removed(inode);
    }

    /// Discards what is not durable. Also returns the entries that changed. Nothing may write meanwhile.
    pub fn take_back(&self, survival: Survival) -> io::Result<(Damage, Vec<Entry>)> {
        let mut unsynced = self.unsynced();
        unsynced.note(|| Step::PowerCut(survival));
        let state = unsynced.model.after_power_cut(survival);
        let mut paths = self.paths()?;
        let kept = (state.entries - unsynced.durable) as usize;
        let (mut changed, mut undone) = (Vec::new(), Vec::new());
        for undo in unsynced.undo.split_off(kept).into_iter().rev() {
            undone.push(undo.describe(&self.root));
            changed.extend(undo.apply()?);
        }
        // A file whose removal was undone has a path only now.
        for (inode, path) in self.paths()? {
            paths.entry(inode).or_insert(path);
        }
        unsynced.restore(&state)?;
        for survived in unsynced.undo.drain(..) {
            survived.discard();
        }
        let (last, record) = (unsynced.last, unsynced.record.take());
        *unsynced = Unsynced { last, record, ..Unsynced::default() };
        Ok((state.damage(paths, undone), changed))
    }

    /// See [`Disk::discard_writes_of`](super::Disk::discard_writes_of).
    pub fn take_back_from(
        &self,
        victims: &[u64],
        open: &Writers,
        survivors: Survivors,
    ) -> io::Result<Option<Damage>> {
        let mut unsynced = self.unsynced();
        unsynced.end_record_early();
        unsynced.apply(Change::Commit);
        // The commit is not the program's, so on XFS it would empty every file that a rename has just replaced.
        let system = survivors.file_system.unwrap_or(FileSystem::Ext4);
        let is_hit =
            |writers: &[u64]| writers.iter().any(|it| victims.contains(it) || *it == UNKNOWN);
        let hit = BTreeMap::from_iter(unsynced.model.unsynced(system).filter(|it| is_hit(&it.1)));
        let is_shared = |(inode, writers): (&Inode, &Vec<u64>)| {
            writers.iter().chain(&open.of(*inode)).any(|it| !victims.contains(it))
        };
        if hit.iter().any(is_shared) {
            return Ok(None);
        }
        let survivors = Survivors { file_system: Some(system), ..survivors };
        let mut state = unsynced.model.after_power_cut(survivors);
        state.files.retain(|inode, _| hit.contains_key(inode));
        unsynced.restore(&state)?;
        hit.into_keys().for_each(|inode| unsynced.apply(Change::Forget(inode)));
        Ok(Some(state.damage(self.paths()?, Vec::new())))
    }

    /// The path of every file.
    fn paths(&self) -> io::Result<BTreeMap<Inode, String>> {
        let root = path_of(&self.root);
        let mut paths = BTreeMap::new();
        for file in files(&root, Path::new(""))? {
            let inode = fs::symlink_metadata(root.join(&file))?.ino();
            paths.insert(inode, file.to_string_lossy().into_owned());
        }
        Ok(paths)
    }
}

fn entry_names(directory: &Path) -> io::Result<Vec<OsString>> {
    fs::read_dir(directory)?.map(|entry| Ok(entry?.file_name())).collect()
}

/// Returns their names.
fn move_entries(from: &Path, to: &Path) -> io::Result<Vec<OsString>> {
    let names = entry_names(from)?;
    names.iter().try_for_each(|name| fs::rename(from.join(name), to.join(name)))?;
    Ok(names)
}

impl Unsynced {
    fn apply(&mut self, change: Change) {
        self.note(|| Step::Change(change.clone()));
        self.tell_model(change);
    }

    fn note(&mut self, step: impl FnOnce() -> Step) {
        if let Some(record) = &mut self.record {
            record.add(now(), step());
        }
    }

    fn end_record_early(&mut self) {
        self.record.iter_mut().for_each(|it| it.end(now()));
    }

    fn tell_model(&mut self, change: Change) {
        for inode in self.model.apply(change) {
            self.files.remove(&inode);
        }
        while self.durable < self.model.durable_entries()
            && let Some(undo) = self.undo.pop_front()
        {
            self.durable += 1;
            undo.discard().into_iter().for_each(|inode| self.forget_removed(inode));
        }
    }

    fn change_entries(&mut self, entries: Entries, relink: Relink, undo: Undo) {
        self.undo.push_back(undo);
        self.note(|| Step::Entries(entries.clone(), relink));
        self.tell_model(Change::Entries(entries));
    }

    /// Tells the model the contents that a change of these bytes can affect. Returns the file's metadata.
    fn find(
        &mut self,
        inode: Inode,
        file: &Arc<File>,
        bytes: Range<u64>,
    ) -> io::Result<fs::Metadata> {
        let metadata = file.metadata()?;
        let length = metadata.len();
        // A change beyond the end zeroes the rest of the last block.
        let start = bytes.start.min(length) / BLOCK * BLOCK;
        let range = blocks_of(start..bytes.end.min(length));
        let mut blocks = BTreeMap::new();
        for block in contents::data_blocks(file, range)? {
            if !self.model.knows(inode, block) {
                blocks.insert(block, contents::read(file, block)?);
            }
        }
        self.files.entry(inode).or_insert_with(|| Arc::clone(file));
        self.apply(Change::Found { inode, length, blocks });
        Ok(metadata)
    }

    /// A file without a name cannot be lost.
    fn forget_removed(&mut self, inode: Inode) {
        if self.files.get(&inode).is_some_and(|it| it.metadata().is_ok_and(|it| it.nlink() == 0)) {
            self.apply(Change::Forget(inode));
        }
    }

    /// Gives the files their contents in that state.
    fn restore(&self, state: &CrashState) -> io::Result<()> {
        for (inode, file) in &state.files {
            contents::restore(&self.files[inode], file.length, file.blocks.iter())?;
        }
        Ok(())
    }
}
