//! The groups of flags that several commands share.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use splitbrain_spec::command::UserCommand;
use splitbrain_spec::{Diverges, Overrides, RunRequest, Tolerance};

// Comments on these structs are not doc comments: clap would make them the description of the command.

#[derive(Debug, Default, Args)]
pub(crate) struct RequestsOption {
    /// Print every request of the clients and its response on standard error, with secrets masked
    #[arg(long)]
    pub show_requests: bool,
}

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct OverrideOptions {
    /// Number of nodes, as with `--set n=N`. The IDs of a Maelstrom program then start at n0
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=25))]
    node_count: Option<u8>,
    #[command(flatten)]
    pub workload: Overrides,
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
pub(crate) struct CommandOptions {
    /// Time limit of the command in each run, from its start [default: until 60s after the schedule,
    /// or 5m with --after-recovery]
    #[arg(long, value_name = "DURATION", value_parser = timeout, requires = "command")]
    pub command_timeout: Option<Duration>,
    /// Run the command before the faults and after each recovery, instead of during the faults. For
    /// an ordinary test suite, which expects every service to be up
    #[arg(long, requires = "command")]
    pub after_recovery: bool,
    #[command(flatten)]
    pub directory: DirectoryOption,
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

impl CommandOptions {
    pub fn given(&self) -> Option<UserCommand> {
        let command = UserCommand::new(&self.command, self.command_timeout)?;
        let directory = self.directory.command_dir.clone();
        Some(UserCommand { after_recovery: self.after_recovery, directory, ..command })
    }
}

pub(super) fn timeout(text: &str) -> Result<Duration, String> {
    Some(super::duration(text)?).filter(|it| !it.is_zero()).ok_or("must not be zero".into())
}
