//! The members of a replica set, from its configuration or else from the handshake.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use mongodb::bson::{Document, deserialize_from_document, doc};
use mongodb::error::ErrorKind;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::account::Account;
use super::view::{Concerns, PORT, View};
use crate::driver::{Cluster, Node};
use crate::members::{CONNECT_LIMIT, Member, Position, Replication, Roles, Status, split_address};

/// The response to `isMaster`, which servers before 4.4.2 know too.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Handshake {
    /// `isdbgrid` at a mongos.
    msg: String,
    /// The server was started for a replica set, and is not a member of one.
    isreplicaset: bool,
    me: Option<String>,
    set_name: Option<String>,
    ismaster: bool,
    secondary: bool,
    #[serde(alias = "slaveDelay")]
    secondary_delay_secs: u64,
    last_write: Document,
    arbiter_only: bool,
    /// The members that can be elected, all of which vote.
    hosts: Vec<String>,
    /// The members of priority 0 that are not hidden. They may or may not vote.
    passives: Vec<String>,
    arbiters: Vec<String>,
}

impl Handshake {
    fn status(&self) -> Status {
        let replication = match self.ismaster {
            true => Replication::Primary,
            false => {
                Replication::running_if(self.secondary, "it is no secondary; see `rs.status()`")
            }
        };
        let written = self.last_write.get_document("opTime").and_then(|it| it.get_timestamp("ts"));
        let offset = written.ok().map(|it| u64::from(it.time) << 32 | u64::from(it.increment));
        Status {
            cluster_id: self.set_name.clone(),
            replication: (!self.arbiter_only).then_some(replication),
            position: offset.map(|offset| Position::new("", offset)),
            delay: Duration::from_secs(self.secondary_delay_secs),
            ..Status::default()
        }
    }
}

#[derive(Default, Deserialize)]
struct ShardList {
    shards: Vec<Shard>,
}

#[derive(Deserialize)]
struct Shard {
    /// `SET/HOST:PORT,...`
    host: String,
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

pub enum Failure {
    /// The server's error response to the command.
    Rejected(String),
    Other(String),
}

pub async fn ask(account: &Account, node: &Node) -> Result<Vec<Member>, String> {
    let address = node.endpoint(PORT);
    // The handshake needs no login, and an arbiter has no users.
    let anonymous = account.anonymous();
    let handshake: Handshake = match run(&anonymous, node, doc! { "isMaster": 1 }).await {
        Ok(handshake) => handshake,
        Err(Failure::Rejected(error) | Failure::Other(error)) => {
            return Err(format!("{address}: {error}"));
        }
    };
    let Some(own) = &handshake.me else {
        let mut members = alone(&handshake, address)?;
        if let Some(shards) = &mut members[0].status.shards {
            let list: ShardList =
                run(account, node, doc! { "listShards": 1 }).await.unwrap_or_default();
            shards.extend(
                list.shards.iter().filter_map(|it| Some(it.host.rsplit('/').next()?.into())),
            );
        }
        return Ok(members);
    };
    let account = if handshake.arbiter_only { &anonymous } else { account };
    let configs = match run(account, node, doc! { "replSetGetConfig": 1 }).await {
        Ok(ConfigResponse { config }) => config.members,
        Err(Failure::Rejected(error)) => implied(&handshake).ok_or_else(|| {
            format!("{address}: replSetGetConfig requires the role `clusterMonitor`: {error}")
        })?,
        Err(Failure::Other(error)) => return Err(format!("{address}: {error}")),
    };
    let mut members = Vec::from_iter(configs.iter().map(|config| member(config, own, address)));
    members.iter_mut().filter(|it| it.is_self).for_each(|it| it.status = handshake.status());
    Ok(members)
}

pub async fn run<T: DeserializeOwned>(
    account: &Account,
    node: &Node,
    command: Document,
) -> Result<T, Failure> {
    let mut cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
    // A view waits less than half of the timeout for its server.
    cluster.surroundings.timeout = 2 * CONNECT_LIMIT;
    let view = View::open(account, &cluster, None, &Concerns { write: None, read: None });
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
fn alone(handshake: &Handshake, address: SocketAddr) -> Result<Vec<Member>, String> {
    if handshake.isreplicaset {
        return Err(format!("{address}: the server has not joined a replica set, or was removed"));
    }
    let (kind, status) = match &*handshake.msg {
        "isdbgrid" => ("mongos", Status { shards: Some(Vec::new()), ..Status::default() }),
        _ => ("standalone", handshake.status()),
    };
    Ok(vec![Member { status, ..Member::asked(kind, Roles::NON_VOTER, address) }])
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
fn member(config: &MemberConfig, own: &str, asked: SocketAddr) -> Member {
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

    fn asked() -> SocketAddr {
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
