//! Job control for an interactive shell in another PID namespace.
//!
//! At its exit, a shell returns the terminal to the process group that it started in. It cannot name a group
//! outside its namespace, and dash then exits with 2. So the shell starts in a group of its own.

use std::io;
use std::path::Path;

use nix::errno::Errno;
use nix::libc::{self, STDIN_FILENO};
use nix::sys::signal::{SigSet, SigmaskHow, Signal};
use nix::unistd::{Pid, getpgrp, setpgid};

/// Shells that ignore Ctrl-Z. A program that it suspends must stay in our group, or it would keep the terminal.
const SHELLS: [&str; 4] = ["sh", "ash", "dash", "bash"];

/// The terminal, while a shell has it. Dropping it takes the terminal back.
pub(super) struct Lent;

impl Lent {
    /// `None` unless the command is an interactive shell, as an empty one is, and we are in the foreground.
    pub fn to(command: &[String]) -> Option<Lent> {
        let is_shell = command.split_first().is_none_or(|(program, options)| {
            SHELLS.iter().any(|shell| Path::new(program).ends_with(shell))
                && options.iter().all(|option| ["-i", "-l"].contains(&option.as_str()))
        });
        // SAFETY: a system call without pointers.
        let foreground = unsafe { libc::tcgetpgrp(STDIN_FILENO) };
        if is_shell && foreground == getpgrp().as_raw() { Some(Lent) } else { None }
    }
}

impl Drop for Lent {
    fn drop(&mut self) {
        // An error means that the terminal is gone.
        let _ = become_foreground();
    }
}

/// Call in the shell's process, before `exec`. Makes only system calls.
pub(super) fn take() -> io::Result<()> {
    setpgid(Pid::from_raw(0), Pid::from_raw(0))?;
    Ok(become_foreground()?)
}

fn become_foreground() -> nix::Result<()> {
    // A background group would be stopped for the attempt.
    let before = SigSet::from(Signal::SIGTTOU).thread_swap_mask(SigmaskHow::SIG_BLOCK)?;
    // SAFETY: a system call without pointers.
    let result = Errno::result(unsafe { libc::tcsetpgrp(STDIN_FILENO, getpgrp().as_raw()) });
    before.thread_set_mask().and(result.map(drop))
}
