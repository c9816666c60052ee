//! The settings of a row, as tables name them.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_spec::config::TIMERS;
use splitbrain_support::text::assignments;

pub type Settings = BTreeMap<String, String>;

/// Ends the label of a row with the vendor's default.
const VENDOR_DEFAULT: &str = " (vendor default)";

/// Of `all` settings of a row, those that some row of its table sets. If no row sets any, all but the number
/// of nodes and the timers, which are the recipe's choice and must not be labelled as the vendor's default.
pub fn shown(all: &Settings, varied: &BTreeSet<String>) -> Settings {
    let mut shown = all.clone();
    let is_vendors = |name: &str| !["n", TIMERS.0].contains(&name);
    shown.retain(|name, _| varied.contains(name) || varied.is_empty() && is_vendors(name));
    shown
}

/// For narrow columns: the settings that the row sets, or else those that are shown.
pub fn in_words(set: &Settings, shown: &Settings) -> String {
    match (set.is_empty(), shown.is_empty()) {
        (false, _) => assignments(set),
        (true, false) => assignments(shown),
        (true, true) => "no settings".into(),
    }
}

/// For tables: `read=one, write=one (vendor default)`.
pub fn label(set: &Settings, shown: &Settings, is_vendor_default: bool) -> String {
    let mut all = shown.clone();
    all.extend(set.clone());
    let mark = if is_vendor_default { VENDOR_DEFAULT } else { "" };
    format!("{}{mark}", in_words(&all, shown))
}

/// Whether `stored` are the settings of the row that has `set` among `all` its settings. They may omit the
/// recipe's defaults, because the recipe may have gained rows that vary further settings.
pub fn are_of_row(stored: &Settings, set: &Settings, all: &Settings) -> bool {
    set.keys().all(|name| stored.contains_key(name))
        && stored.iter().all(|(name, value)| set.get(name).or(all.get(name)) == Some(value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matrix::sample::settings;

    #[test]
    fn the_recipes_own_choices_are_shown_only_if_a_row_sets_them() {
        let all = settings(&[("n", "3"), ("quorum", "1"), ("timers", "short")]);
        assert_eq!(shown(&all, &BTreeSet::new()), settings(&[("quorum", "1")]));
        assert_eq!(shown(&all, &BTreeSet::from(["n".into()])), settings(&[("n", "3")]));
    }

    #[test]
    fn stored_settings_match_one_row_with_or_without_defaults() {
        let default = (settings(&[]), settings(&[("read", "quorum"), ("hints", "true")]));
        let one = (settings(&[("read", "one")]), settings(&[("read", "one"), ("hints", "true")]));
        for (stored, expected) in [
            (&[][..], [true, false]),
            (&[("hints", "true"), ("read", "quorum")], [true, false]),
            (&[("read", "one")], [false, true]),
            (&[("hints", "true"), ("read", "one")], [false, true]),
            (&[("hints", "false"), ("read", "one")], [false, false]),
        ] {
            let matches =
                [&default, &one].map(|(set, all)| are_of_row(&settings(stored), set, all));
            assert_eq!(matches, expected, "{stored:?}");
        }
    }
}
