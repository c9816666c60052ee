//! The client side of a WebSocket (RFC 6455), without extensions.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::header::{
    CONNECTION, HeaderMap, HeaderValue, SEC_WEBSOCKET_ACCEPT, SEC_WEBSOCKET_EXTENSIONS,
    SEC_WEBSOCKET_KEY, SEC_WEBSOCKET_VERSION, UPGRADE,
};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

const FINAL: u8 = 0x80;
/// The bits that only extensions may set.
const RESERVED: u8 = 0x70;
const MASKED: u8 = 0x80;
const CONTINUATION: u8 = 0x0;
const TEXT: u8 = 0x1;
const BINARY: u8 = 0x2;
const CLOSE: u8 = 0x8;
const PING: u8 = 0x9;
const PONG: u8 = 0xA;
/// The status code of a close after an invalid frame.
const PROTOCOL_ERROR: u16 = 1002;

/// An open WebSocket. All methods are cancel-safe: partial frames stay in its buffers.
pub struct WebSocket<S> {
    stream: S,
    received: Vec<u8>,
    /// The fragments so far of the current message.
    message: Vec<u8>,
    unsent: Vec<u8>,
    /// Why it was closed. The close frame has been queued.
    closed: Option<String>,
}

/// The opening handshake (4.1).
pub struct Handshake {
    key: String,
}

impl Handshake {
    pub fn random() -> Handshake {
        Handshake { key: STANDARD.encode(rand::random::<[u8; 16]>()) }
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
        } else if header(SEC_WEBSOCKET_ACCEPT) != accept(&self.key) {
            "`Sec-WebSocket-Accept` does not match the key"
        } else if !header(SEC_WEBSOCKET_EXTENSIONS).is_empty() {
            "the server chose an extension, and none is supported"
        } else {
            return Ok(());
        };
        Err(format!("invalid WebSocket handshake: {problem}"))
    }
}

/// The `Sec-WebSocket-Accept` for a `Sec-WebSocket-Key`.
pub(super) fn accept(key: &str) -> String {
    let text = format!("{key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
    STANDARD.encode(ring::digest::digest(&ring::digest::SHA1_FOR_LEGACY_USE_ONLY, text.as_bytes()))
}

impl<S: AsyncRead + AsyncWrite + Unpin> WebSocket<S> {
    /// `stream` has completed the [`Handshake`].
    pub fn new(stream: S) -> WebSocket<S> {
        WebSocket {
            stream,
            received: Vec::new(),
            message: Vec::new(),
            unsent: Vec::new(),
            closed: None,
        }
    }

    /// Sends one text message.
    pub async fn send(&mut self, text: &str) -> Result<(), String> {
        self.closed.clone().map_or(Ok(()), Err)?;
        self.queue(TEXT, text.as_bytes());
        self.flush().await
    }

    /// Waits for the next complete message.
    ///
    /// # Errors
    /// The connection was closed or failed. A partial message is never returned.
    pub async fn receive(&mut self) -> Result<String, String> {
        loop {
            while self.closed.is_none()
                && let Some((head, payload)) = take_frame(&mut self.received)
            {
                match head & 0x0F {
                    _ if head & RESERVED != 0 => self.reject("a reserved bit is set"),
                    CONTINUATION | TEXT | BINARY => {
                        self.message.extend(payload);
                        if head & FINAL != 0 {
                            let message = String::from_utf8(std::mem::take(&mut self.message));
                            return message.map_err(|_| "a message is not UTF-8".to_string());
                        }
                    }
                    CLOSE => {
                        self.close(payload.get(..2).unwrap_or_default(), close_reason(&payload))
                    }
                    PING => self.queue(PONG, &payload),
                    PONG => {}
                    other => self.reject(&format!("unknown opcode {other}")),
                }
            }
            let flushed = self.flush().await;
            // The server may be gone before the response to its close.
            self.closed.clone().map_or(flushed, Err)?;
            self.received.reserve(8 << 10);
            let read = self.stream.read_buf(&mut self.received).await;
            if read.map_err(|error| error.to_string())? == 0 {
                return Err("the server closed the connection".to_string());
            }
        }
    }

    fn reject(&mut self, problem: &str) {
        self.close(&PROTOCOL_ERROR.to_be_bytes(), format!("invalid WebSocket frame: {problem}"));
    }

    fn close(&mut self, status: &[u8], reason: String) {
        self.queue(CLOSE, status);
        self.closed = Some(reason);
    }

    fn queue(&mut self, opcode: u8, payload: &[u8]) {
        self.unsent.push(FINAL | opcode);
        match u16::try_from(payload.len()) {
            Ok(length @ ..126) => self.unsent.push(MASKED | length as u8),
            Ok(length) => {
                self.unsent.push(MASKED | 126);
                self.unsent.extend(length.to_be_bytes());
            }
            Err(_) => {
                self.unsent.push(MASKED | 127);
                self.unsent.extend((payload.len() as u64).to_be_bytes());
            }
        }
        let mask: [u8; 4] = rand::random();
        self.unsent.extend(mask);
        self.unsent.extend(payload.iter().zip(mask.iter().cycle()).map(|(byte, key)| byte ^ key));
    }

    async fn flush(&mut self) -> Result<(), String> {
        while !self.unsent.is_empty() {
            match self.stream.write(&self.unsent).await.map_err(|error| error.to_string())? {
                0 => return Err("the server closed the connection".to_string()),
                written => drop(self.unsent.drain(..written)),
            }
        }
        self.stream.flush().await.map_err(|error| error.to_string())
    }
}

/// The payload of a close frame is empty, or a status code and a reason (5.5.1).
fn close_reason(payload: &[u8]) -> String {
    let details = payload.split_first_chunk().map(|(status, reason)| {
        format!(": {} {}", u16::from_be_bytes(*status), String::from_utf8_lossy(reason))
    });
    format!("the server closed the WebSocket{}", details.unwrap_or_default().trim_end())
}

/// Removes the first frame if it is complete, and returns its first byte and its unmasked payload.
pub(super) fn take_frame(bytes: &mut Vec<u8>) -> Option<(u8, Vec<u8>)> {
    let (&[head, second], rest) = bytes.split_first_chunk::<2>()?;
    let (length, rest) = match second & !MASKED {
        126 => rest.split_first_chunk().map(|(it, rest)| (u16::from_be_bytes(*it).into(), rest))?,
        127 => rest.split_first_chunk().map(|(it, rest)| (u64::from_be_bytes(*it), rest))?,
        length => (u64::from(length), rest),
    };
    let (mask, rest) =
        if second & MASKED == 0 { (&[0; 4], rest) } else { rest.split_first_chunk::<4>()? };
    let (payload, rest) = rest.split_at_checked(usize::try_from(length).ok()?)?;
    let payload = payload.iter().zip(mask.iter().cycle()).map(|(byte, key)| byte ^ key).collect();
    let used = bytes.len() - rest.len();
    bytes.drain(..used);
    Some((head, payload))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::io::duplex;
    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn messages_of_every_length_encoding_arrive_whole() {
        let (one, other) = duplex(1 << 20);
        let (mut one, mut other) = (WebSocket::new(one), WebSocket::new(other));
        for length in [0, 125, 126, 65_535, 65_536] {
            let text = "x".repeat(length);
            one.send(&text).await.unwrap();
            assert_eq!(other.receive().await, Ok(text));
        }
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
    async fn a_close_or_an_invalid_frame_is_answered_and_its_reason_kept() {
        for (frame, status, reason) in [
            (&b"\x88\x06\x03\xE9gone"[..], &b"\x03\xE9"[..], "closed the WebSocket: 1001 gone"),
            (b"\x88\x00", b"", "closed the WebSocket"),
            (b"\xC1\x01x", b"\x03\xEA", "a reserved bit is set"),
            (b"\x83\x00", b"\x03\xEA", "unknown opcode 3"),
        ] {
            let (client, mut server) = duplex(64);
            let mut socket = WebSocket::new(client);
            server.write_all(&[frame, b"\x81\x04late"].concat()).await.unwrap();
            let error = socket.receive().await.unwrap_err();
            assert!(error.ends_with(reason), "{error}");
            assert_eq!(socket.send("more").await, Err(error));
            drop(socket);
            let mut sent = Vec::new();
            server.read_to_end(&mut sent).await.unwrap();
            assert_eq!(take_frame(&mut sent), Some((FINAL | CLOSE, status.to_vec())));
            assert!(sent.is_empty());
        }
    }

    #[tokio::test]
    async fn fragments_survive_a_ping_and_a_timeout_between_them() {
        let (client, mut server) = duplex(64);
        let mut socket = WebSocket::new(client);
        server.write_all(b"\x01\x03Hel\x89\x01p\x80\x02l").await.unwrap();
        assert!(timeout(Duration::from_millis(10), socket.receive()).await.is_err());
        let mut pong = vec![0; 7];
        server.read_exact(&mut pong).await.unwrap();
        assert_eq!(take_frame(&mut pong), Some((FINAL | PONG, b"p".to_vec())));
        server.write_all(b"o\x81\x05cut").await.unwrap();
        drop(server);
        assert_eq!(socket.receive().await.as_deref(), Ok("Hello"));
        assert!(socket.receive().await.is_err(), "a truncated message is not delivered");
    }
}
