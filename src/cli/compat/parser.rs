//! The released parsers. They accept the commands and flags of their release.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{ArgMatches, Args, FromArgMatches, Parser, Subcommand};
use splitbrain_plan::Kind;
use splitbrain_support::screen::COLUMNS;

use super::arguments::*;
use crate::cli::{AFTER_HELP, ExistingCluster, HuntOptions, RunOptions, TargetSource, parse};

/// The command line without the commands that only `CommandLine` has.
#[derive(Debug, Parser)]
#[command(name = "splitbrain", version)]
pub struct Cli {
    #[arg(short, long, action = clap::ArgAction::Count, global = true)]
    pub verbose: u8,
    #[command(subcommand)]
    pub command: Command,
}

impl Cli {
    pub fn read(
        arguments: impl IntoIterator<Item = impl Into<OsString> + Clone>,
    ) -> Result<Cli, clap::Error> {
        parse(arguments)
    }
}

/// Fault injection testing for distributed databases
///
/// splitbrain runs a workload against a cluster while it injects faults: network partitions,
/// crashes, pauses, power cuts, clock skew, slow links, and CPU or memory pressure. It then checks
/// the recorded history for consistency violations and data loss, and classifies the behaviour
/// under partitions as CP, AP or neither.
#[derive(Debug, Parser)]
#[command(name = "splitbrain", version, max_term_width = COLUMNS, after_help = AFTER_HELP)]
pub struct CommandLine {
    /// Log to standard error (-v: events, -vv: everything)
    #[arg(short, long, action = clap::ArgAction::Count, global = true)]
    pub verbose: u8,
    #[command(subcommand)]
    pub command: AnyCommand,
}

#[derive(Debug, Subcommand)]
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

/// The commands that take [`RunOptions`].
const EXTENDED: [&str; 2] = ["run", "plan"];
/// The commands that take only [`ExistingCluster`].
const MAINTENANCE: [&str; 2] = ["doctor", "heal"];
const HUNT: &str = "hunt";

/// A [`Command`] with its [`RunOptions`] and [`HuntOptions`], as far as it takes them.
#[derive(Debug)]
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
                RunOptions {
                    source: TargetSource { existing, ..Default::default() },
                    ..Default::default()
                }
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

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Compare replication designs under partitions; no database is needed
    ///
    /// Runs the built-in reference cluster in eight of its modes (all with `--all`), prints a table
    /// of their CAP verdicts and writes an HTML report.
    Demo(DemoArguments),
    /// Run a workload against a target, inject faults and check the results
    ///
    /// To reproduce an earlier run, pass its directory instead of a workload.
    Run(RunArguments),
    /// Test many targets and settings, and compare the results with their claims
    ///
    /// Each row gets a run with partitions, and a run without them that measures the latency cost
    /// of consistency. Rows that already have a verdict are skipped, so the command can be
    /// interrupted and resumed. A run without a verdict is retried twice.
    Matrix(MatrixArguments),
    /// Measure the latency cost of consistency, in round trips per operation
    ///
    /// Adds delay between the nodes in steps while clients read and write at every node. No
    /// partition is injected.
    Cost(CostArguments),
    /// Search for a fault schedule that fails, then shrink it
    ///
    /// Results go to DIR/hunt: every run, and found.yaml, a workload that reproduces the failure.
    Hunt(HuntArguments),
    /// Check a history recorded by splitbrain, Jepsen, Elle or Porcupine
    Check(CheckArguments),
    /// Check a recorded run again and regenerate its reports
    ///
    /// For the directory of an audit, prints its scorecard again.
    Report(ReportArguments),
    /// Show the differences between two recorded runs
    ///
    /// Both runs are checked again, so that the same rules apply to them. Their directories are not
    /// modified.
    Compare(CompareArguments),
    /// Print the timeline and firewall rules of a run without starting it
    Plan(PlanArguments),
    /// List targets, workloads, faults, checkers, metrics or data types
    List(ListArguments),
    /// Print the JSON schema of workload or target files
    Schema {
        /// Kind of file
        #[arg(value_enum)]
        kind: Kind,
    },
    /// Manage the software that targets require
    Targets {
        #[command(subcommand)]
        command: TargetsCommand,
    },
    /// Check prerequisites on this host or an existing cluster and suggest fixes
    Doctor(DoctorArguments),
    /// Verify that a target's driver reports operation outcomes correctly
    DriverTest(DriverTestArguments),
    /// Remove firewall rules and other state that a run left on an existing cluster
    Heal(HealArguments),
    /// Open a shell or run a command in a node's namespaces during a run
    Shell(ShellArguments),
    /// Run one node of the reference cluster
    #[command(hide = true)]
    ReferenceNode(splitbrain_targets::reference::Arguments),
    /// Add or remove a member of the reference cluster
    #[command(hide = true)]
    ReferenceMember(splitbrain_targets::reference::MemberArguments),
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
    /// At the end of standard input, delete the keys it listed from the run's cluster
    #[command(hide = true)]
    Sweep { run: PathBuf },
}

#[derive(Debug, Subcommand)]
pub enum TargetsCommand {
    /// Install the software that targets require
    ///
    /// Debian packages are installed as root. Everything else goes into your user's cache
    /// directory.
    Install(InstallArguments),
}
