//! Re-exported by [`crate::cli`].

use std::ffi::OsString;

use crate::cli::{Command, parse};

/// The command line without the commands that only `CommandLine` has.
#[derive(Debug, clap::Parser)]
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
