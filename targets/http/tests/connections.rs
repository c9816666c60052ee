//! Which connection a request takes, and what is known of it when that fails.

use std::time::Duration;

use tokio::net::TcpStream;
use tokio::task::JoinHandle;

use super::*;

/// A server whose every step the test takes itself, and the driver of its clients.
struct Scene {
    listener: TcpListener,
    driver: HttpDriver,
}

impl Scene {
    async fn new() -> Scene {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let config = config(listener.local_addr().unwrap().port());
        Scene { listener, driver: HttpDriver::new(&config, &settings()).unwrap() }
    }

    /// Lets a new client begin an operation.
    async fn begin(&self, f: Function) -> JoinHandle<Reply> {
        let cluster = cluster();
        let mut client = self.driver.connect(&cluster, &cluster.nodes[0]).await.unwrap();
        let request = Request { f, key: "x".into(), value: Value::Int(1) };
        tokio::spawn(async move { soon(client.request(&request)).await })
    }

    /// The next new connection, once a request has come on it.
    async fn asked(&self) -> TcpStream {
        let (mut stream, _) = soon(self.listener.accept()).await.unwrap();
        assert!(heard(&mut stream).await.contains("/kv/x"));
        stream
    }

    /// A new connection over which a write has succeeded.
    async fn used(&self) -> TcpStream {
        let write = self.begin(Function::Write).await;
        let mut stream = self.asked().await;
        stream.write_all(EMPTY_200.as_bytes()).await.unwrap();
        assert!(matches!(write.await.unwrap(), Reply::Ok(_)));
        stream
    }
}

async fn soon<T>(work: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(30), work).await.expect("it does not hang")
}

/// What comes next; nothing if the client has closed the connection.
async fn heard(stream: &mut TcpStream) -> String {
    let mut bytes = Vec::with_capacity(4096);
    soon(stream.read_buf(&mut bytes)).await.unwrap();
    String::from_utf8(bytes).unwrap()
}

#[tokio::test]
async fn a_write_that_is_lost_on_a_kept_connection_is_not_sent_again() {
    let scene = Scene::new().await;
    let mut kept = scene.used().await;
    let write = scene.begin(Function::Write).await;
    assert!(heard(&mut kept).await.starts_with("PUT"));
    drop(kept);
    let reply = write.await.unwrap();
    assert!(matches!(&reply, Reply::Info(why) if why.starts_with("no response from")), "{reply:?}");
}

#[tokio::test]
async fn a_connection_that_the_server_has_closed_costs_no_operation() {
    let scene = Scene::new().await;
    let mut kept = scene.used().await;
    kept.shutdown().await.unwrap();
    assert_eq!(heard(&mut kept).await, "");
    scene.used().await;
}

#[tokio::test]
async fn a_request_that_is_given_up_closes_its_connection() {
    let scene = Scene::new().await;
    let write = scene.begin(Function::Write).await;
    let mut stream = scene.asked().await;
    write.abort();
    assert_eq!(heard(&mut stream).await, "");
}

#[tokio::test]
async fn writes_that_wait_hold_up_no_read() {
    let scene = Scene::new().await;
    let mut waiting = Vec::new();
    for _ in 0..50 {
        waiting.push((scene.begin(Function::Write).await, scene.asked().await));
    }
    let read = scene.begin(Function::Read).await;
    let chunked =
        "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1\r\n{\r\n1\r\n}\r\n0\r\n\r\n";
    scene.asked().await.write_all(chunked.as_bytes()).await.unwrap();
    assert_eq!(read.await.unwrap(), Reply::Ok(Value::Nil));
    assert!(waiting.iter().all(|(write, _)| !write.is_finished()));
}
