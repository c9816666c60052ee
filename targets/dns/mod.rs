//! DNS: TXT records in one zone, changed by dynamic update (RFC 2136) at the primary.
//!
//! Messages use TCP. Over UDP a client has to retransmit, and a duplicate update would overwrite later writes.

mod message;

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::time::Duration;

use async_trait::async_trait;
use hickory_net::NetError;
use hickory_net::proto::op::{DnsRequest, Message};
use hickory_net::runtime::TokioRuntimeProvider;
use hickory_net::tcp::TcpClientStream;
use hickory_net::xfer::{DnsExchange, DnsHandle, FirstAnswer};
use splitbrain_checkers::history::{Function, Name};

use self::message::Options;
use crate::connecting::TimeToConnect;
use crate::driver::{ALL_OPERATIONS, Client, Cluster, Driver, Node, Reply, Request};
use crate::login::{self, Login};
use crate::section::Mistake;
use crate::tables::Footprint;

/// Where a node listens unless it says otherwise: one that takes no privileges.
const PORT: u16 = 5300;
/// How long an answer may take. The caller's limit is shorter.
const ANSWER_LIMIT: Duration = Duration::from_secs(60);
/// In seconds (RFC 2181, section 8).
const MAX_TTL: u32 = (1 << 31) - 1;

/// DNS servers of one zone. The first node is its primary, and the others are secondaries or resolvers.
#[derive(Debug)]
pub struct DnsDriver {
    reads_own: bool,
    options: Options,
}

impl DnsDriver {
    /// # Errors
    /// A section of its own (it has none), or settings that it does not know.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<DnsDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        Login::but("dns", config, &login::FIELDS, &mut mistakes);
        let recursion =
            crate::choose_if_set(settings, "recursion-desired", &["false", "true"], &mut mistakes);
        let ttl = record_ttl(settings).map_err(|mistake| mistakes.push(mistake)).unwrap_or(0);
        let options = Options { ttl, recursion_desired: recursion == Some(1) };
        let accepted = [("read", ["own", "primary"].as_slice())];
        let [read] = crate::choices(settings, accepted, mistakes)?;
        Ok(DnsDriver { reads_own: read == 0, options })
    }
}

/// The setting `record-ttl` in seconds, or 0 if the target does not have it.
fn record_ttl(settings: &BTreeMap<String, String>) -> Result<u32, Mistake> {
    let Some(value) = settings.get("record-ttl") else { return Ok(0) };
    value.parse().ok().filter(|ttl| *ttl <= MAX_TTL).ok_or_else(|| Mistake {
        path: Vec::new(),
        message: format!("the driver does not support `{value}` for the setting `record-ttl`"),
        accepted: format!("seconds from 0 to {MAX_TTL}"),
    })
}

#[async_trait]
impl Driver for DnsDriver {
    fn footprint(&self) -> Footprint {
        Footprint::of_keys("TXT records")
    }

    fn operations(&self) -> Vec<Function> {
        ALL_OPERATIONS.to_vec()
    }

    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// Connections are opened when a request needs them.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(DnsClient {
            own: node.clone(),
            primary: cluster.nodes[0].clone(),
            cluster: cluster.clone(),
            reads_own: self.reads_own,
            options: self.options,
            tasks: TokioRuntimeProvider::new(),
            connections: HashMap::new(),
        }))
    }

    /// BIND accepts 150 TCP clients by default.
    fn max_connections(&self) -> usize {
        128
    }

    /// It never changes.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        Ok(cluster.nodes.first().map(|node| node.name.clone()))
    }
}

/// A connection on which messages are sent once.
type Connection = DnsExchange<TokioRuntimeProvider>;

/// A logical client with connections of its own.
struct DnsClient {
    own: Node,
    primary: Node,
    cluster: Cluster,
    reads_own: bool,
    options: Options,
    /// Runs what carries the connections, and ends it when it is dropped.
    tasks: TokioRuntimeProvider,
    connections: HashMap<SocketAddr, Connection>,
}

#[async_trait]
impl Client for DnsClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let message = match message::of(request, self.options) {
            Ok(message) => message,
            Err(unsendable) => return Reply::Fail(unsendable),
        };
        let here = match request.f {
            Function::Read => self.reads_own,
            Function::ReplicaRead => true,
            _ => false,
        };
        let server = if here { self.own.clone() } else { self.primary.clone() };
        match self.send(&server, message).await {
            Ok(answer) => message::reply(&request.f, &answer),
            Err(NoAnswer::Unsent(text)) => Reply::Fail(text),
            Err(NoAnswer::Silence(text)) => message::silence(&request.f, text),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let (primary, deletion) = (self.primary.clone(), message::deletion(key)?);
        match self.send(&primary, deletion).await {
            Ok(answer) => message::reply(&Function::Write, &answer).of_a_deletion(),
            Err(NoAnswer::Unsent(text) | NoAnswer::Silence(text)) => Err(text),
        }
    }
}

/// Why there is no answer.
enum NoAnswer {
    /// Nothing was sent.
    Unsent(String),
    Silence(String),
}

impl DnsClient {
    async fn send(&mut self, server: &Node, message: Message) -> Result<Message, NoAnswer> {
        if self.cluster.barrier.is_between(&self.own.name, &server.name) {
            let text = format!("{} is partitioned from {}", server.name, self.own.name);
            return Err(NoAnswer::Unsent(text));
        }
        let address = server.endpoint(PORT);
        let time = self.cluster.surroundings.time_to_connect();
        let mut held = self.connections.remove(&address);
        loop {
            let was_held = held.is_some();
            let connection = match held.take() {
                Some(connection) => connection,
                None => open(address, time, self.tasks.clone()).await.map_err(NoAnswer::Unsent)?,
            };
            match connection.send(DnsRequest::from(message.clone())).first_answer().await {
                Ok(answer) => {
                    self.connections.insert(address, connection);
                    return Ok(answer.into());
                }
                // Nothing was sent: a server closes what is idle, BIND after 30 s.
                Err(NetError::ConnectionClosed) if was_held => {}
                Err(error) => return Err(NoAnswer::Silence(error.to_string())),
            }
        }
    }
}

async fn open(
    address: SocketAddr,
    time: TimeToConnect,
    tasks: TokioRuntimeProvider,
) -> Result<Connection, String> {
    let connecting = TcpClientStream::exchange(address, None, ANSWER_LIMIT, None, tasks);
    time.connect(address, connecting).await
}

#[cfg(test)]
mod tests {
    use hickory_net::proto::op::{MessageType, ResponseCode};
    use splitbrain_checkers::history::Value;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    #[test]
    fn the_ttl_is_optional_and_in_seconds() {
        let ttl = |value: &str| record_ttl(&[("record-ttl".into(), value.into())].into()).ok();
        assert_eq!(record_ttl(&BTreeMap::new()), Ok(0));
        assert_eq!(["30", "30s", "-1", "2147483648"].map(ttl), [Some(30), None, None, None]);
    }

    /// Takes one message on each connection, says that there is no such name, and closes it.
    async fn answer_once(listener: &TcpListener) {
        let (mut stream, _) = listener.accept().await.unwrap();
        let length = stream.read_u16().await.unwrap();
        let mut message = vec![0; length.into()];
        stream.read_exact(&mut message).await.unwrap();
        let mut answer = Message::from_vec(&message).unwrap();
        answer.metadata.message_type = MessageType::Response;
        answer.metadata.response_code = ResponseCode::NXDomain;
        let answer = answer.to_vec().unwrap();
        stream.write_u16(answer.len() as u16).await.unwrap();
        stream.write_all(&answer).await.unwrap();
    }

    #[tokio::test]
    async fn a_connection_that_was_closed_while_idle_is_made_anew() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = Some(listener.local_addr().unwrap().port());
        let server = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port };
        let mut cluster = Cluster::new(vec![server.clone()], BTreeMap::new());
        cluster.surroundings.timeout = Duration::from_secs(60);
        let driver = DnsDriver { reads_own: true, options: Options::default() };
        let mut client = driver.connect(&cluster, &server).await.unwrap();
        let read = Request { f: Function::Read, key: "x".into(), value: Value::Nil };
        for _ in 0..2 {
            let (reply, ()) = tokio::join!(client.request(&read), answer_once(&listener));
            assert_eq!(reply, Reply::Ok(Value::Nil));
            // Long enough for the client to hear that it was closed.
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}
