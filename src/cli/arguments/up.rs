//! The arguments of `up` and of the commands that control it.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use splitbrain_spec::{ConsentFlags, FailoverFlags, StartFlags};

use crate::cli::options::{RequestsOption, timeout};
use crate::cli::{TargetArgs, TargetSource};

#[derive(Debug, Args)]
pub(crate) struct UpArgs {
    /// Built-in workload or workload file for the clients; its faults are ignored [default: a light
    /// register workload]
    pub workload: Option<String>,
    /// Built-in target (see `splitbrain list targets`) or target file. `NAME@VERSION` selects a
    /// version [default: the workload's `target`, or reference]
    #[arg(long, short)]
    pub target: Option<String>,
    #[command(flatten)]
    pub source: TargetSource,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Forward this and the following loopback ports to the nodes [default: the published ports of
    /// services, or free ones]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    pub port: Option<u16>,
    /// Serve a live page on loopback: inject faults by clicking, read and write keys, and see stale
    /// reads as they happen
    #[arg(long)]
    pub web: bool,
    /// Port of the live page [default: a free port]
    #[arg(long, requires = "web", value_name = "PORT")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    pub web_port: Option<u16>,
    /// Also prepare for this fault (repeatable): memory pressure, a restart with other settings, or
    /// a kill on an existing cluster
    #[arg(long, value_name = "FAULT")]
    pub allow: Vec<String>,
    /// Do not simulate disks and clocks. Servers run faster, but power cuts, disk faults and clock
    /// skew are not available. On an existing cluster, do not prepare for link faults
    #[arg(long)]
    pub native: bool,
    /// Seed for all random choices [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Directory for the results
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
    /// Skip the confirmation for an existing cluster
    #[arg(long)]
    pub yes: bool,
    /// Print the status as one line of JSON when the cluster is ready, and the result as JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub requests: RequestsOption,
    #[command(flatten)]
    pub consent: ConsentFlags,
    #[command(flatten)]
    pub cluster: FailoverFlags,
    #[command(flatten)]
    pub processes: StartFlags,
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

impl UpArgs {
    pub fn target(&self) -> TargetArgs {
        TargetArgs::new(&self.target, &self.set, &self.source)
    }
}

/// Which `splitbrain up` a command controls, and how it prints.
#[derive(Debug, Args)]
pub(crate) struct ControlArgs {
    /// Run directory, or a results directory to search [default: the run whose command this is, or
    /// else the latest cluster that is up under ./results]
    #[arg(long, visible_alias = "results", value_name = "DIR")]
    pub run: Option<PathBuf>,
    /// Print as JSON
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub(crate) struct InjectArgs {
    /// A fault as in a workload, such as 'kill: leader' (see `splitbrain list faults`). With `for`,
    /// it is reverted after that time: '{ pause: n1, for: 5s }'
    pub fault: String,
    #[command(flatten)]
    pub control: ControlArgs,
}

#[derive(Debug, Args)]
pub(crate) struct RevertArgs {
    /// The fault's ID, as `inject` and `status` print it [default: all faults]
    pub id: Option<u64>,
    /// Return only when the nodes are ready again. Exit with 2 if one is not ready in time
    #[arg(long)]
    pub wait: bool,
    #[command(flatten)]
    pub control: ControlArgs,
}
