//! A bundle: a failed run as a portable directory, for a bug report.
//!
//! - `inputs`: the workload and the user's files, which reproduce the run
//! - `files`: the content of the directory, and which files a text refers to
//! - `host_paths`, `relocate`: the paths that exist only on this host
//! - `prerequisites`: what the recipient must supply
//! - `locate`, `known`, `redact`: where secrets stand, which ones the run has, and their replacement
//! - `logins`, `originals`: the secrets in tables of users, and in files that are copied only in part
//! - `evidence`: the same for logs, the history and the report
//! - `review`: the values that only look like secrets
//! - `verify`: runs the bundle and its control
//! - `issue`: the Markdown text, and the evidence from the run

mod encoding;
mod evidence;
mod files;
mod host_paths;
mod inputs;
pub mod issue;
mod known;
mod locate;
mod logins;
mod originals;
mod prerequisites;
mod python;
mod redact;
mod relocate;
mod review;
#[cfg(test)]
mod tests;
mod verify;

pub use inputs::{Bundle, Options};
pub use review::replace_suspects;
pub use verify::Verification;
