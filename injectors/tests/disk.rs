//! The disk as programs see it, through the kernel. Requires /dev/fuse.

mod breakpoints;
mod file_systems;
mod model;

use std::collections::BTreeSet;
use std::env;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use model::Model;
use nix::errno::Errno;
use nix::fcntl::{FallocateFlags, fallocate};
use nix::libc;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use splitbrain_injectors::disk::{Call, Disk, FileCall, FileSystem, Lost, Survivors, Trouble};

/// On ext4.
const NOTHING: Survivors = Survivors { share: 0.0, seed: 0, file_system: Some(FileSystem::Ext4) };

/// Whether the disk has reported a failure of its own. Each test has its own process.
static HAS_FAILED: AtomicBool = AtomicBool::new(false);

fn cut_power(disk: &Disk, survivors: Survivors) -> Lost {
    disk.power_off();
    disk.power_on(survivors).unwrap()
}

/// Runs a test where an ordinary user may mount, with a disk of its own.
#[track_caller]
fn with_disk(test: &str, body: impl FnOnce(&Disk, &Path)) {
    const INSIDE: &str = "SPLITBRAIN_TEST_FOLDER";
    if let Some(folder) = env::var_os(INSIDE) {
        let (data, behind) = (Path::new(&folder).join("data"), Path::new(&folder).join("behind"));
        let on_failure = |_: &io::Error| HAS_FAILED.store(true, Ordering::SeqCst);
        let disk = Disk::mount_monitored(&data, &behind, on_failure).expect("a disk");
        return body(&disk, &data);
    }
    let folder: PathBuf = env::temp_dir().join(format!("splitbrain-{test}-{}", std::process::id()));
    fs::create_dir_all(folder.join("data")).unwrap();
    fs::create_dir_all(folder.join("behind")).unwrap();
    let status = Command::new("unshare")
        .args(["--user", "--map-root-user", "--mount"])
        .arg(env::current_exe().unwrap())
        .args(["--exact", test, "--nocapture"])
        .env(INSIDE, &folder)
        .status();
    let left = fs::read_dir(folder.join("data")).unwrap().count();
    fs::remove_dir_all(&folder).unwrap();
    assert!(status.unwrap().success());
    assert_eq!(left, 0);
}

/// Synced data and committed changes are there after a power cut, and nothing else.
#[test]
fn what_was_synced_is_there_and_nothing_else() {
    with_disk("what_was_synced_is_there_and_nothing_else", |disk, folder| {
        let mut random = ChaCha8Rng::seed_from_u64(7);
        let mut model = Model::default();
        for round in 0..120 {
            for _ in 0..40 {
                model.step(disk, folder, &mut random);
            }
            assert_eq!(model::read(folder), model.now(), "before power cut {round}");
            cut_power(disk, NOTHING);
            model.cut_power();
            assert_eq!(model::read(folder), model.now(), "after power cut {round}");
        }
    });
}

/// Memory that was shared with a killed program, and what was written without a call of its own to sync.
#[test]
fn only_what_was_asked_for_is_synced() {
    with_disk("only_what_was_asked_for_is_synced", |disk, folder| {
        let (mapped, direct) = (folder.join("mapped"), folder.join("direct"));
        fs::write(&mapped, [b'a'; 8192]).unwrap();
        fs::write(&direct, [b'a'; 10]).unwrap();
        disk.sync();
        let options = File::options().write(true).custom_flags(libc::O_DSYNC).clone();
        options.open(&direct).unwrap().write_all_at(b"sync", 0).unwrap();
        // Half of it is synced, then it is killed.
        let program = "import mmap, os, sys\n\
            file = open(sys.argv[1], 'r+b'); memory = mmap.mmap(file.fileno(), 8192)\n\
            memory[0:4] = b'sync'; memory.flush(); memory[4096:4099] = b'not'\n\
            os.kill(os.getpid(), 9)";
        Command::new("python3").args(["-c", program]).arg(&mapped).status().unwrap();
        assert_eq!(&fs::read(&mapped).unwrap()[4096..4100], b"nota");
        assert_eq!(cut_power(disk, NOTHING).sectors, 1);
        let found = fs::read(&mapped).unwrap();
        assert_eq!((&found[..5], &found[4096..4100]), (&b"synca"[..], &b"aaaa"[..]));
        assert_eq!(fs::read(&direct).unwrap(), b"syncaaaaaa");
    });
}

/// The kernel writes mapped pages back only after the power cut.
#[test]
fn stores_to_mapped_memory_are_unsynced_data() {
    with_disk("stores_to_mapped_memory_are_unsynced_data", |disk, folder| {
        let path = folder.join("mapped");
        let program = "import mmap, sys\n\
            file = open(sys.argv[1], 'r+b'); memory = mmap.mmap(file.fileno(), 3)\n\
            memory[:] = b'new'; print(flush=True); input()";
        for (share, expected, sectors) in [(0.0, b"old", (1, 0)), (1.0, b"new", (0, 1))] {
            fs::write(&path, "old").unwrap();
            disk.sync();
            let mut writer = Command::new("python3");
            writer.args(["-c", program]).arg(&path).stdin(Stdio::piped()).stdout(Stdio::piped());
            let mut writer = writer.spawn().unwrap();
            writer.stdout.take().unwrap().read_exact(&mut [0]).unwrap();
            disk.power_off();
            writer.kill().unwrap();
            writer.wait().unwrap();
            let lost = disk.power_on(Survivors { share, ..NOTHING }).unwrap();
            assert_eq!((lost.sectors, lost.survived), sectors);
            assert_eq!(fs::read(&path).unwrap(), expected);
        }
    });
}

#[test]
fn a_synchronous_write_fails_with_its_sync_and_is_lost() {
    with_disk("a_synchronous_write_fails_with_its_sync_and_is_lost", |disk, folder| {
        let path = folder.join("file");
        fs::write(&path, "old").unwrap();
        disk.sync();
        let file = File::options().write(true).custom_flags(libc::O_DSYNC).open(&path).unwrap();
        disk.begin(Trouble::Errors(Call::Fsync)).unwrap();
        file.write_all_at(b"new", 0).unwrap_err();
        disk.end(Trouble::Errors(Call::Fsync)).unwrap();
        drop(file);
        let failed = disk.take_failed_calls().remove(0);
        assert_eq!((failed.call, &*failed.path), (FileCall::Fsync, "file"));
        cut_power(disk, NOTHING);
        assert_eq!(fs::read(&path).unwrap(), b"old");
    });
}

/// Nobody was told that it is synced.
#[test]
fn a_sync_under_way_does_not_count() {
    with_disk("a_sync_under_way_does_not_count", |disk, folder| {
        let path = folder.join("file");
        fs::write(&path, "old").unwrap();
        disk.sync();
        disk.begin(Trouble::Slow(Duration::from_secs(1))).unwrap();
        let file = File::options().write(true).open(&path).unwrap();
        file.write_all_at(b"new", 0).unwrap();
        let sync = std::thread::spawn(move || file.sync_all());
        std::thread::sleep(Duration::from_millis(100));
        disk.power_off();
        assert!(sync.join().unwrap().is_err());
        disk.power_on(NOTHING).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"old");
    });
}

#[test]
fn sectors_survive_one_by_one() {
    with_disk("sectors_survive_one_by_one", |disk, folder| {
        let path = folder.join("file");
        let torn = |seed| {
            fs::write(&path, [b'a'; 9_000]).unwrap();
            disk.sync();
            let file = File::options().write(true).open(&path).unwrap();
            file.write_all_at(&[b'b'; 19_000], 1_000).unwrap();
            drop(file);
            let lost = cut_power(disk, Survivors { share: 0.5, seed, ..NOTHING });
            (lost, fs::read(&path).unwrap())
        };
        let (lost, found) = torn(1);
        assert_eq!(lost.sectors + lost.survived, 20_000_u64.div_ceil(512) - 1);
        assert!(lost.sectors > 5 && lost.survived > 5, "{lost:?}");
        assert!((9_000..=20_000).contains(&found.len()), "{}", found.len());
        for (number, sector) in found.chunks(512).enumerate() {
            let byte = |at: usize, is_new: bool| match number * 512 + at {
                at if is_new && at >= 1_000 => b'b',
                at if at < 9_000 => b'a',
                _ => 0,
            };
            let is = |new| sector.iter().enumerate().all(|(at, found)| *found == byte(at, new));
            assert!(is(true) || is(false), "sector {number}");
        }
        assert_eq!(torn(1), (lost, found.clone()));
        assert_ne!(torn(2).1, found);
    });
}

/// The blocks that a file gives back are not written over before the disk knows that it did.
#[test]
fn what_was_cut_off_comes_back_whole() {
    with_disk("what_was_cut_off_comes_back_whole", |disk, folder| {
        let path = folder.join("file");
        let mut old_files = 0;
        for seed in 0..12 {
            fs::write(&path, [b'a'; 50_000]).unwrap();
            disk.sync();
            fs::write(&path, [b'b'; 60_000]).unwrap();
            cut_power(disk, Survivors { share: 0.5, seed, ..NOTHING });
            let found = fs::read(&path).unwrap();
            assert!(found == [b'a'; 50_000] || !found.contains(&b'a'), "seed {seed}");
            old_files += usize::from(found.contains(&b'a'));
        }
        assert!((1..12).contains(&old_files), "{old_files}");
    });
}

#[test]
fn a_truncation_survives_in_order_with_directory_changes() {
    with_disk("a_truncation_survives_in_order_with_directory_changes", |disk, folder| {
        let [log, before, after] = ["log", "before", "after"].map(|name| folder.join(name));
        let mut found = BTreeSet::new();
        for seed in 0..30 {
            fs::write(&log, [b'a'; 9_000]).unwrap();
            let _ = [&before, &after].map(fs::remove_file);
            disk.sync();
            File::create(&before).unwrap();
            File::options().write(true).open(&log).unwrap().set_len(10).unwrap();
            File::create(&after).unwrap();
            cut_power(disk, Survivors { share: 0.5, seed, ..NOTHING });
            found.insert((before.exists(), fs::read(&log).unwrap().len(), after.exists()));
        }
        let prefixes =
            [(false, 9_000, false), (true, 9_000, false), (true, 10, false), (true, 10, true)];
        assert_eq!(found, prefixes.into());
    });
}

#[test]
fn calls_fail_while_they_are_to_and_are_counted() {
    with_disk("calls_fail_while_they_are_to_and_are_counted", |disk, folder| {
        let path = folder.join("file");
        fs::write(&path, "synced").unwrap();
        let file = File::options().read(true).write(true).open(&path).unwrap();
        let read = || file.read_at(&mut [0; 6], 0).map(drop);
        let write = || file.write_at(b"again", 0).map(drop);
        let sync = || file.sync_data();
        let calls: [(Call, &dyn Fn() -> io::Result<()>); 3] =
            [(Call::Read, &read), (Call::Write, &write), (Call::Fsync, &sync)];
        for (failing, _) in calls {
            let trouble = Trouble::Errors(failing);
            disk.begin(trouble).unwrap();
            for (call, do_it) in calls {
                let error = do_it().err().and_then(|error| error.raw_os_error());
                let expected = (call == failing).then_some(Errno::EIO as i32);
                assert_eq!(error, expected, "{call:?} while {failing:?} fails");
            }
            // The kernel may try to read twice.
            let met = disk.end(trouble).unwrap();
            assert!(met == 1 || met == 2 && failing == Call::Read, "{failing:?}: {met}");
        }
        sync().unwrap();
    });
}

#[test]
fn a_slow_disk_lets_only_those_wait_who_need_it() {
    with_disk("a_slow_disk_lets_only_those_wait_who_need_it", |disk, folder| {
        let took = |call: &dyn Fn()| {
            let began = Instant::now();
            call();
            began.elapsed()
        };
        let delay = Duration::from_millis(200);
        disk.begin(Trouble::Slow(delay)).unwrap();
        let path = folder.join("file");
        let file = File::options().create(true).write(true).truncate(false).open(&path).unwrap();
        assert!(took(&|| file.write_all_at(b"new", 0).unwrap()) < delay);
        // Eight at once take no longer than one.
        let files: Vec<File> =
            (0..8).map(|number| File::create(folder.join(number.to_string())).unwrap()).collect();
        let all = took(&|| {
            std::thread::scope(|scope| {
                for file in &files {
                    scope.spawn(|| file.sync_all().unwrap());
                }
            });
        });
        assert!((delay..delay * 4).contains(&all), "{all:?}");
        assert_eq!(disk.end(Trouble::Slow(delay)).unwrap(), 8);
    });
}

#[test]
fn a_full_disk_takes_what_needs_no_more_room() {
    with_disk("a_full_disk_takes_what_needs_no_more_room", |disk, folder| {
        fs::write(folder.join("old"), [1; 100_000]).unwrap();
        disk.sync();
        disk.begin(Trouble::Full).unwrap();
        let old = File::options().write(true).open(folder.join("old")).unwrap();
        old.write_all_at(&[2; 100_000], 0).unwrap();
        let mut new = File::create(folder.join("new")).unwrap();
        let error = new.write_all(&[3; 10_000]).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        old.set_len(0).unwrap();
        drop((old, new));
        // The old contents need their room again.
        cut_power(disk, NOTHING);
        assert!(fs::read(folder.join("old")).unwrap() == [1; 100_000]);
        assert!(fs::write(folder.join("new"), [3; 10_000]).is_err());
        assert!(disk.end(Trouble::Full).unwrap() >= 2);
        fs::write(folder.join("new"), [3; 10_000]).unwrap();
    });
}

#[test]
fn an_empty_disk_can_be_full() {
    with_disk("an_empty_disk_can_be_full", |disk, folder| {
        disk.begin(Trouble::Full).unwrap();
        let error = fs::write(folder.join("new"), [3; 100_000]).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        assert!(disk.end(Trouble::Full).unwrap() >= 1);
        fs::write(folder.join("new"), [3; 100_000]).unwrap();
    });
}

#[test]
fn a_truncation_removes_data_and_survives_a_power_cut() {
    with_disk("a_truncation_removes_data_and_survives_a_power_cut", |disk, folder| {
        let path = folder.join("1.wal");
        let file = File::create(&path).unwrap();
        file.write_all_at(&[&[b'x'; 9000][..], &[0; 5000]].concat(), 0).unwrap();
        file.set_len(1 << 20).unwrap();
        File::create(folder.join("2.wal")).unwrap();
        disk.sync();
        file.write_all_at(b"unsynced", 0).unwrap();
        drop(file);
        let truncation = disk.truncate("*.wal", Some(1000), 0).unwrap().unwrap();
        assert_eq!((&*truncation.file, truncation.length), (Path::new("1.wal"), 8000));
        assert_eq!(fs::metadata(&path).unwrap().len(), 8000);
        cut_power(disk, NOTHING);
        assert_eq!(fs::read(&path).unwrap(), [b'x'; 8000]);
        let drawn = disk.truncate("*.wal", None, 7).unwrap().unwrap();
        assert!((1..=4000).contains(&drawn.lost), "{drawn:?}");
        assert_eq!(disk.truncate("2.wal", None, 7).unwrap(), None);
    });
}

#[test]
fn as_many_bits_flip_as_asked_where_something_is_written() {
    with_disk("as_many_bits_flip_as_asked_where_something_is_written", |disk, folder| {
        fs::create_dir(folder.join("wal")).unwrap();
        let file = File::create(folder.join("wal/1.wal")).unwrap();
        file.set_len(1 << 20).unwrap();
        file.write_all_at(&[b'x'; 4096], 8192).unwrap();
        fs::write(folder.join("other"), "x").unwrap();
        let flips = disk.flip("*.wal", 3, 5).unwrap();
        assert_eq!(flips.len(), 3);
        let found = fs::read(folder.join("wal/1.wal")).unwrap();
        for flip in &flips {
            assert_eq!(flip.file, Path::new("wal/1.wal"));
            assert!((8192..12_288).contains(&flip.byte), "{flip:?}");
        }
        let flipped: u32 = found[8192..12_288].iter().map(|byte| (byte ^ b'x').count_ones()).sum();
        assert_eq!(flipped, 3);
        assert_eq!(fs::read(folder.join("other")).unwrap(), b"x");
        let error = disk.flip("*.log", 3, 5).unwrap_err().to_string();
        assert_eq!(error, "cannot flip bits: no file that matches `*.log` contains data");
    });
}

#[test]
fn by_default_a_file_that_was_renamed_before_its_sync_is_empty_and_named() {
    let test = "by_default_a_file_that_was_renamed_before_its_sync_is_empty_and_named";
    with_disk(test, |disk, folder| {
        fs::write(folder.join("state"), "old").unwrap();
        disk.sync();
        fs::write(folder.join("temporary"), "new").unwrap();
        fs::rename(folder.join("temporary"), folder.join("state")).unwrap();
        File::open(folder).unwrap().sync_all().unwrap();
        disk.power_off();
        let mut damage = disk.power_on_with_damage(Survivors::default()).unwrap();
        assert_eq!(damage.files[0].only_on, Some(FileSystem::Xfs));
        assert_eq!(damage.files.remove(0).renamed.unwrap().from, "temporary");
        assert_eq!(fs::read(folder.join("state")).unwrap(), b"");
        assert_eq!(disk.never_synced(), [(FileCall::Write, "state".into())].into());
    });
}

#[test]
fn zero_range_zeroes_and_extends_a_file() {
    with_disk("zero_range_zeroes_and_extends_a_file", |disk, folder| {
        let path = folder.join("file");
        fs::write(&path, "abcdef").unwrap();
        disk.sync();
        let file = File::options().write(true).open(&path).unwrap();
        let zero = FallocateFlags::FALLOC_FL_ZERO_RANGE;
        fallocate(&file, zero | FallocateFlags::FALLOC_FL_KEEP_SIZE, 5, 100).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"abcde\0");
        fallocate(&file, zero, 3, 5).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"abc\0\0\0\0\0");
        drop(file);
        cut_power(disk, NOTHING);
        assert_eq!(fs::read(&path).unwrap(), b"abcdef");
    });
}

#[test]
fn retrying_a_failed_fsync_does_not_write_its_blocks() {
    with_disk("retrying_a_failed_fsync_does_not_write_its_blocks", |disk, folder| {
        let path = folder.join("file");
        fs::write(&path, [b'a'; 8192]).unwrap();
        disk.sync();
        let file = File::options().write(true).open(&path).unwrap();
        file.write_all_at(&[b'b'; 12_288], 0).unwrap();
        disk.begin(Trouble::Errors(Call::Fsync)).unwrap();
        file.sync_data().unwrap_err();
        disk.end(Trouble::Errors(Call::Fsync)).unwrap();
        // One byte makes its whole block dirty again.
        file.write_all_at(b"b", 5_000).unwrap();
        file.sync_data().unwrap();
        drop(file);
        assert!(fs::read(&path).unwrap() == [b'b'; 12_288]);
        cut_power(disk, Survivors { share: 1.0, ..NOTHING });
        assert!(fs::read(&path).unwrap() == [[b'a'; 4096], [b'b'; 4096], [0; 4096]].concat());
    });
}

#[test]
fn a_waiting_sync_is_released_when_the_fault_ends() {
    with_disk("a_waiting_sync_is_released_when_the_fault_ends", |disk, folder| {
        let slow = Trouble::Slow(Duration::from_secs(60));
        let file = File::create(folder.join("file")).unwrap();
        disk.begin(slow).unwrap();
        let began = Instant::now();
        let sync = std::thread::spawn(move || file.sync_all());
        std::thread::sleep(Duration::from_secs(1));
        assert!(!sync.is_finished());
        assert_eq!(disk.end(slow).unwrap(), 1);
        sync.join().unwrap().unwrap();
        assert!(began.elapsed() < Duration::from_secs(30));
    });
}

#[test]
fn a_power_cut_names_the_files_that_lost_data() {
    with_disk("a_power_cut_names_the_files_that_lost_data", |disk, folder| {
        let damage = || {
            disk.power_off();
            disk.power_on_with_damage(NOTHING).unwrap()
        };
        fs::create_dir(folder.join("wal")).unwrap();
        for name in ["wal/log", "removed", "untouched"] {
            fs::write(folder.join(name), "old").unwrap();
        }
        disk.sync();
        assert!(!damage().was_written);
        for name in ["wal/log", "removed"] {
            let mut file = File::options().append(true).open(folder.join(name)).unwrap();
            file.write_all(&[b'x'; 1_000]).unwrap();
        }
        fs::remove_file(folder.join("removed")).unwrap();
        fs::write(folder.join("created"), "12345").unwrap();
        fs::rename(folder.join("untouched"), folder.join("wal/moved")).unwrap();
        let damage = damage();
        assert_eq!(
            Vec::from_iter(damage.undone.iter().map(|it| it.change.to_string())),
            ["rename of untouched to wal/moved", "creation of created", "removal of removed"]
        );
        let mut files: Vec<_> = damage.files.iter().map(|file| (&*file.path, file.bytes)).collect();
        files.sort();
        assert_eq!(files, [("created", 5), ("removed", 1_000), ("wal/log", 1_000)]);
        assert!(damage.was_written);
    });
}

#[test]
fn a_file_costs_one_descriptor_and_running_out_is_reported() {
    with_disk("a_file_costs_one_descriptor_and_running_out_is_reported", |_, folder| {
        let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
        // The writer has its own descriptors, so only the disk can run out.
        let write = |files: u32| {
            let script = format!("for i in $(seq {files}); do echo x > $0/$i || exit 1; done");
            Command::new("sh").args(["-c", &script]).arg(folder).status().unwrap().success()
        };
        setrlimit(Resource::RLIMIT_NOFILE, 200, hard).unwrap();
        assert!(write(150) && !HAS_FAILED.load(Ordering::SeqCst));
        assert!(!write(250) && HAS_FAILED.load(Ordering::SeqCst));
        setrlimit(Resource::RLIMIT_NOFILE, hard, hard).unwrap();
    });
}
