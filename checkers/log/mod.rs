//! Logs with offsets (Kafka, Redpanda, Maelstrom): no message is lost, duplicated, reordered or skipped.
//!
//! # Input
//!
//! The operations of Jepsen's `kafka` workload. `send`, `poll` and `txn` carry a list of
//! `[send key value]`, which returns `[send key [offset value]]`, and `[poll]`, which returns
//! `[poll {key [[offset value] ...]}]`. `assign` and `subscribe` select what a client polls, `crash`
//! ends the client, and `debug-topic-partitions` is ignored. Each value is sent to a key once.
//!
//! Operations with a key have a shorter form: `send` takes a value and returns `[offset value]`, and
//! `poll` takes an offset and returns `[[offset value] ...]` from there on, regardless of what the
//! client polled before.
//!
//! # Violations
//!
//! | violation | within one key |
//! | --- | --- |
//! | lost | an acknowledged message was never polled, but a later offset was; or the final polls reached the end of the log without a message that was acknowledged or polled |
//! | invented | a polled value was never sent, its send failed, or its send began after the poll ended; or transactions polled each other's messages, or their own, before they committed |
//! | conflicting | one offset has two values |
//! | duplicated | one value has two offsets |
//! | skipped | a client polled past an offset that is known to have a value |
//! | reordered | a client polled an offset that is not above the previous one, or its later send has the lower offset |
//!
//! An indeterminate transaction counts as acknowledged if one of its messages was polled.
//!
//! Final polls begin in the `settle` phase or, without one, after the last send. In the short form they
//! reach the end if they start at offset 0, leave no gap and get an empty response. If they stop earlier
//! and a message is still missing, the result is unknown. In the long form, an empty final poll proves
//! the loss of the unpolled messages above its consumer's position. Any other empty poll that follows
//! the send of an unpolled message makes the result unknown.
//!
//! Kafka allows the following, so none of it is a violation:
//!
//! - Offsets without a value. Transaction markers use them.
//! - Messages below the offset that a poll asked for. A broker returns whole batches.
//! - Unpolled messages at the end of a log, if no later poll reached the end. They are counted as unseen.
//! - A client may start anywhere in a newly assigned key, unless the `assign` has `:seek-to-beginning?
//!   true`. In a key that stays assigned it continues, or returns to the first offset: Jepsen's text
//!   formats do not record a seek.
//! - A client may start anywhere after a poll that failed or got no response. If the history has such a
//!   poll, a later offset proves a loss only if a client skipped the message.
//! - A client that used `subscribe` can be reassigned at any time, so its polls are not compared with
//!   each other until its next `assign`.
//! - Messages of different clients and transactions may interleave. Isolation is not checked.
//!
//! # Cost
//!
//! O(n log n): tables by value and by offset, and the sorted offsets of each key.
//!
//! ```
//! # use splitbrain_checkers::{log::LOG, notation};
//! let polled = "0 send [[send x 7]] -> [[send x [0 7]]] 0..10
//!               0 send [[send x 8]] -> [[send x [1 8]]] 20..30
//!               1 poll [[poll]] -> [[poll {x [[0 7] [1 8]]}]] 40..50";
//! assert!(LOG.run(&notation::history(polled), &Default::default()).validity.is_valid());
//!
//! let lost = polled.replace("[0 7] [1 8]", "[1 8]");
//! assert!(LOG.run(&notation::history(&lost), &Default::default()).validity.is_invalid());
//!
//! let taken_again = "0 send@x 7 -> [0 7] 0..10
//!                    0 send@x 8 -> [1 8] 20..30
//!                    1 poll@x 0 -> [[0 7] [1 9]] 40..50";
//! assert!(LOG.run(&notation::history(taken_again), &Default::default()).validity.is_invalid());
//! ```

mod ending;
mod explain;
mod messages;
mod premature;
mod ranks;
mod tail;
#[cfg(test)]
mod tests;

use rustc_hash::{FxHashMap, FxHashSet};
use serde::Serialize;

use crate::checker::{Checker, Options, Scope};
use crate::evidence::Tally;
use crate::finding::{Finding, Validity};
use crate::history::{History, Outcome};
use crate::words::{count, thousands};
use ending::Fate;
use messages::{Messages, Polled, Step};
pub(crate) use ranks::ranks;

/// Nothing sent is lost, duplicated, reordered or skipped.
pub const LOG: Checker = Checker {
    name: "log",
    check: "log",
    about: "no message in a log is lost, duplicated, reordered or skipped; O(n log n)",
    functions: &["send", "poll", "txn", "assign", "subscribe", "crash", "debug-topic-partitions"],
    scope: Scope::Whole(check),
};

/// The last item in the value of an `assign` that has `:seek-to-beginning? true`.
pub(crate) const SEEK: &str = "seek-to-beginning?";

/// Message counts.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize)]
pub struct Details {
    pub sent: usize,
    pub acknowledged: usize,
    /// Messages in the answers of all polls.
    pub polled: usize,
    /// Acknowledged and never polled, but not known to be lost.
    pub unseen: usize,
    pub lost: usize,
    pub invented: usize,
    pub conflicting: usize,
    pub duplicated: usize,
    pub skipped: usize,
    pub reordered: usize,
}

/// A violation; operations by position in the history, messages by number.
#[derive(Debug, Clone)]
enum Violation {
    /// The message, and who polled the offset behind it.
    Lost {
        message: u32,
        poller: u32,
        offset: i64,
    },
    /// The message, and the empty poll that ended a scan without it.
    Missing {
        message: u32,
        poller: u32,
    },
    Invented {
        message: u32,
        poller: u32,
    },
    /// The poll ended before the send began.
    BeforeSend {
        message: u32,
        poller: u32,
    },
    /// Each transaction polled a message of the next one.
    Cycle(Vec<premature::Read>),
    /// Two messages at one offset, and who said so of each.
    Conflicting {
        messages: [u32; 2],
        offset: i64,
        sources: [u32; 2],
    },
    /// Two offsets of one message, and who said so of each.
    Duplicated {
        message: u32,
        offsets: [i64; 2],
        sources: [u32; 2],
    },
    /// Who polled two offsets one after the other, and a message between them.
    Skipped {
        key: u32,
        pollers: [u32; 2],
        offsets: [i64; 2],
        /// Whether the first is the one before that at which the poll was to begin.
        is_start: bool,
        message: u32,
    },
    Backwards {
        key: u32,
        pollers: [u32; 2],
        offsets: [i64; 2],
    },
    SentBackwards {
        messages: [u32; 2],
        offsets: [i64; 2],
    },
}

/// Looks at every message.
///
/// # Errors
/// A sentence that names the first operation that a log does not have.
pub fn inspect(history: &History) -> Result<Details, String> {
    Ok(survey(&Messages::of(history)?, history).details)
}

fn survey<'m, 'h>(messages: &'m Messages<'h>, history: &History) -> Survey<'m, 'h> {
    let (details, tally) = (Details::default(), Tally::default());
    let mut survey = Survey { messages, details, tally, unread: 0, unconfirmed: 0 };
    let known = survey.offsets();
    let passed = survey.order(&known);
    survey.sends();
    survey.premature(history);
    survey.fates(&passed, &ending::fates(messages, history));
    survey
}

/// Of each key the offsets that have a value, sorted, with the message.
type Known = Vec<Vec<(i64, u32)>>;

struct Survey<'m, 'h> {
    messages: &'m Messages<'h>,
    details: Details,
    tally: Tally<Violation>,
    /// Messages that the final polls neither returned nor proved to be lost.
    unread: usize,
    /// Unpolled messages that an empty poll followed without proving their loss.
    unconfirmed: usize,
}

impl Survey<'_, '_> {
    /// Which message is at which offset, and what contradicts that.
    fn offsets(&mut self) -> Known {
        // By key and offset: the message and who said so; by message: its offset and who said so.
        let mut at: FxHashMap<(u32, i64), (u32, u32)> = FxHashMap::default();
        let mut of: FxHashMap<u32, (i64, u32)> = FxHashMap::default();
        let mut known: Known = vec![Vec::new(); self.messages.keys.len()];
        // Each contradiction counts once, however many polls repeat it.
        let mut seen: FxHashSet<(u32, i64)> = FxHashSet::default();
        for place in self.messages.places.iter().filter(|it| seen.insert((it.message, it.offset))) {
            let key = self.messages.all[place.message as usize].key;
            match at.get(&(key, place.offset)) {
                None => {
                    at.insert((key, place.offset), (place.message, place.source));
                    known[key as usize].push((place.offset, place.message));
                }
                Some((message, source)) => {
                    self.details.conflicting += 1;
                    let messages = [*message, place.message];
                    let sources = [*source, place.source];
                    let offset = place.offset;
                    self.tally.add(3, 0, Violation::Conflicting { messages, offset, sources });
                }
            }
            let (offset, source) = *of.entry(place.message).or_insert((place.offset, place.source));
            if offset != place.offset {
                self.details.duplicated += 1;
                let (offsets, sources) = ([offset, place.offset], [source, place.source]);
                let message = place.message;
                self.tally.add(2, 0, Violation::Duplicated { message, offsets, sources });
            }
        }
        known.iter_mut().for_each(|offsets| offsets.sort_unstable());
        known
    }

    /// What each client polled, one after the other. Gives the messages that were passed over,
    /// with who polled what was behind them.
    fn order(&mut self, known: &Known) -> FxHashMap<u32, (u32, i64)> {
        let mut passed = FxHashMap::default();
        // By process and key: the last offset that was polled, and in which operation and poll.
        // The flag is set if an `assign` came since.
        let mut last: FxHashMap<u64, FxHashMap<u32, (Polled, bool)>> = FxHashMap::default();
        let mut subscribed: FxHashSet<u64> = FxHashSet::default();
        for (process, step) in &self.messages.steps {
            let polled = match step {
                Step::Moved => {
                    last.remove(process);
                    continue;
                }
                Step::Assigned(keys) => {
                    let positions = last.entry(*process).or_default();
                    let was_subscribed = subscribed.remove(process);
                    positions.retain(|key, _| !was_subscribed && keys.contains(key));
                    positions.values_mut().for_each(|(_, is_reassigned)| *is_reassigned = true);
                    continue;
                }
                Step::Empty { .. } => continue,
                Step::Subscribed(_) => {
                    subscribed.insert(*process);
                    continue;
                }
                Step::Polled(polled) => polled,
            };
            let before = last.entry(*process).or_default().insert(polled.key, (*polled, false));
            let is_followed = |(before, _): &(Polled, bool)| {
                before.poll == polled.poll || !subscribed.contains(process)
            };
            let before = before.filter(is_followed).filter(|_| !polled.is_start);
            let Some((before, is_reassigned)) = before else { continue };
            let all = &known[polled.key as usize];
            let offsets = [before.offset, polled.offset];
            let pollers = [before.source, polled.source];
            let (key, is_start) = (polled.key, before.is_start);
            if polled.offset <= before.offset {
                // Whoever is given more than was asked for misses nothing.
                let is_first = all.first().is_some_and(|(first, _)| *first == polled.offset);
                if is_start || (is_reassigned && is_first) {
                    continue;
                }
                self.details.reordered += 1;
                self.tally.add(0, 0, Violation::Backwards { key, pollers, offsets });
                continue;
            }
            let between = &all[all.partition_point(|(offset, _)| *offset <= before.offset)..];
            let between = between.iter().take_while(|(offset, _)| *offset < polled.offset);
            for (position, (_, message)) in between.enumerate() {
                passed.entry(*message).or_insert((polled.source, polled.offset));
                if position == 0 {
                    self.details.skipped += 1;
                    let message = *message;
                    let skipped = Violation::Skipped { key, pollers, offsets, is_start, message };
                    self.tally.add(1, 0, skipped);
                }
            }
        }
        passed
    }

    /// What each client sent to a key has growing offsets.
    fn sends(&mut self) {
        let mut last: FxHashMap<(u64, u32), (i64, u32)> = FxHashMap::default();
        for place in self.messages.places.iter().filter(|place| place.is_sent) {
            let message = &self.messages.all[place.message as usize];
            let this = (place.offset, place.message);
            let before = last.insert((place.process, message.key), this);
            if let Some((offset, before)) = before.filter(|(offset, _)| *offset > place.offset) {
                self.details.reordered += 1;
                let messages = [before, place.message];
                let offsets = [offset, place.offset];
                self.tally.add(0, 0, Violation::SentBackwards { messages, offsets });
            }
        }
    }

    /// Messages that were polled too early.
    fn premature(&mut self, history: &History) {
        let early = premature::before_send(self.messages, history).into_iter();
        let early = early.map(|(message, poller)| Violation::BeforeSend { message, poller });
        for violation in early.chain(premature::cycle(self.messages, history).map(Violation::Cycle))
        {
            self.details.invented += 1;
            self.tally.add(4, 0, violation);
        }
    }

    /// What became of each message.
    fn fates(&mut self, passed: &FxHashMap<u32, (u32, i64)>, ending: &[Fate]) {
        // By key: the greatest offset that was polled, and who did.
        let mut end: Vec<Option<(i64, u32)>> = vec![None; self.messages.keys.len()];
        let mut polled_by: Vec<Option<u32>> = vec![None; self.messages.all.len()];
        for place in self.messages.places.iter().filter(|place| !place.is_sent) {
            self.details.polled += 1;
            polled_by[place.message as usize].get_or_insert(place.source);
            let end = &mut end[self.messages.all[place.message as usize].key as usize];
            *end = (*end).max(Some((place.offset, place.source)));
        }
        for (number, message) in (0..).zip(&self.messages.all) {
            self.details.sent += usize::from(message.send.is_some());
            let is_acknowledged = message.outcome == Some(Outcome::Ok);
            self.details.acknowledged += usize::from(is_acknowledged);
            let poller = polled_by[number as usize];
            if matches!(message.outcome, None | Some(Outcome::Fail)) {
                if let Some(poller) = poller {
                    self.details.invented += 1;
                    self.tally.add(4, 0, Violation::Invented { message: number, poller });
                }
                continue;
            }
            if !is_acknowledged && poller.is_none() {
                continue;
            }
            let behind = end[message.key as usize]
                .filter(|(end, _)| message.offset.is_some_and(|offset| offset < *end))
                .filter(|_| !self.messages.has_gaps)
                .map(|(offset, poller)| (poller, offset));
            let passed = passed.get(&number).copied().or(behind).filter(|_| poller.is_none());
            let lost = match (passed, ending[number as usize]) {
                (Some((poller, offset)), _) => Violation::Lost { message: number, poller, offset },
                (None, Fate::Missing { poller }) => Violation::Missing { message: number, poller },
                (None, fate) => {
                    self.unread += usize::from(fate == Fate::Unread);
                    self.unconfirmed += usize::from(fate == Fate::Unconfirmed);
                    self.details.unseen += usize::from(poller.is_none());
                    continue;
                }
            };
            self.details.lost += 1;
            self.tally.add(5, 0, lost);
        }
    }
}

fn check(history: &History, options: &Options<'_>) -> Finding {
    let finding = |validity, summary, violations| Finding {
        check: LOG.check.to_owned(),
        validity,
        summary,
        operations: history.operations.len(),
        violations,
        keys: Vec::new(),
    };
    let unknown = |reason: String| finding(Validity::Unknown { reason: reason.clone() }, reason, 0);
    let messages = match Messages::of(history) {
        Ok(messages) => messages,
        Err(reason) => return unknown(reason),
    };
    let Survey { details, tally, unread, unconfirmed, .. } = survey(&messages, history);
    if let Some(violation) = tally.worst() {
        let witness = Box::new(explain::explain(violation, &messages, history, options.clock));
        return finding(Validity::Invalid { witness }, details.summary(), tally.violations);
    }
    if unread > 0 {
        let unread = count(unread, "message");
        return unknown(format!(
            "the final polls did not reach the end of the log: {unread} unread"
        ));
    }
    if unconfirmed > 0 {
        return unknown(format!(
            "{} never polled, although a later poll found nothing. To decide, end the history by \
             assigning all keys, seeking to the beginning and polling until nothing is returned",
            count(unconfirmed, "acknowledged message")
        ));
    }
    if details.polled == 0 {
        return unknown("not exercised: no poll returned a message".to_owned());
    }
    finding(Validity::Valid, details.summary(), 0)
}

impl Details {
    /// `1,166 messages, 236 lost`.
    fn summary(&self) -> String {
        let counts = [
            (self.lost, "lost"),
            (self.invented, "invented"),
            (self.conflicting, "conflicting"),
            (self.duplicated, "duplicated"),
            (self.skipped, "skipped"),
            (self.reordered, "reordered"),
            (self.unseen, "never polled"),
        ];
        let found = counts.iter().filter(|(number, _)| *number > 0);
        let found = found.map(|(number, what)| format!(", {} {what}", thousands(*number)));
        count(self.sent, "message") + &found.collect::<String>()
    }
}
