//! The runs of a hunt that search crash states: when one is due, and what it records.

use std::time::Duration;

use rand::seq::IndexedRandom;
use splitbrain_faults::kinds::admin::TRANSFER_LEADER;
use splitbrain_plan::search_space::{SearchSpace, parse_fault};
use splitbrain_spec::workload::data::Data;
use splitbrain_spec::{PhaseSpec, RunSpec, WorkloadSpec};

use super::faults::Random;
use super::menu::Menu;
use super::scale::{Scale, in_steps};

/// The other runs of a hunt get this multiple of the time of its searches.
const OTHER_RUNS: u32 = 3;
/// A search gets a third of the hunt's remaining time, within these bounds. A shorter one is not worth its recording.
const LENGTH: (Duration, Duration) = (Duration::from_secs(10), Duration::from_secs(120));
const REST: Duration = Duration::from_millis(700);
const DOWN: Duration = Duration::from_millis(100);
const DISK_ERROR: Duration = Duration::from_millis(400);
/// Only the last write to a key shows, so keys retire soon. Every state must read them all.
const WRITES_PER_KEY: u32 = 6;
/// Operations per second of all clients.
const RATE: f64 = 120.0;
/// Only a value that spans sectors can be torn. An odd size moves the records across the boundaries of blocks.
const VALUE_SIZE: usize = 1100;

/// The time that a hunt has planned for its runs.
#[derive(Debug, Default)]
pub struct Shares {
    searches: Duration,
    others: Duration,
    /// Of the latest search.
    last: Duration,
    /// How many runs ended before their search.
    pub misses: u32,
}

impl Shares {
    /// The length of the next run's search, if one is due. The first run tests live faults, which find most bugs.
    pub fn due(&self, left: Duration) -> Option<Duration> {
        let is_due = !self.others.is_zero() && self.others >= OTHER_RUNS * self.searches;
        let length = Duration::from_secs(left.as_secs() / 3).min(LENGTH.1);
        (is_due && length >= LENGTH.0).then_some(length)
    }

    /// Call for each run that is drawn, with its expected time.
    pub fn add(&mut self, workload: &WorkloadSpec, expected: Duration) {
        if workload.searches_crash_states() {
            self.last = expected + workload.crash_states;
            self.searches += self.last;
        } else {
            self.others += expected;
        }
    }

    /// Call when a run has ended before its search. The first such one is made up for at once.
    pub fn miss(&mut self) {
        self.misses += 1;
        if self.misses == 1 {
            self.searches -= self.last;
        }
    }
}

/// Why the hunt searches no crash states, if it does not.
pub fn obstacle(space: &SearchSpace, menu: &Menu) -> Option<String> {
    let without_power_cut = || (!menu.has("power-cut")).then(|| "they require `power-cut`".into());
    space.plan.why_no_crash_states().or_else(without_power_cut)
}

pub struct Recording<'a> {
    pub space: &'a SearchSpace,
    pub menu: &'a Menu,
    pub scale: &'a Scale,
    pub may_pad: bool,
    /// A server may need an operator after a disk error, which costs the run its search.
    pub has_disk_errors: bool,
}

impl Recording<'_> {
    /// A short run in which the servers make as many kinds of call as possible, and then the search.
    pub fn plan(&self, length: Duration, random: &mut Random) -> RunSpec {
        let space = self.space;
        let mut workload = space.with_phases(&self.phases(random), 0);
        workload.crash_states =
            if space.crash_states.is_zero() { length } else { space.crash_states };
        let nodes = space.plan.target.nodes.serving().len();
        if !space.fixed.writes_per_key && !space.fixed.keys {
            workload.writes_per_key = Some(WRITES_PER_KEY);
        }
        if !space.fixed.rate && !space.fixed.clients {
            workload.rate = Some((RATE / (workload.clients * nodes) as f64).round().max(1.0));
        }
        let padded =
            Data { value_size: workload.data.value_size.or(Some(VALUE_SIZE)), ..workload.data };
        if self.may_pad && space.supports(padded) {
            workload.data = padded;
        }
        RunSpec { workload, ..space.plan.clone() }
    }

    fn phases(&self, random: &mut Random) -> Vec<PhaseSpec> {
        let database = self.space.plan.target.nodes.database();
        let node = database.choose(random).map_or("all", |it| it.name.as_str());
        // With slow syncs, an acknowledgement that does not wait for its sync arrives before it.
        let mut faults = vec![("disk: { node: all, slow: 10ms }".to_string(), REST)];
        let operations =
            self.space.admin_operations().into_iter().filter(|it| *it != TRANSFER_LEADER);
        faults.extend(operations.map(|it| (format!("admin: {it}, node: {node}"), DOWN)));
        if database.len() > 1 {
            // The node catches up, perhaps from a snapshot.
            faults.push((format!("kill: {node}"), self.scale.absence(random)));
        }
        // The recovery and the election have crash points too.
        faults.push(("power-cut: { node: all, keep: 50% }".into(), DOWN));
        if self.has_disk_errors {
            faults.push((format!("disk: {{ node: {node}, full: true }}"), DISK_ERROR));
            faults.push((format!("disk: {{ node: {node}, errors: fsync }}"), DISK_ERROR));
        }
        let phase = |(fault, length): (String, Duration)| {
            let phase = PhaseSpec::of_faults([parse_fault(&fault)?], in_steps(length));
            let is_accepted = self.space.fault_rejection(std::slice::from_ref(&phase)).is_none();
            (is_accepted && self.menu.has_all(&phase)).then_some([phase, PhaseSpec::healthy(REST)])
        };
        faults.into_iter().filter_map(phase).flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn searches_take_a_quarter_of_a_long_hunt_and_no_part_of_a_short_one() {
        let seconds = Duration::from_secs;
        let after = |searches, others| Shares {
            searches: seconds(searches),
            others: seconds(others),
            ..Shares::default()
        };
        assert_eq!(after(0, 0).due(seconds(90)), None);
        assert_eq!(after(0, 12).due(seconds(90)), Some(seconds(30)));
        assert_eq!(after(0, 12).due(seconds(29)), None);
        assert_eq!(after(40, 119).due(seconds(900)), None);
        assert_eq!(after(40, 120).due(seconds(900)), Some(LENGTH.1));
    }
}
