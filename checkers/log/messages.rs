//! The operations of a history of logs as tables: messages, where they are, and who polled what.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use super::SEEK;
use crate::history::{Function, History, Operation, Outcome, Value};

/// The position of a consumer that has not polled since it sought to the beginning.
pub(super) const BEGINNING: i64 = -1;

/// A value that was sent to a key or polled of it.
#[derive(Debug, Clone)]
pub(super) struct Message<'h> {
    pub key: u32,
    pub value: &'h Value,
    /// Position of the operation that sent it; `None` if nobody did.
    pub send: Option<u32>,
    /// Of the send; `Ok` also for an indeterminate transaction that is known to have committed.
    pub outcome: Option<Outcome>,
    /// As the answer to the send has it.
    pub offset: Option<i64>,
}

/// Somebody was told that a message is at an offset.
#[derive(Debug, Clone, Copy)]
pub(super) struct Place {
    pub message: u32,
    pub offset: i64,
    /// Position of the operation.
    pub source: u32,
    pub process: u64,
    /// In answer to a send; else to a poll.
    pub is_sent: bool,
}

/// One message in the answer to a poll.
#[derive(Debug, Clone, Copy)]
pub(super) struct Polled {
    pub key: u32,
    pub offset: i64,
    /// Position of the operation.
    pub source: u32,
    /// The number of the poll among all.
    pub poll: u32,
    /// Nothing was polled there: the poll was to begin behind it.
    pub is_start: bool,
}

/// A successful poll with an explicit offset.
#[derive(Debug, Clone, Copy)]
pub(super) struct Range {
    pub key: u32,
    /// Position of the operation.
    pub source: u32,
    pub from: i64,
    /// The highest offset in the response; `None` if it was empty.
    pub last: Option<i64>,
}

/// What happened to the position of a client.
#[derive(Debug, Clone)]
pub(super) enum Step {
    Polled(Polled),
    /// The poll at `source` returned no message of this key, or none at all.
    Empty {
        source: u32,
        key: Option<u32>,
    },
    /// It may be anywhere.
    Moved,
    /// It keeps its position in these keys and forgets all others.
    Assigned(Vec<u32>),
    /// From here on it may be moved at any time.
    Subscribed(Vec<u32>),
}

#[derive(Debug, Default)]
pub(super) struct Messages<'h> {
    pub keys: Vec<String>,
    pub all: Vec<Message<'h>>,
    /// In the order of the operations' beginnings.
    pub places: Vec<Place>,
    /// In the order of their invocations.
    pub ranges: Vec<Range>,
    /// By process, in its order.
    pub steps: Vec<(u64, Step)>,
    /// Whether somebody may have polled what no answer shows, or have left it to others: only what an
    /// answer passes over is missing then.
    pub has_gaps: bool,
    key_numbers: FxHashMap<String, u32>,
    numbers: FxHashMap<(u32, &'h Value), u32>,
    polls: u32,
}

impl<'h> Messages<'h> {
    /// # Errors
    /// A sentence that names the first operation that a log does not have.
    pub fn of(history: &'h History) -> Result<Self, String> {
        let mut messages = Messages::default();
        let mut order: Vec<(u32, &Operation)> = (0..).zip(&history.operations).collect();
        order.sort_by_key(|(_, operation)| (operation.invoke, operation.index));
        // What was sent is known before anything is looked up.
        for wants_sends in [true, false] {
            for (source, operation) in &order {
                messages.operation(*source, operation, wants_sends)?;
            }
        }
        messages.infer_commits(history);
        messages.places.sort_by_key(|place| {
            let operation = &history.operations[place.source as usize];
            (operation.invoke, operation.index)
        });
        Ok(messages)
    }

    fn operation(
        &mut self,
        source: u32,
        operation: &'h Operation,
        wants_sends: bool,
    ) -> Result<(), String> {
        let refuse = |what: String| format!("operation {} {what}", operation.index);
        match operation.f.as_str() {
            "debug-topic-partitions" => return Ok(()),
            _ if operation.f == Function::ReplicaRead => return Ok(()),
            "send" | "poll" | "txn" => {}
            "subscribe" | "assign" | "crash" => {
                if !wants_sends {
                    self.reposition(source, operation);
                }
                return Ok(());
            }
            _ => return Err(refuse(format!("is `{}`; a log has send, poll and txn", operation.f))),
        }
        let is_ok = operation.outcome == Outcome::Ok;
        let said = if is_ok { &operation.output } else { &operation.input };
        match (operation.f.as_str(), &operation.key) {
            ("send", Some(key)) if wants_sends => {
                return self.send(source, operation, key, said, Some(&operation.input));
            }
            ("poll", Some(key)) if !wants_sends => {
                self.has_gaps = true;
                let polled = !is_ok || self.poll_from(source, operation, key).is_some();
                let what = || refuse(format!("polled `{said:#}`, expected [[offset value] ...]"));
                return polled.then_some(()).ok_or_else(what);
            }
            ("send" | "poll", Some(_)) => return Ok(()),
            _ => {}
        }
        let Value::List(forms) = said else {
            return Err(refuse(format!(
                "has the value `{said:#}`, expected a list of sends and polls"
            )));
        };
        for (position, form) in forms.iter().enumerate() {
            let parts = match form {
                Value::List(parts) => parts.as_ref(),
                _ => &[],
            };
            match parts {
                [Value::Text(f), key, value] if &**f == "send" => {
                    if wants_sends {
                        let asked = sent_value(&operation.input, position);
                        self.send(source, operation, &key.to_string(), value, asked)?;
                    }
                }
                [Value::Text(f), rest @ ..] if &**f == "poll" && rest.len() < 2 => {
                    if wants_sends {
                        continue;
                    }
                    if !is_ok {
                        self.has_gaps = true;
                        self.steps.push((operation.process, Step::Moved));
                        continue;
                    }
                    let found = rest.first().unwrap_or(&Value::Nil);
                    self.poll(source, operation, found).ok_or_else(|| {
                        refuse(format!("polled `{found:#}`, expected {{key [[offset value]]}}"))
                    })?;
                }
                _ => {
                    return Err(refuse(format!(
                        "contains `{form:#}`, expected `[send key value]` or `[poll]`"
                    )));
                }
            }
        }
        Ok(())
    }

    /// An `assign`, a `subscribe` or a `crash`.
    fn reposition(&mut self, source: u32, operation: &Operation) {
        let items = match &operation.input {
            Value::List(items) => &items[..],
            _ => &[],
        };
        let is_seek = |item: &Value| matches!(item, Value::Text(text) if text == SEEK);
        let keys = items.iter().filter(|item| !is_seek(item));
        let keys: Vec<u32> = keys.map(|key| self.key(&key.to_string())).collect();
        let mut push = |step| self.steps.push((operation.process, step));
        match (operation.f.as_str(), operation.outcome) {
            ("subscribe", _) => push(Step::Subscribed(keys)),
            ("assign", Outcome::Ok) => {
                push(Step::Assigned(keys.clone()));
                for key in keys.into_iter().filter(|_| items.last().is_some_and(is_seek)) {
                    push(Step::Polled(Polled {
                        key,
                        offset: BEGINNING,
                        source,
                        poll: 0,
                        is_start: true,
                    }));
                }
            }
            ("assign", Outcome::Fail) => {}
            _ => push(Step::Moved),
        }
    }

    /// An indeterminate transaction has committed if one of its messages was polled. All its messages
    /// then count as acknowledged, at the offsets that its completion has.
    fn infer_commits(&mut self, history: &'h History) {
        let polled = self.places.iter().filter(|place| !place.is_sent);
        let polled = polled.map(|place| &self.all[place.message as usize]);
        let open = polled.filter(|message| message.outcome == Some(Outcome::Info));
        let committed: BTreeSet<u32> = open.filter_map(|message| message.send).collect();
        for source in committed {
            let operation = &history.operations[source as usize];
            let Value::List(forms) = &operation.input else { continue };
            if forms.len() < 2 || operation.key.is_some() {
                continue;
            }
            for (position, form) in forms.iter().enumerate() {
                let Value::List(parts) = form else { continue };
                let [_, key, value] = &parts[..] else { continue };
                let key = self.key(&key.to_string());
                let number = self.message(key, value);
                let message = &mut self.all[number as usize];
                message.outcome = Some(Outcome::Ok);
                if let Some((Value::Int(offset), sent)) =
                    sent_value(&operation.output, position).and_then(Value::as_pair)
                    && sent == value
                {
                    message.offset = Some(*offset);
                    let (offset, process) = (*offset, operation.process);
                    let place = Place { message: number, offset, source, process, is_sent: true };
                    self.places.push(place);
                }
            }
        }
    }

    fn key(&mut self, key: &str) -> u32 {
        let next = self.keys.len() as u32;
        *self.key_numbers.entry(key.to_owned()).or_insert_with_key(|key| {
            self.keys.push(key.clone());
            next
        })
    }

    /// The message of that value; one that nobody sent if there is none.
    fn message(&mut self, key: u32, value: &'h Value) -> u32 {
        let next = self.all.len() as u32;
        *self.numbers.entry((key, value)).or_insert_with(|| {
            self.all.push(Message { key, value, send: None, outcome: None, offset: None });
            next
        })
    }

    fn send(
        &mut self,
        source: u32,
        operation: &'h Operation,
        key: &str,
        value: &'h Value,
        asked: Option<&'h Value>,
    ) -> Result<(), String> {
        let key = self.key(key);
        let answered = value.as_pair().filter(|(offset, value)| {
            operation.outcome == Outcome::Ok
                && matches!(offset, Value::Int(_) | Value::Nil)
                && asked.is_none_or(|asked| asked == *value)
        });
        let (offset, value) = match answered {
            Some((Value::Int(offset), value)) => (Some(*offset), value),
            Some((_, value)) => (None, value),
            None => (None, value),
        };
        let number = self.message(key, value);
        let message = &mut self.all[number as usize];
        if message.send.is_some() {
            return Err(format!(
                "operation {} sends {value:#} to {} again; messages must be unique per key",
                operation.index,
                crate::abbreviate::name(&self.keys[key as usize])
            ));
        }
        message.send = Some(source);
        message.outcome = Some(operation.outcome);
        message.offset = offset;
        if let Some(offset) = offset {
            let process = operation.process;
            self.places.push(Place { message: number, offset, source, process, is_sent: true });
        }
        Ok(())
    }

    fn poll(&mut self, source: u32, operation: &'h Operation, found: &'h Value) -> Option<()> {
        self.polls += 1;
        let before = self.places.len();
        for (key, messages) in pairs(found)? {
            let key = self.key(&key.to_string());
            let before = self.places.len();
            self.polled(source, operation, key, messages)?;
            if self.places.len() == before {
                self.steps.push((operation.process, Step::Empty { source, key: Some(key) }));
            }
        }
        if self.places.len() == before {
            self.steps.push((operation.process, Step::Empty { source, key: None }));
        }
        Some(())
    }

    /// A poll of one key that says where it begins.
    fn poll_from(&mut self, source: u32, operation: &'h Operation, key: &str) -> Option<()> {
        self.polls += 1;
        let key = self.key(key);
        self.steps.push((operation.process, Step::Moved));
        if let Value::Int(from) = operation.input {
            let (offset, poll) = (from.checked_sub(1)?, self.polls);
            let start = Polled { key, offset, source, poll, is_start: true };
            self.steps.push((operation.process, Step::Polled(start)));
        }
        let known = self.places.len();
        self.polled(source, operation, key, &operation.output)?;
        if let Value::Int(from) = operation.input {
            let last = self.places[known..].iter().map(|place| place.offset).max();
            self.ranges.push(Range { key, source, from, last });
        }
        Some(())
    }

    /// `[[offset value] ...]` of one key.
    fn polled(
        &mut self,
        source: u32,
        operation: &'h Operation,
        key: u32,
        messages: &'h Value,
    ) -> Option<()> {
        let (process, poll) = (operation.process, self.polls);
        for (offset, value) in pairs(messages)? {
            let Value::Int(offset) = *offset else { return None };
            let message = self.message(key, value);
            self.places.push(Place { message, offset, source, process, is_sent: false });
            let polled = Polled { key, offset, source, poll, is_start: false };
            self.steps.push((process, Step::Polled(polled)));
        }
        Some(())
    }
}

/// The last part of the `[send key value]` at this position.
fn sent_value(forms: &Value, position: usize) -> Option<&Value> {
    let Value::List(forms) = forms else { return None };
    let Value::List(parts) = forms.get(position)? else { return None };
    parts.get(2)
}

/// A list of pairs; nil is the empty one.
fn pairs(value: &Value) -> Option<Vec<(&Value, &Value)>> {
    match value {
        Value::Nil => Some(Vec::new()),
        Value::List(pairs) => pairs.iter().map(Value::as_pair).collect(),
        _ => None,
    }
}
