//! The postgres driver against a real primary with two standbys on loopback.

use std::time::{Duration, Instant};

use crate::support::*;
use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Reply;
use tokio_postgres::{Config, NoTls};

/// How long something may take that happens by itself.
const PATIENCE: Duration = Duration::from_secs(20);

/// A connection beside the driver, for what only an administrator does.
async fn administrator(running: &Running, index: usize) -> tokio_postgres::Client {
    let ip = running.cluster.nodes[index].ip.to_string();
    let mut config = Config::new();
    config.host(ip).user("postgres").dbname("postgres");
    let (client, connection) = config.connect(NoTls).await.expect("the server runs");
    tokio::spawn(connection);
    client
}

/// Reads at a node's clients until the value is there.
async fn read_until(running: &Running, index: usize, key: &str, value: i64) {
    let begin = Instant::now();
    let mut client = running.client(index).await;
    loop {
        let reply = client.request(&read(key)).await;
        if reply == Reply::Ok(Value::Int(value)) {
            return;
        }
        assert!(begin.elapsed() < PATIENCE, "{key}: {reply:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test]
async fn a_register() {
    let mut running = start("postgres", &[]).await;
    assert_eq!(running.primary().await, 0);
    check_register(&running).await;
    check_concurrent_cas(&running).await;
    check_transactions(&running).await;
    let five = Reply::Ok(Value::Int(5));
    let replies = settle(&running, "x", |replies| replies.iter().all(|r| *r == five)).await;
    assert!(replies.iter().all(|reply| *reply == five), "{replies:?}");

    running.stop(0);
    let mut client = running.client(1).await;
    assert_eq!(client.request(&replica_read("x")).await, five);
    for request in [write("x", 6), cas("x", 5, 6), read("x")] {
        // What meets one of the connections that the primary has left behind is open.
        let begin = Instant::now();
        loop {
            let reply = within(PATIENCE, &mut *client, &request).await.expect("an answer");
            match reply {
                Reply::Fail(_) => break,
                Reply::Info(_) => assert!(begin.elapsed() < PATIENCE, "{request:?}: {reply:?}"),
                _ => panic!("{request:?}: {reply:?}"),
            }
        }
    }
}

/// A standby that applies nothing answers what was there before.
#[tokio::test]
async fn a_standby_is_stale() {
    let running = start("postgres", &[("read", "own")]).await;
    let mut client = running.client(0).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    read_until(&running, 1, "x", 1).await;
    let standby = administrator(&running, 1).await;
    standby.execute("SELECT pg_wal_replay_pause()", &[]).await.unwrap();
    assert_eq!(client.request(&write("x", 2)).await, Reply::Ok(Value::Nil));
    assert_eq!(client.request(&read("x")).await, Reply::Ok(Value::Int(2)));
    let stale = running.client(1).await.request(&read("x")).await;
    assert_eq!(stale, Reply::Ok(Value::Int(1)));
    standby.execute("SELECT pg_wal_replay_resume()", &[]).await.unwrap();
    read_until(&running, 1, "x", 2).await;
}

/// A commit that waits for standbys is indeterminate when the wait is cancelled, whoever does it;
/// and its row can then be read, although no standby has it.
#[tokio::test]
async fn a_cancelled_wait_is_indeterminate() {
    let mut running = start("postgres", &[("replication", "any-1")]).await;
    let mut client = running.client(0).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    running.stop(1);
    running.stop(2);
    // What receives for a standby lives a moment longer, and goes on confirming.
    let administrator = administrator(&running, 0).await;
    let begin = Instant::now();
    while !administrator.query("SELECT FROM pg_stat_replication", &[]).await.unwrap().is_empty() {
        assert!(begin.elapsed() < PATIENCE, "a standby is still there");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    let given_up = within(Duration::from_millis(500), &mut *client, &write("x", 2)).await;
    assert_eq!(given_up, None);
    read_until(&running, 0, "x", 2).await;

    let mut client = running.client(0).await;
    let waiting = tokio::spawn(async move { client.request(&write("x", 3)).await });
    let begin = Instant::now();
    let waits = "SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    while administrator.query(waits, &[]).await.unwrap().is_empty() {
        assert!(begin.elapsed() < PATIENCE, "the commit does not wait");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    // What waits holds up no read.
    assert_eq!(running.client(0).await.request(&read("x")).await, Reply::Ok(Value::Int(2)));
    while !waiting.is_finished() {
        let cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity \
                      WHERE wait_event = 'SyncRep'";
        administrator.execute(cancel, &[]).await.unwrap();
        assert!(begin.elapsed() < PATIENCE, "the commit still waits");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let reply = waiting.await.unwrap();
    assert!(matches!(reply, Reply::Info(_)), "{reply:?}");
    read_until(&running, 0, "x", 3).await;
}

/// While a standby applies nothing.
#[tokio::test]
async fn every_other_client_waits_for_no_standby() {
    let settings = [("replication", "remote-apply"), ("waits", "half")];
    let running = start("postgres", &settings).await;
    let mut clients = [running.client(0).await, running.client(0).await];
    let standby = administrator(&running, 1).await;
    standby.execute("SELECT pg_wal_replay_pause()", &[]).await.unwrap();
    let mut answers = Vec::new();
    for (client, key) in clients.iter_mut().zip(["x", "y"]) {
        answers.extend(within(Duration::from_secs(2), &mut **client, &write(key, 1)).await);
    }
    assert_eq!(answers, [Reply::Ok(Value::Nil)]);
}

/// Another transaction changes the row after a compare-and-set began: that is rolled back, and
/// finds the other's value when it begins again.
#[tokio::test]
async fn a_serialization_failure_starts_over() {
    let running = start("postgres", &[("isolation", "repeatable-read")]).await;
    let mut client = running.client(0).await;
    assert_eq!(client.request(&write("x", 1)).await, Reply::Ok(Value::Nil));
    let mut administrator = administrator(&running, 0).await;
    let transaction = administrator.transaction().await.unwrap();
    let change = "UPDATE splitbrain SET value = '2' WHERE key = 'x'";
    transaction.execute(change, &[]).await.unwrap();
    let waiting = tokio::spawn(async move { client.request(&cas("x", 1, 3)).await });
    let begin = Instant::now();
    let blocked = "SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
    while transaction.query(blocked, &[]).await.unwrap().is_empty() {
        assert!(begin.elapsed() < PATIENCE, "nobody waits for the row");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    transaction.commit().await.unwrap();
    assert_eq!(waiting.await.unwrap(), Reply::Mismatch);
    read_until(&running, 0, "x", 2).await;
}

/// Whoever takes an item out skips what another transaction has locked.
#[tokio::test]
async fn a_queue() {
    let running = start("postgres", &[]).await;
    let mut client = running.client_for("queue", 1).await;
    let dequeue = asked("dequeue", Value::Nil);
    assert_eq!(client.request(&dequeue).await, Reply::Ok(Value::Nil));
    for item in 1..=3 {
        assert_eq!(client.request(&asked("enqueue", item.into())).await, Reply::Ok(Value::Nil));
    }
    let mut administrator = administrator(&running, 0).await;
    let other = administrator.transaction().await.unwrap();
    other.execute("SELECT * FROM splitbrain_queue WHERE item = '1' FOR UPDATE", &[]).await.unwrap();
    assert_eq!(client.request(&dequeue).await, Reply::Ok(2.into()));
    other.rollback().await.unwrap();
    assert_eq!(client.request(&dequeue).await, Reply::Ok(1.into()));
    assert_eq!(running.client_for("queue", 0).await.delete(&"k".into()).await, Ok(()));
    assert_eq!(client.request(&dequeue).await, Reply::Ok(Value::Nil));
}
