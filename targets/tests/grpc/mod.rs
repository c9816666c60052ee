//! The grpc driver against etcd's own API, with the files of `splitbrain init grpc`.

use serde_json::{Value as Json, json};
use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Reply;

use crate::support::*;

const TEMPLATES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../src/cli/commands/init/templates");

/// The template's section with this login, for the settings of the built-in target.
pub fn section(login: Json) -> Json {
    let template = std::fs::read_to_string(format!("{TEMPLATES}/grpc.yaml")).unwrap();
    let mut section = serde_yaml::from_str::<Json>(&template).unwrap()["grpc"].take();
    let auth = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/grpc/auth.proto");
    section["proto"] = json!([format!("{TEMPLATES}/kv.proto"), auth]);
    section["variables"]["serializable"] =
        json!({ "from": "read", "map": { "linearizable": false } });
    section["token"] = json!({
        "method": "etcdserverpb.Auth/Authenticate", "body": { "name": "{user}", "password": "{password}" },
        "take": "/token", "send": { "token": "{token}" }
    });
    section.as_object_mut().unwrap().extend(login.as_object().unwrap().clone());
    section
}

#[tokio::test]
async fn etcd_has_the_same_data_and_leader_as_through_its_gateway() {
    let mut running = start("etcd", &[]).await;
    let (mut gateway, leader) = (running.client(0).await, running.primary().await);
    let grpc =
        splitbrain_targets::make_driver("grpc", &section(json!({})), &running.cluster.settings);
    running.driver = grpc.unwrap();
    assert_eq!(running.primary().await, leader);
    check_register(&running).await;
    check_concurrent_cas(&running).await;

    // Larger than the default flow-control window.
    let mut large = write("large", 0);
    large.value = Value::Text("v".repeat(200_000).into());
    let mut client = running.client(1).await;
    assert_eq!(client.request(&large).await, Reply::Ok(Value::Nil));
    for reader in [&mut gateway, &mut client] {
        assert!(reader.request(&read("large")).await == Reply::Ok(large.value.clone()));
    }

    // The idle connections notice the crash, so nothing is sent.
    running.stop(1);
    tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    let reply = client.request(&write("x", 1)).await;
    assert!(matches!(reply, Reply::Fail(_)), "{reply:?}");
}
