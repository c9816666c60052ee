//! The arguments of the commands, with one struct for each. The order of the fields is that of `--help`.
//!
//! A command that describes `--target` in its own words declares the flag itself, and has a method `target`.

mod audit;
mod hunt;
mod planning;
mod run;
mod up;

use std::path::PathBuf;

pub(crate) use audit::AuditArgs;
use clap::Args;
pub(crate) use hunt::HuntArgs;
pub(crate) use planning::Planning;
pub(crate) use run::{PlanArgs, RunArgs, RunOptions, WorkloadOptions};
use splitbrain_campaign::matrix::Part;
use splitbrain_spec::FailoverFlags;
pub(crate) use up::{ControlArgs, InjectArgs, RevertArgs, UpArgs};

use super::options::RequestsOption;
use super::{TargetArgs, TargetSource};

#[derive(Debug, Args)]
pub(crate) struct DemoArgs {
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

#[derive(Debug, Args)]
#[command(after_help = MATRIX_EXIT_CODES)]
pub(crate) struct MatrixArgs {
    /// Built-in targets or target files [default: all built-in targets with a `matrix`]
    #[arg(value_name = "TARGET")]
    pub targets: Vec<String>,
    /// Directory for matrix.html, matrix.json and the runs (in matrix/)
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
    /// Also store the measured rows in NAME.matrix.json, and render them between the markers of this
    /// Markdown file, NAME.md
    #[arg(long, value_name = "FILE")]
    pub readme: Option<PathBuf>,
    /// Print the results as JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub target: TargetArgs,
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

#[derive(Debug, Args)]
#[command(after_help = COMPARE_EXIT_CODES)]
pub(crate) struct CompareArgs {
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
  0  both runs pass, and have the same verdict or need none
  1  the verdicts differ, the second run fails, or it passes and the first fails
  2  a run lacks a required verdict, ended early or had an unverified fault";

#[derive(Debug, Args)]
pub(crate) struct InstallArgs {
    /// Built-in targets (see `splitbrain list targets`) or target files
    #[arg(required = true, value_name = "NAME")]
    pub names: Vec<String>,
    /// Print the steps without running them
    #[arg(long)]
    pub dry_run: bool,
    #[command(flatten)]
    pub target: TargetArgs,
}

#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    /// Check the existing cluster of this target file, or of this target with `--attach` or
    /// `--compose`
    #[arg(long, short)]
    pub target: Option<String>,
    /// Print as JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub cluster: FailoverFlags,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    #[command(flatten)]
    pub source: TargetSource,
}

impl DoctorArgs {
    pub fn target(&self) -> TargetArgs {
        TargetArgs::new(&self.target, &self.set, &self.source)
    }
}

#[derive(Debug, Args)]
pub(crate) struct DriverTestArgs {
    /// Built-in target or target file
    #[arg(value_name = "TARGET", conflicts_with = "target")]
    #[arg(required_unless_present_any = ["target", "source", "attach"])]
    pub name: Option<String>,
    #[command(flatten)]
    pub target: TargetArgs,
    /// Print as JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub requests: RequestsOption,
}

#[derive(Debug, Args)]
#[command(after_help = COST_EXIT_CODES)]
pub(crate) struct CostArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    /// Measure client latency percentiles with the nodes in these regions instead, for example
    /// frankfurt,virginia,tokyo
    #[arg(long, value_name = "REGION,REGION", value_delimiter = ',')]
    pub regions: Vec<String>,
    /// Seed for all random choices [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Directory for the results
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

const COST_EXIT_CODES: &str = "\
Exit codes:
  0  the cost was measured
  1  the run failed, for example because a node crashed
  2  the cost could not be determined";

#[derive(Debug, Args)]
pub(crate) struct ShellArgs {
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
pub(crate) struct SuperviseArgs {
    /// The process is in the sandbox
    #[arg(long)]
    pub sandbox: bool,
    #[arg(last = true, required = true)]
    pub command: Vec<String>,
}
