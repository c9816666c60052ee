//! Reads typed values from the tree, with interpolation. No message quotes an interpolated value.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use splitbrain_containers::variables;
use splitbrain_containers::variables::{Origin, Values, interpolate};
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::Place;
use splitbrain_support::duration;
use splitbrain_support::names::instead_of;

use super::scalar;
use super::tree::{Data, Field, Form, Value};
use crate::yaml::fields::Reader;

/// What the run does not do as Compose would: each difference, with the services that it concerns.
#[derive(Default)]
pub struct Warnings(RefCell<BTreeMap<String, Vec<String>>>);

impl Warnings {
    pub fn add(&self, difference: impl Into<String>, subject: &str) {
        let mut all = self.0.borrow_mut();
        let subjects = all.entry(difference.into()).or_default();
        if subjects.iter().all(|known| known != subject) {
            subjects.push(subject.into());
        }
    }

    pub fn into_lines(self) -> Vec<String> {
        let line =
            |(text, subjects): (String, Vec<String>)| format!("{text}: {}", subjects.join(", "));
        self.0.into_inner().into_iter().map(line).collect()
    }
}

/// The context of one project.
pub struct Decoder<'a> {
    /// Collects the mistakes of all files.
    pub reader: &'a Reader,
    pub warnings: &'a Warnings,
    pub origin: Origin,
    pub values: Values,
}

impl Decoder<'_> {
    /// Returns `None`, for the caller to return. A variable without a value at `place` is named as the cause.
    pub fn reject<T>(
        &self,
        place: &Place,
        message: impl Into<String>,
        accepted: impl Into<String>,
    ) -> Option<T> {
        let (mut message, mut accepted) = (message.into(), accepted.into());
        let unset = self.unset_at(place);
        if !unset.is_empty() {
            let (names, verb) = (unset.join(", "), if unset.len() == 1 { "is" } else { "are" });
            message += &format!(": {names} {verb} not set");
            accepted = format!("set {names} in the environment or in `.env`");
        }
        self.reader.note(Mistake { place: place.clone(), message, accepted });
        None
    }

    /// The variables that are written at `place` and have expanded to nothing.
    fn unset_at(&self, place: &Place) -> Vec<String> {
        let written = place.source.text.get(place.bytes.clone()).unwrap_or_default();
        let mut unset = Vec::from_iter(self.values.unset());
        unset.retain(|name| interpolate::is_required_in(written, name));
        unset
    }

    pub fn refuse(&self, place: &Place, message: impl Into<String>, accepted: impl Into<String>) {
        self.reject::<()>(place, message, accepted);
    }

    pub fn expand(&self, template: &str, place: &Place) -> Option<String> {
        self.values.expand(template).map_or_else(
            |why| self.reject(place, why, "set variables in the environment or in `.env`"),
            Some,
        )
    }

    /// A string as written, if it can be expanded.
    pub fn template(&self, value: &Value, what: &str) -> Option<String> {
        let Data::Scalar(template) = &value.data else {
            return self.reject(&value.place, format!("{what} must be a string"), "a string");
        };
        self.expand(template, &value.place).map(|_| template.clone())
    }

    /// A string with its variables expanded.
    pub fn text(&self, value: &Value, what: &str) -> Option<String> {
        self.expand(&self.template(value, what)?, &value.place)
    }

    /// The expanded string of a key. An empty one counts as absent.
    pub fn text_of(&self, map: &Value, key: &str) -> Option<String> {
        self.text(map.get(key)?, &format!("`{key}`")).filter(|text| !text.is_empty())
    }

    pub fn texts_of(&self, map: &Value, key: &str) -> Vec<String> {
        let what = format!("an item of `{key}`");
        self.items_of(map, key).iter().filter_map(|item| self.text(item, &what)).collect()
    }

    pub fn path(&self, value: &Value, what: &str) -> Option<PathBuf> {
        Some(variables::host_path(&value.directory, &self.text(value, what)?))
    }

    /// The value of a key, converted by `parse`.
    pub fn parsed_of<T>(
        &self,
        map: &Value,
        key: &str,
        accepted: &str,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Option<T> {
        let place = &map.get(key)?.place;
        let parsed = parse(self.text_of(map, key)?.trim());
        parsed.or_else(|| self.reject(place, format!("invalid value of `{key}`"), accepted))
    }

    pub fn flag_of(&self, map: &Value, key: &str) -> Option<bool> {
        self.parsed_of(map, key, "`true` or `false`", |text| match &*text.to_lowercase() {
            "true" | "yes" | "y" | "on" => Some(true),
            "false" | "no" | "n" | "off" => Some(false),
            _ => None,
        })
    }

    pub fn count_of(&self, map: &Value, key: &str) -> Option<u32> {
        self.number_of(map, key, "a whole number", 10)
    }

    /// The permissions in `mode`. A string is octal.
    pub fn mode_of(&self, map: &Value) -> Option<u32> {
        self.number_of(map, "mode", "an octal mode such as `0440`", 8)
    }

    /// An integer of YAML, or a string with digits in this `radix`.
    fn number_of(&self, map: &Value, key: &str, accepted: &str, radix: u32) -> Option<u32> {
        let plain = map.get(key).filter(|value| value.form == Form::Plain).and_then(Value::scalar);
        self.parsed_of(map, key, accepted, |text| match plain.and_then(scalar::integer) {
            Some(number) => number.try_into().ok(),
            None => u32::from_str_radix(text, radix).ok(),
        })
    }

    pub fn duration_of(&self, map: &Value, key: &str) -> Option<Duration> {
        self.parsed_of(map, key, "a duration such as `10s` or `1m30s`", |text| match text {
            "0" => Some(Duration::ZERO),
            _ => duration::parse(text).ok(),
        })
    }

    pub fn items_of<'v>(&self, map: &'v Value, key: &str) -> &'v [Value] {
        match map.get(key) {
            Some(Value { data: Data::List(items), .. }) => return items,
            Some(other) => self.refuse(&other.place, format!("`{key}` must be a list"), "a list"),
            None => {}
        }
        &[]
    }

    pub fn fields_of<'v>(&self, map: &'v Value, key: &str) -> &'v [Field] {
        map.get(key).map_or(&[], |value| self.fields(value, &format!("`{key}`")))
    }

    fn fields<'v>(&self, value: &'v Value, what: &str) -> &'v [Field] {
        if matches!(value.data, Data::Scalar(_) | Data::List(_)) {
            self.refuse(&value.place, format!("{what} must be a map"), "`KEY: VALUE` pairs");
        }
        value.fields()
    }

    /// Rejects the keys of a map that are neither `known` nor extensions.
    pub fn allow_keys(&self, map: &Value, what: &str, known: &[&str]) {
        for Field { key, place, .. } in self.fields(map, what) {
            if !key.starts_with("x-") && !known.contains(&key.as_str()) {
                let accepted = instead_of(key, known.iter().copied());
                self.refuse(place, format!("unknown key `{key}` in {what}"), accepted);
            }
        }
    }
}
