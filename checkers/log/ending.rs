//! The final polls of each key: which messages they did not return.
//!
//! Final polls are the polls with an explicit offset that begin in the `settle` phase or, in a history
//! without one, after the last send. A poll may return only a part of the log, so absence is proven by
//! a *scan*: final polls that start at offset 0, leave no gap, and end with an empty response.

use super::messages::{Message, Messages, Range};
use super::tail::Tails;
use crate::history::{History, Operation, Outcome, Time};

/// What the final polls say about a message that was acknowledged or polled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    /// They returned it, or the history has none that should have.
    Kept,
    /// The empty poll at this position ended a scan without it.
    Missing { poller: u32 },
    /// They neither returned it nor reached the end of the log.
    Unread,
    /// A later poll found nothing, but its consumer may have been above the message, or behind.
    Unconfirmed,
}

/// The final polls of one key.
#[derive(Debug, Clone, Copy, Default)]
struct Scans {
    /// When the current scan began, and the first offset that it has not covered.
    current: Option<(Time, i64)>,
    /// When the last complete scan began, and its empty poll.
    complete: Option<(Time, u32)>,
}

impl Scans {
    fn add(&mut self, poll: &Range, invoke: Time) {
        if poll.from <= 0 {
            self.current = Some((invoke, 0));
        }
        let Some((began, next)) = self.current.filter(|(_, next)| poll.from <= *next) else {
            return;
        };
        match poll.last {
            Some(last) => self.current = Some((began, next.max(last.saturating_add(1)))),
            None => self.complete = Some((began, poll.source)),
        }
    }
}

/// The fate of each message, by number.
pub(super) fn fates(messages: &Messages<'_>, history: &History) -> Vec<Fate> {
    let at = |position: u32| &history.operations[position as usize];
    let settle = history.nemesis.iter().rfind(|event| event.f.as_str() == "settle");
    let settle = settle.map(|event| event.time);
    let sends = messages.all.iter().filter_map(|message| message.send);
    let start = settle.or_else(|| sends.map(|send| end(at(send))).max()).unwrap_or_default();
    let mut scans = vec![Scans::default(); messages.keys.len()];
    for poll in messages.ranges.iter().filter(|poll| at(poll.source).invoke >= start) {
        scans[poll.key as usize].add(poll, at(poll.source).invoke);
    }
    let mut last_polled: Vec<Option<Time>> = vec![None; messages.all.len()];
    for place in messages.places.iter().filter(|place| !place.is_sent) {
        let last = &mut last_polled[place.message as usize];
        *last = (*last).max(Some(end(at(place.source))));
    }
    let tails = Tails::of(messages, history, start);
    let fate = |(message, polled): (&Message<'_>, Option<Time>)| {
        let is_keyed = message.send.is_some_and(|send| at(send).key.is_some());
        let Scans { current, complete } = scans[message.key as usize];
        // In the settle phase any node may vouch for a message. Without one, only the last scan counts.
        let since = settle.or(complete.map(|(began, _)| began)).unwrap_or_default();
        match complete {
            _ if polled.is_some_and(|time| time >= since) => Fate::Kept,
            Some((_, poller)) => Fate::Missing { poller },
            None if current.is_some() || (settle.is_some() && is_keyed) => Fate::Unread,
            None if polled.is_none() => tails.fate(message, history),
            None => Fate::Kept,
        }
    };
    messages.all.iter().zip(last_polled).map(fate).collect()
}

/// When the client stopped waiting for a successful operation; the invocation of any other.
pub(super) fn end(operation: &Operation) -> Time {
    operation.complete.filter(|_| operation.outcome == Outcome::Ok).unwrap_or(operation.invoke)
}
