//! The running transaction of one file system, and the calls that commit it.
//!
//! Both file systems journal the changes of directories, lengths and extents in order, and a commit writes all
//! of them. They differ in which syncs commit: see `ext4_fsync_journal`, `xfs_file_fsync` and `xfs_dir_fsync`.

use std::collections::{BTreeMap, BTreeSet};

use super::blocks::Cached;
use super::pending::{Pending, Update};
use super::{Change, Entries, Inode, SyncCall};
use crate::disk::loss::FileSystem::{self, Ext4, Xfs};

type Cache = BTreeMap<Inode, Cached>;

#[derive(Debug)]
pub struct Journal {
    pub system: FileSystem,
    pub files: BTreeMap<Inode, Pending>,
    /// Oldest first.
    pub records: Vec<Record>,
    /// How many records were committed before those.
    pub committed: u64,
    /// How many of the committed records changed entries.
    pub durable_entries: u64,
    /// Inodes whose `fsync` commits it.
    touched: BTreeSet<Inode>,
    /// Inodes whose `fdatasync` commits it too.
    reshaped: BTreeSet<Inode>,
}

#[derive(Debug)]
pub enum Record {
    Entries,
    Update(Inode, Update),
}

impl Journal {
    pub fn new(system: FileSystem) -> Journal {
        Journal {
            system,
            files: BTreeMap::new(),
            records: Vec::new(),
            committed: 0,
            durable_entries: 0,
            touched: BTreeSet::new(),
            reshaped: BTreeSet::new(),
        }
    }

    /// Returns the files of which more may be durable now.
    pub fn apply(&mut self, change: &Change, cache: &Cache) -> Vec<Inode> {
        let position = self.committed + self.records.len() as u64;
        match *change {
            Change::Found { .. } => {}
            Change::Entries(ref entries) => self.change_entries(entries, cache),
            Change::Write { inode, offset, ref data, allocates, .. } => {
                let bytes = offset..offset + data.len() as u64;
                self.change(inode, cache, |it, file| it.write(file, bytes, allocates, position));
            }
            Change::SetLength { inode, length } => {
                self.change(inode, cache, |it, file| it.set_length(file, length, position));
                self.touch(inode);
            }
            Change::Allocate { inode, ref bytes, zeroes, extends } => {
                let mode = (zeroes, extends);
                self.change(inode, cache, |it, file| it.allocate(file, bytes, mode, position));
                self.reshaped.insert(inode);
            }
            Change::Touch(inode) => self.touch(inode),
            Change::Close(inode) => self.flush(inode, cache, Pending::close),
            Change::Sync(inode, call) => return self.sync(inode, call, cache),
            Change::FailedSync(inode) => {
                self.files.get_mut(&inode).into_iter().for_each(Pending::fail_sync);
            }
            Change::SyncDirectory(inode)
                if self.system == Xfs && !self.touched.contains(&inode) => {}
            Change::SyncDirectory(_) | Change::Commit => return self.commit(),
            Change::SyncAll => {
                self.files.clear();
                return self.commit();
            }
            Change::Cut { inode, length } => self.cut(inode, length),
            Change::Forget(inode) => {
                self.files.remove(&inode);
                return vec![inode];
            }
        }
        Vec::new()
    }

    fn change_entries(&mut self, entries: &Entries, cache: &Cache) {
        // ext4 writes a file's data before it commits a rename over another file (`auto_da_alloc`).
        if let Some(inode) = entries.replacing.filter(|_| self.system == Ext4) {
            self.flush(inode, cache, Pending::flush_delayed_blocks);
        }
        entries.touched.iter().for_each(|inode| self.touch(*inode));
        self.touched.extend(entries.created);
        self.reshaped.extend(entries.created);
        self.records.push(Record::Entries);
    }

    /// On XFS, `fdatasync` skips only the timestamps of a write.
    fn touch(&mut self, inode: Inode) {
        self.touched.insert(inode);
        self.reshaped.extend((self.system == Xfs).then_some(inode));
    }

    fn change<U: IntoIterator<Item = Update>>(
        &mut self,
        inode: Inode,
        cache: &Cache,
        call: impl FnOnce(&mut Pending, &Cached) -> U,
    ) {
        let file = &cache[&inode];
        let pending =
            self.files.entry(inode).or_insert_with(|| Pending::new(self.system, file.length));
        let updates = call(pending, file);
        // Every such call changes the timestamps.
        self.touched.insert(inode);
        for update in updates {
            self.reshaped.insert(inode);
            self.records.push(Record::Update(inode, update));
        }
    }

    /// Journals the data that `write_back` writes, if any.
    fn flush(
        &mut self,
        inode: Inode,
        cache: &Cache,
        write_back: fn(&mut Pending, &Cached) -> Option<Update>,
    ) {
        let pending = self.files.get_mut(&inode);
        if let Some(update) = pending.and_then(|it| write_back(it, &cache[&inode])) {
            self.change(inode, cache, |_, _| [update]);
        }
    }

    fn sync(&mut self, inode: Inode, call: SyncCall, cache: &Cache) -> Vec<Inode> {
        let commits = self.reshaped.contains(&inode)
            || call == SyncCall::Fsync && self.touched.contains(&inode)
            || self.files.get(&inode).is_some_and(|it| it.sync_changes_metadata(&cache[&inode]));
        let mut cleaned = if commits { self.commit() } else { Vec::new() };
        if let Some(pending) = self.files.get_mut(&inode) {
            pending.synced(&cache[&inode]);
        }
        self.forget_clean(inode);
        cleaned.push(inode);
        cleaned
    }

    fn commit(&mut self) -> Vec<Inode> {
        for record in std::mem::take(&mut self.records) {
            self.committed += 1;
            match record {
                Record::Entries => self.durable_entries += 1,
                Record::Update(inode, update) => {
                    if let Some(pending) = self.files.get_mut(&inode) {
                        pending.apply(update);
                    }
                }
            }
        }
        self.reshaped.clear();
        let touched = Vec::from_iter(std::mem::take(&mut self.touched));
        for inode in &touched {
            self.files.get_mut(inode).into_iter().for_each(Pending::committed);
            self.forget_clean(*inode);
        }
        touched
    }

    fn forget_clean(&mut self, inode: Inode) {
        if self.files.get(&inode).is_some_and(Pending::is_clean) {
            self.files.remove(&inode);
        }
    }

    fn cut(&mut self, inode: Inode, length: u64) {
        self.files.get_mut(&inode).into_iter().for_each(|it| it.cut(length));
        for record in &mut self.records {
            match record {
                Record::Update(updated, update) if *updated == inode => update.cut(length),
                _ => {}
            }
        }
    }
}
