//! The members of a replica set, from its configuration or else from the handshake.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;

use mongodb::bson::{Document, deserialize_from_document, doc};
use mongodb::error::ErrorKind;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::view::{Concerns, PORT, View};
use crate::driver::{Cluster, Node};
use crate::login::Login;
use crate::members::{CONNECT_LIMIT, Member, Roles, split_address};

/// The response to `isMaster`, which servers before 4.4.2 know too.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Handshake {
    /// `isdbgrid` at a mongos.
    msg: String,
    /// The server was started for a replica set, and is not a member of one.
    isreplicaset: bool,
    me: Option<String>,
    arbiter_only: bool,
    /// The members that can be elected, all of which vote.
    hosts: Vec<String>,
    /// The members of priority 0 that are not hidden. They may or may not vote.
    passives: Vec<String>,
    arbiters: Vec<String>,
}

#[derive(Deserialize)]
struct ConfigResponse {
    config: Config,
}

#[derive(Deserialize)]
struct Config {
    members: Vec<MemberConfig>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct MemberConfig {
    host: String,
    arbiter_only: bool,
    hidden: bool,
    votes: f64,
}

enum Failure {
    /// The server's error response to the command.
    Rejected(String),
    Other(String),
}

pub async fn ask(login: &Login, node: &Node) -> Result<Vec<Member>, String> {
    let address = node.address(PORT);
    // The handshake needs no login, and an arbiter has no users.
    let anonymous = Login { user: None, password: None, ..login.clone() };
    let handshake: Handshake = match run(&anonymous, node, doc! { "isMaster": 1 }).await {
        Ok(handshake) => handshake,
        Err(Failure::Rejected(error) | Failure::Other(error)) => {
            return Err(format!("{address}: {error}"));
        }
    };
    let Some(own) = &handshake.me else { return alone(&handshake, address) };
    let login = if handshake.arbiter_only { &anonymous } else { login };
    let configs = match run(login, node, doc! { "replSetGetConfig": 1 }).await {
        Ok(ConfigResponse { config }) => config.members,
        Err(Failure::Rejected(error)) => implied(&handshake).ok_or_else(|| {
            format!("{address}: replSetGetConfig requires the role `clusterMonitor`: {error}")
        })?,
        Err(Failure::Other(error)) => return Err(format!("{address}: {error}")),
    };
    Ok(configs.iter().map(|config| member(config, own, address)).collect())
}

async fn run<T: DeserializeOwned>(
    login: &Login,
    node: &Node,
    command: Document,
) -> Result<T, Failure> {
    let mut cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
    // A view waits less than half of the timeout for its server.
    cluster.surroundings.timeout = 2 * CONNECT_LIMIT;
    let view = View::open(login, &cluster, None, &Concerns { write: None, read: None });
    let view = view.map_err(Failure::Other)?;
    let response = view.client(&node.name).database("admin").run_command(command).await;
    let response = response.map_err(|error| match *error.kind {
        ErrorKind::Command(error) => Failure::Rejected(error.code_name),
        other => Failure::Other(other.to_string()),
    })?;
    deserialize_from_document(response).map_err(|error| Failure::Other(error.to_string()))
}

/// A server outside a replica set. A mongos counts as holding data, because final reads reach the shards only
/// through it.
fn alone(handshake: &Handshake, address: SocketAddrV4) -> Result<Vec<Member>, String> {
    if handshake.isreplicaset {
        return Err(format!("{address}: the server has not joined a replica set, or was removed"));
    }
    let kind = if handshake.msg == "isdbgrid" { "mongos" } else { "standalone" };
    Ok(vec![Member::asked(kind, Roles::NON_VOTER, address)])
}

/// The members that certainly vote. `None` if the handshake shows that there are others, unless it is that of an
/// arbiter, where no grant helps.
fn implied(handshake: &Handshake) -> Option<Vec<MemberConfig>> {
    let voters = || handshake.hosts.iter().chain(&handshake.arbiters);
    let is_complete =
        handshake.passives.is_empty() && voters().any(|it| Some(it) == handshake.me.as_ref());
    let config = |host: &String| MemberConfig {
        host: host.clone(),
        arbiter_only: handshake.arbiters.contains(host),
        hidden: false,
        votes: 1.0,
    };
    (is_complete || handshake.arbiter_only).then(|| voters().map(config).collect())
}

/// Its `host` identifies a member, because the handshake has no `_id`.
fn member(config: &MemberConfig, own: &str, asked: SocketAddrV4) -> Member {
    let votes = config.votes > 0.0;
    let (kind, roles) = match config {
        MemberConfig { arbiter_only: true, .. } => ("arbiter", Roles::new(votes, false, false)),
        MemberConfig { hidden: true, .. } => ("hidden member", Roles::new(votes, true, false)),
        _ => ("member", Roles::new(votes, true, true)),
    };
    let (host, port) = split_address(&config.host).unwrap_or((&config.host, PORT));
    let is_self = config.host == own;
    let port = if is_self { asked.port() } else { port };
    Member { id: Some(config.host.clone()), is_self, ..Member::new(kind, roles, host, Some(port)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::members::tests::lines;

    fn asked() -> SocketAddrV4 {
        "10.0.0.1:27017".parse().unwrap()
    }

    fn described(configs: &[MemberConfig], own: &str) -> Vec<String> {
        lines(&Vec::from_iter(configs.iter().map(|config| member(config, own, asked()))))
    }

    #[test]
    fn the_configuration_gives_the_roles() {
        let member = |host: &str, is_arbiter: bool, is_hidden: bool, votes: i32| {
            doc! { "_id": 0, "host": host, "arbiterOnly": is_arbiter, "buildIndexes": true,
            "hidden": is_hidden, "priority": 0.0, "tags": {}, "secondaryDelaySecs": 0_i64, "votes": votes }
        };
        let members = [
            member("a:27017", false, false, 1),
            member("b:27018", true, false, 1),
            member("c:27017", false, true, 1),
            member("d:27017", false, false, 0),
        ];
        let response = doc! { "config": { "_id": "rs0", "members": members.to_vec() }, "ok": 1.0 };
        let ConfigResponse { config } = deserialize_from_document(response).unwrap();
        let expected = [
            "self member vdc a:27017 id=a:27017",
            "arbiter v-- b:27018 id=b:27018",
            "hidden member vd- c:27017 id=c:27017",
            "member -dc d:27017 id=d:27017",
        ];
        assert_eq!(described(&config.members, "a:27017"), expected);
    }

    #[test]
    fn the_handshake_suffices_unless_it_shows_members_that_may_not_vote() {
        let implied_by = |more: Document| {
            let mut response =
                doc! { "hosts": ["a:27017"], "arbiters": ["b:27017"], "me": "a:27017" };
            response.extend(more);
            let configs = implied(&deserialize_from_document(response).unwrap())?;
            Some(described(&configs, "").join(", "))
        };
        let voters = "member vdc a:27017 id=a:27017, arbiter v-- b:27017 id=b:27017";
        assert_eq!(implied_by(doc! {}).unwrap(), voters);
        assert_eq!(implied_by(doc! { "passives": ["c:27017"] }), None);
        assert_eq!(implied_by(doc! { "me": "c:27017", "hidden": true }), None);
        let arbiter = doc! { "passives": ["c:27017"], "me": "b:27017", "arbiterOnly": true };
        assert_eq!(implied_by(arbiter).unwrap(), voters);
    }

    #[test]
    fn a_server_outside_a_replica_set_is_alone() {
        let reported = |response| {
            alone(&deserialize_from_document(response).unwrap(), asked()).map(|it| lines(&it))
        };
        let mongos = doc! { "ismaster": true, "msg": "isdbgrid" };
        assert_eq!(reported(mongos).unwrap(), ["self mongos -dc 10.0.0.1:27017"]);
        let standalone = doc! { "ismaster": true };
        assert_eq!(reported(standalone).unwrap(), ["self standalone -dc 10.0.0.1:27017"]);
        assert!(reported(doc! { "ismaster": false, "isreplicaset": true }).is_err());
    }
}
