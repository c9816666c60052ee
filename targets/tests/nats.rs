//! The NATS driver against three real servers.

use std::time::Duration;

use crate::support::*;
use futures::StreamExt;
use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Reply;
use tokio::time::{sleep, timeout};

/// Read at the leader: other replicas may be a moment behind.
#[tokio::test]
async fn a_register() {
    let running = start("nats", &[("read", "leader")]).await;
    check_register(&running).await;
    check_concurrent_cas(&running).await;
}

#[tokio::test]
async fn a_log() {
    for reads in ["direct", "leader"] {
        check_log(&start("nats", &[("read", reads)]).await).await;
    }
}

#[tokio::test]
async fn the_leader_of_a_log_is_that_of_its_stream() {
    let running = start("nats", &[("read", "leader")]).await;
    check_log(&running).await;
    let address = running.cluster.nodes[0].address(4222).to_string();
    let admin = async_nats::connect(address).await.unwrap();
    let old = running.primary().await;
    admin.request("$JS.API.STREAM.LEADER.STEPDOWN.splitbrain-logs", "".into()).await.unwrap();
    let moved = async {
        while running.primary().await == old {
            sleep(Duration::from_millis(100)).await;
        }
    };
    timeout(Duration::from_secs(30), moved).await.expect("another leader");
}

/// A subscriber plays a slow stream without an end.
#[tokio::test]
async fn a_poll_of_a_long_backlog_returns_its_start_in_time() {
    let running = start("nats", &[("read", "direct")]).await;
    let limit = running.cluster.surroundings.timeout;
    let address = running.cluster.nodes[0].address(4222).to_string();
    let stream = async_nats::connect(address).await.unwrap();
    stream.request("$JS.API.STREAM.DELETE.splitbrain-logs", "".into()).await.unwrap();
    let mut gets = stream.subscribe("$JS.API.DIRECT.GET.splitbrain-logs").await.unwrap();
    stream.flush().await.unwrap();
    tokio::spawn(async move {
        while let Some(get) = gets.next().await {
            sleep(limit / 20).await;
            let request: serde_json::Value = serde_json::from_slice(&get.payload).unwrap();
            let mut headers = async_nats::HeaderMap::new();
            headers.insert("Nats-Subject", "splitbrain-logs.k");
            headers.insert("Nats-Sequence", request["seq"].to_string());
            headers.insert("Nats-Time-Stamp", "2020-01-01T00:00:00Z");
            stream.publish_with_headers(get.reply.unwrap(), headers, "7".into()).await.unwrap();
        }
    });
    let mut client = running.client_for("log", 0).await;
    let poll = asked("poll", Value::Int(0));
    // A replica of the deleted stream may still respond at first.
    for _ in 0..50 {
        let reply = timeout(limit, client.request(&poll)).await.expect("a response in time");
        if let Reply::Ok(Value::List(messages)) = reply
            && let Some(first) = messages.first()
        {
            return assert_eq!(*first, Value::pair(Value::Int(1), Value::Int(7)));
        }
        sleep(Duration::from_millis(100)).await;
    }
    panic!("no poll returned a message");
}

/// One of three servers has no majority: what it is told to write is not acknowledged.
#[tokio::test]
async fn two_servers_die() {
    let mut running = start("nats", &[("read", "leader")]).await;
    let left = (running.primary().await + 1) % 3;
    let mut client = running.client(left).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    for index in (0..3).filter(|index| *index != left) {
        running.stop(index);
    }
    let reply = client.request(&write("x", 2)).await;
    assert!(matches!(reply, Reply::Fail(_) | Reply::Info(_)), "{reply:?}");
    let reply = client.request(&read("x")).await;
    assert!(matches!(reply, Reply::Fail(_)), "{reply:?}");
}

/// A subscriber plays a deposed leader. Its rejection needs no replication, so it usually arrives first.
#[tokio::test]
async fn a_rejection_by_a_deposed_leader_is_no_mismatch() {
    let running = start("nats", &[("read", "leader")]).await;
    let follower = (running.primary().await + 1) % 3;
    let address = running.cluster.nodes[follower].address(4222).to_string();
    let deposed = async_nats::connect(address).await.unwrap();
    let mut publishes = deposed.subscribe("$KV.registers.x").await.unwrap();
    deposed.flush().await.unwrap();
    tokio::spawn(async move {
        let rejection =
            r#"{"error":{"code":400,"err_code":10164,"description":"wrong last sequence"}}"#;
        while let Some(message) = publishes.next().await {
            if message.headers.is_some() {
                deposed.publish(message.reply.unwrap(), rejection.into()).await.unwrap();
            }
        }
    });
    let mut client = running.client(follower).await;
    assert_eq!(client.request(&write("x", 0)).await, Reply::Ok(Value::Nil));
    for value in 0..50 {
        assert_eq!(client.request(&cas("x", value, value + 1)).await, Reply::Ok(Value::Nil));
    }
    assert_eq!(client.request(&cas("x", 0, 1)).await, Reply::Mismatch);
}
