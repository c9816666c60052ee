//! All processes that have come from a few: a server and what it has started, also what has a session
//! of its own.

use std::collections::BTreeMap;
use std::fs;
use std::io;

use nix::unistd::Pid;

/// The states of a thread that has exited.
const EXITED: [char; 2] = ['Z', 'X'];

/// What the system says of a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Status {
    state: char,
    parent: i32,
    group: i32,
}

/// The processes of these groups and all that descend from them, each with its state: `T` stands
/// still. Those that have ended and only wait to be noticed are left out.
pub fn of(groups: &[Pid]) -> io::Result<BTreeMap<i32, char>> {
    let mut all = BTreeMap::new();
    for entry in fs::read_dir("/proc")? {
        let Some(process) = entry?.file_name().to_str().and_then(|name| name.parse().ok()) else {
            continue;
        };
        // One that has ended meanwhile has no file any more.
        let stat = fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
        all.extend(parse(&stat).map(|status| (process, status)));
    }
    Ok(descend(&all, groups))
}

/// The threads of a process; none if it has ended.
pub fn threads(process: i32) -> Vec<Pid> {
    let tasks = fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    let number = |task: fs::DirEntry| task.file_name().to_str()?.parse().ok();
    tasks.filter_map(number).map(Pid::from_raw).collect()
}

/// Whether all threads of a process have exited. Its main thread may be a zombie long before.
pub fn has_exited(process: i32) -> bool {
    threads(process).into_iter().all(|thread| {
        let stat = fs::read_to_string(format!("/proc/{process}/task/{thread}/stat"));
        parse(&stat.unwrap_or_default()).is_none_or(|status| EXITED.contains(&status.state))
    })
}

/// `4711 (name (of it)) S 1 4711 ...`.
fn parse(stat: &str) -> Option<Status> {
    let mut words = stat.rsplit_once(')')?.1.split_whitespace();
    let state = words.next()?.chars().next()?;
    let mut number = || words.next()?.parse().ok();
    Some(Status { state, parent: number()?, group: number()? })
}

fn descend(all: &BTreeMap<i32, Status>, groups: &[Pid]) -> BTreeMap<i32, char> {
    let mut found: BTreeMap<i32, char> = BTreeMap::new();
    loop {
        let more: Vec<(i32, char)> = all
            .iter()
            .filter(|(process, _)| !found.contains_key(process))
            .filter(|(_, status)| {
                let is_of_group = groups.iter().any(|group| group.as_raw() == status.group);
                is_of_group || found.contains_key(&status.parent)
            })
            .map(|(process, status)| (*process, status.state))
            .collect();
        if more.is_empty() {
            found.retain(|_, state| !EXITED.contains(state));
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
        let stats = [
            "10 (postgres) S 1 10 10 0",
            "11 (postgres: (a b) c) T 10 11 11 0",
            "12 (sleep) S 11 12 12 0",
            "13 (gone) Z 10 10 10 0",
            "20 (other) S 1 20 20 0",
        ];
        let all = stats.iter().map(|stat| {
            let process = stat.split(' ').next().unwrap().parse().unwrap();
            (process, parse(stat).unwrap())
        });
        let found = descend(&all.collect(), &[Pid::from_raw(10)]);
        assert_eq!(found, BTreeMap::from([(10, 'S'), (11, 'T'), (12, 'S')]));
        assert_eq!(parse(""), None);
    }
}
