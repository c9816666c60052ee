//! What the reports are made of: one run, complete and already judged.
//!
//! The outputs turn a [`RunData`] into text and judge nothing themselves.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use splitbrain_checkers::availability::{Availability, Outages};
use splitbrain_checkers::convergence::Convergence;
use splitbrain_checkers::finding::{Finding, Witness};
use splitbrain_checkers::history::{History, Time};
use splitbrain_checkers::partition::Partition;
use splitbrain_checkers::verdict::Kind;
use splitbrain_sandbox::LinkEvent;
use splitbrain_spec::RunSpec;
use splitbrain_spec::config::remedy::Ineffective;
use splitbrain_spec::control::Experiments;
use splitbrain_spec::workload::expect;
use splitbrain_spec::workload::expect::Quantity;
use splitbrain_store::WORKLOADS;
use splitbrain_support::text::assignments;

use crate::cluster::windows as window;
use crate::cluster::{ClusterHistory, Succession};
use crate::input::history::Promises;
use crate::judge::checks;
use crate::judge::checks::{CheckDef, CheckResult, Role};
use crate::judge::limits::{Held, LimitView};
use crate::judge::measurements::Measurements;
use crate::judge::outcome::{Outcome, Status};
use crate::judge::triggers::TriggerNote;
use crate::measure::cost::Cost;
use crate::measure::isolation::Isolation;

/// Why a run was made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Purpose {
    /// A violation fails the run.
    Test,
    /// `splitbrain cost`: stale reads are a result of the measurement.
    Measure,
}

/// Everything that the reports of one run need.
#[derive(Debug, Clone, PartialEq)]
pub struct RunData {
    pub scope: Scope,
    pub plan: RunSpec,
    pub history: History,
    /// When each phase of the plan ran.
    pub phases: Vec<PhaseSpan>,
    pub cluster: ClusterHistory,
    pub triggers: Vec<TriggerNote>,
    /// The optional triggers that never fired.
    pub silent_triggers: usize,
    /// What the probers saw, in time order. A link is unknown before its first event.
    pub links: Vec<LinkEvent>,
    /// The checks that ran, including those that had nothing to report.
    pub checks: Vec<&'static CheckDef>,
    pub findings: Vec<CheckResult>,
    pub availability: Availability,
    /// `None` if the run had no settle phase.
    pub convergence: Option<Convergence>,
    pub replicas: Option<crate::measure::replicas::Replicas>,
    /// `None` if linearizability was not asked for, or if events are missing.
    pub promises: Option<Promises>,
    /// How isolated transactions were; `None` if the run had none.
    pub isolation: Option<Isolation>,
    pub measurements: Measurements,
    /// Every limit that was set, with what was measured.
    pub limits: Vec<LimitView>,
    /// What consistency costs; `None` if the run was not made to tell.
    pub cost: Option<Cost>,
    /// Why the recording is not the whole run that was planned, if it is not.
    pub incomplete: Option<String>,
    /// The retries and the responders of the operations.
    pub requests: super::input::requests::Requests,
    /// Logs, leaders, exits and kept data. Nothing that decides the outcome reads it.
    pub diagnosis: crate::explain::diagnosis::Diagnosis,
    pub downtime_cache: crate::measure::downtime::DowntimeCache,
    /// One for each fault window.
    pub fault_stats: Vec<crate::measure::fault_stats::FaultStats>,
    /// Sentences on the faults that were not shown to have taken effect, and prevent a pass.
    pub unverified: Vec<String>,
    pub causes: crate::unknown::Causes,
    pub crash_points: Vec<splitbrain_store::CrashPoint>,
    pub outside_files: splitbrain_sandbox::outside::OutsideRecord,
    /// The names of the options that the servers may have ignored.
    pub unconfirmed_options: Vec<String>,
    /// The lines of configuration files for which the servers report other values.
    pub adjusted_options: Vec<splitbrain_spec::config::Adjusted>,
    /// The settings of the servers and the clients that decide the verdict.
    pub recorded_settings: splitbrain_spec::config::recorded::RecordedSettings,
    /// The lost writes, whether or not a check counts them.
    pub durability: crate::judge::checks::durable::Durability,
    pub purpose: Purpose,
    pub verdict: VerdictView,
    /// Decided once, from the other fields except `diagnosis`.
    pub outcome: Outcome,
}

impl RunData {
    /// The windows under the names that the run stored, for JSON output.
    pub fn stored_windows(&self) -> Vec<Partition> {
        self.cluster.stored_windows(self.plan.target.nodes.topology().selectable())
    }

    /// Of the cluster, or of the only shard whose leader changed.
    pub fn succession(&self) -> Succession {
        self.cluster.succession(&self.history)
    }

    pub fn outages(&self) -> Outages<'_> {
        Outages::new(&self.history, &self.cluster.windows, &self.availability)
    }

    /// The word for a fault window in this run.
    pub fn stretch(&self) -> &'static str {
        if self.cluster.faults.is_empty() { "partition" } else { "fault" }
    }

    /// Whether the run can have a CAP verdict: it has no other fault, or a partition healed before it.
    pub fn is_classified(&self) -> bool {
        self.cluster.faults.is_empty()
            || !window::classified(&self.cluster.windows, &self.cluster.faults).is_empty()
    }

    /// Whether the final reads found different values at the replicas, whether or not a check compares them.
    pub fn replicas_differ(&self) -> bool {
        self.replicas.as_ref().is_some_and(|it| it.answers.agree == Some(false))
    }

    /// The final reads show a divergence even if no check looks for one.
    pub fn has_diverged(&self) -> bool {
        self.replicas_differ() || self.findings.iter().any(CheckResult::shows_divergence)
    }

    /// The control runs that `splitbrain explain` played for this workload.
    pub(crate) fn experiments(&self) -> Option<&Experiments> {
        self.diagnosis.experiments.as_ref().filter(|it| it.workload == self.plan.member)
    }

    /// Whether the final reads found each key on one node only.
    pub fn is_sharded(&self) -> bool {
        self.convergence.as_ref().is_some_and(crate::measure::replicas::is_spread)
    }

    /// Whether a limit on one of these quantities is violated.
    pub fn violates(&self, quantities: &[Quantity]) -> bool {
        let mut limits = expect::limits(&self.plan.workload.expect).zip(&self.limits);
        limits.any(|(limit, view)| {
            view.result == Held::Invalid && quantities.contains(&limit.figure.quantity)
        })
    }

    /// Whether any link was cut.
    pub fn is_cut(&self) -> bool {
        self.cluster.windows.iter().any(|stretch| !stretch.cut.is_empty())
    }

    /// The result of the first check with this role.
    pub fn result(&self, role: Role) -> Option<&CheckResult> {
        checks::with_role(&self.findings, role)
    }

    /// The result that a reason of the outcome refers to.
    pub fn result_named(&self, name: &str) -> Option<&CheckResult> {
        self.findings.iter().find(|result| result.check == name)
    }

    /// The results in the order in which they compete for the headline.
    pub(crate) fn by_severity(&self) -> Vec<&CheckResult> {
        let mut results: Vec<&CheckResult> = self.findings.iter().collect();
        results.sort_by_key(|result| (result.def.rank)(result, &self.plan));
        results
    }

    /// The violated checks, the most severe first and the excused ones last.
    pub fn violations(&self) -> impl Iterator<Item = &CheckResult> {
        let mut results = self.by_severity();
        results.sort_by_key(|result| self.outcome.excuse(&result.check).is_some());
        results.into_iter().filter(|result| result.validity.is_invalid())
    }

    /// The finding that decides the workload's invariant, if the workload is judged by one: the worst
    /// of its models.
    pub fn promise(&self) -> Option<&Finding> {
        let models = self.findings.iter().filter(|result| result.role().is_model());
        let worst = models.min_by_key(|result| std::cmp::Reverse(result.validity.rank()));
        let other = self.findings.iter().find(|result| result.role() != Role::Command);
        worst.or(other).map(|result| &result.finding).filter(|_| self.plan.workload.is_of_promise())
    }

    /// The target with the settings that matter to this run: `etcd 3.4.23 (read=serializable)`.
    pub fn subject(&self) -> String {
        let mut settings = self.plan.request.set.clone();
        settings.extend(self.plan.target.config.applied_in_short());
        // Alone, a value without an effect would take the blame.
        for Ineffective { cause, .. } in self.actual_settings().ineffective() {
            if !settings.contains(&cause) {
                settings.push(cause);
            }
        }
        // An anomaly means little without the isolation level that was configured.
        let has_transactions =
            self.isolation.is_some() || self.plan.workload.data_type.features().reports_isolation;
        if let Some(level) = self.scope.settings.get("isolation").filter(|_| has_transactions)
            && !settings.iter().any(|setting| setting.starts_with("isolation="))
        {
            settings.push(format!("isolation={level}"));
        }
        let target = match settings.is_empty() {
            true => self.scope.target_and_version(),
            false => format!("{} ({})", self.scope.target_and_version(), settings.join(", ")),
        };
        match &self.plan.member {
            Some(member) => format!("{member} on {target}"),
            None => target,
        }
    }

    /// Its name under `workloads`, or else that of the file.
    pub fn workload_name(&self) -> &str {
        self.plan.member.as_ref().unwrap_or(&self.plan.workload.name)
    }

    /// The directory of its history and reports, relative to that of the run: empty, or `workloads/NAME/`.
    pub fn own_directory(&self) -> String {
        self.plan.member.as_ref().map_or(String::new(), |name| format!("{WORKLOADS}/{name}/"))
    }

    /// The address of a file that all workloads share, relative to this workload's page.
    pub fn shared_link(&self, file: &str) -> String {
        format!("{}{file}", if self.plan.member.is_some() { "../../" } else { "" })
    }

    /// Violated checks, the most severe first, and last the weakest violated model of the consistency
    /// hierarchy if it is not among them.
    pub fn refuted(&self) -> Vec<&Finding> {
        self.refuted_where(|_| true)
    }

    /// As [`refuted`](Self::refuted), without unavailability.
    pub fn safety_violations(&self) -> Vec<&Finding> {
        self.refuted_where(|role| role != Role::Availability)
    }

    /// Whether the run failed, but not because of this violated check.
    pub fn fails_apart_from(&self, check: &str) -> bool {
        let is_excused = self.result_named(check).is_none() || self.outcome.excuse(check).is_some();
        is_excused && self.outcome.status == Status::Fail
    }

    fn refuted_where(&self, is_wanted: fn(Role) -> bool) -> Vec<&Finding> {
        let violations = self.violations().filter(|result| is_wanted(result.role()));
        let mut refuted: Vec<&Finding> = violations.map(|result| &result.finding).collect();
        let weakest = self.promises.as_ref().and_then(|promises| promises.ladder.weakest_refuted());
        let is_other = |finding: &&Finding| {
            refuted
                .iter()
                .all(|other| other.check != finding.check && other.validity != finding.validity)
        };
        let weakest = weakest.filter(is_other);
        refuted.extend(weakest);
        refuted
    }

    /// What proves the worst violation of the run.
    pub fn worst_witness(&self) -> Option<&Witness> {
        self.refuted().first()?.validity.witness()
    }
}

/// What a verdict holds for, and nothing beyond.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Scope {
    pub target: String,
    /// The database, if `target` is the name of the file or the failover manager of an existing cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    /// As the target's version command printed it; `None` if it has none.
    pub version: Option<String>,
    pub settings: BTreeMap<String, String>,
    /// Kernel settings that were changed in each node's network namespace.
    pub sysctl: BTreeMap<String, String>,
    pub workload: String,
    /// The workload's `name`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The faults in words: `isolate n1 for 8 s`.
    pub faults: Vec<String>,
    /// Logical clients in all.
    pub clients: usize,
    pub seed: u64,
    /// When the run began, for people: `2026-07-01 14:03:11 +00:00`.
    pub date: String,
    /// What the machine's clock, and so the logs, showed at 0 s of the run, as RFC 3339; `None` if
    /// that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zero: Option<String>,
    /// The command that runs it again.
    pub command: String,
    /// The folder of the results, as the user would type it.
    pub folder: String,
    pub machine: Machine,
}

impl Scope {
    /// `etcd`.
    pub fn product_or_target(&self) -> &str {
        self.product.as_ref().unwrap_or(&self.target)
    }

    /// `etcd 3.4.23`.
    pub fn target_and_version(&self) -> String {
        let name = self.product_or_target();
        match &self.version {
            Some(version) => format!("{name} {version}"),
            None => name.to_string(),
        }
    }

    /// `read=serializable, quorum=2`.
    pub fn settings_in_words(&self) -> String {
        assignments(&self.settings)
    }

    /// `net.ipv4.tcp_retries2=4`.
    pub fn sysctl_in_words(&self) -> String {
        assignments(&self.sysctl)
    }
}

/// Where the run took place.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Machine {
    pub cores: usize,
    pub memory_bytes: u64,
    pub kernel: String,
    /// Version of splitbrain.
    pub splitbrain: String,
}

/// A phase of the plan, as it was run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PhaseSpan {
    /// `healthy`, `partition` or `settle`.
    pub name: String,
    pub from: Time,
    pub to: Time,
}

impl PhaseSpan {
    pub(crate) fn is_healthy(&self) -> bool {
        self.name == "healthy"
    }
}

/// The verdict with what it rests on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerdictView {
    pub kind: Kind,
    /// One sentence in plain words.
    pub sentence: String,
    /// Why the CAP verdict is `kind`, or why there is none.
    #[serde(default)]
    pub reason: String,
    /// What a reader asks next, each a clause.
    pub details: Vec<String>,
    /// Each a sentence; together they carry the verdict.
    pub evidence: Vec<String>,
    /// Each a sentence: what the run did not exercise, and what would be needed.
    pub not_exercised: Vec<String>,
    /// What the user expected, if the run was asked to compare.
    pub expected: Option<Kind>,
}

impl VerdictView {
    /// The details as a sentence; empty if there are none.
    pub fn details_in_words(&self) -> String {
        in_words(&self.details)
    }
}

fn in_words(details: &[String]) -> String {
    let words = details.join("; ");
    // A node or a key, `n3`, is spelled as everywhere else.
    let begins_with_name = words.chars().take_while(|letter| *letter != ' ').any(char::is_numeric);
    let mut letters = words.chars();
    match letters.next() {
        Some(_) if begins_with_name => format!("{words}."),
        Some(first) => format!("{}{}.", first.to_uppercase(), letters.as_str()),
        None => words,
    }
}

#[cfg(test)]
mod tests {
    use super::in_words;
    use crate::synthetic;

    #[test]
    fn a_sentence_begins_with_a_capital_but_a_node_keeps_its_name() {
        assert_eq!(in_words(&["with n3 cut off".into()]), "With n3 cut off.");
        assert_eq!(in_words(&["n3 did not answer".into()]), "n3 did not answer.");
    }

    #[test]
    fn data_loss_is_the_most_severe_violation() {
        let mut data = synthetic::lost_writes();
        let order = |data: &super::RunData| -> Vec<String> {
            data.refuted().iter().map(|finding| finding.check.clone()).collect()
        };
        assert_eq!(order(&data), ["convergent", "linearizable"]);
        data.findings.iter_mut().for_each(|result| result.lost_writes = 0);
        assert_eq!(order(&data), ["linearizable", "convergent"]);
    }
}
