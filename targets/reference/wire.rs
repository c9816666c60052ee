//! How nodes speak to each other: over connections that begin as an HTTP upgrade on the port that
//! clients use, and then carry messages and answers, each as its length and its bytes.
//!
//! A connection carries one message at a time. Whoever gives up waiting drops it, so that no answer
//! is ever taken for that of another message. An empty message asks whether the node is there.

use std::io;
use std::net::SocketAddr;

use hyper::body::Incoming;
use hyper::header::{CONNECTION, UPGRADE};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::http::Response;
use super::server::Slot;

/// The path at which a connection is upgraded.
pub const PATH: &str = "/peer";
const PROTOCOL: &str = "splitbrain-peer";
/// So many bytes at most are set aside for a message before they have come: a length alone proves nothing.
const RESERVED: u64 = 4096;

/// The asking end of a connection.
#[derive(Debug)]
pub struct Connection {
    stream: BufReader<TcpStream>,
    /// Whether the upgrade has still to be asked for, with the first message.
    is_new: bool,
}

impl Connection {
    pub async fn open(address: SocketAddr) -> io::Result<Connection> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(Connection { stream: BufReader::new(stream), is_new: true })
    }

    /// Whether the other end has not closed it since the last answer.
    pub fn is_open(&self) -> bool {
        let read = self.stream.get_ref().try_read(&mut [0]);
        read.is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
    }

    /// Sends a message and waits for its answer.
    pub async fn ask(&mut self, message: &[u8]) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::with_capacity(256 + message.len());
        if self.is_new {
            let upgrade = format!(
                "GET {PATH} HTTP/1.1\r\nhost: peer\r\nconnection: upgrade\r\nupgrade: {PROTOCOL}\r\n\r\n"
            );
            bytes.extend_from_slice(upgrade.as_bytes());
        }
        put(message, &mut bytes);
        self.stream.write_all(&bytes).await?;
        if self.is_new {
            self.upgraded().await?;
            self.is_new = false;
        }
        take(&mut self.stream).await
    }

    /// Reads the answer to the upgrade, up to its empty line.
    async fn upgraded(&mut self) -> io::Result<()> {
        let mut line = String::new();
        self.stream.read_line(&mut line).await?;
        if !line.starts_with("HTTP/1.1 101") {
            return Err(io::Error::other(format!("not a cluster node: {}", line.trim_end())));
        }
        while line.trim_end() != "" {
            line.clear();
            self.stream.read_line(&mut line).await?;
        }
        Ok(())
    }
}

/// The answering end: takes the connection of a request over.
pub fn upgrade(slot: Slot, request: Request<Incoming>) -> Response {
    let upgraded = hyper::upgrade::on(request);
    tokio::spawn(async move {
        if let Ok(connection) = upgraded.await {
            // Whoever still needs a connection that has broken off opens another.
            let _ = answer(&slot, BufReader::new(TokioIo::new(connection))).await;
        }
    });
    let response = hyper::Response::builder().status(StatusCode::SWITCHING_PROTOCOLS);
    let response = response.header(CONNECTION, "upgrade").header(UPGRADE, PROTOCOL);
    response.body(String::new()).expect("its headers are plain text")
}

/// Answers until the other end closes the connection. What is no message of the replica's mode has
/// an empty answer.
async fn answer(slot: &Slot, mut stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
    let mut bytes = Vec::new();
    loop {
        let message = take(&mut stream).await?;
        let answer = match message.is_empty() {
            true => Vec::new(),
            false => slot.replica().peer_message(&message).await.unwrap_or_default(),
        };
        bytes.clear();
        put(&answer, &mut bytes);
        stream.write_all(&bytes).await?;
        stream.flush().await?;
    }
}

fn put(message: &[u8], bytes: &mut Vec<u8>) {
    bytes.extend_from_slice(&(message.len() as u64).to_be_bytes());
    bytes.extend_from_slice(message);
}

async fn take(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let length = stream.read_u64().await?;
    let mut message = Vec::with_capacity(length.min(RESERVED) as usize);
    let mut rest = stream.take(length);
    while rest.limit() > 0 {
        if rest.read_buf(&mut message).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    Ok(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn messages_of_any_length_stay_apart() {
        let messages = [vec![1; 3], vec![], vec![2; 100_000], vec![3]];
        let mut bytes = Vec::new();
        messages.iter().for_each(|message| put(message, &mut bytes));
        let mut stream = &bytes[..];
        for message in messages {
            assert_eq!(take(&mut stream).await.unwrap(), message);
        }
    }

    #[tokio::test]
    async fn fewer_bytes_than_were_announced_are_no_message() {
        for length in [4, u64::MAX] {
            let bytes = [&length.to_be_bytes()[..], b"abc"].concat();
            let error = take(&mut &bytes[..]).await.unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
        }
    }
}
