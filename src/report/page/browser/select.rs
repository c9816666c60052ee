//! Fits one key of the history browser into a number of bytes: all of it if possible, else an even
//! sample of its violations with the operations around each.

use std::collections::BTreeMap;

use serde::Serialize;
use splitbrain_analysis::explain::violations::{Proof, Violation, ViolationKind};
use splitbrain_analysis::input::describe;
use splitbrain_analysis::input::describe::{Description, is_receive, is_transaction};
use splitbrain_checkers::history::{Operation, Outcome, Time};
use splitbrain_support::text;

use super::groups::{Group, Writers};
use crate::page::embedded;
use crate::page::recording::Recording;
use crate::sections::labels::{self, LONGEST_SENTENCE};

/// Columns of the text of an operation.
const WIDTH: usize = 240;
/// The operations before and after each piece of evidence, in the passes that fill the budget.
const RADII: [usize; 4] = [3, 16, 128, usize::MAX];
/// The operations of one counterexample that are listed.
const EVIDENCE: usize = 40;

#[derive(Serialize)]
pub struct Key<'a> {
    name: String,
    checks: Vec<&'a str>,
    /// How many operations and violations it has, including those that are left out.
    totals: [usize; 2],
    pub operations: Vec<Row<'a>>,
    pub violations: Vec<Entry<'a>>,
    /// Of the transactions and queries among the evidence, by index.
    routed: BTreeMap<u64, Routed>,
}

#[derive(Serialize)]
struct Routed {
    /// `client of n2`.
    place: String,
    /// Its SQL.
    statements: Vec<String>,
}

/// Index, position among the key's operations, process, node, start, duration, outcome, whether it
/// writes, text, the indices of the writes that it saw, the value that it read or wrote, and its client's node
/// if that differs.
#[derive(Serialize)]
pub struct Row<'a>(
    u64,
    usize,
    u64,
    &'a str,
    Time,
    Option<u64>,
    Outcome,
    u8,
    String,
    Vec<u64>,
    Option<String>,
    Option<&'a str>,
);

#[derive(Serialize)]
pub struct Entry<'a> {
    kind: ViolationKind,
    operation: u64,
    time: Time,
    node: Option<&'a str>,
    timing: String,
    decimals: u32,
    /// Index, role, and a text that replaces the operation's own.
    evidence: Vec<(u64, String, Option<String>)>,
    #[serde(flatten)]
    detail: Detail<'a>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Detail<'a> {
    Stale { age: u64, behind: usize },
    Witness { check: &'a str, sentence: String },
    None {},
}

struct Selection<'s, 'a> {
    recording: &'s Recording<'a>,
    group: &'s Group<'a>,
    writers: &'s Writers<'a>,
    /// By position in the group.
    rows: BTreeMap<usize, Row<'a>>,
    routed: BTreeMap<u64, Routed>,
    is_selected: Vec<bool>,
    size: usize,
}

/// The key and its size. The violations of the page's counterexamples, or else the first, are included
/// whatever the budget.
pub fn select<'a>(
    recording: &Recording<'a>,
    group: &Group<'a>,
    writers: &Writers<'a>,
    budget: usize,
) -> serde_json::Result<(Key<'a>, usize)> {
    let count = group.operations.len();
    let (rows, routed, is_selected) = (BTreeMap::new(), BTreeMap::new(), vec![false; count]);
    let mut selection = Selection { recording, group, writers, rows, routed, is_selected, size: 0 };
    let (mut entries, mut centres) = (BTreeMap::new(), Vec::new());
    let required = group.required.iter().copied();
    for (done, at) in required.chain(spread(group.violations.len())).enumerate() {
        if done >= group.required.len().max(1) && selection.size >= budget {
            break;
        }
        if entries.contains_key(&at) {
            continue;
        }
        let (entry, evidence) = selection.entry(group.violations[at]);
        selection.size += embedded(&entry)?.len();
        entries.insert(at, entry);
        for position in evidence {
            let Ok(centre) = group.operations.binary_search(&position) else { continue };
            selection.add(centre)?;
            selection.add_statements(position)?;
            selection.add_around(centre, RADII[0], budget)?;
            centres.push(centre);
        }
    }
    // The final reads are the evidence for a key whose violations could not be located.
    if centres.is_empty() {
        selection.add(count - 1)?;
        centres.push(count - 1);
    }
    for radius in RADII {
        for centre in &centres {
            selection.add_around(*centre, radius, budget)?;
        }
    }
    let key = Key {
        name: group.name.clone(),
        checks: group.checks.clone(),
        totals: [count, group.violations.len()],
        operations: selection.rows.into_values().collect(),
        routed: selection.routed,
        violations: entries.into_values().collect(),
    };
    Ok((key, selection.size))
}

/// The numbers below `count`, so that every prefix is spread evenly: 0, 4, 2, 6, 1, 5, ...
fn spread(count: usize) -> impl Iterator<Item = usize> {
    let size = count.next_power_of_two().max(2);
    let reversed = (0..size).map(move |at| at.reverse_bits() >> (usize::BITS - size.ilog2()));
    reversed.filter(move |at| *at < count)
}

impl<'a> Selection<'_, 'a> {
    fn add_around(
        &mut self,
        centre: usize,
        radius: usize,
        budget: usize,
    ) -> serde_json::Result<()> {
        let count = self.is_selected.len();
        for distance in 1..=radius.min(count) {
            if self.size >= budget || self.rows.len() == count {
                break;
            }
            let neighbours = [centre.checked_sub(distance), Some(centre + distance)];
            neighbours
                .into_iter()
                .flatten()
                .filter(|at| *at < count)
                .try_for_each(|at| self.add(at))?;
        }
        Ok(())
    }

    fn add(&mut self, at: usize) -> serde_json::Result<()> {
        if std::mem::replace(&mut self.is_selected[at], true) {
            return Ok(());
        }
        let operation = self.operation(self.group.operations[at]);
        let client = &self.recording.history.operations[self.group.operations[at]].node;
        let with_key = self.group.has_several_keys;
        let is_one_object = !with_key || operation.key.is_none();
        let value = describe::value(operation)
            .filter(|_| is_one_object && operation.outcome == Outcome::Ok);
        let sent = self.recording.run.map(|run| run.plan.target.as_sent(operation));
        let row = Row(
            operation.index,
            at,
            operation.process,
            operation.node.as_deref().unwrap_or_default(),
            operation.invoke,
            operation.complete.map(|end| end.since(operation.invoke).as_nanos() as u64),
            operation.outcome,
            describe::is_write(operation).into(),
            line(&Description::of(sent.as_deref().unwrap_or(operation), "T", with_key)),
            self.writers
                .seen_by(operation)
                .into_iter()
                .map(|it| self.operation(it).index)
                .collect(),
            value.map(|value| text::plain(&format!("{value:#}"))),
            client.as_deref().filter(|_| *client != operation.node),
        );
        self.size += embedded(&row)?.len() + 1;
        self.rows.insert(at, row);
        Ok(())
    }

    fn add_statements(&mut self, position: usize) -> serde_json::Result<()> {
        let operation = self.operation(position);
        if self.recording.lacks_server(operation) && !self.routed.contains_key(&operation.index) {
            let statements =
                self.recording.run.into_iter().flat_map(|run| describe::statements(run, operation));
            let statements =
                statements.map(|it| text::plain(&text::fit(&it, LONGEST_SENTENCE))).collect();
            let routed = Routed { place: self.recording.place(operation), statements };
            self.size += embedded(&routed)?.len();
            self.routed.insert(operation.index, routed);
        }
        Ok(())
    }

    fn operation(&self, position: usize) -> &'a Operation {
        &self.recording.answered().operations[position]
    }

    /// The entry, and the positions in the history of the operations that it needs.
    fn entry(&self, violation: &'a Violation) -> (Entry<'a>, Vec<usize>) {
        let role = |position: &usize, role: &str| (*position, role.to_string(), None);
        let (evidence, detail) = match &violation.proof {
            Proof::Stale { missed, age, behind, .. } => {
                let age = age.as_nanos() as u64;
                (vec![role(missed, "missed")], Detail::Stale { age, behind: *behind })
            }
            Proof::Lost { final_reads, .. } => {
                (final_reads.iter().map(|it| role(it, "final")).collect(), Detail::None {})
            }
            Proof::Witness { check, witness, operations, .. } => {
                let described = operations.iter().zip(Description::of_witness(witness)).zip(1..);
                let evidence = described.take(EVIDENCE).map(|((position, description), number)| {
                    let operation = self.operation(*position);
                    let name = is_transaction(operation).then(|| format!("T{number}"));
                    let text =
                        (name.is_some() || is_receive(operation)).then(|| line(&description));
                    (*position, name.unwrap_or_else(|| "evidence".into()), text)
                });
                let sentence = text::plain(labels::proof(witness));
                (evidence.collect(), Detail::Witness { check, sentence })
            }
            Proof::Process { .. } => (Vec::new(), Detail::None {}),
        };
        // Only violations with an operation are in a group.
        let own = violation.operation().unwrap_or_default();
        let seen = self.writers.seen_by(self.operation(own));
        let needed: Vec<usize> = evidence.iter().map(|it| it.0).chain([own]).chain(seen).collect();
        let by_index = |(position, role, text)| (self.operation(position).index, role, text);
        let entry = Entry {
            kind: violation.kind,
            operation: self.operation(own).index,
            time: violation.time,
            node: violation.node.as_deref(),
            timing: text::plain(&self.recording.describe(violation.timing)),
            decimals: text::seconds::decimals_of(needed.iter().map(|it| self.operation(*it))),
            evidence: evidence.into_iter().map(by_index).collect(),
            detail,
        };
        (entry, needed)
    }
}

fn line(description: &Description) -> String {
    text::plain(&text::fit(&description.in_one_line(), WIDTH))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_number_comes_once_and_the_first_are_far_apart() {
        assert_eq!(spread(7).collect::<Vec<_>>(), [0, 4, 2, 6, 1, 5, 3]);
        assert_eq!((spread(0).count(), spread(1).count()), (0, 1));
    }
}
