//! Shards, inspects and drops the collection. A replica set creates it with the first write.

use mongodb::Client;
use mongodb::bson::{Document, doc};
use mongodb::error::Error;
use mongodb::options::ReadConcern;

use super::outcome::is_unauthorized;
use super::view::{COLLECTION, DATABASE};
use crate::driver::{CreateError, TableState};

/// The database, as the driver lists it among its tables. Only in a sharded cluster does it outlast its last
/// collection.
pub const DATABASE_ENTRY: &str = "database splitbrain";

/// Creates the collection through a mongos, spread over all shards, unless it exists. For a user who may not
/// shard, the first write creates it on one shard.
pub async fn shard(router: &Client) -> Result<(), CreateError> {
    if collection_state(router).await? != TableState::Missing {
        return Ok(());
    }
    for command in [
        doc! { "listShards": 1 },
        // Required before MongoDB 6.
        doc! { "enableSharding": DATABASE },
        doc! { "shardCollection": format!("{DATABASE}.{COLLECTION}"), "key": { "_id": "hashed" } },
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

pub async fn collection_state(server: &Client) -> Result<TableState, String> {
    if !collections(server).await?.iter().any(|name| name == COLLECTION) {
        return Ok(TableState::Missing);
    }
    let any = has_document(server, [DATABASE, COLLECTION], doc! {}).await.map_err(text)?;
    Ok(if any { TableState::HasRows } else { TableState::Empty })
}

pub async fn is_capped(server: &Client) -> Result<bool, String> {
    let (database, filter) =
        (server.database(DATABASE), doc! { "name": COLLECTION, "options.capped": true });
    let names = database.list_collection_names().filter(filter).await.map_err(text)?;
    Ok(!names.is_empty())
}

pub async fn database_state(router: &Client) -> Result<TableState, String> {
    match has_document(router, ["config", "databases"], doc! { "_id": DATABASE }).await {
        Ok(false) => Ok(TableState::Missing),
        Ok(true) if collections(router).await?.is_empty() => Ok(TableState::Empty),
        Err(error) if !is_unauthorized(&error) => Err(text(error)),
        // Without the privilege to look, it counts as the user's.
        _ => Ok(TableState::HasRows),
    }
}

pub async fn remove(server: &Client, table: &str) -> Result<(), String> {
    let database = server.database(DATABASE);
    match table {
        DATABASE_ENTRY => database.drop().await.map_err(text),
        _ => database.collection::<Document>(COLLECTION).drop().await.map_err(text),
    }
}

async fn collections(server: &Client) -> Result<Vec<String>, String> {
    server.database(DATABASE).list_collection_names().await.map_err(text)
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
