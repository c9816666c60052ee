//! MySQL, MariaDB and Galera, with one row per key.
//!
//! Each client opens up to two connections on demand: one to its own node for local reads, and one to a
//! writable server, which is its own node if possible. Register operations are single autocommit statements.

mod account;
mod fields;
mod filters;
mod members;
mod options;
mod outcome;
mod positions;
mod queue;
mod registers;
mod routes;
mod schema;
mod sql;
mod tls;
mod topology;
mod transactions;

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error, Params};
use splitbrain_checkers::history::{Function, Name, Value};
use tokio::sync::OnceCell;

use self::account::{Account, leave_room};
use self::outcome::{of_a_read, of_a_write};
use self::queue::QueueClient;
use self::registers::Registers;
use self::routes::Routes;
use self::schema::Schema;
use self::sql::SqlSession;
use self::transactions::Transactions;
use crate::driver::{Client, Cluster, CreateError, Driver, Node, Reply, Request, TableState};
use crate::members::{Member, Replication};
use crate::options::ServerOptions;
use crate::section::Mistake;
use crate::tables::TableFit;
use crate::text::{pair_texts, text_value, unsendable, value_text};
use crate::transaction;

/// How often a statement is begun that others get in the way of.
const ROUNDS_MAX: usize = 10;

/// Servers that speak MySQL's protocol.
#[derive(Debug)]
pub struct MysqlDriver {
    registers: Arc<Registers>,
    routes: Arc<Routes>,
    /// For schema changes and SQL workloads, which do not need the database of the registers.
    schema_routes: Arc<Routes>,
    /// Reads are answered by the client's own node, whether it accepts writes or not.
    reads_local: bool,
    /// Of transactions, as SQL has it; `None`: what the servers have as their default.
    isolation: Option<&'static str>,
    /// Whether queues have a table of their own. MySQL before 8 and MariaDB before 10.6 cannot skip locked rows.
    skips_locked: bool,
    /// Whether it is there.
    queues: OnceCell<()>,
}

/// The data type that is no transaction of several statements.
const QUEUE: &str = "queue";

/// What the setting `isolation` may be, and the same in SQL.
const ISOLATIONS: [(&str, &str); 3] = [
    ("repeatable-read", "REPEATABLE READ"),
    ("read-committed", "READ COMMITTED"),
    ("serializable", "SERIALIZABLE"),
];

impl MysqlDriver {
    /// `config` is the account that clients log in with. A target without the setting `read`
    /// reads where it writes.
    ///
    /// # Errors
    /// What does not fit in the section, or settings that it does not know.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<MysqlDriver, Vec<Mistake>> {
        let account = Account::read(config);
        let mut mistakes = account.as_ref().err().cloned().unwrap_or_default();
        let mut choose = |name: &str, accepted: &[&str]| {
            crate::choose_if_set(settings, name, accepted, &mut mistakes)
        };
        let reads_local = choose("read", &["primary", "local"]) == Some(1);
        let isolation = choose("isolation", &ISOLATIONS.map(|(name, _)| name));
        let skips_locked = choose(QUEUE, &["skip-locked", "compare-and-set"]) == Some(0);
        match account {
            Ok(account) if mistakes.is_empty() => Ok(MysqlDriver {
                registers: Arc::new(Registers::of(&account, settings)),
                schema_routes: Arc::new(Routes::new(account.before_creation())),
                routes: Arc::new(Routes::new(account)),
                reads_local,
                isolation: isolation.map(|choice| ISOLATIONS[choice].1),
                skips_locked,
                queues: OnceCell::new(),
            }),
            _ => Err(mistakes),
        }
    }
}

impl MysqlDriver {
    async fn schema(&self, cluster: &Cluster, node: &Node) -> Result<Schema<'_>, String> {
        let (_, connection) = self.schema_routes.open(cluster, node).await?;
        Ok(Schema {
            connection,
            database: &self.routes.account.database,
            registers: self.registers.table,
        })
    }

    fn client(&self, cluster: &Cluster, node: &Node) -> MysqlClient {
        MysqlClient {
            registers: self.registers.clone(),
            routes: self.routes.clone(),
            cluster: cluster.clone(),
            node: node.clone(),
            reads_local: self.reads_local,
            schema: None,
            own: None,
            writable: None,
            writable_node: node.name.clone(),
        }
    }
}

#[async_trait]
impl Driver for MysqlDriver {
    fn client_port(&self) -> Option<u16> {
        Some(account::PORT)
    }

    /// Connections are opened when a request needs them.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(self.client(cluster, node)))
    }

    fn types(&self) -> Vec<&str> {
        let queue = self.skips_locked.then_some(QUEUE);
        transaction::TYPES.iter().copied().chain(queue).collect()
    }

    async fn connect_for(
        &self,
        data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        let (mut client, isolation) = (self.client(cluster, node), self.isolation);
        if data_type == QUEUE {
            let create = async || {
                let created = client.writable().await?.query_drop(queue::CREATE).await;
                created.map_err(|error| error.to_string())
            };
            self.queues.get_or_try_init(create).await?;
            return Ok(Box::new(QueueClient(client)));
        }
        Ok(Box::new(Transactions { client, isolation, is_committing: false }))
    }

    fn sql_session(
        &self,
        cluster: &Cluster,
        node: &Node,
        schema: Option<&str>,
    ) -> Option<Box<dyn crate::sql::Session>> {
        let client = MysqlClient {
            routes: self.schema_routes.clone(),
            schema: schema.map(str::to_string),
            ..self.client(cluster, node)
        };
        Some(Box::new(SqlSession::new(client, self.isolation)))
    }

    fn max_connections(&self) -> usize {
        self.routes.account.max_connections
    }

    fn tables(&self) -> Vec<&'static str> {
        let database = (self.routes.account.database == schema::OWN_DATABASE)
            .then_some(schema::DATABASE_ENTRY);
        [self.registers.table]
            .into_iter()
            .chain(self.skips_locked.then_some(queue::TABLE))
            .chain(database)
            .collect()
    }

    async fn create_tables(
        &self,
        _data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<(), CreateError> {
        Ok(self.schema(cluster, node).await?.create().await.map_err(|error| error.to_string())?)
    }

    async fn table_state(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableState, String> {
        self.schema(cluster, node).await?.state(table).await.map_err(|error| error.to_string())
    }

    async fn table_fit(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableFit, String> {
        self.schema(cluster, node).await?.fit(table).await.map_err(|error| error.to_string())
    }

    async fn drop_table(&self, cluster: &Cluster, node: &Node, table: &str) -> Result<(), String> {
        self.schema(cluster, node).await?.remove(table).await.map_err(|error| error.to_string())
    }

    /// The server that accepts writes; of several the first to answer.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        let time = cluster.surroundings.time_to_connect();
        self.routes.find_writable(cluster, cluster.nodes.clone(), time).await
    }

    async fn check(&self, cluster: &Cluster) -> Result<(), String> {
        self.routes.check(cluster, self.registers.table).await
    }

    async fn members(&self, cluster: &Cluster, node: &Node) -> Option<Result<Vec<Member>, String>> {
        let account = &self.routes.account;
        let mut members = members::ask(account, self.registers.table, node).await.transpose()?;
        if let Ok([own, ..]) = members.as_deref_mut()
            && own.is_self
            && members::may_lead_ring(&own.status)
            && routes::leads_ring(account, cluster, node).await
        {
            own.status.replication = Some(Replication::Primary);
        }
        Some(members)
    }

    async fn options(
        &self,
        _cluster: &Cluster,
        node: &Node,
        names: &[String],
    ) -> Option<ServerOptions> {
        Some(ServerOptions::new(&node.name, options::ask(&self.routes.account, node, names).await))
    }

    async fn version(&self, cluster: &Cluster, node: &Node) -> Option<String> {
        let time = cluster.surroundings.time_to_connect();
        let mut connection = self.schema_routes.account.open(node, time).await.ok()?;
        connection.query_first("SELECT version()").await.ok()?
    }
}

struct MysqlClient {
    registers: Arc<Registers>,
    routes: Arc<Routes>,
    cluster: Cluster,
    node: Node,
    reads_local: bool,
    /// The database that its connections use instead of the account's.
    schema: Option<String>,
    /// To the client's own node.
    own: Option<Conn>,
    /// To a server that accepts writes.
    writable: Option<Conn>,
    writable_node: Name,
}

#[async_trait]
impl Client for MysqlClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let (name, sql) = (&*request.key, self.registers.clone());
        match &request.f {
            Function::Read => self.read(name, self.reads_local).await,
            Function::ReplicaRead => self.read(name, true).await,
            Function::Write => match value_text(&request.value) {
                Some(value) => match self.change(&sql.write, (name, value)).await {
                    Ok(_) => Reply::Ok(Value::Nil),
                    Err(reply) => reply,
                },
                None => unsendable("mysql", &request.value),
            },
            Function::Cas => {
                let Some((expected, new)) = pair_texts(&request.value) else {
                    return unsendable("mysql", &request.value);
                };
                match self.change(&sql.compare_and_set, (new, name, expected)).await {
                    Ok(0) => Reply::Mismatch,
                    Ok(_) => Reply::Ok(Value::Nil),
                    Err(reply) => reply,
                }
            }
            Function::Other(name) => Reply::Fail(format!("mysql does not support `{name}`")),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let sql = self.registers.clone();
        match self.change(&sql.delete, (&**key,)).await {
            Ok(_) => Ok(()),
            Err(reply) => reply.of_a_deletion(),
        }
    }
}

impl MysqlClient {
    async fn read(&mut self, name: &str, local: bool) -> Reply {
        let sql = self.registers.clone();
        let connection = match local {
            true => self.own().await,
            false => self.writable().await,
        };
        let connection = match connection {
            Ok(connection) => connection,
            Err(text) => return Reply::Fail(text),
        };
        match connection.exec_first::<Vec<u8>, _, _>(&*sql.read, (name,)).await {
            Ok(None) => Reply::Ok(Value::Nil),
            Ok(Some(bytes)) => match String::from_utf8(bytes) {
                Ok(text) => Reply::Ok(text_value(&text)),
                Err(error) => Reply::Fail(format!("the value is not UTF-8: {error}")),
            },
            Err(error) => {
                self.forget(&error);
                of_a_read(&error)
            }
        }
    }

    /// Executes a statement where writes are accepted; how many rows it found. One that was rolled
    /// back in favour of another is begun again, as applications have to.
    async fn change(
        &mut self,
        statement: &str,
        values: impl Into<Params> + Send,
    ) -> Result<u64, Reply> {
        let values = values.into();
        let connection = self.writable().await.map_err(Reply::Fail)?;
        let mut result = connection.exec_drop(statement, &values).await;
        for _ in 1..ROUNDS_MAX {
            if !result.as_ref().is_err_and(outcome::is_conflict) {
                break;
            }
            result = connection.exec_drop(statement, &values).await;
        }
        match result {
            Ok(()) => Ok(connection.affected_rows()),
            Err(error) => {
                self.forget(&error);
                Err(of_a_write(&error))
            }
        }
    }

    async fn own(&mut self) -> Result<&mut Conn, String> {
        let connection = match self.own.take() {
            Some(connection) => connection,
            None => {
                let time = self.cluster.surroundings.time_to_connect();
                let opened = self.routes.account.open(&self.node, time).await?;
                self.admit(opened).await?
            }
        };
        Ok(self.own.insert(connection))
    }

    async fn writable(&mut self) -> Result<&mut Conn, String> {
        // The firewall does not end the connection of a client that runs outside the nodes.
        let is_partitioned = self.cluster.barrier.is_between(&self.node.name, &self.writable_node);
        let is_existing = self.cluster.connection_limit().is_some();
        let is_demoted =
            is_existing && self.routes.is_demoted(&self.cluster, &self.node, &self.writable_node);
        let connection = match self.writable.take().filter(|_| !is_partitioned && !is_demoted) {
            Some(connection) => connection,
            None => {
                let (node, opened) = self.routes.open(&self.cluster, &self.node).await?;
                self.writable_node = node;
                self.admit(opened).await?
            }
        };
        Ok(self.writable.insert(connection))
    }

    /// Gives up connections after an error, unless it is a server's answer: that one goes on.
    /// A server that turned read-only is not where the next write belongs either.
    fn forget(&mut self, error: &Error) {
        if !matches!(error, Error::Server(server) if !outcome::is_read_only(server)) {
            self.own = None;
            self.writable = None;
        }
    }

    /// Applies the cluster's connection limit and the client's schema to a new connection.
    async fn admit(&mut self, connection: Conn) -> Result<Conn, String> {
        let mut connection = match self.cluster.connection_limit() {
            Some(_) => leave_room(connection).await?,
            None => connection,
        };
        if let Some(schema) = &self.schema {
            connection
                .query_drop(format!("USE {schema}"))
                .await
                .map_err(|it| outcome::text(&it))?;
        }
        Ok(connection)
    }
}
