//! The control socket of `splitbrain up` and of a run's command: one JSON line from the client, and one in response.
//!
//! The socket has an abstract name, so it vanishes with its process. Such a socket has no file
//! permissions. Instead each side checks that its peer is the same user.

use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::os::fd::AsFd;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{self, UnixListener, UnixStream};
use std::path::{Path, PathBuf};

use nix::sys::socket::{getsockopt, sockopt};
use nix::unistd::Uid;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;

/// The file in the run's directory that holds the socket's name while the cluster is up.
pub const CONTROL: &str = "control";
/// Gives the socket's name to the command of a run. It is empty if the run accepts no requests.
pub const SOCKET_VARIABLE: &str = "SPLITBRAIN_CONTROL_SOCKET";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "command", rename_all = "kebab-case")]
pub enum Request {
    /// `fault` is written as for `--fault`.
    Inject {
        fault: String,
    },
    /// All faults if there is no `id`.
    Revert {
        id: Option<u64>,
        /// Respond only when the nodes are ready.
        #[serde(default)]
        wait: bool,
    },
    Status,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Response {
    Injected(FaultStatus),
    Reverted(Vec<FaultStatus>),
    /// The faults were reverted, but a node did not become ready in time.
    NotReady {
        reverted: Vec<FaultStatus>,
        reason: String,
    },
    Status(Status),
    /// Nothing was changed.
    Rejected(String),
    /// The harness failed, and the cluster is being shut down.
    Failed(String),
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Status {
    pub target: String,
    /// The run's directory.
    pub run: PathBuf,
    pub leader: Option<Name>,
    pub nodes: Vec<NodeStatus>,
    pub faults: Vec<FaultStatus>,
    /// The links that partitions block, each as `[from, to]`.
    pub blocked: Vec<[Name; 2]>,
    /// Why the addresses may not be enough for a client on the host.
    pub note: Option<String>,
    /// The address of the live page, with its token.
    #[serde(default)]
    pub web: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub name: Name,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<Name>,
    /// The name for people, if it differs: `n1 (db)`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Whether it has no clients.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub supporting: bool,
    /// Where a client on the host connects. `None` if the port is not known.
    pub address: Option<SocketAddr>,
    pub state: NodeCondition,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeCondition {
    Up,
    Paused,
    Down,
    Removed,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FaultStatus {
    pub id: u64,
    /// Its kind: `partition`.
    pub fault: String,
    /// With the nodes that it affects: `isolate n1 (primary)`.
    pub label: String,
    /// The label with the nodes' services, if it differs: `isolate n1 (db, primary)`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    pub nodes: Vec<Name>,
    /// The links that a partition blocks, each as `[from, to]`.
    #[serde(default)]
    pub links: Vec<[Name; 2]>,
    /// When it took effect, in seconds on the run's clock.
    pub since: f64,
    /// False for a fault without a duration, such as `restart`.
    pub active: bool,
}

impl NodeStatus {
    pub fn title(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.name)
    }
}

impl FaultStatus {
    pub fn title(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.label)
    }
}

/// Binds a socket with a random name, in the network namespace of the caller.
pub fn listen() -> io::Result<(UnixListener, String)> {
    let name = format!("splitbrain-{:032x}", rand::random::<u128>());
    let listener = UnixListener::bind_addr(&net::SocketAddr::from_abstract_name(&name)?)?;
    listener.set_nonblocking(true)?;
    Ok((listener, name))
}

/// In a user namespace, the IDs of all other users map to one that is not ours.
pub fn is_same_user(socket: &impl AsFd) -> bool {
    let peer = getsockopt(socket, sockopt::PeerCredentials);
    peer.is_ok_and(|peer| peer.uid() == Uid::effective().as_raw())
}

/// Connects to the `splitbrain up` that records in this directory.
///
/// # Errors
/// If it is not up, or belongs to another user.
pub fn connect(run: &Path) -> io::Result<UnixStream> {
    connect_to(std::fs::read_to_string(run.join(CONTROL))?.trim())
}

/// As [`connect`], by the socket's name.
pub fn connect_to(name: &str) -> io::Result<UnixStream> {
    let stream = UnixStream::connect_addr(&net::SocketAddr::from_abstract_name(name)?)?;
    match is_same_user(&stream) {
        true => Ok(stream),
        false => Err(io::Error::new(io::ErrorKind::PermissionDenied, "it belongs to another user")),
    }
}

/// Sends a request and waits for its response.
///
/// # Errors
/// If the cluster is shut down first.
pub fn call(mut stream: UnixStream, request: &Request) -> io::Result<Response> {
    stream.write_all(format!("{}\n", serde_json::to_string(request)?).as_bytes())?;
    let mut line = String::new();
    match BufReader::new(stream).read_line(&mut line)? {
        0 => Err(io::Error::new(io::ErrorKind::UnexpectedEof, "it is shutting down")),
        _ => Ok(serde_json::from_str(&line)?),
    }
}
