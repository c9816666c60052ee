//! The file operations that runs have seen, and the episodes that crash a node at them.
//!
//! An episode arms many points on one node. Each crash is followed by a restart, in which the next point
//! can fire, so one episode walks through the node's recovery.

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
/// Points in one episode. Many do not occur in it.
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

#[derive(Debug, Default)]
pub struct CrashPoints(BTreeMap<Point, Visits>);

impl CrashPoints {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn observe(&mut self, seen: &[CrashPoint], triggers: &[TriggerRecord]) {
        for CrashPoint { file, call, count } in seen {
            for at in [At::Before, At::After] {
                let visits = self.0.entry((file.clone(), *call, at)).or_default();
                visits.is_frequent |= *count >= FREQUENT;
            }
        }
        for record in triggers.iter().filter(|it| it.edge == Edge::When && it.fired.is_some()) {
            if let TriggerEvent::File { pattern, call, at, .. } = &record.trigger.event {
                self.0.entry((pattern.clone(), *call, *at)).or_default().crashes += 1;
            }
        }
    }

    /// The points to arm next: first those without a crash, and of these the least tried with this cause.
    fn take(&mut self, cause: &Cause, count: usize, random: &mut impl Rng) -> Vec<Point> {
        let mut points = Vec::from_iter(self.0.iter_mut().filter(|it| cause.reaches(it.1)));
        points.shuffle(random);
        points.sort_by_key(|(_, it)| 2 * it.crashes + it.armed.get(cause).copied().unwrap_or(0));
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
        let count = if cause == Cause::Load { TURNS as usize } else { AT_ONCE };
        let points = self.crash_points.take(&cause, count, self.random);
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
        let mut causes = vec![(Cause::Load, 2), (Cause::Recovery, 3), (Cause::CatchUp, 2)];
        causes.extend(self.menu.has("restart").then_some((Cause::Restart, 1)));
        causes.extend(operations.into_iter().map(|it| (Cause::Operation(it), 1)));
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

    #[test]
    fn both_sides_of_every_call_are_armed_and_those_without_a_crash_come_first() {
        let point = |n| CrashPoint { file: format!("file-{n}"), call: Call::Rename, count: 2 };
        let (mut points, random) = (CrashPoints::default(), &mut Random::seed_from_u64(0));
        points.observe(&Vec::from_iter((0..30).map(point)), &[]);
        assert_eq!(points.take(&Cause::Load, 3, random), []);
        let armed = (0..5).flat_map(|_| points.take(&Cause::Recovery, 12, random));
        let mut armed = Vec::from_iter(BTreeSet::from_iter(armed));
        assert_eq!(armed.len(), 60);
        let missed = BTreeSet::from_iter(armed.split_off(48));
        points.observe(&[], &Vec::from_iter(armed.into_iter().map(crash_at)));
        assert_eq!(BTreeSet::from_iter(points.take(&Cause::Restart, 12, random)), missed);
    }
}
