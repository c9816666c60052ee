//! Changes of the cluster's members, as an administrator asks any node for them.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use reqwest::Method;
use tokio::time::sleep;

use crate::http::client_builder;

/// How long the cluster may take to agree, and to end a change that is under way.
const LIMIT: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(100);
/// What a node says meanwhile: there is one change at a time.
const UNDER_WAY: &str = "already undergoing a configuration change";

/// The arguments of `splitbrain reference-member`.
#[derive(Debug, Clone, clap::Args)]
pub struct MemberArguments {
    /// The membership change.
    #[arg(value_enum)]
    pub change: Change,
    /// The node to add or remove.
    pub node: String,
    /// The address of the member that receives the request.
    #[arg(long)]
    pub at: SocketAddr,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Change {
    Add,
    Remove,
}

/// Requests a membership change and waits until it is committed.
///
/// # Errors
/// The node's error, or why it did not respond.
pub async fn change_member(arguments: &MemberArguments) -> Result<(), String> {
    let MemberArguments { change, node, at } = arguments;
    let method = match change {
        Change::Add => Method::PUT,
        Change::Remove => Method::DELETE,
    };
    let client = client_builder(None).timeout(LIMIT).build().map_err(|error| error.to_string())?;
    let began = Instant::now();
    loop {
        let request = client.request(method.clone(), format!("http://{at}/members/{node}"));
        let answer = request.send().await.map_err(|error| error.to_string())?;
        if answer.status().is_success() {
            return Ok(());
        }
        let refusal = answer.text().await.map_err(|error| error.to_string())?;
        if !refusal.contains(UNDER_WAY) || began.elapsed() > LIMIT {
            return Err(refusal);
        }
        sleep(PAUSE).await;
    }
}
