//! The `splitbrain` program: parses the command line, runs the command and returns its exit code.

use std::env;
use std::process::ExitCode;

use nix::sys::signal::{SigHandler, Signal, signal};
use splitbrain::cli::commands;
use splitbrain::cli::{Cli, Command, TargetsCommand};
use splitbrain::support::exit::Exit;
use splitbrain::support::screen::{Screen, say};

fn main() -> ExitCode {
    if let Some(exit) = commands::reference_node::admin() {
        return exit.into();
    }
    let cli = match Cli::read(env::args_os()) {
        Ok(cli) => cli,
        Err(error) => return usage(&error).into(),
    };
    if only_prints(&cli.command) {
        end_with_the_reader();
    }
    // Nothing may start a thread before `run` has entered its sandbox.
    let exit = match cli.command {
        Command::Demo(arguments) => commands::demo::demo(&arguments),
        Command::Run(arguments) => commands::run::run(&arguments, cli.verbose),
        Command::Check(arguments) => commands::check::check(&arguments),
        Command::Report(arguments) => commands::report::report(&arguments),
        Command::Compare(arguments) => commands::compare::compare(&arguments),
        Command::Plan(arguments) => commands::plan::plan(&arguments),
        Command::Matrix(arguments) => commands::matrix::matrix(&arguments),
        Command::Cost(arguments) => commands::cost::cost(&arguments, cli.verbose),
        Command::Hunt(arguments) => commands::hunt::hunt(&arguments),
        Command::List(arguments) => commands::list::list(&arguments),
        Command::Schema { kind } => commands::schema::schema(kind),
        Command::Targets { command: TargetsCommand::Install(arguments) } => {
            commands::targets::install(&arguments)
        }
        Command::Doctor(arguments) => commands::doctor::doctor(&arguments),
        Command::DriverTest(arguments) => commands::driver_test::driver_test(&arguments),
        Command::Heal(arguments) => commands::heal::heal(&arguments),
        Command::Shell(arguments) => commands::shell::shell(&arguments),
        Command::ReferenceNode(arguments) => commands::reference_node::serve(arguments),
        Command::ReferenceMember(arguments) => commands::reference_node::change(&arguments),
        Command::Disk { folder, behind } => commands::disk::serve(&folder, &behind),
        Command::Clock => commands::clock::clock(),
        Command::TakeMemory { bytes } => commands::memory::take(bytes),
        Command::Unmark { ports } => commands::heal::unmark(&ports),
        Command::Sweep { run } => commands::heal::sweep(&run),
    };
    exit.into()
}

/// Prints the help, the version or a usage error.
fn usage(error: &clap::Error) -> Exit {
    if error.use_stderr() {
        let text = match Screen::stderr().colours {
            true => error.render().ansi().to_string(),
            false => error.render().to_string(),
        };
        say(text.trim_end());
        return Exit::BadArguments;
    }
    // A closed standard output leaves nobody to tell.
    let _ = error.print();
    Exit::Valid
}

/// Whether a command leaves nothing behind when it ends at once.
fn only_prints(command: &Command) -> bool {
    match command {
        Command::Plan(_) | Command::List(_) | Command::Check(_) => true,
        Command::Compare(_) | Command::Schema { .. } => true,
        Command::Matrix(arguments) => arguments.planning.plan.is_some(),
        Command::Hunt(arguments) => arguments.planning.plan.is_some(),
        _ => false,
    }
}

/// Lets the program end when nobody reads on, as in `splitbrain plan ... | head`.
fn end_with_the_reader() {
    // SAFETY: the default action runs none of our code. It cannot fail for this signal.
    let _ = unsafe { signal(Signal::SIGPIPE, SigHandler::SigDfl) };
}
