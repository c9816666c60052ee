//! Who leads now, by the command `srvr` that every server answers.

use std::net::SocketAddr;
use std::time::Duration;

use splitbrain_checkers::history::Name;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::PORT;
use crate::driver::{Cluster, Node};
use crate::login::Login;
use crate::members::{Position, Replication, Status};

/// How long a server may take to answer.
const LIMIT: Duration = Duration::from_secs(3);

/// The server that says it leads; of two, which there are until a deposed one notices, that of
/// the later epoch.
pub async fn find(login: &Login, cluster: &Cluster) -> Result<Option<Name>, String> {
    let mut tasks = tokio::task::JoinSet::new();
    for node in cluster.nodes.clone() {
        let login = login.clone();
        tasks.spawn(async move {
            let answer = tokio::time::timeout(LIMIT, ask(&login, node.endpoint(PORT))).await;
            (node.name, answer.unwrap_or_else(|_| Err(std::io::ErrorKind::TimedOut.into())))
        });
    }
    let mut best: Option<(u64, Name)> = None;
    let mut errors = Vec::new();
    while let Some(joined) = tasks.join_next().await {
        match joined.map_err(|error| format!("leader discovery failed: {error}"))? {
            (name, Ok(answer)) => best = best.max(leads_in_epoch(&answer).map(|e| (e, name))),
            (name, Err(error)) => errors.push(format!("{name}: {error}")),
        }
    }
    if errors.len() == cluster.nodes.len() {
        return Err(format!("no node responded: {}", errors.join("; ")));
    }
    Ok(best.map(|(_, name)| name))
}

async fn ask(login: &Login, address: SocketAddr) -> std::io::Result<String> {
    let way = login.way_to(address).await?;
    let mut stream = TcpStream::connect(way.endpoint()).await?;
    stream.write_all(b"srvr").await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    Ok(answer)
}

/// `None` if `srvr` is disabled.
pub async fn status(login: &Login, address: SocketAddr) -> Option<Status> {
    let response = tokio::time::timeout(LIMIT, ask(login, address)).await.ok()?.ok()?;
    let field = |name: &str| response.lines().find_map(|it| it.strip_prefix(name)).map(str::trim);
    let replication = match field("Mode:")? {
        "leader" | "standalone" => Replication::Primary,
        "follower" | "observer" => Replication::Running,
        mode => Replication::Stopped(format!("its mode is {mode}; see its log")),
    };
    let zxid = field("Zxid: 0x").and_then(|it| u64::from_str_radix(it, 16).ok());
    let position = zxid.map(|offset| Position::new("", offset));
    Some(Status { replication: Some(replication), position, ..Status::default() })
}

/// What a server says of its version: `3.8.0`, without the revision of its source.
pub async fn version(login: &Login, node: &Node) -> Option<String> {
    let answer = tokio::time::timeout(LIMIT, ask(login, node.endpoint(PORT))).await.ok()?.ok()?;
    let version = answer.lines().find_map(|line| line.strip_prefix("Zookeeper version:"))?;
    version.trim().split(['-', ',']).next().map(str::to_string)
}

/// The epoch of a server that leads: the upper half of its last transaction's number.
fn leads_in_epoch(srvr: &str) -> Option<u64> {
    let field = |name: &str| srvr.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
    if field("Mode:")? != "leader" {
        return None;
    }
    let zxid = u64::from_str_radix(field("Zxid:")?.strip_prefix("0x")?, 16).ok()?;
    Some(zxid >> 32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_leader_leads() {
        let answer = |mode| format!("Zookeeper version: 3.8.0\nZxid: 0x30000000a\nMode: {mode}\n");
        assert_eq!(leads_in_epoch(&answer("leader")), Some(3));
        assert_eq!(leads_in_epoch(&answer("follower")), None);
        assert_eq!(leads_in_epoch("This ZooKeeper instance is not currently serving"), None);
    }
}
