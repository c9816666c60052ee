//! Stores that write at one node only, each with its own way to refuse elsewhere, as small servers.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;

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
            answer_next(&listener, &answer).await;
            count.fetch_add(1, Ordering::Relaxed);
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
        let config = json!({
            "port": 1,
            "write": { "method": "PUT", "url": "http://{address}/{key}", "body": "{value}" },
            "primary": { "method": "GET", "url": "http://{address}/status", "contains": "\"leads\":true" },
            "leader": leader
        });
        let driver = HttpDriver::new(&config, &settings()).unwrap();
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
