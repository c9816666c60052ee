//! `splitbrain compare RUN1 RUN2`: what differs between two finished runs.

use std::path::Path;

use splitbrain_checkers::verdict::Kind;

use super::{fault, recorded, refuse};
use crate::analysis::{Outcome, RunData, Status, Summary, judge_run};
use crate::cli::CompareArguments;
use crate::report::compare as report;
use crate::report::conclude::NoVerdict;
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
    let statuses = [&first, &second].map(|(_, summary)| summary.status());
    if statuses != [Status::Pass; 2] {
        for (data, _) in [&first, &second] {
            let Outcome { status, headline, .. } = &data.outcome;
            say(format!("{}: {}: {headline}", name(&data.scope.folder), status.as_str()));
        }
    }
    exit(comparison.verdicts, statuses)
}

/// Equal CAP verdicts are not enough: one of the runs may have had a crash or an unverified fault.
fn exit(verdicts: [Kind; 2], statuses: [Status; 2]) -> Exit {
    match (verdicts, statuses) {
        ([Kind::Inconclusive, _] | [_, Kind::Inconclusive], _) => Exit::Unknown,
        ([first, second], _) if first != second => Exit::Invalid,
        (_, [Status::Unknown, _] | [_, Status::Unknown]) => Exit::Unknown,
        (_, [first, second]) if first != second => Exit::Invalid,
        _ => Exit::Valid,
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
    fn another_verdict_fails_and_none_never_passes() {
        use Kind::{AP, CP, Inconclusive};
        for (verdicts, expected) in [
            ([CP, CP], Exit::Valid),
            ([CP, AP], Exit::Invalid),
            ([CP, Inconclusive], Exit::Unknown),
            ([Inconclusive, Inconclusive], Exit::Unknown),
        ] {
            assert_eq!(exit(verdicts, [Status::Pass; 2]), expected, "{verdicts:?}");
        }
        assert_eq!(exit([CP, CP], [Status::Pass, Status::Fail]), Exit::Invalid);
        assert_eq!(exit([CP, CP], [Status::Pass, Status::Unknown]), Exit::Unknown);
        assert_eq!(exit([AP, AP], [Status::Fail, Status::Fail]), Exit::Valid);
    }
}
