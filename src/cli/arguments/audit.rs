//! The options of `splitbrain audit`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::PossibleValuesParser;
use splitbrain_campaign::audit::FaultClass;
use splitbrain_targets::maelstrom;

use crate::cli::options::{CommandOptions, OverrideOptions, ToleranceOptions};
use crate::cli::{TargetArgs, TargetSource};

#[derive(Debug, Args)]
#[command(after_help = EXIT_CODES)]
pub(crate) struct AuditArgs {
    /// With `--node`, the Maelstrom workload whose clients and checks to use, such as broadcast
    #[arg(requires = "node", value_parser = workload_names(), hide_possible_values = true)]
    pub workload: Option<String>,
    /// Built-in target (see `splitbrain list targets`) or target file. `NAME@VERSION` selects a
    /// version
    #[arg(long, short, required_unless_present_any = ["source", "attach"])]
    pub target: Option<String>,
    #[command(flatten)]
    pub source: TargetSource,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Run only the schedules of this fault class (repeatable) [default: all]
    #[arg(long, value_enum, value_name = "CLASS", value_delimiter = ',')]
    pub only: Vec<FaultClass>,
    /// Fail unless the audit has this CAP verdict, such as CP, or meets this limit, such as
    /// 'lost=0' (see `splitbrain list metrics`). If repeated, any verdict may match and all limits
    /// must hold
    #[arg(long, value_name = "VERDICT|LIMIT")]
    pub expect: Vec<String>,
    #[command(flatten)]
    pub tolerance: ToleranceOptions,
    #[command(flatten)]
    pub overrides: OverrideOptions,
    /// Seed for all random choices [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Number of clusters to run in parallel [default: as many as fit into the spare CPU and memory;
    /// 1 for an existing cluster or with COMMAND]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub at_once: Option<u16>,
    /// Directory for the results
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
    /// Skip the confirmation for an existing cluster
    #[arg(long)]
    pub yes: bool,
    /// Print the scorecard as JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub command: CommandOptions,
}

impl AuditArgs {
    pub fn target(&self) -> TargetArgs {
        TargetArgs::new(&self.target, &self.set, &self.source)
    }
}

fn workload_names() -> PossibleValuesParser {
    PossibleValuesParser::new(maelstrom::workloads().map(|(name, _)| name))
}

const EXIT_CODES: &str = "\
Exit codes:
  0    pass: every schedule that the target supports ran, and none failed
  1    fail: a violation, or a verdict or limit that is not as expected
  2    unknown: a schedule had no result, this host cannot run a class of
       --only, nothing was tested, COMMAND fails without any fault, or the
       audit was interrupted
  254  invalid arguments or files; nothing was started
  255  the harness failed, or the cluster did not start";
