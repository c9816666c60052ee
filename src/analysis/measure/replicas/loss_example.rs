//! Chooses the loss that the counterexample shows. The checker takes the last one of the key with most losses,
//! which may be an allowed conflict, or untypical.

use std::collections::HashSet;

use splitbrain_checkers::finding::Witness;
use splitbrain_checkers::history::{History, Name, Operation};
use splitbrain_spec::RunSpec;
use splitbrain_workload::audit::registers;

use super::losses::Loss;
use super::{Timeline, compare};

/// `None` leaves the choice to the checker.
pub fn of(
    plan: &RunSpec,
    history: &History,
    timeline: &Timeline<'_>,
    losses: &[Loss],
) -> Option<Witness> {
    let lost = Vec::from_iter(losses.iter().filter_map(|it| it.write));
    let mut candidates = HashSet::<u64>::from_iter(lost.iter().copied());
    if plan.workload.allows_conflicts() {
        let conflicts = registers::conflicts(plan.workload.data_type, history, &lost);
        candidates.retain(|it| !conflicts.contains(it));
    }
    let writes =
        Vec::from_iter(history.operations.iter().filter(|it| candidates.contains(&it.index)));
    // The last loss of all often comes after the heal, and hides that there were two leaders.
    let of_split_brain = writes.iter().rfind(|it| has_rival_leader(timeline, it));
    let write = of_split_brain.or(writes.last().filter(|_| writes.len() < lost.len()))?;
    let others = HashSet::from_iter(lost.into_iter().filter(|it| *it != write.index));
    let witness = without(plan, history, write.key.as_ref()?, &others)?;
    // Omitting an undone delete can expose an earlier one, which the checker prefers.
    witness.operations.contains(write).then_some(witness)
}

/// Whether the write was acknowledged during a partition whose other side had elected a leader.
fn has_rival_leader(Timeline { windows, leaders, .. }: &Timeline<'_>, write: &Operation) -> bool {
    let partition = windows.iter().find(|it| {
        !it.cut.is_empty() && it.began <= write.invoke && write.complete < Some(it.heal_commanded)
    });
    let Some(partition) = partition else { return false };
    let own = write.node.as_ref().and_then(|node| partition.side(node));
    leaders.iter().any(|span| {
        (partition.commanded..=write.invoke).contains(&span.from)
            && write.complete <= Some(span.to)
            && own.zip(partition.side(&span.node)).is_some_and(|(own, other)| own != other)
    })
}

/// The checker's counterexample for one key, had these lost writes never been sent.
fn without(
    plan: &RunSpec,
    history: &History,
    key: &Name,
    omitted: &HashSet<u64>,
) -> Option<Witness> {
    let kept = history
        .operations
        .iter()
        .filter(|it| it.key.as_ref() == Some(key) && !omitted.contains(&it.index));
    let of_key = History {
        operations: kept.cloned().collect(),
        nemesis: history.nemesis.clone(),
        end: history.end,
    };
    let (_, finding) = compare(plan, &of_key)?;
    finding.validity.witness().cloned()
}
