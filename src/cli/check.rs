//! The flags of `splitbrain check`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use splitbrain_analysis::Role;
use splitbrain_analysis::input::history::Beginning;
use splitbrain_analysis::judge::checks;
use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::format::parse_value;
use splitbrain_checkers::registry;
use splitbrain_checkers::transactions::Level;
use splitbrain_plan::nearest;
use splitbrain_spec::CHECKS;
use splitbrain_support::bytes;

use super::commands::check::ModelProgram;
use super::duration;
use super::mapping::MappingFlags;

#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// History file, or a directory to check every file in it
    pub history: PathBuf,
    /// Consistency model to check (see `splitbrain list checkers`)
    #[arg(long, value_parser = model)]
    pub model: Option<&'static Checker>,
    /// Time limit for checking one file, not counting parsing
    #[arg(long, value_name = "DURATION", default_value = "60s", value_parser = duration)]
    pub time_limit: Duration,
    /// Memory limit for the search
    #[arg(long, value_name = "SIZE", default_value = "4GiB", value_parser = bytes::parse)]
    pub memory_limit: usize,
    /// Also treat a compare-and-set that failed without an error as a mismatch, and check all mismatches together
    #[arg(long)]
    pub observe_failed_cas: bool,
    /// Initial value, such as 0, nil, "text" or [1 2]. With `unknown` it is inferred from the first
    /// reads; write '"unknown"' for that string
    #[arg(long, value_name = "VALUE", default_value = "nil", value_parser = beginning)]
    #[arg(allow_negative_numbers = true)]
    pub initial: Beginning,
    /// Merge the files in the directory into one history, for example one file per client
    #[arg(long)]
    pub together: bool,
    /// Allow negative account balances in the bank model
    #[arg(long)]
    pub negative_balances: bool,
    /// Isolation level for list-append and rw-register, such as snapshot-isolation (see
    /// `splitbrain list checkers`) [default: serializable]
    #[arg(long, value_name = "LEVEL", value_parser = isolation(), hide_possible_values = true)]
    pub isolation: Option<Level>,
    /// Write a minimal history that reproduces the violation, as JSON lines or Plume text
    #[arg(long, value_name = "FILE")]
    pub shrink: Option<PathBuf>,
    /// Print the result as JSON (a list for a directory)
    #[arg(long)]
    pub json: bool,
    /// Check linearizability against your own model, a program that speaks JSON lines, such as
    /// 'python3 model.py'
    #[arg(long, value_name = "COMMAND")]
    #[arg(conflicts_with_all = ["model", "initial", "isolation", "observe_failed_cas", "negative_balances"])]
    pub model_program: Option<ModelProgram>,
    /// Write an HTML report with the timeline, the history browser and the counterexample
    /// [default: check.html]
    #[arg(long, value_name = "FILE", num_args = 0..=1, default_missing_value = "check.html")]
    pub html: Option<PathBuf>,
    #[command(flatten)]
    pub mapping: MappingFlags,
}

/// The checker of that name. The error translates workload checks and isolation levels into models.
fn model(name: &str) -> Result<&'static Checker, String> {
    if let Some(checker) = registry::find(name) {
        return Ok(checker);
    }
    let models = registry::CHECKERS.iter().map(|checker| checker.name);
    let isolation = Level::all().map(Level::name);
    let of_runs = CHECKS.iter().map(|(name, _)| *name);
    let hint = |meant: &str| match checks::find(meant).map(|def| def.role) {
        Some(Role::LINEARIZABILITY) => {
            format!("did you mean `cas-register`? A workload calls this check `{meant}`")
        }
        Some(Role::Convergence) if registry::find(meant).is_none() => {
            format!("did you mean `eventual`? `{meant}` applies only to runs")
        }
        Some(role) if !role.is_model() => {
            format!("`{meant}` applies only to runs, not to history files")
        }
        _ if registry::find(meant).is_some() => format!("did you mean `{meant}`?"),
        _ => format!("did you mean `--model list-append --isolation {meant}`?"),
    };
    let meant = nearest(name, of_runs.chain(models).chain(isolation));
    let meant = meant.map_or("unknown model".to_string(), hint);
    let all: Vec<&str> = registry::CHECKERS.iter().map(|checker| checker.name).collect();
    Err(format!(
        "{meant}\n\nPossible values: {}\nRun `splitbrain list checkers` for descriptions",
        all.join(", ")
    ))
}

/// What was there before the first operation.
fn beginning(text: &str) -> Result<Beginning, String> {
    match text.trim() {
        "unknown" => Ok(Beginning::Unknown),
        text => parse_value(text).map(Beginning::Known),
    }
}

/// An isolation level, by name.
fn isolation() -> impl TypedValueParser<Value = Level> {
    PossibleValuesParser::new(Level::all().map(Level::name))
        .try_map(|name| Level::find(&name).ok_or("unknown isolation level"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_model_that_does_not_exist_leads_to_one_that_does() {
        for (written, meant) in [
            ("linearizable", "`cas-register`"),
            ("linearisable", "`cas-register`"),
            ("linearizable-sett", "`linearizable-set`"),
            ("snapshot-isolation", "`--model list-append --isolation snapshot-isolation`"),
            ("fifo", "splitbrain list checkers"),
        ] {
            let error = model(written).expect_err(written);
            assert!(error.contains(meant), "{written}: {error}");
        }
        assert_eq!(model("bank").map(|checker| checker.name), Ok("bank"));
    }
}
