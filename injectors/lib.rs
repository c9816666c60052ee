//! Fault injection for Linux processes, without root. These are the injectors of splitbrain, a test
//! harness for distributed databases. They know nothing about workloads or databases and can be used on
//! their own.
//!
//! | Module | Faults | Mechanism |
//! | --- | --- | --- |
//! | [`links`] | packet delay, jitter, loss, duplication, reordering, corruption, rate limits, holds, TCP resets, lost responses, HTTP errors | NFQUEUE |
//! | [`disk`] | power cuts, slow I/O, a full disk, I/O errors, bit flips, breakpoints on calls | FUSE |
//! | [`clock`] | wall-clock jumps, strobing and drift | seccomp, ptrace and a patched vDSO |
//!
//! [`writes`] traces the paths that processes write to, to find those that a disk does not cover.
//!
//! The caller must be in a user namespace, with its own network namespaces for [`links`] and its own mount
//! namespace for [`disk`]. Each module's page has an example and its limits.

pub mod clock;
pub mod disk;
pub mod links;
mod program;
mod prompt;
pub mod writes;

pub use program::system_program;
pub use prompt::ask_for_short_slices;
