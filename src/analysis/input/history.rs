//! Reads histories and runs checkers over them, key by key on the cores that there are.
//!
//! The checkers are pure and start no thread, so the caller does.

mod beginning;
mod blocks;
mod budget;
mod isolation;
mod packed;
mod promises;
mod read;
mod sets;
mod unpack;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use beginning::beginnings;
pub use beginning::{Clue, clue};
pub use isolation::isolation_notes;
pub use packed::run_packed;
pub use promises::{Promises, promises, undecided};
pub(crate) use read::read_start;
pub use read::{Input, ReadError, Source, read, read_bytes, read_recorded};
use splitbrain_checkers::beginning::told_by_reads;
use splitbrain_checkers::checker::{Checker, Options, Scope};
use splitbrain_checkers::finding::{Finding, Validity};
use splitbrain_checkers::format::{Problem, ProblemKind, Reading};
use splitbrain_checkers::history::{History, Name, Operation, Value};
use splitbrain_checkers::keys::{self, KeyResult};
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::set;
use splitbrain_checkers::versioned::{VERSIONED_KV, initial_revisions};
use splitbrain_support::text::count;

use super::invariants;

/// A history of fewer operations is checked on the calling thread.
const FEWEST_PARALLEL: usize = 1_000;

/// What an object held before its first operation.
#[derive(Debug, Clone, PartialEq)]
pub enum Beginning {
    Known(Value),
    /// Each object may have held anything: what the reads tell.
    Unknown,
}

/// As [`run`], with the beginning apart from the options.
///
/// # Errors
/// It is unknown, and the reads of this model do not tell it.
pub fn run_from(
    checker: &Checker,
    reading: &Reading,
    beginning: &Beginning,
    options: &Options<'_>,
    time: Duration,
) -> Result<Finding, String> {
    let clue = match beginning {
        Beginning::Known(value) => {
            let options = Options { initial: value.clone(), ..options.clone() };
            return Ok(run(checker, reading, &options, time));
        }
        Beginning::Unknown => beginning::clue(checker)?,
    };
    let from_unknown = |history: &History, options: &Options<'_>| match checker.scope {
        _ if checker.name == VERSIONED_KV.name => from_any_revision(history, options),
        Scope::Whole(_) => {
            let options = Options { initial: initial_from_reads(history), ..options.clone() };
            check_once(checker, history, &options)
        }
        Scope::Key(check_key) => check(checker.check, history, options, &|operations, options| {
            from_any(check_key, operations, options, beginnings(clue, operations))
        }),
    };
    Ok(decide(checker, reading, options, time, &from_unknown))
}

/// The result for the first initial revision of a versioned store that is not violated.
fn from_any_revision(history: &History, options: &Options<'_>) -> Finding {
    let from =
        |initial| check_once(&VERSIONED_KV, history, &Options { initial, ..options.clone() });
    // The counterexample that comes latest is the least likely to rest on the initial revision.
    let progress = |it: &Finding| {
        it.validity.witness().and_then(|it| it.operations.iter().map(|it| it.invoke).max())
    };
    let mut best: Option<Finding> = None;
    for finding in initial_revisions(history).map(from) {
        if !finding.validity.is_invalid() {
            return finding;
        }
        best = best.into_iter().chain([finding]).max_by_key(progress);
    }
    best.unwrap_or_else(|| from(Value::Nil))
}

/// The `[key value]` pairs that were read before they were written; nil if there are none.
fn initial_from_reads(history: &History) -> Value {
    // The checker reports operations that are not register operations.
    let told = told_by_reads(&history.operations).unwrap_or_default();
    let pairs = told.into_iter().map(|(key, value)| Value::pair(key.as_str().into(), value));
    if pairs.len() == 0 { Value::Nil } else { Value::list(pairs) }
}

/// What comes out for the first beginning that is not refuted, else for the likeliest.
fn from_any(
    check_key: fn(&[&Operation], &Options<'_>) -> KeyResult,
    operations: &[&Operation],
    options: &Options<'_>,
    beginnings: Vec<Value>,
) -> KeyResult {
    let mut results = beginnings
        .into_iter()
        .map(|initial| check_key(operations, &Options { initial, ..options.clone() }));
    let mut likeliest = results.next().unwrap_or_else(|| check_key(operations, options));
    if likeliest.validity.is_invalid()
        && let Some(other) = results.find(|result| !result.validity.is_invalid())
    {
        likeliest = other;
    }
    likeliest
}

/// Runs a checker over a history. Where events may be missing between others nothing is refuted:
/// the operation that explains the rest may be among them.
/// After `time` the check gives up.
pub fn run(checker: &Checker, reading: &Reading, options: &Options<'_>, time: Duration) -> Finding {
    decide(checker, reading, options, time, &|history, options| {
        check_once(checker, history, options)
    })
}

/// Applies a check to the orders of the history's ties, all within one time limit.
fn decide(
    checker: &Checker,
    reading: &Reading,
    options: &Options<'_>,
    time: Duration,
    check: &dyn Fn(&History, &Options<'_>) -> Finding,
) -> Finding {
    let finding = within(time, options.limits, |limits| {
        let options = Options { clock: reading.clock, limits, ..options.clone() };
        checker.in_process_order(&reading.history, &options, check)
    });
    finish(reading, finding)
}

fn check_once(checker: &Checker, history: &History, options: &Options<'_>) -> Finding {
    if let Some(finding) = sets::violation_before_search(checker, history, options) {
        return finding;
    }
    match (checker.for_history(history).scope, set::counting(checker)) {
        (Scope::Whole(check), _) => check(history, options),
        (Scope::Key(_), Some(counting)) => check_sets(checker.check, history, options, counting),
        (Scope::Key(check_key), None) => check(checker.check, history, options, &check_key),
    }
}

/// How one key is checked.
type CheckKey<'c> = dyn Fn(&[&Operation], &Options<'_>) -> KeyResult + Sync + 'c;

fn check(
    name: &str,
    history: &History,
    options: &Options<'_>,
    check_key: &CheckKey<'_>,
) -> Finding {
    // The search for an order of ties checks thousands of short windows, each faster than threads start.
    if history.operations.len() < FEWEST_PARALLEL {
        return keys::check_each(name, history, |operations| check_key(operations, options));
    }
    let keys = keys::split_by_key(history);
    each_key(name, keys, &|operations: &Vec<_>| check_key(operations, options))
}

/// As [`check`], with a summary that counts each kind of anomaly.
fn check_sets(
    name: &str,
    history: &History,
    options: &Options<'_>,
    check_key: set::CountingCheck,
) -> Finding {
    let (sender, of_keys) = mpsc::channel();
    let finding = check(name, history, options, &|operations, options| {
        let (result, anomalies) = check_key(operations, options);
        sender.send(anomalies).expect("the receiver outlives the check");
        result
    });
    let mut all = set::Anomalies::default();
    of_keys.try_iter().for_each(|anomalies| all.merge(anomalies));
    match all.summary() {
        Some(summary) if finding.validity.is_invalid() => Finding { summary, ..finding },
        _ => finding,
    }
}

fn finish(reading: &Reading, finding: Finding) -> Finding {
    let mut finding =
        incomplete(&finding.check, finding.operations, &reading.problems).unwrap_or(finding);
    invariants::refine(&mut finding, &reading.history, reading.clock);
    finding
}

/// The unknown result of `check`, if what was not understood could change its verdict. A truncated last
/// event cannot.
pub fn incomplete(check: &str, operations: usize, problems: &[Problem]) -> Option<Finding> {
    if problems.iter().all(|problem| problem.kind == ProblemKind::CutOff) {
        return None;
    }
    let problems = count(problems.len(), "problem", "problems");
    let reason = format!("{problems} in the file, so the history is incomplete or ambiguous");
    let (check, summary) = (check.to_owned(), reason.clone());
    let validity = Validity::Unknown { reason };
    Some(Finding { check, validity, summary, operations, violations: 0, keys: Vec::new() })
}

/// Runs a check with limits of which one is time. The checkers are pure: it is here that there is a
/// clock.
pub fn within<T>(time: Duration, limits: Limits<'_>, check: impl FnOnce(Limits<'_>) -> T) -> T {
    let begun = Instant::now();
    let is_over = || begun.elapsed() >= time;
    check(Limits { is_over: Some(&is_over), ..limits })
}

/// Checks the keys of a history on all cores.
fn each_key<K: Sync>(
    check: &str,
    keys: BTreeMap<Option<Name>, K>,
    check_key: &(dyn Fn(&K) -> KeyResult + Sync),
) -> Finding {
    let keys: Vec<_> = keys.into_iter().collect();
    let next = AtomicUsize::new(0);
    let worker = || {
        let mut results: Vec<(usize, KeyResult)> = Vec::new();
        loop {
            let position = next.fetch_add(1, Ordering::Relaxed);
            let Some((_, operations)) = keys.get(position) else { return results };
            results.push((position, check_key(operations)));
        }
    };
    let mut results: Vec<(usize, KeyResult)> = thread::scope(|scope| {
        let workers: Vec<_> = (0..cores().min(keys.len())).map(|_| scope.spawn(worker)).collect();
        workers.into_iter().flat_map(joined).collect()
    });
    results.sort_by_key(|(position, _)| *position);
    let results: Vec<(Option<Name>, KeyResult)> =
        keys.into_iter().zip(results).map(|((name, _), (_, result))| (name, result)).collect();
    keys::finding(check, results)
}

fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// What a thread came to; its panic is ours.
fn joined<T>(worker: thread::ScopedJoinHandle<'_, T>) -> T {
    worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
