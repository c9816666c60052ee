//! The arguments of the commands.

mod audit;
mod hunt;
mod planning;
mod up;

use std::path::PathBuf;

pub use audit::AuditArguments;
use clap::{Args, ValueEnum};
pub use hunt::HuntArguments;
pub use planning::Planning;
use splitbrain_campaign::matrix::Part;
pub use up::{ControlArguments, InjectArguments, RevertArguments, UpArguments};

/// The arguments that `plan` and `run` share.
#[derive(Debug, Clone, Args)]
pub struct PlanArguments {
    /// Built-in workload (see `splitbrain list workloads`), workload file, or the directory of a
    /// recorded run to reproduce
    pub workload: String,
    /// Built-in target (see `splitbrain list targets`) or target file. `NAME@VERSION` selects a
    /// version [default: the workload's `target`]
    #[arg(long, short)]
    pub target: Option<String>,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Run the workload's control: the target or settings with which it should pass
    #[arg(long)]
    pub control: bool,
    /// Replace the workload's faults, for example with 'kill: leader' (see `splitbrain list
    /// faults`). If repeated, the faults are injected together. `none` removes them
    #[arg(long, value_name = "FAULT")]
    pub fault: Vec<String>,
    /// Seed for all random choices, to reproduce a schedule [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Scale the phases to this total duration, not counting `settle`
    #[arg(long, value_name = "DURATION")]
    pub time: Option<String>,
    /// Fail unless the run has this CAP verdict, such as CP, or meets this limit, such as
    /// 'writes-back<2s' (see `splitbrain list metrics`). If repeated, any verdict may match and all
    /// limits must hold
    #[arg(long, value_name = "VERDICT|LIMIT")]
    pub expect: Vec<String>,
}

#[derive(Debug, Args)]
pub struct RunArguments {
    #[command(flatten)]
    pub plan: PlanArguments,
    /// Directory for the results
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
    /// Skip the confirmation for an existing cluster
    #[arg(long)]
    pub yes: bool,
    /// Also estimate the yearly downtime caused by N such partitions
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub cuts_per_year: Option<u32>,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// Print progress as JSON lines on standard error, and no summary
    #[arg(long, hide = true)]
    pub progress_json: bool,
}

#[derive(Debug, Args)]
pub struct DemoArguments {
    /// Directory for the results
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
    /// Run all modes instead of the eight main ones
    #[arg(long, conflicts_with = "mode")]
    pub all: bool,
    /// Run only this mode (repeatable)
    #[arg(long, value_name = "MODE")]
    pub mode: Vec<String>,
    /// Number of modes to run in parallel [default: based on the CPU count]
    #[arg(long, value_name = "N")]
    pub at_once: Option<usize>,
    /// Seed for all random choices, to reproduce a schedule [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Print the table as JSON
    #[arg(long)]
    pub json: bool,
}

/// The arguments of `splitbrain matrix`.
#[derive(Debug, Args)]
#[command(after_help = MATRIX_EXIT_CODES)]
pub struct MatrixArguments {
    /// Built-in targets or target files [default: all built-in targets with a `matrix`]
    #[arg(value_name = "TARGET")]
    pub targets: Vec<String>,
    /// Directory for matrix.html, matrix.json, matrix.svg, matrix-cost.svg and the runs (in
    /// matrix/)
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
    /// Number of clusters to run in parallel; rows with `alone: true` run by themselves [default:
    /// one per CPU]
    #[arg(long, value_name = "N")]
    pub at_once: Option<usize>,
    /// Number of runs per row, each with a different seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub times: usize,
    /// Measure only this part of each row [default: all but `audit`]
    #[arg(long, value_enum, value_name = "PART")]
    pub only: Option<Part>,
    /// First seed [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    #[command(flatten)]
    pub planning: Planning,
    /// Run nothing and merge the runs and audits found under these directories
    #[arg(long, value_name = "DIR", num_args = 1..)]
    pub collect: Vec<PathBuf>,
    /// Also update the tables between the markers in this Markdown file. Only measured rows change,
    /// and only those of the named targets, if any
    #[arg(long, value_name = "FILE")]
    pub readme: Option<PathBuf>,
    /// Print the results as JSON
    #[arg(long)]
    pub json: bool,
}

const MATRIX_EXIT_CODES: &str = "\
Exit codes:
  0  every row has its expected verdict
  1  a row has a different verdict
  2  a row has no verdict

A target that cannot run on this host counts only if it was named, or with
`--collect`. Cost and isolation have no expected result: with `--only cost` or
`--only isolation`, 0 means that every row was measured and 2 that one was not.
With `--only audit`, 1 means that an audit found an unexpected verdict or
violation, and 2 that an audit is missing or incomplete.";

/// The arguments of `splitbrain compare`.
#[derive(Debug, Args)]
#[command(after_help = COMPARE_EXIT_CODES)]
pub struct CompareArguments {
    /// Run directory: results/WORKLOAD-TARGET/TIME, or `latest`
    #[arg(value_name = "RUN1")]
    pub first: PathBuf,
    /// Run directory to compare it with
    #[arg(value_name = "RUN2")]
    pub second: PathBuf,
    /// Print as JSON
    #[arg(long)]
    pub json: bool,
}

const COMPARE_EXIT_CODES: &str = "\
Exit codes:
  0  the verdicts are the same, or both runs pass and need no verdict
  1  the verdicts differ, or only one run has another failure, such as a crash
  2  a run lacks a required verdict, ended early or had an unverified fault";

/// What can be listed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Listing {
    /// Databases that can be tested
    Targets,
    /// Built-in workloads, including those that reproduce published bugs
    Workloads,
    /// Faults that can be injected: partitions, crashes, pauses and more
    Faults,
    /// Checks for runs, and consistency models for recorded histories
    Checkers,
    /// Metrics that `--expect` can limit, such as latency percentiles
    Figures,
    /// Data types that a workload can use
    Types,
}

#[derive(Debug, Args)]
pub struct InstallArguments {
    /// Built-in targets (see `splitbrain list targets`) or target files
    #[arg(required = true, value_name = "NAME")]
    pub names: Vec<String>,
    /// Print the steps without running them
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Debug, Args)]
pub struct DoctorArguments {
    /// Check the existing cluster of this target file, or of this target with `--attach` or
    /// `--compose`
    #[arg(long, short)]
    pub target: Option<String>,
    /// Print as JSON
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub struct HealArguments {
    /// Target file of the cluster, or a target with `--attach` or `--compose` [default: clean up
    /// after finished runs on this host]
    #[arg(long, short)]
    pub target: Option<String>,
}

#[derive(Debug, Args)]
pub struct ShellArguments {
    /// Node name, such as n1
    pub node: String,
    /// Run directory [default: the newest active run under results]
    #[arg(long, value_name = "DIR")]
    pub run: Option<PathBuf>,
    /// Command to run instead of a shell
    #[arg(last = true)]
    pub command: Vec<String>,
}

#[derive(Debug, Args)]
pub struct SuperviseArguments {
    /// The process is in the sandbox
    #[arg(long)]
    pub sandbox: bool,
    #[arg(last = true, required = true)]
    pub command: Vec<String>,
}
