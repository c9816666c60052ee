//! Every random choice of a run's faults, made when the plan is made, so that `splitbrain plan` shows
//! what the run does. What depends on who leads is drawn so that the run only has to look that up.

use std::collections::BTreeSet;

use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::Name;

use super::model::{NodeFault, Phase};

/// Draws for every phase that has nothing drawn.
pub fn draw(phases: &mut [Phase], nodes: &[Name], seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    for phase in phases {
        let Phase::Faults { partitions, drawn, nodes: faults, .. } = phase else { continue };
        if drawn.is_empty() {
            *drawn = partitions.iter().map(|each| each.draw(nodes, &mut random)).collect();
        }
        for fault in faults.iter_mut().filter(|fault| fault.drawn.is_empty()) {
            fault.drawn = nodes.to_vec();
            fault.drawn.shuffle(&mut random);
        }
    }
}

/// The first phase for one of whose faults other nodes are drawn than it takes, with how many that are:
/// somebody edited the plan.
pub fn misdrawn(phases: &[Phase], nodes: &[Name]) -> Option<(usize, usize)> {
    phases.iter().enumerate().find_map(|(number, phase)| {
        let wrong = phase.cuts().find(|(partition, drawn)| {
            let known: BTreeSet<&Name> = drawn.iter().filter(|name| nodes.contains(name)).collect();
            drawn.len() != partition.draws(nodes.len()) || known.len() != drawn.len()
        });
        let is_order = |fault: &&NodeFault| {
            let drawn: BTreeSet<&Name> = fault.drawn.iter().collect();
            fault.drawn.len() == nodes.len() && drawn == nodes.iter().collect()
        };
        let disordered = phase.node_faults().iter().find(|fault| !is_order(fault));
        let count = wrong.map(|(partition, _)| partition.draws(nodes.len()));
        count.or(disordered.map(|_| nodes.len())).map(|count| (number, count))
    })
}
