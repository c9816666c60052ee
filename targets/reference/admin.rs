//! Administrative operations, and the command that requests them from a node.

use std::net::SocketAddr;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::http::client_builder;

/// Longer than any operation takes to fail by itself.
const LIMIT: Duration = Duration::from_secs(30);

/// The arguments of `splitbrain reference-admin`.
#[derive(Debug, Clone, clap::Parser)]
pub struct AdminArguments {
    /// The address of the node that runs the operation.
    #[arg(long)]
    at: SocketAddr,
    #[command(subcommand)]
    operation: Admin,
}

/// The body of `POST /admin`.
#[derive(Debug, Clone, clap::Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Admin {
    /// Hand leadership to this node, or step down and let the others elect a leader.
    TransferLeader { to: Option<String> },
    /// Store a snapshot of the registers.
    Snapshot,
    /// Discard old watch events, store a snapshot and discard the log entries that it covers.
    Compact,
    /// Rewrite the journal without its obsolete records.
    Defragment,
}

/// Requests an operation and waits until it is done.
///
/// # Errors
/// The node's error, or why it did not respond.
pub async fn administer(arguments: &AdminArguments) -> Result<(), String> {
    let AdminArguments { at, operation } = arguments;
    let client = client_builder(None).timeout(LIMIT).build().map_err(|error| error.to_string())?;
    let body = serde_json::to_string(operation).map_err(|error| error.to_string())?;
    let request = client.post(format!("http://{at}/admin")).body(body);
    let response = request.send().await.map_err(|error| error.to_string())?;
    match response.status().is_success() {
        true => Ok(()),
        false => Err(response.text().await.map_err(|error| error.to_string())?),
    }
}
