//! From folders to the finished runs in them, each put to its row.

use std::io;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use splitbrain_analysis::{Cost, Summary, judge_run};
use splitbrain_report::demo::Observed;
use splitbrain_spec::{RatePolicy, RunSpec, Site, Survey, TargetSpec, WorkloadSpec};
use splitbrain_store::{COST, RunFolder, SUMMARY, VERDICT, finished_runs};

use super::{Audited, Row, System, UncutRun, audits};

/// A run that could be read.
struct Finished {
    plan: RunSpec,
    summary: Summary,
    /// What consistency costs, if it tells.
    cost: Option<Cost>,
    observed: Observed,
}

/// The parts of `summary.json` that a row needs.
#[derive(Deserialize)]
struct StoredSummary {
    #[serde(flatten)]
    summary: Summary,
    metrics: Option<StoredMetrics>,
}

#[derive(Deserialize)]
struct StoredMetrics {
    /// `None` unless a write was lost.
    loss: Option<StoredLoss>,
}

#[derive(Deserialize)]
struct StoredLoss {
    writes: usize,
}

/// Gives every row the finished runs that lie somewhere below these folders, in place of those
/// that it had, and judges it as if `times` verdicts were asked for. The runs that are of no row
/// are returned, each with the reason.
pub fn collect(
    systems: &mut [System],
    folders: &[PathBuf],
    times: usize,
) -> io::Result<Vec<String>> {
    let mut left_out = Vec::new();
    let mut finished = Vec::new();
    let mut paths = Vec::new();
    for folder in folders {
        paths.extend(finished_runs(folder)?);
    }
    paths.sort();
    paths.dedup();
    let audits = collect_audits(systems, folders, &mut left_out)?;
    paths.retain(|run| !audits.iter().any(|audit| run.starts_with(audit)));
    for path in paths {
        match read(&path) {
            Ok(run) => finished.push((path, run)),
            Err(error) => left_out.push(format!("{}: {error}", path.display())),
        }
    }
    finished.sort_by(|(_, a), (_, b)| a.summary.scope.date.cmp(&b.summary.scope.date));
    let (mut rows, mut isolated) = (Vec::new(), Vec::new());
    for system in &mut *systems {
        rows.extend(&mut system.rows);
        isolated.extend(&mut system.isolated);
    }
    isolated.iter_mut().for_each(|row| row.runs.clear());
    for row in &mut rows {
        row.runs.clear();
        row.observed.clear();
        row.uncut.runs.clear();
    }
    for (path, run) in finished {
        if let Some(row) = rows.iter_mut().find(|row| measures_the_same(&row.plan, &run.plan)) {
            row.observed.insert(run.summary.report.clone(), run.observed);
            row.runs.push(run.summary);
            continue;
        }
        if let Some(row) = isolated.iter_mut().find(|row| measures_the_same(&row.plan, &run.plan)) {
            row.runs.push(run.summary);
            continue;
        }
        // Rows may differ by nothing but their workload.
        let is_uncut = |row: &&mut &mut Row| {
            row.uncut.plan.as_ref().is_ok_and(|plan| measures_the_same(plan, &run.plan))
        };
        let uncut = UncutRun::new(run.summary, run.cost);
        let of_these: Vec<_> = rows.iter_mut().filter(is_uncut).collect();
        if of_these.is_empty() {
            left_out.push(unmatched(&path));
        }
        of_these.into_iter().for_each(|row| row.uncut.runs.push(uncut.clone()));
    }
    for system in systems {
        let can_run_here = system.missing.is_empty();
        system.rows.iter_mut().for_each(|row| row.judge(times, can_run_here));
    }
    Ok(left_out)
}

fn unmatched(path: &Path) -> String {
    format!("{}: matches no requested row, or was run with an older recipe", path.display())
}

/// Gives every row its audits, and returns the directories of all audits.
fn collect_audits(
    systems: &mut [System],
    folders: &[PathBuf],
    left_out: &mut Vec<String>,
) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for folder in folders {
        paths.extend(audits::find(folder)?);
    }
    paths.sort();
    paths.dedup();
    let mut found = Vec::new();
    for path in &paths {
        match Audited::read(path) {
            Ok((audit, plan)) => found.push((path, audit, plan)),
            Err(error) => left_out.push(format!("{}: {error}", path.display())),
        }
    }
    found.sort_by(|a, b| a.1.scorecard.subject.date.cmp(&b.1.scorecard.subject.date));
    let mut rows: Vec<&mut Row> = systems.iter_mut().flat_map(|it| &mut it.rows).collect();
    rows.iter_mut().for_each(|row| row.audits.clear());
    for (path, audit, plan) in found {
        let matching = rows.iter_mut().filter(|row| has_the_same_target(&row.plan, &plan));
        let matching: Vec<_> = matching.collect();
        if matching.is_empty() {
            left_out.push(unmatched(path));
        }
        matching.into_iter().for_each(|row| row.audits.push(audit.clone()));
    }
    Ok(paths)
}

fn measures_the_same(row: &RunSpec, run: &RunSpec) -> bool {
    as_planned(&row.workload) == as_planned(&run.workload) && has_the_same_target(row, run)
}

/// The workload before its run adapted the rate to the store, which rewrites the stored plan.
fn as_planned(workload: &WorkloadSpec) -> WorkloadSpec {
    let mut planned = workload.as_written();
    planned.rate = workload.load.lowered_from().or(workload.rate);
    planned.load.policy = RatePolicy::default();
    // It changes the outcome, but not what is measured.
    planned.tolerance.loses = None;
    planned
}

/// Whether the targets are the same, apart from what cannot change the measurement: the seed,
/// the target file's location, required programs, the version query, error patterns, comments, and the
/// scripts of admin operations.
fn has_the_same_target(row: &RunSpec, run: &RunSpec) -> bool {
    let is_chosen =
        |name: &str| row.request.set.iter().any(|it| it.split('=').next() == Some(name));
    let target = |plan: &RunSpec| {
        let mut target =
            TargetSpec { folder: None, version: None, needs: Vec::new(), ..plan.target.clone() };
        forget_reports(&mut target, &row.target);
        // They only describe the files and commands of the nodes.
        target.config.deviations.clear();
        // Only `plan` uses them.
        target.about = None;
        target.replication.leader_reads = None;
        // A recipe may have got a setting for its number of nodes since, and they are compared themselves.
        let count = target.nodes.all().len();
        target.settings.retain(|_, value| value.parse() != Ok(count));
        // The default of any other new setting matters only if it changes the nodes or the driver's section.
        target.settings.retain(|name, _| run.target.settings.contains_key(name) || is_chosen(name));
        if let Some(section) = target.driver_config.as_object_mut() {
            section.remove("version");
            section.remove("members");
        }
        for node in target.nodes.all_mut() {
            if let Site::Sandbox(server) = &mut node.site {
                server.errors.clear();
                server.container.iter_mut().for_each(|it| it.image.digest = None);
                server.files.retain(|path, _| !path.starts_with("admin/"));
                server.files.values_mut().for_each(|text| *text = without_comments(text));
            }
        }
        target
    };
    target(row) == target(run) && (&row.command, row.fail_fast) == (&run.command, run.fail_fast)
}

/// Removes what the cluster reported when the run started, which `planned` cannot have.
fn forget_reports(target: &mut TargetSpec, planned: &TargetSpec) {
    target.survey = Survey::default();
    for node in target.nodes.all_mut() {
        let Some(planned) = planned.nodes.get(&node.name) else { continue };
        node.roles = planned.roles.and(node.roles);
        node.daemons.clear();
        node.beside.retain(|port| planned.beside.contains(port));
    }
}

/// A configuration file without `#` comments, XML comments and blank lines.
fn without_comments(text: &str) -> String {
    let parts =
        text.split("<!--").map(|part| part.split_once("-->").map_or(part, |(_, rest)| rest));
    let text: String = parts.collect();
    let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
    let lines = lines.map(|line| line.split_once(" # ").map_or(line, |(code, _)| code).trim_end());
    lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}

fn read(path: &Path) -> io::Result<Finished> {
    let folder = RunFolder::open(path)?;
    let StoredSummary { mut summary, metrics } = folder.read_json(SUMMARY)?;
    if summary.unexcused.is_none() && folder.has_history() {
        summary = judge_run(&folder, folder.spec()?).map_err(io::Error::other)?.1;
    }
    // The run may have been made elsewhere.
    summary.report = folder.report().to_string_lossy().into_owned();
    let cost = match folder.read_json(COST) {
        Ok(cost) => Some(cost),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    // A run that was copied from another machine may have only its summary.
    let mut observed = match folder.read_json(VERDICT) {
        Ok(verdict) => Observed::of(&summary, &verdict),
        Err(_) => Observed::default(),
    };
    // Logs and queues have no comparison of replicas.
    let loss = metrics.and_then(|it| it.loss);
    observed.lost_writes = observed.lost_writes.or(loss.map(|it| it.writes));
    Ok(Finished { plan: folder.spec()?, summary, cost, observed })
}

#[cfg(test)]
mod tests {
    use splitbrain_plan::plan_file;

    use super::*;

    #[test]
    fn error_patterns_and_comments_do_not_invalidate_a_stored_run() {
        let old = include_str!("../../../tests/compat/runs/70d6cc6/plan.yaml");
        let plan = |errors: &[&str], file: &str| {
            let mut plan = plan_file::parse("plan", old).unwrap();
            let Site::Sandbox(server) = &mut plan.target.nodes.all_mut()[0].site else {
                panic!("the reference store runs in the sandbox")
            };
            server.errors = errors.iter().map(ToString::to_string).collect();
            server.files.insert("config".into(), file.into());
            plan
        };
        let before = plan(&[], "# old\ncopies: 3   # old\n  <!-- old\n -->\n");
        assert!(measures_the_same(&before, &plan(&["panicked at"], "# new\ncopies: 3 # new\n")));
        assert!(!measures_the_same(&before, &plan(&[], "copies: 2\n")));
    }
}
