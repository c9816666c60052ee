//! The `--help` page of every command.

use clap::Command;

use crate::recording::{self, Case};
use crate::support::{splitbrain, transcript};

/// Adds the page of a command, and those of its visible subcommands.
fn add_pages(command: &Command, words: &[&str], pages: &mut Vec<Case>) {
    let directory = tempfile::tempdir().unwrap();
    let arguments = [words, &["--help"]].concat();
    pages.push((arguments.join(" "), Some(transcript(&splitbrain(directory.path(), &arguments)))));
    for inner in command.get_subcommands().filter(|inner| !inner.is_hide_set()) {
        add_pages(inner, &[words, &[inner.get_name()]].concat(), pages);
    }
}

#[test]
fn help_pages_are_unchanged() {
    let mut pages = Vec::new();
    add_pages(&splitbrain::cli::definition(), &[], &mut pages);
    recording::check("help.txt", &pages);
}
