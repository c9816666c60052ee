//! The arguments of the commands that take more than their released struct has.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::PossibleValuesParser;
use splitbrain_campaign::hunt::families;
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{
    Assumed, ConsentFlags, Diverges, FailoverFlags, Overrides, RunRequest, Tolerance,
};

use super::commands::suite::{MoreWorkloads, RepeatOptions};
use super::{
    DoctorArguments, HuntArguments, PlanArguments, RunArguments, TargetArgs, TargetSource,
    UpArguments,
};

// Comments on these structs are not doc comments: clap would make them the description of the command.

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    pub run: RunArguments,
    #[command(flatten)]
    pub more: MoreWorkloads,
    #[command(flatten)]
    pub options: RunOptions,
    #[command(flatten)]
    pub requests: RequestsOption,
    #[command(flatten)]
    pub repeat: RepeatOptions,
}

#[derive(Debug, Default, Args)]
pub(crate) struct RequestsOption {
    /// Print every request of the clients and its response on standard error, with secrets masked
    #[arg(long)]
    pub show_requests: bool,
}

#[derive(Debug, Args)]
pub(crate) struct PlanArgs {
    #[command(flatten)]
    pub plan: PlanArguments,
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

#[derive(Debug, Clone, Default, Args)]
pub struct RunOptions {
    #[command(flatten)]
    pub source: TargetSource,
    // `overrides` declares these two flags. The released fields come first, and take their values.
    /// `--node-count`.
    #[arg(from_global)]
    pub node_count: Option<u8>,
    /// `--latency`.
    #[arg(from_global)]
    pub latency: Option<String>,
    #[command(flatten)]
    pub(crate) overrides: OverrideOptions,
    /// Repeat the schedule on one cluster for this long, in rounds that are checked while the run continues
    #[arg(long, value_name = "DURATION", value_parser = timeout, conflicts_with = "for_hunt")]
    pub(crate) soak: Option<Duration>,
    /// Divide a longer schedule into rounds of about this time [default: 5m, or 250,000 operations]
    #[arg(long, value_name = "DURATION", value_parser = timeout, requires = "soak")]
    pub(crate) round: Option<Duration>,
    /// Excuse what this verdict implies (AP, mixed or neither), without requiring it
    #[arg(long, value_name = "VERDICT")]
    pub(crate) assume: Option<Assumed>,
    /// No effect: the verdict of --expect always replaces the recorded one
    #[arg(long)]
    pub(crate) replace_verdict: bool,
    #[command(flatten)]
    pub(crate) tolerance: ToleranceOptions,
    /// Stop at the first violation of a consistency check or when COMMAND fails, heal, and check the
    /// history so far
    #[arg(long)]
    pub fail_fast: bool,
    /// Run as `hunt` does: compare the replicas after each episode, and stop if the cluster does not recover
    #[arg(long)]
    pub(crate) for_hunt: bool,
    /// Keep the data of the sandbox's nodes under this directory instead of in memory. It is deleted
    /// after the run
    #[arg(long, value_name = "DIR")]
    pub(crate) data_dir: Option<PathBuf>,
    /// Let the `shell` commands and `code` of a recorded run execute
    #[arg(long)]
    pub(crate) allow_shell: bool,
    /// Time limit of the command, from its start [default: until 60s after the schedule,
    /// or 5m with --after-recovery]
    #[arg(long, value_name = "DURATION", value_parser = timeout, requires = "command")]
    pub command_timeout: Option<Duration>,
    /// Run the command before the faults and after each recovery, instead of during the faults. For
    /// an ordinary test suite, which expects every service to be up
    #[arg(long, requires = "command")]
    pub(crate) after_recovery: bool,
    #[command(flatten)]
    pub(crate) directory: DirectoryOption,
    /// Prepare for this fault, which the command may `inject` (repeatable). Required for faults of links,
    /// disks and clocks, and on an existing cluster for every kind that the workload lacks
    #[arg(long, value_name = "FAULT", requires = "command", conflicts_with = "after_recovery")]
    pub(crate) allow: Vec<String>,
    /// Run this command while the faults are injected. Its exit status is a check. It finds the nodes
    /// in $SPLITBRAIN_ADDRESSES, and the file $SPLITBRAIN_DONE exists once the schedule is over
    #[arg(last = true, value_name = "COMMAND")]
    pub command: Vec<String>,
}

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct OverrideOptions {
    /// Number of nodes, as with `--set n=N`. The IDs of a Maelstrom program then start at n0
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=25))]
    node_count: Option<u8>,
    #[command(flatten)]
    workload: Overrides,
}

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct ToleranceOptions {
    /// Replicas may stay different by design: always, or after the faults in `--diverges=kill,power-cut`.
    /// `--diverges=false` overrides the target
    #[arg(long, value_name = "FAULTS", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    diverges: Option<Diverges>,
    /// The store may lose acknowledged writes. To allow only some, use a limit such as `--expect 'lost<500'`
    #[arg(long, value_name = "true|false", num_args = 0..=1, require_equals = true, default_missing_value = "true", hide_possible_values = true)]
    loses: Option<bool>,
}

impl ToleranceOptions {
    pub fn flags(&self) -> Tolerance {
        Tolerance { diverges: self.diverges.clone(), loses: self.loses, assume: None }
    }
}

impl OverrideOptions {
    /// The request must have its target and settings.
    pub fn apply(&self, request: &mut RunRequest) {
        request.overrides = self.workload.clone();
        if let Some(count) = self.node_count {
            splitbrain_plan::set_node_count(request, count);
        }
    }
}

#[derive(Debug, Clone, Default, Args)]
pub struct CommandOptions {
    /// Time limit of the command in each run, from its start [default: until 60s after the schedule,
    /// or 5m with --after-recovery]
    #[arg(long, value_name = "DURATION", value_parser = timeout, requires = "command")]
    pub command_timeout: Option<Duration>,
    /// Run the command before the faults and after each recovery, instead of during the faults. For
    /// an ordinary test suite, which expects every service to be up
    #[arg(long, requires = "command")]
    pub(crate) after_recovery: bool,
    #[command(flatten)]
    pub(crate) directory: DirectoryOption,
    /// Run this test during each schedule, as `run` does. It must pass without faults, and should
    /// continue until the file $SPLITBRAIN_DONE exists
    #[arg(last = true, value_name = "COMMAND")]
    pub command: Vec<String>,
}

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct DirectoryOption {
    /// Working directory of the command [default: the current one]
    #[arg(long, value_name = "DIR", value_parser = directory, requires = "command")]
    pub command_dir: Option<PathBuf>,
}

fn directory(text: &str) -> Result<PathBuf, &'static str> {
    std::fs::canonicalize(text).ok().filter(|it| it.is_dir()).ok_or("no such directory")
}

impl RunOptions {
    pub(crate) fn overrides(&self) -> OverrideOptions {
        let [soak, round] =
            [self.soak, self.round].map(|it| it.map(splitbrain_support::duration::format));
        let workload = Overrides {
            soak,
            round,
            latency: self.latency.clone(),
            ..self.overrides.workload.clone()
        };
        OverrideOptions { node_count: self.node_count, workload }
    }
}

impl CommandOptions {
    pub(crate) fn given(&self) -> Option<UserCommand> {
        let command = UserCommand::new(&self.command, self.command_timeout)?;
        let directory = self.directory.command_dir.clone();
        Some(UserCommand { after_recovery: self.after_recovery, directory, ..command })
    }
}

fn timeout(text: &str) -> Result<Duration, String> {
    Some(super::duration(text)?).filter(|it| !it.is_zero()).ok_or("must not be zero".into())
}

#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    pub doctor: DoctorArguments,
    #[command(flatten)]
    pub cluster: FailoverFlags,
}

#[derive(Debug, Args)]
pub(crate) struct UpArgs {
    #[command(flatten)]
    pub up: UpArguments,
    #[command(flatten)]
    pub options: UpOptions,
}

#[derive(Debug, Default, Args)]
pub(crate) struct UpOptions {
    #[command(flatten)]
    pub requests: RequestsOption,
    #[command(flatten)]
    pub consent: ConsentFlags,
    #[command(flatten)]
    pub cluster: FailoverFlags,
    /// IPv4 address on which the live page listens. In a container, use 0.0.0.0 and publish the port on
    /// the host's loopback [default: 127.0.0.1]
    #[arg(long, requires = "web", value_name = "ADDRESS")]
    pub web_listen: Option<Ipv4Addr>,
    /// Time limit of the command [default: 1h]
    #[arg(long, value_name = "DURATION", value_parser = timeout, requires = "command")]
    pub command_timeout: Option<Duration>,
    /// Run this test, which calls `inject` and `revert` itself, and end when it exits. Its exit status
    /// is a check, as in `run`
    #[arg(last = true, value_name = "COMMAND", conflicts_with_all = ["web", "port"])]
    pub command: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct HuntArgs {
    #[command(flatten)]
    pub hunt: HuntArguments,
    #[command(flatten)]
    pub options: HuntOptions,
}

#[derive(Debug, Clone, Default, Args)]
pub struct HuntOptions {
    #[command(flatten)]
    pub(crate) overrides: OverrideOptions,
    /// Do not report what this CAP verdict implies, such as the stale reads of AP, or add this limit
    /// (repeatable)
    #[arg(long, value_name = "VERDICT|LIMIT")]
    pub(crate) expect: Vec<String>,
    #[command(flatten)]
    pub(crate) tolerance: ToleranceOptions,
    /// Search for the whole time instead of stopping at the first finding, and group the failures
    /// by symptom and trigger
    #[arg(long)]
    pub keep_going: bool,
    /// Keep each failing schedule as it is
    #[arg(long)]
    pub no_shrink: bool,
    /// Number of clusters to run in parallel [default: as many as fit into the spare CPU and memory;
    /// 1 for an existing cluster, with COMMAND or with the workload's `expect` or a limit]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub at_once: Option<u16>,
    /// Do not draw these faults (repeatable)
    #[arg(
        long,
        value_name = "FAULT",
        value_delimiter = ',',
        value_parser = PossibleValuesParser::new(families(true).map(|family| family.name))
    )]
    pub exclude: Vec<String>,
    /// Print hunt.json instead of the summary
    #[arg(long, conflicts_with_all = ["collect", "plan"])]
    pub(crate) json: bool,
    /// Skip the confirmation on an existing cluster
    #[arg(long)]
    pub yes: bool,
    #[command(flatten)]
    pub command: CommandOptions,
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
