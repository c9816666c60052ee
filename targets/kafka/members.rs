//! The brokers of a cluster, and the voters of its KRaft quorum.

use std::net::SocketAddr;

use kafka_protocol::messages::describe_quorum_request::{PartitionData, TopicData};
use kafka_protocol::messages::{
    ApiKey, ApiVersionsRequest, BrokerId, DescribeQuorumRequest, DescribeQuorumResponse,
    MetadataResponse, TopicName,
};
use kafka_protocol::protocol::StrBytes;

use super::brokers::Brokers;
use super::sasl::Connector;
use super::wire::Connection;
use super::{PORT, requests};
use crate::connecting::TimeToConnect;
use crate::driver::{Cluster, Node};
use crate::members::{CONNECT_LIMIT, Member, Replication, Roles, Status};

const CONTROLLER_PORT: u16 = 9093;
/// The first version with the voters' addresses, from Kafka 3.9.
const QUORUM_VERSION: i16 = 2;

struct Quorum {
    leader: BrokerId,
    /// With host and port, if the server reports them.
    voters: Vec<(BrokerId, Option<(String, u16)>)>,
}

pub async fn ask(
    connector: &Connector,
    cluster: &Cluster,
    node: &Node,
) -> Result<Vec<Member>, String> {
    let (mut connection, address) = connect(connector, node).await?;
    let responses = query(&mut connection).await;
    let (metadata, quorum) = responses.map_err(|error| format!("{address}: {error}"))?;
    let Some(metadata) = metadata else {
        // Only the leader describes the quorum itself.
        let id = quorum.map(|quorum| quorum.leader.0.to_string());
        let own = Member::asked("controller", Roles::VOTER, address);
        return Ok(vec![Member { id, is_supporting: true, ..own }]);
    };
    let nodes = Brokers::default().nodes(&metadata, cluster).await;
    let own = nodes.iter().find(|(_, it)| it.name == node.name).map(|(id, _)| *id);
    let own = own.ok_or_else(|| format!("{address}: no broker advertises this address"))?;
    Ok(members(&metadata, quorum.as_ref(), own, address))
}

/// A node without a port of its own may be a controller. That port is not tried with a password, which an unrelated
/// program would learn.
async fn connect(connector: &Connector, node: &Node) -> Result<(Connection, SocketAddr), String> {
    let time = TimeToConnect::new(CONNECT_LIMIT);
    let open = async |address: SocketAddr| -> Result<_, String> {
        Ok((time.connect(address, connector.open(address)).await?, address))
    };
    match open(node.endpoint(PORT)).await {
        Err(error) if node.port.is_none() && !connector.has_password() => {
            open(node.endpoint(CONTROLLER_PORT)).await.map_err(|_| error)
        }
        opened => opened,
    }
}

/// A controller has no metadata. The quorum is unknown with ZooKeeper, and without the permission.
async fn query(
    connection: &mut Connection,
) -> anyhow::Result<(Option<MetadataResponse>, Option<Quorum>)> {
    let apis = connection.ask(&ApiVersionsRequest::default(), 0).await?.api_keys;
    let newest =
        |key: ApiKey| apis.iter().find(|it| it.api_key == key as i16).map(|it| it.max_version);
    let (mut metadata, mut quorum) = (None, None);
    if newest(ApiKey::Metadata).is_some() {
        let request = requests::metadata(None);
        metadata = Some(connection.ask(&request, requests::METADATA_VERSION).await?);
    }
    if let Some(version) = newest(ApiKey::DescribeQuorum) {
        let topic = TopicData::default()
            .with_topic_name(TopicName(StrBytes::from_static_str("__cluster_metadata")))
            .with_partitions(vec![PartitionData::default()]);
        let request = DescribeQuorumRequest::default().with_topics(vec![topic]);
        quorum = described(&connection.ask(&request, version.min(QUORUM_VERSION)).await?);
    }
    Ok((metadata, quorum))
}

fn described(response: &DescribeQuorumResponse) -> Option<Quorum> {
    let partition = response.topics.first()?.partitions.first().filter(|it| it.error_code == 0)?;
    let address = |id: BrokerId| {
        let listener = response.nodes.iter().find(|it| it.node_id == id)?.listeners.first()?;
        Some((listener.host.to_string(), listener.port))
    };
    let voters = partition.current_voters.iter().map(|it| (it.replica_id, address(it.replica_id)));
    Some(Quorum { leader: partition.leader_id, voters: voters.collect() })
}

fn status(metadata: &MetadataResponse, broker: BrokerId) -> Status {
    let mut partitions = metadata.topics.iter().flat_map(|topic| &topic.partitions);
    let is_in_sync =
        partitions.all(|it| it.isr_nodes.contains(&broker) || !it.replica_nodes.contains(&broker));
    let state =
        "the broker is out of sync; see `kafka-topics.sh --describe --under-replicated-partitions`";
    Status {
        cluster_id: metadata.cluster_id.as_ref().map(ToString::to_string),
        replication: Some(Replication::running_if(is_in_sync, state)),
        ..Status::default()
    }
}

/// Without a known quorum, every broker counts as a voter.
fn members(
    metadata: &MetadataResponse,
    quorum: Option<&Quorum>,
    own: BrokerId,
    asked: SocketAddr,
) -> Vec<Member> {
    let voters = quorum.map_or(&[][..], |quorum| &quorum.voters);
    let brokers = metadata.brokers.iter().map(|broker| {
        let votes = quorum.is_none() || voters.iter().any(|(id, _)| *id == broker.node_id);
        let is_self = broker.node_id == own;
        let port = if is_self { Some(asked.port()) } else { u16::try_from(broker.port).ok() };
        let member = Member::new("broker", Roles::new(votes, true, true), &broker.host, port);
        let status = if is_self { status(metadata, own) } else { Status::default() };
        Member { id: Some(broker.node_id.0.to_string()), is_self, status, ..member }
    });
    let is_broker = |id: &BrokerId| metadata.brokers.iter().any(|broker| broker.node_id == *id);
    let controllers = voters.iter().filter(|(id, _)| !is_broker(id)).map(|(id, address)| {
        let (host, port) = address.clone().unzip();
        let member = Member::new("controller", Roles::VOTER, &host.unwrap_or_default(), port);
        Member { id: Some(id.0.to_string()), is_supporting: true, ..member }
    });
    brokers.chain(controllers).collect()
}

#[cfg(test)]
mod tests {
    use kafka_protocol::messages::metadata_response::MetadataResponseBroker;

    use super::*;
    use crate::members::tests::lines;

    #[test]
    fn brokers_vote_if_they_are_in_the_quorum_or_it_is_unknown() {
        let broker = |id: i32| {
            let broker = MetadataResponseBroker::default().with_node_id(BrokerId(id));
            broker.with_host(StrBytes::from_string(format!("k{id}"))).with_port(9092)
        };
        let metadata = MetadataResponse::default().with_brokers(vec![broker(1), broker(2)]);
        let listed = |quorum| {
            lines(&members(&metadata, quorum, BrokerId(1), "10.0.0.1:9092".parse().unwrap()))
        };
        let voters = vec![
            (BrokerId(2), None),
            (BrokerId(3), Some(("k3".into(), 9093))),
            (BrokerId(4), None),
        ];
        let quorum = Quorum { leader: BrokerId(2), voters };
        let expected = [
            "self broker -dc k1:9092 id=1",
            "broker vdc k2:9092 id=2",
            "controller v-- k3:9093 id=3 supporting",
            "controller v-- :? id=4 supporting",
        ];
        assert_eq!(listed(Some(&quorum)), expected);
        assert_eq!(listed(None), ["self broker vdc k1:9092 id=1", expected[1]]);
    }
}
