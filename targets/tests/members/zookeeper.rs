use serde_json::Value as Json;

use super::{Servers, check_ids, driver};

fn start(servers: &mut Servers, id: u16, config: &str) {
    let common = "tickTime=500\ninitLimit=20\nsyncLimit=10\nadmin.enableServer=false";
    servers.write(&format!("{id}.cfg"), &format!("{common}\ndataDir=./{id}\n{config}"));
    servers.start(&format!(
        "mkdir {id} && echo {id} > {id}/myid && exec java -Xmx128m -XX:TieredStopAtLevel=1 \
         -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
         org.apache.zookeeper.server.quorum.QuorumPeerMain ./{id}.cfg"
    ));
}

/// Server 1 has its client port in its own file, where the others do not see it.
#[tokio::test]
#[ignore = "long: make test-all"]
async fn an_observer_does_not_vote() {
    let mut servers = Servers::new(6);
    let lines = "server.1={ip}:2881:3881\nserver.2={ip}:2882:3882;{ip}:2182\n\
                 server.200={ip}:2883:3883:observer;{ip}:2183\n";
    start(&mut servers, 1, &format!("{lines}clientPort=2181\nclientPortAddress={{ip}}"));
    start(&mut servers, 2, lines);
    start(&mut servers, 200, &format!("{lines}peerType=observer"));
    let driver = driver("zookeeper", Json::Null);
    let (second, observer) = ("participant 2182 votes data clients", "observer 2183 data clients");
    let at_first = ["self participant 2181 votes data clients", second, observer];
    let at_observer = ["participant ? votes data clients", second, &format!("self {observer}")];
    let responses = [
        servers.expect(&driver, 2181, &at_first).await,
        servers.expect(&driver, 2183, &at_observer).await,
    ];
    check_ids(&responses);
    assert!(responses[1].iter().any(|member| member.other_ports == [2881, 3881]), "{responses:?}");
}

#[tokio::test]
async fn a_standalone_server_reports_itself() {
    let mut servers = Servers::new(7);
    start(&mut servers, 1, "clientPort=2181\nclientPortAddress={ip}");
    let driver = driver("zookeeper", Json::Null);
    servers.expect(&driver, 2181, &["self standalone 2181 data clients"]).await;
}
