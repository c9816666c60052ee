//! Python packages from PyPI.

use std::path::{Path, PathBuf};
use std::process::Command;

use splitbrain_spec::cluster::versions::Version;
use splitbrain_spec::{Origin, PypiPackage};

use super::Error;
use super::checksum::unpinned;
use super::work::Work;

pub const CLIENT: &str = "pip3";

/// Installs the package without its dependencies, and returns the directory to put on `sys.path`. pip
/// verifies the checksum before it runs any of the package's code.
pub fn install(work: &Work, place: &str, wanted: &PypiPackage) -> Result<PathBuf, Error> {
    if !place.starts_with("{tools}/") || place.contains("..") {
        return Err(Error::Refused(format!("`{place}` is not a directory under `{{tools}}`")));
    }
    let name = format!("{}=={}", wanted.package, wanted.version);
    let is_pinned = Origin::is_pinned(&wanted.checksum);
    work.write("requirements.txt", &if is_pinned { wanted.requirement() } else { name.clone() })?;
    let pinned = ["--no-deps", "--require-hashes", "--requirement", "requirements.txt"];
    match work.run(CLIENT, &[&["install", "--no-input", "--target", "site"], &pinned[..]].concat())
    {
        Ok(_) => Ok(work.folder().join("site")),
        Err(error) if is_pinned => Err(error),
        Err(error) => {
            Err(reported_hash(&error).map(|found| unpinned(&name, found)).unwrap_or(error))
        }
    }
}

/// Creates a virtual environment with these packages and their dependencies. Requires pip 22.3.
pub fn create(work: &Work, packages: &[String], to: &Path) -> Result<(), Error> {
    // On Debian, an environment's own pip would require another package.
    work.run_command(Command::new("python3").args(["-m", "venv", "--without-pip"]).arg(to))?;
    let mut pip = Command::new(CLIENT);
    pip.arg("--python").arg(to.join("bin/python")).args(["install", "--no-input"]).args(packages);
    work.run_command(&mut pip).map(drop)
}

pub fn versions(work: &Work, package: &str) -> Result<Vec<Version>, Error> {
    let listed = work.run(CLIENT, &["index", "versions", package])?;
    let line = listed.lines().find_map(|line| line.strip_prefix("Available versions:"));
    Ok(Version::all_in(line.unwrap_or_default()).collect())
}

/// pip rejects a requirement without a hash, and prints the one to add.
fn reported_hash(error: &Error) -> Option<&str> {
    let Error::Failed { said, .. } = error else { return None };
    said.split_whitespace().find_map(|word| word.strip_prefix("--hash="))
}
