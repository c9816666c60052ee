//! Combinations of settings that a recipe's `requires` excludes.

use std::fmt;

use splitbrain_faults::kinds::restart::Settings;
use splitbrain_support::text::assignments;

use super::choice::holds;
use crate::arguments::Arguments;
use crate::cluster::layer::NodeCount;
use crate::cluster::recipe::{Recipe, range};
use crate::yaml::fields::Reader;

/// A violated `requires`.
pub struct Conflict<'a> {
    /// The settings that impose the requirement.
    cause: Settings,
    name: &'a str,
    value: String,
    accepted: &'a [String],
    recipe: &'a Recipe,
    chosen: &'a Settings,
}

impl Conflict<'_> {
    pub fn involves(&self, setting: &str) -> bool {
        self.name == setting || self.cause.contains_key(setting)
    }

    /// `assignment` formats a setting's name and value as the user would write them.
    pub fn hint(&self, assignment: fn(&str, &str) -> String) -> String {
        let any = self.accepted.join(" or ");
        match self.remedy() {
            None if self.recipe.is_size(self.name) => {
                format!("use {any} nodes: {}", NodeCount::HINT)
            }
            None => format!("set `{}` to {any} in the target's `settings`", self.name),
            Some((name, value)) if range::is_fixed(self.accepted) => {
                format!("use `{}`", assignment(&name, &value))
            }
            Some((name, value)) => {
                format!(
                    "use `{}`, for example: `{}` must be {any}",
                    assignment(&name, &value),
                    self.name
                )
            }
        }
    }

    /// A setting and a value that satisfy the requirement.
    /// Tries the values out, because `when` entries decide which setting gives the size.
    fn remedy(&self) -> Option<(String, String)> {
        let Conflict { name, accepted, recipe, chosen, .. } = *self;
        let offered = recipe.offered_settings();
        for (setting, known) in offered.iter().filter(|it| it.0 == name || recipe.is_size(it.0)) {
            let satisfies = |value: &&str| {
                let mut changed = chosen.clone();
                changed.insert(setting.clone(), value.to_string());
                range::allows(known, value)
                    && range::allows(accepted, &recipe.with_real_size(&changed)[name])
            };
            // If two ranges overlap, one of them contains the lower bound of the other.
            let mut values = accepted
                .iter()
                .chain(known)
                .map(|it| range::bounds(it).map_or(&**it, |[least, _]| least));
            if let Some(value) = values.find(satisfies) {
                return Some((setting.clone(), value.into()));
            }
        }
        None
    }
}

impl fmt::Display for Conflict<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Conflict { cause, name, value, .. } = self;
        write!(f, "{} cannot be combined with {name}={value}", assignments(cause))
    }
}

impl Recipe {
    /// Reports each conflict at the `--set` that causes it, or else at the target.
    pub(crate) fn refuse_combinations(
        &self,
        line: &Reader,
        arguments: &Arguments,
        settings: &Settings,
    ) {
        for conflict in self.conflicts(settings) {
            let cause = arguments.named.set.iter().find(|(set, _)| {
                set.split_once('=')
                    .is_some_and(|(name, _)| conflict.cause.contains_key(name.trim()))
            });
            line.refuse(
                cause.map_or(&arguments.target, |(_, bytes)| bytes),
                conflict.to_string(),
                conflict.hint(|name, value| format!("--set {name}={value}")),
            );
        }
    }

    /// A requirement for the size is compared with the resulting number of nodes.
    pub fn conflicts<'a>(&'a self, chosen: &'a Settings) -> Vec<Conflict<'a>> {
        let (settings, mut conflicts) = (self.with_real_size(chosen), Vec::new());
        let entries = self.when.iter().filter(|entry| holds(&entry.settings, &settings));
        let of_settings = entries.map(|entry| {
            let mut cause = settings.clone();
            cause.retain(|name, _| entry.settings.contains_key(name));
            (cause, &entry.requires)
        });
        for (cause, requires) in of_settings.chain(self.versions.requirements()) {
            conflicts.extend(requires.iter().filter_map(|(name, accepted)| {
                let value = settings.get(name).filter(|it| !range::allows(accepted, it))?.clone();
                Some(Conflict { cause: cause.clone(), name, value, accepted, recipe: self, chosen })
            }));
        }
        conflicts
    }

    /// Whether some `nodes` names the setting. Another `nodes` may override that one.
    pub fn is_size(&self, name: &str) -> bool {
        let mut layers = self.when.iter().map(|it| &it.layer).chain([&self.base]);
        layers.any(|it| matches!(&it.nodes, Some(NodeCount::Setting(size)) if size == name))
            || self.overridden_sizes.iter().any(|size| size == name)
    }

    /// The settings, with the resulting number of nodes as the value of each size.
    pub fn with_real_size(&self, settings: &Settings) -> Settings {
        let mut real = settings.clone();
        if let Some(count) = self.effective(settings).nodes.and_then(|it| it.with(settings)) {
            real.iter_mut()
                .filter(|it| self.is_size(it.0))
                .for_each(|it| *it.1 = count.to_string());
        }
        real
    }
}
