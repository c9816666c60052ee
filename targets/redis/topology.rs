//! Who is a primary now, as every node says of itself.

use std::time::Duration;

use redis::{Cmd, FromRedisValue};
use splitbrain_checkers::history::Name;

use super::outcome::is_unknown_command;
use super::{PORT, open};
use crate::connecting::TimeToConnect;
use crate::driver::{Cluster, Node};
use crate::login::Login;
use crate::primary::{answers, best_answer};

/// How long a node may take to answer.
pub const LIMIT: Duration = Duration::from_secs(3);

/// In the error response of a server without cluster mode to a cluster command.
const STANDALONE: &str = "cluster support disabled";

/// What a primary says of itself, ordered by how much it stands for the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    slots: u32,
    /// After a failover the new primary's is higher than that of the deposed one.
    epoch: u64,
}

/// The primary with the most slots; of two with as many, the one that was elected last.
pub async fn primary(login: &Login, cluster: &Cluster) -> Result<Option<Name>, String> {
    let best = best_answer(cluster, |node| claim(login.clone(), node));
    let advise = |error: String| match is_unknown_command(&error) {
        true => {
            "the store does not support `CLUSTER NODES`. Give the target a `primary` command, or \
                 `primary: false`"
                .into()
        }
        false => error,
    };
    Ok(best.await.map_err(advise)?.map(|(_, name)| name))
}

/// Every node that claims slots.
pub async fn primaries(login: &Login, cluster: &Cluster) -> Result<Vec<Name>, String> {
    let claims = answers(cluster, |node| claim(login.clone(), node)).await?;
    Ok(claims.into_iter().filter_map(|(_, claim)| Some(claim?.1)).collect())
}

/// `None` for a replica.
async fn claim(login: Login, node: Node) -> Result<Option<(Claim, Name)>, String> {
    let mut command = redis::cmd("CLUSTER");
    command.arg("NODES");
    let claim = match ask::<String>(&login, &node.endpoint(PORT).to_string(), &command).await {
        Ok(answer) => own_claim(&answer),
        Err(error) if !error.contains(STANDALONE) => return Err(error),
        Err(error) => match standalone_role(&info(&login, &node).await?) {
            Some(role) => (role == "master").then_some(Claim { slots: 0, epoch: 0 }),
            None => return Err(error),
        },
    };
    Ok(claim.map(|claim| (claim, node.name)))
}

/// Rejects several nodes without cluster mode: replicas would reject all writes, and unrelated servers would
/// look inconsistent. A single primary works.
pub async fn require_cluster_mode(login: &Login, cluster: &Cluster) -> Result<(), String> {
    let infos = answers(cluster, |node| {
        let login = login.clone();
        async move { info(&login, &node).await }
    });
    let infos = infos.await.unwrap_or_default();
    let is_unusable = |role| cluster.nodes.len() > 1 || role != "master";
    let standalone =
        infos.iter().filter(|(_, info)| standalone_role(info).is_some_and(is_unusable));
    match standalone.map(|(node, _)| node).min_by_key(|node| node.index) {
        None => Ok(()),
        Some(node) => Err(format!(
            "Redis on {} ({}) has cluster support disabled. `redis` requires Redis Cluster \
             (cluster-enabled yes). As `--target` or `driver:`, use `redis-sentinel` if sentinels \
             manage these servers, or `redis-replication` for plain replication.",
            node.name,
            node.endpoint(PORT)
        )),
    }
}

/// The version that a server reports.
pub async fn version(login: &Login, node: &Node) -> Option<String> {
    let info = info(login, node).await.ok()?;
    // Valkey's `redis_version` is that of the Redis from which it was forked.
    field(&info, "valkey_version").or(field(&info, "redis_version")).map(str::to_string)
}

pub async fn info(login: &Login, node: &Node) -> Result<String, String> {
    ask(login, &node.endpoint(PORT).to_string(), &redis::cmd("INFO")).await
}

/// A field of the response to `INFO`.
pub fn field<'a>(info: &'a str, name: &str) -> Option<&'a str> {
    info.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':')).map(str::trim)
}

/// `master` or `slave` for a server without cluster mode.
fn standalone_role(info: &str) -> Option<&str> {
    let role = field(info, "role").filter(|role| ["master", "slave"].contains(role));
    role.filter(|_| field(info, "cluster_enabled") == Some("0"))
}

/// Sends one command over a connection of its own.
pub async fn ask<T: FromRedisValue>(
    login: &Login,
    address: &str,
    command: &Cmd,
) -> Result<T, String> {
    let answer = async {
        let mut connection = open(login, address, TimeToConnect::new(LIMIT)).await?;
        command.query_async(&mut connection).await.map_err(|error| format!("{address}: {error}"))
    };
    let late = |_| Err(format!("{address}: no response within {} s", LIMIT.as_secs()));
    tokio::time::timeout(LIMIT, answer).await.unwrap_or_else(late)
}

/// The node's own line of `CLUSTER NODES`:
/// `ID ADDRESS FLAGS PRIMARY PING PONG EPOCH LINK SLOT SLOT-SLOT ...`.
fn own_claim(nodes: &str) -> Option<Claim> {
    let fields = |line: &str| line.split_whitespace().map(str::to_string).collect::<Vec<_>>();
    let own = nodes
        .lines()
        .map(fields)
        .find(|fields| fields.get(2).is_some_and(|flags| flags.contains("myself")))?;
    if !own[2].split(',').any(|flag| flag == "master") {
        return None;
    }
    let epoch = own.get(6)?.parse().ok()?;
    let slots = own.iter().skip(8).filter_map(|range| slot_count(range)).sum();
    (slots > 0).then_some(Claim { slots, epoch })
}

/// `7`, `0-5460`; slots on the move (`[7->-ID]`) are counted where they are still held.
fn slot_count(range: &str) -> Option<u32> {
    let (low, high) = range.split_once('-').unwrap_or((range, range));
    let (low, high): (u32, u32) = (low.parse().ok()?, high.parse().ok()?);
    Some(high.checked_sub(low)? + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_speaks_for_itself() {
        let master = "a 10.0.0.2:6379@16379 master - 0 1 2 connected 5461-10922\n\
                      b 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-5460 [7->-a] 9000\n";
        assert_eq!(own_claim(master), Some(Claim { slots: 5462, epoch: 1 }));
        let replica = "c 10.0.0.3:6379@16379 myself,slave a 0 0 2 connected\n";
        assert_eq!(own_claim(replica), None);
        assert_eq!(own_claim("d 10.0.0.4:6379@16379 myself,master - 0 0 0 connected\n"), None);
        assert_eq!(own_claim(""), None);
    }

    #[test]
    fn the_one_elected_last_wins() {
        assert!(Claim { slots: 5461, epoch: 7 } > Claim { slots: 5461, epoch: 1 });
        assert!(Claim { slots: 5462, epoch: 2 } > Claim { slots: 5461, epoch: 7 });
    }
}
