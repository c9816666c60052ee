use serde_json::{Value as Json, json};
use splitbrain_checkers::history::Value;
use splitbrain_targets::driver::Reply;

use super::{Servers, check_ids, driver};
use crate::support::replica_read;

/// A voter at 2379 and a learner at 2479.
async fn with_a_learner(program: &str, number: u8) {
    let mut servers = Servers::new(number);
    let command = |name: &str, port: u16, cluster: &str| {
        let (client, peer) =
            (format!("http://{{ip}}:{port}"), format!("http://{{ip}}:{}", port + 1));
        format!(
            "exec {program} --name {name} --listen-client-urls {client} --advertise-client-urls {client} \
             --listen-peer-urls {peer} --initial-advertise-peer-urls {peer} --initial-cluster {cluster}"
        )
    };
    let etcdctl = "ETCDCTL_API=3 etcdctl --endpoints {ip}:2379";
    let anonymous = driver("etcd", Json::Null);
    servers.start(&command("a", 2379, "a=http://{ip}:2380"));
    servers.run(&format!("{etcdctl} put k 7")).await;
    servers.run(&format!("{etcdctl} member add b --learner --peer-urls http://{{ip}}:2480")).await;
    let voter = "self member 2379 votes data clients";
    let unstarted = servers.expect(&anonymous, 2379, &[voter, "learner ? data"]).await;
    assert!(unstarted.iter().any(|member| member.other_ports == [2480]), "{unstarted:?}");

    let both = "a=http://{ip}:2380,b=http://{ip}:2480 --initial-cluster-state existing";
    servers.start(&command("b", 2479, both));
    check_ids(&[
        servers.expect(&anonymous, 2379, &[voter, "learner 2479 data"]).await,
        servers.expect(&anonymous, 2479, &["self learner 2479 data"]).await,
    ]);
    let cluster = servers.cluster(2479);
    let mut client = anonymous.connect(&cluster, &cluster.nodes[0]).await.unwrap();
    let has_data = async || match client.request(&replica_read("k")).await {
        Reply::Ok(Value::Int(7)) => Ok(()),
        other => Err(format!("{other:?}")),
    };
    servers.eventually(has_data).await;

    for step in
        ["user add root:root", "user grant-role root root", "user add app:hush", "auth enable"]
    {
        servers.run(&format!("{etcdctl} {step}")).await;
    }
    // A driver keeps its tokens by the node's name, which is the same here for both servers.
    let app = || driver("etcd", json!({ "user": "app", "password": "hush" }));
    servers.expect(&app(), 2379, &[voter, "learner 2479"]).await;
    servers.expect(&app(), 2479, &["self learner 2479"]).await;
    let mut client = app().connect(&cluster, &cluster.nodes[0]).await.unwrap();
    let reply = client.request(&replica_read("k")).await;
    assert!(matches!(&reply, Reply::Fail(error) if error.contains("learner")), "{reply:?}");
}

#[tokio::test]
async fn a_learner_has_data_unless_reads_need_a_login() {
    with_a_learner("etcd", 1).await;
}

#[tokio::test]
#[ignore = "long: make test-all"]
async fn a_learner_of_etcd_3_6() {
    with_a_learner("etcd-3.6", 2).await;
}
