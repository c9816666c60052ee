//! One program that runs: requests go to its standard input, answers come from its standard
//! output, and whatever it does that it must not do makes it broken for good.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::{self, Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use splitbrain_checkers::history::Name;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::error::Elapsed;
use tokio::time::timeout;

use super::protocol::{Answer, Asked, Of, Request, RequestIds, Start};
use super::waiting::{LATE, Response, Waiting};
use super::{ExternalDriver, ProcessExit, Supervisor};
use crate::driver::{Cluster, Node, Reply, Suspended};
use crate::last_lines::LastLines;
use crate::tools;

/// Operations that a run may have in flight at a node while nothing is answered there.
const AT_ONCE: usize = 400;
/// How long each of these sleeps, seconds: less than [`LATE`], and far more than a program needs
/// to take that many requests.
const SLEEP_SECONDS: u64 = 5;
/// How long a program that has closed its standard output may take to end.
const END: Duration = Duration::from_secs(1);
/// How often a terminated program is checked for its exit.
const EXIT_POLL: Duration = Duration::from_millis(20);
/// Lines of its standard error that a message quotes.
const TAIL_LINES: usize = 12;
/// Names the file to which a client under test may write its uncaught exception.
const STACK_FILE: &str = "SPLITBRAIN_STACK_FILE";
/// Bytes of the longest response.
const LONGEST_LINE: usize = 256 << 20;

/// The program of a node. Dropping the runtime on which it was started ends it.
pub struct Program {
    shared: Arc<Shared>,
    /// Its process group.
    group: Pid,
    /// Who is cut off from its node, if it wants to know.
    cuts: Option<(Cluster, Name)>,
    lines: mpsc::UnboundedSender<Vec<u8>>,
}

/// Resumes a program's process group when it is dropped.
struct Stopped(Pid, Arc<Shared>);

impl Drop for Stopped {
    fn drop(&mut self) {
        self.1.waiting().restart(Instant::now());
        // An error means that the program has exited, which its listener reports.
        let _ = killpg(self.0, Signal::SIGCONT);
    }
}

struct Shared {
    waiting: Mutex<Waiting>,
    state: watch::Sender<State>,
    /// Its standard error; `None`: that of splitbrain.
    log: Option<PathBuf>,
    /// The open `log`.
    log_file: Option<File>,
    /// Whether it is a client under test.
    is_client: bool,
    node: Name,
    supervisor: Arc<Supervisor>,
}

#[derive(Debug, Clone, PartialEq)]
enum State {
    /// It has not shown yet that a slow request holds up no other.
    Starting,
    Ready,
    Broken(String),
    /// It was supervised, so another one can replace it.
    Exited,
}

impl Program {
    /// Starts the driver's command for `node`, in the calling thread's network namespace.
    ///
    /// # Errors
    /// If no shell can be started, or its log not be made.
    pub fn start(
        driver: &ExternalDriver,
        cluster: &Cluster,
        node: Option<&Node>,
    ) -> io::Result<Program> {
        let (ExternalDriver { command, login, wants_cuts, .. }, client) =
            (driver, driver.client.as_ref());
        let surroundings = &cluster.surroundings;
        let name = node.map_or("outside", |node| &*node.name);
        // The target may have an external driver of its own.
        let log = format!("{}{name}.log", if client.is_some() { "code/" } else { "" });
        let log = surroundings.logs.as_ref().map(|folder| folder.join(log));
        let environment = client.zip(node).map(|(it, node)| (it.environment)(cluster, node));
        let log_file = log.as_deref().map(|it| open_log(it, client.is_some())).transpose()?;
        let stderr = log_file.as_ref().map(File::try_clone).transpose()?;
        let mut child = Command::new("sh")
            .arg("-c")
            .arg(command)
            .envs(tools::environment(&std::env::temp_dir()))
            .envs(environment.unwrap_or_default())
            .envs(client.and(log.as_deref()).and_then(stack_file).map(|it| (STACK_FILE, it)))
            .current_dir(client.map_or(&surroundings.folder, |it| &it.directory))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(stderr.map_or_else(Stdio::inherit, Stdio::from))
            // An interrupt from the terminal is for the run, which heals first.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()?;
        let (Some(input), Some(output), Some(id)) =
            (child.stdin.take(), child.stdout.take(), child.id())
        else {
            return Err(io::Error::other("a child without pipes"));
        };
        let shared = Arc::new(Shared {
            waiting: Mutex::default(),
            state: watch::Sender::new(State::Starting),
            log,
            log_file,
            is_client: client.is_some(),
            node: name.into(),
            supervisor: driver.supervisor.clone(),
        });
        let (lines, queue) = mpsc::unbounded_channel();
        let cuts = node.filter(|_| *wants_cuts).map(|node| (cluster.clone(), node.name.clone()));
        let program =
            Program { shared: shared.clone(), group: Pid::from_raw(id as i32), cuts, lines };
        program.send(&Start::new(login, cluster, node));
        tokio::spawn(write(input, queue));
        let patience = surroundings.timeout + LATE;
        tokio::spawn(async move {
            let why = shared.listen(child, output, patience).await;
            shared.breaks(why);
        });
        program.prove_concurrent();
        Ok(program)
    }

    /// Waits until it has shown that it takes many requests at once, or is broken.
    pub async fn ready(&self) {
        // The sender is ours, so there is no error.
        let _ = self.shared.state.subscribe().wait_for(|state| *state != State::Starting).await;
    }

    /// Why it is broken, if it is.
    pub fn failure(&self) -> Option<String> {
        match &*self.shared.state.borrow() {
            State::Broken(why) => Some(why.clone()),
            _ => None,
        }
    }

    /// Whether it has exited under supervision.
    pub fn has_exited(&self) -> bool {
        *self.shared.state.borrow() == State::Exited
    }

    /// See [`Waiting::abandoned`].
    pub fn abandoned_requests(&self) -> usize {
        self.shared.waiting().abandoned()
    }

    /// Kills all its processes.
    pub fn kill(&self) {
        if self.shared.becomes(State::Exited) {
            // An error means that they are gone already.
            let _ = killpg(self.group, Signal::SIGKILL);
        }
    }

    /// Sends SIGTERM to all its processes, and kills those that are left after `grace`.
    pub async fn terminate(&self, grace: Duration) {
        if !self.shared.becomes(State::Exited) {
            return;
        }
        let (deadline, mut signal) = (Instant::now() + grace, Some(Signal::SIGTERM));
        // An error means that they are gone.
        while killpg(self.group, signal.take()).is_ok() {
            if Instant::now() >= deadline {
                let _ = killpg(self.group, Signal::SIGKILL);
                return;
            }
            tokio::time::sleep(EXIT_POLL).await;
        }
    }

    /// Stops all its processes.
    ///
    /// # Errors
    /// If it is broken, or cannot be signalled.
    pub fn suspend(&self) -> Result<Suspended, String> {
        if let Some(why) = self.failure() {
            return Err(why);
        }
        killpg(self.group, Signal::SIGSTOP)
            .map_err(|it| format!("cannot stop the driver: {it}"))?;
        Ok(Box::new(Stopped(self.group, self.shared.clone())))
    }

    /// Asks and waits for the answer, which may come or not: the caller has the time-out. A token in the
    /// response replaces `session`.
    pub async fn ask(
        &self,
        asked: Asked,
        of: Option<Of>,
        key: Option<String>,
        value: Json,
        session: &mut Option<Json>,
        ids: Option<RequestIds>,
    ) -> Reply {
        let reply = self.begin(asked, of, key, value, session.clone(), ids);
        tokio::select! {
            biased;
            Ok((reply, token)) = reply => {
                *session = token.or(session.take());
                reply
            }
            reply = self.ended() => reply,
        }
    }

    /// Waits until it is broken or has exited, and returns the reply to its open requests.
    async fn ended(&self) -> Reply {
        let mut states = self.shared.state.subscribe();
        loop {
            match &*states.borrow_and_update() {
                State::Broken(why) => return Reply::Broken(why.clone()),
                State::Exited => return Reply::Info("the client exited".into()),
                State::Starting | State::Ready => {}
            }
            // The sender is ours, so there is no error.
            let _ = states.changed().await;
        }
    }

    fn begin(
        &self,
        asked: Asked,
        of: Option<Of>,
        key: Option<String>,
        value: Json,
        session: Option<Json>,
        ids: Option<RequestIds>,
    ) -> oneshot::Receiver<Response> {
        let (reply, answer) = oneshot::channel();
        // Held until the line is queued, so that ids grow from line to line.
        let mut waiting = self.shared.waiting();
        let id = waiting.add(asked, reply, Instant::now());
        let cut_off = self
            .cuts
            .as_ref()
            .map(|(cluster, own)| cluster.cut_off_from(own).iter().map(Name::to_string).collect());
        self.send(&Request { id, f: asked, of, key, value, cut_off, session, ids });
        answer
    }

    fn send(&self, line: &impl Serialize) {
        let mut line = serde_json::to_vec(line).expect("plain data");
        line.push(b'\n');
        // A closed channel means that it has ended, which its listener tells.
        let _ = self.lines.send(line);
    }

    /// A program that takes one request after the other would make a node look unavailable for
    /// reads because its writes hang. So it has to answer the last of many requests while the
    /// others sleep.
    fn prove_concurrent(&self) {
        let sleep = |seconds: u64| self.begin(Asked::Sleep, None, None, seconds.into(), None, None);
        let mut slow: Vec<_> = (0..AT_ONCE).map(|_| sleep(SLEEP_SECONDS)).collect();
        let quick = sleep(0);
        let shared = self.shared.clone();
        let began = Instant::now();
        tokio::spawn(async move {
            let first = slow.swap_remove(0);
            let wrong = tokio::select! {
                biased;
                Ok((reply, _)) = quick => match reply {
                    Reply::Ok(_) => {
                        shared.becomes(State::Ready);
                        return;
                    }
                    _ => "the driver does not support the request `sleep`",
                },
                Ok(_) = first => match began.elapsed() < Duration::from_secs(SLEEP_SECONDS) {
                    true => "the driver did not wait for a `sleep`, or sent it the response to another request",
                    false => "the driver handles requests sequentially",
                },
                else => return,
            };
            shared.breaks(format!(
                "{wrong}; accepted: a thread or task per request, which for `sleep` waits \
                 `value` seconds and responds ok. Requests queued behind a slow one would look \
                 unavailable"
            ));
        });
    }
}

/// Loggers print text or JSON to the standard output of a client under test. A truncated object may be either.
fn resembles_response(line: &str) -> bool {
    #[derive(Deserialize)]
    struct Fields {
        id: Option<u64>,
        r#type: Option<IgnoredAny>,
    }
    match serde_json::from_str::<Fields>(line) {
        Ok(fields) => fields.id.is_some() && fields.r#type.is_some(),
        Err(_) => line.starts_with('{') && line.contains("\"id\"") && line.contains("\"type\""),
    }
}

/// Hands lines to the program until one of both ends. Those that are queued share a system call.
async fn write(mut input: ChildStdin, mut queue: mpsc::UnboundedReceiver<Vec<u8>>) {
    let mut lines = Vec::new();
    while queue.recv_many(&mut lines, AT_ONCE).await > 0 {
        // A closed pipe means that it has ended, which its listener tells.
        if input.write_all(&lines.concat()).await.is_err() {
            return;
        }
        lines.clear();
    }
}

impl Shared {
    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn breaks(&self, why: String) {
        let last_words = self.log.as_deref().map(|log| last_words(log, self.is_client));
        let last_words = last_words.unwrap_or_default();
        self.becomes(State::Broken(why + &last_words));
    }

    /// What is broken stays so, for the first reason: others often follow from it. Returns whether it changed.
    fn becomes(&self, next: State) -> bool {
        self.state.send_if_modified(|state| {
            let changes = matches!(state, State::Starting | State::Ready);
            if changes {
                *state = next;
            }
            changes
        })
    }

    /// Reads answers until something is wrong, and returns what. The program ends then.
    async fn listen(&self, mut child: Child, output: ChildStdout, patience: Duration) -> String {
        let (mut output, mut line) = (BufReader::new(output), Vec::new());
        let mut tick = tokio::time::interval(Duration::from_millis(250));
        loop {
            // A tick leaves the start of a line in `line`.
            let mut rest = (&mut output).take((LONGEST_LINE - line.len()) as u64);
            tokio::select! {
                read = rest.read_until(b'\n', &mut line) => match read {
                    Ok(_) if line.is_empty() => return self.ended(timeout(END, child.wait()).await),
                    Ok(_) if line.len() == LONGEST_LINE => {
                        return format!("the driver wrote a line of {} MiB or more", LONGEST_LINE >> 20);
                    }
                    Ok(_) => match self.take(&line) {
                        Ok(()) => line.clear(),
                        Err(why) => return why,
                    },
                    Err(error) => return format!("cannot read the driver's output: {error}"),
                },
                _ = tick.tick() => {
                    // The log only explains a run, so an error must not end it.
                    let _ = self.log_file.as_ref().map(crate::bounded::trim_log);
                    // A client responds when its call ends, which may be never.
                    let is_ready = *self.state.borrow() == State::Ready;
                    if self.is_client && (is_ready || self.supervisor.is_enabled()) {
                        continue;
                    }
                    if let Some(why) = self.waiting().overdue(patience, Instant::now()) {
                        return why;
                    }
                }
            }
        }
    }

    fn append_to_log(&self, line: &[u8]) {
        // The log only explains a run, so a lost line must not end it.
        let _ = match self.log_file.as_ref() {
            Some(mut file) => file.write_all(line),
            None => io::stderr().write_all(line),
        };
    }

    /// Handles a line of its standard output.
    fn take(&self, line: &[u8]) -> Result<(), String> {
        let error = match serde_json::from_slice(line.trim_ascii_end()) {
            Ok(answer) => return self.deliver(answer),
            Err(error) => error,
        };
        let text = String::from_utf8_lossy(line);
        if self.is_client && !resembles_response(&text) {
            self.append_to_log(line);
            return Ok(());
        }
        Err(format!(
            "the driver wrote an invalid response ({error}): {}; accepted: \
             {{\"id\": 7, \"type\": \"ok\", \"value\": 3}}, written as one line",
            text.trim_end().chars().take(200).collect::<String>()
        ))
    }

    fn deliver(&self, mut answer: Answer) -> Result<(), String> {
        let (id, session) = (answer.id, answer.session.take());
        let waiter = self.waiting().answered(id, Instant::now())?;
        let reply = match self.is_client {
            true => answer.reply_of_client(waiter.asked),
            false => answer.reply(waiter.asked),
        };
        let wrong = match &reply {
            Reply::Broken(why) => Err(format!("request {id}: {why}")),
            _ => Ok(()),
        };
        if wrong.is_ok() {
            // A closed channel means that the caller has given up.
            let late = waiter.reply.send((reply, session));
            if matches!(late, Err((Reply::Ok(_), _))) && waiter.asked != Asked::Sleep {
                self.supervisor.add_late_success();
            }
        }
        wrong
    }

    /// After the end of its answers.
    fn ended(&self, status: Result<io::Result<ExitStatus>, Elapsed>) -> String {
        // A shell reports the signal of its child as an exit code.
        let kill = Signal::SIGKILL as i32;
        let was_killed = matches!(&status, Ok(Ok(it)) if it.signal() == Some(kill) || it.code() == Some(128 + kill));
        let how = match status {
            Ok(Ok(status)) => format!("exited ({status})"),
            Ok(Err(error)) => format!("exited ({error})"),
            Err(_) => "closed its standard output".to_string(),
        };
        if self.supervisor.is_enabled() && self.becomes(State::Exited) {
            let log = self.log.as_deref();
            self.supervisor.add_exit(ProcessExit {
                node: self.node.clone(),
                time: Instant::now(),
                status: how.clone(),
                was_killed,
                exception: log.and_then(take_stack),
                output: log.map(last_lines).unwrap_or_default().join("\n"),
            });
        }
        match self.is_client {
            true => format!("the client {how}"),
            false => format!(
                "the driver {how}; accepted: a program that runs until its standard input is closed"
            ),
        }
    }
}

/// Opens a log, with the folder that it is in. The process that replaces a crashed one `appends`.
fn open_log(path: &Path, appends: bool) -> io::Result<File> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    let log = File::options().create(true).read(true).append(true).open(path)?;
    if !appends {
        log.set_len(0)?;
    }
    Ok(log)
}

fn stack_file(log: &Path) -> Option<PathBuf> {
    path::absolute(log.with_extension("stack")).ok()
}

/// Removes the file, so that it does not explain a later exit too.
fn take_stack(log: &Path) -> Option<String> {
    let file = stack_file(log)?;
    let stack = crate::bounded::log_tail(&file);
    fs::remove_file(file).ok().map(|()| stack)
}

fn last_lines(log: &Path) -> Vec<String> {
    let mut last = LastLines::new(TAIL_LINES);
    crate::bounded::log_tail(log).lines().for_each(|line| last.push(line));
    last.finish().1
}

/// The end of what it said on standard error, and where the rest is.
fn last_words(log: &Path, is_client: bool) -> String {
    let quoted: Vec<String> = last_lines(log).iter().map(|line| format!("  | {line}")).collect();
    match quoted.is_empty() {
        true => String::new(),
        false => {
            let what = if is_client { "its output" } else { "the driver's standard error" };
            format!("\n{what} is in {}\n{}", log.display(), quoted.join("\n"))
        }
    }
}
