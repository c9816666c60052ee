//! The acknowledged writes that the final values do not reflect.

use std::collections::{BTreeMap, HashSet};

use splitbrain_checkers::convergence::{Breach, Convergence, DataType, KeyState, KeyStatus};
use splitbrain_checkers::history::{Name, Operation, Value};
use splitbrain_spec::RunSpec;

use super::conflicts::written;
use super::members;
use super::polls::{KeyLog, Polls};

/// A lost write, an undone delete or remove, or a counter that lacks increments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Loss {
    pub key: Name,
    /// The index of the operation. `None` for a counter, whose increments cannot be distinguished.
    pub write: Option<u64>,
    /// Whether each of several replicas had returned the write, so that any new leader had it.
    pub was_replicated: bool,
}

/// The losses in the final values, by key.
pub fn of(plan: &RunSpec, polls: &Polls<'_>, finals: &Convergence) -> Vec<Loss> {
    let mut discarded: BTreeMap<&Name, HashSet<u64>> = BTreeMap::new();
    for lost in &finals.lost {
        discarded.entry(&lost.key).or_default().insert(lost.write);
    }
    for breach in &finals.breaches {
        let writes = discarded.entry(breach.key()).or_default();
        if let Breach::Resurrected { removed_by, .. } = breach {
            writes.insert(*removed_by);
        }
    }
    let mut losses = Vec::new();
    for state in &finals.keys {
        let Some((gone, log)) = discarded.get(&state.key).zip(polls.get(&state.key)) else {
            continue;
        };
        let loss = |write, was_replicated| Loss { key: state.key.clone(), write, was_replicated };
        if plan.workload.data_type.copies == Some(DataType::Counter) {
            // The replicas of a diverged counter may have all updates between them.
            let has_diverged = matches!(state.status, KeyStatus::Disagrees { .. });
            losses.extend((!has_diverged).then(|| loss(None, false)));
            continue;
        }
        // An ordinary read may return another node's data.
        let everywhere =
            if plan.inspects_replicas() { replicated(log, state) } else { HashSet::new() };
        let was_replicated = |write: &Operation| {
            !matches!(write.f.as_str(), "delete" | "remove") && everywhere.contains(written(write))
        };
        let lost = log.writes.iter().filter(|write| gone.contains(&write.index));
        losses.extend(lost.map(|write| loss(Some(write.index), was_replicated(write))));
    }
    losses
}

/// The values or elements that each of several replicas returned.
fn replicated<'h>(log: &KeyLog<'h>, state: &KeyState) -> HashSet<&'h Value> {
    let returned = |node: &Name| -> HashSet<&Value> {
        let own = log.polls.iter().filter(|it| it.node == node);
        let states = BTreeMap::from_iter(own.map(|it| (it.state, &it.operation.output)));
        states.into_values().flat_map(members).collect()
    };
    let common = state.cells.iter().map(|it| returned(&it.node)).reduce(|all, own| &all & &own);
    common.filter(|_| state.cells.len() > 1).unwrap_or_default()
}
