//! Whether enough has been seen for the next step: before the first cut, that the cluster is well; in
//! a cut, as many operations as it takes to judge every node and class.
//!
//! Clients report what has ended, the timeline asks. It counts what
//! [`availability`](splitbrain_checkers::availability) will count in the recorded history, and by the
//! same rules. Nothing here reads a clock.

use std::mem::take;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hdrhistogram::Histogram;
use splitbrain_checkers::availability::{Answered, Class, baseline, bound};
use splitbrain_checkers::history::{Kind, MISMATCH, Name, Time};

use super::record::Entry;
use super::recovery::Services;

/// Operations are counted in slices of this length, by the time when they were due.
const SLICE: Duration = Duration::from_millis(100);
/// An answer that took longer is slow, for a machine without time to spare.
const SLOW: Duration = Duration::from_millis(200);
/// A pass requires this many responses.
const FIRST_RESPONSES: usize = 20;

/// What the clients of all nodes have seen so far.
#[derive(Debug, Default)]
pub struct Seen {
    counts: Mutex<Counts>,
    pub(super) services: Services,
}

#[derive(Debug, Default)]
struct Counts {
    cells: Vec<Cell>,
    /// What was due earlier is not counted.
    from: Time,
    /// L; `None` before the first cut.
    latency_bound: Option<Duration>,
    /// How long answers took before the first cut, in microseconds.
    healthy: Option<Histogram<u64>>,
}

/// One node and class.
#[derive(Debug)]
struct Cell {
    node: Name,
    class: Class,
    slices: Vec<Answered>,
    /// Answers since somebody asked last, and how many of them were slow.
    recent: (usize, usize),
    /// Since the start of the run, at any latency.
    total: Answered,
}

/// What is known of a cut when it has begun.
#[derive(Debug, Clone, Copy)]
pub struct Begun {
    /// When the last rule was in place.
    pub applied: Time,
    /// How long the system may take to fail over.
    pub failover_allowance: Duration,
    /// How long clients wait for an answer.
    pub timeout: Duration,
}

impl Seen {
    /// Takes note of a client's recorded operation that was due at `due` and has ended at `now`, as
    /// `entry` says.
    pub fn ended(&self, entry: &Entry, due: Time, now: Time) {
        let (Some(class), Some(node)) = (Class::of(&entry.f), &entry.node) else { return };
        let answered = entry.kind == Kind::Ok || entry.error.as_deref() == Some(MISMATCH);
        self.counts().ended((node, class), due, answered.then(|| now.since(due)));
    }

    /// Whether the cluster is well, so that what it refuses in a cut can be blamed on the cut.
    pub fn is_well(&self, timeout: Duration, now: Time) -> bool {
        let counts = self.counts();
        let slices = counts.slice(now - counts.healthy_bound(timeout));
        let due = |slice: usize| counts.from + SLICE * slice as u32;
        let at_last = |cell: &Cell| {
            baseline::at_last(cell.first(slices).iter().enumerate().map(|(i, &n)| (due(i), n)))
        };
        !counts.cells.iter().any(|cell| baseline::is_shaky(at_last(cell)))
    }

    /// Whether the run has enough responses to judge, and for each class of operations a node that has
    /// answered most of them. Unlike [`Seen::is_well`], it does not wait for the latency bound.
    pub fn has_served(&self) -> bool {
        let counts = self.counts();
        let serves = |class: Class| {
            let mut cells = counts.cells.iter().filter(|cell| cell.class == class);
            cells.any(|cell| cell.total.answered * 4 >= cell.total.attempted * 3)
        };
        counts.cells.iter().map(|cell| cell.total.answered).sum::<usize>() >= FIRST_RESPONSES
            && counts.cells.iter().all(|cell| serves(cell.class))
    }

    /// A cut has begun: from here on only what can be judged in it counts.
    pub fn begin(&self, cut: Begun) {
        let mut counts = self.counts();
        let first = || counts.healthy_bound(cut.timeout);
        counts.latency_bound = Some(counts.latency_bound.unwrap_or_else(first));
        counts.healthy = None;
        counts.from = cut.applied + cut.failover_allowance;
        counts.cells.iter_mut().for_each(|cell| cell.slices.clear());
    }

    /// Whether the cut, if it were healed now, could be judged at each of these nodes.
    pub fn is_enough(&self, nodes: &[Name], now: Time) -> bool {
        let counts = self.counts();
        let Some(latency_bound) = counts.latency_bound else { return false };
        let slices = counts.slice(now - latency_bound);
        let settled = |node: &Name, class: Class| {
            let mut cells = counts.cells.iter();
            let cell = cells.find(|cell| cell.class == class && cell.node == *node);
            cell.is_some_and(|cell| sum(cell.first(slices)).is_settled())
        };
        let classes = [Class::Read, Class::Write];
        let used = |class: &Class| counts.cells.iter().any(|cell| cell.class == *class);
        let mut used = classes.into_iter().filter(used);
        used.all(|class| nodes.iter().all(|node| settled(node, class)))
    }

    /// Frees the counts of operations that were due before `time`.
    pub fn discard_before(&self, time: Time) {
        let mut counts = self.counts();
        let slices = counts.slice(time);
        counts.from = counts.from + SLICE * slices as u32;
        for cell in &mut counts.cells {
            cell.slices.drain(..slices.min(cell.slices.len()));
        }
    }

    /// Whether more than a tenth of a node's answers since the last call were slow.
    pub fn take_slowness(&self) -> bool {
        let mut counts = self.counts();
        let recent = counts.cells.iter_mut().map(|cell| take(&mut cell.recent));
        recent.filter(|&(answers, slow)| slow * 10 > answers).count() > 0
    }

    /// The operations of a node that have ended so far.
    pub(super) fn total(&self, node: &Name) -> Answered {
        let counts = self.counts();
        let cells = counts.cells.iter().filter(|cell| cell.node == *node);
        sum(&cells.map(|cell| cell.total).collect::<Vec<_>>())
    }

    fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Counts {
    /// `answer`: how long it took, if there was one.
    fn ended(&mut self, (node, class): (&Name, Class), due: Time, answer: Option<Duration>) {
        let place = self.cells.iter().position(|cell| cell.class == class && cell.node == *node);
        let place = place.unwrap_or_else(|| {
            let (slices, recent) = (Vec::new(), (0, 0));
            self.cells.push(Cell {
                node: node.clone(),
                class,
                slices,
                recent,
                total: Answered::default(),
            });
            self.cells.len() - 1
        });
        self.cells[place].total.count(answer.is_some());
        if let Some(took) = answer {
            let (answers, slow) = &mut self.cells[place].recent;
            *answers += 1;
            *slow += usize::from(took > SLOW);
            if self.latency_bound.is_none() {
                let healthy = self
                    .healthy
                    .get_or_insert_with(|| Histogram::new(3).expect("three digits are possible"));
                // It grows as it has to.
                let _ = healthy.record(took.as_micros() as u64);
            }
        }
        if due < self.from {
            return;
        }
        let slice = self.slice(due);
        let slices = &mut self.cells[place].slices;
        if slices.len() <= slice {
            slices.resize(slice + 1, Answered::default());
        }
        let bound = self.latency_bound.unwrap_or(Duration::MAX);
        slices[slice].count(answer.is_some_and(|took| took <= bound));
    }

    /// The slice of this time; that of a time before all of them is the first.
    fn slice(&self, due: Time) -> usize {
        (due.since(self.from).as_nanos() / SLICE.as_nanos()) as usize
    }

    /// L, if the first cut began now.
    fn healthy_bound(&self, timeout: Duration) -> Duration {
        let p999 = self.healthy.as_ref().map(|took| took.value_at_quantile(0.999));
        bound::latency_bound(p999.map(Duration::from_micros), Some(timeout))
    }
}

impl Cell {
    fn first(&self, slices: usize) -> &[Answered] {
        &self.slices[..slices.min(self.slices.len())]
    }
}

fn sum(slices: &[Answered]) -> Answered {
    slices.iter().fold(Answered::default(), |sum, slice| Answered {
        answered: sum.answered + slice.answered,
        attempted: sum.attempted + slice.attempted,
    })
}

#[cfg(test)]
mod tests;
