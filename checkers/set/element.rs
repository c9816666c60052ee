//! One element of a set: is it there or not? `add`, `remove`, and `contains`.
//!
//! An element that is never removed is an interval (see [`linearizable`](super::linearizable)).
//! Else it is a thing with two states whose operations repeat, decided by a search (see
//! `two_states.rs`): linear in the length for as long as the number of operations that are in
//! flight at once on one element is bounded.

use super::parse::{Did, Sets, Touch};
use crate::checker::Options;
use crate::evidence::sort_by_invocation;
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
    let touches = sets.touches_by_element();
    let mut steps = options.limits.steps;
    let mut refuted: Option<(u32, Vec<Event>, Event)> = None;
    for element in 0..sets.values.len() as u32 {
        let events: Vec<Event> = touches.of(element).iter().map(event).collect();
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
