//! The syncs that are delayed while a disk records.
//!
//! A sync in memory ends before a client can see an acknowledgement that did not wait for it, so some have to be slow.

use std::time::Duration;

/// One sync in each interval is delayed, which costs at most a twentieth of the time.
const DELAY: Duration = Duration::from_millis(10);
const INTERVAL: Duration = Duration::from_millis(200);
/// The most syncs of one commit, such as those of a journal, the data and their directories.
const SYNCS_PER_COMMIT: u32 = 5;

#[derive(Debug, Default)]
pub struct SlowSyncs {
    /// The end of the interval of the last slow sync.
    due: Duration,
    /// The syncs since then.
    passed: u32,
    delayed: u32,
}

impl SlowSyncs {
    /// How long a sync that begins at `time` has to wait.
    pub fn delay(&mut self, time: Duration) -> Duration {
        if time < self.due {
            return Duration::ZERO;
        }
        // After a pause, the next sync is always the first of its commit, so a varying number of them passes.
        if self.passed < self.delayed % SYNCS_PER_COMMIT {
            self.passed += 1;
            return Duration::ZERO;
        }
        *self = SlowSyncs { due: time + INTERVAL, passed: 0, delayed: self.delayed + 1 };
        DELAY
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn each_sync_of_a_commit_gets_a_turn_and_the_delays_stay_within_their_share() {
        for syncs in 1..=SYNCS_PER_COMMIT {
            let (mut slow, mut positions) = (SlowSyncs::default(), BTreeSet::new());
            let mut total = Duration::ZERO;
            for time in (0..2_000).step_by(25).map(Duration::from_millis) {
                for position in 0..syncs {
                    let delay = slow.delay(time);
                    positions.extend((!delay.is_zero()).then_some(position));
                    total += delay;
                }
            }
            assert_eq!(positions, BTreeSet::from_iter(0..syncs));
            assert!(total <= Duration::from_millis(100), "{total:?}");
        }
    }
}
