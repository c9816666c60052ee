//! The servers of a NATS cluster.
//!
//! Without the system account, a client learns their IDs from a request that every server responds to, and their
//! addresses from `connect_urls`, but not which address belongs to which ID.

use std::net::SocketAddr;
use std::time::Duration;

use async_nats::{Client, ServerInfo};
use futures::StreamExt;
use serde::Deserialize;
use tokio::time::timeout;

use super::{PORT, open};
use crate::driver::{Cluster, Node};
use crate::login::Login;
use crate::members::{CONNECT_LIMIT, Member, Roles, is_wildcard, split_address};

/// Every account may send it, for its own connections.
const SUBJECT: &str = "$SYS.REQ.ACCOUNT.PING.CONNZ";
/// The responses are complete after this long without another.
const SILENCE: Duration = Duration::from_secs(1);

#[derive(Deserialize)]
struct Response {
    server: Server,
}

#[derive(Deserialize)]
struct Server {
    id: String,
    /// The host of its listener.
    #[serde(default)]
    host: String,
    cluster: Option<String>,
    #[serde(default)]
    jetstream: bool,
}

pub async fn ask(login: &Login, cluster: &Cluster, node: &Node) -> Result<Vec<Member>, String> {
    let asked = node.endpoint(PORT);
    let client = &open(login, &asked.to_string(), CONNECT_LIMIT).await?.client();
    let info = client.server_info();
    let mut peers = Vec::new();
    if info.cluster.is_some() {
        peers = ping(client).await.map_err(|error| format!("{asked}: {SUBJECT}: {error}"))?;
        if !peers.iter().any(|server| server.id == info.server_id) {
            return Err(format!(
                "{asked}: no response; the user must be allowed to publish to {SUBJECT}"
            ));
        }
        // Gateways and leaf nodes pass the request on to other clusters.
        peers.retain(|server| server.cluster == info.cluster && server.id != info.server_id);
    }
    Ok(members(&info, &peers, asked, cluster.nodes.len()))
}

async fn ping(client: &Client) -> Result<Vec<Server>, async_nats::Error> {
    let inbox = client.new_inbox();
    let mut responses = client.subscribe(inbox.clone()).await?;
    client.publish_with_reply(SUBJECT, inbox, r#"{"limit":1}"#.into()).await?;
    let mut servers = Vec::new();
    while let Ok(Some(message)) = timeout(SILENCE, responses.next()).await {
        let response = serde_json::from_slice::<Response>(&message.payload);
        servers.extend(response.map(|response| response.server));
    }
    Ok(servers)
}

/// A server without JetStream only passes messages on.
fn roles(has_jetstream: bool) -> Roles {
    Roles::new(has_jetstream, has_jetstream, true)
}

/// The peers by ID, which shows exactly whether the `listed` nodes are all voters. If there are too few for that,
/// by address, so that the caller can find the rest.
fn members(info: &ServerInfo, peers: &[Server], asked: SocketAddr, listed: usize) -> Vec<Member> {
    let mut own = Member::asked("server", roles(info.jetstream), asked);
    own.status.cluster_id.clone_from(&info.cluster);
    let own = Member { id: Some(info.server_id.clone()), ..own };
    let by_id = |peer: &Server| {
        let host = if is_wildcard(&peer.host) { "" } else { &peer.host };
        Member {
            id: Some(peer.id.clone()),
            ..Member::new("server", roles(peer.jetstream), host, None)
        }
    };
    let voters = peers.iter().filter(|peer| peer.jetstream).count() + usize::from(info.jetstream);
    let by_address = by_address(info, peers.len(), asked).filter(|_| listed < voters.max(2));
    let peers = by_address.unwrap_or_else(|| peers.iter().map(by_id).collect());
    [own].into_iter().chain(peers).collect()
}

/// `None` unless each of the `count` peers has one address. A server lists itself first, and one that listens on
/// all interfaces has a URL for each.
fn by_address(info: &ServerInfo, count: usize, asked: SocketAddr) -> Option<Vec<Member>> {
    let mut urls = info.connect_urls.iter().filter_map(|url| split_address(url));
    let (own_host, _) = urls.next()?;
    let mut urls: Vec<(&str, u16)> = urls.collect();
    if urls.len() != count {
        urls.retain(|(host, _)| *host == own_host);
    }
    urls.sort_unstable();
    let reached = asked.ip().to_string();
    let member = |(host, port): &(&str, u16)| {
        Member::new(
            "server",
            Roles::ALL,
            if *host == own_host { &reached } else { host },
            Some(*port),
        )
    };
    (urls.len() == count).then(|| urls.iter().map(member).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::members::tests::lines;

    /// The two peers of the server at 127.0.0.1:4222.
    fn peers(urls: &[&str], listed: usize) -> Vec<String> {
        let connect_urls = urls.iter().map(|url| url.to_string()).collect();
        let info = ServerInfo {
            server_id: "A".into(),
            connect_urls,
            jetstream: true,
            ..ServerInfo::default()
        };
        let peer = |id: &str| {
            let server = serde_json::json!({ "name": "n", "host": "0.0.0.0", "id": id, "cluster": "c", "jetstream": true });
            serde_json::from_value(server).unwrap()
        };
        let mut all = lines(&members(
            &info,
            &["B", "C"].map(peer),
            "127.0.0.1:4222".parse().unwrap(),
            listed,
        ));
        assert_eq!(all.remove(0), "self server vdc 127.0.0.1:4222 id=A");
        all
    }

    #[test]
    fn peers_have_addresses_if_some_are_not_listed_and_each_has_one() {
        let by_id = ["server vdc :? id=B", "server vdc :? id=C"];
        let hosts = ["10.0.0.1:4222", "10.0.0.3:4222", "10.0.0.2:4222"];
        assert_eq!(peers(&hosts, 2), ["server vdc 10.0.0.2:4222", "server vdc 10.0.0.3:4222"]);
        assert_eq!(peers(&hosts, 3), by_id);
        let interfaces = [
            "10.0.0.1:4222",
            "[fd00::1]:4222",
            "[fd00::1]:4224",
            "10.0.0.1:4224",
            "10.0.0.1:4223",
            "[fd00::1]:4223",
        ];
        assert_eq!(
            peers(&interfaces, 1),
            ["server vdc 127.0.0.1:4223", "server vdc 127.0.0.1:4224"]
        );
        assert_eq!(peers(&[&hosts[..], &["10.0.1.1:4222", "10.0.1.2:4222"]].concat(), 1), by_id);
        assert_eq!(peers(&[], 1), by_id);
    }
}
