//! The check that stacks and priority queues share: each brings its [rule](Rule), the few items
//! that show best what is impossible, and the words for it.

use super::assign::{self, Budget, Rule};
use super::cover;
use super::items::{Item, Items, NOBODY, Span, Vocabulary};
use super::telling::Explainer;
use super::{conclude, unknown};
use crate::checker::Options;
use crate::finding::{Validity, Witness};
use crate::history::{Operation, Value};
use crate::keys::KeyResult;
use crate::limits::Limits;
use crate::minimise::minimise;
use crate::model::Model;
use crate::search;

/// How many items all tests of subsets may look at together.
const ITEMS_TO_MINIMISE: u64 = 10_000_000;

/// Bytes for the general search after the assignment search has given up.
const FALLBACK_MEMORY: usize = 128 << 20;

/// Of items and those of them that are stuck: how many violations, and some that are stuck alone.
type Evidence = fn(&[Item], &[u32]) -> (usize, Vec<u32>);

/// What makes an object the object that it is.
pub(crate) struct Discipline {
    pub rule: Rule,
    /// How many violations these stuck items are, and a part of them that is stuck by itself, as
    /// small as can be said at once.
    pub evidence: Evidence,
    /// The witness of items that are stuck, of which none can be left out.
    pub tell: fn(&Explainer<'_>, &Items, &[u32]) -> Witness,
}

/// Checks one object.
pub(crate) fn judge(
    explainer: &Explainer<'_>,
    items: &Items,
    discipline: &Discipline,
    options: &Options<'_>,
) -> KeyResult {
    let mut budget = Budget::new(options.limits);
    if items.repeated.is_some() || !items.faults.is_empty() {
        return conclude(explainer, items, 0, || None);
    }
    match assign::is_possible(items, discipline.rule, &mut budget) {
        Some(true) => conclude(explainer, items, 0, || None),
        Some(false) => refute(explainer, items, discipline),
        None => unknown(
            explainer.operations,
            items.observations,
            format!(
                "search limit reached while matching {} that no response returned with {} ({})",
                crate::words::count(items.staying().len(), "value"),
                crate::words::count(items.unanswered.len(), "indeterminate removal"),
                explainer.words.remove[0],
            ),
        ),
    }
}

/// Falls back to the general search if `answer` is unknown. With unique values that means that the
/// assignment search gave up, and the general one succeeds only on short histories. It then gets little
/// memory, and the first reason stands.
pub(crate) fn or_search<M: Model>(
    answer: KeyResult,
    operations: &[&Operation],
    words: &Vocabulary,
    options: &Options<'_>,
) -> KeyResult {
    let is_unknown = |result: &KeyResult| matches!(result.validity, Validity::Unknown { .. });
    let gave_up = is_unknown(&answer)
        && options.initial == Value::Nil
        && Items::collect(operations, words).is_ok_and(|items| items.repeated.is_none());
    if !gave_up {
        return search::where_undecided::<M>(answer, operations, options);
    }
    let memory_bytes = options.limits.memory_bytes.min(FALLBACK_MEMORY);
    let options = Options { limits: Limits { memory_bytes, ..options.limits }, ..options.clone() };
    Some(search::check::<M>(operations, &options)).filter(|it| !is_unknown(it)).unwrap_or(answer)
}

/// The result for items that are known to be impossible.
fn refute(explainer: &Explainer<'_>, items: &Items, discipline: &Discipline) -> KeyResult {
    let relaxed = assign::relaxed(items);
    let stuck = (discipline.rule.stuck)(&relaxed);
    if !stuck.is_empty() {
        let (violations, evidence) = (discipline.evidence)(&relaxed, &stuck);
        let (kept, _) = smallest(items, &evidence, &[], discipline.rule);
        let shown = Items { items: relaxed, ..items.alone(&[], &[]) };
        let alone: Vec<Item> = kept.iter().map(|number| shown.items[*number as usize]).collect();
        return conclude(explainer, items, violations, || {
            Some(match (discipline.rule.stuck)(&alone).is_empty() {
                true => whatever_was_taken(explainer, items, &kept, &[], discipline.rule),
                false => (discipline.tell)(explainer, &shown, &kept),
            })
        });
    }
    let in_order = items.paired();
    let blocked = cover::blocked(&in_order);
    if let Some(&empty) = blocked.first() {
        let evidence = cover::evidence(&in_order, empty);
        return conclude(explainer, items, blocked.len(), || {
            Some(explainer.not_empty(&in_order, &evidence, empty))
        });
    }
    let (numbers, empties) = assign::too_many(items, discipline.rule)
        .unwrap_or_else(|| ((0..items.items.len() as u32).collect(), items.empties.clone()));
    let (kept, empties) = smallest(items, &numbers, &empties, discipline.rule);
    conclude(explainer, items, 1, || {
        Some(whatever_was_taken(explainer, items, &kept, &empties, discipline.rule))
    })
}

/// The witness of a smallest part that only a search refutes, without the comings that are not
/// needed for that.
fn whatever_was_taken(
    explainer: &Explainer<'_>,
    items: &Items,
    numbers: &[u32],
    empties: &[Span],
    rule: Rule,
) -> Witness {
    let mut part = items.alone(numbers, empties);
    for number in 0..part.items.len() {
        let item = part.items[number];
        if item.stays() {
            continue;
        }
        let began = explainer.operations[item.remove as usize].invoke.0;
        part.items[number] = Item {
            add: NOBODY,
            add_start: 0,
            add_finish: item.remove_finish,
            remove_start: began,
            ..item
        };
        if assign::is_possible(&part, rule, &mut small_budget(part.items.len())) != Some(false) {
            part.items[number] = item;
        }
    }
    explainer.whatever_was_taken(&part)
}

/// Enough for a part of a history to be decided.
fn small_budget(items: usize) -> Budget<'static> {
    let steps = 1_000 * (items as u64 + 1);
    Budget::new(Limits { steps, ..Limits::default() })
}

/// A smallest part of what is impossible that is impossible by itself.
fn smallest(items: &Items, numbers: &[u32], empties: &[Span], rule: Rule) -> (Vec<u32>, Vec<Span>) {
    let first_empty = items.items.len() as u32;
    let candidates: Vec<u32> =
        numbers.iter().copied().chain((0..empties.len() as u32).map(|i| first_empty + i)).collect();
    let part = |ids: &[u32]| {
        let mut ids = ids.to_vec();
        ids.sort_unstable();
        let split = ids.partition_point(|id| *id < first_empty);
        let empties = ids[split..].iter().map(|id| empties[(id - first_empty) as usize]);
        let empties: Vec<Span> = empties.collect();
        ids.truncate(split);
        (ids, empties)
    };
    let mut left = ITEMS_TO_MINIMISE;
    let kept = minimise(&candidates, &mut |ids| {
        let size = ids.len() as u64;
        if left < size {
            return false;
        }
        left -= size;
        let (numbers, empties) = part(ids);
        let alone = items.alone(&numbers, &empties);
        assign::is_possible(&alone, rule, &mut small_budget(ids.len())) == Some(false)
    });
    part(&kept)
}
