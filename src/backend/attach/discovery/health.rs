//! The health of the nodes, from their responses to the query for the members.

use futures::future::join_all;
use splitbrain_checkers::history::Name;
use splitbrain_drivers as drivers;
use splitbrain_spec::TargetSpec;
use splitbrain_spec::cluster::health::{Health, NodeHealth, NodeReport};
use splitbrain_support::moves::AddressBook;
use splitbrain_targets::driver::{Cluster, Driver, Node};
use splitbrain_targets::members::Member;
use tokio::time::timeout;

use super::inquiry::ask_with;
use crate::attach::preflight::examine::PATIENCE;

/// Asks the nodes that responded to the survey again, at their current addresses.
pub async fn health(target: &TargetSpec, addresses: &AddressBook) -> Health {
    let cluster = drivers::cluster(target);
    let ask = async |node: &Node| {
        let response = ask_with(drivers::following(target, addresses), &cluster, node).await?;
        Some((node.name.clone(), of_response(&response)))
    };
    let nodes = cluster.nodes.iter().filter(|it| target.survey.health.report(&it.name).is_some());
    Health(join_all(nodes.map(ask)).await.into_iter().flatten().collect())
}

/// The nodes that claim to be a primary, which requires no privilege.
pub async fn primaries(target: &TargetSpec, addresses: &AddressBook) -> Vec<Name> {
    let Ok(driver) = drivers::following(target, addresses) else { return Vec::new() };
    primaries_by(&*driver, &drivers::cluster(target)).await
}

/// As [`primaries`], with a driver that exists already.
pub async fn primaries_by(driver: &dyn Driver, cluster: &Cluster) -> Vec<Name> {
    let claim = async |node: &Node| {
        is_primary(driver, cluster, node.clone()).await.then(|| node.name.clone())
    };
    join_all(cluster.nodes.iter().map(claim)).await.into_iter().flatten().collect()
}

/// Asks only that node.
pub(super) async fn is_primary(driver: &dyn Driver, cluster: &Cluster, node: Node) -> bool {
    let cluster = Cluster { nodes: vec![node], ..cluster.clone() };
    matches!(timeout(PATIENCE, driver.primary(&cluster)).await, Ok(Ok(Some(_))))
}

pub(super) fn of_response(response: &Result<Vec<Member>, String>) -> NodeHealth {
    let members = match response {
        Ok(members) => members,
        Err(error) if drivers::hints::is_refused(error) => return NodeHealth::Down,
        Err(error) => return NodeHealth::Unanswered(error.clone()),
    };
    let Some(Member { roles, status, .. }) = members.iter().find(|it| it.is_self) else {
        return NodeHealth::Unanswered("it is not among its own members".into());
    };
    let supporting = members.iter().filter(|it| it.is_supporting && !it.is_self).count();
    NodeHealth::Reported(NodeReport {
        roles: *roles,
        replication: status.replication.clone(),
        position: status.position.clone(),
        own_log: status.own_log.clone(),
        streams: status.streams.clone(),
        is_filtered: status.is_filtered,
        other_slots: status.other_slots.clone(),
        delay: Some(status.delay).filter(|it| !it.is_zero()),
        peers: members.len() - supporting - 1,
        supporting,
    })
}
