//! A child process that answers each line on its standard input with one line.

use std::io::{self, PipeReader, PipeWriter, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::prctl::set_pdeathsig;
use nix::sys::signal::{Signal, killpg};
use nix::sys::wait::{Id, WaitPidFlag, WaitStatus, waitid};
use nix::unistd::Pid;

const LONGEST_LINE: usize = 64 << 20;
/// How long a process may take to exit after one of its pipes has closed.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);
const EXTRA_OUTPUT: &str = "it printed more than one line per request; log to standard error";

pub(super) struct Process {
    group: Group,
    input: PipeWriter,
    /// Keeps a write from raising SIGPIPE after the process has exited.
    _input_reader: PipeReader,
    output: PipeReader,
    buffer: Vec<u8>,
    timeout: Duration,
    /// No response is awaited beyond this.
    pub deadline: Option<Instant>,
}

/// Kills the process and its children when it is dropped.
struct Group(Child);

impl Process {
    /// `timeout` applies to each response.
    pub fn start(mut command: Command, timeout: Duration) -> io::Result<Process> {
        let ((input_reader, input), (output, output_writer)) = (io::pipe()?, io::pipe()?);
        fcntl(&input, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        command.stdin(input_reader.try_clone()?).stdout(output_writer).process_group(0);
        // SAFETY: one system call, without allocation.
        unsafe { command.pre_exec(|| Ok(set_pdeathsig(Signal::SIGKILL)?)) };
        let (group, buffer) = (Group(command.spawn()?), vec![0; 1 << 16]);
        Ok(Process {
            group,
            input,
            _input_reader: input_reader,
            output,
            buffer,
            timeout,
            deadline: None,
        })
    }

    /// Sends the bytes, and receives one line.
    pub fn exchange(&mut self, mut request: &[u8]) -> io::Result<String> {
        let deadline = Instant::now() + self.timeout;
        let deadline = self.deadline.map_or(deadline, |it| it.min(deadline));
        let mut line = Vec::new();
        while !request.is_empty() || line.last() != Some(&b'\n') {
            match self.input.write(request) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                written => request = &request[written?..],
            }
            let input = (!request.is_empty()).then_some(&self.input);
            if is_readable(&self.output, input, deadline)? {
                match self.output.read(&mut self.buffer)? {
                    0 => return Err(io::Error::other(self.group.exit_reason())),
                    read => line.extend_from_slice(&self.buffer[..read]),
                }
            } else if Instant::now() >= deadline {
                return Err(io::Error::other(format!(
                    "it printed no line for {} s; it must flush its output after each line",
                    self.timeout.as_secs_f32()
                )));
            }
            if line.len() > LONGEST_LINE {
                let limit = LONGEST_LINE >> 20;
                return Err(io::Error::other(format!("it printed a line of over {limit} MiB")));
            }
        }
        if line[..line.len() - 1].contains(&b'\n') {
            return Err(io::Error::other(EXTRA_OUTPUT));
        }
        String::from_utf8(line).map_err(|_| io::Error::other("its output is not UTF-8"))
    }

    /// Closes the input. Further output is an error, because responses may have been misattributed.
    pub fn finish(mut self) -> io::Result<()> {
        drop(self.input);
        let is_ready = is_readable(&self.output, None, Instant::now() + EXIT_TIMEOUT)?;
        if is_ready && self.output.read(&mut self.buffer)? > 0 {
            return Err(io::Error::other(EXTRA_OUTPUT));
        }
        Ok(())
    }
}

/// Waits until `output` is readable, `input` is writable or the deadline passes.
fn is_readable(
    output: &PipeReader,
    input: Option<&PipeWriter>,
    deadline: Instant,
) -> io::Result<bool> {
    let mut pipes = vec![PollFd::new(output.as_fd(), PollFlags::POLLIN)];
    if let Some(input) = input {
        pipes.push(PollFd::new(input.as_fd(), PollFlags::POLLOUT));
    }
    let left = deadline.saturating_duration_since(Instant::now());
    match poll(&mut pipes, PollTimeout::try_from(left).unwrap_or(PollTimeout::MAX)) {
        Ok(_) | Err(Errno::EINTR) => Ok(pipes[0].any().unwrap_or(true)),
        Err(error) => Err(error.into()),
    }
}

impl Group {
    fn id(&self) -> Pid {
        Pid::from_raw(self.0.id().cast_signed())
    }

    /// Does not reap the process, so that its ID is still ours when the group is killed.
    fn exit_reason(&self) -> String {
        let flags = WaitPidFlag::WEXITED | WaitPidFlag::WNOHANG | WaitPidFlag::WNOWAIT;
        let deadline = Instant::now() + EXIT_TIMEOUT;
        while Instant::now() < deadline {
            match waitid(Id::Pid(self.id()), flags) {
                Ok(WaitStatus::Exited(_, code)) => return format!("it exited with code {code}"),
                Ok(WaitStatus::Signaled(_, signal, _)) => {
                    return format!("it was killed by {signal}");
                }
                _ => std::thread::sleep(Duration::from_millis(5)),
            }
        }
        "it closed its standard output".to_owned()
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let _ = killpg(self.id(), Signal::SIGKILL);
        // The process may have left its group.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn start(script: &str, milliseconds: u64) -> Process {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        Process::start(command, Duration::from_millis(milliseconds)).unwrap()
    }

    #[test]
    fn a_line_may_be_longer_than_both_pipes() {
        let (mut process, line) = (start("cat", 60_000), "x".repeat(1 << 20) + "\n");
        assert!(process.exchange(line.as_bytes()).unwrap() == line);
        process.finish().unwrap();
    }

    #[test]
    fn a_crash_a_hang_and_bad_output_are_errors() {
        for (script, milliseconds, request, expected) in [
            ("exit 3", 60_000, 1 << 20, "exited with code 3"),
            ("kill -9 $$", 60_000, 1, "SIGKILL"),
            ("sleep 60", 50, 1, "no line for 0.05 s"),
            ("sleep 60", 50, 1 << 20, "no line for 0.05 s"),
            ("printf 'a\\nb\\n'", 60_000, 1, "more than one line"),
            ("cat /dev/zero", 60_000, 1, "over 64 MiB"),
        ] {
            let error = start(script, milliseconds).exchange(&vec![b'\n'; request]).unwrap_err();
            assert!(error.to_string().contains(expected), "{script}: {error}");
        }
    }

    #[test]
    fn children_are_killed_with_the_process() {
        let mut process = start("sleep 600 & echo started; wait", 60_000);
        process.exchange(b"").unwrap();
        drop(process.group);
        // The pipe closes only when `sleep` has exited too.
        let deadline = Instant::now() + Duration::from_secs(60);
        assert!(is_readable(&process.output, None, deadline).unwrap());
    }
}
