//! Connect timeouts, connection limits and shared connections.
//!
//! An operation that times out is indeterminate. One that is still connecting was never sent, so it has to
//! give up before the timeout and report a definite failure.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{Instant, timeout_at};

/// A limit on the connections to each server, and the concurrency that keeps within it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConnectionLimit {
    pub per_server: usize,
    /// The most operations in flight for the clients of each node.
    pub operations_per_node: usize,
}

impl ConnectionLimit {
    /// In the worst case the clients of all nodes connect to the leader, and the leader's own clients hold a
    /// second connection for local reads. A few connections are reserved for leader discovery.
    pub fn new(per_server: usize, nodes: usize) -> ConnectionLimit {
        let (users, reserved) = (nodes + 1, 2 * (nodes + 1));
        let per_server = per_server.max(users + reserved);
        ConnectionLimit { per_server, operations_per_node: (per_server - reserved) / users }
    }
}

/// What an operation has left for connecting: to one server after the other, if need be. It begins
/// with the operation.
#[derive(Debug, Clone, Copy)]
pub struct TimeToConnect {
    limit: Duration,
    until: Instant,
}

impl TimeToConnect {
    pub fn new(limit: Duration) -> TimeToConnect {
        TimeToConnect { limit, until: Instant::now() + limit }
    }

    /// Connects to `place`.
    ///
    /// # Errors
    /// Why it could not in time; nothing was sent.
    pub async fn connect<T, E: Display>(
        &self,
        place: impl Display + Send,
        connecting: impl Future<Output = Result<T, E>>,
    ) -> Result<T, String> {
        match timeout_at(self.until, connecting).await {
            Ok(Ok(connected)) => Ok(connected),
            Ok(Err(error)) => Err(format!("{place}: cannot connect: {error}")),
            Err(_) => {
                let limit = self.limit.as_millis();
                Err(format!("{place}: cannot connect: no response within {limit} ms"))
            }
        }
    }
}

/// A connection that the clients of a node share, opened when it is needed and anew when it is broken.
#[derive(Debug)]
pub struct Shared<T>(Arc<Mutex<State<T>>>);

#[derive(Debug)]
struct State<T> {
    open: Option<T>,
    /// When opening failed the last time, and why.
    failed: Option<(Instant, String)>,
}

impl<T> Default for Shared<T> {
    fn default() -> Shared<T> {
        Shared(Arc::new(Mutex::new(State { open: None, failed: None })))
    }
}

impl<T: Clone + Send + 'static> Shared<T> {
    /// The connection that is there, if it `is_usable`. Else one of the clients that ask connects to
    /// `place`, and the others have its success or failure. That goes on when whoever began it stops
    /// waiting: otherwise each would leave the next one less time.
    ///
    /// # Errors
    /// Why there is none in time.
    pub async fn get<E: Display + Send + 'static>(
        &self,
        time: TimeToConnect,
        place: &str,
        is_usable: impl Fn(&T) -> bool,
        connecting: impl Future<Output = Result<T, E>> + Send + 'static,
    ) -> Result<T, String> {
        let asked = Instant::now();
        let found = async {
            let mut state = self.0.clone().lock_owned().await;
            if let Some(open) = state.open.take()
                && is_usable(&open)
            {
                return Ok(state.open.insert(open).clone());
            }
            if let Some((at, reason)) = &state.failed
                && *at >= asked
            {
                return Err(reason.clone());
            }
            let (place, limit) = (place.to_string(), time.limit);
            let opened = tokio::spawn(async move {
                let opened = TimeToConnect::new(limit).connect(place, connecting).await;
                match &opened {
                    Ok(open) => state.open = Some(open.clone()),
                    Err(reason) => state.failed = Some((Instant::now(), reason.clone())),
                }
                opened
            });
            opened.await.map_err(|error| error.to_string())?
        };
        // What it says itself is worded already.
        time.connect(place, async { Ok::<_, String>(found.await) }).await?
    }

    /// Says that it is broken.
    pub async fn forget(&self) {
        self.0.lock().await.open = None;
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use tokio::sync::Notify;
    use tokio::time::timeout;

    use super::*;
    use crate::driver::Surroundings;

    const WAITED: Duration = Duration::from_secs(1);

    #[test]
    fn the_clients_of_all_nodes_fit_into_the_limit() {
        assert_eq!(ConnectionLimit::new(64, 3).operations_per_node, 14);
        for (wanted, nodes) in [(64, 1), (64, 5), (1000, 6), (1, 3), (64, 40)] {
            let limit = ConnectionLimit::new(wanted, nodes);
            assert!(limit.operations_per_node >= 1, "{limit:?}");
            assert!(limit.operations_per_node * (nodes + 1) < limit.per_server, "{limit:?}");
        }
    }

    #[tokio::test]
    async fn whoever_cannot_connect_says_so_before_the_caller_gives_up() {
        let surroundings = Surroundings { timeout: WAITED, ..Surroundings::default() };
        let operation = async {
            let time = surroundings.time_to_connect();
            let first = time.connect("n1", pending::<Result<(), String>>()).await;
            // What is there already needs no time.
            assert_eq!(time.connect("n1", async { Ok::<_, String>(7) }).await, Ok(7));
            (first, time.connect("n2", pending::<Result<(), String>>()).await)
        };
        let (first, second) = timeout(WAITED, operation).await.expect("within the time-out");
        assert_eq!(first.unwrap_err(), "n1: cannot connect: no response within 800 ms");
        assert!(second.is_err());
    }

    #[tokio::test]
    async fn opening_goes_on_when_whoever_began_it_stops_waiting() {
        let (shared, gate) = (Shared::default(), Arc::new(Notify::new()));
        let begun = Arc::new(AtomicUsize::new(0));
        let opening = || {
            let (gate, begun) = (gate.clone(), begun.clone());
            async move {
                let number = begun.fetch_add(1, Ordering::Relaxed);
                gate.notified().await;
                Ok::<_, String>(number)
            }
        };
        let long = TimeToConnect::new(Duration::from_secs(60));
        let ended = TimeToConnect { until: Instant::now(), ..long };
        let late = shared.get(ended, "n1", |_| true, opening()).await.unwrap_err();
        assert!(late.contains("no response"), "{late}");
        gate.notify_one();
        assert_eq!(shared.get(long, "n1", |_| true, opening()).await, Ok(0));
        gate.notify_one();
        assert_eq!(shared.get(long, "n1", |_| false, opening()).await, Ok(1), "it was broken");
    }

    #[tokio::test]
    async fn those_who_wait_share_a_failure() {
        let (shared, time) = (Shared::<()>::default(), TimeToConnect::new(Duration::from_secs(60)));
        let fail = |why: &'static str| async move { Err(why) };
        let (first, second) = tokio::join!(
            shared.get(time, "n1", |_| true, fail("one")),
            shared.get(time, "n1", |_| true, fail("two"))
        );
        assert_eq!(first.unwrap_err(), "n1: cannot connect: one");
        assert_eq!(second.unwrap_err(), "n1: cannot connect: one");
    }
}
