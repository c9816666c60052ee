//! Judges the rounds of a run with `--soak`, and writes its overview.

mod overview;

use std::fs;
use std::path::Path;
use std::time::SystemTime;

use anyhow::Context;
use overview::Overview;
use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;
use splitbrain_analysis::summary::soak::{RoundResult, Rounds};
use splitbrain_analysis::{Outcome, RunData, Status, from_here};
use splitbrain_spec::{Note, RunSpec};
use splitbrain_store::node_data::NodeData;
use splitbrain_store::rounds::{OldKeyReads, RoundRecord};
use splitbrain_store::{
    Ending, LEDGER, OLD_KEYS, REQUESTS, ROUND, ROUND_RESULTS, RunFolder, SUMMARY,
};
use splitbrain_support::screen::say;
use splitbrain_workload::ledger;

use super::{Conclusion, conclude_views};
pub(crate) use crate::terminal::rounds::printout;

const UNREAD_KEYS: &str =
    "the analysis did not finish during the run, so no later round read its keys.";

/// Applies the options of `report` to the views of a round.
type Options<'a> = Option<&'a dyn Fn(&mut [RunSpec])>;

/// Judges a round while the run continues, and updates the overview.
///
/// # Errors
/// If the round cannot be read, or a file cannot be written.
pub fn add_round(run: &RunFolder, number: usize) -> anyhow::Result<Outcome> {
    let folder = run.round(number);
    let (mut result, conclusion) = judge(&folder, None)?;
    let record = folder.read_json(ROUND)?;
    for data in conclusion.workloads.data() {
        archive(&folder.view(&data.plan), data, &record, result.outcome.status)?;
    }
    drop(conclusion);
    result.source = source(&folder);
    let (outcome, mut rounds) = (result.outcome.clone(), Rounds(run.lines(ROUND_RESULTS)?));
    // `report` may have judged it while it was in progress.
    rounds.0.retain(|it| it.record.number < number);
    rounds.0.push(result);
    let decisive = run.round(rounds.decisive().map_or(number, |it| it.record.number));
    let decisive = (decisive.read_json(SUMMARY)?, decisive.read_json(SUMMARY)?);
    Overview::new(run, &run.spec()?.views(), rounds, decisive).store(run, true)?;
    Ok(outcome)
}

/// Writes the ledger. Only a failed round keeps its requests and its plain history.
fn archive(
    folder: &RunFolder,
    data: &RunData,
    record: &RoundRecord,
    status: Status,
) -> std::io::Result<()> {
    if data.plan.why_no_old_keys().is_none() {
        let mut entries = ledger::entries(data.plan.workload.data_type, &data.history);
        entries.retain(|it| !record.probed_keys.contains(&it.key));
        entries.shuffle(&mut ChaCha8Rng::seed_from_u64(data.plan.seed));
        folder.write_lines(LEDGER, &entries)?;
    }
    if status == Status::Fail {
        return Ok(());
    }
    // Retries are counted from that file.
    if data.plan.workload.load.retries == 0 && folder.file(REQUESTS).exists() {
        fs::remove_file(folder.file(REQUESTS))?;
    }
    folder.compress_history()
}

/// Judges the rounds that have no current result. The conclusion has the data of the decisive round.
pub fn conclude(
    run: &RunFolder,
    views: &[RunSpec],
    options: Options<'_>,
    node_data: Option<NodeData>,
) -> anyhow::Result<Conclusion> {
    let stored: Vec<RoundResult> = run.lines(ROUND_RESULTS)?;
    let last = stored.iter().map(|it| it.record.number).fold(run.least_rounds(), usize::max);
    let (mut rounds, mut latest) = (Rounds(Vec::new()), None);
    for number in 1..=last {
        let folder = run.round(number);
        let current = source(&folder).filter(|_| options.is_none());
        let is_current =
            |it: &RoundResult| current.is_some() && it.source == current && it.notes.is_some();
        if let Some(result) = stored.iter().find(|it| it.record.number == number && is_current(it))
        {
            rounds.0.push(result.clone());
            continue;
        }
        // One round at a time is in memory.
        latest = None;
        match judge(&folder, options) {
            Ok((mut result, conclusion)) => {
                let lacks_ledger = |it: &RunSpec| {
                    it.why_no_old_keys().is_none() && !folder.view(it).file(LEDGER).exists()
                };
                if number < last && views.iter().any(lacks_ledger) {
                    result.warnings.push(UNREAD_KEYS.into());
                    result.notes.get_or_insert_default().push(Note::warning(UNREAD_KEYS));
                }
                rounds.0.push(RoundResult {
                    source: source(&folder).filter(|_| options.is_none()),
                    ..result
                });
                latest = Some((number, conclusion));
            }
            Err(error) => rounds.0.push(unjudged(&folder, number, &error)),
        }
    }
    let why =
        || rounds.0.first().map_or("the run has no round".into(), |it| it.outcome.headline.clone());
    let decisive = rounds.decisive().with_context(why)?.record.number;
    let mut conclusion = match latest.filter(|it| it.0 == decisive) {
        Some((_, conclusion)) => conclusion,
        None => judge(&run.round(decisive), options)?.1,
    };
    if let Some(node_data) = node_data.filter(|_| rounds.count(Status::Fail) > 0)
        && let Err(error) = node_data.keep(&views[0].target.nodes.all_names(), run)
    {
        say(format!("splitbrain: cannot keep the nodes' data: {error}"));
    }
    let overview =
        Overview::new(run, views, rounds, (conclusion.file.summary, conclusion.file.details));
    if let Err(error) = overview.store(run, false) {
        say(format!(
            "splitbrain: cannot write the overview in {}: {error:#}",
            run.path().display()
        ));
        conclusion.unwritten = Some(error);
    }
    let Overview { result, file, rounds } = overview;
    Ok(Conclusion { result, file, rounds: Some(rounds), ..conclusion })
}

fn judge(folder: &RunFolder, options: Options<'_>) -> anyhow::Result<(RoundResult, Conclusion)> {
    anyhow::ensure!(folder.path().exists(), "{} is missing", from_here(folder.path()).display());
    anyhow::ensure!(folder.has_history(), "nothing was recorded");
    let mut views = folder.spec()?.views();
    if let Some(apply) = options {
        apply(&mut views);
    }
    let conclusion = conclude_views(folder, views, None)?;
    let record = folder.read_json(ROUND).context(ROUND)?;
    let mut result =
        RoundResult::of(record, &conclusion.workloads, conclusion.result.notes_as_part());
    for data in conclusion.workloads.data() {
        // `retained` reports an unreadable file.
        let OldKeyReads { counts, suspects } =
            folder.view(&data.plan).read_json(OLD_KEYS).unwrap_or_default();
        let unread = suspects.iter().filter(|it| it.contents.is_empty()).count();
        result.old_keys.known += counts.known;
        result.old_keys.read += counts.read.saturating_sub(unread);
        result.old_keys.first_reads += counts.first_reads.saturating_sub(unread);
    }
    Ok((result, conclusion))
}

fn unjudged(folder: &RunFolder, number: usize, error: &anyhow::Error) -> RoundResult {
    let why = match folder.record().ok().and_then(|it| it.ending) {
        Some(Ending::Fault { message, .. }) => message,
        _ => format!("{error:#}"),
    };
    let record = RoundRecord { number, ..folder.read_json(ROUND).unwrap_or_default() };
    RoundResult { record, outcome: Outcome::without_history(&why), ..RoundResult::default() }
}

fn source(round: &RunFolder) -> Option<(SystemTime, String)> {
    Some((last_change(round.path())?, env!("CARGO_PKG_VERSION").into()))
}

fn last_change(path: &Path) -> Option<SystemTime> {
    let own = fs::symlink_metadata(path).ok()?;
    let children =
        own.is_dir().then(|| fs::read_dir(path)).into_iter().flatten().flatten().flatten();
    children.filter_map(|it| last_change(&it.path())).chain(own.modified().ok()).max()
}
