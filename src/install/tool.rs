//! Installs one tool at its place in the tools directory.

use std::path::{Path, PathBuf};

use indicatif::MultiProgress;
use splitbrain_spec::cluster::versions::PackageRegistry;
use splitbrain_spec::{Need, Origin};
use splitbrain_targets::tools;

use super::work::Work;
use super::{Error, conda, go, maven, npm, pypi, release};

/// The program that downloads a tool. `None` unless it is installed in the tools directory.
pub(super) fn client(need: &Need) -> Option<Need> {
    Some(match &need.from {
        Origin::Debian(_) | Origin::Install(_) => return None,
        Origin::Pypi(_) => client_of(PackageRegistry::Pypi),
        Origin::Go(_) => client_of(PackageRegistry::Go),
        Origin::Maven(_) => client_of(PackageRegistry::Maven),
        Origin::Npm(_) => Need::new("npm", Origin::Debian("npm".into())),
        Origin::Conda(_) => client_of(PackageRegistry::Conda),
        Origin::Release(source, _) => client_of(source.registry),
    })
}

pub fn client_of(registry: PackageRegistry) -> Need {
    let (program, from) = match registry {
        PackageRegistry::Pypi => (pypi::CLIENT, Origin::Debian("python3-pip".into())),
        PackageRegistry::Go => {
            ("go", Origin::Install("Go 1.21 or later: https://go.dev/dl".into()))
        }
        PackageRegistry::Maven => ("mvn", Origin::Debian("maven".into())),
        PackageRegistry::Conda => (conda::client(), Origin::Install(conda::HOW_TO_GET.into())),
    };
    Need::new(program, from)
}

/// A tool's name in messages.
pub(super) fn label(need: &Need) -> String {
    match &need.from {
        Origin::Release(source, version) => format!("versions/{}", source.name(version)),
        _ => need.program.trim_start_matches("{tools}/lib/").into(),
    }
}

/// Installs one tool.
pub(super) fn install(folder: &Path, need: &Need, bars: &MultiProgress) -> Result<(), Error> {
    let work = Work::new(folder, &label(need), bars)?;
    let version = version_folder(need);
    let place = match &version {
        Some(version) => folder.join(version),
        None => tools::place(&need.program),
    };
    let made = match &need.from {
        Origin::Go(module) => go::build(&work, module)?,
        Origin::Maven(artifacts) => maven::fetch(&work, artifacts)?,
        Origin::Npm(package) => npm::install(&work, &need.program, package)?,
        Origin::Conda(package) => {
            work.in_place(&place, || conda::install(&work, &need.program, package, &place))?;
            place.clone()
        }
        Origin::Pypi(package) => pypi::install(&work, &need.program, package)?,
        Origin::Release(source, version) => return release::install(&work, source, version),
        Origin::Debian(_) | Origin::Install(_) => return Ok(()),
    };
    if made != place {
        work.place(&made, &place)?;
    }
    match version {
        Some(version) => work.link(&folder.join("bin").join(&need.program), &link(need, &version)),
        None => Ok(()),
    }
}

/// Where among the tools a version of a program lies; its name in `bin` is a link to that.
pub(super) fn version_folder(need: &Need) -> Option<PathBuf> {
    let folder = |version: &str| Path::new("lib").join(format!("{}-{version}", need.program));
    match &need.from {
        Origin::Go(go) => Some(folder(go.version.trim_start_matches('v'))),
        Origin::Npm(_) if npm::is_library(&need.program) => None,
        // Packages find each other in folders of this name only.
        Origin::Npm(npm) => Some(folder(&npm.version).join("node_modules")),
        Origin::Conda(conda) => Some(folder(&conda.version)),
        Origin::Debian(_)
        | Origin::Maven(_)
        | Origin::Pypi(_)
        | Origin::Release(..)
        | Origin::Install(_) => None,
    }
}

/// What the link in `bin` says.
pub(super) fn link(need: &Need, version: &Path) -> PathBuf {
    let version = Path::new("..").join(version);
    match &need.from {
        Origin::Npm(_) => version.join(".bin").join(&need.program),
        Origin::Conda(_) => version.join("bin").join(&need.program),
        _ => version,
    }
}
