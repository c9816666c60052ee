//! Chooses the values of a recipe's settings.

use splitbrain_spec::config::TIMERS;
use std::collections::BTreeMap;
use std::ops::Range;

use splitbrain_spec::{READ_REPLICA, REPLICA_READS};
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::names::{canonical, instead_of};

use crate::cluster::layer::NodeCount;
use crate::cluster::recipe::{Condition, Recipe, range};
use crate::yaml::fields::Reader;

/// Settings as a command line has them: `name=value` with the place of each.
pub type Chosen = [(String, Range<usize>)];

impl Recipe {
    /// Every setting with its chosen value, else the URL's, else its default. What is chosen comes with the reader of the
    /// command line or the workload where it stands. Nothing is chosen from a recipe that could not be
    /// read.
    pub fn choose<'a>(
        &self,
        chosen: impl IntoIterator<Item = (&'a Reader, &'a Chosen)>,
    ) -> BTreeMap<String, String> {
        let assigned = self.assigned(chosen);
        let mut values = BTreeMap::from_iter(self.settings_of_url().chain(assigned.clone()));
        // A production file leaves its timers at the vendor's defaults, and a test must not be faster than that.
        if self.has_config_file() && self.settings.contains_key(TIMERS.0) {
            values.entry(TIMERS.0.into()).or_insert_with(|| TIMERS.1.into());
        }
        for (name, known) in &self.settings {
            if let Some(default) = known.first() {
                values.entry(name.clone()).or_insert_with(|| default.clone());
            }
        }
        // The inherited `when` entries and commands take the setting for the number of nodes.
        if !self.overridden_sizes.is_empty() {
            values.extend(self.with_real_size(&values).into_iter().filter(|(name, value)| {
                !assigned.contains_key(name) && range::allows(&self.settings[name], value)
            }));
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
                    _ if name == "n" => {
                        format!("remove `--node-count` or `n`, and {}", NodeCount::HINT)
                    }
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
                let (message, accepted) = match self.is_size(name) && range::is_fixed(known) {
                    true => (
                        format!("cannot set {name}={value}: the target fixes it at {}", known[0]),
                        format!("remove it, or {}", NodeCount::HINT),
                    ),
                    false => range::rejection(name, known, value),
                };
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

    pub(crate) fn offered_settings(&self) -> Condition {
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
