//! Unary calls over HTTP/2, as in <https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md>.
//!
//! A connection carries one call at a time, and a cancelled call closes it. If calls shared one, all clients
//! would wait for its TCP retransmissions after a partition. A transport error never becomes a status.

use std::collections::HashMap;
use std::io::Read;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use flate2::read::{GzDecoder, ZlibDecoder};
use h2::Reason;
use h2::client::{ResponseFuture, SendRequest};
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue, TE};
use hyper::{Request, StatusCode};
use percent_encoding::percent_decode;
use tokio::task::JoinSet;

use crate::http::origin::Origin;
use crate::http::pool::{Cause, NoAnswer, basic_login, chain, dial, locked};
use crate::http::protocol::GRPC_STATUSES;
use crate::idle::IdlePool;
use crate::login::{Login, Tls};

/// A response up to this size needs no extra round trip for flow control.
const WINDOW: u32 = 4 << 20;
/// Bounds the memory for a compressed message.
const LARGEST_MESSAGE: u64 = 256 << 20;

pub struct Channel {
    connect_limit: Duration,
    tls: Option<Tls>,
    login: Option<HeaderValue>,
    /// By origin.
    idle: Mutex<HashMap<String, IdlePool<Connection>>>,
}

struct Connection {
    sender: SendRequest<Bytes>,
    /// Aborted on drop, which closes the socket.
    _io: JoinSet<Result<(), h2::Error>>,
}

pub struct Response {
    /// Headers and trailers.
    pub metadata: HeaderMap,
    pub result: Result<Vec<u8>, Failure>,
}

/// A status other than `OK`.
pub struct Failure {
    /// From 1 to 16.
    pub code: u16,
    pub message: String,
}

impl Channel {
    pub fn new(connect_limit: Duration, login: &Login) -> Channel {
        let mut tls = login.tls.clone();
        if let Some(tls) = &mut tls {
            Arc::make_mut(&mut tls.config).alpn_protocols = vec![b"h2".to_vec()];
        }
        Channel { connect_limit, tls, login: basic_login(login), idle: Mutex::default() }
    }

    /// Sends the message at most once.
    pub async fn call(
        &self,
        address: &str,
        method: &str,
        mut metadata: HeaderMap,
        message: &[u8],
    ) -> Result<Response, NoAnswer> {
        let origin = format!("{}://{address}", if self.tls.is_some() { "https" } else { "http" });
        metadata.insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
        metadata.insert(TE, HeaderValue::from_static("trailers"));
        if let Some(login) = &self.login {
            metadata.entry(AUTHORIZATION).or_insert_with(|| login.clone());
        }
        let started = self.start(&origin, method, metadata, message).await;
        let (connection, response) = started.map_err(|cause| NoAnswer {
            unsent: true,
            text: format!("cannot connect to {address}: {}", chain(&*cause)),
        })?;
        let (status, metadata, body) = receive(response).await.map_err(|error| {
            let hint = match error.is_go_away() && error.is_library() {
                true => " (check `port` and `tls`)",
                false => "",
            };
            NoAnswer {
                // RFC 9113, section 8.7: the server has not processed a refused stream.
                unsent: error.is_reset() && error.reason() == Some(Reason::REFUSED_STREAM),
                text: format!("no response from {address}: {error}{hint}"),
            }
        })?;
        locked(&self.idle).entry(origin).or_default().push(connection);
        parse(metadata, &body).map_err(|why| NoAnswer {
            unsent: false,
            text: format!("invalid gRPC response from {address} (HTTP {status}): {why}"),
        })
    }

    /// After an error, nothing has been sent.
    async fn start(
        &self,
        origin: &str,
        method: &str,
        metadata: HeaderMap,
        message: &[u8],
    ) -> Result<(Connection, ResponseFuture), Cause> {
        let mut request = Request::post(format!("{origin}/{method}")).body(())?;
        *request.headers_mut() = metadata;
        let frame = [&[0][..], &u32::try_from(message.len())?.to_be_bytes(), message].concat();
        let mut connection = self.connection(origin).await?;
        let (response, mut stream) = connection.sender.send_request(request, false)?;
        // This fails only if the stream has ended, and then the response has the reason.
        let _ = stream.send_data(frame.into(), true);
        Ok((connection, response))
    }

    async fn connection(&self, origin: &str) -> Result<Connection, Cause> {
        let take_idle = || locked(&self.idle).get_mut(origin)?.pop();
        while let Some(Connection { sender, _io }) = take_idle() {
            if let Ok(sender) = sender.ready().await {
                return Ok(Connection { sender, _io });
            }
        }
        let stream = dial(&Origin::parse(origin)?, self.tls.as_ref(), self.connect_limit).await?;
        let mut builder = h2::client::Builder::new();
        builder
            .enable_push(false)
            .initial_window_size(WINDOW)
            .initial_connection_window_size(WINDOW);
        let (sender, work) = builder.handshake(stream).await?;
        let mut io = JoinSet::new();
        io.spawn(work);
        Ok(Connection { sender: sender.ready().await?, _io: io })
    }
}

async fn receive(response: ResponseFuture) -> Result<(StatusCode, HeaderMap, Vec<u8>), h2::Error> {
    let (mut head, mut stream) = response.await?.into_parts();
    let mut body = Vec::new();
    // A status in the headers is the whole response. The server may reset the stream after it.
    if !head.headers.contains_key("grpc-status") {
        while let Some(chunk) = stream.data().await.transpose()? {
            stream.flow_control().release_capacity(chunk.len())?;
            body.extend_from_slice(&chunk);
        }
        head.headers.extend(stream.trailers().await?.unwrap_or_default());
    }
    Ok((head.status, head.headers, body))
}

fn parse(metadata: HeaderMap, body: &[u8]) -> Result<Response, &'static str> {
    let code = metadata.get("grpc-status").and_then(|it| it.to_str().ok()?.parse::<u16>().ok());
    let code = code.filter(|code| usize::from(*code) < GRPC_STATUSES.len());
    let result = match (code.ok_or("it has no valid status")?, body.split_first_chunk::<5>()) {
        (0, Some(([0, length @ ..], message)))
            if u32::from_be_bytes(*length) as usize == message.len() =>
        {
            Ok(message.to_vec())
        }
        (0, Some(([1, length @ ..], message)))
            if u32::from_be_bytes(*length) as usize == message.len() =>
        {
            Ok(decompress(&metadata, message)?)
        }
        (0, _) => return Err("expected exactly one message"),
        (code, _) => {
            let message = metadata.get("grpc-message").map_or(&[][..], HeaderValue::as_bytes);
            Err(Failure { code, message: percent_decode(message).decode_utf8_lossy().into() })
        }
    };
    Ok(Response { metadata, result })
}

/// Some servers compress although the client has not offered it.
fn decompress(metadata: &HeaderMap, message: &[u8]) -> Result<Vec<u8>, &'static str> {
    let decoder: Box<dyn Read> = match metadata.get("grpc-encoding").map(HeaderValue::as_bytes) {
        Some(b"gzip") => Box::new(GzDecoder::new(message)),
        Some(b"deflate") => Box::new(ZlibDecoder::new(message)),
        _ => return Err("its compression is neither gzip nor deflate"),
    };
    let mut plain = Vec::new();
    match decoder.take(LARGEST_MESSAGE).read_to_end(&mut plain) {
        Ok(length) if (length as u64) < LARGEST_MESSAGE => Ok(plain),
        Ok(_) => Err("its message decompresses to 256 MiB or more"),
        Err(_) => Err("its message cannot be decompressed"),
    }
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::GzEncoder;

    use super::*;

    #[test]
    fn a_compressed_message_is_read() {
        let mut message = Vec::new();
        GzEncoder::new(&b"plain"[..], Compression::fast()).read_to_end(&mut message).unwrap();
        let body = [&[1, 0, 0, 0, message.len() as u8][..], &message].concat();
        for (encoding, expected) in [("gzip", Some(b"plain".to_vec())), ("zstd", None)] {
            let mut metadata = HeaderMap::new();
            metadata.insert("grpc-status", HeaderValue::from_static("0"));
            metadata.insert("grpc-encoding", HeaderValue::from_static(encoding));
            assert_eq!(parse(metadata, &body).ok().and_then(|it| it.result.ok()), expected);
        }
    }
}
