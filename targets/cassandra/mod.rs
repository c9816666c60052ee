//! Cassandra, with one row per key in `splitbrain.registers`.
//!
//! The clients of a node share a session with that node as the only coordinator. Compare-and-set is a
//! lightweight transaction. Those are not ordered with plain writes, so with `write=serial` writes are
//! lightweight transactions too.

mod collections;
mod members;
mod outcome;
mod schema;
mod session;
mod timestamps;
mod twins;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use scylla::serialize::row::SerializeRow;
use scylla::statement::Consistency;
use scylla::statement::prepared::PreparedStatement;
use scylla::value::{CqlValue, Row};
use splitbrain_checkers::history::{Function, Name, Value};
use tokio::sync::OnceCell;

use self::collections::{Collections, TABLES, TYPES};
use self::schema::Schema;
use self::session::{Levels, Open, Session};
use self::timestamps::{Times, Timestamps};
use self::twins::Twins;
use crate::driver::{
    ALL_OPERATIONS, Client, ClientClock, ClientClocks, Cluster, CreateError, Driver, Node, Reply,
    Request, TableState,
};
use crate::login::Login;
use crate::members::Member;
use crate::section::Mistake;
use crate::tables::TableFit;
use crate::text::{pair_texts, text_value, unsendable, value_text};

/// Where a node listens for clients unless it says otherwise.
const PORT: u16 = 9042;
/// The values of the settings `read` and `write`, and what they are called on the wire.
const LEVELS: [(&str, Consistency); 6] = [
    ("one", Consistency::One),
    ("two", Consistency::Two),
    ("quorum", Consistency::Quorum),
    ("all", Consistency::All),
    ("serial", Consistency::Serial),
    ("local-quorum", Consistency::LocalQuorum),
];

/// Cassandra.
pub struct CassandraDriver {
    login: Login,
    levels: Levels,
    times: Times,
    clocks: ClientClocks,
    /// Registers are rows of two columns.
    in_twins: bool,
    /// Whether those of data types are there.
    tables: OnceCell<()>,
    sessions: Mutex<HashMap<(tokio::runtime::Id, Name), Arc<Session>>>,
}

impl CassandraDriver {
    /// `config` is the login, or null.
    ///
    /// # Errors
    /// The section or a setting is invalid.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<CassandraDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let login = Login::alone("cassandra", config, &mut mistakes);
        login.require_password("cassandra", &mut mistakes);
        // Targets without these settings do as most clients do.
        let mut choose = |name: &str, accepted: &[&str]| {
            crate::choose_if_set(settings, name, accepted, &mut mistakes)
        };
        let times = choose("times", &["microseconds", "milliseconds"]);
        let columns = choose("columns", &["1", "2"]);
        let names = LEVELS.map(|(name, _)| name);
        let accepted = ["read", "write"].map(|setting| (setting, names.as_slice()));
        let [read, write] =
            crate::choices(settings, accepted, mistakes)?.map(|position| LEVELS[position].1);
        Ok(CassandraDriver {
            login,
            levels: Levels { read, write },
            times: if times == Some(1) { Times::Milliseconds } else { Times::Microseconds },
            clocks: ClientClocks::default(),
            in_twins: columns == Some(1),
            tables: OnceCell::new(),
            sessions: Mutex::default(),
        })
    }
}

impl CassandraDriver {
    /// That of the node's clients; it is opened when a request needs it.
    fn session(&self, cluster: &Cluster, node: &Node) -> Arc<Session> {
        let place = (tokio::runtime::Handle::current().id(), node.name.clone());
        let mut all = self.sessions.lock().unwrap_or_else(PoisonError::into_inner);
        let session = all.entry(place).or_insert_with(|| {
            let limit = cluster.surroundings.connect_limit();
            let (login, address) = (self.login.clone(), node.endpoint(PORT));
            let times = Arc::new(Timestamps::new(self.times, self.clocks.of(&node.name)));
            Arc::new(Session::new(login, address, self.levels, times, limit))
        });
        session.clone()
    }

    /// Makes the tables that registers do not need, once.
    async fn make_tables(&self, session: &Session) -> Result<(), String> {
        let create = async || {
            let open = session.open().await?;
            for (name, columns) in TABLES.into_iter().chain([twins::TABLE]) {
                let table = format!("CREATE TABLE IF NOT EXISTS splitbrain.{name} ({columns})");
                open.define(&table).await?;
            }
            Ok::<(), String>(())
        };
        self.tables.get_or_try_init(create).await.copied()
    }
}

#[async_trait]
impl Driver for CassandraDriver {
    fn operations(&self) -> Vec<Function> {
        ALL_OPERATIONS.to_vec()
    }

    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let (session, levels) = (self.session(cluster, node), self.levels);
        if self.in_twins {
            self.make_tables(&session).await?;
            return Ok(Box::new(Twins { session, levels }));
        }
        Ok(Box::new(CassandraClient { session, levels }))
    }

    async fn members(
        &self,
        _cluster: &Cluster,
        node: &Node,
    ) -> Option<Result<Vec<Member>, String>> {
        Some(members::ask(&self.login, node.endpoint(PORT)).await)
    }

    fn set_clock(&self, node: &Name, clock: ClientClock) {
        self.clocks.set(node, clock);
    }

    fn types(&self) -> Vec<&str> {
        TYPES.to_vec()
    }

    async fn connect_for(
        &self,
        data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        let (session, levels) = (self.session(cluster, node), self.levels);
        self.make_tables(&session).await?;
        let data_type = data_type.to_string();
        Ok(Box::new(Collections { session, levels, data_type, has_sent: false }))
    }

    fn tables(&self) -> Vec<&'static str> {
        all_tables().map(|(name, _)| name).chain([schema::KEYSPACE]).collect()
    }

    async fn create_tables(
        &self,
        data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<(), CreateError> {
        schema::has_joined(node).await?;
        Schema::open(&self.login, cluster, node).await?.create(&cluster.nodes).await?;
        if self.in_twins || TYPES.contains(&data_type) {
            self.make_tables(&self.session(cluster, node)).await?;
        }
        Ok(())
    }

    async fn table_state(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableState, String> {
        Schema::open(&self.login, cluster, node).await?.state(table).await
    }

    async fn table_fit(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableFit, String> {
        let schema = Schema::open(&self.login, cluster, node).await?;
        match all_tables().find(|(name, _)| *name == table) {
            Some(table) => schema.fit(table).await,
            None => schema.state(table).await.map(TableFit::of_state),
        }
    }

    async fn drop_table(&self, cluster: &Cluster, node: &Node, table: &str) -> Result<(), String> {
        Schema::open(&self.login, cluster, node).await?.remove(table).await
    }

    async fn primary(&self, _cluster: &Cluster) -> Result<Option<Name>, String> {
        Err("Cassandra has no leader".to_string())
    }

    fn knows_primary(&self) -> bool {
        false
    }

    async fn version(&self, cluster: &Cluster, node: &Node) -> Option<String> {
        let limit = cluster.surroundings.connect_limit();
        session::version(&self.login, node.endpoint(PORT), limit).await
    }
}

/// The name and the columns of each table.
fn all_tables() -> impl Iterator<Item = (&'static str, &'static str)> {
    [schema::REGISTERS].into_iter().chain(TABLES).chain([twins::TABLE])
}

struct CassandraClient {
    session: Arc<Session>,
    levels: Levels,
}

#[async_trait]
impl Client for CassandraClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let open = match self.session.open().await {
            Ok(open) => open,
            Err(text) => return Reply::Fail(text),
        };
        let open = &*open;
        let key = &*request.key;
        match &request.f {
            Function::Read => read(open, &open.read, key).await,
            Function::ReplicaRead => read(open, &open.replica_read, key).await,
            Function::Write => match value_text(&request.value) {
                Some(value) => self.update(open, &open.write, (value, key)).await,
                None => unsendable("cassandra", &request.value),
            },
            Function::Cas => match pair_texts(&request.value) {
                Some((old, new)) => transact(open, &open.cas, (new, key, old)).await,
                None => unsendable("cassandra", &request.value),
            },
            f if *f == Function::DELETE => self.update(open, &open.delete, (key,)).await,
            Function::Other(name) => Reply::Fail(format!("cassandra does not support `{name}`")),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let open = self.session.open().await?;
        self.update(&open, &open.delete, (&**key,)).await.of_a_deletion()
    }
}

impl CassandraClient {
    /// Executes a write or a delete.
    async fn update(
        &self,
        open: &Open,
        statement: &PreparedStatement,
        values: impl SerializeRow,
    ) -> Reply {
        if self.levels.write == Consistency::Serial {
            return transact(open, statement, values).await;
        }
        match open.execute(statement, values).await {
            Ok(_) => Reply::Ok(Value::Nil),
            Err(error) => outcome::of_a_write(&error),
        }
    }
}

async fn read(open: &Open, statement: &PreparedStatement, key: &str) -> Reply {
    let result = match open.execute(statement, (key,)).await {
        Ok(result) => result,
        Err(error) => return outcome::of_a_read(&error),
    };
    let rows = match result.into_rows_result() {
        Ok(rows) => rows,
        Err(error) => return Reply::Fail(error.to_string()),
    };
    match rows.maybe_first_row::<(Option<String>,)>() {
        Ok(Some((Some(text),))) => Reply::Ok(text_value(&text)),
        Ok(Some((None,)) | None) => Reply::Ok(Value::Nil),
        Err(error) => Reply::Fail(error.to_string()),
    }
}

/// Carries out a lightweight transaction. Its answer says whether the condition held.
async fn transact(open: &Open, statement: &PreparedStatement, values: impl SerializeRow) -> Reply {
    let result = match open.execute(statement, values).await {
        Ok(result) => result,
        Err(error) => return outcome::of_a_transaction(&error),
    };
    let first = result.into_rows_result().map(|rows| rows.first_row::<Row>());
    match first {
        Ok(Ok(row)) => match row.columns.first() {
            Some(Some(CqlValue::Boolean(true))) => Reply::Ok(Value::Nil),
            Some(Some(CqlValue::Boolean(false))) => Reply::Mismatch,
            other => Reply::Info(format!("the response has no [applied] column: {other:?}")),
        },
        Ok(Err(error)) => Reply::Info(error.to_string()),
        Err(error) => Reply::Info(error.to_string()),
    }
}
