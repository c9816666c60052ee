//! The parameters of a link fault, and its packet counts.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The faults of one direction of a link. The default has none.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Quality {
    /// One-way delay.
    pub delay: Duration,
    /// The delay varies by up to this much in either direction. Packets stay in order.
    pub jitter: Duration,
    /// The probability that a packet is dropped, from 0 to 1.
    pub loss: f64,
    /// The probability that a packet is duplicated.
    pub duplicate: f64,
    /// The probability that a packet is delayed by a further [`OVERTAKEN`], so that later ones pass it.
    pub reorder: f64,
    /// The probability that one bit of a packet is flipped. The receiver's checksum detects it.
    pub corrupt: f64,
    /// Bits per second. Packets that would queue for longer than [`BACKLOG`] are dropped, as in a router.
    pub rate: Option<u64>,
    /// The link goes down and up periodically.
    pub flaky: Option<Flaky>,
}

impl Quality {
    /// The maximum delay of a packet that is not dropped.
    pub fn longest(&self) -> Duration {
        let waits = self.rate.map_or(Duration::ZERO, backlog);
        let overtaken = if self.reorder > 0.0 { OVERTAKEN } else { Duration::ZERO };
        self.delay + self.jitter + waits + overtaken
    }
}

/// A flapping link. It starts down.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flaky {
    pub up: Duration,
    pub down: Duration,
}

impl Flaky {
    /// Whether the link is down at this time after the start of the fault.
    pub fn is_down(self, since: Duration) -> bool {
        let cycle = (self.up + self.down).as_nanos().max(1);
        since.as_nanos() % cycle < self.down.as_nanos()
    }
}

/// The extra delay of a reordered packet.
pub const OVERTAKEN: Duration = Duration::from_millis(10);

/// The longest queueing delay of a rate-limited link. A very slow link queues for longer, so that an
/// initial TCP window fits.
pub const BACKLOG: Duration = Duration::from_millis(200);

/// Bytes that may always wait: a window with which a connection begins.
const BACKLOG_LEAST: u64 = 15_000;

/// How long packets wait for a link of so many bits per second before more of them are lost.
pub(super) fn backlog(rate: u64) -> Duration {
    BACKLOG.max(time_for(BACKLOG_LEAST, rate))
}

/// How long so many bytes take.
pub(super) fn time_for(bytes: u64, bits_per_second: u64) -> Duration {
    Duration::from_secs_f64(bytes as f64 * 8.0 / bits_per_second.max(1) as f64)
}

/// The packet counts of one link.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counted {
    pub packets: u64,
    /// Dropped by `loss`.
    pub lost: u64,
    /// Dropped while a flaky link was down.
    pub down: u64,
    /// Dropped because the queue of a rate-limited link was full.
    pub full: u64,
    pub duplicated: u64,
    pub reordered: u64,
    pub corrupted: u64,
}
