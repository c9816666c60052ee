//! Checks a packed history, with the results of the general path.

use std::time::{Duration, Instant};

use splitbrain_checkers::checker::{Checker, Options};
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::format::PackedReading;
use splitbrain_checkers::register;
use splitbrain_checkers::transactions::{Analyser, Level, Workload};

use super::{each_key, incomplete, isolation, within};

/// As [`run`](super::run), for a checker that [`packed::supports`](splitbrain_checkers::packed::supports).
/// If asked for, a violation comes with its [`isolation_notes`](super::isolation_notes), within the same
/// `time`.
pub fn run_packed(
    checker: &Checker,
    reading: &PackedReading,
    options: &Options<'_>,
    time: Duration,
    wants_notes: bool,
) -> (Finding, Vec<String>) {
    let (history, begun) = (&reading.history, Instant::now());
    let level = checker.level(options.isolation);
    let check = level.map_or(checker.check, Level::name);
    if let Some(finding) = incomplete(check, history.len(), &reading.problems) {
        return (finding, Vec::new());
    }
    let mut analyser = None;
    let finding = within(time, options.limits, |limits| {
        let options = Options { clock: reading.clock, limits, ..options.clone() };
        let Some((workload, level)) = Workload::of(checker.name).zip(level) else {
            let check_key = |key: &_| register::check_packed(key, &options);
            return each_key(checker.check, history.split_by_key(), &check_key);
        };
        let analyser = analyser.insert(Analyser::of_packed(history, workload, &options.initial));
        analyser.check(level, &options)
    });
    let notes = match &mut analyser {
        Some(analyser) if wants_notes && finding.validity.is_invalid() => {
            isolation::notes(analyser, options, time.saturating_sub(begun.elapsed()))
        }
        _ => Vec::new(),
    };
    (finding, notes)
}
