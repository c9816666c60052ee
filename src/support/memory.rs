//! How much more memory this process can get, and what happens when an allocation fails.

use std::alloc::{GlobalAlloc, Layout, System};
use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::sync::OnceLock;

use nix::sys::resource::{RLIM_INFINITY, Resource, getrlimit};
use procfs::process::Status;
use procfs::{Current, Meminfo};

use super::exit::Exit;
use super::process;

/// The memory that is left under the tightest limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Headroom {
    pub bytes: u64,
    /// Names the limit, after an amount: `of available memory`.
    pub source: &'static str,
}

/// The bytes of memory that the host has.
pub fn total() -> Option<u64> {
    Some(Meminfo::current().ok()?.mem_total)
}

/// The bytes of the host's memory that programs can still get without swapping.
pub fn available() -> Option<u64> {
    Meminfo::current().ok()?.mem_available
}

/// The least of the host's available memory and what the cgroup and the rlimits leave.
pub fn headroom() -> Headroom {
    let status: Option<Status> = process::read("self", "status");
    let rlimit = |resource, used_kibibytes: fn(&Status) -> Option<u64>| {
        let (limit, _) = getrlimit(resource).ok().filter(|(soft, _)| *soft != RLIM_INFINITY)?;
        Some(limit.saturating_sub(used_kibibytes(status.as_ref()?)? << 10))
    };
    let cgroup = cgroup(&read("/proc/self/cgroup"), Path::new("/sys/fs/cgroup"));
    [
        (available(), "of available memory"),
        (cgroup, "left in the cgroup"),
        (rlimit(Resource::RLIMIT_AS, |it| it.vmsize), "left under `ulimit -v`"),
        (rlimit(Resource::RLIMIT_DATA, |it| it.vmdata), "left under `ulimit -d`"),
    ]
    .into_iter()
    .filter_map(|(bytes, source)| Some(Headroom { bytes: bytes?, source }))
    .min_by_key(|headroom| headroom.bytes)
    .unwrap_or(Headroom { bytes: u64::MAX, source: "of address space" })
}

/// What the limits of a process's cgroup and its ancestors leave. The page cache counts as free.
fn cgroup(membership: &str, mount: &Path) -> Option<u64> {
    let hierarchy = |line: &str| {
        let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
        let (root, limit, used) = match controllers {
            "" => (mount.to_path_buf(), "memory.max", "anon"),
            "memory" => (mount.join("memory"), "memory.limit_in_bytes", "total_rss"),
            _ => return None,
        };
        let left = |group: &Path| {
            let directory = root.join(group);
            let limit: u64 = read(directory.join(limit)).trim().parse().ok()?;
            Some(limit.saturating_sub(field(&read(directory.join("memory.stat")), used)?))
        };
        Path::new(group.trim_start_matches('/')).ancestors().filter_map(left).min()
    };
    membership.lines().filter_map(hierarchy).min()
}

/// A missing file sets no limit.
fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(path).unwrap_or_default()
}

/// The number after `name` in a text with one `name number` per line.
fn field(text: &str, name: &str) -> Option<u64> {
    text.lines().find_map(|line| {
        let mut words = line.split_whitespace();
        (words.next()? == name).then(|| words.next()?.parse().ok())?
    })
}

/// Returns freed memory to the kernel. glibc keeps the peak of each arena, and new threads fill other arenas.
pub fn trim() {
    #[cfg(target_env = "gnu")]
    // SAFETY: it is thread-safe, and affects only free memory.
    unsafe {
        nix::libc::malloc_trim(0);
    }
}

static EXIT_WHEN_EXHAUSTED: OnceLock<Exit> = OnceLock::new();

/// From now on, a failed allocation ends the process with a message instead of an abort. Only for
/// commands that have nothing to clean up, in a program that uses [`Allocator`].
pub fn exit_when_exhausted(exit: Exit) {
    EXIT_WHEN_EXHAUSTED.get_or_init(|| exit);
}

/// The system allocator, with a hook that lets the analysis report a failed allocation. Stable
/// Rust has no other way to do that.
#[derive(Debug)]
pub struct Allocator;

// SAFETY: every call is passed on to `System` unchanged.
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        checked(unsafe { System.alloc(layout) })
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        checked(unsafe { System.alloc_zeroed(layout) })
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        checked(unsafe { System.realloc(block, layout, size) })
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        unsafe { System.dealloc(block, layout) }
    }
}

#[inline]
fn checked(block: *mut u8) -> *mut u8 {
    if block.is_null()
        && let Some(exit) = EXIT_WHEN_EXHAUSTED.get()
    {
        exhausted(*exit);
    }
    block
}

/// Must not allocate.
#[cold]
fn exhausted(exit: Exit) -> ! {
    let mut stderr = io::stderr().lock();
    let _ = stderr.write_all(b"error: out of memory");
    for (resource, flag) in [(Resource::RLIMIT_AS, 'v'), (Resource::RLIMIT_DATA, 'd')] {
        if let Some((limit, _)) = getrlimit(resource).ok().filter(|it| it.0 != RLIM_INFINITY) {
            let _ = write!(stderr, " (`ulimit -{flag}` is {} MiB)", limit >> 20);
        }
    }
    let _ = stderr.write_all(b". Allow more memory, or check a shorter history.\n");
    // SAFETY: `_exit` runs no handlers, which might allocate.
    unsafe { nix::libc::_exit(exit as i32) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_memory_of_this_host_is_read_in_bytes() {
        let total = total().unwrap();
        assert_eq!(Some(total >> 10), field(&read("/proc/meminfo"), "MemTotal:"));
        assert!((1 << 20..=total).contains(&available().unwrap()));
    }

    #[test]
    fn the_tightest_cgroup_limit_counts() {
        let mount = tempfile::tempdir().unwrap();
        let group = |path: &str, (file, limit): (&str, &str), stat: &str| {
            let directory = mount.path().join(path);
            fs::create_dir_all(&directory).unwrap();
            fs::write(directory.join(file), limit).unwrap();
            fs::write(directory.join("memory.stat"), stat).unwrap();
        };
        group("ci/job", ("memory.max", "max\n"), "anon 10\n");
        group("ci", ("memory.max", "1000\n"), "anon_thp 5\nanon 300\nfile 600\n");
        group("memory", ("memory.limit_in_bytes", "500\n"), "rss 1\ntotal_rss 100\n");
        assert_eq!(cgroup("0::/ci/job\n", mount.path()), Some(700));
        // In a container the mount is the group itself.
        assert_eq!(cgroup("4:memory:/docker/a\n1:cpu:/\n0::/\n", mount.path()), Some(400));
        assert_eq!(cgroup("0::/other\n", mount.path()), None);
    }
}
