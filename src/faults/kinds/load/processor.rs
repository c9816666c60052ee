//! A neighbour that takes what one processor has.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use std::{fs, io};

use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
use nix::unistd::Pid;

/// The neighbour wants the processor for a share of each of these.
const PERIOD: Duration = Duration::from_millis(100);
/// The kernel gives each thread the same, so against so many a server gets little.
const THREADS: usize = 16;
/// By how much of its time a processor may have been more idle than was asked for.
const TOLERANCE: f64 = 0.1;

/// Threads that are busy together, until it is dropped.
pub struct Neighbour {
    processor: usize,
    /// What the processor had done when it came.
    before: Times,
    is_over: Arc<AtomicBool>,
    threads: Vec<JoinHandle<()>>,
}

impl Neighbour {
    /// Begins to take a share of that processor.
    ///
    /// # Errors
    /// The system's.
    pub fn start(processor: usize, share: f64) -> io::Result<Neighbour> {
        let is_over = Arc::new(AtomicBool::new(false));
        let began = Instant::now();
        let before = times(processor)?;
        let mut neighbour = Neighbour { processor, before, is_over, threads: Vec::new() };
        for _ in 0..THREADS {
            let is_over = Arc::clone(&neighbour.is_over);
            let work = move || {
                if keep_on(Pid::from_raw(0), &[processor]).is_ok() {
                    take(share, began, &is_over);
                }
            };
            neighbour.threads.push(thread::Builder::new().name("neighbour".into()).spawn(work)?);
        }
        Ok(neighbour)
    }

    /// How busy its processor was.
    ///
    /// # Errors
    /// If it was idle for more time than `share` leaves.
    pub fn seen(&self, share: f64) -> io::Result<String> {
        let processor = self.processor;
        let idle = idle(&self.before, &times(processor)?);
        if idle > 1.0 - share + TOLERANCE {
            let idle = (idle * 100.0).round();
            let what = format!("the load had no effect: CPU {processor} was {idle} % idle");
            return Err(io::Error::other(what));
        }
        Ok(format!("CPU {processor} was {:.0} % busy", 100.0 - idle * 100.0))
    }
}

impl Drop for Neighbour {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            // It does nothing that could panic.
            let _ = thread.join();
        }
    }
}

/// Is busy for a share of each period. All who began at the same time are so together.
fn take(share: f64, began: Instant, is_over: &AtomicBool) {
    let busy = PERIOD.mul_f64(share);
    while !is_over.load(Ordering::Relaxed) {
        let past = Duration::from_nanos((began.elapsed().as_nanos() % PERIOD.as_nanos()) as u64);
        if past < busy {
            std::hint::spin_loop();
        } else {
            thread::sleep(PERIOD.saturating_sub(past));
        }
    }
}

/// Pins a thread to these CPUs.
///
/// # Errors
/// If the thread has exited or belongs to another user.
pub fn keep_on(thread: Pid, processors: &[usize]) -> nix::Result<()> {
    let mut set = CpuSet::new();
    processors.iter().try_for_each(|processor| set.set(*processor))?;
    sched_setaffinity(thread, &set)
}

/// The processors that this program may use.
///
/// # Errors
/// The system's.
pub fn allowed() -> io::Result<Vec<usize>> {
    let set = sched_getaffinity(Pid::from_raw(0))?;
    Ok((0..CpuSet::count()).filter(|processor| set.is_set(*processor) == Ok(true)).collect())
}

/// What a processor has done since the machine was started, in ticks.
struct Times {
    idle: u64,
    all: u64,
}

fn times(processor: usize) -> io::Result<Times> {
    // `procfs` drops the numbers of the CPUs, which differ from their positions if one is offline.
    let stat = fs::read_to_string("/proc/stat")?;
    let name = format!("cpu{processor} ");
    let line = stat.lines().find_map(|line| line.strip_prefix(&name));
    let line = line.ok_or_else(|| io::Error::other(format!("{name}is not in /proc/stat")))?;
    let ticks: Vec<u64> = line.split_whitespace().filter_map(|word| word.parse().ok()).collect();
    // user, nice, system, idle, iowait, irq, softirq, steal; guests are counted in user.
    Ok(Times { idle: ticks.iter().skip(3).take(2).sum(), all: ticks.iter().take(8).sum() })
}

/// The share of the time between that in which a processor had nothing to do.
fn idle(before: &Times, after: &Times) -> f64 {
    (after.idle - before.idle) as f64 / (after.all - before.all).max(1) as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_neighbour_leaves_a_processor_little_time() {
        let processor = allowed().unwrap()[0];
        let neighbour = Neighbour::start(processor, 0.9).unwrap();
        thread::sleep(Duration::from_secs(1));
        let idle = idle(&neighbour.before, &times(processor).unwrap());
        assert!(idle < 0.3, "{idle}");
    }
}
