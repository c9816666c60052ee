//! `splitbrain reference-node`: one server of the reference cluster. `reference-member` lets one come or
//! go.

use std::fmt::Display;

use splitbrain_targets::reference::{
    Arguments, MemberArguments, change_member, serve as serve_node,
};

use super::fault;
use crate::support::exit::Exit;

pub fn serve(arguments: Arguments) -> Exit {
    run(serve_node(arguments))
}

pub fn change(arguments: &MemberArguments) -> Exit {
    run(change_member(arguments))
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
