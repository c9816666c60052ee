//! The interface of a database driver: [`Driver`] and [`Client`].
//!
//! A driver translates operations into requests for one database, and each response or error into a
//! [`Reply`]. It knows nothing about workloads, faults or checkers.

use std::any::Any;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use std::{
    collections::BTreeMap,
    sync::{PoisonError, RwLock},
};

use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Name, Value};

pub(crate) use crate::cluster::RUN_SETTING;
pub use crate::cluster::{Barrier, Cluster, Node, Surroundings, connect_limit};
use crate::hazards::Hazard;
use crate::members::Member;
use crate::options::ServerOptions;
use crate::tables::{Footprint, TableFit};

/// Prefix of the error of an operation that was rolled back in favour of a concurrent one.
pub const CONFLICT: &str = "conflict: ";
/// Prefix of the error of an operation that a follower rejected without applying it.
pub const NOT_LEADER: &str = "not leader: ";
/// Prefix of the error of an operation whose response matches a condition of the target file that can never
/// apply. A retry does not help.
pub const SHADOWED: &str = "shadowed condition: ";

/// Prefix of a [`Reply::Broken`] for an operation that needs a command which the server does not have.
pub const UNSUPPORTED: &str = "not supported: ";
/// Prefix of a [`Reply::Broken`] for a target file that does not match the server's API.
pub const INVALID_TARGET: &str = "invalid target: ";

/// Prefix of the error of a command or function that succeeded, but whose result has the wrong shape.
pub const UNREADABLE: &str = "unreadable output";

/// The error for a result with the wrong shape. Histories store it, and [`unreadable_output`] reads it back.
pub fn unreadable(output: &str, expected: &str) -> String {
    format!("{UNREADABLE} `{output}`; expected {expected}")
}

/// The result in an [`unreadable`] error.
pub fn unreadable_output(error: &str) -> Option<&str> {
    let quoted = error.strip_prefix(UNREADABLE)?.strip_prefix(" `")?;
    Some(quoted.rsplit_once("`; expected")?.0)
}

/// A setting for the external and redis drivers, which is present if the target has `primary: false`.
pub const NO_PRIMARY: &str = "splitbrain.no-primary";

/// A setting that is present if the plan emulates every data type. A driver that implements
/// [`Driver::denied_command`] then reports no [types](Driver::types).
pub const NO_NATIVE_TYPES: &str = "splitbrain.no-native-types";

/// One operation to execute.
#[derive(Debug, Clone, PartialEq)]
pub struct Request {
    pub f: Function,
    pub key: Name,
    /// The value to write; `[expected, new]` of a cas; nil for a read or a delete.
    pub value: Value,
}

/// The outcome of an operation, as far as the client can know it.
///
/// An error before anything was sent is `Fail`. An error after that is `Info`, unless the database
/// guarantees that nothing was applied. A failed read is always `Fail`, because it changes nothing.
#[derive(Debug, Clone, PartialEq)]
pub enum Reply {
    /// The operation took effect. A read carries its value, nil for a missing key.
    Ok(Value),
    /// A precondition did not hold, such as the expected value of a compare-and-set. Nothing changed.
    Mismatch,
    /// The operation definitely did not take effect. Carries the error.
    Fail(String),
    /// Indeterminate: the operation may take effect now, later or never. Carries the error.
    Info(String),
    /// The driver itself is faulty, so none of its replies can be trusted, or the operation is [`UNSUPPORTED`].
    /// The run ends without a verdict.
    Broken(String),
}

/// The wall clock of a node's clients: the host's, plus the node's current clock skew.
#[derive(Clone, Default)]
pub struct ClientClock(Option<Arc<dyn Fn() -> i64 + Send + Sync>>);

impl std::fmt::Debug for ClientClock {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("ClientClock").field(&self.now()).finish()
    }
}

impl ClientClock {
    /// `skew` returns the current offset in nanoseconds. Negative means behind.
    pub fn skewed(skew: impl Fn() -> i64 + Send + Sync + 'static) -> ClientClock {
        ClientClock(Some(Arc::new(skew)))
    }

    /// The skewed time.
    pub fn now(&self) -> SystemTime {
        let skew = self.0.as_ref().map_or(0, |skew| skew());
        let (now, offset) = (SystemTime::now(), Duration::from_nanos(skew.unsigned_abs()));
        if skew < 0 { now - offset } else { now + offset }
    }
}

/// The clocks that a driver was [given](Driver::set_clock), by node. Clones share their state.
#[derive(Debug, Clone, Default)]
pub(crate) struct ClientClocks(Arc<RwLock<BTreeMap<Name, ClientClock>>>);

impl ClientClocks {
    pub fn set(&self, node: &Name, clock: ClientClock) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).insert(node.clone(), clock);
    }

    /// The host's clock if the node has none of its own.
    pub fn of(&self, node: &Name) -> ClientClock {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(node).cloned().unwrap_or_default()
    }
}

/// The state of one of a driver's [tables](Driver::tables).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TableState {
    Missing,
    Empty,
    HasRows,
}

/// Why [`Driver::create_tables`] failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CreateError {
    /// The cluster is still forming, which can take minutes.
    #[error("{0}")]
    Starting(String),
    /// Any other error, such as a rejected login.
    #[error("{0}")]
    Failed(String),
}

impl From<String> for CreateError {
    fn from(error: String) -> CreateError {
        CreateError::Failed(error)
    }
}

/// The messages that the servers of a cluster have sent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct MessageCounts {
    /// From a node to a node, whether or not they arrived.
    pub between_nodes: u64,
    /// Requests to services outside the cluster, and their responses.
    pub with_services: u64,
}

/// What a client has seen, in its driver's own form: the state behind session guarantees.
pub type SessionToken = Box<dyn Any + Send>;

/// Keeps part of a driver [suspended](Driver::suspend) until it is dropped.
pub type Suspended = Box<dyn Send>;

/// A driver for one database.
#[async_trait]
pub trait Driver: Send + Sync {
    /// Opens a register client for `node`. Called in that node's network namespace, on the runtime that
    /// will use the client. Clients of one node may share connections.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String>;

    /// The current leader, or `None` while there is none. Called from outside the nodes, where every node
    /// is reachable.
    ///
    /// # Errors
    /// The database has no leader by design, or the nodes could not be queried.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String>;

    /// The leader of every shard. A rolling upgrade restarts them last.
    ///
    /// # Errors
    /// As [`Driver::primary`].
    async fn primaries(&self, cluster: &Cluster) -> Result<Vec<Name>, String> {
        Ok(Vec::from_iter(self.primary(cluster).await?))
    }

    /// The members that `node` knows of, including itself. `None` if the driver cannot ask. Called from outside
    /// the nodes. It changes nothing, and connects to no other server. The caller limits the time.
    ///
    /// # Errors
    /// The server could not be reached, or refused the query.
    async fn members(
        &self,
        _cluster: &Cluster,
        _node: &Node,
    ) -> Option<Result<Vec<Member>, String>> {
        None
    }

    /// The servers' settings with which a fault would do lasting damage. A setting that cannot be read counts as
    /// unsafe. Called from outside the nodes. It changes nothing, and limits its own time.
    async fn hazards(&self, _cluster: &Cluster) -> Vec<Hazard> {
        Vec::new()
    }

    /// The server's options with these names, as far as the login may read them. `None` if the driver cannot
    /// ask. Called from outside the nodes. It changes nothing. The caller limits the time.
    async fn options(
        &self,
        _cluster: &Cluster,
        _node: &Node,
        _names: &[String],
    ) -> Option<ServerOptions> {
        None
    }

    /// The TCP port that clients connect to on a node that has no [port](Node::port) of its own.
    fn client_port(&self) -> Option<u16> {
        None
    }

    /// Whether a node is ready for clients, if the driver can find out without an operation. With `None` a
    /// read decides. Called in that node's network namespace. The caller limits the time.
    async fn ping(&self, _cluster: &Cluster, _node: &Node) -> Option<Result<(), String>> {
        None
    }

    /// The messages so far, if the driver counts them.
    fn messages(&self) -> Option<MessageCounts> {
        None
    }

    /// Whether [`Driver::primary`] is supported.
    fn knows_primary(&self) -> bool {
        true
    }

    /// Sets the clock from which the clients of `node` take the timestamps that they assign. Called before
    /// any of them connects, if the workload has a `clock` fault.
    fn set_clock(&self, _node: &Name, _clock: ClientClock) {}

    /// Suspends what the clients of `node` run outside their thread, such as a process. Called on that
    /// thread, which is then blocked for the same time.
    ///
    /// # Errors
    /// It may still be running.
    fn suspend(&self, _node: &Name) -> Result<Option<Suspended>, String> {
        Ok(None)
    }

    /// The version that a node reports, if any. Called from outside the nodes.
    async fn version(&self, _cluster: &Cluster, _node: &Node) -> Option<String> {
        None
    }

    /// Checks an existing cluster before a run, without changing it. Called from outside the nodes. An
    /// unreachable node is not an error here.
    ///
    /// # Errors
    /// The cluster is configured in a way that the driver does not support.
    async fn check(&self, _cluster: &Cluster) -> Result<(), String> {
        Ok(())
    }

    /// Creates the objects of the initial keys before the workload starts, where that is too slow to be part
    /// of an operation. Called from outside the nodes. The caller limits the time.
    ///
    /// # Errors
    /// The database rejects them.
    async fn prepare_keys(&self, _cluster: &Cluster, _keys: &[Name]) -> Result<(), String> {
        Ok(())
    }

    /// The most connections that a run may open to each server of an existing cluster.
    fn max_connections(&self) -> usize {
        // Below the common limit of 1,024 file descriptors.
        1000
    }

    /// Whether its clients implement [`Client::delete`], for every data type.
    fn deletes(&self) -> bool {
        true
    }

    /// Whether a register read creates its key, which must then be deleted from an existing cluster.
    fn reads_create_keys(&self) -> bool {
        false
    }

    /// The tables and streams that it may create, in [`Driver::create_tables`] or on first use, followed by
    /// their keyspace or database, whose rows are its tables. With an existing cluster, those that were missing
    /// before a run and are empty after it are dropped, in this order.
    fn tables(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// What it may create, for the confirmation of a run on an existing cluster.
    fn footprint(&self) -> Footprint {
        Footprint::of_tables(&self.tables())
    }

    /// Whether it may use one of the [tables](Driver::tables) of an existing cluster. Creates nothing.
    ///
    /// # Errors
    /// The table could not be inspected.
    async fn table_fit(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableFit, String> {
        self.table_state(cluster, node, table).await.map(TableFit::of_state)
    }

    /// Creates the missing [tables](Driver::tables) of registers and of `data_type`, and changes no existing
    /// one. Called before the clients connect, and never during faults, so that a lost table stays lost. The
    /// caller limits the time and retries.
    ///
    /// # Errors
    /// A table may still be missing.
    async fn create_tables(
        &self,
        _data_type: &str,
        _cluster: &Cluster,
        _node: &Node,
    ) -> Result<(), CreateError> {
        Ok(())
    }

    /// The state of one of the [tables](Driver::tables). Creates nothing.
    ///
    /// # Errors
    /// The state could not be determined.
    async fn table_state(
        &self,
        _cluster: &Cluster,
        _node: &Node,
        table: &str,
    ) -> Result<TableState, String> {
        Err(format!("this driver has no table `{table}`"))
    }

    /// Drops one of the [tables](Driver::tables).
    ///
    /// # Errors
    /// The table may still exist.
    async fn drop_table(
        &self,
        _cluster: &Cluster,
        _node: &Node,
        table: &str,
    ) -> Result<(), String> {
        Err(format!("this driver has no table `{table}`"))
    }

    /// The data types that it supports natively besides registers: `set`, `queue`, ... Other types are
    /// built on compare-and-set.
    fn types(&self) -> Vec<&str> {
        Vec::new()
    }

    /// A command of this native type that the login may not run at a node of an existing cluster. The run then
    /// emulates the type. It must not write. The caller limits the time.
    async fn denied_command(&self, _data_type: &str, _node: &Node) -> Option<String> {
        None
    }

    /// Like [`Driver::connect`], for one of its [types](Driver::types).
    async fn connect_for(
        &self,
        _data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        self.connect(cluster, node).await
    }

    /// A session for a workload's own SQL, or `None` if the database has none. `schema` is an identifier that
    /// needs no quotes. Called where [`Driver::connect`] is, or from outside the nodes. Creates nothing.
    fn sql_session(
        &self,
        _cluster: &Cluster,
        _node: &Node,
        _schema: Option<&str>,
    ) -> Option<Box<dyn crate::sql::Session>> {
        None
    }

    /// The register operations that it supports. Clients receive [`Function::DELETE`] only if it is listed
    /// here or in the target's `operations`.
    fn operations(&self) -> Vec<Function> {
        vec![Function::Read, Function::Write, Function::Cas, Function::ReplicaRead]
    }

    /// The operations that it supports for one of its [types](Driver::types). `None` means all of them. A
    /// grow-only set lacks `remove`.
    fn operations_of(&self, _data_type: &str) -> Option<Vec<Function>> {
        None
    }

    /// Whether each key of one of its [types](Driver::types) is a separate object. If not, the store has a
    /// single object and ignores the key.
    fn has_keys(&self, _data_type: &str) -> bool {
        true
    }
}

/// The [operations](Driver::operations) of a driver that also deletes registers.
pub(crate) const ALL_OPERATIONS: [Function; 5] =
    [Function::Read, Function::Write, Function::Cas, Function::ReplicaRead, Function::DELETE];

/// One logical client, with at most one request in flight.
#[async_trait]
pub trait Client: Send {
    /// Executes one request. It must never resend anything that may have been applied.
    ///
    /// The caller drops the future on a timeout, so it must be cancel-safe. The client is not used again
    /// after a timeout or an `Info`.
    async fn request(&mut self, request: &Request) -> Reply;

    /// Whether the request that just timed out or returned `Info` definitely changed nothing, because no
    /// write had been sent yet.
    fn changed_nothing(&self) -> bool {
        false
    }

    /// Whether the request that just succeeded sent only reads. Such a write does not count as served.
    fn has_only_read(&self) -> bool {
        false
    }

    /// Removes and returns the client's session, if the database has session guarantees that outlast a
    /// connection. It continues in another client, possibly of another node. Also called after a timeout.
    fn take_session(&mut self) -> Option<SessionToken> {
        None
    }

    /// Continues a session that was [taken](Client::take_session) from a client of the same driver.
    fn resume_session(&mut self, _token: SessionToken) {}

    /// Deletes a key of this client's data type after a run on an existing cluster. A missing key is not an
    /// error. It must be cancel-safe, and the client is not used again after an error.
    ///
    /// # Errors
    /// The key may still exist.
    async fn delete(&mut self, _key: &Name) -> Result<(), String> {
        Err("this driver cannot delete keys".to_string())
    }
}

impl Reply {
    /// Converts the reply to a deletion into the result of [`Client::delete`].
    pub fn of_a_deletion(self) -> Result<(), String> {
        match self {
            Reply::Ok(_) => Ok(()),
            Reply::Mismatch => Err("the deletion returned a mismatch".to_string()),
            Reply::Fail(why) | Reply::Info(why) | Reply::Broken(why) => Err(why),
        }
    }

    /// The failure of an operation that lost to concurrent ones in each of its attempts.
    pub(crate) fn contended(attempts: usize) -> Reply {
        Reply::Fail(format!("{CONFLICT}another client changed the key in all {attempts} attempts"))
    }
}
