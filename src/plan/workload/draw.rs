//! Makes every random choice of a run's faults during planning, so that `splitbrain plan` shows what the
//! run does. For choices that depend on the leader it draws an order, in which the run only has to look
//! them up.

use std::collections::BTreeSet;

use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::Name;
use splitbrain_faults::FaultSpec;
use splitbrain_spec::{Partition, PhaseSpec, Topology};

/// How often sides are drawn at most until clients can observe both.
const ATTEMPTS: usize = 100;

/// Draws for every fault that has nothing drawn.
pub fn draw(phases: &mut [PhaseSpec], topology: &Topology, seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    for phase in phases {
        phase.change_faults(|fault| {
            let mut nodes = fault.candidates(topology);
            if !fault.drawn.is_empty() || nodes.is_empty() {
                return;
            }
            let Some(shape) = fault.shape().cloned() else {
                nodes.shuffle(&mut random);
                fault.drawn = nodes;
                return;
            };
            for _ in 0..ATTEMPTS {
                fault.drawn = shape.draw(&nodes, &mut random);
                if is_observable(fault, topology) {
                    break;
                }
            }
        });
    }
}

/// Draws again for the faults whose choices do not fit the roles that the cluster has reported.
pub fn redraw(phases: &mut [PhaseSpec], topology: &Topology, seed: u64) {
    for phase in &mut *phases {
        phase.change_faults(|fault| {
            if wrong_count(fault, topology).is_some() || !is_observable(fault, topology) {
                fault.drawn.clear();
            }
        });
    }
    draw(phases, topology, seed);
}

/// False if one of two random sides has only nodes such as arbiters, so that it gives no verdict.
fn is_observable(fault: &FaultSpec, topology: &Topology) -> bool {
    let sides: BTreeSet<bool> =
        topology.ordinary_nodes().iter().map(|node| fault.drawn.contains(node)).collect();
    !matches!(fault.shape(), Some(Partition::Minority | Partition::HalvesRandom)) || sides.len() > 1
}

/// The first fault whose drawn nodes are invalid, as in an edited plan: its phase, its position there, and how many
/// nodes it takes.
pub fn misdrawn(phases: &[PhaseSpec], topology: &Topology) -> Option<(usize, usize, usize)> {
    phases.iter().enumerate().find_map(|(number, phase)| {
        let mut faults = phase.faults().iter().enumerate();
        faults.find_map(|(position, fault)| Some((number, position, wrong_count(fault, topology)?)))
    })
}

/// How many distinct candidates the fault takes, if it has drawn anything else.
fn wrong_count(fault: &FaultSpec, topology: &Topology) -> Option<usize> {
    let nodes = fault.candidates(topology);
    let count = fault.shape().map_or(nodes.len(), |shape| shape.draws(nodes.len()));
    let known: BTreeSet<&Name> = fault.drawn.iter().filter(|it| nodes.contains(it)).collect();
    (fault.drawn.len() != count || known.len() != count).then_some(count)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use splitbrain_faults::Choice;

    use super::*;

    /// The nodes that the fault may affect, over many seeds. They are drawn before the roles are known.
    fn affected(nodes: usize, roles: &str, fault: &FaultSpec) -> String {
        let unknown = Topology::of_database((1..=nodes).map(|it| format!("n{it}").into()));
        let known = unknown.clone().stating(roles);
        let outcomes = (0..100).map(|seed| {
            let mut phases = [PhaseSpec::of_faults([fault.clone()], Duration::from_secs(1))];
            draw(&mut phases, &unknown, seed);
            redraw(&mut phases, &known, seed);
            assert_eq!(misdrawn(&phases, &known), None);
            phases[0].faults()[0].resolve(&known, &Default::default(), 0).unwrap().nodes.join(" ")
        });
        Vec::from_iter(BTreeSet::from_iter(outcomes)).join(", ")
    }

    #[test]
    fn minorities_and_majorities_count_voters() {
        let (kill, partition) = (|it| FaultSpec::on_nodes("kill", it), FaultSpec::partition);
        for (fault, expected) in [
            (kill(Choice::Minority), "n1, n2, n3"),
            (kill(Choice::Majority), "n1 n2, n1 n3, n2 n3"),
            (kill(Choice::One), "n1, n2, n3, n4, n5"),
            (partition(Partition::Minority), "n1, n2, n3"),
            (partition(Partition::HalvesRandom), "n1 n4 n5, n2 n4 n5, n3 n4 n5"),
        ] {
            assert_eq!(affected(5, "n4=dc n5=dc", &fault), expected, "{fault}");
        }
    }

    #[test]
    fn a_random_partition_does_not_isolate_only_an_arbiter() {
        for shape in [Partition::IsolateOne, Partition::Minority, Partition::HalvesRandom] {
            assert_eq!(affected(3, "n1=v", &FaultSpec::partition(shape)), "n2, n3");
        }
    }
}
