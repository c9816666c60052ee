//! Draws the load of a run: the fields of the workload that its author left open.

use super::deck::Focus;
use super::faults::Random;
use super::novelty::Novelty;
use crate::plan::search_space::SearchSpace;
use crate::spec::WorkloadSpec;
use crate::spec::data::{Data, Preload};
use crate::workload::AUTO_WRITES_PER_KEY;

/// Operations per second of all clients together. A light first round leaves CPU time for more clusters.
const FIRST_RATES: &[usize] = &[200, 300];
const RATES: &[usize] = &[150, 200, 300, 400, 800];
/// Of all nodes together. A fault blocks many until their timeout, and the others must reach every node.
const CLIENTS: &[usize] = &[18, 30];
const MOST_CLIENTS_PER_NODE: usize = 10;
/// For the audit's episodes. A stale read needs a write and a read of one key within a short window.
const AUDIT_KEYS: usize = 1;
const AUDIT_CLIENTS: &[usize] = &[30];
const AUDIT_RATES: &[usize] = &[300];
const KIB: usize = 1024;
/// Per second. The highest rates do not get the largest values.
const MOST_BYTES: f64 = 2.5e6;

pub struct Load<'a> {
    pub space: &'a SearchSpace,
    pub focus: Focus,
    pub is_first_round: bool,
    /// Whether the run has episodes of the audit.
    pub has_audit: bool,
    /// Whether the latest run was overloaded.
    pub is_slow: bool,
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
                    Focus::Consistency if self.has_audit => AUDIT_KEYS,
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
        let (fixed, nodes) = (self.space.fixed, self.space.plan.target.nodes.serving().len());
        // `clients` without `rate` asks for no limit.
        if fixed.clients {
            return;
        }
        let (clients, rates) = match self.focus {
            Focus::Consistency if self.has_audit => (AUDIT_CLIENTS, AUDIT_RATES),
            _ if self.is_first_round => (CLIENTS, FIRST_RATES),
            _ => (CLIENTS, RATES),
        };
        // The user's rate is per client, so more clients would multiply it.
        let total = if fixed.rate { 12 } else { self.pick("clients", clients) };
        workload.clients = (total / nodes).clamp(3, MOST_CLIENTS_PER_NODE);
        if !fixed.rate {
            let total = self.pick("rate", rates) as f64;
            let each = total / (workload.clients * nodes) as f64;
            workload.rate = Some(each.round().max(1.0));
        }
    }

    fn data(&mut self, workload: &mut WorkloadSpec) {
        let (space, data) = (self.space, workload.data);
        let is_light = self.is_first_round || self.is_slow;
        let mut size = if is_light { 0 } else { self.pick("value-size", &[0, KIB, 8 * KIB]) };
        let clients = workload.clients * space.plan.target.nodes.serving().len();
        if workload.rate.unwrap_or(0.0) * (clients * size) as f64 > MOST_BYTES {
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
