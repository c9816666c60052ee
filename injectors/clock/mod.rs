//! Clock skew for a process tree: its wall clock can jump, strobe or drift.
//!
//! It applies to every program that reads the time through the C library or the vDSO, including statically
//! linked and Go programs. Other processes and the host keep the true time. It requires the capabilities
//! of a user namespace, but not root.
//!
//! ```no_run
//! use std::os::unix::process::CommandExt;
//! use splitbrain_injectors::clock::{Clocks, Course};
//!
//! let clocks = Clocks::start()?;                     // before the first thread
//! let clock = clocks.create("/run/n1.clock".as_ref())?;
//! let mut command = std::process::Command::new("date");
//! let entry = clock.entry();
//! // SAFETY: `enter` makes system calls only.
//! unsafe { command.pre_exec(move || entry.enter()) };
//! clock.set(Course::Jump { by: 3_600_000_000_000 })?;
//! command.status()?;                                 // an hour ahead
//! # Ok::<(), std::io::Error>(())
//! ```
//!
//! # Implementation
//!
//! A seccomp filter reports each `execve` to a helper process, the keeper. The keeper uses ptrace to
//! replace the vDSO's time functions with code that adds the offset stored in the clock's file.
//!
//! The kernel compares absolute deadlines with the true clock, so the keeper translates those of `futex`,
//! `clock_nanosleep`, `timerfd_settime` and `timer_settime`. A blocked `futex` or `clock_nanosleep`
//! follows later changes of the clock, as it would on a real machine.
//!
//! # Limits
//!
//! - The monotonic clock, file timestamps, `adjtimex` and direct `clock_gettime` system calls are not
//!   skewed.
//! - A timer that is already armed keeps its remaining time when the clock changes, and
//!   `TFD_TIMER_CANCEL_ON_SET` does not fire.
//! - Programs without a 64-bit vDSO and programs under a debugger keep the true clock.
//!   [`Clocks::complaints`] names them.
//! - Arming an absolute timer can fail with `EINTR` if a signal handler without `SA_RESTART` runs then.
//! - It requires x86-64 or AArch64, with pages of 4 to 64 KiB.

pub(crate) mod entry;
pub(crate) mod filter;
mod keeper;
#[cfg_attr(target_arch = "x86_64", path = "machine_x86_64.rs")]
#[cfg_attr(target_arch = "aarch64", path = "machine_aarch64.rs")]
#[cfg_attr(not(any(target_arch = "x86_64", target_arch = "aarch64")), path = "machine_other.rs")]
pub(crate) mod machine;
pub(crate) mod notice;
mod page;
mod patch;
mod skew;
mod time;
mod timer;
mod tracee;
mod vdso;
mod wait;

use std::io::{self, ErrorKind};
use std::os::fd::{AsRawFd, OwnedFd};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;

use nix::sys::socket::{AddressFamily, SockFlag, SockType, socketpair};
use nix::unistd::{ForkResult, fork};

pub use entry::Entry;
pub use skew::Skew;
pub use time::{Course, ahead};

use keeper::Keeper;
use notice::receive;
use page::Page;
use skew::SharedClock;
use vdso::Vdso;

/// Returns the reason if clock skew is not possible on this machine. Forks a short-lived child.
pub fn refusal() -> Option<String> {
    let read = |path| std::fs::read_to_string(path).unwrap_or_default();
    let yama = "/proc/sys/kernel/yama/ptrace_scope";
    let filters = "/proc/sys/kernel/seccomp/actions_avail";
    if !machine::IS_KNOWN {
        Some(format!("only x86-64 and AArch64 are supported, not {}", std::env::consts::ARCH))
    } else if Vdso::ours().is_none() {
        Some("the kernel provides no vDSO. Was it booted with vdso=0?".into())
    } else if read(yama).trim() == "3" {
        Some(format!("{yama} is 3, which disables ptrace until the next boot"))
    } else if !read(filters).split_whitespace().any(|action| action == "user_notif") {
        Some(format!("{filters} lacks user_notif, which requires Linux 5.0 or later"))
    } else {
        let error = entry::try_filter().err()?;
        let hint = match error.kind() {
            ErrorKind::ResourceBusy => {
                ". This process already has one, from a container runtime or from WSL2 with \
                 `networkingMode=mirrored`"
            }
            _ => "",
        };
        Some(format!("cannot install a seccomp listener: {error}{hint}"))
    }
}

/// Creates clocks, and owns the connection to their keeper.
#[derive(Debug, Clone)]
pub struct Clocks {
    /// The keeper holds the other end.
    keeper: Arc<OwnedFd>,
}

impl Clocks {
    /// Starts the keeper, a process that lives until this one and all programs with a clock have ended.
    ///
    /// # Errors
    /// The reason from [`refusal`], or a failed system call.
    ///
    /// # Panics
    /// If the process has more than one thread.
    pub fn start() -> io::Result<Clocks> {
        let refused = |reason| io::Error::new(ErrorKind::Unsupported, reason);
        refusal().map_or(Ok(()), |reason| Err(refused(reason)))?;
        let vdso = Vdso::ours().ok_or(ErrorKind::Unsupported)?;
        let threads = std::fs::read_dir("/proc/self/task").map_or(1, Iterator::count);
        assert_eq!(threads, 1, "Clocks::start must be called before any thread is spawned");
        let (domain, kind) = (AddressFamily::Unix, SockType::SeqPacket);
        let (ours, theirs) = socketpair(domain, kind, None, SockFlag::SOCK_CLOEXEC)?;
        // SAFETY: one thread, as checked.
        if let ForkResult::Child = unsafe { fork() }? {
            drop(ours);
            let kept = catch_unwind(AssertUnwindSafe(|| Keeper::new(theirs, vdso).keep()));
            if let Ok(Err(error)) = &kept {
                eprintln!("the clock keeper process failed: {error}");
            }
            // SAFETY: ends the process without what the harness wanted done at its own end.
            unsafe { libc::_exit(i32::from(!matches!(kept, Ok(Ok(()))))) }
        }
        Ok(Clocks { keeper: Arc::new(ours) })
    }

    /// Creates a clock without skew. `file` must not exist yet. Before Linux 5.6, the clock's processes
    /// must be able to read it at the same path.
    ///
    /// # Errors
    /// If the file cannot be created.
    pub fn create(&self, file: &Path) -> io::Result<Clock> {
        let page = Page::create(file, patch::code())?;
        let shared = Arc::new(SharedClock::new(file, page, self.clone()));
        Ok(Clock { own: Skew::new(&shared), shared })
    }

    /// The programs whose clock could not be skewed since the last call, each with the reason.
    pub fn complaints(&self) -> Vec<String> {
        let mut complaints = Vec::new();
        loop {
            match receive(self.keeper.as_raw_fd(), libc::MSG_DONTWAIT) {
                Ok(Some((text, _))) => {
                    complaints.push(String::from_utf8_lossy(&text).into_owned());
                    // Whoever looks for a program along PATH tries several times.
                    complaints.dedup();
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => return complaints,
                Ok(None) | Err(_) => {
                    complaints.push("the clock keeper process has exited".into());
                    return complaints;
                }
            }
        }
    }
}

/// A wall clock that can be skewed.
#[derive(Debug)]
pub struct Clock {
    shared: Arc<SharedClock>,
    own: Skew,
}

impl Clock {
    /// Returns the handle that puts a child process under this clock.
    pub fn entry(&self) -> Entry {
        Entry {
            filter: filter::filter().into(),
            clock: self.shared.file.as_os_str().as_encoded_bytes().into(),
            keeper: Arc::clone(&self.shared.clocks.keeper),
            tracer: None,
        }
    }

    /// The [`Clocks`] that created it.
    pub fn clocks(&self) -> &Clocks {
        &self.shared.clocks
    }

    /// The current offset from the true clock in nanoseconds. Negative means behind.
    pub fn ahead(&self) -> i64 {
        self.shared.page.shift().ahead(time::truth())
    }

    /// Sets the skew for all its processes.
    ///
    /// # Errors
    /// If the keeper has exited, or the thread for a strobe cannot be spawned.
    pub fn set(&self, course: Course) -> io::Result<()> {
        self.own.set(course)
    }

    /// Returns a further skew that is independent of [`set`](Self::set). The offsets of all skews add up.
    pub fn add_skew(&self) -> Skew {
        Skew::new(&self.shared)
    }
}
