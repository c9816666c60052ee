//! What `/proc` shows of a process on this host.

use std::fmt::Display;
use std::ops::Range;
use std::time::Duration;
use std::{fs, io};

pub use procfs::process::Stat;
use procfs::process::{FDTarget, LimitValue, Limits, Process, SmapsRollup, Status, all_processes};
use procfs::{FromRead, ProcessCGroups, WithCurrentSystemInfo};

use crate::cpu::TICK;

/// The IDs of all processes. One that exits during the listing may be missing.
pub fn ids() -> io::Result<impl Iterator<Item = u32>> {
    let all = all_processes().map_err(io::Error::other)?;
    Ok(all.flatten().map(|process| process.pid as u32))
}

/// The IDs of its threads. Empty if it is gone.
pub fn threads(id: i32) -> Vec<i32> {
    let tasks = Process::new(id).and_then(|process| process.tasks());
    tasks.into_iter().flatten().flatten().map(|task| task.tid).collect()
}

/// `None` if it is gone.
pub fn stat(id: impl Display) -> Option<Stat> {
    read(id, "stat")
}

/// `None` if the thread is gone.
pub fn thread_stat(id: i32, thread: i32) -> Option<Stat> {
    read(id, &format!("task/{thread}/stat"))
}

/// Whether a process or thread has exited, and only waits for its parent to notice.
pub fn has_exited(state: char) -> bool {
    matches!(state, 'Z' | 'X')
}

/// Its CPU time with that of the children that it has waited for, and its resident bytes.
pub fn usage(stat: &Stat) -> (Duration, u64) {
    let ticks = (stat.utime + stat.stime).saturating_add_signed(stat.cutime + stat.cstime);
    (TICK * ticks as u32, stat.rss_bytes().get())
}

/// Its resident bytes, in which a shared page counts in proportion to the number of its users.
pub fn proportional_memory(id: impl Display) -> Option<u64> {
    let rollup: SmapsRollup = read(id, "smaps_rollup")?;
    rollup.memory_map_rollup.iter().next()?.extension.map.get("Pss").copied()
}

/// The inodes of its open sockets.
pub(crate) fn sockets(id: i32) -> impl Iterator<Item = u64> {
    let files = Process::new(id).and_then(|process| process.fd());
    files.into_iter().flatten().flatten().filter_map(|file| match file.target {
        FDTarget::Socket(inode) => Some(inode),
        _ => None,
    })
}

/// The kernel's name for it, which has at most 15 bytes. `None` if it is gone.
pub fn name(id: impl Display) -> Option<String> {
    Some(fs::read_to_string(format!("/proc/{id}/comm")).ok()?.trim_end().into())
}

/// Its program and arguments. Empty if it is gone or a zombie.
pub fn command_line(id: impl Display) -> Vec<String> {
    // `procfs` would drop empty arguments, and fail on bytes that are not UTF-8.
    let line = fs::read(format!("/proc/{id}/cmdline")).unwrap_or_default();
    String::from_utf8_lossy(&line).split_terminator('\0').map(String::from).collect()
}

/// Its effective user ID.
pub fn user(id: impl Display) -> Option<u32> {
    read(id, "status").map(|status: Status| status.euid)
}

/// What a process inherits from its parent, apart from its environment.
#[derive(Debug, Default)]
pub struct Privileges {
    pub user: u32,
    pub group: u32,
    pub groups: Vec<u32>,
    pub umask: u32,
    /// The soft limit.
    pub open_files: u64,
}

impl Privileges {
    /// From the files `status` and `limits` of a process, which may be on another host.
    pub fn parse(status: &[u8], limits: &[u8]) -> Option<Privileges> {
        let (status, limits) = (Status::from_read(status).ok()?, Limits::from_read(limits).ok()?);
        let LimitValue::Value(open_files) = limits.max_open_files.soft_limit else { return None };
        let Status { euid: user, egid: group, groups, umask, .. } = status;
        Some(Privileges { user, group, groups, umask: umask.unwrap_or(0o022), open_files })
    }
}

/// Its path in the cgroup2 hierarchy.
pub fn cgroup(id: impl Display) -> Option<String> {
    let groups: ProcessCGroups = read(id, "cgroup")?;
    groups.into_iter().find(|group| group.hierarchy == 0).map(|group| group.pathname)
}

/// When it started, in clock ticks since boot. `None` if it is gone or a zombie.
pub fn start_time(id: impl Display) -> Option<u64> {
    stat(id).filter(|stat| !has_exited(stat.state)).map(|stat| stat.starttime)
}

/// The addresses of this process's arguments.
pub fn own_arguments() -> Option<Range<usize>> {
    let stat = stat("self")?;
    Some(stat.arg_start?.try_into().ok()?..stat.arg_end?.try_into().ok()?)
}

/// `None` if the process is gone, or if the file lacks a field that `procfs` expects.
pub(crate) fn read<T: FromRead>(id: impl Display, file: &str) -> Option<T> {
    T::from_file(format!("/proc/{id}/{file}")).ok()
}

#[cfg(test)]
mod tests {
    use std::os::unix::ffi::OsStrExt;
    use std::process::{Command, Stdio};

    use nix::sys::wait::{Id, WaitPidFlag, waitid};
    use nix::unistd::{Pid, geteuid};

    use super::*;

    /// `procfs` rejects a file that lacks one of its fields, so this fails on a kernel that has dropped one.
    #[test]
    fn the_files_of_this_process_are_read() {
        let id = std::process::id();
        assert!(ids().unwrap().any(|it| it == id));
        assert!(threads(id as i32).contains(&(id as i32)));
        assert_eq!(thread_stat(id as i32, id as i32).unwrap().pid, id as i32);
        assert_eq!(user(id), Some(geteuid().as_raw()));
        assert!(proportional_memory(id).unwrap() > 1 << 16);
        assert!(usage(&stat(id).unwrap()).1 > 1 << 20);
        let length: usize = std::env::args_os().map(|it| it.len() + 1).sum();
        assert_eq!(own_arguments().unwrap().len(), length);
        let groups = fs::read_to_string("/proc/self/cgroup").unwrap();
        assert_eq!(cgroup(id).as_deref(), groups.lines().find_map(|it| it.strip_prefix("0::")));
    }

    #[test]
    fn a_process_of_any_name_has_a_start_time_until_it_exits() {
        let directory = tempfile::tempdir().unwrap();
        let program = directory.path().join(std::ffi::OsStr::from_bytes(b"a) Z (\xff"));
        std::os::unix::fs::symlink("/bin/sh", &program).unwrap();
        let mut child = Command::new(program).stdin(Stdio::piped()).spawn().unwrap();
        let id = child.id();
        assert!(start_time(id) >= start_time("self") && start_time(id).is_some());
        child.kill().unwrap();
        waitid(Id::Pid(Pid::from_raw(id as i32)), WaitPidFlag::WEXITED | WaitPidFlag::WNOWAIT)
            .unwrap();
        assert_eq!((stat(id).map(|it| it.state), start_time(id)), (Some('Z'), None));
        child.wait().unwrap();
        assert!(stat(id).is_none() && threads(id as i32).is_empty());
    }
}
