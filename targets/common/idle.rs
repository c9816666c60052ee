//! The idle connections of a pool.
//!
//! A stall makes an open loop open a connection per request. If those stayed, they could keep the server at its
//! connection limit. If every surplus one were closed at once, ordinary bursts would pay for reconnects. So the
//! more connections are idle, the sooner they expire.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;

/// The idle timeout of one surplus connection. Each of a hundred has a hundredth of it.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// The connections that never expire in a driver's pool, which does not know the number of clients.
const KEPT_BY_DRIVERS: usize = 4;

/// A stack of connections, which drops the oldest when they expire.
#[derive(Debug)]
pub struct IdlePool<T> {
    connections: VecDeque<(Instant, T)>,
    kept: usize,
}

impl<T> Default for IdlePool<T> {
    fn default() -> Self {
        IdlePool::keeping(KEPT_BY_DRIVERS)
    }
}

impl<T> IdlePool<T> {
    /// A pool whose `kept` latest connections never expire.
    pub fn keeping(kept: usize) -> Self {
        IdlePool { connections: VecDeque::new(), kept }
    }

    /// Adds a connection, and drops the expired ones.
    pub fn push(&mut self, connection: T) {
        self.connections.push_back((Instant::now(), connection));
        self.expire();
    }

    /// Drops the expired connections.
    pub fn expire(&mut self) {
        while let surplus @ 1.. = self.connections.len().saturating_sub(self.kept) as u32
            && self.connections[0].0.elapsed() * surplus >= IDLE_TIMEOUT
        {
            self.connections.pop_front();
        }
    }

    /// Takes the connection that was used last.
    pub fn pop(&mut self) -> Option<T> {
        self.pop_where(|_| true)
    }

    /// Takes the usable connection that was used last.
    pub fn pop_where(&mut self, is_usable: impl Fn(&T) -> bool) -> Option<T> {
        let position = self.connections.iter().rposition(|(_, it)| is_usable(it))?;
        self.connections.remove(position).map(|(_, it)| it)
    }

    /// Drops all connections.
    pub fn clear(&mut self) {
        self.connections.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_large_surplus_expires_sooner_than_a_small_one() {
        let mut pool = IdlePool::keeping(3);
        (0..1000).for_each(|number| pool.push(number));
        for (pause, left) in [(0, 1000), (100, 102), (900, 12), (9_000, 3), (999_000, 3)] {
            tokio::time::advance(Duration::from_millis(pause)).await;
            assert_eq!(pool.pop(), Some(999));
            pool.push(999);
            assert_eq!(pool.connections.len(), left);
        }
    }
}
