//! MongoDB and compatible servers, with one document per key.
//!
//! The library's server selection is not used: it would follow a replica set across a partition, and it
//! knows members only by their internal names. The driver connects to each server directly and finds the
//! primary itself. Retries are off, except for commits, where the library cannot turn them off.

mod account;
mod causal;
mod members;
mod options;
mod outcome;
mod schema;
mod transactions;
mod view;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use mongodb::action::Action;
use mongodb::bson::{Document, doc};
use mongodb::options::{ReadConcern, ReadPreference, WriteConcern};
use mongodb::{ClientSession, Collection};
use splitbrain_checkers::history::{Function, Name, Value};

use self::account::Account;
use self::causal::CausalSession;
use self::outcome::{of_a_read, of_a_write};
use self::schema::DATABASE_ENTRY;
use self::transactions::Transactions;
use self::view::{Concerns, View};
use crate::driver::{
    Client, Cluster, CreateError, Driver, Node, Reply, Request, SessionToken, TableState,
};
use crate::members::Member;
use crate::options::ServerOptions;
use crate::section::Mistake;
use crate::tables::TableFit;
use crate::text::{pair_texts, text_value, unsendable, value_text};
use crate::transaction;

/// Servers that speak MongoDB's protocol: a replica set, a standalone server, or the routers of a sharded cluster.
#[derive(Debug)]
pub struct MongodbDriver {
    account: Account,
    concerns: Concerns,
    /// Reads are answered by the client's own node, whether it leads or not.
    reads_nearest: bool,
    /// A compare-and-set is a transaction of two commands instead of one command.
    in_transactions: bool,
    /// Transactions of several commands read from a snapshot that a majority has.
    in_snapshots: bool,
    /// The requests of a client form a causally consistent session.
    is_causal: bool,
    /// What the clients beside each node see, and under no name what is seen from outside.
    /// A view only works on the runtime that opened it.
    views: Mutex<HashMap<Place, Arc<View>>>,
}

type Place = (tokio::runtime::Id, Option<Name>);

impl MongodbDriver {
    /// A target without one of the settings leaves that to the server, or reads at the primary.
    ///
    /// `config` has the login, `database`, `auth-source` and `journal`, or is null.
    ///
    /// # Errors
    /// The section or a setting is invalid.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<MongodbDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let account = Account::read(config, &mut mistakes);
        let mut choose = |name: &str, accepted: &[&str]| {
            crate::choose_if_set(settings, name, accepted, &mut mistakes)
        };
        let write = choose("write-concern", &["majority", "1", "2", "3", "4", "5", "6", "7"]);
        let read = choose("read-concern", &["local", "majority", "linearizable"]);
        let preference = choose("read-preference", &["primary", "nearest"]);
        let cas = choose("cas", &["command", "transaction"]);
        let isolation = choose("isolation", &["local", "snapshot"]);
        let session = choose("session", &["none", "causal"]);
        if !mistakes.is_empty() {
            return Err(mistakes);
        }
        let mut write = write.map(|nodes| match nodes {
            0 => WriteConcern::majority(),
            nodes => WriteConcern::nodes(nodes as u32),
        });
        if account.journal.is_some() {
            write.get_or_insert_default().journal = account.journal;
        }
        let concerns = Concerns {
            write,
            read: read.map(|at| {
                let levels =
                    [ReadConcern::local(), ReadConcern::majority(), ReadConcern::linearizable()];
                levels[at].clone()
            }),
        };
        Ok(MongodbDriver {
            account,
            concerns,
            reads_nearest: preference == Some(1),
            in_transactions: cas == Some(1),
            in_snapshots: isolation == Some(1),
            is_causal: session == Some(1),
            views: Mutex::default(),
        })
    }

    /// Made once for the clients of a node, whose connections it has.
    fn view(&self, cluster: &Cluster, own: Option<&Name>) -> Result<Arc<View>, String> {
        let mut views = self.views.lock().unwrap_or_else(PoisonError::into_inner);
        let place = (tokio::runtime::Handle::current().id(), own.cloned());
        if let Some(view) = views.get(&place) {
            return Ok(view.clone());
        }
        let view = Arc::new(View::open(&self.account, cluster, own, &self.concerns)?);
        views.insert(place, view.clone());
        Ok(view)
    }
}

#[async_trait]
impl Driver for MongodbDriver {
    fn client_port(&self) -> Option<u16> {
        Some(view::PORT)
    }

    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let view = self.view(cluster, Some(&node.name))?;
        Ok(Box::new(MongodbClient {
            node: node.name.clone(),
            view,
            reads_nearest: self.reads_nearest,
            in_transactions: self.in_transactions,
            session: CausalSession::new(self.is_causal),
        }))
    }

    fn types(&self) -> Vec<&str> {
        transaction::TYPES.to_vec()
    }

    async fn connect_for(
        &self,
        _data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(Transactions {
            node: node.name.clone(),
            view: self.view(cluster, Some(&node.name))?,
            in_snapshots: self.in_snapshots,
            is_committing: false,
            session: CausalSession::new(self.is_causal),
        }))
    }

    fn tables(&self) -> Vec<&'static str> {
        let database = self.account.owns_database().then_some(DATABASE_ENTRY);
        [self.account.collection()].into_iter().chain(database).collect()
    }

    async fn create_tables(
        &self,
        _data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<(), CreateError> {
        let view = self.view(cluster, Some(&node.name))?;
        let server = view.primary().await.map_err(CreateError::Starting)?;
        if view.is_router(&server) {
            schema::shard(view.client(&server), &self.account).await
        } else {
            Ok(())
        }
    }

    async fn table_state(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableState, String> {
        let view = self.view(cluster, Some(&node.name))?;
        let server = view.primary().await?;
        match table {
            DATABASE_ENTRY if !view.is_router(&server) => Ok(TableState::Missing),
            DATABASE_ENTRY => schema::database_state(view.client(&server)).await,
            _ => schema::collection_state(view.client(&server), &self.account).await,
        }
    }

    async fn table_fit(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableFit, String> {
        let view = self.view(cluster, Some(&node.name))?;
        if table != DATABASE_ENTRY
            && schema::is_capped(view.client(&view.primary().await?), &self.account).await?
        {
            return Ok(TableFit::Foreign("it is capped, so writes would evict documents".into()));
        }
        self.table_state(cluster, node, table).await.map(TableFit::of_state)
    }

    async fn drop_table(&self, cluster: &Cluster, node: &Node, table: &str) -> Result<(), String> {
        let view = self.view(cluster, Some(&node.name))?;
        schema::remove(view.client(&view.primary().await?), &self.account, table).await
    }

    /// The server that says so of itself; of several the one that was elected last.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        Ok(self.view(cluster, None)?.primary().await.ok())
    }

    async fn members(
        &self,
        _cluster: &Cluster,
        node: &Node,
    ) -> Option<Result<Vec<Member>, String>> {
        Some(members::ask(&self.account, node).await)
    }

    async fn options(
        &self,
        _cluster: &Cluster,
        node: &Node,
        names: &[String],
    ) -> Option<ServerOptions> {
        Some(options::ask(&self.account, node, names).await)
    }

    async fn version(&self, cluster: &Cluster, node: &Node) -> Option<String> {
        self.view(cluster, None).ok()?.version(&node.name).await
    }
}

struct MongodbClient {
    node: Name,
    view: Arc<View>,
    reads_nearest: bool,
    in_transactions: bool,
    session: CausalSession,
}

#[async_trait]
impl Client for MongodbClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let own = match request.f {
            Function::Read => self.reads_nearest,
            Function::ReplicaRead => true,
            _ => false,
        };
        let server = if own { Ok(self.node.clone()) } else { self.view.primary().await };
        let server = match server {
            Ok(server) => server,
            Err(why) => return Reply::Fail(format!("{}: {why}", self.node)),
        };
        let registers = self.view.registers(&server);
        let needs_session = match request.f {
            Function::ReplicaRead => false,
            Function::Cas if self.in_transactions => true,
            _ => self.session.is_causal(),
        };
        let mut session = match needs_session {
            true => match self.session.start(registers.client()).await {
                Ok(session) => Some(session),
                Err(error) => return of_a_read(&error),
            },
            false => None,
        };
        let name = &*request.key;
        let reply = match &request.f {
            Function::Read | Function::ReplicaRead => {
                let is_replica_read = request.f == Function::ReplicaRead;
                // A mongos has no replica of its own, so it must be asked to select one.
                let selects =
                    self.reads_nearest && !is_replica_read && self.view.is_router(&server);
                let preference = selects.then_some(ReadPreference::Nearest { options: None });
                read(&registers, name, is_replica_read, preference, session.as_mut()).await
            }
            Function::Write => match value_text(&request.value) {
                Some(value) => write(&registers, name, &value, session.as_mut()).await,
                None => unsendable("mongodb", &request.value),
            },
            Function::Cas => match (pair_texts(&request.value), session.as_mut()) {
                (Some((expected, new)), Some(session)) if self.in_transactions => {
                    cas_in_transaction(&registers, name, &expected, &new, session).await
                }
                (Some((expected, new)), session) => {
                    cas(&registers, name, &expected, &new, session).await
                }
                (None, _) => unsendable("mongodb", &request.value),
            },
            Function::Other(name) => Reply::Fail(format!("mongodb does not support `{name}`")),
        };
        session.iter().for_each(|session| self.session.advance(session));
        reply
    }

    fn take_session(&mut self) -> Option<SessionToken> {
        self.session.take()
    }

    fn resume_session(&mut self, token: SessionToken) {
        self.session.resume(token);
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        delete(&self.view, key).await
    }
}

async fn delete(view: &View, key: &Name) -> Result<(), String> {
    let primary = view.primary().await?;
    let deleted = view.registers(&primary).delete_one(doc! { "_id": &**key }).await;
    deleted.map(drop).map_err(|error| error.kind.to_string())
}

async fn read(
    registers: &Collection<Document>,
    name: &str,
    is_replica_read: bool,
    preference: Option<ReadPreference>,
    session: Option<&mut ClientSession>,
) -> Reply {
    let mut find = registers
        .find_one(doc! { "_id": name })
        .optional(preference, |it, preference| it.selection_criteria(preference.into()))
        .optional(session, |it, session| it.session(session));
    // A secondary rejects linearizable reads.
    if is_replica_read && registers.read_concern() == Some(&ReadConcern::linearizable()) {
        find = find.read_concern(ReadConcern::majority());
    }
    match find.await {
        Ok(None) => Reply::Ok(Value::Nil),
        Ok(Some(found)) => match found.get_str("value") {
            Ok(text) => Reply::Ok(text_value(text)),
            Err(error) => Reply::Fail(format!("the document has no value: {error}")),
        },
        Err(error) => of_a_read(&error),
    }
}

async fn write(
    registers: &Collection<Document>,
    name: &str,
    value: &str,
    session: Option<&mut ClientSession>,
) -> Reply {
    let change = doc! { "$set": { "value": value } };
    let update = registers.update_one(doc! { "_id": name }, change).upsert(true);
    match update.optional(session, |it, session| it.session(session)).await {
        Ok(_) => Reply::Ok(Value::Nil),
        Err(error) => of_a_write(&error),
    }
}

async fn cas(
    registers: &Collection<Document>,
    name: &str,
    expected: &str,
    new: &str,
    session: Option<&mut ClientSession>,
) -> Reply {
    let same = doc! { "_id": name, "value": expected };
    let update = registers.find_one_and_update(same, doc! { "$set": { "value": new } });
    match update.optional(session, |it, session| it.session(session)).await {
        Ok(Some(_)) => Reply::Ok(Value::Nil),
        Ok(None) => Reply::Mismatch,
        Err(error) => of_a_write(&error),
    }
}

/// Reads, compares and sets in a transaction, with the concerns of the connection. A mismatch is
/// committed too: until then what was read may be undone.
async fn cas_in_transaction(
    registers: &Collection<Document>,
    name: &str,
    expected: &str,
    new: &str,
    session: &mut ClientSession,
) -> Reply {
    let begun = async {
        session.start_transaction().await?;
        registers.find_one(doc! { "_id": name }).session(&mut *session).await
    };
    let found = match begun.await {
        Ok(found) => found,
        Err(error) => return of_a_read(&error),
    };
    let same = |found: Document| found.get_str("value").is_ok_and(|value| value == expected);
    let is_expected = found.is_some_and(same);
    if is_expected {
        let change = doc! { "$set": { "value": new } };
        let sent = registers.update_one(doc! { "_id": name }, change).session(&mut *session);
        if let Err(error) = sent.await {
            return of_a_write(&error);
        }
    }
    match (session.commit_transaction().await, is_expected) {
        (Ok(()), true) => Reply::Ok(Value::Nil),
        (Ok(()), false) => Reply::Mismatch,
        // Whatever the server says: FerretDB changes the document at once, and then knows no commit.
        (Err(error), true) => Reply::Info(error.kind.to_string()),
        (Err(error), false) => of_a_read(&error),
    }
}
