//! How a wall clock goes beside the true one.

use std::time::Duration;

/// `CLOCK_REALTIME` as the kernel has it, in nanoseconds since 1970: by a system call, which no clock of
/// ours reaches.
pub fn truth() -> i64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: `time` is valid for the call, which cannot fail for this clock.
    unsafe { libc::syscall(libc::SYS_clock_gettime, libc::CLOCK_REALTIME, &raw mut time) };
    nanoseconds(&time)
}

/// The offset of this process's wall clock from the true clock, in nanoseconds. It is the most precise
/// of five readings, each taken between two readings of the true clock.
pub fn ahead() -> i64 {
    let reading = |_| {
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        let before = truth();
        // SAFETY: as above.
        unsafe { libc::clock_gettime(libc::CLOCK_REALTIME, &raw mut time) };
        let after = truth();
        (after - before, nanoseconds(&time) - before.midpoint(after))
    };
    (0..5).map(reading).min().map_or(0, |(_, ahead)| ahead)
}

fn nanoseconds(time: &libc::timespec) -> i64 {
    time.tv_sec * NANOS_PER_SECOND + time.tv_nsec
}

pub const NANOS_PER_SECOND: i64 = 1_000_000_000;

/// The skew of a wall clock, from the moment it is set.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Course {
    /// No skew.
    True,
    /// A fixed offset in nanoseconds. Negative means behind.
    Jump { by: i64 },
    /// Alternates between an offset of `by` nanoseconds and none, switching after each `every`.
    Strobe { by: i64, every: Duration },
    /// Gains this many microseconds per second, or loses them if negative.
    Drift { parts_per_million: f64 },
}

/// What a process adds to the true time `now`: `offset + (now - anchor) * rate / 2^32`, in nanoseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Shift {
    pub offset: i64,
    pub anchor: i64,
    pub rate: i64,
}

impl Shift {
    /// The one with which a course begins now.
    pub fn of(course: Course) -> Shift {
        match course {
            Course::True => Shift::default(),
            Course::Jump { by } | Course::Strobe { by, .. } => {
                Shift { offset: by, ..Shift::default() }
            }
            Course::Drift { parts_per_million } => {
                let rate = (parts_per_million / 1e6 * 2f64.powi(32)) as i64;
                Shift { offset: 0, anchor: truth(), rate }
            }
        }
    }

    pub fn is_none(&self) -> bool {
        self.offset == 0 && self.rate == 0
    }

    /// By how much the clock is ahead at a true time.
    pub fn ahead(&self, now: i64) -> i64 {
        self.offset + ((i128::from(now - self.anchor) * i128::from(self.rate)) >> 32) as i64
    }

    /// When the true clock will say what the shifted clock calls `time`.
    pub fn true_time(&self, time: i64) -> i64 {
        let since = i128::from(time.saturating_sub(self.offset)) - i128::from(self.anchor);
        let since = (since << 32) / ((1 << 32) + i128::from(self.rate));
        self.anchor.saturating_add(since as i64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deadline_is_where_the_shifted_clock_says_it() {
        let now = truth();
        let courses = [
            Course::True,
            Course::Jump { by: -30 * NANOS_PER_SECOND },
            Course::Drift { parts_per_million: 500.0 },
            Course::Drift { parts_per_million: -100_000.0 },
        ];
        for shift in courses.map(Shift::of) {
            for later in [0, 1, NANOS_PER_SECOND, 3600 * NANOS_PER_SECOND] {
                let shifted = now + later + shift.ahead(now + later);
                let error = shift.true_time(shifted) - (now + later);
                assert!(error.abs() <= 2, "{shift:?} after {later}: {error}");
            }
        }
        let fast = Shift::of(Course::Drift { parts_per_million: 500.0 });
        let gained = fast.ahead(fast.anchor + NANOS_PER_SECOND);
        assert!((499_999..=500_000).contains(&gained), "{gained}");
    }
}
