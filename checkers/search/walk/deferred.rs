//! Configurations whose indeterminate operations are still to be tried.
//!
//! Depth first, every dead end would try all orders of all indeterminate operations before the walk
//! backtracks. Here they wait in a priority queue instead. Only the order of the search changes.

use std::collections::BTreeMap;

use super::Configuration;
use crate::search::slots::Slots;
use crate::search::timeline::Timeline;

/// The moments that the walk backtracks before it lets one more indeterminate operation take effect.
const PENALTY: i64 = 64;

pub(super) struct Deferred<S> {
    /// By slot, the moment from which an indeterminate operation occupies it.
    unanswered_from: Vec<u32>,
    /// By priority and order of arrival.
    queue: BTreeMap<(i64, u64), Configuration<S>>,
    arrivals: u64,
}

impl<S: Slots> Deferred<S> {
    pub fn new() -> Self {
        Deferred { unanswered_from: Vec::new(), queue: BTreeMap::new(), arrivals: 0 }
    }

    pub fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    pub fn bytes(&self) -> usize {
        let heap = self.queue.values().next().map_or(0, |it| it.effective.heap_bytes());
        // The nodes of a B-tree are about half full.
        self.queue.len() * (2 * size_of::<((i64, u64), Configuration<S>)>() + heap)
    }

    pub fn push<A>(&mut self, configuration: Configuration<S>, timeline: &Timeline<A>) {
        if self.unanswered_from.is_empty() {
            self.unanswered_from = vec![u32::MAX; timeline.slots];
            for (level, moment) in (0..).zip(&timeline.moments) {
                let candidate = &timeline.candidates[moment.candidate as usize];
                if !candidate.is_sure() {
                    self.unanswered_from[candidate.slot as usize] = level;
                }
            }
        }
        self.arrivals += 1;
        self.queue.insert((self.priority(&configuration) - PENALTY, self.arrivals), configuration);
    }

    /// The best configuration, unless `rival` is at least as good.
    pub fn pop_before(&mut self, rival: Option<&Configuration<S>>) -> Option<Configuration<S>> {
        let ((best, _), _) = self.queue.last_key_value()?;
        if rival.is_some_and(|rival| self.priority(rival) >= *best) {
            return None;
        }
        self.queue.pop_last().map(|(_, configuration)| configuration)
    }

    fn priority(&self, Configuration { level, effective, .. }: &Configuration<S>) -> i64 {
        let mut unanswered = 0;
        effective.each_without(&S::empty(self.unanswered_from.len()), |slot| {
            unanswered += i64::from(self.unanswered_from[slot as usize] < *level);
        });
        i64::from(*level) - PENALTY * unanswered
    }
}
