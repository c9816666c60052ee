//! `splitbrain run` with several workload files, a directory of them, or `--times`.

mod planning;

use std::path::Path;
use std::time::Instant;

use clap::Args;
use planning::Test;
pub(crate) use planning::plan;
use splitbrain_campaign::batch::{Batch, Job};
use splitbrain_campaign::child_runs::ChildRun;
use splitbrain_campaign::interrupt::Interrupt;
use splitbrain_campaign::load::load;
use splitbrain_campaign::pool::{AtOnce, Pool};
use splitbrain_campaign::recorded::Kind;
use splitbrain_campaign::suite::files::{Files, file_or_directory, is_suite_directory};
use splitbrain_campaign::suite::{reports, result, summary};
use splitbrain_plan::stored_secrets;
use splitbrain_report::result::TestResult;
use splitbrain_report::terminal::frame::Frame;
use splitbrain_spec::RunSpec;
use splitbrain_spec::workload::expect;
use splitbrain_spec::workload::expect::{Limit, Quantity};
use splitbrain_store::private;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Detail, say};
use splitbrain_support::text;

use super::internal::child_run;
use super::run::RunSettings;
use super::{harness_error, refuse, run, unwritable};
use crate::cli::RunArgs;
use crate::cli::prepare::loading::registry;
use crate::cli::prepare::{command, discover};

/// The most runs of a workload. All are planned before the first one starts.
pub(super) const MOST_TIMES: i64 = 1000;

#[derive(Debug, Default, Args)]
pub(crate) struct MoreWorkloads {
    /// More workload files or directories. Several files, or a directory of them, run as a suite
    #[arg(value_name = MoreWorkloads::NAME, value_parser = file_or_directory)]
    more: Vec<String>,
}

impl MoreWorkloads {
    pub const NAME: &str = "MORE";

    pub fn is_suite(&self, first: &str) -> bool {
        !self.more.is_empty() || is_suite_directory(first)
    }

    fn find(&self, first: &str, results: &Path) -> Result<Files, Exit> {
        let arguments = [first].into_iter().chain(self.more.iter().map(String::as_str));
        Files::find(&Vec::from_iter(arguments), results, &registry()).map_err(refuse)
    }
}

#[derive(Debug, Default, Args)]
pub(crate) struct RepeatOptions {
    /// Run each workload N times with consecutive seeds. Passes only if all runs pass
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MOST_TIMES))]
    times: Option<u16>,
    /// Number of parallel runs of a suite or of --times [default: as many as fit into the spare CPU and
    /// memory; a run with an existing cluster, a command, shell commands or a timing limit runs alone]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    at_once: Option<u16>,
}

/// `None` if the arguments ask for a single run.
pub(crate) fn execute(arguments: &RunArgs) -> Option<Exit> {
    if arguments.repeat.times.is_some() || arguments.more.is_suite(&arguments.plan.workload) {
        return Some(play(arguments).unwrap_or_else(|exit| exit));
    }
    let error = "`--at-once` requires several workloads or `--times`. Remove it";
    arguments.repeat.at_once.map(|_| refuse(error))
}

fn play(arguments: &RunArgs) -> Result<Exit, Exit> {
    let RunArgs { plan, results, more, options, repeat, .. } = arguments;
    let target = &arguments.target();
    let unwritten = |error: std::io::Error| refuse(unwritable(results, &error));
    let directory = results.join(reports::DIRECTORY);
    reports::remove(&directory).map_err(unwritten)?;
    reject_flags_of_single_runs(arguments)?;
    discover::require_consent(target, arguments.yes)?;
    let files = more.find(&plan.workload, results)?;
    let mut tests = planning::tests(target, plan, options, &files, repeat.times)?;
    for plan in tests.iter_mut().flat_map(|it| &mut it.plans) {
        stored_secrets::restore(plan, &registry()).map_err(refuse)?;
    }
    for test in &tests {
        AtOnce::new(repeat.at_once, &test.plans[0].target, false).map_err(refuse)?;
    }
    let jobs = approve(tests, arguments)?;
    private::create_parents(&directory).map_err(unwritten)?;

    let interrupt = Interrupt::listen().map_err(harness_error)?;
    let at_once = repeat.at_once.map_or(AtOnce::Auto, |count| AtOnce::Exactly(count.into()));
    let pool =
        Pool::new(at_once, &interrupt).with_flags(child_run::flags(options.data_dir.as_deref()));
    let (started, mut ended) = (Instant::now(), 0);
    let mut batch = Batch::play(&jobs, pool, |job, result| {
        ended += 1;
        let status = match &result.error {
            // Without a summary, nothing else shows the error to a person.
            Some(error) if arguments.json => error.trim_end(),
            Some(_) => "error",
            None if result.is_known_failure() => "known failure",
            None => result.outcome.status.as_str(),
        };
        if Detail::current() > Detail::Quiet {
            say(format!("splitbrain: [{ended}/{}] {}: {status}", jobs.len(), job.run.name));
        }
    });
    batch.skipped = files.left_out();
    let mut suite = result::of_suite(&jobs, &batch, started.elapsed());
    suite.own_notes.extend(files.notes());
    let json = reports::json(&batch, &suite).map_err(harness_error)?;
    let page = reports::store(&directory, &json, &suite);
    match arguments.json {
        true => print!("{json}"),
        false => print!("{}", summary::printout(Frame::stdout(&suite), page.as_deref().ok())),
    }
    Ok(exit(&suite, results, page.err()))
}

/// `splitbrain report` for the directory of a suite.
pub(super) fn reopen(directory: &Path, json: bool) -> Exit {
    let suite = match load(Kind::Suite, directory) {
        Ok(suite) => suite,
        Err(error) => {
            return refuse(format!("{}: cannot read the suite: {error}", directory.display()));
        }
    };
    let page = reports::render(directory, &suite);
    match json.then(|| std::fs::read_to_string(directory.join(reports::SUITE))) {
        Some(Ok(stored)) => print!("{stored}"),
        Some(Err(error)) => return harness_error(error),
        None => print!("{}", summary::printout(Frame::stdout(&suite), page.as_deref().ok())),
    }
    exit(&suite, directory, page.err())
}

/// Missing files are a harness error, unless a run failed.
fn exit(suite: &TestResult, results: &Path, unwritten: Option<std::io::Error>) -> Exit {
    let error = unwritten.map(|it| harness_error(unwritable(results, &it)));
    error.filter(|_| suite.exit() != Exit::Invalid).unwrap_or(suite.exit())
}

fn reject_flags_of_single_runs(arguments: &RunArgs) -> Result<(), Exit> {
    let flags = [
        ("`--show-requests`", arguments.requests.show_requests),
        ("`--explain`", arguments.explain),
        ("`--cuts-per-year`", arguments.cuts_per_year.is_some()),
    ];
    match &Vec::from_iter(flags.iter().filter(|it| it.1).map(|it| it.0))[..] {
        [] => Ok(()),
        given => Err(refuse(format!(
            "only a single run supports {}. Name one workload, without `--times`",
            text::list(given)
        ))),
    }
}

/// Checks the host for every test, and then prints their warnings and asks for consent.
fn approve(tests: Vec<Test>, arguments: &RunArgs) -> Result<Vec<Job>, Exit> {
    let RunArgs { options, repeat, .. } = arguments;
    let settings = RunSettings::of(arguments, 0);
    let is_several = tests.len() > 1;
    let mut reported = Vec::new();
    let prepared = planning::all_valid(tests.iter().map(|test| {
        let mut prepare = || -> Result<_, Exit> {
            let mut first = test.plans[0].clone();
            command::check(&first, &test.path, options)?;
            let console = command::console(&mut first)?;
            match run::prepare(&mut first, console.as_ref(), options.data_dir.as_deref()) {
                Ok(_) => Ok((first, console)),
                // Many workloads may lack the same database.
                Err(error) if reported.contains(&error) => Err(Exit::BadArguments),
                Err(error) => {
                    reported.push(error.clone());
                    Err(refuse(error))
                }
            }
        };
        (test.path.as_str(), prepare())
    }))?;
    let plans = tests.iter().flat_map(|test| &test.plans);
    if let count @ 2.. = plans.filter(|plan| plan.target.is_attached()).count() {
        say(format!(
            "splitbrain: up to {count} runs on existing clusters follow, until one does not pass"
        ));
    }
    let mut jobs = Vec::new();
    for (Test { path, name, plans, has_drawn_seed }, (first, console)) in
        tests.into_iter().zip(prepared)
    {
        let first =
            run::announce(first, console.as_ref(), &settings, is_several.then_some(&*name))?;
        for (number, mut plan) in (1..).zip(plans) {
            // The user may have answered this at the confirmation.
            plan.request.target.clone_from(&first.request.target);
            plan.request.overrides.cluster.failover = first.request.overrides.cluster.failover;
            plan.target.traits.failover = first.target.traits.failover;
            let label = match repeat.times {
                Some(_) => format!("{name}, seed {}", plan.seed),
                None => name.clone(),
            };
            jobs.push(Job {
                workload: path.clone(),
                name: name.clone(),
                stable_name: if has_drawn_seed {
                    format!("{name}, run {number}")
                } else {
                    label.clone()
                },
                is_exclusive: repeat.at_once.is_none() && is_exclusive(&plan),
                run: ChildRun { name: label, plan, results: settings.results.into() },
            });
        }
    }
    Ok(jobs)
}

/// Two commands could share files, and another cluster could make the run violate a limit.
fn is_exclusive(plan: &RunSpec) -> bool {
    plan.target.is_attached()
        || plan.command.is_some()
        || plan.workload.has_shell()
        || plan.workload.each().iter().any(|it| expect::limits(&it.expect).any(depends_on_speed))
}

/// A busy host also causes timeouts, elections and stale reads.
fn depends_on_speed(limit: &Limit) -> bool {
    !matches!(limit.figure.quantity, Quantity::Lost | Quantity::MadeUp)
}
