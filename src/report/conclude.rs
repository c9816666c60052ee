//! Judges a recorded run and writes its reports into its directory.

mod no_verdict;

use serde::Serialize;

use crate::analysis::story::Story;
use crate::analysis::{RunData, Status, Summary, judge_run};
use crate::report::{badge, html, json, junit};
use crate::spec::RunSpec;
use crate::store::node_data::NodeData;
use crate::store::{COST, FINDINGS, RunFolder, SUMMARY};
use crate::support::exit::Exit;
use crate::support::screen::say;
pub use no_verdict::NoVerdict;

/// What a run came to.
pub struct Conclusion {
    /// Everything that the reports show.
    pub data: RunData,
    pub summary: Summary,
}

/// Checks what the folder holds, and writes findings, verdict and reports into it. The plan is that of
/// the run; more may be expected of it by now.
pub fn conclude(folder: &RunFolder, plan: RunSpec) -> anyhow::Result<Conclusion> {
    conclude_keeping(folder, plan, None)
}

/// The same for a run that has just ended: if it failed, the data of its nodes is kept.
pub fn conclude_keeping(
    folder: &RunFolder,
    plan: RunSpec,
    node_data: Option<NodeData>,
) -> anyhow::Result<Conclusion> {
    let (mut data, summary) = judge_run(folder, plan)?;
    if let Some(node_data) = node_data.filter(|_| data.outcome.status == Status::Fail) {
        match node_data.keep(&data.plan.target.nodes.all_names(), folder) {
            Ok(kept) => data.diagnosis.kept = kept,
            Err(error) => say(format!("splitbrain: cannot keep the nodes' data: {error}")),
        }
    }
    if let Ok(Some(recovery)) = crate::analysis::recovery::replay(folder) {
        folder.write_recovery(&recovery)?;
    }
    folder.write(FINDINGS, json::findings(&data)?.as_bytes())?;
    folder.write("verdict.json", json::verdict(&data)?.as_bytes())?;
    folder.write("report.html", html::html(&data)?.as_bytes())?;
    folder.write("junit.xml", junit::junit(&data)?.as_bytes())?;
    folder.write("badge.svg", badge::of_outcome(&data.outcome).as_bytes())?;
    if let Some(cost) = &data.cost {
        folder.write_json(COST, cost)?;
    }
    let conclusion = Conclusion { data, summary };
    folder.write_json(SUMMARY, &conclusion.summary_file())?;
    Ok(conclusion)
}

/// The released [`Summary`] cannot grow, so newer fields of `summary.json` are added here.
#[derive(Serialize)]
struct SummaryFile<'a, R> {
    #[serde(flatten)]
    summary: &'a Summary,
    #[serde(skip_serializing_if = "Option::is_none")]
    lowered_rate: Option<R>,
    story: &'a Story,
}

impl Conclusion {
    /// The content of `summary.json`.
    pub fn summary_file(&self) -> impl Serialize {
        SummaryFile {
            summary: &self.summary,
            lowered_rate: self.data.plan.lowered_totals(),
            story: &self.data.diagnosis.story,
        }
    }

    pub fn exit(&self) -> Exit {
        self.data.outcome.status.into()
    }
}

#[cfg(test)]
mod tests;
