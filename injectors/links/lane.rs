//! One link: its layers, and the packets that wait on it. Pure: packets and instants come in, and
//! actions go out.

use std::collections::BTreeMap;
use std::time::Duration;

use super::blackholes::{Blackholes, Verdict};
use super::impairment::{HOLD_LIMIT, Tally};
use super::line::{Interruption, Line, Passage};
use super::packet::{spoil, udp_port};
use super::tcp::Segment;

/// The most packets that are delayed at once. With [`HOLD_LIMIT`], it stays within the kernel's queue.
const DELAY_LIMIT: usize = 80_000;
/// The most probes that are held. They would otherwise fill the queue.
const HELD_PROBES: usize = 8;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Action {
    /// A verdict for the packet with this ID in the kernel's queue.
    Accept(u32),
    Drop(u32),
    /// An IP packet to inject.
    Send(Vec<u8>),
}

#[derive(Debug, Default)]
pub(super) struct Lane {
    /// With their numbers, oldest first.
    layers: Vec<(u64, Line)>,
    blackholes: Blackholes,
    /// By due time, then by arrival. `true` for a probe.
    delayed: BTreeMap<(Duration, u64), (Action, bool)>,
    arrivals: u64,
    held: Vec<Action>,
    held_probes: usize,
    /// Packets that were dropped because too many were delayed.
    pub missed: u64,
}

impl Lane {
    pub fn add(&mut self, layer: u64, line: Line) {
        self.layers.push((layer, line));
    }

    /// Removes a layer, and adds the packets that this releases to `out`.
    pub fn remove(&mut self, layer: u64, now: Duration, out: &mut Vec<Action>) -> Option<Tally> {
        let position = self.layers.iter().position(|(number, _)| *number == layer)?;
        let (_, line) = self.layers.remove(position);
        if !self.is_holding() {
            out.append(&mut self.held);
            self.held_probes = 0;
        }
        self.heal_connections(now);
        self.release(now, out);
        Some(line.tally)
    }

    /// Forgets the packets that wait, because their queue is gone.
    pub fn clear(&mut self) {
        (self.delayed, self.held, self.held_probes) = Default::default();
    }

    pub fn layers(&self) -> Vec<u64> {
        self.layers.iter().map(|(number, _)| *number).collect()
    }

    /// Resets the connections whose layer is gone, and forgets those that have expired.
    pub fn heal_connections(&mut self, now: Duration) {
        let layers = self.layers();
        for lost in self.blackholes.heal(|layer| layers.contains(&layer), now) {
            self.reset(&lost, now);
        }
    }

    /// Resets the connections that hang.
    pub fn end_hangs(&mut self, now: Duration) {
        for lost in self.blackholes.end_hangs(now) {
            self.reset(&lost, now);
        }
    }

    /// Whether packets may bypass it.
    pub fn is_idle(&self) -> bool {
        self.layers.is_empty() && self.delayed.is_empty() && self.blackholes.is_empty()
    }

    /// When the next delayed packet is due.
    pub fn next_due(&self) -> Option<Duration> {
        self.delayed.first_key_value().map(|((due, _), _)| *due)
    }

    /// Takes an IP packet. Returns `false` if it is to be dropped. Otherwise [`Lane::release`] has its
    /// verdict.
    pub fn take(&mut self, id: u32, packet: &[u8], probe_port: Option<u16>, now: Duration) -> bool {
        if self.delayed.len() >= DELAY_LIMIT {
            self.missed += 1;
            return false;
        }
        let is_probe = probe_port.is_some() && udp_port(packet) == probe_port;
        let Some(Passage { at, twice, wrong }) = self.pass(now, packet.len() as u32, is_probe)
        else {
            return false;
        };
        if Segment::parse(packet).is_some_and(|segment| self.interrupts(&segment, packet, now, at))
        {
            return false;
        }
        // The kernel takes no changed packet back, so a corrupted one is dropped and injected.
        let action = wrong.map_or(Action::Accept(id), |choice| {
            let mut changed = packet.to_vec();
            spoil(&mut changed, choice);
            Action::Send(changed)
        });
        self.delay(at, action, is_probe);
        if twice {
            self.delay(at, Action::Send(packet.to_vec()), is_probe);
        }
        wrong.is_none()
    }

    /// Adds the packets that are due to `out`, or holds them.
    pub fn release(&mut self, now: Duration, out: &mut Vec<Action>) {
        while let Some(next) = self.delayed.first_entry()
            && next.key().0 <= now
        {
            let (action, is_probe) = next.remove();
            let passed = if self.is_holding() { self.hold(action, is_probe) } else { Some(action) };
            out.extend(passed);
        }
    }

    fn is_holding(&self) -> bool {
        self.layers.iter().any(|(_, line)| line.holds())
    }

    /// Returns the verdict for a packet that does not fit.
    fn hold(&mut self, action: Action, is_probe: bool) -> Option<Action> {
        let fits = self.held.len() < HOLD_LIMIT && !(is_probe && self.held_probes >= HELD_PROBES);
        for (_, line) in self.layers.iter_mut().filter(|(_, line)| line.holds() && !is_probe) {
            line.tally.held += u64::from(fits);
            line.tally.counted.full += u64::from(!fits);
        }
        if fits {
            self.held_probes += usize::from(is_probe);
            self.held.push(action);
            return None;
        }
        match action {
            Action::Accept(id) | Action::Drop(id) => Some(Action::Drop(id)),
            Action::Send(_) => None,
        }
    }

    /// Each layer takes the packet from the one before. `None` if one of them drops it.
    fn pass(&mut self, now: Duration, bytes: u32, is_probe: bool) -> Option<Passage> {
        let mut all = Some(Passage { at: now, twice: false, wrong: None });
        for (_, line) in &mut self.layers {
            line.tally.traffic += u64::from(!is_probe);
            let Some(before) = all else {
                line.tally.masked += 1;
                continue;
            };
            all = line.pass(now, before.at, bytes).map(|Passage { at, twice, wrong }| Passage {
                at,
                twice: before.twice || twice,
                wrong: wrong.or(before.wrong),
            });
        }
        all
    }

    /// Whether a TCP fault drops the segment, which would have been delivered `at`.
    fn interrupts(
        &mut self,
        segment: &Segment,
        packet: &[u8],
        now: Duration,
        at: Duration,
    ) -> bool {
        match self.blackholes.filter(segment, now) {
            Verdict::Drop => {}
            Verdict::Reset(lost) => self.reset(&lost, at),
            Verdict::Close(error) => self.send(error.packets(segment), at),
            Verdict::Pass if self.layers.iter_mut().any(|(_, line)| line.hangs(segment)) => {
                self.blackholes.hang(*segment, now);
            }
            Verdict::Pass => {
                let (mut layers, data) = (self.layers.iter_mut(), segment.data(packet));
                let drawn = layers
                    .find_map(|(layer, line)| Some((*layer, line.interruption(segment, data)?)));
                match drawn {
                    Some((_, Interruption::Reset)) => self.reset(segment, at),
                    Some((layer, Interruption::LostResponse)) => {
                        self.blackholes.add(*segment, layer, now);
                    }
                    Some((_, Interruption::HttpError(error))) => {
                        self.blackholes.close(error, now);
                        self.send(error.packets(segment), at);
                    }
                    None => return false,
                }
            }
        }
        true
    }

    fn reset(&mut self, dropped: &Segment, at: Duration) {
        self.send(dropped.resets(), at);
    }

    fn send(&mut self, packets: [Vec<u8>; 2], at: Duration) {
        for packet in packets {
            self.delay(at, Action::Send(packet), false);
        }
    }

    fn delay(&mut self, until: Duration, action: Action, is_probe: bool) {
        self.arrivals += 1;
        self.delayed.insert((until, self.arrivals), (action, is_probe));
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Flaky, Impairment, Quality};
    use super::*;

    const MS: Duration = Duration::from_millis(1);
    const PROBE: u16 = 7;

    fn lane(layers: &[Impairment]) -> Lane {
        let mut lane = Lane::default();
        for (number, layer) in (1..).zip(layers) {
            lane.add(number, Line::new(layer.clone(), Duration::ZERO, 7));
        }
        lane
    }

    fn hold() -> Impairment {
        Impairment { hold: true, ..Impairment::default() }
    }

    /// Sends a UDP packet to this port at each of these milliseconds, which are also the IDs.
    fn send(lane: &mut Lane, port: u16, ids: std::ops::Range<u32>) -> Vec<Action> {
        let mut packet = [0; 28];
        (packet[0], packet[9]) = (0x45, 17);
        packet[22..24].copy_from_slice(&port.to_be_bytes());
        let mut out = Vec::new();
        for id in ids {
            if !lane.take(id, &packet, Some(PROBE), MS * id) {
                out.push(Action::Drop(id));
            }
            lane.release(MS * id, &mut out);
        }
        out
    }

    #[test]
    fn the_last_hold_releases_in_order() {
        let (mut lane, mut out) = (lane(&[hold(), hold()]), Vec::new());
        assert_eq!(send(&mut lane, 80, 0..50), []);
        assert_eq!(lane.remove(1, MS * 50, &mut out).unwrap().held, 50);
        assert_eq!((send(&mut lane, 80, 50..60), out.len()), (vec![], 0));
        assert_eq!(lane.remove(2, MS * 60, &mut out).unwrap().held, 60);
        assert_eq!(out, (0..60).map(Action::Accept).collect::<Vec<_>>());
        assert!(lane.is_idle());
    }

    #[test]
    fn a_hold_is_bounded_and_probes_do_not_fill_it() {
        let (mut lane, mut out) = (lane(&[hold()]), Vec::new());
        let limit = HOLD_LIMIT as u32;
        assert_eq!(send(&mut lane, PROBE, 0..limit).len(), HOLD_LIMIT - HELD_PROBES);
        let last = 2 * limit - HELD_PROBES as u32;
        assert_eq!(send(&mut lane, 80, limit..last + 1), [Action::Drop(last)]);
        let tally = lane.remove(1, MS * last, &mut out).unwrap();
        assert_eq!((tally.held, tally.counted.full), ((HOLD_LIMIT - HELD_PROBES) as u64, 1));
        assert_eq!((out.len(), tally.traffic), (HOLD_LIMIT, tally.held + 1));
    }

    #[test]
    fn a_flaky_layer_keeps_its_schedule_behind_a_delay_and_masks_later_layers() {
        let slow = Impairment::from(Quality { delay: 500 * MS, ..Quality::default() });
        let flaky = Some(Flaky { down: 100 * MS, up: 5_000 * MS });
        let flaky = Impairment::from(Quality { flaky, ..Quality::default() });
        let mut lane = lane(&[slow.clone(), flaky, slow]);
        assert_eq!(send(&mut lane, 80, 0..150), (0..100).map(Action::Drop).collect::<Vec<_>>());
        let tally = lane.remove(3, MS * 150, &mut Vec::new()).unwrap();
        assert_eq!((tally.masked, tally.counted.packets), (100, 50));
    }

    #[test]
    fn jitter_survives_the_removal_of_an_earlier_delay() {
        let slow = Quality { delay: 500 * MS, ..Quality::default() };
        let jitter = Quality { delay: 5 * MS, jitter: 5 * MS, ..Quality::default() };
        let mut lane = lane(&[slow.into(), jitter.into()]);
        send(&mut lane, 80, 0..100);
        lane.remove(1, MS * 100, &mut Vec::new());
        assert!(send(&mut lane, 80, 100..200).contains(&Action::Accept(150)));
    }
}
