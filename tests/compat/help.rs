//! The `--help` page of every command.

use crate::recording::{self, Case};
use crate::support::{splitbrain, transcript};

/// Adds the page of a command, and those of the commands that it lists.
fn add_pages(command: &[&str], pages: &mut Vec<Case>) {
    let directory = tempfile::tempdir().unwrap();
    let arguments = [command, &["--help"]].concat();
    let page = transcript(&splitbrain(directory.path(), &arguments));
    pages.push((arguments.join(" "), Some(page.clone())));
    let list = page.lines().skip_while(|line| *line != "Commands:").skip(1);
    let names = list.take_while(|line| !line.is_empty()).filter_map(|it| it[2..].split(' ').next());
    for name in names.filter(|name| !["", "help"].contains(name)) {
        add_pages(&[command, &[name]].concat(), pages);
    }
}

#[test]
fn help_pages_are_unchanged() {
    let mut pages = Vec::new();
    add_pages(&[], &mut pages);
    recording::check("help.txt", &pages);
}
