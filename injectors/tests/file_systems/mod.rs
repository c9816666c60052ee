//! Sequences of file system calls and what a power cut leaves of them, on the simulated disk, ext4 and XFS.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use nix::fcntl::{FallocateFlags, fallocate};
use nix::libc;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_injectors::disk::{Disk, FileSystem, Survivors};

use crate::with_disk;

/// The calls, and the files that differ from those of [`prepare`] after a power cut on ext4. `3o 5n 2z`
/// is three old bytes, five new ones and two zeros.
const PATTERNS: &[(&str, &str)] = &[
    // Which syncs of another file commit a rename.
    ("rename a b; write log 0 512; fdatasync log", "log=512n 7680o"),
    ("rename a b; write log 0 512; fsync log", "a gone, b=3o, log=512n 7680o"),
    ("rename a b; fsync log", ""),
    ("rename a b; syncparent", "a gone, b=3o"),
    ("unlink a; fsync log", ""),
    ("rename a b; fsync b", "a gone, b=3o"),
    ("rename a b; fdatasync b", ""),
    ("rename a b; write log 8192 10; fdatasync log", "a gone, b=3o, log=8192o 10n"),
    ("rename a b; write short 100 10; fdatasync short", "a gone, b=3o, short=100o 10n"),
    ("rename a b; write sparse 0 10; fdatasync sparse", "a gone, b=3o, sparse=10n 8182z"),
    ("rename a b; write reserved 0 10; fdatasync reserved", "a gone, b=3o, reserved=10n 8182z"),
    ("rename a b; create new; fdatasync new", "a gone, b=3o, new="),
    ("rename a b; chmod log; fsync log", "a gone, b=3o"),
    ("rename a b; chmod log; fdatasync log", ""),
    ("link log twin; fsync log", "twin=8192o"),
    ("link log twin; fdatasync log", ""),
    ("rename a b; truncate log 100; fdatasync log", "a gone, b=3o, log=100o"),
    ("rename a b; allocate log 0 4096; fdatasync log", "a gone, b=3o"),
    ("write log 0 10; syncdir; rename a b; fsync log", "log=10n 8182o"),
    ("write log 8192 10; syncdir; rename a b; fdatasync log", "a gone, b=3o, log=8192o 10n"),
    ("write short 100 10; syncdir; rename a b; fdatasync short", "short=100o 10n"),
    (
        "write reserved 0 10; fdatasync reserved; rename a b; write reserved 10 10; fdatasync reserved",
        "reserved=20n 8172z",
    ),
    (
        "allocate reserved 0 8192; syncdir; rename a b; write reserved 0 10; fdatasync reserved",
        "a gone, b=3o, reserved=10n 8182z",
    ),
    // Lengths and extents are journalled, data is not.
    ("truncate log 100", ""),
    ("truncate log 100; syncdir", "log=100o"),
    ("truncate log 20000; syncdir", "log=8192o 11808z"),
    ("truncate log 0; truncate log 5000; syncdir", "log=5000z"),
    ("truncate log 100; write short 100 10; fdatasync short", "log=100o, short=100o 10n"),
    ("truncate log 100; write short 0 10; fdatasync short", "short=10n 90o"),
    ("create new; truncate new 5000; rename new b; syncdir", "b=5000z"),
    ("allocate log 0 20000; syncdir", "log=8192o 11808z"),
    ("punch log 0 4096", ""),
    ("punch log 0 4096; syncdir", "log=4096z 4096o"),
    ("zero log 4096 8192; syncdir", "log=4096o 8192z"),
    ("write log 0 10; syncdir", ""),
    ("write log 8192 10; syncdir", ""),
    ("write short 100 10; syncdir", "short=100o 10z"),
    ("write log 8192 5000; truncate log 10000; syncdir", "log=8192o 1808z"),
    ("truncate log 4096; write log 4096 100; syncdir", "log=4096o"),
    ("truncate log 100; write log 100 100; syncdir", "log=100o 100n"),
    // auto_da_alloc
    ("truncate log 0; write log 0 100; syncdir", "log="),
    ("truncate log 0; write log 0 100; close log", ""),
    ("truncate log 0; write log 0 100; close log; syncdir", "log=100n"),
    ("create new; write new 0 10; rename new b; syncdir", "b="),
    ("create new; write new 0 10; rename new a; syncdir", "a=10n"),
    ("create new; write new 0 10; rename new a", ""),
    ("create new; syncdir; write new 0 10; rename new a", "new="),
    ("create new; write new 0 10; rename new a; write a 0 20; syncdir", "a=10n 10z"),
    ("write log 0 10; rename log a; syncdir", "a=8192o, log gone"),
    ("write reserved 0 10; rename reserved a; syncdir", "a=8192z, reserved gone"),
];

/// Those of the calls that leave something else on XFS.
const ON_XFS: &[(&str, &str)] = &[
    ("rename a b; syncparent", ""),
    ("rename a b; fdatasync b", "a gone, b=3o"),
    ("rename a b; chmod log; fdatasync log", "a gone, b=3o"),
    ("link log twin; fdatasync log", "twin=8192o"),
    ("write log 0 10; syncdir; rename a b; fsync log", "a gone, b=3o, log=10n 8182o"),
    ("write short 100 10; syncdir; rename a b; fdatasync short", "a gone, b=3o, short=100o 10n"),
    ("truncate log 100; syncdir", ""),
    ("truncate log 20000; syncdir", ""),
    ("truncate log 0; truncate log 5000; syncdir", ""),
    ("allocate log 0 20000; syncdir", ""),
    ("punch log 0 4096; syncdir", ""),
    ("zero log 4096 8192; syncdir", ""),
    ("write short 100 10; syncdir", ""),
    ("write log 8192 5000; truncate log 10000; syncdir", ""),
    ("truncate log 4096; write log 4096 100; syncdir", ""),
    ("truncate log 100; write log 100 100; syncdir", ""),
    ("truncate log 0; write log 0 100; syncdir", ""),
    ("truncate log 0; write log 0 100; close log; syncdir", ""),
    ("create new; write new 0 10; rename new a; syncdir", "a="),
    ("create new; write new 0 10; rename new a; write a 0 20; syncdir", "a="),
];

/// Longer than a timer tick: ext4 journals a write's timestamp only if it differs from the last one.
const TICK: Duration = Duration::from_millis(12);

fn prepare(directory: &Path) {
    fs::create_dir(directory).unwrap();
    for (name, length) in [("a", 3), ("short", 100), ("log", 8192)] {
        fs::write(directory.join(name), vec![b'o'; length]).unwrap();
    }
    File::create(directory.join("sparse")).unwrap().set_len(8192).unwrap();
    let reserved = File::create(directory.join("reserved")).unwrap();
    fallocate(reserved, FallocateFlags::empty(), 0, 8192).unwrap();
}

/// Makes the calls, `pause` apart, and returns the files that are still open.
fn perform(directory: &Path, calls: &str, pause: Duration) -> Vec<File> {
    let (mut open, mut kept) = (BTreeMap::<&str, File>::new(), Vec::new());
    let options = File::options().write(true).create(true).truncate(false).clone();
    for call in calls.split("; ") {
        std::thread::sleep(pause);
        let words: Vec<&str> = call.split(' ').collect();
        let path = |word: usize| directory.join(words[word]);
        let number = |word: usize| words[word].parse::<u32>().unwrap();
        match words[0] {
            "syncdir" => File::open(directory).unwrap().sync_all().unwrap(),
            "syncparent" => File::open(directory.join("..")).unwrap().sync_all().unwrap(),
            "chmod" => fs::set_permissions(path(1), Permissions::from_mode(0o600)).unwrap(),
            "link" => fs::hard_link(path(1), path(2)).unwrap(),
            "rename" | "unlink" => {
                kept.extend(words[1..].iter().filter_map(|name| open.remove(name)));
                match words[0] {
                    "rename" => fs::rename(path(1), path(2)).unwrap(),
                    _ => fs::remove_file(path(1)).unwrap(),
                }
            }
            "close" => {
                kept.push(File::open(path(1)).unwrap());
                open.remove(words[1]);
            }
            name => {
                let file = &*open.entry(words[1]).or_insert_with(|| options.open(path(1)).unwrap());
                let allocate = |mode| fallocate(file, mode, number(2).into(), number(3).into());
                let keep_size = FallocateFlags::FALLOC_FL_KEEP_SIZE;
                match name {
                    "create" => {}
                    "fsync" => file.sync_all().unwrap(),
                    "fdatasync" => file.sync_data().unwrap(),
                    "truncate" => file.set_len(number(2).into()).unwrap(),
                    "write" => {
                        let bytes = vec![b'n'; number(3) as usize];
                        file.write_all_at(&bytes, number(2).into()).unwrap();
                    }
                    "allocate" => allocate(FallocateFlags::empty()).unwrap(),
                    "punch" => allocate(FallocateFlags::FALLOC_FL_PUNCH_HOLE | keep_size).unwrap(),
                    "zero" => allocate(FallocateFlags::FALLOC_FL_ZERO_RANGE).unwrap(),
                    _ => panic!("unknown call `{call}`"),
                }
            }
        }
        // Waits for writeback that the call has started, and starts none.
        for file in open.values().chain(&kept) {
            // SAFETY: a system call without pointers.
            unsafe {
                libc::sync_file_range(file.as_raw_fd(), 0, 0, libc::SYNC_FILE_RANGE_WAIT_BEFORE)
            };
        }
    }
    open.into_values().chain(kept).collect()
}

/// The contents of each file, run-length encoded.
fn contents(directory: &Path) -> BTreeMap<String, String> {
    let encode = |entry: std::io::Result<fs::DirEntry>| {
        let entry = entry.unwrap();
        let bytes = fs::read(entry.path()).unwrap();
        let run = |run: &[u8]| {
            format!("{}{}", run.len(), char::from(run[0]).to_string().replace('\0', "z"))
        };
        let runs: Vec<String> = bytes.chunk_by(|a, b| a == b).map(run).collect();
        (entry.file_name().into_string().unwrap(), runs.join(" "))
    };
    fs::read_dir(directory).unwrap().map(encode).collect()
}

fn difference(before: &BTreeMap<String, String>, after: &BTreeMap<String, String>) -> String {
    let gone = before.keys().filter(|name| !after.contains_key(*name));
    let changed = after.iter().filter(|(name, now)| before.get(*name) != Some(now));
    let mut parts: Vec<String> = gone.map(|name| format!("{name} gone")).collect();
    parts.extend(changed.map(|(name, now)| format!("{name}={now}")));
    parts.sort();
    parts.join(", ")
}

fn on_the_model(disk: &Disk, root: &Path, calls: &str, survivors: Survivors) -> String {
    let directory = root.join("files");
    prepare(&directory);
    disk.sync();
    let before = contents(&directory);
    let open = perform(&directory, calls, Duration::ZERO);
    disk.power_off();
    drop(open);
    disk.power_on(survivors).unwrap();
    let after = contents(&directory);
    fs::remove_dir_all(&directory).unwrap();
    difference(&before, &after)
}

fn nothing_on(system: FileSystem) -> Survivors {
    Survivors { file_system: Some(system), ..Survivors::default() }
}

/// A loop-mounted image of a real file system.
struct Image {
    image: PathBuf,
    root: PathBuf,
    options: &'static str,
}

impl Image {
    fn create(directory: &Path, system: FileSystem) -> Image {
        let (mkfs, options) = match system {
            // An image this small would get blocks of 1 KiB. The model has no periodic commit.
            FileSystem::Ext4 => {
                ("/sbin/mkfs.ext4 -q -b 4096 -E lazy_itable_init=0", "loop,noatime,commit=600")
            }
            FileSystem::Xfs => ("/sbin/mkfs.xfs -q", "loop,noatime"),
        };
        let root = directory.join(system.to_string());
        let image = root.with_extension("image");
        // XFS requires 300 MiB.
        File::create(&image).unwrap().set_len(320 << 20).unwrap();
        fs::create_dir(&root).unwrap();
        run(Command::new("env").args(mkfs.split(' ')).arg(&image));
        Image { image, root, options }
    }

    fn mounted<T>(&self, body: impl FnOnce() -> T) -> T {
        let options = ["-o", self.options];
        run(Command::new("mount").args(options).arg(&self.image).arg(&self.root));
        let result = body();
        run(Command::new("umount").arg(&self.root));
        result
    }

    fn after(&self, calls: &str) -> String {
        /// `FS_IOC_SHUTDOWN` with the flag `NOLOGFLUSH` writes neither data nor the journal, on both file systems.
        const SHUTDOWN: (u32, u32) = (0x8004_587d, 2);
        let directory = self.root.join("files");
        let before = self.mounted(|| {
            prepare(&directory);
            let root = File::open(&self.root).unwrap();
            nix::unistd::syncfs(&root).unwrap();
            let before = contents(&directory);
            let _open = perform(&directory, calls, TICK);
            // SAFETY: the argument points to the `u32` that the request reads.
            assert_eq!(unsafe { libc::ioctl(root.as_raw_fd(), SHUTDOWN.0 as _, &SHUTDOWN.1) }, 0);
            before
        });
        self.mounted(|| {
            let after = contents(&directory);
            fs::remove_dir_all(&directory).unwrap();
            difference(&before, &after)
        })
    }
}

#[track_caller]
fn run(command: &mut Command) {
    assert!(command.status().is_ok_and(|status| status.success()), "{command:?} failed");
}

/// Omits what depends on the kernel's version: truncation within a block, and a gap after a partial block.
fn random_calls(random: &mut ChaCha8Rng) -> String {
    let mut lengths: BTreeMap<&str, u32> =
        [("a", 3), ("short", 100), ("log", 8192), ("sparse", 8192), ("reserved", 8192)].into();
    let mut calls = Vec::new();
    while calls.len() < 8 {
        let names: Vec<&str> = lengths.keys().copied().collect();
        let (name, other) = (*names.choose(random).unwrap(), *names.choose(random).unwrap());
        let (length, block) = (lengths[name], random.random_range(0..3_u32) * 4096);
        let is_gap = |offset: u32| offset > length && !length.is_multiple_of(4096);
        let (call, length) = match random.random_range(0..15) {
            0..3 if !is_gap(block) => {
                (format!("write {name} {block} 200"), length.max(block + 200))
            }
            3..5 => (format!("write {name} {length} 200"), length + 200),
            5 if !is_gap(block + 4096) => {
                (format!("truncate {name} {}", block + 4096), block + 4096)
            }
            6 if !is_gap(block + 4096) => {
                (format!("allocate {name} {block} 4096"), length.max(block + 4096))
            }
            7..9 => (format!("fsync {name}"), length),
            9..12 => (format!("fdatasync {name}"), length),
            12 => ((*["syncdir", "syncparent"].choose(random).unwrap()).into(), length),
            13.. if name != other => {
                lengths.remove(name);
                lengths.insert(other, length);
                // The descriptor lets `perform` wait for the writeback.
                calls.push(format!("create {name}; rename {name} {other}"));
                continue;
            }
            _ => continue,
        };
        lengths.insert(name, length);
        calls.push(call);
    }
    calls.join("; ")
}

#[test]
fn the_model_keeps_what_each_file_system_keeps() {
    with_disk("file_systems::the_model_keeps_what_each_file_system_keeps", |disk, root| {
        for (calls, on_ext4) in PATTERNS {
            let on_xfs = ON_XFS.iter().find(|it| it.0 == *calls).map_or(on_ext4, |it| &it.1);
            for (system, expected) in [(FileSystem::Ext4, on_ext4), (FileSystem::Xfs, on_xfs)] {
                let found = on_the_model(disk, root, calls, nothing_on(system));
                assert_eq!(found, *expected, "{calls} on {system}");
            }
        }
    });
}

/// Requires root and a loop device.
#[test]
#[ignore = "long: make test-all"]
fn ext4_and_xfs_agree_with_the_model() {
    const INSIDE: &str = "SPLITBRAIN_TEST_IMAGES";
    let Some(directory) = std::env::var_os(INSIDE).map(PathBuf::from) else {
        let directory = tempfile::tempdir().unwrap();
        let mut inside =
            Command::new(if nix::unistd::geteuid().is_root() { "env" } else { "sudo" });
        inside.arg("env").arg(format!("{INSIDE}={}", directory.path().display()));
        inside.args(["unshare", "--mount"]).arg(std::env::current_exe().unwrap());
        let test = "file_systems::ext4_and_xfs_agree_with_the_model";
        return run(inside.args(["--exact", test, "--ignored", "--nocapture"]));
    };
    let (root, behind) = (directory.join("model"), directory.join("behind"));
    [&root, &behind].into_iter().for_each(|directory| fs::create_dir(directory).unwrap());
    let disk = Disk::mount(&root, &behind).unwrap();
    let mut differences = Vec::new();
    for system in [FileSystem::Ext4, FileSystem::Xfs] {
        let (image, mut random) = (Image::create(&directory, system), ChaCha8Rng::seed_from_u64(1));
        let fixed = PATTERNS.iter().map(|(calls, _)| calls.to_string());
        for calls in fixed.chain((0..150).map(|_| random_calls(&mut random))) {
            let real = image.after(&calls);
            let model = on_the_model(&disk, &root, &calls, nothing_on(system));
            // A writeback that a call has started leaves more than the least.
            let is_allowed = |seed| {
                let survivors = Survivors { share: 0.5, seed, ..nothing_on(system) };
                on_the_model(&disk, &root, &calls, survivors) == real
            };
            let is_fixed = PATTERNS.iter().any(|it| it.0 == calls);
            if real != model && (is_fixed || !(0..300).any(is_allowed)) {
                differences.push(format!("{calls}\n  {system}: {real}\n  model: {model}"));
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
