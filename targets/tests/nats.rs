//! The NATS driver against three real servers.

use crate::support::*;
use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Reply;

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
    use futures::StreamExt;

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
