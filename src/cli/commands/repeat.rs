//! `splitbrain run --times N`: the same run with consecutive seeds.

use std::ops::ControlFlow;
use std::path::PathBuf;

use clap::Args;

use super::loading::{planned_by, registry, request};
use super::run::RunSettings;
use super::{child_run, command, discover, fault, refuse, run, unwritable};
use crate::analysis::Status;
use crate::campaign::batch::{Batch, BatchRun};
use crate::campaign::child_runs::{ChildRun, REPEATS};
use crate::campaign::interrupt::Interrupt;
use crate::campaign::pool::{AtOnce, Pool};
use crate::campaign::rate::Rate;
use crate::cli::{RunArgs, TargetArgs};
use crate::plan::Planner;
use crate::report::terminal::{paragraph, status_lines};
use crate::spec::{RunRequest, RunSpec, expect};
use crate::store::REPORT;
use crate::support::exit::Exit;
use crate::support::screen::{Screen, say};
use crate::support::text;

/// The most runs. All are planned before the first one starts.
pub(super) const MOST_TIMES: i64 = 1000;

#[derive(Debug, Default, Args)]
pub(crate) struct RepeatOptions {
    /// Run N times with consecutive seeds, and report how many runs failed. Passes only if all pass
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MOST_TIMES))]
    #[arg(conflicts_with_all = ["show_requests", "cuts_per_year", "progress_json"])]
    pub times: Option<u16>,
    /// Number of those runs in parallel [default: as many as fit into the spare CPU and memory; 1 for an
    /// existing cluster, or with COMMAND, shell commands or a limit]
    #[arg(long, value_name = "N", requires = "times")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    at_once: Option<u16>,
}

pub(crate) fn execute(target: &TargetArgs, arguments: &RunArgs, times: u16) -> Exit {
    repeat(target, arguments, times).unwrap_or_else(|exit| exit)
}

fn repeat(target: &TargetArgs, arguments: &RunArgs, times: u16) -> Result<Exit, Exit> {
    discover::require_consent(target, arguments.run.yes)?;
    let plans = plans(target, arguments, times)?;
    let mut first = plans[0].clone();
    command::check(&first, &arguments.run.plan.workload, &arguments.options)?;
    let at_once = AtOnce::new(arguments.repeat.at_once, &first.target, is_exclusive(&first));
    let at_once = at_once.map_err(refuse)?;
    let is_attached = first.target.is_attached();
    if is_attached {
        say(format!("splitbrain: up to {times} runs follow, until one does not pass"));
    }
    let console = if first.for_hunt { None } else { command::console(&mut first)? };
    let data_dir = arguments.options.data_dir.as_deref();
    let settings = RunSettings { data_dir, ..RunSettings::of(&arguments.run, 0) };
    let (first, _) = run::approve(first, console.as_ref(), &settings)?;
    let results = &arguments.run.results;
    std::fs::create_dir_all(results).map_err(|error| refuse(unwritable(results, &error)))?;
    let runs = Vec::from_iter(plans.into_iter().map(|mut plan| {
        // The user may have answered this at the confirmation.
        plan.request.overrides.cluster.failover = first.request.overrides.cluster.failover;
        plan.target.traits.failover = first.target.traits.failover;
        ChildRun { name: format!("seed {}", plan.seed), plan, results: results.clone() }
    }));

    let interrupt = Interrupt::listen().map_err(fault)?;
    let pool =
        Pool::new(at_once, &interrupt).with_flags(child_run::flags(data_dir, console.is_some()));
    let mut progress = Progress { is_attached, ..Progress::default() };
    let batch = Batch::play(&runs, pool, |run, result| progress.ended(run, result));
    match arguments.run.json {
        true => println!("{}", serde_json::to_string_pretty(&batch).map_err(fault)?),
        false => print!("{}", summary(&batch, &first, Screen::stdout())),
    }
    Ok(batch.exit())
}

/// The first is the plan of the same command line without `--times`.
fn plans(target: &TargetArgs, arguments: &RunArgs, times: u16) -> Result<Vec<RunSpec>, Exit> {
    let (options, request) = (&arguments.options, request(target, &arguments.run.plan)?);
    let planner = Planner::new(registry(), command::given(options));
    let plan = |request: &RunRequest| -> Result<RunSpec, Exit> {
        Ok(planned_by(&planner, request, options)?.with_mode(options)?.plan)
    };
    let mut plans = vec![plan(&request)?];
    let is_recorded = super::again::recorded(&request.workload).is_some();
    for number in 1..times {
        let seed = plans[0].seed.wrapping_add(number.into());
        plans.push(match is_recorded {
            true => RunSpec { seed, ..plans[0].clone() },
            false => plan(&RunRequest { seed: Some(seed), ..request.clone() })?,
        });
    }
    Ok(plans)
}

/// Two instances of a command would share their files, and another cluster could violate a limit.
fn is_exclusive(plan: &RunSpec) -> bool {
    plan.command.is_some()
        || plan.workload.has_shell()
        || plan.workload.each().iter().any(|it| expect::limits(&it.expect).next().is_some())
}

/// Reports each run as it ends, and decides whether more may start.
#[derive(Default)]
struct Progress {
    is_attached: bool,
    consecutive_errors: usize,
}

impl Progress {
    fn ended(&mut self, run: &ChildRun, result: &BatchRun) -> ControlFlow<()> {
        let (name, status) = (&run.name, result.outcome.status);
        let detail = result.error.clone().unwrap_or_else(|| text::plain(&result.outcome.headline));
        say(format!("splitbrain: {name}: {}: {}", status.as_str(), detail.trim_end()));
        self.consecutive_errors = result.error.as_ref().map_or(0, |_| self.consecutive_errors + 1);
        // An existing cluster may not have recovered, and further faults could damage it.
        match self.consecutive_errors > REPEATS || self.is_attached && status != Status::Pass {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        }
    }
}

/// The first of the worst runs, and last the outcome of all.
fn summary(batch: &Batch, plan: &RunSpec, screen: Screen) -> String {
    let (mut lines, status) = (Vec::new(), batch.outcome.status);
    if let Some(run) = batch.runs.iter().find(|run| run.outcome.status == status) {
        if status != Status::Pass {
            let headline = format!("seed {}: {}", run.seed, run.outcome.headline);
            lines.extend(paragraph("first      ", &headline, 4, screen));
        }
        let line = |directory: &PathBuf| match run.error {
            Some(_) => format!("recording  {}", directory.display()),
            None => format!("report     {}", directory.join(REPORT).display()),
        };
        lines.extend(run.directory.iter().map(|it| text::plain(&line(it))));
    }
    let rate = Rate { failed: batch.failed, runs: batch.runs.len() };
    // A batch that stopped at its failure would overstate the rate.
    if rate.runs == batch.planned && rate.repeats().is_some() && !rate.is_reliable() {
        let advice = rate.advice() + ".";
        lines.extend(paragraph("repeats    ", &advice, 4, screen));
    }
    let headline = format!("{}: {}", plan.target.name, batch.outcome.headline);
    lines.extend(status_lines(status, 0, &headline, screen));
    text::ended(&lines)
}
