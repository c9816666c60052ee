//! One `kubectl exec` that carries all commands and client connections of a container. A new one would
//! take half a second for each. `stream.pl` is the other end.
//! The kubelet serves the stream outside the pod's network, so partitions do not affect it.
//!
//! A frame is a kind (one byte), a channel ID and a length (four bytes each, big-endian), and the payload.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddrV4;
use std::process::Stdio;
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use nix::sys::prctl::set_pdeathsig;
use nix::sys::signal::Signal;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

use crate::access::Output;

pub const PROGRAM: &str = include_str!("stream.pl");

// From the pod. `HELLO` has the directory of the heartbeat, and `STATUS` a decimal exit code.
const HELLO: u8 = b'H';
const OPENED: u8 = b'O';
const STDERR: u8 = b'E';
const STATUS: u8 = b'S';
// To the pod, with NUL-separated arguments, `IP:PORT`, and the name of a signal.
const RUN: u8 = b'R';
const CONNECT: u8 = b'C';
const SIGNAL: u8 = b'K';
// In both directions. The pod's `ABORT` has a decimal errno.
const DATA: u8 = b'D';
const FINISH: u8 = b'F';
const ABORT: u8 = b'X';
const PING: u8 = b'P';

const LONGEST_PAYLOAD: u32 = 1 << 16;
const OPENS_WITHIN: Duration = Duration::from_secs(30);
const PING_INTERVAL: Duration = Duration::from_secs(1);
/// After so many pings without a response the stream is lost. A longer stall could pass for an outage of
/// the database.
const MISSED_PINGS: u32 = 8;

/// Streams and relays outlive the runtimes of the preflight and of the run.
pub static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    let runtime =
        Builder::new_multi_thread().worker_threads(1).thread_name("pods").enable_all().build();
    runtime.expect("a thread")
});

/// Runs a task on [`RUNTIME`] to its end, even if the caller is cancelled.
pub async fn detached<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> T {
    RUNTIME.spawn(task).await.expect("the task does not panic")
}

/// Starts a long-running kubectl that also ends after `kill -9` of this process. Returns its output too.
pub async fn spawn(mut command: Command) -> Result<(Child, BufReader<ChildStdout>), String> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    // SAFETY: a plain system call.
    unsafe { command.pre_exec(|| Ok(set_pdeathsig(Signal::SIGKILL)?)) };
    // The signal comes when the parent thread exits.
    let child = detached(async move { command.spawn() }).await;
    let mut child = child.map_err(|error| format!("cannot start kubectl: {error}"))?;
    let output = BufReader::new(child.stdout.take().expect("a pipe"));
    Ok((child, output))
}

/// Waits for a kubectl whose output has ended. The error is its message.
pub async fn exit_of(child: Child) -> Result<(), String> {
    match timeout(Duration::from_secs(2), child.wait_with_output()).await {
        Ok(Ok(output)) if output.status.success() => Ok(()),
        Ok(Ok(output)) => {
            let errors = String::from_utf8_lossy(&output.stderr);
            Err(errors
                .lines()
                .last()
                .map_or_else(|| format!("kubectl: {}", output.status), Into::into))
        }
        Ok(Err(error)) => Err(error.to_string()),
        Err(_) => Err("unexpected output of kubectl".into()),
    }
}

/// What a program or a connection in the pod has done.
#[derive(Debug)]
pub enum Event {
    Connected,
    Data(Vec<u8>),
    Stderr(Vec<u8>),
    /// The end of its output.
    Finished,
    Exited(i32),
}

pub struct Stream {
    frames: mpsc::UnboundedSender<Vec<u8>>,
    state: Mutex<State>,
    /// Why it has ended.
    end: watch::Sender<Option<String>>,
    /// The directory in the container that has the time of the last ping.
    pub heartbeat: String,
}

#[derive(Default)]
struct State {
    last_id: u32,
    channels: HashMap<u32, mpsc::UnboundedSender<io::Result<Event>>>,
    missed_pings: u32,
}

/// A program or a connection. Dropping it closes its pipes or its socket.
pub struct Channel {
    id: u32,
    stream: Arc<Stream>,
    events: tokio::sync::Mutex<mpsc::UnboundedReceiver<io::Result<Event>>>,
}

impl Stream {
    /// `command` runs [`PROGRAM`].
    pub async fn open(command: Command) -> Result<Arc<Stream>, String> {
        let (mut child, mut output) = spawn(command).await?;
        let heartbeat = match timeout(OPENS_WITHIN, read_frame(&mut output)).await {
            Ok(Ok((HELLO, _, directory))) => String::from_utf8_lossy(&directory).into(),
            Ok(_) => return Err(why_ended(child).await),
            Err(_) => return Err(format!("no response within {} s", OPENS_WITHIN.as_secs())),
        };
        let (frames, unsent) = mpsc::unbounded_channel();
        let (state, end) = Default::default();
        let stream = Arc::new(Stream { frames, state, end, heartbeat });
        let (input, shared) = (child.stdin.take().expect("a pipe"), Arc::clone(&stream));
        RUNTIME.spawn(async move {
            let why = tokio::select! {
                _ = shared.dispatch(output) => why_ended(child).await,
                _ = write_frames(input, unsent) => why_ended(child).await,
                () = shared.ping() => format!("no response for {MISSED_PINGS} s"),
            };
            shared.end.send_replace(Some(why));
            shared.state().channels.clear();
        });
        Ok(stream)
    }

    pub fn is_open(&self) -> bool {
        self.end.borrow().is_none()
    }

    /// Returns the reason when it has ended.
    pub async fn ended(&self) -> String {
        let mut end = self.end.subscribe();
        end.wait_for(Option::is_some).await.ok().and_then(|why| why.clone()).unwrap_or_default()
    }

    pub fn start(self: &Arc<Self>, command: &[&str]) -> Channel {
        self.channel(RUN, &command.join("\0"))
    }

    pub fn connect(self: &Arc<Self>, address: SocketAddrV4) -> Channel {
        self.channel(CONNECT, &address.to_string())
    }

    /// Runs a program to its end.
    pub async fn run(self: &Arc<Self>, command: &[&str], input: &[u8]) -> io::Result<Output> {
        let (channel, mut stdout, mut stderr) = (self.start(command), Vec::new(), Vec::new());
        channel.write(input);
        channel.finish();
        loop {
            match channel.next().await? {
                Event::Data(bytes) => stdout.extend(bytes),
                Event::Stderr(bytes) => stderr.extend(bytes),
                Event::Exited(status) => return Ok(Output { status, stdout, stderr }),
                Event::Connected | Event::Finished => {}
            }
        }
    }

    fn channel(self: &Arc<Self>, kind: u8, payload: &str) -> Channel {
        let ((sender, events), mut state) = (mpsc::unbounded_channel(), self.state());
        state.last_id += 1;
        let id = state.last_id;
        if self.is_open() {
            state.channels.insert(id, sender);
        }
        self.send(kind, id, payload.as_bytes());
        Channel { id, stream: Arc::clone(self), events: events.into() }
    }

    fn send(&self, kind: u8, id: u32, payload: &[u8]) {
        let length = (payload.len() as u32).to_be_bytes();
        // The channels of a stream that has ended report that.
        let _ = self.frames.send([&[kind][..], &id.to_be_bytes(), &length, payload].concat());
    }

    async fn dispatch(&self, mut output: BufReader<ChildStdout>) -> io::Result<()> {
        loop {
            let (kind, id, payload) = read_frame(&mut output).await?;
            let mut state = self.state();
            state.missed_pings = 0;
            let Some(channel) = state.channels.get(&id) else { continue };
            let number =
                || String::from_utf8_lossy(&payload).parse::<i32>().map_err(io::Error::other);
            // A channel is removed before its receiver is dropped.
            let _ = channel.send(match kind {
                OPENED => Ok(Event::Connected),
                DATA => Ok(Event::Data(payload)),
                STDERR => Ok(Event::Stderr(payload)),
                FINISH => Ok(Event::Finished),
                STATUS => Ok(Event::Exited(number()?)),
                ABORT => Err(io::Error::from_raw_os_error(number()?)),
                _ => return Err(io::ErrorKind::InvalidData.into()),
            });
        }
    }

    /// Returns when the pod no longer responds.
    async fn ping(&self) {
        while self.state().missed_pings < MISSED_PINGS {
            self.state().missed_pings += 1;
            self.send(PING, 0, b"");
            sleep(PING_INTERVAL).await;
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Channel {
    /// The error is that of a system call in the pod, or the end of the stream.
    pub async fn next(&self) -> io::Result<Event> {
        match self.events.lock().await.recv().await {
            Some(event) => event,
            None => Err(io::Error::other(self.stream.ended().await)),
        }
    }

    pub fn write(&self, bytes: &[u8]) {
        self.stream.send(DATA, self.id, bytes);
    }

    /// Ends its input.
    pub fn finish(&self) {
        self.stream.send(FINISH, self.id, b"");
    }

    pub fn signal(&self, signal: Signal) {
        self.stream.send(SIGNAL, self.id, signal.as_str().as_bytes());
    }
}

impl Drop for Channel {
    fn drop(&mut self) {
        self.stream.state().channels.remove(&self.id);
        self.stream.send(ABORT, self.id, b"");
    }
}

async fn why_ended(child: Child) -> String {
    exit_of(child).await.err().unwrap_or_else(|| "the connection was closed".into())
}

async fn read_frame(output: &mut BufReader<ChildStdout>) -> io::Result<(u8, u32, Vec<u8>)> {
    let (kind, id, length) =
        (output.read_u8().await?, output.read_u32().await?, output.read_u32().await?);
    if length > LONGEST_PAYLOAD {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut payload = vec![0; length as usize];
    output.read_exact(&mut payload).await?;
    Ok((kind, id, payload))
}

async fn write_frames(
    mut input: ChildStdin,
    mut unsent: mpsc::UnboundedReceiver<Vec<u8>>,
) -> io::Result<()> {
    let mut frames = Vec::new();
    while unsent.recv_many(&mut frames, 64).await > 0 {
        input.write_all(&std::mem::take(&mut frames).concat()).await?;
    }
    Ok(())
}

#[cfg(test)]
pub(super) mod tests {
    use tempfile::TempDir;

    use super::*;

    /// A stream to this host. Without Perl and the modules of [`PROGRAM`], the test is reported as skipped.
    pub async fn local() -> Option<(Arc<Stream>, TempDir)> {
        let modules = String::from_iter(PROGRAM.lines().filter(|line| line.starts_with("use ")));
        let loaded = Command::new("perl").args(["-e", &modules]).output().await;
        if !loaded.is_ok_and(|output| output.status.success()) {
            crate::tier::skip("Perl is not installed");
            return None;
        }
        let (root, mut perl) = (TempDir::new().unwrap(), Command::new("perl"));
        perl.args(["-e", PROGRAM]).arg(root.path());
        Some((Stream::open(perl).await.unwrap(), root))
    }

    pub async fn sever(stream: &Arc<Stream>) {
        stream.run(&["sh", "-c", "kill -KILL $PPID"], b"").await.unwrap_err();
    }

    #[tokio::test]
    async fn programs_run_concurrently_with_their_own_input_output_and_status() {
        let Some((stream, _root)) = local().await else { return };
        let (waiting, input) =
            (stream.start(&["cat"]), Vec::from_iter((0..=255).cycle().take(3 << 20)));
        let output =
            stream.run(&["sh", "-c", "tee /dev/stderr; exit $#", "", "", ""], &input).await;
        assert!(
            output.unwrap() == Output { status: 2, stdout: input.clone(), stderr: input.clone() }
        );
        assert_eq!(stream.run(&["true"], &input).await.unwrap().status, 0);
        assert_eq!(stream.run(&["/none"], b"").await.unwrap().status, 127);
        waiting.signal(Signal::SIGKILL);
        assert!(matches!(waiting.next().await, Ok(Event::Finished)));
        assert!(matches!(waiting.next().await, Ok(Event::Exited(137))));
    }

    #[tokio::test]
    async fn the_end_of_the_stream_fails_open_and_later_channels() {
        let Some((stream, _root)) = local().await else { return };
        let waiting = stream.start(&["cat"]);
        sever(&stream).await;
        assert!(!stream.is_open() && waiting.next().await.is_err());
        assert!(stream.run(&["true"], b"").await.is_err());
    }
}
