//! Programs of conda-forge's packages.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use serde_json::Value as Json;
use splitbrain_spec::CondaPackage;
use splitbrain_spec::cluster::versions::Version;
use splitbrain_targets::tools;

use super::Error;
use super::checksum::check;
use super::work::Work;

/// Programs that take the same arguments, in the order in which they are looked for.
const CLIENTS: [&str; 3] = ["micromamba", "mamba", "conda"];
const CHANNEL: [&str; 3] = ["--override-channels", "--channel", "conda-forge"];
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
/// stays. It counts only when its program is linked.
pub fn install(work: &Work, program: &str, wanted: &CondaPackage, to: &Path) -> Result<(), Error> {
    let CondaPackage { package, version, build, checksum } = wanted;
    create(work, &[format!("{package}={version}={build}")], to)?;
    // The client has compared what it fetched with this.
    let record = to.join(format!("conda-meta/{package}-{version}-{build}.json"));
    let text = fs::read_to_string(&record).map_err(|error| Error::file(&record, error))?;
    let record: Json = serde_json::from_str(&text).unwrap_or_default();
    let found = format!("sha256:{}", record["sha256"].as_str().unwrap_or("-"));
    check(&format!("{package} {version}"), &found, checksum)?;
    let path = to.join("bin").join(program);
    if path.exists() {
        return Ok(());
    }
    let files = record["files"].as_array().into_iter().flatten();
    let programs = Vec::from_iter(files.filter_map(|file| file.as_str()?.strip_prefix("bin/")));
    let Some(original) = renamed(program, &programs) else {
        return Err(Error::Refused(format!(
            "package {package} does not contain the program `{program}`. Use a name that contains \
             one of: {}",
            programs.join(", ")
        )));
    };
    symlink(original, &path).map_err(|error| Error::file(&path, error))
}

/// The program that a new name stands for: `redis-server` for `redis-server-8`.
fn renamed<'p>(name: &str, programs: &[&'p str]) -> Option<&'p str> {
    let is_word = |program: &&str| {
        name.split_once(*program).is_some_and(|(before, after)| {
            !before.ends_with(char::is_alphabetic) && !after.starts_with(char::is_alphabetic)
        })
    };
    programs.iter().copied().filter(is_word).max_by_key(|program| program.len())
}

/// Creates an environment with these packages.
pub fn create(work: &Work, packages: &[String], to: &Path) -> Result<(), Error> {
    let mut command = Command::new(client());
    command.args(["create", "--yes", "--prefix"]).arg(to).args(CHANNEL).args(packages);
    work.run_command(&mut command).map(drop)
}

pub fn versions(work: &Work, package: &str) -> Result<Vec<Version>, Error> {
    let found = work.run(client(), &[&["search", "--json", package], &CHANNEL[..]].concat())?;
    let found: Json = serde_json::from_str(&found).unwrap_or_default();
    // mamba's format, or conda's.
    let builds = found["result"]["pkgs"].as_array().or(found[package].as_array());
    let version = |build: &Json| Version::parse(build["version"].as_str()?);
    Ok(builds.into_iter().flatten().filter_map(version).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_name_stands_for_the_longest_program_in_it() {
        let renamed = |name| renamed(name, &["store", "store-cli"]);
        assert_eq!(["store8", "new-store"].map(renamed), [Some("store"); 2]);
        assert_eq!(["store-cli-8.1", "stored"].map(renamed), [Some("store-cli"), None]);
    }
}
