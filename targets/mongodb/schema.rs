//! Shards, inspects and drops the collection. A replica set creates it with the first write.

use mongodb::Client;
use mongodb::bson::{Document, doc};
use mongodb::error::Error;
use mongodb::options::ReadConcern;

use super::account::{Account, OWN_DATABASE};
use super::outcome::is_unauthorized;
use crate::driver::{CreateError, TableState};

/// The database, as the driver lists it among its tables. Only in a sharded cluster does it outlast its last
/// collection.
pub const DATABASE_ENTRY: &str = "database splitbrain";

/// Creates the collection through a mongos, spread over all shards, unless it exists. For a user who may not
/// shard, and in the user's database, the first write creates it on one shard.
pub async fn shard(router: &Client, account: &Account) -> Result<(), CreateError> {
    if !account.owns_database() || collection_state(router, account).await? != TableState::Missing {
        return Ok(());
    }
    let namespace = format!("{OWN_DATABASE}.{}", account.collection());
    for command in [
        doc! { "listShards": 1 },
        // Required before MongoDB 6.
        doc! { "enableSharding": OWN_DATABASE },
        doc! { "shardCollection": namespace, "key": { "_id": "hashed" } },
    ] {
        match router.database("admin").run_command(command).await {
            Ok(response) if response.get_array("shards").is_ok_and(|it| it.is_empty()) => {
                return Err(CreateError::Starting("the cluster has no shards".into()));
            }
            Ok(_) => {}
            Err(error) if is_unauthorized(&error) => break,
            Err(error) => return Err(text(error).into()),
        }
    }
    Ok(())
}

pub async fn collection_state(server: &Client, account: &Account) -> Result<TableState, String> {
    let (database, collection) = (&*account.database, account.collection());
    if !collections(server, database).await?.iter().any(|name| name == collection) {
        return Ok(TableState::Missing);
    }
    let any = has_document(server, [database, collection], doc! {}).await.map_err(text)?;
    Ok(if any { TableState::HasRows } else { TableState::Empty })
}

pub async fn is_capped(server: &Client, account: &Account) -> Result<bool, String> {
    let database = server.database(&account.database);
    let filter = doc! { "name": account.collection(), "options.capped": true };
    let names = database.list_collection_names().filter(filter).await.map_err(text)?;
    Ok(!names.is_empty())
}

pub async fn database_state(router: &Client) -> Result<TableState, String> {
    match has_document(router, ["config", "databases"], doc! { "_id": OWN_DATABASE }).await {
        Ok(false) => Ok(TableState::Missing),
        Ok(true) if collections(router, OWN_DATABASE).await?.is_empty() => Ok(TableState::Empty),
        Err(error) if !is_unauthorized(&error) => Err(text(error)),
        // Without the privilege to look, it counts as the user's.
        _ => Ok(TableState::HasRows),
    }
}

pub async fn remove(server: &Client, account: &Account, table: &str) -> Result<(), String> {
    let collection =
        server.database(&account.database).collection::<Document>(account.collection());
    match table {
        DATABASE_ENTRY => server.database(OWN_DATABASE).drop().await.map_err(text),
        _ => collection.drop().await.map_err(text),
    }
}

async fn collections(server: &Client, database: &str) -> Result<Vec<String>, String> {
    server.database(database).list_collection_names().await.map_err(text)
}

async fn has_document(
    server: &Client,
    [database, collection]: [&str; 2],
    filter: Document,
) -> Result<bool, Error> {
    let collection = server.database(database).collection::<Document>(collection);
    // A linearizable read has to name one document.
    Ok(collection.find_one(filter).read_concern(ReadConcern::local()).await?.is_some())
}

fn text(error: Error) -> String {
    error.kind.to_string()
}
