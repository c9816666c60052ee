//! Independent skews of one clock. Their offsets add up.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use super::Clocks;
use super::notice::send;
use super::page::Page;
use super::time::{Course, Shift};

/// What a clock shares with its skews.
#[derive(Debug)]
pub(super) struct SharedClock {
    pub file: PathBuf,
    pub page: Page,
    pub clocks: Clocks,
    /// The current shift of each skew. The lock also serialises writes to the page.
    shifts: Mutex<BTreeMap<u64, Shift>>,
    next_id: AtomicU64,
}

impl SharedClock {
    pub fn new(file: &Path, page: Page, clocks: Clocks) -> SharedClock {
        let (shifts, next_id) = Default::default();
        SharedClock { file: file.to_path_buf(), page, clocks, shifts, next_id }
    }

    fn set(&self, skew: u64, shift: Shift) -> io::Result<()> {
        let mut shifts = self.shifts.lock().unwrap_or_else(PoisonError::into_inner);
        shifts.insert(skew, shift);
        shifts.retain(|_, shift| !shift.is_none());
        self.page.set(shifts.values().copied().fold(Shift::default(), sum));
        send(self.clocks.keeper.as_raw_fd(), self.file.as_os_str().as_encoded_bytes(), None, 0)
    }
}

fn sum(one: Shift, other: Shift) -> Shift {
    let anchor = one.anchor.max(other.anchor);
    Shift { offset: one.ahead(anchor) + other.ahead(anchor), anchor, rate: one.rate + other.rate }
}

/// One contribution to a clock's offset. Set [`Course::True`] to end it.
#[derive(Debug)]
pub struct Skew {
    clock: Arc<SharedClock>,
    id: u64,
    strobe: Mutex<Option<Strobe>>,
}

impl Skew {
    pub(super) fn new(clock: &Arc<SharedClock>) -> Skew {
        let id = clock.next_id.fetch_add(1, Ordering::Relaxed);
        Skew { clock: Arc::clone(clock), id, strobe: Mutex::default() }
    }

    /// Replaces this skew's course. The clock's other skews continue.
    ///
    /// # Errors
    /// If the keeper has exited, or the thread for a strobe cannot be spawned.
    pub fn set(&self, course: Course) -> io::Result<()> {
        let mut strobe = self.strobe.lock().unwrap_or_else(PoisonError::into_inner);
        // Ends the old one first.
        *strobe = None;
        let shift = Shift::of(course);
        self.clock.set(self.id, shift)?;
        if let Course::Strobe { every, .. } = course {
            *strobe = Some(Strobe::start(Arc::clone(&self.clock), self.id, shift, every)?);
        }
        Ok(())
    }
}

/// Switches a shift off and on until it is dropped.
#[derive(Debug)]
struct Strobe {
    /// Dropping it wakes the thread.
    stop: Option<Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Strobe {
    fn start(
        clock: Arc<SharedClock>,
        skew: u64,
        shift: Shift,
        every: Duration,
    ) -> io::Result<Strobe> {
        let (stop, stopped) = channel::<()>();
        let alternate = move || {
            for shift in [Shift::default(), shift].into_iter().cycle() {
                if stopped.recv_timeout(every) != Err(RecvTimeoutError::Timeout) {
                    return;
                }
                // `Clocks::complaints` reports a keeper that has exited.
                let _ = clock.set(skew, shift);
            }
        };
        let thread = thread::Builder::new().name("strobe".into()).spawn(alternate)?;
        Ok(Strobe { stop: Some(stop), thread: Some(thread) })
    }
}

impl Drop for Strobe {
    fn drop(&mut self) {
        self.stop = None;
        // It does not panic.
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jumps_and_drifts_add_up() {
        let second = 1_000_000_000;
        let shifts = [
            Shift { offset: 0, anchor: 10 * second, rate: 1 << 22 },
            Shift { offset: -30 * second, ..Shift::default() },
            Shift { offset: 0, anchor: 12 * second, rate: -(1 << 20) },
        ];
        let total = shifts.into_iter().fold(Shift::default(), sum);
        for now in [12 * second, 100 * second] {
            let expected: i64 = shifts.iter().map(|shift| shift.ahead(now)).sum();
            assert!((total.ahead(now) - expected).abs() <= 2, "{now}");
        }
    }
}
