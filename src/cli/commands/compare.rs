//! `splitbrain compare RUN1 RUN2`: what differs between two finished runs.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Serialize;
use splitbrain_checkers::verdict::Kind;

use super::{harness_error, refuse};
use crate::analysis::{Outcome, RunData, Status, Summary, Workloads, asks_for_cap};
use crate::campaign::recorded;
use crate::cli::CompareArguments;
use crate::report::compare::{self as report, Comparison};
use crate::report::conclude::NoVerdict;
use crate::spec::expect;
use crate::store::RunFolder;
use crate::support::exit::Exit;
use crate::support::screen::{Screen, say};

type Pair<'a> = [&'a (RunData, Summary); 2];

pub fn compare(arguments: &CompareArguments) -> Exit {
    let compared = match [&arguments.first, &arguments.second].map(|it| judged(it, arguments.json))
    {
        [Ok(first), Ok(second)] => compare_workloads([&first, &second], arguments.json),
        [Err(exit), _] | [_, Err(exit)] => Err(exit),
    };
    compared.unwrap_or_else(|exit| exit)
}

fn compare_workloads(runs: [&Workloads; 2], json: bool) -> Result<Exit, Exit> {
    let pairs = pairs(runs).map_err(refuse)?;
    let comparison = |pair: &Pair| report::compare(pair.map(|(data, summary)| (data, summary)));
    let stored = |pair: &Pair| comparison(pair).with_stored_names(pair.map(|(data, _)| data));
    match &pairs[..] {
        [only] if json => print_json(&stored(only))?,
        _ if json => {
            let each: BTreeMap<&str, Comparison> =
                pairs.iter().map(|it| (it[0].0.workload_name(), stored(it))).collect();
            print_json(&BTreeMap::from([("workloads", each)]))?;
        }
        _ => {
            let tables = pairs.iter().map(|pair| {
                let [first, second] = pair.map(|(data, _)| name(data));
                let table = report::table(&comparison(pair), [&first, &second], Screen::stdout());
                match pairs.len() {
                    1 => table,
                    _ => format!("{}\n{table}", Screen::stdout().bold(pair[0].0.workload_name())),
                }
            });
            print!("{}", Vec::from_iter(tables).join("\n"));
        }
    }
    let exits = Vec::from_iter(pairs.into_iter().map(explained_exit));
    let worst = [Exit::Invalid, Exit::Unknown].into_iter().find(|it| exits.contains(it));
    Ok(worst.unwrap_or(Exit::Valid))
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
fn explained_exit(pair: Pair) -> Exit {
    let runs = pair.map(|(data, summary)| Compared::of(data, summary));
    if runs[0].outcome != runs[1].outcome || runs.iter().any(|it| it.if_expected != Status::Pass) {
        for (data, _) in pair {
            let Outcome { status, headline, .. } = &data.outcome;
            say(format!("{}: {}: {headline}", name(data), status.as_str()));
        }
    }
    exit(runs)
}

fn print_json(value: &impl Serialize) -> Result<(), Exit> {
    println!("{}", serde_json::to_string_pretty(value).map_err(harness_error)?);
    Ok(())
}

/// What the exit code depends on.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Compared {
    pub outcome: Status,
    /// The status if its verdict is expected.
    pub if_expected: Status,
    pub verdict: Kind,
    pub requires_verdict: bool,
}

impl Compared {
    pub fn of(data: &RunData, summary: &Summary) -> Compared {
        let is_expected = expect::verdicts(&data.plan.workload.expect).next().is_some();
        Compared {
            outcome: data.outcome.status,
            if_expected: summary.status(),
            verdict: data.verdict.kind,
            requires_verdict: is_expected || asks_for_cap(data),
        }
    }
}

pub(crate) fn exit(runs @ [first, second]: [Compared; 2]) -> Exit {
    use Status::{Fail, Pass, Unknown};
    let has_verdicts = runs.iter().all(|it| it.verdict != Kind::Inconclusive);
    let is_same = first.verdict == second.verdict;
    match (first.outcome, second.outcome) {
        _ if has_verdicts && !is_same => Exit::Invalid,
        (Pass, Fail) | (Fail, Pass) => Exit::Invalid,
        (Pass, Pass) if is_same || !runs.iter().any(|it| it.requires_verdict) => Exit::Valid,
        (Fail, Fail) if has_verdicts => match (first.if_expected, second.if_expected) {
            (Unknown, _) | (_, Unknown) => Exit::Unknown,
            (Pass, Fail) | (Fail, Pass) => Exit::Invalid,
            _ => Exit::Valid,
        },
        _ => Exit::Unknown,
    }
}

/// The time of the run, and the name of the workload if it has several.
fn name(data: &RunData) -> String {
    let time = data.scope.folder.rsplit('/').next();
    Vec::from_iter(time.into_iter().chain(data.plan.member.as_deref())).join(" ")
}

/// A run of which nothing can be judged has no verdict either; that has been said then, as JSON if that
/// was wanted.
fn judged(path: &Path, json: bool) -> Result<Workloads, Exit> {
    let (path, selected) = recorded::split_workload(path);
    let path =
        &recorded::resolve(path, Path::new("results"), &[recorded::Kind::Run]).map_err(refuse)?;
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
    Workloads::judge(&folder, views).map_err(|error| harness_error(format!("{shown}: {error:#}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_exit_code_follows_the_outcomes_and_the_verdicts() {
        use Kind::{AP, CP, Inconclusive};
        use Status::{Fail, Pass, Unknown};
        let run = |verdict, outcome, if_expected| Compared {
            outcome,
            if_expected,
            verdict,
            requires_verdict: verdict != Inconclusive,
        };
        let (cp, ap, kills) =
            (run(CP, Pass, Pass), run(AP, Fail, Pass), run(Inconclusive, Pass, Pass));
        let crash = run(Inconclusive, Fail, Fail);
        for (first, second, expected) in [
            (cp, cp, Exit::Valid),
            (ap, ap, Exit::Valid),
            (kills, kills, Exit::Valid),
            (kills, Compared { requires_verdict: false, ..cp }, Exit::Valid),
            (cp, run(AP, Pass, Pass), Exit::Invalid),
            (ap, run(AP, Pass, Pass), Exit::Invalid),
            (ap, run(AP, Fail, Fail), Exit::Invalid),
            (kills, crash, Exit::Invalid),
            (crash, crash, Exit::Unknown),
            (cp, kills, Exit::Unknown),
            (cp, run(CP, Unknown, Unknown), Exit::Unknown),
            (ap, run(AP, Fail, Unknown), Exit::Unknown),
        ] {
            assert_eq!(
                [[first, second], [second, first]].map(exit),
                [expected; 2],
                "{first:?} {second:?}"
            );
        }
    }
}
