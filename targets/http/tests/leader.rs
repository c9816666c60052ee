//! Stores that write at one node only, each with its own way to refuse elsewhere, as small servers.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use super::*;
use crate::driver::NOT_LEADER;
use crate::exchange::{self, Ids};

/// Three nodes, of which the first leads.
struct Store {
    cluster: Cluster,
    /// Requests that the leader got.
    led: Arc<AtomicUsize>,
}

/// Serves `answer`, which may name `{leader}` by its address, until the test ends.
async fn serve(answer: String, count: Arc<AtomicUsize>) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        loop {
            let (mut stream, _) = listener.accept().await.unwrap();
            // A client cancels its other lookups once it has found the leader.
            if let Ok(1..) = stream.read(&mut [0; 4096]).await {
                count.fetch_add(1, Ordering::Relaxed);
                let _ = stream.write_all(answer.as_bytes()).await;
            }
        }
    });
    port
}

fn answer(status: &str, header: &str, body: &str) -> String {
    let length = body.len();
    format!(
        "HTTP/1.1 {status}\r\n{header}connection: close\r\ncontent-length: {length}\r\n\r\n{body}"
    )
}

fn section(leader: Json) -> Json {
    json!({
        "port": 1,
        "read": { "method": "GET", "url": "http://{address}/{key}", "missing": 404 },
        "write": { "method": "PUT", "url": "http://{address}/{key}", "body": "{value}" },
        "primary": { "method": "GET", "url": "http://{address}/status", "pointer": "/leads", "equals": true },
        "leader": leader
    })
}

impl Store {
    async fn new(refusal: impl Fn(&str) -> String) -> Store {
        let led = Arc::new(AtomicUsize::new(0));
        let leader = serve(answer("200 OK", "", r#"{"leads":true}"#), led.clone()).await;
        let refusal = refusal(&format!("127.0.0.1:{leader}"));
        let mut ports = vec![leader];
        for _ in 0..2 {
            ports.push(serve(refusal.clone(), Arc::default()).await);
        }
        let node = |(index, port): (usize, u16)| Node {
            name: format!("n{index}").into(),
            index,
            ip: Ipv4Addr::LOCALHOST,
            port: Some(port),
        };
        let cluster = Cluster::new((1..).zip(ports).map(node).collect(), settings());
        Store { cluster, led }
    }

    /// What a client of n2 is told of a write, and whether the leader was asked.
    async fn write(&self, leader: Json) -> (Reply, bool) {
        let driver = HttpDriver::new(&section(leader), &settings()).unwrap();
        let mut client = driver.connect(&self.cluster, &self.cluster.nodes[1]).await.unwrap();
        let before = self.led.load(Ordering::Relaxed);
        let request = Request { f: Function::Write, key: "x".into(), value: Value::Int(7) };
        let reply = client.request(&request).await;
        (reply, self.led.load(Ordering::Relaxed) > before)
    }

    /// Across the cut nobody is asked; a write that was refused has surely failed.
    async fn check(&self, leader: Json) {
        assert_eq!(self.write(leader.clone()).await, (Reply::Ok(Value::Nil), true), "{leader}");
        self.cluster.barrier.set([("n1".into(), "n2".into()), ("n1".into(), "n3".into())]);
        let (reply, asked) = self.write(leader.clone()).await;
        assert!(matches!(&reply, Reply::Fail(_)) && !asked, "{leader}: {reply:?}");
        self.cluster.barrier.set([]);
    }
}

#[tokio::test]
async fn rqlite_redirects() {
    let store = Store::new(|leader| {
        let location = format!("location: http://{leader}/db/execute?timings\r\n");
        answer("301 Moved Permanently", &location, "")
    });
    store.await.check(json!({ "redirect": [301, 307] })).await;
}

#[tokio::test]
async fn hashicorp_raft_names_the_leader_or_only_says_that_it_is_another() {
    let store = Store::new(|leader| {
        let body = format!(r#"{{"error":"node is not the leader","leader":"{leader}"}}"#);
        answer("500 Internal Server Error", &format!("x-leader: {leader}\r\n"), &body)
    });
    let store = store.await;
    let refusal = json!({ "status": 500, "contains": "not the leader" });
    for (field, way) in [
        ("address", json!("/leader")),
        ("address", json!({ "header": "X-Leader" })),
        ("ask", json!("primary")),
        ("ask", json!("all")),
    ] {
        let mut leader = refusal.clone();
        leader[field] = way;
        store.check(leader).await;
    }
}

#[tokio::test]
async fn raftexample_refuses_without_a_word() {
    let store = Store::new(|_| answer("503 Service Unavailable", "", "")).await;
    store.check(json!({ "status": 503, "ask": "all" })).await;
}

#[tokio::test]
async fn what_the_database_said_is_quoted() {
    let store = Store::new(|_| answer("421 Misdirected", "", r#"{"leader":"10.9.9.9:1"}"#)).await;
    let (reply, _) = store.write(json!({ "status": 421, "address": "/leader" })).await;
    let Reply::Fail(why) = reply else { panic!("{reply:?}") };
    assert!(
        why.starts_with("not leader: n2: 421 {\"leader\"") && why.contains("not a node of this"),
        "{why}"
    );
}

/// n1 is dead, the client's n2 rejects everything, and n3 is the leader.
async fn after_failover(dead_port: u16, ask: &str) -> (HttpDriver, Cluster) {
    let Store { mut cluster, .. } = Store::new(|_| answer("503 Unavailable", "", "follower")).await;
    cluster.nodes[2].port = cluster.nodes[0].port.replace(dead_port);
    (HttpDriver::new(&section(json!({ "status": 503, "ask": ask })), &settings()).unwrap(), cluster)
}

/// With a new client, as after a timeout.
async fn at_n2((driver, cluster): &(HttpDriver, Cluster), f: Function) -> Reply {
    let mut client = driver.connect(cluster, &cluster.nodes[1]).await.unwrap();
    client.request(&Request { f, key: "x".into(), value: 7.into() }).await
}

#[tokio::test]
async fn clients_leave_a_dead_leader() {
    for ask in ["all", "primary"] {
        let paused = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = paused.local_addr().unwrap().port();
        let store = after_failover(port, ask).await;
        let _open = tokio::select! {
            accepted = paused.accept() => accepted.ok(),
            _ = at_n2(&store, Function::Write) => None,
        };
        let next = tokio::time::timeout(Duration::from_secs(2), at_n2(&store, Function::Write));
        assert_eq!(next.await, Ok(Reply::Ok(Value::Nil)), "{ask}");

        let crashed = tokio::net::TcpSocket::new_v4().unwrap();
        crashed.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let mut store = after_failover(crashed.local_addr().unwrap().port(), ask).await;
        store.1.surroundings.timeout = Duration::from_secs(60);
        assert_eq!(at_n2(&store, Function::Write).await, Reply::Ok(Value::Nil), "{ask}");
    }
}

#[tokio::test]
async fn an_indeterminate_write_is_not_sent_to_another_node() {
    let store = after_failover(serve(String::new(), Arc::default()).await, "all").await;
    assert!(matches!(at_n2(&store, Function::Write).await, Reply::Info(_)));
    assert_eq!(at_n2(&store, Function::Write).await, Reply::Ok(Value::Nil));
}

#[tokio::test]
async fn a_rejected_replica_read_is_not_forwarded() {
    let Store { cluster, led } = Store::new(|_| answer("200 OK", "", "follower")).await;
    let mut section = section(json!({ "contains": "follower", "ask": "all" }));
    let store = |section: &Json| (HttpDriver::new(section, &settings()).unwrap(), cluster.clone());
    let reply = at_n2(&store(&section), Function::ReplicaRead).await;
    assert!(matches!(&reply, Reply::Fail(why) if why.starts_with(NOT_LEADER)), "{reply:?}");
    section["replica-read"] = section["read"].clone();
    assert_eq!(at_n2(&store(&section), Function::ReplicaRead).await, Reply::Ok("follower".into()));
    assert_eq!(led.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_forwarded_request_keeps_its_ids_and_is_reported_without_credentials() {
    let Store { cluster, .. } = Store::new(|_| answer("503 Unavailable", "", "")).await;
    let mut section = section(json!({ "status": 503, "ask": "primary" }));
    section["write"]["headers"] = json!({ "X-Id": "{client}-{request}", "X-Api-Key": "hush" });
    let own_name = BTreeMap::from([("client".into(), "mine".into())]);
    for (settings, client) in [(settings(), "3"), (own_name, "mine")] {
        let store = (HttpDriver::new(&section, &settings).unwrap(), cluster.clone());
        let ids = Ids { client: 3, request: 9 };
        let (_, all) = exchange::attempt(ids, at_n2(&store, Function::Write)).await;
        let all = all.iter().map(|it| (&*it.node, &it.request, it.response.as_deref().unwrap()));
        let request = &format!("PUT /x [x-id: {client}-9] 7");
        assert_eq!(
            Vec::from_iter(all),
            [("n2", request, "503"), ("n1", request, r#"200 {"leads":true}"#)]
        );
    }
}
