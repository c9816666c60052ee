//! The sentence for two chains that cannot be put into an order: a value came back although
//! another one had come in between.

use super::explain::{Explainer, Explanation};
use super::violation::Straddle;
use crate::words::{few, who};

impl Explainer<'_> {
    /// Two chains, each of which would have to be in the middle of the other.
    pub(super) fn interleaved(&self, first: u32, second: u32) -> Explanation {
        let (one, other) = self.remaining.parts.straddles(first, second);
        let single = |straddle: Straddle| {
            self.early(straddle.early).is_some()
                && self.early(straddle.early) == self.late(straddle.late)
        };
        let start =
            |straddle: Straddle| self.late(straddle.late).map_or(0, |id| self.step(id).start);
        // The one that came back goes first; the one in between, second.
        let initial_is_other = self.early(other.early).is_none();
        let swap = initial_is_other
            || self.early(one.early).is_some()
                && (single(one) || !single(other) && start(other) > start(one));
        let (back, between) = if swap { (other, one) } else { (one, other) };
        // `a` ended before `d` began and `c` before `b`. `a` and `b` belong to one chain, `c` and `d`
        // to the other. Without `a`, the first chain starts with the initial value.
        let (Some(b), Some(c)) = (self.late(back.late), self.early(between.early)) else {
            return self.no_order();
        };
        let a = self.early(back.early);
        let d = self.late(between.late).filter(|_| a.is_some());
        let old = self.cluster_value(back.early);
        let fate = if self.operation(c).is_delete() { "deleted" } else { "overwritten" };
        let overwritten = match a.zip(d) {
            None => format!(" By then the initial value {old:#} had been {fate}."),
            Some((a, d)) if d == c => format!(
                " By then {old:#} had been {fate}, because {} completed before {} began.",
                who(self.operation(a)),
                self.operation(c),
            ),
            Some((a, d)) => format!(
                " By then {old:#} had been overwritten: {:#} is newer, because {} completed \
                 before {} began.",
                self.cluster_value(between.late),
                who(self.operation(a)),
                who(self.operation(d)),
            ),
        };
        let mut sentence = self.began_after(b, c) + &overwritten + &self.ties(back, b);
        if let Some(d) = d.filter(|d| *d != c) {
            sentence += &self.ties(between, d);
        }
        let mut explanation = Explanation::new(sentence);
        explanation.ended_before = self.pairs(&[(a, d), (Some(c), Some(b))]);
        explanation.instead = self.instead(b);
        explanation
    }

    /// Which cas tie the two ends of a straddle together, if they are two values, and why
    /// those that were not acknowledged took effect.
    fn ties(&self, straddle: Straddle, also: u32) -> String {
        let mut links = self.remaining.parts.ties(straddle);
        links.reverse();
        let tie = match links.is_empty() {
            true => String::new(),
            false => {
                let names: Vec<String> =
                    links.iter().map(|id| self.operation(*id).to_string()).collect();
                let (one, other) =
                    (self.cluster_value(straddle.early), self.cluster_value(straddle.late));
                let names = few(&names, "and");
                format!(" Because of {names}, no other write fits between {one:#} and {other:#}.")
            }
        };
        if !links.contains(&also) {
            links.push(also);
        }
        tie + &self.reasons(&links)
    }
}
