//! `splitbrain targets install`: installs the programs that targets need.

use splitbrain_install::{Steps, is_satisfied};
use splitbrain_plan::load_target_spec;
use splitbrain_spec::Need;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::say;

use super::{harness_error, refuse};
use crate::cli::prepare::{loading, outdated};
use crate::cli::{InstallArgs, TargetUse};

pub(crate) fn execute(arguments: &InstallArgs) -> Exit {
    let names = match arguments.target.select_all(&arguments.names, TargetUse::Install) {
        Ok(names) => names,
        Err(error) => return refuse(error),
    };
    let mut needs = Vec::new();
    for name in &names {
        match loading::needs(name) {
            Ok(its_needs) => needs.extend(its_needs),
            Err(exit) => return exit,
        }
    }
    let installation = Steps::of(&needs, &is_satisfied);
    if installation.is_empty() {
        for name in &names {
            if let Ok(target) = load_target_spec(name, &[], &loading::registry()) {
                outdated::warn(&target, name);
            }
        }
        let names: Vec<String> = names.iter().map(ToString::to_string).collect();
        println!("already installed: {}", names.join(", "));
        return Exit::Valid;
    }
    print!("{installation}");
    if arguments.dry_run {
        return Exit::Valid;
    }
    if !installation.by_hand.is_empty() {
        return refuse(
            "nothing was installed. Install the programs under \"install manually\" first",
        );
    }
    let mut exit = Exit::Valid;
    installation.run(|what, error| {
        say(format!("splitbrain: cannot install {what}: {error}"));
        exit = Exit::HarnessFault;
    });
    let missing = Steps::of(&needs, &is_satisfied);
    if exit == Exit::Valid && !missing.is_empty() {
        return harness_error(format!(
            "the installation finished, but programs are still missing:\n{missing}"
        ));
    }
    exit
}

/// Installs the tools among `needs` before a run. Does nothing if root or the user must install anything.
pub(crate) fn install_without_root(needs: &[Need]) -> Result<(), String> {
    let installation = Steps::of(needs, &is_satisfied);
    let Steps { packages, tools, by_hand } = &installation;
    let mut result = Ok(());
    if packages.is_empty() && by_hand.is_empty() && !tools.is_empty() {
        eprint!("splitbrain: installing {installation}");
        installation.run(|what, error| result = Err(format!("cannot install {what}: {error}")));
    }
    result
}
