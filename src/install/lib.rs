//! Installs the programs that targets need: Debian packages system-wide, and everything else in the
//! user's tools directory.
//!
//! [`Steps`] lists the steps and [`Steps::run`] performs them. Each tool is built in
//! a temporary directory and then renamed, so a partial one never counts as installed.
//!
//! This crate is internal to splitbrain, and has no stable API.

#[macro_use]
extern crate splitbrain_support;

pub mod built_in;
mod checksum;
mod conda;
mod debian;
mod go;
mod host;
pub mod identify;
mod maven;
mod npm;
mod pypi;
mod release;
mod steps;
#[cfg(test)]
#[path = "../../tests/shared/tier.rs"]
mod tier;
mod tool;
mod work;

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;

pub use host::for_this_host;
pub use identify::{first_line, is_present, is_satisfied, own_installation};
pub use release::{nearest, published};
pub use steps::Steps;
pub use tool::client_of;

/// Why an installation failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot run {program}: {error}")]
    NotRun { program: String, error: io::Error },
    #[error("command failed ({status}): {command}\n{said}")]
    Failed { command: String, status: ExitStatus, said: String },
    #[error(
        "checksum mismatch for {name}: got {found}, expected {wanted}. The recipe is wrong or \
         the download has changed"
    )]
    Checksum { name: String, found: String, wanted: String },
    #[error("{path}: {error}", path = path.display())]
    File { path: PathBuf, error: io::Error },
    #[error("{0}")]
    Refused(String),
}

impl Error {
    fn file(path: &Path, error: io::Error) -> Error {
        Error::File { path: path.to_path_buf(), error }
    }
}

#[cfg(test)]
mod tests;
