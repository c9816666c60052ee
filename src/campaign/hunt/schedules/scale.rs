//! The time scale of a target: how long it takes to fail over.

use std::time::Duration;

use rand::Rng;
use splitbrain_faults::{Edge, TriggerEvent, TriggerRecord};
use splitbrain_spec::PhaseSpec;

use super::faults::Random;

/// A write elsewhere that succeeds sooner did not depend on the leader.
const SHORTEST_FAILOVER: Duration = Duration::from_millis(250);
/// Limits the lengths that follow from a slow failover.
const LONGEST: Duration = Duration::from_secs(10);
/// Limits the unit of lengths that need not outlast a failover.
const STEP: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(2));
/// That unit until a failover is measured.
const FIRST_STEP: Duration = Duration::from_secs(1);
/// A fault waits at least this long for a failover.
const SHORTEST_LIMIT: Duration = Duration::from_secs(2);
/// The first and the longest time for which a node stays away, so that the others compact their logs. That
/// depends on the number of writes, and not on the failover time.
const ABSENCE: (Duration, Duration) = (Duration::from_millis(1500), Duration::from_secs(12));
/// The usual length of an episode and its recovery, apart from the failover.
const EPISODE: Duration = Duration::from_secs(2);

#[derive(Debug, Clone)]
pub struct Scale {
    /// The recipe's `failover-allowance`.
    allowance: Duration,
    /// Ascending.
    measured: Vec<Duration>,
    absence: Duration,
}

impl Scale {
    pub fn new(allowance: Duration) -> Scale {
        Scale { allowance, measured: Vec::new(), absence: ABSENCE.0 }
    }

    /// Takes the failover times from the faults that waited for a write at another node.
    pub fn observe(&mut self, triggers: &[TriggerRecord]) {
        let waits = triggers.iter().filter(|it| {
            it.edge == Edge::Until && it.trigger.event == TriggerEvent::WriteElsewhere
        });
        let times = waits.filter_map(|it| Some(it.fired.as_ref()?.time.since(it.armed)));
        self.measured.extend(times.filter(|time| *time >= SHORTEST_FAILOVER));
        self.measured.sort();
    }

    pub fn has_failed_over(&self) -> bool {
        !self.measured.is_empty()
    }

    /// The median of the measured times. Until there is one, a third of the allowance, which leaves room
    /// for failed elections, and at least a second.
    pub fn failover(&self) -> Duration {
        let estimate = (self.allowance / 3).max(Duration::from_secs(1));
        self.measured.get(self.measured.len() / 2).copied().unwrap_or(estimate)
    }

    /// The estimated length of an episode that is yet to be drawn.
    pub fn episode(&self) -> Duration {
        self.failover() + EPISODE
    }

    /// How long a fault waits for a failover.
    pub fn limit(&self) -> Duration {
        let allowed = self.allowance.max(2 * self.failover());
        in_steps(allowed.min((3 * self.failover()).max(SHORTEST_LIMIT)))
    }

    /// The unit of lengths that a slow failover need not stretch.
    pub fn step(&self) -> Duration {
        if self.has_failed_over() { self.failover().clamp(STEP.0, STEP.1) } else { FIRST_STEP }
    }

    /// How long a node stays away in order to need a snapshot.
    pub fn absence(&self, random: &mut Random) -> Duration {
        in_steps(self.absence.mul_f64(random.random_range(1.0..1.2)))
    }

    /// Call if that was too short. It starts over after the longest, because a store may never log a transfer.
    pub fn extend_absence(&mut self) {
        self.absence = if self.absence < ABSENCE.1 { 2 * self.absence } else { ABSENCE.0 };
    }

    /// A phase with an `until` ends before its limit, and a healthy one waits for the recovery. The final
    /// reads do not count.
    pub fn likely_length(&self, phases: &[PhaseSpec]) -> Duration {
        let length = |phase: &PhaseSpec| {
            let waits = phase.faults().iter().filter_map(|fault| fault.timing.until.as_ref());
            match waits.map(|until| until.plus).reduce(|sum, plus| sum + plus) {
                Some(plus) => phase.length().min(self.failover() + plus),
                None if phase.is_fault() => phase.length(),
                None => phase.length().max(self.failover() / 2),
            }
        };
        phases.iter().filter(|phase| !phase.is_settle()).map(length).sum()
    }

    /// Between these multiples of the failover time.
    pub fn failovers(&self, least: f64, most: f64, random: &mut Random) -> Duration {
        in_steps(self.failover().mul_f64(random.random_range(least..=most)).min(LONGEST))
    }

    /// Between these multiples of the [step](Scale::step).
    pub fn steps(&self, least: f64, most: f64, random: &mut Random) -> Duration {
        in_steps(self.step().mul_f64(random.random_range(least..=most)))
    }
}

/// Rounded down to 10 ms, which keeps workload files readable.
pub fn in_steps(time: Duration) -> Duration {
    Duration::from_millis(time.as_millis() as u64 / 10 * 10)
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::history::Time;
    use splitbrain_faults::{Firing, Trigger};

    use super::*;

    fn wait(millis: Option<u64>) -> TriggerRecord {
        let firing = |millis| Firing {
            time: Time(0) + Duration::from_millis(millis),
            node: "n2".into(),
            file: None,
        };
        let trigger = Trigger::new(TriggerEvent::WriteElsewhere, Duration::ZERO);
        let (armed, fired) = (Time(0), millis.map(firing));
        TriggerRecord { phase: 0, fault: 0, edge: Edge::Until, trigger, armed, fired }
    }

    #[test]
    fn measured_failovers_replace_the_estimate() {
        let mut scale = Scale::new(Duration::from_secs(12));
        scale.observe(&[wait(None), wait(Some(20))]);
        assert_eq!((scale.failover().as_millis(), scale.has_failed_over()), (4000, false));
        assert_eq!(scale.limit().as_secs(), 12);
        scale.observe(&[wait(Some(9000)), wait(Some(400)), wait(Some(500))]);
        assert_eq!((scale.failover().as_millis(), scale.limit().as_secs()), (500, 2));
    }

    #[test]
    fn an_absence_doubles_up_to_a_limit() {
        let mut scale = Scale::new(Duration::ZERO);
        let seconds = [(); 4].map(|()| {
            scale.extend_absence();
            scale.absence.as_secs_f64()
        });
        assert_eq!(seconds, [3.0, 6.0, 12.0, 1.5]);
    }
}
