//! memcached: independent servers, with client-side sharding.
//!
//! A hash of the key selects the server, and the operation fails if that server does not respond. There is no
//! failover to another server, because the two sides of a partition would choose differently.

mod outcome;

use std::collections::BTreeMap;
use std::collections::hash_map::{Entry, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};

use async_memcached::{Client as Connection, Error, MetaProtocol, Status};
use async_trait::async_trait;
use splitbrain_checkers::history::{Function, NOT_HELD, Name, Value};

use self::outcome::of_a_write;
use crate::driver::{Client, Cluster, Driver, Node, Reply, Request};
use crate::login::{self, Login};
use crate::section::Mistake;
use crate::text::{pair_texts, text_value, unsendable, value_text};

/// Where a node listens unless it says otherwise.
const PORT: u16 = 11211;
/// How often a compare-and-set starts over because the value was changed in between.
const ROUNDS_MAX: usize = 10;

/// memcached.
#[derive(Debug)]
pub struct MemcachedDriver;

impl MemcachedDriver {
    /// # Errors
    /// A section of its own: it has none.
    pub fn new(
        config: &serde_json::Value,
        _settings: &BTreeMap<String, String>,
    ) -> Result<MemcachedDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        Login::but("memcached", config, &login::FIELDS, &mut mistakes);
        if mistakes.is_empty() { Ok(MemcachedDriver) } else { Err(mistakes) }
    }
}

#[async_trait]
impl Driver for MemcachedDriver {
    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// Connections are opened when a request needs them.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(MemcachedClient {
            node: node.name.clone(),
            cluster: cluster.clone(),
            connections: HashMap::new(),
            changed_nothing: false,
        }))
    }

    async fn primary(&self, _cluster: &Cluster) -> Result<Option<Name>, String> {
        Err("memcached has no leader: its servers are independent".to_string())
    }

    fn knows_primary(&self) -> bool {
        false
    }

    async fn version(&self, _cluster: &Cluster, node: &Node) -> Option<String> {
        let mut connection =
            Connection::new(format!("tcp://{}", node.endpoint(PORT))).await.ok()?;
        // The library leaves the line ending in.
        Some(connection.version().await.ok()?.trim_end().to_string())
    }
}

/// The server that has the key, the same for every client.
fn server_of<'a>(key: &Name, nodes: &'a [Node]) -> &'a Node {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    &nodes[(hasher.finish() % nodes.len() as u64) as usize]
}

/// A logical client with connections of its own, one to each server that it needed.
struct MemcachedClient {
    node: Name,
    cluster: Cluster,
    connections: HashMap<Name, Connection>,
    /// Whether the request in flight, if it is given up now, surely changed nothing.
    changed_nothing: bool,
}

#[async_trait]
impl Client for MemcachedClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let server = server_of(&request.key, &self.cluster.nodes).clone();
        if request.f == Function::ReplicaRead && server.name != self.node {
            return Reply::Fail(NOT_HELD.to_string());
        }
        if self.cluster.barrier.is_between(&self.node, &server.name) {
            let (name, own) = (&server.name, &self.node);
            return Reply::Fail(format!("the key is on {name}, which is partitioned from {own}"));
        }
        let connection = match connection(&mut self.connections, &self.cluster, &server).await {
            Ok(connection) => connection,
            Err(unreached) => return Reply::Fail(unreached),
        };
        let changed_nothing = &mut self.changed_nothing;
        *changed_nothing = false;
        let reply = match &request.f {
            Function::Read | Function::ReplicaRead => read(connection, &request.key).await,
            Function::Write => match value_text(&request.value) {
                Some(value) => write(connection, &request.key, &value).await,
                None => unsendable("memcached", &request.value),
            },
            Function::Cas => match pair_texts(&request.value) {
                Some((expected, new)) => {
                    cas(connection, &request.key, &expected, &new, changed_nothing).await
                }
                None => unsendable("memcached", &request.value),
            },
            Function::Other(name) => Reply::Fail(format!("memcached does not support `{name}`")),
        };
        if connection.is_closed() {
            self.connections.remove(&server.name);
        }
        reply
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let server = server_of(key, &self.cluster.nodes).clone();
        let connection = connection(&mut self.connections, &self.cluster, &server).await?;
        match connection.meta_delete(&**key, false, None, None).await {
            Ok(_) | Err(Error::Protocol(Status::NotFound)) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    }

    fn changed_nothing(&self) -> bool {
        self.changed_nothing
    }
}

/// The connection to a server, opened if there is none.
async fn connection<'a>(
    connections: &'a mut HashMap<Name, Connection>,
    cluster: &Cluster,
    server: &Node,
) -> Result<&'a mut Connection, String> {
    match connections.entry(server.name.clone()) {
        Entry::Occupied(held) => Ok(held.into_mut()),
        Entry::Vacant(free) => {
            let address = format!("tcp://{}", server.endpoint(PORT));
            let time = cluster.surroundings.time_to_connect();
            Ok(free.insert(time.connect(&address, Connection::new(&address)).await?))
        }
    }
}

/// A value with the number that it got when it was stored.
type Found = Option<(String, u64)>;

/// What `gets` does, in the newer commands: value and number.
async fn get(connection: &mut Connection, key: &Name) -> Result<Found, String> {
    let answer = connection.meta_get(&**key, false, None, Some(&["v", "c"])).await;
    let Some(item) = answer.map_err(|error| error.to_string())? else { return Ok(None) };
    let (Some(data), Some(number)) = (item.data, item.cas) else {
        return Err("the response lacks the value or its CAS token".to_string());
    };
    let text = String::from_utf8(data);
    text.map(|text| Some((text, number))).map_err(|error| format!("not UTF-8: {error}"))
}

async fn read(connection: &mut Connection, key: &Name) -> Reply {
    match get(connection, key).await {
        Ok(found) => Reply::Ok(found.map_or(Value::Nil, |(text, _)| text_value(&text))),
        Err(text) => Reply::Fail(text),
    }
}

async fn write(connection: &mut Connection, key: &Name, value: &str) -> Reply {
    match connection.meta_set(&**key, value, false, None, None).await {
        Ok(_) => Reply::Ok(Value::Nil),
        Err(error) => of_a_write(&error),
    }
}

/// Sets the value if it still has the number that came with the expected one. If it does not,
/// somebody changed it in between, and what it is now has to be looked at again; `changed_nothing` is
/// true meanwhile.
async fn cas(
    connection: &mut Connection,
    key: &Name,
    expected: &str,
    new: &str,
    changed_nothing: &mut bool,
) -> Reply {
    for _ in 0..ROUNDS_MAX {
        *changed_nothing = true;
        let number = match get(connection, key).await {
            Ok(Some((value, number))) if value == expected => number,
            Ok(_) => return Reply::Mismatch,
            Err(text) => return Reply::Fail(text),
        };
        *changed_nothing = false;
        let same = format!("C{number}");
        match connection.meta_set(&**key, new, false, None, Some(&[&same])).await {
            Ok(_) => return Reply::Ok(Value::Nil),
            Err(Error::Protocol(Status::Exists | Status::NotFound)) => {}
            Err(error) => return of_a_write(&error),
        }
    }
    Reply::contended(ROUNDS_MAX)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn the_version_has_no_line_ending() {
        let ip = std::net::Ipv4Addr::LOCALHOST;
        let listener = tokio::net::TcpListener::bind((ip, 0)).await.unwrap();
        let port = Some(listener.local_addr().unwrap().port());
        let node = Node { name: "n1".into(), index: 1, ip, port };
        let cluster = Cluster {
            nodes: Vec::new(),
            settings: BTreeMap::new(),
            barrier: Default::default(),
            surroundings: Default::default(),
        };
        let serve = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.read_exact(&mut [0; b"version\r\n".len()]).await.unwrap();
            stream.write_all(b"VERSION 1.6.18\r\n").await.unwrap();
        };
        let driver = MemcachedDriver;
        let (version, ()) = tokio::join!(driver.version(&cluster, &node), serve);
        assert_eq!(version.as_deref(), Some("1.6.18"));
    }

    #[test]
    fn keys_are_spread_over_all_servers() {
        let node = |index: usize| {
            let ip = std::net::Ipv4Addr::new(10, 0, 0, index as u8);
            Node { name: format!("n{index}").into(), index, ip, port: None }
        };
        let nodes = [node(1), node(2), node(3)];
        let mut counts = BTreeMap::new();
        for number in 0..300 {
            *counts.entry(&server_of(&format!("k{number}").into(), &nodes).name).or_insert(0) += 1;
        }
        assert!(counts.len() == 3 && counts.values().all(|count| *count > 60), "{counts:?}");
    }
}
