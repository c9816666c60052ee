//! Outages of a group of keys, such as a shard, at a node that serves the others.
//!
//! The history does not name the shards. But a key that is down fails again and again, whereas a key with a random
//! error is served the next time. So the keys whose repeated failures overlap form a group. Distances are counted in
//! requests, which makes the rules independent of the rate.

use std::ops::Range;

use rustc_hash::FxHashMap;

use super::requests::Request;
use super::spans::{Extent, SHORTEST, Span, next_responses};
use crate::history::{Name, Time};

/// This many failures in a row are those of the node, and say nothing about their keys.
const OF_THE_NODE: usize = 10;
/// The repeated failures that prove an outage, and the failures that make one suspected. Two suffice for that at a
/// node without other errors.
const EVIDENCE: usize = 5;
/// The failures on each side of a gap that give their mean distance.
const NEIGHBOURS: usize = 10;
/// A group that is down leaves a gap of this many mean distances with a chance of e^-12.
const IMPROBABLE: usize = 12;
/// If its keys are replaced, a group's next request is assumed after this many mean distances.
const PROBABLE: usize = 2;
/// The most requests from one failure of a suspected outage to the next.
const DENSE: usize = 20;

/// A request that was not served normally.
struct Failure<'r> {
    position: usize,
    request: &'r Request<'r>,
    /// The scheduled time of the key's last normal request.
    last_served: Option<Time>,
    /// The arrival of the key's next response.
    next_served: Option<Time>,
    /// The position of the key's next request, if that failed too.
    repetition: Option<usize>,
    is_repetition: bool,
}

impl Failure<'_> {
    fn is_single(&self) -> bool {
        self.repetition.is_none() && !self.is_repetition
    }

    fn was_served_before(&self, other: &Failure<'_>) -> bool {
        self.next_served.is_some_and(|time| time < other.request.due)
    }
}

/// The partial and the suspected outages. `whole` are the disjoint outages of the node, in any class.
pub(super) fn spans(requests: &[Request<'_>], whole: &[Span], stop: Time) -> Vec<Span> {
    let runs = requests.chunk_by(|one, next| one.is_normal() == next.is_normal());
    let kept = runs.filter(|run| run[0].is_normal() || run.len() < OF_THE_NODE);
    let requests = Vec::from_iter(kept.flatten().copied());
    let (failures, responses) = (failures(&requests), next_responses(&requests));
    let span = |group, extent| span_of(group, extent, &requests, &responses, stop);
    let all = Vec::from_iter(&failures);
    let repeated = Vec::from_iter(failures.iter().filter(|it| !it.is_single()));
    let proven = groups(&repeated).into_iter().map(trimmed).filter(|it| is_proven(it, &failures));
    let series = Vec::from_iter(unrefuted(&all));
    let has_lone_errors =
        series.iter().any(|it| matches!(it, [only] if only.request.response.is_none()));
    let is_telling = |it: &&Failure| {
        !has_lone_errors && it.request.key.is_some() && it.request.response.is_none()
    };
    let suspected =
        series.into_iter().filter(|it| it.len() >= EVIDENCE || it.iter().all(is_telling));
    // Failures in two outages of the node do not suggest that their keys were down in between.
    let outage_of = |it: &Failure| {
        let at = whole.partition_point(|span| span.to < it.request.due);
        whole.get(at).filter(|span| span.widest.start <= it.request.known).map(|_| at)
    };
    let are_related = |one: &&Failure, next: &&Failure| {
        outage_of(one).zip(outage_of(next)).is_none_or(|(one, next)| one == next)
    };
    let suspected = suspected.flat_map(|it| it.chunk_by(are_related));
    let proven = proven.filter_map(|it| span(it, Extent::Partial));
    proven.chain(suspected.filter_map(|it| span(it, Extent::Suspected))).collect()
}

/// `None` if the failures were too brief, or if the node served nothing between them.
fn span_of(
    group: &[&Failure<'_>],
    extent: Extent,
    requests: &[Request<'_>],
    responses: &[Option<Time>],
    stop: Time,
) -> Option<Span> {
    let (first, last, distance) = (group[0], group[group.len() - 1], mean_distance(group)?);
    let served =
        group.iter().filter_map(|it| it.next_served).filter(|it| last.request.due < *it).min();
    let reach = if extent == Extent::Suspected { DENSE } else { IMPROBABLE * distance };
    let ending = |further: usize| {
        let assumed = responses[requests.len().min(last.position + further)];
        Span::new(
            [first.request, last.request],
            served.into_iter().chain(assumed).min(),
            stop,
            extent,
        )
    };
    let before = group.iter().filter_map(|it| it.last_served).filter(|it| *it <= first.request.due);
    let earliest = before.fold(requests[first.position.saturating_sub(reach)].due, Time::max);
    let has_failures = group.iter().any(|it| it.request.response.is_none());
    let is_partial = requests[first.position..last.position].iter().any(Request::is_normal);
    (is_partial && last.request.due.since(first.request.due) >= SHORTEST).then(|| Span {
        widest: earliest..ending(reach).to,
        has_failures,
        ..ending(reach.min(PROBABLE * distance))
    })
}

/// A request without a key, such as a transaction, is taken to have a key of its own.
fn failures<'r>(requests: &'r [Request<'r>]) -> Vec<Failure<'r>> {
    let identity = |at: usize| requests[at].key.ok_or(at);
    let abnormal = (0..requests.len()).filter(|at| !requests[*at].is_normal());
    let mut by_key: FxHashMap<Result<&Name, usize>, Vec<usize>> =
        abnormal.map(|at| (identity(at), Vec::new())).collect();
    for at in 0..requests.len() {
        by_key.entry(identity(at)).and_modify(|own| own.push(at));
    }
    let mut failures = Vec::new();
    for own in by_key.values() {
        let responses = next_responses(&Vec::from_iter(own.iter().map(|at| requests[*at])));
        let (mut last_served, mut repetition) = (None, None);
        for (index, (&position, next_served)) in own.iter().zip(responses).enumerate() {
            let (request, is_repetition) = (&requests[position], repetition.is_some());
            if request.is_normal() {
                last_served = Some(request.due);
                continue;
            }
            let fails_too =
                |it: &Request| !it.is_normal() && next_served.is_none_or(|time| it.due < time);
            repetition = own.get(index + 1).copied().filter(|at| fails_too(&requests[*at]));
            failures.push(Failure {
                position,
                request,
                last_served,
                next_served,
                repetition,
                is_repetition,
            });
        }
    }
    failures.sort_by_key(|it| it.position);
    failures
}

/// Rounded up. `None` with fewer than two failures.
fn mean_distance(failures: &[&Failure<'_>]) -> Option<usize> {
    let [first, .., last] = failures else { return None };
    Some((last.position - first.position).div_ceil(failures.len() - 1))
}

/// Splits the repeated failures where their keys were served, or where failures paused for too long.
fn groups<'f, 'r>(failures: &'f [&'f Failure<'r>]) -> Vec<&'f [&'f Failure<'r>]> {
    let (mut groups, mut start, mut reach) = (Vec::new(), 0, 0);
    for (next, last) in (1_usize..).zip(failures) {
        reach = reach.max(last.repetition.unwrap_or(0));
        let before = &failures[next.saturating_sub(NEIGHBOURS).max(start)..next];
        let after = &failures[next..failures.len().min(next + NEIGHBOURS)];
        let distances = [before, after].into_iter().filter_map(mean_distance);
        let continues = after.first().is_some_and(|first| {
            let usual = match reach > last.position {
                // A rarely used key can fail in two outages without a request in between.
                true => distances.max(),
                // The keys may have been replaced.
                false => {
                    distances.min().filter(|_| !before.iter().any(|it| it.was_served_before(first)))
                }
            };
            usual.is_some_and(|it| first.position - last.position <= IMPROBABLE * it)
        });
        if !continues {
            groups.push(&failures[start..next]);
            (start, reach) = (next, 0);
        }
    }
    groups
}

/// Drops a random error that a key of the group had just before or after its outage.
fn trimmed<'f, 'r>(group: &'f [&'f Failure<'r>]) -> &'f [&'f Failure<'r>] {
    let [first, _, .., last] = group else { return group };
    let is_early = group.iter().take(NEIGHBOURS).any(|it| it.last_served > Some(first.request.due));
    let is_late = group.iter().rev().take(NEIGHBOURS).any(|it| it.was_served_before(last));
    &group[usize::from(is_early)..group.len() - usize::from(is_late)]
}

/// Whether repeated failures clearly outnumber the single ones in between. Random errors achieve that only if they
/// hit about half of all requests.
fn is_proven(group: &[&Failure<'_>], all: &[Failure<'_>]) -> bool {
    let last = group[group.len() - 1];
    let between = |Range { start, end }| {
        &all[all.partition_point(|it| it.position < start)
            ..all.partition_point(|it| it.position < end)]
    };
    let singles = between(group[0].position..last.position).iter().filter(|it| it.is_single());
    let refutations = singles.filter(|it| it.was_served_before(last)).count();
    let repetitions =
        group.iter().filter(|it| it.repetition.is_some_and(|at| at <= last.position)).count();
    repetitions >= EVIDENCE + 2 * refutations
}

/// The dense series of failures during which none of their keys was served.
fn unrefuted<'f, 'r>(
    failures: &'f [&'f Failure<'r>],
) -> impl Iterator<Item = &'f [&'f Failure<'r>]> {
    let mut served = Time::MAX;
    failures.chunk_by(move |last, next| {
        served = served.min(last.next_served.unwrap_or(Time::MAX));
        let continues = next.position - last.position <= DENSE && next.request.due < served;
        if !continues {
            served = Time::MAX;
        }
        continues
    })
}
