//! The arguments of `splitbrain run` and `splitbrain plan`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use splitbrain_spec::Assumed;
use splitbrain_support::duration;

use crate::cli::commands::suite::{MoreWorkloads, RepeatOptions};
use crate::cli::options::{
    DirectoryOption, OverrideOptions, RequestsOption, ToleranceOptions, timeout,
};
use crate::cli::{TargetArgs, TargetSource};

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    pub plan: WorkloadOptions,
    /// Directory for the results
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
    /// Skip the confirmation for an existing cluster
    #[arg(long)]
    pub yes: bool,
    /// Also estimate the yearly downtime caused by N such partitions
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub cuts_per_year: Option<u32>,
    /// If the run fails, find its cause as `splitbrain explain` does
    #[arg(long, conflicts_with = "soak")]
    pub explain: bool,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub more: MoreWorkloads,
    #[command(flatten)]
    pub options: RunOptions,
    #[command(flatten)]
    pub requests: RequestsOption,
    #[command(flatten)]
    pub repeat: RepeatOptions,
}

impl RunArgs {
    pub fn target(&self) -> TargetArgs {
        TargetArgs::new(&self.plan.target, &self.plan.set, &self.options.source)
    }
}

#[derive(Debug, Args)]
pub(crate) struct PlanArgs {
    #[command(flatten)]
    pub plan: WorkloadOptions,
    #[command(flatten)]
    pub more: MoreWorkloads,
    /// Also print the firewall rules, and the commands that run as root on an existing cluster
    #[arg(long)]
    pub rules: bool,
    /// Also print the commands that start and probe the nodes, with their files and environment
    #[arg(long)]
    pub commands: bool,
    #[command(flatten)]
    pub options: RunOptions,
}

impl PlanArgs {
    pub fn target(&self) -> TargetArgs {
        TargetArgs::new(&self.plan.target, &self.plan.set, &self.options.source)
    }
}

#[derive(Debug, Clone, Args)]
pub(crate) struct WorkloadOptions {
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

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct RunOptions {
    #[command(flatten)]
    pub source: TargetSource,
    #[command(flatten)]
    pub overrides: OverrideOptions,
    /// Repeat the schedule on one cluster for this long, in rounds that are checked while the run continues
    #[arg(long, value_name = "DURATION", value_parser = timeout, conflicts_with = "for_hunt")]
    pub soak: Option<Duration>,
    /// Divide a longer schedule into rounds of about this time [default: 5m, or 250,000 operations]
    #[arg(long, value_name = "DURATION", value_parser = timeout, requires = "soak")]
    pub round: Option<Duration>,
    /// Excuse what this verdict implies (AP, mixed or neither), without requiring it
    #[arg(long, value_name = "VERDICT")]
    pub assume: Option<Assumed>,
    /// No effect: the verdict of --expect always replaces the recorded one
    #[arg(long)]
    pub replace_verdict: bool,
    #[command(flatten)]
    pub tolerance: ToleranceOptions,
    /// Stop at the first violation of a consistency check or when COMMAND fails, heal, and check the
    /// history so far
    #[arg(long)]
    pub fail_fast: bool,
    /// Run as `hunt` does: compare the replicas after each episode, and stop if the cluster does not recover
    #[arg(long)]
    pub for_hunt: bool,
    /// Keep the data of the sandbox's nodes under this directory instead of in memory. It is deleted
    /// after the run
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// Let the `shell` commands and `code` of a recorded run execute
    #[arg(long)]
    pub allow_shell: bool,
    /// Time limit of the command, from its start [default: until 60s after the schedule,
    /// or 5m with --after-recovery]
    #[arg(long, value_name = "DURATION", value_parser = timeout, requires = "command")]
    pub command_timeout: Option<Duration>,
    /// Run the command before the faults and after each recovery, instead of during the faults. For
    /// an ordinary test suite, which expects every service to be up
    #[arg(long, requires = "command")]
    pub after_recovery: bool,
    #[command(flatten)]
    pub directory: DirectoryOption,
    /// Prepare for this fault, which the command may `inject` (repeatable). Required for faults of links,
    /// disks and clocks, and on an existing cluster for every kind that the workload lacks
    #[arg(long, value_name = "FAULT", requires = "command", conflicts_with = "after_recovery")]
    pub allow: Vec<String>,
    /// Run this command while the faults are injected. Its exit status is a check. It finds the nodes
    /// in $SPLITBRAIN_ADDRESSES, and the file $SPLITBRAIN_DONE exists once the schedule is over
    #[arg(last = true, value_name = "COMMAND")]
    pub command: Vec<String>,
}

impl RunOptions {
    pub fn overrides(&self) -> OverrideOptions {
        let mut overrides = self.overrides.clone();
        overrides.workload.soak = self.soak.map(duration::format);
        overrides.workload.round = self.round.map(duration::format);
        overrides
    }
}
