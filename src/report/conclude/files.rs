//! Writes the files of a result. The small ones come first, in case the disk fills up.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use splitbrain_analysis::explain::cause::Advice;
use splitbrain_analysis::explain::metrics::Metrics;
use splitbrain_analysis::input::requests::Retries;
use splitbrain_analysis::{Overlaps, RunData, Summary};
use splitbrain_spec::{Note, Severity};
use splitbrain_store::{BADGE, JUNIT, RunFolder, SUMMARY, write_atomically};

use crate::result::{TestResult, WithNotes, badge, junit};

/// `summary.json`, which `run --json` prints too.
#[derive(Serialize)]
pub struct SummaryFile {
    #[serde(flatten)]
    pub summary: Summary,
    #[serde(flatten)]
    notes: WithNotes<Changes>,
    #[serde(flatten)]
    pub details: Details,
}

#[derive(Serialize)]
struct Changes {
    changes: Vec<Note>,
}

/// The newer keys. They stay JSON, so that a run with rounds can take them from the file of a round.
#[derive(Default, Serialize, Deserialize)]
pub struct Details {
    #[serde(skip_serializing_if = "Option::is_none")]
    lowered_rate: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    transactions: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    promise: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    retries: Option<Value>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    requests_truncated: bool,
    #[serde(default)]
    pub metrics: Value,
    story: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub soak: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster: Option<Value>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    recorded_settings: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    remedy: Option<Value>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub workloads: BTreeMap<String, Value>,
}

impl Details {
    pub fn of(data: &RunData) -> Details {
        Details {
            lowered_rate: data.plan.lowered_totals().map(|it| json!(it)),
            transactions: Overlaps::of(&data.history).map(|it| json!(it)),
            promise: data.plan.workload.promise.clone(),
            retries: Retries::of(data).map(|it| json!(it)),
            requests_truncated: data.requests.is_truncated,
            metrics: json!(Metrics::of(data)),
            story: json!(data.diagnosis.story),
            cluster: data.diagnosis.cluster.as_ref().map(|it| json!(it)),
            recorded_settings: data.recorded_settings.pairs().into_iter().collect(),
            remedy: Advice::of(data).map(|it| json!(it)),
            ..Details::default()
        }
    }
}

impl SummaryFile {
    pub fn new(result: &TestResult, summary: Summary, details: Details) -> SummaryFile {
        let changes = Note::select(&result.notes(), Severity::Change).cloned().collect();
        SummaryFile { summary, notes: result.json(Changes { changes }), details }
    }
}

/// The files of a run, a workload or a round. `own` has the names and the texts of those that depend on its kind.
/// A run without a verdict has no summary.
pub(crate) fn write_run(
    folder: &RunFolder,
    result: &TestResult,
    own: &[(&str, String)],
    summary: Option<&SummaryFile>,
) -> anyhow::Result<()> {
    let badge = summary.map_or_else(|| badge::badge(None), |_| badge::of_outcome(&result.outcome));
    folder.write(JUNIT, junit::document(result)?.as_bytes())?;
    folder.write(BADGE, badge.as_bytes())?;
    own.iter().try_for_each(|(name, text)| folder.write(name, text.as_bytes()))?;
    Ok(summary.map_or(Ok(()), |it| folder.write_json(SUMMARY, it))?)
}

/// The JUnit file of a suite, an audit or a hunt, and its `own` files.
pub fn write_campaign(
    directory: &Path,
    result: &TestResult,
    own: &[(&str, String)],
) -> io::Result<()> {
    let junit = [(JUNIT, junit::document(result).map_err(io::Error::other)?)];
    let mut files = junit.iter().chain(own);
    files.try_for_each(|(name, text)| write_atomically(directory, name, text.as_bytes()))
}
