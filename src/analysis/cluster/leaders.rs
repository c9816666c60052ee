//! Who led at a time: the node with the latest claim, or for limits the only node with a claim.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::fault_names;
use splitbrain_store::LeaderSample;
use splitbrain_support::text;

use super::ClusterHistory;
use super::succession::{MARGIN, SLOW};
use crate::unknown::{Cause, Doubt};

/// The sampler's longest pause, and its timeout.
const FRESH: Duration = Duration::from_secs(5);

/// An interval in which every sample named this node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeaderSpan {
    pub node: Name,
    pub from: Time,
    pub to: Time,
}

/// A span runs from the first response to the last request, so an overlap is never an artefact of
/// a slow response.
pub fn spans(samples: &[LeaderSample]) -> Vec<LeaderSpan> {
    let mut spans: Vec<LeaderSpan> = Vec::new();
    let mut open: BTreeMap<&Option<Name>, usize> = BTreeMap::new();
    for LeaderSample { asked, responded, node, leader } in samples {
        let last = open.remove(node);
        let Some(leader) = leader else { continue };
        let index = last.filter(|&index| spans[index].node == *leader).unwrap_or_else(|| {
            spans.push(LeaderSpan { node: leader.clone(), from: *responded, to: *responded });
            spans.len() - 1
        });
        spans[index].to = spans[index].to.max(*asked);
        open.insert(node, index);
    }
    spans.sort_by_key(|span| span.from);
    spans
}

/// The last sample of each node, or of the whole cluster, by that time.
fn latest(samples: &[LeaderSample], time: Time) -> Vec<&LeaderSample> {
    let known = samples.iter().filter(|sample| sample.responded <= time);
    known.map(|sample| (&sample.node, sample)).collect::<BTreeMap<_, _>>().into_values().collect()
}

fn claimants<'a>(samples: &[&'a LeaderSample]) -> Vec<&'a Name> {
    Vec::from_iter(BTreeSet::from_iter(samples.iter().filter_map(|it| it.leader.as_ref())))
}

impl ClusterHistory {
    pub(crate) fn has_shard_leaders(&self) -> bool {
        !self.shard_samples.is_empty()
    }

    /// The samples of all leaders.
    pub(super) fn all_samples(&self) -> &[LeaderSample] {
        if self.has_shard_leaders() { &self.shard_samples } else { &self.samples }
    }

    /// The claims of the leaders of all shards.
    pub(crate) fn all_claims(&self) -> Vec<LeaderSpan> {
        spans(self.all_samples())
    }

    /// The samples of the cluster's leader, or of the only shard whose leader changed.
    pub(super) fn line_of_leaders(&self) -> Vec<LeaderSample> {
        if !self.has_shard_leaders() {
            return self.samples.clone();
        }
        let denials = self.shard_samples.iter().filter(|it| it.leader.is_none());
        let changing = BTreeSet::from_iter(denials.map(|it| &it.node));
        let first = |node| self.shard_samples.iter().find(|it| it.node == node)?.leader.as_ref();
        match changing.iter().filter_map(|it| first((*it).clone())).count() {
            1 => self
                .shard_samples
                .iter()
                .filter(|it| changing.contains(&it.node))
                .cloned()
                .collect(),
            _ => Vec::new(),
        }
    }

    /// The node with the latest claim. A deposed leader may still have an earlier one.
    pub(crate) fn leader_at(&self, time: Time) -> Option<&Name> {
        self.claims.iter().rfind(|it| it.from <= time).or(self.claims.first()).map(|it| &it.node)
    }

    /// Whether the node was the leader when the fault began, by the fault's own lookup or by its latest claim.
    pub fn led_before(&self, window: &Partition, node: &str) -> bool {
        let current = self.claims.iter().rfind(|it| (it.from..=it.to).contains(&window.commanded));
        fault_names::isolates_primary(window, node)
            || current.is_some_and(|span| *span.node == *node)
    }

    /// The only node that claimed to lead at that time.
    pub(crate) fn sole_leader(&self, time: Time) -> Option<&Name> {
        let mut samples = latest(&self.samples, time);
        samples.retain(|sample| time.since(sample.responded) <= FRESH);
        match claimants(&samples)[..] {
            [leader] => Some(leader),
            _ => None,
        }
    }

    /// The sole leader when a fault window began. A fault that selected it has asked later than the sampler.
    pub(crate) fn sole_leader_before<'a>(
        &'a self,
        window: &Partition,
        nodes: &'a [Name],
    ) -> Option<&'a Name> {
        let selected = nodes.iter().find(|node| fault_names::isolates_primary(window, node));
        selected.or_else(|| self.sole_leader(window.commanded))
    }

    pub(crate) fn shard_leaders_at(&self, time: Time) -> Vec<&Name> {
        claimants(&latest(&self.shard_samples, time))
    }

    /// The first leader, if it was observed before any fault.
    pub(crate) fn initial_leader(&self) -> Option<&Name> {
        let first = self.samples.iter().find(|sample| sample.leader.is_some())?;
        first.leader.as_ref().filter(|_| first.responded <= self.healthy_until())
    }

    /// Every node must have responded, because one that did not may be the leader.
    pub(crate) fn final_leader(&self, end: Time) -> Result<&Name, Doubt> {
        let samples = latest(self.all_samples(), end);
        let is_silent = |it: &LeaderSample| {
            end.since(it.responded) > MARGIN
                || it.leader.is_none() && it.responded.since(it.asked) >= SLOW
        };
        if let Some(sample) = samples.iter().find(|it| is_silent(it)) {
            let who = sample.node.as_deref().unwrap_or("the cluster");
            return Err(Cause::UnobservedLeader
                .doubt(format!("{who} did not report its leader at the end")));
        }
        match &claimants(&samples)[..] {
            [leader] => Ok(*leader),
            [] => Err(Cause::ShortRecovery.doubt("no leader was observed at the end")),
            several => Err(Cause::ShortRecovery
                .doubt(format!("{} claimed to lead at the end", text::list(several)))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each sample is `(time, asked, leader)` and takes one nanosecond.
    fn spans_of(samples: &[(u64, &str, &str)]) -> Vec<String> {
        let name = |name: &str| (!name.is_empty()).then(|| Name::from(name));
        let sample = |&(time, node, leader): &(u64, &str, &str)| LeaderSample {
            asked: Time(time),
            responded: Time(time + 1),
            node: name(node),
            leader: name(leader),
        };
        let samples: Vec<LeaderSample> = samples.iter().map(sample).collect();
        spans(&samples).iter().map(|it| format!("{} {}-{}", it.node, it.from.0, it.to.0)).collect()
    }

    #[test]
    fn two_claims_overlap_and_a_gap_splits_a_span() {
        let samples = [
            (0, "n1", "n1"),
            (0, "n2", ""),
            (10, "n2", "n2"),
            (20, "n1", "n1"),
            (30, "n1", ""),
            (30, "n2", "n2"),
            (40, "n1", "n1"),
        ];
        assert_eq!(spans_of(&samples), ["n1 1-20", "n2 11-30", "n1 41-41"]);
    }

    #[test]
    fn the_whole_cluster_names_one_leader_at_a_time() {
        let samples = [(0, "", "n1"), (10, "", "n1"), (20, "", "n2"), (30, "", "n2")];
        assert_eq!(spans_of(&samples), ["n1 1-10", "n2 21-30"]);
    }
}
