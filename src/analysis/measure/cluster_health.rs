//! Whether an existing cluster is as healthy after a run as it was before.

use std::time::Duration;

use serde::Serialize;
use splitbrain_spec::Survey;
use splitbrain_spec::cluster::health::{Comparison, FinalHealth};
use splitbrain_store::{CLUSTER, RunFolder};

/// The field `cluster` of `summary.json`.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ClusterOutcome {
    pub summary: String,
    #[serde(flatten)]
    pub comparison: Comparison,
    /// The recovery deadline, if the run waited until then.
    #[serde(skip)]
    pub deadline: Option<Duration>,
}

impl ClusterOutcome {
    /// `None` for the sandbox, and for the runs up to cf0bbeca.
    pub fn read(folder: &RunFolder, survey: &Survey) -> Option<ClusterOutcome> {
        // Without its record, each node counts as not checked.
        let unrecorded = || (!survey.health.is_empty()).then(FinalHealth::default);
        let end = folder.read_json(CLUSTER).ok().or_else(unrecorded)?;
        let mut comparison = Comparison::of(survey, &end);
        // A run reads only its own keys.
        comparison.unchecked.push("earlier data".into());
        let mut summary = comparison.summary();
        if !comparison.is_recovered() && end.deadline.is_none() && !comparison.is_final(survey) {
            summary += ". The run did not wait for recovery: check again with `splitbrain doctor`";
        }
        Some(ClusterOutcome { summary, comparison, deadline: end.deadline })
    }
}
