//! Whether links were as slow and lossy as was asked, from what probes met on them. Pure.

use std::time::Duration;

use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Link;
use splitbrain_injectors::links::{Counted, Quality};

use crate::sandbox::Probe;

/// How long nothing may arrive on a lossy link that is up.
const UNLUCKY: Duration = Duration::from_millis(500);
/// What a delay may lack: so much, or one part in so many.
const LACK: Duration = Duration::from_millis(2);
const LACK_ONE_IN: u32 = 10;
/// Losses are too few to be chance below the expected number less so many standard deviations.
const DEVIATIONS: f64 = 6.0;

/// Of the probes that are sent while a link is down, those that may leave when it is up again.
const AT_THE_EDGES: f64 = 0.1;

/// What was seen of a link while it was worse than usual.
#[derive(Debug, Clone, PartialEq)]
pub struct LinkSeen {
    pub link: Link,
    /// How long a probe took, in the middle of all; none arrived if there is none.
    pub one_way: Option<Duration>,
    /// What the fastest seventh of them kept to: a busy machine only makes them slower.
    pub fastest: Option<Duration>,
    /// What 99 of 100 of them kept to.
    pub slowest: Option<Duration>,
    pub probes_lost: usize,
    /// All packets, with what was done to them on purpose.
    pub counted: Counted,
}

/// For how long nothing may arrive on a link though it is up.
pub fn silence(quality: &Quality) -> Duration {
    let unlucky = quality.loss > 0.0 || quality.corrupt > 0.0;
    quality.longest() + if unlucky { UNLUCKY } else { Duration::ZERO }
}

/// What the probes that were sent meanwhile say of a link.
///
/// # Errors
/// Why it cannot have been what was asked for. That it was even worse is no reason: something else
/// may have been done to it too.
pub fn judge(
    link: &Link,
    asked: &Quality,
    counted: &Counted,
    (began, probes): (Time, &[Probe]),
) -> Result<LinkSeen, String> {
    let mut delays: Vec<Duration> =
        probes.iter().filter_map(|probe| Some(probe.arrived?.since(probe.sent))).collect();
    delays.sort();
    let median = delays.get(delays.len() / 2).copied();
    let fastest = delays.get(delays.len() / 7).copied();
    let slowest = delays.get(delays.len() * 99 / 100).copied();
    let lost = probes.len() - delays.len();
    if probes.is_empty() || counted.packets == 0 {
        return Err(format!("no packet crossed {link} during the fault"));
    }
    let least = asked.delay.saturating_sub(LACK.max(asked.delay / LACK_ONE_IN));
    if let Some(median) = median.filter(|median| *median < least) {
        return Err(format!("probes took {median:.1?} on {link}, expected {:?}", asked.delay));
    }
    let is_down =
        |probe: &&Probe| asked.flaky.is_some_and(|flaky| flaky.is_down(probe.sent.since(began)));
    let down = probes.iter().filter(is_down).count() as f64;
    let share = 1.0 - (1.0 - asked.loss) * (1.0 - asked.corrupt);
    let by_chance = share * (probes.len() as f64 - down);
    let expected = down + by_chance;
    let chance = DEVIATIONS * (by_chance * (1.0 - share)).sqrt() + 1.0;
    if (lost as f64) < expected - chance - down * AT_THE_EDGES {
        return Err(format!(
            "{lost} of {} probes were lost on {link}, expected {expected:.0}",
            probes.len()
        ));
    }
    let (link, counted) = (link.clone(), *counted);
    Ok(LinkSeen { link, one_way: median, fastest, slowest, probes_lost: lost, counted })
}

#[cfg(test)]
mod tests {
    use splitbrain_injectors::links::Flaky;

    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// 1,000 probes that take so long; every so many-th is lost.
    fn seen(asked: &Quality, delay: Duration, lost_one_in: usize) -> Result<LinkSeen, String> {
        let probe = |number: u64| {
            let sent = Time::default() + MS * 10 * number as u32;
            let arrives = !(number as usize + 1).is_multiple_of(lost_one_in);
            Probe { sent, arrived: arrives.then(|| sent + delay) }
        };
        let probes: Vec<Probe> = (0..1_000).map(probe).collect();
        let counted = Counted { packets: 3_000, lost: 30, ..Counted::default() };
        judge(&Link { from: "n1".into(), to: "n2".into() }, asked, &counted, (Time(0), &probes))
    }

    #[test]
    fn a_delay_is_seen_in_probes() {
        let far = Quality { delay: 50 * MS, ..Quality::default() };
        let link = seen(&far, 50 * MS + MS / 8, 2_000).unwrap();
        assert_eq!((link.one_way, link.probes_lost), (Some(50 * MS + MS / 8), 0));
        assert!(seen(&far, 70 * MS, 2_000).is_ok(), "another fault may delay it too");
        let reason = seen(&far, 44 * MS, 2_000).unwrap_err();
        assert_eq!(reason, "probes took 44.0ms on n1 -> n2, expected 50ms");
    }

    #[test]
    fn losses_are_seen_in_probes() {
        let lossy = Quality { loss: 0.05, corrupt: 0.05, ..Quality::default() };
        assert_eq!(seen(&lossy, MS, 10).unwrap().probes_lost, 100);
        assert!(seen(&lossy, MS, 15).is_ok(), "that may be chance");
        let reason = seen(&lossy, MS, 50).unwrap_err();
        assert_eq!(reason, "20 of 1000 probes were lost on n1 -> n2, expected 98");
        let flaky = Some(Flaky { up: 900 * MS, down: 100 * MS });
        let flaky = Quality { flaky, ..Quality::default() };
        assert!(seen(&flaky, MS, 10).is_ok() && seen(&flaky, MS, 20).is_err());
        let rarely = Quality { loss: 0.001, ..Quality::default() };
        assert!(seen(&rarely, MS, 2_000).is_ok());
    }

    #[test]
    fn a_link_without_packets_proves_nothing() {
        let link = Link { from: "n1".into(), to: "n2".into() };
        let none = Counted::default();
        assert!(
            judge(&link, &Quality::default(), &none, (Time(0), &[]))
                .unwrap_err()
                .contains("no packet")
        );
    }
}
