//! What the page can ask for. It never sends the text of a fault, so it cannot name a command.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use serde::Deserialize;
use splitbrain_checkers::history::Name;

/// The kinds of faults that the page injects and reverts. Reverting others could run an `undo` command.
pub const FAULTS: [&str; 3] = ["partition", "kill", "pause"];

/// How many keys the user can create.
pub const MOST_KEYS: usize = 32;
const LONGEST_KEY: usize = 24;
const VALUES: RangeInclusive<i64> = 1..=99_999;

#[derive(Debug, Deserialize)]
#[serde(tag = "action", rename_all = "kebab-case", deny_unknown_fields)]
pub enum Action {
    /// Blocks one link in both directions.
    Partition {
        between: [Name; 2],
    },
    Isolate {
        node: Name,
    },
    Kill {
        node: Name,
    },
    Pause {
        node: Name,
    },
    Revert {
        ids: Vec<u64>,
    },
    Read {
        node: Name,
        key: String,
    },
    /// Without a value, the key's next number is written.
    Write {
        node: Name,
        key: String,
        value: Option<i64>,
    },
}

impl Action {
    /// The nodes that it names.
    pub fn nodes(&self) -> &[Name] {
        match self {
            Action::Partition { between } => between,
            Action::Revert { .. } => &[],
            Action::Isolate { node }
            | Action::Kill { node }
            | Action::Pause { node }
            | Action::Read { node, .. }
            | Action::Write { node, .. } => std::slice::from_ref(node),
        }
    }
}

/// The user's keys, each with the values that were written to it.
#[derive(Default)]
pub struct ManualKeys(BTreeMap<String, BTreeSet<i64>>);

impl ManualKeys {
    /// Validates a key, and returns the values written to it. Drivers put keys into URLs and host names.
    pub fn open(&mut self, key: &str) -> Result<&mut BTreeSet<i64>, String> {
        let is_plain = key.chars().all(|it| it.is_ascii_lowercase() || it.is_ascii_digit());
        if !is_plain || !(1..=LONGEST_KEY).contains(&key.len()) {
            return Err(format!(
                "invalid key `{key}`. Use 1 to {LONGEST_KEY} lowercase letters and digits"
            ));
        }
        if self.0.len() == MOST_KEYS && !self.0.contains_key(key) {
            return Err(format!("the limit of {MOST_KEYS} keys is reached. Reuse one of them"));
        }
        Ok(self.0.entry(key.into()).or_default())
    }

    /// Reserves the value for a write. The checkers identify a write by its value.
    pub fn reserve(&mut self, key: &str, value: Option<i64>) -> Result<i64, String> {
        let written = self.open(key)?;
        let value = value.unwrap_or_else(|| written.last().map_or(1, |last| last + 1));
        if !VALUES.contains(&value) {
            let (least, most) = VALUES.into_inner();
            return Err(format!("invalid value {value}. Use an integer from {least} to {most}"));
        }
        match written.insert(value) {
            true => Ok(value),
            false => Err(format!(
                "{value} was already sent to `{key}`. Use a new value, so that each read identifies \
                 one write"
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_unique_per_key() {
        let mut keys = ManualKeys::default();
        assert_eq!(keys.reserve("x", None), Ok(1));
        assert_eq!(keys.reserve("x", Some(7)), Ok(7));
        assert_eq!(keys.reserve("x", None), Ok(8));
        assert_eq!(keys.reserve("y", Some(7)), Ok(7));
        assert!(keys.reserve("x", Some(7)).unwrap_err().contains("already"));
        assert!(keys.reserve("x", Some(i64::MAX)).unwrap_err().contains("invalid value"));
    }

    #[test]
    fn keys_are_plain_and_limited() {
        let mut keys = ManualKeys::default();
        for key in ["", "a/b", "a b", "X", "é", "x'", &"x".repeat(LONGEST_KEY + 1)] {
            assert!(keys.open(key).is_err(), "{key}");
        }
        let opened = (0..100).filter(|number| keys.open(&number.to_string()).is_ok());
        assert_eq!(opened.count(), MOST_KEYS);
        assert!(keys.open("0").is_ok());
    }
}
