//! Routes the messages of one node, and matches responses with the clients that wait for them.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use serde_json::{Value as Json, json};
use tokio::sync::oneshot;

use super::queue::Queue;
use crate::driver::MessageCounts;
use crate::maelstrom::lock;
use crate::maelstrom::message::{Address, Message, NodeIds, client_id};
use crate::maelstrom::trace::Recorder;

/// The recipe's `errors` patterns.
const INVALID: &str = "[splitbrain] invalid output";
const BACKLOG: &str = "[splitbrain] message backlog";
/// Above this many bytes for a peer or the services, the bridge stops reading the program's output.
const OUTPUT_BACKLOG: usize = 16 << 20;
/// The most bytes that wait for the program to read them. Slowing down the senders instead would deadlock
/// two programs that block on their output, and dropping messages would make a healthy link lossy.
const INPUT_BACKLOG: usize = 128 << 20;
/// Further invalid lines are not logged.
const MOST_LOGGED: u64 = 100;
/// Characters of an invalid line that are quoted.
const QUOTED: usize = 200;

pub struct Router {
    ids: NodeIds,
    /// The position of this node.
    own: usize,
    /// To each node. The own one leads to the program's standard input.
    nodes: Vec<Queue>,
    services: Queue,
    /// The `msg_id` that each client waits for, by serial number.
    waiting: Mutex<BTreeMap<u64, (u64, oneshot::Sender<String>)>>,
    counters: Counters,
    pub trace: Recorder,
}

#[derive(Default)]
struct Counters {
    ids: AtomicU64,
    between_nodes: AtomicU64,
    with_services: AtomicU64,
    invalid: AtomicU64,
}

impl Router {
    pub fn new(
        ids: NodeIds,
        own: usize,
        nodes: Vec<Queue>,
        services: Queue,
        trace: Recorder,
    ) -> Router {
        let (waiting, counters) = Default::default();
        Router { ids, own, nodes, services, waiting, counters, trace }
    }

    /// Takes a line that the program wrote.
    pub fn send(&self, line: &str) {
        let line = line.trim();
        match self.ids.parse(line) {
            Ok(message) => {
                match message.dest {
                    Address::Node(_) => _ = self.counters.between_nodes.fetch_add(1, Relaxed),
                    Address::Service(service) => {
                        self.counters.with_services.fetch_add(1, Relaxed);
                        self.trace.sent(None, self.ids.of(self.own), service, line);
                    }
                    Address::Client { .. } => {}
                }
                self.route(&message, line);
            }
            Err(_) if line.is_empty() => {}
            Err(reason) => self.reject(line, &reason),
        }
    }

    /// Takes a message from another bridge, which has validated it.
    pub fn receive(&self, line: &str) {
        self.ids.parse(line).iter().for_each(|message| self.route(message, line));
    }

    /// Takes the response of a service.
    pub fn receive_from_service(&self, line: &str) {
        self.counters.with_services.fetch_add(1, Relaxed);
        if let Ok(message) = self.ids.parse(line) {
            if let Address::Service(service) = message.src {
                self.trace.sent(None, service, self.ids.of(self.own), line);
            }
            self.route(&message, line);
        }
    }

    fn route(&self, message: &Message, line: &str) {
        let queue = match message.dest {
            Address::Client { node, serial } if node == self.own => {
                let mut waiting = lock(&self.waiting);
                // Late and repeated responses are dropped.
                if waiting.get(&serial).is_some_and(|(id, _)| Some(*id) == message.in_reply_to)
                    && let Some((_, client)) = waiting.remove(&serial)
                {
                    // An error means that the client has just given up.
                    let _ = client.send(line.to_string());
                }
                return;
            }
            Address::Node(node) | Address::Client { node, .. } => &self.nodes[node],
            Address::Service(_) => &self.services,
        };
        // Maelstrom numbers the messages that it delivers, and some programs require that field.
        let line = match line.strip_prefix('{').filter(|_| !message.has_id) {
            Some(fields) => format!("{{\"id\":{},{fields}", self.next_id()),
            None => line.to_string(),
        };
        queue.send(line);
    }

    /// Returns when the queues to the peers and the services have room.
    pub async fn wait_for_room(&self) {
        let peers = self.nodes.iter().enumerate().filter(|(node, _)| *node != self.own);
        for queue in peers.map(|(_, queue)| queue).chain([&self.services]) {
            queue.until(|backlog| backlog <= OUTPUT_BACKLOG).await;
        }
    }

    /// Returns the line for the log when the program has fallen too far behind its input.
    pub async fn overflow(&self) -> String {
        self.nodes[self.own].until(|backlog| backlog > INPUT_BACKLOG).await;
        let mebibytes = INPUT_BACKLOG >> 20;
        format!(
            "{BACKLOG} above {mebibytes} MiB: messages arrive faster than the program reads them"
        )
    }

    /// Sends a client's request to the program. The result gets the line with the response.
    pub fn request(&self, serial: u64, id: u64, mut body: Json) -> oneshot::Receiver<String> {
        let (sender, response) = oneshot::channel();
        lock(&self.waiting).insert(serial, (id, sender));
        if let Some(fields) = body.as_object_mut() {
            fields.insert("msg_id".into(), id.into());
        }
        let (src, dest) = (client_id(self.own, serial), self.ids.of(self.own));
        self.receive(&json!({ "src": src, "dest": dest, "body": body }).to_string());
        response
    }

    /// The client no longer waits.
    pub fn cancel(&self, serial: u64) {
        lock(&self.waiting).remove(&serial);
    }

    /// Quotes invalid output in the node's log, where it violates `error-free`.
    pub fn reject(&self, output: &str, reason: &str) {
        if self.counters.invalid.fetch_add(1, Relaxed) < MOST_LOGGED {
            let quote: String = output.chars().take(QUOTED).collect();
            let more = if quote.len() < output.len() { "..." } else { "" };
            // One write, so that the program's own log lines do not split it. The reason comes first,
            // because a summary shows only the start.
            let line = format!("{INVALID}: {reason}. Output: `{quote}{more}`\n");
            eprint!("{line}");
        }
    }

    pub fn messages(&self) -> MessageCounts {
        MessageCounts {
            between_nodes: self.counters.between_nodes.load(Relaxed),
            with_services: self.counters.with_services.load(Relaxed),
        }
    }

    fn next_id(&self) -> u64 {
        self.counters.ids.fetch_add(1, Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::super::queue::{self, Receiver};
    use super::*;

    /// The router of n1 of two nodes, and the queues to the program, to n2 and to the services.
    fn router() -> (Router, [Receiver; 3]) {
        let [(a, stdin), (b, peer), (c, services)] = [(); 3].map(|()| queue::channel());
        let trace = Recorder::open("/dev/null".as_ref(), 0).unwrap();
        (Router::new(NodeIds::new(2, false), 0, vec![a, b], c, trace), [stdin, peer, services])
    }

    fn line(dest: &str, in_reply_to: u64) -> String {
        json!({"src": "n1", "dest": dest, "body": {"in_reply_to": in_reply_to}}).to_string()
    }

    #[tokio::test]
    async fn only_the_awaited_response_reaches_a_client() {
        let (router, [mut stdin, ..]) = router();
        let mut response = router.request(7, 2, json!({"type": "read"}));
        let request: Json = serde_json::from_str(&stdin.recv().await.unwrap()).unwrap();
        let body = json!({"type": "read", "msg_id": 2});
        assert_eq!(request, json!({"id": 0, "src": "c700", "dest": "n1", "body": body}));
        router.send(&line("c700", 1));
        router.send(&line("c800", 2));
        assert!(response.try_recv().is_err());
        router.send(&line("c700", 2));
        assert_eq!(response.try_recv().unwrap(), line("c700", 2));
    }

    #[test]
    fn messages_of_clients_and_invalid_lines_are_not_counted() {
        let (router, [stdin, peer, services]) = router();
        for dest in ["n1", "n2", "c701", "lin-kv", "n3"] {
            router.send(&line(dest, 1));
        }
        router.send(" ");
        router.receive_from_service(&line("n1", 1));
        assert_eq!((stdin.len(), peer.len(), services.len()), (2, 2, 1));
        assert_eq!(router.messages(), MessageCounts { between_nodes: 2, with_services: 2 });
        assert_eq!(router.counters.invalid.load(Relaxed), 1);
        let errors = format!("errors: {:?}", [INVALID, BACKLOG]);
        assert!(include_str!("../cluster.yaml").contains(&errors));
    }

    #[tokio::test]
    async fn a_backlog_for_a_peer_blocks_the_output_and_one_for_the_program_overflows() {
        let (router, [_stdin, mut peer, _services]) = router();
        router.nodes[1].send("x".repeat(OUTPUT_BACKLOG));
        assert!(timeout(Duration::ZERO, router.wait_for_room()).await.is_err());
        assert!(timeout(Duration::ZERO, router.overflow()).await.is_err());
        peer.recv().await.unwrap();
        router.nodes[0].send("x".repeat(INPUT_BACKLOG));
        assert!(timeout(Duration::ZERO, router.wait_for_room()).await.is_ok());
        assert!(timeout(Duration::ZERO, router.overflow()).await.unwrap().starts_with(BACKLOG));
    }
}
