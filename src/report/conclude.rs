//! Judges a recorded run and writes its reports into its directory.

mod no_verdict;

use std::collections::BTreeMap;

use serde::Serialize;

use super::soak;
use super::terminal::Printout;
use crate::analysis::requests::Retries;
use crate::analysis::story::Story;
use crate::analysis::{ClusterOutcome, Overlaps, RunData, Status, Summary, Workloads, changes};
use crate::report::{badge, html, json, junit, workloads};
use crate::spec::{Change, RunSpec};
use crate::store::node_data::NodeData;
use crate::store::{BADGE, COST, FINDINGS, JUNIT, RunFolder, SUMMARY, VERDICT};
use crate::support::exit::Exit;
use crate::support::memory;
use crate::support::screen::{Detail, Screen, say};
pub use no_verdict::{ABORTED, INTERRUPTED, NoVerdict};

/// What a run came to.
pub struct Conclusion {
    pub workloads: Workloads,
    /// Of the whole run.
    pub summary: Summary,
    /// Why files are missing from the directory, if any are.
    pub unwritten: Option<anyhow::Error>,
    /// Of a run with rounds. `workloads` are then those of its decisive round.
    pub soak: Option<soak::Overview>,
}

/// Checks what the folder holds, and writes findings, verdict and reports into it. The plan is that of
/// the run; more may be expected of it by now.
pub fn conclude(folder: &RunFolder, plan: RunSpec) -> anyhow::Result<Conclusion> {
    let mut conclusion = conclude_views(folder, plan.views(), None)?;
    conclusion.unwritten.take().map_or(Ok(conclusion), Err)
}

/// The same for the [views](RunSpec::views) of a plan. If the run failed, `node_data` is kept. A report that
/// cannot be written is no error, so that a full disk does not hide the outcome.
pub fn conclude_views(
    folder: &RunFolder,
    views: Vec<RunSpec>,
    node_data: Option<NodeData>,
) -> anyhow::Result<Conclusion> {
    memory::exit_when_exhausted(Exit::HarnessFault);
    if views[0].decisions.soak.is_some() {
        return soak::conclude(folder, &views, None, node_data);
    }
    let mut all = Workloads::judge(folder, views)?;
    let outcome = all.outcome();
    if let Some(node_data) = node_data.filter(|_| outcome.status == Status::Fail) {
        match node_data.keep(&all.worst().plan.target.nodes.all_names(), folder) {
            Ok(kept) => all.0.iter_mut().for_each(|(it, _)| it.diagnosis.kept.clone_from(&kept)),
            Err(error) => say(format!("splitbrain: cannot keep the nodes' data: {error}")),
        }
    }
    let mut conclusion =
        Conclusion { summary: all.summary(folder), workloads: all, unwritten: None, soak: None };
    if let Err(error) = write_all(folder, &conclusion) {
        say(format!(
            "splitbrain: the reports could not be written to {}: {error:#}. Fix that or move the directory, \
             and run `splitbrain report` on it",
            folder.path().display()
        ));
        conclusion.unwritten = Some(error);
    }
    Ok(conclusion)
}

fn write_all(folder: &RunFolder, conclusion: &Conclusion) -> anyhow::Result<()> {
    for (data, summary) in &conclusion.workloads.0 {
        write_reports(&folder.view(&data.plan), data, summary)?;
    }
    if conclusion.workloads.are_several() {
        let outcome = conclusion.workloads.outcome();
        let verdict = serde_json::json!({ "outcome": outcome, "scope": conclusion.summary.scope });
        folder.write_json(VERDICT, &verdict)?;
        folder.write("report.html", workloads::html(&conclusion.workloads)?.as_bytes())?;
        folder.write(JUNIT, junit::of_workloads(&conclusion.workloads)?.as_bytes())?;
        folder.write(BADGE, badge::of_outcome(&outcome).as_bytes())?;
        folder.write_json(SUMMARY, &conclusion.summary_file())?;
    }
    Ok(())
}

/// The files of one workload. The small ones come first, in case the disk fills up.
fn write_reports(folder: &RunFolder, data: &RunData, summary: &Summary) -> anyhow::Result<()> {
    if let Ok(Some(recovery)) = crate::analysis::recovery::replay(folder) {
        folder.write_recovery(&recovery)?;
    }
    folder.write(JUNIT, junit::junit(data)?.as_bytes())?;
    folder.write(BADGE, badge::of_outcome(&data.outcome).as_bytes())?;
    folder.write(FINDINGS, json::findings(data)?.as_bytes())?;
    folder.write(VERDICT, json::verdict(data)?.as_bytes())?;
    folder.write("report.html", html::html(data)?.as_bytes())?;
    if let Some(cost) = &data.cost {
        folder.write_json(COST, cost)?;
    }
    Ok(folder.write_json(SUMMARY, &summary_file(data, summary))?)
}

/// The released [`Summary`] cannot grow, so newer fields of `summary.json` are added here.
#[derive(Serialize)]
struct SummaryFile<'a, R> {
    #[serde(flatten)]
    summary: &'a Summary,
    #[serde(skip_serializing_if = "Option::is_none")]
    lowered_rate: Option<R>,
    changes: Vec<Change>,
    #[serde(skip_serializing_if = "Option::is_none")]
    transactions: Option<Overlaps>,
    #[serde(skip_serializing_if = "Option::is_none")]
    promise: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    retries: Option<Retries>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    requests_truncated: bool,
    story: &'a Story,
    #[serde(skip_serializing_if = "Option::is_none")]
    soak: Option<soak::Totals<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster: Option<&'a ClusterOutcome>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    workloads: BTreeMap<&'a str, SummaryFile<'a, R>>,
}

fn summary_file<'a>(data: &'a RunData, summary: &'a Summary) -> SummaryFile<'a, impl Serialize> {
    SummaryFile {
        summary,
        lowered_rate: data.plan.lowered_totals(),
        changes: changes(data),
        transactions: Overlaps::of(&data.history),
        promise: data.plan.workload.promise.as_deref(),
        retries: Retries::of(data),
        requests_truncated: data.diagnosis.requests.is_truncated,
        story: &data.diagnosis.story,
        cluster: data.diagnosis.cluster.as_ref(),
        workloads: BTreeMap::new(),
        soak: None,
    }
}

impl Conclusion {
    /// The content of `summary.json`.
    pub fn summary_file(&self) -> impl Serialize {
        let workloads = self.workloads.0.iter().filter_map(|(data, summary)| {
            Some((data.plan.member.as_deref()?, summary_file(data, summary)))
        });
        SummaryFile {
            workloads: workloads.collect(),
            soak: self.soak.as_ref().map(soak::Overview::totals),
            changes: self.workloads.changes(),
            ..summary_file(self.workloads.worst(), &self.summary)
        }
    }

    /// The summary for a terminal.
    pub(crate) fn printout(&self, detail: Detail, screen: Screen) -> Printout {
        let mut printout = match &self.soak {
            Some(overview) => overview.printout(self.workloads.worst(), detail, screen),
            None => workloads::printout(&self.workloads, detail, screen),
        };
        if let Some(name) = self.summary.scope.name.as_ref().filter(|_| detail != Detail::Quiet) {
            printout.body.insert(0, screen.bold(&crate::support::text::fit(name, screen.columns)));
        }
        printout
    }

    /// Everything that limits the outcome, a sentence each.
    pub(crate) fn caveats(&self) -> Vec<String> {
        if let Some(soak) = &self.soak {
            return soak.caveats();
        }
        let mut all = Vec::new();
        for data in self.workloads.data() {
            all.extend(super::overview::caveats(data).iter().map(|it| data.plan.attributed(it)));
        }
        all
    }

    /// Missing files are a harness error, unless a violation was found.
    pub fn exit(&self) -> Exit {
        match self.soak.as_ref().map_or(&self.workloads.worst().outcome, |it| &it.outcome).status {
            Status::Pass | Status::Unknown if self.unwritten.is_some() => Exit::HarnessFault,
            status => status.into(),
        }
    }
}

#[cfg(test)]
mod tests;
