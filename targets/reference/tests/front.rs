//! How requests are read, whatever the mode.

use serde_json::{Value, json};

use super::cluster::Cluster;
use crate::reference::bug::Bug;

#[tokio::test]
async fn a_key_is_the_same_in_a_path_and_in_a_body() {
    let cluster = Cluster::start("single", Bug::None).await;
    assert_eq!(cluster.write(1, "a%2F%C3%A4", 5).await, 200);
    let read = cluster.object(1, "register/a/ä", "read", Value::Null, &mut json!({})).await;
    assert_eq!(read, Ok(json!(5)));
}

#[tokio::test]
async fn a_wrong_request_is_no_missing_key_and_changes_nothing() {
    let cluster = Cluster::start("single", Bug::None).await;
    assert_eq!(cluster.read(1, "x/y").await, Err(400));
    assert_eq!(cluster.read(1, "%FF").await, Err(400));
    assert_eq!(cluster.write(1, "x/cas", 5).await, 400);
    let no_map = &mut json!("seen");
    assert_eq!(cluster.object(1, "register/x", "write", json!(5), no_map).await, Err(400));
    assert_eq!(cluster.read(1, "x").await, Err(404));
}
