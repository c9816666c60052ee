//! The way of one workload through the six stages.

use splitbrain_spec::RunSpec;
use splitbrain_store::RunFolder;
use splitbrain_support::screen::say;

use super::{Summary, assemble, summary};
use crate::explain::diagnosis::{Exchange, diagnose};
use crate::explain::{cause, clients, headline, remedy, story, violations};
use crate::input::recorded::{Recorded, read};
use crate::input::requests::Requests;
use crate::judge::checks::CheckDef;
use crate::judge::context::{Context, Processes};
use crate::judge::findings::judge;
use crate::judge::outcome::Outcome;
use crate::run_data::RunData;

/// Judges one workload with these checks.
pub fn judge_run_with(
    folder: &RunFolder,
    plan: RunSpec,
    checks: Vec<&'static CheckDef>,
) -> anyhow::Result<(RunData, Summary)> {
    let mut recorded = read(folder, plan)?;
    for problem in &recorded.reading.problems {
        say(format!("splitbrain: {}: {problem}", folder.history().display()));
    }
    let processes = Processes::read(folder, &recorded)?;
    let judge_all = |it: &Recorded| judge(Context::new(it, &processes, &checks), checks.clone());
    let mut judged = judge_all(&recorded);
    let requests = Requests::read(folder, &recorded)?;
    requests.restate(&mut judged, &mut recorded, judge_all);
    let verdict = judged.verdict.clone();
    let mut data = assemble::run_data(recorded, judged, requests, folder);
    data.outcome = Outcome::decide(&data);
    explain(&mut data, folder, processes);
    let summary = summary(&data, &verdict, &folder.report());
    Ok((data, summary))
}

fn explain(data: &mut RunData, folder: &RunFolder, processes: Processes) {
    data.diagnosis = diagnose(data, folder, processes);
    // The headline blames no fault for a violation that preceded them all.
    data.diagnosis.violations = violations::of_run(data);
    clients::name_in_counterexamples(data);
    data.outcome = headline::explain(data, data.outcome.clone());
    data.diagnosis.story = story::of_run(data);
    data.diagnosis.remedy = remedy::find(data);
    data.outcome.cause = cause::of_run(data);
    if data.verdict.sentence.is_empty() {
        data.verdict.sentence = format!("{}: {}", data.subject(), data.outcome.headline);
    }
    data.diagnosis.exchange = Exchange::of_run(data, folder);
}
