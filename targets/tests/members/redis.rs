use serde_json::{Value as Json, json};

use super::{Servers, check_ids, driver};

fn server(port: u16, options: &str) -> String {
    format!(
        "exec redis-server --bind {{ip}} --bind-source-addr {{ip}} --port {port} --protected-mode no \
         --save '' --dbfilename {port}.rdb --repl-diskless-sync-delay 0 {options}"
    )
}

/// The servers have a password, and the sentinels none.
#[tokio::test]
#[ignore = "long: make test-all"]
async fn sentinels_are_found_from_every_address() {
    let mut servers = Servers::new(3);
    let login = "--requirepass hush --masterauth hush";
    let cli = "redis-cli -e -h {ip} -a hush";
    servers.start(&server(6379, login));
    servers.start(&server(6380, &format!("{login} --replicaof {{ip}} 6379")));
    servers.run(&format!("{cli} info replication | grep state=online")).await;
    for port in [5000, 5001] {
        let config = format!(
            "port {port}\nbind {{ip}}\nprotected-mode no\nsentinel announce-ip {{ip}}\n\
             sentinel monitor cache {{ip}} 6379 2\nsentinel auth-pass cache hush\n"
        );
        servers.write(&format!("{port}.conf"), &config);
        servers.start(&format!("exec redis-server {port}.conf --sentinel"));
    }
    let all = [
        (5000, "sentinel 5000 votes supporting"),
        (5001, "sentinel 5001 votes supporting"),
        (6379, "primary 6379 data clients"),
        (6380, "replica 6380 data clients"),
    ];
    let expect = async |target: &str, own: u16| {
        let mark = |port| if port == own { "self " } else { "" };
        let expected = all.map(|(port, summary)| format!("{}{summary}", mark(port)));
        let driver = driver(target, json!({ "password": "hush" }));
        servers.expect(&driver, own, &expected.each_ref().map(String::as_str)).await
    };
    check_ids(&[
        expect("redis-sentinel", 5000).await,
        expect("redis-replication", 5001).await,
        expect("redis-sentinel", 6379).await,
        expect("redis-replication", 6380).await,
    ]);

    let other = driver("redis-sentinel", json!({ "password": "hush", "group": "other" }));
    let unmonitored = ["self primary 6379 data clients", "replica 6380 data clients"];
    servers.expect(&other, 6379, &unmonitored).await;
    assert!(servers.ask(&other, 5000).await.unwrap_err().contains("No such master"));

    servers.run(&format!("{cli} acl setuser app on '>app' +@all -@admin resetchannels")).await;
    let app = driver("redis-replication", json!({ "user": "app", "password": "app" }));
    let error = servers.ask(&app, 6379).await.unwrap_err();
    assert!(error.contains("+subscribe &__sentinel__:hello"), "{error}");
    servers.run(&format!("{cli} acl setuser app '&__sentinel__:hello'")).await;
    servers.expect(&app, 6379, &[all[0].1, all[1].1, unmonitored[0], unmonitored[1]]).await;

    servers.run(&format!("{cli} acl setuser app +client resetchannels")).await;
    let members = servers.ask(&app, 6379).await.unwrap();
    assert_eq!(members.iter().filter(|member| member.roles.votes).count(), 2);
}

#[tokio::test]
async fn a_server_reports_its_sentinel_and_no_backup() {
    let mut servers = Servers::new(4);
    let driver = driver("redis-sentinel", Json::Null);
    let primary = "primary 6379 data clients";
    servers.start(&server(6379, ""));
    servers.expect(&driver, 6379, &[&format!("self {primary}")]).await;
    servers.start("exec redis-cli -h {ip} --replica");
    servers.run("redis-cli -h {ip} info replication | grep connected_slaves:1").await;
    servers.write(
        "sentinel.conf",
        "bind {ip}\nprotected-mode no\nsentinel monitor cache {ip} 6379 1\n",
    );
    servers.start("exec redis-server sentinel.conf --sentinel");
    let sentinel = "sentinel 26379 votes supporting";
    check_ids(&[
        servers.expect(&driver, 6379, &[&format!("self {primary}"), sentinel]).await,
        servers.expect(&driver, 26379, &[primary, &format!("self {sentinel}")]).await,
    ]);
}

#[tokio::test]
#[ignore = "long: make test-all"]
async fn a_cluster_has_primaries_and_replicas() {
    let mut servers = Servers::new(5);
    let cli = |port: u16, command: &str| format!("redis-cli -e -h {{ip}} -p {port} {command}");
    for port in 7000..7003 {
        servers.start(&server(
            port,
            &format!("--cluster-enabled yes --cluster-config-file {port}.conf"),
        ));
        servers.run(&cli(port, "cluster meet {ip} 7000")).await;
    }
    servers.run(&cli(7000, "cluster addslotsrange 0 99")).await;
    servers.run(&cli(7001, "cluster addslotsrange 100 16383")).await;
    servers.run(&cli(7002, &format!("cluster replicate $({})", cli(7001, "cluster myid")))).await;
    let driver = driver("redis", Json::Null);
    let expected = [
        "primary 7000 votes data clients",
        "primary 7001 votes data clients",
        "self replica 7002 votes data clients",
    ];
    servers.expect(&driver, 7002, &expected).await;
}
