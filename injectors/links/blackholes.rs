//! The TCP connections of a link that have lost a response, hang or got an HTTP error. Pure.
//!
//! TCP would retransmit a dropped segment, so all later data of the connection is dropped too. Bare ACKs
//! pass, and requests in the other direction keep arriving.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::http::{HttpError, Message};
use super::tcp::{FIN, RST, SYN, Segment};

/// A connection that is silent for this long has stopped retransmitting: Linux waits at most 120 s.
const EXPIRY: Duration = Duration::from_secs(130);

#[derive(Debug, Default)]
pub(super) struct Blackholes(BTreeMap<(SocketAddr, SocketAddr), Blackhole>);

#[derive(Debug)]
struct Blackhole {
    /// The first dropped segment, with the sender's latest acknowledgment number.
    lost: Segment,
    state: State,
    last_seen: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// Until the layer with this number is removed.
    Losing(u64),
    Hung,
    Reset,
    Closed(HttpError),
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Pass,
    Drop,
    /// Drop it and reset the connection, which has survived an earlier reset.
    Reset(Segment),
    /// Drop it and repeat the error.
    Close(HttpError),
}

impl Blackholes {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn add(&mut self, lost: Segment, layer: u64, now: Duration) {
        self.insert(lost, State::Losing(layer), now);
    }

    /// Adds a connection that outlasts its layer.
    pub fn hang(&mut self, lost: Segment, now: Duration) {
        self.insert(lost, State::Hung, now);
    }

    /// Adds a connection that the error closes.
    pub fn close(&mut self, error: HttpError, now: Duration) {
        self.insert(error.start, State::Closed(error), now);
    }

    fn insert(&mut self, lost: Segment, state: State, last_seen: Duration) {
        self.0.insert((lost.from, lost.to), Blackhole { lost, state, last_seen });
    }

    pub fn filter(&mut self, segment: &Segment, now: Duration) -> Verdict {
        let ends = (segment.from, segment.to);
        if segment.has(SYN) {
            // A new connection reuses the ports.
            self.0.remove(&ends);
        }
        let Some(blackhole) = self.0.get_mut(&ends) else { return Verdict::Pass };
        (blackhole.lost.ack, blackhole.last_seen) = (segment.ack, now);
        match blackhole.state {
            State::Hung if segment.has(RST) => Verdict::Drop,
            State::Closed(error) if segment.has_data() || segment.has(FIN) => Verdict::Close(error),
            // The server would answer an ACK with an RST, while the caller may still be writing.
            State::Closed(error) if error.replaced == Message::Request => Verdict::Drop,
            State::Closed(_) => Verdict::Pass,
            _ if !segment.has_data() && !segment.has(FIN) => Verdict::Pass,
            State::Losing(_) | State::Hung => Verdict::Drop,
            State::Reset => Verdict::Reset(blackhole.lost),
        }
    }

    /// Returns the connections to reset because their layer is gone. They stay until they expire, because
    /// another fault may drop the reset.
    pub fn heal(&mut self, is_active: impl Fn(u64) -> bool, now: Duration) -> Vec<Segment> {
        self.reset(|state| matches!(state, State::Losing(layer) if !is_active(layer)), now)
    }

    /// Returns the hung connections, which are to be reset.
    pub fn end_hangs(&mut self, now: Duration) -> Vec<Segment> {
        self.reset(|state| state == State::Hung, now)
    }

    fn reset(&mut self, is_over: impl Fn(State) -> bool, now: Duration) -> Vec<Segment> {
        let mut healed = Vec::new();
        self.0.retain(|_, blackhole| {
            if is_over(blackhole.state) {
                healed.push(blackhole.lost);
                (blackhole.state, blackhole.last_seen) = (State::Reset, now);
            }
            matches!(blackhole.state, State::Losing(_) | State::Hung)
                || now < blackhole.last_seen + EXPIRY
        });
        healed
    }
}

#[cfg(test)]
mod tests {
    use super::super::tcp::PSH;
    use super::*;

    #[test]
    fn a_hung_connection_outlasts_its_layer_and_delivers_no_reset() {
        let [from, to] = ["10.77.0.1:80", "10.77.0.129:40000"].map(|end| end.parse().unwrap());
        let lost = Segment { from, to, seq: 100, ack: 5, flags: PSH, length: 1 };
        let (mut all, later) = (Blackholes::default(), EXPIRY * 2);
        all.hang(lost, Duration::ZERO);
        assert_eq!(all.heal(|_| false, later), []);
        for (flags, verdict) in [(FIN, Verdict::Drop), (RST, Verdict::Drop), (0, Verdict::Pass)] {
            assert_eq!(all.filter(&Segment { flags, length: 0, ..lost }, later), verdict);
        }
        assert_eq!(all.filter(&lost, later), Verdict::Drop);
        assert_eq!(all.end_hangs(later), [lost]);
        assert_eq!(all.filter(&lost, later), Verdict::Reset(lost));
    }

    #[test]
    fn a_lost_response_never_passes() {
        let [from, to] = ["10.77.0.1:80", "10.77.0.129:40000"].map(|end| end.parse().unwrap());
        let lost = Segment { from, to, seq: 100, ack: 5, flags: PSH, length: 1 };
        let (mut all, now) = (Blackholes::default(), Duration::ZERO);
        all.add(lost, 1, now);
        assert_eq!(all.filter(&lost, now), Verdict::Drop);
        assert_eq!(all.filter(&Segment { to: from, ..lost }, now), Verdict::Pass);
        let ack = Segment { seq: 120, ack: 9, flags: 0, length: 0, ..lost };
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
