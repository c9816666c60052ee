//! The protocol between the driver and a bridge: one JSON object per line, and a response to each call.

use std::io;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncWrite, AsyncWriteExt};

use crate::driver::MessageCounts;

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Call {
    /// Does not reach the program. A bridge listens only after its program has initialised.
    Ping,
    /// Sends the body from the client with this serial number, and waits for the program's response.
    Rpc { client: u64, body: Json },
    /// Logs an invalid response.
    Reject { output: String, reason: String },
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Response {
    /// The line that the program wrote, after an [`Rpc`](Call::Rpc).
    pub output: String,
    /// Identifies the bridge's process, because a restart resets its counts.
    pub bridge: u64,
    pub messages: MessageCounts,
}

pub async fn write(
    stream: &mut (impl AsyncWrite + Unpin),
    value: &(impl Serialize + Sync),
) -> io::Result<()> {
    let mut line = serde_json::to_vec(value)?;
    line.push(b'\n');
    stream.write_all(&line).await
}

/// The end of the stream is an error.
pub async fn read<T: DeserializeOwned>(stream: &mut (impl AsyncBufRead + Unpin)) -> io::Result<T> {
    let mut line = String::new();
    match stream.read_line(&mut line).await? {
        0 => Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the connection was closed")),
        _ => Ok(serde_json::from_str(&line)?),
    }
}
