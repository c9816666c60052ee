//! The `splitbrain` program: parses the command line, runs the command and returns its exit code.

use std::env;
use std::process::ExitCode;

use splitbrain::cli::{CommandLine, commands};
use splitbrain::support::exit::Exit;
use splitbrain::support::memory::Allocator;
use splitbrain::support::screen::{Screen, say};

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn main() -> ExitCode {
    if let Some(exit) = commands::reference_node::hidden() {
        return exit.into();
    }
    CommandLine::read(env::args_os())
        .map_or_else(|error| usage(&error), CommandLine::execute)
        .into()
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
