//! One of the states that a power cut may leave.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Inode;
use super::blocks::{BLOCK, Block, Cached, ZEROS, blocks_of};
use super::journal::{Journal, Record};
use super::pending::{Pending, Update};
use crate::disk::loss::{Damage, FileSystem, Lost, LostFile, Survival, Undone, UndoneChange};

/// The unit that a disk writes atomically.
const SECTOR: usize = 512;
const SECTORS: u64 = BLOCK / SECTOR as u64;

/// How it differs from the newest state.
#[derive(Debug)]
pub struct CrashState {
    /// How many changes of entries, since the first, it has. The later ones are undone.
    pub entries: u64,
    pub files: BTreeMap<Inode, FileState>,
    pub system: FileSystem,
    /// How many changes of entries the other file system has committed.
    pub other_entries: u64,
}

#[derive(Debug, Default)]
pub struct FileState {
    pub length: u64,
    /// The blocks that differ, by number.
    pub blocks: BTreeMap<u64, Block>,
    pub lost_sectors: u64,
    pub survived_sectors: u64,
    /// From the first to the last changed byte of each lost sector.
    pub lost_bytes: u64,
    /// Whether it lacks something that the other file system keeps together with the same entries.
    pub is_exclusive: bool,
    /// Whether it has the length of an append without its data, which XFS never leaves.
    pub ends_in_zeros: bool,
}

/// The files of a journal after its first records were committed.
struct Prefix {
    /// Counts all committed records.
    position: u64,
    entries: u64,
    files: BTreeMap<Inode, Pending>,
    /// The blocks that those records wrote back.
    flushed: BTreeSet<(Inode, u64)>,
    /// From where the later records freed the blocks of a file.
    freed: BTreeMap<Inode, u64>,
}

impl CrashState {
    pub(super) fn of(
        own: &Journal,
        other: &Journal,
        cache: &BTreeMap<Inode, Cached>,
        survival: Survival,
    ) -> CrashState {
        let prefix = Prefix::of(own, survival.prefix(own.records.len()));
        let mut files = BTreeMap::new();
        for (number, (inode, pending)) in (0..).zip(&prefix.files) {
            let freed_from = prefix.freed.get(inode).copied().unwrap_or(u64::MAX);
            let survives = |sector| survival.include(number, sector);
            let (length, blocks) =
                torn(pending, &cache[inode], prefix.position, freed_from, survives);
            files.insert(*inode, FileState::of(pending, &cache[inode], length, blocks));
        }
        let (entries, other_entries) = (prefix.entries, other.durable_entries);
        let mut state = CrashState { entries, files, system: own.system, other_entries };
        state.compare_with(other, cache);
        state
    }

    /// Whether it lacks something that the other file system keeps.
    pub fn loses_more(&self) -> bool {
        self.entries < self.other_entries || self.files.values().any(|it| it.is_exclusive)
    }

    /// `undone` are the changes of entries that it lacks, the newest first.
    pub fn damage(&self, mut paths: BTreeMap<Inode, String>, undone: Vec<UndoneChange>) -> Damage {
        let only_on = |is_exclusive: bool| is_exclusive.then_some(self.system);
        let mut lost = Lost { entries: undone.len() as u64, ..Lost::default() };
        let mut files = Vec::new();
        for (inode, file) in &self.files {
            lost.sectors += file.lost_sectors;
            lost.survived += file.survived_sectors;
            if file.lost_sectors > 0 {
                lost.files += 1;
                files.extend(paths.remove(inode).map(|path| LostFile {
                    path,
                    bytes: file.lost_bytes,
                    renamed: None,
                    only_on: only_on(file.is_exclusive),
                    ends_in_zeros: file.ends_in_zeros,
                }));
            }
        }
        let numbers = (self.entries..self.entries + lost.entries).rev();
        let undone = numbers.zip(undone).map(|(number, change)| Undone {
            change,
            only_on: only_on(number < self.other_entries),
        });
        Damage { lost, files, undone: undone.collect(), ..Damage::default() }
    }

    fn compare_with(&mut self, other: &Journal, cache: &BTreeMap<Inode, Cached>) {
        // The least that the other journal must commit to have the same entries.
        let entries = self.entries.saturating_sub(other.durable_entries) as usize;
        let ends = (1..).zip(&other.records).filter(|(_, it)| matches!(it, Record::Entries));
        let least = Prefix::of(other, ends.take(entries).last().map_or(0, |it| it.0));
        for (inode, state) in &mut self.files {
            let Some(pending) = least.files.get(inode) else {
                state.is_exclusive =
                    !state.blocks.is_empty() || state.length != cache[inode].length;
                continue;
            };
            let is_kept = |block: &u64| {
                pending.old.get(block).is_none_or(|old| {
                    least.flushed.contains(&(*inode, *block)) && *old == cache[inode].block(*block)
                })
            };
            state.is_exclusive = state.blocks.keys().any(is_kept);
            let last = blocks_of(0..state.length).next_back();
            state.ends_in_zeros = other.system == FileSystem::Xfs
                && last.is_some_and(|it| state.blocks.contains_key(&it))
                && state.length > pending.journalled_length.max(pending.length);
        }
    }
}

impl Prefix {
    fn of(journal: &Journal, count: usize) -> Prefix {
        let mut prefix = Prefix {
            position: journal.committed + count as u64,
            entries: journal.durable_entries,
            files: journal.files.clone(),
            flushed: BTreeSet::new(),
            freed: BTreeMap::new(),
        };
        let (kept, undone) = journal.records.split_at(count);
        for record in kept {
            let Record::Update(inode, update) = record else {
                prefix.entries += 1;
                continue;
            };
            if let Update::Data(data, _) = update {
                prefix.flushed.extend(data.keys().map(|block| (*inode, *block)));
            }
            prefix.files.get_mut(inode).into_iter().for_each(|it| it.apply(update.clone()));
        }
        for record in undone {
            if let Record::Update(inode, update) = record
                && let Some(start) = update.frees_from()
            {
                let from = prefix.freed.entry(*inode).or_insert(start);
                *from = start.min(*from);
            }
        }
        prefix
    }
}

/// The length of a file and its changed blocks, if the sectors that `survive` had reached the disk. `position`
/// counts the committed records. No sector survives past `freed_from`, because blocks are not reused before their
/// release is committed.
fn torn(
    pending: &Pending,
    file: &Cached,
    position: u64,
    freed_from: u64,
    survives: impl Fn(u64) -> bool,
) -> (u64, BTreeMap<u64, Block>) {
    let (mut length, mut blocks) = (pending.length, pending.old.clone());
    for (&number, written) in &pending.written {
        let (Some(block), Some(new)) = (blocks.get_mut(&number), file.block(number)) else {
            continue;
        };
        let end = written.length.min((number + 1) * BLOCK);
        // A new extent or a new length is a record that follows the whole block's write, and all earlier records.
        let needs_record = block.is_none() || end > pending.length;
        let may_have_record = written.position <= position && end <= freed_from;
        if needs_record && may_have_record && survives(number * SECTORS) {
            (*block, length) = (Some(new), length.max(end));
        } else if let Some(page) = block {
            let sectors = Arc::make_mut(page).chunks_mut(SECTOR).zip(new.chunks(SECTOR));
            for (sector, (old, new)) in (number * SECTORS..).zip(sectors) {
                if (sector + 1) * SECTOR as u64 <= freed_from && survives(sector) {
                    old.copy_from_slice(new);
                }
            }
        }
    }
    (length, blocks)
}

impl FileState {
    /// Counts what the file lost if it has this length and these blocks.
    fn of(
        pending: &Pending,
        file: &Cached,
        length: u64,
        mut blocks: BTreeMap<u64, Block>,
    ) -> FileState {
        super::blocks::zero(&mut blocks, length..u64::MAX);
        let mut state = FileState { length, ..FileState::default() };
        for (number, block) in blocks {
            let new = file.block(number);
            let is_remapped = block.is_some() != new.is_some();
            let [left, new, old] = [&block, &new, &pending.old[&number]]
                .map(|it| it.as_deref().unwrap_or(&ZEROS).chunks(SECTOR));
            let before = state.lost_sectors;
            left.zip(new).zip(old).for_each(|((left, new), old)| state.count(left, new, old));
            if state.lost_sectors > before || is_remapped {
                state.blocks.insert(number, block);
            }
        }
        state
    }

    fn count(&mut self, left: &[u8], new: &[u8], old: &[u8]) {
        if left == new {
            self.survived_sectors += u64::from(new != old);
            return;
        }
        let mut changed = (0..SECTOR).filter(|at| left[*at] != new[*at]);
        let first = changed.next().unwrap_or_default();
        self.lost_sectors += 1;
        self.lost_bytes += (changed.next_back().unwrap_or(first) - first + 1) as u64;
    }
}
