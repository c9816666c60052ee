//! `splitbrain explain RUN`: finds the cause of a failure by control runs, and reports the run again.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use splitbrain_backend::attach;
use splitbrain_campaign::explain::Investigation;
use splitbrain_campaign::interrupt::Interrupt;
use splitbrain_campaign::recorded::{self, Kind};
use splitbrain_plan::{Planner, stored_secrets};
use splitbrain_report::conclude::{Conclusion, conclude_views};
use splitbrain_spec::{ConsentFlags, RunRequest, RunSpec};
use splitbrain_store::RunFolder;
use splitbrain_support::exit::Exit;
use splitbrain_support::heartbeat::analysing;
use splitbrain_support::screen::inform;
use splitbrain_support::{duration, text};

use super::report::unjudged;
use super::run::{self, RunSettings};
use super::show::meaning;
use super::{harness_error, refuse};
use crate::cli::options::timeout;
use crate::cli::prepare::command;
use crate::cli::prepare::consent::{self, Faults};
use crate::cli::prepare::loading::{planned_with, programs_present, registry};
use crate::cli::{CommandOptions, RunOptions};

/// The default of `--for`.
const BUDGET: Duration = Duration::from_secs(300);

#[derive(Debug, Args)]
pub(crate) struct ExplainArgs {
    /// Directory of a failed run; a directory above it for the newest in it; or `latest`
    #[arg(default_value = "latest")]
    run: PathBuf,
    /// Start no experiment that would end after this time [default: 5m]
    #[arg(long = "for", value_name = "DURATION", value_parser = timeout)]
    budget: Option<Duration>,
    /// Skip the confirmation for an existing cluster
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    consent: ConsentFlags,
    /// Let the `shell` commands and `code` that the run has stored execute
    #[arg(long)]
    allow_shell: bool,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
    /// Directory in which `latest` is looked up
    #[arg(long, default_value = "results", value_name = "DIR")]
    results: PathBuf,
    #[command(flatten)]
    command: CommandOptions,
}

/// What the user allows the experiments.
pub(super) struct Permission {
    /// With the command, which is never taken from the run.
    pub options: RunOptions,
    pub consent: ConsentFlags,
    pub yes: bool,
    pub budget: Option<Duration>,
}

pub(crate) fn execute(arguments: &ExplainArgs) -> Exit {
    let CommandOptions { command_timeout, after_recovery, directory, command } =
        arguments.command.clone();
    let options = RunOptions {
        allow_shell: arguments.allow_shell,
        command_timeout,
        after_recovery,
        directory,
        command,
        ..RunOptions::default()
    };
    let permission = Permission {
        options,
        consent: arguments.consent,
        yes: arguments.yes,
        budget: arguments.budget,
    };
    let (run, _) = recorded::split_workload(&arguments.run);
    if let Some(check) = run.to_str().filter(|it| !run.exists() && meaning(it).is_some()) {
        return refuse(format!(
            "`explain` takes a failed run. For that check, use `splitbrain show {check}`"
        ));
    }
    let directory = recorded::resolve(run, &arguments.results, &[Kind::Run]).map_err(refuse);
    match directory.and_then(|it| explain(&it, &permission)) {
        Ok(conclusion) => {
            run::say(&RunSettings::new(&arguments.results, arguments.json, 0), &conclusion)
        }
        Err(exit) => exit,
    }
}

/// The run's conclusion after its experiments. An error has been printed to standard error.
pub(super) fn explain(directory: &Path, permission: &Permission) -> Result<Conclusion, Exit> {
    let unreadable = |error| refuse(format!("{}: {error}", directory.display()));
    let folder = RunFolder::open(directory).map_err(unreadable)?;
    let stored = folder.spec().map_err(unreadable)?;
    if stored.decisions.soak.is_some() {
        return Err(refuse(format!(
            "{} has rounds. Name the one that failed, which is in its directory `rounds`",
            directory.display()
        )));
    }
    if !folder.has_history() {
        return Err(refuse(format!("{}: nothing was recorded", directory.display())));
    }
    let conclude = || {
        analysing(|| conclude_views(&folder, stored.views(), None))
            .map_err(|error| unjudged(directory, &error))
    };
    let conclusion = conclude()?;
    if conclusion.exit() != Exit::Invalid {
        inform("the run did not fail, so there is nothing to explain");
        return Ok(conclusion);
    }
    let plan = replay(directory, &stored, permission)?;
    let planner = Planner::new(registry(), plan.command.clone());
    let investigation =
        Investigation::new(&planner, plan.clone(), &folder, conclusion.workloads.worst());
    let Some(mut investigation) = investigation.map_err(unreadable)? else { return Ok(conclusion) };
    if plan.target.is_attached() {
        // The built-in client writes keys of its own, which the confirmation must name.
        for mut plan in [plan].into_iter().chain(investigation.built_in.clone()) {
            consent::ask(&mut plan, Faults::Repeated, permission.yes)?;
            attach::preflight(&plan).map_err(refuse)?;
        }
    }
    let budget = permission.budget.unwrap_or(BUDGET);
    inform(format!(
        "repeating the run with one change at a time, for up to {}",
        duration::format(budget)
    ));
    let interrupt = Interrupt::listen().map_err(harness_error)?;
    let played = investigation.play(&folder, budget, &interrupt);
    played.map_err(|error| harness_error(format!("{}: {error}", directory.display())))?;
    conclude()
}

/// The plan of a replay, which this host can run.
fn replay(directory: &Path, stored: &RunSpec, permission: &Permission) -> Result<RunSpec, Exit> {
    // `./` keeps a relative path from naming a built-in workload.
    let workload = Path::new(".").join(directory).to_string_lossy().into_owned();
    let options = &permission.options;
    if stored.command.is_some() && options.command.is_empty() {
        return Err(refuse(format!(
            "the run had a command, and a stored command is never executed. Pass it again:\n  | {}",
            text::plain(&stored.explain(&workload, &[]))
        )));
    }
    if stored.command.is_none() && !options.command.is_empty() {
        return Err(refuse("the run had no command. Remove it"));
    }
    let mut plan =
        planned_with(&RunRequest { workload: workload.clone(), ..RunRequest::default() }, options)?
            .plan;
    command::check(&plan, &workload, options)?;
    plan.request.overrides.consent = permission.consent;
    stored_secrets::restore(&mut plan, &registry()).map_err(refuse)?;
    programs_present(&plan.target, &plan.request.target).map_err(refuse)?;
    Ok(plan)
}
