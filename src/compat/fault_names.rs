//! What the released records of partitions and faults hold only in their names.

use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Partition;

use crate::faults::FaultRecord;
use crate::faults::partition::REJECT_SUFFIX;

/// The names of the partitions that were in effect together: `isolate n1`, `isolate n2`.
pub fn partitions(record: &Partition) -> impl Iterator<Item = &str> {
    record.name.split(" and ")
}

/// Whether a partition of the record rejected packets instead of dropping them.
pub fn rejects(record: &Partition) -> bool {
    record.name.contains(REJECT_SUFFIX)
}

/// Whether a partition of the record isolated this node because it was the primary.
pub fn isolates_primary(record: &Partition, node: &str) -> bool {
    record.name.contains(&format!(" {node} (primary)"))
}

/// Whether this fault is the first of those that a window merges.
pub fn opens(window: &Partition, fault: &FaultRecord, cluster: &[Name]) -> bool {
    window.name.starts_with(&fault.label(cluster))
}

/// The affected nodes with the role that selected them: `n1 (primary)`.
pub fn affected(record: &FaultRecord) -> &str {
    record.name.split_once(' ').map_or(&record.name, |(_, nodes)| nodes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::{cost, synthetic};
    use crate::faults::partition::cut::union;
    use crate::faults::{Choice, FaultSpec, Resolved, Roles};
    use crate::spec::Partition as Shape;

    /// As a run names the fault on three nodes, of which n2 is the primary.
    fn resolved(mut spec: FaultSpec, mode: Option<&str>) -> Resolved {
        mode.into_iter().for_each(|mode| spec.options.set("mode", mode.into()));
        let roles = Roles { primary: Some("n2".into()), ..Roles::default() };
        spec.resolve(&["n1", "n2", "n3"].map(Name::from), &roles, 0).unwrap()
    }

    #[test]
    fn partitions_are_read_as_they_are_named() {
        let cut = |shape, mode| resolved(FaultSpec::partition(shape), mode).cut.unwrap();
        let template = synthetic::consistent().partitions.remove(0);
        let record = |name: &str| Partition { name: name.into(), ..template.clone() };
        let cuts = [
            cut(Shape::IsolatePrimary, None),
            cut(Shape::IsolateNode("n3".into()), Some("reject")),
        ];
        let both = record(&union(&cuts).name);
        assert!(partitions(&both).eq(cuts.iter().map(|cut| &*cut.name)));
        assert_eq!(cuts.each_ref().map(|cut| rejects(&record(&cut.name))), [false, true]);
        assert_eq!(["n2", "n3"].map(|node| isolates_primary(&both, node)), [true, false]);
    }

    #[test]
    fn the_affected_nodes_are_read_as_they_are_named() {
        let name = resolved(FaultSpec::on_nodes("kill", Choice::Primary), None).name;
        assert_eq!(affected(&FaultRecord { name, ..cost::tests::slow(0, 5) }), "n2 (primary)");
    }
}
