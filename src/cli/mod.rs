//! The command line. One declaration gives the parser, the defaults, `--help` and the man pages.

mod audit;
mod check;
pub mod commands;
mod cost;
mod dispatch;
mod hunt;
mod line;
mod planning;
mod run;
mod source;
mod up;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};

use crate::campaign::matrix::Part;
#[doc(hidden)]
pub use crate::compat::cli::Cli;
use crate::plan::Kind;
use crate::support::duration;
pub use audit::AuditArguments;
pub use check::CheckArguments;
pub use cost::CostArguments;
pub use hunt::{HuntArguments, HuntOptions};
pub(crate) use line::parse;
pub use line::{AnyCommand, CommandLine};
pub use planning::Planning;
pub use run::{BasicCommand, RunOptions, SuperviseArguments};
pub use source::{ExistingCluster, TargetSource};
pub use up::{ControlArguments, InjectArguments, RevertArguments, UpArguments};

// Released as an exhaustive enum. New commands go into `AnyCommand`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Compare replication designs under partitions; no database is needed
    ///
    /// Runs the built-in reference cluster in eight of its modes (all with `--all`), prints a table
    /// of their CAP verdicts and writes an HTML report.
    Demo(DemoArguments),
    /// Run a workload against a target, inject faults and check the results
    ///
    /// To reproduce an earlier run, pass its directory instead of a workload.
    Run(RunArguments),
    /// Test many targets and settings, and compare the results with their claims
    ///
    /// Each row gets a run with partitions, and a run without them that measures the latency cost
    /// of consistency. Rows that already have a verdict are skipped, so the command can be
    /// interrupted and resumed. A run without a verdict is retried twice.
    Matrix(MatrixArguments),
    /// Measure the latency cost of consistency, in round trips per operation
    ///
    /// Adds delay between the nodes in steps while clients read and write at every node. No
    /// partition is injected.
    Cost(CostArguments),
    /// Search for a fault schedule that fails, then shrink it
    ///
    /// Results go to DIR/hunt: every run, and found.yaml, a workload that reproduces the failure.
    Hunt(HuntArguments),
    /// Check a history recorded by splitbrain, Jepsen, Elle or Porcupine
    Check(CheckArguments),
    /// Check a recorded run again and regenerate its reports
    ///
    /// For the directory of an audit, prints its scorecard again.
    Report(ReportArguments),
    /// Show the differences between two recorded runs
    ///
    /// Both runs are checked again, so that the same rules apply to them. Their directories are not
    /// modified.
    Compare(CompareArguments),
    /// Print the timeline and firewall rules of a run without starting it
    Plan(PlanArguments),
    /// List targets, workloads, faults, checkers, metrics or data types
    List(ListArguments),
    /// Print the JSON schema of workload or target files
    Schema {
        /// Kind of file
        #[arg(value_enum)]
        kind: Kind,
    },
    /// Manage the software that targets require
    Targets {
        #[command(subcommand)]
        command: TargetsCommand,
    },
    /// Check prerequisites on this host or an existing cluster and suggest fixes
    Doctor(DoctorArguments),
    /// Verify that a target's driver reports operation outcomes correctly
    DriverTest(DriverTestArguments),
    /// Remove firewall rules and other state that a run left on an existing cluster
    Heal(HealArguments),
    /// Open a shell or run a command in a node's namespaces during a run
    Shell(ShellArguments),
    /// Run one node of the reference cluster
    #[command(hide = true)]
    ReferenceNode(splitbrain_targets::reference::Arguments),
    /// Add or remove a member of the reference cluster
    #[command(hide = true)]
    ReferenceMember(splitbrain_targets::reference::MemberArguments),
    /// Serve a node's FUSE file system
    #[command(hide = true)]
    Disk { folder: PathBuf, behind: PathBuf },
    /// Print the wall clock's offset from the host's, in nanoseconds
    #[command(hide = true)]
    Clock,
    /// Allocate memory and hold it until killed
    #[command(hide = true)]
    TakeMemory { bytes: usize },
    /// Remove splitbrain's marks from connections to these ports
    #[command(hide = true)]
    Unmark { ports: Vec<u16> },
    /// At the end of standard input, delete the keys it listed from the run's cluster
    #[command(hide = true)]
    Sweep { run: PathBuf },
}

/// The arguments that `plan` and `run` share.
#[derive(Debug, Clone, Args)]
pub struct PlanArguments {
    /// Built-in workload (see `splitbrain list workloads`), workload file, or the directory of a
    /// recorded run to reproduce
    pub workload: String,
    /// Built-in target (see `splitbrain list targets`) or target file [default: the workload's
    /// `target`]
    #[arg(long, short)]
    pub target: Option<String>,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Run the workload's control: the target or settings with which it should pass
    #[arg(long)]
    pub control: bool,
    /// Replace the workload's faults, for example with 'kill: primary' (see `splitbrain list
    /// faults`). If repeated, the faults are injected together
    #[arg(long, value_name = "FAULT")]
    pub fault: Vec<String>,
    /// Seed for all random choices, to reproduce a schedule [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Scale the phases to this total duration, not counting `settle`
    #[arg(long, value_name = "DURATION")]
    pub time: Option<String>,
    /// Fail unless the run has this CAP verdict, such as CP, or meets this limit, such as
    /// 'writes-back<2s' (see `splitbrain list figures`). If repeated, any verdict may match and all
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
    /// Skip the confirmation before the first run on an existing cluster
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
    /// and only those of the named targets, if any. If maps.json exists beside the file, the maps there
    /// are redrawn too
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

#[derive(Debug, Args)]
pub struct ReportArguments {
    /// Run directory: results/WORKLOAD-TARGET/TIME, or `latest`
    pub run: PathBuf,
    /// Also require this CAP verdict or limit, in addition to the run's own (repeatable)
    #[arg(long, value_name = "VERDICT|LIMIT")]
    pub expect: Vec<String>,
    /// Also estimate the yearly downtime caused by N such partitions
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub cuts_per_year: Option<u32>,
}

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
  0  the verdicts are the same
  1  the verdicts differ
  2  a run has no verdict";

#[derive(Debug, Args)]
pub struct ListArguments {
    /// What to list
    #[arg(value_enum)]
    pub what: Listing,
    /// Print as JSON
    #[arg(long)]
    pub json: bool,
}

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

#[derive(Debug, Subcommand)]
pub enum TargetsCommand {
    /// Install the software that targets require
    ///
    /// Debian packages are installed as root. Everything else goes into your user's cache
    /// directory.
    Install(InstallArguments),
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
pub struct DriverTestArguments {
    /// Built-in target or target file
    pub target: String,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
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

/// Parses a duration argument.
fn duration(text: &str) -> Result<Duration, String> {
    duration::parse(text).map_err(|error| format!("{error}; expected {}", error.accepted()))
}
