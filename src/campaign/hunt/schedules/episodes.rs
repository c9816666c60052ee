//! Episodes: the fault phases between two recoveries of the cluster, built for a [`Goal`].

use std::ops::Range;
use std::time::Duration;

use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use splitbrain_faults::{Choice, FaultSpec, FaultTarget, NodeState, Trigger, TriggerEvent};
use splitbrain_plan::search_space::{SearchSpace, parse_fault};
use splitbrain_spec::{Partition, PhaseSpec, Topology};

use super::crash_points::CrashPoints;
use super::effects::{DEGRADES, DEPOSES, ENDS_PROCESS, Effect, FAILS_WRITES, OUTAGE};
use super::faults::{Random, Variant, Victim, millis};
use super::goal::{Goal, Pattern, Role, Source, State};
use super::menu::Menu;
use super::novelty::Novelty;
use super::scale::{Scale, in_steps};
use super::services;

const SECOND: Duration = Duration::from_secs(1);
/// The least time between two episodes. The run extends it until the cluster has recovered.
const REST: PhaseSpec = PhaseSpec::healthy(Duration::from_millis(100));
/// The length of a phase whose fault has no duration.
const MOMENT: Duration = Duration::from_millis(200);
/// The most services that one backlog episode pauses in turn.
const PAUSED: usize = 4;
/// The pauses of one sweep.
const PAUSES: u32 = 4;
/// In seconds. The pauses for a client under test grow geometrically from one second to this.
const LONGEST_CLIENT_PAUSE: f64 = 4.0;

/// Draws the episodes of one run.
pub struct Episodes<'a> {
    pub space: &'a SearchSpace,
    pub topology: &'a Topology,
    pub menu: &'a Menu,
    pub scale: &'a Scale,
    /// The stress settings of the run.
    pub stress: &'a [String],
    pub crash_points: &'a mut CrashPoints,
    pub novelty: &'a mut Novelty,
    pub random: &'a mut Random,
}

/// What the faults of an episode share.
pub struct Scene {
    /// Each pattern begins with the most common variants.
    pattern: Pattern,
    pub victim: Victim,
    /// The goal's variant, until it is used.
    main: Option<Variant>,
    /// The variant of the latest fault.
    last: Option<Variant>,
}

impl Scene {
    fn hit_leader(&self) -> bool {
        self.victim == Victim::Leader && self.last.as_ref().is_some_and(Variant::hits_victim)
    }
}

impl Episodes<'_> {
    /// An episode and the rest after it. `None` if the goal does not apply, or the target does not accept
    /// what was drawn.
    pub fn draw(&mut self, goal: &Goal) -> Option<Vec<PhaseSpec>> {
        let mut phases = match &goal.source {
            Source::Audit { phase, is_scaled, .. } => vec![self.of_audit(phase, *is_scaled)],
            _ => self.of_pattern(goal)?,
        };
        phases.extend(self.provoking_operation());
        phases.push(self.rest_after(&phases));
        let is_allowed = phases.iter().all(|phase| self.menu.has_all(phase));
        (is_allowed && self.space.fault_rejection(&phases).is_none()).then_some(phases)
    }

    fn of_pattern(&mut self, goal: &Goal) -> Option<Vec<PhaseSpec>> {
        let (pattern, main) = (goal.pattern, goal.variant().cloned());
        let scene = &mut Scene { pattern, victim: self.victim(goal)?, last: main.clone(), main };
        Some(match pattern {
            Pattern::In(_, Effect::Truncation) => vec![self.truncation(scene)?],
            Pattern::In(state, effect) => vec![self.in_state(state, effect, scene)?],
            Pattern::Prolonged(effect) => vec![self.alone(effect, scene)?],
            Pattern::During(error, crash) | Pattern::After(error, crash)
                if pattern.crashes_on_failing_disk() =>
            {
                vec![self.failing_disk(error, crash, scene)?]
            }
            Pattern::Repeated(Effect::Isolation) => self.successive_leaders(scene)?,
            Pattern::Repeated(Effect::Pause) => vec![self.sweep(scene)?],
            Pattern::Repeated(effect) => vec![self.burst(effect, scene)?],
            Pattern::During(Effect::Membership, effect) => vec![self.reconfigured(effect, scene)?],
            Pattern::During(outer, inner) => self.during(outer, inner, scene)?,
            Pattern::After(first, second) => self.after(first, second, scene)?,
            Pattern::Backlog(effect) => self.backlog(effect)?,
            Pattern::CrashPoints(cause, effect) => vec![self.at_crash_points(cause, effect)?],
            Pattern::Audit(_) => return None,
        })
    }

    /// A new member gets time to join. If it crashed before that, it would restart as the old one.
    fn rest_after(&mut self, phases: &[PhaseSpec]) -> PhaseSpec {
        let since_rest = phases.iter().rev().take_while(|phase| phase.is_fault());
        let mut kinds = since_rest.flat_map(PhaseSpec::faults).filter_map(FaultSpec::kind);
        match kinds.any(|kind| kind.leaves == NodeState::Outside) {
            true => PhaseSpec::healthy(self.scale.steps(1.0, 1.5, self.random)),
            false => REST,
        }
    }

    /// If the main fault hits the whole cluster, the others hit the leader.
    fn victim(&mut self, goal: &Goal) -> Option<Victim> {
        use Effect::{Maintenance, Membership};
        match (goal.pattern, goal.role) {
            // Healthy replicas would hide what one node has lost.
            (Pattern::During(first, _) | Pattern::After(first, _), Role::Cluster)
                if first.is(FAILS_WRITES) =>
            {
                Some(Victim::All)
            }
            _ if !self.space.has_leader() => self.any_node(),
            // A target without failover cannot lose its leader.
            (Pattern::In(State::Steady, Membership), Role::Leader)
                if !self.scale.has_failed_over() =>
            {
                None
            }
            (Pattern::After(Membership, _) | Pattern::During(_, Maintenance), _)
            | (_, Role::Follower) => Some(Victim::Follower),
            _ => Some(Victim::Leader),
        }
    }

    fn any_node(&mut self) -> Option<Victim> {
        self.topology.selectable().choose(self.random).cloned().map(Victim::Node)
    }

    /// Without timing.
    fn fault(&mut self, effect: Effect, scene: &mut Scene) -> Option<FaultSpec> {
        let variant =
            scene.main.take_if(|it| it.effect == effect).or_else(|| self.variant(effect, scene))?;
        scene.last.insert(variant).draw(self.topology, &scene.victim, self.scale, self.random)
    }

    /// It mostly hits the same service as the scene's fault before it.
    fn variant(&mut self, effect: Effect, scene: &Scene) -> Option<Variant> {
        let mut variants = self.menu.variants(effect);
        if let Some(last) = &scene.last
            && variants.iter().any(|it| it.service == last.service)
            && self.random.random_bool(0.7)
        {
            variants.retain(|it| it.service == last.service);
        }
        let describe = |it: &&Variant| {
            (format!("{:?} {}: {} {:?}", scene.pattern, it.name, it.value, it.service), it.weight)
        };
        self.novelty.choose(&variants, describe, self.random).copied().cloned()
    }

    /// A fault that begins at `from` and ends by itself, and the latest time of that end.
    pub(crate) fn timed(
        &mut self,
        effect: Effect,
        scene: &mut Scene,
        from: Duration,
    ) -> Option<(FaultSpec, Duration)> {
        let mut fault = self.fault(effect, scene)?;
        let (scale, random, workload) = (self.scale, &mut *self.random, &self.space.plan.workload);
        fault.timing.from = from;
        if fault.is_brief() {
            return Some((fault, from + MOMENT));
        }
        let is_prolonged = matches!(scene.pattern, Pattern::Prolonged(_));
        let is_total = matches!(fault.target, FaultTarget::Nodes(Choice::All | Choice::Majority));
        let needs_no_failover = is_total || scene.victim == Victim::Follower;
        let is_quick =
            effect.is(ENDS_PROCESS) && !is_prolonged && (needs_no_failover || random.random());
        let is_on_service = scene.last.as_ref().is_some_and(|variant| variant.service.is_some());
        fault.timing.lasts = match effect {
            _ if is_quick => millis(100, 300, random),
            _ if effect.is(OUTAGE) => {
                let mut plus = match is_prolonged {
                    true => scale.steps(3.0, 5.0, random).max(3 * SECOND),
                    false => scale.steps(0.3, 0.7, random),
                };
                // A lease must expire while its holder still has the lock.
                for locks in self.space.workloads().filter(|it| it.data_type.is_held()) {
                    plus = plus.max(locks.hold / 2);
                }
                if scene.hit_leader() && workload.clients > 0 {
                    fault.timing.until = Some(Trigger::new(TriggerEvent::WriteElsewhere, plus));
                    return Some((fault, from + scale.limit() + plus));
                }
                scale.failovers(1.0, 1.3, random) + plus
            }
            // An application's test sends few requests, and few of their messages confirm a commit.
            Effect::LostResponses | Effect::HttpErrors if is_on_service && fault.is_link() => {
                millis(8000, 10_000, random)
            }
            // A pool that leaks a connection at some of the errors takes a while to run dry.
            Effect::LostResponses | Effect::HttpErrors if self.space.tests_client() => {
                millis(4000, 5000, random)
            }
            _ if effect.is(FAILS_WRITES) => millis(400, 700, random),
            Effect::Stall => scale.failovers(3.0, 3.5, random),
            _ => scale.steps(1.2, 1.6, random).max(SECOND),
        };
        let end = from + fault.timing.lasts;
        Some((fault, end))
    }

    pub(crate) fn alone(&mut self, effect: Effect, scene: &mut Scene) -> Option<PhaseSpec> {
        let (mut fault, end) = self.timed(effect, scene, Duration::ZERO)?;
        fault.timing.lasts = Duration::ZERO;
        Some(PhaseSpec::of_faults([fault], end))
    }

    fn during(
        &mut self,
        outer: Effect,
        inner: Effect,
        scene: &mut Scene,
    ) -> Option<Vec<PhaseSpec>> {
        if inner.is(DEGRADES) {
            let (first, end) = self.timed(outer, scene, Duration::ZERO)?;
            let mut second = background(self.fault(inner, scene)?, Duration::ZERO)?;
            second.timing.from = millis(10, 50, self.random);
            return (!first.is_brief()).then(|| vec![on_same_nodes(vec![first, second], end)]);
        }
        // Time for the outer fault to take hold, and to hide the inner one's heal.
        let margin = match outer {
            Effect::LateMessages => millis(700, 1000, self.random),
            _ => millis(400, 600, self.random),
        };
        let mut faults = vec![background(self.fault(outer, scene)?, margin)?];
        let mut from = if inner == Effect::Pause { Duration::ZERO } else { margin };
        let mut end = from;
        if inner == Effect::Maintenance && scene.victim == Victim::Follower {
            scene.victim = Victim::Leader;
        }
        for _ in 0..if inner == Effect::Maintenance { 3 } else { 1 } {
            let (fault, own_end) = self.timed(inner, scene, from)?;
            // The phase ends early, but an admin operation may take as long as a failover.
            end = if fault.is_brief() { from + self.scale.limit() } else { own_end };
            from = own_end;
            faults.push(fault);
        }
        let phase = on_same_nodes(faults, end + margin);
        // A handover takes a moment, and the operations that overlap it are few.
        Some(if inner == Effect::Handover { vec![phase.clone(), REST, phase] } else { vec![phase] })
    }

    fn after(
        &mut self,
        first: Effect,
        second: Effect,
        scene: &mut Scene,
    ) -> Option<Vec<PhaseSpec>> {
        let mut phases = vec![self.alone(first, scene)?];
        if first == Effect::Membership {
            phases.push(self.rest_after(&phases));
        }
        let may_lack_leader = first.is(ENDS_PROCESS) || first.is(FAILS_WRITES);
        if may_lack_leader && !matches!(scene.victim, Victim::Node(_)) {
            scene.victim = self.any_node()?;
        }
        let gap = millis(20, if first.is(DEPOSES) { 400 } else { 100 }, self.random);
        let (mut fault, end) = self.timed(second, scene, gap)?;
        if may_lack_leader && fault.needs_primary(self.topology.all()) {
            return None;
        }
        // The roles are those at the heal.
        fault.timing.fixed_roles = true;
        phases.push(PhaseSpec::of_faults([fault], end));
        Some(phases)
    }

    /// The crash comes just before the disk works again, or after a few more writes.
    fn failing_disk(
        &mut self,
        error: Effect,
        crash: Effect,
        scene: &mut Scene,
    ) -> Option<PhaseSpec> {
        let (error, healed) = self.timed(error, scene, Duration::ZERO)?;
        let from = match scene.pattern {
            Pattern::During(..) => healed - MOMENT / 2,
            _ => healed + millis(100, 400, self.random),
        };
        let (crash, end) = self.timed(crash, scene, from)?;
        Some(on_same_nodes(vec![error, crash], end))
    }

    /// Removes the largest minority, so that the majorities of the two configurations differ most. These are
    /// the last nodes, because a fixed primary is the first.
    fn reconfigured(&mut self, effect: Effect, scene: &mut Scene) -> Option<PhaseSpec> {
        let nodes = self.topology.database();
        let (members, removed) =
            nodes.split_at(nodes.len() - (nodes.len().saturating_sub(1) / 2).max(1));
        let mut faults =
            vec![parse_fault(&format!("member: {{ remove: {} }}", services::list(removed)))?];
        // A change must not be disturbed at its start or its end.
        let margin = self.scale.steps(0.6, 0.8, self.random).max(SECOND / 2) * removed.len() as u32;
        let mut end = margin;
        if effect == Effect::Isolation && self.menu.has("partition") {
            // The removed nodes give each member in turn a majority of the old configuration.
            for member in members.iter().take(3) {
                let others = members.iter().filter(|other| *other != member).cloned().collect();
                let side = [std::slice::from_ref(member), removed].concat();
                let mut partition = FaultSpec::partition(Partition::Groups(vec![side, others]));
                let length = self.scale.failovers(1.5, 1.7, self.random);
                (partition.timing.from, partition.timing.lasts) = (end, length);
                faults.push(partition);
                end += length;
            }
        } else {
            scene.victim = Victim::Node(members.choose(self.random)?.clone());
            let (fault, own_end) = self.timed(effect, scene, margin)?;
            faults.push(fault);
            end = own_end;
        }
        Some(PhaseSpec::of_faults(faults, end + SECOND / 2))
    }

    /// Each leader is isolated before it has done much, and its predecessor returns at that moment.
    fn successive_leaders(&mut self, scene: &mut Scene) -> Option<Vec<PhaseSpec>> {
        let mut phases = Vec::new();
        for _ in 0..3 {
            let mut phase = self.alone(Effect::Isolation, scene)?;
            let events = [TriggerEvent::NewLeader, TriggerEvent::WriteElsewhere];
            let event = events.choose(self.random)?.clone();
            let trigger = Trigger::new(event, millis(0, 100, self.random));
            phase.change_faults(|it| {
                it.timing.until = it.timing.until.take().map(|_| trigger.clone())
            });
            phases.push(phase);
            if scene.victim != Victim::Leader {
                scene.victim = self.any_node()?;
            }
        }
        Some(phases)
    }

    /// Pauses of increasing length up to the failover time, so that one just exceeds any timeout in between. For a
    /// client under test, they span the usual timeouts of libraries instead.
    fn sweep(&mut self, scene: &mut Scene) -> Option<PhaseSpec> {
        let (mut faults, mut from) = (Vec::new(), Duration::ZERO);
        let (pause, offset) = (self.fault(Effect::Pause, scene)?, self.random.random::<f64>());
        for number in 0..PAUSES {
            let position = (f64::from(number) + offset) / f64::from(PAUSES);
            let share = 0.4 + 0.5 * position;
            let mut pause = pause.clone();
            pause.timing.from = from;
            pause.timing.lasts = match self.space.tests_client() {
                true => in_steps(SECOND.mul_f64(LONGEST_CLIENT_PAUSE.powf(position))),
                false => self.scale.failovers(share, share, self.random),
            };
            from += pause.timing.lasts + millis(300, 400, self.random);
            faults.push(pause);
        }
        Some(on_same_nodes(faults, from))
    }

    /// Crashes that fall into the recovery from the one before. There may be no leader to select.
    fn burst(&mut self, effect: Effect, scene: &mut Scene) -> Option<PhaseSpec> {
        let length = self.scale.failovers(2.5, 3.5, self.random);
        let (mut faults, mut from) = (Vec::new(), Duration::ZERO);
        loop {
            scene.victim = self.any_node()?;
            let mut fault = self.fault(effect, scene)?;
            let end = from + millis(100, 400, self.random);
            fault.timing.from = from;
            fault.timing.lasts = if fault.is_brief() { Duration::ZERO } else { end - from };
            faults.push(fault);
            from = end + self.scale.steps(0.1, 0.8, self.random);
            if from >= length {
                return Some(PhaseSpec::of_faults(faults, end));
            }
        }
    }

    /// Of a node that is down, so that it reads the shortened file when it starts.
    fn truncation(&mut self, scene: &mut Scene) -> Option<PhaseSpec> {
        let mut truncation = self.fault(Effect::Truncation, scene)?;
        let mut kill = FaultSpec::on_nodes("kill", Choice::One);
        (kill.target, truncation.timing.from) = (truncation.target.clone(), MOMENT);
        Some(on_same_nodes(vec![kill, truncation], 2 * MOMENT))
    }

    /// Which services hold the backlog is unknown, so the fault often hits all that are not paused.
    fn backlog(&mut self, effect: Effect) -> Option<Vec<PhaseSpec>> {
        let name = if effect == Effect::PowerLoss { "power-cut" } else { "kill" };
        let mut groups = services::groups(self.topology);
        groups.shuffle(self.random);
        let mut phases = Vec::new();
        for paused in 0..groups.len().min(PAUSED) {
            let mut others = groups.clone();
            let pause = FaultSpec::on_nodes("pause", Choice::Nodes(others.remove(paused)));
            let nodes = match self.random.random_bool(0.75) {
                true => others.concat(),
                false => others.choose(self.random)?.clone(),
            };
            let mut crash = FaultSpec::on_nodes(name, Choice::Nodes(nodes));
            (crash.timing.from, crash.timing.lasts) = (millis(1500, 2500, self.random), SECOND / 2);
            let length = crash.timing.from + SECOND;
            phases.extend([REST, PhaseSpec::of_faults([pause, crash], length)]);
        }
        Some(phases.split_off(1))
    }

    /// Half of the episodes end in the `admin` operation that most bugs of a data type need.
    fn provoking_operation(&mut self) -> Option<PhaseSpec> {
        let features = self.space.workloads().map(|it| it.data_type.features());
        let operation = features.filter_map(|it| it.provoking_admin_operation).min()?;
        let applies = self.menu.has("admin") && self.space.admin_operations().contains(&operation);
        let fault = parse_fault(&format!("admin: {operation}"))
            .filter(|_| applies && self.random.random())?;
        Some(PhaseSpec::of_faults([fault], MOMENT))
    }
}

/// The fault, until `plus` after the others of its phase have ended. `None` if it has no duration.
fn background(mut fault: FaultSpec, plus: Duration) -> Option<FaultSpec> {
    fault.timing.until = Some(Trigger::new(TriggerEvent::OthersEnd, plus));
    (!fault.is_brief()).then_some(fault)
}

/// A phase in which each role means one node throughout.
pub fn on_same_nodes(mut faults: Vec<FaultSpec>, length: Duration) -> PhaseSpec {
    faults.iter_mut().for_each(|fault| fault.timing.fixed_roles = true);
    PhaseSpec::of_faults(faults, length)
}

/// A fault in the syntax of a workload, from this offset on and without an end of its own.
pub fn fault_at(fault: &str, from: Duration) -> Option<FaultSpec> {
    fault_during(fault, from..from)
}

/// A fault in the syntax of a workload, between these offsets.
pub fn fault_during(fault: &str, time: Range<Duration>) -> Option<FaultSpec> {
    let mut fault = parse_fault(fault)?;
    (fault.timing.from, fault.timing.lasts) = (time.start, time.end - time.start);
    Some(fault)
}
