//! The harness's own pulse: a thread that wants to wake every 10 ms. How often it is let, and how
//! long the processors had nothing to do, shows whether the machine had time for what runs on it.
//!
//! It is an ordinary thread, unlike those that cut and probe: it stands for the servers and
//! clients, which also have to wait for their turn. It needs little time, and gets that sooner than
//! a server that always wants some, so it alone does not show that a machine is fully taken.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use splitbrain_checkers::history::Time;
use splitbrain_checkers::partition::Pulse;

use crate::support::clock::Clock;

/// From one beat to the next. One that is a whole pace late is left out.
const PACE: Duration = Duration::from_millis(10);
const UPTIME: &str = "/proc/uptime";

#[derive(Debug, Clone, Copy)]
struct Beat {
    at: Time,
    /// How long the processors had nothing to do since the machine started, all of them together.
    idle: Option<Duration>,
}

/// Beats until it is dropped.
pub struct Heart {
    beats: Arc<Mutex<Vec<Beat>>>,
    stopping: Arc<AtomicBool>,
}

impl Heart {
    /// Starts to beat.
    ///
    /// # Panics
    /// If the system cannot start a thread.
    pub fn start(clock: Clock) -> Heart {
        let heart = Heart { beats: Arc::default(), stopping: Arc::default() };
        let (beats, stopping) = (Arc::clone(&heart.beats), Arc::clone(&heart.stopping));
        let work = move || {
            let uptime = File::open(UPTIME).ok();
            while !stopping.load(Ordering::Relaxed) {
                let now = clock.now();
                let beat = Beat { at: now, idle: uptime.as_ref().and_then(idle) };
                beats.lock().unwrap_or_else(PoisonError::into_inner).push(beat);
                let next = (now.0 / PACE.as_nanos() as u64 + 1) * PACE.as_nanos() as u64;
                thread::sleep(Time(next).since(now));
            }
        };
        thread::Builder::new().name("pulse".into()).spawn(work).expect("a thread");
        heart
    }

    /// Frees the beats before `time`, which then count as missed.
    pub(crate) fn discard_before(&self, time: Time) {
        self.beats.lock().unwrap_or_else(PoisonError::into_inner).retain(|beat| beat.at >= time);
    }

    /// How it beat between two instants.
    pub fn between(&self, from: Time, to: Time) -> Pulse {
        let beats = self.beats.lock().unwrap_or_else(PoisonError::into_inner);
        let within: Vec<&Beat> =
            beats.iter().filter(|beat| (from..to).contains(&beat.at)).collect();
        let wanted = (to.since(from).as_nanos() / PACE.as_nanos()) as u64;
        let kept = (within.len() as u64).min(wanted);
        let idle_percent = within.first().zip(within.last()).and_then(|(a, b)| idle_percent(a, b));
        Pulse { wanted, kept, idle_percent }
    }
}

/// The second number of /proc/uptime, which counts in hundredths of a second.
fn idle(uptime: &File) -> Option<Duration> {
    let mut bytes = [0; 64];
    let length = uptime.read_at(&mut bytes, 0).ok()?;
    let text = str::from_utf8(&bytes[..length]).ok()?;
    Duration::try_from_secs_f64(text.split_whitespace().nth(1)?.parse().ok()?).ok()
}

/// The share of the processors' time between two beats in which they had nothing to do.
fn idle_percent(first: &Beat, last: &Beat) -> Option<u8> {
    let processors = thread::available_parallelism().ok()?.get() as f64;
    let time = last.at.since(first.at).as_secs_f64() * processors;
    let idle = last.idle?.saturating_sub(first.idle?).as_secs_f64();
    (time > 0.0).then(|| (idle * 100.0 / time).round().min(100.0) as u8)
}

impl Drop for Heart {
    fn drop(&mut self) {
        self.stopping.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn beats_are_counted_where_they_were() {
        let beats = (0..100).map(|beat| Beat { at: Time(beat * 10_000_000), idle: None }).collect();
        let heart = Heart { beats: Arc::new(Mutex::new(beats)), stopping: Arc::default() };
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
        let processors = thread::available_parallelism().unwrap().get() as u32;
        let beat = |seconds: u32, idle: Duration| Beat {
            at: Time(u64::from(seconds) * 1_000_000_000),
            idle: Some(idle),
        };
        let first = beat(1, Duration::from_secs(100));
        let half = beat(3, Duration::from_secs(100) + Duration::from_secs(1) * processors);
        assert_eq!(idle_percent(&first, &half), Some(50));
        assert_eq!(idle_percent(&first, &first), None);
        assert_eq!(idle_percent(&first, &Beat { idle: None, ..half }), None);
        let uptime = File::open(UPTIME).unwrap();
        assert!(idle(&uptime).unwrap() <= idle(&uptime).unwrap());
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
}
