//! What a plan says about a node that runs an image. `spec` re-exports these types.

use std::path::PathBuf;
use std::time::Duration;
use std::{fmt, ops};

use serde::{Deserialize, Serialize};

use crate::support::healthcheck::Healthcheck;
use crate::variables::References;

/// An image, and what overrides its configuration. The environment is the server's.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct ContainerSpec {
    pub image: ImageRef,
    /// Replaces the image's `ENTRYPOINT`, and discards its `CMD`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entrypoint: Option<Vec<String>>,
    /// Replaces the image's `CMD`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<Vec<String>>,
    /// `USER[:GROUP]`, as names or numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub working_dir: Option<String>,
    /// `SIGINT`, `INT` or `2`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_signal: Option<String>,
    /// How long a `stop` fault waits before it kills.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_grace: Option<Duration>,
    /// Whether PID 1 is an init process that forwards signals and reaps orphans.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub init: bool,
    /// Whether only the mounts and the image's `VOLUME`s are writable.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub read_only: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub mounts: Vec<Mount>,
    /// Overrides the image's `HEALTHCHECK`, field by field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub health: Option<Healthcheck>,
    /// Only a service of a Compose file has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub references: Option<References>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct ImageRef {
    pub source: ImageSource,
    /// The image ID, `sha256:` and 64 digits. `None` until the image is found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<String>,
    /// The command that gets the image, if that is not `docker pull`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub build_command: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum ImageSource {
    /// A name in the local Docker or Podman engine.
    Engine(String),
    /// A `docker save` archive, or an OCI layout as a directory or an archive.
    File {
        path: PathBuf,
        /// Selects one of several images.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct Mount {
    pub source: MountSource,
    /// An absolute path in the container.
    pub target: String,
    #[serde(default, skip_serializing_if = "ops::Not::not")]
    pub read_only: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum MountSource {
    /// A named volume. It starts with the image's files at the target, and nodes that name it share it.
    Volume(String),
    /// A volume of this node alone.
    Anonymous,
    /// A file or directory of the host, which is never written. If it is missing, an empty directory.
    Bind(PathBuf),
    /// Empty at every start.
    Tmpfs,
}

impl ImageRef {
    pub fn new(source: ImageSource) -> ImageRef {
        ImageRef { source, digest: None, build_command: None }
    }
}

impl Default for ImageSource {
    fn default() -> ImageSource {
        ImageSource::Engine(String::new())
    }
}

impl fmt::Display for ImageSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ImageSource::Engine(name) => f.write_str(name),
            ImageSource::File { path, name: None } => write!(f, "{}", path.display()),
            ImageSource::File { path, name: Some(name) } => write!(f, "{}#{name}", path.display()),
        }
    }
}
