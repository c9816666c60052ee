//! A driver's own backoff must not count as the server's outage.

use std::time::{Duration, Instant};

use splitbrain_targets::driver::{Client, Reply};

use crate::support::{in_namespace, read, start, within};

/// Long enough for an exponential backoff to exceed [`MOST_DELAY`].
const OUTAGE: Duration = Duration::from_secs(14);
const MOST_DELAY: Duration = Duration::from_secs(2);
const LONGEST_RESTART: Duration = Duration::from_secs(180);

async fn is_served(client: &mut dyn Client) -> bool {
    tokio::time::sleep(Duration::from_millis(100)).await;
    matches!(within(Duration::from_secs(1), client, &read("x")).await, Some(Reply::Ok(_)))
}

/// Compares the clients of a driver that saw the outage with those of new drivers. As in a run, a new client replaces
/// one that got no response.
async fn assert_reconnects(target: &str) {
    let mut running = start(target, &[]).await;
    while !is_served(&mut *running.client(0).await).await {}
    running.stop_all();
    let stopped = Instant::now();
    while stopped.elapsed() < OUTAGE {
        is_served(&mut *running.client(0).await).await;
    }
    running.restart();
    let first_success = async |is_fresh: bool| loop {
        let client = match is_fresh {
            true => running.fresh_client().await,
            false => Some(running.client(0).await),
        };
        if let Some(mut client) = client
            && is_served(&mut *client).await
        {
            break Instant::now();
        }
        assert!(stopped.elapsed() < LONGEST_RESTART, "{target} did not serve again");
    };
    let (fresh, old) = tokio::join!(first_success(true), first_success(false));
    let delay = old.saturating_duration_since(fresh);
    assert!(delay <= MOST_DELAY, "{target} served {delay:?} after the server's return");
}

#[test]
#[ignore = "long: make test-all"]
fn dns() {
    in_namespace(assert_reconnects("dns"));
}

macro_rules! reconnect {
    ($($name:ident: $target:literal,)*) => {$(
        #[tokio::test]
        #[ignore = "long: make test-all"]
        async fn $name() {
            assert_reconnects($target).await;
        }
    )*};
}

reconnect! {
    cassandra: "cassandra",
    http: "etcd",
    kafka: "kafka",
    memcached: "memcached",
    mongodb: "ferretdb",
    mysql: "mariadb",
    nats: "nats",
    olric: "olric",
    postgres: "postgres",
    redis: "redis",
    redis_sentinel: "redis-sentinel",
    zookeeper: "zookeeper",
}
