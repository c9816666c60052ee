//! Draws one case per seed: stress settings, an episode for each of the scheduler's next goals, and a load that suits them.

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use rand::{Rng, SeedableRng};
use splitbrain_analysis::Recorded;
use splitbrain_plan::search_space::SearchSpace;
use splitbrain_plan::setting_name;
use splitbrain_spec::{Check, PhaseSpec, RunSpec, TargetSpec, fail_fast};
use splitbrain_store::CrashPoint;

use super::crash_points::CrashPoints;
use super::crash_states::{self, Recording, Shares, Subject};
use super::episodes::Episodes;
use super::faults::Random;
use super::goal::{Damage, Focus, Goal, Pattern, State};
use super::load::Load;
use super::menu::{HostCheck, Menu};
use super::novelty::Novelty;
use super::padding::Padding;
use super::scheduler::{Scheduler, Ticket};
use super::{catalog, stress};
use crate::hunt::coverage::{CRASH_STATES, Coverage};
use crate::hunt::findings::shrink::Case;
use crate::hunt::measurements::Measurements;
use crate::hunt::observation::{Observation, is_about_compaction};

/// What was drawn may not fit the target. It is drawn again this many times.
const ATTEMPTS: usize = 30;
/// The same for the faults of one goal.
const EPISODE_ATTEMPTS: usize = 5;
/// The most episodes that are drawn for one run.
const MOST_EPISODES: usize = 60;
/// The least time for the episodes of a run. Short runs pass their measurements on sooner.
const EPISODES: Duration = Duration::from_secs(9);
/// The rounds of the scheduler that have short runs and a light load.
const EARLY_ROUNDS: u32 = 2;

/// Loads the search space again with more settings. `None` if the target rejects them.
pub type Reload<'a> = &'a dyn Fn(&[String]) -> Option<SearchSpace>;

pub struct Explorer<'a> {
    space: &'a SearchSpace,
    reload: Reload<'a>,
    host: HostCheck<'a>,
    /// By the user.
    excluded: &'a [String],
    novelty: Novelty,
    scheduler: Scheduler,
    /// The runs that have not ended, by seed.
    active: BTreeMap<u64, Schedule>,
    last_focus: Option<Focus>,
    crash_points: CrashPoints,
    shares: Shares,
    /// By stress settings. `None` if the target rejects them.
    menus: BTreeMap<Vec<String>, Option<Rc<(SearchSpace, Menu)>>>,
    /// See [`Load::was_too_heavy`].
    was_too_heavy: bool,
    padding: Padding,
    /// Whether the latest run had a lowered rate. The next one then has the load of an early run.
    was_slow: bool,
    /// Whether an absence has been long enough for the transfer of a snapshot.
    has_seen_transfer: bool,
    /// How long the command takes, if it is short and does not wait for the end of the schedule.
    command_length: Option<Duration>,
}

/// The episodes of one run.
struct Schedule {
    stress: Vec<String>,
    focus: Focus,
    is_early: bool,
    /// Whether the hunt chose a size of values or a preload.
    is_padded: bool,
    episodes: Vec<Episode>,
}

struct Episode {
    ticket: Ticket,
    pattern: Pattern,
    phases: Vec<PhaseSpec>,
}

impl Schedule {
    /// Each episode with the positions of the healthy phases before it and at its end.
    fn with_rests(&self) -> impl Iterator<Item = (&Episode, Range<usize>)> {
        self.episodes.iter().scan(0, |rests, episode| {
            let first = *rests;
            *rests += episode.phases.iter().filter(|phase| !phase.is_fault()).count();
            Some((episode, first..*rests))
        })
    }
}

impl<'a> Explorer<'a> {
    pub fn new(
        space: &'a SearchSpace,
        reload: Reload<'a>,
        host: HostCheck<'a>,
        excluded: &'a [String],
    ) -> Explorer<'a> {
        let mut classes = catalog::classes(space, &Menu::new(space, excluded, host));
        classes.retain(|it| {
            required_focus(space).is_none_or(|focus| it.goals[0].pattern.focus() == focus)
        });
        Explorer {
            space,
            reload,
            host,
            excluded,
            novelty: Novelty::default(),
            scheduler: Scheduler::new(classes),
            active: BTreeMap::new(),
            last_focus: None,
            crash_points: CrashPoints::default(),
            shares: Shares::new(space.plan.target.nodes.database().len()),
            menus: BTreeMap::new(),
            was_too_heavy: false,
            padding: Padding::default(),
            was_slow: false,
            has_seen_transfer: false,
            command_length: None,
        }
    }

    /// The faults with the target's initial settings.
    pub fn menu(&self) -> Menu {
        Menu::new(self.space, self.excluded, self.host)
    }

    /// Nothing is covered yet, but it has the faults that can be drawn and those that are skipped.
    pub fn coverage(&self) -> Coverage {
        let mut menu = self.menu();
        // Without power cuts, their own reason is enough.
        let obstacle = crash_states::obstacle(self.space, &menu).filter(|_| menu.has("power-cut"));
        menu.skipped.extend(obstacle.map(|why| (CRASH_STATES.into(), why)));
        let stress = self.space.stress.keys().cloned().collect();
        let mut coverage = Coverage::new(menu.names(self.space).into_iter(), stress, menu.skipped);
        self.scheduler.goals().for_each(|goal| coverage.add_goal(goal, false, false));
        for setting in stress::harshest(self.space).iter().filter(|it| !self.changes_target(it)) {
            coverage.reach.add_stress(setting_name(setting), false);
        }
        coverage
    }

    fn changes_target(&self, setting: &String) -> bool {
        let initial = &self.space.plan.target;
        (self.reload)(std::slice::from_ref(setting)).is_some_and(|it| {
            TargetSpec { settings: initial.settings.clone(), ..it.plan.target } != *initial
        })
    }

    /// A plan with an example of every fault that can be drawn.
    pub fn examples(&self) -> RunSpec {
        let workload = self.space.with_phases(&self.menu().examples, 0);
        RunSpec { workload, ..self.space.plan.clone() }
    }

    /// Later cases have one episode, which begins early in a command of this length.
    pub fn fit_to_command(&mut self, length: Duration) {
        self.command_length = Some(length);
    }

    /// Learns the target's crash points from a run with these stress settings. Runs may come in any order.
    pub fn observe(
        &mut self,
        workloads: &[Recorded],
        points: &[CrashPoint],
        stress: &[String],
        was_overloaded: bool,
    ) {
        self.crash_points.observe(points, &workloads[0].triggers, stress);
        self.was_too_heavy = was_overloaded;
        self.was_slow = workloads.iter().any(Recorded::has_lowered_rate);
    }

    /// Call when the run of a seed has ended. The episodes that it never began are due again.
    pub fn finish(
        &mut self,
        seed: u64,
        seen: &Observation,
        measured: &mut Measurements,
        coverage: &mut Coverage,
    ) {
        let Some(schedule) = self.active.remove(&seed) else { return };
        let mut awaited_transfer = false;
        for (&Episode { ticket, pattern, .. }, rests) in schedule.with_rests() {
            let Some(window) = seen.window(&rests) else {
                self.scheduler.put_back(ticket);
                continue;
            };
            self.scheduler.finish(ticket, seen.has_result);
            if seen.has_result {
                let has_finding = seen.causes.iter().any(|it| window.contains(it));
                self.scheduler.learn(ticket, has_finding);
                coverage.add_episode(pattern, has_finding);
            }
            if seen.is_verified(&window) {
                let has_state =
                    matches!(pattern, Pattern::In(state, _) if seen.confirms(state, &window));
                coverage.add_goal(self.scheduler.goal(ticket), true, has_state);
                awaited_transfer |= awaits_transfer(pattern);
                self.has_seen_transfer |= awaits_transfer(pattern) && has_state;
            }
        }
        // A store may compact although it never gets the setting.
        let used = schedule.stress.iter().filter(|it| {
            seen.has_result && is_about_compaction(setting_name(it)) && self.changes_target(it)
        });
        let compacting = Vec::from_iter(used.map(|it| setting_name(it)));
        compacting.iter().for_each(|name| coverage.reach.add_stress(name, seen.has_compacted));
        if awaited_transfer && !self.has_seen_transfer && !compacting.is_empty() {
            measured.scale.extend_absence();
        }
    }

    pub(crate) fn may_pad(&self) -> bool {
        self.padding != Padding::Rejected
    }

    /// Call first when the run of a seed has ended. If it could write nothing with the hunt's padded values, it
    /// does not count: its episodes are due again, and later runs have no padding.
    pub fn withdraw_if_rejected(&mut self, seed: u64, has_written: bool) -> bool {
        if !self.active.get(&seed).is_some_and(|it| it.is_padded) {
            return false;
        }
        self.padding = self.padding.after(has_written);
        if self.may_pad() {
            return false;
        }
        for episode in self.active.remove(&seed).into_iter().flat_map(|it| it.episodes) {
            self.scheduler.put_back(episode.ticket);
        }
        true
    }

    /// Call when the run of a seed has ended in an error. Any episode may have caused it, so it is an attempt of each.
    pub fn abandon(&mut self, seed: u64) {
        for episode in self.active.remove(&seed).into_iter().flat_map(|it| it.episodes) {
            self.scheduler.finish(episode.ticket, false);
        }
        self.was_too_heavy = true;
    }

    /// The estimated time on one cluster until every kind of fault, effect, state and schedule was tried.
    pub fn time_left(&self, measured: &Measurements) -> Duration {
        let stress = stress::harshest(self.space);
        let episodes = self
            .scheduler
            .time_for_basics(&|it| self.crash_points.allow(it.pattern, &stress), &measured.scale);
        let runs = episodes.div_duration_f64(least_length(&self.space.plan, measured, false));
        measured.duration(episodes, runs.ceil() as u32)
    }

    pub fn add_points(&mut self, points: Vec<CrashPoint>) {
        self.crash_points.observe(&points, &[], &[]);
    }

    /// The case of the next run, in a hunt that has this much time left. Some search crash states.
    ///
    /// # Errors
    /// As for [`Explorer::draw`].
    pub fn next(
        &mut self,
        seed: u64,
        measured: &Measurements,
        left: Duration,
    ) -> Result<Case, String> {
        let due = self.shares.due(left);
        let searching = due.and_then(|search| self.search_crash_states(seed, measured, search));
        let case = searching.map_or_else(|| self.draw(seed, measured), Ok)?;
        // A search that the target does not support has had its turn too.
        self.shares.add(measured.expected(&case.workload), due);
        Ok(case)
    }

    fn search_crash_states(
        &mut self,
        seed: u64,
        measured: &Measurements,
        (subject, length): (Subject, Duration),
    ) -> Option<Case> {
        let stress =
            if subject == Subject::Calls { stress::harshest(self.space) } else { Vec::new() };
        let (space, menu) = &*self.stressed(&stress)?;
        if crash_states::obstacle(space, menu).is_some() {
            return None;
        }
        let recording =
            Recording { subject, space, menu, scale: &measured.scale, may_pad: self.may_pad() };
        let plan = recording.plan(length, &mut Random::seed_from_u64(seed))?;
        let is_padded = plan.workload.data != space.plan.workload.data;
        let (focus, episodes) = (Focus::Durability, Vec::new());
        let schedule =
            Schedule { stress: stress.clone(), focus, is_early: true, is_padded, episodes };
        self.active.insert(seed, schedule);
        Some(Case { stress, ..Case::of(&plan) })
    }

    /// [`Explorer::draw`] without measurements.
    pub fn example(&mut self, seed: u64) -> Result<Case, String> {
        self.draw(seed, &Measurements::new(&self.space.plan.target))
    }

    /// # Errors
    /// The reason, if no schedule fits the target and the checks.
    pub fn draw(&mut self, seed: u64, measured: &Measurements) -> Result<Case, String> {
        let random = &mut Random::seed_from_u64(seed);
        let mut stress = self.stress(random);
        let stressed = self.stressed(&stress).or_else(|| {
            stress.clear();
            self.stressed(&[])
        });
        let (space, menu) = &*stressed.expect("the initial settings are valid");
        let mut rejection = match required_focus(space).is_some() {
            true => "a hunt for `durable` alone requires a fault that stops nodes".to_string(),
            false => "all faults are skipped".to_string(),
        };
        for _ in 0..ATTEMPTS {
            let Some(schedule) = self.schedule((space, menu), &stress, measured, random) else {
                continue;
            };
            let Schedule { focus, is_early, ref episodes, .. } = schedule;
            let phases = Vec::from_iter(episodes.iter().flat_map(|it| it.phases.clone()));
            let has_transfer = episodes.iter().any(|it| awaits_transfer(it.pattern));
            self.active.insert(seed, schedule);
            let mut workload =
                space.with_phases(&phases, random.random_range(0..usize::from(u16::MAX)));
            if let Some(length) = self.command_length {
                let length = Duration::from_millis(length.as_millis() as u64 / 3);
                workload.phases[0] = PhaseSpec::healthy(length);
            }
            let (mut spaces, mut is_padded) = (space.each().iter(), false);
            workload.change_each(|workload| {
                if let Some(space) = spaces.next().filter(|_| workload.clients > 0) {
                    let given = workload.data;
                    let load = Load {
                        space,
                        focus,
                        is_light: is_early || self.was_slow,
                        has_transfer,
                        was_too_heavy: self.was_too_heavy,
                        may_pad: self.may_pad(),
                        novelty: &mut self.novelty,
                        random,
                    };
                    load.draw(workload);
                    is_padded |= workload.data != given;
                }
            });
            self.active.entry(seed).and_modify(|it| it.is_padded = is_padded);
            let plan = RunSpec { workload, ..space.plan.clone() };
            // The menu has checked one example, but the nodes of an existing cluster may differ.
            let of_host = || plan.target.is_attached().then(|| (self.host)(&plan)).flatten();
            match space.rejection(&plan.workload).or_else(of_host) {
                None => return Ok(Case { stress, ..Case::of(&plan) }),
                Some(why) => rejection = why,
            }
            self.abandon(seed);
        }
        Err(rejection)
    }

    /// The search space and the menu with these settings.
    fn stressed(&mut self, stress: &[String]) -> Option<Rc<(SearchSpace, Menu)>> {
        let load = || {
            let space = if stress.is_empty() { self.space.clone() } else { (self.reload)(stress)? };
            let menu = Menu::new(&space, self.excluded, self.host);
            Some(Rc::new((space, menu)))
        };
        self.menus.entry(stress.to_vec()).or_insert_with(load).clone()
    }

    /// The harshest settings in the first round, and in half of the later runs.
    fn stress(&mut self, random: &mut Random) -> Vec<String> {
        let harshest = stress::harshest(self.space);
        let round = self.stressed(&harshest).and_then(|it| self.next_focus(&it.1, &harshest));
        match round.is_some_and(|(round, _)| round == 0 || random.random()) {
            true => harshest,
            false => stress::drawn(self.space, random),
        }
    }

    /// The earliest round that has goals left, and their focus. If both have some, they take turns.
    fn next_focus(&self, menu: &Menu, stress: &[String]) -> Option<(u32, Focus)> {
        let round =
            |focus| Some((self.scheduler.round(&|it| self.fits(it, focus, menu, stress))?, focus));
        let rounds = [Focus::Consistency, Focus::Durability].into_iter().filter_map(round);
        rounds.min_by_key(|&(round, focus)| (round, Some(focus) == self.last_focus))
    }

    fn fits(&self, goal: &Goal, focus: Focus, menu: &Menu, stress: &[String]) -> bool {
        goal.pattern.focus() == focus
            && menu.allows(goal)
            && self.crash_points.allow(goal.pattern, stress)
    }

    /// The next episodes that share a focus. `None` if none could be drawn.
    fn schedule(
        &mut self,
        (space, menu): (&SearchSpace, &Menu),
        stress: &[String],
        measured: &Measurements,
        random: &mut Random,
    ) -> Option<Schedule> {
        let (topology, scale) = (&space.plan.target.nodes.topology(), &measured.scale);
        let (round, focus) = self.next_focus(menu, stress)?;
        let is_early = round < EARLY_ROUNDS;
        // Some bugs need a history of earlier faults.
        let least = least_length(&space.plan, measured, !is_early && random.random());
        let (mut episodes, mut length) = (Vec::<Episode>::new(), Duration::ZERO);
        for _ in 0..MOST_EPISODES {
            let fits = |it: &Goal| {
                self.fits(it, focus, menu, stress)
                    && episodes.iter().all(|other| may_share_run(it.pattern, other.pattern))
            };
            let Some(ticket) = self.scheduler.next(&fits, scale, random) else { break };
            // A goal that the target rejects has had its turn too.
            self.scheduler.take(ticket);
            let (goal, crash_points, novelty) =
                (self.scheduler.goal(ticket), &mut self.crash_points, &mut self.novelty);
            let mut drawer =
                Episodes { space, topology, menu, scale, stress, crash_points, novelty, random };
            let Some(phases) = (0..EPISODE_ATTEMPTS).find_map(|_| drawer.draw(goal)) else {
                continue;
            };
            length += scale.likely_length(&phases);
            episodes.push(Episode { ticket, pattern: goal.pattern, phases });
            let own_round = self.scheduler.round(&|it| self.fits(it, focus, menu, stress));
            let is_ahead = self.next_focus(menu, stress).map(|(round, _)| round) < own_round;
            // The other focus should not wait long for the rest of its round.
            let enough = if is_ahead { least / 2 } else { least };
            if length >= enough || self.command_length.is_some() {
                break;
            }
        }
        // A damaged node may stay down, and would excuse the outages of later episodes.
        episodes.sort_by_key(|it| it.pattern.damage());
        self.last_focus = Some(focus);
        (!episodes.is_empty()).then(|| Schedule {
            stress: stress.to_vec(),
            focus,
            is_early,
            is_padded: false,
            episodes,
        })
    }
}

/// A repeat at crash points waits for those that the first episode uncovers.
fn may_share_run(one: Pattern, other: Pattern) -> bool {
    match one {
        Pattern::CrashPoints(..) => one != other,
        _ => [other, one].iter().any(|it| it.damage() != Damage::LostData),
    }
}

fn awaits_transfer(pattern: Pattern) -> bool {
    matches!(pattern, Pattern::In(State::ReceivingSnapshot, _))
}

/// How long the episodes of a run should take at least.
fn least_length(plan: &RunSpec, measured: &Measurements, is_long: bool) -> Duration {
    let mut least = EPISODES + plan.target.warm_up;
    // Without a live check, a violation shows only when the run ends.
    if fail_fast::applies(plan) {
        least += 2 * measured.scale.failover();
    }
    // A command has a long setup.
    if plan.command.is_some() || is_long {
        least *= 2;
    }
    least.max(measured.worthwhile())
}

/// With `durable` as the only check, only faults that end processes can lead to a finding.
fn required_focus(space: &SearchSpace) -> Option<Focus> {
    space.workloads().all(|it| it.checks == [Check::Durable]).then_some(Focus::Durability)
}
