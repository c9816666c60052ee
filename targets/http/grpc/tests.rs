//! The driver against a scripted HTTP/2 server on loopback.

use std::collections::BTreeMap;
use std::sync::Mutex;

use h2::Reason;
use prost::Message;
use serde_json::json;
use splitbrain_checkers::history::{Function, Value};
use tokio::net::TcpListener;

use super::*;
use crate::driver::{Cluster, Driver, Node, Reply, Request};
use crate::exchange::{self, Ids};
use crate::http::HttpDriver;

const SERVICE: &str = "\u{feff}syntax = 'proto3';\r\npackage kv;\r
import 'api/types.proto';
import 'google/api/annotations.proto';
service Store {
  rpc Get(Item) returns (Item) { option (google.api.http) = { get: '/kv' }; }
  rpc Put(Item) returns (Item);
  rpc Watch(Item) returns (stream Item);
}";
const TYPES: &str = "syntax = 'proto3'; package kv;
import 'google/protobuf/any.proto';
import 'google/protobuf/wrappers.proto';
enum Level { STRONG = 0; STALE = 1; }
message Item {
  string key = 1 [(gogoproto.nullable) = false];
  string text = 2;
  int64 number = 3;
  bool is_found = 4;
  bytes data = 5;
  Level level = 6;
  optional uint64 version = 7;
  repeated Item items = 8;
  map<string, google.protobuf.StringValue> labels = 9;
  google.protobuf.Any details = 10;
}";

#[derive(Clone)]
enum Script {
    Ok(Json),
    Status(u16, &'static str),
    Reset(Reason),
    WithoutStatus,
    WithoutMessage,
}

struct Store {
    directory: tempfile::TempDir,
    section: Json,
    /// The version of server reflection that it serves.
    reflection: Option<&'static str>,
    received: Arc<Mutex<Vec<Json>>>,
}

impl Store {
    fn new() -> Store {
        let directory = tempfile::tempdir().unwrap();
        let api = directory.path().join("api");
        std::fs::create_dir(&api).unwrap();
        std::fs::write(api.join("kv.proto"), SERVICE).unwrap();
        std::fs::write(api.join("types.proto"), TYPES).unwrap();
        let section = json!({
            "port": 1,
            "proto": api.join("kv.proto"),
            "read": {
                "method": "kv.Store/Get", "body": { "key": "{key}" },
                "value": { "pointer": "/number" }, "missing": "NOT_FOUND"
            },
            "write": { "method": "kv.Store.Put", "body": { "key": "{key}", "text": "{value}" }, "fail": "Aborted" }
        });
        Store { directory, section, reflection: None, received: Arc::default() }
    }

    fn driver(&self) -> Result<HttpDriver, String> {
        let settings = BTreeMap::from([("flag".into(), "true".into())]);
        HttpDriver::compile(Protocol::Grpc, &self.section, &settings)
            .map_err(|it| crate::mistakes_text(&it))
    }

    async fn serve(&self, script: Script) -> u16 {
        let pool = descriptors::load(&json!(self.directory.path().join("api/kv.proto"))).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let server =
            Server { pool, script, reflection: self.reflection, received: self.received.clone() };
        tokio::spawn(async move {
            let mut connection =
                h2::server::handshake(listener.accept().await.unwrap().0).await.unwrap();
            while let Some(Ok((request, response))) = connection.accept().await {
                tokio::spawn(server.clone().respond(request, response));
            }
        });
        port
    }

    /// One operation at the first of these nodes.
    async fn run<const N: usize>(&self, f: Function, scripts: [Script; N]) -> Reply {
        let mut nodes = Vec::new();
        for (index, script) in (1..).zip(scripts) {
            let (name, port) = (format!("n{index}").into(), Some(self.serve(script).await));
            nodes.push(Node { name, index, ip: [127, 0, 0, 1].into(), port });
        }
        let cluster = Cluster::new(nodes, BTreeMap::new());
        let mut client = self.driver().unwrap().connect(&cluster, &cluster.nodes[0]).await.unwrap();
        client.request(&Request { f, key: "k".into(), value: 7.into() }).await
    }
}

#[derive(Clone)]
struct Server {
    pool: DescriptorPool,
    script: Script,
    reflection: Option<&'static str>,
    received: Arc<Mutex<Vec<Json>>>,
}

impl Server {
    async fn respond(
        self,
        mut request: hyper::Request<h2::RecvStream>,
        mut response: h2::server::SendResponse<hyper::body::Bytes>,
    ) {
        let body = request.body_mut().data().await.unwrap().unwrap().split_off(5);
        let item = self.pool.get_message_by_name("kv.Item").unwrap();
        let (message, status) = match request.uri().path().strip_prefix("/grpc.reflection.") {
            Some(rest) if rest.split('.').next() == self.reflection => {
                (Some(self.reflect(&body)), Some((0, "")))
            }
            Some(_) => (None, Some((12, "unknown service"))),
            None => {
                self.received
                    .lock()
                    .unwrap()
                    .extend(json::decode(item.clone(), &body).unwrap().set_fields);
                match self.script {
                    Script::Ok(json) => (Some(json::encode(item, json).unwrap()), Some((0, ""))),
                    Script::Status(code, message) => (None, Some((code, message))),
                    Script::Reset(reason) => return response.send_reset(reason),
                    Script::WithoutStatus => (Some(Vec::new()), None),
                    Script::WithoutMessage => (None, Some((0, ""))),
                }
            }
        };
        let mut stream = response.send_response(hyper::Response::new(()), false).unwrap();
        if let Some(message) = message {
            let frame = [&message.len().to_be_bytes()[3..], &message].concat();
            stream.send_data(frame.into(), false).unwrap();
        }
        let mut trailers = HeaderMap::new();
        if let Some((code, message)) = status {
            trailers.insert("grpc-status", code.into());
            trailers.insert("grpc-message", message.parse().unwrap());
        }
        stream.send_trailers(trailers).unwrap();
    }

    /// Sends one file at a time.
    fn reflect(&self, request: &[u8]) -> Vec<u8> {
        let request = reflection::Request::decode(request).unwrap();
        let service = self.pool.get_service_by_name(request.file_containing_symbol());
        let file = service
            .map(|it| it.parent_file())
            .or(self.pool.get_file_by_name(request.file_by_filename()));
        let found =
            file.map(|it| reflection::Found { files: vec![it.file_descriptor_proto().clone()] });
        reflection::Response { found }.encode_to_vec()
    }
}

#[tokio::test]
async fn placeholders_get_the_type_of_their_field() {
    let mut store = Store::new();
    store.section["write"]["body"] = json!({
        "data": "{key|base64}", "number": "{value|text}", "isFound": "{flag}", "level": "STALE",
        "items": [{ "text": "{value}" }], "labels": { "{key}": "{value}" }
    });
    assert_eq!(store.run(Function::Write, [Script::Ok(json!({}))]).await, Reply::Ok(Value::Nil));
    let expected = json!({
        "data": "aw==", "number": 7, "is_found": true, "level": "STALE",
        "items": [{ "text": "7" }], "labels": { "k": "7" }
    });
    assert_eq!(*store.received.lock().unwrap(), [expected]);
}

#[tokio::test]
async fn an_unset_field_is_absent_and_has_its_default_value() {
    let mut store = Store::new();
    for (missing, found, value) in [
        (json!({ "absent": "/is_found" }), json!({ "is_found": true }), 0),
        (json!({ "pointer": "/is_found", "equals": false }), json!({ "is_found": true }), 0),
        (json!({ "pointer": "/level", "equals": "STRONG" }), json!({ "level": 1 }), 0),
        (json!({ "absent": "/items" }), json!({ "items": [{}] }), 0),
        (json!({ "absent": "/version" }), json!({ "version": 0 }), 0),
        (json!({ "pointer": "/number", "equals": 0 }), json!({ "number": i64::MAX }), i64::MAX),
    ] {
        store.section["read"]["missing"] = missing.clone();
        let read = |script| store.run(Function::Read, [script]);
        assert_eq!(read(Script::Ok(json!({}))).await, Reply::Ok(Value::Nil), "{missing}");
        assert_eq!(read(Script::Ok(found)).await, Reply::Ok(value.into()), "{missing}");
        assert!(matches!(read(Script::Status(14, "{}")).await, Reply::Fail(_)), "{missing}");
    }
}

#[tokio::test]
async fn a_write_fails_only_by_a_listed_status_or_a_refused_stream() {
    let store = Store::new();
    let write = |script| store.run(Function::Write, [script]);
    assert_eq!(
        write(Script::Status(10, "100%25 busy")).await,
        Reply::Fail("ABORTED 100% busy".into())
    );
    assert!(matches!(write(Script::Reset(Reason::REFUSED_STREAM)).await, Reply::Fail(_)));
    let unlisted = (1..=9).chain(11..=17).chain([200]).map(|code| Script::Status(code, ""));
    let broken = [Script::Reset(Reason::CANCEL), Script::WithoutStatus, Script::WithoutMessage];
    for script in unlisted.chain(broken) {
        store.received.lock().unwrap().clear();
        let reply = write(script).await;
        assert!(matches!(reply, Reply::Info(_)), "{reply:?}");
        assert_eq!(store.received.lock().unwrap().len(), 1);
    }
    assert_eq!(store.run(Function::Read, [Script::Status(5, "")]).await, Reply::Ok(Value::Nil));
}

#[tokio::test]
async fn a_rejected_call_is_forwarded_and_reported() {
    let mut store = Store::new();
    store.section["leader"] = json!({ "status": 9, "contains": "not leader", "ask": "all" });
    let write =
        store.run(Function::Write, [Script::Status(9, "not leader"), Script::Ok(json!({}))]);
    let (reply, exchanges) = exchange::attempt(Ids::fresh(), write).await;
    assert_eq!(reply, Reply::Ok(Value::Nil));
    assert_eq!(exchanges[0].response.as_deref(), Some("FAILED_PRECONDITION not leader"));
    assert_eq!(exchanges[1].request, r#"kv.Store/Put {"key":"k","text":7}"#);
    assert!(exchanges[1].response.as_ref().unwrap().starts_with("OK {"));
}

#[tokio::test]
async fn reflection_replaces_the_proto_file_and_its_validation() {
    let mut store = Store::new();
    store.section.as_object_mut().unwrap().remove("proto");
    for (version, method, pointer, expected) in [
        (Some("v1"), "kv.Store/Get", "/number", "Ok(Int(3))"),
        (Some("v1alpha"), "kv.Store/Get", "/number", "Ok(Int(3))"),
        (None, "kv.Store/Get", "/number", "set `proto`"),
        (Some("v1"), "Store/Get", "/number", "no service `Store`"),
        (Some("v1"), "kv.Store/Get", "/nr", "read.value.pointer: `kv.Item` has no field `nr`"),
    ] {
        store.reflection = version;
        store.section["read"]["method"] = method.into();
        store.section["read"]["value"]["pointer"] = pointer.into();
        let reply = store.run(Function::Read, [Script::Ok(json!({ "number": 3 }))]).await;
        assert!(format!("{reply:?}").contains(expected), "{reply:?}");
        assert!(matches!(reply, Reply::Ok(_) | Reply::Broken(_)), "{reply:?}");
    }
}

#[test]
fn a_request_that_contradicts_the_proto_file_is_rejected() {
    for (field, json, expected) in [
        ("method", json!("kv.Store/Gett"), "accepted: kv.Store/Get, kv.Store/Put"),
        ("method", json!("kv.Store/Watch"), "streaming"),
        ("method", json!("Get"), "package.Service/Method"),
        (
            "body",
            json!({ "items": [{ "kee": "{key}" }] }),
            "read.body.items.0.kee: `kv.Item` has no",
        ),
        ("body", json!({ "data": "{key}" }), "{key|base64}"),
        ("body", json!({ "number": "{key}" }), "int64"),
        ("body", json!({ "key": "{key}", "level": "WEAK" }), "STRONG, STALE"),
        ("body", json!(r#"{"key": "{key}"}"#), "a map with the fields"),
        ("missing", json!(404), "not a gRPC status"),
        ("missing", json!([{ "not": { "present": "/isFound" } }]), "no field `isFound`"),
        ("missing", json!({ "pointer": "/number", "equals": "0" }), "int64"),
        ("missing", json!({ "pointer": "/level", "equals": 0 }), "STRONG, STALE"),
        ("value", json!({}), "needs a pointer"),
        ("value", json!({ "pointer": "/data" }), "decode: base64"),
        ("value", json!({ "pointer": "/items/text" }), "list indexes"),
    ] {
        let mut store = Store::new();
        store.section["read"][field] = json;
        let error = store.driver().err().unwrap_or_default();
        assert!(error.contains(expected), "{expected}: {error}");
    }
    let mut store = Store::new();
    store.section["leader"] = json!({ "present": "/hint", "ask": "all" });
    assert!(store.driver().err().unwrap().starts_with("leader.present"));
}

#[test]
fn an_error_in_an_import_names_the_file() {
    let mut store = Store::new();
    let types = store.directory.path().join("api/types.proto");
    let main = store.section["proto"].clone();
    store.section["proto"] = json!([types, main]);
    assert_eq!(store.driver().err(), None);
    store.section["proto"] = main;
    assert_eq!(proto_files(&store.section).unwrap()[1], types);
    for (text, expected) in [("\nmessage {", "types.proto:2:"), ("import 'kv.proto';", "cycle")] {
        std::fs::write(&types, text).unwrap();
        let error = store.driver().err().unwrap();
        assert!(error.contains(expected), "{error}");
    }
    std::fs::remove_file(types).unwrap();
    assert!(store.driver().err().unwrap().contains("not found: api/types.proto"));
}

#[tokio::test]
async fn a_response_with_an_error_is_no_missing_key() {
    let mut store = Store::new();
    store.section["read"]["ok"] = json!({ "absent": "/text" });
    let busy = || [Script::Ok(json!({ "text": "busy" }))];
    for missing in
        [json!({ "absent": "/is_found" }), json!({ "pointer": "/is_found", "equals": false })]
    {
        store.section["read"]["missing"] = missing;
        assert_eq!(store.run(Function::Read, [Script::Ok(json!({}))]).await, Reply::Ok(Value::Nil));
        assert!(matches!(store.run(Function::Read, busy()).await, Reply::Fail(_)));
    }
    store.section["read"]["missing"] = json!({ "pointer": "/text", "equals": "busy" });
    assert_eq!(store.run(Function::Read, busy()).await, Reply::Ok(Value::Nil));
}

#[tokio::test]
async fn a_leader_can_be_named_by_its_index() {
    let mut store = Store::new();
    store.section["leader"] = json!({ "present": "/number", "address": "/number" });
    let scripts = [Script::Ok(json!({ "number": 2 })), Script::Ok(json!({}))];
    assert_eq!(store.run(Function::Write, scripts).await, Reply::Ok(Value::Nil));
    assert_eq!(store.received.lock().unwrap().len(), 2);
}

#[test]
fn a_field_of_an_unknown_type_hides_no_other() {
    let store = Store::new();
    let pool = descriptors::load(&store.section["proto"]).unwrap();
    let any =
        prost_reflect::prost_types::Any { type_url: "x/trace.Span".into(), value: vec![8, 1] };
    // The fields 3 and 10.
    let bytes = [vec![24, 7, 82], any.encode_length_delimited_to_vec()].concat();
    let answer = json::decode(pool.get_message_by_name("kv.Item").unwrap(), &bytes).unwrap();
    assert_eq!(answer.json().unwrap()["number"], 7);
}

#[test]
fn copied_files_and_utf_16_are_read_and_editions_are_named() {
    let mut store = Store::new();
    let [main, types] = ["kv.proto", "types.proto"].map(|it| store.directory.path().join(it));
    std::fs::remove_dir_all(store.directory.path().join("api")).unwrap();
    std::fs::write(&main, Vec::from_iter(SERVICE.encode_utf16().flat_map(u16::to_le_bytes)))
        .unwrap();
    std::fs::write(&types, TYPES).unwrap();
    store.section["proto"] = json!([main, types]);
    assert_eq!(store.driver().err(), None);
    std::fs::write(&types, "edition = '2023';").unwrap();
    assert!(store.driver().err().unwrap().contains("Editions, which are not supported"));
}
