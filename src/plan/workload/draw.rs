//! Makes every random choice of a run's faults during planning, so that `splitbrain plan` shows what the
//! run does. For choices that depend on the leader it draws an order, in which the run only has to look
//! them up.

use std::collections::BTreeSet;

use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::Name;

use crate::faults::FaultSpec;
use crate::spec::PhaseSpec;

/// Draws for every fault that has nothing drawn.
pub fn draw(phases: &mut [PhaseSpec], nodes: &[Name], seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    for phase in phases {
        phase.change_faults(|fault| match fault.shape() {
            _ if !fault.drawn.is_empty() => {}
            Some(shape) => fault.drawn = shape.draw(nodes, &mut random),
            None => {
                fault.drawn = nodes.to_vec();
                fault.drawn.shuffle(&mut random);
            }
        });
    }
}

/// The first phase for one of whose faults other nodes are drawn than it takes, with how many that are:
/// somebody edited the plan.
pub fn misdrawn(phases: &[PhaseSpec], nodes: &[Name]) -> Option<(usize, usize)> {
    let wrong = |fault: &FaultSpec| {
        let count = fault.shape().map_or(nodes.len(), |shape| shape.draws(nodes.len()));
        let known: BTreeSet<&Name> = fault.drawn.iter().filter(|it| nodes.contains(it)).collect();
        (fault.drawn.len() != count || known.len() != count).then_some(count)
    };
    let mut phases = phases.iter().enumerate();
    phases.find_map(|(number, phase)| Some((number, phase.faults().iter().find_map(wrong)?)))
}
