//! The options of `splitbrain hunt`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::PossibleValuesParser;
use splitbrain_campaign::hunt::{MOST_PARTS, Part, families};

use super::Planning;
use crate::cli::options::{CommandOptions, OverrideOptions, ToleranceOptions};
use crate::cli::{TargetArgs, TargetSource, duration};

#[derive(Debug, Args)]
#[command(after_help = EXIT_CODES)]
pub(crate) struct HuntArgs {
    /// A data type such as `lock`, or a workload file. Each seed draws faults, settings and load,
    /// unless the workload has its own `phases`. With COMMAND, the default has no clients
    #[arg(default_value = "hunt")]
    pub workload: String,
    /// Built-in target (see `splitbrain list targets`) or target file. `NAME@VERSION` selects a
    /// version [default: the workload's `target`]
    #[arg(long, short)]
    pub target: Option<String>,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Time limit for the search. Shrinking the findings may take as long again, and a few minutes for each if their runs are slow
    #[arg(long = "for", value_name = "DURATION", default_value = "30m", value_parser = duration)]
    pub length: Duration,
    /// First seed [default: random]
    #[arg(long)]
    pub seed: Option<u64>,
    /// Directory for the results
    #[arg(long, default_value = "results", value_name = "DIR")]
    pub results: PathBuf,
    #[command(flatten)]
    pub planning: Planning,
    /// With `--plan`, the number of independent searches. Each has the full time limit and its own
    /// seeds
    #[arg(
        long,
        value_name = "N",
        default_value_t = 10,
        requires = "plan",
        value_parser = clap::value_parser!(u64).range(1..=MOST_PARTS)
    )]
    pub parts: u64,
    /// Run only this part of a planned hunt: `3/8` is the third of eight
    #[arg(long, value_name = "N/PARTS", requires = "seed", conflicts_with = "plan")]
    pub part: Option<Part>,
    /// Run nothing and merge the results under these directories. The newest hunt of each target,
    /// settings and part decides the exit code; earlier findings are listed
    #[arg(long, value_name = "DIR", num_args = 1..)]
    pub collect: Vec<PathBuf>,
    #[command(flatten)]
    pub overrides: OverrideOptions,
    /// Do not report what this CAP verdict implies, such as the stale reads of AP, or add this limit
    /// (repeatable)
    #[arg(long, value_name = "VERDICT|LIMIT")]
    pub expect: Vec<String>,
    #[command(flatten)]
    pub tolerance: ToleranceOptions,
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
    pub json: bool,
    /// Skip the confirmation on an existing cluster
    #[arg(long)]
    pub yes: bool,
    #[command(flatten)]
    pub command: CommandOptions,
    #[command(flatten)]
    pub source: TargetSource,
}

impl HuntArgs {
    pub fn target(&self) -> TargetArgs {
        TargetArgs::new(&self.target, &self.set, &self.source)
    }
}

const EXIT_CODES: &str = "\
Exit codes:
  0  no failure was found within the time limit
  1  a failure was found
  2  the search ended early, most runs had no result, COMMAND fails without any
     fault, or a part is missing";
