//! The operations around the point where a search got stuck, for a violation that is too expensive
//! to minimise. Unlike a minimal counterexample, they depend on the rest of the history.

use std::cmp::Reverse;

use super::timeline::Timeline;
use super::walk::Walked;
use super::witness::{arrows, states};
use crate::evidence::sort_by_invocation;
use crate::finding::Witness;
use crate::history::Operation;
use crate::model::{self, Model};
use crate::words::{NOT_MINIMAL, as_sentence, count};

/// The most updates that are shown beside the operation that the search could not linearize.
const UPDATES: usize = 11;

pub(super) fn excerpt<M: Model>(
    timeline: &Timeline<M::Action>,
    walked: &Walked<M::State>,
    operations: &[&Operation],
) -> Option<Witness> {
    let stuck = &timeline.candidates[timeline.moments.get(walked.furthest)?.candidate as usize];
    let mut updates: Vec<_> = timeline.candidates.iter().collect();
    updates.retain(|it| !it.is_pure && it.source != stuck.source && it.invoke <= stuck.finish);
    updates.sort_by_key(|it| Reverse(if it.is_sure() { it.finish } else { it.invoke }));
    let shown = updates.into_iter().take(UPDATES).chain([stuck]);
    let mut shown: Vec<_> = shown.map(|it| operations[it.source as usize].clone()).collect();
    sort_by_invocation(&mut shown);
    let sentence = format!(
        "{} The search linearized {} but not {}; there the object was {}. Only the operations \
         nearest to it are shown.{NOT_MINIMAL}",
        as_sentence(&format!("{} allows no linearization of the history", M::OBJECT)),
        count(timeline.completions_before(walked.furthest), "operation"),
        model::who(operations[stuck.source as usize]),
        states(&walked.frontier),
    );
    Some(Witness { sentence, arrows: arrows(&shown), operations: shown, instead: None })
}
