//! Annotations whose values may contradict the type `ok`, such as `"applied": false` or `"errno": 110`.

use std::collections::{BTreeMap, BTreeSet};

use super::Subject;
use crate::format::chunk::Entry;
use crate::format::doubts::{pattern, shell_word};
use crate::format::fields::{is_among, plain};
use crate::format::mapping::returns_value;
use crate::format::request::{SUCCESS, known_status};
use crate::format::{Alternative, Question, Status};
use crate::history::{Function, Kind, Value};

/// The most values that are kept for one field.
const VALUES_MAX: usize = 32;

/// The number of `ok` completions of each function.
pub(super) type Totals = [(Function, usize)];

/// The values of one field.
#[derive(Debug, Clone, Default)]
pub(super) struct Results {
    completions: BTreeMap<(Value, Function), Occurrences>,
    /// Up to two.
    invocations: BTreeSet<Value>,
    /// The field has a number that is no status code.
    is_quantity: bool,
}

#[derive(Debug, Clone, Copy)]
struct Occurrences {
    line: usize,
    count: usize,
    /// One of them is a read that returned something, so it did not fail.
    has_output: bool,
}

/// What a value would mean as a result.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Meaning {
    /// The field may be a success flag or an error flag.
    Flag(bool),
    Success,
    Failure(Status),
}

/// The meaning of a word that reports a result.
pub(in crate::format) fn status_of_word(word: &str) -> Option<Status> {
    const FAILED: [&str; 6] = ["fail", "reject", "abort", "conflict", "denied", "refused"];
    let letters = plain(word);
    known_status(word).or(match letters.as_str() {
        "succeeded" | "done" | "committed" | "applied" | "ack" => Some(Status::Ok),
        _ if FAILED.iter().any(|it| letters.contains(it)) => Some(Status::Fail),
        _ if letters.starts_with("err") || letters.ends_with("error") => Some(Status::Info),
        "exception" | "indeterminate" | "maybe" => Some(Status::Info),
        _ => None,
    })
}

/// Whether a field has this value if nothing was assigned to it.
fn is_blank(value: &Value) -> bool {
    match value {
        Value::Nil | Value::Int(0) => true,
        Value::Text(text) => text.is_empty(),
        _ => false,
    }
}

impl Results {
    pub fn observe(&mut self, value: &Value, entry: &Entry) {
        if let Value::Int(number) = value {
            self.is_quantity |= !matches!(number, i64::MIN..=1 | 200..=204 | 400..=431 | 500..=511);
        }
        match entry.kind {
            Kind::Invoke if self.invocations.len() < 2 => {
                _ = self.invocations.insert(value.clone())
            }
            Kind::Ok if self.invocations.len() < 2 => {
                let has_output = !is_blank(&entry.value) && returns_value(entry.f.as_str());
                let first = Occurrences { line: entry.line as usize, count: 1, has_output };
                self.add((value.clone(), entry.f.clone()), first);
            }
            _ => {}
        }
    }

    fn add(&mut self, key: (Value, Function), more: Occurrences) {
        if let Some(known) = self.completions.get_mut(&key) {
            known.count += more.count;
            known.has_output |= more.has_output;
        } else if self.completions.len() < VALUES_MAX {
            self.completions.insert(key, more);
        }
    }

    pub fn merge(&mut self, other: Results, lines: usize) {
        self.is_quantity |= other.is_quantity;
        self.invocations.extend(other.invocations);
        while self.invocations.len() > 2 {
            self.invocations.pop_last();
        }
        for (key, later) in other.completions {
            self.add(key, Occurrences { line: later.line + lines, ..later });
        }
    }

    fn values(&self) -> impl Iterator<Item = &Value> {
        self.completions.keys().map(|(value, _)| value)
    }

    fn meaning(&self, value: &Value) -> Option<Meaning> {
        let has = |number: i64| self.values().any(|it| *it == Value::Int(number));
        let is_success = |it: &Value| matches!(it, Value::Text(word) if !word.is_empty() && status_of_word(word) == Some(Status::Ok));
        Some(match value {
            Value::Bool(flag) => Meaning::Flag(*flag),
            Value::Int(number @ (0 | 1)) if has(0) && has(1) => Meaning::Flag(*number == 1),
            Value::Int(400..500) => Meaning::Failure(Status::Fail),
            Value::Int(..0 | 500..) => Meaning::Failure(Status::Info),
            Value::Text(word) => match (plain(word).as_str(), status_of_word(word)) {
                ("true" | "yes", _) => Meaning::Flag(true),
                ("false" | "no", _) => Meaning::Flag(false),
                (_, Some(Status::Ok | Status::Missing)) => Meaning::Success,
                (_, Some(Status::Info)) => Meaning::Failure(Status::Info),
                (_, Some(_)) => Meaning::Failure(Status::Fail),
                // Beside a word for success, any other word may be an error.
                (_, None) => {
                    self.values().any(is_success).then_some(Meaning::Failure(Status::Fail))?
                }
            },
            _ => return None,
        })
    }

    /// Whether some value is an error code or a word for a failure.
    pub fn has_failure(&self) -> bool {
        self.values().any(|it| matches!(self.meaning(it), Some(Meaning::Failure(_))))
    }

    /// The readings in which a value means that its operations failed or are indeterminate.
    pub fn alternatives(&self, subject: Subject<'_>, totals: &Totals) -> Vec<Alternative> {
        // An argument is repeated by the completion, whereas Go's zero value is replaced.
        let is_argument =
            self.invocations.len() > 1 || self.values().all(|it| self.invocations.contains(it));
        if is_argument {
            return Vec::new();
        }
        let mut alternatives = self.known_failures(subject, totals);
        alternatives.extend(self.exceptions(subject, totals));
        alternatives
    }

    /// The values of the reads that returned something.
    fn of_reads(&self) -> BTreeSet<&Value> {
        let reads = self.completions.iter().filter(|(_, it)| it.has_output);
        reads.map(|((value, _), _)| value).collect()
    }

    /// The values that successful operations have. `None` unless the field singles out other operations, as an
    /// `errno` does and a latency does not.
    fn usual_values(&self, totals: &Totals) -> Option<BTreeSet<&Value>> {
        let of_reads = self.of_reads();
        let is_negative = |value: &&Value| matches!(value, Value::Int(..0));
        if self.values().any(|it| is_negative(&it)) && !of_reads.iter().any(is_negative) {
            // A return value is a quantity, or else a negative error code.
            return Some(self.values().filter(|it| !is_negative(it)).collect());
        }
        let is_update = |f: &Function| !returns_value(f.as_str());
        let updates = || self.completions.iter().filter(|((_, f), _)| is_update(f));
        let singles_out = match Vec::from_iter(of_reads.iter().copied())[..] {
            [usual] => is_blank(usual) || updates().any(|((value, _), _)| value == usual),
            [] if self.values().any(is_blank) => true,
            [] => {
                let marked: usize = self.completions.values().map(|it| it.count).sum();
                let marked_updates: usize = updates().map(|(_, it)| it.count).sum();
                let all: usize = totals.iter().map(|it| it.1).sum();
                let all_updates: usize =
                    totals.iter().filter(|it| is_update(&it.0)).map(|it| it.1).sum();
                marked < all && marked_updates < all_updates.max(2)
            }
            _ => false,
        };
        singles_out
            .then(|| of_reads.into_iter().chain(self.values().filter(|it| is_blank(it))).collect())
    }

    /// The reading in which every unusual value is an error, whatever it means.
    fn exceptions(&self, subject: Subject<'_>, totals: &Totals) -> Option<Alternative> {
        let usual = self.usual_values(totals)?;
        let is_exception = |value: &Value| {
            let is_understood =
                matches!(self.meaning(value), Some(Meaning::Flag(_) | Meaning::Success));
            !usual.contains(value) && (self.is_quantity || !is_understood)
        };
        let exceptions = self.completions.iter().filter(|((value, _), _)| is_exception(value));
        let ((example, _), &Occurrences { line, .. }) = exceptions.min_by_key(|(_, it)| it.line)?;
        let entry = |value: &Value| pattern(&format!("{}:{value}", subject.name));
        let flag = format!("--map-error {}={}", shell_word(&entry(example)), Status::Info);
        let mut alternative =
            Subject { line, ..subject }.doubt("the result", &flag, Question::Result);
        alternative.affects_valid = false;

        let errors = &mut alternative.mapping.errors;
        // A pattern also covers the values that were not kept, such as messages with a time in them.
        let sign = if matches!(example, Value::Int(..0)) { "-" } else { "" };
        errors.insert(format!("{}:{sign}*", subject.name), Status::Info);
        for value in self.values().filter(|it| !is_exception(it)).chain([&Value::Nil]) {
            errors.entry(entry(value)).or_insert(Status::Ok);
        }
        Some(alternative)
    }

    /// The readings in which a flag, a status code or a word for a failure has its usual meaning.
    fn known_failures(&self, subject: Subject<'_>, totals: &Totals) -> Vec<Alternative> {
        if self.is_quantity {
            return Vec::new();
        }
        let Subject { name, mapping, .. } = subject;
        let of_reads = self.of_reads();
        let is_success_flag = is_among(name, SUCCESS);
        let has_true = self.values().any(|it| self.meaning(it) == Some(Meaning::Flag(true)));
        let updates: usize =
            totals.iter().filter(|(f, _)| !returns_value(f.as_str())).map(|it| it.1).sum();
        let mut suspects: BTreeMap<String, (usize, Status, bool)> = BTreeMap::new();
        for ((value, f), &Occurrences { line, count, has_output }) in &self.completions {
            let function = mapping.function(f.as_str());
            let is_it = |it: &&(Function, usize)| mapping.function(it.0.as_str()) == function;
            let total: usize = totals.iter().filter(is_it).map(|it| it.1).sum();
            let mut entry = format!("{name}:{value}");
            if of_reads.contains(value) {
                // A field that reads leave at its zero value may still be the result of an update.
                let is_used = self.completions.keys().any(|it| it.1 == *f && it.0 != *value);
                let is_zero = self.meaning(value) == Some(Meaning::Flag(false));
                if has_output || of_reads.len() > 1 || !is_used || !is_zero {
                    continue;
                }
                entry = format!("{function}.{entry}");
            }
            // The status, and whether it is likely enough to doubt a pass.
            let (status, affects_valid) = match self.meaning(value) {
                Some(Meaning::Flag(_)) if mapping.has_results(name) => continue,
                Some(Meaning::Flag(false)) if is_success_flag => (Status::Fail, true),
                Some(Meaning::Flag(false)) if has_true || count < updates.max(2) => {
                    (Status::Fail, 2 * count <= total + 1)
                }
                Some(Meaning::Flag(true)) if !is_success_flag && count < total.max(2) => {
                    (Status::Info, false)
                }
                Some(Meaning::Failure(status)) => (status, status == Status::Fail),
                _ => continue,
            };
            let first = suspects.entry(pattern(&entry)).or_insert((line, status, affects_valid));
            first.0 = first.0.min(line);
            first.2 &= affects_valid;
        }
        let mut alternatives = Vec::new();
        for (entry, (line, status, affects_valid)) in suspects {
            let flag = format!("--map-error {}={status}", shell_word(&entry));
            let doubt = Subject { line, ..subject }.doubt("the result", &flag, Question::Result);
            // `info` explains every violation that `fail` does.
            for (status, is_for_pass) in [(Status::Info, false), (Status::Fail, true)] {
                let mut alternative = doubt.clone();
                alternative.mapping.errors.insert(entry.clone(), status);
                alternative.affects_valid = is_for_pass;
                alternative.affects_invalid = !is_for_pass;
                alternatives.extend((affects_valid || !is_for_pass).then_some(alternative));
            }
        }
        alternatives
    }
}
