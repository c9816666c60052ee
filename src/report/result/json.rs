//! `findings.json` and `verdict.json`, for programs that read results.

use serde::Serialize;
use splitbrain_analysis::input::history::Promises;
use splitbrain_analysis::{CheckResult, LimitView, Outcome, RunData, Scope, VerdictView};
use splitbrain_checkers::availability::Availability;
use splitbrain_checkers::convergence::Convergence;
use splitbrain_checkers::ladder::Ladder;
use splitbrain_checkers::staleness::Staleness;
use splitbrain_store::requests::RequestRecord;

/// An element of `findings.json`.
#[derive(Serialize)]
struct FindingEntry<'a> {
    #[serde(flatten)]
    result: &'a CheckResult,
    /// Of the operations of its counterexample, as the reports show it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    requests: Vec<RequestRecord>,
}

/// The content of `verdict.json`: the verdict with all that it rests on but the findings.
#[derive(Serialize)]
struct VerdictFile<'a> {
    outcome: &'a Outcome,
    scope: &'a Scope,
    verdict: &'a VerdictView,
    availability: &'a Availability,
    #[serde(skip_serializing_if = "Option::is_none")]
    convergence: &'a Option<Convergence>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ladder: Option<&'a Ladder>,
    #[serde(skip_serializing_if = "Option::is_none")]
    staleness: Option<&'a Staleness>,
    #[serde(skip_serializing_if = "<[LimitView]>::is_empty")]
    limits: &'a [LimitView],
    partitions: &'a [splitbrain_checkers::partition::Partition],
}

/// `findings.json`: every checker's finding with its witness.
pub fn findings(data: &RunData) -> Result<String, serde_json::Error> {
    let entries = data.findings.iter().map(|result| {
        let shown = result.validity.witness().map(|it| data.with_circumstances(it));
        let operations = shown.iter().flat_map(|it| &it.operations);
        let requests = operations.filter_map(|it| data.requests.of(it)).collect();
        FindingEntry { result, requests }
    });
    serde_json::to_string_pretty(&Vec::from_iter(entries))
}

/// `verdict.json`: outcome, scope, verdict, availability, convergence, ladder, staleness, limits and partitions.
pub fn verdict(data: &RunData) -> Result<String, serde_json::Error> {
    let promises = data.promises.as_ref();
    serde_json::to_string_pretty(&VerdictFile {
        outcome: &data.outcome,
        scope: &data.scope,
        verdict: &data.verdict,
        availability: &data.availability,
        convergence: &data.convergence,
        ladder: promises.map(|promises| &promises.ladder),
        staleness: promises.and_then(Promises::measured),
        limits: &data.limits,
        partitions: &data.stored_windows(),
    })
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic;
    use splitbrain_checkers::finding::Finding;

    use super::*;

    #[test]
    fn findings_are_read_back_as_they_were_written() {
        let data = synthetic::stale_reads();
        let read: Vec<Finding> = serde_json::from_str(&findings(&data).unwrap()).unwrap();
        assert_eq!(read.into_iter().map(synthetic::result).collect::<Vec<_>>(), data.findings);
    }

    #[test]
    fn the_verdict_file_holds_the_verdict_and_its_scope() {
        let data = synthetic::stale_reads();
        let file: serde_json::Value = serde_json::from_str(&verdict(&data).unwrap()).unwrap();
        assert_eq!(file["verdict"]["kind"], "neither");
        assert_eq!(file["scope"]["seed"], 42);
        assert_eq!(file["partitions"].as_array().unwrap().len(), 2);
        let view: VerdictView = serde_json::from_value(file["verdict"].clone()).unwrap();
        assert_eq!(view, data.verdict);
    }
}
