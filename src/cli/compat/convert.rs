//! From the released types to those of the program's parser.

use splitbrain_support::exit::Exit;

use super::arguments::*;
use super::parser::{AnyCommand, BasicCommand, Command, CommandLine, TargetsCommand};
use crate::cli::commands::list::{ListArgs, Topic};
use crate::cli::commands::report::ReportArgs;
use crate::cli::{
    CommandArgs, CostArgs, DriverTestArgs, HuntArgs, Invocation, PlanArgs, RunArgs, TargetArgs,
    TargetSource, TargetsArgs, UpArgs, WithTarget,
};

impl CommandLine {
    /// Runs the command. No thread may have been started, because `run` has yet to enter its sandbox.
    pub fn execute(self) -> Exit {
        Invocation { verbose: self.verbose, quiet: false, command: any(self.command) }.execute()
    }
}

pub(super) fn target_args(
    target: &Option<String>,
    set: &[String],
    source: &TargetSource,
) -> TargetArgs {
    TargetArgs { target: target.clone(), set: set.to_vec(), source: source.clone() }
}

pub(super) fn cost_args(arguments: &CostArguments) -> CostArgs {
    let CostArguments { target, set, regions, seed, results, json } = arguments;
    CostArgs {
        target: target_args(&Some(target.clone()), set, &TargetSource::default()),
        regions: regions.clone(),
        seed: *seed,
        results: results.clone(),
        json: *json,
    }
}

pub(super) fn driver_test_args(arguments: &DriverTestArguments) -> DriverTestArgs {
    let DriverTestArguments { target, set, json } = arguments;
    let flags = target_args(&None, set, &TargetSource::default());
    DriverTestArgs {
        name: Some(target.clone()),
        target: flags,
        json: *json,
        requests: Default::default(),
    }
}

pub(super) fn list_args(&ListArguments { what, json }: &ListArguments) -> ListArgs {
    ListArgs { what: Some(Topic::BuiltIn(what)), name: None, json, results: "results".into() }
}

pub(super) fn report_args(arguments: &ReportArguments) -> ReportArgs {
    let ReportArguments { run, expect, cuts_per_year } = arguments;
    let (run, expect) = (run.clone(), expect.clone());
    ReportArgs {
        tolerance: Default::default(),
        assume: None,
        cluster: Default::default(),
        run,
        expect,
        cuts_per_year: *cuts_per_year,
        json: false,
        open: false,
        results: "results".into(),
    }
}

fn any(command: AnyCommand) -> CommandArgs {
    match command {
        AnyCommand::Basic(command) => basic(*command),
        AnyCommand::Audit(audit) => CommandArgs::Audit(WithTarget {
            target: target_args(&audit.target, &audit.set, &audit.source),
            arguments: *audit,
        }),
        AnyCommand::Up(up) => CommandArgs::Up(WithTarget {
            target: target_args(&up.target, &up.set, &up.source),
            arguments: UpArgs { up: *up, options: Default::default() },
        }),
        AnyCommand::Inject(arguments) => CommandArgs::Inject(arguments),
        AnyCommand::Status(arguments) => CommandArgs::Status(arguments),
        AnyCommand::Revert(arguments) => CommandArgs::Revert(arguments),
        AnyCommand::LinkAgent { check } => CommandArgs::LinkAgent { check },
        AnyCommand::Supervise(arguments) => CommandArgs::Supervise(arguments),
    }
}

fn basic(BasicCommand { command, options, hunt: hunt_options }: BasicCommand) -> CommandArgs {
    match command {
        Command::Run(run) => CommandArgs::Run(WithTarget {
            target: target_args(&run.plan.target, &run.plan.set, &options.source),
            arguments: RunArgs {
                run,
                more: Default::default(),
                options,
                requests: Default::default(),
                repeat: Default::default(),
            },
        }),
        Command::Plan(plan) => CommandArgs::Plan(WithTarget {
            target: target_args(&plan.target, &plan.set, &options.source),
            arguments: PlanArgs {
                plan,
                more: Default::default(),
                rules: false,
                commands: false,
                options,
            },
        }),
        Command::Hunt(hunt) => CommandArgs::Hunt(WithTarget {
            target: target_args(&hunt.target, &hunt.set, &TargetSource::default()),
            arguments: HuntArgs { hunt, options: hunt_options },
        }),
        Command::Doctor(arguments) => CommandArgs::Doctor(WithTarget {
            target: target_args(&arguments.target, &[], &options.source),
            arguments: crate::cli::DoctorArgs { doctor: arguments, cluster: Default::default() },
        }),
        Command::Heal(arguments) => CommandArgs::Heal(WithTarget {
            target: target_args(&arguments.target, &[], &options.source),
            arguments,
        }),
        Command::Matrix(arguments) => {
            CommandArgs::Matrix(WithTarget { target: TargetArgs::default(), arguments })
        }
        Command::Targets { command: TargetsCommand::Install(arguments) } => {
            let install = WithTarget { target: TargetArgs::default(), arguments };
            CommandArgs::Targets { command: TargetsArgs::Install(install) }
        }
        Command::Cost(arguments) => CommandArgs::Cost(cost_args(&arguments)),
        Command::DriverTest(arguments) => CommandArgs::DriverTest(driver_test_args(&arguments)),
        Command::Demo(arguments) => CommandArgs::Demo(arguments),
        Command::Check(arguments) => CommandArgs::Check(arguments.into()),
        Command::Report(arguments) => CommandArgs::Report(report_args(&arguments)),
        Command::Compare(arguments) => CommandArgs::Compare(arguments),
        Command::List(arguments) => CommandArgs::List(list_args(&arguments)),
        Command::Schema { kind } => CommandArgs::Schema { kind },
        Command::Shell(arguments) => CommandArgs::Shell(arguments),
        Command::ReferenceNode(arguments) => CommandArgs::ReferenceNode(arguments),
        Command::ReferenceMember(arguments) => CommandArgs::ReferenceMember(arguments),
        Command::Disk { folder, behind } => CommandArgs::Disk { folder, behind },
        Command::Clock => CommandArgs::Clock,
        Command::TakeMemory { bytes } => CommandArgs::TakeMemory { bytes },
        Command::Unmark { ports } => CommandArgs::Unmark { ports },
        Command::Sweep { run } => CommandArgs::Sweep { run },
    }
}
