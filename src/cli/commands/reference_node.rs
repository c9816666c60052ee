//! `splitbrain reference-node`: one server of the reference cluster. `reference-member` and
//! `reference-admin` send it requests. `maelstrom` runs the processes of the target of that name.

use std::fmt::Display;

use clap::Parser;
use splitbrain_targets::maelstrom;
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

/// Runs `reference-admin` or `maelstrom` if the command line names it. They are not in
/// [`Command`](crate::cli::Command), because outside code matches on that enum exhaustively.
pub fn hidden() -> Option<Exit> {
    let mut words = std::env::args_os().skip(1).peekable();
    match words.peek()?.to_str()? {
        "reference-admin" => Some(run(administer(&AdminArguments::parse_from(words)))),
        // A bridge passes on the exit code of its program.
        maelstrom::NAME => Some(run(async {
            let code = maelstrom::serve(maelstrom::Arguments::parse_from(words)).await;
            code.map(|code| std::process::exit(code))
        })),
        _ => None,
    }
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
