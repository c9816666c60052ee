//! From a case that shows something to the smallest that still does. What a run comes to is asked of
//! whoever makes the runs.

use std::ops::Range;
use std::time::Duration;

use splitbrain_checkers::history::{Event, Name};
use splitbrain_faults::{Choice, FaultRecord, FaultSpec, FaultTarget, TriggerEvent, Unverified};
use splitbrain_spec::{Partition, PhaseSpec, RunSpec, WorkloadSpec};

use super::nodes::with_nodes;

/// No phase becomes shorter.
const SHORTEST: Duration = Duration::from_secs(1);
/// The most planned time of all copies of the episodes.
const LONGEST_REPETITION: Duration = Duration::from_secs(180);
/// The most episodes of other runs that are tried for a finding.
const REPEATS_TRIED: usize = 3;

/// What is run: a workload, on a cluster of these nodes.
#[derive(Debug, Clone, PartialEq)]
pub struct Case {
    pub workload: WorkloadSpec,
    pub nodes: Vec<Name>,
    /// `NAME=VALUE` of the stress settings that the seed drew.
    pub stress: Vec<String>,
    /// A command needs the healthy phases for its setup and its final checks, so they keep their length.
    pub has_command: bool,
}

impl Case {
    pub fn of(plan: &RunSpec) -> Case {
        let nodes = plan.target.nodes.topology().selectable().to_vec();
        let has_command = plan.command.is_some();
        Case { workload: plan.workload.clone(), nodes, stress: Vec::new(), has_command }
    }

    /// Removes the episodes that a run which ended early never began. `marks` are its nemesis events. A
    /// later fault could repair what the run has found.
    pub fn keep_played(&mut self, marks: &[Event]) {
        let is_healthy = |mark: &&Event| mark.f.as_str() == "healthy";
        let is_fault = |mark: &Event| ["fault", "partition"].contains(&mark.f.as_str());
        // Without any fault, the lead-in alone would be too short to reproduce the finding.
        let Some(last) = marks.iter().rposition(is_fault) else { return };
        let rests = marks[..last].iter().filter(is_healthy).count();
        let phases = || self.workload.phases.iter().enumerate();
        let mut healthy = phases().filter(|(_, it)| matches!(it, PhaseSpec::Healthy { .. }));
        let Some((end, _)) = healthy.nth(rests) else { return };
        let later = phases().skip(end).filter(|(_, phase)| phase.is_fault());
        let later: Vec<usize> = later.map(|(number, _)| number).collect();
        if !later.is_empty() {
            without(&mut self.workload, &later);
        }
    }

    /// Removes the faults whose `when` trigger never fired, unless their phase has no other.
    /// `has_fired` takes the positions of a phase and of a fault in it.
    pub fn keep_fired(&mut self, has_fired: impl Fn(usize, usize) -> bool) {
        for (number, phase) in self.workload.phases.iter_mut().enumerate() {
            let faults = phase.faults().iter().enumerate();
            let kept = faults.filter(|(at, it)| it.timing.when.is_none() || has_fired(number, *at));
            let kept = Vec::from_iter(kept.map(|(_, fault)| fault.clone()));
            if !kept.is_empty() && kept.len() < phase.faults().len() {
                set_remaining(phase, kept);
            }
        }
    }

    /// Removes the disk faults that hit no call in any injection. They would make the run on a fixed store unknown.
    pub fn keep_effective(&mut self, records: &[FaultRecord]) {
        let is_idle = |fault: &FaultSpec| {
            let is_its = |it: &&FaultRecord| {
                it.fault == fault.fault && it.options.iter().eq(fault.options.iter())
            };
            let mut effects =
                records.iter().filter(is_its).map(FaultRecord::unverified_effect).peekable();
            effects.peek().is_some()
                && effects.all(|it| matches!(it, Some(Unverified::NoDiskCall { .. })))
        };
        for phase in &mut self.workload.phases {
            let (idle, kept): (Vec<_>, Vec<_>) = phase.faults().iter().cloned().partition(is_idle);
            if !idle.is_empty() && !kept.is_empty() {
                set_remaining(phase, kept);
            } else if !idle.is_empty() {
                // The phase still takes its time, because the failure may depend on that.
                *phase = PhaseSpec::healthy(phase.length());
            }
        }
    }

    /// The case with so many copies of its episodes, or without faults so many times as long. `None` if that
    /// would take too long, or a fault cannot be repeated.
    pub fn repeated(&self, copies: usize) -> Option<Case> {
        let mut case = self.clone();
        if copies == 1 {
            return Some(case);
        }
        let phases = &mut case.workload.phases;
        let start = phases.iter().position(PhaseSpec::is_fault).unwrap_or(0);
        let end = phases.iter().rposition(|phase| !phase.is_settle())?;
        let mut episodes = phases[start..=end].to_vec();
        episodes.extend(phases[end].is_fault().then_some(PhaseSpec::healthy(SHORTEST)));
        let length = episodes.iter().map(PhaseSpec::length).sum::<Duration>() * copies as u32;
        phases.splice(start..start, vec![episodes; copies - 1].concat());
        (length <= LONGEST_REPETITION && self.workload.faults().all(is_repeatable)).then_some(case)
    }

    pub fn without_faults(&self) -> Case {
        let mut case = self.clone();
        case.workload.phases.retain(|phase| !phase.is_fault());
        without(&mut case.workload, &[]);
        case
    }

    #[cfg(test)]
    pub fn new(workload: WorkloadSpec, nodes: Vec<Name>) -> Case {
        Case { workload, nodes, stress: Vec::new(), has_command: false }
    }

    /// The number of fault phases.
    pub fn steps(&self) -> usize {
        self.workload.phases.iter().filter(|phase| phase.is_fault()).count()
    }
}

/// Damage to data adds up: on a second node, it could make a correct cluster fail. The effect of a custom
/// command is unknown.
fn is_repeatable(fault: &FaultSpec) -> bool {
    let damages = ["wipe", "flip", "truncate"].iter().any(|it| fault.options.value(it).is_some());
    !damages && !fault.is_upgrade() && fault.fault != "run"
}

/// Makes a case smaller as long as `still_shows` says of the smaller one that it shows the same; it
/// answers `None` when there is no time for another question. `sizes` are the numbers of nodes that the
/// cluster can have, the least first.
pub fn shrink(
    mut found: Case,
    sizes: &[usize],
    still_shows: &mut dyn FnMut(&Case) -> Option<bool>,
) -> Case {
    'smaller: loop {
        for candidate in smaller(&found, sizes) {
            match still_shows(&candidate) {
                Some(true) => {
                    found = candidate;
                    continue 'smaller;
                }
                Some(false) => {}
                None => return found,
            }
        }
        return found;
    }
}

/// What to try first. `times` has the time of each phase in the failing run.
///
/// A violation that spans several faults most likely comes from the last or the first. Next come all of
/// them, and then also the fault before. Each is also tried with the leader in the place of a drawn node.
/// A violation before the first fault is tried without faults.
pub fn around(case: &Case, times: &[Range<Duration>], violation: &Range<Duration>) -> Vec<Case> {
    let phases = case.workload.phases.iter().zip(times).enumerate();
    let faults: Vec<(usize, &Range<Duration>)> = phases
        .filter(|(_, (phase, _))| phase.is_fault())
        .map(|(at, (_, time))| (at, time))
        .collect();
    let end = faults.partition_point(|(_, time)| time.start < violation.end);
    let start = faults.partition_point(|(_, time)| time.end <= violation.start).min(end);
    let last = end.saturating_sub(1)..end;
    if end == 0 && !faults.is_empty() && !violation.end.is_zero() {
        return vec![case.without_faults()];
    }
    let mut candidates = Vec::new();
    for kept in [last, start..end.min(start + 1), start..end, start.saturating_sub(1)..end] {
        let others = faults[..kept.start].iter().chain(&faults[kept.end..]);
        let left_out: Vec<usize> = others.map(|(number, _)| *number).collect();
        let mut candidate = case.clone();
        without(&mut candidate.workload, &left_out);
        if !left_out.is_empty() && !kept.is_empty() && !candidates.contains(&candidate) {
            candidates.push(candidate);
        }
    }
    // Without clients, a finding is about the nodes that it names, and there may be no leader.
    for mut led in candidates.clone().into_iter().filter(|it| it.workload.clients > 0) {
        led.workload.phases.iter_mut().for_each(aim_at_the_primary);
        if !candidates.contains(&led) {
            candidates.push(led);
        }
    }
    candidates
}

/// Adds the episodes of some other runs with the same failure to the result of [`around`], because one run may
/// have hit a race by luck. Those with a crash point come first, since they do not depend on timing.
pub fn with_repeats<'c>(mut own: Vec<Case>, repeats: impl Iterator<Item = &'c Case>) -> Vec<Case> {
    let depends_on_timing = |case: &Case| {
        let mut triggers = case.workload.faults().filter_map(|it| it.timing.when.as_ref());
        !triggers.any(|it| matches!(it.event, TriggerEvent::File { .. }))
    };
    let mut others = Vec::from_iter(repeats.filter(|it| !own.contains(it)));
    others.sort_by_key(|it| depends_on_timing(it));
    others.dedup();
    let later = own.split_off(own.len().min(1));
    own.extend(others.into_iter().take(REPEATS_TRIED).cloned());
    own.sort_by_key(depends_on_timing);
    [own, later].concat()
}

/// Does to the node that leads then what was to be done to a single one.
fn aim_at_the_primary(phase: &mut PhaseSpec) {
    phase.change_faults(|fault| {
        // A role or `clients` was not drawn.
        if fault.has_roles(&[]) || fault.names_clients(&[]) {
            return;
        }
        fault.target = match &fault.target {
            FaultTarget::Links(Partition::IsolateNode(_)) => {
                FaultTarget::Links(Partition::IsolatePrimary)
            }
            FaultTarget::Links(Partition::Groups(groups))
                if groups.len() == 2 && groups.iter().any(|group| group.len() == 1) =>
            {
                FaultTarget::Links(Partition::IsolatePrimary)
            }
            FaultTarget::Nodes(Choice::Nodes(nodes)) if nodes.len() == 1 => {
                FaultTarget::Nodes(Choice::Primary)
            }
            _ => return,
        }
    });
}

/// What to try next, the greatest steps first: half of the faults, one fault, one of several at once,
/// default settings, fewer nodes, shorter phases. The load stays, because a lighter one hits a race less often.
fn smaller(case: &Case, sizes: &[usize]) -> Vec<Case> {
    let workload = &case.workload;
    let faults: Vec<usize> =
        (0..workload.phases.len()).filter(|number| workload.phases[*number].is_fault()).collect();
    let mut candidates = Vec::new();
    let mut add = |change: &dyn Fn(&mut Case)| {
        let mut candidate = case.clone();
        change(&mut candidate);
        if candidate != *case && !candidates.contains(&candidate) {
            candidates.push(candidate);
        }
    };
    let (first, second) = faults.split_at(faults.len() / 2);
    if faults.len() > 3 {
        add(&|case| without(&mut case.workload, first));
        add(&|case| without(&mut case.workload, second));
    }
    faults.iter().for_each(|fault| add(&|case| without(&mut case.workload, &[*fault])));
    for (number, phase) in workload.phases.iter().enumerate() {
        let count = phase.faults().len();
        let halves = [0..count / 2, count / 2..count].into_iter().filter(|_| count > 3);
        for faults in halves.chain((0..count).filter(|_| count > 1).map(|at| at..at + 1)) {
            add(&|case| without_some(&mut case.workload.phases[number], faults.clone()));
        }
    }
    (0..case.stress.len()).for_each(|setting| add(&|case| drop(case.stress.remove(setting))));
    for size in sizes.iter().filter(|size| **size < case.nodes.len()) {
        add(&|case| *case = with_nodes(case, *size));
    }
    let may_shorten = |phase: &&mut PhaseSpec| phase.is_fault() || !case.has_command;
    add(&|case| case.workload.phases.iter_mut().filter(may_shorten).for_each(halve));
    candidates
}

/// Removes these phases. Of the healthy phases with the same rate that become adjacent, the longest stays.
pub fn without(workload: &mut WorkloadSpec, faults: &[usize]) {
    let phases = &workload.phases;
    let mut kept: Vec<usize> = (0..phases.len()).filter(|at| !faults.contains(at)).collect();
    let is_rest = |at: usize| matches!(phases[at], PhaseSpec::Healthy { .. });
    kept.dedup_by(|later, earlier| {
        let are_alike = is_rest(*later)
            && is_rest(*earlier)
            && workload.rate_in(*later) == workload.rate_in(*earlier);
        if are_alike && phases[*later].length() > phases[*earlier].length() {
            *earlier = *later;
        }
        are_alike
    });
    workload.retain_phases(|at| kept.contains(&at));
}

fn without_some(phase: &mut PhaseSpec, positions: Range<usize>) {
    let mut faults = phase.faults().to_vec();
    faults.drain(positions);
    set_remaining(phase, faults);
}

/// Gives a phase the faults that are left. `until: others-end` goes with the last fault that it waits for.
pub fn set_remaining(phase: &mut PhaseSpec, mut faults: Vec<FaultSpec>) {
    if !faults.iter().any(FaultSpec::has_own_end) {
        for fault in &mut faults {
            fault.timing.until.take_if(|until| until.event == TriggerEvent::OthersEnd);
        }
    }
    phase.set_faults(faults);
}

/// Halves the length, in whole seconds.
fn halve(phase: &mut PhaseSpec) {
    let half =
        |length: Duration| Duration::from_secs(length.as_secs() / 2).max(SHORTEST).min(length);
    match phase {
        PhaseSpec::Healthy { length, .. } => *length = half(*length),
        PhaseSpec::Faults { .. } => {
            // A later start would no longer fit into the phase.
            let starts_at_once = |it: &FaultSpec| {
                it.timing.from.is_zero() && it.timing.rolling.is_zero() && it.timing.when.is_none()
            };
            if phase.faults().iter().all(starts_at_once) {
                phase.set_lengths(half(phase.length()), half(phase.length()));
            }
        }
        // It ends by itself when all agree.
        PhaseSpec::Settle { .. } => {}
    }
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;

    use super::*;
    use crate::hunt::phase_times;

    fn cut(node: &str) -> PhaseSpec {
        let fault = FaultSpec::partition(Partition::IsolateNode(node.into()));
        PhaseSpec::of_faults([fault], Duration::from_secs(8))
    }

    #[test]
    fn crash_points_that_never_fired_are_removed() {
        let fault = |text: &str| splitbrain_plan::search_space::parse_fault(text).unwrap();
        let at = |file| fault(&format!("kill: n1, when: {{ file: {file}, call: fsync }}"));
        let phase = |faults: &[FaultSpec]| PhaseSpec::of_faults(faults.to_vec(), SHORTEST);
        let mut case = Case::of(&synthetic::consistent().plan);
        case.workload.phases =
            vec![phase(&[at("a")]), phase(&[at("a"), at("b"), fault("pause: n2"), at("c")])];
        case.keep_fired(|phase, fault| (phase, fault) == (1, 1));
        let expected = [phase(&[at("a")]), phase(&[at("b"), fault("pause: n2")])];
        assert_eq!(case.workload.phases, expected);
    }

    #[test]
    fn episodes_are_repeated_with_a_rest_unless_they_are_long_or_damage_data() {
        let (rest, settle) =
            (|| PhaseSpec::healthy(SHORTEST), || PhaseSpec::Settle { limit: SHORTEST });
        let mut case = Case::of(&synthetic::consistent().plan);
        case.workload.phases = vec![rest(), cut("n1"), settle()];
        let twice = [rest(), cut("n1"), rest(), cut("n1"), settle()];
        assert_eq!(case.repeated(2).unwrap().workload.phases, twice);
        let longer = case.without_faults().repeated(2).unwrap();
        assert_eq!(longer.workload.phases, [rest(), rest(), settle()]);
        assert_eq!(case.repeated(30), None);
        let wipe = splitbrain_plan::search_space::parse_fault("kill: one, wipe: true").unwrap();
        case.workload.phases[1] = PhaseSpec::of_faults([wipe], SHORTEST);
        assert_eq!((case.repeated(2), case.repeated(1)), (None, Some(case)));
    }

    #[test]
    fn a_repeat_at_a_crash_point_is_tried_before_a_lucky_kill() {
        let faults =
            ["kill: n1", "kill: all", "kill: n2", "kill: n1, when: { file: a, call: fsync }"];
        let [lucky, wider, timed, exact] = faults.map(|text| {
            let mut case = Case::of(&synthetic::consistent().plan);
            let fault = splitbrain_plan::search_space::parse_fault(text).unwrap();
            case.workload.phases = vec![PhaseSpec::of_faults([fault], SHORTEST)];
            case
        });
        let tried =
            with_repeats(vec![lucky.clone(), wider.clone()], [&lucky, &timed, &exact].into_iter());
        assert_eq!(tried, [exact, lucky, timed, wider]);
    }

    #[test]
    fn two_faults_of_twelve_are_found_to_matter() {
        let mut workload = synthetic::consistent().plan.workload;
        let healthy = PhaseSpec::healthy(Duration::from_secs(3));
        let names: Vec<Name> = (1..=12).map(|number| Name::from(format!("n{number}"))).collect();
        let cuts = names.iter().map(|name| cut(name));
        workload.phases = cuts.flat_map(|cut| [healthy.clone(), cut]).collect();
        workload.phases.push(PhaseSpec::Settle { limit: Duration::from_secs(10) });
        let mut asked = 0;
        // Two faults at two nodes, and three nodes are needed.
        let mut shows = |case: &Case| {
            asked += 1;
            let cut = |phase: &PhaseSpec| phase.shapes().first().cloned();
            let mut cuts: Vec<_> = case.workload.phases.iter().filter_map(cut).collect();
            cuts.dedup();
            let both = case.nodes.len() < 12 || {
                let has = |node: &str| cuts.contains(&Partition::IsolateNode(node.into()));
                has("n3") && has("n8")
            };
            Some(both && cuts.len() >= 2 && case.nodes.len() >= 3)
        };
        let found = shrink(Case::new(workload, names), &[1, 2, 3, 5, 12], &mut shows);
        assert_eq!(found.steps(), 2);
        assert_eq!(found.nodes.join(" "), "n1 n2 n3");
        assert_eq!(found.workload.phases[0], PhaseSpec::healthy(SHORTEST));
        assert!(asked < 70, "{asked} runs");
    }

    #[test]
    fn the_faults_of_the_violation_are_tried_first() {
        let mut workload = synthetic::consistent().plan.workload;
        let healthy = PhaseSpec::healthy(Duration::from_secs(2));
        let cuts = ["n1", "n2", "n3", "n4", "n5"].map(cut);
        workload.phases = cuts.into_iter().flat_map(|cut| [healthy.clone(), cut]).collect();
        let case = Case::new(workload, Vec::new());
        // Each takes ten seconds, eight of them cut.
        let tried = |from: u64, to: u64| -> Vec<String> {
            let violation = Duration::from_secs(from)..Duration::from_secs(to);
            let faults = |case: Case| {
                let cuts: Vec<_> =
                    case.workload.phases.iter().flat_map(PhaseSpec::shapes).collect();
                if cuts.iter().all(|cut| *cut == Partition::IsolatePrimary) {
                    return format!("{} led", cuts.len());
                }
                cuts.iter()
                    .flat_map(Partition::names)
                    .map(|name| name.as_str())
                    .collect::<Vec<_>>()
                    .join(" ")
            };
            around(&case, &phase_times(&case.workload.phases, &[]), &violation)
                .into_iter()
                .map(faults)
                .collect()
        };
        assert_eq!(tried(25, 33), ["n4", "n3", "n3 n4", "n2 n3 n4", "1 led", "2 led", "3 led"]);
        assert_eq!(tried(1, 50), ["n5", "n1", "1 led", "1 led"]);
        assert_eq!(tried(0, 0), [""; 0]);
        assert_eq!(tried(0, 1), ["0 led"]);
    }

    #[test]
    fn a_run_that_ended_early_keeps_only_the_episodes_that_it_began() {
        let mut workload = synthetic::consistent().plan.workload;
        let (rest, settle) =
            (|| PhaseSpec::healthy(SHORTEST), PhaseSpec::Settle { limit: SHORTEST });
        let episodes = [cut("n1"), rest(), cut("n2"), cut("n3"), rest(), cut("n1"), rest()];
        workload.phases = [rest()].into_iter().chain(episodes).chain([settle]).collect();
        let played = |marks: &str| {
            let mark = |f| synthetic::mark(f, Default::default());
            let mut case = Case::new(workload.clone(), Vec::new());
            case.keep_played(&marks.split(' ').map(mark).collect::<Vec<_>>());
            assert!(case.workload.phases.last().unwrap().is_settle());
            (case.steps(), case.workload.phases.len())
        };
        assert_eq!(played("healthy partition heal healthy settle end"), (1, 4));
        assert_eq!(played("healthy partition heal healthy fault fail-fast heal end"), (3, 7));
        assert_eq!(played("healthy fail-fast end"), (4, 9));
    }

    #[test]
    fn what_needs_no_fault_is_left_without() {
        let mut workload = synthetic::consistent().plan.workload;
        let settle = PhaseSpec::Settle { limit: Duration::from_secs(10) };
        let healthy = PhaseSpec::healthy(Duration::from_secs(3));
        workload.phases = vec![healthy.clone(), cut("n1"), healthy, settle];
        let case = Case::new(workload, vec!["n1".into(), "n2".into()]);
        let found = shrink(case, &[], &mut |_| Some(true));
        assert_eq!((found.steps(), found.workload.phases.len()), (0, 2));
    }

    #[test]
    fn a_command_keeps_its_healthy_phases_and_gets_no_clients() {
        let mut workload = synthetic::consistent().plan.workload;
        let healthy = |seconds| PhaseSpec::healthy(Duration::from_secs(seconds));
        workload.phases =
            vec![healthy(4), cut("n1"), healthy(1), cut("n2"), healthy(1), healthy(3)];
        workload.clients = 0;
        let case = Case { has_command: true, ..Case::new(workload, Vec::new()) };
        let found = shrink(case, &[], &mut |case| Some(case.steps() > 0)).workload;
        let seconds: Vec<u64> = found.phases.iter().map(|it| it.length().as_secs()).collect();
        assert_eq!((seconds, found.clients), (vec![4, 1, 3], 0));
    }

    #[test]
    fn a_fault_stops_waiting_for_others_that_were_removed() {
        let plain = FaultSpec::on_nodes("pause", Choice::One);
        let (mut waiting, mut short) = (plain.clone(), plain.clone());
        let event = TriggerEvent::OthersEnd;
        waiting.timing.until = Some(splitbrain_faults::Trigger::new(event, Duration::ZERO));
        short.timing.lasts = SHORTEST;
        let mut phase = PhaseSpec::of_faults([waiting.clone(), short.clone(), short], SHORTEST * 8);
        without_some(&mut phase, 2..3);
        assert_eq!(phase.faults()[0], waiting);
        without_some(&mut phase, 1..2);
        assert_eq!(phase.faults(), [plain]);
    }
}
