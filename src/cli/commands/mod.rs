//! One file per command of the command line.

pub(super) mod agent_image;
pub(super) mod audit;
pub(super) mod bundle;
pub(super) mod check;
pub mod compare;
pub(super) mod control;
pub(super) mod cost;
pub(super) mod demo;
pub(super) mod doctor;
pub(super) mod driver_test;
pub(super) mod explain;
pub(super) mod heal;
pub(super) mod hunt;
pub(super) mod init;
pub(crate) mod internal;
pub(super) mod list;
pub(super) mod matrix;
pub(super) mod plan;
pub(super) mod prune;
pub(super) mod report;
pub(super) mod run;
pub(super) mod schema;
pub(super) mod shell;
pub(super) mod show;
pub(super) mod suite;
pub(super) mod targets;
pub(super) mod up;

use std::fmt::Display;
use std::io;
use std::path::Path;

use splitbrain_campaign::job_files;
use splitbrain_support::exit::Exit;
use splitbrain_support::screen::say;
use tokio::runtime::{Builder, Runtime};

use crate::cli::Planning;

/// Date, time and offset from UTC, as pages say when they were written.
fn now() -> String {
    chrono::Local::now().format("%Y-%m-%d %H:%M %:z").to_string()
}

/// Where a command waits for clusters and machines.
pub(crate) fn runtime() -> Result<Runtime, Exit> {
    let runtime = Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| harness_error(format!("cannot start the async runtime: {error}")))
}

/// Prints what makes these runs, each given as the words of its command.
fn print_plan(planning: &Planning, commands: &[Vec<String>]) -> Exit {
    let image = planning.image.as_deref().unwrap_or_default();
    match job_files::planned(planning.plan.flatten(), commands, image) {
        Ok(text) => {
            print!("{text}");
            Exit::Valid
        }
        Err(error) => refuse(error),
    }
}

/// Says what is wrong with arguments or files, on standard error.
pub(super) fn refuse(what: impl Display) -> Exit {
    say(format!("splitbrain: {what}"));
    Exit::BadArguments
}

/// The message for a results directory that cannot be created or written.
fn unwritable(results: &Path, error: &io::Error) -> String {
    let results = results.display();
    format!("cannot write results to {results}: {error}. Choose another directory with `--results`")
}

/// Says that the harness or the cluster failed, on standard error.
pub(crate) fn harness_error(what: impl Display) -> Exit {
    say(format!("splitbrain: {what}"));
    Exit::HarnessFault
}
