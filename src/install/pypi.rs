//! Python packages from PyPI.

use std::path::PathBuf;

use super::Error;
use super::work::Work;
use crate::spec::PypiPackage;

pub const CLIENT: &str = "pip3";

/// Installs the package without its dependencies, and returns the directory to put on `sys.path`. pip
/// verifies the checksum before it runs any of the package's code.
pub fn install(work: &Work, place: &str, wanted: &PypiPackage) -> Result<PathBuf, Error> {
    if !place.starts_with("{tools}/") || place.contains("..") {
        return Err(Error::Refused(format!("`{place}` is not a directory under `{{tools}}`")));
    }
    work.write("requirements.txt", &wanted.requirement())?;
    let pinned = ["--no-deps", "--require-hashes", "--requirement", "requirements.txt"];
    work.run(CLIENT, &[&["install", "--no-input", "--target", "site"], &pinned[..]].concat())?;
    Ok(work.folder().join("site"))
}
