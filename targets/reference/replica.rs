//! What every mode implements ([`Replica`]) and what it is given ([`Node`]).

use std::future::Future;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use serde::Serialize;
use serde::de::DeserializeOwned;
use splitbrain_checkers::history::Function;
use tokio::task::JoinSet;

use super::StartError;
use super::admin::Admin;
use super::bug::Bug;
use super::journal::Journal;
use super::objects::Seen;
use super::operation::{Answer, Operation, Value};
use super::peers::Peers;
use crate::driver::{Reply, Request};

/// One node's part of the store, in one mode.
#[async_trait]
pub trait Replica: Send + Sync {
    /// Carries out a client's operation. Has to answer within
    /// [`FORWARD_LIMIT`](super::peers::FORWARD_LIMIT); the caller may drop the future.
    async fn execute(&self, operation: Operation) -> Answer;

    /// This node's own copy, whatever its age.
    fn replica_read(&self, key: &str) -> Option<Value>;

    /// Carries out an operation on an object of one of the mode's [types](super::mode::Mode::types).
    /// `seen` is what the client brings along, and what it is to bring along the next time.
    async fn object(&self, data_type: &str, request: &Request, _seen: &mut Seen) -> Reply {
        self.register(data_type, request).await
    }

    /// Carries out an operation on a register, and refuses all else.
    async fn register(&self, data_type: &str, request: &Request) -> Reply {
        match Operation::of(request) {
            _ if data_type != "register" => {
                Reply::Broken(format!("this mode does not support {data_type}"))
            }
            _ if request.f == Function::ReplicaRead => {
                Reply::Ok(self.replica_read(&request.key).unwrap_or_default())
            }
            Some(operation) => self.execute(operation).await.into(),
            None => Reply::Broken(format!("a register does not support `{}`", request.f)),
        }
    }

    /// Takes a message of another replica of the same mode and returns the answer.
    async fn peer_message(&self, message: &[u8]) -> Result<Vec<u8>, MessageError>;

    /// Takes a node into the cluster, or lets it go; returns when the others have agreed.
    async fn set_member(&self, _node: &str, _is_member: bool) -> Result<(), String> {
        Err("this mode does not support membership changes".to_owned())
    }

    /// Runs an administrative operation, and returns when it is done.
    async fn admin(&self, _operation: Admin) -> Result<(), String> {
        Err("this mode has no admin operations".to_owned())
    }

    /// Where every node does what the others do, nobody has to be found first.
    fn status(&self) -> Status {
        Status { role: Role::Peer, primary: None, ready: true }
    }

    /// Ends what does not end with [`Tasks::stop`].
    async fn stop(&self) {}
}

/// What a replica says of itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Status {
    pub role: Role,
    /// Who leads, as far as this node knows.
    pub primary: Option<String>,
    /// Whether operations can be expected to succeed here.
    pub ready: bool,
}

/// A node's part in its mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    Primary,
    Replica,
    /// No node is different from the others.
    Peer,
}

/// A message that this mode does not know.
#[derive(Debug, thiserror::Error)]
#[error("invalid message for this mode: {0}")]
pub struct MessageError(#[from] pub serde_json::Error);

/// Takes a message apart.
pub fn decode<M: DeserializeOwned>(message: &[u8]) -> Result<M, MessageError> {
    Ok(serde_json::from_slice(message)?)
}

/// The answer to a message.
pub fn encode<R: Serialize>(answer: &R) -> Result<Vec<u8>, MessageError> {
    Ok(serde_json::to_vec(answer)?)
}

/// What a replica knows of its place in the cluster.
#[derive(Debug, Clone)]
pub struct Node {
    pub name: String,
    /// From 1, in the order of the cluster.
    pub index: u64,
    pub peers: Arc<Peers>,
    pub bug: Bug,
    /// Whether it is a new member of a cluster that is there.
    pub joins: bool,
    /// Where this node keeps what has to survive a restart.
    pub journal: PathBuf,
    /// How many replicas a read asks (mode quorum).
    pub read_quorum: usize,
    /// How many replicas have to have a write before it is acknowledged (mode quorum).
    pub write_quorum: usize,
    /// Seeds this node's random choices.
    pub seed: u64,
    pub tasks: Tasks,
}

impl Node {
    /// Opens this node's journal and returns what it had to know after a restart.
    pub fn open_journal<T: Serialize + DeserializeOwned>(
        &self,
    ) -> Result<(Journal<T>, Vec<T>), StartError> {
        Journal::open(&self.journal, self.bug)
            .map_err(|source| StartError::Journal { path: self.journal.clone(), source })
    }
}

/// A node's background tasks; they end together when the node stops.
#[derive(Debug, Clone, Default)]
pub struct Tasks(Arc<Mutex<JoinSet<()>>>);

impl Tasks {
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let mut tasks = self.0.lock().expect("no task panics while it holds the lock");
        while tasks.try_join_next().is_some() {}
        tasks.spawn(task);
    }

    /// Ends all of them where they wait.
    pub fn stop(&self) {
        self.0.lock().expect("no task panics while it holds the lock").abort_all();
    }
}
