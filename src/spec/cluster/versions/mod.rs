//! The versions that `NAME@VERSION` selects.

mod number;

use std::collections::BTreeMap;
use std::fmt;

pub use number::{Version, VersionRange};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_faults::kinds::upgrade::UPGRADED;

use crate::{Need, Origin};

/// Empty for a target without `@`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Versions {
    /// Nodes start on the first. `upgrade` restarts them on the second.
    pub builds: Vec<Build>,
    /// By node: a command that prints the running server's version. If empty, the driver asks.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub reported: BTreeMap<Name, String>,
}

/// The programs of one version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Build {
    pub version: Version,
    /// Contains the programs or jars. It is absolute, or starts with `{tools}`.
    pub directory: String,
    /// The recipe's `version` for this directory.
    pub version_command: String,
    /// `None` for the user's own build.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<ReleaseSource>,
}

/// The oldest version of its server that a recipe supports.
#[derive(Debug, Clone)]
pub struct MinimumVersion {
    pub program: String,
    pub version: Version,
    /// Whether `@` can install another version.
    pub has_releases: bool,
}

/// Where the releases of a server are published.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReleaseSource {
    pub registry: PackageRegistry,
    /// Its versions are the server's.
    pub package: String,
    /// Further packages, in which `{version}` is the server's. For Go: the main package.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub with: Vec<String>,
    /// The file name of the server, which may contain `*`.
    pub program: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PackageRegistry {
    Conda,
    Go,
    Maven,
    Pypi,
}

impl Build {
    /// The build that a node with these settings runs.
    pub fn of<'b>(builds: &'b [Build], settings: &Settings) -> Option<&'b Build> {
        builds.get(usize::from(settings.contains_key(UPGRADED)))
    }

    /// The release to install.
    pub fn need(&self) -> Option<Need> {
        let from = Origin::Release(self.release.clone()?, self.version.clone());
        Some(Need::new(&self.directory, from))
    }

    /// The text after `@` that selects exactly these builds.
    pub fn selector(builds: &[Build]) -> Option<String> {
        let one = |it: &Build| match it.release {
            Some(_) => it.version.to_string(),
            None => it.directory.clone(),
        };
        builds.iter().map(one).reduce(|old, new| format!("{old},{new}"))
    }
}

/// `8.8.0, from conda-forge package redis-server`.
impl fmt::Display for Build {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.release {
            Some(source) => write!(f, "{}, from {source}", self.version),
            None => write!(f, "{}, from {}", self.version, self.directory),
        }
    }
}

impl ReleaseSource {
    /// The directory of a release under `{tools}/versions`. A digest separates forks, and recipes that
    /// install other packages with it.
    pub fn name(&self, version: &Version) -> String {
        let stem = self.program.split(|c: char| !c.is_ascii_alphanumeric()).next();
        let digest =
            Sha256::digest(format!("{} {} {}", self.package, self.program, self.with.join(" ")));
        let digest = u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]]);
        format!("{}-{version}-{digest:08x}", stem.unwrap_or_default())
    }

    /// The subdirectory of a release that contains the server.
    pub fn subdirectory(&self) -> &'static str {
        if self.registry == PackageRegistry::Maven { "lib" } else { "bin" }
    }

    pub fn directory(&self, version: &Version) -> String {
        format!("{{tools}}/versions/{}/{}", self.name(version), self.subdirectory())
    }
}

impl fmt::Display for ReleaseSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.registry {
            PackageRegistry::Conda => "conda-forge package",
            PackageRegistry::Go => "Go module",
            PackageRegistry::Maven => "Maven artifact",
            PackageRegistry::Pypi => "PyPI package",
        };
        write!(f, "{kind} {}", self.package)
    }
}
