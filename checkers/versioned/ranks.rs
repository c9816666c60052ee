//! The place of each request in the store's order, according to its revision or version.

use rustc_hash::FxHashSet;

use super::call::{Call, Condition, Step};
use super::{is_request, parse};
use crate::history::{Name, Operation};
use crate::ties::Rank;

/// One for each operation. `None` if no operation has a rank.
pub(crate) fn ranks(operations: &[Operation]) -> Option<Vec<Option<Rank>>> {
    operations.first().filter(|it| is_request(it))?;
    let calls = Vec::from_iter(operations.iter().map(|it| parse::call(it).ok()));
    let steps = calls.iter().flatten().flat_map(Call::steps);
    let deletes = steps.filter(|(step, _)| matches!(step, Step::Delete(_)));
    // A deletion resets the version of its key.
    let deleted = FxHashSet::from_iter(deletes.filter_map(|(step, _)| step.key()));
    let has_order = |rank: &Rank| rank.scope.as_ref().is_none_or(|key| !deleted.contains(key));
    let ranks = Vec::from_iter(calls.iter().map(|call| rank(call.as_ref()?).filter(has_order)));
    ranks.iter().any(Option::is_some).then_some(ranks)
}

fn rank(call: &Call) -> Option<Rank> {
    // The reads of a revision or version follow its write.
    let place = |number: u64| {
        let is_read = call.writes() == Some(false);
        number.saturating_mul(2).saturating_add(is_read.into())
    };
    let exact = |scope, number| Rank { scope, least: place(number), most: place(number) };
    if let Some(revision) = call.revision() {
        return Some(exact(None, revision));
    }
    if let Some((key, version)) = reported_version(call) {
        return Some(exact(Some(key.clone()), version));
    }
    let [(key, Condition::Version(expected))] = &call.request.conditions[..] else { return None };
    let next = exact(Some(key.clone()), expected.saturating_add(1));
    // A mismatch usually means that the key has any later version.
    Some(if call.succeeded()? { next } else { Rank { most: u64::MAX, ..next } })
}

fn reported_version(call: &Call) -> Option<(&Name, u64)> {
    if let Some((key, version)) = &call.response.as_ref()?.version {
        return Some((key, *version));
    }
    let [Step::Get(key)] = &call.request.then[..] else { return None };
    Some((key, call.entries().next().map_or(Some(0), |entry| entry.version)?))
}
