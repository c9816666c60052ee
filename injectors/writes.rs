//! Traces the paths that a process tree writes to. This shows whether a [`disk`](crate::disk) covers all
//! its files.
//!
//! A seccomp filter reports each `open` for writing, `rename`, `link` and `bind` before it executes, so a
//! reported call may still fail. Reads and writes are not intercepted. It also reports `sync` and `syncfs`, which
//! never reach a disk.
//!
//! # Limits
//!
//! - Calls through io_uring and those of 32-bit programs are not reported.
//! - A reported call can fail with `EINTR` if a signal handler without `SA_RESTART` runs at that moment.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use libc::{c_long, seccomp_notif, sock_filter};
use nix::sys::socket::{AddressFamily, SockFlag, SockType, socketpair};

use crate::clock::entry::install;
use crate::clock::filter::{ARCH, NUMBER, Step, argument};
use crate::clock::machine::ARCHITECTURE;
use crate::clock::notice::{Answer, Listener, receive, send};

/// The first release with `SECCOMP_USER_NOTIF_FLAG_CONTINUE`.
const OLDEST_KERNEL: [u32; 2] = [5, 5];
const WRITABLE: u8 = (libc::O_WRONLY | libc::O_RDWR) as u8;
/// The first part of the message for `sync` and `syncfs`. It differs from every path, because those are absolute.
const SYNC: &[u8] = b"sync";

/// A path that is about to be written. Paths are absolute in the writer's mount namespace, and may contain
/// `..` and symbolic links.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Write<'a> {
    /// The file or socket, or the new name of a rename or link.
    pub path: &'a Path,
    /// The old name of a rename or link.
    pub source: Option<&'a Path>,
}

/// Reports the writes of the processes that [enter](Tracer::enter) it, and of their descendants.
#[derive(Debug, Clone)]
pub struct Tracer {
    filter: Arc<[sock_filter]>,
    /// Takes seccomp listeners, and the [messages](message) of the clock keeper.
    pub(crate) socket: Arc<OwnedFd>,
}

/// The position of a path among a call's arguments.
#[derive(Clone, Copy)]
enum PathArgument {
    /// Relative to the working directory.
    #[cfg(target_arch = "x86_64")]
    Plain(usize),
    /// Relative to the descriptor in the previous argument.
    At(usize),
}

#[derive(Clone, Copy)]
enum Signature {
    /// With the position of its flags.
    Open(PathArgument, u32),
    OpenAt2,
    /// The new name, and the old one if there is one.
    Create(PathArgument, Option<PathArgument>),
    Bind,
    Sync,
    SyncFs,
}

const CALLS: &[(c_long, Signature)] = {
    use PathArgument::At;
    #[cfg(target_arch = "x86_64")]
    use PathArgument::Plain;
    use Signature::{Bind, Create, Open, OpenAt2};
    /// `libc` lacks the constant on some targets.
    const RENAMEAT: c_long = if cfg!(target_arch = "x86_64") { 264 } else { 38 };
    &[
        (libc::SYS_openat, Open(At(1), 2)),
        (libc::SYS_openat2, OpenAt2),
        (RENAMEAT, Create(At(3), Some(At(1)))),
        (libc::SYS_renameat2, Create(At(3), Some(At(1)))),
        (libc::SYS_linkat, Create(At(3), Some(At(1)))),
        (libc::SYS_bind, Bind),
        (libc::SYS_sync, Signature::Sync),
        (libc::SYS_syncfs, Signature::SyncFs),
        #[cfg(target_arch = "x86_64")]
        (libc::SYS_open, Open(Plain(0), 1)),
        #[cfg(target_arch = "x86_64")]
        (libc::SYS_creat, Create(Plain(0), None)),
        #[cfg(target_arch = "x86_64")]
        (libc::SYS_rename, Create(Plain(1), Some(Plain(0)))),
        #[cfg(target_arch = "x86_64")]
        (libc::SYS_link, Create(Plain(1), Some(Plain(0)))),
    ]
};

/// Returns the reason if writes cannot be traced on this machine. Forks a short-lived child.
pub fn refusal() -> Option<String> {
    let release = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let version = release.split(['.', '-']).map_while(|number| number.parse::<u32>().ok());
    match version.lt(OLDEST_KERNEL) {
        true => Some("tracing requires Linux 5.5 or later".into()),
        false => crate::clock::refusal(),
    }
}

impl Tracer {
    /// Calls `report` from background threads, while the writer may be waiting. Check [`refusal`] first.
    ///
    /// # Errors
    /// If a socket or thread cannot be created.
    pub fn start(report: impl Fn(Write<'_>) + Send + Sync + 'static) -> io::Result<Tracer> {
        Tracer::start_with_sync_paths(report, |_| {})
    }

    /// As [`start`](Tracer::start), and calls `on_sync` for each `sync` and `syncfs`, on any file system. It gets
    /// the path of the descriptor of a `syncfs`. The call waits for it, unless the process has a clock.
    ///
    /// # Errors
    /// If a socket or thread cannot be created.
    pub fn start_with_sync_paths(
        report: impl Fn(Write<'_>) + Send + Sync + 'static,
        on_sync: impl Fn(Option<&Path>) + Send + Sync + 'static,
    ) -> io::Result<Tracer> {
        let (sender, receiver) =
            socketpair(AddressFamily::Unix, SockType::SeqPacket, None, SockFlag::SOCK_CLOEXEC)?;
        thread::Builder::new().spawn(move || serve(&receiver, &report, &on_sync))?;
        let filter = filter_before(&[Step::Allow.instruction()]);
        Ok(Tracer { filter, socket: Arc::new(sender) })
    }

    /// Traces the calling process. Async-signal-safe, for `pre_exec`. A process has only one seccomp
    /// listener, so use [`Entry::traced_by`](crate::clock::Entry::traced_by) for one with a clock.
    ///
    /// # Errors
    /// As [`Entry::enter`](crate::clock::Entry::enter).
    pub fn enter(&self) -> io::Result<()> {
        let listener = install(&self.filter)?;
        send(self.socket.as_raw_fd(), b"listener", Some(listener.as_raw_fd()), 0)
    }
}

fn serve(
    socket: &OwnedFd,
    report: &(impl Fn(Write<'_>) + Sync),
    on_sync: &(impl Fn(Option<&Path>) + Sync),
) {
    let report = &|message: &[u8]| {
        let mut paths = message.split(|byte| *byte == 0).map(|it| Path::new(OsStr::from_bytes(it)));
        match paths.next() {
            Some(first) if first.as_os_str().as_bytes() == SYNC => on_sync(paths.next()),
            Some(path) => report(Write { path, source: paths.next() }),
            None => {}
        }
    };
    thread::scope(|scope| {
        loop {
            match receive(socket.as_raw_fd(), 0) {
                Ok(Some((_, Some(file)))) => {
                    scope.spawn(move || listen(&Listener::new(file), report));
                }
                Ok(Some((message, None))) => report(&message),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Ok(None) | Err(_) => return,
            }
        }
    });
}

/// Returns when all processes of the listener have exited.
fn listen(listener: &Listener, report: impl Fn(&[u8])) {
    loop {
        let mut polled = libc::pollfd { fd: listener.file(), events: libc::POLLIN, revents: 0 };
        // SAFETY: `polled` is valid for the call. An interruption only takes another round.
        unsafe { libc::poll(&raw mut polled, 1, -1) };
        if polled.revents & libc::POLLHUP != 0 {
            return;
        }
        if polled.revents & libc::POLLIN != 0 {
            let Ok(notice) = listener.next() else { return };
            let Some(notice) = notice else { continue };
            message(&notice).iter().for_each(|message| report(message));
            listener.answer(notice.id, Answer::Continue);
        }
    }
}

/// A filter that reports the traced calls, and leaves all others to `rest`.
pub(crate) fn filter_before(rest: &[sock_filter]) -> Arc<[sock_filter]> {
    use Step::{Is, Load, Mask, Tell};
    let mut steps = Vec::new();
    for (number, signature) in CALLS {
        let condition = match signature {
            Signature::Open(_, flags) => {
                vec![Load(argument(*flags)), Mask(WRITABLE.into()), Is(0, 1, 0)]
            }
            _ => Vec::new(),
        };
        steps.extend([Load(NUMBER), Is(*number as u32, 0, condition.len() as u8 + 1)]);
        steps.extend(condition.into_iter().chain([Tell]));
    }
    let head = [Load(ARCH), Is(ARCHITECTURE, 0, steps.len() as u8)];
    head.into_iter().chain(steps).map(Step::instruction).chain(rest.iter().copied()).collect()
}

fn signature(notice: &seccomp_notif) -> Option<Signature> {
    CALLS.iter().find(|(number, _)| *number == c_long::from(notice.data.nr)).map(|call| call.1)
}

pub(crate) fn is_traced(notice: &seccomp_notif) -> bool {
    signature(notice).is_some()
}

/// The paths of a [`Write`], or [`SYNC`] and the path of a `syncfs`, separated by a zero byte. `None` if the call
/// writes to no path, or the caller has exited.
pub(crate) fn message(notice: &seccomp_notif) -> Option<Vec<u8>> {
    let (process, arguments) = (PathBuf::from(format!("/proc/{}", notice.pid)), notice.data.args);
    let memory = File::open(process.join("mem")).ok();
    let read = |position: usize, length: usize| {
        let mut bytes = vec![0; length];
        let length = memory.as_ref()?.read_at(&mut bytes, arguments[position]).ok()?;
        bytes.truncate(length);
        Some(bytes)
    };
    let absolute = |directory: i32, bytes: &[u8]| {
        let path = Path::new(OsStr::from_bytes(bytes.split(|byte| *byte == 0).next()?));
        let base = match directory {
            _ if path.is_absolute() => PathBuf::new(),
            libc::AT_FDCWD => fs::read_link(process.join("cwd")).ok()?,
            _ => fs::read_link(process.join(format!("fd/{directory}"))).ok()?,
        };
        Some(base.join(path).into_os_string().into_encoded_bytes())
    };
    let path = |argument: PathArgument| {
        let (directory, position) = match argument {
            #[cfg(target_arch = "x86_64")]
            PathArgument::Plain(position) => (libc::AT_FDCWD, position),
            PathArgument::At(position) => (arguments[position - 1] as i32, position),
        };
        absolute(directory, &read(position, libc::PATH_MAX as usize)?)
    };
    match signature(notice)? {
        Signature::Sync => Some(SYNC.into()),
        Signature::SyncFs => Some([SYNC.into(), absolute(arguments[0] as i32, b"")?].join(&0)),
        Signature::Open(name, _) | Signature::Create(name, None) => path(name),
        Signature::Create(new, Some(old)) => Some([path(new)?, path(old)?].join(&0)),
        // `open_how` starts with the flags, and both architectures are little-endian.
        Signature::OpenAt2 if read(2, 1)?.first()? & WRITABLE == 0 => None,
        Signature::OpenAt2 => path(PathArgument::At(1)),
        Signature::Bind => {
            let address = read(1, size_of::<libc::sockaddr_un>().min(arguments[2] as usize))?;
            let name = address.strip_prefix(&(libc::AF_UNIX as u16).to_ne_bytes())?;
            // An abstract socket has no file.
            name.first().filter(|byte| **byte != 0).and_then(|_| absolute(libc::AT_FDCWD, name))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::CommandExt;
    use std::process::Command;
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn writes_renames_and_syncfs_are_reported_but_reads_are_not() {
        assert_eq!(refusal(), None);
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path().canonicalize().unwrap();
        fs::write(root.join("input"), "x").unwrap();
        let (sender, receiver) = mpsc::channel();
        let owned = |it: Write<'_>| (it.path.to_path_buf(), it.source.map(Path::to_path_buf));
        let (on_sync, syncs) = mpsc::channel();
        let tracer = Tracer::start_with_sync_paths(
            move |write| sender.send(owned(write)).unwrap(),
            move |_| on_sync.send(()).unwrap(),
        )
        .unwrap();
        let mut shell = Command::new("sh");
        shell.args(["-c", "cat input > a; mv a b; sync b; sync -f /proc"]).current_dir(&root);
        let enter = move || {
            nix::sys::prctl::set_no_new_privs()?;
            tracer.enter()
        };
        // SAFETY: `enter` makes system calls only.
        assert!(unsafe { shell.pre_exec(enter) }.status().unwrap().success());
        let seen: Vec<_> = receiver.try_iter().filter(|it| it.0.starts_with(&root)).collect();
        assert_eq!(seen, [(root.join("a"), None), (root.join("b"), Some(root.join("a")))]);
        assert_eq!(syncs.try_iter().count(), 1, "`fsync` does not count");
    }
}
