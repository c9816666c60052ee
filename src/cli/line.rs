//! The program's parser: one enum for all commands, in the order of `--help`.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{CommandFactory, Parser, Subcommand};
use splitbrain_plan::Kind;
use splitbrain_support::screen::{COLUMNS, Screen};
use splitbrain_targets::{maelstrom, reference};

use super::check::CheckArgs;
use super::commands::bundle::BundleArgs;
use super::commands::init::InitArgs;
use super::commands::internal::child_run::ChildRunArgs;
use super::commands::list::ListArgs;
use super::commands::prune::PruneArgs;
use super::commands::report::ReportArgs;
use super::commands::show::ShowArgs;
use super::{
    AuditArgs, CompareArgs, ControlArgs, CostArgs, DemoArgs, DoctorArgs, DriverTestArgs, HuntArgs,
    InjectArgs, InstallArgs, MatrixArgs, PlanArgs, RevertArgs, RunArgs, ShellArgs, SuperviseArgs,
    TargetArgs, TargetUse, UpArgs, help, tips,
};

/// Fault injection testing for distributed databases
///
/// splitbrain runs a workload against a cluster while it injects faults: network partitions,
/// crashes, pauses, power cuts, clock skew, slow links, and CPU or memory pressure. It then checks
/// the recorded history for consistency violations and data loss, and classifies the behaviour
/// under partitions as CP, AP or neither.
#[derive(Debug, Parser)]
#[command(name = "splitbrain", version, max_term_width = COLUMNS, after_help = AFTER_HELP)]
#[command(help_template = help::template(Screen::stdout().columns))]
pub(crate) struct Invocation {
    /// Show all details, and log events to standard error (-vv: log everything)
    #[arg(short, long, action = clap::ArgAction::Count, global = true)]
    pub verbose: u8,
    /// Print only the outcome of a run
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,
    #[command(subcommand)]
    pub command: CommandArgs,
}

#[derive(Debug, Subcommand)]
pub(crate) enum CommandArgs {
    /// Compare replication designs under partitions; no database is needed
    ///
    /// Runs the built-in reference cluster in eight of its modes (all with `--all`), prints a table
    /// of their CAP verdicts and writes an HTML report.
    Demo(DemoArgs),
    /// Write a target file and a workload to start from
    ///
    /// They are commented, linked to their JSON schemas, and run as they are with the example program
    /// that is written beside them. No file is overwritten.
    Init(InitArgs),
    /// Check prerequisites on this host or an existing cluster and suggest fixes
    #[command(mut_args(|flag| TargetUse::Doctor.adapt(flag)))]
    Doctor(DoctorArgs),
    /// Manage the software that targets require
    Targets {
        #[command(subcommand)]
        command: TargetsArgs,
    },
    /// Run a workload against a target, inject faults and check the results
    ///
    /// Several workload files, or a directory of them, run as a suite with one outcome. To reproduce
    /// an earlier run, pass its directory instead of a workload.
    #[command(mut_args(help::with_heading))]
    Run(RunArgs),
    /// Validate a workload, and show what it does and when it passes
    #[command(mut_args(help::with_heading))]
    Plan(PlanArgs),
    /// Test a target with a battery of fault schedules
    ///
    /// Runs schedules with network, process, clock and disk faults and with operations such as a
    /// leadership transfer. They find stale reads and lost writes that clean partitions miss. Each
    /// is a built-in workload that also runs alone: `splitbrain run audit/NAME`.
    #[command(mut_args(help::with_heading))]
    Audit(AuditArgs),
    /// Search for a fault schedule that fails, then shrink it
    ///
    /// Results go to DIR/hunt: every run, and found.yaml, a workload that reproduces the failure.
    #[command(mut_args(help::with_heading))]
    Hunt(HuntArgs),
    /// Verify that a target's driver reports operation outcomes correctly
    #[command(mut_args(|flag| TargetUse::DriverTest.adapt(flag)))]
    DriverTest(DriverTestArgs),
    /// Remove firewall rules and other state that a run left on an existing cluster
    #[command(mut_args(|flag| TargetUse::Heal.adapt(flag)))]
    #[command(mut_arg("target", |flag| flag.help(HEAL_TARGET)))]
    Heal(TargetArgs),
    /// Start a cluster and keep it up, to inject faults by hand
    ///
    /// Stays in the foreground with a light workload running. Use `inject`, `status`, `revert` and
    /// `shell` from another terminal. Ctrl-C heals all faults, checks the history, and writes the
    /// report and a workload that replays the faults.
    Up(UpArgs),
    /// Inject a fault into the cluster of `up`, or from a run's command
    Inject(InjectArgs),
    /// Show the nodes, the leader and the faults of the cluster of `up`
    Status(ControlArgs),
    /// Heal one or all faults of the cluster of `up`
    Revert(RevertArgs),
    /// Open a shell or run a command in a node's namespaces during a run
    Shell(ShellArgs),
    /// List targets, workloads, faults, checkers, metrics, data types or earlier runs
    List(ListArgs),
    /// Print a built-in workload or target file
    #[command(arg = help::hidden_quiet())]
    Show(ShowArgs),
    /// Print the Dockerfile of the node agent for Kubernetes pods
    AgentImage,
    /// Print the JSON schema of workload or target files
    #[command(arg = help::hidden_quiet())]
    Schema {
        /// Kind of file
        #[arg(value_enum)]
        kind: Kind,
    },
    /// Check a recorded run again and regenerate its reports
    ///
    /// For the directory of an audit or a hunt, prints its result again.
    Report(ReportArgs),
    /// Find the cause of a failed run by repeating it with one change at a time
    ///
    /// It tries the default settings, the built-in client, the target's fix and fewer faults, and stores
    /// the results with the run. It then prints the run's summary, and exits as `report` does.
    Explain(super::commands::explain::ExplainArgs),
    /// Turn a failed run into a portable directory for a bug report
    ///
    /// It has the workload, the target's files, the report and a text for an issue tracker. It is run
    /// to measure how often the failure reproduces. For an existing cluster, it has only the text, the
    /// report and the history. Nothing is sent anywhere.
    Bundle(BundleArgs),
    /// Show the differences between two recorded runs
    ///
    /// Both runs are checked again, so that the same rules apply to them. Their directories are not
    /// modified. The summary has the changed settings, the loss, the downtime, the latency and the
    /// verdict, and `-v` has all rows. The page is written to results/compare.html.
    Compare(CompareArgs),
    /// Remove old runs, audits and hunts from the results directory
    ///
    /// Lists them and asks for confirmation. Failures, unfinished runs and files that you added are
    /// kept. With both `--older-than` and `--keep`, a run is removed only if both allow it.
    Prune(PruneArgs),
    /// Check a history recorded by splitbrain, Jepsen, Elle or Porcupine
    Check(CheckArgs),
    /// Test many targets and settings, and compare the results with their claims
    ///
    /// Each row gets a run with partitions, and a run without them that measures the latency cost
    /// of consistency. Rows that already have a verdict are skipped, so the command can be
    /// interrupted and resumed. A run without a verdict is retried twice.
    #[command(mut_args(|flag| TargetUse::Matrix.adapt(flag)))]
    Matrix(MatrixArgs),
    /// Measure the latency cost of consistency, in round trips per operation
    ///
    /// Adds delay between the nodes in steps while clients read and write at every node. No
    /// partition is injected.
    #[command(mut_args(|flag| TargetUse::Cost.adapt(flag)), mut_arg("target", |flag| flag.required_unless_present_any(["source", "attach"])))]
    Cost(CostArgs),
    /// Run the plan on standard input for `audit`, `hunt`, `matrix` or `demo`
    #[command(hide = true)]
    ChildRun(ChildRunArgs),
    /// Judge a round of a run with `--soak`
    #[command(hide = true)]
    JudgeRound { run: PathBuf, number: usize },
    /// Run one node of the reference cluster
    #[command(hide = true)]
    ReferenceNode(reference::Arguments),
    /// Add or remove a member of the reference cluster
    #[command(hide = true)]
    ReferenceMember(reference::MemberArguments),
    /// Run an admin operation on the reference cluster
    #[command(hide = true)]
    ReferenceAdmin(reference::AdminArguments),
    /// Run a process of the `maelstrom` target
    #[command(hide = true)]
    Maelstrom(maelstrom::Arguments),
    /// Serve a node's FUSE file system
    #[command(hide = true)]
    Disk { folder: PathBuf, behind: PathBuf },
    /// Print the wall clock's offset from the host's, in nanoseconds
    #[command(hide = true)]
    Clock,
    /// Allocate memory and hold it until killed
    #[command(hide = true)]
    TakeMemory { bytes: usize },
    /// Remove splitbrain's marks from connections to these ports
    #[command(hide = true)]
    Unmark { ports: Vec<u16> },
    /// Start a container that a run has stopped
    #[command(hide = true)]
    StartContainer { socket: PathBuf, id: String, started: String },
    /// At the end of standard input, delete the keys it listed from the run's cluster
    #[command(hide = true)]
    Sweep { run: PathBuf },
    /// Serve the link faults of a run on an existing cluster
    #[command(hide = true)]
    LinkAgent {
        /// Only test whether this host supports them
        #[arg(long)]
        check: bool,
    },
    /// Run the command of `run -- COMMAND`, and kill all its processes afterwards
    #[command(hide = true)]
    Supervise(SuperviseArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum TargetsArgs {
    /// Install the software that targets require
    ///
    /// Debian packages are installed as root. Everything else goes into your user's cache
    /// directory.
    #[command(mut_args(|flag| TargetUse::Install.adapt(flag)))]
    #[command(mut_args(help::hiding(&["node", "without"])))]
    #[command(mut_arg("names", |names| {
        names.required(false).required_unless_present_any(["target", "source", "attach"])
    }))]
    Install(InstallArgs),
}

/// Parses a command line. The error has a tip for common mistakes.
pub(crate) fn parse(
    arguments: impl IntoIterator<Item = impl Into<OsString>>,
) -> Result<Invocation, clap::Error> {
    let arguments: Vec<OsString> = arguments.into_iter().map(Into::into).collect();
    Invocation::try_parse_from(&arguments)
        .map_err(|error| tips::improve(error, Invocation::command(), &arguments))
}

const HEAL_TARGET: &str = "Target file of the cluster, or a target with `--attach` or `--compose` \
                           [default: clean up after finished runs on this host]";

const AFTER_HELP: &str = "\
Examples:
  splitbrain demo
  splitbrain run register --target etcd --expect CP
  splitbrain audit --target etcd
  splitbrain init http my-store
  splitbrain run kill --target my-store/cluster.yaml
  splitbrain run kill --target postgres -- pytest tests/
  splitbrain hunt --compose shop -- pytest tests/

Exit codes:
  0    pass
  1    fail
  2    unknown: not enough evidence for a pass or a failure
  254  invalid arguments or files; nothing was started
  255  the harness failed, or the cluster did not start

`splitbrain help COMMAND` describes a command. The manual starts at
docs/README.md, in the source code or in the installed share/doc/splitbrain
(under /usr or /usr/local).";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_definition_is_consistent() {
        crate::cli::definition().debug_assert();
    }

    #[test]
    fn the_commands_of_built_in_recipes_are_parsed() {
        let read = |line: &str| parse(line.split(' ')).expect(line).command;
        let admin = read("splitbrain reference-admin --at 127.0.0.1:8000 transfer-leader n2");
        assert!(matches!(admin, CommandArgs::ReferenceAdmin(_)));
        let node = "splitbrain maelstrom node --index 1 --addresses 127.0.0.1 --first-id n1 \
                    --workload lin-kv --topology grid -- ./node -v";
        for line in [node, "splitbrain maelstrom services"] {
            assert!(matches!(read(line), CommandArgs::Maelstrom(_)), "{line}");
        }
    }
}
