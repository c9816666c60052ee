//! Selects the messages of a Maelstrom program around the counterexample.
//!
//! The program's own protocol is unknown, so a message counts as carrying a write if it was sent after the
//! write began, and its body contains the written number and the key.

#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};

use splitbrain_checkers::convergence::DataType;
use splitbrain_checkers::history::{Function, Name, Operation, Time, Value};
use splitbrain_checkers::partition::{Link, Partition};
use splitbrain_store::RunFolder;
use splitbrain_targets::maelstrom::trace::{Trace, TracedMessage};

use crate::input::describe::{is_read, is_write, steps};
use crate::run_data::RunData;

/// The most messages that are selected.
const MESSAGES: usize = 24;
/// Of a longer counterexample, only the last operations are used.
const OPERATIONS: usize = 12;

/// Operations and messages under the program's own names.
#[derive(Debug, Clone, PartialEq)]
pub struct Exchange {
    pub operations: Vec<Operation>,
    /// The written values of which each message carries one. Empty if the messages were selected by time.
    pub values: BTreeSet<i64>,
    pub messages: Vec<(TracedMessage, Delivery)>,
    /// The messages that qualified, including those that were left out.
    pub candidates: usize,
    pub recorded: usize,
    /// When the trace reached its limit.
    pub stopped: Option<Time>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delivery {
    Received(Time),
    /// It never arrived, and a partition blocked its link.
    Dropped,
    /// It never arrived, for example because of packet loss or a crash.
    Lost,
    /// It had not arrived when the trace reached its limit.
    Unknown,
}

impl Exchange {
    /// `None` without a violation or a trace. Requires `data.diagnosis.story`.
    pub fn of_run(data: &RunData, folder: &RunFolder) -> Option<Exchange> {
        let (operations, time) =
            data.measurements.messages.and(data.diagnosis.story.violation.as_ref())?;
        let trace = folder.message_trace()?;
        let (target, copies) = (&data.plan.target, data.plan.workload.data_type.copies);
        let ids: HashMap<Name, Name> = target.program_ids().into_iter().collect();
        let shown = &operations[operations.len().saturating_sub(OPERATIONS)..];
        let renamed = |operation: &Operation| Operation {
            node: operation.node.as_ref().and_then(|node| ids.get(node)).cloned(),
            ..target.as_sent(operation).into_owned()
        };
        let operations: Vec<Operation> = shown.iter().map(renamed).collect();
        // Increments repeat, so they identify no write.
        let unique = operations.iter().filter(|_| copies != Some(DataType::Counter));
        let writes = unique.filter(|it| is_write(it));
        let writes: Vec<Write> = writes.flat_map(Write::all_of).collect();
        let focus = Focus::new(&operations, *time);
        let (values, candidates) = focus.candidates(&trace.messages, &writes);
        let classified =
            |it: &TracedMessage| (it.clone(), delivery(it, &trace, &data.cluster.windows, &ids));
        Some(Exchange {
            values,
            candidates: candidates.len(),
            messages: focus.select(candidates).into_iter().map(classified).collect(),
            operations,
            recorded: trace.messages.len(),
            stopped: trace.stopped,
        })
    }
}

fn delivery(
    message: &TracedMessage,
    trace: &Trace,
    windows: &[Partition],
    ids: &HashMap<Name, Name>,
) -> Delivery {
    let is_its = |link: &Link| {
        (ids.get(&link.from), ids.get(&link.to)) == (Some(&message.src), Some(&message.dest))
    };
    let blocks = |window: &Partition| {
        (window.commanded..=window.healed.unwrap_or(window.heal_commanded)).contains(&message.sent)
            && window.cut.iter().any(is_its)
    };
    match message.received {
        Some(time) => Delivery::Received(time),
        None if windows.iter().any(blocks) => Delivery::Dropped,
        None if trace.stopped.is_some() => Delivery::Unknown,
        None => Delivery::Lost,
    }
}

struct Write {
    began: Time,
    value: i64,
    /// The value and the key as a body has them.
    words: Vec<String>,
}

impl Write {
    fn all_of(operation: &Operation) -> Vec<Write> {
        let write = |key: Option<String>, value: &Value| {
            let Value::Int(value) = *value else { return None };
            let words = key.into_iter().chain([value.to_string()]).collect();
            Some(Write { began: operation.invoke, value, words })
        };
        let value = match (&operation.f, operation.input.as_pair()) {
            (Function::Cas, Some((_, new))) => new,
            _ => &operation.input,
        };
        let steps = steps(operation).into_iter().filter(|step| !step.is_read());
        let steps = steps.filter_map(|step| write(None, step.value?));
        steps.chain(write(operation.key.as_ref().map(Name::to_string), value)).collect()
    }

    fn is_in(&self, message: &TracedMessage) -> bool {
        let has = |word: &String| find_word(&message.body, word).is_some();
        message.sent >= self.began && self.words.iter().all(has)
    }
}

/// The position of a number that is not part of a longer number or name.
pub fn find_word(text: &str, word: &str) -> Option<usize> {
    let continues = |c: char| c.is_alphanumeric() || ".…".contains(c);
    let mut starts = text.match_indices(word).map(|(start, _)| start);
    starts.find(|at| {
        !text[..*at].ends_with(continues) && !text[at + word.len()..].starts_with(continues)
    })
}

/// When and where the violation happened.
struct Focus {
    from: Time,
    to: Time,
    instants: Vec<Time>,
    nodes: BTreeSet<Name>,
}

impl Focus {
    /// Without operations, as after a crash, the focus is on the time before `failure`.
    fn new(operations: &[Operation], failure: Time) -> Focus {
        let ends = operations.iter().map(|it| it.complete.unwrap_or(it.invoke));
        let (to, starts) = (ends.max().unwrap_or(failure), operations.iter().map(|it| it.invoke));
        // Reads alone do not show when the cause began.
        let has_write = !operations.iter().all(is_read);
        Focus {
            from: starts.clone().min().filter(|_| has_write).unwrap_or_default(),
            to,
            instants: starts.chain([to]).collect(),
            nodes: operations.iter().filter_map(|it| it.node.clone()).collect(),
        }
    }

    /// The messages that carry one of the writes, with the carried values. If there are none, all messages.
    fn candidates<'m>(
        &self,
        messages: &'m [TracedMessage],
        writes: &[Write],
    ) -> (BTreeSet<i64>, Vec<&'m TracedMessage>) {
        let during = || messages.iter().filter(|it| (self.from..=self.to).contains(&it.sent));
        let carried: Vec<&Write> =
            writes.iter().filter(|write| during().any(|it| write.is_in(it))).collect();
        let qualifies =
            |it: &&TracedMessage| carried.is_empty() || carried.iter().any(|write| write.is_in(it));
        (carried.iter().map(|write| write.value).collect(), during().filter(qualifies).collect())
    }

    /// Takes the nearest message of each link, type and result before any second one, so that retries and
    /// heartbeats do not crowd out the others. The result is in time order.
    fn select<'m>(&self, mut messages: Vec<&'m TracedMessage>) -> Vec<&'m TracedMessage> {
        messages.sort_by_cached_key(|message| {
            self.instants.iter().map(|instant| instant.0.abs_diff(message.sent.0)).min()
        });
        let mut seen = HashMap::new();
        let rank = |it: &'m TracedMessage| {
            let arrived = it.received.is_some();
            let repeats = seen.entry((&it.src, &it.dest, &it.kind, arrived)).or_insert(0_usize);
            *repeats += 1;
            let elsewhere = [&it.dest, &it.src].map(|node| !self.nodes.contains(node));
            ((*repeats, elsewhere, arrived), it)
        };
        let mut ranked: Vec<_> = messages.into_iter().map(rank).collect();
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.truncate(MESSAGES);
        ranked.sort_by_key(|(_, message)| message.sent);
        ranked.into_iter().map(|(_, message)| message).collect()
    }
}
