//! The top level of the command line.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue};
use clap::{Parser, Subcommand};

use super::{
    AuditArguments, BasicCommand, ControlArguments, InjectArguments, RevertArguments,
    SuperviseArguments, UpArguments,
};
use crate::support::screen::COLUMNS;

/// Fault injection testing for distributed databases
///
/// splitbrain runs a workload against a cluster while it injects faults: network partitions,
/// crashes, pauses, power cuts, clock skew, slow links, and CPU or memory pressure. It then checks
/// the recorded history for consistency violations and data loss, and classifies the behaviour
/// under partitions as CP, AP or neither.
#[derive(Debug, Parser)]
#[command(name = "splitbrain", version, max_term_width = COLUMNS, after_help = AFTER_HELP)]
#[non_exhaustive]
pub struct CommandLine {
    /// Log to standard error (-v: events, -vv: everything)
    #[arg(short, long, action = clap::ArgAction::Count, global = true)]
    pub verbose: u8,
    #[command(subcommand)]
    pub command: AnyCommand,
}

#[derive(Debug, Subcommand)]
#[non_exhaustive]
pub enum AnyCommand {
    #[command(flatten)]
    Basic(Box<BasicCommand>),
    /// Test a target with a battery of fault schedules and print a scorecard
    ///
    /// Runs schedules with network, process, clock and disk faults and with operations such as a
    /// leadership transfer. They find stale reads and lost writes that clean partitions miss. Each
    /// is a built-in workload that also runs alone: `splitbrain run audit/NAME`.
    #[command(display_order = 3)]
    Audit(Box<AuditArguments>),
    /// Serve the link faults of a run on an existing cluster
    #[command(hide = true)]
    LinkAgent {
        /// Only test whether this host supports them
        #[arg(long)]
        check: bool,
    },
    /// Start a cluster and keep it up, to inject faults by hand
    ///
    /// Stays in the foreground with a light workload running. Use `inject`, `status`, `revert` and
    /// `shell` from another terminal. Ctrl-C heals all faults, checks the history, and writes the
    /// report and a workload that replays the faults.
    #[command(display_order = 4)]
    Up(Box<UpArguments>),
    /// Inject a fault into the cluster of `up`
    #[command(display_order = 4)]
    Inject(InjectArguments),
    /// Show the nodes, the leader and the faults of the cluster of `up`
    #[command(display_order = 4)]
    Status(ControlArguments),
    /// Heal one or all faults of the cluster of `up`
    #[command(display_order = 4)]
    Revert(RevertArguments),
    /// Run the command of `run -- COMMAND`, and kill all its processes afterwards
    #[command(hide = true)]
    Supervise(SuperviseArguments),
}

impl CommandLine {
    /// Parses the command line. The error has a tip for common mistakes.
    pub fn read(
        arguments: impl IntoIterator<Item = impl Into<OsString> + Clone>,
    ) -> Result<CommandLine, clap::Error> {
        parse(arguments)
    }
}

pub(crate) fn parse<P: Parser>(
    arguments: impl IntoIterator<Item = impl Into<OsString> + Clone>,
) -> Result<P, clap::Error> {
    P::try_parse_from(arguments).map_err(|mut error| {
        let written = |kind| match error.get(kind) {
            Some(ContextValue::String(word)) => Some(word.clone()),
            _ => None,
        };
        let target = written(ContextKind::InvalidArg)
            .filter(|word| splitbrain_targets::target(word).is_some());
        let tip = match (written(ContextKind::InvalidSubcommand).as_deref(), target) {
            (Some("install"), _) => "use `splitbrain targets install NAME`".to_string(),
            (None, Some(name)) => format!("to choose a target, use `--target {name}`"),
            _ => return error,
        };
        error.remove(ContextKind::SuggestedSubcommand);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
        error
    })
}

const AFTER_HELP: &str = "\
Examples:
  splitbrain demo
  splitbrain run register --target etcd --expect CP
  splitbrain audit --target etcd
  splitbrain run kill --target my-store.yaml
  splitbrain run failover --target postgres -- pytest tests/

Exit codes:
  0    pass
  1    fail
  2    unknown: not enough evidence for a pass or a failure
  254  invalid arguments or files; nothing was started
  255  the harness failed, or the cluster did not start";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_stands_in_the_wrong_place_leads_to_the_right_one() {
        for (line, meant) in [
            ("splitbrain run register etcd", "tip: to choose a target, use `--target etcd`"),
            ("splitbrain install etcd", "tip: use `splitbrain targets install NAME`"),
            ("splitbrain chek x", "'check'"),
        ] {
            let error = CommandLine::read(line.split(' ')).expect_err(line).to_string();
            assert!(error.contains(meant), "{line}: {error}");
            assert_eq!(error.matches("tip:").count(), 1, "{error}");
        }
    }
}
