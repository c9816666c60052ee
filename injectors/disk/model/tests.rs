//! The states that only one file system leaves, and those that neither does. tests/disk.rs compares the model with
//! both.

use std::collections::BTreeSet;

use super::*;
use crate::disk::Survivors;
use FileSystem::{Ext4, Xfs};

const FILE: Inode = 1;
const DIRECTORY: Inode = 2;
const OTHER_DIRECTORY: Inode = 3;

/// With a synced file of this length, which is at most one block.
fn with_file(length: u64) -> Model {
    let mut model = Model::default();
    model.apply(Change::Found { inode: FILE, length: 0, blocks: BTreeMap::new() });
    write(&mut model, 0..length, b'o');
    let blocks = model.cache[&FILE].blocks.clone();
    model.apply(Change::SyncAll);
    model.apply(Change::Found { inode: FILE, length, blocks });
    model
}

fn write(model: &mut Model, bytes: Range<u64>, byte: u8) {
    let allocates = blocks_of(bytes.clone()).any(|it| !model.knows(FILE, it));
    let data = vec![byte; (bytes.end - bytes.start) as usize].into();
    model.apply(Change::Write { inode: FILE, offset: bytes.start, data, allocates, writer: 0 });
}

fn rename(model: &mut Model, replacing: Option<Inode>) {
    model.apply(Change::Entries(Entries { touched: vec![DIRECTORY], created: None, replacing }));
}

fn states(model: &Model, file_system: Option<FileSystem>) -> impl Iterator<Item = CrashState> {
    (0..200).map(move |seed| model.after_power_cut(Survivors { share: 0.5, seed, file_system }))
}

fn worst(model: &Model, file_system: Option<FileSystem>) -> CrashState {
    model.after_power_cut(Survivors { file_system, ..Survivors::default() })
}

#[test]
fn a_file_that_is_renamed_before_its_sync_is_empty_on_xfs() {
    let mut model = with_file(0);
    write(&mut model, 0..10, b'n');
    rename(&mut model, Some(FILE));
    assert!(!worst(&model, None).loses_more(), "both undo the rename");
    model.apply(Change::SyncDirectory(DIRECTORY));
    let state = worst(&model, None);
    assert_eq!((state.system, state.entries, state.files[&FILE].length), (Xfs, 1, 0));
    assert!(state.files[&FILE].is_exclusive);
    assert!(worst(&model, Some(Ext4)).files.is_empty());
}

#[test]
fn a_sync_of_another_directory_commits_a_rename_only_on_ext4() {
    let mut model = Model::default();
    rename(&mut model, None);
    model.apply(Change::SyncDirectory(OTHER_DIRECTORY));
    let state = worst(&model, None);
    assert_eq!((state.system, state.entries, state.other_entries), (Xfs, 0, 1));
    assert_eq!((worst(&model, Some(Ext4)).entries, model.durable_entries()), (1, 0));
}

#[test]
fn an_append_leaves_zeros_only_on_ext4() {
    let mut model = with_file(100);
    write(&mut model, 100..110, b'n');
    assert!(!worst(&model, None).files[&FILE].ends_in_zeros);
    model.apply(Change::Commit);
    let state = worst(&model, None);
    assert_eq!((state.files[&FILE].length, state.files[&FILE].ends_in_zeros), (110, true));
    assert!(!state.loses_more());
    let state = worst(&model, Some(Xfs));
    assert_eq!((state.files[&FILE].length, state.loses_more()), (100, false));
}

#[test]
fn a_new_block_survives_whole_or_not_at_all() {
    let mut model = with_file(0);
    write(&mut model, 0..3 * BLOCK, b'n');
    for system in [Ext4, Xfs] {
        let mut lost = BTreeSet::new();
        for state in states(&model, Some(system)) {
            assert!(state.files[&FILE].blocks.values().all(Option::is_none));
            assert!(!state.loses_more() && !state.files[&FILE].ends_in_zeros);
            lost.insert(Vec::from_iter(state.files[&FILE].blocks.keys().copied()));
        }
        assert_eq!(lost.len(), 8, "every subset of three blocks");
    }
}

#[test]
fn a_file_grows_only_with_the_earlier_changes_of_entries() {
    for (system, length) in [(Ext4, 0), (Ext4, 100), (Xfs, 0), (Xfs, 100)] {
        let mut model = with_file(length);
        rename(&mut model, None);
        write(&mut model, length..length + 10, b'n');
        let found = states(&model, Some(system)).map(|it| (it.entries, it.files[&FILE].length));
        let expected = BTreeSet::from([(0, length), (1, length), (1, length + 10)]);
        assert_eq!(BTreeSet::from_iter(found), expected, "{system:?}");
    }
}

#[test]
fn every_prefix_of_the_journal_can_survive() {
    let mut model = Model::default();
    (0..9).for_each(|_| rename(&mut model, None));
    let found = BTreeSet::from_iter(states(&model, None).map(|it| it.entries));
    assert_eq!(found, BTreeSet::from_iter(0..=9));
}

#[test]
fn nothing_is_kept_of_a_file_that_is_durable_on_both() {
    let mut model = with_file(100);
    write(&mut model, 50..5_000, b'n');
    assert_eq!(model.apply(Change::Sync(FILE, SyncCall::Fdatasync)), [FILE]);
    assert!(model.cache.is_empty());
}
