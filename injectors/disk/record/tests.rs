//! The oracle is the live disk, which undoes changes in its backing files.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tempfile::TempDir;

use super::*;
use crate::disk::entry::{Entry, files, path_of};
use crate::disk::loss::FileSystem::{Ext4, Xfs};
use crate::disk::model::SyncCall;
use crate::disk::store::Store;
use crate::disk::{FileCall, now};

const NAMES: [&str; 3] = ["a", "b", "c"];
const NOTHING: Survival = Survival { journal: 0.0, data: 0.0, seed: 0, file_system: None };

/// A store without a mount.
struct Scene {
    store: Store,
    _directory: TempDir,
}

impl Scene {
    fn new() -> Scene {
        // The store reads holes as tmpfs reports them.
        let directory = tempfile::tempdir_in("/dev/shm").unwrap();
        Scene { store: Store::new(directory.path()).unwrap(), _directory: directory }
    }

    fn entry(&self, name: &str) -> Entry {
        Entry::new(&self.store.root, OsStr::new(name))
    }

    fn open(&self, name: &str) -> io::Result<(Inode, Arc<File>)> {
        let file = File::options().read(true).write(true).open(self.entry(name).path())?;
        Ok((file.metadata()?.ino(), Arc::new(file)))
    }

    fn create(&self, name: &str) -> io::Result<()> {
        self.store.make(self.entry(name), |path| File::create_new(path).map(drop))
    }

    fn write(&self, name: &str, offset: u64, data: &[u8]) -> io::Result<()> {
        let (inode, file) = self.open(name)?;
        self.store.write((inode, &file), 0, offset, data).map(drop)
    }

    fn sync(&self, name: &str) -> io::Result<()> {
        self.store.record(Change::Sync(self.open(name)?.0, SyncCall::Fsync));
        Ok(())
    }

    /// A call fails if its file is missing or exists.
    fn random_call(&self, random: &mut ChaCha8Rng) -> io::Result<()> {
        let (first, step) = (random.random_range(0..3), random.random_range(1..3));
        let (name, other, store) = (NAMES[first], NAMES[(first + step) % 3], &self.store);
        let (offset, length) = (random.random_range(0..9000), random.random_range(1..5000));
        match random.random_range(0..20) {
            0..=3 => self.create(name)?,
            4..=10 => self.write(name, offset, &vec![random.random_range(1..=255); length])?,
            11 | 12 => self.sync(name)?,
            13 => store.record(Change::SyncDirectory(store.root.metadata()?.ino())),
            14 | 15 => store.rename(self.entry(name), self.entry(other))?,
            16 => store.remove(self.entry(name))?,
            17 => self.open(name).and_then(|it| store.set_length(it.0, &it.1, offset / 2))?,
            18 => store.record(Change::Close(self.open(name)?.0)),
            _ => drop(store.take_back(survival(random))?),
        }
        Ok(())
    }

    fn contents(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        contents(&path_of(&self.store.root))
    }
}

fn survival(random: &mut ChaCha8Rng) -> Survival {
    let [journal, data] = [(); 2].map(|()| [0.0, 0.5, 1.0][random.random_range(0..3)]);
    let file_system = [None, Some(Ext4), Some(Xfs)][random.random_range(0..3)];
    Survival { journal, data, seed: random.random(), file_system }
}

fn cut(time: Duration, survival: Survival) -> Crash {
    Crash { time, power_cut: Some(survival) }
}

fn contents(root: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let read = |path: PathBuf| (path.clone(), fs::read(root.join(path)).unwrap());
    files(root, Path::new("")).unwrap().into_iter().map(read).collect()
}

fn written(image: &Image) -> BTreeMap<PathBuf, Vec<u8>> {
    let directory = tempfile::tempdir_in("/dev/shm").unwrap();
    image.write(directory.path()).unwrap();
    contents(directory.path())
}

#[test]
fn a_replay_leaves_the_state_of_the_live_power_cut() {
    let mut losses = 0;
    for seed in 0..400 {
        let (scene, random) = (Scene::new(), &mut ChaCha8Rng::seed_from_u64(seed));
        (0..10).for_each(|_| drop(scene.random_call(random)));
        scene.store.start_record().unwrap();
        (0..30).for_each(|_| drop(scene.random_call(random)));
        let (time, newest, survival) = (now(), scene.contents(), survival(random));
        let (live, _) = scene.store.take_back(survival).unwrap();
        let left = scene.contents();
        (0..5).for_each(|_| drop(scene.random_call(random)));

        let record = scene.store.take_record().unwrap();
        let (image, damage) = record.state(cut(time, survival));
        assert!(written(&image) == left, "seed {seed}");
        let kill = Crash { time, power_cut: None };
        assert!(written(&record.state(kill).0) == newest, "seed {seed}");
        assert_eq!((damage.lost.entries, damage.undone), (live.lost.entries, live.undone));
        let digests = record.digests(&[cut(time, survival), kill]);
        assert!(left == newest || digests[0] != digests[1], "seed {seed}");
        losses += usize::from(left != newest);
    }
    assert!(losses > 100, "{losses}");
}

#[test]
fn a_rename_is_unsynced_until_its_file_is_synced() {
    let scene = Scene::new();
    scene.store.start_record().unwrap();
    scene.create("a").and_then(|()| scene.write("a", 0, b"new")).unwrap();
    scene.store.rename(scene.entry("a"), scene.entry("b")).unwrap();
    scene.sync("b").and_then(|()| scene.write("b", 3, b"er")).unwrap();
    let record = scene.store.take_record().unwrap();
    let [_, write, rename, sync, last] = &record.calls()[..] else { panic!("not five calls") };
    assert_eq!((rename.call, rename.from.as_deref()), (FileCall::Rename, Some("a")));
    assert_eq!([write, rename, last].map(|it| it.synced), [Some(sync.time), Some(sync.time), None]);

    let only_names = Survival { journal: 1.0, file_system: Some(Xfs), ..NOTHING };
    let (image, damage) = record.state(cut(rename.time, only_names));
    assert_eq!(written(&image), [("b".into(), Vec::new())].into());
    assert_eq!(damage.files[0].renamed.as_ref().unwrap().from, "a");
    let digests = record.digests(&[write, rename, sync, last].map(|it| cut(it.time, NOTHING)));
    assert!(digests[0] == digests[1] && digests[1] != digests[2] && digests[2] == digests[3]);
}

#[test]
fn a_record_ends_at_its_limit() {
    let mut record = Record::new(Image::default());
    let data: Arc<[u8]> = vec![0; 1 << 20].into();
    for second in 0..300 {
        let data = Arc::clone(&data);
        let write = Change::Write { inode: 1, offset: 0, data, allocates: false, writer: 0 };
        record.add(Duration::from_secs(second), Step::Change(write));
    }
    assert_eq!((record.steps.len(), record.ended), (255, Some(Duration::from_secs(255))));
}

#[test]
fn the_original_files_return_after_any_number_of_states() {
    let scene = Scene::new();
    scene.create("a").and_then(|()| scene.write("a", 0, b"old")).unwrap();
    scene.store.start_record().unwrap();
    let start = (now(), scene.contents());
    scene.store.rename(scene.entry("a"), scene.entry("b")).unwrap();
    let (record, original) = (scene.store.take_record().unwrap(), scene.contents());
    for _ in 0..2 {
        scene.store.replace(Some(&record.state(cut(start.0, NOTHING)).0)).unwrap();
        assert_eq!(scene.contents(), start.1);
        scene.create("c").unwrap();
    }
    scene.store.replace(None).unwrap();
    assert_eq!(scene.contents(), original);
}
