//! The arguments of `splitbrain check`.

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgMatches, Args, Command, FromArgMatches};
use splitbrain_checkers::checker::Checker;
use splitbrain_checkers::format::parse_value;
use splitbrain_checkers::registry;
use splitbrain_checkers::transactions::{Level, Model as Isolation};

use super::duration;
use crate::analysis::check::Beginning;
use crate::plan::nearest;
use crate::spec::CHECKS;
use crate::support::bytes;

/// The parsed options; `splitbrain check --help` describes them.
#[derive(Debug)]
pub struct CheckArguments {
    pub history: PathBuf,
    pub model: Option<&'static Checker>,
    pub time_limit: Duration,
    pub memory_limit: usize,
    pub observe_failed_cas: bool,
    pub initial: Beginning,
    pub together: bool,
    pub negative_balances: bool,
    /// `None` also for a level that is no `Model`. `model` then checks that level.
    pub isolation: Option<Isolation>,
    pub shrink: Option<PathBuf>,
    pub json: bool,
}

// Separate from `CheckArguments`, whose public `isolation` cannot hold every level.
#[derive(Debug, Args)]
struct Flags {
    /// History file, or a directory to check every file in it
    history: PathBuf,
    /// Consistency model to check (see `splitbrain list checkers`)
    #[arg(long, value_parser = model)]
    model: Option<&'static Checker>,
    /// Time limit for checking one file, not counting parsing
    #[arg(long, value_name = "DURATION", default_value = "60s", value_parser = duration)]
    time_limit: Duration,
    /// Memory limit for the search
    #[arg(long, value_name = "SIZE", default_value = "4GiB", value_parser = bytes::parse)]
    memory_limit: usize,
    /// Treat a failed compare-and-set as evidence that the value differed
    #[arg(long)]
    observe_failed_cas: bool,
    /// Initial value, such as 0, nil, "text" or [1 2]. With `unknown` it is inferred from the first
    /// reads; write '"unknown"' for that string
    #[arg(long, value_name = "VALUE", default_value = "nil", value_parser = beginning)]
    #[arg(allow_negative_numbers = true)]
    initial: Beginning,
    /// Merge the files in the directory into one history, for example one file per client
    #[arg(long)]
    together: bool,
    /// Allow negative account balances in the bank model
    #[arg(long)]
    negative_balances: bool,
    /// Isolation level for list-append and rw-register, such as snapshot-isolation (see
    /// `splitbrain list checkers`) [default: serializable]
    #[arg(long, value_name = "LEVEL", value_parser = isolation(), hide_possible_values = true)]
    isolation: Option<Level>,
    /// Write a minimal history that reproduces the violation, as JSON lines or Plume text
    #[arg(long, value_name = "FILE")]
    shrink: Option<PathBuf>,
    /// Print the result as JSON (a list for a directory)
    #[arg(long)]
    json: bool,
}

impl From<Flags> for CheckArguments {
    fn from(flags: Flags) -> Self {
        let (model, isolation) = match flags.model.zip(flags.isolation) {
            Some((checker, level)) => {
                let (checker, isolation) = level.select(checker);
                (Some(checker), isolation)
            }
            None => (flags.model, None),
        };
        CheckArguments {
            history: flags.history,
            model,
            time_limit: flags.time_limit,
            memory_limit: flags.memory_limit,
            observe_failed_cas: flags.observe_failed_cas,
            initial: flags.initial,
            together: flags.together,
            negative_balances: flags.negative_balances,
            isolation,
            shrink: flags.shrink,
            json: flags.json,
        }
    }
}

impl FromArgMatches for CheckArguments {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Flags::from_arg_matches(matches).map(Self::from)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for CheckArguments {
    fn augment_args(command: Command) -> Command {
        Flags::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Flags::augment_args(command)
    }
}

/// The checker of that name. The error translates workload checks and isolation levels into models.
fn model(name: &str) -> Result<&'static Checker, String> {
    if let Some(checker) = registry::find(name) {
        return Ok(checker);
    }
    let models = registry::CHECKERS.iter().map(|checker| checker.name);
    let isolation = Level::all().map(Level::name);
    let checks = CHECKS.iter().map(|(name, _)| *name);
    let meant = match nearest(name, checks.chain(models).chain(isolation)) {
        Some("linearizable") => {
            "did you mean `cas-register`? A workload calls this check `linearizable`".to_string()
        }
        Some("convergent") => {
            "did you mean `eventual`? `convergent` applies only to runs".to_string()
        }
        Some(check @ ("available" | "durable")) => {
            format!("`{check}` applies only to runs, not to history files")
        }
        Some(model) if registry::find(model).is_some() => format!("did you mean `{model}`?"),
        Some(level) => format!("did you mean `--model list-append --isolation {level}`?"),
        None => "unknown model".to_string(),
    };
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
