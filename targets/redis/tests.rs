//! The driver against minimal RESP servers on loopback.

use std::time::Duration;

use serde_json::{Value as Json, json};
use splitbrain_checkers::history::{NOT_HELD, Value};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;
use crate::driver::{NOT_LEADER, UNSUPPORTED};
use crate::exchange::{self, Ids};

/// Starts a server that knows only these commands and no pipelining, and returns its port.
async fn serve(responses: &[(&str, &str)]) -> u16 {
    let lines = responses.iter().map(|(name, it)| (name.to_string(), format!("{it}\r\n")));
    let responses = BTreeMap::from_iter(lines);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let (responses, mut buffer) = (responses.clone(), [0; 1024]);
            tokio::spawn(async move {
                while let Ok(length @ 1..) = stream.read(&mut buffer).await {
                    let name = str::from_utf8(&buffer[..length]).unwrap().lines().nth(2).unwrap();
                    let response = responses.get(name).map_or("-ERR unknown command\r\n", |it| it);
                    stream.write_all(response.as_bytes()).await.unwrap();
                }
            });
        }
    });
    port
}

async fn leader() -> u16 {
    serve(&[("GET", "+5"), ("SET", "+OK")]).await
}

/// The reply to a client of n1, and its exchanges. The section has the first port.
async fn ask(mut section: Json, ports: &[u16], f: Function) -> (Reply, Vec<String>) {
    section["port"] = ports[0].into();
    let nodes = (1..).zip(ports).map(|(index, port)| Node {
        name: format!("n{index}").into(),
        index,
        ip: [127, 0, 0, 1].into(),
        port: (index > 1).then_some(*port),
    });
    let settings = [("read", "primary"), ("wait", "0")].map(|(name, it)| (name.into(), it.into()));
    let mut cluster = Cluster::new(nodes.collect(), settings.into());
    cluster.surroundings.timeout = Duration::from_secs(30);
    let driver = RedisDriver::new(&section, &cluster.settings).unwrap();
    let mut client = driver.connect(&cluster, &cluster.nodes[0]).await.unwrap();
    let request = Request { f, key: "k1".into(), value: 5.into() };
    let (reply, sent) = exchange::attempt(Ids::fresh(), client.request(&request)).await;
    let lines =
        sent.into_iter().map(|it| format!("{} {} {}", it.node, it.request, it.response.unwrap()));
    (reply, lines.collect())
}

#[tokio::test]
async fn get_and_set_suffice_and_other_commands_are_unsupported() {
    let ports = [leader().await];
    for read in [Function::Read, Function::ReplicaRead] {
        assert_eq!(ask(json!({}), &ports, read).await.0, Reply::Ok(5.into()));
    }
    let (reply, _) = ask(json!({}), &ports, Function::DELETE).await;
    assert!(matches!(&reply, Reply::Broken(why) if why.starts_with(UNSUPPORTED)), "{reply:?}");
}

#[tokio::test]
async fn only_a_server_with_readonly_redirects_because_it_lacks_the_key() {
    let leader = leader().await;
    let moved = format!("-MOVED 0 127.0.0.1:{leader}");
    for (readonly, expected) in
        [("+OK", NOT_HELD), ("-ERR what?", NOT_LEADER), (&moved, NOT_LEADER)]
    {
        let ports =
            [serve(&[("GET", &moved), ("SET", &moved), ("READONLY", readonly)]).await, leader];
        let (reply, _) = ask(json!({}), &ports, Function::ReplicaRead).await;
        assert!(matches!(&reply, Reply::Fail(why) if why.starts_with(expected)), "{reply:?}");
        let (_, sent) = ask(json!({}), &ports, Function::Write).await;
        assert_eq!(sent, [format!("n1 SET k1 5 {moved}"), "n2 SET k1 5 +OK".into()]);
    }
}

#[tokio::test]
async fn only_a_declared_rejection_is_resent_and_a_dead_node_is_skipped() {
    let dead = tokio::net::TcpSocket::new_v4().unwrap();
    dead.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let follower = serve(&[("SET", "-ERR not the leader")]).await;
    let ports = [follower, dead.local_addr().unwrap().port(), leader().await];
    let (reply, sent) = ask(json!({}), &ports, Function::Write).await;
    assert!(matches!(reply, Reply::Info(_)) && sent.len() == 1, "{reply:?}, {sent:?}");
    let section = json!({ "not-leader": "not the leader" });
    assert_eq!(ask(section.clone(), &ports, Function::Write).await.0, Reply::Ok(Value::Nil));
    let (reply, _) = ask(section, &ports[..2], Function::Write).await;
    assert!(matches!(&reply, Reply::Fail(why) if why.starts_with(NOT_LEADER)), "{reply:?}");
}

/// Each is allocated, and musl maps and unmaps large blocks one by one.
#[tokio::test]
async fn the_future_of_a_request_is_small() {
    let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
    let settings = [("read", "primary"), ("wait", "0")].map(|(name, it)| (name.into(), it.into()));
    let cluster = Cluster::new(vec![node.clone()], settings.into());
    let driver = RedisDriver::new(&json!({}), &cluster.settings).unwrap();
    let mut client = driver.connect(&cluster, &node).await.unwrap();
    let request = Request { f: Function::Read, key: "k1".into(), value: Value::Nil };
    let size = size_of_val(&*client.request(&request));
    assert!(size < 4096, "{size} bytes");
}
