//! The link between two bridges. Messages travel as UDP datagrams and are never resent, so a partition
//! loses them.
//!
//! A healthy link must lose nothing, but UDP has no flow control, and acknowledgements over the network
//! would make a one-way partition block both directions. So after each window the sender connects to a
//! Unix socket of the receiver, the *gate*. The receiver empties its UDP buffer and closes the connection.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddrV4;
use std::path::PathBuf;

use nix::sys::socket::{setsockopt, sockopt};
use tokio::io::AsyncReadExt;
use tokio::net::{UdpSocket, UnixListener, UnixStream};

use super::queue::Receiver;

/// The most payload in a datagram. The kernel reassembles IP fragments before any fault sees them.
const CHUNK: usize = 60_000;
/// The message's number, the chunk's position and the number of chunks, 8 bytes each.
const HEADER: usize = 24;
/// The bytes of receive buffer that the sender fills before it waits. The buffer has at least 416 KiB with
/// the default `net.core.rmem_max`.
const WINDOW: usize = 128 << 10;
/// Delayed datagrams arrive without flow control. The kernel caps this at `net.core.rmem_max`.
const RECEIVE_BUFFER: usize = 64 << 20;
/// Of more messages with missing chunks, the oldest is discarded.
const MOST_INCOMPLETE: usize = 64;

/// One end of a link.
#[derive(Debug, Clone)]
pub struct Endpoint {
    pub address: SocketAddrV4,
    pub gate: PathBuf,
}

pub struct Link {
    socket: UdpSocket,
    gate: UnixListener,
    peer: Endpoint,
}

impl Link {
    pub async fn bind(own: &Endpoint, peer: Endpoint) -> io::Result<Link> {
        // Not connected: the ICMP error of a rejecting partition would fail a send after the heal.
        let socket = UdpSocket::bind(own.address).await?;
        setsockopt(&socket, sockopt::RcvBuf, &RECEIVE_BUFFER)?;
        if own.gate.exists() {
            std::fs::remove_file(&own.gate)?;
        }
        Ok(Link { socket, gate: UnixListener::bind(&own.gate)?, peer })
    }

    /// Whether the peer has ever bound its end.
    pub fn has_peer(&self) -> bool {
        self.peer.gate.exists()
    }

    /// Sends the outgoing messages, and passes each complete incoming one to `deliver`. Both ends see the same
    /// unique number of a message, and `sending` sees it first.
    pub async fn run(
        self,
        outgoing: Receiver,
        sending: impl FnMut(u64, &str),
        deliver: impl FnMut((u64, String)),
    ) -> io::Result<()> {
        tokio::select! {
            () = self.send(outgoing, sending) => Ok(()),
            result = self.receive(deliver) => result,
        }
    }

    async fn send(&self, mut outgoing: Receiver, mut sending: impl FnMut(u64, &str)) {
        // Random, so that chunks from before a restart complete no new message.
        let (mut number, mut filled) = (rand::random::<u64>() >> 1, 0);
        while let Some(message) = outgoing.recv().await {
            number += 1;
            sending(number, &message);
            for datagram in datagrams(number, message.as_bytes()) {
                // An error is a lost message.
                let _ = self.socket.send_to(&datagram, self.peer.address).await;
                // An upper bound of the kernel's memory for it.
                filled += 2 * datagram.len() + 1024;
                if filled >= WINDOW {
                    filled = 0;
                    // An error means that the peer is down.
                    if let Ok(mut gate) = UnixStream::connect(&self.peer.gate).await {
                        let _ = gate.read_u8().await;
                    }
                }
            }
        }
    }

    async fn receive(&self, mut deliver: impl FnMut((u64, String))) -> io::Result<()> {
        let (mut buffer, mut assembly) = (vec![0; HEADER + CHUNK], Assembly::default());
        loop {
            let waiting = tokio::select! {
                ready = self.socket.readable() => ready.map(|()| None)?,
                accepted = self.gate.accept() => Some(accepted?),
            };
            while let Ok(length) = self.socket.try_recv(&mut buffer) {
                assembly.add(&buffer[..length]).into_iter().for_each(&mut deliver);
            }
            drop(waiting);
        }
    }
}

fn datagrams(number: u64, message: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    let count = message.len().div_ceil(CHUNK) as u64;
    (0..).zip(message.chunks(CHUNK)).map(move |(position, chunk)| {
        [[number, position, count].map(u64::to_be_bytes).as_flattened(), chunk].concat()
    })
}

/// The chunks of incomplete messages, by number and position.
#[derive(Default)]
struct Assembly(BTreeMap<u64, BTreeMap<u64, Vec<u8>>>);

impl Assembly {
    /// Returns the message that this datagram completes, with its number.
    fn add(&mut self, datagram: &[u8]) -> Option<(u64, String)> {
        let (header, chunk) = datagram.split_at_checked(HEADER)?;
        let &[number, position, count] = header.as_chunks::<8>().0 else { return None };
        let [number, position, count] = [number, position, count].map(u64::from_be_bytes);
        if self.0.len() >= MOST_INCOMPLETE && !self.0.contains_key(&number) {
            self.0.pop_first();
        }
        let chunks = self.0.entry(number).or_default();
        chunks.insert(position, chunk.to_vec());
        if (chunks.len() as u64) < count {
            return None;
        }
        let chunks: Vec<Vec<u8>> = self.0.remove(&number)?.into_values().collect();
        Some((number, String::from_utf8(chunks.concat()).ok()?))
    }
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, SocketAddr};
    use std::time::Duration;

    use tokio::sync::mpsc::unbounded_channel;

    use super::super::queue;
    use super::*;

    #[test]
    fn a_message_arrives_whole_or_not_at_all() {
        let message = "é".repeat(CHUNK + 1);
        let mut assembly = Assembly::default();
        for number in 0..2 * MOST_INCOMPLETE as u64 {
            let mut arriving = datagrams(number, message.as_bytes()).skip(1);
            assert!(arriving.all(|datagram| assembly.add(&datagram).is_none()));
        }
        assert_eq!(assembly.0.len(), MOST_INCOMPLETE);
        let chunks: Vec<Vec<u8>> = datagrams(1000, message.as_bytes()).collect();
        let results = [2, 0, 0, 1].map(|position| assembly.add(&chunks[position]));
        assert_eq!(results, [None, None, None, Some((1000, message))]);
        assert_eq!(assembly.add(b"short"), None);
    }

    #[tokio::test]
    async fn a_burst_waits_for_a_stalled_receiver_with_a_small_buffer() {
        let directory = tempfile::tempdir().unwrap();
        let [a, b] = ["a", "b"].map(|name| Endpoint {
            address: SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0),
            gate: directory.path().join(name),
        });
        let receiver = Link::bind(&b, a.clone()).await.unwrap();
        setsockopt(&receiver.socket, sockopt::RcvBuf, &212_992).unwrap();
        let Ok(SocketAddr::V4(address)) = receiver.socket.local_addr() else { panic!("no port") };
        let sender = Link::bind(&a, Endpoint { address, ..b }).await.unwrap();
        let large = |number: usize| if number.is_multiple_of(1000) { 2 << 20 } else { 0 };
        let message = |number: usize| format!("{number}{}", "x".repeat(large(number)));
        let ((send, outgoing), (deliver, mut delivered)) = (queue::channel(), unbounded_channel());
        (0..3000).for_each(|number| send.send(message(number)));
        tokio::spawn(sender.run(outgoing, |_, _| {}, drop));
        tokio::time::sleep(Duration::from_millis(200)).await;
        tokio::spawn(async move { receiver.receive(|(_, it)| deliver.send(it).unwrap()).await });
        for number in 0..3000 {
            let next = tokio::time::timeout(Duration::from_secs(30), delivered.recv()).await;
            assert!(next.unwrap() == Some(message(number)), "{number}");
        }
    }
}
