//! The driver against three scripted brokers that share an address.

use std::sync::Mutex;

use bytes::{Bytes, BytesMut};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::create_topics_response::CreatableTopicResult;
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::{
    ApiKey, BrokerId, CreateTopicsRequest, CreateTopicsResponse, FetchResponse, MetadataRequest,
    ProduceResponse, ResponseHeader,
};
use kafka_protocol::protocol::{Decodable, Encodable, StrBytes, decode_request_header_from_buffer};
use splitbrain_checkers::history::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::*;
use crate::driver::{Reply, Request};

/// Broker 2 leads the only topic.
#[derive(Default)]
struct State {
    ports: Vec<u16>,
    /// Partitions and replication factor of the topic, once it exists.
    topic: Option<(i32, i16)>,
    /// The broker that received each produce request.
    produced: Vec<i32>,
    produce_error: i16,
}

fn metadata(state: &State, request: &MetadataRequest) -> MetadataResponse {
    assert!(!request.allow_auto_topic_creation);
    let broker = |(id, port): (i32, &u16)| {
        let broker = MetadataResponseBroker::default().with_node_id(BrokerId(id));
        broker.with_host(StrBytes::from_static_str("127.0.0.1")).with_port((*port).into())
    };
    let topic = MetadataResponseTopic::default();
    let topic = match state.topic {
        Some(_) => topic.with_partitions(vec![
            MetadataResponsePartition::default().with_leader_id(BrokerId(2)),
        ]),
        None => topic.with_error_code(ResponseError::UnknownTopicOrPartition.code()),
    };
    let brokers = (1..).zip(&state.ports).map(broker).collect();
    MetadataResponse::default().with_brokers(brokers).with_topics(vec![topic])
}

fn respond(state: &mut State, broker: i32, mut request: Bytes) -> anyhow::Result<BytesMut> {
    let header = decode_request_header_from_buffer(&mut request)?;
    let (key, version) =
        (ApiKey::try_from(header.request_api_key).unwrap(), header.request_api_version);
    let mut out = BytesMut::new();
    let response = ResponseHeader::default().with_correlation_id(header.correlation_id);
    response.encode(&mut out, key.response_header_version(version))?;
    match key {
        ApiKey::Metadata => {
            metadata(state, &MetadataRequest::decode(&mut request, version)?)
                .encode(&mut out, version)?;
        }
        ApiKey::CreateTopics => {
            let request = CreateTopicsRequest::decode(&mut request, version)?;
            let topic = &request.topics[0];
            state.topic = Some((topic.num_partitions, topic.replication_factor));
            let results = vec![CreatableTopicResult::default()];
            CreateTopicsResponse::default().with_topics(results).encode(&mut out, version)?;
        }
        ApiKey::Fetch => {
            let topic =
                FetchableTopicResponse::default().with_partitions(vec![PartitionData::default()]);
            FetchResponse::default().with_responses(vec![topic]).encode(&mut out, version)?;
        }
        _ => {
            state.produced.push(broker);
            let partition =
                PartitionProduceResponse::default().with_error_code(state.produce_error);
            let topic = TopicProduceResponse::default().with_partition_responses(vec![partition]);
            ProduceResponse::default().with_responses(vec![topic]).encode(&mut out, version)?;
        }
    }
    Ok(out)
}

async fn serve(mut stream: TcpStream, broker: i32, state: Arc<Mutex<State>>) -> anyhow::Result<()> {
    loop {
        let mut request = vec![0; stream.read_u32().await? as usize];
        stream.read_exact(&mut request).await?;
        let response = respond(&mut state.lock().unwrap(), broker, request.into())?;
        stream
            .write_all(&[&(response.len() as u32).to_be_bytes()[..], &response[..]].concat())
            .await?;
    }
}

async fn start() -> (KafkaDriver, Cluster, Arc<Mutex<State>>) {
    let (state, mut nodes) = (Arc::new(Mutex::new(State::default())), Vec::new());
    for index in 1..=3 {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        state.lock().unwrap().ports.push(port);
        nodes.push(Node {
            name: format!("n{index}").into(),
            index,
            ip: [127, 0, 0, 1].into(),
            port: Some(port),
        });
        let state = state.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, index as i32, state.clone()));
            }
        });
    }
    let settings = BTreeMap::from([("acks".to_string(), "all".to_string())]);
    let driver = KafkaDriver::new(&serde_json::Value::Null, &settings).unwrap();
    let mut cluster = Cluster::new(nodes, settings);
    cluster.surroundings.timeout = std::time::Duration::from_secs(30);
    (driver, cluster, state)
}

fn request(f: &str, value: Value) -> Request {
    Request { f: Function::from_name(f), key: "k".into(), value }
}

#[tokio::test]
async fn only_a_send_creates_a_topic_and_it_is_replicated() {
    let (driver, cluster, state) = start().await;
    let mut client = driver.connect(&cluster, &cluster.nodes[0]).await.unwrap();
    assert_eq!(client.request(&request("read", Value::Nil)).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&request("poll", 0.into())).await, Reply::Ok(Value::list([])));
    assert_eq!(state.lock().unwrap().topic, None);
    let sent = client.request(&request("send", 7.into())).await;
    assert_eq!(sent, Reply::Ok(Value::pair(0.into(), 7.into())));
    assert_eq!(state.lock().unwrap().topic, Some((1, 3)));
    assert_eq!(state.lock().unwrap().produced, [2]);
    assert_eq!(driver.primary(&cluster).await, Ok(Some("n2".into())));
}

#[tokio::test]
async fn a_send_is_not_repeated_when_leadership_moves() {
    for error in [ResponseError::NotLeaderOrFollower, ResponseError::UnknownTopicOrPartition] {
        let (driver, cluster, state) = start().await;
        state.lock().unwrap().produce_error = error.code();
        let mut client = driver.connect(&cluster, &cluster.nodes[0]).await.unwrap();
        let reply = client.request(&request("send", 7.into())).await;
        assert!(matches!(reply, Reply::Info(_)) && !client.changed_nothing(), "{reply:?}");
        assert_eq!(state.lock().unwrap().produced.len(), 1);
    }
}

#[tokio::test]
async fn a_broker_that_is_no_node_is_rejected() {
    let (driver, mut cluster, _) = start().await;
    assert_eq!(driver.check(&cluster).await, Ok(()));
    cluster.nodes.pop();
    let error = driver.check(&cluster).await.unwrap_err();
    assert!(error.contains("broker 3 advertises 127.0.0.1:"), "{error}");
}

#[tokio::test]
async fn initial_topics_are_created_without_a_message() {
    let (driver, cluster, state) = start().await;
    assert_eq!(driver.prepare_keys(&cluster, &["k".into()]).await, Ok(()));
    let state = state.lock().unwrap();
    assert_eq!((state.topic, state.produced.len()), (Some((1, 3)), 0));
}
