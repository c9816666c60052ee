//! The file operations that runs have seen, and the episodes that crash a node at them.
//!
//! An episode arms many points on one node. Each crash is followed by a restart, in which the next point
//! can fire, so one episode walks through the node's recovery. It is unknown what leads to a point, so
//! every [`Cause`] is tried on all points without a crash.

use std::collections::BTreeMap;
use std::time::Duration;

use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};

use super::effects::Effect;
use super::episodes::Episodes;
use crate::faults::admin::TRANSFER_LEADER;
use crate::faults::{At, Call, Edge, FaultSpec, TriggerEvent, TriggerRecord};
use crate::plan::in_yaml;
use crate::plan::search_space::parse_fault;
use crate::spec::PhaseSpec;
use crate::store::CrashPoint;

/// The load alone reaches a point that had this many calls in a run.
const FREQUENT: u64 = 100;
/// The most points without a crash in one episode. Few of them occur in it.
const UNVISITED_AT_ONCE: usize = 150;
/// After so many episodes, a cause is taken not to lead to a point. An earlier crash often cuts one short.
const ATTEMPTS: u32 = 8;
/// Points in an episode that crashes at visited ones again.
const AT_ONCE: usize = 12;
/// Points in an episode that relies on the load, and the repetitions of an admin operation.
const TURNS: u32 = 3;
/// How long a node is down after a crash.
const DOWN: &str = "100ms";
/// Separates the arming of the points from their cause.
const ARMING: Duration = Duration::from_millis(100);

/// A file pattern, a call, and the side of the call.
type Point = (String, Call, At);

/// What is meant to make a node reach a point.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    Load,
    /// A start after a crash.
    Recovery,
    /// A shutdown and a start.
    Restart,
    /// A start after the others have run their admin operations.
    CatchUp,
    Operation(String),
}

impl Cause {
    /// The load would fire a frequent point before any other cause, unless the node is down when it is armed.
    fn reaches(&self, point: &Visits) -> bool {
        match self {
            Cause::Load => point.is_frequent,
            Cause::Recovery | Cause::CatchUp => true,
            Cause::Restart | Cause::Operation(_) => !point.is_frequent,
        }
    }
}

#[derive(Debug, Default)]
struct Visits {
    is_frequent: bool,
    crashes: u32,
    /// Includes the runs whose result is not back yet, so that parallel runs take different points.
    armed: BTreeMap<Cause, u32>,
}

impl Visits {
    fn attempts(&self, cause: &Cause) -> u32 {
        self.armed.get(cause).copied().unwrap_or(0)
    }

    fn is_open(&self, cause: &Cause) -> bool {
        self.crashes == 0 && self.attempts(cause) < ATTEMPTS
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    NoneSeen,
    /// A point without a crash has not been tried with all causes.
    Exploring,
    Explored,
}

#[derive(Debug, Default)]
pub struct CrashPoints {
    points: BTreeMap<Point, Visits>,
    /// Those of the latest episode's target and faults, except the load.
    causes: Vec<Cause>,
}

impl CrashPoints {
    pub fn progress(&self) -> Progress {
        match self.causes.is_empty() || self.causes.iter().any(|it| self.has_open(it)) {
            _ if self.points.is_empty() => Progress::NoneSeen,
            true => Progress::Exploring,
            false => Progress::Explored,
        }
    }

    fn has_open(&self, cause: &Cause) -> bool {
        self.points.values().any(|it| it.is_open(cause))
    }

    pub fn observe(&mut self, seen: &[CrashPoint], triggers: &[TriggerRecord]) {
        for CrashPoint { file, call, count } in seen {
            for at in [At::Before, At::After] {
                let visits = self.points.entry((file.clone(), *call, at)).or_default();
                visits.is_frequent |= *count >= FREQUENT;
            }
        }
        for record in triggers.iter().filter(|it| it.edge == Edge::When && it.fired.is_some()) {
            if let TriggerEvent::File { pattern, call, at, .. } = &record.trigger.event {
                self.points.entry((pattern.clone(), *call, *at)).or_default().crashes += 1;
            }
        }
    }

    /// The points to arm next: those without a crash that this cause may lead to, or else the least used.
    fn take(&mut self, cause: &Cause, random: &mut impl Rng) -> Vec<Point> {
        let is_exploring = *cause != Cause::Load && self.has_open(cause);
        let count = match cause {
            Cause::Load => TURNS as usize,
            _ if is_exploring => UNVISITED_AT_ONCE,
            _ => AT_ONCE,
        };
        let fits = |it: &Visits| if is_exploring { it.is_open(cause) } else { cause.reaches(it) };
        let mut points = Vec::from_iter(self.points.iter_mut().filter(|it| fits(it.1)));
        points.shuffle(random);
        points.sort_by_key(|(_, it)| 2 * it.crashes + it.attempts(cause));
        let arm = |(point, visits): (&Point, &mut Visits)| {
            *visits.armed.entry(cause.clone()).or_default() += 1;
            point.clone()
        };
        points.into_iter().take(count).map(arm).collect()
    }
}

impl Episodes<'_> {
    pub(super) fn at_crash_points(&mut self, effect: Effect) -> Option<PhaseSpec> {
        let crash = if effect == Effect::PowerLoss { "power-cut" } else { "kill" };
        let cause = self.cause().filter(|_| self.menu.has(crash))?;
        // Without a database, it is unknown which service has the file.
        let database = self.topology.database().choose(self.random);
        let node = database.map_or("all".into(), |node| in_yaml(node));
        let turn = self.scale.steps(1.2, 1.5, self.random);
        let points = self.crash_points.take(&cause, self.random);
        if points.is_empty() {
            return None;
        }
        let mut faults = self.provoke(&cause, (crash, &node), turn)?;
        for (number, (file, call, at)) in (0..).zip(points) {
            let (nodes, nth, from) = match cause {
                Cause::Load => {
                    let nodes = *[node.as_str(), "all"].choose(self.random)?;
                    (nodes, self.random.random_range(1..=3), turn * number)
                }
                Cause::Recovery | Cause::CatchUp => (node.as_str(), 1, ARMING),
                Cause::Restart | Cause::Operation(_) => (node.as_str(), 1, Duration::ZERO),
            };
            let when =
                format!("{{ file: {}, call: {call}, at: {at}, nth: {nth} }}", in_yaml(&file));
            faults.push(timed(&format!("{crash}: {nodes}, when: {when}, for: {DOWN}"), from)?);
        }
        Some(PhaseSpec::of_faults(faults, turn * TURNS))
    }

    fn operations(&self) -> Vec<String> {
        let operations = self.space.admin_operations().into_iter();
        operations.filter(|_| self.menu.has("admin")).map(String::from).collect()
    }

    fn cause(&mut self) -> Option<Cause> {
        let operations = self.operations();
        let mut causes = vec![(Cause::Recovery, 3), (Cause::CatchUp, 2)];
        causes.extend(self.menu.has("restart").then_some((Cause::Restart, 1)));
        causes.extend(operations.into_iter().map(|it| (Cause::Operation(it), 1)));
        let points = &mut *self.crash_points;
        points.causes = causes.iter().map(|(cause, _)| cause.clone()).collect();
        if points.progress() == Progress::Exploring {
            causes.retain(|(cause, _)| points.has_open(cause));
        }
        causes.push((Cause::Load, 2));
        let describe = |(cause, weight): &(Cause, u32)| (format!("cause {cause:?}"), *weight);
        Some(self.novelty.choose(&causes, describe, self.random)?.0.clone())
    }

    /// The faults of a cause.
    fn provoke(
        &self,
        cause: &Cause,
        (crash, node): (&str, &str),
        turn: Duration,
    ) -> Option<Vec<FaultSpec>> {
        let down_for = |length| {
            let mut down = parse_fault(&format!("{crash}: {node}"))?;
            down.timing.lasts = length;
            Some(down)
        };
        match cause {
            Cause::Load => Some(Vec::new()),
            Cause::Recovery => Some(vec![down_for(2 * ARMING)?]),
            Cause::Restart => Some(vec![timed(&format!("restart: {node}"), ARMING)?]),
            Cause::CatchUp => {
                let others = self.topology.database().iter().map(|it| in_yaml(it));
                let others = Vec::from_iter(others.filter(|it| it != node)).join(", ");
                let operations = self.operations().into_iter();
                let operations =
                    operations.filter(|it| it != TRANSFER_LEADER && !others.is_empty());
                let on_others = |it| timed(&format!("admin: {it}, node: [{others}]"), turn * 3 / 5);
                operations.map(on_others).chain([down_for(turn)]).collect()
            }
            // A transfer runs on the leader, which may be unknown after the first crash.
            Cause::Operation(it) if it == TRANSFER_LEADER => {
                Some(vec![timed(&format!("admin: {it}"), ARMING)?])
            }
            Cause::Operation(it) => {
                let operation = format!("admin: {it}, node: {node}");
                (0..TURNS).map(|number| timed(&operation, ARMING + turn * number)).collect()
            }
        }
    }
}

fn timed(fault: &str, from: Duration) -> Option<FaultSpec> {
    let mut fault = parse_fault(fault)?;
    fault.timing.from = from;
    Some(fault)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::SeedableRng;
    use splitbrain_checkers::history::Time;

    use super::super::faults::Random;
    use super::*;
    use crate::faults::{Firing, Trigger};

    fn crash_at((pattern, call, at): Point) -> TriggerRecord {
        let event = TriggerEvent::File { pattern, call, at, nth: 1, node: None };
        let trigger = Trigger { event, plus: Duration::ZERO };
        let fired = Some(Firing { time: Time(1), node: "n1".into(), file: None });
        TriggerRecord { phase: 0, fault: 0, edge: Edge::When, trigger, armed: Time(0), fired }
    }

    fn seen(files: u32) -> CrashPoints {
        let point = |n| CrashPoint { file: format!("file-{n}"), call: Call::Rename, count: 2 };
        let causes = vec![Cause::Recovery, Cause::Restart];
        let mut points = CrashPoints { causes, ..CrashPoints::default() };
        points.observe(&Vec::from_iter((0..files).map(point)), &[]);
        points
    }

    #[test]
    fn both_sides_of_every_call_are_armed_until_they_have_had_a_crash() {
        let (mut points, random) = (seen(30), &mut Random::seed_from_u64(0));
        assert_eq!(points.take(&Cause::Load, random), []);
        let mut armed = points.take(&Cause::Recovery, random);
        assert_eq!(BTreeSet::from_iter(&armed).len(), 60);
        let missed = BTreeSet::from_iter(armed.split_off(40));
        points.observe(&[], &Vec::from_iter(armed.into_iter().map(crash_at)));
        assert_eq!(BTreeSet::from_iter(points.take(&Cause::Restart, random)), missed);
        points.observe(&[], &Vec::from_iter(missed.into_iter().map(crash_at)));
        assert_eq!(points.progress(), Progress::Explored);
        assert_eq!(points.take(&Cause::Restart, random).len(), AT_ONCE);
    }

    #[test]
    fn a_point_that_never_occurs_is_given_up_after_every_cause_was_tried() {
        assert_eq!(seen(0).progress(), Progress::NoneSeen);
        let (mut points, random) = (seen(30), &mut Random::seed_from_u64(0));
        for cause in [Cause::Recovery, Cause::Restart] {
            for _ in 0..ATTEMPTS {
                assert_eq!(points.progress(), Progress::Exploring);
                assert_eq!(points.take(&cause, random).len(), 60);
            }
        }
        assert_eq!(points.progress(), Progress::Explored);
    }
}
