//! Timestamps for log lines: a thread records the size of each log whenever it changes.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, AsRawFd, FromRawFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use nix::libc;
use nix::poll::{PollFd, PollFlags, poll};
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Time;
use splitbrain_support::clock::Clock;

use super::LogFile;

/// Pause after each change, which bounds the cost of a chatty server.
const RESOLUTION: Duration = Duration::from_millis(2);
/// Longest wait for a change, so that the thread notices the end of the run.
const WAIT_MILLISECONDS: u8 = 50;

/// A line of the file: the log had this size at this time.
#[derive(Serialize, Deserialize)]
pub struct LogSize {
    pub log: PathBuf,
    pub size: u64,
    pub time: Time,
}

/// Records until it is dropped.
pub struct Timestamper {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Timestamper {
    /// Watches these logs under `nodes` and writes to `file`. Their present content gets time zero.
    pub fn start(nodes: &Path, logs: &[LogFile], file: &Path, clock: Clock) -> io::Result<Self> {
        let paths: Vec<PathBuf> = logs.iter().map(|log| nodes.join(log.path())).collect();
        let changes = inotify(&paths);
        let open = |(log, path): (&LogFile, &PathBuf)| Ok((log.path(), File::open(path)?, None));
        let logs = logs.iter().zip(&paths).map(open).collect::<io::Result<_>>()?;
        let mut sizes = Sizes { logs, file: File::create(file)? };
        sizes.record(Time::default)?;
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let work = move || {
            let mut is_last = false;
            while !is_last {
                thread::sleep(RESOLUTION);
                if let Some(changes) = &changes {
                    wait(changes);
                }
                is_last = stopped.load(Ordering::Acquire);
                if let Err(error) = sizes.record(|| clock.now()) {
                    return tracing::warn!("cannot record the times of log lines: {error}");
                }
            }
        };
        let thread = thread::Builder::new().name("log-times".into()).spawn(work)?;
        Ok(Timestamper { stop, thread: Some(thread) })
    }
}

impl Drop for Timestamper {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        // A panic has been printed, and costs only timestamps.
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

struct Sizes {
    /// Each with its last recorded size.
    logs: Vec<(PathBuf, File, Option<u64>)>,
    file: File,
}

impl Sizes {
    fn record(&mut self, now: impl Fn() -> Time) -> io::Result<()> {
        let mut lines = Vec::new();
        for (path, log, known) in &mut self.logs {
            let size = log.metadata()?.len();
            if known.replace(size) != Some(size) {
                serde_json::to_writer(
                    &mut lines,
                    &LogSize { log: path.clone(), size, time: now() },
                )?;
                lines.push(b'\n');
            }
        }
        self.file.write_all(&lines)
    }
}

/// A descriptor that becomes readable when one of the files changes. `None` if the user's inotify
/// limits are used up: the caller polls then.
fn inotify(paths: &[PathBuf]) -> Option<File> {
    // SAFETY: a system call without pointers.
    let descriptor = unsafe { libc::inotify_init1(libc::IN_NONBLOCK | libc::IN_CLOEXEC) };
    // SAFETY: the descriptor is new and has no other owner.
    let changes = (descriptor >= 0).then(|| unsafe { File::from_raw_fd(descriptor) })?;
    for path in paths {
        let path = CString::new(path.as_os_str().as_bytes()).ok()?;
        // SAFETY: `path` is a C string that outlives the call.
        if unsafe { libc::inotify_add_watch(changes.as_raw_fd(), path.as_ptr(), libc::IN_MODIFY) }
            < 0
        {
            return None;
        }
    }
    Some(changes)
}

fn wait(mut changes: &File) {
    // After an error or a timeout the sizes are read all the same.
    let _ = poll(&mut [PollFd::new(changes.as_fd(), PollFlags::POLLIN)], WAIT_MILLISECONDS);
    let _ = changes.read(&mut [0; 4096]);
}

/// The sizes of each log over time.
pub(super) fn by_log(entries: Vec<LogSize>) -> BTreeMap<PathBuf, Vec<(u64, Time)>> {
    let mut times: BTreeMap<PathBuf, Vec<(u64, Time)>> = BTreeMap::new();
    for entry in entries {
        let sizes = times.entry(entry.log).or_default();
        // In runs of earlier releases, `echo > /dev/stdout` could truncate the log.
        if sizes.last().is_some_and(|(size, _)| *size > entry.size) {
            sizes.clear();
        }
        sizes.push((entry.size, entry.time));
    }
    times
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::RunFolder;
    use crate::node_logs::sample::server_log;

    #[test]
    fn lines_are_stamped_as_they_arrive_and_the_log_is_untouched() {
        let nodes = tempfile::tempdir().unwrap();
        let (path, file) = (nodes.path().join("n1/log"), nodes.path().join("times"));
        fs::create_dir(nodes.path().join("n1")).unwrap();
        let mut log = File::create(&path).unwrap();
        log.write_all(b"start\n").unwrap();
        let clock = Clock::start();
        let stamper = Timestamper::start(nodes.path(), &[server_log("n1")], &file, clock).unwrap();
        let run = RunFolder::at(nodes.path().into());
        let sizes = || by_log(run.lines_at(&file).unwrap()).remove(Path::new("n1/log")).unwrap();
        let before = clock.now();
        log.write_all(b"one\n").unwrap();
        while sizes().len() < 2 {
            thread::sleep(RESOLUTION);
        }
        let between = clock.now();
        log.write_all(b"two\n").unwrap();
        drop(stamper);
        let [(6, Time(0)), (10, one), (14, two)] = sizes()[..] else { panic!("{:?}", sizes()) };
        assert!(before <= one && one <= between && between <= two);
        assert_eq!(fs::read_to_string(path).unwrap(), "start\none\ntwo\n");
    }
}
