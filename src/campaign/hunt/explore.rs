//! Draws one case per seed: stress settings, a subset of the faults, episodes of those, and a load.
//!
//! Leaving faults out of a run lets the others reach deeper states (Groce et al., "Swarm Testing",
//! ISSTA 2012).

use std::time::Duration;

use rand::seq::{IndexedRandom, SliceRandom};
use rand::{Rng, SeedableRng};

use super::coverage::Coverage;
use super::episodes::{Episodes, Pattern, REST};
use super::faults::{Family, Random};
use super::menu::{HostCheck, Menu};
use super::novelty::Novelty;
use super::shrink::Case;
use crate::plan::search_space::SearchSpace;
use crate::spec::data::{Data, Preload};
use crate::spec::{Check, PhaseSpec, RunSpec, WorkloadSpec};
use crate::store::CrashPoint;
use crate::workload::AUTO_WRITES_PER_KEY;

/// Faults in a subset.
const SUBSET: std::ops::RangeInclusive<usize> = 4..=6;
/// Operations per second of all clients together.
const RATES: [f64; 4] = [150.0, 250.0, 400.0, 800.0];
/// What was drawn may not fit the target. It is drawn again this many times.
const ATTEMPTS: usize = 30;
const KIB: usize = 1024;
/// Per second. The highest rates do not get the largest values.
const MOST_BYTES: f64 = 2.5e6;

/// Loads the search space again with more settings. `None` if the target rejects them.
pub type Reload<'a> = &'a dyn Fn(&[String]) -> Option<SearchSpace>;

pub struct Explorer<'a> {
    space: &'a SearchSpace,
    reload: Reload<'a>,
    host: HostCheck<'a>,
    /// By the user.
    excluded: &'a [String],
    novelty: Novelty,
    points: Vec<CrashPoint>,
    /// The share of [`RATES`] that the target keeps up with.
    pace: f64,
    /// How long the command takes, if it is short and does not wait for the end of the schedule.
    command_length: Option<Duration>,
}

impl<'a> Explorer<'a> {
    pub fn new(
        space: &'a SearchSpace,
        reload: Reload<'a>,
        host: HostCheck<'a>,
        excluded: &'a [String],
    ) -> Explorer<'a> {
        let (novelty, points) = Default::default();
        Explorer { space, reload, host, excluded, novelty, points, pace: 1.0, command_length: None }
    }

    /// The faults with the target's initial settings.
    pub fn menu(&self) -> Menu {
        Menu::new(self.space, self.excluded, self.host)
    }

    /// Nothing is covered yet, but it has the faults that can be drawn and those that are skipped.
    pub fn coverage(&self) -> Coverage {
        let menu = self.menu();
        Coverage::new(menu.names(self.space).into_iter(), menu.skipped)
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

    /// Later cases may crash at the points that a run has seen.
    pub fn add_points(&mut self, points: Vec<CrashPoint>) {
        for point in points {
            self.points.retain(|known| (&known.file, known.call) != (&point.file, point.call));
            self.points.push(point);
        }
    }

    /// An overloaded run halves the rate of later cases and stops the padding of their values. Other
    /// runs gradually undo that, because the cause may have been the machine.
    pub fn adjust_load(&mut self, was_overloaded: bool) {
        self.pace = (self.pace * if was_overloaded { 0.5 } else { 1.5 }).clamp(0.05, 1.0);
    }

    /// # Errors
    /// The reason, if no schedule fits the target and the checks.
    pub fn draw(&mut self, seed: u64) -> Result<Case, String> {
        let random = &mut Random::seed_from_u64(seed);
        let mut stress = self.stress(random);
        let stressed = (!stress.is_empty()).then(|| (self.reload)(&stress)).flatten();
        if stressed.is_none() {
            stress.clear();
        }
        let space = stressed.as_ref().unwrap_or(self.space);
        let menu = Menu::new(space, self.excluded, self.host);
        let mut rejection = "all faults are skipped".to_string();
        for _ in 0..ATTEMPTS {
            let subset = self.subset(space, &menu, random);
            let phases = self.schedule(space, &menu, &subset, random);
            if phases.is_empty() {
                continue;
            }
            let mut workload =
                space.with_phases(&phases, random.random_range(0..usize::from(u16::MAX)));
            if workload.checks == [Check::Durable] && !workload.ends_nodes() {
                rejection = "a hunt for `durable` alone requires a fault that stops nodes".into();
                continue;
            }
            if let Some(length) = self.command_length {
                let length = Duration::from_millis(length.as_millis() as u64 / 3);
                workload.phases[0] = PhaseSpec::Healthy { length };
            }
            if workload.clients > 0 {
                self.load(space, &mut workload, random);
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

    /// `NAME=VALUE`. Each setting keeps its default in one run of four.
    fn stress(&self, random: &mut Random) -> Vec<String> {
        let setting = |(name, values): (&String, &Vec<String>)| {
            let value = values.choose(random).filter(|_| random.random_bool(0.75))?;
            Some(format!("{name}={value}"))
        };
        self.space.stress.iter().filter_map(setting).collect()
    }

    fn subset(
        &mut self,
        space: &SearchSpace,
        menu: &Menu,
        random: &mut Random,
    ) -> Vec<&'static Family> {
        let favours_crashes = space.plan.workload.checks == [Check::Durable];
        let describe = |family: &&Family| {
            let factor = if favours_crashes && family.ends_nodes() { 3 } else { 1 };
            (family.name.to_string(), family.weight * factor)
        };
        let (mut rest, mut subset) = (menu.families(), Vec::new());
        for _ in 0..random.random_range(SUBSET) {
            let Some(&family) = self.novelty.choose(&rest, describe, random) else { break };
            rest.retain(|other| *other != family);
            subset.push(family);
        }
        subset
    }

    /// One episode for each fault of the subset, and more until the run is long enough to be worth the
    /// start of a cluster.
    fn schedule(
        &mut self,
        space: &SearchSpace,
        menu: &Menu,
        subset: &[&'static Family],
        random: &mut Random,
    ) -> Vec<PhaseSpec> {
        let allowance = space.failover_allowance();
        let least = Duration::from_secs(8) + 2 * allowance + space.plan.target.warm_up;
        let has_services = !space.plan.target.nodes.topology().supporting_services().is_empty();
        let Explorer { novelty, points, command_length, .. } = self;
        let mut drawer = Episodes { space, menu, subset, points, novelty, random };
        let (mut episodes, mut length) = (Vec::new(), Duration::ZERO);
        for (number, family) in subset.iter().cycle().take(ATTEMPTS).enumerate() {
            if number >= subset.len() && length >= least {
                break;
            }
            let mut patterns = Pattern::of(family, has_services);
            patterns.retain(|(it, _)| *it != Pattern::CrashPoint || !drawer.points.is_empty());
            let describe =
                |(it, weight): &(Pattern, u32)| (format!("{} {it:?}", family.name), *weight);
            let episode = (0..ATTEMPTS).find_map(|_| {
                let (pattern, _) = drawer.novelty.choose(&patterns, describe, drawer.random)?;
                drawer.draw(family, *pattern)
            });
            length += episode.iter().flatten().map(PhaseSpec::length).sum::<Duration>();
            episodes.extend(episode);
        }
        episodes.shuffle(drawer.random);
        if command_length.is_some() {
            episodes.truncate(1);
        }
        episodes.into_iter().flat_map(|episode| episode.into_iter().chain([REST])).collect()
    }

    /// Varies what the user left open.
    fn load(&mut self, space: &SearchSpace, workload: &mut WorkloadSpec, random: &mut Random) {
        let (fixed, target, data_type) = (space.fixed, &space.plan.target, workload.data_type);
        let mut pick = |name: &str, values: &[usize]| {
            let describe = |value: &usize| (format!("{name} {value}"), 1);
            self.novelty.choose(values, describe, random).copied().unwrap_or_default()
        };
        if !target.types.is_keyless(data_type) {
            if !fixed.keys && data_type.is_of_registers() {
                // Few keys expose stale reads, and many keep a lost write from being overwritten.
                let is_durability =
                    workload.checks == [Check::Durable] || target.nodes.database().len() == 1;
                workload.keys =
                    pick("keys", if is_durability { &[10, 50] } else { &[1, 2, 4, 20] });
            }
            if !fixed.writes_per_key && data_type.can_hide_loss() {
                workload.writes_per_key = Some(AUTO_WRITES_PER_KEY);
            }
        }
        let favoured = data_type.features().favoured_operations;
        if !fixed.operations && !favoured.is_empty() {
            // The last choice favours none.
            let name = favoured.get(pick("mix", &Vec::from_iter(0..=favoured.len()))).copied();
            let weights =
                workload.operations.iter_mut().filter(|(it, _)| Some(it.as_str()) == name);
            weights.for_each(|(_, weight)| *weight *= 2);
        }
        if !fixed.clients {
            workload.clients = pick("clients", &[3, 5]).max(8 / target.nodes.database().len());
        }
        // `clients` without `rate` asks for no limit.
        if !fixed.rate && !fixed.clients {
            let total = RATES[pick("rate", &[0, 1, 2, 3])] * self.pace;
            let each = total / (workload.clients * target.nodes.database().len()) as f64;
            workload.rate = Some(each.round().max(1.0));
        }
        // An existing cluster may have other users, and keeps what it is given.
        if target.is_attached() {
            return;
        }
        let data = workload.data;
        let size = [0, 0, KIB, 8 * KIB][pick("value-size", &[0, 1, 2, 3])];
        let total = workload.rate.unwrap_or(0.0)
            * (workload.clients * target.nodes.database().len()) as f64;
        let size = if total * size as f64 > MOST_BYTES { size.min(KIB) } else { size };
        let padded = Data { value_size: Some(size), ..data };
        if data.value_size.is_none() && size > 0 && self.pace == 1.0 && space.supports(padded) {
            workload.data = padded;
        }
        let preload =
            [None, None, Some((500, 16)), Some((64, 32 * KIB))][pick("preload", &[0, 1, 2, 3])];
        let preload = preload.map(|(keys, size)| Preload { keys, value_size: Some(size) });
        let preloaded = Data { preload, ..workload.data };
        if data.preload.is_none() && space.supports(preloaded) {
            workload.data = preloaded;
        }
    }
}
