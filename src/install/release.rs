//! Lists and installs the releases of a server, through the client of its registry.

use std::fs;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use indicatif::MultiProgress;
use splitbrain_spec::GoModule;
use splitbrain_spec::cluster::versions::{PackageRegistry, ReleaseSource, Version};
use splitbrain_targets::tools;

use super::tool::client_of;
use super::work::Work;
use super::{Error, conda, go, is_present, maven, pypi};

/// How many versions an error suggests.
const SUGGESTED: usize = 6;

/// The published versions without pre-releases, oldest first. The registry is asked once per process, so
/// that all runs of a campaign test the same `latest`.
pub fn published(source: &ReleaseSource) -> Result<Vec<Version>, Error> {
    static KNOWN: Mutex<Vec<(ReleaseSource, Vec<Version>)>> = Mutex::new(Vec::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, versions)) = known.iter().find(|(other, _)| other == source) {
        return Ok(versions.clone());
    }
    let client = client_of(source.registry);
    if !is_present(&client) {
        return Err(Error::Refused(format!("{} is missing: {}", client.program, client.from)));
    }
    let work = Work::new(&std::env::temp_dir(), &source.package, &MultiProgress::new())?;
    let list = match source.registry {
        PackageRegistry::Conda => conda::versions,
        PackageRegistry::Go => go::versions,
        PackageRegistry::Maven => maven::versions,
        PackageRegistry::Pypi => pypi::versions,
    };
    let mut versions = list(&work, &source.package)?;
    versions.retain(|version| !version.has_suffix());
    versions.sort_by(|a, b| a.numbers().cmp(b.numbers()));
    versions.dedup();
    known.push((source.clone(), versions.clone()));
    Ok(versions)
}

/// The `published` versions around the wanted one, for a message.
pub fn nearest(published: &[Version], wanted: &[u64]) -> String {
    let position = published.partition_point(|version| version.numbers() < wanted);
    let near = published.iter().skip(position.saturating_sub(SUGGESTED / 2)).take(SUGGESTED);
    Vec::from_iter(near.map(Version::to_string)).join(", ")
}

/// Environments contain their own path, so a release is built where it stays. It counts as installed
/// once it is linked.
pub(super) fn install(work: &Work, source: &ReleaseSource, version: &Version) -> Result<(), Error> {
    let (versions, name) = (tools::folder().join("versions"), source.name(version));
    let (link, relative) = (versions.join(&name), Path::new("files").join(&name));
    let root = versions.join(&relative);
    // A dangling link would make a partial installation count.
    if link.is_symlink() {
        fs::remove_file(&link).map_err(|error| Error::file(&link, error))?;
    }
    work.in_place(&root, || build(work, source, version, &root))
        .map_err(|error| unpublished(source, version).unwrap_or(error))?;
    work.link(&link, &relative)
}

fn build(work: &Work, source: &ReleaseSource, version: &Version, root: &Path) -> Result<(), Error> {
    let ReleaseSource { registry, package, with, program } = source;
    let directory = root.join(source.subdirectory());
    let packages = |separator: &str| -> Vec<String> {
        let others = with.iter().map(|other| other.replace("{version}", &version.to_string()));
        [format!("{package}{separator}{version}")].into_iter().chain(others).collect()
    };
    match registry {
        PackageRegistry::Conda => conda::create(work, &packages("=="), root)?,
        PackageRegistry::Pypi => pypi::create(work, &packages("=="), root)?,
        PackageRegistry::Maven => {
            work.place(&maven::copy(work, &packages(":"), &[])?, &directory)?
        }
        PackageRegistry::Go => {
            let (module, version) = (package.clone(), format!("v{version}"));
            let checksum = go::checksum(work, &format!("{module}@{version}"))?;
            let package = with.first().unwrap_or(package).clone();
            let module = GoModule { module, version, package, checksum, main: None };
            work.place(&go::build(work, &module)?, &directory.join(program))?;
        }
    }
    match tools::find(&directory.join(program).to_string_lossy()) {
        Some(_) => Ok(()),
        None => Err(Error::Refused(format!("{source} {version} does not contain `{program}`"))),
    }
}

/// The error for a version that the registry does not have.
fn unpublished(source: &ReleaseSource, version: &Version) -> Option<Error> {
    let all = published(source).ok()?;
    (!version.has_suffix() && !all.is_empty() && !all.contains(version)).then(|| {
        let nearest = nearest(&all, version.numbers());
        Error::Refused(format!("{source} has no version {version}. The nearest are {nearest}"))
    })
}
