//! Faults that were requested but not shown to have taken effect. Each prevents a pass.
//!
//! - A partition must drop packets at every rule, let no probe or data cross, and leave the other links up.
//! - A link fault must affect packets, and delay or lose probes as requested. The host may drop at most
//!   0.5 %.
//! - A power cut or a wipe needs a node that has written to `{data}`, and a disk fault must affect a call.
//! - A removed member must rejoin within `ready.within`, and a clock's offset must reach 50 µs.
//! - With `type: lock`, a paused client must hold a lock.
//! - An admin operation must succeed within 60 s, unless a fault stops its node. A new leader must follow a
//!   transfer within 10 s.

use splitbrain_checkers::history::{Event, Value};
use splitbrain_checkers::partition::Proof;
use splitbrain_checkers::verdict::{Exercise, Verdict};

use super::{Recorded, outside_files, triggers};
use crate::faults::SKIPPED;
use crate::store::Ending;
use crate::workload::canaries::EXHAUSTED_MARK;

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
    let nodes = recorded.plan.target.nodes.topology().selectable().to_vec();
    let faults = recorded.faults.iter().filter_map(|fault| {
        let reason = fault.unverified()?;
        Some(format!("fault \"{}\" could not be verified: {reason}", fault.label(&nodes)))
    });
    let marks = recorded.reading.history.nemesis.iter().filter(|it| it.f.as_str() == SKIPPED);
    let sentence = |mark: &Event| match &mark.value {
        Value::Text(sentence) => sentence.to_string(),
        other => other.to_string(),
    };
    let skipped: Vec<String> = marks.map(sentence).collect();
    let missing = if skipped.is_empty() { unrecorded(recorded) } else { skipped };
    let outside = outside_files::unverified(&recorded.outside_files);
    let faults = partitions.chain(outside).chain(faults).chain(network(recorded));
    faults.chain(triggers::never_fired(recorded)).chain(missing).chain(canaries(recorded)).collect()
}

/// Without canaries, later writes can hide what a fault has left behind.
fn canaries(recorded: &Recorded) -> Option<String> {
    let mark =
        recorded.reading.history.nemesis.iter().find(|it| it.f.as_str() == EXHAUSTED_MARK)?;
    Some(format!(
        "the emulated type ran out of canary keys in the fault that ended at {}; put all faults into `phases`",
        mark.time
    ))
}

fn network(recorded: &Recorded) -> Option<String> {
    let is_due = !recorded.plan.workload.network.is_empty()
        && recorded.record.ending == Some(Ending::Complete);
    let reason = match &recorded.topology.network {
        Some(record) => record.unverified.as_deref()?,
        None => is_due.then_some("network.json is missing or unreadable")?,
    };
    Some(format!("the baseline network could not be verified: {reason}"))
}

/// In a complete run every injection leaves a record. The partitions of one phase may share theirs.
fn unrecorded(recorded: &Recorded) -> Vec<String> {
    if recorded.record.ending != Some(Ending::Complete) {
        return Vec::new();
    }
    let nodes = recorded.plan.target.nodes.topology().selectable().to_vec();
    let (mut partitions, mut others) = (0, 0);
    for (number, phase) in recorded.plan.workload.phases.iter().enumerate() {
        let mut has_partition = false;
        for (index, fault) in phase.faults().iter().enumerate() {
            match fault.is_cap_partition(&nodes) {
                _ if fault.timing.when.is_some()
                    && !triggers::has_fired(recorded, number, index) => {}
                true => has_partition = true,
                false => others += fault.turns(phase.length()).len(),
            }
        }
        partitions += usize::from(has_partition);
    }
    let counts = [
        ("partitions", partitions, recorded.partitions.len()),
        ("faults", others, recorded.faults.len()),
    ];
    let missing = counts.into_iter().filter(|(_, planned, recorded)| recorded < planned);
    let describe = |(kind, planned, recorded)| {
        format!("{kind}.jsonl records only {recorded} of {planned} planned {kind}")
    };
    missing.map(describe).collect()
}
