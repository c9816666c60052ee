//! The driver of MongoDB's protocol against FerretDB, which stands alone, and MongoDB's own servers.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::support::*;
use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Reply;
use splitbrain_targets::make_driver;

#[tokio::test]
async fn a_register() {
    let running = start("ferretdb", &[]).await;
    assert_eq!(running.primary().await, 0);
    let mut client = running.client(0).await;
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&cas("x", 1, 2)).await, Reply::Mismatch);
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&write("x", -2)).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&cas("x", -2, 3)).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&cas("x", -2, 4)).await, Reply::Mismatch);
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Int(3)));
    assert_eq!(client.request(&replica_read("x")).await, Reply::Ok(Value::Int(3)));
}

/// What is asked for in a transaction is seen by whoever asks without one.
#[tokio::test]
#[ignore = "long: make test-all"]
async fn mongodb_itself() {
    let mut running = start("mongodb", &[]).await;
    check_register(&running).await;
    check_concurrent_cas(&running).await;
    let settings = BTreeMap::from([("read-concern".to_string(), "linearizable".to_string())]);
    running.driver = make_driver("mongodb", &serde_json::Value::Null, &settings).unwrap();
    check_copies(&running).await;
    let settings = BTreeMap::from([("cas".to_string(), "transaction".to_string())]);
    running.driver = make_driver("mongodb", &serde_json::Value::Null, &settings).unwrap();
    let mut client = running.client(1).await;
    assert_eq!(client.request(&cas("x", 5, 6)).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&cas("x", 5, 7)).await, Reply::Mismatch);
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Int(6)));
    check_transactions(&running).await;
}

/// FerretDB changes the document at once, and refuses the commit.
#[tokio::test]
async fn a_commit_that_is_refused_leaves_it_open() {
    let mut running = start("ferretdb", &[]).await;
    let settings = BTreeMap::from([("cas".to_string(), "transaction".to_string())]);
    running.driver = make_driver("mongodb", &serde_json::Value::Null, &settings).unwrap();
    let mut client = running.client(0).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    let reply = client.request(&cas("x", 1, 2)).await;
    assert!(matches!(reply, Reply::Info(_)), "{reply:?}");
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Int(2)));
    let reply = client.request(&cas("x", 1, 3)).await;
    assert!(matches!(reply, Reply::Fail(_)), "{reply:?}");
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Int(2)));
}

/// What the checkers find in a run: FerretDB compares first and sets later.
#[tokio::test]
async fn several_win_the_same_compare_and_set() {
    let running = start("ferretdb", &[]).await;
    let mut writer = running.client(0).await;
    let mut most = 0;
    for round in 0..20 {
        let key = format!("race-{round}");
        assert_eq!(writer.request(&write(&key, 0)).await, Reply::Ok(Value::Nil));
        let replies = race(&running, &key).await;
        let won = replies.iter().filter(|(_, reply)| *reply == Reply::Ok(Value::Nil)).count();
        most = most.max(won);
    }
    assert!(most > 1, "one won at most");
}

/// Nothing can be sent to a server that is gone, so nothing is left open.
#[tokio::test]
async fn the_server_dies() {
    let mut running = start("ferretdb", &[]).await;
    let mut client = running.client(0).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    running.stop(0);
    // Until its heartbeat is missed it counts as there.
    tokio::time::sleep(Duration::from_secs(2)).await;
    for request in [write("x", 2), cas("x", 1, 2), read("x")] {
        let reply = client.request(&request).await;
        assert!(matches!(reply, Reply::Fail(_)), "{request:?}: {reply:?}");
    }
}
