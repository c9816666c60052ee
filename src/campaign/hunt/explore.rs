//! Draws one case per seed: stress settings, the next episodes of the deck, and a load that suits them.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use super::coverage::Coverage;
use super::crash_points::CrashPoints;
use super::deck::{Deck, Focus, Pattern};
use super::episodes::Episodes;
use super::faults::Random;
use super::load::Load;
use super::menu::{HostCheck, Menu};
use super::novelty::Novelty;
use super::scale::Scale;
use super::services;
use super::shrink::Case;
use crate::analysis::Recorded;
use crate::plan::search_space::SearchSpace;
use crate::spec::{Check, PhaseSpec, RunSpec, fail_fast};
use crate::store::RunFolder;

/// What was drawn may not fit the target. It is drawn again this many times.
const ATTEMPTS: usize = 30;
/// The same for the faults of one pattern.
const EPISODE_ATTEMPTS: usize = 5;
/// The episodes of a run take at least this long, so that they are worth the start of a cluster.
const SHORTEST: Duration = Duration::from_secs(6);

/// Loads the search space again with more settings. `None` if the target rejects them.
pub type Reload<'a> = &'a dyn Fn(&[String]) -> Option<SearchSpace>;

pub struct Explorer<'a> {
    space: &'a SearchSpace,
    reload: Reload<'a>,
    host: HostCheck<'a>,
    /// By the user.
    excluded: &'a [String],
    novelty: Novelty,
    scale: Scale,
    crash_points: CrashPoints,
    /// By stress settings. `None` if the target rejects them.
    menus: BTreeMap<Vec<String>, Option<Rc<(SearchSpace, Menu)>>>,
    was_overloaded: bool,
    /// How long the command takes, if it is short and does not wait for the end of the schedule.
    command_length: Option<Duration>,
}

/// The episodes of one run.
struct Schedule {
    phases: Vec<PhaseSpec>,
    focus: Focus,
    is_opening: bool,
}

impl<'a> Explorer<'a> {
    pub fn new(
        space: &'a SearchSpace,
        reload: Reload<'a>,
        host: HostCheck<'a>,
        excluded: &'a [String],
    ) -> Explorer<'a> {
        let (novelty, crash_points, menus, was_overloaded, command_length) = Default::default();
        let scale = Scale::new(space.failover_allowance());
        Explorer {
            space,
            reload,
            host,
            excluded,
            novelty,
            scale,
            crash_points,
            menus,
            was_overloaded,
            command_length,
        }
    }

    /// The faults with the target's initial settings.
    pub fn menu(&self) -> Menu {
        Menu::new(self.space, self.excluded, self.host)
    }

    /// Nothing is covered yet, but it has the faults that can be drawn and those that are skipped.
    pub fn coverage(&self) -> Coverage {
        let menu = self.menu();
        let stress = self.space.stress.keys().cloned().collect();
        Coverage::new(menu.names(self.space).into_iter(), stress, menu.skipped)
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

    /// Learns the target's failover time and crash points from a run. Runs may come in any order.
    pub fn observe(&mut self, run: &Recorded, folder: &RunFolder, was_overloaded: bool) {
        self.scale.observe(&run.triggers);
        // Points that cannot be read only guide no later run.
        self.crash_points.observe(&folder.crash_points().unwrap_or_default(), &run.triggers);
        self.was_overloaded = was_overloaded || run.plan.workload.load.lowered_from().is_some();
    }

    #[cfg(test)]
    pub fn add_points(&mut self, points: Vec<crate::store::CrashPoint>) {
        self.crash_points.observe(&points, &[]);
    }

    /// # Errors
    /// The reason, if no schedule fits the target and the checks.
    pub fn draw(&mut self, seed: u64) -> Result<Case, String> {
        let random = &mut Random::seed_from_u64(seed);
        let mut stress = self.stress(random);
        let stressed = self.stressed(&stress).or_else(|| {
            stress.clear();
            self.stressed(&[])
        });
        let (space, menu) = &*stressed.expect("the initial settings are valid");
        let mut rejection = match is_for_durability(space) {
            true => "a hunt for `durable` alone requires a fault that stops nodes".to_string(),
            false => "all faults are skipped".to_string(),
        };
        for _ in 0..ATTEMPTS {
            let Some(Schedule { phases, focus, is_opening }) = self.schedule(space, menu, random)
            else {
                continue;
            };
            let mut workload =
                space.with_phases(&phases, random.random_range(0..usize::from(u16::MAX)));
            if let Some(length) = self.command_length {
                let length = Duration::from_millis(length.as_millis() as u64 / 3);
                workload.phases[0] = PhaseSpec::Healthy { length };
            }
            if workload.clients > 0 {
                let (is_slow, novelty) = (self.was_overloaded, &mut self.novelty);
                Load { space, focus, is_opening, is_slow, novelty, random }.draw(&mut workload);
            }
            let plan = RunSpec { workload, ..space.plan.clone() };
            // The menu has checked one example, but the nodes of an existing cluster may differ.
            let of_host = || plan.target.is_attached().then(|| (self.host)(&plan)).flatten();
            match space.rejection(&plan.workload).or_else(of_host) {
                None => return Ok(Case { stress, ..Case::of(&plan) }),
                Some(why) => rejection = why,
            }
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

    /// `NAME=VALUE`. Each setting keeps its default in one run of four.
    fn stress(&self, random: &mut Random) -> Vec<String> {
        let setting = |(name, values): (&String, &Vec<String>)| {
            let value = values.choose(random).filter(|_| random.random_bool(0.75))?;
            Some(format!("{name}={value}"))
        };
        self.space.stress.iter().filter_map(setting).collect()
    }

    /// The next episodes of the deck that have the focus of the first. `None` if none could be drawn.
    fn schedule(
        &mut self,
        space: &SearchSpace,
        menu: &Menu,
        random: &mut Random,
    ) -> Option<Schedule> {
        let topology = &space.plan.target.nodes.topology();
        let Explorer { novelty, scale, crash_points, command_length, .. } = self;
        let deck =
            Deck::new(&menu.effects(), services::groups(topology).len(), crash_points.progress());
        let mut focus = is_for_durability(space).then_some(Focus::Durability);
        let is_opening =
            deck.is_opening(novelty, &|it| focus.is_none_or(|focus| it.focus() == focus));
        let mut least = SHORTEST + space.plan.target.warm_up;
        // Without a live check, a violation shows only when the run ends.
        if !is_opening || fail_fast::applies(&space.plan) {
            least += 2 * scale.failover();
        }
        // A command has a long setup, and some bugs need a history of earlier faults.
        if space.plan.command.is_some() || (!is_opening && random.random()) {
            least *= 2;
        }
        let mut drawer = Episodes { space, topology, menu, scale, crash_points, novelty, random };
        let (mut episodes, mut length) = (Vec::<(Pattern, Vec<PhaseSpec>)>::new(), Duration::ZERO);
        for _ in 0..ATTEMPTS {
            let is_damaged = episodes.iter().any(|(it, _)| it.damages_files());
            let fits = |it: Pattern| {
                focus.is_none_or(|focus| it.focus() == focus) && !(is_damaged && it.damages_files())
            };
            let Some(pattern) = deck.deal(&fits, drawer.novelty, drawer.random) else { continue };
            let Some(phases) = (0..EPISODE_ATTEMPTS).find_map(|_| drawer.draw(pattern)) else {
                continue;
            };
            length += phases.iter().map(|it| likely_length(it, drawer.scale)).sum::<Duration>();
            focus = Some(pattern.focus());
            episodes.push((pattern, phases));
            if length >= least || command_length.is_some() {
                break;
            }
        }
        // A damaged node may stay down, and would excuse the outages of later episodes.
        episodes.sort_by_key(|(pattern, _)| pattern.damages_files());
        let phases = Vec::from_iter(episodes.into_iter().flat_map(|(_, phases)| phases));
        Some(Schedule { focus: focus.filter(|_| !phases.is_empty())?, phases, is_opening })
    }
}

/// Whether only faults that end processes can lead to a finding.
fn is_for_durability(space: &SearchSpace) -> bool {
    space.plan.workload.checks == [Check::Durable]
}

/// A phase with an `until` ends before its limit, and a healthy one waits for the recovery.
fn likely_length(phase: &PhaseSpec, scale: &Scale) -> Duration {
    let waits = phase.faults().iter().filter_map(|fault| fault.timing.until.as_ref());
    match waits.map(|until| until.plus).reduce(|sum, plus| sum + plus) {
        Some(plus) => phase.length().min(scale.failover() + plus),
        None if phase.is_fault() => phase.length(),
        None => phase.length().max(scale.failover() / 2),
    }
}
