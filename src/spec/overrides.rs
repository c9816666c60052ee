//! The flags that override a workload, for `run`, `plan`, `audit` and `hunt` alike.
//!
//! A flag that is declared here is parsed, stored, printed in command lines and rejected for a replay. The
//! planner validates and applies it.

use std::fmt;
use std::ops::Not;

use clap::Args;
use clap::builder::BoolishValueParser;
use serde::{Deserialize, Serialize};

// The values as written. Not a doc comment: clap would make it the description of the command.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Args, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Overrides {
    /// One-way delay between the nodes for the whole run. It is not a fault. A bare number is in
    /// milliseconds
    #[arg(long, value_name = "DURATION")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub latency: Option<String>,
    /// Operations per second of all clients together. It is not lowered if the store falls behind
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    pub rate: Option<String>,
    /// Number of clients in total, or per node as in `2n`. Without --rate, each keeps the workload's
    /// rate, which is then not lowered
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    pub concurrency: Option<String>,
    /// Where clients send requests: sticky (to one node), failover (to the next node after an error)
    /// or per-request (to a random node)
    #[arg(long, value_name = "POLICY")]
    pub routing: Option<String>,
    /// How long a partition may be extended while evidence is missing, such as a failover [default: 3m; three
    /// times its length with --time, and for your own schedule on an existing cluster unless it awaits a failover]
    #[arg(long, value_name = "DURATION")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_partition: Option<String>,
    /// An option of the server by the vendor's name, or its configuration file. `n3:` or `sentinel:` in
    /// front selects a node or a service. Repeatable
    #[arg(long, value_name = "NAME=VALUE|FILE")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub config: Vec<String>,
    #[command(flatten)]
    #[serde(skip_serializing_if = "StartFlags::is_empty")]
    pub processes: StartFlags,
    #[command(flatten)]
    #[serde(skip_serializing_if = "FailoverFlags::is_empty")]
    pub cluster: FailoverFlags,
    #[command(flatten)]
    #[serde(skip_serializing_if = "ConsentFlags::is_empty")]
    pub consent: ConsentFlags,
    // Only `run` and `plan` have these two flags.
    #[arg(skip)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub soak: Option<String>,
    #[arg(skip)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub round: Option<String>,
}

// The flags for two fields of a target file. `report` and `doctor` take them too.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Args, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FailoverFlags {
    /// Whether anything replaces an isolated leader. With `false`, a run does not wait for that
    #[arg(long, value_name = "true|false", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    pub failover: Option<bool>,
    /// Programs, scripts, containers or addresses that use the existing cluster, and take no part in its failovers
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    pub applications: Vec<String>,
}

impl FailoverFlags {
    pub fn is_empty(&self) -> bool {
        *self == FailoverFlags::default()
    }

    pub fn apply(&self, target: &mut super::TargetSpec) {
        target.traits.failover = self.failover.or(target.traits.failover);
        target.applications.extend(self.applications.iter().cloned());
    }
}

// The flag for the field `start-commands` of a target file. `up` takes it too.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Args, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StartFlags {
    /// The command that starts a plain process again after `kill`, `stop` or `restart`. NODE is a name or an
    /// address. Repeatable
    #[arg(long, value_name = "NODE=COMMAND", value_parser = start_command)]
    pub start: Vec<String>,
}

fn start_command(value: &str) -> Result<String, &'static str> {
    let is_valid = value.split_once('=').is_some_and(|(node, command)| {
        !node.is_empty() && !node.contains(' ') && !command.trim().is_empty()
    });
    is_valid
        .then(|| value.into())
        .ok_or("write the node first, as in `n1=redis-server /etc/n1.conf`")
}

impl StartFlags {
    pub fn is_empty(&self) -> bool {
        self.start.is_empty()
    }

    pub fn apply(&self, target: &mut super::TargetSpec) {
        let commands = self.start.iter().filter_map(|it| it.split_once('='));
        target.start_commands.extend(commands.map(|(node, command)| (node.into(), command.into())));
    }
}

// What `--yes` does not permit. They do not change the workload, so a replay takes them from its own command line.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Args, Serialize, Deserialize,
)]
#[serde(default, deny_unknown_fields)]
pub struct ConsentFlags {
    /// Inject the faults even if the run cannot pass, because a voter or coordinator is not among the nodes or
    /// requests already fail
    #[arg(long)]
    #[serde(skip_serializing_if = "Not::not")]
    pub force: bool,
    /// Inject faults although the cluster's failover manager, such as repmgr, does not demote a replaced primary
    #[arg(long)]
    #[serde(skip_serializing_if = "Not::not")]
    pub allow_two_primaries: bool,
    /// Inject faults that can destroy an existing cluster's data, leave a member to be rebuilt, or reset a host
    #[arg(long)]
    #[serde(skip_serializing_if = "Not::not")]
    pub allow_damage: bool,
}

impl ConsentFlags {
    pub fn is_empty(&self) -> bool {
        *self == ConsentFlags::default()
    }

    pub fn words(self) -> impl Iterator<Item = String> {
        let flags = [
            ("--force", self.force),
            ("--allow-two-primaries", self.allow_two_primaries),
            ("--allow-damage", self.allow_damage),
        ];
        flags.into_iter().filter(|(_, is_given)| *is_given).map(|(flag, _)| flag.into())
    }
}

/// A field of [`Overrides`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Override {
    Latency,
    Rate,
    Concurrency,
    Routing,
    MaxPartition,
    Config,
    Failover,
    Applications,
    Start,
    Soak,
    Round,
}

impl Override {
    pub fn flag(self) -> &'static str {
        match self {
            Override::Latency => "--latency",
            Override::Rate => "--rate",
            Override::Concurrency => "--concurrency",
            Override::Routing => "--routing",
            Override::MaxPartition => "--max-partition",
            Override::Config => "--config",
            Override::Failover => "--failover",
            Override::Applications => "--applications",
            Override::Start => "--start",
            Override::Soak => "--soak",
            Override::Round => "--round",
        }
    }

    pub fn needs_clients(self) -> bool {
        !matches!(
            self,
            Override::Latency
                | Override::Config
                | Override::Failover
                | Override::Applications
                | Override::Start
                | Override::Soak
                | Override::Round
        )
    }
}

impl fmt::Display for Override {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.flag())
    }
}

impl Overrides {
    pub fn is_empty(&self) -> bool {
        self.given().next().is_none()
    }

    /// The flags that are given, with their values. Those of [`ConsentFlags`] have none, and are left out.
    pub fn given(&self) -> impl Iterator<Item = (Override, &str)> {
        let Overrides {
            latency,
            rate,
            concurrency,
            routing,
            max_partition,
            config,
            processes,
            cluster,
            consent: _,
            soak,
            round,
        } = self;
        let all = [
            (Override::Latency, latency),
            (Override::Rate, rate),
            (Override::Concurrency, concurrency),
            (Override::Routing, routing),
            (Override::MaxPartition, max_partition),
            (Override::Soak, soak),
            (Override::Round, round),
        ];
        let single = all.into_iter().filter_map(|(flag, value)| Some((flag, value.as_deref()?)));
        single
            .chain(config.iter().map(|value| (Override::Config, value.as_str())))
            .chain(
                cluster.failover.map(|it| (Override::Failover, if it { "true" } else { "false" })),
            )
            .chain(cluster.applications.iter().map(|name| (Override::Applications, name.as_str())))
            .chain(processes.start.iter().map(|value| (Override::Start, value.as_str())))
    }

    /// Those for which a workload file has no field.
    pub fn without_field(&self) -> Overrides {
        Overrides {
            max_partition: self.max_partition.clone(),
            processes: self.processes.clone(),
            cluster: self.cluster.clone(),
            consent: self.consent,
            ..Overrides::default()
        }
    }
}
