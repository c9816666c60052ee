//! `splitbrain supervise`: the parent process of the user's command.
//!
//! It adopts the command's orphans, so it can kill all of them, daemons included. It does so when the
//! command exits, when the controller asks, and when the controller dies. Its standard input is a
//! `SOCK_SEQPACKET` socket to the controller.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use nix::libc;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::prctl::{set_child_subreaper, set_pdeathsig};
use nix::sys::signal::{SigHandler, SigSet, Signal, kill, signal};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use nix::unistd::{Pid, getpid};
use serde::{Deserialize, Serialize};
use splitbrain_backend::cluster::family;
use splitbrain_sandbox as sandbox;
use splitbrain_store::command::CommandStatus;

use super::traffic::Traffic;

/// The time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(2);
/// How long SIGKILL is repeated. A process that runs as another user cannot be killed.
const KILL_WITHIN: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(10);

/// From the supervisor to the controller. In the other direction, any message terminates the command.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Message {
    Started,
    Ended { status: CommandStatus, connections: Option<u64>, reached_node: Option<bool> },
}

impl Message {
    /// `None` if the supervisor has exited.
    pub fn receive(socket: &mut File) -> Option<Message> {
        let mut buffer = [0; 4096];
        let length = loop {
            match socket.read(&mut buffer) {
                // A reset is reported once, ahead of the messages that are still queued.
                Err(error) if is_transient(&error) => {}
                read => break read.ok()?,
            }
        };
        serde_json::from_slice(&buffer[..length]).ok()
    }

    /// False if the controller is gone.
    fn send(&self, mut socket: &File) -> bool {
        serde_json::to_vec(self).is_ok_and(|bytes| socket.write(&bytes).is_ok())
    }
}

fn is_transient(error: &io::Error) -> bool {
    [io::ErrorKind::Interrupted, io::ErrorKind::ConnectionReset].contains(&error.kind())
}

/// Runs the command, and returns when none of its processes is left. The process must have one thread.
///
/// # Errors
/// If standard input is closed. Other errors go to the controller.
pub fn supervise(program: &str, arguments: &[String], in_sandbox: bool) -> io::Result<()> {
    let socket = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    let mut traffic = if in_sandbox { Traffic::observe() } else { Traffic::Unobserved };
    let status = start(program, arguments, in_sandbox).and_then(|(command, signals)| {
        Message::Started.send(&socket);
        wait(command, &signals, &socket, &mut traffic)
    });
    let status = status.unwrap_or_else(|error| CommandStatus::Error(error.to_string()));
    let connections = in_sandbox.then(connections).flatten();
    traffic.update();
    let reached_node = traffic.has_reached_a_node();
    let has_controller = Message::Ended { status, connections, reached_node }.send(&socket);
    if has_controller {
        signal_all(Signal::SIGTERM);
        wait_for_all(GRACE, || {});
    }
    wait_for_all(KILL_WITHIN, || signal_all(Signal::SIGKILL));
    Ok(())
}

fn start(program: &str, arguments: &[String], in_sandbox: bool) -> io::Result<(Pid, SignalFd)> {
    if in_sandbox {
        sandbox::restore_user()?;
    }
    set_child_subreaper(true)?;
    // SAFETY: the default action runs none of our code. An inherited "ignore" would lose the exit status.
    unsafe { signal(Signal::SIGCHLD, SigHandler::SigDfl) }?;
    let awaited =
        SigSet::from_iter([Signal::SIGCHLD, Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP]);
    awaited.thread_block()?;
    let signals = SignalFd::with_flags(&awaited, SfdFlags::SFD_CLOEXEC | SfdFlags::SFD_NONBLOCK)?;
    let mut command = Command::new(program);
    // A group of its own, because scripts end with `kill 0`.
    command.args(arguments).stdin(Stdio::null()).process_group(0);
    let prepare = move || {
        set_pdeathsig(Signal::SIGKILL)?;
        Ok(awaited.thread_unblock()?)
    };
    // SAFETY: `prepare` makes system calls only.
    let child = unsafe { command.pre_exec(prepare) }.spawn()?;
    Ok((Pid::from_raw(child.id() as i32), signals))
}

/// Until the command exits or has to be terminated.
fn wait(
    command: Pid,
    signals: &SignalFd,
    socket: &File,
    traffic: &mut Traffic,
) -> io::Result<CommandStatus> {
    loop {
        let files = [signals.as_fd(), socket.as_fd()].into_iter().chain(traffic.socket());
        let mut polled: Vec<_> = files.map(|it| PollFd::new(it, PollFlags::POLLIN)).collect();
        poll(&mut polled, PollTimeout::NONE)?;
        let is_told_to_stop = polled[1].any().unwrap_or(true);
        traffic.update();
        let signal = signals.read_signal()?;
        while let Reaped::Child(child, status) = reap() {
            if child == command {
                return Ok(status);
            }
        }
        let is_signalled = signal.is_some_and(|it| it.ssi_signo != Signal::SIGCHLD as u32);
        if is_signalled || is_told_to_stop {
            return Ok(CommandStatus::Stopped);
        }
    }
}

enum Reaped {
    Child(Pid, CommandStatus),
    AllRunning,
    NoChildren,
}

/// The `waitpid` of `nix` would lose a child that a real-time signal has killed.
fn reap() -> Reaped {
    let mut status = 0;
    // SAFETY: `status` is valid for the call.
    match unsafe { libc::waitpid(-1, &mut status, libc::WNOHANG) } {
        0 => Reaped::AllRunning,
        ..0 => Reaped::NoChildren,
        child if libc::WIFEXITED(status) => {
            Reaped::Child(Pid::from_raw(child), CommandStatus::Code(libc::WEXITSTATUS(status)))
        }
        child => Reaped::Child(Pid::from_raw(child), CommandStatus::Signal(libc::WTERMSIG(status))),
    }
}

/// Calls `meanwhile` repeatedly until no descendant is left or the time is up.
fn wait_for_all(within: Duration, meanwhile: impl Fn()) {
    let deadline = Instant::now() + within;
    while Instant::now() < deadline {
        match reap() {
            Reaped::Child(..) => {}
            Reaped::NoChildren => return,
            Reaped::AllRunning => {
                meanwhile();
                sleep(PAUSE);
            }
        }
    }
}

fn signal_all(signal: Signal) {
    // The supervisor leads its process group.
    let descendants = family::of(&[getpid()]).unwrap_or_default().into_keys().map(Pid::from_raw);
    for process in descendants.filter(|&process| process != getpid()) {
        // It may have exited meanwhile.
        let _ = kill(process, signal);
    }
}

/// The TCP connections that were attempted from this network namespace.
fn connections() -> Option<u64> {
    // `procfs` rejects this file if the kernel has no UDP-Lite.
    let counters = fs::read_to_string("/proc/self/net/snmp").ok()?;
    let mut tcp = counters.lines().filter(|line| line.starts_with("Tcp:")).map(|it| it.split(' '));
    let (_, value) = tcp.next()?.zip(tcp.next()?).find(|(name, _)| *name == "ActiveOpens")?;
    value.parse().ok()
}
