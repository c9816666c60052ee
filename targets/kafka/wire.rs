//! Requests of Kafka's protocol over one connection, one at a time.

use std::fmt::Debug;
use std::net::SocketAddr;

use bytes::{Buf, Bytes, BytesMut};
use kafka_protocol::messages::{RequestHeader, ResponseHeader};
use kafka_protocol::protocol::{
    Decodable, HeaderVersion, Request, StrBytes, encode_request_header_into_buffer,
};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::login::Tls;

/// The longest answer that is believed, in bytes: more than is ever asked for.
const ANSWER_MAX: usize = 100 << 20;

/// Bytes to and from a broker, protected or not.
trait Stream: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin {}

impl<S: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin> Stream for S {}

/// A connection to a broker. Whoever gives up a request must not use it again: its answer may still
/// come.
#[derive(Debug)]
pub struct Connection {
    stream: Box<dyn Stream>,
    requests: i32,
}

impl Connection {
    /// Connects without logging in.
    pub async fn open(tls: Option<&Tls>, address: SocketAddr) -> anyhow::Result<Connection> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let stream: Box<dyn Stream> = match tls {
            Some(tls) => Box::new(tls.protect(stream, address.ip()).await?),
            None => Box::new(stream),
        };
        Ok(Connection { stream, requests: 0 })
    }

    /// Sends a request in that version of it, and waits for the answer.
    pub async fn ask<R: Request>(
        &mut self,
        request: &R,
        version: i16,
    ) -> anyhow::Result<R::Response> {
        self.requests += 1;
        let header = RequestHeader::default()
            .with_request_api_key(R::KEY)
            .with_request_api_version(version)
            .with_correlation_id(self.requests)
            .with_client_id(Some(StrBytes::from_static_str("splitbrain")));
        let mut message = BytesMut::new();
        encode_request_header_into_buffer(&mut message, &header)?;
        request.encode(&mut message, version)?;
        let length = i32::try_from(message.len())?;
        self.stream.write_all(&[&length.to_be_bytes()[..], &message[..]].concat()).await?;

        let length = usize::try_from(self.stream.read_i32().await?)?;
        anyhow::ensure!(length <= ANSWER_MAX, "the response is too large: {length} bytes");
        let mut answer = vec![0; length];
        self.stream.read_exact(&mut answer).await?;
        let mut answer = Bytes::from(answer);
        let header = ResponseHeader::decode(&mut answer, R::Response::header_version(version))?;
        let expected = self.requests;
        anyhow::ensure!(
            header.correlation_id == expected,
            "received the response to request {} instead of {expected}",
            header.correlation_id
        );
        let decoded = R::Response::decode(&mut answer, version)?;
        anyhow::ensure!(!answer.has_remaining(), "the response has trailing bytes");
        Ok(decoded)
    }
}
