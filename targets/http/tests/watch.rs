//! The `watch` section of etcd's recipe against a scripted gateway.

use futures::{SinkExt, StreamExt};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{WebSocketStream, accept_async};

use super::*;

const CREATED: &str = r#"{"result":{"header":{"revision":"9"},"created":true}}"#;

fn section() -> Json {
    let recipe: Json = serde_yaml::from_str(crate::target("etcd").unwrap().recipe).unwrap();
    json!({ "port": 2379, "watch": recipe["http"]["watch"] })
}

async fn connect() -> (Box<dyn Client>, TcpListener) {
    let driver = HttpDriver::new(&section(), &settings()).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut cluster = cluster();
    cluster.nodes[0].port = Some(listener.local_addr().unwrap().port());
    (driver.connect_for("watch", &cluster, &cluster.nodes[0]).await.unwrap(), listener)
}

async fn ask(client: &mut Box<dyn Client>, f: &str, value: Json) -> Reply {
    let value = serde_json::from_value(value).unwrap();
    client.request(&Request { f: Function::from_name(f), key: "k".into(), value }).await
}

fn ok(value: Json) -> Reply {
    Reply::Ok(serde_json::from_value(value).unwrap())
}

async fn read_message(stream: &mut WebSocketStream<TcpStream>) -> Json {
    serde_json::from_slice(&stream.next().await.unwrap().unwrap().into_data()).unwrap()
}

/// Accepts one subscription and sends these messages. Returns the client's first message.
async fn accept(listener: &TcpListener, messages: &[&str]) -> (WebSocketStream<TcpStream>, Json) {
    let mut stream = accept_async(listener.accept().await.unwrap().0).await.unwrap();
    let create = read_message(&mut stream).await;
    for message in messages {
        stream.send(Message::text(*message)).await.unwrap();
    }
    (stream, create)
}

/// The responses until the subscription ends, and the reply after them.
async fn drain(client: &mut Box<dyn Client>) -> (Json, Reply) {
    let mut all = Vec::new();
    loop {
        match ask(client, "receive", Json::Null).await {
            Reply::Ok(Value::List(responses)) => all.extend(responses.iter().cloned()),
            last => return (json!(all), last),
        }
    }
}

#[tokio::test]
async fn messages_keep_their_order_boundaries_and_duplicates() {
    let (mut client, listener) = connect().await;
    // k/a = 7, then a deletion of k/b and a key outside the prefix.
    let put = r#"{"result":{"events":[{"kv":{"key":"ay9h","mod_revision":"5","value":"Nw=="}}]}}"#;
    let two = r#"{"result":{"events":[{"type":"DELETE","kv":{"key":"ay9i","mod_revision":"4"}},
        {"kv":{"key":"eC9h","mod_revision":"4","value":"Nw=="}}]}}"#;
    let progress = r#"{"result":{"header":{"revision":"9"},"watch_id":"-1"}}"#;
    let compacted = r#"{"result":{"header":{},"canceled":true,"compact_revision":"8"}}"#;
    let messages = [CREATED, put, progress, put, two, compacted, progress];
    let (reply, (mut stream, create)) =
        tokio::join!(ask(&mut client, "watch", json!(3)), accept(&listener, &messages));
    assert_eq!(reply, ok(json!(9)));
    let range = json!({ "key": "ay8=", "range_end": "azA=", "start_revision": 3 });
    assert_eq!(create, json!({ "create_request": range }));
    assert_eq!(ask(&mut client, "progress", Json::Null).await, ok(Json::Null));
    assert_eq!(read_message(&mut stream).await, json!({ "progress_request": {} }));
    let put = json!(["events", [[5, "a", 7]]]);
    let two = json!(["events", [[4, "b", null], [4, "x/a", 7]]]);
    let (responses, last) = drain(&mut client).await;
    assert_eq!(responses, json!([put, ["progress", 9], put, two, ["compacted", 8]]));
    assert!(matches!(last, Reply::Fail(_)), "{last:?}");
}

#[tokio::test]
async fn errors_end_a_subscription_and_malformed_events_end_the_run() {
    let canceled = r#"{"result":{"header":{"revision":"9"},"canceled":true}}"#;
    let no_revision = r#"{"result":{"events":[{"kv":{"key":"ay9h","value":"Nw=="}}]}}"#;
    for (more, is_broken) in [
        (&[][..], false),
        (&[canceled][..], false),
        (&[r#"{"error":{"message":"no leader"}}"#][..], false),
        (&[no_revision][..], true),
    ] {
        let (mut client, listener) = connect().await;
        let messages = [&[CREATED][..], more].concat();
        let (_, (stream, create)) =
            tokio::join!(ask(&mut client, "watch", Json::Null), accept(&listener, &messages));
        assert_eq!(create["create_request"].get("start_revision"), None);
        drop(stream);
        let (responses, last) = drain(&mut client).await;
        assert_eq!(matches!(last, Reply::Broken(_)), is_broken, "{last:?}");
        assert_eq!(responses[0][0] == "closed", !is_broken, "{responses}");
    }
}

#[tokio::test]
async fn a_rejected_subscription_fails() {
    let (mut client, listener) = connect().await;
    let denied = [r#"{"result":{"created":true,"canceled":true,"cancel_reason":"denied"}}"#];
    let (reply, _) = tokio::join!(ask(&mut client, "watch", json!(3)), accept(&listener, &denied));
    assert!(matches!(&reply, Reply::Fail(why) if why.contains("denied")), "{reply:?}");
    let missing = "HTTP/1.1 404 N\r\ncontent-length: 0\r\n\r\n";
    let (reply, _) =
        tokio::join!(ask(&mut client, "watch", json!(3)), answer_next(&listener, missing));
    assert!(matches!(&reply, Reply::Fail(why) if why.contains("404")), "{reply:?}");
}

#[tokio::test]
async fn a_write_reports_its_revision_and_the_keys_that_it_deleted() {
    let results = json!([
        { "response_put": {} },
        { "response_delete_range": {} },
        { "response_delete_range": { "deleted": "1" } },
    ]);
    for (header, expected) in
        [(json!({ "revision": "6" }), Some(json!([6, ["c"]]))), (json!({}), None)]
    {
        let body = json!({ "header": header, "succeeded": true, "responses": results }).to_string();
        let response = format!("HTTP/1.1 200 O\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        let (mut client, listener) = connect().await;
        let changes = json!([["a", 7], ["b", null], ["c", null]]);
        let (reply, sent) =
            tokio::join!(ask(&mut client, "batch", changes), answer_next(&listener, &response));
        assert!(sent.contains(r#"{"requestDeleteRange":{"key":"ay9i"}}"#), "{sent}");
        match expected {
            Some(result) => assert_eq!(reply, ok(result)),
            None => assert!(matches!(reply, Reply::Info(_)), "{reply:?}"),
        }
    }
}

#[test]
fn all_errors_of_the_section_are_reported_with_their_paths() {
    let mut section = section();
    let watch = &mut section["watch"];
    watch["write"].as_object_mut().unwrap().remove("deleted");
    watch["subscribe"]["create"] = json!({ "key": "{key}" });
    watch["subscribe"]["messages"]["events"].as_object_mut().unwrap().remove("key");
    let mistakes = HttpDriver::new(&section, &settings()).err().unwrap();
    let found: Vec<_> =
        mistakes.iter().map(|it| format!("{}: {}", it.path.join("."), it.message)).collect();
    let expected = [
        "watch.write: `deleted` is missing",
        "watch.subscribe.create: the request does not contain {from}",
        "watch.subscribe.messages.events: `key` is missing",
    ];
    assert_eq!(found, expected);
}
