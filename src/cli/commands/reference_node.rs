//! `splitbrain reference-node`: one server of the reference cluster. `reference-member` and
//! `reference-admin` send it requests.

use std::fmt::Display;

use clap::Parser;
use splitbrain_targets::reference::{
    AdminArguments, Arguments, MemberArguments, administer, change_member, serve as serve_node,
};

use super::fault;
use crate::support::exit::Exit;

pub fn serve(arguments: Arguments) -> Exit {
    run(serve_node(arguments))
}

pub fn change(arguments: &MemberArguments) -> Exit {
    run(change_member(arguments))
}

/// Runs `reference-admin` if the command line names it. It is not in [`Command`](crate::cli::Command),
/// because outside code matches on that enum exhaustively.
pub fn admin() -> Option<Exit> {
    let mut words = std::env::args_os().skip(1).peekable();
    words.peek().filter(|word| *word == "reference-admin")?;
    Some(run(administer(&AdminArguments::parse_from(words))))
}

fn run<E: Display>(work: impl Future<Output = Result<(), E>>) -> Exit {
    // One thread: several clusters share the cores.
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return fault(error),
    };
    match runtime.block_on(work) {
        Ok(()) => Exit::Valid,
        Err(error) => fault(error),
    }
}
