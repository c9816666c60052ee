//! Chooses the next control runs from those that have been played, and says what they show. Pure.

use splitbrain_spec::Control;
use splitbrain_spec::control::{ChangedSetting, Experiments, FaultPhase, Observation};

use crate::judge::outcome::ExperimentRow;

/// The accepted chance that a change without any effect seems to prevent a failure.
const SIGNIFICANCE: f64 = 0.05;
/// The runs of the original, including the recorded one: if all fail, if some pass, and if few fail.
const BASELINE_RUNS: (usize, usize, usize) = (3, 6, 10);
/// The passes that confirm a change if the original always fails, and the most that are worth playing.
const PASSES: (usize, usize) = (3, 12);
/// A control is given up after this many runs without an outcome.
const MOST_UNKNOWN: usize = 2;
/// With more settings or faults, they are not tried one by one.
const MOST_SINGLES: usize = 6;

/// What the runs of one control show.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Effect {
    #[default]
    Unknown,
    /// The failure recurred, so it does not need what the control removed.
    None,
    OtherFailure,
    /// Every run passed, but that may be chance.
    Promising,
    /// So many runs passed that it is no chance.
    Prevents {
        passes: usize,
    },
}

/// What all control runs of a failure show.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Results {
    /// How many runs of the original failed, and how many there were. Both include the recorded one.
    pub baseline: (usize, usize),
    pub built_in_client: Effect,
    /// Of all changed settings together.
    pub defaults: Effect,
    /// The fewest settings whose defaults were seen to pass, and their effect.
    pub narrowed: Option<(Vec<ChangedSetting>, Effect)>,
    pub remedy: Effect,
    pub no_faults: Effect,
    /// The faults without which the failure does not occur.
    pub needed_faults: Vec<FaultPhase>,
    /// The controls that need further runs, the most informative first, each with its total of runs.
    pub wanted: Vec<(Control, usize)>,
}

impl Results {
    pub fn of(experiments: &Experiments) -> Results {
        let candidates = &experiments.candidates;
        let mut search = Search { experiments, wanted: Vec::new() };
        let client = candidates.has_client.then_some(Control::BuiltInClient);
        let has_settings = !candidates.settings.is_empty();
        let defaults = has_settings.then(|| Control::Defaults(candidates.settings.clone()));
        let remedy = candidates.remedy.clone().map(Control::Set);
        let no_faults = (!candidates.faults.is_empty()).then_some(Control::NoFaults);
        // One run of each of these comes first, because one failure excludes a party.
        let [mut built_in_client, defaults, mut remedy_effect, mut no_faults_effect] =
            [&client, &defaults, &remedy, &no_faults]
                .map(|it| it.as_ref().map_or(Effect::Unknown, |it| search.try_once(it)));
        search.want(&Control::Repeat, 1);

        // Passes are repeated only for the first change that may prevent the failure.
        let mut narrowed = None;
        if built_in_client == Effect::Promising {
            built_in_client = search.confirm(&Control::BuiltInClient);
        } else if let Some(settings) =
            has_settings.then(|| search.narrow(&candidates.settings)).flatten()
        {
            let effect = search.confirm(&Control::Defaults(settings.clone()));
            narrowed = Some((settings, effect));
        } else if let Some(remedy) = remedy.filter(|_| remedy_effect == Effect::Promising) {
            remedy_effect = search.confirm(&remedy);
        }
        if no_faults_effect == Effect::Promising {
            no_faults_effect = search.confirm(&Control::NoFaults);
        }
        let needed_faults = search.needed_faults(no_faults_effect);
        let defaults = if experiments.has_untried_setting() { Effect::Unknown } else { defaults };
        Results {
            baseline: search.baseline(),
            built_in_client,
            defaults,
            narrowed,
            remedy: remedy_effect,
            no_faults: no_faults_effect,
            needed_faults,
            wanted: search.wanted,
        }
    }
}

/// One row for each control, in the order of their first runs after the unchanged run.
pub(super) fn table(experiments: &Experiments) -> Vec<ExperimentRow> {
    let mut controls = vec![&Control::Repeat];
    for trial in &experiments.trials {
        if !controls.contains(&&trial.control) {
            controls.push(&trial.control);
        }
    }
    let row = |control: &Control| {
        let count = |observation| count(experiments, control, observation);
        let mut trials = experiments.trials.iter().filter(|it| it.control == *control);
        ExperimentRow {
            change: control.to_string(),
            failed: count(Observation::Recurred) + usize::from(*control == Control::Repeat),
            passed: count(Observation::Passed),
            other_failures: count(Observation::OtherFailure),
            unknown: count(Observation::Unknown),
            skipped: trials
                .find(|it| it.observation == Observation::Inapplicable)
                .map(|it| it.headline.clone()),
        }
    };
    controls.into_iter().map(row).collect()
}

fn count(experiments: &Experiments, control: &Control, observation: Observation) -> usize {
    let trials = experiments.trials.iter();
    trials.filter(|it| it.control == *control && it.observation == observation).count()
}

struct Search<'e> {
    experiments: &'e Experiments,
    wanted: Vec<(Control, usize)>,
}

impl Search<'_> {
    fn count(&self, control: &Control, observation: Observation) -> usize {
        count(self.experiments, control, observation)
    }

    /// Asks for this many runs with an outcome, unless the control has them or has been given up.
    fn want(&mut self, control: &Control, runs: usize) {
        let unknown = self.count(control, Observation::Unknown);
        let played = self.experiments.trials.iter().filter(|it| it.control == *control).count();
        let is_playable =
            unknown < MOST_UNKNOWN && self.count(control, Observation::Inapplicable) == 0;
        if is_playable && played < runs + unknown {
            self.wanted.push((control.clone(), runs + unknown));
        }
    }

    fn try_once(&mut self, control: &Control) -> Effect {
        self.want(control, 1);
        let effects = [
            (Observation::Recurred, Effect::None),
            (Observation::OtherFailure, Effect::OtherFailure),
            (Observation::Passed, Effect::Promising),
        ];
        let mut observed = effects.into_iter().filter(|it| self.count(control, it.0) > 0);
        observed.next().map_or(Effect::Unknown, |(_, effect)| effect)
    }

    fn baseline(&self) -> (usize, usize) {
        let count = |observation| self.count(&Control::Repeat, observation);
        let failed = 1 + count(Observation::Recurred);
        (failed, failed + count(Observation::Passed) + count(Observation::OtherFailure))
    }

    /// Repeats a promising control and the original, until their difference is no chance.
    fn confirm(&mut self, control: &Control) -> Effect {
        let (failed, runs) = self.baseline();
        let needed = passes_needed(failed, runs).filter(|_| runs >= BASELINE_RUNS.0);
        let baseline_runs = match needed {
            _ if failed == runs => BASELINE_RUNS.0,
            None if failed > 1 && runs >= BASELINE_RUNS.1 => BASELINE_RUNS.2,
            _ => BASELINE_RUNS.1,
        };
        let passes = self.count(control, Observation::Passed);
        if needed.is_some_and(|it| passes >= it) {
            return Effect::Prevents { passes };
        }
        self.want(&Control::Repeat, baseline_runs - 1);
        if failed == runs {
            self.want(control, PASSES.0);
        } else if let Some(needed) = needed.filter(|_| runs >= baseline_runs) {
            self.want(control, needed);
        }
        Effect::Promising
    }

    /// Bisects the settings. `None` unless the defaults of some have passed.
    fn narrow(&mut self, settings: &[ChangedSetting]) -> Option<Vec<ChangedSetting>> {
        let effect = self.try_once(&Control::Defaults(settings.to_vec()));
        let is_whole = settings.len() == self.experiments.candidates.settings.len();
        let size = match effect {
            _ if settings.len() == 1 => {
                return (effect == Effect::Promising).then(|| settings.to_vec());
            }
            Effect::Promising | Effect::OtherFailure => settings.len().div_ceil(2),
            // One setting may cause the failure, and another prevent that the defaults cause it too.
            _ if is_whole && settings.len() <= MOST_SINGLES && !self.is_wanted(settings) => 1,
            _ => return None,
        };
        let parts = Vec::from_iter(settings.chunks(size));
        let mut effects = Vec::new();
        for part in &parts {
            effects.push(self.try_once(&Control::Defaults(part.to_vec())));
            if effects.contains(&Effect::Promising) {
                return self.narrow(part);
            }
        }
        let found = parts.iter().find_map(|part| self.narrow(part));
        let is_open = parts.iter().any(|part| self.is_wanted(part));
        if found.is_none() && effect == Effect::Promising && is_open {
            // Its passes would be wasted if a part of it passes too.
            return None;
        }
        found.or((effect == Effect::Promising).then(|| settings.to_vec()))
    }

    fn is_wanted(&self, settings: &[ChangedSetting]) -> bool {
        self.wanted.iter().any(|(it, _)| matches!(it, Control::Defaults(it) if it == settings))
    }

    fn needed_faults(&mut self, no_faults: Effect) -> Vec<FaultPhase> {
        let faults = &self.experiments.candidates.faults;
        let is_pending = self.wanted.iter().any(|(it, _)| *it == Control::NoFaults);
        match (no_faults, faults.len()) {
            (Effect::Prevents { .. }, 1) => return faults.clone(),
            (Effect::Prevents { .. } | Effect::Unknown, 2..=MOST_SINGLES) if !is_pending => {}
            _ => return Vec::new(),
        }
        let is_needed = |fault: &&FaultPhase| {
            let control = Control::WithoutFault((*fault).clone());
            self.try_once(&control) == Effect::Promising
                && matches!(self.confirm(&control), Effect::Prevents { .. })
        };
        faults.iter().filter(is_needed).cloned().collect()
    }
}

/// The passes of a control with which Fisher's exact test is significant, if the original failed in `failed` of
/// `runs` runs. `None` if that takes too many.
fn passes_needed(failed: usize, runs: usize) -> Option<usize> {
    // The chance that all failures fall on the original's runs, if the change has no effect.
    let chance = |passes: usize| {
        (0..failed).map(|it| (runs - it) as f64 / (runs + passes - it) as f64).product::<f64>()
    };
    (PASSES.0..=PASSES.1).find(|passes| chance(*passes) <= SIGNIFICANCE + f64::EPSILON)
}

#[cfg(test)]
mod tests {
    use rand::{Rng, SeedableRng};
    use rand_chacha::ChaCha8Rng;
    use splitbrain_spec::control::{Candidates, Trial};

    use super::*;

    fn settings(count: usize) -> Vec<ChangedSetting> {
        let setting = |it: usize| ChangedSetting {
            name: it.to_string(),
            input: None,
            file: None,
            line: None,
        };
        (0..count).map(setting).collect()
    }

    /// Plays whatever is wanted. Returns the results and the number of runs.
    fn play(
        candidates: Candidates,
        mut observe: impl FnMut(&Control) -> Observation,
    ) -> (Results, usize) {
        let mut experiments = Experiments { candidates, ..Experiments::default() };
        loop {
            let results = Results::of(&experiments);
            let Some((control, _)) = results.wanted.first().cloned() else {
                return (results, experiments.trials.len());
            };
            let observation = observe(&control);
            experiments.trials.push(Trial {
                control,
                observation,
                headline: String::new(),
                directory: None,
            });
            assert!(experiments.trials.len() < 200, "{experiments:?}");
        }
    }

    fn resets(control: &Control, name: usize) -> bool {
        matches!(control, Control::Defaults(all) if all.iter().any(|it| it.name == name.to_string()))
    }

    fn fails_unless(passes: bool) -> Observation {
        if passes { Observation::Passed } else { Observation::Recurred }
    }

    fn confirmed(results: &Results) -> Option<Vec<&str>> {
        let (settings, effect) = results.narrowed.as_ref()?;
        matches!(effect, Effect::Prevents { .. })
            .then(|| settings.iter().map(|it| it.name.as_str()).collect())
    }

    #[test]
    fn bisection_finds_any_one_of_many_settings() {
        for count in [1, 2, 3, 7, 64] {
            for culprit in 0..count {
                let candidates = Candidates { settings: settings(count), ..Candidates::default() };
                let (results, runs) = play(candidates, |it| fails_unless(resets(it, culprit)));
                assert_eq!(confirmed(&results), Some(vec![culprit.to_string().as_str()]));
                assert!(
                    runs <= 5 + 2 * count.next_power_of_two().ilog2() as usize,
                    "{runs} of {count}"
                );
            }
        }
    }

    #[test]
    fn a_protective_setting_does_not_hide_the_harmful_one() {
        for without_protection in [Observation::Recurred, Observation::OtherFailure] {
            let candidates = Candidates { settings: settings(4), ..Candidates::default() };
            let observe = |it: &Control| match resets(it, 0) {
                true => without_protection,
                false => fails_unless(resets(it, 3)),
            };
            assert_eq!(confirmed(&play(candidates, observe).0), Some(vec!["3"]));
        }
    }

    #[test]
    fn two_harmful_settings_are_both_named() {
        let candidates = Candidates { settings: settings(2), ..Candidates::default() };
        let (results, _) = play(candidates, |it| fails_unless(resets(it, 0) && resets(it, 1)));
        assert_eq!(confirmed(&results), Some(vec!["0", "1"]));
    }

    #[test]
    fn only_the_faults_without_which_it_passes_are_needed() {
        let faults =
            Vec::from_iter((1..4).map(|position| FaultPhase { position, name: String::new() }));
        let candidates = Candidates { faults: faults.clone(), ..Candidates::default() };
        let lacks_second = |it: &Control| {
            [Control::NoFaults, Control::WithoutFault(faults[1].clone())].contains(it)
        };
        let (results, _) = play(candidates, |it| fails_unless(lacks_second(it)));
        assert_eq!(results.needed_faults, faults[1..2]);
    }

    #[test]
    fn a_failure_that_never_recurs_or_a_control_without_an_outcome_confirms_nothing() {
        let candidates = || Candidates { has_client: true, ..Candidates::default() };
        let (results, _) = play(candidates(), |_| Observation::Passed);
        assert_eq!((results.baseline, results.built_in_client), ((1, 6), Effect::Promising));
        let (results, runs) = play(candidates(), |_| Observation::Unknown);
        assert_eq!((results.built_in_client, runs), (Effect::Unknown, 2 * MOST_UNKNOWN));
    }

    #[test]
    fn a_change_without_an_effect_is_rarely_confirmed_at_any_rate_of_failure() {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        for rate in [0.1, 0.3, 0.5, 0.7, 0.9] {
            let is_confirmed = |_: &usize| {
                let candidates = Candidates { has_client: true, ..Candidates::default() };
                let (results, _) = play(candidates, |_| fails_unless(!random.random_bool(rate)));
                matches!(results.built_in_client, Effect::Prevents { .. })
            };
            let mistakes = (0..1000).filter(is_confirmed).count();
            assert!(mistakes <= 70, "{mistakes} of 1,000 at {rate}");
        }
    }
}
