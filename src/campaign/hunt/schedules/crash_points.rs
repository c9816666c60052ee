//! The file operations that runs have seen, and the episodes that crash a node at them.
//!
//! An episode arms many points on one node. Each crash is followed by a restart, in which the next point
//! can fire, so one episode walks through the node's recovery. It is unknown what leads to a point, so
//! every [`Cause`] is tried on all points without a crash.
//!
//! No node is crashed while it joins the cluster, because a recipe cannot restart a member that has half
//! joined. The calls that only a joining member makes therefore remain points without a crash.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use splitbrain_faults::kinds::admin::TRANSFER_LEADER;
use splitbrain_faults::{At, Call, Edge, FaultSpec, TriggerEvent, TriggerRecord};
use splitbrain_plan::in_yaml;
use splitbrain_plan::search_space::SearchSpace;
use splitbrain_spec::PhaseSpec;
use splitbrain_store::CrashPoint;

use super::effects::Effect;
use super::episodes::{Episodes, fault_at, fault_during};
use super::faults::Victim;
use super::goal::Pattern;
use super::menu::Menu;
use crate::hunt::observation::is_about_compaction;

/// The load alone reaches a point that had this many calls in a run.
const FREQUENT: u64 = 100;
/// The most points without a crash in one episode. Few of them occur in it.
const UNVISITED_AT_ONCE: usize = 150;
/// After so many episodes, a cause is taken not to lead to a point. An earlier crash often cuts one short.
const ATTEMPTS: u32 = 8;
/// Visited points fill an episode up to this number.
const AT_ONCE: usize = 12;
/// Points in an episode that relies on the load, and the least number of admin operations.
const TURNS: u32 = 3;
/// About this many crashes and restarts fit into a turn.
const CRASHES_PER_TURN: u32 = 3;
/// How long a node is down after a crash.
const DOWN: Duration = Duration::from_millis(100);
/// A turn must hold several restarts, however fast the failover is.
const SHORTEST_TURN: Duration = Duration::from_millis(900);
/// Separates the arming of the points from their cause.
const ARMING: Duration = Duration::from_millis(100);

/// A file pattern, a call, and the side of the call.
type Point = (String, Call, At);

/// What is meant to make a node reach a point.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cause {
    Load,
    /// A start after a crash.
    Recovery,
    /// A shutdown and a start.
    Restart,
    /// A start after the others have compacted their logs.
    CatchUp,
    /// A partition that deposes the leader. A node must remember its term and its vote.
    Election,
    /// The admin operations, in turn.
    Operation,
}

impl Cause {
    pub fn is_possible(self, space: &SearchSpace, menu: &Menu) -> bool {
        match self {
            Cause::Load | Cause::Recovery => true,
            Cause::Restart => menu.has("restart"),
            Cause::CatchUp => space.plan.target.nodes.database().len() > 1,
            Cause::Election => space.has_leader() && menu.has("partition"),
            Cause::Operation => menu.has("admin"),
        }
    }

    /// The load would fire a frequent point before any other cause, unless the node is down when it is armed.
    fn reaches(self, point: &Visits) -> bool {
        match self {
            Cause::Load => point.is_frequent,
            Cause::Recovery | Cause::CatchUp => true,
            Cause::Election => point.is_never_synced,
            Cause::Restart | Cause::Operation => !point.is_frequent,
        }
    }
}

#[derive(Debug, Default)]
struct Visits {
    is_frequent: bool,
    is_never_synced: bool,
    /// The stress settings of the runs that have seen it.
    seen_with: BTreeSet<Vec<String>>,
    crashes: u32,
    /// Includes the runs whose result is not back yet, so that parallel runs take different points.
    armed: BTreeMap<Cause, u32>,
}

impl Visits {
    /// A file operation that a stress setting caused would be awaited in vain without it.
    fn occurs_with(&self, stress: &[String]) -> bool {
        self.seen_with.iter().any(|settings| settings.iter().all(|it| stress.contains(it)))
    }

    fn attempts(&self, cause: Cause) -> u32 {
        self.armed.get(&cause).copied().unwrap_or(0)
    }

    fn is_open(&self, cause: Cause) -> bool {
        self.crashes == 0 && self.attempts(cause) < ATTEMPTS
    }
}

#[derive(Debug, Default)]
pub struct CrashPoints {
    points: BTreeMap<Point, Visits>,
}

impl CrashPoints {
    /// False if the pattern needs a point, and its cause leads to no known one under these stress settings.
    pub fn allow(&self, pattern: Pattern, stress: &[String]) -> bool {
        let Pattern::CrashPoints(cause, _) = pattern else { return true };
        self.points.values().any(|it| cause.reaches(it) && it.occurs_with(stress))
    }

    pub fn observe(&mut self, seen: &[CrashPoint], triggers: &[TriggerRecord], stress: &[String]) {
        for CrashPoint { file, call, count, never_synced } in seen {
            for at in [At::Before, At::After] {
                let visits = self.points.entry((file.clone(), *call, at)).or_default();
                visits.is_frequent |= *count >= FREQUENT;
                visits.is_never_synced |= never_synced;
                visits.seen_with.insert(stress.to_vec());
            }
        }
        for record in triggers.iter().filter(|it| it.edge == Edge::When && it.fired.is_some()) {
            if let TriggerEvent::File { pattern, call, at, .. } = &record.trigger.event {
                self.points.entry((pattern.clone(), *call, *at)).or_default().crashes += 1;
            }
        }
    }

    /// The points to arm next: those without a crash that this cause may lead to, and then the least used.
    /// Among equals, a call that no sync follows comes first.
    fn take(&mut self, cause: Cause, stress: &[String], random: &mut impl Rng) -> Vec<Point> {
        let points =
            self.points.iter_mut().filter(|(_, it)| cause.reaches(it) && it.occurs_with(stress));
        let mut points = Vec::from_iter(points);
        // The crashes at the start-up would otherwise use up the episode before the snapshot arrives.
        let is_of_snapshot = |(point, it): &(&Point, &mut Visits)| {
            is_about_compaction(&point.0) && it.crashes == 0 && it.attempts(cause) < ATTEMPTS / 2
        };
        if cause == Cause::CatchUp && points.iter().any(is_of_snapshot) {
            points.retain(is_of_snapshot);
        }
        let open = points.iter().filter(|(_, it)| it.is_open(cause)).count();
        let count = match cause {
            Cause::Load => TURNS as usize,
            _ => open.clamp(AT_ONCE, UNVISITED_AT_ONCE),
        };
        points.shuffle(random);
        points.sort_by_key(|(_, it)| {
            (!it.is_open(cause), 2 * it.crashes + it.attempts(cause), !it.is_never_synced)
        });
        let arm = |(point, visits): (&Point, &mut Visits)| {
            *visits.armed.entry(cause).or_default() += 1;
            point.clone()
        };
        points.into_iter().take(count).map(arm).collect()
    }

    /// The turns in which a node recovers from a crash at each of these points that is frequent and has had none.
    /// The frequent points fire first, so a shorter episode would end before the others.
    fn turns_to_visit(&self, points: &[Point]) -> u32 {
        let visits = points.iter().map(|point| &self.points[point]);
        let due = visits.filter(|it| it.is_frequent && it.crashes == 0).count() as u32;
        due.div_ceil(CRASHES_PER_TURN).clamp(TURNS, 3 * TURNS)
    }
}

impl Episodes<'_> {
    pub(crate) fn at_crash_points(&mut self, cause: Cause, effect: Effect) -> Option<PhaseSpec> {
        let crash = if effect == Effect::PowerLoss { "power-cut" } else { "kill" };
        // Without a database, it is unknown which service has the file.
        let database = self.topology.database().choose(self.random);
        let victim = database.cloned().map_or(Victim::All, Victim::Node);
        let (node, turn) =
            (victim.word(), self.scale.steps(1.0, 1.3, self.random).max(SHORTEST_TURN));
        let points = self.crash_points.take(cause, self.stress, self.random);
        let (mut faults, length) = self.provoke(cause, (crash, &victim), turn, &points)?;
        for (number, (file, call, at)) in (0..).zip(points) {
            let (nodes, nth, from) = match cause {
                Cause::Load => {
                    let nodes = *[node.as_str(), "all"].choose(self.random)?;
                    (nodes, self.random.random_range(1..=3), turn * number)
                }
                Cause::Election => ("replica", 1, Duration::ZERO),
                Cause::Recovery | Cause::CatchUp => (node.as_str(), 1, ARMING),
                Cause::Restart | Cause::Operation => (node.as_str(), 1, Duration::ZERO),
            };
            let when = format!(
                "{{ file: {}, call: {call}, at: {at}, nth: {nth}, optional: true }}",
                in_yaml(&file)
            );
            faults
                .push(fault_during(&format!("{crash}: {nodes}, when: {when}"), from..from + DOWN)?);
        }
        Some(PhaseSpec::of_faults(faults, length))
    }

    /// The faults of a cause, and the length of its phase.
    fn provoke(
        &mut self,
        cause: Cause,
        (crash, victim): (&str, &Victim),
        turn: Duration,
        points: &[Point],
    ) -> Option<(Vec<FaultSpec>, Duration)> {
        let node = victim.word();
        let down_for = |length| fault_during(&format!("{crash}: {node}"), Duration::ZERO..length);
        Some(match cause {
            Cause::Load => (Vec::new(), turn * TURNS),
            Cause::Recovery => {
                (vec![down_for(2 * ARMING)?], turn * self.crash_points.turns_to_visit(points))
            }
            Cause::Restart => (vec![fault_at(&format!("restart: {node}"), ARMING)?], turn * TURNS),
            Cause::Election => {
                let length = self.scale.failover() + turn;
                (
                    vec![fault_during("partition: { isolate: primary }", ARMING..length)?],
                    length + turn,
                )
            }
            Cause::CatchUp => {
                let away = self.scale.absence(self.random);
                (
                    [self.compactions(victim, away), vec![down_for(away)?]].concat(),
                    away + turn * TURNS,
                )
            }
            Cause::Operation => {
                let (transfers, mut others): (Vec<_>, Vec<_>) = self
                    .space
                    .admin_operations()
                    .into_iter()
                    .partition(|it| *it == TRANSFER_LEADER);
                others.shuffle(self.random);
                let turns = TURNS.max(others.len() as u32);
                // A transfer runs on the leader, which may be unknown after the first crash.
                let transfers =
                    transfers.iter().map(|it| fault_at(&format!("admin: {it}"), ARMING));
                let others = (0..turns).zip(others.iter().cycle()).map(|(number, it)| {
                    fault_at(&format!("admin: {it}, node: {node}"), ARMING + turn * number)
                });
                (transfers.chain(others).collect::<Option<_>>()?, turn * turns)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use splitbrain_checkers::history::Time;
    use splitbrain_faults::{Firing, Trigger};

    use super::super::faults::Random;
    use super::*;

    fn crash_at((pattern, call, at): Point) -> TriggerRecord {
        let event = TriggerEvent::File { pattern, call, at, nth: 1, node: None };
        let trigger = Trigger::new(event, Duration::ZERO);
        let fired = Some(Firing { time: Time(1), node: "n1".into(), file: None });
        TriggerRecord { phase: 0, fault: 0, edge: Edge::When, trigger, armed: Time(0), fired }
    }

    fn seen(files: u32) -> CrashPoints {
        let point = |n| CrashPoint::new(format!("file-{n}"), Call::Rename, 2);
        let mut points = CrashPoints::default();
        points.observe(&Vec::from_iter((0..files).map(point)), &[], &[]);
        points
    }

    #[test]
    fn both_sides_of_every_call_are_armed_until_they_have_had_a_crash() {
        let (mut points, random) = (seen(30), &mut Random::seed_from_u64(0));
        assert_eq!(points.take(Cause::Load, &[], random), []);
        let mut armed = points.take(Cause::Recovery, &[], random);
        assert_eq!(BTreeSet::from_iter(&armed).len(), 60);
        let missed = BTreeSet::from_iter(armed.split_off(40));
        points.observe(&[], &Vec::from_iter(armed.into_iter().map(crash_at)), &[]);
        assert_eq!(BTreeSet::from_iter(points.take(Cause::Restart, &[], random)), missed);
        points.observe(&[], &Vec::from_iter(missed.into_iter().map(crash_at)), &[]);
        assert_eq!(points.take(Cause::Restart, &[], random).len(), AT_ONCE);
    }

    #[test]
    fn a_recovery_lasts_longer_only_for_frequent_points_without_a_crash() {
        let (mut points, random) = (seen(30), &mut Random::seed_from_u64(0));
        let rare = points.take(Cause::Recovery, &[], random);
        assert_eq!(points.turns_to_visit(&rare), TURNS);
        let point = |n| CrashPoint::new(format!("{n}.wal"), Call::Rename, FREQUENT);
        points.observe(&Vec::from_iter((0..9).map(point)), &[], &[]);
        let all = points.take(Cause::Recovery, &[], random);
        assert_eq!(points.turns_to_visit(&all), 6);
        points.observe(&[], &Vec::from_iter(all.iter().cloned().map(crash_at)), &[]);
        assert_eq!(points.turns_to_visit(&all), TURNS);
    }

    #[test]
    fn a_point_that_never_occurs_is_given_up_after_every_cause_was_tried() {
        assert!(!seen(0).allow(Pattern::CrashPoints(Cause::Recovery, Effect::Crash), &[]));
        let (mut points, random) = (seen(30), &mut Random::seed_from_u64(0));
        for cause in [Cause::Recovery, Cause::Restart] {
            for _ in 0..ATTEMPTS {
                assert_eq!(points.take(cause, &[], random).len(), 60);
            }
            assert_eq!(points.take(cause, &[], random).len(), AT_ONCE);
        }
    }

    #[test]
    fn a_point_is_armed_only_with_the_settings_under_which_it_was_seen() {
        let (mut points, random) = (seen(1), &mut Random::seed_from_u64(0));
        let stress = ["snapshots=10".to_string()];
        points.observe(&[CrashPoint::new("snapshot", Call::Rename, 2)], &[], &stress);
        assert_eq!(points.take(Cause::Recovery, &[], random).len(), 2);
        assert_eq!(points.take(Cause::Recovery, &stress, random).len(), 4);
        let armed = [(); 5].map(|()| points.take(Cause::CatchUp, &stress, random).len());
        assert_eq!(armed, [2, 2, 2, 2, 4], "a catch-up begins with the snapshot");
    }
}
