//! The sentinel driver against a real primary with two replicas, and a sentinel beside each.

use std::time::Duration;

use crate::support::*;
use splitbrain_checkers::history::{Function, Value};
use splitbrain_targets::driver::{Reply, Request};

#[tokio::test]
async fn a_register() {
    let running = start("redis-sentinel", &[]).await;
    assert_eq!(running.primary().await, 0);
    check_register(&running).await;
    check_concurrent_cas(&running).await;
    check_copies(&running).await;
}

/// A primary that dies: clients beside the others are sent to its successor, which is another
/// node, has what was written, and takes more.
#[tokio::test]
async fn a_primary_dies() {
    let mut running = start("redis-sentinel", &[("wait", "1")]).await;
    let mut client = running.client(1).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    running.stop(0);
    let mut gone = running.client(0).await;
    for request in [write("x", 2), cas("x", 1, 2), read("x"), replica_read("x")] {
        let reply = gone.request(&request).await;
        assert!(matches!(reply, Reply::Fail(_)), "{request:?}: {reply:?}");
    }
    let begin = std::time::Instant::now();
    while client.request(&read("x")).await != Reply::Ok(Value::Int(1)) {
        assert!(begin.elapsed() < Duration::from_secs(30), "nobody took over");
        tokio::time::sleep(Duration::from_millis(50)).await;
        client = running.client(1).await;
    }
    // Sentinels send clients to the successor a moment before they call it the primary.
    while running.primary().await == 0 {
        assert!(
            begin.elapsed() < Duration::from_secs(30),
            "the dead primary is still said to lead"
        );
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert_eq!(client.request(&cas("x", 1, 2)).await, Reply::Ok(Value::Nil));
}

#[tokio::test]
async fn with_wait_a_delete_of_an_absent_key_needs_a_replica() {
    let mut running = start("redis-sentinel", &[("wait", "1")]).await;
    let mut client = running.client(0).await;
    let delete = Request { f: Function::DELETE, key: "x".into(), value: Value::Nil };
    assert_eq!(client.request(&delete).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Nil));
    running.stop(1);
    running.stop(2);
    assert!(matches!(client.request(&delete).await, Reply::Info(_)));
}
