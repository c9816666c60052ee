//! What a plan says about a node that runs an image. `spec` re-exports these types.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;
use std::{fmt, ops};

use serde::{Deserialize, Serialize};
use splitbrain_containers::healthcheck::Healthcheck;
use splitbrain_containers::variables::{InlineFile, References};

use super::Ulimit;

/// An image, and what overrides its configuration. The environment is the server's.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub struct ContainerSpec {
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
    /// The options of /dev/shm. `None`: unrestricted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shm: Option<Tmpfs>,
    /// Whether its standard streams are a terminal.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub tty: bool,
    /// Whether reading standard input blocks instead of reaching its end.
    #[serde(skip_serializing_if = "ops::Not::not")]
    pub stdin_open: bool,
    /// Supplementary groups, as names or numbers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
    /// By the names of Docker's `--ulimit`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub limits: BTreeMap<String, Ulimit>,
    /// Variables of the image and of `env_file` that are removed.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unset: BTreeSet<String>,
    /// Overrides the image's `HEALTHCHECK`, field by field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub health: Option<Healthcheck>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub post_start: Vec<Hook>,
    /// Only a service of a Compose file has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub references: Option<References>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct ImageRef {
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
pub enum ImageSource {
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
pub struct Mount {
    pub source: MountSource,
    /// An absolute path in the container.
    pub target: String,
    #[serde(default, skip_serializing_if = "ops::Not::not")]
    pub read_only: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub options: Option<MountOptions>,
}

/// What only a Compose file can ask of a mount.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum MountOptions {
    Tmpfs(Tmpfs),
    /// The image does not seed the volume.
    NoCopy,
    /// The source becomes an ordinary file of the container, as an inline secret or config does.
    Inline(InlineFile),
}

/// The default is Docker's.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tmpfs {
    /// `None`: that of the image's directory, or else 1777.
    pub mode: Option<u32>,
    pub uid: u32,
    pub gid: u32,
    /// In bytes.
    pub size: Option<u64>,
    pub exec: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MountSource {
    /// A named volume. It starts with the image's files at the target, and nodes that name it share it.
    Volume(String),
    /// A volume of this node alone.
    Anonymous,
    /// A file or directory of the host, which is never written. If it is missing, an empty directory.
    Bind(PathBuf),
    /// Empty at every start.
    Tmpfs,
}

impl Mount {
    pub fn new(source: MountSource, target: impl Into<String>, read_only: bool) -> Mount {
        Mount { source, target: target.into(), read_only, options: None }
    }
}

/// A command that runs in a started container. An empty string selects the container's value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case", deny_unknown_fields)]
pub struct Hook {
    pub command: Vec<String>,
    /// The command is one string, which is split into arguments after its expansion.
    pub splits_command: bool,
    pub user: String,
    pub working_dir: String,
    /// `NAME=VALUE`, or `NAME` to unset it.
    pub environment: Vec<String>,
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
