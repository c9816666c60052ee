//! What the anomalies say of each model.

use std::sync::LazyLock;

use serde::Serialize;

use super::analyser::Analyser;
use super::analysis::Analysis;
use super::anomaly::Anomaly;
use super::level::Level;
use super::tally::Violation;
use super::weak;
use super::witness::witness;
use crate::checker::Options;
use crate::finding::{Finding, Validity};
use crate::history::History;
use crate::words::{count, thousands};

/// What transactions do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Workload {
    /// `[append key element]` and `[r key list]`.
    ListAppend,
    /// `[w key value]` and `[r key value]`.
    RwRegister,
}

impl Workload {
    /// The workload of the checker with this name; `None` if it does not check isolation.
    pub fn of(checker: &str) -> Option<Workload> {
        match checker {
            "list-append" => Some(Workload::ListAppend),
            "rw-register" => Some(Workload::RwRegister),
            _ => None,
        }
    }

    /// What its micro-operations look like.
    pub(super) fn form(self) -> &'static str {
        match self {
            Workload::ListAppend => "`[append key element]` or `[r key list]`",
            Workload::RwRegister => "`[w key value]` or `[r key value]`",
        }
    }
}

/// Whether a model was kept.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(tag = "standing", rename_all = "kebab-case")]
pub enum Standing {
    /// A complete check found nothing that the model forbids.
    NotRefuted,
    /// This shows that it was not kept.
    Refuted { by: Anomaly },
    /// Nothing that it forbids was found, but not all could be looked at.
    Unknown { reason: String },
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ModelVerdict {
    pub model: Level,
    #[serde(flatten)]
    pub standing: Standing,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct AnomalyCount {
    pub anomaly: Anomaly,
    /// Of cycles: tangles of transactions in which this is the worst.
    pub count: usize,
}

/// All that is said of the transactions of a history.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Transactions {
    pub transactions: usize,
    /// Acknowledged, or unanswered and seen by an acknowledged one.
    pub committed: usize,
    pub keys: usize,
    /// Reads by acknowledged transactions.
    pub reads: usize,
    /// The most severe first.
    pub anomalies: Vec<AnomalyCount>,
    /// The weakest first.
    pub models: Vec<ModelVerdict>,
    /// Those that are not refuted and that no other such model implies.
    pub strongest: Vec<Level>,
}

/// Stands for a violation of a weak session level, which has no [`Anomaly`] of its own.
const SESSION: Anomaly = Anomaly::NoVersionOrder(Level::StrongSessionSnapshotIsolation);

impl Transactions {
    fn new(analysis: &Analysis<'_>) -> Self {
        let Analysis { parsed, versions, tally, .. } = analysis;
        let anomalies = tally.found.iter();
        let mut anomalies: Vec<AnomalyCount> = anomalies
            .map(|(anomaly, found)| AnomalyCount { anomaly: *anomaly, count: found.count })
            .collect();
        if tally.session.is_some() {
            anomalies.push(AnomalyCount { anomaly: SESSION, count: 1 });
        }
        let standing = |model: Level| match holds(analysis, model) {
            Ok(()) => Standing::NotRefuted,
            Err(NotHeld::Violated(Violation::Anomaly(by))) => Standing::Refuted { by },
            Err(NotHeld::Violated(Violation::Session(_))) => Standing::Refuted { by: SESSION },
            Err(NotHeld::Unknown(reason)) => Standing::Unknown { reason },
        };
        let models: Vec<ModelVerdict> = analysed_levels()
            .map(|model| ModelVerdict { model, standing: standing(model) })
            .collect();
        let kept: Vec<Level> = models
            .iter()
            .filter(|verdict| verdict.standing == Standing::NotRefuted)
            .map(|verdict| verdict.model)
            .collect();
        let is_strongest =
            |model: &Level| !kept.iter().any(|other| other != model && other.implies(*model));
        Transactions {
            transactions: parsed.transactions.len(),
            committed: versions.is_committed.iter().filter(|committed| **committed).count(),
            keys: parsed.keys.len(),
            reads: parsed.reads,
            anomalies,
            strongest: kept.iter().copied().filter(is_strongest).collect(),
            models,
        }
    }

    /// Whether the level held. The two levels that [`analyse`] omits are unknown.
    pub fn standing(&self, level: Level) -> &Standing {
        static OMITTED: LazyLock<Standing> = LazyLock::new(|| Standing::Unknown {
            reason: "`analyse` omits this level; use `check` or `survey`".into(),
        });
        self.models.iter().find(|it| it.model == level).map_or(&OMITTED, |it| &it.standing)
    }
}

/// A [`Standing`] names an [`Anomaly`], and a violation of the two weak session levels has none.
fn analysed_levels() -> impl Iterator<Item = Level> {
    Level::all()
        .filter(|it| !matches!(it, Level::StrongSessionReadAtomic | Level::StrongSessionCausal))
}

/// Decides every level except strong session read atomic and strong session causal.
/// [`survey`](super::survey()) decides those too.
///
/// # Errors
/// A sentence that names an operation that is no transaction of the workload.
pub fn analyse(
    history: &History,
    workload: Workload,
    options: &Options<'_>,
) -> Result<Transactions, String> {
    let analysis =
        Analysis::decided(history, workload, &Vec::from_iter(analysed_levels()), options)?;
    Ok(Transactions::new(&analysis))
}

/// Why a level is not known to hold.
pub(super) enum NotHeld {
    Violated(Violation),
    Unknown(String),
}

/// The answer for a level that the analysis was asked to decide.
pub(super) fn holds(analysis: &Analysis<'_>, level: Level) -> Result<(), NotHeld> {
    let Analysis { parsed, versions, tally, decisions, .. } = analysis;
    if let Some((violation, ..)) = tally.against(level).next() {
        return Err(NotHeld::Violated(violation));
    }
    let reason = if versions.ambiguous > 0 {
        format!("values are not unique in {}", count(versions.ambiguous, "key"))
    } else if level.has_real_time() && !parsed.has_times() {
        "the history has no times, so real-time order cannot be checked".to_owned()
    } else if decisions.holds(level) {
        return Ok(());
    } else if level == Level::ReadUncommitted {
        if !tally.has_unsure_overwrites && !tally.found.contains_key(&Anomaly::IncompatibleOrder) {
            return Ok(());
        }
        "reads of uncommitted values leave the version order unknown".to_owned()
    } else {
        let limit = decisions.spent.map_or("a limit was reached".into(), |spent| spent.to_string());
        match versions.undecided {
            keys @ 1.. if !weak::decides(level) => format!(
                "{limit} while ordering the blind writes of {}; read each key before writing it",
                count(keys, "key")
            ),
            _ => limit,
        }
    };
    Err(NotHeld::Unknown(reason))
}

/// Checks one level, and computes only what that level needs. `options.isolation` is ignored.
pub fn check(
    history: &History,
    workload: Workload,
    level: Level,
    options: &Options<'_>,
) -> Finding {
    Analyser::new(history, workload, &options.initial).check(level, options)
}

/// The finding for a history of so many operations.
pub(super) fn finding(
    analysis: &mut Result<Analysis<'_>, String>,
    operations: usize,
    level: Level,
    options: &Options<'_>,
) -> Finding {
    let finding = |validity, summary, violations| {
        let check = level.name().to_owned();
        Finding { check, validity, summary, operations, violations, keys: Vec::new() }
    };
    let unknown = |reason: String| finding(Validity::Unknown { reason: reason.clone() }, reason, 0);
    let analysis = match analysis {
        Ok(analysis) => analysis,
        Err(reason) => return unknown(reason.clone()),
    };
    analysis.decide(&[level], options);
    let Analysis { parsed, tally, .. } = &*analysis;
    match (holds(analysis, level), witness(analysis, level, options)) {
        (_, Some(witness)) => {
            let violations = tally.against(level).map(|(_, count, _)| count).sum();
            let names = tally.against(level).map(|(violation, ..)| violation.name()).collect();
            let validity = Validity::Invalid { witness: Box::new(witness) };
            finding(validity, anomalies(violations, names), violations)
        }
        (Err(NotHeld::Violated(_)), None) => {
            unknown("found an anomaly but no counterexample".into())
        }
        (Err(NotHeld::Unknown(reason)), None) => unknown(reason),
        (Ok(()), None) if parsed.reads == 0 => {
            unknown("not exercised: no acknowledged transaction read a key".into())
        }
        (Ok(()), None) => {
            let summary = checked(level, parsed.transactions.len(), parsed.keys.len());
            finding(Validity::Valid, summary, 0)
        }
    }
}

/// The summary of a level that holds.
pub(super) fn checked(level: Level, transactions: usize, keys: usize) -> String {
    let caveat = if level.with_sessions().is_some() { ", ignoring session order" } else { "" };
    format!("{} on {}{caveat}", count(transactions, "transaction"), count(keys, "key"))
}

/// `4 anomalies (G1a, G2-item)`: the most severe kinds that fit a summary.
fn anomalies(total: usize, mut names: Vec<String>) -> String {
    const NAMES_BYTES_MAX: usize = 36;
    names.dedup();
    let all = names.len();
    while names.len() > 1 && names.join(", ").len() > NAMES_BYTES_MAX {
        names.pop();
    }
    let more = if names.len() < all { ", …" } else { "" };
    let noun = if total == 1 { "anomaly" } else { "anomalies" };
    format!("{} {noun} ({}{more})", thousands(total), names.join(", "))
}
