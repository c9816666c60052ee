//! `splitbrain bundle`: turns a failed run into a portable directory for a bug report.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::Args;
use splitbrain_analysis::summary::soak::Rounds;
use splitbrain_analysis::{Status, Workloads};
use splitbrain_campaign::bundle::issue::{self, ISSUE};
use splitbrain_campaign::bundle::{Bundle, Options, Verification, replace_suspects};
use splitbrain_campaign::hunt::{Failure, Record, report};
use splitbrain_campaign::recorded::{self, Kind};
use splitbrain_plan::{Planner, Unvaried, stored_secrets};
use splitbrain_spec::RunSpec;
use splitbrain_spec::control::{Assignments, DeclaredControl};
use splitbrain_store::{ROUND_RESULTS, RunFolder, create_unique, private};
use splitbrain_support::exit::Exit;
use splitbrain_support::text;

use super::suite::MOST_TIMES;
use super::{harness_error, refuse, unwritable};
use crate::cli::prepare::loading::registry;

#[derive(Debug, Args)]
#[command(after_help = EXIT_CODES)]
pub(crate) struct BundleArgs {
    /// Directory of a failed run, or of a hunt for its first finding; a directory above them for the
    /// newest in it; or `latest`
    #[arg(default_value = "latest")]
    run: PathBuf,
    /// Directory to create
    #[arg(long, short, default_value = "bug-report", value_name = "DIR")]
    output: PathBuf,
    /// How often to run the bundle and its control. With 0, nothing runs
    #[arg(long, default_value_t = 3, value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u16).range(..=MOST_TIMES))]
    runs: u16,
    /// A setting or a version with which the workload passes (repeatable) [default: the workload's `control`]
    #[arg(long, value_name = "NAME=VALUE|@VERSION")]
    control: Vec<String>,
    /// Also copy this file or directory, which the target or the command needs. A file that only its
    /// owner may read must be named. For an existing cluster, name the server logs: `nodes` in the run
    /// directory, or a part of it (repeatable)
    #[arg(long, value_name = "PATH")]
    include: Vec<PathBuf>,
    /// Do not replace the values of secrets
    #[arg(long)]
    keep_secrets: bool,
    /// Directory in which `latest` is looked up, and for the bundle's runs
    #[arg(long, default_value = "results", value_name = "DIR")]
    results: PathBuf,
    /// Let the `shell` commands and `code` that the run has stored execute
    #[arg(long)]
    allow_shell: bool,
    /// The command of the run, if it had one
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
}

const EXIT_CODES: &str = "\
Exit codes:
  0    the bundle was written
  2    it was written, but the failure did not recur or a control did not pass
  254  the run did not fail, is not portable, or needs a private file; nothing was written
  255  the bundle does not run, or cannot be written";

const NO_REPRODUCTION: &str = "\
The run was on an existing cluster, so the bundle has no reproduction.
Its files may name the cluster's hosts and users.
It has only the server logs that `--include` names, such as `--include nodes`.";

/// A failed run with its inputs.
struct Prepared {
    run: RunFolder,
    workloads: Workloads,
    failure: Failure,
    bundle: Bundle,
    /// The real paths of the server logs to copy, or of directories with them.
    logs: Vec<PathBuf>,
}

pub(crate) fn execute(arguments: &BundleArgs) -> Exit {
    match prepare(arguments) {
        Ok(prepared) => {
            write(prepared, arguments).unwrap_or_else(|error| harness_error(format!("{error:#}")))
        }
        Err(error) => refuse(format!("{error:#}")),
    }
}

fn prepare(arguments: &BundleArgs) -> Result<Prepared> {
    ensure!(
        !arguments.output.exists(),
        "{} exists. Remove it, or choose another directory with `--output`",
        arguments.output.display()
    );
    let directory = run_directory(&arguments.run, &arguments.results)?;
    let shown = directory.display();
    let run = RunFolder::open(&directory).with_context(|| shown.to_string())?;
    let mut plan = run.spec()?;
    ensure!(run.has_history(), "{shown}: nothing was recorded");
    ensure!(
        !plan.target.is_attached() || arguments.control.is_empty() && arguments.command.is_empty(),
        "{shown} ran on an existing cluster, so its bundle has no reproduction. Remove `--control` \
         and `-- COMMAND`"
    );
    let workloads = Workloads::judge(&run, plan.views())?;
    let worst = workloads.worst();
    let not_failed = || format!("{shown} did not fail. `splitbrain list runs` shows the others");
    ensure!(worst.outcome.status == Status::Fail, not_failed());
    let failures = Failure::of_workload(&worst.outcome, &run, &worst.plan)
        .with_context(|| format!("cannot read the findings in {shown}"))?;
    let failure = failures.into_iter().next().with_context(not_failed)?;
    if plan.target.is_attached() {
        let logs = arguments.include.iter().map(|path| included_logs(path, &run));
        let logs = logs.collect::<Result<Vec<_>>>()?;
        // The report quotes the logs of all nodes.
        let workloads = match logs.contains(&run.nodes()) {
            true => workloads,
            false => Workloads::judge(&run.clone().without_logs(), plan.views())?,
        };
        ensure!(
            workloads.worst().outcome.status == Status::Fail,
            "only the server logs show the failure of {shown}. Review them, and add `--include nodes`"
        );
        // Its output was masked, and it does not run again.
        plan.command = None;
        if !arguments.keep_secrets {
            stored_secrets::restore(&mut plan, &registry()).map_err(anyhow::Error::msg)?;
        }
        let bundle = Bundle::of_existing_cluster(&plan, arguments.keep_secrets, &registry())?;
        return Ok(Prepared { run, workloads, failure, bundle, logs });
    }
    if !arguments.allow_shell && arguments.runs > 0 {
        crate::cli::prepare::command::reject_stored_shell(&plan).map_err(anyhow::Error::msg)?;
    }
    match (&mut plan.command, arguments.command.split_first()) {
        (Some(command), Some((program, rest))) => {
            (command.program, command.arguments) = (program.clone(), rest.to_vec())
        }
        (Some(command), None) => bail!(
            "a stored command is never executed. Pass it again: -- {}",
            text::plain(&command.to_string())
        ),
        (None, Some(_)) => bail!("{shown} had no command. Remove `-- COMMAND`"),
        (None, None) => {}
    }
    stored_secrets::restore(&mut plan, &registry()).map_err(anyhow::Error::msg)?;
    let planner = Planner::new(registry(), plan.command.clone());
    let control = match &arguments.control[..] {
        [] => planner.declared_control(&plan),
        given => Some(given_control(given, &plan, &planner)?),
    };
    let options = Options {
        control: control.as_ref(),
        include: &arguments.include,
        keep_secrets: arguments.keep_secrets,
    };
    let bundle = Bundle::new(&plan, &directory, &options, &registry())?;
    Ok(Prepared { logs: vec![run.nodes()], run, workloads, failure, bundle })
}

/// The real path of an `--include` for an existing cluster. It may be relative to the run directory.
fn included_logs(path: &Path, run: &RunFolder) -> Result<PathBuf> {
    let mut real =
        [run.path().join(path), path.into()].into_iter().flat_map(|it| it.canonicalize());
    real.find(|it| it.starts_with(run.nodes())).with_context(|| {
        format!(
            "--include {}: the bundle of an existing cluster can include only the server logs that \
             the run has collected. Name {} or a part of it",
            path.display(),
            run.nodes().display()
        )
    })
}

fn run_directory(given: &Path, results: &Path) -> Result<PathBuf> {
    let directory = recorded::resolve(given, results, &[Kind::Run, Kind::Audit, Kind::Hunt])
        .map_err(anyhow::Error::msg)?;
    let shown = directory.display();
    ensure!(
        Kind::of(&directory) != Some(Kind::Audit),
        "{shown} is an audit. Pass the directory of a failed run in it"
    );
    ensure!(
        Kind::of(&directory) != Some(Kind::Suite),
        "{shown} is a suite. Pass the directory of one of its failed runs"
    );
    if let Some(run) = RunFolder::open(&directory).ok().filter(|it| it.last_round() > 0) {
        let rounds = Rounds(run.lines(ROUND_RESULTS)?);
        let failed = rounds.decisive().filter(|it| it.outcome.status == Status::Fail);
        let failed = failed.with_context(|| format!("no round of {shown} failed"))?;
        return Ok(run.round(failed.record.number).path().into());
    }
    let Ok(Some(record)) = Record::read(&directory) else { return Ok(directory) };
    let findings = report::findings(&record, &directory);
    let run = findings.first().and_then(|finding| finding.run_directory());
    run.map(Path::to_path_buf).with_context(|| format!("the hunt in {shown} has no failed run"))
}

fn given_control(given: &[String], plan: &RunSpec, planner: &Planner) -> Result<DeclaredControl> {
    let mut changes = Assignments::default();
    for value in given {
        match value.strip_prefix('@') {
            Some(version) => changes.version = Some(version.into()),
            None => changes.set.push(value.clone()),
        }
    }
    ensure!(
        !plan.workload.upgrades() || changes.version.as_ref().is_none_or(|it| it.contains(',')),
        "invalid `--control`: the workload has an upgrade, so use `--control @OLD,NEW`"
    );
    let request = match planner.assign(plan, &changes) {
        Ok(control) => control.request,
        // The bundle plans its runs anew, so it need not replay the recorded faults.
        Err(Unvaried::OtherFaults(request)) => *request,
        Err(Unvaried::Invalid(errors)) => bail!("invalid `--control`\n{errors}"),
    };
    changes.version = changes.version.and(request.target.versions);
    Ok(DeclaredControl { target: None, changes })
}

fn write(
    Prepared { run, workloads, failure, mut bundle, logs }: Prepared,
    arguments: &BundleArgs,
) -> Result<Exit> {
    let BundleArgs { output, results, runs, .. } = arguments;
    let suspects = replace_suspects(&mut bundle, output);
    if !suspects.is_empty() {
        // Before the runs, because this may be why they fail.
        println!("Values that look like secrets were replaced. `--keep-secrets` keeps them:");
        suspects.iter().for_each(|suspect| println!("  {suspect}"));
        println!();
    }
    let verification = if workloads.worst().plan.target.is_attached() {
        None
    } else {
        let copy = create_unique(&results.join("bundle"))
            .and_then(std::path::absolute)
            .map_err(|error| anyhow!(unwritable(results, &error)))?;
        Some(Verification::measure(&bundle, &failure, (*runs).into(), &copy)?)
    };
    let is_wanted = |log: &Path| logs.iter().any(|it| log.starts_with(it));
    issue::add(&mut bundle, &run, workloads, verification, is_wanted)?;
    private::create_directory(output)
        .with_context(|| format!("cannot create {}", output.display()))?;
    bundle.files.write(output)?;
    println!(
        "{}\n\nNothing was sent. Review these files before you share them:",
        verification.map_or(NO_REPRODUCTION.into(), Verification::sentences)
    );
    for (path, file) in &bundle.files.by_path {
        let note = if file.is_binary() { "  (binary)" } else { "" };
        println!("  {}{note}", text::plain(&output.join(path).to_string_lossy()));
    }
    if !bundle.prerequisites.is_empty() {
        println!("\nThe recipient must supply these. `--include` attaches a file or directory:");
        print!("{}", textwrap::indent(&bundle.prerequisites.to_string(), "  "));
    }
    println!("\nissue text  {}", text::plain(&output.join(ISSUE).to_string_lossy()));
    Ok(if verification.is_some_and(Verification::is_doubtful) {
        Exit::Unknown
    } else {
        Exit::Valid
    })
}
