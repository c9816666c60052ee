//! The witness of a search that found no order.

use std::cmp::Reverse;

use super::budget::Budget;
use super::moments::{Candidate, Moments, Need, time};
use super::outside::{Excluded, Outside, Writes};
use super::walk::{Ending, walk};
use crate::checker::Options;
use crate::clock::Clock;
use crate::finding::{Arrow, Relation, Witness};
use crate::history::Operation;
use crate::limits::Limits;
use crate::minimise::minimise;
use crate::packed::Operations;
use crate::register::step::{AFTER_ALL, INITIAL, Steps, ValueId};
use crate::words::{NOT_MINIMAL, count, few, who};

/// How many steps one test of a subset may take, and all of them together.
const STEPS_PER_TEST: u64 = 20_000;
const STEPS_OF_ALL_TESTS: u64 = 500_000;

/// How many suspects are tested first; more each time until they are refuted.
const FIRST_SUSPECTS: usize = 16;

/// Reduces what began before the moment where the search got stuck to a smallest set without an
/// order. [`Writes::outside`] defines what remains of the operations that are left out. If the steps
/// do not suffice, the set may be larger than needed, and the sentence says so.
pub(super) fn witness(
    operations: &dyn Operations,
    compacted: &Steps<'_>,
    moments: &Moments<'_>,
    furthest: usize,
    options: &Options<'_>,
) -> Witness {
    let stuck = moments.operation(furthest);
    let suspects = stuck.map(|stuck| suspects(moments, stuck)).unwrap_or_default();
    let writes = Writes::new(compacted, stuck.map_or(AFTER_ALL, |stuck| stuck.finish));
    let mut left = STEPS_OF_ALL_TESTS.min(options.limits.steps);
    let mut undecided = false;
    let mut is_refuted = |set: &[Candidate]| {
        let outside = writes.outside(set);
        let all = [set, &outside.stand_ins].concat();
        let allowed = left.min(STEPS_PER_TEST);
        let mut budget = Budget::at_most(&options.limits, allowed);
        let ending = walk(&Moments::new(&all, &outside.free), &mut budget);
        left = left.saturating_sub(allowed - budget.left + set.len() as u64);
        undecided |= matches!(ending, Ending::Spent { .. });
        matches!(ending, Ending::Stuck { .. })
    };
    // Most often few suffice, and then there is no need to test the whole history.
    let mut few = FIRST_SUSPECTS.min(suspects.len());
    while few < suspects.len() && !is_refuted(&suspects[..few]) {
        few = (2 * few).min(suspects.len());
    }
    let mut needed = minimise(&suspects[..few], &mut is_refuted);
    needed.sort_by_key(|candidate| (candidate.start, candidate.source));
    let outside = writes.outside(&needed);
    let operation = |candidate: &Candidate| operations.at(candidate.source);
    Witness {
        sentence: sentence(operation, compacted, &needed, &outside, undecided, options.clock),
        operations: needed.iter().map(|candidate| operation(candidate).clone()).collect(),
        arrows: arrows(&needed, &outside),
        instead: None,
    }
}

/// What contains a proof: the operations that completed by the time the search got stuck, and the
/// writes that were in flight. First the nearest few, then the last writes of the value that `stuck`
/// needed, then the rest, the nearest first.
fn suspects(moments: &Moments<'_>, stuck: &Candidate) -> Vec<Candidate> {
    let matters = |candidate: &Candidate| match candidate.writes {
        Some(_) => candidate.start <= stuck.finish,
        None => candidate.finish <= stuck.finish,
    };
    let mut suspects: Vec<Candidate> = moments.candidates.iter().copied().filter(matters).collect();
    suspects.sort_by_key(|candidate| Reverse(candidate.start));
    let near = FIRST_SUSPECTS.min(suspects.len());
    let is_writer =
        |candidate: &&Candidate| candidate.writes.is_some_and(|it| stuck.need == Need::Value(it));
    let mut last: Vec<Candidate> = suspects[near..].iter().filter(is_writer).copied().collect();
    last.sort_by_key(|candidate| Reverse(candidate.finish));
    last.truncate(FIRST_SUSPECTS);
    suspects[near..].sort_by_cached_key(|it| last.iter().all(|write| write.source != it.source));
    suspects
}

fn sentence<'o>(
    operation: impl Fn(&Candidate) -> &'o Operation,
    compacted: &Steps<'_>,
    needed: &[Candidate],
    outside: &Outside,
    undecided: bool,
    clock: Clock,
) -> String {
    let limits = Limits { steps: STEPS_PER_TEST, ..Limits::default() };
    let all = [needed, &outside.stand_ins].concat();
    let moments = Moments::new(&all, &outside.free);
    let stuck = match walk(&moments, &mut Budget::new(&limits)) {
        Ending::Stuck { furthest } => moments.operation(furthest),
        _ => None,
    };
    let at = match stuck {
        Some(stuck) => {
            let last = operation(stuck);
            let failed = if matches!(stuck.need, Need::Not(_)) { "the failed " } else { "" };
            let end = clock.instant(last.complete.unwrap_or_default());
            format!(" No order explains {failed}{}, which completed at {end}.", who(last))
        }
        None => String::new(),
    };
    let name = |value: &ValueId| format!("{:#}", compacted.values[*value as usize]);
    let instant = |instant: u64| clock.instant(time(instant));
    let mut others = String::new();
    for Excluded { value, completed_by, began_after } in &outside.excluded {
        let before = completed_by.map(|end| format!("completed by {}", instant(end)));
        let after = began_after.map(|start| format!("began after {}", instant(start)));
        let when: Vec<String> = before.into_iter().chain(after).collect();
        others += &format!(" The other writes of {} {}.", name(value), when.join(" or "));
    }
    let free: Vec<String> = outside.free.iter().map(name).collect();
    if !free.is_empty() {
        others += &format!(" The other writes of {} cannot explain it.", few(&free, "and"));
    }
    let larger = if undecided { NOT_MINIMAL } else { "" };
    let operations = count(needed.len(), "operation");
    format!("A register allows no linearization of {operations}.{at}{others}{larger}")
}

/// Who ended before who began, without what follows from others, and who read from whom where
/// only one of them can have written it.
fn arrows(needed: &[Candidate], outside: &Outside) -> Vec<Arrow> {
    let mut arrows = Vec::new();
    let before = |a: &Candidate, b: &Candidate| a.finish < b.start;
    for (from, a) in needed.iter().enumerate() {
        for (to, b) in needed.iter().enumerate() {
            let between = |c: &Candidate| before(a, c) && before(c, b);
            if before(a, b) && !needed.iter().any(between) {
                arrows.push(Arrow { from, to, relation: Relation::RealTime });
            }
        }
    }
    for (to, reader) in needed.iter().enumerate() {
        let Need::Value(value) = reader.need else { continue };
        let mut writers = (0..needed.len()).filter(|id| needed[*id].writes == Some(value));
        if let (Some(from), None) = (writers.next(), writers.next())
            && from != to
            && value != INITIAL
            && !outside.free.contains(&value)
            && outside.excluded.iter().all(|excluded| excluded.value != value)
        {
            arrows.push(Arrow { from, to, relation: Relation::ReadsFrom });
        }
    }
    arrows
}
