//! A control group for each node, which limits its memory, so that a neighbour in it can take what there is.
//!
//! The groups are made before the sandbox is entered, and removed by the same process when the sandbox is gone
//! with all that was in it. If that process is killed too they are left, empty, until the next such run or
//! `splitbrain heal`.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::thread::sleep;
use std::time::{Duration, Instant};

use nix::fcntl::{OFlag, open};
use nix::sys::stat::Mode;
use nix::unistd::write;
use splitbrain_checkers::history::Name;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::Child;
use tokio::time::timeout;

/// What a node and its neighbour have together.
pub const LIMIT: u64 = 1 << 30;

/// Our groups: `splitbrain-memory-PROCESS-NODE`.
const PREFIX: &str = "splitbrain-memory-";
/// How long the kernel may take until a group without processes can be removed.
const EMPTY_WITHIN: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(10);
/// How long a neighbour may take until it has its memory.
const TAKEN_WITHIN: Duration = Duration::from_secs(30);

/// The groups of a run's nodes, which go with this value.
#[derive(Debug)]
pub struct MemoryGroups(BTreeMap<Name, Arc<MemoryGroup>>);

/// The memory of a node.
#[derive(Debug)]
pub struct MemoryGroup {
    folder: PathBuf,
    version: Version,
    /// Who writes 0 into it is in the group.
    processes: File,
}

/// A program that has taken memory of a node, until this is dropped.
#[derive(Debug)]
pub struct Neighbour {
    process: Child,
    /// How many processes the kernel had ended before, for want of memory.
    ended_before: u64,
}

/// Of the kernel's interface.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Version {
    One,
    Two,
}

impl MemoryGroups {
    /// Makes a group for each of the nodes, and tries one.
    ///
    /// # Errors
    /// Why this machine or this user cannot have them.
    pub fn make(nodes: &[Name]) -> Result<MemoryGroups, String> {
        let needed = LIMIT * nodes.len() as u64;
        let free = splitbrain_support::memory::available()
            .ok_or("cannot read MemAvailable from /proc/meminfo")?;
        if free < needed {
            let (needed, free) = (needed >> 20, free >> 20);
            return Err(format!("{needed} MiB are required, but only {free} MiB are free"));
        }
        let (parent, version) = here()?;
        remove_left(&parent);
        let mut groups = MemoryGroups(BTreeMap::new());
        for node in nodes {
            let folder = parent.join(format!("{PREFIX}{}-{node}", std::process::id()));
            let group = MemoryGroup::make(folder, version)?;
            groups.0.insert(node.clone(), Arc::new(group));
        }
        groups.0.values().next().map_or(Ok(()), |group| group.try_out())?;
        Ok(groups)
    }

    pub fn of(&self, node: &str) -> Option<Arc<MemoryGroup>> {
        self.0.get(node).cloned()
    }
}

impl MemoryGroup {
    fn make(folder: PathBuf, version: Version) -> Result<MemoryGroup, String> {
        let failed = |error| format!("{}: {error}", folder.display());
        fs::create_dir(&folder).map_err(failed)?;
        let made = || {
            let limit = LIMIT.to_string();
            // What is swapped out would be no memory that is missing. Not every kernel counts that.
            let (with, without) = match version {
                Version::One => (("memory.limit_in_bytes", &*limit), "memory.memsw.limit_in_bytes"),
                Version::Two => (("memory.max", &*limit), "memory.swap.max"),
            };
            fs::write(folder.join(with.0), with.1)?;
            if folder.join(without).exists() {
                let most = if version == Version::One { &limit } else { "0" };
                fs::write(folder.join(without), most)?;
            }
            OpenOptions::new().write(true).open(folder.join("cgroup.procs"))
        };
        match made() {
            Ok(processes) => Ok(MemoryGroup { folder, version, processes }),
            Err(error) => {
                let _ = fs::remove_dir(&folder);
                Err(failed(error))
            }
        }
    }

    /// Puts a process into it, which ends at once.
    fn try_out(self: &Arc<MemoryGroup>) -> Result<(), String> {
        let (group, mut command) = (Arc::clone(self), Command::new("sh"));
        // SAFETY: `enter` makes system calls only.
        unsafe { command.pre_exec(move || group.enter()) };
        let tried = command.args(["-c", ":"]).stdin(Stdio::null()).status();
        tried.map(drop).map_err(|error| format!("{}: {error}", self.folder.display()))
    }

    /// Puts the calling process into the group. It makes system calls only.
    ///
    /// # Errors
    /// If the kernel refuses that.
    pub fn enter(&self) -> io::Result<()> {
        write(&self.processes, b"0")?;
        Ok(())
    }

    /// Starts a program that takes this share of the memory that node and neighbour have, and returns when
    /// it has it.
    ///
    /// # Errors
    /// If it does not get it.
    pub async fn take(self: &Arc<MemoryGroup>, share: f64) -> io::Result<Neighbour> {
        let (group, ended_before) = (Arc::clone(self), self.ended()?);
        let mut command = tokio::process::Command::new("/proc/self/exe");
        let bytes = (LIMIT as f64 * share) as u64;
        command.args(["take-memory", &bytes.to_string()]).process_group(0).kill_on_drop(true);
        command.stdin(Stdio::null()).stdout(Stdio::piped());
        // SAFETY: `enter` makes system calls only.
        unsafe { command.pre_exec(move || group.enter()) };
        let mut process = command.spawn()?;
        let said = process.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?;
        let line = timeout(TAKEN_WITHIN, BufReader::new(said).lines().next_line()).await;
        match line {
            Ok(Ok(Some(_))) => Ok(Neighbour { process, ended_before }),
            _ => Err(io::Error::other(format!(
                "the memory load could not allocate {} MiB",
                bytes >> 20
            ))),
        }
    }

    /// Lets the neighbour go. Returns how many processes of the node the kernel has ended meanwhile, because
    /// no memory was left.
    ///
    /// # Errors
    /// If it had been ended itself.
    pub async fn give_back(&self, mut neighbour: Neighbour) -> io::Result<u64> {
        if let Some(status) = neighbour.process.try_wait()? {
            return Err(io::Error::other(format!("the memory load exited early: {status}")));
        }
        neighbour.process.kill().await?;
        Ok(self.ended()?.saturating_sub(neighbour.ended_before))
    }

    /// How many of its processes the kernel has ended.
    fn ended(&self) -> io::Result<u64> {
        let file = match self.version {
            Version::One => "memory.oom_control",
            Version::Two => "memory.events",
        };
        let text = fs::read_to_string(self.folder.join(file))?;
        let count = text.lines().find_map(|line| line.strip_prefix("oom_kill ")?.parse().ok());
        Ok(count.unwrap_or(0))
    }
}

impl Drop for MemoryGroup {
    fn drop(&mut self) {
        let deadline = Instant::now() + EMPTY_WITHIN;
        while fs::remove_dir(&self.folder).is_err_and(|error| is_busy(&error))
            && Instant::now() < deadline
        {
            sleep(PAUSE);
        }
    }
}

fn is_busy(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::ResourceBusy
}

/// Lets the kernel end the calling process before others of its group, where no memory is left. It makes
/// system calls only.
///
/// # Errors
/// If the kernel refuses that.
pub fn go_first() -> io::Result<()> {
    let file = open(c"/proc/self/oom_score_adj", OFlag::O_WRONLY, Mode::empty())?;
    write(&file, b"1000")?;
    Ok(())
}

/// Removes the groups of runs that have ended without a word. Returns their folders.
pub fn heal_memory_groups() -> Vec<PathBuf> {
    here().map_or_else(|_| Vec::new(), |(parent, _)| remove_left(&parent))
}

fn remove_left(parent: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    let is_left = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let owner = name.strip_prefix(PREFIX).and_then(|rest| rest.split('-').next());
        owner.is_some_and(|owner| !Path::new("/proc").join(owner).exists())
    };
    let left = entries.map(|entry| entry.path()).filter(is_left);
    left.filter(|folder| fs::remove_dir(folder).is_ok()).collect()
}

/// Where this process can make groups that limit memory.
fn here() -> Result<(PathBuf, Version), String> {
    parent(&read(Path::new("/proc/self/cgroup"))?, &read(Path::new("/proc/self/mountinfo"))?)
}

/// The same for a process with these groups and mounts. With version 1 that is its own group, and with
/// version 2 the nearest above it that hands on the control of memory.
fn parent(groups: &str, mounts: &str) -> Result<(PathBuf, Version), String> {
    let group = |is_it: fn(&str) -> bool| {
        let mut lines = groups.lines().map(|line| line.splitn(3, ':').skip(1));
        lines.find_map(|mut line| is_it(line.next()?).then(|| line.next()).flatten())
    };
    let of_memory = |names: &str| names.split(',').any(|name| name == "memory");
    if let Some(own) = group(of_memory) {
        let folder = folder(own, mounts, |kind, options| kind == "cgroup" && of_memory(options));
        let folder = folder.ok_or("the memory cgroup controller is not mounted")?;
        return Ok((folder.0, Version::One));
    }
    let own = group(str::is_empty).ok_or("this kernel does not support cgroups")?;
    let (own, top) = folder(own, mounts, |kind, _| kind == "cgroup2")
        .ok_or("the cgroup of this process is not mounted")?;
    let hands_on = |folder: &&Path| {
        let control = fs::read_to_string(folder.join("cgroup.subtree_control"));
        control.is_ok_and(|names| names.split_whitespace().any(|name| name == "memory"))
    };
    let mut above = own.ancestors().take_while(|folder| folder.starts_with(&top));
    let found = above.find(hands_on).ok_or_else(|| {
        format!("no cgroup above {} delegates the memory controller", own.display())
    })?;
    Ok((found.to_path_buf(), Version::Two))
}

/// The folder of a group, and that of the topmost one, below the first mount that is wanted.
fn folder(
    group: &str,
    mounts: &str,
    is_wanted: impl Fn(&str, &str) -> bool,
) -> Option<(PathBuf, PathBuf)> {
    mounts.lines().find_map(|line| {
        // ID PARENT DEVICE ROOT PLACE OPTIONS [MORE...] - KIND SOURCE OPTIONS
        let (place, kind) = line.split_once(" - ")?;
        let (place, kind): (Vec<&str>, Vec<&str>) =
            (place.split(' ').collect(), kind.split(' ').collect());
        is_wanted(kind.first()?, kind.get(2)?).then_some(())?;
        let top = PathBuf::from(place.get(4)?);
        let below = Path::new(group).strip_prefix(place.get(3)?).ok()?;
        // Joined with nothing it would end with a slash.
        Some((top.join(below).components().collect(), top))
    })
}

fn read(file: &Path) -> Result<String, String> {
    fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A folder that stands for a mounted hierarchy, with what `mountinfo` says of it.
    fn hierarchy(kind: &str, options: &str) -> (tempfile::TempDir, String) {
        let top = tempfile::tempdir().unwrap();
        fs::create_dir_all(top.path().join("user.slice/session")).unwrap();
        let place = top.path().display();
        let mounts =
            format!("22 1 8:1 / / rw - ext4 a rw\n36 32 0:33 / {place} rw - {kind} a {options}\n");
        (top, mounts)
    }

    #[test]
    fn groups_are_made_where_memory_can_be_limited() {
        let (top, mounts) = hierarchy("cgroup", "rw,memory");
        let own = parent("5:cpu:/\n4:memory:/user.slice\n0::/\n", &mounts).unwrap();
        assert_eq!(own, (top.path().join("user.slice"), Version::One));
        let (top, mounts) = hierarchy("cgroup2", "rw");
        let groups = "0::/user.slice/session\n";
        let why = parent(groups, &mounts).unwrap_err();
        assert!(why.starts_with("no cgroup above ") && why.contains("user.slice/session"), "{why}");
        fs::write(top.path().join("cgroup.subtree_control"), "cpu memory\n").unwrap();
        assert_eq!(parent(groups, &mounts).unwrap(), (top.path().to_path_buf(), Version::Two));
        fs::write(top.path().join("user.slice/cgroup.subtree_control"), "memory\n").unwrap();
        let nearest = (top.path().join("user.slice"), Version::Two);
        assert_eq!(parent(groups, &mounts).unwrap(), nearest);
        assert!(parent(groups, "").unwrap_err().contains("not mounted"));
    }

    #[test]
    fn a_group_has_its_limit_and_counts_who_was_ended() {
        let (top, _) = hierarchy("cgroup2", "rw");
        let folder = top.path().join(format!("{PREFIX}0-n1"));
        // The kernel's files are there at once; these are not, and nothing of the group stays.
        let why = MemoryGroup::make(folder.clone(), Version::Two).unwrap_err();
        assert!(why.contains("No such file"), "{why}");
        assert_eq!(fs::read_to_string(folder.join("memory.max")).unwrap(), LIMIT.to_string());
        fs::write(folder.join("memory.events"), "oom 9\noom_kill 3\n").unwrap();
        let processes = File::create(folder.join("cgroup.procs")).unwrap();
        let group = MemoryGroup { folder: folder.clone(), version: Version::Two, processes };
        group.enter().unwrap();
        assert_eq!(fs::read_to_string(folder.join("cgroup.procs")).unwrap(), "0");
        assert_eq!(group.ended().unwrap(), 3);
    }

    #[test]
    fn only_groups_of_runs_that_are_gone_are_removed() {
        let (top, _) = hierarchy("cgroup2", "rw");
        let make = |name: String| {
            let folder = top.path().join(name);
            fs::create_dir(&folder).unwrap();
            folder
        };
        let own = make(format!("{PREFIX}{}-n1", std::process::id()));
        // No process has that number.
        let left = make(format!("{PREFIX}{}-n1", u32::MAX));
        assert_eq!(remove_left(top.path()), [left]);
        assert!(own.exists() && top.path().join("user.slice").exists());
    }
}
