//! `splitbrain doctor`: checks prerequisites on this host or an existing cluster and
//! suggests fixes.

use super::loading::existing_cluster;
use super::{fault, runtime};
use crate::backend::attach;
use crate::backend::doctor::{Check, Status, examine, render};
use crate::cli::{TargetArgs, TargetUse};
pub use crate::compat::cli::commands::doctor;
use crate::spec::TargetSpec;
use crate::support::exit::Exit;
use crate::support::screen::Screen;

pub(crate) fn execute(target: &TargetArgs, json: bool) -> Exit {
    let checks = existing_cluster(target, TargetUse::Doctor)
        .and_then(|cluster| cluster.as_ref().map_or_else(of_this_host, of_a_cluster));
    let checks = match checks {
        Ok(checks) => checks,
        Err(exit) => return exit,
    };
    if json {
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

fn of_a_cluster(target: &TargetSpec) -> Result<Vec<Check>, Exit> {
    let runtime = runtime()?;
    let mut checks = runtime.block_on(attach::examine_cluster(target)).map_err(fault)?;
    if !target.has_pods() {
        checks.extend(runtime.block_on(attach::links::support::examine(target)));
    }
    Ok(checks)
}
