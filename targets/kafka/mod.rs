//! Apache Kafka. Each log is a topic with one partition and up to three replicas.
//!
//! Messages are encoded by a library, but connections are our own: full client libraries retry requests that
//! may have been applied, and follow a leader across a partition.

mod brokers;
mod client;
mod members;
mod outcome;
mod requests;
mod sasl;
mod scram;
#[cfg(test)]
mod tests;
mod topics;
mod wire;

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use kafka_protocol::messages::MetadataResponse;
use splitbrain_checkers::history::{Function, Name};

use self::brokers::{Brokers, unmatched};
use self::client::KafkaClient;
use self::sasl::Connector;
use self::topics::Topics;
use crate::driver::{Client, ClientClock, ClientClocks, Cluster, Driver, Node};
use crate::leaders::leads_most;
use crate::login::Login;
use crate::members::Member;
use crate::primary::answers;
use crate::section::Mistake;
use crate::tables::Footprint;

/// Where a broker listens unless its node says otherwise.
const PORT: u16 = 9092;

/// The driver for Kafka.
#[derive(Debug, Clone)]
pub struct KafkaDriver {
    connector: Arc<Connector>,
    /// The number of replicas that have to acknowledge a message, -1 for all in-sync replicas.
    acks: i16,
    brokers: Arc<Brokers>,
    topics: Arc<Topics>,
    clocks: ClientClocks,
}

impl KafkaDriver {
    /// `config` is the login, or null.
    ///
    /// # Errors
    /// The section or a setting is invalid.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<KafkaDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let login = Login::alone("kafka", config, &mut mistakes);
        login.require_password("kafka", &mut mistakes);
        let [acks] = crate::choices(settings, [("acks", ["all", "1"].as_slice())], mistakes)?;
        Ok(KafkaDriver {
            connector: Arc::new(Connector::new(login)),
            acks: [-1, 1][acks],
            brokers: Arc::default(),
            topics: Arc::default(),
            clocks: ClientClocks::default(),
        })
    }

    /// The metadata of each node that responds.
    async fn metadata(
        &self,
        cluster: &Cluster,
        topics: Option<&[&str]>,
    ) -> Result<Vec<(Node, MetadataResponse)>, String> {
        let time = cluster.surroundings.time_to_connect();
        let responses = answers(cluster, |node| {
            let (connector, request) = (self.connector.clone(), requests::metadata(topics));
            async move {
                let asked = async {
                    let mut connection = connector.open(node.endpoint(PORT)).await?;
                    connection.ask(&request, requests::METADATA_VERSION).await
                };
                time.connect(&node.name, asked).await
            }
        });
        responses.await
    }
}

#[async_trait]
impl Driver for KafkaDriver {
    fn footprint(&self) -> Footprint {
        Footprint::of_keys("topics")
    }

    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// Connections are opened on demand, except those that find the SASL mechanism.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let negotiated = self.connector.negotiate(node.endpoint(PORT)).await;
        negotiated.map_err(|error| format!("{}: {error}", node.name))?;
        Ok(Box::new(KafkaClient::new(self.clone(), cluster.clone(), node.name.clone())))
    }

    /// Each topic has its own leader. This is the node that leads the most.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        let mut leaders = Vec::new();
        for (_, metadata) in self.metadata(cluster, None).await? {
            let nodes = self.brokers.nodes(&metadata, cluster).await;
            leaders.extend(requests::leaders(&metadata).filter_map(|id| nodes.get(&id).cloned()));
        }
        Ok(leads_most(leaders.iter()))
    }

    async fn members(&self, cluster: &Cluster, node: &Node) -> Option<Result<Vec<Member>, String>> {
        Some(members::ask(&self.connector, cluster, node).await)
    }

    /// Any broker may become the leader of a topic, so each has to be a node.
    async fn check(&self, cluster: &Cluster) -> Result<(), String> {
        for (_, metadata) in self.metadata(cluster, Some(&[])).await.unwrap_or_default() {
            let nodes = self.brokers.nodes(&metadata, cluster).await;
            if let Some(broker) =
                metadata.brokers.iter().find(|it| !nodes.contains_key(&it.node_id))
            {
                return Err(unmatched(broker));
            }
        }
        Ok(())
    }

    async fn prepare_keys(&self, cluster: &Cluster, keys: &[Name]) -> Result<(), String> {
        let Some(node) = cluster.nodes.first() else { return Ok(()) };
        KafkaClient::new(self.clone(), cluster.clone(), node.name.clone()).prepare(keys).await
    }

    fn set_clock(&self, node: &Name, clock: ClientClock) {
        self.clocks.set(node, clock);
    }

    fn types(&self) -> Vec<&str> {
        vec!["log"]
    }

    /// Kafka has no registers.
    fn operations(&self) -> Vec<Function> {
        Vec::new()
    }
}
