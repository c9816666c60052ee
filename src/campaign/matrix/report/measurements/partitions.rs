//! The rows of the partition table. A row's runs and audit may exist only in the data file.
//! The details of single runs are left to `matrix.html`.

use serde::{Deserialize, Serialize};
use splitbrain_analysis::Summary;
use splitbrain_checkers::ladder::Model;
use splitbrain_checkers::verdict::Kind;
use splitbrain_plan::Guarantee;
use splitbrain_report::sections::labels::State;
use splitbrain_spec::Behaviour;

use super::observations::{NONE, NOT_MEASURED, Observations};
use super::{Entry, escaped, origin, stored};
use crate::matrix::report::audit;
use crate::matrix::{Audited, Row, System, is_consistent, settle};

const HELD: &str = "**held**";
const VIOLATED: &str = "**violated**";
/// A row's note that begins with this replaces a consistent verdict.
const SINGLE_PRIMARY: &str = "single primary";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Partitions {
    pub runs: Runs,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audit: Option<Audit>,
    /// This and the next fields follow from the runs, the audit and the recipe. Each update of the system
    /// derives them again.
    pub needs_audit: bool,
    pub promise: String,
    pub verdict: String,
    /// The other verdicts that other settings have.
    pub alternatives: String,
}

/// The runs with clean partitions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Runs {
    /// The verdicts with their counts. After a semicolon, why a run failed whatever its verdict.
    pub text: String,
    /// The conclusive verdicts, the most frequent first.
    pub verdicts: Vec<Behaviour>,
    pub observations: Observations,
    /// The version of splitbrain and the day.
    pub origin: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Audit {
    pub text: String,
    pub cap: Option<Kind>,
    /// `None` if it is incomplete and found no violation.
    pub passed: Option<bool>,
}

/// A row that has runs or an audit.
struct Measured<'r> {
    row: &'r Row,
    runs: Runs,
    audit: Option<Audit>,
}

impl Runs {
    fn none() -> Runs {
        let observations = Observations::implied_by(None);
        Runs { text: NONE.into(), verdicts: Vec::new(), observations, origin: NONE.into() }
    }

    /// `None` if the row has no run.
    pub fn of(row: &Row) -> Option<Runs> {
        let shown = row.shown()?;
        let all = Vec::from_iter(row.decided().map(|run| verdict_of(row, run)));
        let runs = |verdict: Behaviour| all.iter().filter(|it| **it == verdict).count();
        let mut verdicts = Vec::new();
        for verdict in &all {
            if *verdict != Kind::Inconclusive.into() && !verdicts.contains(verdict) {
                verdicts.push(*verdict);
            }
        }
        verdicts.sort_by_key(|verdict| std::cmp::Reverse(runs(*verdict)));
        let tallies = verdicts.iter().map(|it| format!("{} {}x", run_word(*it), runs(*it)));
        let mut text = Vec::from_iter(tallies).join(", ");
        if text.is_empty() {
            text = Kind::Inconclusive.to_string();
        }
        if let Some(failure) = failure(shown) {
            text += &format!("; {}", escaped(failure));
        }
        let observations = Observations::of(row, settle(verdicts.iter().copied()));
        Some(Runs { text, verdicts, observations, origin: origin(&shown.scope) })
    }
}

/// A run keeps its CAP verdict although it failed, for example because its replicas diverged.
fn verdict_of(row: &Row, run: &Summary) -> Behaviour {
    match row.behaviour(run) {
        Behaviour::Broken if run.kind != Kind::Inconclusive => run.kind.into(),
        behaviour => behaviour,
    }
}

fn failure(run: &Summary) -> Option<&str> {
    let reason = run.outcome.as_ref()?.reasons.first().filter(|_| run.kept == Some(false));
    run.failure().or(reason.map(|it| it.message.as_str()))
}

/// `kept` and `broken` would read as a judgement of a promise that the vendor may not have made.
fn run_word(verdict: Behaviour) -> &'static str {
    match verdict {
        Behaviour::Kept => "no anomaly",
        Behaviour::Broken => "anomalies",
        Behaviour::Cap(kind) => kind.as_str(),
    }
}

impl Audit {
    pub fn of(audit: &Audited) -> Audit {
        // An audit may be of other versions than the runs in its row.
        let target = audit.scorecard.subject.version.iter().map(|it| format!("version {it}"));
        let run = audit.partitions.iter().chain(&audit.counterexample).take(1);
        let program = run.map(|run| format!("splitbrain {}", run.scope.machine.splitbrain));
        let versions = Vec::from_iter(target.chain(program));
        let mut text = audit::headline(audit);
        if !versions.is_empty() {
            text += &format!(" ({})", versions.join(", "));
        }
        let state = audit::state(audit);
        let passed = (state != State::Unknown).then_some(state == State::Valid);
        Audit { text: escaped(&text), cap: audit.cap(), passed }
    }
}

fn listed(parts: &[String]) -> String {
    if parts.is_empty() { NONE.into() } else { parts.join("; ") }
}

/// A row for every choice of settings that has a run or an audit.
pub fn rows(system: &System, old: &[Entry<Partitions>]) -> Vec<Entry<Partitions>> {
    let all = Vec::from_iter(system.rows.iter().filter_map(|row| Measured::of(row, old)));
    let entry = |it: &Measured<'_>| {
        let result = Partitions {
            runs: it.runs.clone(),
            audit: it.audit.clone(),
            // Only a claim of consistency needs an audit.
            needs_audit: it.audit.is_none()
                && matches!(it.verdict().and_then(Behaviour::kind), Some(Kind::CP | Kind::CHalts)),
            promise: it.promise(system),
            verdict: it.qualified_verdict(),
            alternatives: it.alternatives(&all),
        };
        Entry::of_row(it.row, result)
    };
    all.iter().map(entry).collect()
}

impl<'r> Measured<'r> {
    fn of(row: &'r Row, old: &[Entry<Partitions>]) -> Option<Measured<'r>> {
        let old = stored(old, &row.settings, &row.plan);
        let audit = row.audit().map(Audit::of).or_else(|| old?.audit.clone());
        let runs = Runs::of(row).or_else(|| Some(old?.runs.clone()));
        let runs = runs.or_else(|| audit.is_some().then(Runs::none))?;
        Some(Measured { row, runs, audit })
    }

    /// Of the runs and the audit's network faults.
    fn measured_verdict(&self) -> Option<Behaviour> {
        let audited = self.audit.as_ref().and_then(|audit| audit.cap).map(Behaviour::Cap);
        settle(self.runs.verdicts.iter().copied().chain(audited))
    }

    fn verdict(&self) -> Option<Behaviour> {
        self.measured_verdict().map(|measured| self.row.with_counterexample(measured))
    }

    fn audit_passed(&self) -> Option<bool> {
        self.audit.as_ref()?.passed
    }

    fn is_single_primary(&self) -> bool {
        let note = self.row.labels.note.as_deref().unwrap_or_default();
        note.starts_with(SINGLE_PRIMARY) && self.verdict().is_some_and(is_consistent)
    }

    /// `None` without a CAP verdict.
    fn label(&self) -> Option<&'static str> {
        Some(match self.verdict()?.kind()? {
            _ if self.is_single_primary() => SINGLE_PRIMARY,
            Kind::CHalts => "CP (both sides stop)",
            Kind::Neither if !self.row.uncut.has_copies => "not linearizable",
            kind => kind.as_str(),
        })
    }

    /// The label, in bold if the audit passed, with the row's note and a counterexample that the audit lacks.
    fn qualified_verdict(&self) -> String {
        let mut parts = Vec::new();
        if !self.is_single_primary() {
            let mark = if self.audit_passed() == Some(true) { "**" } else { "" };
            parts.extend(self.label().map(|label| format!("{mark}{label}{mark}")));
        }
        parts.extend(self.row.labels.note.as_deref().map(escaped));
        let is_named = |known: &str| self.audit.iter().any(|it| it.text.contains(known));
        let is_unseen = self.measured_verdict().is_some_and(is_consistent);
        let known = self.row.labels.counterexample.as_deref().map(escaped);
        let known = known.filter(|known| is_unseen && !is_named(known));
        parts.extend(known.map(|known| format!("known counterexample: {known}")));
        listed(&parts)
    }

    /// For the vendor's default, the first of `all` settings with each other verdict.
    fn alternatives(&self, all: &[Measured<'_>]) -> String {
        let mut labels = vec![self.label()];
        let mut parts = Vec::new();
        for other in all.iter().filter(|_| self.row.labels.vendor_default) {
            if let Some(label) = other.label().filter(|it| !labels.contains(&Some(*it))) {
                labels.push(Some(label));
                parts.push(format!("{}: {label}", escaped(&other.row.settings_in_words())));
            }
        }
        listed(&parts)
    }

    fn guarantee_held(&self, guarantee: Guarantee) -> Option<bool> {
        match guarantee {
            Guarantee::Model(Model::Linearizable) => {
                self.verdict().filter(|it| it.kind().is_some()).map(is_consistent)
            }
            Guarantee::Model(_) => self.runs.observations.guarantee_held,
            Guarantee::Durable => self.runs.observations.is_durable(),
        }
    }

    /// Whether the row's guarantee held, and for the default what the vendor documents.
    fn promise(&self, system: &System) -> String {
        let tested = self.row.labels.guarantee.map(|guarantee| {
            let result = match self.guarantee_held(guarantee) {
                Some(true) if self.audit_passed() == Some(false) => {
                    format!("{HELD} in partitions, but see the audit")
                }
                Some(true) => HELD.into(),
                Some(false) => VIOLATED.into(),
                None => NOT_MEASURED.into(),
            };
            format!("{}: {result}", guarantee.name())
        });
        match system.vendor.as_deref().filter(|_| self.row.labels.vendor_default) {
            Some(vendor) => {
                format!("{} ({})", tested.as_deref().unwrap_or("none tested"), escaped(vendor))
            }
            None => tested.unwrap_or_else(|| NONE.into()),
        }
    }
}
