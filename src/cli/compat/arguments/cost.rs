//! The arguments of `splitbrain cost`.

use std::path::PathBuf;

use clap::Args;

use crate::cli::COST_EXIT_CODES;

/// The arguments of `splitbrain cost`.
#[derive(Debug, Args)]
#[command(after_help = COST_EXIT_CODES)]
pub struct CostArguments {
    /// Built-in target (see `splitbrain list targets`) or target file. `NAME@VERSION` selects a
    /// version
    #[arg(long, short)]
    pub target: String,
    /// Choose a setting of the target (repeatable)
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,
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
