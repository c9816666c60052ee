//! The options of a fault: everything in the workload except the nodes and the timing.

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::Effect;
use super::recipe::Rendered;

/// Each option with its value as written: `undo` to `"tc qdisc del dev eth0 root"`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    values: BTreeMap<String, Value>,
    /// What the options did, in a [`FaultRecord`](super::FaultRecord). It is kept here because all
    /// fields of that struct are public, so a new one would break code that constructs it.
    pub(super) effect: Option<Box<Effect>>,
    rendered: Option<Box<Rendered>>,
}

/// An invalid or missing option.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidOption {
    pub option: &'static str,
    pub message: String,
    /// The values that would be accepted.
    pub accepted: String,
}

impl Options {
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    pub fn set(&mut self, name: &str, value: Value) {
        self.values.insert(name.into(), value);
    }

    /// Sets an option to the JSON form of a value.
    pub fn put(&mut self, name: &str, value: &impl Serialize) {
        self.set(name, serde_json::to_value(value).expect("options have string keys"));
    }

    /// Removes an option and returns its value. One that is not a `T` stays.
    pub fn take<T: DeserializeOwned>(&mut self, name: &str) -> Option<T> {
        let value = T::deserialize(self.values.get(name)?).ok()?;
        self.values.remove(name);
        Some(value)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&String, &Value)> {
        self.values.iter()
    }

    pub fn set_rendered(&mut self, rendered: Rendered) {
        self.rendered = Some(Box::new(rendered));
    }

    /// What the planner rendered from the recipe for these options.
    pub fn rendered(&self) -> Option<&Rendered> {
        self.rendered.as_deref()
    }

    /// The options as the workload has them.
    pub fn without_rendered(&self) -> Options {
        Options { rendered: None, ..self.clone() }
    }

    pub fn value(&self, name: &str) -> Option<&Value> {
        self.values.get(name)
    }

    /// The value as text. `None` if it is missing, a list or a map.
    pub fn text(&self, name: &str) -> Option<String> {
        self.values.get(name).and_then(written)
    }
}

/// `12.5%` as a part of one, from 0 to 1.
pub fn share(text: &str) -> Option<f64> {
    let percent: f64 = text.trim().strip_suffix('%')?.trim_end().parse().ok()?;
    (0.0..=100.0).contains(&percent).then_some(percent / 100.0)
}

/// A scalar as people write it.
pub(super) fn written(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        _ => None,
    }
}

/// Any value in a few words: `[[n1], [n2, n3]]`, `up 2s, down 1s`.
fn in_words(value: &Value) -> String {
    match value {
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(in_words).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(fields) => {
            let field = |(name, value)| format!("{name} {}", in_words(value));
            fields.iter().map(field).collect::<Vec<_>>().join(", ")
        }
        _ => written(value).unwrap_or_else(|| value.to_string()),
    }
}

/// `delay 50ms, loss 1%`.
impl fmt::Display for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut options: Vec<_> = self.iter().collect();
        // These only qualify another option, so they follow it.
        options.sort_by_key(|(name, _)| ["between", "distances", "every"].contains(&name.as_str()));
        for (number, (name, value)) in options.into_iter().enumerate() {
            let comma = if number > 0 { ", " } else { "" };
            write!(f, "{comma}{name}")?;
            if *value != Value::Bool(true) {
                write!(f, " {}", in_words(value))?;
            }
        }
        Ok(())
    }
}
