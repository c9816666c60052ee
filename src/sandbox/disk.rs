//! A node's simulated disk. It is served by a separate process, because a process that serves a FUSE file
//! system must not use it.

use std::io;
use std::path::Path;
use std::process::Stdio;

use nix::libc;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use splitbrain_injectors::disk::{Damage, Disk, Flip, Lost, Survivors, Trouble};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::{Mutex, mpsc, watch};
use tokio::task::JoinHandle;

const EXITED: &str = "the process that serves the simulated disk has exited";

/// A disk that is mounted for a node. It disappears with the sandbox.
pub struct NodeDisk {
    /// Killed on drop.
    _server: Child,
    reader: JoinHandle<()>,
    pipes: Mutex<(ChildStdin, mpsc::UnboundedReceiver<Response>)>,
    failure: watch::Receiver<Option<String>>,
    imposed: Mutex<Imposed>,
    /// Added to every seed, so that no two disks fail alike.
    number: u64,
}

/// The faults that are in effect, so that they can be suspended.
#[derive(Default)]
struct Imposed {
    /// Each with the calls that it hit before it was last suspended.
    troubles: Vec<(Trouble, u64)>,
    is_off: bool,
    /// What the current power cut discarded when it was suspended.
    damage: Option<Damage>,
}

/// A line of the server's input.
#[derive(Debug, Serialize, Deserialize)]
enum Request {
    Sync,
    PowerOff,
    PowerOn(Survivors),
    Begin(Trouble),
    End(Trouble),
    Flip { pattern: String, bits: u32, seed: u64 },
}

type Response = Result<Value, String>;

/// A line of the server's output.
#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Response(Response),
    /// The disk itself failed.
    Failure(String),
}

impl NodeDisk {
    /// Mounts an empty disk at `folder`, with its backing files in `behind`. Both are created. `number`
    /// must differ for each disk of a run.
    pub async fn mount(folder: &Path, behind: &Path, number: u64) -> io::Result<NodeDisk> {
        std::fs::create_dir_all(folder)?;
        std::fs::create_dir_all(behind)?;
        let mut server = Command::new("/proc/self/exe")
            .arg("disk")
            .args([folder, behind])
            // Keeps Ctrl-C away from it.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        let gone = || io::Error::from_raw_os_error(libc::EPIPE);
        let stdin = server.stdin.take().ok_or_else(gone)?;
        let stdout = server.stdout.take().ok_or_else(gone)?;
        let (respond, responses) = mpsc::unbounded_channel();
        let (fail, failure) = watch::channel(None);
        let reader = tokio::spawn(read_messages(stdout, respond, fail));
        let pipes = Mutex::new((stdin, responses));
        let disk =
            NodeDisk { _server: server, reader, pipes, failure, imposed: Mutex::default(), number };
        // The first response comes after the mount, and reports its error.
        disk.sync().await?;
        Ok(disk)
    }

    /// Resolves to the reason when the disk itself fails, or to `None` when it is dropped. After such a
    /// failure the database gets errors that no fault asked for, so the run must end without a verdict.
    pub fn failure(&self) -> impl Future<Output = Option<String>> + use<> {
        let mut failure = self.failure.clone();
        async move { failure.wait_for(Option::is_some).await.ok()?.clone() }
    }

    /// See [`Disk::sync`].
    pub async fn sync(&self) -> io::Result<()> {
        self.ask(&Request::Sync).await
    }

    /// See [`Disk::power_off`].
    pub async fn power_off(&self) -> io::Result<()> {
        let mut imposed = self.imposed.lock().await;
        imposed.is_off = true;
        self.ask(&Request::PowerOff).await
    }

    /// See [`Disk::power_on`].
    pub async fn power_on(&self, survivors: Survivors) -> io::Result<Lost> {
        Ok(self.power_on_with_damage(survivors).await?.lost)
    }

    /// See [`Disk::power_on_with_damage`].
    pub async fn power_on_with_damage(&self, survivors: Survivors) -> io::Result<Damage> {
        let seed = survivors.seed.wrapping_add(self.number);
        let mut imposed = self.imposed.lock().await;
        imposed.is_off = false;
        let damage = self.ask(&Request::PowerOn(Survivors { seed, ..survivors })).await?;
        Ok(imposed.damage.take().unwrap_or(damage))
    }

    /// See [`Disk::begin`].
    pub async fn begin(&self, trouble: Trouble) -> io::Result<()> {
        let mut imposed = self.imposed.lock().await;
        imposed.troubles.push((trouble, 0));
        self.ask(&Request::Begin(trouble)).await
    }

    /// See [`Disk::end`].
    pub async fn end(&self, trouble: Trouble) -> io::Result<u64> {
        let mut imposed = self.imposed.lock().await;
        let position = imposed.troubles.iter().position(|(other, _)| *other == trouble);
        let earlier = position.map_or(0, |position| imposed.troubles.remove(position).1);
        Ok(earlier + self.ask::<u64>(&Request::End(trouble)).await?)
    }

    /// Suspends all faults while the harness itself uses the disk. The node must be down.
    pub(crate) async fn without_faults<T>(
        &self,
        work: impl Future<Output = io::Result<T>>,
    ) -> io::Result<T> {
        let mut imposed = self.imposed.lock().await;
        for (trouble, hits) in &mut imposed.troubles {
            *hits += self.ask::<u64>(&Request::End(*trouble)).await?;
        }
        if imposed.is_off {
            let damage = self.ask(&Request::PowerOn(Survivors { share: 0.0, seed: 0 })).await?;
            imposed.damage.get_or_insert(damage);
        }
        let result = work.await?;
        if imposed.is_off {
            self.ask::<()>(&Request::PowerOff).await?;
        }
        for (trouble, _) in &imposed.troubles {
            self.ask::<()>(&Request::Begin(*trouble)).await?;
        }
        Ok(result)
    }

    /// See [`Disk::flip`].
    pub async fn flip(&self, pattern: &str, bits: u32, seed: u64) -> io::Result<Vec<Flip>> {
        let (pattern, seed) = (pattern.into(), seed.wrapping_add(self.number));
        self.ask(&Request::Flip { pattern, bits, seed }).await
    }

    async fn ask<T: DeserializeOwned>(&self, request: &Request) -> io::Result<T> {
        let mut line = serde_json::to_vec(request)?;
        line.push(b'\n');
        let (stdin, responses) = &mut *self.pipes.lock().await;
        stdin.write_all(&line).await?;
        let response = responses.recv().await.ok_or_else(|| io::Error::other(EXITED))?;
        Ok(serde_json::from_value(response.map_err(io::Error::other)?)?)
    }
}

impl Drop for NodeDisk {
    fn drop(&mut self) {
        // The server is about to be killed, which is no failure.
        self.reader.abort();
    }
}

async fn read_messages(
    output: ChildStdout,
    respond: mpsc::UnboundedSender<Response>,
    fail: watch::Sender<Option<String>>,
) {
    let mut lines = BufReader::new(output).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        match serde_json::from_str(&line) {
            // An error means that the disk was dropped.
            Ok(Message::Response(response)) => drop(respond.send(response)),
            Ok(Message::Failure(reason)) => drop(fail.send_replace(Some(reason))),
            Err(_) => break,
        }
    }
    fail.send_modify(|failure| {
        failure.get_or_insert_with(|| EXITED.into());
    });
}

/// Serves a disk until standard input is closed.
pub fn serve_disk(folder: &Path, behind: &Path) -> io::Result<()> {
    // The disk holds a descriptor for every cached inode, and the soft limit is often only 1,024.
    let (_, limit) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, limit, limit)?;
    let disk = Disk::mount_monitored(folder, behind, move |error| {
        send(&Message::Failure(format!(
            "splitbrain's simulated disk ran out of file descriptors: {error}\n\
             It needs one for each file in the data directory, and the hard limit is {limit}. Raise \
             that limit (`ulimit -Hn`) and run again. The database is not at fault."
        )));
    });
    for line in io::stdin().lines() {
        let request = serde_json::from_str(&line?)?;
        send(&Message::Response(match &disk {
            Ok(disk) => execute(disk, request).map_err(|error| error.to_string()),
            Err(error) => Err(format!("cannot mount the simulated disk: {error}")),
        }));
    }
    Ok(())
}

fn send(message: &Message) {
    println!("{}", serde_json::to_string(message).expect("a message is plain JSON"));
}

fn execute(disk: &Disk, request: Request) -> io::Result<Value> {
    match request {
        Request::Sync => disk.sync(),
        Request::PowerOff => disk.power_off(),
        Request::PowerOn(survivors) => {
            return Ok(serde_json::to_value(disk.power_on_with_damage(survivors)?)?);
        }
        Request::Begin(trouble) => disk.begin(trouble)?,
        Request::End(trouble) => return Ok(disk.end(trouble)?.into()),
        Request::Flip { pattern, bits, seed } => {
            return Ok(serde_json::to_value(disk.flip(&pattern, bits, seed)?)?);
        }
    }
    Ok(Value::Null)
}
