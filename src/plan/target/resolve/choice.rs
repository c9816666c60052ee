//! Chooses the values of a recipe's settings, and rejects combinations that the recipe excludes.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::document::mistakes::Mistake;
use crate::faults::restart::Settings;
use crate::plan::arguments::Arguments;
use crate::plan::target::layer::NodeCount;
use crate::plan::target::recipe::{Condition, Recipe, range};
use crate::plan::yaml::fields::Reader;
use crate::spec::{READ_REPLICA, REPLICA_READS};
use crate::support::names::{canonical, instead_of};
use crate::support::text::assignments;

/// Settings as a command line has them: `name=value` with the place of each.
pub type Chosen = [(String, Range<usize>)];

const NODE_COUNT_HINT: &str = "remove `--node-count` or `n`. In your own target file, change `nodes` \
    or the setting that it names";

impl Recipe {
    /// Every setting with its chosen value, else its default. What is chosen comes with the reader of the
    /// command line or the workload where it stands. Nothing is chosen from a recipe that could not be
    /// read.
    pub fn choose<'a>(
        &self,
        chosen: impl IntoIterator<Item = (&'a Reader, &'a Chosen)>,
    ) -> BTreeMap<String, String> {
        let mut values = self.assigned(chosen);
        for (name, known) in &self.settings {
            if let Some(default) = known.first() {
                values.entry(name.clone()).or_insert_with(|| default.clone());
            }
        }
        values
    }

    /// As [`choose`](Self::choose), without the defaults.
    pub fn assigned<'a>(
        &self,
        chosen: impl IntoIterator<Item = (&'a Reader, &'a Chosen)>,
    ) -> BTreeMap<String, String> {
        let (mut values, offered) = (BTreeMap::new(), self.offered_settings());
        let each = |(reader, chosen): (&'a Reader, &'a Chosen)| {
            chosen.iter().map(move |(argument, bytes)| (reader, argument, bytes))
        };
        for (reader, argument, bytes) in chosen.into_iter().flat_map(each) {
            let Some((name, value)) = argument.split_once('=') else {
                let message = format!("`--set {argument}` has no value");
                reader.refuse(bytes, message, self.settings_accepted());
                continue;
            };
            let (name, value) = in_own_words((name.trim(), value.trim()), &offered);
            if self.decided_at_start.iter().any(|decided| decided == name) {
                let message = format!(
                    "cannot set `{name}` on this cluster: it applies only to the built-in \
                     recipe's start-up"
                );
                reader.refuse(bytes, message, self.settings_accepted());
                continue;
            }
            let Some(known) = offered.get(name) else {
                let message = format!("unknown setting `{name}`");
                let usual = match offered.is_empty() {
                    _ if name == "n" => NODE_COUNT_HINT.into(),
                    _ if name == "version" => "use `--target NAME@VERSION`".into(),
                    true => self.settings_accepted(),
                    false => instead_of(name, offered.keys().map(String::as_str)),
                };
                if self.options.is_empty() || ["n", "version"].contains(&name) {
                    reader.refuse(bytes, message, usual);
                } else {
                    // Without the field's example, which has the settings of another target.
                    let accepted = self.unknown_setting_hint(reader, (name, value), usual);
                    reader.note(Mistake { place: reader.place(bytes), message, accepted });
                }
                continue;
            };
            if !range::allows(known, value) {
                let (message, accepted) = range::rejection(name, known, value);
                reader.refuse(bytes, message, accepted);
            } else if values.insert(name.to_string(), value.to_string()).is_some() {
                reader.refuse(
                    bytes,
                    format!("the setting `{name}` is given twice"),
                    "remove one of the two",
                );
            }
        }
        values
    }

    fn offered_settings(&self) -> Condition {
        self.optional_settings.clone().into_iter().chain(self.settings.clone()).collect()
    }

    fn settings_accepted(&self) -> String {
        let offered = self.offered_settings();
        if offered.is_empty() {
            return "remove it: the target has no settings".to_string();
        }
        offered
            .iter()
            .map(|(name, values)| format!("{name}={}", values.join("|")))
            .collect::<Vec<_>>()
            .join(", ")
    }

    /// Refuses settings that the recipe says do not go together, at the `--set` that is to blame.
    pub(crate) fn refuse_combinations(
        &self,
        line: &Reader,
        arguments: &Arguments,
        settings: &BTreeMap<String, String>,
    ) {
        let settings = &self.with_real_size(settings);
        for (cause, name, accepted) in self.conflicts(settings) {
            let is_cause = |(set, _): &&(String, Range<usize>)| {
                set.split_once('=').is_some_and(|(name, _)| cause.contains_key(name.trim()))
            };
            let place = arguments.named.set.iter().find(is_cause).map(|(_, bytes)| bytes);
            let is_fixed = self.settings.get(name).is_some_and(|it| range::is_fixed(it));
            let any = accepted.join(" or ");
            let hint = if self.is_size(name) {
                format!(
                    "use {any} nodes: change `nodes` or `{name}` if your target has it, or else use `--set {name}=N`"
                )
            } else if is_fixed {
                format!("set `{name}` to {any} in the target's `settings`")
            } else if accepted.iter().any(|it| range::is_range(it)) {
                format!("use `--set {name}=VALUE` with a value of {any}")
            } else {
                format!("use `--set {name}={}`", accepted.join("|"))
            };
            line.refuse(
                place.unwrap_or(&arguments.target),
                format!(
                    "{} cannot be combined with {name}={}",
                    assignments(&cause),
                    settings[name]
                ),
                hint,
            );
        }
    }

    /// Whether the setting gives the number of nodes, unless a fixed `nodes` overrides it.
    pub fn is_size(&self, name: &str) -> bool {
        let mut layers = self.when.iter().map(|it| &it.layer).chain([&self.base]);
        layers.any(|it| matches!(&it.nodes, Some(NodeCount::Setting(size)) if size == name))
    }

    /// With the resulting number of nodes as the value of that setting.
    pub fn with_real_size(&self, settings: &Settings) -> Settings {
        let mut real = settings.clone();
        if let Some(NodeCount::Fixed(count)) = self.effective(settings).nodes {
            real.iter_mut()
                .filter(|it| self.is_size(it.0))
                .for_each(|it| *it.1 = count.to_string());
        }
        real
    }

    /// Each violated `requires`: the settings that impose it, the offending one, and its allowed values.
    pub fn conflicts(&self, settings: &Settings) -> Vec<(Settings, &String, &[String])> {
        let mut conflicts = Vec::new();
        let entries = self.when.iter().filter(|entry| holds(&entry.settings, settings));
        let of_settings = entries.map(|entry| {
            let mut cause = settings.clone();
            cause.retain(|name, _| entry.settings.contains_key(name));
            (cause, &entry.requires)
        });
        for (cause, requires) in of_settings.chain(self.versions.requirements()) {
            for (name, accepted) in requires {
                if settings.get(name).is_some_and(|value| !range::allows(accepted, value)) {
                    conflicts.push((cause.clone(), name, &accepted[..]));
                }
            }
        }
        conflicts
    }
}

/// The target's name for a setting such as `writeConcern`, and its own setting for `read=replica`.
fn in_own_words<'a>(
    (name, value): (&'a str, &'a str),
    offered: &'a Condition,
) -> (&'a str, &'a str) {
    let names = Vec::from_iter(offered.keys().map(String::as_str));
    let setting = (canonical(name, &names).unwrap_or(name), value);
    let is_offered = |(name, value): &(&str, &str)| {
        offered.get(*name).is_some_and(|values| range::allows(values, value))
    };
    let own = REPLICA_READS.into_iter().filter(|_| setting == READ_REPLICA).find(is_offered);
    own.unwrap_or(setting)
}

/// Whether every setting of a condition has one of its values.
pub fn holds(condition: &Condition, settings: &BTreeMap<String, String>) -> bool {
    condition
        .iter()
        .all(|(name, values)| settings.get(name).is_some_and(|value| range::allows(values, value)))
}
