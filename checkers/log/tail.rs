//! Messages that were never polled, in histories whose polls have no explicit offset.
//!
//! Such a message counts only if a poll that began after its send reached the end of the log: it
//! returned nothing at all, or an empty list for the key. The message is missing if that poll came after
//! the last send and its consumer is known to have been at a lower offset. Otherwise the consumer may
//! have started above the message, or lagged, and the result is unknown. It lagged if a later poll
//! returned a higher offset.

use rustc_hash::FxHashMap;

use super::ending::{Fate, end};
use super::messages::{BEGINNING, Message, Messages, Polled, Step};
use crate::history::{History, Time};

#[derive(Debug, Default)]
struct Consumer {
    /// `None` until the first `assign` or `subscribe`.
    keys: Option<Vec<u32>>,
    is_subscribed: bool,
    positions: FxHashMap<u32, Position>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Position {
    /// The last polled offset.
    offset: i64,
    is_from_beginning: bool,
}

/// The polls that reached the end of one key.
#[derive(Debug, Clone, Copy, Default)]
struct Ends {
    /// When the last one began.
    latest: Option<Time>,
    /// Of the final ones with a known position, the lowest position and its poll.
    lowest: Option<(i64, u32)>,
    /// The same for consumers that read the key from its beginning.
    whole: Option<(i64, u32)>,
}

/// The ends that polls reached, by key.
#[derive(Debug)]
pub(super) struct Tails {
    ends: Vec<Ends>,
    /// When the last empty poll began whose keys are unknown.
    of_any_key: Option<Time>,
}

impl Tails {
    /// `settled` is the start of the final polls.
    pub fn of(messages: &Messages<'_>, history: &History, settled: Time) -> Tails {
        let mut ends = vec![Ends::default(); messages.keys.len()];
        let mut of_any_key = None;
        let mut consumers: FxHashMap<u64, Consumer> = FxHashMap::default();
        for (process, step) in &messages.steps {
            let consumer = consumers.entry(*process).or_default();
            let (source, key) = match step {
                Step::Empty { source, key } => (*source, *key),
                other => {
                    if let Step::Polled(polled @ Polled { is_start: false, .. }) = other {
                        let Ends { lowest, whole, .. } = &mut ends[polled.key as usize];
                        for end in [lowest, whole] {
                            end.take_if(|(at, _)| *at < polled.offset);
                        }
                    }
                    consumer.follow(other);
                    continue;
                }
            };
            let began = history.operations[source as usize].invoke;
            let keys = match (key, &consumer.keys) {
                (Some(key), _) => vec![key],
                (None, Some(keys)) => keys.clone(),
                (None, None) => {
                    of_any_key = of_any_key.max(Some(began));
                    consumer.positions.keys().copied().collect()
                }
            };
            for key in keys {
                let Ends { latest, lowest, whole } = &mut ends[key as usize];
                *latest = (*latest).max(Some(began));
                let is_final = began > settled && !consumer.is_subscribed;
                let Some(at) = consumer.positions.get(&key).filter(|_| is_final) else { continue };
                let lower =
                    |end: Option<(i64, u32)>| end.into_iter().chain([(at.offset, source)]).min();
                *lowest = lower(*lowest);
                if at.is_from_beginning {
                    *whole = lower(*whole);
                }
            }
        }
        Tails { ends, of_any_key }
    }

    /// The fate of a message that no poll returned.
    pub fn fate(&self, message: &Message<'_>, history: &History) -> Fate {
        let Some(send) = message.send else { return Fate::Kept };
        let sent = end(&history.operations[send as usize]);
        let Ends { latest, lowest, whole } = self.ends[message.key as usize];
        let passed = message.offset.map_or(whole, |offset| lowest.filter(|(at, _)| offset > *at));
        let is_later = |poll: u32| history.operations[poll as usize].invoke > sent;
        match passed {
            Some((_, poller)) if is_later(poller) => Fate::Missing { poller },
            _ if latest.max(self.of_any_key) > Some(sent) => Fate::Unconfirmed,
            _ => Fate::Kept,
        }
    }
}

impl Consumer {
    fn follow(&mut self, step: &Step) {
        match step {
            Step::Polled(polled) => {
                let position = self.positions.entry(polled.key).or_default();
                position.offset = polled.offset;
                position.is_from_beginning |= polled.offset == BEGINNING;
            }
            Step::Assigned(keys) => {
                let was_subscribed = std::mem::take(&mut self.is_subscribed);
                self.positions.retain(|key, _| !was_subscribed && keys.contains(key));
                self.keys = Some(keys.clone());
            }
            Step::Subscribed(keys) => (self.keys, self.is_subscribed) = (Some(keys.clone()), true),
            Step::Moved => self.positions.clear(),
            Step::Empty { .. } => {}
        }
    }
}
