//! An oracle for the disk's state after a power cut: it keeps full copies of what was synced.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use nix::fcntl::{FallocateFlags, fallocate};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use splitbrain_injectors::disk::{Call, Disk, Trouble};

const BLOCK: usize = 4096;

/// By path, what a file contains; nothing for a folder.
pub type Tree = BTreeMap<PathBuf, Option<Vec<u8>>>;

#[derive(Default)]
pub struct Model {
    names: Names,
    contents: BTreeMap<u32, Vec<u8>>,
    synced_names: Names,
    synced_contents: BTreeMap<u32, Vec<u8>>,
    writeback: BTreeMap<u32, Writeback>,
    last_file: u32,
}

/// What the next successful sync of a file does.
#[derive(Default)]
struct Writeback {
    /// The synced contents after truncation and zeroing, which a sync commits as metadata.
    base: Vec<u8>,
    /// The blocks that it writes.
    dirty: BTreeSet<usize>,
}

/// By path, the number of a file; nothing for a folder.
type Names = BTreeMap<PathBuf, Option<u32>>;

impl Model {
    pub fn now(&self) -> Tree {
        let contents = |file: &u32| self.contents.get(file).cloned().unwrap_or_default();
        let names = self.names.iter();
        names.map(|(path, file)| (path.clone(), file.as_ref().map(contents))).collect()
    }

    pub fn cut_power(&mut self) {
        self.names.clone_from(&self.synced_names);
        self.contents.clone_from(&self.synced_contents);
        self.writeback.clear();
    }

    fn writeback(&mut self, file: u32) -> &mut Writeback {
        let base = self.synced_contents.get(&file).cloned().unwrap_or_default();
        self.writeback.entry(file).or_insert(Writeback { base, dirty: BTreeSet::new() })
    }

    fn sync_contents(&mut self, file: u32) {
        let Writeback { mut base, dirty } = std::mem::take(self.writeback(file));
        self.writeback.remove(&file);
        let contents = self.contents.get(&file).cloned().unwrap_or_default();
        base.resize(contents.len(), 0);
        for (block, (old, new)) in base.chunks_mut(BLOCK).zip(contents.chunks(BLOCK)).enumerate() {
            if dirty.contains(&block) {
                old.copy_from_slice(new);
            }
        }
        self.synced_contents.insert(file, base);
    }

    /// Does something to the folder and to the model.
    pub fn step(&mut self, disk: &Disk, root: &Path, random: &mut ChaCha8Rng) {
        const FOLDERS: [&str; 4] = ["", "d", "e", "d/f"];
        const NAMES: [&str; 4] = ["d", "e", "f", "g"];
        let mut draw =
            || Path::new(FOLDERS[random.random_range(0..4)]).join(NAMES[random.random_range(0..4)]);
        let (path, other) = (draw(), draw());
        let file = self.names.get(&path).copied().flatten();
        let at = random.random_range(0..20_000_u64);
        match random.random_range(0..27) {
            0..8 => {
                let bytes = vec![random.random_range(1..=255); random.random_range(1..9_000)];
                let options = File::options().create(true).truncate(false).write(true).clone();
                let Ok(opened) = options.open(root.join(&path)) else { return };
                opened.write_all_at(&bytes, at).unwrap();
                let file = file.unwrap_or_else(|| {
                    self.last_file += 1;
                    self.names.insert(path, Some(self.last_file));
                    self.last_file
                });
                let contents = self.contents.entry(file).or_default();
                let (from, to) = (at as usize, at as usize + bytes.len());
                contents.resize(contents.len().max(to), 0);
                contents[from..to].copy_from_slice(&bytes);
                self.writeback(file).dirty.extend(from / BLOCK..to.div_ceil(BLOCK));
            }
            8..10 => {
                let Some(file) = file else { return };
                File::options().write(true).open(root.join(path)).unwrap().set_len(at).unwrap();
                self.contents.entry(file).or_default().resize(at as usize, 0);
                self.writeback(file).base.truncate(at as usize);
            }
            10..12 => {
                if fs::create_dir(root.join(&path)).is_ok() {
                    self.names.insert(path, None);
                }
            }
            12 => {
                if fs::remove_file(root.join(&path)).is_ok() {
                    self.names.remove(&path).unwrap().unwrap();
                }
            }
            13 => {
                let is_empty = !self.names.keys().any(|name| name.parent() == Some(&path));
                let is_folder = self.names.get(&path) == Some(&None);
                let removed = fs::remove_dir(root.join(&path)).is_ok();
                assert_eq!(removed, is_folder && is_empty, "{path:?}");
                self.names.retain(|name, _| !removed || *name != path);
            }
            14..17 => {
                let is_full = self.names.keys().any(|name| name.parent() == Some(&other));
                if fs::rename(root.join(&path), root.join(&other)).is_err() || path == other {
                    return;
                }
                assert!(!is_full, "{path:?} to {other:?}");
                // Two names of one file stay both.
                if file.is_some() && self.names.get(&other) == Some(&file) {
                    return;
                }
                if let (Some(_), Some(file)) = (self.names.remove(&other), file) {
                    self.sync_contents(file);
                }
                let moved: Vec<PathBuf> =
                    self.names.keys().filter(|name| name.starts_with(&path)).cloned().collect();
                for name in moved {
                    let rest = name.strip_prefix(&path).unwrap();
                    let new = other.components().chain(rest.components()).collect();
                    let file = self.names.remove(&name).unwrap();
                    self.names.insert(new, file);
                }
            }
            17 => {
                if fs::hard_link(root.join(&path), root.join(&other)).is_ok() {
                    self.names.insert(other, file);
                }
            }
            18..20 => {
                let Some(file) = file else { return };
                let length = random.random_range(1..9_000);
                let opened = File::options().write(true).open(root.join(path)).unwrap();
                fallocate(&opened, FallocateFlags::FALLOC_FL_ZERO_RANGE, at as i64, length)
                    .unwrap();
                let (from, to) = (at as usize, at as usize + length as usize);
                let zero = |bytes: &mut Vec<u8>| {
                    bytes.resize(bytes.len().max(to), 0);
                    bytes[from..to].fill(0);
                };
                zero(self.contents.entry(file).or_default());
                zero(&mut self.writeback(file).base);
            }
            20..23 => {
                let Some(file) = file else { return };
                disk.begin(Trouble::Errors(Call::Fsync)).unwrap();
                File::open(root.join(path)).unwrap().sync_data().unwrap_err();
                disk.end(Trouble::Errors(Call::Fsync)).unwrap();
                self.writeback(file).dirty.clear();
            }
            23..26 => {
                let Some(file) = file else { return };
                File::open(root.join(path)).unwrap().sync_data().unwrap();
                self.sync_contents(file);
                self.synced_names.clone_from(&self.names);
            }
            _ => {
                File::open(root).unwrap().sync_all().unwrap();
                self.synced_names.clone_from(&self.names);
            }
        }
    }
}

/// What is really there.
pub fn read(root: &Path) -> Tree {
    let mut tree = Tree::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder)).unwrap() {
            let path = folder.join(entry.unwrap().file_name());
            let is_folder = root.join(&path).is_dir();
            tree.insert(path.clone(), (!is_folder).then(|| fs::read(root.join(&path)).unwrap()));
            folders.extend(is_folder.then_some(path));
        }
    }
    tree
}
