//! Fault windows: the periods in which any fault was in effect, from both record files.

use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::{Partition, Proof};

use crate::faults::FaultRecord;

/// The windows of a run in time order, in the form that the availability checker takes. Faults that
/// overlap are one window. A window without a partition blocks no link.
pub fn windows(partitions: &[Partition], faults: &[FaultRecord], nodes: &[Name]) -> Vec<Partition> {
    let others = faults.iter().map(|fault| fault.stretch(nodes));
    let mut all: Vec<Partition> = partitions.iter().cloned().chain(others).collect();
    all.sort_by_key(|window| window.began);
    let mut windows: Vec<Partition> = Vec::new();
    for next in all {
        match windows.last_mut() {
            Some(last) if !faults.is_empty() && next.began < last.heal_commanded => {
                join(last, next)
            }
            _ => windows.push(next),
        }
    }
    windows
}

/// The records of `faults.jsonl` that belong to a window.
pub fn faults_of<'a>(
    faults: &'a [FaultRecord],
    window: &'a Partition,
) -> impl Iterator<Item = &'a FaultRecord> {
    faults.iter().filter(|fault| (window.began..=window.heal_commanded).contains(&fault.began))
}

/// When the first fault other than a partition of whole links began. From then on a violation or an
/// outage has a second possible cause.
pub fn first_other_fault(faults: &[FaultRecord]) -> Option<Time> {
    faults.iter().map(|fault| fault.commanded).min()
}

/// The windows that the CAP verdict is about: the partitions that healed before any other fault.
pub fn classified<'a>(windows: &'a [Partition], faults: &[FaultRecord]) -> &'a [Partition] {
    let Some(end) = first_other_fault(faults) else { return windows };
    let has_healed = |window: &&Partition| window.healed.is_some_and(|healed| healed <= end);
    &windows[..windows.iter().take_while(has_healed).count()]
}

fn join(window: &mut Partition, other: Partition) {
    // The record of overlapping partitions names all that were in effect.
    let parts = match other.cut.is_empty() {
        true => vec![other.name.as_str()],
        false => other.name.split(" and ").collect(),
    };
    for part in parts {
        if !window.name.split(" and ").any(|named| named == part) {
            window.name = format!("{} and {part}", window.name);
        }
    }
    window.commanded = window.commanded.min(other.commanded);
    window.heal_commanded = window.heal_commanded.max(other.heal_commanded);
    // The window has healed only if both parts were seen to.
    window.healed = window.healed.zip(other.healed).map(|(one, other)| one.max(other));
    // A bridge or a one-way partition blocks links but leaves one component.
    if !other.cut.is_empty() {
        (window.cut, window.components) = (other.cut, other.components);
        window.dropped_packets = other.dropped_packets;
    }
    if other.proof != Proof::Confirmed {
        window.proof = other.proof;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::synthetic;

    #[test]
    fn a_window_names_each_overlapping_partition_once() {
        let partition = synthetic::consistent().partitions.remove(0);
        let named = |name: &str| Partition { name: name.into(), ..partition.clone() };
        let mut window = named("isolate n1");
        join(&mut window, named("isolate n1 and isolate n2"));
        join(&mut window, named("isolate n2"));
        assert_eq!(window.name, "isolate n1 and isolate n2");
    }
}
