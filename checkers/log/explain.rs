//! The counterexample of a violation: a sentence and the operations that prove it.

use super::Violation;
use super::messages::Messages;
use crate::clock::Clock;
use crate::evidence::{answer, doer, witness};
use crate::finding::{Relation, Witness};
use crate::history::{History, Operation, Outcome, Value};
use crate::words::few;

pub(super) fn explain<'h>(
    violation: &Violation,
    messages: &Messages<'h>,
    history: &'h History,
    clock: Clock,
) -> Witness {
    let at = |position: u32| &history.operations[position as usize];
    let key = |key: u32| crate::abbreviate::name(&messages.keys[key as usize]);
    let value = |message: u32| format!("{:#}", messages.all[message as usize].value);
    let key_of = |message: u32| key(messages.all[message as usize].key);
    let send = |message: u32| messages.all[message as usize].send.map(at);
    let was_sent = |message: u32| {
        let offset = messages.all[message as usize].offset;
        let offset = offset.map_or(String::new(), |offset| format!(" at offset {offset}"));
        let by = |sent: &Operation| format!(" ({}, {})", doer(sent), answer(sent, clock));
        let by = send(message).map(by).unwrap_or_default();
        format!("{} was sent to {}{offset}{by}", value(message), key_of(message))
    };
    // The poll that proves that the indeterminate send of a lost message has committed.
    let commit = match *violation {
        Violation::Lost { message, .. } | Violation::Missing { message, .. } => {
            let source = messages.all[message as usize].send;
            let is_open = source.is_some_and(|source| at(source).outcome == Outcome::Info);
            messages.places.iter().filter(|it| is_open && !it.is_sent).find(|place| {
                place.message != message && messages.all[place.message as usize].send == source
            })
        }
        _ => None,
    };
    let (mut sentence, mut operations) = match *violation {
        Violation::Lost { message, poller, offset } => {
            let sentence = format!(
                "{} and never polled, but the {} returned the later offset {offset}",
                was_sent(message),
                doer(at(poller)),
            );
            (sentence, vec![send(message), Some(at(poller))])
        }
        Violation::Missing { message, poller } => {
            let mut places = messages.places.iter();
            let polled = places.find(|place| place.message == message && !place.is_sent);
            let start = match at(poller).input {
                Value::Int(offset) => format!("from offset {offset} on"),
                _ => "more".to_owned(),
            };
            let sentence = format!(
                "{}{}, but the final polls did not return it: the {} found nothing {start}",
                was_sent(message),
                if polled.is_some() { " and polled" } else { "" },
                doer(at(poller)),
            );
            let polled = polled.map(|place| at(place.source));
            // The poll that shows where the consumer was.
            let last = messages.places.iter().rfind(|place| {
                !place.is_sent
                    && place.process == at(poller).process
                    && at(place.source).invoke < at(poller).invoke
                    && messages.all[place.message as usize].key
                        == messages.all[message as usize].key
            });
            let last = last.map(|place| at(place.source)).filter(|poll| poll.key.is_none());
            (sentence, vec![send(message), polled, last, Some(at(poller))])
        }
        Violation::Invented { message, poller } => {
            let sent = send(message).filter(|sent| sent.outcome == Outcome::Fail);
            let why = match sent {
                Some(sent) => format!("its {} failed", doer(sent)),
                None => "it was never sent".to_owned(),
            };
            let (value, key) = (value(message), key_of(message));
            let sentence = format!("the {} found {value} in {key}, but {why}", doer(at(poller)));
            (sentence, vec![sent, Some(at(poller))])
        }
        Violation::BeforeSend { message, poller } => {
            let (value, key) = (value(message), key_of(message));
            let sender = send(message).map(doer).unwrap_or_default();
            let sentence = format!(
                "the {} found {value} in {key} before its {sender} began",
                doer(at(poller))
            );
            (sentence, vec![Some(at(poller)), send(message)])
        }
        Violation::Cycle(ref reads) => {
            let step = |&(message, poller): &(u32, u32)| {
                let sender = send(message).map_or(0, |sent| sent.process);
                let (process, value, key) = (at(poller).process, value(message), key_of(message));
                format!("process {process} polled {value} in {key} from process {sender}")
            };
            let steps: Vec<String> = reads.iter().map(step).collect();
            let sentence = match &steps[..] {
                [one] => format!("{one}, within the transaction that sent it"),
                _ => {
                    format!("{}, so none of these transactions committed first", few(&steps, "and"))
                }
            };
            (sentence, reads.iter().map(|(_, poller)| Some(at(*poller))).collect())
        }
        Violation::Conflicting { messages: [one, other], offset, sources } => {
            let sentence = format!(
                "offset {offset} of {} is {} for the {}, but {} for the {}",
                key_of(one),
                value(one),
                doer(at(sources[0])),
                value(other),
                doer(at(sources[1])),
            );
            (sentence, sources.map(|source| Some(at(source))).to_vec())
        }
        Violation::Duplicated { message, offsets, sources } => {
            let sentence = format!(
                "{} was sent to {} once, but is at offset {} for the {} and at offset {} for the {}",
                value(message),
                key_of(message),
                offsets[0],
                doer(at(sources[0])),
                offsets[1],
                doer(at(sources[1])),
            );
            (sentence, sources.map(|source| Some(at(source))).to_vec())
        }
        Violation::Skipped { key: of, pollers, offsets, is_start, message } => {
            let (process, key, value) = (at(pollers[0]).process, key(of), value(message));
            let [before, after] = offsets;
            let sentence = match is_start {
                true => format!(
                    "process {process} polled {key} from offset {}, but the response began at offset \
                     {after} and skipped {value}",
                    before + 1
                ),
                false => format!(
                    "process {process} polled offset {before} of {key} and then offset {after}, \
                     skipping {value}"
                ),
            };
            // Who says that it is there: whoever sent it or polled it.
            let places = messages.places.iter().find(|place| place.message == message);
            let [before, after] = pollers.map(|poller| Some(at(poller)));
            let before = before.filter(|_| pollers[0] != pollers[1]);
            (sentence, vec![before, after, places.map(|place| at(place.source))])
        }
        Violation::Backwards { key: of, pollers, offsets } => {
            let sentence = format!(
                "process {} polled offset {} of {} and then offset {}",
                at(pollers[0]).process,
                offsets[0],
                key(of),
                offsets[1],
            );
            (sentence, pollers.map(|poller| Some(at(poller))).to_vec())
        }
        Violation::SentBackwards { messages: [one, other], offsets } => {
            let sentence = format!(
                "process {} sent {} to {} before {}, but they have the offsets {} and {}",
                send(one).map_or(0, |sent| sent.process),
                value(one),
                key_of(one),
                value(other),
                offsets[0],
                offsets[1],
            );
            (sentence, vec![send(one), send(other)])
        }
    };
    if let Some(place) = commit {
        let (value, key) = (value(place.message), key_of(place.message));
        sentence += &format!(". The send committed, because its {value} in {key} was polled");
        operations.push(Some(at(place.source)));
    }
    let operations: Vec<&Operation> = operations.into_iter().flatten().collect();
    let is_first = |next: &usize| {
        operations[next - 1].complete.is_some_and(|end| end < operations[*next].invoke)
    };
    let arrows = (1..operations.len()).filter(is_first);
    let arrows: Vec<_> = arrows.map(|next| (next - 1, next, Relation::RealTime)).collect();
    witness(sentence, &operations, &arrows)
}
