//! What a target needs on this host, and where each program comes from.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, de};
use splitbrain_faults::format::is_default;

use super::versions::{ReleaseSource, Version};

/// A program, file or folder that a recipe uses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Need {
    /// A name on PATH, or a path; `{tools}` at its beginning is left for the run.
    pub program: String,
    /// Another one that the recipe uses in its place, where it is there.
    #[serde(default, skip_serializing_if = "is_default")]
    pub or: Option<String>,
    /// Whether only `member` and `admin` faults use it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub only_for_members: bool,
    pub from: Origin,
}

impl Need {
    pub fn new(program: impl Into<String>, from: Origin) -> Need {
        Need { program: program.into(), or: None, only_for_members: false, from }
    }
}

/// The source from which a program is installed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Origin {
    /// A Debian package.
    Debian(String),
    Go(GoModule),
    Maven(MavenArtifacts),
    Npm(NpmPackage),
    Conda(CondaPackage),
    Pypi(PypiPackage),
    /// Selected with `@`, and so without a checksum. A plan stores it as a `Build`.
    Release(ReleaseSource, Version),
    /// Nothing that splitbrain can install: installation instructions for the user.
    Install(String),
}

/// A program that is built from a Go module.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GoModule {
    pub module: String,
    /// `v1.21.0`
    pub version: String,
    /// Import path of its main package.
    pub package: String,
    /// Of the module's files, as a `go.sum` has it: `h1:` and 44 letters of base64.
    pub checksum: String,
    /// The text of a `main.go` that uses the module, for one that has no program itself.
    pub main: Option<String>,
}

/// A folder with the jars of some artifacts and of all that they depend on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MavenArtifacts {
    /// `GROUP:ARTIFACT:VERSION` of each.
    pub dependencies: Vec<String>,
    /// The same of artifacts whose version counts wherever something depends on them.
    pub managed: Vec<String>,
    /// Of the whole folder: `sha256:` and 64 digits.
    pub checksum: String,
}

/// A program of an npm package.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NpmPackage {
    pub package: String,
    pub version: String,
    /// What it depends on is taken as it was on that day: `2026-11-01`.
    pub before: String,
    /// Of everything that is installed with it: `sha256:` and 64 digits.
    pub checksum: String,
}

/// A program of a package of conda-forge; what it depends on is what the channel has on that day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CondaPackage {
    pub package: String,
    pub version: String,
    /// Which one of that version's builds: `h8ca7601_0`. Each is for one kind of machine.
    pub build: String,
    /// Of the package itself: `sha256:` and 64 digits.
    pub checksum: String,
}

/// One package, without its dependencies, in a directory of its own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PypiPackage {
    #[serde(deserialize_with = "word")]
    pub package: String,
    #[serde(deserialize_with = "word")]
    pub version: String,
    /// Of the wheel or source archive: `sha256:` and 64 digits.
    #[serde(deserialize_with = "sha256")]
    pub checksum: String,
}

/// A plan may have been edited, and pip would read other text as an option.
fn word<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    match String::deserialize(deserializer)? {
        text if PypiPackage::is_word(&text) => Ok(text),
        text => Err(de::Error::custom(format!("`{text}` is no name or version of a PyPI package"))),
    }
}

fn sha256<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    match String::deserialize(deserializer)? {
        text if text.strip_prefix("sha256:").is_some_and(PypiPackage::is_word) => Ok(text),
        text => {
            Err(de::Error::custom(format!("`{text}` is no checksum of the form `sha256:DIGITS`")))
        }
    }
}

impl PypiPackage {
    /// Its line in a requirements file.
    pub fn requirement(&self) -> String {
        format!("{}=={} --hash={}", self.package, self.version, self.checksum)
    }

    /// Whether a name or a version is one word to pip, and neither an option nor a URL.
    pub fn is_word(text: &str) -> bool {
        text.starts_with(|c: char| c.is_ascii_alphanumeric())
            && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
    }
}

impl Origin {
    /// Whether a recipe has the checksum of a download. Without it, the installer only reports the checksum.
    pub fn is_pinned(checksum: &str) -> bool {
        !checksum.ends_with("...")
    }

    /// Whether the user has to install it.
    pub fn is_manual(&self) -> bool {
        matches!(self, Origin::Install(_))
    }
}

/// What has to be done, or from where splitbrain gets it.
impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Origin::Debian(package) => write!(f, "apt-get install {package}"),
            Origin::Go(go) => write!(f, "Go module {}@{}", go.module, go.version),
            Origin::Maven(maven) => write!(f, "Maven artifacts {}", maven.dependencies.join(", ")),
            Origin::Npm(npm) => write!(f, "npm package {}@{}", npm.package, npm.version),
            Origin::Conda(conda) => {
                write!(f, "conda-forge package {} {}", conda.package, conda.version)
            }
            Origin::Pypi(pypi) => write!(f, "PyPI package {} {}", pypi.package, pypi.version),
            Origin::Release(source, version) => write!(f, "{source} {version}"),
            Origin::Install(text) => f.write_str(text.trim_end_matches(' ')),
        }
    }
}
