//! More arguments of `run` and `plan`. [`PlanArguments`](super::PlanArguments) is released as an
//! exhaustive struct, so it cannot gain fields.

use std::time::Duration;

use clap::{ArgMatches, Args, FromArgMatches, Subcommand};

use super::{Command, ExistingCluster, HuntOptions, TargetSource};

// Not a doc comment: clap would make it the description of the command.
#[derive(Debug, Clone, Default, Args)]
#[non_exhaustive]
pub struct RunOptions {
    #[command(flatten)]
    pub source: TargetSource,
    /// Stop at the first violation of `linearizable` or when COMMAND fails, heal, and check the history
    /// so far. Requires a register workload or a command
    #[arg(long)]
    pub fail_fast: bool,
    /// Time limit of the command, from its start [default: until 60s after the schedule]
    #[arg(long, value_name = "DURATION", value_parser = timeout, requires = "command")]
    pub command_timeout: Option<Duration>,
    /// Run this command while the faults are injected. Its exit status is a check. It finds the nodes
    /// in $SPLITBRAIN_ADDRESSES, and the file $SPLITBRAIN_DONE exists once the schedule is over
    #[arg(last = true, value_name = "COMMAND")]
    pub command: Vec<String>,
}

fn timeout(text: &str) -> Result<Duration, String> {
    Some(super::duration(text)?).filter(|it| !it.is_zero()).ok_or("must not be zero".into())
}

#[derive(Debug, Args)]
#[non_exhaustive]
pub struct SuperviseArguments {
    /// The process is in the sandbox
    #[arg(long)]
    pub sandbox: bool,
    #[arg(last = true, required = true)]
    pub command: Vec<String>,
}

/// The commands that take [`RunOptions`].
const EXTENDED: [&str; 2] = ["run", "plan"];
/// The commands that take only [`ExistingCluster`].
const MAINTENANCE: [&str; 2] = ["doctor", "heal"];
const HUNT: &str = "hunt";

/// A [`Command`] with its [`RunOptions`] and [`HuntOptions`], as far as it takes them.
#[derive(Debug)]
#[non_exhaustive]
pub struct BasicCommand {
    pub command: Command,
    pub options: RunOptions,
    pub hunt: HuntOptions,
}

impl FromArgMatches for BasicCommand {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let options = match matches.subcommand() {
            Some((name, matches)) if EXTENDED.contains(&name) => {
                RunOptions::from_arg_matches(matches)?
            }
            Some((name, matches)) if MAINTENANCE.contains(&name) => {
                let existing = ExistingCluster::from_arg_matches(matches)?;
                RunOptions { source: TargetSource { existing, node: None }, ..Default::default() }
            }
            _ => RunOptions::default(),
        };
        let hunt = match matches.subcommand() {
            Some((HUNT, matches)) => HuntOptions::from_arg_matches(matches)?,
            _ => HuntOptions::default(),
        };
        Ok(BasicCommand { command: Command::from_arg_matches(matches)?, options, hunt })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Subcommand for BasicCommand {
    fn augment_subcommands(program: clap::Command) -> clap::Command {
        let program = MAINTENANCE.iter().fold(Command::augment_subcommands(program), |it, name| {
            it.mut_subcommand(name, ExistingCluster::augment_args)
        });
        let program = program.mut_subcommand(HUNT, HuntOptions::augment_args);
        EXTENDED.iter().fold(program, |it, name| it.mut_subcommand(name, RunOptions::augment_args))
    }

    fn augment_subcommands_for_update(program: clap::Command) -> clap::Command {
        Self::augment_subcommands(program)
    }

    fn has_subcommand(name: &str) -> bool {
        Command::has_subcommand(name)
    }
}
