//! When a packet may go on, if at all. Pure: instants come in, as time since some origin, and go out.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::http::{Connections, HttpError, Message};
use super::impairment::{HTTP_STATUS, Impairment, Tally};
use super::quality::{OVERTAKEN, backlog, time_for};
use super::tcp::{ACK, SYN, Segment};

/// What Ethernet adds to a packet.
const FRAME: u64 = 14;

/// What becomes of a packet that is not lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Passage {
    pub at: Duration,
    /// Arrives once more.
    pub twice: bool,
    /// A number that says which bit is wrong.
    pub wrong: Option<u64>,
}

/// What a TCP fault does to a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Interruption {
    Reset,
    LostResponse,
    HttpError(HttpError),
}

/// One layer on one link.
#[derive(Debug)]
pub(super) struct Line {
    impairment: Impairment,
    began: Duration,
    /// When the last bit of the last packet is on its way.
    free_at: Duration,
    wave: Wave,
    random: ChaCha8Rng,
    /// With `hang`: the connections that were opened during the layer.
    opened: BTreeSet<(SocketAddr, SocketAddr)>,
    http: Connections,
    pub tally: Tally,
}

impl Line {
    pub fn new(impairment: Impairment, began: Duration, seed: u64) -> Line {
        Line {
            wave: Wave { width: impairment.quality.jitter, began, from: 0.0, to: 0.0 },
            impairment,
            began,
            free_at: began,
            random: ChaCha8Rng::seed_from_u64(seed),
            opened: BTreeSet::new(),
            http: Connections::default(),
            tally: Tally::default(),
        }
    }

    pub fn holds(&self) -> bool {
        self.impairment.hold
    }

    /// Whether the segment's connection hangs from now on.
    pub fn hangs(&mut self, segment: &Segment) -> bool {
        if !self.impairment.hang {
            return false;
        }
        let ends = (segment.from, segment.to);
        if segment.has(SYN) {
            self.opened.insert(ends);
        }
        let hangs = segment.has_data() && !self.opened.contains(&ends);
        self.tally.hung += u64::from(hangs);
        hangs
    }

    /// Draws the fate of a TCP segment with this data.
    pub fn interruption(&mut self, segment: &Segment, data: &[u8]) -> Option<Interruption> {
        self.http_error(segment, data).map(Interruption::HttpError).or_else(|| self.loss(segment))
    }

    fn http_error(&mut self, segment: &Segment, data: &[u8]) -> Option<HttpError> {
        let share = Some(self.impairment.http_errors).filter(|share| *share > 0.0)?;
        let replaced = self.http.observe(segment, data)?;
        self.tally.http_messages += 1;
        if !self.random.random_bool(share.min(1.0)) {
            return None;
        }
        match replaced {
            Message::Request => self.tally.refused_requests += 1,
            Message::Response => self.tally.replaced_responses += 1,
        }
        let status = self.impairment.http_status.unwrap_or(HTTP_STATUS);
        Some(HttpError { status, replaced, start: *segment })
    }

    /// Only TCP messages are reset or lost.
    fn loss(&mut self, segment: &Segment) -> Option<Interruption> {
        let Line { impairment, random, tally, .. } = self;
        let port = segment.from.port();
        if let Some(ports) = &mut impairment.server_ports
            && segment.has(SYN)
            && segment.has(ACK)
        {
            ports.insert(port);
        }
        if !segment.is_message() {
            return None;
        }
        let is_response = impairment.server_ports.as_ref().is_none_or(|it| it.contains(&port));
        let mut chance = |share: f64| share > 0.0 && random.random_bool(share.min(1.0));
        if chance(impairment.reset) {
            tally.resets += 1;
            Some(Interruption::Reset)
        } else if is_response && chance(impairment.lost_responses) {
            tally.lost_responses += 1;
            Some(Interruption::LostResponse)
        } else {
            None
        }
    }

    /// Takes a packet that `entered` the link and that earlier layers delay until `now`. `None` if it is
    /// dropped.
    pub fn pass(&mut self, entered: Duration, now: Duration, bytes: u32) -> Option<Passage> {
        let (quality, counted) = (&self.impairment.quality, &mut self.tally.counted);
        let random = &mut self.random;
        let mut chance = |share: f64| share > 0.0 && random.random_bool(share.min(1.0));
        counted.packets += 1;
        if quality.flaky.is_some_and(|flaky| flaky.is_down(entered.saturating_sub(self.began))) {
            counted.down += 1;
            return None;
        }
        if chance(quality.loss) {
            counted.lost += 1;
            return None;
        }
        let sent = match quality.rate {
            None => now,
            Some(rate) => {
                if self.free_at.saturating_sub(now) > backlog(rate) {
                    counted.full += 1;
                    return None;
                }
                self.free_at = self.free_at.max(now) + time_for(u64::from(bytes) + FRAME, rate);
                self.free_at
            }
        };
        let (late, twice) = (chance(quality.reorder), chance(quality.duplicate));
        let wrong = chance(quality.corrupt).then(|| random.random());
        counted.reordered += u64::from(late);
        counted.duplicated += u64::from(twice);
        counted.corrupted += u64::from(wrong.is_some());
        let arrives = self.wave.shift(sent, sent + quality.delay, random).max(sent);
        let at = if late { arrives + OVERTAKEN } else { arrives };
        Some(Passage { at, twice, wrong })
    }
}

/// A delay that varies as it does when others share a line: it wanders from one random height to the
/// next, never so fast that a packet overtakes another.
#[derive(Debug)]
struct Wave {
    /// Most that it adds or takes away.
    width: Duration,
    /// When it left the height `from` for `to`, both from -1 to 1.
    began: Duration,
    from: f64,
    to: f64,
}

impl Wave {
    /// `time`, moved by the height of `now`.
    fn shift(&mut self, now: Duration, time: Duration, random: &mut ChaCha8Rng) -> Duration {
        // Falls by two widths at most in that time: by half of what passes.
        let step = self.width * 4;
        if step.is_zero() {
            return time;
        }
        while now >= self.began + step {
            // After a silence of many steps none of them matters.
            let missed = now - self.began >= step * 3;
            self.began = if missed { now - step } else { self.began + step };
            self.from = self.to;
            self.to = random.random_range(-1.0..=1.0);
        }
        // `now` goes back when an earlier layer reorders a packet or is removed.
        let way = now.saturating_sub(self.began).as_secs_f64() / step.as_secs_f64();
        let height = self.from + (self.to - self.from) * way;
        let moved = self.width.mul_f64(height.abs());
        if height < 0.0 { time.saturating_sub(moved) } else { time + moved }
    }
}

#[cfg(test)]
mod tests {
    use super::super::quality::{Counted, Flaky, Quality};
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    impl Line {
        /// As the first layer.
        fn take(&mut self, now: Duration, bytes: u32) -> Option<Passage> {
            self.pass(now, now, bytes)
        }
    }

    fn line(quality: Quality) -> Line {
        Line::new(quality.into(), Duration::ZERO, 7)
    }

    /// How long each of `count` packets of 1,000 bytes is on its way, one every `gap`.
    fn delays(line: &mut Line, count: u32, gap: Duration) -> Vec<Option<Duration>> {
        (0..count).map(|i| line.take(gap * i, 986).map(|passage| passage.at - gap * i)).collect()
    }

    #[test]
    fn only_a_server_port_sends_responses() {
        let server_ports = Some([80].into());
        let impairment = Impairment { lost_responses: 1.0, server_ports, ..Impairment::default() };
        let mut line = Line::new(impairment, Duration::ZERO, 7);
        let mut is_lost = |port, flags| {
            let (from, to) = (([10, 77, 0, 1], port).into(), ([10, 77, 0, 2], 9).into());
            let segment =
                Segment { from, to, seq: 0, ack: 0, flags, length: u32::from(flags & SYN == 0) };
            line.interruption(&segment, &[]).is_some()
        };
        let message = super::super::tcp::PSH | ACK;
        assert!(is_lost(80, message));
        assert!(!is_lost(40_000, SYN) && !is_lost(40_000, message));
        assert!(!is_lost(50_051, SYN | ACK) && is_lost(50_051, message));
    }

    #[test]
    fn a_delay_is_the_same_for_all() {
        let mut line = line(Quality { delay: 50 * MS, ..Quality::default() });
        assert!(delays(&mut line, 100, MS).iter().all(|delay| *delay == Some(50 * MS)));
        assert_eq!(line.tally.counted, Counted { packets: 100, ..Counted::default() });
    }

    #[test]
    fn jitter_varies_around_the_delay_and_keeps_the_order() {
        for gap in [MS / 100, MS / 3, 7 * MS, 90 * MS] {
            let mut line = line(Quality { delay: 50 * MS, jitter: 5 * MS, ..Quality::default() });
            let at: Vec<Duration> =
                (0..20_000).map(|i| line.take(gap * i, 100).unwrap().at).collect();
            assert!(at.is_sorted(), "{gap:?}");
            let mut delays: Vec<Duration> = (0..).zip(&at).map(|(i, at)| *at - gap * i).collect();
            delays.sort();
            let (least, median, most) = (delays[0], delays[10_000], delays[19_999]);
            assert!(least >= 45 * MS && most <= 55 * MS, "{gap:?}: {least:?} to {most:?}");
            if gap > MS {
                assert!(least < 46 * MS && most > 54 * MS, "{gap:?}: {least:?} to {most:?}");
                assert!(median.abs_diff(50 * MS) < MS / 4, "{gap:?}: {median:?}");
            }
        }
    }

    #[test]
    fn a_slow_link_sends_one_packet_after_the_other() {
        // 8 ms for each kilobyte.
        let mut line = line(Quality { rate: Some(1_000_000), delay: MS, ..Quality::default() });
        let all = delays(&mut line, 1_000, MS);
        assert_eq!(all[..3], [9 * MS, 16 * MS, 23 * MS].map(Some));
        let longest = all.iter().flatten().max().unwrap();
        assert!((200 * MS..=210 * MS).contains(longest), "{longest:?}");
        let passed = all.iter().flatten().count() as u64;
        assert!((125..=152).contains(&passed), "a second and what waits: {passed}");
        assert_eq!(line.tally.counted.full, 1_000 - passed);
        // After a pause the line is free again.
        assert_eq!(line.take(5_000 * MS, 986).unwrap().at, 5_009 * MS);
    }

    #[test]
    fn a_very_slow_link_lets_a_connection_begin() {
        let mut line = line(Quality { rate: Some(56_000), ..Quality::default() });
        assert!((0..10).all(|_| line.take(Duration::ZERO, 1_486).is_some()));
        assert!(line.take(Duration::ZERO, 1_486).is_some());
        assert!(line.take(Duration::ZERO, 1_486).is_none());
    }

    #[test]
    fn as_many_as_were_asked_for() {
        let mut line = line(Quality {
            loss: 0.1,
            duplicate: 0.05,
            reorder: 0.02,
            corrupt: 0.01,
            ..Quality::default()
        });
        let passages: Vec<_> = (0..100_000).map(|i| (MS * i, line.take(MS * i, 100))).collect();
        let Counted { packets, lost, duplicated, reordered, corrupted, .. } = line.tally.counted;
        assert_eq!(packets, 100_000);
        let near = |count: u64, expected: u64| count.abs_diff(expected) < expected / 10;
        assert!(near(lost, 10_000) && near(duplicated, 4_500), "{lost} {duplicated}");
        assert!(near(reordered, 1_800) && near(corrupted, 900), "{reordered} {corrupted}");
        let count = |is: fn(Duration, Passage) -> bool| {
            let passed = passages.iter().filter_map(|(now, passage)| Some((*now, (*passage)?)));
            passed.filter(|(now, passage)| is(*now, *passage)).count() as u64
        };
        assert_eq!(count(|_, _| true), packets - lost);
        assert_eq!(count(|_, passage| passage.twice), duplicated);
        assert_eq!(count(|now, passage| passage.at == now + OVERTAKEN), reordered);
        assert_eq!(count(|_, passage| passage.wrong.is_some()), corrupted);
    }

    #[test]
    fn a_flaky_link_is_down_first() {
        let flaky = Flaky { up: 20 * MS, down: 10 * MS };
        let mut line =
            Line::new(Quality { flaky: Some(flaky), ..Quality::default() }.into(), 1_000 * MS, 7);
        let up: Vec<u32> = (0..65).filter(|i| line.take((1_000 + i) * MS, 100).is_some()).collect();
        assert_eq!(up, (10..30).chain(40..60).collect::<Vec<u32>>());
        assert_eq!(line.tally.counted.down, 25);
    }

    #[test]
    fn only_connections_from_before_the_layer_hang() {
        let mut line = Line::new(Impairment { hang: true, ..Impairment::default() }, MS, 7);
        let [from, to] = ["10.77.0.1:80", "10.77.0.129:40000"].map(|end| end.parse().unwrap());
        let old = Segment { from, to, seq: 1, ack: 1, flags: 0, length: 1 };
        let new = Segment { from: to, ..old };
        let syn = Segment { flags: SYN, length: 0, ..new };
        let hangs = [syn, new, Segment { length: 0, ..old }, old].map(|it| line.hangs(&it));
        assert_eq!((hangs, line.tally.hung), ([false, false, false, true], 1));
    }

    #[test]
    fn the_seed_decides() {
        let run = |seed| {
            let quality = Quality { loss: 0.5, jitter: MS, delay: MS, ..Quality::default() };
            let mut line = Line::new(quality.into(), Duration::ZERO, seed);
            (0..100).map(|i| line.take(MS * i, 100)).collect::<Vec<_>>()
        };
        assert_eq!(run(1), run(1));
        assert_ne!(run(1), run(2));
    }
}
