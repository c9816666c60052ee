//! How long subscriptions waited for their events.

use std::collections::BTreeMap;
use std::time::Duration;

use super::parse::Prefix;
use super::response::Response;
use crate::history::{History, Name, Operation, Outcome, Time};
use crate::keys;

/// A watcher that pauses for longer, and then finds events, has delayed them itself.
const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// The wait of one subscription for the events of one write.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Delay<'h> {
    /// The watcher's node.
    pub node: Option<&'h Name>,
    pub revision: i64,
    /// When the write was acknowledged.
    pub from: Time,
    pub length: Duration,
    /// False if an error, a cancellation or the end of the history ended the wait.
    pub is_delivered: bool,
    /// Whether the history ended first, so that `length` is a lower bound.
    pub is_ongoing: bool,
}

/// The waits of each subscription for the writes that were acknowledged while it was open, and had replayed the older ones.
/// Each takes a pass over its `receive`s.
///
/// # Errors
/// A sentence that names the first malformed operation.
pub fn delays(history: &History) -> Result<Vec<Delay<'_>>, String> {
    let mut all = Vec::new();
    for operations in keys::split_by_key(history).values() {
        let prefix = Prefix::parse(operations)?;
        let writes = prefix.writes.iter();
        let mut writes = Vec::from_iter(
            writes.filter_map(|it| Some((it.operation.complete?, it.effect.as_ref()?.0))),
        );
        writes.sort_unstable();
        let mut by_process: BTreeMap<u64, Vec<&Operation>> = BTreeMap::new();
        operations.iter().for_each(|it| by_process.entry(it.process).or_default().push(it));
        for subscription in &prefix.subscriptions {
            let (watch, own) = (subscription.watch, &by_process[&subscription.watch.process]);
            let (polls, is_open) = polls(&own[own.partition_point(|it| it.index <= watch.index)..]);
            let first = subscription.from.unwrap_or(subscription.created.saturating_add(1));
            let replayed =
                polls.iter().find(|it| !it.has_events || it.reached >= Some(subscription.created));
            let opened = if first > subscription.created {
                watch.complete
            } else {
                replayed.map(|it| it.end)
            };
            let (Some(opened), Some(last)) = (opened, polls.last()) else { continue };
            let during = writes[writes.partition_point(|it| it.0 < opened)..].iter();
            for &(from, revision) in
                during.take_while(|it| it.0 <= last.end).filter(|it| first <= it.1)
            {
                let delivery = polls.partition_point(|it| it.reached < Some(revision));
                let until = &polls[..polls.len().min(delivery + 1)];
                all.push(Delay {
                    node: watch.node.as_ref(),
                    revision,
                    from,
                    length: wait(from, &until[until.partition_point(|it| it.end <= from)..]),
                    is_delivered: delivery < polls.len(),
                    is_ongoing: delivery == polls.len() && is_open,
                });
            }
        }
    }
    Ok(all)
}

/// A `receive`, and the highest revision that its subscription had delivered by then.
struct Poll {
    start: Time,
    end: Time,
    reached: Option<i64>,
    has_events: bool,
}

/// The time until the end of these polls, without the watcher's own delays.
fn wait(mut from: Time, polls: &[Poll]) -> Duration {
    let step = |poll: &Poll| {
        let own =
            if poll.has_events { poll.start.since(from + LONGEST_PAUSE) } else { Duration::ZERO };
        poll.end.since(std::mem::replace(&mut from, poll.end)) - own
    };
    polls.iter().map(step).sum()
}

/// Those of the subscription with which a watcher's `operations` begin, and whether it never ended.
fn polls(operations: &[&Operation]) -> (Vec<Poll>, bool) {
    let (mut polls, mut reached) = (Vec::new(), None);
    for operation in operations.iter().filter(|it| it.f.as_str() != "progress") {
        let Some(end) = operation.complete else { break };
        if operation.f.as_str() != "receive" {
            return (polls, false);
        }
        let (mut has_ended, before) = (operation.outcome != Outcome::Ok, reached);
        for response in Response::parse_all(&operation.output).unwrap_or_default() {
            match response {
                Response::Events(events) => {
                    reached = reached.max(events.iter().map(|it| it.revision).max())
                }
                Response::Progress(_) => {}
                Response::Compacted(_) | Response::Closed => has_ended = true,
            }
        }
        polls.push(Poll { start: operation.invoke, end, reached, has_events: reached > before });
        if has_ended {
            return (polls, false);
        }
    }
    (polls, true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::notation;

    #[test]
    fn a_wait_ends_with_its_event_or_with_the_subscription() {
        for (last, expected) in [
            ("1 receive@k -> [[events [[5 a 1]]]] 80..90", (60, true, false)),
            (
                "1 receive@k -> [[events [[5 a 1]]]] 900000000..900000010",
                (100_000_030, true, false),
            ),
            ("1 receive@k -> [[progress 9]] 80..90", (60, false, true)),
            ("1 receive@k -> [[closed gone]] 80..90", (60, false, false)),
            ("1 unwatch@k 80..90", (20, false, false)),
        ] {
            let history = notation::history(&format!(
                "1 watch@k 5 -> 4 0..10\n0 put@k [[a 1]] -> [5 []] 20..30\n1 receive@k -> [] 40..50\n{last}"
            ));
            let found = delays(&history).unwrap().into_iter();
            let found = found.map(|it| (it.length.as_nanos(), it.is_delivered, it.is_ongoing));
            assert_eq!(Vec::from_iter(found), [expected], "{last}");
        }
    }
}
