//! What a child does between `fork` and `exec` to enter a container. Steps are built before the fork, and
//! running one makes only system calls.

use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use nix::errno::Errno;
use nix::fcntl::{AT_FDCWD, OFlag, open};
use nix::libc;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, setns, unshare};
use nix::sys::prctl::set_dumpable;
use nix::sys::resource::{Resource, setrlimit};
use nix::sys::signal::{SigSet, SigmaskHow};
use nix::sys::stat::{Mode, umask};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{
    ForkResult, Gid, Pid, Uid, chdir, fork, mkdir, pivot_root, setgid, setgroups, setsid, setuid,
    symlinkat, write,
};

/// Docker's default set without `MKNOD`: CHOWN, DAC_OVERRIDE, FOWNER, FSETID, KILL, SETGID, SETUID,
/// SETPCAP, NET_BIND_SERVICE, NET_RAW, SYS_CHROOT, AUDIT_WRITE and SETFCAP.
const CAPABILITIES: [libc::c_ulong; 13] = [0, 1, 3, 4, 5, 6, 7, 8, 10, 13, 18, 29, 31];

#[derive(Debug)]
pub(super) enum Step {
    Mount {
        source: CString,
        target: CString,
        kind: CString,
        flags: MsFlags,
        options: CString,
    },
    Directory(CString),
    File(CString),
    Symlink {
        target: CString,
        link: CString,
    },
    Write {
        file: &'static CStr,
        text: String,
    },
    PivotRoot(CString),
    Unshare(CloneFlags),
    Join(OwnedFd),
    ChangeDirectory(CString),
    /// Also detaches it from the terminal.
    NewSession,
    AttachTerminal,
    /// The soft and the hard limit.
    Limit(Resource, [u64; 2]),
    /// The child continues with the next step, and this process becomes its init.
    Init,
    DropCapabilities,
    SwitchUser {
        uid: Uid,
        gid: Gid,
        groups: Vec<Gid>,
    },
    /// Its error is ignored.
    Optional(Box<Step>),
}

/// No path of a mount has a zero byte: the image's are C strings already, and the others were opened.
pub(super) fn c_string(path: impl AsRef<Path>) -> CString {
    CString::new(path.as_ref().as_os_str().as_bytes()).unwrap_or_default()
}

impl Step {
    pub fn mount(kind: &str, target: &Path, flags: MsFlags, options: &str) -> Step {
        let (source, kind, options) = (c_string(kind), c_string(kind), c_string(options));
        Step::Mount { source, target: c_string(target), kind, flags, options }
    }

    /// With `MS_REMOUNT` in `flags`, it changes the flags of the mount at `target`.
    pub fn bind(source: &Path, target: &Path, flags: MsFlags) -> Step {
        let (source, target, flags) =
            (c_string(source), c_string(target), flags | MsFlags::MS_BIND);
        Step::Mount { source, target, kind: CString::default(), flags, options: CString::default() }
    }

    pub fn optional(self) -> Step {
        Step::Optional(Box::new(self))
    }

    /// Completes "cannot ...".
    pub fn describe(&self) -> String {
        match self {
            Step::Mount { source, target, .. } => format!("mount {source:?} on {target:?}"),
            Step::Directory(path) | Step::File(path) | Step::Symlink { link: path, .. } => {
                format!("create {path:?}")
            }
            Step::Write { file, .. } => format!("write {file:?}"),
            Step::PivotRoot(_) => "change the root directory".into(),
            Step::Unshare(_) => "create a namespace".into(),
            Step::Join(_) => "enter the container".into(),
            Step::ChangeDirectory(path) => format!("enter the working directory {path:?}"),
            Step::NewSession => "create a session".into(),
            Step::AttachTerminal => "open the terminal".into(),
            Step::Limit(resource, _) => format!("set {resource:?}"),
            Step::Init => "start the init process".into(),
            Step::DropCapabilities => "drop capabilities".into(),
            Step::SwitchUser { uid, .. } => format!("switch to user {uid}"),
            Step::Optional(step) => step.describe(),
        }
    }

    pub fn run(&self) -> io::Result<()> {
        match self {
            Step::Mount { source, target, kind, flags, options } => {
                mount(Some(&**source), &**target, Some(&**kind), *flags, Some(&**options))?;
            }
            Step::Directory(path) => mkdir(&**path, Mode::from_bits_truncate(0o755))?,
            Step::File(path) => {
                open(&**path, OFlag::O_CREAT | OFlag::O_EXCL, Mode::from_bits_truncate(0o644))?;
            }
            Step::Symlink { target, link } => symlinkat(&**target, AT_FDCWD, &**link)?,
            Step::Write { file, text } => {
                write(open(*file, OFlag::O_WRONLY, Mode::empty())?, text.as_bytes())?;
            }
            Step::PivotRoot(root) => {
                // The idiom of pivot_root(2) that needs no directory for the old root.
                chdir(&**root)?;
                pivot_root(c".", c".")?;
                umount2(c".", MntFlags::MNT_DETACH)?;
                chdir(c"/")?;
            }
            Step::Unshare(flags) => unshare(*flags)?,
            Step::Join(namespace) => setns(namespace, CloneFlags::empty())?,
            Step::ChangeDirectory(path) => chdir(&**path)?,
            Step::NewSession => drop(setsid()?),
            Step::AttachTerminal => super::terminal::attach()?,
            Step::Limit(resource, [soft, hard]) => setrlimit(*resource, *soft, *hard)?,
            Step::Init => fork_under_init()?,
            Step::DropCapabilities => drop_capabilities()?,
            Step::SwitchUser { uid, gid, groups } => {
                setgroups(groups)?;
                setgid(*gid)?;
                setuid(*uid)?;
                // Otherwise the clock injector could not trace the first `execve`.
                set_dumpable(true)?;
            }
            Step::Optional(step) => drop(step.run()),
        }
        Ok(())
    }
}

/// As in Docker, whatever the user's is.
pub(super) fn reset_umask() {
    umask(Mode::from_bits_truncate(0o022));
}

/// Root gets the bounding set at `execve`.
fn drop_capabilities() -> nix::Result<()> {
    for capability in (0..64).filter(|capability| !CAPABILITIES.contains(capability)) {
        // SAFETY: a system call without pointers.
        match Errno::result(unsafe { libc::prctl(libc::PR_CAPBSET_DROP, capability) }) {
            // The kernel has no further capabilities.
            Err(Errno::EINVAL) => break,
            result => drop(result?),
        }
    }
    Ok(())
}

/// Returns only in the child.
fn fork_under_init() -> nix::Result<()> {
    let before = SigSet::all().thread_swap_mask(SigmaskHow::SIG_SETMASK)?;
    // SAFETY: this process has one thread, and both sides make only system calls.
    match unsafe { fork() }? {
        ForkResult::Child => before.thread_set_mask(),
        ForkResult::Parent { child } => {
            close_inherited_descriptors();
            let code = forward_signals_until_exit(child);
            // SAFETY: the controller's exit handlers must not run here.
            unsafe { libc::_exit(code) }
        }
    }
}

/// This process never calls `execve`, and the controller waits until one of them is closed.
fn close_inherited_descriptors() {
    // SAFETY: no code that owns a descriptor runs in this process again.
    unsafe {
        if libc::syscall(libc::SYS_close_range, 3, libc::c_uint::MAX, 0) != 0 {
            (3..libc::sysconf(libc::_SC_OPEN_MAX) as libc::c_int)
                .for_each(|it| _ = libc::close(it));
        }
    }
}

fn forward_signals_until_exit(child: Pid) -> i32 {
    loop {
        // SAFETY: the set is valid, and the second argument may be null.
        let signal = unsafe { libc::sigwaitinfo(SigSet::all().as_ref(), std::ptr::null_mut()) };
        // Faults resume every process themselves.
        if signal > 0 && ![libc::SIGCHLD, libc::SIGCONT].contains(&signal) {
            // SAFETY: a system call without pointers. `nix` has no real-time signals.
            unsafe { libc::kill(child.as_raw(), signal) };
        }
        loop {
            match waitpid(None, Some(WaitPidFlag::WNOHANG)) {
                Ok(WaitStatus::Exited(pid, code)) if pid == child => return code,
                Ok(WaitStatus::Signaled(pid, signal, _)) if pid == child => {
                    return 128 + signal as i32;
                }
                Ok(WaitStatus::StillAlive) => break,
                Err(Errno::ECHILD) => return 255,
                _ => {}
            }
        }
    }
}
