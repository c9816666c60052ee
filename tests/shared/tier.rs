//! What a test does differently in `make test` and in the upper tiers, and the notices for their summaries.

#![allow(dead_code, reason = "each test program includes this file and uses a part of it")]

use std::io::{self, Write};
use std::ops::Div;
use std::{env, thread};

/// Set by `make test-ci` and `make test-all`.
const FULL: &str = "SPLITBRAIN_FULL_TESTS";
/// Set by `make test-all`.
const ALL_SEEDS: &str = "SPLITBRAIN_ALL_SEEDS";

fn is_set(variable: &str) -> bool {
    env::var_os(variable).is_some_and(|value| !value.is_empty())
}

/// Whether [`sample`] selects every case.
pub fn is_full() -> bool {
    is_set(FULL)
}

/// Whether [`size`] and [`scaled`] select every case.
pub fn has_all_seeds() -> bool {
    is_set(ALL_SEEDS)
}

/// The size of a seeded test: `all` in `make test-all`, and otherwise `sample`.
pub fn size<T>(sample: T, all: T) -> T {
    if has_all_seeds() { all } else { sample }
}

/// A number of seeded cases, or a count among them: `all` in `make test-all`, and otherwise a twentieth.
pub fn scaled<T: Copy + From<u8> + Div<Output = T>>(all: T) -> T {
    size(all / T::from(20), all)
}

/// The cases of a sweep: all in the upper tiers, and otherwise every `step`th, from the first.
pub fn sample<T>(step: usize, cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    cases.into_iter().step_by(if is_full() { 1 } else { step })
}

/// Reports the test as skipped for a missing prerequisite: `return tier::skip("sshd is not installed")`.
///
/// # Panics
/// In the upper tiers, which install their prerequisites.
#[track_caller]
pub fn skip(reason: &str) {
    assert!(!is_full(), "{reason}. Provide it, or unset {FULL} to skip this test");
    skip_optional(reason);
}

/// Reports the test as skipped in every tier, for a prerequisite that no tier installs.
pub fn skip_optional(reason: &str) {
    notify("SKIP", reason);
}

/// Reports that the test repeats a run.
pub fn report_retry(reason: &str) {
    notify("RETRY", reason);
}

/// Prints a line for `scripts/tiers/summary.py`. The harness names each test's thread after the test.
fn notify(kind: &str, reason: &str) {
    let thread = thread::current();
    let line = format!("\n{kind} [{}] {}\n", thread.name().unwrap_or_default(), reason.trim());
    // The harness would hide `eprintln!` for a test that passes.
    io::stderr().write_all(line.as_bytes()).expect("standard error is open");
}
