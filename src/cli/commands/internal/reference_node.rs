//! `splitbrain reference-node`: one server of the reference cluster. `reference-member` and
//! `reference-admin` send it requests. `maelstrom` runs the processes of the target of that name.

use std::fmt::Display;

use splitbrain_support::exit::Exit;
use splitbrain_targets::maelstrom;
use splitbrain_targets::reference::{
    AdminArguments, Arguments, MemberArguments, administer, change_member, serve as serve_node,
};

use crate::cli::commands::harness_error;

pub fn serve(arguments: Arguments) -> Exit {
    run(serve_node(arguments))
}

pub fn change(arguments: &MemberArguments) -> Exit {
    run(change_member(arguments))
}

pub(crate) fn admin(arguments: &AdminArguments) -> Exit {
    run(administer(arguments))
}

pub(crate) fn serve_maelstrom(arguments: maelstrom::Arguments) -> Exit {
    // A bridge passes on the exit code of its program.
    run(async { maelstrom::serve(arguments).await.map(|code| std::process::exit(code)) })
}

fn run<E: Display>(work: impl Future<Output = Result<(), E>>) -> Exit {
    // One thread: several clusters share the cores.
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return harness_error(error),
    };
    match runtime.block_on(work) {
        Ok(()) => Exit::Valid,
        Err(error) => harness_error(error),
    }
}
