//! The tables of the page on fault verification, operation counts and client errors.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_analysis::{RunData, faults_of};
use splitbrain_checkers::abbreviate;
use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::{Partition, Proof};
use splitbrain_support::text;

use crate::sections::labels;
use crate::sections::labels::Ending;

/// Error texts and keys beyond this many are counted, not listed.
pub const TOP: usize = 20;

/// A fault window and its verification.
pub struct ProofRow {
    pub number: usize,
    pub name: String,
    pub sides: String,
    pub commanded: String,
    pub began: String,
    pub heal_commanded: String,
    pub healed: String,
    pub dropped: String,
    pub confirmed: bool,
    pub proof: String,
}

/// The operations of one kind at one node over the whole run.
pub struct CountRow {
    pub node: Name,
    pub class: String,
    /// Whether the row is the first of its node.
    pub first: bool,
    pub attempted: String,
    pub answered: String,
    pub failed: String,
    pub indeterminate: String,
}

pub fn proofs(data: &RunData) -> Vec<ProofRow> {
    let topology = data.plan.target.topology();
    let proof = |(position, partition): (usize, &Partition)| {
        let dropped: Vec<String> = partition
            .dropped_packets
            .iter()
            .map(|(node, packets)| format!("{node}:\u{a0}{}", text::thousands(*packets)))
            .collect();
        let unverified = match &partition.proof {
            Proof::Missing { reason } => Some(reason.clone()),
            Proof::Confirmed => {
                faults_of(&data.cluster.faults, partition).find_map(|it| it.unverified())
            }
        };
        ProofRow {
            number: position + 1,
            name: topology.labelled(&partition.name),
            sides: topology.labelled(&labels::sides(partition, &topology)),
            commanded: partition.commanded.to_string(),
            began: partition.began.to_string(),
            heal_commanded: partition.heal_commanded.to_string(),
            healed: partition
                .healed
                .map_or("not observed".to_string(), |healed| healed.to_string()),
            dropped: if dropped.is_empty() { "none".to_string() } else { dropped.join(" · ") },
            confirmed: unverified.is_none(),
            proof: unverified.unwrap_or_else(|| confirmed_by(data, partition)),
        }
    };
    data.cluster.windows.iter().enumerate().map(proof).collect()
}

/// The evidence for the faults of a window. An attached cluster has no probers.
fn confirmed_by(data: &RunData, stretch: &Partition) -> String {
    let cut = match data.plan.target.is_attached() {
        true => {
            "partitioned nodes could not connect, all others could, and the firewall dropped packets"
        }
        false => {
            "no probe crossed the partition, all other links stayed up, and the firewall dropped packets"
        }
    };
    let faults = faults_of(&data.cluster.faults, stretch).map(|fault| fault.seen.clone());
    let cut = (!stretch.cut.is_empty()).then(|| cut.to_string());
    let seen: Vec<String> = cut.into_iter().chain(faults).filter(|seen| !seen.is_empty()).collect();
    if seen.is_empty() { "confirmed by the operating system".into() } else { seen.join("; ") }
}

pub fn counts(data: &RunData) -> Vec<CountRow> {
    let mut counts: BTreeMap<(Name, Name), [u64; 3]> = BTreeMap::new();
    for operation in &data.history.operations {
        let node = operation.node.clone().unwrap_or_else(|| "unknown".into());
        let class = Name::from(operation.f.as_str());
        counts.entry((node, class)).or_default()[Ending::of(operation) as usize] += 1;
    }
    let mut previous: Option<Name> = None;
    let row = |((node, class), numbers): ((Name, Name), [u64; 3])| CountRow {
        first: previous.replace(node.clone()).as_ref() != Some(&node),
        node,
        class: class.to_string(),
        attempted: text::thousands(numbers.iter().sum()),
        answered: text::thousands(numbers[Ending::Answered as usize]),
        failed: text::thousands(numbers[Ending::Failed as usize]),
        indeterminate: text::thousands(numbers[Ending::Indeterminate as usize]),
    };
    counts.into_iter().map(row).collect()
}

/// The most frequent error messages with their counts and nodes, and the number of further ones.
pub fn errors(data: &RunData) -> (Vec<(String, String, String)>, usize) {
    let mut errors: BTreeMap<&str, (u64, BTreeSet<&str>)> = BTreeMap::new();
    for operation in data.history.operations.iter().filter(|operation| !operation.answered()) {
        let text = operation.error.as_deref().unwrap_or("no response before the run ended");
        let entry = errors.entry(text).or_default();
        entry.0 += 1;
        entry.1.extend(operation.node.as_deref());
    }
    let mut errors: Vec<_> = errors.into_iter().collect();
    errors.sort_by_key(|(_, (count, _))| std::cmp::Reverse(*count));
    let others = errors.len().saturating_sub(TOP);
    errors.truncate(TOP);
    let row = |(text, (count, nodes)): (&str, (u64, BTreeSet<&str>))| {
        let nodes: Vec<&str> = nodes.into_iter().collect();
        (text::plain(&abbreviate::message(text)), text::thousands(count), nodes.join(" "))
    };
    (errors.into_iter().map(row).collect(), others)
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;

    #[test]
    fn counts_add_up_to_the_history() {
        let data = synthetic::stale_reads();
        let sum: usize = counts(&data)
            .iter()
            .map(|row| row.attempted.replace(',', "").parse::<usize>().unwrap())
            .sum();
        assert_eq!(sum, data.history.operations.len());
    }

    #[test]
    fn a_fault_without_effect_is_not_shown_as_verified() {
        let mut data = synthetic::regional();
        (data.cluster.faults[0].fault, data.cluster.faults[0].seen) =
            ("disk".into(), "0 calls failed".into());
        data.cluster.windows = vec![data.cluster.faults[0].stretch(&data.availability.nodes)];
        let row = proofs(&data).remove(0);
        assert_eq!((row.confirmed, Some(row.proof)), (false, data.cluster.faults[0].unverified()));
    }

    #[test]
    fn errors_come_most_frequent_first() {
        let data = synthetic::stale_reads();
        let (errors, others) = errors(&data);
        assert_eq!(others, 0);
        let counts: Vec<u64> =
            errors.iter().map(|(_, count, _)| count.replace(',', "").parse().unwrap()).collect();
        assert!(counts.len() >= 2 && counts.is_sorted_by(|a, b| a >= b), "{counts:?}");
    }
}
