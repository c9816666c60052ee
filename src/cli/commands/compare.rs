//! `splitbrain compare RUN1 RUN2`: what differs between two finished runs.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use splitbrain_analysis::{Outcome, RunData, Status, Summary, Workloads, asks_for_cap};
use splitbrain_campaign::recorded;
use splitbrain_checkers::verdict::Kind;
use splitbrain_report::compare::{self as report, Comparison, Digest, page};
use splitbrain_report::conclude::NoVerdict;
use splitbrain_report::terminal::frame::verbatim;
use splitbrain_spec::workload::expect;
use splitbrain_store::{RunFolder, private, write_atomically};
use splitbrain_support::exit::Exit;
use splitbrain_support::heartbeat::analysing;
use splitbrain_support::screen::{Detail, Screen, say, wrap};
use splitbrain_support::text;

use super::report::unjudged;
use super::{harness_error, refuse};
use crate::cli::CompareArgs;

type Pair<'a> = [&'a (RunData, Summary); 2];

/// The name of the page, in the results directory.
const PAGE: &str = "compare.html";

pub(crate) fn compare(arguments: &CompareArgs) -> Exit {
    compare_in(arguments, Path::new("results"))
}

/// `results` is the directory in which `latest` is looked up, and which gets the page.
pub(crate) fn compare_in(arguments: &CompareArgs, results: &Path) -> Exit {
    let runs = [&arguments.first, &arguments.second].map(|it| judged(it, results, arguments.json));
    let exit = match runs {
        [Ok(first), Ok(second)] => compare_workloads([&first, &second], results, arguments.json),
        [Err(exit), _] | [_, Err(exit)] => Err(exit),
    };
    exit.unwrap_or_else(|exit| exit)
}

/// Prints the comparison and writes its page, without the exit code and its reasons. An error has been printed.
pub(crate) fn show(runs: [&Path; 2], results: &Path) -> Result<(), Exit> {
    let [first, second] = runs.map(|it| judged(it, results, false));
    let (first, second) = (first?, second?);
    let all = Vec::from_iter(pairs([&first, &second]).map_err(refuse)?.into_iter().map(compared));
    print(&all, write_page(&all, results));
    Ok(())
}

fn compared(pair: Pair<'_>) -> page::Compared<'_> {
    let runs = pair.map(|(data, _)| data);
    let comparison = report::compare(pair.map(|(data, summary)| (data, summary)));
    let digest = Digest::of(runs, &comparison);
    page::Compared { runs, courses: pair.map(|(_, summary)| &summary.course), comparison, digest }
}

fn compare_workloads(runs: [&Workloads; 2], results: &Path, json: bool) -> Result<Exit, Exit> {
    let pairs = pairs(runs).map_err(refuse)?;
    let all = Vec::from_iter(pairs.iter().copied().map(compared));
    let exits = pairs.iter().zip(&all).map(|(pair, it)| explained_exit(*pair, &it.digest.names));
    let exits = Vec::from_iter(exits);
    let stored = |it: &page::Compared| it.comparison.with_stored_names(it.runs);
    match &all[..] {
        [only] if json => print_json(&stored(only))?,
        _ if json => {
            let each: BTreeMap<&str, Comparison> =
                all.iter().map(|it| (it.runs[0].workload_name(), stored(it))).collect();
            print_json(&BTreeMap::from([("workloads", each)]))?;
        }
        _ => print(&all, write_page(&all, results)),
    }
    let worst = [Exit::Invalid, Exit::Unknown].into_iter().find(|it| exits.contains(it));
    Ok(worst.unwrap_or(Exit::Valid))
}

/// The comparison is still printed if its page cannot be written.
fn write_page(all: &[page::Compared<'_>], results: &Path) -> Option<PathBuf> {
    let path = results.join(PAGE);
    let written = page::html(all, results).map_err(io::Error::other).and_then(|html| {
        private::create_parents(results)?;
        write_atomically(results, PAGE, html.as_bytes())
    });
    if let Err(error) = &written {
        say(format!("splitbrain: cannot write {}: {error}", path.display()));
    }
    written.ok().map(|()| path)
}

/// Each sentence follows its table, so that it stays on the screen.
fn print(all: &[page::Compared<'_>], path: Option<PathBuf>) {
    let screen = Screen::stdout();
    let mut sections = Vec::new();
    for page::Compared { runs, comparison, digest, .. } in all {
        let title = (all.len() > 1).then(|| screen.bold(runs[0].workload_name()) + "\n");
        let body = match Detail::current() {
            Detail::Full => {
                report::table(comparison, digest.names.each_ref().map(String::as_str), screen)
            }
            Detail::Brief | Detail::Quiet => {
                let sentence = wrap(&text::plain(&comparison.sentence), screen.columns);
                text::ended(&[digest.lines(screen), vec![String::new()], sentence].concat())
            }
        };
        sections.push(title.unwrap_or_default() + &body);
    }
    print!("{}", sections.join("\n"));
    if let Some(path) = path {
        println!("{}", verbatim("report", &path.to_string_lossy()));
    }
}

/// Several workloads are matched by name.
fn pairs(runs: [&Workloads; 2]) -> Result<Vec<Pair<'_>>, String> {
    let [Workloads(first), Workloads(second)] = runs;
    if let ([first], [second]) = (&first[..], &second[..]) {
        return Ok(vec![[first, second]]);
    }
    let pairs = first.iter().map(|one| {
        Some([one, second.iter().find(|other| other.0.plan.member == one.0.plan.member)?])
    });
    pairs.collect::<Option<_>>().filter(|_| first.len() == second.len()).ok_or_else(|| {
        let [first, second] =
            runs.map(|it| Vec::from_iter(it.data().map(RunData::workload_name)).join(", "));
        format!(
            "the runs have different workloads: ({first}) and ({second}). Select one as DIR/workloads/NAME"
        )
    })
}

/// Prints both headlines if the table does not explain the exit code.
fn explained_exit(pair: Pair, names: &[String; 2]) -> Exit {
    let runs = pair.map(|(data, _)| Compared::of(data));
    if runs.iter().any(|it| it.outcome != Status::Pass) {
        for ((data, _), name) in pair.into_iter().zip(names) {
            let Outcome { status, headline, .. } = &data.outcome;
            let line = text::plain(&format!("{name}: {}: {headline}", status.as_str()));
            wrap(&line, Screen::stderr().columns).into_iter().for_each(say);
        }
    }
    let exit = exit(runs);
    if exit == Exit::Unknown && runs.iter().any(|it| it.verdict == Kind::Inconclusive) {
        say("the verdicts cannot be compared, because a run has no CAP verdict");
    }
    exit
}

fn print_json(value: &impl Serialize) -> Result<(), Exit> {
    println!("{}", serde_json::to_string_pretty(value).map_err(harness_error)?);
    Ok(())
}

/// What the exit code depends on.
#[derive(Debug, Clone, Copy)]
pub struct Compared {
    pub outcome: Status,
    pub verdict: Kind,
    pub requires_verdict: bool,
}

impl Compared {
    pub fn of(data: &RunData) -> Compared {
        let is_expected = expect::verdicts(&data.plan.workload.expect).next().is_some();
        Compared {
            outcome: data.outcome.status,
            verdict: data.verdict.kind,
            requires_verdict: is_expected || asks_for_cap(data),
        }
    }
}

pub fn exit(runs @ [first, second]: [Compared; 2]) -> Exit {
    use Status::{Fail, Pass};
    let has_verdicts = runs.iter().all(|it| it.verdict != Kind::Inconclusive);
    let is_same = first.verdict == second.verdict;
    match (first.outcome, second.outcome) {
        _ if has_verdicts && !is_same => Exit::Invalid,
        (_, Fail) | (Fail, Pass) => Exit::Invalid,
        (Pass, Pass) if is_same || !runs.iter().any(|it| it.requires_verdict) => Exit::Valid,
        _ => Exit::Unknown,
    }
}

/// A run of which nothing can be judged has no verdict either; that has been said then, as JSON if that
/// was wanted.
fn judged(path: &Path, results: &Path, json: bool) -> Result<Workloads, Exit> {
    let (path, selected) = recorded::split_workload(path);
    let path = &recorded::resolve(path, results, &[recorded::Kind::Run]).map_err(refuse)?;
    let shown = path.display();
    let folder = RunFolder::open(path).map_err(|error| refuse(format!("{shown}: {error}")))?;
    let plan = folder.spec().map_err(|error| refuse(format!("{shown}: {error}")))?;
    if !folder.has_history() {
        let none = NoVerdict::of(&folder, "nothing was recorded");
        say(format!("splitbrain: {shown} has no verdict: {}", none.reason));
        if json {
            print_json(&none)?;
        }
        return Err(Exit::Unknown);
    }
    let mut views = plan.views();
    recorded::require_workload(&views, selected).map_err(refuse)?;
    views.retain(|view| selected.is_none() || view.member.as_deref() == selected);
    analysing(|| Workloads::judge(&folder, views)).map_err(|error| unjudged(path, &error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_exit_code_follows_the_outcomes_and_the_verdicts() {
        use Kind::{AP, CP, Inconclusive};
        use Status::{Fail, Pass, Unknown};
        let run = |verdict, outcome| Compared {
            outcome,
            verdict,
            requires_verdict: verdict != Inconclusive,
        };
        let (cp, ap, kills) = (run(CP, Pass), run(AP, Fail), run(Inconclusive, Pass));
        let crash = run(Inconclusive, Fail);
        for (first, second, expected) in [
            (cp, cp, Exit::Valid),
            (kills, kills, Exit::Valid),
            (kills, Compared { requires_verdict: false, ..cp }, Exit::Valid),
            (cp, run(AP, Pass), Exit::Invalid),
            (ap, run(AP, Pass), Exit::Invalid),
            (ap, ap, Exit::Invalid),
            (kills, crash, Exit::Invalid),
            (crash, crash, Exit::Invalid),
            (cp, kills, Exit::Unknown),
            (cp, run(CP, Unknown), Exit::Unknown),
        ] {
            assert_eq!(
                [[first, second], [second, first]].map(exit),
                [expected; 2],
                "{first:?} {second:?}"
            );
        }
        let unknown = run(AP, Unknown);
        assert_eq!([[unknown, ap], [ap, unknown]].map(exit), [Exit::Invalid, Exit::Unknown]);
    }
}
