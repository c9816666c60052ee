//! `splitbrain report DIR`: checks a recorded run again and writes its reports again. For an audit, it
//! renders the stored scorecard again.

use super::loading::with_registry;
use super::run::print_summary;
use super::{audit, fault, refuse};
use crate::campaign::audit::Scorecard;
use crate::cli::ReportArguments;
use crate::plan::add_expectations;
use crate::report::conclude::conclude;
use crate::store::RunFolder;
use crate::support::exit::Exit;

pub fn report(arguments: &ReportArguments) -> Exit {
    let has_options = !arguments.expect.is_empty() || arguments.cuts_per_year.is_some();
    match Scorecard::read(&arguments.run) {
        Ok(None) => report_run(arguments),
        Ok(Some(_)) if has_options => refuse(format!(
            "{} is an audit. `--expect` and `--cuts-per-year` require one of the runs in it",
            arguments.run.display()
        )),
        Ok(Some(card)) => audit::conclude(&card, &arguments.run, false),
        Err(error) => {
            refuse(format!("{}: cannot read the audit: {error}", arguments.run.display()))
        }
    }
}

fn report_run(arguments: &ReportArguments) -> Exit {
    let folder = match RunFolder::open(&arguments.run) {
        Ok(folder) => folder,
        Err(error) => return refuse(format!("{}: {error}", arguments.run.display())),
    };
    if !folder.has_history() {
        return refuse(format!("{}: nothing was recorded", folder.path().display()));
    }
    let plan =
        folder.spec().map_err(|error| refuse(format!("{}: {error}", folder.path().display())));
    let plan = plan.and_then(|mut plan| {
        with_registry(|_| add_expectations(&mut plan, &arguments.expect))?;
        Ok(plan)
    });
    let plan = match plan {
        Ok(plan) => plan,
        Err(exit) => return exit,
    };
    match conclude(&folder, plan) {
        Ok(conclusion) => {
            print_summary(&conclusion.data, arguments.cuts_per_year);
            conclusion.exit()
        }
        Err(error) => fault(format!("{}: {error:#}", folder.path().display())),
    }
}
