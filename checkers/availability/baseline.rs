//! Whether the cluster was well before anything was cut. If not, what was refused in a cut cannot
//! be blamed on it.
//!
//! A slow beginning does no harm: what counts is the last second before the cut.

use std::time::Duration;

use super::{Answered, ServiceRule};
use crate::history::{Operation, Time};

/// The last stretch that counts, of each node and class.
const SPAN: Duration = Duration::from_secs(1);
/// Fewer operations prove nothing; where the last stretch has fewer, the ones before it count too.
const ENOUGH: usize = 20;
/// A node that serves a smaller share is not healthy.
pub(crate) const FLOOR: f64 = 0.95;

/// What was answered last, of one node and class: operations, or some at a time, each with the time
/// when it was due, in that order.
pub fn at_last(seen: impl DoubleEndedIterator<Item = (Time, Answered)>) -> Answered {
    let mut sum = Answered::default();
    let mut last = None;
    for (due, part) in seen.rev() {
        let last = *last.get_or_insert(due);
        if sum.attempted >= ENOUGH && due + SPAN < last {
            break;
        }
        sum.answered += part.answered;
        sum.attempted += part.attempted;
    }
    sum
}

/// The last operations of one node and class, if their success rate is significantly below the floor.
pub(crate) fn unhealthy<'a>(
    operations: impl DoubleEndedIterator<Item = &'a Operation>,
    rule: &ServiceRule,
    latency_bound: Duration,
) -> Option<Answered> {
    let served = |it| Answered::from_iter([rule.is_served_within(it, latency_bound)]);
    let last = at_last(operations.map(|it| (it.due(), served(it))));
    (is_shaky(last) && last.interval().1 < FLOOR).then_some(last)
}

/// Whether less than 95 % was answered, by more than chance.
pub fn is_shaky(Answered { answered, attempted }: Answered) -> bool {
    attempted >= ENOUGH && (answered as f64 / attempted as f64) < FLOOR
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::synthetic::ms;

    /// As many operations, one each `pace` ms, answered from number `well` on.
    fn from(well: u64, count: u64, pace: u64) -> Answered {
        let one = |answered| Answered { answered: usize::from(answered), attempted: 1 };
        at_last((0..count).map(|number| (ms(number * pace), one(number >= well))))
    }

    #[test]
    fn only_the_last_second_counts() {
        assert_eq!(from(200, 300, 10), Answered { answered: 100, attempted: 101 });
        assert!(!is_shaky(from(200, 300, 10)));
        assert!(is_shaky(from(210, 300, 10)));
        assert!(is_shaky(from(300, 300, 10)));
    }

    #[test]
    fn few_operations_reach_further_back_or_prove_nothing() {
        assert_eq!(from(15, 30, 1000), Answered { answered: 15, attempted: 20 });
        assert!(!is_shaky(from(19, 19, 10)));
        assert!(is_shaky(from(20, 20, 10)));
    }
}
