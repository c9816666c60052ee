//! The members, roles and replication of an existing cluster, and how they differ after a run. Pure.

mod progress;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use progress::Progress;
use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_support::text;
use splitbrain_targets::members::{Position, Replication, Roles};

use crate::{Survey, role_list};

/// An offset for each replication log.
pub type Offsets = BTreeMap<String, u64>;

/// The response of each database node. Empty if the driver cannot ask.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Health(pub BTreeMap<Name, NodeHealth>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeHealth {
    Reported(NodeReport),
    /// It refused the connection.
    Down,
    /// With the error.
    Unanswered(String),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReport {
    pub roles: Roles,
    pub replication: Option<Replication>,
    pub position: Option<Position>,
    /// This and the other optional fields are those of [`Status`](splitbrain_targets::members::Status). Version
    /// 0.3.0 stored none of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own_log: Option<Position>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub streams: Vec<Position>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_filtered: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_slots: Vec<String>,
    /// The configured delay of a replica.
    pub delay: Option<Duration>,
    /// How many other servers it knows of. Their IDs and addresses can change with a restart or a failover.
    pub peers: usize,
    /// The same for supporting members, such as sentinels.
    pub supporting: usize,
}

/// The content of `cluster.json`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalHealth {
    pub nodes: Health,
    /// The ends of the logs after the run's last write. A replica can call a broken stream running until it
    /// times out, so it must also apply this much.
    pub goals: Offsets,
    /// The ends of the logs after the last heal. A goal beyond those shows a later write. If this is `None`, any
    /// write since the survey counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub healed: Option<Offsets>,
    /// The recovery deadline, if the run waited until then.
    pub deadline: Option<Duration>,
    /// As [`Survey::primaries`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub primaries: Vec<Name>,
}

/// How a cluster differs after a run. Each text is a clause.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Comparison {
    /// Members and replication streams that are gone.
    pub missing: Vec<String>,
    /// The same without their fixes.
    #[serde(skip)]
    pub losses: Vec<String>,
    /// Whether one of them is that a replica became a primary beside the old one.
    #[serde(skip)]
    pub has_extra_primary: bool,
    /// Nodes that no longer respond, or have not caught up.
    pub undecided: Vec<String>,
    /// Differences that do no harm, such as a new leader.
    pub changed: Vec<String>,
    pub unchanged: Vec<String>,
    /// The questions that had no answer at the start either, and the replicas that could not be checked.
    pub unchecked: Vec<String>,
    /// A replica is unchecked only because it lags no more than before, so it may be about to catch up.
    #[serde(skip)]
    pub is_catching_up: bool,
}

impl NodeReport {
    pub fn is_primary(&self) -> bool {
        self.replication == Some(Replication::Primary)
    }

    pub fn stopped(&self) -> Option<&str> {
        if let Some(Replication::Stopped(state)) = &self.replication { Some(state) } else { None }
    }

    /// How much it has applied of each log that it receives.
    fn applied(&self) -> impl Iterator<Item = &Position> {
        self.position.iter().filter(|_| !self.is_primary()).chain(&self.streams)
    }

    /// The end of the log that it writes.
    fn written(&self) -> Option<&Position> {
        self.own_log.as_ref().or(self.position.as_ref().filter(|_| self.is_primary()))
    }
}

impl Health {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn report(&self, node: &Name) -> Option<&NodeReport> {
        if let NodeHealth::Reported(report) = self.0.get(node)? { Some(report) } else { None }
    }

    pub fn reports(&self) -> impl Iterator<Item = (&Name, &NodeReport)> {
        self.0.keys().filter_map(|node| Some((node, self.report(node)?)))
    }

    fn nodes(&self, is_wanted: impl Fn(&NodeReport) -> bool) -> Vec<&str> {
        self.reports().filter(|(_, it)| is_wanted(it)).map(|(node, _)| node.as_str()).collect()
    }

    pub fn primaries(&self) -> Vec<&str> {
        self.nodes(NodeReport::is_primary)
    }

    /// The nodes whose replication runs.
    pub fn replicas(&self) -> Vec<&str> {
        self.nodes(|it| it.replication == Some(Replication::Running))
    }

    /// The end of each log that a node writes.
    pub fn offsets(&self) -> Offsets {
        let mut offsets = Offsets::new();
        for Position { log, offset, .. } in self.reports().filter_map(|(_, it)| it.written()) {
            let end = offsets.entry(log.clone()).or_default();
            *end = (*end).max(*offset);
        }
        offsets
    }

    /// Through how many logs a write may have to pass until every replica has it. At least 1.
    pub fn depth(&self) -> usize {
        let streams = self.reports().flat_map(|(_, it)| &it.streams);
        BTreeSet::from_iter(streams.map(|it| &it.log)).len().max(1)
    }

    /// The replicas that get their changes only through nodes without the run's data, such as delayed ones.
    pub fn behind_gaps(&self) -> BTreeSet<&Name> {
        let mut found = BTreeSet::new();
        loop {
            let is_gap = |stream: &Position| {
                self.writer_of(&stream.log)
                    .is_some_and(|(name, it)| !it.roles.data || found.contains(name))
            };
            let is_behind = |it: &NodeReport| {
                !it.is_primary() && !it.streams.is_empty() && it.streams.iter().all(is_gap)
            };
            let next =
                BTreeSet::from_iter(self.reports().filter(|it| is_behind(it.1)).map(|it| it.0));
            if next == found {
                return found;
            }
            found = next;
        }
    }

    fn writer_of(&self, log: &str) -> Option<(&Name, &NodeReport)> {
        self.reports().find(|(_, it)| it.written().is_some_and(|own| own.log == log))
    }
}

impl Comparison {
    pub fn of(survey: &Survey, end: &FinalHealth) -> Comparison {
        let (before, mut comparison) = (&survey.health, Comparison::default());
        if let ([old], [_, _, ..]) = (&survey.primaries[..], &end.primaries[..]) {
            let primaries = Vec::from_iter(end.primaries.iter().map(Name::as_str));
            comparison.add_extra_primaries(&[old.as_str()], &primaries);
            return comparison;
        }
        if let ([old], [new]) = (&survey.primaries[..], &end.primaries[..])
            && old != new
            && before.reports().next().is_none()
        {
            comparison.changed.push(format!("new leader {new} (before: {old})"));
        }
        if before.reports().next().is_none() {
            let why = survey.refusal.as_deref().unwrap_or("the driver cannot ask");
            comparison.unchecked.push(format!("members, roles and replication ({why})"));
            return comparison;
        }
        for node in before.0.keys() {
            comparison.add_node(node, before, end);
        }
        if before.reports().all(|(node, _)| end.nodes.report(node).is_some()) {
            comparison.add_primaries(survey, &end.nodes);
            // A stream that is missing explains a member that is.
            if comparison.missing.is_empty() && before.primaries() == end.nodes.primaries() {
                comparison.add_streams(before, &end.nodes);
            }
            if comparison.missing.is_empty() {
                comparison.add_members(survey, &end.nodes);
            }
        }
        if before.reports().all(|(_, it)| it.replication.is_none()) {
            comparison.unchecked.push("replication".into());
        }
        comparison.add_replicas(before, end);
        comparison.add_unseen(survey);
        comparison
    }

    /// Whether the cluster has two primaries, and a manager that never demotes one.
    pub fn is_final(&self, survey: &Survey) -> bool {
        self.has_extra_primary && survey.unfenced_manager.is_some()
    }

    /// Replication counts as running only where a write from after the last heal has been applied.
    fn add_replicas(&mut self, start: &Health, end: &FinalHealth) {
        let mut current = Vec::new();
        for (node, after) in end.nodes.reports() {
            let is_replica = after.replication == Some(Replication::Running)
                || after.is_primary() && !after.streams.is_empty();
            if !is_replica {
                continue;
            }
            match Progress::of(node, start, end) {
                Progress::Current => current.push(node.as_str()),
                Progress::Behind => {
                    self.undecided
                        .push(format!("{node} has not caught up (watch its replication lag)"));
                }
                Progress::Unchecked(reason) => {
                    self.is_catching_up |= reason == progress::Reason::LaggedBefore;
                    self.unchecked.push(format!("replication to {node} ({reason})"));
                }
            }
        }
        if !current.is_empty() && self.is_recovered() {
            self.unchanged.push(format!("replication runs on {}", text::list(&current)));
        }
    }

    /// Names the replicas and subscribers that are no nodes.
    fn add_unseen(&mut self, survey: &Survey) {
        let members = survey.missing.iter().filter(|it| !it.votes);
        self.unchecked.extend(
            members.map(|it| format!("the {} {}", it.kind, it.address).trim_end().to_string()),
        );
        for (node, report) in survey.health.reports() {
            self.unchecked
                .extend(report.other_slots.iter().map(|it| format!("the slot `{it}` on {node}")));
        }
    }

    /// A primary may have sources too, and stays a primary if it loses one. A failover moves the streams.
    fn add_streams(&mut self, start: &Health, end: &Health) {
        for (node, before) in start.reports() {
            if end.report(node).is_some_and(|after| after.streams.len() < before.streams.len()) {
                self.add_loss(
                    format!("replication stopped on {node}"),
                    "see `SHOW REPLICA STATUS`",
                );
            }
        }
    }

    fn add_loss(&mut self, loss: String, fix: &str) {
        self.missing.push(format!("{loss} ({fix})"));
        self.losses.push(loss);
    }

    fn add_node(&mut self, node: &Name, start: &Health, end: &FinalHealth) {
        let Some(before) = start.report(node) else { return self.unchecked.push(node.to_string()) };
        let after = match end.nodes.0.get(node) {
            Some(NodeHealth::Reported(after)) => after,
            Some(NodeHealth::Down) => {
                return self.add_loss(format!("{node} is down"), "start it");
            }
            Some(NodeHealth::Unanswered(error)) => {
                return self.undecided.push(format!("{node} was not checked ({error})"));
            }
            None => return self.undecided.push(format!("{node} was not checked")),
        };
        match (before.stopped(), after.stopped()) {
            (None, Some(state)) => {
                self.add_loss(format!("replication stopped on {node}"), state);
            }
            (Some(_), Some(_)) => self.unchanged.push(format!("no replication on {node}")),
            (Some(_), None) => self.changed.push(format!("replication resumed on {node}")),
            _ if before.replication.is_some() && after.replication.is_none() => {
                self.undecided.push(format!("replication was not checked on {node}"));
            }
            _ => {}
        }
        if before.roles != after.roles && before.is_primary() == after.is_primary() {
            self.changed.push(format!("{node} now has the roles {}", role_list(after.roles)));
        }
    }

    fn add_primaries(&mut self, survey: &Survey, end: &Health) {
        let (before, after) = (survey.health.primaries(), end.primaries());
        let (noun, names) =
            (if after.len() > 1 { "leaders" } else { "leader" }, text::list(&after));
        // Otherwise a node may have replaced a primary that we do not see.
        let sees_all = survey.missing.is_empty() && survey.refusal.is_none();
        let has_left = |node: &&str| {
            !before.contains(node) && end.report(&(*node).into()).is_some_and(|it| it.peers == 0)
        };
        if after.len() > before.len().max(1) && (sees_all || after.iter().any(has_left)) {
            self.add_extra_primaries(&before, &after);
        } else if after == before {
            self.unchanged.extend((!after.is_empty()).then(|| format!("{noun} {names}")));
        } else if after.is_empty() {
            self.changed
                .push("no node is the leader (check from which server they replicate)".into());
        } else {
            let was = if before.is_empty() { "none".into() } else { text::list(&before) };
            self.changed.push(format!("new {noun} {names} (before: {was})"));
        }
    }

    fn add_extra_primaries(&mut self, before: &[&str], after: &[&str]) {
        let loss = format!("{} are primaries at once", text::list(after));
        let (old, new): (Vec<&str>, Vec<&str>) = after.iter().partition(|it| before.contains(it));
        self.has_extra_primary = true;
        match (before, &old[..], &new[..]) {
            ([_], [old], [new]) => self.add_loss(
                format!("{loss}: {old} was replaced by {new}"),
                &format!(
                    "stop the writes to {old}, save those that {new} lacks, and rejoin it as a replica"
                ),
            ),
            _ => self.add_loss(loss, "save the writes of the extra one, and make it a replica again"),
        }
    }

    /// Where servers know only their neighbours, a failover changes who knows whom, but not the sum.
    fn add_members(&mut self, survey: &Survey, end: &Health) {
        let start = &survey.health;
        if start.primaries().len() != end.primaries().len() {
            return self.unchecked.push("members".into());
        }
        // A replica that has reconnected may be listed twice.
        let most = start.0.len() + survey.missing.len() - 1;
        let peers = |of: &Health| of.reports().map(|(_, it)| it.peers.min(most)).sum::<usize>();
        let supporting = |of: &Health| of.reports().map(|(_, it)| it.supporting).max();
        let known = |it: &NodeReport| 1 + it.peers + it.supporting;
        let mut counts = start
            .reports()
            .filter_map(|(node, it)| Some((node, known(it), known(end.report(node)?))));
        let describe = |(node, before, after)| {
            format!(
                "{node} reports {} instead of {before}",
                text::count(after, "member", "members")
            )
        };
        let total = |of: &Health| of.reports().map(|(_, it)| known(it)).sum::<usize>();
        if peers(end) < peers(start) || supporting(end) < supporting(start) {
            let follows = |of: &Health, node| {
                Some(of.offsets().contains_key(&of.report(node)?.position.as_ref()?.log))
            };
            let stray = start
                .0
                .keys()
                .find(|it| (follows(start, *it), follows(end, *it)) == (Some(true), Some(false)));
            if let Some(node) = stray {
                return self.add_loss(
                    format!("{node} follows no primary among the nodes"),
                    "correct its source",
                );
            }
            let fewer = counts.find(|(_, before, after)| after < before).map(describe);
            let fewer = fewer.unwrap_or_else(|| "a member is missing".into());
            self.add_loss(fewer, "restart or rejoin the missing ones");
        } else if total(end) > total(start) {
            self.changed.extend(counts.find(|(_, before, after)| after > before).map(describe));
        } else {
            self.unchanged.insert(0, "the number of members".into());
        }
    }

    /// Whether there is nothing to wait for.
    pub fn is_recovered(&self) -> bool {
        self.missing.is_empty() && self.undecided.is_empty()
    }

    /// One line for the user.
    pub fn summary(&self) -> String {
        let mut parts = [&self.missing[..], &self.undecided, &self.changed].concat();
        if self.is_recovered() && !self.unchanged.is_empty() {
            let otherwise = if parts.is_empty() { "" } else { "otherwise " };
            parts.push(format!("{otherwise}as before: {}", self.unchanged.join(", ")));
        }
        if !self.unchecked.is_empty() {
            parts.push(format!("not checked: {}", text::list(&self.unchecked)));
        }
        parts.join("; ")
    }
}

#[cfg(test)]
mod tests;
