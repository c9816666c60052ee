//! A bundle: a failed run as a portable directory, for a bug report.
//!
//! - `inputs`: the workload and the user's files, which reproduce the run
//! - `files`: the content of the directory, and which files a text refers to
//! - `prerequisites`: what the recipient must supply
//! - `redact`: removes secrets and the paths of this host
//! - `verify`: runs the bundle and its control
//! - `issue`: the Markdown text, and the evidence from the run

mod files;
mod inputs;
pub mod issue;
mod prerequisites;
mod python;
mod redact;
mod verify;

pub use inputs::{Bundle, Control};
pub use redact::Redactor;
pub use verify::Verification;
