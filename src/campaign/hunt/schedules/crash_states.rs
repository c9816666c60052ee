//! The runs of a hunt that search crash states: when one is due, and what it records.

use std::time::Duration;

use rand::seq::IndexedRandom;
use splitbrain_faults::kinds::admin::TRANSFER_LEADER;
use splitbrain_plan::search_space::{SearchSpace, parse_fault};
use splitbrain_spec::workload::data::Data;
use splitbrain_spec::{PhaseSpec, RatePolicy, RunSpec};

use super::faults::Random;
use super::menu::Menu;
use super::scale::{Scale, in_steps};

/// The other runs of a hunt get this multiple of the time of its searches.
const OTHER_RUNS: u32 = 3;
/// The runs before the first search on a cluster. They cover the live faults, which find most bugs of replication.
const FIRST_RUNS: usize = 3;
/// A search gets a quarter of the hunt's remaining time, within these bounds. A shorter one is not worth its recording.
const LENGTH: (Duration, Duration) = (Duration::from_secs(10), Duration::from_secs(120));
const REST: Duration = Duration::from_millis(700);
const DOWN: Duration = Duration::from_millis(100);
const DISK_ERROR: Duration = Duration::from_millis(300);
/// Only the last write to a key shows, so keys retire soon. Every state must read them all.
const WRITES_PER_KEY: u32 = 6;
/// Operations per second of all clients.
const RATE: f64 = 120.0;
/// Only a value that spans sectors can be torn. An odd size moves the records across the boundaries of blocks.
const SMALL_VALUE: usize = 1100;
/// A value that spans blocks is cut short by a full disk, and no later append rewrites all of it after a failed sync.
const LARGE_VALUE: usize = 6000;

/// What a search records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    /// As many kinds of call as possible, under the harshest stress settings.
    Calls,
    /// Failed writes and syncs, under the default settings, so that no compaction repairs their damage. They have a run
    /// of their own, because a server may need an operator after one.
    DiskErrors,
}

/// The time that a hunt has planned for its runs.
#[derive(Debug, Default)]
pub struct Shares {
    searches: Duration,
    others: Duration,
    /// The length of a search of disk errors that is still to follow.
    pending: Option<Duration>,
    /// How many other runs must precede the next search.
    wait: usize,
}

impl Shares {
    /// `nodes` is the number of database nodes.
    pub fn new(nodes: usize) -> Shares {
        Shares { wait: if nodes > 1 { FIRST_RUNS } else { 1 }, ..Shares::default() }
    }

    /// The search of the next run and its length, if one is due.
    pub fn due(&self, left: Duration) -> Option<(Subject, Duration)> {
        let length = Duration::from_secs(left.as_secs() / 4).min(LENGTH.1);
        let has_share = self.others >= OTHER_RUNS * self.searches && length >= LENGTH.0;
        match self.pending {
            _ if self.wait > 0 => None,
            Some(length) => (3 * length <= left).then_some((Subject::DiskErrors, length)),
            None => has_share.then_some((Subject::Calls, length)),
        }
    }

    /// Call for each run that is drawn, with its expected time and its search.
    pub fn add(&mut self, expected: Duration, search: Option<(Subject, Duration)>) {
        self.wait = if search.is_some() { 1 } else { self.wait.saturating_sub(1) };
        let Some((subject, length)) = search else {
            self.others += expected;
            return;
        };
        self.searches += expected + length;
        self.pending = (subject == Subject::Calls).then(|| in_steps(length / 4));
    }
}

/// Why the hunt searches no crash states, if it does not.
pub fn obstacle(space: &SearchSpace, menu: &Menu) -> Option<String> {
    let without_power_cut = || (!menu.has("power-cut")).then(|| "they require `power-cut`".into());
    space.plan.why_no_crash_states().or_else(without_power_cut)
}

pub struct Recording<'a> {
    pub subject: Subject,
    pub space: &'a SearchSpace,
    pub menu: &'a Menu,
    pub scale: &'a Scale,
    pub may_pad: bool,
}

impl Recording<'_> {
    /// A short run, and then the search. `None` if the target supports none of its faults.
    pub fn plan(&self, length: Duration, random: &mut Random) -> Option<RunSpec> {
        let (space, phases) = (self.space, self.phases(random));
        let mut workload = space.with_phases(&phases, 0);
        workload.crash_states =
            if space.crash_states.is_zero() { length } else { space.crash_states };
        if !space.fixed.writes_per_key && !space.fixed.keys {
            workload.writes_per_key = Some(WRITES_PER_KEY);
        }
        if !space.fixed.rate && !space.fixed.clients {
            let clients = workload.clients * space.plan.target.nodes.serving().len();
            workload.rate = Some((RATE / clients as f64).round().max(1.0));
            if self.subject == Subject::DiskErrors {
                // With a single request in flight, the next write waits for the acknowledgement of the failed one.
                (workload.clients, workload.rate) = (1, None);
                workload.load.policy = RatePolicy::Kept;
            }
        }
        let size = if self.subject == Subject::Calls { SMALL_VALUE } else { LARGE_VALUE };
        let padded = Data { value_size: workload.data.value_size.or(Some(size)), ..workload.data };
        if self.may_pad && space.supports(padded) {
            workload.data = padded;
        }
        let is_valid = !phases.is_empty() && space.rejection(&workload).is_none();
        is_valid.then(|| RunSpec { workload, ..space.plan.clone() })
    }

    fn phases(&self, random: &mut Random) -> Vec<PhaseSpec> {
        let database = self.space.plan.target.nodes.database();
        let node = database.choose(random).map_or("all", |it| it.name.as_str());
        let error = |option| (format!("disk: {{ node: {node}, {option} }}"), DISK_ERROR);
        let faults = match self.subject {
            Subject::Calls => self.faults_for_calls(node, random),
            // A full disk comes last, because a server that mishandles its torn record may not start a second time.
            Subject::DiskErrors => {
                ["errors: fsync", "errors: fsync", "full: true"].map(error).into()
            }
        };
        let rest = if self.subject == Subject::Calls { REST } else { DISK_ERROR };
        let phase = |(fault, length): (String, Duration)| {
            let phase = PhaseSpec::of_faults([parse_fault(&fault)?], in_steps(length));
            let is_accepted = self.space.fault_rejection(std::slice::from_ref(&phase)).is_none();
            (is_accepted && self.menu.has_all(&phase)).then_some([phase, PhaseSpec::healthy(rest)])
        };
        faults.into_iter().filter_map(phase).flatten().collect()
    }

    /// Each with its length.
    fn faults_for_calls(&self, node: &str, random: &mut Random) -> Vec<(String, Duration)> {
        let operations =
            self.space.admin_operations().into_iter().filter(|it| *it != TRANSFER_LEADER);
        let mut faults =
            Vec::from_iter(operations.map(|it| (format!("admin: {it}, node: {node}"), DOWN)));
        if self.space.plan.target.nodes.database().len() > 1 {
            // The node catches up, perhaps from a snapshot.
            faults.push((format!("kill: {node}"), self.scale.absence(random)));
        }
        // The recovery and the election have crash points too.
        faults.push(("power-cut: { node: all, keep: 50% }".into(), DOWN));
        faults
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The searches among the runs of a hunt on one cluster, where a run takes 10 s without its search.
    fn searches(nodes: usize, seconds: u64) -> Vec<Option<(Subject, Duration)>> {
        let (mut shares, mut left) = (Shares::new(nodes), Duration::from_secs(seconds));
        let (run, mut runs) = (Duration::from_secs(10), Vec::new());
        while !left.is_zero() {
            let search = shares.due(left);
            shares.add(run, search);
            left = left.saturating_sub(run + search.map_or(Duration::ZERO, |it| it.1));
            runs.push(search);
        }
        runs
    }

    #[test]
    fn a_cluster_gets_its_first_live_runs_before_a_search() {
        assert_eq!(searches(3, 90).iter().position(Option::is_some), Some(FIRST_RUNS));
    }

    #[test]
    fn searches_take_about_a_quarter_of_a_long_hunt_and_no_part_of_a_short_one() {
        assert!(searches(1, 45).iter().all(Option::is_none));
        let subjects = Vec::from_iter(searches(1, 90).into_iter().map(|it| Some(it?.0)).take(4));
        assert_eq!(subjects, [None, Some(Subject::Calls), None, Some(Subject::DiskErrors)]);
        let spent: u64 =
            searches(3, 3600).into_iter().flatten().map(|it| 10 + it.1.as_secs()).sum();
        assert!((800..1100).contains(&spent), "{spent}");
    }
}
