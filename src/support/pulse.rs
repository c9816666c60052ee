//! The harness's own pulse: a thread that wants to wake every 10 ms. How often it is let, and how
//! much CPU time was spare, shows whether the machine had time for what runs on it.
//!
//! It is an ordinary thread, unlike those that cut and probe: it stands for the servers and
//! clients, which also have to wait for their turn. It needs little time, and gets that sooner than
//! a server that always wants some, so it alone does not show that a machine is fully taken.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Pulse;

use crate::clock::Clock;
use crate::cpu::{Cpus, Reading};

/// From one beat to the next. One that is a whole pace late is left out.
const PACE: Duration = Duration::from_millis(10);
/// One beat in so many reads the CPU counters, which is slow on a host with many CPUs.
const BEATS_PER_READING: usize = 5;

#[derive(Debug, Clone, Copy)]
struct Beat {
    at: Time,
    cpu: Option<Reading>,
}

/// Beats in one [`Overload`].
const BEATS_PER_SAMPLE: usize = 100;

/// An interval of about a second in which the host was overloaded: an entry of `overloads.json`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overload {
    pub from: Time,
    pub to: Time,
    /// The longest time between two timer wakeups.
    pub longest_gap: Duration,
}

/// What remains of the beats that were freed.
#[derive(Default)]
struct Discarded {
    until: Time,
    overloads: Vec<Overload>,
}

/// Beats until it is dropped.
pub struct Heart {
    beats: Arc<Mutex<Vec<Beat>>>,
    /// Locked after `beats`.
    discarded: Mutex<Discarded>,
    stopping: Arc<AtomicBool>,
    cpus: Arc<Cpus>,
}

impl Heart {
    /// Starts to beat.
    ///
    /// # Panics
    /// If the system cannot start a thread.
    pub fn start(clock: Clock) -> Heart {
        let cpus = Arc::new(Cpus::here());
        let heart = Heart {
            beats: Arc::default(),
            discarded: Mutex::default(),
            stopping: Arc::default(),
            cpus: cpus.clone(),
        };
        let (beats, stopping) = (Arc::clone(&heart.beats), Arc::clone(&heart.stopping));
        let work = move || {
            for number in (0_usize..).take_while(|_| !stopping.load(Ordering::Relaxed)) {
                let now = clock.now();
                let cpu = number.is_multiple_of(BEATS_PER_READING).then(|| cpus.read()).flatten();
                let beat = Beat { at: now, cpu };
                beats.lock().unwrap_or_else(PoisonError::into_inner).push(beat);
                let next = (now.0 / PACE.as_nanos() as u64 + 1) * PACE.as_nanos() as u64;
                thread::sleep(Time(next).since(now));
            }
        };
        thread::Builder::new().name("pulse".into()).spawn(work).expect("a thread");
        heart
    }

    /// For runs on Tokio's paused clock. It misses the beats at which the host `is_stalled`.
    pub fn simulated(clock: Clock, is_stalled: impl Fn(Time) -> bool + Send + 'static) -> Heart {
        let cpus = Arc::new(Cpus::here());
        let heart = Heart {
            beats: Arc::default(),
            discarded: Mutex::default(),
            stopping: Arc::default(),
            cpus,
        };
        let (beats, mut at) = (Arc::downgrade(&heart.beats), Time(0));
        // It records ahead, because a wakeup for each beat would cost more than the run.
        tokio::spawn(async move {
            while let Some(beats) = beats.upgrade() {
                let end = clock.now() + Duration::from_secs(2);
                while at < end {
                    beats
                        .lock()
                        .unwrap()
                        .extend((!is_stalled(at)).then_some(Beat { at, cpu: None }));
                    at = at + PACE;
                }
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        });
        heart
    }

    /// Frees the beats before `time`, and keeps their overloads.
    pub fn discard_before(&self, time: Time) {
        let mut beats = self.beats.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(last) = beats.partition_point(|beat| beat.at < time).checked_sub(1) else {
            return;
        };
        let count = last - last % BEATS_PER_SAMPLE;
        let mut discarded = self.discarded.lock().unwrap_or_else(PoisonError::into_inner);
        discarded.overloads.extend(self.overloads_in(&beats[..=count]));
        discarded.until = beats[count].at;
        beats.drain(..count);
    }

    /// How it beat between two instants, without the time whose beats were freed.
    pub fn between(&self, from: Time, to: Time) -> Pulse {
        let beats = self.beats.lock().unwrap_or_else(PoisonError::into_inner);
        let from = from.max(self.discarded.lock().unwrap_or_else(PoisonError::into_inner).until);
        let later = &beats[beats.partition_point(|beat| beat.at < from)..];
        self.pulse(&Vec::from_iter(later.iter().take_while(|beat| beat.at < to)), from, to)
    }

    /// The intervals so far in which the pulse was weak.
    pub fn overloads(&self) -> Vec<Overload> {
        let beats = self.beats.lock().unwrap_or_else(PoisonError::into_inner);
        let discarded = self.discarded.lock().unwrap_or_else(PoisonError::into_inner);
        [&discarded.overloads[..], &self.overloads_in(&beats)].concat()
    }

    fn overloads_in(&self, beats: &[Beat]) -> Vec<Overload> {
        let sample = |first: usize| {
            // Consecutive samples share a beat, so that no gap falls between them.
            let within: Vec<&Beat> = beats[first..].iter().take(BEATS_PER_SAMPLE + 1).collect();
            let longest_gap = within.windows(2).map(|it| it[1].at.since(it[0].at)).max()?;
            let (from, to) = (within.first()?.at, within.last()?.at);
            self.pulse(&within, from, to).is_weak().then_some(Overload { from, to, longest_gap })
        };
        (0..beats.len()).step_by(BEATS_PER_SAMPLE).filter_map(sample).collect()
    }

    fn pulse(&self, within: &[&Beat], from: Time, to: Time) -> Pulse {
        let wanted = (to.since(from).as_nanos() / PACE.as_nanos()) as u64;
        let kept = (within.len() as u64).min(wanted);
        let mut readings = within.iter().filter_map(|beat| Some((beat.at, beat.cpu?)));
        let idle_percent = readings.next().zip(readings.next_back()).map(|(first, last)| {
            let spare = self.cpus.spare(first.1, last.1, last.0.since(first.0));
            (spare * 100.0 / self.cpus.count()).round() as u8
        });
        Pulse { wanted, kept, idle_percent }
    }
}

impl Drop for Heart {
    fn drop(&mut self) {
        self.stopping.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// For one second.
    fn beating(cpu: impl Fn(u32) -> Option<Reading>) -> Heart {
        let beats = (0..100).map(|beat| Beat { at: Time::default() + PACE * beat, cpu: cpu(beat) });
        let beats = Arc::new(Mutex::new(beats.collect()));
        Heart {
            beats,
            discarded: Mutex::default(),
            stopping: Arc::default(),
            cpus: Arc::new(Cpus::here()),
        }
    }

    #[test]
    fn beats_are_counted_where_they_were() {
        let heart = beating(|_| None);
        let at = |seconds: f64| Time((seconds * 1e9) as u64);
        assert_eq!(
            heart.between(at(0.5), at(1.5)),
            Pulse { wanted: 100, kept: 50, idle_percent: None }
        );
        assert_eq!(
            heart.between(at(0.0), at(1.0)),
            Pulse { wanted: 100, kept: 100, idle_percent: None }
        );
        assert_eq!(
            heart.between(at(2.0), at(1.0)),
            Pulse { wanted: 0, kept: 0, idle_percent: None }
        );
    }

    #[test]
    fn idle_time_is_a_share_of_what_all_processors_had() {
        let half = Cpus::here().count() / 2.0;
        let heart = beating(|beat| {
            let reading = Reading { spare: (PACE * beat).mul_f64(half), ..Reading::default() };
            beat.is_multiple_of(5).then_some(reading)
        });
        let until = |beats| heart.between(Time::default(), Time::default() + PACE * beats);
        assert_eq!((until(100).idle_percent, until(5).idle_percent), (Some(50), None));
        assert!(heart.cpus.read().is_some());
    }

    #[test]
    fn it_beats_while_somebody_holds_it() {
        let clock = Clock::start();
        let heart = Heart::start(clock);
        let beats = Arc::clone(&heart.beats);
        while beats.lock().unwrap().len() < 3 {
            thread::sleep(PACE);
        }
        drop(heart);
        // The thread lets go of its own share.
        while Arc::strong_count(&beats) > 1 {
            thread::sleep(PACE);
        }
    }

    #[test]
    fn a_stall_is_an_overload() {
        let heart = beating(|_| None);
        assert_eq!(heart.overloads(), []);
        heart.beats.lock().unwrap().drain(10..39);
        assert_eq!(heart.overloads()[0].longest_gap, 30 * PACE);
    }

    #[test]
    fn freed_beats_keep_their_overloads_and_do_not_count_as_missed() {
        let (heart, at) = (beating(|_| None), |beat: u32| Time::default() + PACE * beat);
        heart.beats.lock().unwrap().extend((150..1000).map(|it| Beat { at: at(it), cpu: None }));
        let overloads = heart.overloads();
        heart.discard_before(at(800));
        assert_eq!((overloads.len(), heart.beats.lock().unwrap().len()), (1, 250));
        assert_eq!(heart.overloads(), overloads);
        assert!(!heart.between(at(0), at(1000)).is_weak());
    }
}
