//! The session of a node's clients: every request goes to that node, once.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use scylla::client::execution_profile::ExecutionProfile;
use scylla::client::session_builder::SessionBuilder;
use scylla::errors::ExecutionError;
use scylla::policies::host_filter::AllowListHostFilter;
use scylla::policies::load_balancing::{NodeIdentifier, SingleTargetLoadBalancingPolicy};
use scylla::policies::retry::FallthroughRetryPolicy;
use scylla::response::query_result::QueryResult;
use scylla::serialize::row::SerializeRow;
use scylla::statement::prepared::PreparedStatement;
use scylla::statement::{Consistency, SerialConsistency};

use super::timestamps::Timestamps;
use crate::connecting::{Shared, TimeToConnect};
use crate::login::{Login, Way};

const READ: &str = "SELECT value FROM splitbrain.registers WHERE key = ?";
const WRITE: &str = "UPDATE splitbrain.registers SET value = ? WHERE key = ?";
/// `nothing` is a column that is never written: the condition always holds, and makes the write a
/// lightweight transaction.
const AGREED_WRITE: &str =
    "UPDATE splitbrain.registers SET value = ? WHERE key = ? IF nothing = null";
const DELETE: &str = "DELETE FROM splitbrain.registers WHERE key = ?";
const AGREED_DELETE: &str = "DELETE FROM splitbrain.registers WHERE key = ? IF nothing = null";
const CAS: &str = "UPDATE splitbrain.registers SET value = ? WHERE key = ? IF value = ?";

/// How many replicas have to answer; `Serial` makes a write a lightweight transaction.
#[derive(Debug, Clone, Copy)]
pub struct Levels {
    pub read: Consistency,
    pub write: Consistency,
}

/// A session that is opened when it is first needed.
pub struct Session {
    login: Login,
    /// The one node that it talks to.
    address: SocketAddr,
    levels: Levels,
    times: Arc<Timestamps>,
    /// How long the node may take to accept a connection.
    connect_limit: Duration,
    open: Shared<Arc<Open>>,
}

/// An open session with its statements. The library makes a broken connection anew by itself.
pub struct Open {
    session: scylla::client::session::Session,
    _way: Way,
    pub read: PreparedStatement,
    pub replica_read: PreparedStatement,
    pub write: PreparedStatement,
    pub delete: PreparedStatement,
    pub cas: PreparedStatement,
}

impl Session {
    pub fn new(
        login: Login,
        address: SocketAddr,
        levels: Levels,
        times: Arc<Timestamps>,
        connect_limit: Duration,
    ) -> Session {
        Session { login, address, levels, times, connect_limit, open: Shared::default() }
    }

    /// The open session.
    ///
    /// # Errors
    /// Why there is none in time; no operation was sent then.
    pub async fn open(&self) -> Result<Arc<Open>, String> {
        let Session { address, levels, connect_limit, .. } = *self;
        let (login, times) = (self.login.clone(), Arc::clone(&self.times));
        let connecting = async move {
            Open::new(&login, address, levels, times, connect_limit).await.map(Arc::new)
        };
        let time = TimeToConnect::new(connect_limit);
        self.open.get(time, &address.to_string(), |it| it.is_connected(), connecting).await
    }

    /// The open session with a statement that is not among those of registers. The node knows it from the second
    /// time on.
    ///
    /// # Errors
    /// As of [`open`](Self::open), or what the node says; no operation was sent then.
    pub async fn prepare(
        &self,
        text: &str,
        consistency: Consistency,
    ) -> Result<(Arc<Open>, PreparedStatement), String> {
        let open = self.open().await?;
        let statement = prepare(&open.session, text, consistency).await?;
        Ok((open, statement))
    }
}

impl Open {
    async fn new(
        login: &Login,
        address: SocketAddr,
        levels: Levels,
        times: Arc<Timestamps>,
        limit: Duration,
    ) -> Result<Open, String> {
        let (session, way) = connect(login, address, times, limit).await?;
        let prepare = async |text, consistency| prepare(&session, text, consistency).await;
        // What a lightweight transaction has agreed on is then stored like a plain write.
        let (write, delete, stored) = match levels.write {
            Consistency::Serial => (AGREED_WRITE, AGREED_DELETE, Consistency::Quorum),
            plain => (WRITE, DELETE, plain),
        };
        Ok(Open {
            read: prepare(READ, levels.read).await?,
            replica_read: prepare(READ, Consistency::One).await?,
            write: prepare(write, stored).await?,
            delete: prepare(delete, stored).await?,
            cas: prepare(CAS, Consistency::Quorum).await?,
            session,
            _way: way,
        })
    }

    /// The library waits up to 10 s between its attempts to reconnect, which would count as the server's outage.
    fn is_connected(&self) -> bool {
        self.session.get_cluster_state().get_nodes_info().iter().any(|it| it.is_connected())
    }

    /// Sends one statement once and waits for its answer.
    pub async fn execute(
        &self,
        statement: &PreparedStatement,
        values: impl SerializeRow,
    ) -> Result<QueryResult, ExecutionError> {
        self.session.execute_unpaged(statement, values).await
    }

    /// Deletes the rows of a key from the table of a data type.
    pub async fn delete_from(&self, table: &str, key: &str) -> Result<(), String> {
        let text = format!("DELETE FROM splitbrain.{table} WHERE key = ?");
        self.session.query_unpaged(text, (key,)).await.map(drop).map_err(|error| error.to_string())
    }

    /// Sends a statement that defines something.
    pub async fn define(&self, text: &str) -> Result<(), String> {
        let defined = self.session.query_unpaged(text, ()).await;
        defined.map(|_| ()).map_err(|error| format!("{text}: {error}"))
    }
}

async fn prepare(
    session: &scylla::client::session::Session,
    text: &str,
    consistency: Consistency,
) -> Result<PreparedStatement, String> {
    let mut statement = session.prepare(text).await.map_err(|error| format!("{text}: {error}"))?;
    statement.set_consistency(consistency);
    statement.set_serial_consistency(Some(SerialConsistency::Serial));
    Ok(statement)
}

/// What the node says of its version.
pub async fn version(login: &Login, address: SocketAddr, limit: Duration) -> Option<String> {
    let (session, _way) = connect(login, address, Arc::default(), limit).await.ok()?;
    let asked = session.query_unpaged("SELECT release_version FROM system.local", ());
    let rows = asked.await.ok()?.into_rows_result().ok()?;
    rows.first_row::<(String,)>().ok().map(|(version,)| version)
}

/// A session that sends nothing twice and knows no other node. Like the drivers that most people
/// use, it gives each write the client's time.
pub async fn connect(
    login: &Login,
    address: SocketAddr,
    times: Arc<Timestamps>,
    limit: Duration,
) -> Result<(scylla::client::session::Session, Way), String> {
    let way = login.way_to(address).await.map_err(|error| error.to_string())?;
    // The node tells its address, and the library takes the port from its own connection.
    let told = SocketAddr::from((address.ip(), way.endpoint().port()));
    let own_node = NodeIdentifier::NodeAddress(told);
    let profile = ExecutionProfile::builder()
        .load_balancing_policy(SingleTargetLoadBalancingPolicy::new(own_node, None))
        .retry_policy(Arc::new(FallthroughRetryPolicy::new()))
        .speculative_execution_policy(None)
        .request_timeout(None)
        .build();
    let filter = AllowListHostFilter::new([told]).map_err(|error| error.to_string())?;
    let mut builder = SessionBuilder::new();
    if let (Some(user), Some(password)) = (&login.user, &login.password) {
        builder = builder.user(user, password.reveal());
    }
    let session = builder
        .known_node_addr(way.endpoint())
        .address_translator(Arc::new(HashMap::from([(told, way.endpoint())])))
        .host_filter(Arc::new(filter))
        .default_execution_profile_handle(profile.into_handle())
        .timestamp_generator(times)
        .fetch_schema_metadata(false)
        .connection_timeout(limit)
        .build()
        .await;
    Ok((session.map_err(|error| error.to_string())?, way))
}
