//! Fault windows: the periods in which any fault was in effect, from both record files.

use std::collections::BTreeSet;
use std::time::Duration;

use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{History, Name, Operation, Time};
use splitbrain_checkers::partition::{Partition, Proof};
use splitbrain_faults::{FaultRecord, Spelling, fault_names};
use splitbrain_spec::PhaseSpec;

use super::ClusterHistory;
use crate::input::recorded::Recorded;

/// A shorter fault needs no response to show that it caused no outage.
const SHORTEST_OUTAGE: Duration = Duration::from_millis(100);

/// The windows of a run in time order, in the form that the availability checker takes. Faults that
/// overlap are one window. A window without a partition blocks no link.
pub fn windows(partitions: &[Partition], faults: &[FaultRecord], nodes: &[Name]) -> Vec<Partition> {
    let others = faults.iter().map(|fault| fault.stretch(nodes));
    let mut all: Vec<Partition> = partitions.iter().cloned().chain(others).collect();
    all.sort_by_key(|window| window.began);
    let mut all = all.into_iter().peekable();
    let mut windows: Vec<Partition> = Vec::new();
    while let Some(mut window) = all.next() {
        let mut names = names_of(&window);
        while let Some(next) =
            all.next_if(|it| !faults.is_empty() && it.began < window.heal_commanded)
        {
            for name in names_of(&next) {
                if !names.contains(&name) {
                    names.push(name);
                }
            }
            join(&mut window, next);
        }
        windows.push(Partition { name: names.join(" and "), ..window });
    }
    windows
}

impl ClusterHistory {
    /// The windows under the names that the run stored.
    pub(crate) fn stored_windows(&self, nodes: &[Name]) -> Vec<Partition> {
        let (mut partitions, mut faults) = (self.partitions.clone(), self.faults.clone());
        fault_names::name_records(&mut partitions, &mut faults, Spelling::Stored);
        windows(&partitions, &faults, nodes)
    }
}

/// The record of overlapping partitions names all that were in effect.
fn names_of(record: &Partition) -> Vec<String> {
    match record.cut.is_empty() {
        true => vec![record.name.clone()],
        false => fault_names::partitions(record).map(str::to_string).collect(),
    }
}

/// The records of `faults.jsonl` that belong to a window.
pub fn faults_of<'a>(
    faults: &'a [FaultRecord],
    window: &'a Partition,
) -> impl Iterator<Item = &'a FaultRecord> {
    faults.iter().filter(|fault| (window.began..=window.heal_commanded).contains(&fault.began))
}

/// Whether a fault of this window keeps the node from responding.
pub(crate) fn is_silenced(faults: &[FaultRecord], window: &Partition, node: &Name) -> bool {
    faults_of(faults, window).any(|fault| fault.silences(node))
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

/// The operations that were invoked while the fault was in effect.
pub(crate) fn invoked_in<'h>(history: &'h History, window: &Partition) -> &'h [Operation] {
    let later =
        &history.operations[history.operations.partition_point(|it| it.invoke < window.began)..];
    &later[..later.partition_point(|it| it.invoke < window.heal_commanded)]
}

/// The nodes that responded in the window. An outage needs two failed operations, so at a low rate its
/// absence proves nothing.
pub fn serving<'a>(
    history: &'a History,
    nodes: &'a [Name],
    window: &Partition,
    class: Class,
) -> BTreeSet<&'a Name> {
    if window.heal_commanded.since(window.began) < SHORTEST_OUTAGE {
        return nodes.iter().collect();
    }
    let during = invoked_in(history, window).iter();
    let served = during.filter(|it| it.class() == Some(class) && it.answered());
    served.filter_map(|it| it.node.as_ref()).collect()
}

/// The plan's fault phases by time. A phase leaves any number of records, so the marks of the healthy phases align
/// the records with the plan.
pub(crate) struct Episodes<'r> {
    phases: Vec<&'r [PhaseSpec]>,
    healthy: Vec<Time>,
}

impl<'r> Episodes<'r> {
    pub fn of(recorded: &'r Recorded) -> Episodes<'r> {
        let marks = recorded.reading.history.nemesis.iter().filter(|it| it.f.as_str() == "healthy");
        Episodes {
            phases: recorded.plan.workload.phases.split(|phase| !phase.is_fault()).collect(),
            healthy: marks.map(|it| it.time).collect(),
        }
    }

    /// The fault phases that follow the last healthy phase before this time.
    pub fn at(&self, time: Time) -> &'r [PhaseSpec] {
        self.phases.get(self.healthy.partition_point(|it| *it <= time)).copied().unwrap_or_default()
    }
}

fn join(window: &mut Partition, other: Partition) {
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
    use crate::synthetic;

    #[test]
    fn a_window_is_opened_by_the_fault_that_began_first() {
        let partition = synthetic::consistent().cluster.windows.remove(0);
        let start = partition.began.0;
        for (began, is_first) in [(start - 1, true), (start, false), (start + 1, false)] {
            let (began, heal_commanded) = (Time(began), partition.heal_commanded);
            let faults =
                [FaultRecord { began, heal_commanded, ..crate::synthetic::cost::slow(0, 5) }];
            let window = windows(std::slice::from_ref(&partition), &faults, &[]).remove(0);
            assert_eq!(fault_names::opens(&window, &faults[0], &[]), is_first, "{}", window.name);
        }
    }

    #[test]
    fn a_window_names_each_overlapping_partition_once() {
        let partition = synthetic::consistent().cluster.windows.remove(0);
        let named = |name: &str| Partition { name: name.into(), ..partition.clone() };
        let records = ["isolate n1", "isolate n1 and isolate n2", "isolate n2"].map(named);
        let later = FaultRecord { began: Time::MAX, ..crate::synthetic::cost::slow(0, 5) };
        assert_eq!(windows(&records, &[later], &[])[0].name, "isolate n1 and isolate n2");
    }
}
