//! Well-known errors that a checker would ignore, although they say something about the store.

use std::collections::BTreeMap;

use super::chunk::Entry;
use super::doubts::{pattern, shell_word};
use super::fields::plain;
use super::mapping::returns_value;
use super::request::known_status;
use super::{Alternative, Mapping, Problem, ProblemKind, Question, Status};
use crate::abbreviate;
use crate::history::{Function, Kind, Operation, Outcome, Value};

/// Each error costs a check of the whole history.
const ERRORS_MAX: usize = 8;

/// By their entry in a mapping, with their first line.
#[derive(Debug, Clone, Default)]
pub(super) struct KnownErrors {
    entries: BTreeMap<String, (Case, usize)>,
    /// The mapping makes some delete a read, which needs the unpacked history.
    pub has_checked_delete: bool,
}

#[derive(Debug, Clone, Copy)]
enum Case {
    /// A read of type `fail` found no key.
    FailedRead,
    /// A delete found no key.
    MissingDelete,
    /// A model program gets a timeout as an operation of type `ok`.
    Timeout,
}

fn is_missing(error: &str) -> bool {
    let letters = plain(error);
    known_status(error) == Some(Status::Missing)
        || ["404", "404notfound", "missing", "absent", "nonode"].contains(&letters.as_str())
        || letters.contains("nosuchkey")
        || letters.contains("key") && ["notfound", "notexist"].iter().any(|it| letters.contains(it))
}

fn is_delete(f: &Function) -> bool {
    matches!(f, Function::Other(name) if name == "delete" || name == "del")
}

/// The error of a delete, or an output which says that it deleted nothing.
fn result_of_delete<'e>(error: Option<&'e str>, output: &Value) -> Option<&'e str> {
    error.or(match output {
        Value::Bool(false) => Some("false"),
        Value::Int(0) => Some("0"),
        _ => None,
    })
}

impl KnownErrors {
    /// Whether [`KnownErrors::observe`] has to see this completion.
    #[inline]
    pub fn concerns(entry: &Entry) -> bool {
        entry.error.is_some() || is_delete(&entry.f)
    }

    pub fn observe(&mut self, entry: &Entry, error: Option<&str>, line: usize, mapping: &Mapping) {
        let f = entry.f.as_str();
        if mapping.is_verbatim {
            if let (Kind::Ok, Some(error)) = (entry.kind, error) {
                self.observe_for_program(error, f, line, mapping);
            }
        } else if is_delete(&entry.f) && entry.kind != Kind::Info {
            let Some(result) = result_of_delete(error, &entry.value) else { return };
            let is_open = match mapping.status(result, f) {
                _ if mapping.is_checked_delete(result) => {
                    self.has_checked_delete = true;
                    false
                }
                Some(status) => status == Status::Missing,
                None => error.is_none_or(is_missing),
            };
            if is_open {
                self.add(&format!("delete.{result}"), Case::MissingDelete, line);
            }
        } else if let (Kind::Fail, Some(error)) = (entry.kind, error)
            && returns_value(f)
            && is_missing(error)
            && mapping.status(error, f).is_none()
        {
            self.add(&format!("{f}.{error}"), Case::FailedRead, line);
        }
    }

    /// Takes the error of an operation that a model program gets as `ok`.
    pub fn observe_for_program(&mut self, error: &str, f: &str, line: usize, mapping: &Mapping) {
        if known_status(error) == Some(Status::Info) && mapping.status(error, f).is_none() {
            self.add(error, Case::Timeout, line);
        }
    }

    fn add(&mut self, entry: &str, case: Case, line: usize) {
        if self.entries.len() < ERRORS_MAX {
            self.entries.entry(pattern(entry)).or_insert((case, line));
        }
    }

    pub fn merge(&mut self, other: KnownErrors) {
        for (entry, (case, line)) in other.entries {
            self.add(&entry, case, line);
        }
    }

    pub fn alternatives(&self, mapping: &Mapping) -> impl Iterator<Item = Alternative> {
        self.entries.iter().map(move |(entry, &(case, line))| {
            let (question, status, otherwise) = match case {
                Case::FailedRead => ("this failed read found no key", Status::Missing, "fail"),
                Case::MissingDelete => ("this delete found no key", Status::Missing, "ok"),
                Case::Timeout => ("this operation is indeterminate", Status::Info, "ok"),
            };
            let mut mapping = mapping.clone();
            mapping.errors.insert(entry.clone(), status);
            let word = shell_word(&abbreviate::message(entry));
            let message = format!(
                "the verdict depends on whether {question}; pass --map-error {word}={status}, or \
                 --map-error {word}={otherwise}"
            );
            Alternative {
                question: Question::Result,
                affects_valid: status == Status::Missing,
                affects_invalid: status == Status::Info,
                mapping,
                problem: Problem { line, kind: ProblemKind::Inconsistent, message },
            }
        })
    }
}

/// A delete that found no key changed nothing, so it is a read of nil if the mapping says so.
pub(super) fn check_deletes(operations: &mut [Operation], mapping: &Mapping) {
    for delete in operations.iter_mut().filter(|it| it.outcome == Outcome::Ok && it.is_delete()) {
        let result = result_of_delete(delete.error.as_deref(), &delete.output);
        if result.is_some_and(|it| mapping.is_checked_delete(it)) {
            (delete.f, delete.output, delete.error) = (Function::Read, Value::Nil, None);
        }
    }
}
