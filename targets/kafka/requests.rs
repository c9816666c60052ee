//! The requests that the driver sends, and what it takes from their answers. Each log is a topic with one
//! partition. The versions are known to brokers from 2.4 on.

use std::time::SystemTime;

use bytes::{Buf, Bytes, BytesMut};
use kafka_protocol::ResponseError;
use kafka_protocol::indexmap::IndexMap;
use kafka_protocol::messages::create_topics_request::CreatableTopic;
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::{
    BrokerId, CreateTopicsRequest, DeleteTopicsRequest, FetchRequest, FetchResponse,
    MetadataRequest, MetadataResponse, ProduceRequest, ProduceResponse, TopicName,
};
use kafka_protocol::protocol::StrBytes;
use kafka_protocol::records::{
    Compression, NO_PARTITION_LEADER_EPOCH, NO_PRODUCER_EPOCH, NO_PRODUCER_ID, NO_SEQUENCE, Record,
    RecordBatchDecoder, RecordBatchEncoder, RecordEncodeOptions, TimestampType,
};
use splitbrain_checkers::history::{Name, Value};

use crate::text::text_value;

pub const METADATA_VERSION: i16 = 9;
pub const PRODUCE_VERSION: i16 = 8;
/// From version 11 on a follower serves fetches too, and may omit acknowledged messages.
pub const FETCH_VERSION: i16 = 10;
pub const CREATE_VERSION: i16 = 4;
pub const DELETE_VERSION: i16 = 4;

/// As many bytes as Kafka's own clients take at a time.
const POLLED_MAX: i32 = 50 << 20;
/// Where a batch says how long it is, and what follows that.
const LENGTH_AT: usize = 8;
const LENGTH_END: usize = 12;

fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_string()))
}

/// The brokers and the leaders of these topics, or of all topics for `None`. Creates no topic.
pub fn metadata(topics: Option<&[&str]>) -> MetadataRequest {
    let named = |name: &&str| MetadataRequestTopic::default().with_name(Some(topic_name(name)));
    let topics = topics.map(|names| names.iter().map(named).collect());
    MetadataRequest::default().with_topics(topics).with_allow_auto_topic_creation(false)
}

/// The leader of each partition in the response.
pub fn leaders(answer: &MetadataResponse) -> impl Iterator<Item = BrokerId> {
    answer.topics.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.leader_id)
}

/// Creates topics with one partition each.
pub fn create(topics: &[Name], replicas: i16, timeout_ms: i32) -> CreateTopicsRequest {
    let topic = |name: &Name| {
        let topic = CreatableTopic::default().with_name(topic_name(name));
        topic.with_num_partitions(1).with_replication_factor(replicas)
    };
    let topics = topics.iter().map(topic).collect();
    CreateTopicsRequest::default().with_topics(topics).with_timeout_ms(timeout_ms)
}

/// Appends a message. `acks`: how many have to have it, -1 for all that are in sync.
pub fn produce(
    topic: &str,
    message: &str,
    now: SystemTime,
    acks: i16,
    timeout_ms: i32,
) -> anyhow::Result<ProduceRequest> {
    let now = now.duration_since(SystemTime::UNIX_EPOCH)?;
    let record = Record {
        transactional: false,
        control: false,
        delete_horizon: false,
        partition_leader_epoch: NO_PARTITION_LEADER_EPOCH,
        producer_id: NO_PRODUCER_ID,
        producer_epoch: NO_PRODUCER_EPOCH,
        timestamp_type: TimestampType::Creation,
        offset: 0,
        sequence: NO_SEQUENCE,
        // What is older than a week is deleted.
        timestamp: now.as_millis().try_into()?,
        key: None,
        value: Some(Bytes::copy_from_slice(message.as_bytes())),
        headers: IndexMap::default(),
    };
    let mut records = BytesMut::new();
    let options = RecordEncodeOptions { version: 2, compression: Compression::None };
    RecordBatchEncoder::encode(&mut records, [&record], &options)?;
    let partition = PartitionProduceData::default().with_records(Some(records.freeze()));
    let topic = TopicProduceData::default()
        .with_name(topic_name(topic))
        .with_partition_data(vec![partition]);
    let request = ProduceRequest::default().with_acks(acks).with_timeout_ms(timeout_ms);
    Ok(request.with_topic_data(vec![topic]))
}

/// The offset of the message that was appended.
pub fn produced(answer: &ProduceResponse) -> Result<i64, ResponseError> {
    let partition = answer.responses.first().and_then(|topic| topic.partition_responses.first());
    let partition = partition.ok_or(ResponseError::UnknownServerError)?;
    ResponseError::try_from_code(partition.error_code).map_or(Ok(partition.base_offset), Err)
}

/// Whatever there is from that offset on, at once.
pub fn fetch(topic: &str, from: i64) -> FetchRequest {
    let partition =
        FetchPartition::default().with_fetch_offset(from).with_partition_max_bytes(POLLED_MAX);
    let topic =
        FetchTopic::default().with_topic(topic_name(topic)).with_partitions(vec![partition]);
    FetchRequest::default().with_max_bytes(POLLED_MAX).with_topics(vec![topic])
}

/// `[[offset message] ...]` from that offset on.
pub fn fetched(answer: FetchResponse, from: i64) -> anyhow::Result<Result<Value, ResponseError>> {
    let topic = answer.responses.into_iter().next();
    let Some(partition) = topic.and_then(|topic| topic.partitions.into_iter().next()) else {
        let code = ResponseError::try_from_code(answer.error_code);
        return Ok(Err(code.unwrap_or(ResponseError::UnknownServerError)));
    };
    match ResponseError::try_from_code(partition.error_code) {
        // Nothing has come there yet, or it is there no more.
        Some(ResponseError::OffsetOutOfRange) => return Ok(Ok(Value::list([]))),
        Some(error) => return Ok(Err(error)),
        None => {}
    }
    let mut batches = partition.records.unwrap_or_default();
    let mut messages = Vec::new();
    // The last one may be cut off, and the first one may begin before that offset.
    while batches.len() > LENGTH_END {
        let length = (&batches[LENGTH_AT..LENGTH_END]).get_u32() as usize + LENGTH_END;
        if batches.len() < length {
            break;
        }
        let batch = RecordBatchDecoder::decode(&mut batches.split_to(length))?;
        for record in batch.records.iter().filter(|record| !record.control && record.offset >= from)
        {
            let message = String::from_utf8_lossy(record.value.as_deref().unwrap_or_default());
            messages.push(Value::pair(Value::Int(record.offset), text_value(&message)));
        }
    }
    Ok(Ok(Value::list(messages)))
}

pub fn delete(topic: &str, timeout_ms: i32) -> DeleteTopicsRequest {
    let request = DeleteTopicsRequest::default().with_topic_names(vec![topic_name(topic)]);
    request.with_timeout_ms(timeout_ms)
}

#[cfg(test)]
mod tests {
    use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};

    use super::*;

    fn answer(records: Bytes, code: i16) -> FetchResponse {
        let partition = PartitionData::default().with_records(Some(records)).with_error_code(code);
        let topic = FetchableTopicResponse::default().with_partitions(vec![partition]);
        FetchResponse::default().with_responses(vec![topic])
    }

    #[test]
    fn what_was_sent_is_polled_and_what_is_cut_off_comes_another_time() {
        let sent = produce("k", "7", SystemTime::now(), -1, 1000).unwrap();
        let batch = sent.topic_data[0].partition_data[0].records.clone().unwrap();
        let cut_off = &batch[..batch.len() - 1];
        let both = Bytes::from([&batch[..], cut_off].concat());
        let one = Value::list([Value::pair(0.into(), 7.into())]);
        assert_eq!(fetched(answer(both.clone(), 0), 0).unwrap(), Ok(one));
        assert_eq!(fetched(answer(both, 0), 1).unwrap(), Ok(Value::list([])));
    }

    #[test]
    fn nothing_is_there_behind_the_end() {
        let behind = answer(Bytes::new(), ResponseError::OffsetOutOfRange.code());
        assert_eq!(fetched(behind, 5).unwrap(), Ok(Value::list([])));
        let elsewhere = answer(Bytes::new(), ResponseError::NotLeaderOrFollower.code());
        assert_eq!(fetched(elsewhere, 5).unwrap(), Err(ResponseError::NotLeaderOrFollower));
    }
}
