//! Parts of a file that were not understood and could change the verdict.

use std::collections::BTreeMap;

use super::{Problem, ProblemKind};
use crate::abbreviate;
use crate::words::thousands;

/// Messages can quote a different value for each operation.
const MESSAGES_MAX: usize = 50;

/// Each distinct message with the place of its first occurrence, by default a line, and its count.
#[derive(Debug, Clone, Default)]
pub(super) struct Doubts<P = usize>(BTreeMap<String, (P, usize)>);

impl<P> Doubts<P> {
    pub fn add(&mut self, place: P, message: String) {
        if self.0.len() < MESSAGES_MAX || self.0.contains_key(&message) {
            self.0.entry(message).or_insert((place, 0)).1 += 1;
        }
    }

    pub fn into_problems(self, line: impl Fn(P) -> usize) -> impl Iterator<Item = Problem> {
        self.0.into_iter().map(move |(mut message, (place, count))| {
            if count > 1 {
                message += &format!(" ({} times)", thousands(count));
            }
            Problem { line: line(place), kind: ProblemKind::Unreadable, message }
        })
    }
}

/// The message for a field that no reader understands. `place` is like `the output of read`.
pub(crate) fn unknown_field(name: &str, place: &str) -> String {
    let name = abbreviate::name(name);
    let word = shell_word(&name);
    format!(
        "unknown field `{name}` in {place}; pass --map-field {word}=FIELD (such as value or key), or \
         --ignore-field {word}"
    )
}

/// The message for an error or status with an unknown meaning. `entry` is its name in a mapping.
pub(super) fn unknown_result(subject: &str, result: &str, entry: &str) -> String {
    format!(
        "{subject} is `{}`, whose meaning is unknown; pass --map-error {}=STATUS (ok, fail, info, \
         mismatch or missing)",
        abbreviate::name(result),
        shell_word(&pattern(entry))
    )
}

/// The entry of a mapping that matches an error, which may be long.
pub(super) fn pattern(error: &str) -> String {
    const PREFIX: usize = 40;
    let mut pattern: String = error.chars().take(PREFIX).collect();
    if pattern.len() < error.len() {
        pattern.push('*');
    }
    pattern
}

/// Quotes text from the file, so that a suggested flag can be pasted into a shell.
pub(super) fn shell_word(text: &str) -> String {
    match !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "-_./:".contains(c)) {
        true => text.to_owned(),
        false => format!("'{}'", text.replace('\'', r"'\''")),
    }
}
