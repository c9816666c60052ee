//! Programs of conda-forge's packages.

use std::fs;
use std::io;
use std::path::Path;

use serde_json::Value as Json;
use splitbrain_targets::tools;

use super::work::Work;
use super::{Error, check};
use crate::spec::CondaPackage;

/// Programs that take the same arguments, in the order in which they are looked for.
const CLIENTS: [&str; 3] = ["micromamba", "mamba", "conda"];
/// What to do where none of them is there.
pub const HOW_TO_GET: &str = "micromamba (https://mamba.readthedocs.io/en/latest/installation/\
                              micromamba-installation.html), mamba or conda";

/// The client that is there; the first one if none is.
pub fn client() -> &'static str {
    CLIENTS.into_iter().find(|name| tools::find(name).is_some()).unwrap_or(CLIENTS[0])
}

/// Makes an environment in the folder `to` that has the package and what it depends on. Where the
/// channel is found, the client's own configuration says.
///
/// Files of such packages have their own place written into them, so the environment is made where it
/// stays. It counts only when its program is linked; what a killed installation has left is replaced.
pub fn install(work: &Work, program: &str, wanted: &CondaPackage, to: &Path) -> Result<(), Error> {
    remove(to)?;
    let made = make(work, program, wanted, to);
    if made.is_err() {
        remove(to)?;
    }
    made
}

fn make(work: &Work, program: &str, wanted: &CondaPackage, to: &Path) -> Result<(), Error> {
    let CondaPackage { package, version, build, checksum } = wanted;
    let (prefix, exactly) = (to.to_string_lossy(), format!("{package}={version}={build}"));
    let channel = ["--override-channels", "--channel", "conda-forge"];
    let words = [&["create", "--yes", "--prefix", &prefix], &channel[..], &[&exactly]];
    work.run(client(), &words.concat())?;
    // The client has compared what it fetched with this.
    let record = to.join(format!("conda-meta/{package}-{version}-{build}.json"));
    let text = fs::read_to_string(&record).map_err(|error| Error::file(&record, error))?;
    let record: Json = serde_json::from_str(&text).unwrap_or_default();
    let found = format!("sha256:{}", record["sha256"].as_str().unwrap_or("-"));
    check(&format!("{package} {version}"), &found, checksum)?;
    if !to.join("bin").join(program).exists() {
        return Err(Error::Refused(format!(
            "package {package} does not contain the program `{program}`"
        )));
    }
    Ok(())
}

fn remove(folder: &Path) -> Result<(), Error> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(Error::file(folder, error)),
        _ => Ok(()),
    }
}
