//! What the stored records of partitions and faults hold only in their names.

use std::collections::BTreeSet;

use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Partition;

use crate::kinds::partition::REJECT_SUFFIX;
use crate::{FaultRecord, Role, Spelling};

/// The names of the partitions that were in effect together: `isolate n1`, `isolate n2`.
pub fn partitions(record: &Partition) -> impl Iterator<Item = &str> {
    record.name.split(" and ")
}

/// Whether a partition of the record rejected packets instead of dropping them.
pub fn rejects(record: &Partition) -> bool {
    record.name.contains(REJECT_SUFFIX)
}

/// Whether the first fault of the record isolated nodes, so that its name gives the sides.
pub fn isolates(record: &Partition) -> bool {
    record.name.starts_with("isolate ")
}

/// Splits the name of a record at its roles. Each role comes with the text before it, which ends with its node.
fn parts(name: &str) -> impl Iterator<Item = (&str, Option<Role>)> {
    name.split_inclusive(')').map(|part| {
        let split = |spelling| {
            let (before, word) = part.strip_suffix(')')?.rsplit_once(" (")?;
            Some((before, Some(Role::parse(word, spelling)?)))
        };
        split(Spelling::Stored).or_else(|| split(Spelling::Display)).unwrap_or((part, None))
    })
}

/// Whether a partition of the record isolated this node because it was the leader.
pub fn isolates_primary(record: &Partition, node: &str) -> bool {
    parts(&record.name)
        .any(|(before, role)| role == Some(Role::Leader) && before.rsplit(' ').next() == Some(node))
}

/// The `name` of a record in either spelling. Not for labels or sentences, which also have services and
/// users' text in parentheses.
pub fn record_name(name: &str, spelling: Spelling) -> String {
    let suffix = |role: Option<Role>| role.map(|it| it.suffix(spelling)).unwrap_or_default();
    parts(name).map(|(before, role)| before.to_string() + &suffix(role)).collect()
}

/// Gives each record its [`record_name`].
pub fn name_records(partitions: &mut [Partition], faults: &mut [FaultRecord], spelling: Spelling) {
    let partitions = partitions.iter_mut().map(|it| &mut it.name);
    for name in partitions.chain(faults.iter_mut().map(|it| &mut it.name)) {
        *name = record_name(name, spelling);
    }
}

/// Whether this fault is the first of those that a window merges.
pub fn opens(window: &Partition, fault: &FaultRecord, cluster: &[Name]) -> bool {
    window.name.starts_with(&fault.label(cluster))
}

/// The affected nodes with the role that selected them: `n1 (primary)`.
pub fn affected(record: &FaultRecord) -> &str {
    record.name.split_once(' ').map_or(&record.name, |(_, nodes)| nodes)
}

/// The nodes that the name of each of its [`partitions`] lists. The drawn nodes come first, in the order of
/// the draw: `halves n3 n1 | n2`.
pub fn listed_nodes(record: &Partition, cluster: &[Name]) -> Vec<Vec<Name>> {
    let nodes = |name: &str| {
        let words = name.split([' ', '|']).skip(1);
        words.filter_map(|word| cluster.iter().find(|node| **node == *word)).cloned().collect()
    };
    partitions(record).map(nodes).collect()
}

/// The names in the `nodes` of a [`label`](crate::label), such as [`affected`] returns.
pub fn names_in_label(nodes: &str) -> BTreeSet<&str> {
    nodes.split(' ').collect()
}

/// Whether it is a disk fault that affected no call. Records from before `effect` existed have the counts
/// only in `seen`.
pub fn counts_no_disk_call(record: &FaultRecord) -> bool {
    record.fault == "disk" && record.seen.split("; ").any(|part| part.starts_with("0 calls "))
}
