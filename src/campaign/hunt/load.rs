//! Draws the load of a run: the fields of the workload that its author left open.

use super::deck::Focus;
use super::faults::Random;
use super::novelty::Novelty;
use crate::plan::search_space::SearchSpace;
use crate::spec::WorkloadSpec;
use crate::spec::data::{Data, Preload};
use crate::workload::AUTO_WRITES_PER_KEY;

/// Operations per second of all clients together. A light opening leaves CPU time for more clusters.
const OPENING_RATES: &[usize] = &[200, 300];
const RATES: &[usize] = &[150, 200, 300, 400, 800];
/// Of all nodes together. A fault blocks many until their timeout, and the others must reach every node.
const CLIENTS: &[usize] = &[18, 30];
const MOST_CLIENTS_PER_NODE: usize = 10;
const LEAST_RATE: f64 = 20.0;
const KIB: usize = 1024;
/// Per second. The highest rates do not get the largest values.
const MOST_BYTES: f64 = 2.5e6;

/// The total rate that the target keeps up with. `None` until it has been overloaded.
#[derive(Debug, Clone, Copy, Default)]
pub struct Ceiling(Option<f64>);

impl Ceiling {
    /// An overloaded run limits later ones to half of its total rate. Other runs gradually undo that,
    /// because the cause may have been the machine.
    pub fn observe(&mut self, rate: f64, was_overloaded: bool) {
        let highest = RATES[RATES.len() - 1] as f64;
        self.0 = match was_overloaded {
            true => Some(self.0.unwrap_or(highest).min(rate / 2.0).max(LEAST_RATE)),
            false => self.0.map(|ceiling| ceiling * 1.25).filter(|ceiling| *ceiling < highest),
        };
    }
}

/// Operations per second of all clients. `None`: unlimited.
pub fn total_rate(workload: &WorkloadSpec, nodes: usize) -> Option<f64> {
    workload.rate.map(|rate| rate * (workload.clients * nodes) as f64)
}

pub struct Load<'a> {
    pub space: &'a SearchSpace,
    pub focus: Focus,
    pub is_opening: bool,
    pub ceiling: Ceiling,
    pub novelty: &'a mut Novelty,
    pub random: &'a mut Random,
}

impl Load<'_> {
    pub fn draw(mut self, workload: &mut WorkloadSpec) {
        self.keys(workload);
        self.clients(workload);
        // An existing cluster may have other users, and keeps what it is given.
        if !self.space.plan.target.is_attached() {
            self.data(workload);
        }
    }

    fn pick(&mut self, name: &str, values: &[usize]) -> usize {
        let describe = |value: &usize| (format!("{:?} {name} {value}", self.focus), 1);
        self.novelty.choose(values, describe, self.random).copied().unwrap_or_default()
    }

    fn keys(&mut self, workload: &mut WorkloadSpec) {
        let (fixed, data_type) = (self.space.fixed, workload.data_type);
        if !self.space.plan.target.types.is_keyless(data_type) {
            if !fixed.keys && data_type.is_of_registers() {
                // Few keys expose stale reads, and many keep a lost write from being overwritten.
                workload.keys = match self.focus {
                    Focus::Consistency => self.pick("keys", &[1, 2, 4, 8]),
                    Focus::Durability => self.pick("keys", &[10, 40]),
                };
            }
            if !fixed.writes_per_key && data_type.can_hide_loss() {
                workload.writes_per_key = Some(AUTO_WRITES_PER_KEY);
            }
        }
        let favoured = data_type.features().favoured_operations;
        if !fixed.operations && !favoured.is_empty() {
            // The last choice favours none.
            let name = favoured.get(self.pick("mix", &Vec::from_iter(0..=favoured.len()))).copied();
            let weights =
                workload.operations.iter_mut().filter(|(it, _)| Some(it.as_str()) == name);
            weights.for_each(|(_, weight)| *weight *= 2);
        }
    }

    fn clients(&mut self, workload: &mut WorkloadSpec) {
        let (fixed, nodes) = (self.space.fixed, self.space.plan.target.nodes.database().len());
        // `clients` without `rate` asks for no limit.
        if fixed.clients {
            return;
        }
        // The user's rate is per client, so more clients would multiply it.
        let total = if fixed.rate { 12 } else { self.pick("clients", CLIENTS) };
        workload.clients = (total / nodes).clamp(3, MOST_CLIENTS_PER_NODE);
        if !fixed.rate {
            let total =
                self.pick("rate", if self.is_opening { OPENING_RATES } else { RATES }) as f64;
            let each =
                total.min(self.ceiling.0.unwrap_or(total)) / (workload.clients * nodes) as f64;
            workload.rate = Some(each.round().max(1.0));
        }
    }

    fn data(&mut self, workload: &mut WorkloadSpec) {
        let (space, data) = (self.space, workload.data);
        let is_light = self.is_opening || self.ceiling.0.is_some();
        let mut size = if is_light { 0 } else { self.pick("value-size", &[0, KIB, 8 * KIB]) };
        let rate = total_rate(workload, space.plan.target.nodes.database().len());
        if rate.unwrap_or(0.0) * size as f64 > MOST_BYTES {
            size = KIB;
        }
        // Small values may fit into the blocks that a full disk has already allocated.
        if workload.faults().any(|fault| fault.options.value("full").is_some()) {
            size = size.max(KIB);
        }
        let padded = Data { value_size: Some(size), ..data };
        if data.value_size.is_none() && size > 0 && space.supports(padded) {
            workload.data = padded;
        }
        if is_light || data.preload.is_some() {
            return;
        }
        let preload = [None, None, Some((500, 16)), Some((64, 32 * KIB))]
            [self.pick("preload", &[0, 1, 2, 3])];
        let preload = preload.map(|(keys, size)| Preload { keys, value_size: Some(size) });
        let preloaded = Data { preload, ..workload.data };
        if space.supports(preloaded) {
            workload.data = preloaded;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parallel_overloaded_runs_halve_the_rate_once() {
        let mut ceiling = Ceiling::default();
        (0..4).for_each(|_| ceiling.observe(300.0, true));
        assert_eq!(ceiling.0, Some(150.0));
        (0..8).for_each(|_| ceiling.observe(150.0, false));
        assert_eq!(ceiling.0, None);
    }
}
