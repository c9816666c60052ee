//! What planning decided beyond the workload and the target. A plan stores it, so that no later stage
//! depends on the name of the workload or on a built-in file.

use std::ops::Not;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::transactions::Level;
use splitbrain_support::text;

use super::{Note, RunSpec};

/// The default is that of a workload without `adapt`, run without flags.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Decisions {
    /// Only `adapt` asks for `durable`, so an undecided result is a warning. Only in the plans up to 0.3.0.
    #[serde(skip_serializing_if = "Not::not")]
    pub advisory_durable: bool,
    /// `available` is only a default check, so the run passes without a CAP verdict.
    #[serde(skip_serializing_if = "Not::not")]
    pub advisory_available: bool,
    /// The workload does not require agreement itself, so the run passes if no run like it could compare the replicas.
    #[serde(skip_serializing_if = "Not::not")]
    pub advisory_convergent: bool,
    /// Why a partition cannot be judged, and the fix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub short_partition: Option<String>,
    /// Empty unless the user's file decides the lengths of the phases.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub phase_lines: Vec<super::PhaseLine>,
    /// The fields and settings of the workload that are not applied as written.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<Note>,
    /// The command of the native type that an existing cluster does not permit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub denied_command: Option<String>,
    /// The workload is an audit schedule.
    #[serde(skip_serializing_if = "Not::not")]
    pub audit: bool,
    /// Every node takes the leader's place in turn.
    #[serde(skip_serializing_if = "Not::not")]
    pub rotates_leader: bool,
    /// The run may write canary keys, and `settle` allows for TCP's backoff. False in the plans up to 37b4dee.
    #[serde(skip_serializing_if = "Not::not")]
    pub watches_replicas: bool,
    /// The run continues until it has the evidence for each claim. False in the plans up to 37b4dee.
    #[serde(skip_serializing_if = "Not::not")]
    pub awaits_evidence: bool,
    /// The run was planned to find lost writes and divergence whatever its checks, and a pass needs evidence for
    /// each of its faults and operations. False in the plans up to 0.5.0.
    #[serde(skip_serializing_if = "Not::not")]
    pub covers_whole_run: bool,
    /// The run was planned with a check or limit on lost writes, and has the write-once keys that its type needs.
    /// False in the plans up to 0.3.0.
    #[serde(skip_serializing_if = "Not::not")]
    pub tracks_loss: bool,
    /// Ordinary reads replace replica reads, because the external driver may not know those. Only in the plans up to
    /// 0.5.0.
    #[serde(skip_serializing_if = "Not::not")]
    pub ordinary_final_reads: bool,
    /// The target does not declare `primary: false`. False in the plans up to cf0bbec.
    #[serde(skip_serializing_if = "Not::not")]
    pub expects_leader: bool,
    /// Each `write` of a register takes a write-once key, so that a limit can allow some lost writes.
    #[serde(skip_serializing_if = "Not::not")]
    pub writes_once: bool,
    /// The next fault does not wait for the replicas to agree.
    #[serde(skip_serializing_if = "Not::not")]
    pub fixed_times: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub adaptations: Vec<Adaptation>,
    /// The isolation level that the recipe declares for these settings, if the workload checks more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub promised_isolation: Option<Level>,
    /// A hunt's generated run omits the episodes that would end later than this after its start. It then
    /// stores the phases that it played in place of the limit, so that a replay has the same.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_limit: Option<Duration>,
    /// A crash fails the run, but ends it only if the node cannot serve again after a restart.
    #[serde(skip_serializing_if = "Not::not")]
    pub restarts_after_crash: bool,
    /// The run has rounds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub soak: Option<super::Soak>,
    /// The plan is one of those rounds, which no command line describes.
    #[serde(skip_serializing_if = "Not::not")]
    pub is_round: bool,
    /// Whether other rounds have some of the partitions that a CAP verdict requires.
    #[serde(skip_serializing_if = "Not::not")]
    pub lacks_cap_phases: bool,
    /// The flags of a replay have changed its settings or how it is judged, so its request no longer describes it.
    #[serde(skip_serializing_if = "Not::not")]
    pub has_new_criteria: bool,
    /// The failures that follow from the workload itself. Empty in the plans up to 0.5.0.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub predictions: Vec<crate::control::Prediction>,
    /// The workload's `name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The checks and limits that must fail in a suite.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub known_failure: Vec<String>,
    #[serde(skip)]
    pub report_flags: Option<ReportFlags>,
}

/// The flags with which `report` has judged a run. The stored plan lacks them, so a replay must repeat them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportFlags {
    /// The one of several workloads that they apply to, or else all.
    pub workload: Option<String>,
    pub flags: Vec<String>,
}

/// A limitation of the target for which the workload was changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Adaptation {
    NoDriver,
    GrowOnly,
    NoKeys,
    NoCas,
    NoLeader,
    NoReplicas,
    SingleNode,
}

impl Decisions {
    /// Those that remain in a session, which has no schedule.
    pub fn of_session(&self) -> Decisions {
        let Decisions { advisory_convergent, covers_whole_run, tracks_loss, .. } = *self;
        Decisions { advisory_convergent, covers_whole_run, tracks_loss, ..Decisions::default() }
    }
}

impl RunSpec {
    /// One line that says how the workload was adapted to the target; `None` if it was not.
    pub fn adaptation(&self) -> Option<String> {
        let (target, workload) = (&self.target.name, &self.workload.name);
        let (mut reasons, mut uses) = (Vec::new(), Vec::new());
        for adaptation in &self.decisions.adaptations {
            let (reason, used) = match adaptation {
                Adaptation::NoDriver => {
                    return Some(format!(
                        "{target} has no driver, so only the faults of `{workload}` run"
                    ));
                }
                Adaptation::SingleNode => {
                    return Some(format!(
                        "a single node cannot be partitioned, so `{workload}` runs without faults"
                    ));
                }
                Adaptation::GrowOnly => ("grow-only sets", "no `remove`"),
                Adaptation::NoKeys => ("no keys", "a single object"),
                Adaptation::NoCas => ("no compare-and-set", "`write` instead of `cas`"),
                Adaptation::NoLeader
                    if self.decisions.rotates_leader && self.target.nodes.has_storage() =>
                {
                    (
                        "storage nodes behind a front end",
                        "partitions that isolate each of them in turn",
                    )
                }
                Adaptation::NoLeader if self.decisions.rotates_leader => {
                    ("no known leader", "every node in turn instead of the leader")
                }
                Adaptation::NoReplicas => {
                    ("no replicas", "a different shard for each role in its faults")
                }
                Adaptation::NoLeader => ("no known leader", "a random node instead of the leader"),
            };
            reasons.push(reason);
            uses.push(used);
        }
        let (has, uses) = (text::list(&reasons), text::list(&uses));
        (!reasons.is_empty()).then(|| format!("{target} has {has}, so `{workload}` uses {uses}"))
    }
}
