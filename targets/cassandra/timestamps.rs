//! The timestamps that clients assign to their writes. The latest wins.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::UNIX_EPOCH;

use scylla::policies::timestamp_generator::TimestampGenerator;

use crate::driver::ClientClock;

/// The setting `times`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Times {
    /// Strictly increasing for the clients of one node, as in the official drivers.
    #[default]
    Microseconds,
    /// As in older clients. Concurrent writes often get the same timestamp.
    Milliseconds,
}

/// The generator that the clients of one node share.
#[derive(Default)]
pub struct Timestamps {
    times: Times,
    clock: ClientClock,
    last: AtomicI64,
}

impl Timestamps {
    pub fn new(times: Times, clock: ClientClock) -> Timestamps {
        Timestamps { times, clock, last: AtomicI64::new(0) }
    }
}

impl TimestampGenerator for Timestamps {
    fn next_timestamp(&self) -> i64 {
        let now = self.clock.now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let now = now.as_micros() as i64;
        match self.times {
            Times::Milliseconds => now - now % 1000,
            Times::Microseconds => {
                self.last.fetch_max(now - 1, Ordering::Relaxed);
                self.last.fetch_add(1, Ordering::Relaxed) + 1
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    const HOUR_NS: i64 = 3_600_000_000_000;

    #[test]
    fn a_later_write_behind_a_slow_clock_gets_an_earlier_timestamp() {
        for times in [Times::Microseconds, Times::Milliseconds] {
            let first = Timestamps::new(times, ClientClock::default()).next_timestamp();
            let next = |skew| Timestamps::new(times, ClientClock::skewed(move || skew));
            assert!(next(-HOUR_NS).next_timestamp() < first);
            assert!(next(0).next_timestamp() >= first);
        }
    }

    #[test]
    fn microseconds_keep_increasing_when_the_clock_jumps_back() {
        let skew = Arc::new(AtomicI64::new(0));
        let read = Arc::clone(&skew);
        let clock = ClientClock::skewed(move || read.load(Ordering::Relaxed));
        let timestamps = Timestamps::new(Times::Microseconds, clock);
        let before = timestamps.next_timestamp();
        skew.store(-HOUR_NS, Ordering::Relaxed);
        assert_eq!(timestamps.next_timestamp(), before + 1);
    }
}
