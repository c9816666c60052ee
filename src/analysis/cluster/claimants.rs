//! All nodes that claimed to lead at a time, for the story.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::{History, Name, Time};
use splitbrain_store::LeaderSample;

use super::ClusterHistory;
use super::faults::{Fault, Liveness};
use super::leaders::{LeaderSpan, spans};
use super::succession::SLOW;

pub(crate) struct Claimants {
    /// Without those that got no response: a silent leader has not stepped down.
    samples: Vec<LeaderSample>,
    /// In the order of their start.
    pub claims: Vec<LeaderSpan>,
    /// The claims with which the leadership passed to another node, after the first leader's.
    pub elections: Vec<LeaderSpan>,
}

impl Claimants {
    /// Of the cluster, or of the shard that has none of the `outsiders`.
    pub fn of(cluster: &ClusterHistory, history: &History, outsiders: &[Name]) -> Claimants {
        let mut samples = match outsiders {
            [] => cluster.line_of_leaders(),
            _ => cluster.all_samples().to_vec(),
        };
        samples.retain(|it| it.node.iter().chain(&it.leader).all(|it| !outsiders.contains(it)));
        let elections = cluster.trace(history, &samples, false).changes().cloned().collect();
        let faults = Fault::all(cluster);
        samples.retain(|it| {
            let pauses = |fault: &Fault<'_>| {
                fault.overlaps(it.asked, it.responded)
                    && it.node.as_ref().is_some_and(|node| fault.state(node) == Liveness::Paused)
            };
            it.leader.is_some() || it.responded.since(it.asked) < SLOW && !faults.iter().any(pauses)
        });
        Claimants { claims: spans(&samples), samples, elections }
    }

    /// The latest sample of each node, or of the whole cluster.
    fn samples_at(&self, time: Time) -> BTreeMap<Option<&Name>, Option<&Name>> {
        let known = self.samples.iter().filter(|it| it.responded <= time);
        known.map(|it| (it.node.as_ref(), it.leader.as_ref())).collect()
    }

    /// Those whose claim no later sample had withdrawn, whether or not they still ran.
    pub fn at(&self, time: Time) -> BTreeSet<&Name> {
        self.samples_at(time).into_values().flatten().collect()
    }

    /// Whether the node itself had last reported that it does not lead.
    pub fn denies_leading(&self, node: &Name, time: Time) -> bool {
        self.samples_at(time).get(&Some(node)).is_some_and(|leader| *leader != Some(node))
    }

    /// When the last sample before the term was requested that could have named its leader.
    pub fn last_seen_following(&self, term: &LeaderSpan) -> Time {
        let mut before = self.samples.iter().filter(|it| it.responded < term.from);
        let last = before.rfind(|it| it.node.as_ref().is_none_or(|node| *node == term.node));
        last.map_or(Time(0), |it| it.asked)
    }

    /// When the node first denied leading after this time.
    pub fn first_denial(&self, node: &Name, time: Time) -> Option<Time> {
        let mut own = self.samples.iter().filter(|it| it.node.as_ref() == Some(node));
        let denial = own.find(|it| time < it.responded && it.leader.as_ref() != Some(node))?;
        Some(denial.responded)
    }
}
