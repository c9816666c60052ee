//! Messages to other nodes, over connections that are kept.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::net::lookup_host;
use tokio::time::{Instant, timeout, timeout_at};

use super::FindBy;
use super::operation::{Answer, Operation};
use super::suspicion::Suspicions;
use super::wire::Connection;

/// How long a node works on an operation before it gives up.
pub const OPERATION_LIMIT: Duration = Duration::from_millis(450);
/// How long a node waits for the node that it forwarded an operation to.
pub const FORWARD_LIMIT: Duration = Duration::from_millis(550);
/// How long a message between replicas may take.
pub const MESSAGE_LIMIT: Duration = Duration::from_millis(500);
/// How long a new connection may take.
const CONNECT_LIMIT: Duration = Duration::from_millis(200);

/// How long nothing is forwarded to a node that did not answer.
const PAUSE: Duration = Duration::from_millis(300);

/// Why a peer gave no answer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// No connection came about or none was tried, so the message surely was not delivered and never will be.
    #[error("cannot connect to {to}: {why}")]
    NotSent { to: String, why: String },
    /// It may have been delivered, or may yet.
    #[error("no response from {to}: {why}")]
    Unknown { to: String, why: String },
}

/// Another node, and the connections to it that nobody uses at the moment.
#[derive(Debug)]
struct Other {
    address: SocketAddr,
    /// By which its address is asked for each time; `None`: it is known.
    name: Option<String>,
    idle: Mutex<Vec<Connection>>,
}

/// The other nodes of the cluster.
#[derive(Debug)]
pub struct Peers {
    own: String,
    /// Every node, this one included, in the order of the cluster.
    names: Vec<String>,
    others: BTreeMap<String, Other>,
    /// Nodes to which nothing is forwarded.
    suspicions: Suspicions,
    /// Links that a test has cut.
    #[cfg(test)]
    pub cut: std::sync::Mutex<std::collections::BTreeSet<String>>,
}

impl Peers {
    /// `addresses` has every node, `own` included.
    pub fn new(own: &str, addresses: &[(String, SocketAddr)], find_by: FindBy) -> Peers {
        let others = addresses.iter().filter(|(name, _)| name != own);
        let other = |name: &String, address| Other {
            address,
            name: (find_by == FindBy::Name).then(|| name.clone()),
            idle: Mutex::default(),
        };
        Peers {
            own: own.to_owned(),
            names: addresses.iter().map(|(name, _)| name.clone()).collect(),
            others: others.map(|(name, address)| (name.clone(), other(name, *address))).collect(),
            suspicions: Suspicions::new(PAUSE),
            #[cfg(test)]
            cut: Default::default(),
        }
    }

    /// Every node, this one included, in the order of the cluster.
    pub fn all(&self) -> &[String] {
        &self.names
    }

    /// Every node but this one.
    pub fn others(&self) -> impl Iterator<Item = &String> {
        self.names.iter().filter(|name| **name != self.own)
    }

    /// How many nodes, this one included, are more than half of the cluster.
    pub fn majority(&self) -> usize {
        self.names.len() / 2 + 1
    }

    /// Sends a message to the replica at `to` and waits for its answer, at most `limit`.
    pub async fn call<M: Serialize, R: DeserializeOwned>(
        &self,
        to: &str,
        message: &M,
        limit: Duration,
    ) -> Result<R, CallError> {
        let unknown = |why: String| CallError::Unknown { to: to.to_owned(), why };
        let message = serde_json::to_vec(message).map_err(|error| unknown(error.to_string()))?;
        let answer = self.ask(to, &message, limit).await?;
        serde_json::from_slice(&answer).map_err(|error| unknown(error.to_string()))
    }

    /// Sends bytes over an idle connection, or a new one, and waits for the answer.
    async fn ask(&self, to: &str, message: &[u8], limit: Duration) -> Result<Vec<u8>, CallError> {
        let not_sent = |why: String| CallError::NotSent { to: to.to_owned(), why };
        let unknown = |why: String| CallError::Unknown { to: to.to_owned(), why };
        let other = self.others.get(to);
        let other = other.ok_or_else(|| not_sent("unknown peer".to_owned()))?;
        self.test_link(to, limit).await?;
        let deadline = Instant::now() + limit;
        let mut connection = match other.idle() {
            Some(connection) => connection,
            None => {
                let limit = limit.min(CONNECT_LIMIT);
                let opened = timeout(limit, other.connect()).await;
                let opened = opened.map_err(|_| not_sent("connection timed out".to_owned()))?;
                opened.map_err(|error| not_sent(error.to_string()))?
            }
        };
        // Given up or broken, the connection is dropped.
        let answer = timeout_at(deadline, connection.ask(message)).await;
        let answer = answer.map_err(|_| unknown("timed out".to_owned()))?;
        let answer = answer.map_err(|error| unknown(error.to_string()))?;
        other.lock().push(connection);
        Ok(answer)
    }

    /// Like [`Peers::call`], but sends nothing to a node that is suspected.
    pub async fn call_unless_suspected<M: Serialize, R: DeserializeOwned>(
        &self,
        suspicions: &Suspicions,
        to: &str,
        message: &M,
        limit: Duration,
    ) -> Result<R, CallError> {
        if !suspicions.may_try(to, limit) {
            let why = "the peer recently failed to respond".to_owned();
            return Err(CallError::NotSent { to: to.to_owned(), why });
        }
        let answer = self.call(to, message, limit).await;
        suspicions.note(to, answer.is_ok());
        answer
    }

    /// Lets the node at `to` carry out an operation of a client of ours. `message` wraps the
    /// operation for that mode.
    pub async fn forward<M: Serialize>(
        &self,
        to: &str,
        operation: &Operation,
        message: &M,
    ) -> Answer {
        match self.forward_write(to, message).await {
            Answer::Indeterminate(why) => operation.unknown(why),
            answer => answer,
        }
    }

    /// Forwards a write. Without a response it is indeterminate, unless it was not sent.
    pub async fn forward_write<M: Serialize>(&self, to: &str, message: &M) -> Answer {
        let sent = self.call_unless_suspected(&self.suspicions, to, message, FORWARD_LIMIT);
        match sent.await {
            Ok(answer) => answer,
            Err(error @ CallError::NotSent { .. }) => Answer::Unavailable(error.to_string()),
            Err(error @ CallError::Unknown { .. }) => Answer::Indeterminate(error.to_string()),
        }
    }

    /// Whether the node at `to` answers at all, within `limit`.
    pub async fn reaches(&self, to: &str, limit: Duration) -> bool {
        self.ask(to, &[], limit).await.is_ok()
    }

    #[cfg(not(test))]
    async fn test_link(&self, _: &str, _: Duration) -> Result<(), CallError> {
        Ok(())
    }

    /// A link that a test has cut swallows the message, as a dropped packet does.
    #[cfg(test)]
    async fn test_link(&self, to: &str, limit: Duration) -> Result<(), CallError> {
        if self.cut.lock().unwrap().contains(to) {
            tokio::time::sleep(limit).await;
            return Err(CallError::Unknown { to: to.to_owned(), why: "cut".to_owned() });
        }
        Ok(())
    }
}

impl Other {
    async fn connect(&self) -> io::Result<Connection> {
        let Some(name) = &self.name else { return Connection::open(self.address).await };
        let mut found = lookup_host((&**name, self.address.port())).await?;
        Connection::open(found.next().ok_or(io::ErrorKind::NotFound)?).await
    }

    /// A connection that was kept and is still open.
    fn idle(&self) -> Option<Connection> {
        let mut idle = self.lock();
        std::iter::from_fn(|| idle.pop()).find(Connection::is_open)
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Connection>> {
        self.idle.lock().expect("no holder of the lock panics")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An address at which nobody listens.
    fn closed() -> SocketAddr {
        std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap()
    }

    fn write() -> Operation {
        Operation::Write { key: "x".into(), value: 1.into() }
    }

    #[tokio::test]
    async fn a_refused_connection_is_a_definite_failure() {
        let addresses = [("n1".to_owned(), closed()), ("n2".to_owned(), closed())];
        let peers = Peers::new("n1", &addresses, FindBy::Address);
        let answer = peers.forward("n2", &write(), &"message").await;
        assert!(matches!(answer, Answer::Unavailable(_)), "{answer:?}");
        assert!(!peers.reaches("n2", MESSAGE_LIMIT).await);
    }

    #[tokio::test]
    async fn a_peer_that_takes_the_message_and_says_nothing_leaves_it_open() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addresses =
            [("n1".to_owned(), closed()), ("n2".to_owned(), listener.local_addr().unwrap())];
        let peers = Peers::new("n1", &addresses, FindBy::Address);
        let answer = peers.forward("n2", &write(), &"message").await;
        assert!(matches!(answer, Answer::Indeterminate(_)), "{answer:?}");
        let answer = peers.forward("n2", &write(), &"message").await;
        assert!(matches!(answer, Answer::Unavailable(_)), "suspected now: {answer:?}");
    }

    #[test]
    fn a_majority_is_more_than_half() {
        let majority = |count: usize| {
            let addresses: Vec<_> = (1..=count).map(|i| (format!("n{i}"), closed())).collect();
            Peers::new("n1", &addresses, FindBy::Address).majority()
        };
        assert_eq!(
            [majority(1), majority(2), majority(3), majority(4), majority(5)],
            [1, 2, 2, 3, 3]
        );
    }
}
