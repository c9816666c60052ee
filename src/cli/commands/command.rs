//! `-- COMMAND`, and the hidden `splitbrain supervise`.

use super::{fault, refuse};
use crate::cli::{RunOptions, SuperviseArguments};
use crate::plan::program;
use crate::run::command::supervisor;
use crate::spec::command::UserCommand;
use crate::spec::{RunSpec, quoted};
use crate::support::exit::Exit;
use crate::support::text;

/// The command on the command line, if there is one.
pub(super) fn given(options: &RunOptions) -> Option<UserCommand> {
    UserCommand::new(&options.command, options.command_timeout)
}

/// Gives a recorded run the command on the command line. The recorded time limit is the default.
pub(super) fn replace(plan: &mut RunSpec, options: &RunOptions) {
    if let Some(mut command) = given(options) {
        command.timeout =
            command.timeout.or(plan.command.as_ref().and_then(|stored| stored.timeout));
        plan.command = Some(command);
    }
}

/// Rejects a command that cannot be executed, and one that only a recorded run names: a run directory
/// may come from anywhere.
pub(super) fn check(plan: &RunSpec, workload: &str, options: &RunOptions) -> Result<(), Exit> {
    let Some(command) = &plan.command else { return Ok(()) };
    if options.command.is_empty() {
        let line = format!("splitbrain run {} {}", quoted(workload), command.as_options());
        return Err(refuse(format!(
            "the recorded run had a command, and a stored command is never executed. To reproduce \
             the run, pass it again:\n  | {}",
            text::plain(&line)
        )));
    }
    executable(Some(command))
}

/// Rejects a command that cannot be executed.
pub(super) fn executable(command: Option<&UserCommand>) -> Result<(), Exit> {
    let rejection = command.and_then(|command| program::rejection(&command.program));
    rejection.map_or(Ok(()), |why| Err(refuse(why)))
}

pub fn supervise(arguments: &SuperviseArguments) -> Exit {
    let Some((program, rest)) = arguments.command.split_first() else {
        return refuse("no command");
    };
    supervisor::supervise(program, rest, arguments.sandbox).map_or_else(fault, |()| Exit::Valid)
}
