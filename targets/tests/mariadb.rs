//! The mysql driver against a real MariaDB primary and its two replicas on loopback.

use crate::support::*;
use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Reply;

#[tokio::test]
async fn a_register() {
    let running = start("mariadb", &[]).await;
    check_register(&running).await;
    check_concurrent_cas(&running).await;
    check_transactions(&running).await;
    assert_eq!(running.primary().await, 0);
    // Found, though nothing changes: not a mismatch.
    let reply = running.client(1).await.request(&cas("x", 5, 5)).await;
    assert_eq!(reply, Reply::Ok(Value::Nil));
    // Texts that a collation would take for equal are two values.
    let mut client = running.client(2).await;
    let text = |text: &str| Value::Text(text.into());
    let mut request = write("text", 0);
    request.value = text("a");
    assert_eq!(client.request(&request).await, Reply::Ok(Value::Nil));
    let mut request = cas("text", 0, 0);
    request.value = Value::pair(text("A"), text("b"));
    assert_eq!(client.request(&request).await, Reply::Mismatch);
    let replies = settle(&running, "x", |replies| {
        replies.iter().all(|reply| *reply == Reply::Ok(Value::Int(5)))
    })
    .await;
    assert!(replies.iter().all(|reply| *reply == Reply::Ok(Value::Int(5))), "{replies:?}");
}

#[tokio::test]
async fn a_client_leaves_a_primary_on_the_other_side_of_a_partition() {
    let running = start("mariadb", &[]).await;
    let mut client = running.client(1).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    running.cluster.barrier.set([("n1".into(), "n2".into())]);
    let reply = client.request(&write("x", 2)).await;
    assert!(matches!(reply, Reply::Fail(_)), "{reply:?}");
    running.cluster.barrier.set([]);
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Int(1)));
}

/// Without their primary the replicas still read, and accept no write.
#[tokio::test]
async fn a_primary_dies() {
    let mut running = start("mariadb", &[("read", "local")]).await;
    let mut client = running.client(1).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    let there = |replies: &[Reply]| replies.iter().all(|reply| *reply == Reply::Ok(Value::Int(1)));
    assert!(there(&settle(&running, "x", there).await));
    running.stop(0);
    // The connection was there when the server died: whether it heard the write is open.
    let reply = client.request(&write("x", 2)).await;
    assert!(matches!(reply, Reply::Info(_)), "{reply:?}");
    for index in [1, 2] {
        let mut client = running.client(index).await;
        for request in [write("x", 2), cas("x", 1, 2)] {
            let reply = client.request(&request).await;
            assert!(matches!(reply, Reply::Fail(_)), "{request:?}: {reply:?}");
        }
        assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Int(1)));
    }
    let reply = running.client(0).await.request(&read("x")).await;
    assert!(matches!(reply, Reply::Fail(_)), "{reply:?}");
}
