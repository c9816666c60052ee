//! The declarative driver for databases with an HTTP or gRPC API, configured by the `http:` or `grpc:` section
//! of the target file. The README in this directory is the reference.

mod call;
mod candidates;
mod client;
mod compile;
mod condition;
mod etcd_members;
mod filter;
mod first;
mod first_use;
mod grpc;
mod leader;
mod opening;
mod operation;
mod origin;
mod pointer;
mod pool;
mod primary;
mod protocol;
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
mod variables;
mod version;
mod watch;
mod websocket;

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Name};

use self::call::Link;
use self::client::HttpClient;
use self::etcd_members::EtcdMembers;
use self::first_use::FirstUse;
pub use self::grpc::proto_files;
use self::leader::Leader;
use self::operation::Operation;
pub(crate) use self::pool::chain;
pub(crate) use self::pool::{NoAnswer, Pool};
use self::primary::Primary;
pub(crate) use self::protocol::Protocol;
use self::signature::Signer;
use self::table::Table;
use self::template::address_of;
use self::token::Token;
use self::transaction::{Transaction, Transactions};
use self::typed::OfType;
use self::version::Version;
use self::watch::{Watch, WatchClient};
use crate::driver::{Client, Cluster, CreateError, Driver, Node, TableState};
use crate::login::{Login, Tls, trusts_nobody};
use crate::members::Member;
use crate::tables::{Footprint, TableFit};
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
    grpc: Option<Arc<grpc::Api>>,
    token: Option<Arc<Token>>,
    described: Arc<Described>,
    version: Option<Version>,
    members: Option<EtcdMembers>,
    table: Option<Table>,
    /// One connection pool for the clients of a node on one runtime.
    pools: Mutex<HashMap<(tokio::runtime::Id, Name), Link>>,
}

/// What the section says, compiled.
pub struct Described {
    protocol: Protocol,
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

impl Described {
    /// The error for a request that the section does not describe.
    fn lacks(&self, field: &str) -> String {
        format!("the `{}` section has no `{field}`", self.protocol.name())
    }
}

impl HttpDriver {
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
        self.table.as_ref().ok_or_else(|| self.described.lacks("table"))
    }

    /// New connections.
    fn link(&self, cluster: &Cluster) -> Link {
        let pool = Pool::new(cluster.surroundings.connect_limit(), &self.login);
        let pool = pool.with_grpc(self.grpc.clone(), &self.login);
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
            None => Err(self.described.lacks("primary")),
        }
    }

    async fn members(&self, cluster: &Cluster, node: &Node) -> Option<Result<Vec<Member>, String>> {
        let (members, address) = (self.members.as_ref()?, node.endpoint(self.described.port?));
        Some(members.ask(&self.link(cluster), node, address).await)
    }

    fn knows_primary(&self) -> bool {
        self.described.primary.is_some()
    }

    fn tables(&self) -> Vec<&'static str> {
        self.table.iter().map(|table| table.name).collect()
    }

    fn footprint(&self) -> Footprint {
        self.table.as_ref().map_or(Footprint::of_keys("keys"), Table::footprint)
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

    async fn table_fit(
        &self,
        cluster: &Cluster,
        node: &Node,
        _table: &str,
    ) -> Result<TableFit, String> {
        self.table()?.fit(&self.link(cluster), node).await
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
