//! Which nodes differ at the end of the run.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use splitbrain_checkers::convergence::{self, Convergence, KeyState, KeyStatus};
use splitbrain_checkers::finding::Witness;
use splitbrain_checkers::history::{Name, Value};
use splitbrain_support::text;
use splitbrain_workload::DataType;

use super::polls::Polls;

/// How many nodes a sentence names.
const NAMED: usize = 3;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    pub node: Name,
    /// The keys on which it differs from most nodes.
    pub keys: usize,
    /// Of sets: the elements that it lacks and another node has.
    pub missing: usize,
}

impl Difference {
    /// `differs on 3 keys`, or `lacks 24 values`.
    pub fn in_words(&self) -> String {
        match self.missing {
            0 => format!("differs on {}", text::count(self.keys, "key", "keys")),
            missing => format!("lacks {}", text::count(missing, "value", "values")),
        }
    }
}

pub fn keys(finals: &Convergence) -> impl Iterator<Item = &KeyState> {
    finals.keys.iter().filter(|key| matches!(key.status, KeyStatus::Disagrees { .. }))
}

/// The nodes whose state is not that of a majority.
pub fn outliers<'n, S: PartialEq>(states: impl Iterator<Item = (&'n Name, S)>) -> Vec<&'n Name> {
    let states: Vec<(&Name, S)> = states.collect();
    let is_outlier =
        |state: &S| 2 * states.iter().filter(|it| it.1 == *state).count() <= states.len();
    states.iter().filter(|(_, state)| is_outlier(state)).map(|(node, _)| *node).collect()
}

fn outliers_of(key: &KeyState) -> Vec<&Name> {
    outliers(key.last_reads().map(|(node, last)| (node, &last.value)))
}

/// The elements of a list, or else the value itself.
pub fn members(value: &Value) -> &[Value] {
    if let Value::List(members) = value { members } else { std::slice::from_ref(value) }
}

pub fn by_node(finals: &Convergence, data_type: &DataType) -> Vec<Difference> {
    let mut counts: BTreeMap<&Name, (usize, usize)> = BTreeMap::new();
    for key in keys(finals) {
        outliers_of(key).into_iter().for_each(|node| counts.entry(node).or_default().0 += 1);
        if data_type.copies == Some(convergence::DataType::Set) {
            let all: BTreeSet<&Value> =
                key.last_reads().flat_map(|it| members(&it.1.value)).collect();
            for (node, last) in key.last_reads() {
                counts.entry(node).or_default().1 +=
                    all.len().saturating_sub(members(&last.value).len());
            }
        }
    }
    counts.retain(|_, counts| *counts != (0, 0));
    let mut all: Vec<Difference> = counts
        .into_iter()
        .map(|(node, (keys, missing))| Difference { node: node.clone(), keys, missing })
        .collect();
    all.sort_by_key(|it| Reverse((it.keys, it.missing)));
    all
}

/// `n3 differs on 19 keys, n1 differs on 1 key`.
pub fn in_words(differences: &[Difference]) -> String {
    // A set that lacks nothing differs only because another one does.
    let has_missing = differences.iter().any(|it| it.missing > 0);
    let differences =
        Vec::from_iter(differences.iter().filter(|it| it.missing > 0 || !has_missing));
    let named = differences.iter().take(NAMED).map(|it| format!("{} {}", it.node, it.in_words()));
    let others =
        (differences.len() > NAMED).then(|| format!("and {} more", differences.len() - NAMED));
    named.chain(others).collect::<Vec<_>>().join(", ")
}

/// The last reads of one key at the node that differs most, and at another.
pub fn witness(
    polls: &Polls<'_>,
    finals: &Convergence,
    differences: &[Difference],
) -> Option<Witness> {
    let worst = &differences.first()?.node;
    let key = keys(finals).find(|key| outliers_of(key).contains(&worst))?;
    let (_, own) = key.last_reads().find(|(node, _)| *node == worst)?;
    let (node, other) = key.last_reads().find(|(_, last)| last.value != own.value)?;
    let reads = polls.get(&key.key)?.polls.iter().map(|poll| poll.operation);
    let only_in = |one: &Value, other: &Value| match (one, other) {
        (Value::List(one), Value::List(other)) => {
            one.iter().find(|it| !other.contains(it)).cloned()
        }
        _ => None,
    };
    let difference = match (only_in(&other.value, &own.value), only_in(&own.value, &other.value)) {
        (Some(element), _) => format!("{worst} lacks {element:#}, which {node} has"),
        (_, Some(element)) => format!("{worst} has {element:#}, which {node} lacks"),
        _ => format!("{worst} returns {:#}, and {node} returns {:#}", own.value, other.value),
    };
    let waited = text::duration(own.complete.max(other.complete).since(finals.healed?));
    Some(Witness {
        sentence: format!(
            "the nodes still disagree on key {}, {waited} after the heal: {difference}",
            key.key
        ),
        operations: reads
            .filter(|it| [own.read, other.read].contains(&it.index))
            .cloned()
            .collect(),
        arrows: Vec::new(),
        instead: Some("every node would hold the same value".into()),
    })
}
