//! The TCP connections of a link that have lost a response. Pure.
//!
//! TCP would retransmit a dropped segment, so all later data of the connection is dropped too. Bare ACKs
//! pass, and requests in the other direction keep arriving.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::tcp::{FIN, SYN, Segment};

/// A connection that is silent for this long has stopped retransmitting: Linux waits at most 120 s.
const EXPIRY: Duration = Duration::from_secs(130);

#[derive(Debug, Default)]
pub(super) struct Blackholes(BTreeMap<(SocketAddr, SocketAddr), Blackhole>);

#[derive(Debug)]
struct Blackhole {
    /// The first dropped segment, with the sender's latest acknowledgment number.
    lost: Segment,
    /// `None` once the layer has been removed.
    layer: Option<u64>,
    last_seen: Duration,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Pass,
    Drop,
    /// Drop it and reset the connection, which has survived an earlier reset.
    Reset(Segment),
}

impl Blackholes {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn add(&mut self, lost: Segment, layer: u64, now: Duration) {
        self.0.insert((lost.from, lost.to), Blackhole { lost, layer: Some(layer), last_seen: now });
    }

    pub fn filter(&mut self, segment: &Segment, now: Duration) -> Verdict {
        let ends = (segment.from, segment.to);
        if segment.has(SYN) {
            // A new connection reuses the ports.
            self.0.remove(&ends);
        }
        let Some(blackhole) = self.0.get_mut(&ends) else { return Verdict::Pass };
        (blackhole.lost.ack, blackhole.last_seen) = (segment.ack, now);
        match blackhole.layer {
            _ if !segment.has_data && !segment.has(FIN) => Verdict::Pass,
            Some(_) => Verdict::Drop,
            None => Verdict::Reset(blackhole.lost),
        }
    }

    /// Returns the connections to reset because their layer is gone. They stay until they expire, because
    /// another fault may drop the reset.
    pub fn heal(&mut self, is_active: impl Fn(u64) -> bool, now: Duration) -> Vec<Segment> {
        let mut healed = Vec::new();
        self.0.retain(|_, blackhole| {
            if blackhole.layer.take_if(|layer| !is_active(*layer)).is_some() {
                healed.push(blackhole.lost);
                blackhole.last_seen = now;
            }
            blackhole.layer.is_some() || now < blackhole.last_seen + EXPIRY
        });
        healed
    }
}

#[cfg(test)]
mod tests {
    use super::super::tcp::PSH;
    use super::*;

    #[test]
    fn a_lost_response_never_passes() {
        let [from, to] = ["10.77.0.1:80", "10.77.0.129:40000"].map(|end| end.parse().unwrap());
        let lost = Segment { from, to, seq: 100, ack: 5, flags: PSH, has_data: true };
        let (mut all, now) = (Blackholes::default(), Duration::ZERO);
        all.add(lost, 1, now);
        assert_eq!(all.filter(&lost, now), Verdict::Drop);
        assert_eq!(all.filter(&Segment { to: from, ..lost }, now), Verdict::Pass);
        let ack = Segment { seq: 120, ack: 9, flags: 0, has_data: false, ..lost };
        assert_eq!(all.filter(&ack, now), Verdict::Pass);
        assert_eq!(all.heal(|_| true, EXPIRY), []);
        assert_eq!(all.heal(|_| false, EXPIRY), [Segment { ack: 9, ..lost }]);
        assert_eq!(all.heal(|_| false, EXPIRY), []);
        assert_eq!(all.filter(&lost, EXPIRY), Verdict::Reset(lost));
        all.heal(|_| false, EXPIRY * 2);
        assert!(all.is_empty());
        all.add(lost, 2, now);
        assert_eq!(all.filter(&Segment { flags: SYN, ..ack }, now), Verdict::Pass);
        assert!(all.is_empty());
    }
}
