//! Breakpoints, with real processes that are killed in their calls.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use splitbrain_injectors::disk::{ArmedBreakpoint, At, Breakpoint, Disk, FileCall};

use super::{NOTHING, cut_power, with_disk};

/// Makes each kind of call once, and prints a line when one has returned.
const CALLS: &str = "
file = os.open('new', os.O_CREAT | os.O_WRONLY); print('create')
os.write(file, b'abc'); print('write')
os.fsync(file); print('fsync')
os.ftruncate(file, 1); print('truncate')
os.rename('new', 'final'); print('rename')
os.unlink('final'); print('unlink')
";

/// A program whose call is held.
struct Held {
    child: Child,
    armed: ArmedBreakpoint,
    path: PathBuf,
}

impl Held {
    fn at(disk: &Disk, folder: &Path, program: &str, point: (&str, FileCall, At)) -> Held {
        let (sender, hit) = mpsc::channel();
        let breakpoint = Breakpoint { pattern: point.0.into(), call: point.1, at: point.2, nth: 1 };
        let armed = disk.arm(breakpoint, move |path| sender.send(path.to_owned()).unwrap());
        let child = Command::new("python3")
            .args(["-I", "-S", "-u", "-c", &format!("import os\n{program}")])
            .current_dir(folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        Held { child, armed, path: hit.recv_timeout(Duration::from_secs(60)).expect("a hit") }
    }

    /// Returns what the program has printed.
    fn kill(mut self) -> String {
        self.child.kill().unwrap();
        self.armed.fail_calls();
        String::from_utf8(self.child.wait_with_output().unwrap().stdout).unwrap()
    }
}

/// `name=content` of each file.
fn files(folder: &Path) -> String {
    let describe = |path: PathBuf| {
        format!("{}={}", path.file_name().unwrap().display(), fs::read_to_string(&path).unwrap())
    };
    let mut files: Vec<_> =
        fs::read_dir(folder).unwrap().map(|it| describe(it.unwrap().path())).collect();
    files.sort();
    files.join(" ")
}

#[test]
fn a_crash_is_exactly_before_or_after_each_call() {
    with_disk("breakpoints::a_crash_is_exactly_before_or_after_each_call", |disk, folder| {
        use FileCall::{Create, Fsync, Rename, Truncate, Unlink, Write};
        // The files after each call, and what a power cut leaves of them.
        let states = [
            ("", ""),
            ("new=", ""),
            ("new=abc", ""),
            ("new=abc", "new=abc"),
            ("new=a", "new=abc"),
            ("final=a", "new=abc"),
            ("", "new=abc"),
        ];
        let calls = [Create, Write, Fsync, Truncate, Rename, Unlink];
        for (number, call) in calls.into_iter().enumerate() {
            for (at, done) in [(At::Before, number), (At::After, number + 1)] {
                let returned = Held::at(disk, folder, CALLS, ("*", call, at)).kill();
                let earlier: Vec<_> = calls[..number].iter().map(FileCall::to_string).collect();
                assert_eq!(returned.lines().collect::<Vec<_>>(), earlier, "{at} {call}");
                let killed = files(folder);
                cut_power(disk, NOTHING);
                assert_eq!((&*killed, &*files(folder)), states[done], "{at} {call}");
                let _ = fs::remove_file(folder.join("new"));
                disk.sync();
            }
        }
    });
}

#[test]
fn a_released_call_proceeds_and_all_calls_are_counted() {
    with_disk("breakpoints::a_released_call_proceeds_and_all_calls_are_counted", |disk, folder| {
        let program = "os.mkdir('wal'); os.mkdir('wal/1'); os.rename('wal/1', 'wal/2.old')\n\
                       os.rename('wal', 'log'); os.rmdir('log/2.old'); os.fsync(os.open('.', 0))";
        let Held { mut child, armed, path } =
            Held::at(disk, folder, program, ("wal/?", FileCall::Rename, At::Before));
        assert_eq!(path, Path::new("wal/1"));
        drop(armed);
        assert!(child.wait().unwrap().success());
        assert_eq!(
            format!("{:?}", disk.take_call_counts()),
            r#"{Create: {"wal": 1, "wal/*": 1}, Fsync: {".": 1}, Rename: {"log": 1, "wal/*.old": 1}, Unlink: {"log/*.old": 1}}"#
        );
    });
}

/// Neither a write of another thread nor the kernel's copy of the held write survives. Stores to mapped
/// memory do, as after any kill.
#[test]
fn nothing_slips_in_and_nothing_is_lost() {
    with_disk("breakpoints::nothing_slips_in_and_nothing_is_lost", |disk, folder| {
        for name in ["held", "mapped", "other"] {
            fs::write(folder.join(name), "old").unwrap();
            assert_eq!(fs::read(folder.join(name)).unwrap(), b"old");
        }
        let program = "import mmap, threading\n\
            held, mapped, other = (os.open(name, os.O_RDWR) for name in ['held', 'mapped', 'other'])\n\
            memory = mmap.mmap(mapped, 3); memory[:] = b'new'\n\
            def slip(): input(); print('writing'); os.write(other, b'new'); print('written')\n\
            threading.Thread(target=slip).start()\n\
            os.write(held, b'new')";
        let mut held = Held::at(disk, folder, program, ("held", FileCall::Write, At::Before));
        writeln!(held.child.stdin.as_mut().unwrap()).unwrap();
        let mut output = BufReader::new(held.child.stdout.take().unwrap()).lines();
        assert_eq!(output.next().unwrap().unwrap(), "writing");
        std::thread::sleep(Duration::from_millis(100));
        held.kill();
        assert_eq!(output.count(), 0);
        assert_eq!(files(folder), "held=old mapped=new other=old");
        // Drops the page cache.
        disk.sync();
        cut_power(disk, NOTHING);
        assert_eq!(files(folder), "held=old mapped=new other=old");
    });
}
