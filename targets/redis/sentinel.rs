//! Redis with Sentinel: one primary, and sentinels that name it.
//!
//! As with client libraries, a client asks a sentinel, connects to the server that it names, and asks again
//! only after an error. A primary that is deposed during a partition therefore keeps the clients on its side.
//! The clients of a node share their connections to the sentinels, as those of one program do.
//!
//! Plain replication works the same way, except that a client asks its own server with `ROLE`.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use redis::aio::MultiplexedConnection;
use redis::{Cmd, Value as RedisValue};
use splitbrain_checkers::history::{Function, Name, Value};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use super::outcome::{Trouble, classify};
use super::sentinels::{Location, Sentinels, connect_to};
use super::topology::{self, LIMIT, ask, field, info};
use super::{
    PORT, connect, group, node_address, open, read_settings, refuse_across_a_cut, register,
};
use crate::connecting::{Shared, TimeToConnect};
use crate::driver::{ALL_OPERATIONS, Client, Cluster, Driver, Node, Reply, Request};
use crate::login::Login;
use crate::members::Member;
use crate::primary::best_answer;
use crate::section::{Mistake, Section};

/// How long leader discovery waits for further sentinels once one has responded.
const STRAGGLERS: Duration = Duration::from_millis(500);

/// Redis with Sentinel.
pub struct SentinelDriver {
    /// At the servers and at the sentinels.
    login: Login,
    database: u64,
    reads_replica: bool,
    /// Replicas that have to confirm each write.
    wait: u32,
    /// `None`: plain replication.
    sentinels: Option<Arc<Sentinels>>,
    /// By runtime and node.
    locators: Mutex<HashMap<(tokio::runtime::Id, Name), Arc<Locator>>>,
}

impl SentinelDriver {
    /// `config` has the login, `database`, `sentinels` and `group`, or is null.
    ///
    /// # Errors
    /// The section or a setting is invalid.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<SentinelDriver, Vec<Mistake>> {
        SentinelDriver::read(config, settings, true)
    }

    /// The driver `redis-replication`: a primary and its replicas, without failover.
    pub(crate) fn without_sentinels(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<SentinelDriver, Vec<Mistake>> {
        SentinelDriver::read(config, settings, false)
    }

    fn read(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
        has_sentinels: bool,
    ) -> Result<SentinelDriver, Vec<Mistake>> {
        let (mut login, mut database, mut sentinels, mut mistakes) = Default::default();
        if !config.is_null()
            && let Some(mut section) = Section::new(config, Vec::new(), &mut mistakes)
        {
            login = Login::take(&mut section, &mut mistakes);
            match section.take("database").map(|it| it.as_u64().ok_or(it)) {
                Some(Ok(number)) => database = number,
                Some(Err(it)) => mistakes.push(section.not_accepted("database", it, "a number")),
                None => {}
            }
            if has_sentinels {
                sentinels = Sentinels::take(&mut section, &mut mistakes);
            }
            section.finish(&mut mistakes);
        }
        let name = if has_sentinels { "redis-sentinel" } else { "redis-replication" };
        let (reads_replica, wait) = read_settings(name, &login, settings, mistakes)?;
        let (sentinels, locators) = (has_sentinels.then(|| Arc::new(sentinels)), Mutex::default());
        Ok(SentinelDriver { login, database, reads_replica, wait, sentinels, locators })
    }

    fn locator(&self, cluster: &Cluster, node: &Node) -> Locator {
        let locations = match &self.sentinels {
            Some(sentinels) => sentinels.of(cluster, node),
            None => vec![Location { address: node.endpoint(PORT).to_string(), node: None }],
        };
        Locator {
            login: self.login.clone(),
            sentinels: self.sentinels.clone(),
            sources: locations.into_iter().map(|it| (it, Shared::default())).collect(),
            current: AtomicUsize::new(0),
            last: Mutex::default(),
        }
    }

    /// The address of the primary after the latest failover that a sentinel knows of.
    async fn ask_sentinels(
        &self,
        sentinels: &Arc<Sentinels>,
        cluster: &Cluster,
    ) -> Result<Option<String>, String> {
        let locations = cluster.nodes.iter().flat_map(|node| sentinels.of(cluster, node));
        let mut addresses: Vec<String> = locations.map(|it| it.address).collect();
        addresses.sort();
        addresses.dedup();
        let query = |address: String| {
            let (login, sentinels) = (self.login.clone(), Arc::clone(sentinels));
            let cluster = cluster.clone();
            async move {
                let response = async {
                    let connected = connect_to(login, address.clone()).await;
                    let mut connection = connected.map_err(|error| error.to_string())?;
                    let mut command = redis::cmd("SENTINEL");
                    command.arg("MASTER").arg(sentinels.group(&cluster, &mut connection).await?);
                    let fields = command.query_async(&mut connection).await;
                    Ok(primary_of(&fields.map_err(|error| error.to_string())?))
                };
                response.await.map_err(|why: String| format!("the sentinel {address}: {why}"))
            }
        };
        let mut queries: JoinSet<_> = addresses.into_iter().map(query).collect();
        let (mut deadline, mut best, mut errors) = (Instant::now() + LIMIT, None, Vec::new());
        while let Ok(Some(Ok(response))) = timeout_at(deadline, queries.join_next()).await {
            match response {
                Ok(primary) => {
                    deadline = deadline.min(Instant::now() + STRAGGLERS);
                    best = best.max(Some(primary));
                }
                Err(error) => errors.push(error),
            }
        }
        errors.sort();
        errors.extend((!queries.is_empty()).then(|| format!("{} timed out", queries.len())));
        let best = best.ok_or_else(|| format!("no sentinel responded: {}", errors.join("; ")))?;
        Ok(best.map(|(_, address)| node_address(cluster, address)))
    }
}

#[async_trait]
impl Driver for SentinelDriver {
    fn operations(&self) -> Vec<Function> {
        ALL_OPERATIONS.to_vec()
    }

    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// Connections are opened when a request needs them.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let place = (tokio::runtime::Handle::current().id(), node.name.clone());
        let mut locators = unpoisoned(&self.locators);
        let locator = locators.entry(place).or_insert_with(|| self.locator(cluster, node).into());
        Ok(Box::new(SentinelClient {
            locator: Arc::clone(locator),
            node: node.clone(),
            cluster: cluster.clone(),
            database: self.database,
            reads_replica: self.reads_replica,
            wait: self.wait,
            primary: None,
            own: None,
        }))
    }

    async fn version(&self, _cluster: &Cluster, node: &Node) -> Option<String> {
        topology::version(&self.login, node).await
    }

    async fn members(&self, cluster: &Cluster, node: &Node) -> Option<Result<Vec<Member>, String>> {
        Some(super::members::ask(&self.login, self.sentinels.as_deref(), cluster, node).await)
    }

    async fn check(&self, cluster: &Cluster) -> Result<(), String> {
        let (Some(sentinels), Some(node)) = (&self.sentinels, cluster.nodes.first()) else {
            return Ok(());
        };
        match self.ask_sentinels(sentinels, cluster).await {
            Err(why) if self.version(cluster, node).await.is_some() => Err(format!(
                "{why}. Find the sentinels with `--discover`, name them with `--supporting`, or use \
                 `redis-replication` if there are none."
            )),
            Ok(Some(primary)) if !group::has_a_node(&self.login, sentinels, cluster).await => {
                Err(format!(
                    "no node belongs to the sentinels' group `{}`, whose primary is {primary}. Set \
                     `group` or `sentinels` in the section `redis-sentinel` to those of the nodes.",
                    sentinels.known_group().unwrap_or_default()
                ))
            }
            _ => Ok(()),
        }
    }

    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        let claim = |node: Node| {
            let (login, address) = (self.login.clone(), node.endpoint(PORT).to_string());
            async move {
                let role: Vec<RedisValue> = ask(&login, &address, &redis::cmd("ROLE")).await?;
                Ok(primary_by_role(&role, &address).filter(|primary| *primary == address))
            }
        };
        // A single node is asked for its own claim: a sentinel across a partition would hide a split brain.
        let address = match self.sentinels.as_ref().filter(|_| cluster.nodes.len() > 1) {
            Some(sentinels) => self.ask_sentinels(sentinels, cluster).await?,
            None => best_answer(cluster, claim).await?,
        };
        let is_there = |node: &&Node| Some(node.endpoint(PORT).to_string()) == address;
        Ok(cluster.nodes.iter().find(is_there).map(|node| node.name.clone()))
    }
}

fn unpoisoned<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Names the primary to a node's clients.
struct Locator {
    login: Login,
    /// `None`: the only source is the node's server.
    sentinels: Option<Arc<Sentinels>>,
    sources: Vec<(Location, Shared<MultiplexedConnection>)>,
    /// The index of the source to ask. An error advances it.
    current: AtomicUsize,
    /// The last response.
    last: Mutex<Option<String>>,
}

impl Locator {
    /// The address of the primary, as a source on the node's side of a partition advertises it. Without such a
    /// source it is the last one, as a co-located sentinel without a quorum would say.
    async fn primary(
        &self,
        cluster: &Cluster,
        node: &Name,
        time: TimeToConnect,
    ) -> Result<String, String> {
        let (current, count) = (self.current.load(Ordering::Relaxed), self.sources.len());
        let is_reachable = |index: &usize| {
            let other = self.sources[index % count].0.node.as_ref();
            !other.is_some_and(|other| cluster.barrier.is_between(node, other))
        };
        let Some(index) = (current..current + count).find(is_reachable) else {
            let last = unpoisoned(&self.last).clone();
            return last.ok_or_else(|| format!("all sentinels are partitioned from {node}"));
        };
        let (Location { address, .. }, shared) = &self.sources[index % count];
        let primary = self.ask(cluster, address, shared, time).await;
        match &primary {
            Ok(primary) => *unpoisoned(&self.last) = Some(primary.clone()),
            Err(_) => self.current.store((index + 1) % count, Ordering::Relaxed),
        }
        primary
    }

    async fn ask(
        &self,
        cluster: &Cluster,
        address: &str,
        shared: &Shared<MultiplexedConnection>,
        time: TimeToConnect,
    ) -> Result<String, String> {
        let (login, owned) = (self.login.clone(), address.to_string());
        let is_server = self.sentinels.is_none();
        let connecting = async move {
            if is_server { connect(login, owned).await } else { connect_to(login, owned).await }
        };
        let mut connection = shared.get(time, address, |_| true, connecting).await?;
        let response = async {
            let Some(sentinels) = &self.sentinels else {
                let role = redis::cmd("ROLE").query_async::<Vec<RedisValue>>(&mut connection).await;
                let primary = primary_by_role(&role.map_err(|error| error.to_string())?, address);
                return Ok(primary.ok_or(format!("{address} is neither a primary nor a replica")));
            };
            let group = sentinels.group(cluster, &mut connection).await?;
            let mut command = redis::cmd("SENTINEL");
            command.arg("GET-MASTER-ADDR-BY-NAME").arg(group);
            let named = command.query_async::<Option<(String, u16)>>(&mut connection).await;
            let named = named.map_err(|error| error.to_string())?;
            let unknown = || format!("the sentinel {address} does not monitor `{group}`");
            Ok::<_, String>(named.map(|(host, port)| format!("{host}:{port}")).ok_or_else(unknown))
        };
        let source = format!("the {} {address}", if is_server { "server" } else { "sentinel" });
        let response = time.connect(source, response).await;
        if response.is_err() {
            shared.forget().await;
        }
        response?
    }
}

/// The epoch of the last failover, and the address of who has been primary since.
fn primary_of(answer: &HashMap<String, String>) -> Option<(u64, String)> {
    let epoch = answer.get("config-epoch")?.parse().ok()?;
    Some((epoch, format!("{}:{}", answer.get("ip")?, answer.get("port")?)))
}

/// The address of the primary, from the response of the server at `own` to `ROLE`.
fn primary_by_role(role: &[RedisValue], own: &str) -> Option<String> {
    use RedisValue::{BulkString, Int};
    match role {
        [BulkString(role), ..] if role == b"master" => Some(own.into()),
        [BulkString(role), BulkString(host), Int(port), ..] if role == b"slave" => {
            Some(format!("{}:{port}", String::from_utf8_lossy(host)))
        }
        _ => None,
    }
}

/// A server with the connection to it.
struct Server {
    address: String,
    connection: MultiplexedConnection,
}

impl Server {
    /// The address of its primary, if it is a replica. The account need not be allowed to ask.
    async fn upstream(&mut self) -> Option<String> {
        let role = redis::cmd("ROLE").query_async::<Vec<_>>(&mut self.connection).await.ok()?;
        primary_by_role(&role, &self.address).filter(|primary| *primary != self.address)
    }

    async fn send(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let answer = command.query_async(&mut self.connection).await;
        answer.map_err(|error| classify(&self.address, &error))
    }
}

/// A logical client with connections of its own.
struct SentinelClient {
    locator: Arc<Locator>,
    node: Node,
    cluster: Cluster,
    database: u64,
    reads_replica: bool,
    wait: u32,
    /// Whom the sentinel named when it was last asked.
    primary: Option<Server>,
    /// The client's own node, whatever its part is.
    own: Option<Server>,
}

#[async_trait]
impl Client for SentinelClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let command = match register::command(request, self.wait > 0) {
            Ok(command) => command,
            Err(unsendable) => return unsendable,
        };
        let answer = match request.f {
            Function::ReplicaRead => self.send_here(&command).await,
            Function::Read if self.reads_replica => self.send_here(&command).await,
            Function::Read => self.send_to_primary(&command).await,
            _ => return self.change(&request.f, &command).await,
        };
        register::reply(&request.f, answer)
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let deleted = self.send_to_primary(&register::deletion(key)).await;
        deleted.map(drop).map_err(Trouble::text)
    }
}

impl SentinelClient {
    /// A write or a compare-and-set, confirmed by as many replicas as the setting asks for.
    async fn change(&mut self, f: &Function, command: &Cmd) -> Reply {
        let answer = self.send_to_primary(command).await;
        match (register::reply(f, answer), &mut self.primary) {
            (Reply::Ok(Value::Nil), Some(primary)) => {
                register::confirm(&mut primary.connection, self.wait).await
            }
            (reply, _) => reply,
        }
    }

    /// After an error the sentinel is asked again: there may be another primary by now.
    async fn send_to_primary(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let mut primary = match self.primary.take() {
            Some(primary) => {
                // A client outside the nodes keeps its connection through a partition.
                refuse_across_a_cut(&self.cluster, &self.node.name, &primary.address)
                    .map_err(Trouble::Refused)?;
                primary
            }
            None => self.open_primary().await.map_err(Trouble::Refused)?,
        };
        let answer = primary.send(command).await?;
        self.primary = Some(primary);
        Ok(answer)
    }

    async fn open(&self, address: String, time: TimeToConnect) -> Result<Server, String> {
        let mut connection = open(&self.locator.login, &address, time).await?;
        if self.database != 0 {
            let mut select = redis::cmd("SELECT");
            time.connect(&address, select.arg(self.database).exec_async(&mut connection)).await?;
        }
        Ok(Server { address, connection })
    }

    /// The named server may be a replica that accepts writes: a link in a chain, or a deposed primary.
    async fn open_primary(&self) -> Result<Server, String> {
        let time = self.cluster.surroundings.time_to_connect();
        let mut named = self.locator.primary(&self.cluster, &self.node.name, time).await?;
        let mut hops = if self.locator.sentinels.is_some() { 0 } else { self.cluster.nodes.len() };
        loop {
            let address = self.resolve(node_address(&self.cluster, named)).await?;
            refuse_across_a_cut(&self.cluster, &self.node.name, &address)?;
            let mut server = self.open(address.clone(), time).await?;
            match time.connect(&address, async { Ok::<_, String>(server.upstream().await) }).await?
            {
                None => return Ok(server),
                Some(upstream) if hops > 0 => (named, hops) = (upstream, hops - 1),
                Some(upstream) => return Err(format!("{address} is a replica of {upstream}")),
            }
        }
    }

    /// A replica reports its primary as configured: often by a name that only the nodes can resolve, or with a
    /// TLS port. That is the node which is a primary, and has the port of that name or the replica's history.
    ///
    /// While a node is a primary, any other server must have replaced it. Otherwise it belongs to another cluster.
    async fn resolve(&self, named: String) -> Result<String, String> {
        let (nodes, login) = (&self.cluster.nodes, &self.locator.login);
        let is_node = nodes.iter().any(|node| node.endpoint(PORT).to_string() == named);
        if is_node || self.locator.sentinels.is_some() {
            return Ok(named);
        }
        let own = info(login, &self.node).await.unwrap_or_default();
        let mut infos = JoinSet::from_iter(nodes.iter().cloned().map(|node| {
            let login = login.clone();
            async move { (node.endpoint(PORT), info(&login, &node).await.unwrap_or_default()) }
        }));
        let is_name = named.parse::<std::net::SocketAddr>().is_err();
        let mut is_foreign = false;
        while let Some(Ok((address, info))) = infos.join_next().await {
            if field(&info, "role") != Some("master") {
                continue;
            }
            let is_meant = is_name && named.ends_with(&format!(":{}", address.port()))
                || field(&info, "master_replid") == field(&own, "master_replid");
            if is_meant {
                return Ok(address.to_string());
            }
            is_foreign |= field(&info, "master_replid") != field(&own, "master_replid2");
        }
        match is_foreign {
            true => Err(format!(
                "{} replicates from {named}, which is not in the cluster",
                self.node.name
            )),
            false => Ok(named),
        }
    }

    async fn send_here(&mut self, command: &Cmd) -> Result<RedisValue, Trouble> {
        let mut own = match self.own.take() {
            Some(own) => own,
            None => {
                let time = self.cluster.surroundings.time_to_connect();
                self.open(self.node.endpoint(PORT).to_string(), time)
                    .await
                    .map_err(Trouble::Refused)?
            }
        };
        let answer = own.send(command).await?;
        self.own = Some(own);
        Ok(answer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_names_its_primary() {
        let text = |text: &str| RedisValue::BulkString(text.into());
        let primary = |role: &[RedisValue]| primary_by_role(role, "10.0.0.2:6379");
        assert_eq!(primary(&[text("master"), RedisValue::Int(7)]).unwrap(), "10.0.0.2:6379");
        let replica = [text("slave"), text("10.0.0.1"), RedisValue::Int(7000), text("connected")];
        assert_eq!(primary(&replica).unwrap(), "10.0.0.1:7000");
        assert_eq!(primary(&[text("sentinel")]), None);
    }

    #[test]
    fn the_latest_failover_counts() {
        let answer = |epoch: &str, ip: &str| {
            let fields = [("config-epoch", epoch), ("ip", ip), ("port", "6379")];
            primary_of(&fields.map(|(name, value)| (name.into(), value.into())).into())
        };
        assert_eq!(answer("9", "10.0.0.3"), Some((9, "10.0.0.3:6379".to_string())));
        assert!(answer("10", "10.0.0.1") > answer("9", "10.0.0.3"));
        assert_eq!(answer("?", "10.0.0.1"), None);
    }
}
