//! The sentence of a contradiction in a set that only grows, and the operations that prove it.
//!
//! To forget an add means: it may have been done at any time, or never. What was only read is left
//! out. So where it matters when an element was added first, all adds of it are shown.

use super::{Growing, Violation};
use crate::clock::Clock;
use crate::evidence::{doer, sort_by_invocation, witness};
use crate::finding::{Relation, Witness};
use crate::history::{Operation, Outcome};
use crate::words::{as_sentence, who};

pub(super) fn explain(
    growing: &Growing<'_>,
    operations: &[&Operation],
    clock: Clock,
) -> Option<Witness> {
    let explainer = Explainer { growing, operations, clock };
    Some(match *growing.tally.worst()? {
        Violation::NeverAdded { element, found } => explainer.never_added(element, found),
        Violation::Element { element } => explainer.element(element),
        Violation::TooEarly { element, read } => explainer.too_early(element, read),
        Violation::Missing { element, read } => explainer.missing(element, read),
        Violation::Between { has, lacks, read } => explainer.between(has, lacks, read),
        Violation::Apart { first, second, has, lacks } => {
            explainer.apart([first, second], [has, lacks])
        }
        Violation::Shrunk { larger, smaller, element } => {
            explainer.shrunk(larger, smaller, element)
        }
    })
}

struct Explainer<'t> {
    growing: &'t Growing<'t>,
    operations: &'t [&'t Operation],
    clock: Clock,
}

impl<'t> Explainer<'t> {
    /// The operation of that source; `None` for what was there from the beginning.
    fn at(&self, source: u32) -> Option<&'t Operation> {
        self.operations.get(source as usize).copied()
    }

    fn value(&self, element: u32) -> String {
        format!("{:#}", self.growing.sets.values[element as usize])
    }

    fn began(&self, operation: &Operation) -> String {
        format!("the {} that began at {}", doer(operation), self.clock.instant(operation.invoke))
    }

    fn ended(&self, operation: &Operation) -> String {
        let end = self.clock.instant(operation.complete.unwrap_or(operation.invoke));
        format!("the {} that completed at {end}", doer(operation))
    }

    /// What bounds the adding of an element from below: the `contains` that did not find it, or
    /// all of its adds that did not fail.
    fn not_before(&self, element: u32) -> (String, Vec<&'t Operation>) {
        let value = self.value(element);
        let added = self.growing.added[element as usize];
        if let Some(contains) = added.from_by.and_then(|source| self.at(source)) {
            return (format!("{} did not find {value}", self.began(contains)), vec![contains]);
        }
        let element_value = self.growing.sets.values[element as usize];
        let mut adds: Vec<&Operation> = self
            .operations
            .iter()
            .copied()
            .filter(|o| o.f.as_str() == "add" && o.outcome != Outcome::Fail)
            .filter(|o| o.input == *element_value)
            .collect();
        sort_by_invocation(&mut adds);
        let said = match adds.first() {
            Some(first) => {
                let began = self.clock.instant(first.invoke);
                format!("the earliest {} did not begin until {began}", who(first))
            }
            None => format!("no operation added {value}"),
        };
        (said, adds)
    }

    /// What bounds the adding of an element from above, if it was not there from the beginning.
    fn there_by(&self, element: u32) -> (String, Option<&'t Operation>) {
        let value = self.value(element);
        match self.at(self.growing.added[element as usize].by_by) {
            Some(add) if add.f.as_str() == "add" => {
                (format!("element {value} was added by {}", self.ended(add)), Some(add))
            }
            Some(found) => {
                (format!("element {value} was seen by {}", self.ended(found)), Some(found))
            }
            None => (format!("element {value} was in the initial set"), None),
        }
    }

    fn never_added(&self, element: u32, found: u32) -> Witness {
        let found = self.operations[found as usize];
        let value = self.value(element);
        let sentence = format!(
            "Unexpected element: {} saw {value}, but no add of it can have taken effect.",
            self.ended(found)
        );
        witness(sentence, &[found], &[])
    }

    fn element(&self, element: u32) -> Witness {
        let (there, by) = self.there_by(element);
        let (not_before, from) = self.not_before(element);
        let sentence = format!("{there}, but {not_before}");
        self.between_all(sentence, by, &from, &[])
    }

    /// A witness in which `by` ended before each of `from` began.
    fn between_all(
        &self,
        sentence: String,
        by: Option<&'t Operation>,
        from: &[&'t Operation],
        more: &[&'t Operation],
    ) -> Witness {
        let by: Vec<&Operation> = by.into_iter().collect();
        let shown = [by.as_slice(), from, more].concat();
        let arrows: Vec<_> =
            (by.len()..by.len() + from.len()).map(|to| (0, to, Relation::RealTime)).collect();
        witness(as_sentence(&sentence), &shown, if by.is_empty() { &[] } else { &arrows })
    }

    fn too_early(&self, element: u32, read: u32) -> Witness {
        let read = self.operations[read as usize];
        let (not_before, from) = self.not_before(element);
        let sentence =
            format!("{} contains {}, but {not_before}", self.ended(read), self.value(element));
        self.between_all(sentence, Some(read), &from, &[])
    }

    fn missing(&self, element: u32, read: u32) -> Witness {
        let read = self.operations[read as usize];
        let (there, by) = self.there_by(element);
        let sentence = format!("{there}, but is missing from {}", self.began(read));
        self.between_all(sentence, by, &[read], &[])
    }

    fn between(&self, has: u32, lacks: u32, read: u32) -> Witness {
        let read = self.operations[read as usize];
        let (there, by) = self.there_by(lacks);
        let (not_before, from) = self.not_before(has);
        let sentence = format!(
            "the {} contains {} but not {}, which was added first: {there}, and {not_before}",
            doer(read),
            self.value(has),
            self.value(lacks)
        );
        self.between_all(sentence, by, &from, &[read])
    }

    fn apart(&self, reads: [u32; 2], [has, lacks]: [u32; 2]) -> Witness {
        let [first, second] = reads.map(|read| self.operations[read as usize]);
        let (has, lacks) = (self.value(has), self.value(lacks));
        let sentence = format!(
            "Incompatible reads: {} contains {lacks} but not {has}, and {} contains {has} but not \
             {lacks}. No element is ever removed.",
            self.ended(first),
            self.ended(second)
        );
        witness(sentence, &[first, second], &[])
    }

    fn shrunk(&self, larger: u32, smaller: u32, element: u32) -> Witness {
        let [larger, smaller] = [larger, smaller].map(|read| self.operations[read as usize]);
        let sentence = format!(
            "Stale read: {} contains {}, but {} does not.",
            self.ended(larger),
            self.value(element),
            self.began(smaller)
        );
        witness(sentence, &[larger, smaller], &[(0, 1, Relation::RealTime)])
    }
}
