//! A client for the Docker Engine API on a Unix socket. Podman serves the same API.

use std::collections::BTreeMap;
use std::env;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use reqwest::{Client, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use splitbrain_targets::http::client_builder;
use tokio::net::UnixStream;

use super::text::root_cause;

const DOCKER_SOCKET: &str = "/var/run/docker.sock";
const PODMAN_SOCKET: &str = "/run/podman/podman.sock";
/// How long an engine may take to respond.
const PATIENCE: Duration = Duration::from_secs(10);

/// Where the engine's socket is: `DOCKER_HOST` if that is a unix socket, else the first that
/// exists of docker's, the user's podman's and the system's podman's.
pub fn default_socket() -> PathBuf {
    let of_environment = env::var("DOCKER_HOST").ok();
    if let Some(path) = of_environment.as_deref().and_then(|host| host.strip_prefix("unix://")) {
        return PathBuf::from(path);
    }
    let runtime = env::var_os("XDG_RUNTIME_DIR").map(PathBuf::from);
    let of_user = runtime.map(|folder| folder.join("podman/podman.sock"));
    [Some(PathBuf::from(DOCKER_SOCKET)), of_user, Some(PathBuf::from(PODMAN_SOCKET))]
        .into_iter()
        .flatten()
        .find(|socket| socket.exists())
        .unwrap_or_else(|| PathBuf::from(DOCKER_SOCKET))
}

/// The fields of `GET /containers/json` that are used.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Listed {
    pub names: Vec<String>,
    pub image: String,
    pub command: String,
    pub labels: Option<BTreeMap<String, String>>,
}

impl Listed {
    pub fn name(&self) -> &str {
        // Docker also lists the aliases of legacy links, as `/other/alias`.
        let mut names = self.names.iter().map(|name| name.trim_start_matches('/'));
        names.find(|name| !name.contains('/')).unwrap_or_default()
    }

    pub fn label(&self, name: &str) -> Option<&str> {
        self.labels.as_ref()?.get(name).map(String::as_str)
    }
}

/// The client of one engine.
pub struct Engine<'a> {
    socket: &'a Path,
    client: Client,
}

impl Engine<'_> {
    pub fn new(socket: &Path) -> Result<Engine<'_>, String> {
        let client = client_builder(None).unix_socket(socket).timeout(PATIENCE).build();
        let client = client.map_err(|error| format!("cannot create an HTTP client: {error}"))?;
        Ok(Engine { socket, client })
    }

    /// Repeats a failed connection for its error code, which the HTTP client hides. It is not tried
    /// beforehand, because Podman logs a warning for every connection without a request.
    async fn diagnose(&self) -> Result<(), String> {
        UnixStream::connect(self.socket).await.map(drop).map_err(|error| {
            let socket = self.socket.display();
            match error.kind() {
                ErrorKind::NotFound => format!(
                    "no container engine socket at {socket}. Start docker or podman, or \
                     set `docker: {{ socket: PATH }}` or DOCKER_HOST=unix://PATH"
                ),
                ErrorKind::PermissionDenied => format!(
                    "permission denied on the container engine socket {socket}. Add \
                     yourself to the group docker, or run with sudo"
                ),
                ErrorKind::ConnectionRefused => {
                    format!("nothing is listening on {socket}. Start docker or podman")
                }
                _ => format!("cannot connect to the container engine socket {socket}: {error}"),
            }
        })
    }

    pub async fn get(&self, path: &str) -> Result<(StatusCode, Vec<u8>), String> {
        let failed = |error: reqwest::Error| {
            let why = if error.is_timeout() {
                format!("no response within {} s", PATIENCE.as_secs())
            } else {
                root_cause(&error)
            };
            format!("the container engine at {}: {why}", self.socket.display())
        };
        let response = self.client.get(format!("http://localhost/{path}")).send().await;
        if response.as_ref().is_err_and(reqwest::Error::is_connect) {
            self.diagnose().await?;
        }
        let response = response.map_err(failed)?;
        let status = response.status();
        Ok((status, response.bytes().await.map_err(failed)?.to_vec()))
    }

    pub fn read<T: DeserializeOwned>(&self, response: &[u8]) -> Result<T, String> {
        serde_json::from_slice(response).map_err(|error| {
            format!(
                "unexpected response from {} (not a container engine?): {error}",
                self.socket.display()
            )
        })
    }

    pub fn complaint(&self, status: StatusCode, response: &[u8]) -> String {
        let text = String::from_utf8_lossy(response);
        format!("the container engine at {}: {status} {}", self.socket.display(), text.trim())
    }

    /// Whether a container runs in another one's network namespace. Podman's list does not tell.
    pub async fn joins_network(&self, name: &str) -> Result<bool, String> {
        let (_, response) = self.get(&format!("containers/{name}/json")).await?;
        let inspected: serde_json::Value = self.read(&response)?;
        let mode = inspected["HostConfig"]["NetworkMode"].as_str();
        Ok(mode.is_some_and(|mode| mode.starts_with("container:")))
    }

    /// The running containers, and with `all` the stopped ones too.
    pub async fn list(&self, all: bool) -> Result<Vec<Listed>, String> {
        let path = if all { "containers/json?all=true" } else { "containers/json" };
        match self.get(path).await? {
            (StatusCode::OK, response) => self.read(&response),
            (status, response) => Err(self.complaint(status, &response)),
        }
    }
}
