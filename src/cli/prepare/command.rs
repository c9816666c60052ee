//! `-- COMMAND`, and the hidden `splitbrain supervise`.

use std::sync::Arc;

use splitbrain_faults::FaultSpec;
use splitbrain_plan::{load_faults, program, stored_secrets};
use splitbrain_run::command::supervisor;
use splitbrain_run::console::{Console, Planner, Rejection};
use splitbrain_spec::RunSpec;
use splitbrain_spec::command::UserCommand;
use splitbrain_support::exit::Exit;
use splitbrain_support::text;
use splitbrain_workload::types::shell::ALLOW_FLAG;

use super::loading::with_registry;
use crate::cli::commands::{harness_error, refuse};
use crate::cli::{RunOptions, SuperviseArgs};

/// The command on the command line, if there is one.
pub(crate) fn given(options: &RunOptions) -> Option<UserCommand> {
    let command = UserCommand::new(&options.command, options.command_timeout)?;
    Some(UserCommand {
        after_recovery: options.after_recovery,
        allow: options.allow.clone(),
        directory: options.directory.command_dir.clone(),
        ..command
    })
}

/// Gives a recorded run the command on the command line. The recorded flags are the defaults, except
/// the directory, which would decide what the command executes.
pub(crate) fn replace(plan: &mut RunSpec, options: &RunOptions) {
    let Some(mut command) = given(options) else { return };
    if let Some(mut stored) = plan.command.take() {
        command.timeout = command.timeout.or(stored.timeout);
        command.after_recovery |= stored.after_recovery;
        stored.allow.retain(|fault| !command.allow.contains(fault));
        command.allow.extend(stored.allow);
    }
    plan.command = Some(command);
}

/// Validates `--allow`, and prepares the target for it. `None` unless the plan has a command that may inject
/// faults.
pub(crate) fn allowed_faults(plan: &mut RunSpec) -> Result<Option<Vec<FaultSpec>>, Exit> {
    let Some(command) = plan.command.as_ref().filter(|it| !it.after_recovery) else {
        return Ok(None);
    };
    let load = |fault: &[String]| with_registry(|it| load_faults(plan, fault, plan.seed, it));
    // Every error is printed before the first one is returned.
    let allowed = Vec::from_iter(command.allow.chunks(1).map(load));
    let allowed = allowed.into_iter().collect::<Result<Vec<RunSpec>, Exit>>()?;
    Ok(Some(Console::allow(plan, &allowed)))
}

/// The console for the [faults](allowed_faults) that the plan's command injects.
pub(crate) fn console(plan: &mut RunSpec) -> Result<Option<Console>, Exit> {
    // A hunt attributes a failure to its own faults.
    if plan.for_hunt {
        return Ok(None);
    }
    let running = plan.clone();
    let Some(allowed) = allowed_faults(plan)? else { return Ok(None) };
    let planner: Planner = Arc::new(move |faults, seed| {
        let loaded = with_registry(|registry| Ok(load_faults(&running, faults, seed, registry)));
        loaded.expect("the closure does not fail").map_err(Rejection::from)
    });
    Console::for_command(plan, allowed, planner).map(Some).map_err(refuse)
}

/// Rejects a command that cannot be executed, and one that only a recorded run names: a run directory
/// may come from anywhere.
pub(crate) fn check(plan: &RunSpec, workload: &str, options: &RunOptions) -> Result<(), Exit> {
    let is_recorded = splitbrain_campaign::recorded::stored_plan(workload).is_some();
    if is_recorded && !options.allow_shell {
        reject_stored_shell(plan).map_err(refuse)?;
    }
    for workload in plan.workload.each() {
        let Some(code) = workload.code() else { continue };
        if let Some(why) = code.interpreter().and_then(program::rejection) {
            return Err(refuse(format!("cannot run {}: {why}", text::plain(code.name()))));
        }
    }
    let Some(command) = &plan.command else { return Ok(()) };
    if is_recorded && options.command.is_empty() {
        let line = plan.replay(workload);
        return Err(refuse(format!(
            "the recorded run had a command, and a stored command is never executed. To reproduce \
             the run, pass it again:\n  | {}",
            text::plain(&line)
        )));
    }
    executable(Some(command))
}

/// For a stored plan without [`ALLOW_FLAG`].
pub(crate) fn reject_stored_shell(plan: &RunSpec) -> Result<(), String> {
    let mut lines = String::new();
    for shell in plan.workload.each().into_iter().filter_map(|it| it.shell) {
        let directory = format!("in {}", shell.directory.display());
        let commands = shell.all().map(|(name, command)| format!("{name}: {}", command.text));
        let code = shell.code.iter().map(|it| format!("code: {}", it.name()));
        // A variable such as `BASH_ENV` executes code too.
        let env = shell.env.iter().map(|(name, value)| format!("env: {name}={value}"));
        for entry in [directory].into_iter().chain(env).chain(commands).chain(code) {
            lines.extend(entry.lines().map(|line| format!("\n  | {}", text::plain(line))));
        }
    }
    for (node, command) in &plan.target.start_commands {
        let entry = format!("start of {node}: {command}");
        lines.extend(entry.lines().map(|line| format!("\n  | {}", text::plain(line))));
    }
    // A value that could be code stays visible, because the user is asked to trust it.
    let could_be_code =
        |value: &str| value.contains(|it: char| it.is_whitespace() || "$`".contains(it));
    for (name, value) in stored_secrets::of(plan).iter().filter(|(_, it)| !could_be_code(it)) {
        lines = lines.replace(value, &format!("<secret.{name}>"));
    }
    match lines.is_empty() {
        true => Ok(()),
        false => Err(format!(
            "the recorded run has shell commands or code, which never run by themselves:{lines}\nIf you \
             trust them, add `{ALLOW_FLAG}`"
        )),
    }
}

/// Rejects a command that cannot be executed.
pub(crate) fn executable(command: Option<&UserCommand>) -> Result<(), Exit> {
    rejection(command).map_or(Ok(()), |why| Err(refuse(why)))
}

/// Why this host cannot execute the command.
pub(crate) fn rejection(command: Option<&UserCommand>) -> Option<String> {
    command.and_then(|UserCommand { program, directory, .. }| {
        match directory.as_ref().filter(|_| program.contains('/')) {
            Some(directory) => program::rejection(&directory.join(program).to_string_lossy()),
            None => program::rejection(program),
        }
    })
}

pub fn supervise(arguments: &SuperviseArgs) -> Exit {
    let Some((program, rest)) = arguments.command.split_first() else {
        return refuse("no command");
    };
    supervisor::supervise(program, rest, arguments.sandbox)
        .map_or_else(harness_error, |()| Exit::Valid)
}
