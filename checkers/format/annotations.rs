//! The fields of events that have no standard name.
//!
//! An unknown field beside an operation is an annotation, unless it only occurs where the operation's
//! `value` or `key` is missing, or has the name of a condition or a result.

use std::collections::{BTreeMap, BTreeSet};

use super::chunk::Entry;
use super::doubts::{shell_word, unknown_field};
use super::fields::is_among;
use super::mapping::{has_result, returns_value};
use super::{Alternative, Mapping, Problem, ProblemKind, Question};
use crate::abbreviate;
use crate::history::{Kind, Name, Process, Value};
use crate::words::few;

/// Each alternative costs a check of the whole history.
const ALTERNATIVES_MAX: usize = 8;

#[derive(Debug, Clone, Default)]
pub(super) struct Annotations {
    unknown: BTreeMap<Name, Usage>,
    /// Synonyms that were used, with their standard names.
    pub synonyms: BTreeSet<(Name, &'static str)>,
}

/// The first line on which a field occurs in each situation.
#[derive(Debug, Clone, Copy, Default)]
struct Usage {
    in_client_event: Option<usize>,
    without_value: Option<usize>,
    with_nil: Option<usize>,
    with_value: Option<usize>,
    without_key: Option<usize>,
    with_key: Option<usize>,
}

/// Whether any invocation of a history has a key, and whether any has none.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Keys {
    pub present: bool,
    pub absent: bool,
}

/// Whether checkers use the value of this event.
fn needs_value(entry: &Entry) -> bool {
    const WITHOUT_VALUE: [&str; 14] = [
        "acquire",
        "release",
        "lock",
        "unlock",
        "delete",
        "del",
        "inc",
        "increment",
        "dec",
        "decrement",
        "crash",
        "progress",
        "unwatch",
        "delete-min",
    ];
    let f = entry.f.as_str();
    match entry.kind {
        Kind::Invoke => !returns_value(f) && !WITHOUT_VALUE.contains(&f),
        // A cas may return false, and an acquire its fencing token.
        Kind::Ok => has_result(f) || matches!(f, "cas" | "acquire" | "lock"),
        Kind::Fail | Kind::Info => false,
    }
}

impl Annotations {
    /// Records a field that cannot be the value or the key.
    pub fn add(&mut self, name: &str) {
        if !self.unknown.contains_key(name) {
            self.unknown.insert(name.into(), Usage::default());
        }
    }

    /// Records an unknown field of an event. `has_value` includes an explicit nil.
    pub fn add_beside(&mut self, name: Name, entry: &Entry, has_value: bool) {
        if entry.process == Some(Process::Nemesis) {
            return;
        }
        let (usage, line) = (self.unknown.entry(name).or_default(), entry.line as usize);
        usage.in_client_event.get_or_insert(line);
        if needs_value(entry) {
            match (entry.value == Value::Nil && entry.steps.is_empty(), has_value) {
                (true, false) => usage.without_value.get_or_insert(line),
                (true, true) => usage.with_nil.get_or_insert(line),
                _ => usage.with_value.get_or_insert(line),
            };
        } else if matches!(entry.f.as_str(), "release" | "unlock") {
            // A mutex has no values that an annotation could stand beside.
            usage.with_value.get_or_insert(line);
        }
        if entry.kind == Kind::Invoke && entry.f.as_str() != "txn" {
            match entry.key {
                Some(_) => usage.with_key.get_or_insert(line),
                None => usage.without_key.get_or_insert(line),
            };
        }
    }

    /// Adds those of a chunk that begins after `lines` lines.
    pub fn merge(&mut self, other: Annotations, lines: usize) {
        self.synonyms.extend(other.synonyms);
        for (name, later) in other.unknown {
            let usage = self.unknown.entry(name).or_default();
            for (first, later) in [
                (&mut usage.in_client_event, later.in_client_event),
                (&mut usage.without_value, later.without_value),
                (&mut usage.with_nil, later.with_nil),
                (&mut usage.with_value, later.with_value),
                (&mut usage.without_key, later.without_key),
                (&mut usage.with_key, later.with_key),
            ] {
                *first = first.or(later.map(|line| line + lines));
            }
        }
    }

    /// The fields that are not annotations.
    pub fn problems(&self, keys: Keys) -> impl Iterator<Item = Problem> {
        self.unknown.iter().filter_map(move |(name, usage)| {
            let (line, message) = usage.problem(name, keys)?;
            Some(Problem { line, kind: ProblemKind::Unreadable, message })
        })
    }

    /// The readings in which a field is the key of a history without keys, or replaces nil values.
    pub fn alternatives(&self, keys: Keys, mapping: &Mapping) -> Vec<Alternative> {
        let candidates = self.unknown.iter().flat_map(|(name, usage)| {
            let value = usage.with_nil.filter(|_| usage.with_value.is_none());
            let key = usage.without_key.filter(|_| !keys.present);
            [(name, value, "value", Question::Value), (name, key, "key", Question::Key)]
        });
        let alternatives = candidates.filter_map(|(name, line, role, question)| {
            let (line, mut mapping) = (line?, mapping.clone());
            mapping.fields.insert(name.to_string(), role.to_owned());
            let name = abbreviate::name(name);
            let word = shell_word(&name);
            let message = format!(
                "the verdict depends on whether `{name}` is the {role}; pass --map-field \
                 {word}={role}, or --ignore-field {word}"
            );
            let problem = Problem { line, kind: ProblemKind::Inconsistent, message };
            Some(Alternative {
                question,
                affects_valid: false,
                affects_invalid: true,
                mapping,
                problem,
            })
        });
        alternatives.take(ALTERNATIVES_MAX).collect()
    }

    pub fn notes(&self, keys: Keys) -> impl Iterator<Item = String> {
        let quoted = |name: &Name| format!("`{}`", abbreviate::name(name));
        let synonyms = self.synonyms.iter().map(|(from, to)| format!("{} as `{to}`", quoted(from)));
        let ignored =
            self.unknown.iter().filter(|(name, usage)| usage.problem(name, keys).is_none());
        let ignored = Vec::from_iter(ignored.map(|(name, _)| quoted(name)));
        [("read", synonyms.collect()), ("ignored annotations:", ignored)]
            .into_iter()
            .filter(|(_, names)| !names.is_empty())
            .map(|(label, names)| format!("{label} {}", few(&names, "and")))
    }
}

impl Usage {
    fn problem(&self, name: &str, keys: Keys) -> Option<(usize, String)> {
        if let Some((line, missing)) = self.replaces(keys) {
            return Some((line, unknown_field(name, &format!("an event without `{missing}`"))));
        }
        let is_result = is_among(name, &["result", "status", "succeeded", "success", "swapped"]);
        let line = self
            .in_client_event
            .filter(|_| is_result || is_among(name, &["ifversion", "ifmodrevision"]))?;
        let name = abbreviate::name(name);
        let word = shell_word(&name);
        let remedy = match is_result {
            true => format!("pass --map-field {word}=error (or value)"),
            false => "move it into `value`".to_owned(),
        };
        Some((
            line,
            format!(
                "`{name}` is not checked beside `value`; {remedy}, or pass --ignore-field {word}"
            ),
        ))
    }

    fn replaces(&self, keys: Keys) -> Option<(usize, &'static str)> {
        let value = self.without_value.filter(|_| self.with_value.or(self.with_nil).is_none());
        let key =
            self.without_key.filter(|_| self.with_key.is_none() && keys.present && keys.absent);
        value.map(|line| (line, "value")).or(key.map(|line| (line, "key")))
    }
}
