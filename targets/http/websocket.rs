//! The client side of a WebSocket (RFC 6455), without extensions.

use futures::{SinkExt, StreamExt};
use hyper::header::{
    CONNECTION, HeaderMap, HeaderValue, SEC_WEBSOCKET_ACCEPT, SEC_WEBSOCKET_EXTENSIONS,
    SEC_WEBSOCKET_KEY, SEC_WEBSOCKET_VERSION, UPGRADE,
};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::error::ProtocolError;
use tokio_tungstenite::tungstenite::handshake::client::generate_key;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};

/// A watch that catches up gets many revisions in one frame, which may exceed the library's 16 MiB. Some limit is
/// needed, because the library allocates the length that a frame announces.
const MESSAGE_BYTES_MAX: usize = 1 << 30;
/// The library zeroes this much before each read.
const READ_BYTES: usize = 8 << 10;
const CONNECTION_CLOSED: &str = "the server closed the connection";

/// An open WebSocket. `send` and `receive` are cancel-safe: partial messages stay in its buffers.
pub struct WebSocket<S> {
    stream: WebSocketStream<S>,
    /// Why it was closed.
    closed: Option<String>,
}

/// The opening handshake (4.1).
pub struct Handshake {
    key: String,
}

impl Handshake {
    pub fn random() -> Handshake {
        Handshake { key: generate_key() }
    }

    /// The headers of the request.
    pub fn headers(&self) -> HeaderMap {
        HeaderMap::from_iter([
            (CONNECTION, HeaderValue::from_static("upgrade")),
            (UPGRADE, HeaderValue::from_static("websocket")),
            (SEC_WEBSOCKET_VERSION, HeaderValue::from_static("13")),
            (SEC_WEBSOCKET_KEY, HeaderValue::try_from(&self.key).expect("base64 is plain ASCII")),
        ])
    }

    /// Checks the headers of the 101 response.
    pub fn verify(&self, response: &HeaderMap) -> Result<(), String> {
        let header = |name| response.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default();
        let problem = if !header(UPGRADE).eq_ignore_ascii_case("websocket") {
            "`Upgrade` is not `websocket`"
        } else if header(SEC_WEBSOCKET_ACCEPT) != derive_accept_key(self.key.as_bytes()) {
            "`Sec-WebSocket-Accept` does not match the key"
        } else if !header(SEC_WEBSOCKET_EXTENSIONS).is_empty() {
            "the server chose an extension, and none is supported"
        } else {
            return Ok(());
        };
        Err(format!("invalid WebSocket handshake: {problem}"))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> WebSocket<S> {
    /// `stream` has completed the [`Handshake`].
    pub async fn new(stream: S) -> WebSocket<S> {
        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BYTES)
            .max_frame_size(Some(MESSAGE_BYTES_MAX))
            .max_message_size(Some(MESSAGE_BYTES_MAX));
        let stream = WebSocketStream::from_raw_socket(stream, Role::Client, Some(config)).await;
        WebSocket { stream, closed: None }
    }

    /// Sends one text message.
    pub async fn send(&mut self, text: &str) -> Result<(), String> {
        self.closed.clone().map_or(Ok(()), Err)?;
        self.stream.send(Message::text(text)).await.map_err(describe)
    }

    /// Waits for the next complete message.
    ///
    /// # Errors
    /// The connection was closed or failed. A partial message is never returned.
    pub async fn receive(&mut self) -> Result<String, String> {
        loop {
            if let Some(reason) = self.closed.clone() {
                // This sends the response to a close frame. The server may be gone already.
                let _ = self.stream.flush().await;
                return Err(reason);
            }
            self.closed = match self.stream.next().await {
                Some(Ok(Message::Text(text))) => return Ok(text.as_str().into()),
                Some(Ok(Message::Binary(bytes))) => {
                    return String::from_utf8(bytes.into())
                        .map_err(|_| "a message is not UTF-8".into());
                }
                Some(Ok(Message::Ping(_) | Message::Pong(_) | Message::Frame(_))) => None,
                Some(Ok(Message::Close(frame))) => Some(close_reason(frame)),
                Some(Err(error)) => Some(describe(error)),
                None => Some(CONNECTION_CLOSED.into()),
            };
        }
    }
}

fn describe(error: Error) -> String {
    match error {
        Error::Protocol(ProtocolError::ResetWithoutClosingHandshake) => CONNECTION_CLOSED.into(),
        Error::Io(error) => error.to_string(),
        error => error.to_string(),
    }
}

fn close_reason(frame: Option<CloseFrame>) -> String {
    let details = frame.map(|frame| format!(": {} {}", frame.code, frame.reason));
    format!("the server closed the WebSocket{}", details.unwrap_or_default().trim_end())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::io::{AsyncWriteExt, DuplexStream, duplex};
    use tokio::time::timeout;

    use super::*;

    /// The server's end also takes raw frames, through `get_mut`.
    async fn connect() -> (WebSocket<DuplexStream>, WebSocketStream<DuplexStream>) {
        let (client, server) = duplex(1 << 20);
        (
            WebSocket::new(client).await,
            WebSocketStream::from_raw_socket(server, Role::Server, None).await,
        )
    }

    #[tokio::test]
    async fn a_binary_message_is_text_and_may_exceed_the_librarys_limit() {
        let (mut socket, mut server) = connect().await;
        let text = "ü".repeat(9 << 20);
        let (sent, received) =
            tokio::join!(server.send(Message::binary(text.clone())), socket.receive());
        assert!(sent.is_ok() && received == Ok(text));
        server.send(Message::binary(vec![0xFF])).await.unwrap();
        assert_eq!(socket.receive().await.unwrap_err(), "a message is not UTF-8");
    }

    #[test]
    fn the_handshake_of_the_rfc_is_accepted_and_no_other() {
        let handshake = Handshake { key: "dGhlIHNhbXBsZSBub25jZQ==".into() };
        let valid = HeaderMap::from_iter([
            (UPGRADE, HeaderValue::from_static("WebSocket")),
            (SEC_WEBSOCKET_ACCEPT, HeaderValue::from_static("s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")),
        ]);
        assert_eq!(handshake.verify(&valid), Ok(()));
        for name in [UPGRADE, SEC_WEBSOCKET_ACCEPT, SEC_WEBSOCKET_EXTENSIONS] {
            let mut invalid = valid.clone();
            invalid.insert(&name, HeaderValue::from_static("other"));
            assert!(handshake.verify(&invalid).is_err(), "{name}");
        }
    }

    #[tokio::test]
    async fn a_close_or_an_invalid_frame_ends_it_and_the_reason_is_kept() {
        for (frame, is_close, reason) in [
            (&b"\x88\x06\x03\xE9gone"[..], true, "closed the WebSocket: 1001 gone"),
            (b"\x88\x00", true, "closed the WebSocket"),
            (b"\xC1\x01x", false, "Reserved bits are non-zero"),
            (b"\x81\x7F\x00\x00\x01\x00\x00\x00\x00\x00", false, "> 1073741824"),
        ] {
            let (mut socket, mut server) = connect().await;
            server.get_mut().write_all(&[frame, b"\x81\x04late"].concat()).await.unwrap();
            let error = socket.receive().await.unwrap_err();
            assert!(error.ends_with(reason), "{error}");
            assert_eq!(socket.receive().await.as_ref(), Err(&error));
            assert_eq!(socket.send("more").await, Err(error));
            drop(socket);
            assert_eq!(matches!(server.next().await, Some(Ok(Message::Close(_)))), is_close);
        }
    }

    #[tokio::test]
    async fn fragments_survive_a_ping_and_a_timeout_between_them() {
        let (mut socket, mut server) = connect().await;
        server.get_mut().write_all(b"\x01\x03Hel\x89\x01p\x80\x02l").await.unwrap();
        assert!(timeout(Duration::from_millis(10), socket.receive()).await.is_err());
        assert_eq!(server.next().await.unwrap().unwrap(), Message::Pong("p".into()));
        server.get_mut().write_all(b"o\x81\x05cut").await.unwrap();
        drop(server);
        assert_eq!(socket.receive().await.as_deref(), Ok("Hello"));
        assert_eq!(
            socket.receive().await.unwrap_err(),
            CONNECTION_CLOSED,
            "the message is truncated"
        );
    }
}
