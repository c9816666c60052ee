//! All processes that have come from a few: a server and what it has started, also what has a session
//! of its own.

use std::collections::BTreeMap;
use std::io;

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::Pid;
use splitbrain_support::process;

/// What the system says of a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Status {
    state: char,
    parent: i32,
    group: i32,
    rss_limit: u64,
}

/// Identifies the descendants of a process even after they daemonize, as PostgreSQL does under Patroni.
///
/// It is a random soft `RLIMIT_RSS`, which children inherit and Linux does not enforce (getrlimit(2)). A
/// cgroup would require privileges, and servers overwrite their environment with their process title.
#[derive(Debug, Clone, Copy)]
pub struct Tag {
    soft: u64,
    hard: u64,
}

impl Tag {
    pub fn random() -> io::Result<Tag> {
        let (_, hard) = getrlimit(Resource::RLIMIT_RSS)?;
        // Large, because a server may size its caches by it.
        let most = hard.min(1 << 62);
        if most < 1 << 20 {
            return Err(io::Error::other("the hard limit of `ulimit -m` is below 1 MiB. Raise it"));
        }
        Ok(Tag { soft: rand::random_range(most / 2..most), hard })
    }

    /// Tags the calling process, with one system call.
    pub fn apply(self) -> io::Result<()> {
        Ok(setrlimit(Resource::RLIMIT_RSS, self.soft, self.hard)?)
    }
}

/// The processes of these groups and all that descend from them, each with its state: `T` stands
/// still. Those that have ended and only wait to be noticed are left out.
pub fn of(groups: &[Pid]) -> io::Result<BTreeMap<i32, char>> {
    with_daemons(groups, &[])
}

/// As [`of`], and also the processes with these tags.
pub fn with_daemons(groups: &[Pid], tags: &[Tag]) -> io::Result<BTreeMap<i32, char>> {
    let all = process::ids()?.filter_map(process::stat).map(|it| {
        (it.pid, Status { state: it.state, parent: it.ppid, group: it.pgrp, rss_limit: it.rsslim })
    });
    Ok(descend(&all.collect(), groups, tags))
}

/// A process and, if it is a shell, the programs that it runs. A shell forwards no signals.
pub fn through_shells(process: i32, family: &BTreeMap<i32, char>) -> Vec<i32> {
    let is_shell = process::stat(process)
        .is_some_and(|it| ["sh", "dash", "bash"].contains(&&*it.comm) || it.comm.ends_with(".sh"));
    let is_child = |other: &&i32| process::stat(other).is_some_and(|it| it.ppid == process);
    let children = family.keys().filter(|it| is_shell && is_child(it));
    [process].into_iter().chain(children.flat_map(|it| through_shells(*it, family))).collect()
}

/// The threads of a process; none if it has ended.
pub fn threads(process: i32) -> Vec<Pid> {
    process::threads(process).into_iter().map(Pid::from_raw).collect()
}

/// Whether all threads of a process have exited. Its main thread may be a zombie long before.
pub fn has_exited(process: i32) -> bool {
    let threads = process::threads(process).into_iter();
    threads
        .filter_map(|thread| process::thread_stat(process, thread))
        .all(|it| process::has_exited(it.state))
}

fn descend(all: &BTreeMap<i32, Status>, groups: &[Pid], tags: &[Tag]) -> BTreeMap<i32, char> {
    let mut found: BTreeMap<i32, char> = BTreeMap::new();
    loop {
        let more: Vec<(i32, char)> = all
            .iter()
            .filter(|(process, _)| !found.contains_key(process))
            .filter(|(_, status)| {
                let is_of_group = groups.iter().any(|group| group.as_raw() == status.group);
                let is_tagged = tags.iter().any(|tag| tag.soft == status.rss_limit);
                is_of_group || is_tagged || found.contains_key(&status.parent)
            })
            .map(|(process, status)| (*process, status.state))
            .collect();
        if more.is_empty() {
            found.retain(|_, state| !process::has_exited(*state));
            return found;
        }
        found.extend(more);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn children_belong_to_it_in_whatever_session_they_are() {
        let all = [
            (10, 'S', 1, 10),
            (11, 'T', 10, 11),
            (12, 'S', 11, 12),
            (13, 'Z', 10, 10),
            (20, 'S', 1, 20),
        ];
        let all = all
            .map(|(id, state, parent, group)| (id, Status { state, parent, group, rss_limit: 0 }));
        let found = descend(&all.into(), &[Pid::from_raw(10)], &[]);
        assert_eq!(found, BTreeMap::from([(10, 'S'), (11, 'T'), (12, 'S')]));
    }
}
