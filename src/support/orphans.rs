//! Keeps child processes from outliving this one.

use std::os::unix::process::CommandExt;
use std::process::Command;

use nix::errno::Errno;
use nix::sys::prctl::set_pdeathsig;
use nix::sys::signal::Signal;
use nix::unistd::Pid;

/// The kernel kills the child when the thread that spawned it exits, for whatever reason.
pub fn kill_with_parent(command: &mut Command) -> &mut Command {
    let parent = Pid::this();
    let request_signal = move || {
        set_pdeathsig(Signal::SIGKILL)?;
        // If the parent exited before that call, the signal never comes.
        if Pid::parent() == parent { Ok(()) } else { Err(Errno::ESRCH.into()) }
    };
    // SAFETY: the closure only makes two system calls.
    unsafe { command.pre_exec(request_signal) }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;

    use super::*;

    #[test]
    fn a_child_is_killed_when_its_parent_exits() {
        let spawn = || kill_with_parent(Command::new("sleep").arg("20")).spawn().unwrap();
        let status = std::thread::spawn(spawn).join().unwrap().wait().unwrap();
        assert_eq!(status.signal(), Some(Signal::SIGKILL as i32));
    }
}
