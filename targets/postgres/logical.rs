//! Rejects a database whose logical replication a run would bypass or break.

use std::sync::Arc;

use super::Account;
use super::outcome::Trouble;
use super::pool::Pool;
use super::session::Session;
use crate::connecting::TimeToConnect;
use crate::driver::{Cluster, Node};
use crate::members::CONNECT_LIMIT;
use crate::primary::answers;

/// A row if the server has logical replication of its own. Compatible servers lack the catalogs, or have empty
/// stand-ins.
const HAS_CATALOGS: &str = "SELECT 'yes'::text FROM pg_catalog.pg_class \
    WHERE relname = 'pg_publication' AND version() LIKE 'PostgreSQL%'";
const IS_PRIMARY: &str = "SELECT 'yes'::text WHERE NOT pg_is_in_recovery()";
const PUBLICATIONS: &str = "SELECT pubname::text FROM pg_publication";
const SUBSCRIPTIONS: &str = "SELECT subname::text FROM pg_subscription
    WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())";

/// A slot does not tell which publications its subscriber reads, or whether that is a database, which stops at a
/// table that it lacks. So every slot with the subscribers' plugin counts, even an inactive one.
const SLOTS: &str = "SELECT slot_name::text FROM pg_replication_slots
    WHERE plugin = 'pgoutput' AND database = current_database()";
const OF_ALL_TABLES: &str = "SELECT pubname::text FROM pg_publication WHERE puballtables";
/// The catalog is new in PostgreSQL 15.
const OF_THE_SCHEMA: &str = "SELECT pubname::text FROM pg_publication WHERE oid IN (
    SELECT pnpubid FROM pg_publication_namespace
    WHERE pnnspid = (SELECT oid FROM pg_namespace WHERE nspname = current_schema()))";

/// The part that one server's database has in logical replication.
#[derive(Default)]
struct Database {
    is_primary: bool,
    publishes: bool,
    subscription: Option<String>,
    enabled_subscription: Option<String>,
    /// Why no table may be created.
    exposure: Option<String>,
}

/// Nodes that do not accept the connection are left to the preflight checks, and to [`check_new_table`].
pub async fn check(account: &Account, cluster: &Cluster) -> Result<(), String> {
    let responses = answers(cluster, |node| inspect(account.clone(), node)).await;
    let mut databases = Vec::new();
    for (node, database) in responses.into_iter().flatten() {
        databases.push((node, database.map_err(unknown)?));
    }
    databases.sort_by_key(|(node, _)| node.index);
    let primaries = databases.iter().filter(|(_, it)| it.is_primary).count();
    for (Node { name, .. }, database) in databases {
        // A subscriber that also publishes may be the application's primary.
        let subscription = match primaries {
            2.. => database.subscription,
            _ => database.enabled_subscription.filter(|_| !database.publishes),
        };
        if let Some(subscription) = subscription {
            return Err(format!(
                "{name} replicates from another server, by the subscription `{subscription}`. Use another \
                 database, or set `postgres: {{ write-to-replicas: true }}` in a target file"
            ));
        }
        if let Some(exposure) = database.exposure {
            return Err(exposure);
        }
    }
    Ok(())
}

/// Repeats the check of the publications at the server that is about to get this table.
pub async fn check_new_table(
    account: &Account,
    pool: &Arc<Pool>,
    table: &str,
) -> Result<(), String> {
    if account.publishes_tables {
        return Ok(());
    }
    let lease = pool.lease().await.map_err(|error| format!("cannot create the table: {error}"))?;
    let session = lease.session();
    let is_missing = format!("SELECT 'yes'::text WHERE to_regclass('{table}') IS NULL");
    let found = async {
        match has_catalogs(session).await? && first(session, &is_missing).await?.is_some() {
            true => exposure(session).await,
            false => Ok(None),
        }
    };
    let found = found.await;
    lease.give_back();
    found.map_err(unknown)?.map_or(Ok(()), Err)
}

/// The outer error is that of the connection.
async fn inspect(account: Account, node: Node) -> Result<Result<Database, Trouble>, String> {
    let session = &Session::open(&account, &node, TimeToConnect::new(CONNECT_LIMIT)).await?;
    let database = async {
        if !has_catalogs(session).await? {
            return Ok(Database::default());
        }
        let mut database = Database {
            is_primary: first(session, IS_PRIMARY).await?.is_some(),
            ..Database::default()
        };
        if !account.writes_to_replicas {
            let enabled = format!("{SUBSCRIPTIONS} AND subenabled");
            database.publishes = first(session, PUBLICATIONS).await?.is_some();
            database.subscription = first(session, SUBSCRIPTIONS).await?;
            database.enabled_subscription = first(session, &enabled).await?;
        }
        if !account.publishes_tables {
            database.exposure = exposure(session).await?;
        }
        Ok(database)
    };
    Ok(database.await)
}

async fn has_catalogs(session: &Session) -> Result<bool, Trouble> {
    match first(session, HAS_CATALOGS).await {
        Err(lost @ Trouble::Open(_)) if !session.is_open() => Err(lost),
        row => Ok(row.is_ok_and(|it| it.is_some())),
    }
}

/// Says which subscriber would receive a new table, if any.
async fn exposure(session: &Session) -> Result<Option<String>, Trouble> {
    let publication = match first(session, OF_ALL_TABLES).await? {
        None => first(session, OF_THE_SCHEMA).await?,
        found => found,
    };
    let Some(publication) = publication else { return Ok(None) };
    Ok(first(session, SLOTS).await?.map(|slot| {
        format!(
            "the publication `{publication}` on {} includes new tables, and a subscriber on the slot \
             `{slot}` would stop at a table that it lacks. Use another database or, if the slots only \
             serve change data capture, set `postgres: {{ publish-tables: true }}` in a target file",
            session.server
        )
    }))
}

/// A catalog that this version lacks has no rows.
async fn first(session: &Session, query: &str) -> Result<Option<String>, Trouble> {
    match session.ask(query, &[]).await {
        Err(Trouble::NoTable(_)) => Ok(None),
        rows => Ok(rows?.into_iter().next()),
    }
}

fn unknown(trouble: Trouble) -> String {
    format!(
        "cannot determine whether a write would stop logical replication: {}. Let the user read that \
         catalog, or set `postgres: {{ publish-tables: true, write-to-replicas: true }}` in a target file",
        trouble.text()
    )
}
