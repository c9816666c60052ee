//! The options of `splitbrain hunt`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use splitbrain_campaign::hunt::{MOST_PARTS, Part};

use super::Planning;
use crate::cli::duration;

/// The arguments of `splitbrain hunt`.
#[derive(Debug, Args)]
#[command(after_help = EXIT_CODES)]
pub struct HuntArguments {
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
}

const EXIT_CODES: &str = "\
Exit codes:
  0  no failure was found within the time limit
  1  a failure was found
  2  the search ended early, most runs had no result, COMMAND fails without any
     fault, or a part is missing";
