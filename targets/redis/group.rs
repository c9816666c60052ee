//! Checks that the sentinels' group is that of the nodes. Clients write to its primary, so another group would
//! send them to a server that the user has not confirmed.

use tokio::task::JoinSet;
use tokio::time::timeout;

use super::sentinels::{Location, Sentinels, connect_to};
use super::topology::{LIMIT, field, info};
use super::{PORT, members, node_address};
use crate::driver::Cluster;
use crate::login::Login;
use crate::members::Member;
use crate::primary::answers;

/// False only if neither the address nor the run ID of any server in the group is that of a node. Behind NAT,
/// only the IDs match.
pub async fn has_a_node(login: &Login, sentinels: &Sentinels, cluster: &Cluster) -> bool {
    let Ok(Some(group)) = timeout(LIMIT, members(login, sentinels, cluster)).await else {
        return true;
    };
    for Member { host, port, .. } in &group {
        let address = node_address(cluster, format!("{host}:{}", port.unwrap_or(PORT)));
        if cluster.nodes.iter().any(|node| node.endpoint(PORT).to_string() == address) {
            return true;
        }
    }
    let infos = answers(cluster, |node| {
        let login = login.clone();
        async move { info(&login, &node).await }
    });
    let is_member = |id: &str| group.iter().any(|member| member.id.as_deref() == Some(id));
    let Ok(infos) = infos.await else { return true };
    infos.iter().any(|(_, info)| field(info, "run_id").is_none_or(is_member))
}

/// The group's servers, according to the first sentinel that responds.
async fn members(login: &Login, sentinels: &Sentinels, cluster: &Cluster) -> Option<Vec<Member>> {
    let mut queries = JoinSet::new();
    for Location { address, .. } in cluster.nodes.iter().flat_map(|it| sentinels.of(cluster, it)) {
        let (login, group) = (login.clone(), sentinels.known_group()?.to_string());
        queries.spawn(async move {
            members::ask_sentinel(&mut connect_to(login, address).await.ok()?, &group).await.ok()
        });
    }
    while let Some(response) = queries.join_next().await {
        if let Ok(Some(mut members)) = response {
            members.retain(|member| !member.is_supporting);
            return Some(members);
        }
    }
    None
}
