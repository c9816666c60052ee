//! The declarative driver for databases with an HTTP API, configured by the `http:` section of the target
//! file. The README in this directory is the reference.

mod call;
mod client;
mod condition;
mod filter;
mod first;
mod first_use;
mod leader;
mod opening;
mod operation;
mod origin;
mod pointer;
mod pool;
mod primary;
mod secure;
mod session;
mod signature;
mod table;
mod template;
mod token;
mod transaction;
mod tree;
mod typed;
mod value;
mod version;
mod watch;
mod websocket;

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use serde_json::Value as Json;
use splitbrain_checkers::history::{Function, Name};

use self::call::Link;
use self::client::HttpClient;
use self::first_use::FirstUse;
use self::leader::{Leader, Way};
use self::operation::{CLEANUP, DELETE, OPERATIONS, Operation, field_name, key_alone};
#[cfg(feature = "rabbitmq")]
pub(crate) use self::pool::chain;
pub(crate) use self::pool::{NoAnswer, Pool};
use self::primary::Primary;
use self::session::Session;
use self::signature::Signer;
use self::table::Table;
use self::template::{ALL_SLOTS, Scope, Slot, address_of};
use self::token::Token;
use self::transaction::{Transaction, Transactions};
use self::typed::{Common, OfType};
use self::version::Version;
use self::watch::{Watch, WatchClient};
use crate::driver::{Client, Cluster, CreateError, Driver, Node, TableState};
use crate::login::{Login, Tls, trusts_nobody};
use crate::section::{Mistake, Section};
use crate::transaction::TYPES;
use crate::types::WATCH;

/// Where a client for occasional requests begins: without a proxy, and protected as the login says. The
/// library would else read the system's authorities for each.
pub fn client_builder(tls: Option<&Tls>) -> reqwest::ClientBuilder {
    let config = tls.map_or_else(trusts_nobody, |tls| tls.config.clone());
    reqwest::Client::builder().no_proxy().tls_backend_preconfigured((*config).clone())
}

/// A database that is spoken to as its target YAML says.
pub struct HttpDriver {
    login: Login,
    signer: Option<Signer>,
    token: Option<Arc<Token>>,
    described: Arc<Described>,
    version: Option<Version>,
    table: Option<Table>,
    /// One connection pool for the clients of a node on one runtime.
    pools: Mutex<HashMap<(tokio::runtime::Id, Name), Link>>,
}

/// What the section says, compiled.
pub struct Described {
    registers: Arc<OfType>,
    /// What it has besides, by name.
    types: BTreeMap<String, Arc<OfType>>,
    transaction: Option<Transaction>,
    watch: Option<Arc<Watch>>,
    first_use: Option<FirstUse>,
    primary: Option<Primary>,
    leader: Option<Leader>,
    /// Deletes a key from an existing cluster.
    cleanup: Option<Operation>,
    /// The database's usual port, for `{address}`.
    port: Option<u16>,
}

impl HttpDriver {
    /// Compiles the `http:` section for the chosen settings.
    ///
    /// # Errors
    /// All configuration errors, each with its path inside the section.
    pub fn new(
        config: &Json,
        settings: &BTreeMap<String, String>,
    ) -> Result<HttpDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let config = &secure::protected(config);
        let example =
            "{ port: 8080, read: { method: GET, url: ... }, write: { method: PUT, url: ... } }";
        let Some(mut section) = Section::of_driver("http", config, example, &mut mistakes) else {
            return Err(mistakes);
        };
        let mut login = Login::take(&mut section, &mut mistakes);
        let port = read_port(&mut section, &mut mistakes);
        let mut constants: BTreeMap<String, Json> = settings
            .iter()
            .map(|(name, value)| (name.clone(), Json::from(value.as_str())))
            .collect();
        constants.extend(read_variables(&mut section, settings, &mut mistakes));
        secure::add_constants(&login, config, &mut constants, &mut mistakes);
        let mut operations = BTreeMap::new();
        for f in OPERATIONS {
            let name = field_name(&f);
            let Some(json) = section.take(name) else { continue };
            let inside = Section::new(json, section.path(name), &mut mistakes);
            let scope = Scope { slots: operation::slots(&f), taken: &[], constants: &constants };
            let operation =
                inside.and_then(|inside| Operation::read(&f, inside, &scope, &mut mistakes));
            operations.extend(operation.map(|operation| (f, operation)));
        }
        // What clients read at a node stands for its own copy where nothing else is described.
        if let Some(read) = operations.get(&Function::Read).cloned() {
            operations.entry(Function::ReplicaRead).or_insert(read);
        }
        let (session, of_session) = section
            .take(session::FIELD)
            .and_then(|json| {
                let inside = Section::new(json, section.path(session::FIELD), &mut mistakes)?;
                let scope = Scope { slots: primary::SLOTS, taken: &[], constants: &constants };
                Some(Session::read(inside, &scope, &mut mistakes))
            })
            .unwrap_or_default();
        let common = Common { constants: &constants, session: session.map(Arc::new), of_session };
        let types = section.take(typed::FIELD);
        let types = types
            .map(|json| common.read(json, &section.path(typed::FIELD), &mut mistakes))
            .unwrap_or_default();
        let transaction = section.take(transaction::FIELD).and_then(|json| {
            let inside = Section::new(json, section.path(transaction::FIELD), &mut mistakes)?;
            Transaction::read(inside, &constants, &mut mistakes)
        });
        let watch = section.take(watch::FIELD).and_then(|json| {
            let inside = Section::new(json, section.path(watch::FIELD), &mut mistakes)?;
            Watch::read(inside, &constants, &mut mistakes).map(Arc::new)
        });
        let first_use = section.take(first_use::FIELD).and_then(|json| {
            let inside = Section::new(json, section.path(first_use::FIELD), &mut mistakes)?;
            let slots = operation::slots(&key_alone(first_use::FIELD));
            let scope = Scope { slots, taken: &[], constants: &constants };
            FirstUse::read(inside, &scope, &mut mistakes)
        });
        let deletions = [(DELETE, Function::DELETE), (CLEANUP, key_alone(CLEANUP))];
        let [delete, cleanup] = deletions.map(|(field, f)| {
            let inside = Section::new(section.take(field)?, section.path(field), &mut mistakes)?;
            let scope = Scope { slots: operation::slots(&f), taken: &[], constants: &constants };
            Operation::read(&f, inside, &scope, &mut mistakes)
        });
        let primary = section.take("primary").and_then(|json| {
            let inside = Section::new(json, section.path("primary"), &mut mistakes)?;
            let scope = Scope { slots: primary::SLOTS, taken: &[], constants: &constants };
            Primary::read(inside, &scope, &mut mistakes)
        });
        let leader = section.take("leader");
        let scope =
            Scope { slots: operation::slots(&Function::Read), taken: &[], constants: &constants };
        let leader = leader
            .and_then(|json| Leader::read(json, &section.path("leader"), &scope, &mut mistakes));
        if leader.as_ref().is_some_and(|leader| matches!(leader.way, Way::Primary))
            && config.get("primary").is_none()
        {
            mistakes.push(Mistake {
                path: section.path("leader"),
                message: "`ask: primary` requires the section `primary`".to_string(),
                accepted: "a `primary:` section that identifies the leader, or `ask: all`".into(),
            });
        }
        let version = section.take("version").and_then(|json| {
            let inside = Section::new(json, section.path("version"), &mut mistakes)?;
            let scope = Scope { slots: primary::SLOTS, taken: &[], constants: &constants };
            Version::read(inside, &scope, &mut mistakes)
        });
        let table = section.take(table::FIELD).and_then(|json| {
            let inside = Section::new(json, section.path(table::FIELD), &mut mistakes)?;
            let scope = Scope { slots: primary::SLOTS, taken: &[], constants: &constants };
            Table::read(inside, &scope, port, &mut mistakes)
        });
        let token = section.take(token::FIELD).and_then(|json| {
            let inside = Section::new(json, section.path(token::FIELD), &mut mistakes)?;
            let scope = Scope { slots: primary::SLOTS, taken: &[], constants: &constants };
            Token::read(inside, &scope, &login, &mut mistakes)
        });
        let signer = section.take(signature::FIELD).and_then(|json| {
            let inside = Section::new(json, section.path(signature::FIELD), &mut mistakes)?;
            Signer::read(inside, &login, &mut mistakes)
        });
        if token.is_some() {
            // Instead of basic authentication.
            login.user = None;
        }
        let asks_address = operations
            .values()
            .chain(types.values().flat_map(|of_type| of_type.operations.values()))
            .chain(first_use.iter().map(|first_use| &first_use.operation))
            .chain(&delete)
            .chain(&cleanup)
            .flat_map(Operation::calls)
            .chain(transaction.iter().flat_map(Transaction::calls))
            .chain(watch.iter().flat_map(|watch| watch.calls()))
            .chain(common.session.iter().flat_map(|session| session.calls()))
            .chain(primary.iter().map(|primary| &primary.call))
            .chain(version.iter().map(|version| &version.call))
            .chain(table.iter().flat_map(Table::calls))
            .chain(token.iter().map(|token| &token.call))
            .any(|call| call.slots().contains(&Slot::Address));
        if config.get("port").is_none() && asks_address {
            mistakes.push(no_port());
        }
        let is_empty =
            operations.is_empty() && types.is_empty() && transaction.is_none() && watch.is_none();
        if is_empty && mistakes.is_empty() {
            mistakes.push(no_operations());
        }
        section.finish(&mut mistakes);
        if !mistakes.is_empty() {
            return Err(mistakes);
        }
        // Without registers, `delete` only cleans up after the other data types.
        if operations.contains_key(&Function::Write) {
            operations.extend(delete.clone().map(|delete| (Function::DELETE, delete)));
        }
        let registers = Arc::new(OfType { operations, ..OfType::default() });
        Ok(HttpDriver {
            login,
            signer,
            token: token.map(Arc::new),
            described: Arc::new(Described {
                registers,
                types,
                transaction,
                watch,
                first_use,
                primary,
                leader,
                cleanup: cleanup.or(delete),
                port,
            }),
            version,
            table,
            pools: Mutex::default(),
        })
    }

    /// The node's connection pool on this runtime.
    fn pool(&self, cluster: &Cluster, node: &Node) -> Link {
        let place = (tokio::runtime::Handle::current().id(), node.name.clone());
        let mut pools = self.pools.lock().unwrap_or_else(PoisonError::into_inner);
        pools.entry(place).or_insert_with(|| self.link(cluster)).clone()
    }

    /// A client for one type of data.
    fn client(&self, of_type: &Arc<OfType>, cluster: &Cluster, node: &Node) -> Box<dyn Client> {
        let (pool, described) = (self.pool(cluster, node), self.described.clone());
        let place = (cluster.clone(), node.clone());
        Box::new(HttpClient::new(described, of_type.clone(), pool, place))
    }

    fn table(&self) -> Result<&Table, String> {
        self.table.as_ref().ok_or_else(|| "the `http` section has no `table`".into())
    }

    /// New connections.
    fn link(&self, cluster: &Cluster) -> Link {
        let pool = Pool::new(cluster.surroundings.connect_limit(), &self.login);
        Link { pool: Arc::new(pool.with_signer(self.signer.clone())), token: self.token.clone() }
    }
}

#[async_trait]
impl Driver for HttpDriver {
    fn client_port(&self) -> Option<u16> {
        self.described.port
    }

    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        Ok(self.client(&self.described.registers, cluster, node))
    }

    fn types(&self) -> Vec<&str> {
        let transactions = self.described.transaction.iter().flat_map(|_| TYPES);
        let watch = self.described.watch.iter().map(|_| WATCH.name);
        let types = self.described.types.keys().map(String::as_str);
        types.chain(transactions.copied()).chain(watch).collect()
    }

    async fn connect_for(
        &self,
        data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        if TYPES.contains(&data_type) {
            let (described, link) = (self.described.clone(), self.pool(cluster, node));
            let registers = self.client(&self.described.registers, cluster, node);
            let (node, is_committing) = (node.clone(), false);
            return Ok(Box::new(Transactions { described, link, node, registers, is_committing }));
        }
        if let Some(watch) = self.described.watch.clone().filter(|_| data_type == WATCH.name) {
            return Ok(Box::new(WatchClient {
                watch,
                link: self.pool(cluster, node),
                node: node.clone(),
                address: address_of(node, self.described.port),
                registers: self.client(&self.described.registers, cluster, node),
                subscription: None,
            }));
        }
        let of_type = self.described.types.get(data_type).unwrap_or(&self.described.registers);
        Ok(self.client(of_type, cluster, node))
    }

    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        match &self.described.primary {
            Some(primary) => primary.find(&self.link(cluster), cluster, self.described.port).await,
            None => Err("the `http` section has no `primary`".to_string()),
        }
    }

    fn knows_primary(&self) -> bool {
        self.described.primary.is_some()
    }

    fn tables(&self) -> Vec<&'static str> {
        self.table.iter().map(|_| table::NAME).collect()
    }

    async fn create_tables(
        &self,
        _data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<(), CreateError> {
        let Some(table) = &self.table else { return Ok(()) };
        Ok(table.set_exists(true, &self.link(cluster), node).await?)
    }

    async fn table_state(
        &self,
        cluster: &Cluster,
        node: &Node,
        _table: &str,
    ) -> Result<TableState, String> {
        self.table()?.state(&self.link(cluster), node).await
    }

    async fn drop_table(&self, cluster: &Cluster, node: &Node, _table: &str) -> Result<(), String> {
        self.table()?.set_exists(false, &self.link(cluster), node).await
    }

    fn reads_create_keys(&self) -> bool {
        self.described.first_use.is_some()
    }

    fn deletes(&self) -> bool {
        self.described.cleanup.is_some()
    }

    async fn version(&self, cluster: &Cluster, node: &Node) -> Option<String> {
        let version = self.version.as_ref()?;
        let (pool, address) = (self.pool(cluster, node), address_of(node, self.described.port));
        version.find(&primary::ask(&version.call, &pool, node, &address, &[]).await.ok()?)
    }

    fn operations(&self) -> Vec<Function> {
        self.described.registers.operations.keys().cloned().collect()
    }

    fn operations_of(&self, data_type: &str) -> Option<Vec<Function>> {
        Some(self.described.types.get(data_type)?.operations.keys().cloned().collect())
    }

    fn has_keys(&self, data_type: &str) -> bool {
        self.described.types.get(data_type).is_none_or(|of_type| !of_type.is_single)
    }
}

fn no_operations() -> Mistake {
    Mistake {
        path: Vec::new(),
        message: "the `http` section defines no operation".to_string(),
        accepted: OPERATIONS.map(|f| field_name(&f)).join(", "),
    }
}

/// `port: 2379`: where clients connect to a node that does not say otherwise.
fn read_port(section: &mut Section, mistakes: &mut Vec<Mistake>) -> Option<u16> {
    let json = section.take("port")?;
    let port = json.as_u64().and_then(|port| u16::try_from(port).ok()).filter(|port| *port > 0);
    if port.is_none() {
        mistakes.push(section.not_accepted("port", json, "a number from 1 to 65535"));
    }
    port
}

fn no_port() -> Mistake {
    Mistake {
        path: Vec::new(),
        message: "`port` is missing, but `{address}` needs it".to_string(),
        accepted: "port: 2379 (the database's default port)".to_string(),
    }
}

/// `variables: { NAME: { from: SETTING, map: { VALUE: JSON } } }`: what a setting means to this
/// database. The map has to have an entry for the chosen value.
fn read_variables(
    section: &mut Section,
    settings: &BTreeMap<String, String>,
    mistakes: &mut Vec<Mistake>,
) -> BTreeMap<String, Json> {
    let mut variables = BTreeMap::new();
    let Some(json) = section.take("variables") else { return variables };
    let Some(map) = json.as_object() else {
        let accepted = "a map of names to `{ from: SETTING, map: { VALUE: TEXT } }`";
        mistakes.push(section.not_accepted("variables", json, accepted));
        return variables;
    };
    for (name, json) in map {
        let mut path = section.path("variables");
        path.push(name.clone());
        let taken = settings.contains_key(name) || ALL_SLOTS.iter().any(|s| s.name() == Some(name));
        if taken {
            mistakes.push(Mistake {
                path: path.clone(),
                message: format!("`{name}` is already a setting or placeholder"),
                accepted: "an unused name".to_string(),
            });
        }
        if let Some(inside) = Section::new(json, path, mistakes)
            && let Some(value) = read_variable(inside, settings, mistakes)
        {
            variables.insert(name.clone(), value);
        }
    }
    variables
}

fn read_variable(
    mut section: Section,
    settings: &BTreeMap<String, String>,
    mistakes: &mut Vec<Mistake>,
) -> Option<Json> {
    let names = settings.keys().cloned().collect::<Vec<_>>().join(", ");
    let from = section.require("from", "the name of a setting", mistakes);
    let map = section.require("map", "{ SETTING-VALUE: VARIABLE-VALUE }", mistakes);
    let (from, map) = (from?, map?);
    let chosen = from.as_str().and_then(|name| settings.get(name));
    if chosen.is_none() {
        mistakes.push(section.not_accepted("from", from, &format!("a setting: {names}")));
    }
    let found = chosen.and_then(|chosen| map.get(chosen));
    if let (Some(chosen), None) = (chosen, found) {
        mistakes.push(Mistake {
            path: section.path("map"),
            message: format!("`map` has no entry for `{chosen}`"),
            accepted: format!("an entry `{chosen}: ...`"),
        });
    }
    if let Some(json) = found.filter(|json| json.is_object() || json.is_array()) {
        mistakes.push(section.not_accepted("map", json, "strings, numbers and booleans"));
    }
    section.finish(mistakes);
    found.cloned()
}
