//! The client side of a WebSocket (RFC 6455), without extensions.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::header::{
    CONNECTION, HeaderMap, HeaderValue, SEC_WEBSOCKET_KEY, SEC_WEBSOCKET_VERSION, UPGRADE,
};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

const FINAL: u8 = 0x80;
const MASKED: u8 = 0x80;
const CONTINUATION: u8 = 0x0;
const TEXT: u8 = 0x1;
const BINARY: u8 = 0x2;
const CLOSE: u8 = 0x8;
const PING: u8 = 0x9;
const PONG: u8 = 0xA;

/// An open WebSocket. All methods are cancel-safe: partial frames stay in its buffers.
pub struct WebSocket<S> {
    stream: S,
    received: Vec<u8>,
    /// The fragments so far of the current message.
    message: Vec<u8>,
    unsent: Vec<u8>,
}

/// The headers of the opening handshake.
pub fn handshake() -> HeaderMap {
    let key = STANDARD.encode(rand::random::<[u8; 16]>());
    HeaderMap::from_iter([
        (CONNECTION, HeaderValue::from_static("upgrade")),
        (UPGRADE, HeaderValue::from_static("websocket")),
        (SEC_WEBSOCKET_VERSION, HeaderValue::from_static("13")),
        (SEC_WEBSOCKET_KEY, HeaderValue::try_from(key).expect("base64 is plain ASCII")),
    ])
}

impl<S: AsyncRead + AsyncWrite + Unpin> WebSocket<S> {
    /// `stream` has completed the [`handshake`].
    pub fn new(stream: S) -> WebSocket<S> {
        WebSocket { stream, received: Vec::new(), message: Vec::new(), unsent: Vec::new() }
    }

    /// Sends one text message.
    pub async fn send(&mut self, text: &str) -> Result<(), String> {
        self.queue(TEXT, text.as_bytes());
        self.flush().await
    }

    /// Waits for the next complete message.
    ///
    /// # Errors
    /// The connection was closed or failed. A partial message is never returned.
    pub async fn receive(&mut self) -> Result<String, String> {
        loop {
            while let Some((head, payload)) = take_frame(&mut self.received) {
                match head & 0x0F {
                    CONTINUATION | TEXT | BINARY => {
                        self.message.extend(payload);
                        if head & FINAL != 0 {
                            let message = String::from_utf8(std::mem::take(&mut self.message));
                            return message.map_err(|_| "a message is not UTF-8".to_string());
                        }
                    }
                    CLOSE => return Err("the server closed the WebSocket".to_string()),
                    PING => self.queue(PONG, &payload),
                    PONG => {}
                    other => return Err(format!("unknown WebSocket opcode {other}")),
                }
            }
            self.flush().await?;
            self.received.reserve(8 << 10);
            let read = self.stream.read_buf(&mut self.received).await;
            if read.map_err(|error| error.to_string())? == 0 {
                return Err("the server closed the connection".to_string());
            }
        }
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
