//! How a run came to its outcome: a few timed steps, the cluster at each, and the patterns that the
//! record shows. Pure, and without effect on the outcome.

mod cluster;
mod crash_state;
mod events;
pub mod facts;
mod loss;
pub mod occurrences;
mod onset;
mod order;
mod outage;
mod patterns;
mod record;
mod select;
mod sequel;
mod shard;
mod stall;
mod subject;
mod sums;
mod suspects;
mod symptoms;
#[cfg(test)]
mod tests;
mod trail;
mod values;
mod words;

use std::ops::Range;

use facts::Fact;
pub use occurrences::{Occurrence, SymptomKind, occurrences};
use patterns::Evidence;
pub use patterns::Pattern;
pub(crate) use patterns::too_few_discarded_bytes;
use record::Record;
use serde::Serialize;
use splitbrain_checkers::history::{Name, Operation, Time};
use splitbrain_checkers::partition::Link;
use splitbrain_support::text::seconds;
use subject::{Subject, Symptom};
use words::Words;
pub(crate) use words::anomaly;

pub use crate::cluster::faults::Liveness;
use crate::input::describe::{end, is_read};
use crate::judge::checks::Role;
use crate::run_data::RunData;

/// No text in it is escaped or fitted to a width.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Story {
    /// The violated check that it explains, or `lost` for a limit on lost writes.
    pub check: Option<String>,
    /// Causes before their effects. Empty without evidence.
    pub patterns: Vec<Pattern>,
    /// The patterns and the anomaly, as the title names them.
    #[serde(skip)]
    pub captions: Vec<Caption>,
    /// The key whose values the nodes show.
    pub key: Option<Name>,
    /// Three to six, in time order.
    pub steps: Vec<Step>,
    /// The operations of the violation in the order of their invocations, and when it showed.
    #[serde(skip)]
    pub violation: Option<(Vec<Operation>, Time)>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Caption {
    pub name: String,
    /// Its evidence. `None` if the steps have its proof.
    pub rule: Option<&'static str>,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Step {
    #[serde(flatten)]
    pub event: Event,
    /// Just after the event's `time`. A violation also shows the partition in which its operation began.
    pub cluster: Cluster,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Event {
    pub kind: EventKind,
    pub time: Time,
    /// The end of a period.
    pub until: Option<Time>,
    /// The earliest and the latest time at which it can have taken effect.
    #[serde(skip)]
    bounds: Range<Time>,
    /// Whether the record does not show that it followed the previous step.
    #[serde(skip)]
    pub is_concurrent: bool,
    #[serde(skip)]
    pub fact: Fact,
    /// The fact as a clause without the time: `n2 became leader`.
    pub text: String,
    /// The nodes that it is about. Of an operation, its server if that is known.
    pub nodes: Vec<Name>,
    /// The indices of its operations in the history.
    pub operations: Vec<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EventKind {
    Start,
    Fault,
    /// The run has faults, but none touched the violation.
    NoFault,
    Leader,
    /// What clients did or saw.
    Operations,
    Heal,
    Violation,
    End,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Cluster {
    /// All nodes, in the order of the plan.
    pub nodes: Vec<NodeView>,
    pub blocked: Vec<Link>,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct NodeView {
    pub name: Name,
    pub state: Liveness,
    pub leader: bool,
    /// The value of the story's key that it last returned or acknowledged, abbreviated.
    pub value: Option<String>,
    /// The kinds of the faults on it, other than partitions: `clock`, `disk`.
    pub faults: Vec<String>,
}

/// Requires the violations, the exits and the command of `run.diagnosis`.
pub fn of_run(run: &RunData) -> Story {
    let loss = loss::finding(run);
    let record = Record::of(run);
    if let Some(story) = crash_state::story(&record) {
        return story;
    }
    let subject = Subject::of(&record).or_else(|| Subject::of_loss(&record, loss.as_ref()?));
    let record = match &subject {
        Some(subject) => shard::record_of(record, subject),
        None => record,
    };
    // Without a pattern, nothing ties the faults to a violation, and the steps of a later one would only suggest it.
    let subject = subject.map(|it| {
        let is_late = record.disturbed.is_some_and(|fault| fault < it.time);
        let early = is_late.then(|| Subject::before_faults(&record)).flatten();
        let is_unexplained =
            || Evidence::of(&record, &it).patterns().iter().all(|it| *it == Pattern::NoFaultNeeded);
        early.filter(|_| is_unexplained()).unwrap_or(it)
    });
    let (events, patterns, captions, operation) = match &subject {
        Some(subject) => {
            let evidence = Evidence::of(&record, subject);
            let shown = subject.witness.operations.last();
            let events = select::of_violation(&record, subject, &evidence);
            (events, evidence.patterns(), captions(&record, subject, &evidence), shown)
        }
        None => {
            let events = select::of_course(&record);
            let latest = record.successes().rfind(|it| end(it) <= events[1].time);
            (events, Vec::new(), Vec::new(), latest)
        }
    };
    let operation = operation.filter(|it| !record.reads_like(it).is_empty());
    let key = operation.and_then(|it| it.key.as_ref());
    let words = Words::new(&record, subject.as_ref());
    let step = |event: Event| Step {
        cluster: record.cluster(&event, key),
        event: Event { text: words.of(&event), ..event },
    };
    Story {
        violation: subject.as_ref().map(|it| (it.operations(), it.time)),
        check: subject.as_ref().map(|it| it.finding.check.clone()),
        patterns,
        captions,
        key: operation.and_then(|it| run.plan.target.as_sent(it).key.clone()),
        steps: events.into_iter().map(step).collect(),
    }
}

fn captions(record: &Record<'_>, subject: &Subject<'_>, evidence: &Evidence<'_>) -> Vec<Caption> {
    if evidence.is_isolated_read(record, subject) {
        let rule = "A partition kept the node from the majority and from the write that it missed";
        return vec![Caption { name: "an isolated node served old data".into(), rule: Some(rule) }];
    }
    let is_command = subject.result.is_some_and(|it| it.role() == Role::Command);
    let first = record.run.safety_violations().first().copied();
    let is_first =
        first.is_none_or(|it| it.check == subject.finding.check) || subject.result.is_none();
    let caption = |pattern: Pattern| match pattern {
        Pattern::NoFaultNeeded if is_command => {
            Caption { name: "the command failed before any fault".into(), rule: None }
        }
        // The first violation may need a fault, although this one does not.
        Pattern::NoFaultNeeded if !is_first => Caption {
            name: format!("{} was violated before any fault", subject.finding.check),
            rule: None,
        },
        _ => Caption { name: pattern.name().into(), rule: Some(pattern.rule()) },
    };
    let anomaly = anomaly(subject.witness).map(|name| Caption { name, rule: None });
    // A divergence alone would not name what the steps show.
    let is_unnamed = matches!(subject.symptom, Symptom::Stale { read, .. } if is_read(read))
        && evidence.patterns() == [Pattern::Divergence];
    let stale_read = is_unnamed.then(|| Caption { name: "stale read".into(), rule: None });
    anomaly.or(stale_read).into_iter().chain(evidence.patterns().into_iter().map(caption)).collect()
}

/// Whether the check was violated before any fault. Requires the violations and the exits of `run.diagnosis`.
pub(crate) fn needs_no_fault(run: &RunData, check: &str) -> bool {
    patterns::violated_before_faults(&Record::of(run), check).is_some()
}

/// The name of a model check that fails the run, and was violated before the first fault.
pub(crate) fn model_violated_before_faults(run: &RunData) -> Option<&str> {
    let violated =
        run.findings.iter().filter(|it| it.role().is_model() && it.validity.is_invalid());
    let mut names = violated.map(|it| it.check.as_str());
    names.find(|name| run.outcome.excuse(name).is_none() && needs_no_fault(run, name))
}

impl Story {
    /// `How it happened: split brain, rollback`.
    pub fn title(&self) -> String {
        let names = Vec::from_iter(self.captions.iter().map(|it| it.name.as_str()));
        match self.check {
            None => "What happened".into(),
            Some(_) if names.is_empty() => "How it happened".into(),
            Some(_) => format!("How it happened: {}", names.join(", ")),
        }
    }

    /// The time of each step: `4.1 s`, with more decimals if all are within a second.
    pub fn times(&self) -> Vec<String> {
        let times = self.steps.iter().map(|it| it.event.time);
        let decimals = match times.clone().min().zip(times.clone().max()) {
            Some((first, last)) if last.since(first).as_secs() == 0 => {
                seconds::decimals([(first, last)])
            }
            _ => 1,
        };
        times.map(|it| seconds::instant(it, decimals)).collect()
    }
}
