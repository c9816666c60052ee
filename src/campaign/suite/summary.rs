//! The end of a suite in the terminal: the stories of the failures, a line per file, and the outcome.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use crate::analysis::Status;
use crate::campaign::batch::{Batch, BatchRun, Job};
use crate::campaign::hunt::Symptom;
use crate::campaign::rate::Rate;
use crate::report::terminal::{Printout, paragraph};
use crate::support::screen::{Detail, Screen};
use crate::support::text;

/// The runs of one workload.
struct Group<'a> {
    jobs: &'a [Job],
    runs: Vec<&'a BatchRun>,
}

pub fn printout(
    jobs: &[Job],
    batch: &Batch,
    index: Option<&Path>,
    took: Duration,
    detail: Detail,
    screen: Screen,
) -> Printout {
    let mut groups = Vec::from_iter(jobs.chunk_by(|a, b| a.workload == b.workload).map(|jobs| {
        Group { jobs, runs: jobs.iter().filter_map(|job| batch.result(job)).collect() }
    }));
    // The failures stay on the screen.
    groups.sort_by_key(Group::status);
    let mut body = Vec::from_iter(groups.iter().flat_map(|group| group.story(detail, screen)));
    let width = jobs.iter().map(|job| text::columns(&job.name)).max().unwrap_or_default();
    body.extend(groups.iter().flat_map(|group| group.row(width, screen)));
    body.push(String::new());
    if batch.was_halted {
        let why = "the existing cluster may need repair, so its other runs did not start";
        body.extend(paragraph("  ! ", why, 2, screen));
    }
    body.extend(index.map(|it| format!("  {}", text::plain(&it.to_string_lossy()))));
    let headline = format!("{} ({})", batch.outcome.headline, text::duration(took));
    Printout::new(body, batch.outcome.status, headline, detail)
}

impl Group<'_> {
    /// The first of the worst runs.
    fn worst(&self) -> Option<&BatchRun> {
        self.runs.iter().rev().max_by_key(|it| (it.outcome.status, it.error.is_some())).copied()
    }

    fn status(&self) -> Status {
        let least = if self.runs.len() < self.jobs.len() { Status::Unknown } else { Status::Pass };
        self.worst().map_or(least, |run| run.outcome.status.max(least))
    }

    fn story(&self, detail: Detail, screen: Screen) -> Vec<String> {
        let is_shown =
            |run: &&BatchRun| run.outcome.status != Status::Pass || detail == Detail::Full;
        let Some(run) = self.worst().filter(is_shown) else { return Vec::new() };
        let job = self.jobs.iter().find(|it| it.run.plan.seed == run.seed).unwrap_or(&self.jobs[0]);
        let directory = run.directory.as_ref().and_then(|it| it.to_str());
        let body: Vec<String> = match &run.error {
            Some(error) => error
                .lines()
                .chain(directory)
                .map(|line| format!("  {}", text::plain(line)))
                .collect(),
            None => run.body.clone(),
        };
        [vec![screen.bold(&job.run.name)], body, vec![String::new()]].concat()
    }

    fn symptoms(&self) -> Vec<String> {
        let mut all = BTreeMap::new();
        for run in &self.runs {
            for Symptom { kind, name, key } in &run.symptoms {
                all.entry((kind, key)).or_insert((name, BTreeSet::new())).1.insert(run.seed);
            }
        }
        all.into_values()
            .map(|(name, seeds)| format!("in {}: {name}", text::count(seeds.len(), "run", "runs")))
            .collect()
    }

    /// The headline moves to the next line if it does not fit, because its end may limit a pass.
    fn row(&self, width: usize, screen: Screen) -> Vec<String> {
        let (status, Job { name, .. }) = (self.status(), &self.jobs[0]);
        let mark = match status {
            Status::Pass => "✓",
            Status::Unknown => "?",
            Status::Fail => "✗",
        };
        let mut headline =
            self.worst().map_or("not completed".into(), |it| text::plain(&it.outcome.headline));
        let count = |status| self.runs.iter().filter(|it| it.outcome.status == status).count();
        let rate = Rate { failed: count(Status::Fail), runs: self.jobs.len() };
        if rate.runs > 1 {
            headline = match rate.failed {
                0 => format!(
                    "{} of {} passed. In one run: {headline}",
                    count(Status::Pass),
                    rate.runs
                ),
                failed => format!("{failed} of {} failed. In one run: {headline}", rate.runs),
            };
        }
        if let Some(title) = &self.jobs[0].run.plan.decisions.title {
            headline = format!("{title}: {headline}");
        }
        let mut lines =
            vec![format!("  {} {}  ", screen.status(status, mark), text::left(name, width))];
        match width + 6 + text::columns(&headline) <= screen.columns {
            true => lines[0] += &headline,
            false => lines.extend(paragraph("      ", &headline, usize::MAX, screen)),
        }
        // Those of any other outcome are in its story.
        let passes = self.runs.iter().filter(|_| status == Status::Pass);
        let caveats = BTreeSet::from_iter(passes.flat_map(|it| it.caveats.iter().cloned()));
        // Runs that stopped at a failure would overstate its rate.
        let has_advice = self.runs.len() == rate.runs
            && rate.runs > 1
            && rate.repeats().is_some()
            && !rate.is_reliable();
        for note in
            caveats.into_iter().chain(self.symptoms()).chain(has_advice.then(|| rate.advice()))
        {
            lines.extend(paragraph("    ! ", &note, usize::MAX, screen));
        }
        lines
    }
}
