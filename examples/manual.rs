//! Generates the man pages and shell completions for `make package`. It is a separate program so
//! that
//! splitbrain itself does not depend on the generators.

use std::path::PathBuf;
use std::{env, fs, io};

use clap::{Command, CommandFactory};
use clap_complete::Shell;
use splitbrain::cli::CommandLine;

fn main() -> io::Result<()> {
    let Some(folder) = env::args_os().nth(1).map(PathBuf::from) else {
        return Err(io::Error::other("usage: manual DIRECTORY"));
    };
    fs::create_dir_all(&folder)?;
    let program = CommandLine::command();
    clap_mangen::generate_to(program.clone(), &folder)?;
    // Hidden commands are internal and get no completions.
    let shown = program.get_subcommands().filter(|command| !command.is_hide_set());
    let mut shown =
        Command::new("splitbrain").args(program.get_arguments()).subcommands(shown.cloned());
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        clap_complete::generate_to(shell, &mut shown, "splitbrain", &folder)?;
    }
    Ok(())
}
