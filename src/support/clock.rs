//! One monotonic clock for a whole run: clients, nemesis and probers.

use std::time::{Duration, Instant};

use nix::time::{ClockId, clock_gettime};
use splitbrain_checkers::history::Time;

/// Counts from the instant when the run began. Copies share that origin.
#[derive(Debug, Clone, Copy)]
pub struct Clock {
    origin: Instant,
}

impl Clock {
    /// Starts the run's clock.
    pub fn start() -> Clock {
        Clock { origin: now() }
    }

    /// Nanoseconds since the run began.
    pub fn now(&self) -> Time {
        Time(now().duration_since(self.origin).as_nanos() as u64)
    }

    /// The instant of a time of the run, for timers.
    pub fn instant(&self, time: Time) -> Instant {
        self.origin + Duration::from_nanos(time.0)
    }

    /// The clock whose zero is this time.
    pub fn starting_at(&self, time: Time) -> Clock {
        Clock { origin: self.instant(time) }
    }

    /// The origin on `CLOCK_MONOTONIC`, for another process of this host.
    pub fn origin(&self) -> Duration {
        let (instant, monotonic) = reading();
        monotonic.saturating_sub(instant - self.origin)
    }

    /// The clock with this [origin](Clock::origin).
    pub fn with_origin(origin: Duration) -> Clock {
        let (instant, monotonic) = reading();
        Clock { origin: instant - monotonic.saturating_sub(origin) }
    }
}

/// [`Instant::now`], unless a test has paused Tokio's clock.
fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

/// The present in both forms. The thread may be preempted between them, so the fastest try counts.
fn reading() -> (Instant, Duration) {
    let read = |_| {
        let instant = Instant::now();
        let monotonic = clock_gettime(ClockId::CLOCK_MONOTONIC).expect("Linux has this clock");
        (instant.elapsed(), (instant, monotonic.into()))
    };
    (0..5).map(read).min_by_key(|(width, _)| *width).expect("five readings").1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_is_restored_from_its_origin() {
        let clock = Clock { origin: Instant::now() - Duration::from_secs(3) };
        let copy = Clock::with_origin(clock.origin());
        let error = copy.origin.max(clock.origin) - copy.origin.min(clock.origin);
        assert!(error < Duration::from_millis(1), "{error:?}");
    }
}
