//! `splitbrain report DIR`: checks a recorded run again and writes its reports again. For an audit or a
//! hunt, it renders the stored result again.

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use clap::Args;

use super::loading::with_registry;
use super::recorded::{self, Kind};
use super::run::print_conclusion;
use super::{audit, fault, hunt, refuse};
use crate::campaign::audit::Scorecard;
use crate::cli::DivergesOption;
pub use crate::cli::compat::commands::report;
use crate::plan::add_expectations;
use crate::plan::rounds;
use crate::report::conclude::conclude_views;
use crate::report::soak;
use crate::spec::expect::{self, Expectation};
use crate::spec::{Assumed, FailoverFlags, Overrides, ReportFlags, RunSpec, Tolerance};
use crate::store::{RunFolder, WORKLOADS, family};
use crate::support::exit::Exit;
use crate::support::screen::say;

/// An opener that has not failed by then is the browser itself.
const OPENER_FAILS_WITHIN: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    /// Directory of a run, an audit or a hunt; a directory above them for the newest in it; or `latest`
    #[arg(default_value = "latest")]
    pub run: PathBuf,
    /// Require this CAP verdict instead of the run's own, or add this limit (repeatable)
    #[arg(long, value_name = "VERDICT|LIMIT")]
    pub expect: Vec<String>,
    /// Excuse what this verdict implies (AP, mixed or neither), without requiring it
    #[arg(long, value_name = "VERDICT")]
    pub assume: Option<Assumed>,
    #[command(flatten)]
    pub diverges: DivergesOption,
    #[command(flatten)]
    pub cluster: FailoverFlags,
    /// Also estimate the yearly downtime caused by N such partitions
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub cuts_per_year: Option<u32>,
    /// Open the page with $BROWSER or xdg-open
    #[arg(long)]
    pub open: bool,
    /// Directory in which `latest` is looked up
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
}

impl ReportArgs {
    fn tolerance(&self) -> Tolerance {
        Tolerance { assume: self.assume, ..self.diverges.tolerance() }
    }

    fn expects_verdict(&self) -> bool {
        self.expect.iter().any(|it| matches!(it.parse(), Ok(Expectation::Verdict(_))))
    }

    /// The flags that can change the outcome.
    fn flags(&self) -> Vec<String> {
        let cluster = Overrides { cluster: self.cluster.clone(), ..Overrides::default() };
        let cluster = cluster.given().map(|(flag, value)| format!("{flag}={value}"));
        let expected = self.expect.iter().flat_map(|it| ["--expect".into(), it.clone()]);
        expected.chain(self.tolerance().flags()).chain(cluster).collect()
    }

    /// `run DIR` cannot replace a verdict, select a workload or describe the cluster.
    fn for_replay(&self, recorded: &RunSpec, selected: Option<&str>) -> Option<ReportFlags> {
        let flags = Some(self.flags()).filter(|it| !it.is_empty())?;
        let has_verdict = recorded.workload.each().iter().any(|it| {
            it.tolerance.assume.is_some() || expect::verdicts(&it.expect).next().is_some()
        });
        if has_verdict && self.expects_verdict() || selected.is_some() || !self.cluster.is_empty() {
            // `latest` alone could be an unrelated run if the replay does not start.
            let mut run =
                family("results".as_ref(), &recorded.workload.name, &recorded.target.name)
                    .join(recorded::LATEST);
            run.extend(selected.into_iter().flat_map(|name| [WORKLOADS, name]));
            let run = run.to_string_lossy().into_owned();
            return Some(ReportFlags::Own([vec!["report".into(), run], flags].concat()));
        }
        Some(ReportFlags::Shared(flags))
    }
}

pub(crate) fn execute(arguments: &ReportArgs) -> Exit {
    let has_options = !arguments.flags().is_empty() || arguments.cuts_per_year.is_some();
    let (run, selected) = recorded::split_workload(&arguments.run);
    let resolve = |kinds: &[Kind]| recorded::resolve(run, &arguments.results, kinds);
    let newest_run = has_options.then(|| resolve(&[Kind::Run])).filter(Result::is_ok);
    let directory =
        match newest_run.unwrap_or_else(|| resolve(&[Kind::Run, Kind::Audit, Kind::Hunt])) {
            Ok(directory) => directory,
            Err(error) => return refuse(error),
        };
    let (kind, shown) = (Kind::of(&directory).unwrap_or(Kind::Run), directory.display());
    let exit = match kind {
        Kind::Run => report_run(&directory, selected, arguments),
        _ if has_options => refuse(format!(
            "{shown} is {}. `--expect`, `--assume`, `--diverges`, `--failover`, `--applications` and \
             `--cuts-per-year` require one of the runs in it",
            if kind == Kind::Audit { "an audit" } else { "a hunt" }
        )),
        Kind::Audit => match Scorecard::read(&directory) {
            Ok(Some(card)) => audit::conclude(&card, &directory, false),
            Ok(None) => refuse(format!("{shown}: the audit has been removed")),
            Err(error) => refuse(format!("{shown}: cannot read the audit: {error}")),
        },
        Kind::Hunt => hunt::ending::report(&directory),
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

/// The options apply to the `selected` workload, or else to all.
fn report_run(directory: &Path, selected: Option<&str>, arguments: &ReportArgs) -> Exit {
    let folder = match RunFolder::open(directory) {
        Ok(folder) => folder,
        Err(error) => return refuse(format!("{}: {error}", directory.display())),
    };
    if !folder.has_history() {
        return refuse(format!("{}: nothing was recorded", folder.path().display()));
    }
    let plan =
        folder.spec().map_err(|error| refuse(format!("{}: {error}", folder.path().display())));
    let flags = plan.as_ref().ok().and_then(|it| arguments.for_replay(it, selected));
    let with_options = |mut plan: RunSpec| {
        plan.decisions.report_flags.clone_from(&flags);
        arguments.cluster.apply(&mut plan.target);
        if selected.is_some() && plan.member.as_deref() != selected {
            return Ok(plan);
        }
        // Any one verdict may match, so the recorded ones would let a run pass without the new one.
        if arguments.expects_verdict() {
            plan.workload.expect.retain(|it| matches!(it, Expectation::Limit(_)));
            plan.workload.tolerance.assume = None;
        }
        plan.workload.tolerate(&arguments.tolerance()).map_err(refuse)?;
        let added = with_registry(|_| add_expectations(&mut plan, &arguments.expect));
        if let (Err(_), Some(name), None) = (&added, &plan.member, selected) {
            say(format!(
                "splitbrain: in the workload `{name}`. DIR/workloads/NAME selects another"
            ));
        }
        added?;
        Ok(plan)
    };
    let views = plan.map(|it| it.views()).and_then(|views| {
        recorded::require_workload(&views, selected).map_err(refuse)?;
        views.into_iter().map(with_options).collect()
    });
    let views: Vec<RunSpec> = match views {
        Ok(views) => views,
        Err(exit) => return exit,
    };
    let changes_rounds =
        views[0].decisions.soak.is_some() && folder.spec().is_ok_and(|it| it.views() != views);
    let concluded = if changes_rounds {
        let apply = |round: &mut [RunSpec]| {
            round
                .iter_mut()
                .zip(&views)
                .for_each(|(own, of_run)| rounds::with_options(own, of_run));
        };
        soak::conclude(&folder, &views, Some(&apply), None)
    } else {
        conclude_views(&folder, views, None)
    };
    match concluded {
        Ok(conclusion) => {
            print_conclusion(&conclusion, arguments.cuts_per_year);
            conclusion.exit()
        }
        Err(error) => fault(format!("{}: {error:#}", folder.path().display())),
    }
}
