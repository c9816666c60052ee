//! Whether a store keeps up with its clients. Pure.
//!
//! It does if it serves as many operations as begin. That holds at any latency, so a slow network is not
//! mistaken for a growing queue.

use std::time::Duration;

use crate::analysis::baseline::is_refusal;
use crate::run::recovery::Response;

/// A deficit of this share of the operations, plus [`SLACK`], is not overload.
const TOLERANCE: f64 = 0.05;
const SLACK: f64 = 3.0;

/// The reads or the writes of one node in a period.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(in crate::run) struct Counts {
    pub begun: usize,
    /// With a result, a conflict or a follower's refusal.
    pub served: usize,
    /// With another error, in less than half of the timeout.
    pub rejected: usize,
    pub timed_out: usize,
    /// The lowest latency of a served operation.
    pub quickest: Option<Duration>,
}

/// The reads and the writes of one node.
pub(in crate::run) type NodeCounts = [Counts; 2];

impl Counts {
    pub fn end(&mut self, response: &Response, latency: Duration, timeout: Duration) {
        match response {
            Response::Failed(_) if latency >= timeout / 2 => self.timed_out += 1,
            Response::Failed(error) if !is_refusal(error, false) => self.rejected += 1,
            _ => {
                self.served += 1;
                self.quickest = Some(self.quickest.map_or(latency, |it| it.min(latency)));
            }
        }
    }

    /// The sum of the counts, with the latency that `select` chooses.
    fn plus(self, other: Counts, select: fn(Duration, Duration) -> Duration) -> Counts {
        Counts {
            begun: self.begun + other.begun,
            served: self.served + other.served,
            rejected: self.rejected + other.rejected,
            timed_out: self.timed_out + other.timed_out,
            quickest: self.quickest.into_iter().chain(other.quickest).reduce(select),
        }
    }

    /// A lower rate would not help a follower, or a node that is down.
    fn rejects_all(&self) -> bool {
        self.rejected > 0 && self.served + self.timed_out == 0
    }

    /// The share of operations that were served, if that is too low.
    fn shortfall(&self, period: Duration) -> Option<f64> {
        let (begun, served) = (self.begun as f64, self.served as f64);
        // The number in flight varies by about its square root.
        let in_flight = begun * self.quickest.unwrap_or_default().div_duration_f64(period).min(1.0);
        (begun - served > TOLERANCE * begun + SLACK + 2.0 * in_flight.sqrt())
            .then(|| served / begun)
    }
}

/// The counts of every node since a rate was set.
#[derive(Debug, Default)]
pub(super) struct Totals(Vec<NodeCounts>);

impl Totals {
    /// Adds the counts of a period. Returns the share that was served, if the store fell behind in it.
    pub fn add(&mut self, nodes: &[NodeCounts], period: Duration) -> Option<f64> {
        self.0.resize(nodes.len(), NodeCounts::default());
        let (mut classes, mut sums, mut cells) = (NodeCounts::default(), Vec::new(), Vec::new());
        for (node, totals) in nodes.iter().zip(&mut self.0) {
            let mut sum = Counts::default();
            for ((counts, total), class) in node.iter().zip(totals).zip(&mut classes) {
                *total = total.plus(*counts, Duration::min);
                if !total.rejects_all() {
                    let counts = Counts { quickest: total.quickest, ..*counts };
                    *class = class.plus(counts, Duration::max);
                    sum = sum.plus(counts, Duration::max);
                    cells.push(counts);
                }
            }
            sums.push(sum);
        }
        let worst =
            |all: &[Counts]| all.iter().filter_map(|it| it.shortfall(period)).reduce(f64::min);
        // Sums by node and by class give the better estimate, but can hide the slow writes of one node.
        sums.extend(classes);
        worst(&sums).or_else(|| worst(&cells))
    }

    /// The share of the reads or of the writes that all nodes together have served, whichever is lower.
    pub fn served(&self) -> f64 {
        let share = |class: usize| {
            let cells = self.0.iter().map(|node| node[class]).filter(|it| !it.rejects_all());
            let all = cells.fold(Counts::default(), |sum, it| sum.plus(it, Duration::min));
            if all.begun == 0 { 1.0 } else { all.served as f64 / all.begun as f64 }
        };
        share(0).min(share(1))
    }

    /// Whether no operation has begun.
    pub fn is_empty(&self) -> bool {
        self.0.iter().flatten().all(|counts| counts.begun == 0)
    }

    /// The share of the operations that have failed.
    pub fn failed(&self) -> f64 {
        let cells = self.0.iter().flatten().filter(|it| !it.rejects_all());
        let all = cells.fold(Counts::default(), |sum, it| sum.plus(*it, Duration::min));
        (all.rejected + all.timed_out) as f64 / all.begun.max(1) as f64
    }
}
