use mongodb::bson::{Document, doc};
use serde_json::json;

use super::{Servers, check_ids, driver};

/// Runs a command at port 27017, as soon as that succeeds. `account` is empty or `USER:PASSWORD@`.
async fn admin(servers: &Servers, account: &str, command: Document) {
    let url = format!("mongodb://{account}{}/?directConnection=true", servers.ip);
    let database = mongodb::Client::with_uri_str(url).await.unwrap().database("admin");
    let run = async || database.run_command(command.clone()).await.map_err(|it| it.to_string());
    servers.eventually(run).await;
}

#[tokio::test]
#[ignore = "long: make test-all"]
async fn mongodb_with_an_arbiter_and_a_hidden_member() {
    let mut servers = Servers::new(9);
    servers.run("echo secret > key && chmod 600 key").await;
    for port in 27017..27020 {
        servers.start(&format!(
            "mkdir {port} && exec mongod --replSet rs0 --keyFile key --bind_ip {{ip}} --port {port} \
             --dbpath {port} --nounixsocket --wiredTigerCacheSizeGB 0.25"
        ));
    }
    let host = |port: u16| format!("{}:{port}", servers.ip);
    let members = vec![
        doc! { "_id": 0, "host": host(27017) },
        doc! { "_id": 1, "host": host(27018), "arbiterOnly": true },
        doc! { "_id": 2, "host": host(27019), "hidden": true, "priority": 0, "votes": 0 },
    ];
    admin(&servers, "", doc! { "replSetInitiate": { "_id": "rs0", "members": members } }).await;
    let user = |name: &str, role: &str| doc! { "createUser": name, "pwd": name, "roles": [role] };
    admin(&servers, "", user("root", "root")).await;
    admin(&servers, "root:root@", user("monitor", "clusterMonitor")).await;
    admin(&servers, "root:root@", user("app", "readWriteAnyDatabase")).await;
    let login = |name: &str| driver("mongodb", json!({ "user": name, "password": name }));

    let (member, arbiter) = ("member 27017 votes data clients", "arbiter 27018 votes");
    let hidden = "hidden member 27019 data";
    let own = |summary: &str| format!("self {summary}");
    let monitor = login("monitor");
    let at_arbiter = async || servers.ask(&monitor, 27018).await;
    let at_arbiter = servers.eventually(at_arbiter).await;
    let summaries = Vec::from_iter(at_arbiter.iter().map(super::summary));
    assert_eq!(summaries[..2], [member.to_string(), own(arbiter)]);
    check_ids(&[
        at_arbiter,
        servers.expect(&monitor, 27017, &[&own(member), arbiter, hidden]).await,
        servers.expect(&monitor, 27019, &[member, arbiter, &own(hidden)]).await,
    ]);

    let app = login("app");
    let names = ["electionTimeoutMillis", "defaultWriteConcern.w"];
    assert_eq!(servers.options(&monitor, 27019, &names).await[0], "electionTimeoutMillis=10000");
    assert_eq!(
        servers.options(&app, 27017, &names).await,
        ["the login lacks the role `clusterMonitor`"]
    );
    servers.expect(&app, 27017, &[&own(member), arbiter]).await;
    let names_the_role = async || match servers.ask(&app, 27019).await {
        Err(error) if error.contains("`clusterMonitor`") => Ok(()),
        other => Err(format!("{other:?}")),
    };
    servers.eventually(names_the_role).await;
}
