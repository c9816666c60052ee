//! The command line. One declaration gives the parser, the defaults, `--help` and the man pages.

mod arguments;
mod check;
pub mod commands;
mod dispatch;
mod help;
mod line;
mod mapping;
mod messages;
mod options;
pub(crate) mod prepare;
mod process_title;
mod target;
mod tips;
mod urls;

use std::env;
use std::time::Duration;

pub(crate) use arguments::*;
use clap::CommandFactory;
pub(crate) use line::{CommandArgs, Invocation, TargetsArgs, parse};
pub(crate) use options::{CommandOptions, ToleranceOptions};
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::{Screen, say};
use splitbrain_support::{duration, output};
pub(crate) use target::{Selection, TargetArgs, TargetSource, TargetUse};

/// Runs the `splitbrain` program with the arguments of this process, and returns its exit code.
///
/// Call it before any thread starts: only a single-threaded process can enter the sandbox.
pub fn main() -> Exit {
    let original = Vec::from_iter(env::args_os());
    let arguments = match urls::without_passwords(original.clone()) {
        Ok(arguments) => arguments,
        Err(error) => return commands::refuse(error),
    };
    process_title::conceal(&original, &arguments);
    match parse(&arguments) {
        Ok(invocation) => invocation.execute(),
        Err(error) => usage(&help::brief::shorten(error, &arguments)),
    }
}

/// The commands and flags that [`main`] accepts, for generating man pages and shell completions.
pub fn definition() -> clap::Command {
    Invocation::command()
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
    output::record(error.print());
    dispatch::with_output_error(Exit::Valid)
}

/// Parses a duration argument.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    duration::parse(text).map_err(|error| format!("{error}; expected {}", error.accepted()))
}
