//! What an existing cluster reported about its members before a run.

use std::ops::Not;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_support::text;
use splitbrain_targets::hazards::Hazard;

use super::application::ApplicationAddress;
use super::briefing::Topic;
use super::health::Health;
use crate::command::with_command;
use crate::request::command;
use crate::{Adaptation, RunRequest, RunSpec, TargetRef, TargetSource};

/// Empty for the sandbox, for a driver that cannot ask, and in the plans up to 84dd4ceb.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Survey {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<MissingMember>,
    /// The first error of a node that did not report the members.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
    /// The nodes that claim to be a primary. Asked only if the login lacks a grant for the members.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub primaries: Vec<Name>,
    /// The groups of nodes that do not know of each other. Empty unless there are several.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub clusters: Vec<Vec<Name>>,
    /// The database's name, such as `galera`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    /// Empty in the plans up to cf0bbeca.
    #[serde(skip_serializing_if = "Health::is_empty")]
    pub health: Health,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub neighbours: Vec<Neighbour>,
    /// `None` without a URL or without clients, and in the plans up to 926c9e73.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application: Option<ApplicationAddress>,
    /// The names of the neighbours that connect several nodes, and are not known to be applications.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub bypasses: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub open_links: Vec<OpenLink>,
    /// The programs or supporting nodes that should replace an isolated leader.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub managers: Vec<String>,
    /// The supporting containers that the database nodes connect to, such as the etcd of Patroni.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub dependencies: Vec<Name>,
    /// A manager that is known not to demote the primary that it replaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unfenced_manager: Option<String>,
    /// The run had `--yes` or no terminal, so a command that repeats it needs `--yes`.
    #[serde(skip_serializing_if = "Not::not")]
    pub is_unattended: bool,
    /// The user has confirmed the run, or given `--yes`.
    #[serde(skip_serializing_if = "Not::not")]
    pub is_confirmed: bool,
    /// Faults that are injected during the run are checked against them too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hazards: Vec<Hazard>,
}

/// A program or another host that is connected to nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Neighbour {
    pub name: String,
    pub nodes: Vec<Name>,
}

/// Two nodes whose traffic the firewall rules cannot block.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OpenLink {
    /// Sorted.
    pub ends: [Name; 2],
    pub cause: String,
    pub fix: String,
}

/// A member of the cluster that is not a node, so that no fault applies to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MissingMember {
    /// The vendor's term, such as `sentinel`.
    pub kind: String,
    /// As the cluster advertises it.
    pub address: String,
    /// It votes, or decides failovers.
    pub votes: bool,
    pub reach: Reach,
}

/// How a missing member becomes a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reach {
    /// With `--discover`.
    Discoverable,
    /// The user must name it, because other clusters may depend on it.
    Shared,
    /// The user must give access to its host, container or pod.
    Elsewhere,
    /// The user must name it, because the cluster does not report its address.
    Unlocated,
    /// The user must start it: its address is on this host, and nothing listens there.
    Down,
}

impl Survey {
    /// Whether it is known what replaces a leader. One that needs votes steps down regardless of its connections.
    pub fn explains_failovers(&self) -> bool {
        !self.managers.is_empty() || self.health.reports().any(|(_, it)| it.roles.votes)
    }

    /// `the sentinels A and B, and the replica C`. `None` if no such member is missing.
    fn members(&self, is_meant: impl Fn(&MissingMember) -> bool) -> Option<String> {
        let mut missing = Vec::from_iter(self.missing.iter().filter(|it| is_meant(it)));
        missing.sort_by_key(|it| (&it.kind, &it.address));
        let kinds = missing.chunk_by(|one, other| one.kind == other.kind).map(|members| {
            let addresses = Vec::from_iter(members.iter().map(|it| &it.address));
            let plural = if members.len() > 1 { "s" } else { "" };
            format!("the {}{plural} {}", members[0].kind, text::list(&addresses))
        });
        Some(Vec::from_iter(kinds).join(", and ")).filter(|it| !it.is_empty())
    }

    /// Why partitions of the nodes show nothing about the cluster, if a voter is missing.
    pub fn missing_voters(&self) -> Option<String> {
        self.absence(true, "on which failovers depend")
    }

    /// The missing voters or the other missing members, as a clause. `effect` describes those that are running.
    fn absence(&self, votes: bool, effect: &str) -> Option<String> {
        let is_down = |it: &MissingMember| it.votes == votes && it.reach == Reach::Down;
        let verb =
            if self.missing.iter().filter(|it| is_down(it)).count() > 1 { "are" } else { "is" };
        let down = self.members(is_down).map(|members| format!("{members} {verb} down"));
        let unlisted = self.members(|it| it.votes == votes && it.reach != Reach::Down);
        let unlisted =
            unlisted.map(|members| format!("the nodes do not include {members}, {effect}"));
        down.into_iter().chain(unlisted).reduce(|down, unlisted| format!("{down}, and {unlisted}"))
    }

    /// The addresses of the missing coordinators on this host.
    pub fn shared(&self) -> Vec<&str> {
        self.missing.iter().filter(|it| it.reach == Reach::Shared).map(|it| &*it.address).collect()
    }

    /// The value of `--supporting` that includes them.
    pub fn shared_service(&self) -> Option<String> {
        let kind = &self.missing.iter().find(|it| it.reach == Reach::Shared)?.kind;
        Some(format!("{kind}={}", self.shared().join(",")))
    }

    /// The target with them, if it has `--attach`.
    pub fn with_shared(&self, target: &TargetRef) -> TargetRef {
        let mut target = target.clone();
        if let TargetSource::Attach { supporting, .. } = &mut target.source {
            supporting.extend(self.shared_service());
        }
        target
    }

    /// The next step for the user of `target`. `line` gives their command line for another target, with
    /// further arguments.
    pub fn remedy(&self, target: &TargetRef, line: impl Fn(TargetRef, &str) -> String) -> String {
        let with = |reach| self.missing.iter().filter(move |it| it.reach == reach);
        let doctor = || format!("splitbrain doctor {} --discover", target.arguments());
        match &target.source {
            _ if with(Reach::Down).next().is_some() => {
                "Start every member, or remove it from the cluster".into()
            }
            _ if with(Reach::Unlocated).next().is_some() => {
                "List each server in `--attach` or under `nodes`, and each arbitrator in `--supporting` or \
                 under `supporting`".into()
            }
            TargetSource::Attach { .. } if with(Reach::Elsewhere).next().is_none() => {
                let flag = with(Reach::Discoverable).next().map_or("", |_| " --discover");
                let caveat = match with(Reach::Shared).next() {
                    Some(_) => ", if nothing else depends on the coordinator",
                    None => "",
                };
                format!(
                    "To include them{caveat}: {}",
                    line(self.with_shared(target), flag)
                )
            }
            TargetSource::Compose { .. } => "Start their containers, or add them to the Compose project".into(),
            TargetSource::Kube(_) => "Select their pods with `--kube` or `--supporting`".into(),
            _ => format!("This prints a target file with them: {}", doctor()),
        }
    }

    /// The missing members that do not vote, as a clause.
    pub fn missing_others(&self) -> Option<String> {
        self.absence(false, "which no fault or check covers")
    }

    /// Why the nodes may not be one whole cluster, as a clause.
    pub fn doubt(&self) -> Option<String> {
        if !self.clusters.is_empty() {
            let groups = Vec::from_iter(self.clusters.iter().map(|it| it.join(" "))).join(" | ");
            return Some(format!(
                "the nodes may be unrelated: they report separate clusters ({groups})"
            ));
        }
        let error = self.refusal.as_ref()?;
        Some(format!("it is unknown whether every member of the cluster is a node ({error})"))
    }
}

impl RunSpec {
    /// The [remedy](Survey::remedy) for its missing members, with the command line of this run.
    pub fn members_remedy(&self) -> String {
        let line = |target, flag: &str| self.line(target, flag);
        let remedy = self.target.survey.remedy(&self.request.target, line);
        let has_command = remedy.contains("splitbrain ");
        if has_command { self.password_step() + &remedy } else { remedy }
    }

    /// A sentence to precede a printed command, whose URL lacks the password. Empty if there is none.
    pub fn password_step(&self) -> String {
        self.password_variable().map(|it| format!("Put the password in {it}. ")).unwrap_or_default()
    }

    /// The variable from which a printed command reads the password of its URL.
    pub fn password_variable(&self) -> Option<&str> {
        let variable = self.target.driver_config["password"]["env"].as_str();
        variable.filter(|_| self.request.target.source.url().is_some())
    }

    /// The command line of this run for a target, with further arguments and the consent that it requires.
    pub fn line(&self, target: TargetRef, arguments: &str) -> String {
        let mut request = RunRequest { target, seed: None, ..self.request.clone() };
        request.overrides.consent.allow_two_primaries |= self.two_primaries_risk().is_some();
        let yes = if self.target.survey.is_unattended { " --yes" } else { "" };
        with_command(command(&request.words()) + arguments + yes, self.command.as_ref())
    }

    /// Why the run cannot pass, if a voter is missing and the workload has partitions, or lost them because
    /// only one node was listed.
    pub fn missing_voters(&self) -> Option<String> {
        let has_partitions = self.workload.has_partitions()
            || self.decisions.adaptations.contains(&Adaptation::SingleNode);
        let reason = self.target.survey.missing_voters().filter(|_| has_partitions)?;
        Some(format!("{reason}. {}", self.members_remedy()))
    }

    /// Whether the driver's clients would treat separate clusters as one. The user's own client may shard over them.
    pub fn mixes_clusters(&self) -> bool {
        self.uses_driver() && !self.target.survey.clusters.is_empty()
    }

    /// What else the survey found, as sentences.
    pub fn survey_warnings(&self) -> Vec<String> {
        let survey = &self.target.survey;
        let missing = match self.missing_voters() {
            Some(_) => survey.missing_others().map(|clause| clause + "."),
            None => (survey.missing_voters().or(survey.missing_others()))
                .map(|clause| format!("{clause}. {}", self.members_remedy())),
        };
        let doubt = survey.doubt().map(|clause| clause + ".");
        missing.into_iter().chain(doubt).collect()
    }

    /// The replicas that were stopped or delayed from the start, as sentences.
    pub fn replica_warnings(&self) -> impl Iterator<Item = String> {
        self.cautions().filter(|it| it.topic == Topic::Replication).map(|it| it.problem + ".")
    }
}
