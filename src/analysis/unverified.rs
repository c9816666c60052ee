//! Faults that were requested but not shown to have taken effect. Each prevents a pass.

use splitbrain_checkers::partition::Proof;
use splitbrain_checkers::verdict::{Exercise, Verdict};

use super::Recorded;
use crate::plan::Phase;
use crate::store::Ending;

/// One sentence for each. `verdict` has examined all partitions of the run.
pub fn unverified(recorded: &Recorded, verdict: &Verdict) -> Vec<String> {
    let partitions = recorded.partitions.iter().zip(&verdict.partitions);
    let partitions = partitions.filter_map(|(partition, examined)| {
        let ((Proof::Missing { reason }, _) | (_, Exercise::Crossed { reason, .. })) =
            (&partition.proof, &examined.exercise)
        else {
            return None;
        };
        Some(format!("partition \"{}\" could not be verified: {reason}", partition.name))
    });
    let nodes = recorded.plan.target.node_names();
    let faults = recorded.faults.iter().filter_map(|fault| {
        let reason = fault.unverified()?;
        Some(format!("fault \"{}\" could not be verified: {reason}", fault.label(&nodes)))
    });
    partitions.chain(faults).chain(unrecorded(recorded)).collect()
}

/// Every fault phase of a complete run leaves at least one record.
fn unrecorded(recorded: &Recorded) -> Vec<String> {
    if recorded.record.ending != Some(Ending::Complete) {
        return Vec::new();
    }
    let planned = |has: fn(&Phase) -> bool| {
        recorded.plan.workload.phases.iter().filter(|phase| has(phase)).count()
    };
    let partitions = planned(|phase| !phase.partitions().is_empty());
    let faults = planned(|phase| !phase.node_faults().is_empty());
    let counts = [
        ("partitions", partitions, recorded.partitions.len()),
        ("faults", faults, recorded.faults.len()),
    ];
    let missing = counts.into_iter().filter(|(_, planned, recorded)| recorded < planned);
    let describe = |(kind, planned, recorded)| {
        format!("{kind}.jsonl records only {recorded} of {planned} planned {kind}")
    };
    missing.map(describe).collect()
}
