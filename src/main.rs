//! The `splitbrain` program.

use std::process::ExitCode;

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use splitbrain_support::memory::Allocator;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

/// Clients open thousands of connections during a partition, and the usual soft limit is 1,024. Servers inherit
/// the limit, and some allocate memory in proportion to it.
const OPEN_FILES: u64 = 65_536;

fn main() -> ExitCode {
    if let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE) {
        // The current limit suffices for most commands.
        let _ = setrlimit(Resource::RLIMIT_NOFILE, soft.max(hard.min(OPEN_FILES)), hard);
    }
    splitbrain::cli::main().into()
}
