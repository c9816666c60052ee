//! One sentence for a person: why the operations of a witness contradict each other.

use std::collections::BTreeSet;

use super::chains::Analysis;
use super::instead::{could_have_found, in_words};
use super::step::{Step, Steps};
use super::violation::Violation;
use super::witness::Alone;
use crate::clock::Clock;
use crate::history::{Function, Operation, Value};
use crate::packed::Operations;
use crate::words::{error_text, few, who};

/// What can be said of a witness.
pub(super) struct Explanation {
    pub sentence: String,
    /// Positions in the caller's slice: the first ended before the second began, and that is
    /// what the sentence rests on.
    pub ended_before: Vec<(u32, u32)>,
    /// What a correct store could have answered.
    pub instead: Option<String>,
}

impl Explanation {
    pub(super) fn new(sentence: String) -> Self {
        Self { sentence, ended_before: Vec::new(), instead: None }
    }
}

/// Explains the violation that remains when all but the witness are forgotten.
pub(super) fn explain(
    operations: &dyn Operations,
    compacted: &Steps<'_>,
    whole: &Analysis<'_>,
    alone: &Alone,
    remaining: &Analysis<'_>,
    clock: Clock,
) -> Option<Explanation> {
    let explainer = Explainer { operations, compacted, whole, alone, remaining, clock };
    Some(match remaining.tally.worst()? {
        Violation::NeverWritten { observer } => explainer.never_written(observer),
        Violation::FoundBeforeWritten { observer, writer } => {
            explainer.found_before_written(observer, writer)
        }
        Violation::ReplacedTwice { first, second } => explainer.replaced_twice(first, second),
        Violation::Cycle { cluster } => explainer.cycle(cluster),
        Violation::ChainReversed { before, after } => explainer.chain_reversed(before, after),
        Violation::Interleaved { first, second } => explainer.interleaved(first, second),
    })
}

/// Tells one violation; numbers of steps and clusters are those of `remaining`.
pub(super) struct Explainer<'t> {
    operations: &'t dyn Operations,
    compacted: &'t Steps<'t>,
    whole: &'t Analysis<'t>,
    alone: &'t Alone,
    pub(super) remaining: &'t Analysis<'t>,
    pub(super) clock: Clock,
}

impl<'t> Explainer<'t> {
    pub(super) fn step(&self, id: u32) -> &'t Step {
        &self.alone.steps[id as usize]
    }

    pub(super) fn operation(&self, id: u32) -> &'t Operation {
        self.operations.at(self.step(id).source)
    }

    fn value(&self, value: u32) -> &'t Value {
        &self.compacted.values[self.alone.values[value as usize] as usize]
    }

    /// The value of a cluster.
    pub(super) fn cluster_value(&self, cluster: u32) -> &'t Value {
        let writer = self.remaining.parts.clusters[cluster as usize].writer.get();
        self.value(writer.and_then(|writer| self.step(writer).writes()).unwrap_or_default())
    }

    pub(super) fn early(&self, cluster: u32) -> Option<u32> {
        self.remaining.parts.clusters[cluster as usize].earliest.get()
    }

    pub(super) fn late(&self, cluster: u32) -> Option<u32> {
        self.remaining.parts.clusters[cluster as usize].latest.get()
    }

    /// One sentence for each unacknowledged step that must have taken effect, and for the steps that
    /// show it: ` cas(5 -> 8) at n2 was not acknowledged, but r -> 8 at n3 observed its value.`
    pub(super) fn reasons(&self, steps: &[u32]) -> String {
        let mut told: BTreeSet<u32> = steps.iter().copied().collect();
        let mut steps = steps.to_vec();
        let mut reasons = Vec::new();
        let mut next = 0;
        while let Some(&id) = steps.get(next) {
            next += 1;
            let step = self.step(id);
            let Some(value) = step.writes().filter(|_| !step.sure) else { continue };
            let Some(observer) = self.remaining.parts.observers[value as usize] else { continue };
            reasons.push(format!(
                " {} was not acknowledged, but {} observed its value.",
                who(self.operation(id)),
                who(self.operation(observer)),
            ));
            if told.insert(observer) {
                steps.push(observer);
            }
        }
        if reasons.len() > 4 {
            let more = format!(" The same applies to {} more operations.", reasons.len() - 3);
            reasons.splice(3.., [more]);
        }
        reasons.concat()
    }

    fn never_written(&self, observer: u32) -> Explanation {
        let operation = self.operation(observer);
        let value = self.step(observer).observes().map(|value| self.value(value));
        let value = value.unwrap_or(&Value::Nil);
        let mut failed = self.compacted.failed.iter().map(|source| self.operations.at(*source));
        let failed = failed.find(|other| other.written() == Some(value));
        let sentence = match failed {
            Some(failed) => format!(
                "Failed write visible: {} failed{}, but {} observed its value.",
                who(failed),
                error_text(failed),
                who(operation),
            ),
            None => format!("No operation wrote {value:#}, but {} observed it.", who(operation)),
        };
        let mut explanation = Explanation::new(sentence + &self.reasons(&[observer]));
        explanation.instead = self.instead(observer);
        explanation
    }

    fn found_before_written(&self, observer: u32, writer: u32) -> Explanation {
        let (observing, writing) = (self.operation(observer), self.operation(writer));
        let value = self.step(writer).writes().map(|value| self.value(value));
        let value = value.unwrap_or(&Value::Nil);
        let end = observing.complete.unwrap_or_default();
        let mut explanation = Explanation::new(format!(
            "Value from the future: {} completed {} before the only write of {value:#}, {}, began.",
            who(observing),
            self.clock.gap(writing.invoke.since(end)),
            who(writing),
        ));
        explanation.ended_before = self.pairs(&[(Some(observer), Some(writer))]);
        explanation.instead = self.instead(observer);
        explanation
    }

    fn replaced_twice(&self, first: u32, second: u32) -> Explanation {
        let value = self.step(first).observes().unwrap_or_default();
        let shown = self.value(value);
        let replaced = match self.remaining.parts.writer(value) {
            Some(_) => format!("{shown:#}, which was written only once"),
            None => format!("the initial value {shown:#}, which was never written again"),
        };
        let mut explanation = Explanation::new(format!(
            "Lost update: {} and {} both replaced {replaced}.{}",
            who(self.operation(first)),
            who(self.operation(second)),
            self.reasons(&[first, second]),
        ));
        let both = self.step(first).sure && self.step(second).sure;
        explanation.instead = Some(match both {
            true => "one of the two should have failed".to_owned(),
            false => "only one of the two should have taken effect".to_owned(),
        });
        explanation
    }

    fn cycle(&self, cluster: u32) -> Explanation {
        let steps = self.remaining.parts.cycle(cluster);
        let names: Vec<String> = steps.iter().map(|id| who(self.operation(*id))).collect();
        Explanation::new(format!(
            "Cycle: {} each replaced a value that only another of them wrote, so none of them \
             can have been first.{}",
            few(&names, "and"),
            self.reasons(&steps),
        ))
    }

    /// A value came back after it had been replaced by cas.
    fn chain_reversed(&self, before: u32, after: u32) -> Explanation {
        let parts = &self.remaining.parts;
        let from = parts.reversed(before, after);
        let (Some(late), Some(early)) = (self.late(from), self.early(after)) else {
            return self.no_order();
        };
        let (old, new) = (self.cluster_value(from), self.cluster_value(after));
        let mut links = parts.links(from, before);
        links.reverse();
        links.extend(parts.clusters[after as usize].writer.get());
        let mut sentence = self.began_after(late, early);
        if links == [early] {
            sentence += &format!(" By then {old:#} had been overwritten.");
        } else {
            let names: Vec<String> =
                links.iter().map(|id| self.operation(*id).to_string()).collect();
            let names = few(&names, "and");
            sentence += &format!(" By then {names} had replaced {old:#} with {new:#}.");
        }
        let mut explanation = Explanation::new(sentence + &self.reasons(&links));
        explanation.ended_before = self.pairs(&[(Some(early), Some(late))]);
        explanation.instead = self.instead(late);
        explanation
    }

    /// `Stale read: r -> 5 at n1 began 1.400 s after w(7) at n2 was acknowledged.`
    pub(super) fn began_after(&self, late: u32, early: u32) -> String {
        let (late, early) = (self.operation(late), self.operation(early));
        let anomaly = match late.f {
            Function::Read if early.is_delete() => "Read after delete",
            Function::Read => "Stale read",
            Function::Cas => "Stale compare-and-set",
            _ => "Late write",
        };
        let ended = if early.f == Function::Read { "completed" } else { "was acknowledged" };
        let gap = self.clock.gap(late.invoke.since(early.complete.unwrap_or_default()));
        format!("{anomaly}: {} began {gap} after {} {ended}.", who(late), who(early))
    }

    /// Never needed as long as every zone has its operations; true in any case.
    pub(super) fn no_order(&self) -> Explanation {
        Explanation::new("These operations have no linearization.".to_owned())
    }

    /// Pairs of steps as pairs of positions in the caller's slice.
    pub(super) fn pairs(&self, pairs: &[(Option<u32>, Option<u32>)]) -> Vec<(u32, u32)> {
        let source = |id: u32| self.step(id).source;
        pairs.iter().filter_map(|(a, b)| Some((source((*a)?), source((*b)?)))).collect()
    }

    pub(super) fn instead(&self, late: u32) -> Option<String> {
        let operation = self.operation(late);
        match operation.f {
            Function::Read => {
                let id = self.whole_id(late)?;
                let ids: Vec<u32> =
                    (0..self.alone.steps.len() as u32).filter_map(|id| self.whole_id(id)).collect();
                let values = could_have_found(self.compacted, self.whole, &ids, id);
                in_words(self.operations, self.compacted, self.whole, operation, &values)
            }
            Function::Cas if self.step(late).sure => {
                Some(format!("{} should have failed", who(operation)))
            }
            Function::Cas => Some(format!("{} should not have taken effect", who(operation))),
            _ => None,
        }
    }

    /// The number of a step in the whole analysis; `None` for a forgotten one.
    fn whole_id(&self, id: u32) -> Option<u32> {
        let step = self.step(id);
        if step.start == super::step::BEFORE_ALL {
            return None;
        }
        let at = self.compacted.steps.binary_search_by_key(&step.source, |step| step.source);
        at.ok().map(|id| id as u32)
    }
}
