//! `splitbrain doctor`: checks prerequisites on this host or an existing cluster and
//! suggests fixes.

use super::loading::attached_target;
use super::{fault, runtime};
use crate::backend::attach;
use crate::backend::doctor::{Check, Status, examine, render};
use crate::cli::DoctorArguments;
use crate::support::exit::Exit;
use crate::support::screen::Screen;

pub fn doctor(arguments: &DoctorArguments) -> Exit {
    let checks = match &arguments.target {
        None => match of_this_host() {
            Ok(checks) => checks,
            Err(exit) => return exit,
        },
        Some(file) => match of_a_cluster(file) {
            Ok(checks) => checks,
            Err(exit) => return exit,
        },
    };
    if arguments.json {
        match serde_json::to_string_pretty(&checks) {
            Ok(text) => println!("{text}"),
            Err(error) => return fault(error),
        }
    } else {
        print!("{}", render(&checks, Screen::stdout().columns));
    }
    if checks.iter().any(|check| check.status == Status::Fail) {
        Exit::Invalid
    } else {
        Exit::Valid
    }
}

fn of_this_host() -> Result<Vec<Check>, Exit> {
    // First of all: it may start no thread before.
    let mut checks = examine();
    checks.extend(runtime()?.block_on(attach::held_here()));
    Ok(checks)
}

fn of_a_cluster(file: &str) -> Result<Vec<Check>, Exit> {
    let target = attached_target(file)?;
    let runtime = runtime()?;
    let mut checks = runtime.block_on(attach::examine(&target)).map_err(fault)?;
    checks.extend(runtime.block_on(attach::links::support::examine(&target)));
    Ok(checks)
}
