//! Rejects a database whose logical replication a run would bypass or break.

use super::session::Session;
use super::{Account, TABLE};
use crate::connecting::TimeToConnect;
use crate::driver::{Cluster, Node};
use crate::members::CONNECT_LIMIT;
use crate::primary::answers;

/// The subscriptions of a database that publishes nothing in return.
const SUBSCRIPTIONS: &str = "SELECT subname::text FROM pg_subscription
    WHERE subenabled AND subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND NOT EXISTS (SELECT FROM pg_publication)";

/// The publications that would send a new table to a subscriber, which stops at a table that it lacks. Unlike
/// a change data capture tool, a subscriber by default names its connection like its slot. Before PostgreSQL 15,
/// there are no publications of a schema.
const PUBLICATIONS: [&str; 2] = [
    "puballtables",
    "oid IN (SELECT pnpubid FROM pg_publication_namespace
        WHERE pnnspid = (SELECT oid FROM pg_namespace WHERE nspname = current_schema()))",
];
const HAS_SUBSCRIBER: &str =
    "EXISTS (SELECT FROM pg_replication_slots JOIN pg_stat_activity ON pid = active_pid
    WHERE plugin = 'pgoutput' AND database = current_database() AND application_name = slot_name)";

pub async fn check(account: &Account, cluster: &Cluster) -> Result<(), String> {
    let responses = answers(cluster, |node| rejection(account.clone(), node)).await;
    responses.into_iter().flatten().find_map(|(_, rejection)| rejection).map_or(Ok(()), Err)
}

async fn rejection(account: Account, node: Node) -> Result<Option<String>, String> {
    let session = Session::open(&account, &node, TimeToConnect::new(CONNECT_LIMIT)).await?;
    // Compatible servers lack these catalogs.
    let first = async |query: &str| session.ask(query, &[]).await.ok()?.pop();
    let name = &node.name;
    if let Some(subscription) = first(SUBSCRIPTIONS).await.filter(|_| !account.writes_to_replicas) {
        return Ok(Some(format!(
            "{name} replicates from another server, by the subscription `{subscription}`. Use another \
             database, or set `postgres: {{ write-to-replicas: true }}` in a target file"
        )));
    }
    for covers_table in PUBLICATIONS {
        let query = format!(
            "SELECT pubname::text FROM pg_publication
             WHERE {covers_table} AND {HAS_SUBSCRIBER} AND to_regclass('{TABLE}') IS NULL"
        );
        if let Some(publication) = first(&query).await {
            return Ok(Some(format!(
                "the publication `{publication}` on {name} includes new tables, so a write to one would \
                 stop its subscribers. Use a database without that publication"
            )));
        }
    }
    Ok(None)
}
