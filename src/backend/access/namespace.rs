//! This host, in the network namespace of a process. Programs and files are this host's: only
//! the network is the other one, so that a container needs no tools of its own.

use std::fs::File;
use std::io;
use std::os::fd::{AsFd, FromRawFd, OwnedFd};

use async_trait::async_trait;
use nix::errno::Errno;
use nix::libc;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sched::{CloneFlags, setns};
use splitbrain_spec::Site;

use super::rights::run_as_root;
use super::{AccessError, Machine, Output};

/// The network namespace of a process of this host.
#[derive(Debug)]
pub struct NamespaceMachine {
    name: String,
    process: u32,
    /// Tells the process from a later one that gets its id, in whose network nothing must be done.
    handle: Result<OwnedFd, Errno>,
}

impl NamespaceMachine {
    /// The namespace in which that process is. If there is no such process, each run says so.
    pub fn new(name: String, process: u32) -> NamespaceMachine {
        NamespaceMachine { name, process, handle: open_process(process) }
    }

    pub(crate) fn is_alive(&self) -> bool {
        self.handle.as_ref().is_ok_and(runs)
    }

    /// Fails if the process has ended.
    fn still_there(&self) -> Result<(), AccessError> {
        let process = self.process;
        let reason = match &self.handle {
            Ok(handle) if runs(handle) => return Ok(()),
            Ok(_) | Err(Errno::ESRCH) => format!("process {process} no longer exists"),
            Err(errno) => format!("cannot monitor process {process} (pidfd_open): {errno}"),
        };
        Err(AccessError::Unreached { machine: self.name.clone(), reason })
    }
}

#[async_trait]
impl Machine for NamespaceMachine {
    fn name(&self) -> &str {
        &self.name
    }

    async fn run(&self, command: &[&str], input: &[u8]) -> Result<Output, AccessError> {
        self.still_there()?;
        let output = run_as_root(&self.name, &words(self.process, command), input).await?;
        if output.status != 0 {
            // Rather than what nsenter said of a file that is gone.
            self.still_there()?;
        }
        Ok(output)
    }
}

/// The words that run `command` in the network namespace of a process.
pub fn words(process: u32, command: &[&str]) -> Vec<String> {
    let file = format!("--net=/proc/{process}/ns/net");
    let enter = ["nsenter", &file, "--"];
    enter.iter().chain(command).map(ToString::to_string).collect()
}

/// The network namespace of a process, to move into.
///
/// # Errors
/// The system's: there is no such process, or only root may look.
pub fn open(process: u32) -> io::Result<OwnedFd> {
    Ok(File::open(format!("/proc/{process}/ns/net"))?.into())
}

/// Moves the calling thread into the network namespace of a node of this host.
///
/// # Errors
/// What it takes.
pub(crate) fn enter_site(site: &Site) -> Result<(), String> {
    let process = site
        .namespace_process()
        .ok_or("`clients: beside` requires nodes with their own network namespace")?;
    let enter = || Ok::<(), io::Error>(setns(open(process)?, CloneFlags::CLONE_NEWNET)?);
    enter().map_err(|error| {
        format!(
            "cannot enter the network namespace of process {process}: {error}. `clients: \
             beside` needs root: run splitbrain with sudo"
        )
    })
}

/// A handle of a process, which stays that of this process.
fn open_process(process: u32) -> Result<OwnedFd, Errno> {
    let id = libc::pid_t::try_from(process).map_err(|_| Errno::ESRCH)?;
    // SAFETY: a plain system call.
    let result = Errno::result(unsafe { libc::syscall(libc::SYS_pidfd_open, id, 0) })?;
    // SAFETY: the system call opened it for us alone.
    Ok(unsafe { OwnedFd::from_raw_fd(result as i32) })
}

/// Whether the process of that handle has not ended: then there is something to read.
fn runs(handle: &OwnedFd) -> bool {
    let mut polled = [PollFd::new(handle.as_fd(), PollFlags::POLLIN)];
    // A signal such as SIGCHLD interrupts even a call that does not wait, but only if nothing is ready.
    matches!(poll(&mut polled, PollTimeout::ZERO), Ok(0) | Err(Errno::EINTR))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::Duration;

    use tokio::process::Command;
    use tokio::signal::unix::{SignalKind, signal};

    use super::*;

    #[tokio::test]
    async fn its_network_is_that_of_the_process() {
        let own = fs::read_link("/proc/self/ns/net").unwrap();
        let enter = words(std::process::id(), &["true"]);
        let entered = Command::new(&enter[0]).args(&enter[1..]).output().await;
        if nix::unistd::geteuid().is_root() && !entered.is_ok_and(|it| it.status.success()) {
            return crate::tier::skip("root cannot enter a network namespace");
        }
        let machine = NamespaceMachine::new("n1".to_string(), std::process::id());
        match machine.run(&["readlink", "/proc/self/ns/net"], b"").await {
            Ok(output) => assert_eq!(output.text().unwrap().trim(), own.to_str().unwrap()),
            Err(error) => assert!(matches!(error, AccessError::NoRights { .. }), "{error}"),
        }
    }

    #[tokio::test]
    async fn a_process_that_has_ended_is_said_to_have() {
        let mut child = Command::new("sleep").arg("60").kill_on_drop(true).spawn().unwrap();
        let process = child.id().unwrap();
        let machine = NamespaceMachine::new("n1 (process 7)".to_string(), process);
        assert_eq!(machine.still_there(), Ok(()));
        child.kill().await.unwrap();
        let error = machine.run(&["true"], b"").await.unwrap_err();
        assert_eq!(
            error.to_string(),
            format!("cannot reach n1 (process 7): process {process} no longer exists")
        );
    }

    #[tokio::test]
    async fn a_signal_is_not_taken_for_an_exit() {
        let _handler = signal(SignalKind::child()).unwrap();
        let machine = NamespaceMachine::new("n1".to_string(), std::process::id());
        // SAFETY: it has no preconditions.
        let own = unsafe { libc::pthread_self() };
        std::thread::scope(|scope| {
            let sender = scope.spawn(|| {
                for _ in 0..2000 {
                    // SAFETY: the thread outlives this scope.
                    unsafe { libc::pthread_kill(own, libc::SIGCHLD) };
                    std::thread::sleep(Duration::from_micros(20));
                }
            });
            while !sender.is_finished() {
                assert!(machine.is_alive());
            }
        });
    }

    #[test]
    fn the_network_alone_is_entered() {
        let words = words(4711, &["iptables", "-S"]).join(" ");
        assert_eq!(words, "nsenter --net=/proc/4711/ns/net -- iptables -S");
    }
}
