//! `splitbrain report DIR`: checks a recorded run again and writes its reports again. For a suite, an
//! audit or a hunt, it renders the stored result again.

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use clap::Args;
use splitbrain_campaign::audit::Scorecard;
use splitbrain_campaign::recorded::{self, Kind};
use splitbrain_campaign::suite::reports;
use splitbrain_plan::rounds;
use splitbrain_report::conclude::conclude_views;
use splitbrain_report::conclude::rounds::conclude as conclude_rounds;
use splitbrain_spec::{Assumed, FailoverFlags, ReportFlags, RunSpec, Tolerance, quoted};
use splitbrain_store::Damage;
use splitbrain_store::RunFolder;
use splitbrain_support::exit::Exit;
use splitbrain_support::heartbeat::analysing;
use splitbrain_support::screen::{inform, say};

use super::run::{self, RunSettings};
use super::{audit, harness_error, hunt, refuse, suite};
use crate::cli::ToleranceOptions;
use crate::cli::prepare::criteria::Criteria;

/// An opener that has not failed by then is the browser itself.
const OPENER_FAILS_WITHIN: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    /// Directory of a run, a suite, an audit or a hunt; a directory above them for the newest in it; or `latest`
    #[arg(default_value = "latest")]
    pub run: PathBuf,
    /// Require this CAP verdict instead of the run's own, or add this limit (repeatable)
    #[arg(long, value_name = "VERDICT|LIMIT")]
    pub expect: Vec<String>,
    /// Excuse what this verdict implies (AP, mixed or neither), without requiring it
    #[arg(long, value_name = "VERDICT")]
    pub assume: Option<Assumed>,
    #[command(flatten)]
    pub tolerance: ToleranceOptions,
    #[command(flatten)]
    pub cluster: FailoverFlags,
    /// Also estimate the yearly downtime caused by N such partitions
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub cuts_per_year: Option<u32>,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// Open the page with $BROWSER or xdg-open
    #[arg(long)]
    pub open: bool,
    /// Directory in which `latest` is looked up
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
}

pub(crate) fn execute(arguments: &ReportArgs) -> Exit {
    let (run, workload) = recorded::split_workload(&arguments.run);
    let criteria = Criteria {
        expect: &arguments.expect,
        tolerance: Tolerance { assume: arguments.assume, ..arguments.tolerance.flags() },
        cluster: &arguments.cluster,
        workload,
    };
    let has_options = !criteria.flags().is_empty() || arguments.cuts_per_year.is_some();
    let resolve = |kinds: &[Kind]| recorded::resolve(run, &arguments.results, kinds);
    let newest_run = has_options.then(|| resolve(&[Kind::Run])).filter(Result::is_ok);
    let directory =
        match newest_run.unwrap_or_else(|| resolve(&[Kind::Run, Kind::Audit, Kind::Hunt])) {
            Ok(directory) => directory,
            Err(error) => return refuse(error),
        };
    let (kind, shown) = (Kind::of(&directory).unwrap_or(Kind::Run), directory.display());
    if let Some((path, suite)) = reports::containing(&directory).filter(|_| directory != run) {
        let (headline, path) = (suite.outcome.headline, quoted(&path.to_string_lossy()));
        inform(format!(
            "this run is part of a suite, in which {headline}. `splitbrain report {path}` shows it"
        ));
    }
    let exit = match kind {
        Kind::Run => report_run(&directory, &criteria, arguments),
        _ if has_options => refuse(format!(
            "{shown} is {}. `--expect`, `--assume`, `--loses`, `--diverges`, `--failover`, `--applications` and \
             `--cuts-per-year` require one of the runs in it",
            match kind {
                Kind::Audit => "an audit",
                Kind::Suite => "a suite",
                _ => "a hunt",
            }
        )),
        Kind::Suite => suite::reopen(&directory, arguments.json),
        Kind::Audit => match Scorecard::read(&directory) {
            Ok(Some(card)) => audit::conclude(&card, &directory, arguments.json),
            Ok(None) => refuse(format!("{shown}: the audit has been removed")),
            Err(error) => refuse(format!("{shown}: cannot read the audit: {error}")),
        },
        Kind::Hunt => hunt::reopen(&directory, arguments.json),
    };
    let page = directory.join(kind.page());
    if arguments.open
        && exit != Exit::BadArguments
        && let Err(error) = open(&page)
    {
        say(format!("splitbrain: cannot open {}: {error}. Set $BROWSER", page.display()));
    }
    exit
}

fn open(page: &Path) -> Result<(), String> {
    // By convention a list of commands, separated by colons.
    let browser = env::var("BROWSER").unwrap_or_default();
    let mut words = browser.split(':').next().unwrap_or_default().split_whitespace();
    let program = words.next().unwrap_or("xdg-open");
    let mut command = Command::new(program);
    command.args(words.filter(|word| *word != "%s"));
    command.arg(page.canonicalize().map_err(|error| error.to_string())?);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut opener = command.spawn().map_err(|error| format!("{program}: {error}"))?;
    let started = Instant::now();
    while started.elapsed() < OPENER_FAILS_WITHIN {
        match opener.try_wait().map_err(|error| error.to_string())? {
            Some(status) if status.success() => break,
            Some(status) => return Err(format!("{program} failed with {status}")),
            None => std::thread::sleep(OPENER_FAILS_WITHIN / 20),
        }
    }
    Ok(())
}

fn report_run(directory: &Path, criteria: &Criteria, arguments: &ReportArgs) -> Exit {
    let folder = match RunFolder::open(directory) {
        Ok(folder) => folder,
        Err(error) => return refuse(format!("{}: {error}", directory.display())),
    };
    let mut plan = match folder.spec() {
        Ok(plan) => plan,
        Err(error) => return refuse(format!("{}: {error}", folder.path().display())),
    };
    if !folder.has_history() {
        return match folder.verify_lines() {
            Ok(()) => refuse(format!("{}: nothing was recorded", folder.path().display())),
            Err(error) => unjudged(folder.path(), &error.into()),
        };
    }
    if let Err(exit) = criteria.apply(&mut plan) {
        return exit;
    }
    let flags = Some(criteria.flags()).filter(|it| !it.is_empty());
    let flags =
        flags.map(|flags| ReportFlags { workload: criteria.workload.map(Into::into), flags });
    let mut views = plan.views();
    views.iter_mut().for_each(|it| it.decisions.report_flags.clone_from(&flags));
    let concluded = if views[0].decisions.soak.is_some() && flags.is_some() {
        let apply = |round: &mut [RunSpec]| {
            round
                .iter_mut()
                .zip(&views)
                .for_each(|(own, of_run)| rounds::with_options(own, of_run));
        };
        analysing(|| conclude_rounds(&folder, &views, Some(&apply), None))
    } else {
        analysing(|| conclude_views(&folder, views, None))
    };
    match concluded {
        Ok(conclusion) => {
            let settings = RunSettings::new(&arguments.results, arguments.json, 0);
            run::say(
                &RunSettings { cuts_per_year: arguments.cuts_per_year, ..settings },
                &conclusion,
            )
        }
        // The stored reports stay, because they were made from the whole recording.
        Err(error) => unjudged(folder.path(), &error),
    }
}

/// Prints why a stored run cannot be judged. One with a damaged file is unknown.
pub(super) fn unjudged(directory: &Path, error: &anyhow::Error) -> Exit {
    let directory = directory.display();
    let Some(damage) = error.chain().find_map(Damage::of) else {
        return harness_error(format!("{directory}: {error:#}"));
    };
    say(format!("splitbrain: the outcome of {directory} is unknown: {damage}. Restore that file"));
    Exit::Unknown
}
