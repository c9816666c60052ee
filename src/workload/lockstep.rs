//! Interleaves two transactions statement by statement.
//!
//! A client cannot see whether its partner is slow or is blocked by its own locks. So every wait is limited,
//! and both continue independently after the first one that expires.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, timeout};

/// How much longer the wait before the first statement may be. No lock is held yet, and the partner may
/// have to connect.
const FIRST_WAIT_FACTOR: u32 = 10;

tokio::task_local! {
    /// It is task-local because a driver's `Request` has no field for it.
    static SIDE: Side;
}

struct Side {
    index: usize,
    progress: watch::Sender<Progress>,
    max_wait: Duration,
}

#[derive(Debug, Default, Clone, Copy)]
pub struct Progress {
    /// How often each side has called [`step`].
    steps: [usize; 2],
    has_ended: bool,
    /// Whether a wait has expired.
    pub was_blocked: bool,
    /// The time of the latest step, once both have completed a statement and may hold locks.
    last_step: Option<Instant>,
    /// The time from then until the first side ended. It is long in a deadlock.
    pub stall: Duration,
}

impl Progress {
    fn advance(&mut self, index: usize) {
        self.steps[index] += 1;
        self.last_step = self.steps.iter().all(|steps| *steps > 1).then(Instant::now);
    }

    fn end(&mut self) {
        if !std::mem::replace(&mut self.has_ended, true) {
            self.stall = self.last_step.map_or(Duration::ZERO, |it| it.elapsed());
        }
    }
}

/// Runs both to their ends. With a `max_wait` of zero, they only start together.
pub async fn run(pair: [impl Future; 2], max_wait: Duration) -> Progress {
    let progress = &watch::Sender::new(Progress::default());
    let sides = pair.into_iter().enumerate().map(|(index, transaction)| async move {
        SIDE.scope(Side { index, progress: progress.clone(), max_wait }, transaction).await;
        progress.send_modify(Progress::end);
    });
    futures::future::join_all(sides).await;
    *progress.borrow()
}

/// Waits until the partner, if there is one, has come as far. Call before each statement and the commit.
pub async fn step() {
    let side = SIDE.try_with(|it| (it.index, it.progress.clone(), it.max_wait));
    let Ok((index, progress, mut max_wait)) = side else { return };
    progress.send_modify(|it| it.advance(index));
    if progress.borrow().steps[index] == 1 {
        max_wait *= FIRST_WAIT_FACTOR;
    }
    let may_continue =
        |it: &Progress| it.has_ended || it.was_blocked || it.steps[1 - index] >= it.steps[index];
    let mut changes = progress.subscribe();
    if !max_wait.is_zero() && timeout(max_wait, changes.wait_for(may_continue)).await.is_err() {
        progress.send_modify(|it| it.was_blocked = true);
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use tokio::time::sleep;

    use super::*;

    /// When the first side sends its statements. Each side has the latencies of its own, in milliseconds.
    async fn sent(latencies: [&[u64]; 2], max_wait: u64) -> Vec<u128> {
        let (start, times) = (Instant::now(), &RefCell::new(Vec::new()));
        let transaction = |side: usize| async move {
            for latency in latencies[side] {
                step().await;
                times.borrow_mut().extend((side == 0).then(|| start.elapsed().as_millis()));
                sleep(Duration::from_millis(*latency)).await;
            }
        };
        run([0, 1].map(transaction), Duration::from_millis(max_wait)).await;
        times.take()
    }

    #[tokio::test(start_paused = true)]
    async fn a_transaction_waits_for_its_partner_until_that_blocks_or_ends() {
        assert_eq!(sent([&[1, 1, 1], &[5, 5, 5]], 20).await, [0, 5, 10]);
        assert_eq!(sent([&[1, 1, 1], &[900, 5, 5]], 20).await, [0, 21, 22]);
        assert_eq!(sent([&[1, 1, 1], &[5]], 20).await, [0, 5, 6]);
        assert_eq!(sent([&[1, 1, 1], &[5, 5, 5]], 0).await, [0, 1, 2]);
    }
}
