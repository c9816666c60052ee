//! Episodes: the fault phases between two recoveries of the cluster. Each is built around one fault by
//! one [`Pattern`].

use std::time::Duration;

use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};

use super::faults::{Family, Random, Variant, millis};
use super::menu::Menu;
use super::novelty::Novelty;
use super::services;
use crate::faults::admin::TRANSFER_LEADER;
use crate::faults::{Choice, FaultSpec, FaultTarget, NodeState, Trigger, TriggerEvent};
use crate::plan::in_yaml;
use crate::plan::search_space::{AUDIT_PHASES, SearchSpace, parse_fault};
use crate::spec::{Partition, PhaseSpec};
use crate::store::CrashPoint;

const SECOND: Duration = Duration::from_secs(1);
/// A fault that is meant to cause a failover lasts at least this long, unless the target needs less.
const LONG: Duration = Duration::from_secs(5);
/// The least time between two episodes. The run extends it until the cluster has recovered.
pub const REST: PhaseSpec = PhaseSpec::Healthy { length: Duration::from_millis(500) };
/// A point with fewer calls in a whole run is unlikely to occur unless something provokes it.
const FREQUENT: u64 = 100;
/// Rare points in one episode.
const ARMED: usize = 4;
/// The most services that one backlog episode pauses in turn.
const PAUSED: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pattern {
    /// Phases of an audit schedule.
    Audit,
    Alone,
    /// During another fault.
    Overlap,
    /// With a second fault shortly after the heal.
    Recovery,
    /// Several times in quick succession.
    Burst,
    /// Exactly before or after a file operation.
    CrashPoint,
    /// While another service is paused, so that work for it has piled up.
    Backlog,
}

impl Pattern {
    /// The patterns for a fault, each with a weight.
    pub fn of(family: &Family, has_services: bool) -> Vec<(Pattern, u32)> {
        use Pattern::{Alone, Audit, Backlog, Burst, CrashPoint, Overlap, Recovery};
        match family.name {
            "kill" | "power-cut" if has_services => {
                vec![
                    (Backlog, 8),
                    (Alone, 5),
                    (Overlap, 2),
                    (Recovery, 1),
                    (Burst, 1),
                    (CrashPoint, 2),
                ]
            }
            "kill" => vec![(Audit, 1), (Overlap, 3), (Recovery, 2), (Burst, 5), (CrashPoint, 6)],
            "power-cut" => {
                vec![(Alone, 5), (Overlap, 1), (Recovery, 1), (Burst, 4), (CrashPoint, 6)]
            }
            "partition" => vec![(Audit, 3), (Alone, 6), (Overlap, 2), (Recovery, 2), (Burst, 1)],
            "admin" => vec![(Audit, 5), (Overlap, 3), (Recovery, 2)],
            _ => vec![(Audit, 4), (Alone, 3), (Overlap, 2), (Recovery, 2)],
        }
    }
}

/// Draws the episodes of one run.
pub struct Episodes<'a> {
    pub space: &'a SearchSpace,
    pub menu: &'a Menu,
    /// The faults of this run.
    pub subset: &'a [&'static Family],
    pub points: &'a [CrashPoint],
    pub novelty: &'a mut Novelty,
    pub random: &'a mut Random,
}

impl Episodes<'_> {
    /// `None` if the pattern does not apply, or the target does not accept what was drawn.
    pub fn draw(&mut self, family: &Family, pattern: Pattern) -> Option<Vec<PhaseSpec>> {
        let mut phases = match pattern {
            Pattern::Audit => self.audit(family)?,
            Pattern::Alone => self.alone(family)?,
            Pattern::Overlap => vec![self.overlap(family)?],
            Pattern::Recovery => self.recovery(family)?,
            Pattern::Burst => vec![self.burst(family)?],
            Pattern::CrashPoint => vec![self.crash_points(family)?],
            Pattern::Backlog => self.backlog(family)?,
        };
        if family.name == "power-cut" && self.menu.has("disk") && self.random.random_bool(0.7) {
            phases = phases.iter().map(|phase| self.on_slow_disks(phase)).collect::<Option<_>>()?;
        }
        phases.extend(self.provoking_operation());
        self.space.fault_rejection(&phases).is_none().then_some(phases)
    }

    fn fault(&mut self, name: &str) -> Option<FaultSpec> {
        let describe = |it: &Variant| (format!("{name}: {} {:?}", it.value, it.service), it.weight);
        let variants = self.menu.variants(name);
        self.novelty.choose(&variants, describe, self.random)?.draw(self.space, self.random)
    }

    fn has_driver(&self) -> bool {
        self.space.plan.target.driver.is_some()
    }

    /// Another fault of the run's subset. A membership change needs a working cluster to begin.
    fn partner(&mut self) -> Option<FaultSpec> {
        let others: Vec<_> = self.subset.iter().filter(|it| it.name != "member").collect();
        let name = others.choose_weighted(self.random, |family| family.weight).ok()?.name;
        self.fault(name)
    }

    /// Too short to be noticed, about as long as a timeout, or long enough for a failover.
    fn length(&mut self, fault: &FaultSpec) -> Duration {
        let allowance = match self.has_driver() {
            true => self.space.failover_allowance().min(LONG).as_millis() as u64,
            false => LONG.as_millis() as u64,
        };
        let is_outage = matches!(fault.target, FaultTarget::Nodes(Choice::All | Choice::Majority));
        let (short, medium, long) = ((100, 900), (1500, 3000), (allowance, allowance * 3 / 2));
        let weights = match fault.fault.as_str() {
            "admin" | "restart" => [1, 0, 0],
            "kill" | "power-cut" | "stop" if is_outage => [1, 0, 0],
            "kill" | "power-cut" | "stop" => [2, 2, 1],
            "partition" | "pause" => [0, 1, 3],
            _ => [0, 1, 0],
        };
        let ranges: Vec<_> = [short, medium, long].into_iter().zip(weights).collect();
        let ((least, most), _) =
            ranges.choose_weighted(self.random, |it| it.1).unwrap_or(&ranges[0]);
        millis(*least.max(&100), *most.max(&100), self.random)
    }

    /// The fault with a start and a random length, and its end.
    fn starting(&mut self, mut fault: FaultSpec, from: Duration) -> (FaultSpec, Duration) {
        let length = self.length(&fault);
        fault.timing.from = from;
        fault.timing.lasts = if fault.is_brief() { Duration::ZERO } else { length };
        (fault, from + length)
    }

    fn audit(&mut self, family: &Family) -> Option<Vec<PhaseSpec>> {
        let is_usable = |phase: &&PhaseSpec| {
            let faults = phase.faults();
            self.has_driver()
                && faults.iter().any(|fault| fault.fault == family.name)
                && faults.iter().all(|fault| self.menu.has(&fault.fault))
        };
        // A schedule that repeats a phase does so because the bug it is after is a race.
        let mut starts: Vec<(PhaseSpec, usize)> = Vec::new();
        for phase in AUDIT_PHASES.iter().filter(is_usable).cloned() {
            match starts.last_mut().filter(|(last, _)| *last == phase) {
                Some((_, count)) => *count += 1,
                None => starts.push((phase, 1)),
            }
        }
        let describe =
            |(phase, count): &(PhaseSpec, usize)| (phase.faults_in_words(), *count as u32);
        let (mut phase, count) = self.novelty.choose(&starts, describe, self.random)?.clone();
        let faults = phase.faults().to_vec();
        let limit = match faults.iter().any(|fault| !fault.timing.rolling.is_zero()) {
            true => phase.length(),
            false => phase.length().min(self.space.failover_allowance() + 2 * SECOND),
        };
        phase.set_lengths(limit, limit);
        let is_failover = |it: &FaultSpec| {
            it.timing.until.as_ref().is_some_and(|it| it.event == TriggerEvent::WriteElsewhere)
        };
        let most = match faults.iter().any(is_failover) {
            true => (2 * LONG).div_duration_f64(limit).round().max(1.0) as usize,
            false => 4,
        };
        Some(repeated(&phase, count.min(most)))
    }

    fn alone(&mut self, family: &Family) -> Option<Vec<PhaseSpec>> {
        let mut fault = self.fault(family.name)?;
        let (mut length, allowance) = (self.length(&fault), self.space.failover_allowance());
        // Where a failover takes longer than a long fault, the fault waits for it.
        if length >= LONG && allowance > LONG && self.has_driver() {
            let plus = millis(500, 3000, self.random);
            fault.timing.until = Some(Trigger { event: TriggerEvent::WriteElsewhere, plus });
            length = allowance + plus;
        }
        // The return of a deposed leader is a race, and each repetition deposes the next one.
        let deposes = fault.shape() == Some(&Partition::IsolatePrimary) && length >= allowance;
        let count = if deposes && allowance <= LONG { self.random.random_range(2..=3) } else { 1 };
        Some(repeated(&PhaseSpec::of_faults([fault], length), count))
    }

    fn overlap(&mut self, family: &Family) -> Option<PhaseSpec> {
        let fault = self.fault(family.name)?;
        let partner = self.partner()?;
        // A brief fault cannot be the background, and a membership change must not be disturbed at its
        // start or its end.
        let is_member = fault.fault == "member";
        let (mut outer, inner) = match is_member || partner.is_brief() {
            true => (fault, partner),
            false => (partner, fault),
        };
        let margin = if is_member { 2 * SECOND } else { Duration::ZERO };
        let from = margin + millis(100, 1200, self.random);
        let (mut inner, end) = self.starting(inner, from);
        let is_fixed = self.random.random_bool(0.7);
        (outer.timing.fixed_roles, inner.timing.fixed_roles) = (is_fixed, is_fixed);
        Some(PhaseSpec::of_faults([outer, inner], end + margin + millis(0, 1000, self.random)))
    }

    fn recovery(&mut self, family: &Family) -> Option<Vec<PhaseSpec>> {
        let fault = self.fault(family.name)?;
        let mut second = self.partner()?;
        let gap = millis(20, 900, self.random);
        if fault.fault == "member" {
            // The phase ends when the node has been added again.
            let first = PhaseSpec::of_faults([fault.clone()], self.length(&fault));
            let (second, end) = self.starting(second, gap);
            return Some(vec![first, PhaseSpec::of_faults([second], end)]);
        }
        if let (FaultTarget::Nodes(_), FaultTarget::Nodes(_)) = (&fault.target, &second.target)
            && second.kind().is_some_and(|kind| kind.leaves == NodeState::Ended)
            && fault.fault != "admin"
            && self.random.random_bool(0.6)
        {
            second.target = fault.target.clone();
        }
        let (mut first, end) = self.starting(fault, Duration::ZERO);
        // What follows a brief fault should interrupt it.
        let from = if first.is_brief() { gap / 4 } else { end + gap };
        let (mut second, end) = self.starting(second, from);
        (first.timing.fixed_roles, second.timing.fixed_roles) = (true, true);
        Some(vec![PhaseSpec::of_faults([first, second], end)])
    }

    /// Roles are fixed, because there may be no leader between the faults.
    fn burst(&mut self, family: &Family) -> Option<PhaseSpec> {
        let length = millis(4000, 7000, self.random) + self.space.failover_allowance() / 2;
        let longest_gap = *[700, 2000].choose(self.random)?;
        let (mut faults, mut from) = (Vec::new(), Duration::ZERO);
        loop {
            let mut fault = self.fault(family.name)?;
            (fault.timing.from, fault.timing.lasts) = (from, millis(100, 900, self.random));
            fault.timing.fixed_roles = true;
            let end = from + fault.timing.lasts;
            faults.push(fault);
            from = end + millis(100, longest_gap, self.random);
            if from >= length {
                return Some(PhaseSpec::of_faults(faults, end));
            }
        }
    }

    /// Which services hold the backlog is unknown, so the fault often hits all that are not paused.
    fn backlog(&mut self, family: &Family) -> Option<Vec<PhaseSpec>> {
        let mut groups = services::groups(&self.space.plan.target.nodes.topology());
        if groups.len() < 2 || !self.menu.has("pause") {
            return None;
        }
        groups.shuffle(self.random);
        let mut phases = Vec::new();
        for paused in 0..groups.len().min(PAUSED) {
            let mut others = groups.clone();
            let pause = FaultSpec::on_nodes("pause", Choice::Nodes(others.remove(paused)));
            let nodes = match self.random.random_bool(0.75) {
                true => others.concat(),
                false => others.choose(self.random)?.clone(),
            };
            let mut crash = FaultSpec::on_nodes(family.name, Choice::Nodes(nodes));
            (crash.timing.from, crash.timing.lasts) = (millis(1500, 2500, self.random), SECOND / 2);
            let length = crash.timing.from + SECOND;
            phases.extend([REST, PhaseSpec::of_faults([pause, crash], length)]);
        }
        Some(phases.split_off(1))
    }

    /// A rare call may not occur at all, so several are armed at once. Most belong to maintenance, a
    /// shutdown or a start, which the episode provokes.
    fn crash_points(&mut self, family: &Family) -> Option<PhaseSpec> {
        let (point, crash) = self.crash_at(family, |_| true)?;
        if point.count >= FREQUENT {
            return Some(PhaseSpec::of_faults([crash], SECOND));
        }
        let mut faults = vec![crash];
        for _ in 1..ARMED {
            let (_, crash) = self.crash_at(family, |point| point.count < FREQUENT)?;
            faults.extend((!faults.contains(&crash)).then_some(crash));
        }
        let operations = self.space.admin_operations().into_iter();
        let maintenance = operations.filter(|it| self.menu.has("admin") && *it != TRANSFER_LEADER);
        let restart = self.menu.has("restart").then(|| "restart: one".to_string());
        let mut from = Duration::ZERO;
        for cause in maintenance.map(|it| format!("admin: {it}, node: one")).chain(restart) {
            from += SECOND / 3;
            let mut cause = parse_fault(&cause)?;
            cause.timing.from = from;
            faults.push(cause);
        }
        Some(PhaseSpec::of_faults(faults, from + 2 * SECOND))
    }

    fn crash_at(
        &mut self,
        family: &Family,
        is_wanted: fn(&CrashPoint) -> bool,
    ) -> Option<(CrashPoint, FaultSpec)> {
        let points = self.points.iter().filter(|point| is_wanted(point));
        let edges: Vec<_> = points.flat_map(|it| [(it, "before"), (it, "after")]).collect();
        let describe =
            |(point, at): &(&CrashPoint, &str)| (format!("{at} {} {}", point.call, point.file), 1);
        let &(point, at) = self.novelty.choose(&edges, describe, self.random)?;
        let nth = if point.count < FREQUENT { 1 } else { self.random.random_range(1..=3) };
        let nodes = if self.has_driver() { &["one", "one", "all"][..] } else { &["all"] };
        let (nodes, file) = (nodes.choose(self.random)?, in_yaml(&point.file));
        let crash = parse_fault(&format!(
            "{}: {nodes}, when: {{ file: {file}, call: {}, at: {at}, nth: {nth} }}, for: 300ms",
            family.name, point.call
        ))?;
        Some((point.clone(), crash))
    }

    /// Half of the episodes end in the `admin` operation that most bugs of the data type need.
    fn provoking_operation(&mut self) -> Option<PhaseSpec> {
        let operation = self.space.plan.workload.data_type.features().provoking_admin_operation?;
        let applies = self.menu.has("admin") && self.space.admin_operations().contains(&operation);
        let fault = parse_fault(&format!("admin: {operation}"))
            .filter(|_| applies && self.random.random())?;
        Some(PhaseSpec::of_faults([fault], SECOND / 5))
    }

    /// The simulated disk syncs at once. With the latency of a real one, a power cut can fall between a
    /// response and the sync that should have come before it.
    fn on_slow_disks(&mut self, phase: &PhaseSpec) -> Option<PhaseSpec> {
        if !phase.is_fault() {
            return Some(phase.clone());
        }
        let latency = ["10ms", "20ms", "50ms"].choose(self.random)?;
        let mut slow = parse_fault(&format!("disk: {{ node: all, slow: {latency} }}"))?;
        slow.timing.fixed_roles = phase.has_fixed_roles();
        let mut faults = phase.faults().to_vec();
        faults.iter_mut().for_each(|fault| fault.timing.from += SECOND / 2);
        faults.push(slow);
        Some(PhaseSpec::of_faults(faults, phase.length() + SECOND / 2))
    }
}

fn repeated(phase: &PhaseSpec, count: usize) -> Vec<PhaseSpec> {
    (0..count).flat_map(|_| [REST, phase.clone()]).skip(1).collect()
}
