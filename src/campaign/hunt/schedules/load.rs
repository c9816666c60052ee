//! Draws the load of a run: the fields of the workload that its author left open.

use std::time::Duration;

use splitbrain_plan::search_space::SearchSpace;
use splitbrain_spec::workload::data::{Data, Preload};
use splitbrain_spec::{KeyChoice, PhaseSpec, WorkloadSpec};
use splitbrain_workload::AUTO_WRITES_PER_KEY;

use super::faults::Random;
use super::goal::Focus;
use super::novelty::Novelty;

/// Operations per second of all clients together. Light runs leave CPU time for more clusters.
const LIGHT_RATES: &[usize] = &[300];
const RATES: &[usize] = &[150, 200, 300, 400, 800];
/// Of all nodes together. A fault blocks many until their timeout, and the others must reach every node.
const CLIENTS: &[usize] = &[18, 30];
const MOST_CLIENTS_PER_NODE: usize = 10;
/// A request that outwaits an episode gets this long for its response after the heal.
const RESPONSE: Duration = Duration::from_secs(3);
/// Added to the failover allowance, it limits that wait. A request may hold locks, and must not use up the
/// time for the recovery.
const LONGEST_WAIT: Duration = Duration::from_secs(10);
/// One hot key, five cold ones, and those that are replaced around each fault.
const TARGETED_KEYS: usize = 30;
const KIB: usize = 1024;
/// Per second. The highest rates do not get the largest values.
const MOST_BYTES: f64 = 2.5e6;

pub struct Load<'a> {
    pub space: &'a SearchSpace,
    pub focus: Focus,
    /// Whether the run is an early one, or the store is slow.
    pub is_light: bool,
    /// Whether a node of the run is meant to receive a snapshot.
    pub has_transfer: bool,
    /// Whether the latest run was overloaded or ended in an error, which its data may have caused.
    pub was_too_heavy: bool,
    /// False once the store has rejected padded values.
    pub may_pad: bool,
    pub novelty: &'a mut Novelty,
    pub random: &'a mut Random,
}

impl Load<'_> {
    pub fn draw(mut self, workload: &mut WorkloadSpec) {
        self.keys(workload);
        self.clients(workload);
        self.long_timeout(workload);
        // An existing cluster may have other users, and keeps what it is given.
        // Commands may rely on values being integers.
        if self.may_pad && !self.space.plan.target.is_attached() && workload.shell.is_none() {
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
                // Targeted keys expose both stale reads and lost writes, so a light run uses them unless the user chose its keys.
                let is_targeted = !fixed.key_choice
                    && data_type.features().targeted_keys
                    && (self.is_light || self.pick("targeted", &[0, 1]) == 1);
                if is_targeted {
                    workload.load.key_choice = KeyChoice::Targeted;
                }
                // Few keys expose stale reads, and many keep a lost write from being overwritten.
                workload.keys = match (self.focus, workload.load.key_choice) {
                    (Focus::Consistency, KeyChoice::Uniform) => self.pick("keys", &[1, 2, 4, 8]),
                    (Focus::Durability, KeyChoice::Uniform) => self.pick("keys", &[10, 40]),
                    (_, KeyChoice::Targeted) => TARGETED_KEYS,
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
        let rates = if self.is_light { LIGHT_RATES } else { RATES };
        // The user's rate is per client, so more clients would multiply it.
        let total = if fixed.rate { 12 } else { self.pick("clients", CLIENTS) };
        workload.clients = (total / nodes).clamp(3, MOST_CLIENTS_PER_NODE);
        if !fixed.rate {
            let total = self.pick("rate", rates) as f64;
            let each = total / (workload.clients * nodes) as f64;
            workload.rate = Some(each.round().max(1.0));
        }
    }

    /// Long waits would distort limits on latency.
    fn long_timeout(&self, workload: &mut WorkloadSpec) {
        if self.space.fixed.timeout || workload.data_type.is_held() || !workload.expect.is_empty() {
            return;
        }
        let episodes = workload.phases.split(|phase| !phase.is_fault());
        let longest: Option<Duration> =
            episodes.map(|it| it.iter().map(PhaseSpec::length).sum()).max();
        let most = self.space.failover_allowance() + LONGEST_WAIT;
        workload.load.long_timeout =
            longest.map(|it| (it + RESPONSE).min(most)).filter(|it| *it > workload.timeout);
    }

    fn data(&mut self, workload: &mut WorkloadSpec) {
        let (space, data) = (self.space, workload.data);
        let mut size = match self.focus {
            _ if self.was_too_heavy => 0,
            _ if !self.is_light => self.pick("value-size", &[0, KIB, 8 * KIB]),
            // Only a value that spans sectors can be torn.
            Focus::Durability => KIB,
            Focus::Consistency => 0,
        };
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
        if self.was_too_heavy || data.preload.is_some() {
            return;
        }
        let preload = match self.is_light {
            // A snapshot must take several packets for a fault to interrupt its transfer.
            true => self.has_transfer.then_some((64, KIB)),
            false => [None, None, Some((500, 16)), Some((64, 32 * KIB))]
                [self.pick("preload", &[0, 1, 2, 3])],
        };
        let preload = preload.map(|(keys, size)| Preload { keys, value_size: Some(size) });
        let preloaded = Data { preload, ..workload.data };
        if space.supports(preloaded) {
            workload.data = preloaded;
        }
    }
}
