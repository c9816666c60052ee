//! A logical client: finds the leader of a topic, and sends each message once.

use std::collections::BTreeMap;
use std::time::Duration;

use async_trait::async_trait;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::MetadataResponse;
use kafka_protocol::protocol::Request as KafkaRequest;
use splitbrain_checkers::history::{Function, Name, Value};
use tokio::time::{Instant, sleep, timeout_at};

use super::brokers::unmatched;
use super::outcome::Outcome;
use super::wire::Connection;
use super::{KafkaDriver, PORT, requests};
use crate::driver::{Client, Cluster, Node, Reply, Request};
use crate::text::{unsendable, value_text};

/// The first pause between two attempts to find a leader. It doubles up to four times this.
const PAUSE: Duration = Duration::from_millis(50);

pub struct KafkaClient {
    driver: KafkaDriver,
    cluster: Cluster,
    own: Name,
    /// By node.
    connections: BTreeMap<Name, Connection>,
    /// By topic.
    leaders: BTreeMap<Name, Node>,
    /// Whether the request in flight has sent a message.
    has_sent: bool,
}

/// The result of a leader lookup.
enum Route {
    Leader(Node),
    /// The topic does not exist, and nothing was sent to it.
    NoTopic,
    /// The topic is being created.
    Pending,
    /// The topic could not be created.
    Rejected(String),
}

#[async_trait]
impl Client for KafkaClient {
    /// Retries lookups and polls until the connect timeout.
    async fn request(&mut self, request: &Request) -> Reply {
        self.has_sent = false;
        let limit = self.cluster.surroundings.connect_limit();
        let until = Instant::now() + limit;
        let mut error =
            format!("cannot connect to the topic's leader within {} ms", limit.as_millis());
        let mut pause = PAUSE;
        while let Ok(route) = timeout_at(until, self.route(request)).await {
            error = match route {
                Ok(Route::NoTopic) if request.f == Function::Read => return Reply::Ok(Value::Nil),
                Ok(Route::NoTopic) => return Reply::Ok(Value::list([])),
                Ok(Route::Leader(leader)) => match self.carry_out(&leader, request).await {
                    Outcome::Ended(reply) => return reply,
                    Outcome::Elsewhere(why) => why,
                },
                Ok(Route::Pending) => "the topic has not been created yet".to_string(),
                Ok(Route::Rejected(why)) => return Reply::Fail(why),
                Err(why) => why,
            };
            self.leaders.remove(&request.key);
            if Instant::now() + pause >= until {
                break;
            }
            sleep(pause).await;
            pause = (pause * 2).min(PAUSE * 4);
        }
        Reply::Fail(error)
    }

    fn changed_nothing(&self) -> bool {
        !self.has_sent
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let (broker, metadata) = self.metadata(&[]).await?;
        let request = requests::delete(key, self.timeout_ms());
        for node in self.controllers(broker, &metadata).await {
            let answer = self.ask(&node, &request, requests::DELETE_VERSION).await?;
            let code = answer.responses.first().map_or(-1, |topic| topic.error_code);
            match ResponseError::try_from_code(code) {
                None | Some(ResponseError::UnknownTopicOrPartition) => return Ok(()),
                Some(ResponseError::NotController) => {}
                Some(error) => return Err(error.to_string()),
            }
        }
        Err("the controller is not reachable".to_string())
    }
}

impl KafkaClient {
    pub fn new(driver: KafkaDriver, cluster: Cluster, own: Name) -> KafkaClient {
        let (connections, leaders) = Default::default();
        KafkaClient { driver, cluster, own, connections, leaders, has_sent: false }
    }

    fn timeout_ms(&self) -> i32 {
        self.cluster.surroundings.timeout.as_millis().try_into().unwrap_or(i32::MAX)
    }

    fn reaches(&self, node: &Node) -> bool {
        !self.cluster.barrier.is_between(&self.own, &node.name)
    }

    /// Sends a request once. The connection is opened on demand and dropped after an error.
    async fn ask<R: KafkaRequest + Sync>(
        &mut self,
        node: &Node,
        request: &R,
        version: i16,
    ) -> Result<R::Response, String> {
        let failed = |error: anyhow::Error| format!("{}: {error}", node.name);
        let mut connection = match self.connections.remove(&node.name) {
            Some(connection) => connection,
            None => self.driver.connector.open(node.endpoint(PORT)).await.map_err(failed)?,
        };
        let answer = connection.ask(request, version).await.map_err(failed)?;
        self.connections.insert(node.name.clone(), connection);
        Ok(answer)
    }

    /// Asks the client's own node, then the others on its side of a partition, until one responds. A response
    /// without a leader is used only if no node has a better one.
    async fn metadata(&mut self, topics: &[&str]) -> Result<(Node, MetadataResponse), String> {
        let mut nodes = self.cluster.nodes.clone();
        nodes.retain(|node| self.reaches(node));
        nodes.sort_by_key(|node| node.name != self.own);
        let (request, mut errors, mut leaderless) =
            (requests::metadata(Some(topics)), Vec::new(), None);
        for node in nodes {
            match self.ask(&node, &request, requests::METADATA_VERSION).await {
                Ok(metadata) if requests::leaders(&metadata).any(|leader| leader.0 < 0) => {
                    leaderless.get_or_insert((node, metadata));
                }
                Ok(metadata) => return Ok((node, metadata)),
                Err(error) => errors.push(error),
            }
        }
        leaderless.ok_or_else(|| format!("cannot connect to any broker: {}", errors.join("; ")))
    }

    /// Where to try admin requests: any broker forwards them with KRaft, but only the controller accepts them
    /// with ZooKeeper.
    async fn controllers(&self, broker: Node, metadata: &MetadataResponse) -> Vec<Node> {
        let mut nodes = self.driver.brokers.nodes(metadata, &self.cluster).await;
        let controller = nodes.remove(&metadata.controller_id).filter(|node| self.reaches(node));
        [broker].into_iter().chain(controller).collect()
    }

    /// One attempt to find the leader of the request's topic. The first send creates the topic.
    async fn route(&mut self, request: &Request) -> Result<Route, String> {
        let topic = &request.key;
        if request.f == Function::Read {
            // The readiness probe of a run.
            let (_, metadata) = self.metadata(&[]).await?;
            self.driver.brokers.nodes(&metadata, &self.cluster).await;
            return Ok(Route::NoTopic);
        }
        let is_usable =
            |node: &&Node| self.reaches(node) && self.connections.contains_key(&node.name);
        if let Some(leader) = self.leaders.get(topic).filter(is_usable) {
            return Ok(Route::Leader(leader.clone()));
        }
        let is_send = request.f.as_str() == "send";
        let (broker, metadata) = self.metadata(&[topic]).await?;
        let code = metadata.topics.first().map_or(-1, |topic| topic.error_code);
        match ResponseError::try_from_code(code) {
            None => {}
            Some(ResponseError::UnknownTopicOrPartition) => {
                // A broker's view may be stale, so "unknown" means empty only if nothing was sent yet.
                if !is_send && !self.driver.topics.was_requested(topic) {
                    return Ok(Route::NoTopic);
                }
                if self.driver.topics.claim(topic, &self.own, std::time::Instant::now()) {
                    return self.create(std::slice::from_ref(topic), broker, &metadata).await;
                }
                return Ok(Route::Pending);
            }
            Some(error) => return Err(error.to_string()),
        }
        let leader = self.leader(&metadata).await?;
        if is_send {
            // A broker may not know yet that it is the leader. It would make the send indeterminate, whereas
            // an empty poll can be retried.
            match self.poll(&leader, topic, i64::MAX).await {
                Outcome::Ended(Reply::Ok(_)) => {}
                Outcome::Elsewhere(why) | Outcome::Ended(Reply::Fail(why)) => return Err(why),
                Outcome::Ended(other) => {
                    return Err(format!("unexpected reply to a poll: {other:?}"));
                }
            }
        }
        self.leaders.insert(topic.clone(), leader.clone());
        Ok(Route::Leader(leader))
    }

    /// The leader of the only topic in the metadata.
    async fn leader(&self, metadata: &MetadataResponse) -> Result<Node, String> {
        let id = requests::leaders(metadata).next();
        let broker = metadata.brokers.iter().find(|broker| Some(broker.node_id) == id);
        let broker = broker.ok_or("the topic has no leader")?;
        let mut nodes = self.driver.brokers.nodes(metadata, &self.cluster).await;
        match nodes.remove(&broker.node_id) {
            Some(leader) if self.reaches(&leader) => Ok(leader),
            Some(leader) => {
                Err(format!("the leader {} is partitioned from {}", leader.name, self.own))
            }
            None => Err(unmatched(broker)),
        }
    }

    /// Creates topics unless they exist. An error may be transient, unlike [`Route::Rejected`].
    async fn create(
        &mut self,
        topics: &[Name],
        broker: Node,
        metadata: &MetadataResponse,
    ) -> Result<Route, String> {
        let controllers = self.controllers(broker, metadata).await;
        let replicas = self.driver.brokers.replication_factor(&self.cluster);
        let request = requests::create(topics, replicas, self.timeout_ms());
        for node in controllers {
            let answer = self.ask(&node, &request, requests::CREATE_VERSION).await?;
            let failure = answer.topics.iter().find_map(|result| {
                let error = ResponseError::try_from_code(result.error_code)?;
                let detail = result.error_message.as_deref().unwrap_or_default();
                let text = format!("cannot create a Kafka topic: {error} {detail}");
                (error != ResponseError::TopicAlreadyExists).then_some((error, text))
            });
            match failure {
                None => {
                    let now = std::time::Instant::now();
                    topics
                        .iter()
                        .for_each(|topic| self.driver.topics.confirm(topic, &self.own, now));
                    return Ok(Route::Pending);
                }
                Some((ResponseError::NotController, _)) => {}
                Some((error, text)) if error.is_retriable() => return Err(text),
                Some((_, text)) => return Ok(Route::Rejected(text)),
            }
        }
        Err("cannot create a Kafka topic: the controller is not reachable".to_string())
    }

    /// Creates topics in one request, and waits until their leaders are ready.
    pub async fn prepare(&mut self, topics: &[Name]) -> Result<(), String> {
        if let Ok((broker, metadata)) = self.metadata(&[]).await
            && let Ok(Route::Rejected(why)) = self.create(topics, broker, &metadata).await
        {
            return Err(why);
        }
        for topic in topics {
            let send =
                Request { f: Function::from_name("send"), key: topic.clone(), value: Value::Nil };
            loop {
                match self.route(&send).await {
                    Ok(Route::Leader(_)) => break,
                    Ok(Route::Rejected(why)) => return Err(why),
                    _ => sleep(PAUSE).await,
                }
            }
        }
        Ok(())
    }

    async fn carry_out(&mut self, leader: &Node, request: &Request) -> Outcome {
        match (request.f.as_str(), &request.value) {
            ("send", message) => match value_text(message) {
                Some(text) => self.send(leader, request, &text).await,
                None => Outcome::Ended(unsendable("kafka", message)),
            },
            ("poll", Value::Int(from)) => self.poll(leader, &request.key, *from).await,
            (f, _) => Outcome::Ended(Reply::Fail(format!("a kafka log does not support `{f}`"))),
        }
    }

    async fn send(&mut self, leader: &Node, request: &Request, text: &str) -> Outcome {
        let now = self.driver.clocks.of(&self.own).now();
        let message =
            match requests::produce(&request.key, text, now, self.driver.acks, self.timeout_ms()) {
                Ok(message) => message,
                Err(error) => return Outcome::Ended(Reply::Fail(error.to_string())),
            };
        self.has_sent = true;
        match self.ask(leader, &message, requests::PRODUCE_VERSION).await {
            Ok(answer) => match requests::produced(&answer) {
                Ok(offset) => {
                    let place = Value::pair(Value::Int(offset), request.value.clone());
                    Outcome::Ended(Reply::Ok(place))
                }
                Err(error) => {
                    self.leaders.remove(&request.key);
                    Outcome::of_a_send(error)
                }
            },
            Err(error) => Outcome::Ended(Reply::Info(error)),
        }
    }

    async fn poll(&mut self, leader: &Node, topic: &Name, from: i64) -> Outcome {
        let answer = self.ask(leader, &requests::fetch(topic, from), requests::FETCH_VERSION).await;
        let decode = |answer| requests::fetched(answer, from).map_err(|error| error.to_string());
        match answer.and_then(decode) {
            Ok(Ok(messages)) => Outcome::Ended(Reply::Ok(messages)),
            Ok(Err(error)) => Outcome::of_a_poll(error),
            Err(error) => Outcome::Elsewhere(error),
        }
    }
}
