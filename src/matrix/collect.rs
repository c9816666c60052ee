//! From folders to the finished runs in them, each put to its row.

use std::io;
use std::path::{Path, PathBuf};

use super::{Row, System, UncutRun};
use crate::judge::{Cost, Summary};
use crate::plan::{Plan, Target};
use crate::store::{COST, RunFolder, SUMMARY, finished_runs};

/// A run that could be read.
struct Finished {
    plan: Plan,
    summary: Summary,
    /// What consistency costs, if it tells.
    cost: Option<Cost>,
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
        row.uncut.runs.clear();
    }
    for (path, run) in finished {
        if let Some(row) = rows.iter_mut().find(|row| measures_the_same(&row.plan, &run.plan)) {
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
            left_out.push(format!(
                "{}: matches no requested row, or was run with an older recipe",
                path.display()
            ));
        }
        of_these.into_iter().for_each(|row| row.uncut.runs.push(uncut.clone()));
    }
    for system in systems {
        let can_run_here = system.missing.is_empty();
        system.rows.iter_mut().for_each(|row| row.judge(times, can_run_here));
    }
    Ok(left_out)
}

/// Whether target and workload are the same, wherever the target's file lay, whatever the seed, and
/// however the version is asked for.
fn measures_the_same(one: &Plan, other: &Plan) -> bool {
    let target = |plan: &Plan| {
        let mut target = Target { folder: None, ..plan.target.clone() };
        // A recipe may have got a setting for its number of nodes since, and they are compared themselves.
        let count = target.nodes.len();
        target.settings.retain(|_, value| value.parse() != Ok(count));
        if let Some(section) = target.driver_config.as_object_mut() {
            section.remove("version");
        }
        target
    };
    one.workload.as_written() == other.workload.as_written() && target(one) == target(other)
}

fn read(path: &Path) -> io::Result<Finished> {
    let folder = RunFolder::open(path)?;
    let mut summary: Summary = folder.read_json(SUMMARY)?;
    // The run may have been made elsewhere.
    summary.report = folder.report().to_string_lossy().into_owned();
    let cost = match folder.read_json(COST) {
        Ok(cost) => Some(cost),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    Ok(Finished { plan: folder.plan()?, summary, cost })
}
