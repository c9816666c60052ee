//! `splitbrain compare RUN1 RUN2`: what differs between two finished runs.

use std::path::Path;

use splitbrain_checkers::verdict::Kind;

use super::{fault, recorded, refuse};
use crate::analysis::{Outcome, RunData, Status, Summary, asks_for_cap, judge_run};
use crate::cli::CompareArguments;
use crate::report::compare as report;
use crate::report::conclude::NoVerdict;
use crate::spec::expect;
use crate::store::RunFolder;
use crate::support::exit::Exit;
use crate::support::screen::{Screen, say};

pub fn compare(arguments: &CompareArguments) -> Exit {
    let [first, second] =
        [&arguments.first, &arguments.second].map(|path| judged(path, arguments.json));
    let (first, second) = match (first, second) {
        (Ok(first), Ok(second)) => (first, second),
        (Err(exit), _) | (_, Err(exit)) => return exit,
    };
    let comparison = report::compare([(&first.0, &first.1), (&second.0, &second.1)]);
    if arguments.json {
        match serde_json::to_string_pretty(&comparison.with_stored_names([&first.0, &second.0])) {
            Ok(text) => println!("{text}"),
            Err(error) => return fault(error),
        }
    } else {
        let names = [&first.0.scope.folder, &second.0.scope.folder].map(|folder| name(folder));
        print!("{}", report::table(&comparison, names, Screen::stdout()));
    }
    let runs = [&first, &second].map(|(data, summary)| Compared::of(data, summary));
    if runs[0].outcome != runs[1].outcome || runs.iter().any(|it| it.if_expected != Status::Pass) {
        for (data, _) in [&first, &second] {
            let Outcome { status, headline, .. } = &data.outcome;
            say(format!("{}: {}: {headline}", name(&data.scope.folder), status.as_str()));
        }
    }
    exit(runs)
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

/// The time of the run.
fn name(folder: &str) -> &str {
    folder.rsplit('/').next().unwrap_or(folder)
}

/// A run of which nothing can be judged has no verdict either; that has been said then, as JSON if that
/// was wanted.
fn judged(path: &Path, json: bool) -> Result<(RunData, Summary), Exit> {
    let path =
        &recorded::resolve(path, Path::new("results"), &[recorded::Kind::Run]).map_err(refuse)?;
    let shown = path.display();
    let folder = RunFolder::open(path).map_err(|error| refuse(format!("{shown}: {error}")))?;
    let plan = folder.spec().map_err(|error| refuse(format!("{shown}: {error}")))?;
    if !folder.has_history() {
        let none = NoVerdict::of(&folder, "nothing was recorded");
        say(format!("splitbrain: {shown} has no verdict: {}", none.reason));
        if json {
            println!("{}", serde_json::to_string_pretty(&none).map_err(fault)?);
        }
        return Err(Exit::Unknown);
    }
    judge_run(&folder, plan).map_err(|error| fault(format!("{shown}: {error:#}")))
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
