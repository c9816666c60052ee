//! Finds the entry of the recipe's `remedies` that explains a failure. It never changes the outcome.

mod symptoms;
#[cfg(test)]
mod tests;

use splitbrain_spec::config::remedy::{ActualSettings, Change, Effect, Remedy, Symptom};
use splitbrain_spec::control::Assignments;
use splitbrain_support::text::list;

use crate::run_data::RunData;

/// A documented behaviour that fits a run.
#[derive(Debug, Clone, PartialEq)]
pub struct Match {
    pub remedy: Remedy,
    /// The value of the setting in the run. `None` if the recipe has no setting for the behaviour.
    pub current: Option<String>,
    /// Where that value was set, in the server's words.
    pub origin: Option<String>,
    /// The other settings that the change needs and the run lacked: `appendfsync=always`.
    pub with: Vec<String>,
    /// The run's settings that had no effect because of this one: `appendfsync=always`.
    pub ineffective: Vec<String>,
    /// Further entries with an option that explains the same crash or failover. Each alone would leave a loss.
    pub further: Vec<Match>,
}

/// The first entry whose symptom failed the run, and whose setting is known to allow it. Requires the story.
pub fn find(run: &RunData) -> Option<Match> {
    let mut fitting = run.plan.target.config.remedies.iter().filter_map(|it| fit(run, it));
    let mut first = fitting.next()?;
    if first.prevents_loss() {
        for other in fitting.filter(Match::prevents_loss) {
            let is_new_option = other.change().is_some_and(|change| {
                change.is_config && first.changes().all(|(_, it)| it.name() != change.name())
            });
            if is_new_option && other.remedy.faults.is_empty() == first.remedy.faults.is_empty() {
                first.further.push(other);
            }
        }
    }
    Some(first)
}

fn fit(run: &RunData, remedy: &Remedy) -> Option<Match> {
    let actual = run.actual_settings();
    let mut settings = remedy.when.keys().chain(remedy.change.iter().map(|it| &it.setting));
    if !actual.satisfy(&remedy.when) || settings.any(|it| is_ignored_by_code(run, it)) {
        return None;
    }
    let nodes = symptoms::shown(run, remedy)?;
    let mut found = Match::of(remedy.clone());
    if let Some(change) = &remedy.change {
        found.current = Some(match change.is_upgrade() {
            true => run.scope.version.clone().filter(|it| change.from.contains(it))?,
            false => actual.allowing(change, &nodes)?,
        });
        found.origin = actual.origin(change);
        let missing = actual.missing(change).into_iter();
        found.with = missing.map(|(name, value)| format!("{name}={value}")).collect();
        found.ineffective =
            actual.disabled_by(change).into_iter().map(|it| it.assignment).collect();
    }
    Some(found)
}

/// Whether it is a setting of the built-in clients that the user's code is not known to apply. Only the options of an
/// existing cluster's URL reach that code.
fn is_ignored_by_code(run: &RunData, setting: &String) -> bool {
    let target = &run.plan.target;
    let is_applied = target.is_attached() && run.recorded_settings.clients.contains_key(setting);
    run.plan.workload.code().is_some()
        && target.config.record.clients.contains(setting)
        && !is_applied
}

impl Match {
    /// Without any values of a run.
    pub fn of(remedy: Remedy) -> Match {
        let (with, ineffective, further) = Default::default();
        Match { remedy, current: None, origin: None, with, ineffective, further }
    }

    pub fn change(&self) -> Option<&Change> {
        self.remedy.change.as_ref()
    }

    /// This change and the further ones, each with its entry.
    pub fn changes(&self) -> impl Iterator<Item = (&Remedy, &Change)> {
        let all = std::iter::once(self).chain(&self.further);
        all.filter_map(|it| Some((&it.remedy, it.change()?)))
    }

    fn prevents_loss(&self) -> bool {
        self.remedy.symptom == Some(Symptom::LostWrites) && self.prevents_symptom()
    }

    /// Whether the behaviour also accounts for replicas that stayed different.
    pub fn explains_divergence(&self, run: &RunData) -> bool {
        let mut faults =
            run.cluster.faults.iter().filter(|it| self.remedy.faults.contains(&it.fault));
        self.remedy.symptom == Some(Symptom::Divergence)
            || faults.any(|it| symptoms::leaves_leader_behind(run, it))
    }

    /// The setting, its value and what the change gains: "`wait` is `0`; `1` prevents such a loss."
    pub fn gain(&self) -> Option<String> {
        let (change, current) = self.change().zip(self.current.as_ref())?;
        let gain = match (change.effect, self.remedy.symptom?) {
            (Effect::Prevents, Symptom::LostWrites | Symptom::Conflicts) => "prevents such a loss",
            (Effect::Prevents, Symptom::StaleReads) => "prevents these stale reads",
            (Effect::Prevents, Symptom::Divergence) => "prevents this divergence",
            (Effect::Prevents, Symptom::Anomalies) => "prevents these anomalies",
            (Effect::Bounds, Symptom::LostWrites | Symptom::Conflicts) => {
                "bounds the loss but does not prevent it"
            }
            (Effect::Bounds, Symptom::StaleReads) => "bounds stale reads but does not prevent them",
            (Effect::Bounds, Symptom::Divergence) => {
                "bounds the divergence but does not prevent it"
            }
            (Effect::Bounds, Symptom::Anomalies) => "bounds anomalies but does not prevent them",
        };
        let quoted = |all: &[String]| list(&Vec::from_iter(all.iter().map(|it| format!("`{it}`"))));
        let ineffective = match self.ineffective.len() {
            0 => String::new(),
            1 => format!(", so {} has no effect", quoted(&self.ineffective)),
            _ => format!(", so {} have no effect", quoted(&self.ineffective)),
        };
        let further = self.changes().skip(1).map(|(_, it)| format!("{}={}", it.name(), it.to));
        let others = Vec::from_iter(self.with.iter().cloned().chain(further));
        let with = match others.is_empty() {
            true => String::new(),
            false => format!(" with {}", quoted(&others)),
        };
        let (name, proposed) = (change.name(), &change.to);
        let origin = self.origin.as_ref().map(|it| format!(" (source: {it})")).unwrap_or_default();
        Some(format!("`{name}` is `{current}`{origin}{ineffective}; `{proposed}`{with} {gain}."))
    }

    /// Whether the change rules the symptom out, and does not only bound it.
    pub fn prevents_symptom(&self) -> bool {
        self.change().is_some_and(|it| it.effect == Effect::Prevents)
    }

    /// Those of a replay that tries the change. They are empty for a change that the user must apply.
    pub fn assignments(&self, run: &RunData) -> Option<Assignments> {
        let change = self.change()?;
        let mut assignments = Assignments::default();
        if change.is_upgrade() || change.is_manual {
            assignments.version = change.is_upgrade().then(|| change.to.clone());
            return Some(assignments);
        }
        // A workload's own setting would override a shared one.
        let member = run.plan.member.as_ref().filter(|_| change.option.is_none());
        let prefix = member.map(|name| format!("{name}.")).unwrap_or_default();
        for (position, (_, change)) in self.changes().enumerate() {
            let list =
                if change.is_config { &mut assignments.config } else { &mut assignments.set };
            let prefix = if position == 0 { prefix.as_str() } else { "" };
            list.push(format!("{prefix}{}={}", change.setting, change.to));
        }
        assignments.set.extend(self.with.iter().map(|it| format!("{prefix}{it}")));
        Some(assignments)
    }
}

impl RunData {
    pub(crate) fn actual_settings(&self) -> ActualSettings<'_> {
        ActualSettings { target: &self.plan.target, recorded: Some(&self.recorded_settings) }
    }
}
