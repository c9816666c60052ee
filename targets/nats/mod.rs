//! NATS JetStream: a key-value bucket for registers, and a stream for logs.
//!
//! Requests are those of the NATS client libraries, without the initial check that the bucket exists, which
//! would fail during a partition.

mod conditional;
mod log;
mod members;
mod streams;

use std::collections::BTreeMap;
use std::future::pending;
use std::time::Duration;

use async_nats::header::NATS_EXPECTED_STREAM;
use async_nats::jetstream::context::{GetStreamErrorKind, PublishError, PublishErrorKind};
use async_nats::jetstream::message::StreamMessage;
use async_nats::jetstream::stream::{DirectGetErrorKind, LastRawMessageErrorKind};
use async_nats::jetstream::{self, Context, ErrorCode};
use async_nats::{ConnectOptions, HeaderMap};
use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Name, Value};
use tokio::time::sleep;

use self::log::LogClient;
use self::streams::Stream;
use crate::connecting::TimeToConnect;
use crate::driver::{
    ALL_OPERATIONS, Client, Cluster, CreateError, Driver, Node, Reply, Request, TableState,
};
use crate::login::Login;
use crate::members::Member;
use crate::primary::best_answer;
use crate::section::{Mistake, Section};
use crate::tables::{self, Footprint, TableFit};
use crate::text::{pair_texts, text_value, unsendable, value_text};

/// Where a node listens for clients unless it says otherwise.
const PORT: u16 = 4222;
/// How often a compare-and-set starts over because the value was changed in between.
const ROUNDS_MAX: usize = 10;
/// How long a read waits before it asks whether there is still a stream: where there is none, nobody
/// answers it.
const PATIENCE: Duration = Duration::from_millis(200);
/// The header of a delete marker.
const KV_OPERATION: &str = "KV-Operation";

/// Who answers a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reads {
    /// A random replica. What the libraries do unless told otherwise.
    Direct,
    /// Whoever holds itself for the stream's leader.
    Leader,
}

/// NATS JetStream's key-value store.
pub struct NatsDriver {
    login: Login,
    reads: Reads,
    bucket: Stream,
    logs: Stream,
}

impl NatsDriver {
    /// `config` has the login and the names `bucket` and `stream`, or is null.
    ///
    /// # Errors
    /// The section or a setting is invalid.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<NatsDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let (mut login, mut bucket, mut logs) = (Login::default(), None, None);
        if !config.is_null()
            && let Some(mut section) = Section::new(config, Vec::new(), &mut mistakes)
        {
            login = Login::take(&mut section, &mut mistakes);
            bucket = tables::take_name(&mut section, "bucket", &mut mistakes);
            logs = tables::take_name(&mut section, "stream", &mut mistakes);
            section.finish(&mut mistakes);
        }
        login.require_password("nats", &mut mistakes);
        let accepted = [("read", ["direct", "leader"].as_slice())];
        let [read] = crate::choices(settings, accepted, mistakes)?;
        Ok(NatsDriver {
            login,
            reads: [Reads::Direct, Reads::Leader][read],
            bucket: Stream::of_bucket(
                bucket.unwrap_or(tables::default_name("splitbrain", settings)),
            ),
            logs: Stream::of_logs(logs.unwrap_or("splitbrain-logs")),
        })
    }
}

impl NatsDriver {
    fn stream(&self, name: &str) -> Result<Stream, String> {
        let found = [self.bucket, self.logs].into_iter().find(|stream| stream.name == name);
        found.ok_or_else(|| format!("this driver has no stream `{name}`"))
    }

    /// A client of the bucket.
    fn client(&self, cluster: &Cluster, node: &Node) -> NatsClient {
        NatsClient {
            stream: self.bucket,
            login: self.login.clone(),
            address: node.endpoint(PORT).to_string(),
            connect_limit: cluster.surroundings.connect_limit(),
            reads: self.reads,
            context: None,
            changed_nothing: false,
        }
    }
}

#[async_trait]
impl Driver for NatsDriver {
    fn operations(&self) -> Vec<Function> {
        ALL_OPERATIONS.to_vec()
    }

    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// The connection is opened when a request needs it.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(self.client(cluster, node)))
    }

    fn types(&self) -> Vec<&str> {
        vec!["log"]
    }

    async fn connect_for(
        &self,
        _data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(LogClient(NatsClient { stream: self.logs, ..self.client(cluster, node) })))
    }

    /// The stream's leader, as the latest of those who say so.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        let limit = cluster.surroundings.connect_limit();
        let best = best_answer(cluster, |node| {
            let (login, bucket, logs) = (self.login.clone(), self.bucket, self.logs);
            async move {
                let context = open(&login, &node.endpoint(PORT).to_string(), limit).await?;
                let stream = in_use(&context, bucket, logs).await?;
                let group = stream.cached_info().cluster.clone();
                // Server names need not be node names, so only the leader itself can identify its node.
                let own = Some(context.client().server_info().server_name);
                Ok(group.filter(|it| it.leader == own).map(|it| (it.leader_since, node.name)))
            }
        });
        Ok(best.await?.map(|(_, leader)| leader))
    }

    async fn members(&self, cluster: &Cluster, node: &Node) -> Option<Result<Vec<Member>, String>> {
        Some(members::ask(&self.login, cluster, node).await)
    }

    fn tables(&self) -> Vec<&'static str> {
        vec![self.bucket.name, self.logs.name]
    }

    fn footprint(&self) -> Footprint {
        let describe = |it: Stream| format!("the stream `{}` on `{}`", it.name, it.subjects());
        Footprint { keys: "subjects", tables: [self.bucket, self.logs].map(describe).into() }
    }

    async fn table_fit(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableFit, String> {
        self.stream(table)?.fit(&self.client(cluster, node).context().await?).await
    }

    async fn create_tables(
        &self,
        data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<(), CreateError> {
        let context = self.client(cluster, node).context().await?;
        let lacks_jetstream = cluster.nodes.iter().map(|node| async move {
            let context = self.client(cluster, node).context().await;
            context.is_ok_and(|it| !it.client().server_info().jetstream)
        });
        let lacking = futures::future::join_all(lacks_jetstream).await;
        let replicas = lacking.into_iter().filter(|lacks| !lacks).count();
        self.bucket.create(&context, replicas).await?;
        if self.types().contains(&data_type) {
            self.logs.create(&context, replicas).await?;
        }
        Ok(())
    }

    async fn table_state(
        &self,
        cluster: &Cluster,
        node: &Node,
        table: &str,
    ) -> Result<TableState, String> {
        self.stream(table)?.state(&self.client(cluster, node).context().await?).await
    }

    async fn drop_table(&self, cluster: &Cluster, node: &Node, table: &str) -> Result<(), String> {
        self.stream(table)?.delete(&self.client(cluster, node).context().await?).await
    }

    async fn version(&self, cluster: &Cluster, node: &Node) -> Option<String> {
        let limit = cluster.surroundings.connect_limit();
        let context = open(&self.login, &node.endpoint(PORT).to_string(), limit).await.ok()?;
        Some(context.client().server_info().version)
    }
}

/// The stream that has the workload's data. Each stream elects its own leader.
async fn in_use(
    context: &Context,
    bucket: Stream,
    logs: Stream,
) -> Result<jetstream::stream::Stream, String> {
    let registers = context.get_stream(bucket.name).await.map_err(|error| error.to_string())?;
    if registers.cached_info().state.messages == 0
        && logs.state(context).await? == TableState::HasRows
    {
        return context.get_stream(logs.name).await.map_err(|error| error.to_string());
    }
    Ok(registers)
}

/// A connection to that node and no other, though the node tells its clients of the others.
async fn open(login: &Login, address: &str, limit: Duration) -> Result<Context, String> {
    let mut options = ConnectOptions::new().ignore_discovered_servers().connection_timeout(limit);
    options = match (&login.user, &login.password) {
        (Some(user), Some(password)) => {
            options.user_and_password(user.clone(), password.reveal().to_string())
        }
        (None, Some(token)) => options.token(token.reveal().to_string()),
        _ => options,
    };
    if let Some(tls) = &login.tls {
        options = options.require_tls(true).tls_client_config((*tls.config).clone());
    }
    let connecting = options.connect(address);
    let client = TimeToConnect::new(limit).connect(address, connecting).await?;
    Ok(jetstream::new(client))
}

/// A logical client with a connection of its own: what it leaves behind goes with it.
struct NatsClient {
    stream: Stream,
    login: Login,
    address: String,
    connect_limit: Duration,
    reads: Reads,
    context: Option<Context>,
    /// Whether the request in flight, if it is given up now, surely changed nothing.
    changed_nothing: bool,
}

#[async_trait]
impl Client for NatsClient {
    async fn request(&mut self, request: &Request) -> Reply {
        self.changed_nothing = false;
        let context = match self.context().await {
            Ok(context) => context,
            Err(text) => return Reply::Fail(text),
        };
        let (stream, key) = (self.stream, &*request.key);
        match &request.f {
            Function::Read => read(&context, self.reads, stream, key).await,
            Function::ReplicaRead => read(&context, Reads::Direct, stream, key).await,
            Function::Write => match value_text(&request.value) {
                Some(value) => match publish(&context, stream, key, Some(value)).await {
                    Ok(_) => Reply::Ok(Value::Nil),
                    Err(error) => of_a_write(&error),
                },
                None => unsendable("nats", &request.value),
            },
            Function::Cas => match pair_texts(&request.value) {
                Some((expected, new)) => {
                    let changed_nothing = &mut self.changed_nothing;
                    cas(&context, stream, key, &expected, &new, changed_nothing).await
                }
                None => unsendable("nats", &request.value),
            },
            f if *f == Function::DELETE => match publish(&context, stream, key, None).await {
                Ok(_) => Reply::Ok(Value::Nil),
                Err(error) => of_a_write(&error),
            },
            Function::Other(name) => Reply::Fail(format!("nats does not support `{name}`")),
        }
    }

    /// A deletion as NATS' own tools make one would leave a message that says so.
    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let context = self.context().await?;
        let stream = context.get_stream_no_info(self.stream.name).await;
        let stream = stream.map_err(|error| error.to_string())?;
        let purged = stream.purge().filter(self.stream.subject(key)).await;
        purged.map(drop).map_err(|error| error.to_string())
    }

    fn changed_nothing(&self) -> bool {
        self.changed_nothing
    }
}

impl NatsClient {
    /// The open connection.
    async fn context(&mut self) -> Result<Context, String> {
        if self.context.is_none() {
            self.context = Some(open(&self.login, &self.address, self.connect_limit).await?);
        }
        self.context.clone().ok_or_else(|| "no connection".to_string())
    }
}

/// The last message of a subject; `None` if there is none, or if it is a delete marker.
async fn latest(
    context: &Context,
    reads: Reads,
    bucket: Stream,
    key: &str,
) -> Result<Option<StreamMessage>, String> {
    let subject = bucket.subject(key);
    let stream =
        context.get_stream_no_info(bucket.name).await.map_err(|error| error.to_string())?;
    let unless_deleted = |it: StreamMessage| it.headers.get(KV_OPERATION).is_none().then_some(it);
    match reads {
        Reads::Direct => match stream.direct_get_last_for_subject(subject).await {
            Ok(message) => Ok(unless_deleted(message)),
            Err(error) if error.kind() == DirectGetErrorKind::NotFound => Ok(None),
            Err(error) => Err(error.to_string()),
        },
        Reads::Leader => match stream.get_last_raw_message_by_subject(&subject).await {
            Ok(message) => Ok(unless_deleted(message)),
            Err(error) if error.kind() == LastRawMessageErrorKind::NoMessageFound => Ok(None),
            Err(error) => Err(error.to_string()),
        },
    }
}

/// Whether the servers say that they have no such stream. It was there when the run began, so they have
/// forgotten it, with all that was in it.
async fn is_forgotten(context: &Context, bucket: Stream) -> bool {
    let kind = context.get_stream(bucket.name).await.map_err(|error| error.kind());
    matches!(kind, Err(GetStreamErrorKind::JetStream(error))
        if error.error_code() == ErrorCode::STREAM_NOT_FOUND)
}

async fn read(context: &Context, reads: Reads, bucket: Stream, key: &str) -> Reply {
    let nobody_has_it = async {
        sleep(PATIENCE).await;
        if !is_forgotten(context, bucket).await {
            pending::<()>().await;
        }
    };
    let found = tokio::select! {
        found = latest(context, reads, bucket, key) => found,
        () = nobody_has_it => Ok(None),
    };
    match found {
        Ok(Some(message)) => Reply::Ok(text_value(&String::from_utf8_lossy(&message.payload))),
        Ok(None) => Reply::Ok(Value::Nil),
        Err(text) => Reply::Fail(text),
    }
}

/// Stores a value, or a delete marker for `None`, and returns its sequence number. Another stream that
/// captures the subject rejects it.
async fn publish(
    context: &Context,
    stream: Stream,
    key: &str,
    value: Option<String>,
) -> Result<u64, PublishError> {
    let mut headers = HeaderMap::new();
    headers.insert(NATS_EXPECTED_STREAM, stream.name);
    if value.is_none() {
        headers.insert(KV_OPERATION, "DEL");
    }
    let value = value.unwrap_or_default();
    let sent = context.publish_with_headers(stream.subject(key), headers, value.into()).await?;
    sent.await.map(|stored| stored.sequence)
}

/// Sets the value if it still has the number that came with the expected one. If it does not,
/// somebody changed it in between, and what it is now has to be looked at again: by the leader,
/// because an old value would say "mismatch" of one that is there. `changed_nothing` is true while it
/// looks.
async fn cas(
    context: &Context,
    bucket: Stream,
    key: &str,
    expected: &str,
    new: &str,
    changed_nothing: &mut bool,
) -> Reply {
    for _ in 0..ROUNDS_MAX {
        *changed_nothing = true;
        let number = match latest(context, Reads::Leader, bucket, key).await {
            Ok(Some(message)) if message.payload == expected.as_bytes() => message.sequence,
            Ok(_) => return Reply::Mismatch,
            Err(text) => return Reply::Fail(text),
        };
        *changed_nothing = false;
        match conditional::publish(&context.client(), &bucket.subject(key), new, number).await {
            Reply::Mismatch => {}
            reply => return reply,
        }
    }
    Reply::contended(ROUNDS_MAX)
}

/// The outcome of a message that was not acknowledged.
///
/// If nobody listens for the stream's subjects, nobody has stored it. What a leader answers otherwise
/// may come after it has asked the others, so it is open.
fn of_a_write(error: &PublishError) -> Reply {
    match error.kind() {
        PublishErrorKind::StreamNotFound
        | PublishErrorKind::MaxPayloadExceeded
        | PublishErrorKind::MaxAckPending => Reply::Fail(error.to_string()),
        _ => Reply::Info(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_reached_nobody_surely_did_nothing() {
        let nobody = PublishError::new(PublishErrorKind::StreamNotFound);
        assert!(matches!(of_a_write(&nobody), Reply::Fail(_)));
        for kind in [PublishErrorKind::TimedOut, PublishErrorKind::Other] {
            assert!(matches!(of_a_write(&PublishError::new(kind)), Reply::Info(_)), "{kind}");
        }
    }
}
