//! One element of a set: is it there or not? `add`, `remove`, and `contains`.
//!
//! An element that is never removed is an interval (see [`linearizable`](super::linearizable)).
//! Else it is a thing with two states whose operations repeat, decided by a search (see
//! `two_states.rs`): linear in the length for as long as the number of operations that are in
//! flight at once on one element is bounded. An element that is added once and removed at most once
//! needs no search if it is valid ([`Lifetime`]).

use super::parse::{Did, Sets, Touch};
use crate::checker::Options;
use crate::evidence::{BEFORE_ALL, NEVER, sort_by_invocation};
use crate::finding::{Validity, Witness};
use crate::history::{Operation, Value};
use crate::keys::KeyResult;
use crate::two_states::{Effect, Ending, Event, prove, search};
use crate::words::{few, who};

/// Checks each element by itself; the set is never read as a whole.
pub(super) fn check_each(
    sets: &Sets<'_>,
    operations: &[&Operation],
    options: &Options<'_>,
    result: &mut KeyResult,
) {
    let touches = suspects(sets);
    let mut steps = options.limits.steps;
    let mut refuted: Option<(u32, Vec<Event>, Event)> = None;
    for touches in touches.chunk_by(|one, next| one.element == next.element) {
        let element = touches[0].element;
        let events: Vec<Event> = touches.iter().map(event).collect();
        match search(&events, &options.limits, &mut steps) {
            Ok(Ending::Linearized) => {}
            Ok(Ending::Stuck(at)) => {
                result.violations += 1;
                refuted.get_or_insert((element, events, at));
            }
            Err(reason) => {
                let value = sets.values[element as usize];
                let reason = format!("element {value:#}: {reason}");
                result.validity = Validity::Unknown { reason };
            }
        }
    }
    if let Some((element, events, stuck)) = refuted {
        let witness = explain(sets.values[element as usize], &events, stuck, operations);
        result.validity = Validity::Invalid { witness: Box::new(witness) };
    }
}

/// The bounds on when an element is added and then removed.
///
/// Let the add take effect as late as it can and the remove as early as it can. If `added_by` is not
/// before `removed_from`, both fit at one instant, which every `contains` can precede or follow.
/// Otherwise the element is present in between, and only there.
#[derive(Debug, Clone, Copy)]
struct Lifetime {
    /// The earliest finish of the add, the remove and each `contains` that found the element.
    added_by: u64,
    /// The latest start of the same; [`NEVER`] without a remove.
    removed_from: u64,
    adds: u8,
    removes: u8,
    needs_search: bool,
}

/// The operations of the elements that their [`Lifetime`] does not prove valid, sorted by element.
fn suspects(sets: &Sets<'_>) -> Vec<Touch> {
    let new = Lifetime {
        added_by: NEVER,
        removed_from: BEFORE_ALL,
        adds: 0,
        removes: 0,
        needs_search: false,
    };
    let mut lifetimes = vec![new; sets.values.len()];
    for touch in sets.touches.iter().filter(|touch| touch.did != Did::Contains(false)) {
        let life = &mut lifetimes[touch.element as usize];
        life.added_by = life.added_by.min(touch.span.finish);
        life.removed_from = life.removed_from.max(touch.span.start);
        life.adds = life.adds.saturating_add(u8::from(touch.did == Did::Add));
        life.removes = life.removes.saturating_add(u8::from(touch.did == Did::Remove));
    }
    for life in &mut lifetimes {
        life.needs_search = life.adds != 1 || life.removes > 1;
        if life.removes == 0 {
            life.removed_from = NEVER;
        }
    }
    for Touch { element, did, span, .. } in &sets.touches {
        let life = &mut lifetimes[*element as usize];
        life.needs_search |= match did {
            Did::Add => span.start > life.added_by,
            Did::Remove => span.finish < life.removed_from,
            Did::Contains(true) => false,
            Did::Contains(false) => span.start > life.added_by && span.finish < life.removed_from,
        };
    }
    let is_suspect = |touch: &&Touch| lifetimes[touch.element as usize].needs_search;
    let mut suspects: Vec<Touch> = sets.touches.iter().filter(is_suspect).copied().collect();
    suspects.sort_by_key(|touch| touch.element);
    suspects
}

fn event(touch: &Touch) -> Event {
    let effect = match touch.did {
        Did::Add => Effect::Set(true),
        Did::Remove => Effect::Set(false),
        Did::Contains(found) => Effect::Is(found),
    };
    Event { effect, span: touch.span, source: touch.source }
}

/// The fewest operations that leave no order, see [`prove`].
fn explain(value: &Value, events: &[Event], stuck: Event, operations: &[&Operation]) -> Witness {
    let proof = prove(events, stuck);
    let needed = proof.needed.iter();
    let mut shown: Vec<&Operation> =
        needed.filter_map(|event| operations.get(event.source as usize).copied()).collect();
    sort_by_invocation(&mut shown);
    let all: Vec<String> = shown.iter().map(|operation| who(operation)).collect();
    let (all, caveats) = (few(&all, "and"), proof.caveats());
    let sentence = format!("Element {value:#} has no linearization of {all}.{caveats}");
    crate::evidence::witness(sentence, &shown, &[])
}
