//! The `splitbrain` program.

use std::process::ExitCode;

use splitbrain::support::memory::Allocator;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

fn main() -> ExitCode {
    splitbrain::cli::main().into()
}
