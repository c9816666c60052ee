//! What the user is told about an existing cluster before the first write, by a run and by `doctor`.

use std::collections::BTreeSet;

use splitbrain_support::{duration, proxies, text};

use crate::{NodeRole, Partition, PhaseSpec, RunSpec, TargetSpec};

/// Something that can make a run unknown, or limit a pass.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Caution {
    pub topic: Topic,
    pub problem: String,
    pub fix: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Replication,
    Links,
    Bypass,
}

impl Topic {
    pub fn name(self) -> &'static str {
        match self {
            Topic::Replication => "replication",
            Topic::Links => "open links",
            Topic::Bypass => "bypass",
        }
    }
}

impl Caution {
    pub fn sentence(&self) -> String {
        format!("{}. To fix that, {}.", self.problem, self.fix)
    }
}

impl TargetSpec {
    /// The daemons, the primary, the replicas and the connected programs, each with its label.
    pub fn overview(&self) -> Vec<(&'static str, String)> {
        let (health, neighbours) = (&self.survey.health, &self.survey.neighbours);
        let programs = |is_proxy: bool| {
            let programs = neighbours.iter().filter(|it| proxies::is_proxy(&it.name) == is_proxy);
            let programs = programs.map(|it| format!("{} (to {})", it.name, it.nodes.join(" ")));
            Vec::from_iter(programs).join(", ")
        };
        let failover = match self.traits.failover {
            Some(false) => "none, as stated".into(),
            _ if !self.managers().is_empty() => {
                format!("managed by {}", text::list(self.managers()))
            }
            None if self.has_shards_without_replicas() => {
                "none, because no shard has a replica".into()
            }
            None if self.is_failover_unknown() => {
                "not reported, so a run may wait for one. If there is none, add `--failover=false`"
                    .into()
            }
            _ => String::new(),
        };
        let has_ring = health.reports().any(|(_, it)| it.is_primary() && !it.streams.is_empty());
        let of_ring = if has_ring { ", the only server of its ring that gets writes" } else { "" };
        let primaries = match self.survey.primaries.is_empty() {
            true => health.primaries().join(", "),
            false => Vec::from_iter(self.survey.primaries.iter().map(|it| it.as_str())).join(", "),
        };
        let daemons = self.nodes.all().iter().flat_map(|node| {
            node.daemons.iter().map(|daemon| format!("{} with {}", daemon.describe(), node.name))
        });
        let rows = [
            ("daemons", Vec::from_iter(daemons).join(", ")),
            ("primary", primaries + of_ring),
            (
                if health.primaries().is_empty() { "replicating" } else { "replicas" },
                health.replicas().join(", "),
            ),
            ("failover", failover),
            ("proxies", programs(true)),
            ("applications", programs(false)),
        ];
        rows.into_iter().filter(|(_, text)| !text.is_empty()).collect()
    }

    /// Whether only a program that the cluster does not report could replace its leader.
    pub fn is_failover_unknown(&self) -> bool {
        let has_manager = self.nodes.all().iter().any(|node| {
            node.roles.is_some_and(|it| it.votes)
                || node.role != NodeRole::Database
                || !node.beside.is_empty()
        });
        self.traits.failover.is_none()
            && self.survey.health.0.len() > 1
            && self.survey.missing_voters().is_none()
            && self.survey.managers.is_empty()
            && !has_manager
    }

    pub fn cautions(&self) -> BTreeSet<Caution> {
        let (survey, mut cautions) = (&self.survey, BTreeSet::new());
        let mut add = |topic, problem, fix: &str| {
            cautions.insert(Caution { topic, problem, fix: fix.into() });
        };
        for (node, report) in survey.health.reports() {
            if let Some(state) = report.stopped() {
                let problem = format!("replication was stopped on {node} before the run ({state})");
                add(Topic::Replication, problem, "restore it first, or leave the node out");
            }
            if let Some(delay) = report.delay.map(duration::format) {
                let effect = match self.nodes.replicas().contains(node) {
                    true => "the final reads must wait that long",
                    false => "its data is not checked",
                };
                let problem =
                    format!("{node} applies changes with a delay of {delay}, so {effect}");
                add(Topic::Replication, problem, "remove the delay");
            }
            let lacks_data = report.is_filtered || survey.health.behind_gaps().contains(node);
            if lacks_data && !self.nodes.replicas().contains(node) {
                let problem = format!(
                    "a replication filter or delay keeps the run's table from {node}, so its data is not checked"
                );
                add(Topic::Replication, problem, "use a database that it replicates at once");
            }
        }
        for link in &survey.open_links {
            let problem = format!("{}, so a partition there cannot be verified", link.cause);
            add(Topic::Links, problem, &link.fix);
        }
        let may_lack_manager = !survey.explains_failovers() && self.traits.failover != Some(false);
        if !survey.bypasses.is_empty() && may_lack_manager {
            let problem = format!(
                "several nodes are connected to {}, which could be a failover manager. The run is unknown \
                 if an isolated leader keeps accepting writes and is not replaced",
                text::list(&survey.bypasses)
            );
            let fix = format!(
                "add `--supporting NAME=PID` for a failover manager, `--applications {}` for mere clients, \
                 or `--failover=false` if nothing fails over",
                crate::quoted(&survey.bypasses.join(","))
            );
            add(Topic::Bypass, problem, &fix);
        }
        cautions
    }
}

impl RunSpec {
    /// The target's cautions that concern these faults.
    pub fn cautions(&self) -> impl Iterator<Item = Caution> {
        self.target.cautions().into_iter().filter(|it| match it.topic {
            Topic::Replication => true,
            Topic::Links | Topic::Bypass => self.workload.has_partitions(),
        })
    }

    /// Whether it has partitions, although no link between two nodes can be blocked.
    pub fn has_only_open_links(&self) -> bool {
        let open = BTreeSet::from_iter(self.target.survey.open_links.iter().map(|it| &it.ends));
        let nodes = self.target.nodes.all().len();
        self.workload.has_partitions()
            && !self.names_clients()
            && nodes > 1
            && open.len() == nodes * (nodes - 1) / 2
    }

    /// Whether it may isolate the leader while a program that could be a failover manager reaches both sides.
    pub fn has_unexplained_bypass(&self) -> bool {
        let (survey, mut phases) = (&self.target.survey, self.workload.phases.iter());
        let primaries = survey.health.primaries();
        let may_isolate_leader = |shape: &Partition| match shape {
            Partition::IsolateReplica => false,
            Partition::IsolateNode(node) => primaries.contains(&node.as_str()),
            _ => !primaries.is_empty(),
        };
        self.target.is_failover_unknown()
            && !survey.bypasses.is_empty()
            && phases.any(|phase| phase.shapes().iter().any(may_isolate_leader))
    }

    /// Whether its length or its outcome depends on a failover of which the cluster cannot tell.
    pub fn needs_failover_answer(&self) -> bool {
        let wants_verdict = self.workload.each().iter().any(|it| it.wants_cap_verdict());
        self.target.is_failover_unknown()
            && self.workload.phases.iter().any(PhaseSpec::may_isolate_leader)
            && (wants_verdict || !self.target.survey.bypasses.is_empty())
    }
}
