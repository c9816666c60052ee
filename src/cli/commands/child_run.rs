//! The hidden `splitbrain child-run`: one run of a campaign.
//!
//! It reads `plan.yaml` from standard input, and writes its [`Outcome`] to standard output and its progress
//! to standard error, both as JSON. The parent has planned the run and asked for consent.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use clap::Args;

use super::run::{self, RunSettings};
use super::{consent, harness_error, replay, runtime, unwritable};
use crate::campaign::child_runs::{Digest, Outcome, RunError};
use crate::campaign::hunt::Failure;
use crate::cli::CommandOptions;
use crate::plan::plan_file;
use crate::report::conclude::NoVerdict;
use crate::spec::command::UserCommand;
use crate::store::RunFolder;
use crate::support::exit::Exit;
use crate::support::screen::{Detail, Screen};

#[derive(Debug, Args)]
pub(crate) struct ChildRunArgs {
    #[arg(long, allow_hyphen_values = true)]
    results: PathBuf,
    #[arg(long, allow_hyphen_values = true)]
    data_dir: Option<PathBuf>,
    /// Let the command inject faults
    #[arg(long)]
    accept_faults: bool,
    /// Send a digest for a terminal of this width
    #[arg(long)]
    digest: Option<usize>,
    #[arg(long)]
    colours: bool,
    #[arg(long)]
    allow: Vec<String>,
    #[command(flatten)]
    command: CommandOptions,
}

/// The flags of a suite's runs, for what a plan does not contain.
pub(super) fn flags(data_dir: Option<&Path>) -> Vec<OsString> {
    let screen = Screen::stdout();
    let mut flags = vec![OsString::from("--accept-faults")];
    flags.push(OsString::from(format!("--digest={}", screen.columns)));
    flags.extend(screen.colours.then(|| OsString::from("--colours")));
    flags.extend((Detail::current() == Detail::Full).then(|| OsString::from("--verbose")));
    if let Some(directory) = data_dir {
        flags.extend([OsString::from("--data-dir"), directory.into()]);
    }
    flags
}

pub(crate) fn execute(arguments: &ChildRunArgs) -> Exit {
    match serde_json::to_string(&outcome(arguments)) {
        Ok(text) => println!("{text}"),
        Err(error) => return harness_error(error),
    }
    Exit::Valid
}

fn outcome(
    ChildRunArgs { results, data_dir, accept_faults, digest, colours, allow, command }: &ChildRunArgs,
) -> Outcome {
    let text = io::read_to_string(io::stdin()).map_err(RunError::new)?;
    let mut plan = plan_file::parse("standard input", &text).map_err(RunError::new)?;
    // A stored command is never executed.
    plan.command = command.given().map(|it| UserCommand { allow: allow.clone(), ..it });
    if plan.target.is_attached() {
        // Earlier runs may have restarted containers.
        replay::find_nodes_again(&mut plan).map_err(RunError::new)?;
        let runtime = runtime().map_err(|_| RunError::new("cannot start the async runtime"))?;
        consent::check(&plan, &runtime).map_err(RunError::new)?;
        consent::fit_to_cluster(&mut plan, &runtime).map_err(RunError::new)?;
    }
    let console = if *accept_faults { super::command::console(&mut plan) } else { Ok(None) };
    let console = console.map_err(|_| RunError::new("cannot prepare the faults of `--allow`"))?;
    let resources =
        run::prepare(&mut plan, console.as_ref(), data_dir.as_deref()).map_err(RunError::new)?;
    let folder = RunFolder::for_run(results, &plan)
        .map_err(|error| RunError::new(unwritable(results, &error)))?;
    let settings = RunSettings { progress_json: true, ..RunSettings::new(results, false, 0) };
    let names_symptoms = plan.for_hunt && !plan.fail_fast;
    let concluded = run::record(plan, resources, &folder, &settings, console);
    if let (Ok(conclusion), Some(columns)) = (&concluded, *digest) {
        if let (Exit::HarnessFault, Some(error)) = (conclusion.exit(), &conclusion.unwritten) {
            let directory = Some(folder.path().display().to_string());
            return Err(RunError { reason: format!("{error:#}"), directory });
        }
        let body =
            conclusion.printout(Detail::current(), Screen { colours: *colours, columns }).body;
        let symptoms = names_symptoms.then(|| Failure::symptoms(&folder, &conclusion.workloads));
        // The outcome does not depend on them.
        let symptoms = symptoms.and_then(Result::ok).unwrap_or_default();
        let digest = Digest { body, caveats: conclusion.caveats(), symptoms };
        let line = serde_json::to_string(&digest).map_err(RunError::new)?;
        eprintln!("{line}");
    }
    concluded.map(|conclusion| conclusion.summary).map_err(|(_, why)| {
        let no_verdict = NoVerdict::of(&folder, &why);
        // The parent gets the reason in any case.
        let _ = no_verdict.write(&folder);
        RunError { reason: no_verdict.reason, directory: Some(folder.path().display().to_string()) }
    })
}
