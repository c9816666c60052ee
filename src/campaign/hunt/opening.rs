//! The episodes that every hunt begins with: the sharpest of the audit, one of each other kind of fault, and
//! one at crash points. The `deck` follows them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::deck::{Focus, Pattern};
use super::effects::ENDS_PROCESS;
use super::faults::kind_name;
use super::measurements::Measurements;
use super::menu::Menu;
use crate::plan::search_space::{SearchSpace, audit_phases};
use crate::spec::PhaseSpec;
use Stage::{CrashPoints, Crashes, Elections, Others};

/// An episode is dropped after so many runs that began it and had no result.
const ATTEMPTS: u32 = 2;
/// Further elections wait until after the crashes. An unknown leader multiplies them by the number of nodes.
const MOST_ELECTIONS: usize = 8;

/// The episodes of a stage share a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    Elections,
    Crashes,
    Others,
    /// It waits until a run has seen file operations.
    CrashPoints,
}

/// A schedule of the audit, and the index of one of its fault phases. Races come several times.
const AUDIT: &[(Stage, &str, usize)] = &[
    (Elections, "pause-leader", 0),
    (Elections, "slow-election", 0),
    (Elections, "leadership-transfer", 1),
    (Elections, "clock-jump", 0),
    (Elections, "late-packets", 0),
    (Elections, "one-way-partitions", 0),
    (Elections, "leadership-transfer", 2),
    (Elections, "leadership-transfer", 3),
    (Crashes, "power-cut", 0),
    (Crashes, "kill-leader", 0),
    (Crashes, "kill-all", 0),
    (Others, "slow-election", 1),
    // A leader with a slow link may refuse the transfer.
    (Others, "leadership-transfer", 0),
    (Others, "leadership-transfer", 4),
    (Others, "clock-skew", 0),
    (Others, "one-way-partitions", 1),
    (Others, "late-packets", 4),
    (Others, "partial-partition", 0),
];

#[derive(Debug, Clone)]
pub enum Goal {
    Audit {
        schedule: &'static str,
        phase: PhaseSpec,
    },
    /// A pattern with only this kind of fault, by its [name](kind_name).
    Kind(String, Pattern),
    Pattern(Pattern),
}

impl Goal {
    pub fn pattern(&self) -> Pattern {
        match self {
            Goal::Audit { phase, .. } => Pattern::Audit(Focus::of(phase)),
            Goal::Kind(_, pattern) | Goal::Pattern(pattern) => *pattern,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Pending,
    /// In the run with this seed, after so many fault phases.
    Running {
        seed: u64,
        position: usize,
    },
    Done,
    Dropped,
}

pub struct Item {
    pub stage: Stage,
    pub goal: Goal,
    state: State,
    attempts: u32,
}

impl Item {
    pub fn start(&mut self, seed: u64, position: usize) {
        self.state = State::Running { seed, position };
    }

    /// The target does not accept it.
    pub fn give_up(&mut self) {
        self.state = State::Dropped;
    }
}

/// How far a run came.
#[derive(Debug, Clone, Copy)]
pub struct Played {
    /// The number of fault phases that it began.
    pub fault_phases: usize,
    pub has_result: bool,
}

impl Played {
    /// Any episode may have caused an error, so it is an attempt of each.
    pub const ERROR: Played = Played { fault_phases: usize::MAX, has_result: false };
}

/// In the order of the stages.
pub struct Opening(Vec<Item>);

impl Opening {
    /// With a `focus`, it has only such episodes.
    pub fn new(space: &SearchSpace, menu: &Menu, focus: Option<Focus>) -> Opening {
        let (mut audit, mut covered) = (Vec::new(), BTreeSet::new());
        // The audit's episodes end at a client's write.
        for &(stage, schedule, index) in AUDIT.iter().filter(|_| space.plan.workload.clients > 0) {
            let turns = space.for_each_leader(&audit_phases(schedule)[index]);
            if menu.has_all(&turns[0]) && space.fault_rejection(&turns[..1]).is_none() {
                covered
                    .extend(turns[0].faults().iter().map(|it| kind_name(&it.fault, &it.options)));
                audit.extend(
                    turns.into_iter().map(|phase| (stage, Goal::Audit { schedule, phase })),
                );
            }
        }
        let kind = |name: String| {
            let pattern = Pattern::Alone(menu.usual_effect(&name)?);
            let stage = if pattern.focus() == Focus::Durability { Crashes } else { Others };
            Some((stage, Goal::Kind(name, pattern)))
        };
        let kinds =
            menu.names(space).into_iter().filter(|it| !covered.contains(it)).filter_map(kind);
        let crash = menu.effects().into_iter().rfind(|effect| effect.is(ENDS_PROCESS));
        let crash_points = crash.map(|it| (CrashPoints, Goal::Pattern(Pattern::CrashPoints(it))));
        let (repeats, sharpest): (Vec<_>, Vec<_>) =
            audit.into_iter().partition(|it| it.0 == Others);
        let goals = sharpest.into_iter().chain(kinds).chain(repeats).chain(crash_points);
        let mut items = Vec::from_iter(goals.map(|(stage, goal)| Item {
            stage,
            goal,
            state: State::Pending,
            attempts: 0,
        }));
        items.retain(|it| focus.is_none_or(|focus| it.goal.pattern().focus() == focus));
        let elections = items.iter_mut().filter(|it| it.stage == Elections);
        elections.skip(MOST_ELECTIONS).for_each(|it| it.stage = Others);
        items.sort_by_key(|item| item.stage);
        Opening(items)
    }

    /// The first pending episode that `fits`. Second attempts come last, as they may have no result again.
    pub fn next(
        &mut self,
        fits: &dyn Fn(Pattern) -> bool,
        has_crash_points: bool,
    ) -> Option<&mut Item> {
        let pending = self.0.iter_mut().filter(|it| it.state == State::Pending);
        pending
            .filter(|it| fits(it.goal.pattern()) && (has_crash_points || it.stage != CrashPoints))
            .min_by_key(|it| it.attempts)
    }

    /// The episodes of this seed are due again, unless its run began them and has a result.
    pub fn finish(&mut self, finished: u64, played: Played) {
        for item in &mut self.0 {
            if let State::Running { seed, position } = item.state
                && seed == finished
            {
                let has_begun = position < played.fault_phases;
                item.attempts += u32::from(has_begun);
                item.state = match has_begun && played.has_result {
                    true => State::Done,
                    false if item.attempts < ATTEMPTS => State::Pending,
                    false => State::Dropped,
                };
            }
        }
    }

    /// The number of tested episodes of each schedule of the audit.
    pub fn audit_episodes(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for item in &self.0 {
            if let Goal::Audit { schedule, .. } = item.goal {
                *counts.entry(schedule.into()).or_default() +=
                    usize::from(item.state == State::Done);
            }
        }
        counts
    }

    /// The time that the remaining episodes would take on one cluster.
    pub fn remaining(&self, measured: &Measurements, has_crash_points: bool) -> Duration {
        let is_open = |it: &&Item| matches!(it.state, State::Pending | State::Running { .. });
        let mut stages = Vec::from_iter(self.0.iter().filter(is_open).map(|it| it.stage));
        // The run with the crashes is the first that sees file operations.
        if !has_crash_points && !stages.contains(&Crashes) {
            stages.retain(|it| *it != CrashPoints);
        }
        let runs = stages.chunk_by(PartialEq::eq).map(|stage| {
            let episodes = measured.scale.episode() * stage.len() as u32;
            measured.duration(episodes.max(measured.worthwhile()), 1)
        });
        runs.sum()
    }
}
