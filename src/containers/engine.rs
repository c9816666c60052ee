//! A client for the Docker Engine API on a Unix socket. Podman serves the same API.

mod control;
mod inspected;
mod socket;
mod streams;

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

pub use inspected::{Endpoint, Health, Inspected, RestartPolicy, Timestamp};
use reqwest::{Client, Method, Response, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
pub use socket::socket;
use splitbrain_targets::http::client_builder;
pub use streams::Event;
use tokio::net::UnixStream;
use tokio::sync::OnceCell;

use splitbrain_support::text::root_cause;

/// How long an engine may take to respond.
const PATIENCE: Duration = Duration::from_secs(10);

/// The fields of `GET /containers/json` that are used.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Listed {
    pub names: Vec<String>,
    pub image: String,
    pub command: String,
    pub labels: Option<BTreeMap<String, String>>,
    ports: Value,
    network_settings: Value,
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

    /// The Compose project that it is a service of. A container of `docker compose run` has none.
    pub fn project(&self) -> Option<&str> {
        let one_off = self.label("com.docker.compose.oneoff").unwrap_or_default();
        self.label("com.docker.compose.project").filter(|_| !one_off.eq_ignore_ascii_case("true"))
    }

    /// Its addresses in all of its networks.
    pub fn addresses(&self) -> impl Iterator<Item = IpAddr> {
        let networks = self.network_settings["Networks"].as_object().into_iter().flatten();
        networks.filter_map(|(_, network)| network["IPAddress"].as_str()?.parse().ok())
    }

    /// The ports of the host that are forwarded to it.
    pub fn published_ports(&self) -> impl Iterator<Item = u16> {
        let ports = self.ports.as_array().into_iter().flatten();
        ports.filter_map(|port| port["PublicPort"].as_u64()?.try_into().ok())
    }

    /// Its own TCP port to which this address of the host is forwarded.
    pub fn port_behind(&self, address: SocketAddr) -> Option<u16> {
        let is_bound = |port: &&Value| {
            // Podman leaves the address empty for all interfaces.
            let ip = port["IP"].as_str().and_then(|it| it.parse::<IpAddr>().ok());
            let covers = |ip: IpAddr| {
                ip == address.ip() || ip.is_unspecified() && ip.is_ipv4() == address.is_ipv4()
            };
            port["Type"] == "tcp" && port["PublicPort"] == address.port() && ip.is_none_or(covers)
        };
        self.ports.as_array()?.iter().find(is_bound)?["PrivatePort"].as_u64()?.try_into().ok()
    }
}

/// Runs a request on this thread alone: a process that will enter the sandbox may have no other.
pub fn block_on<T>(request: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| format!("cannot start a runtime: {error}"))?.block_on(request)
}

/// The client of one engine.
pub struct Engine {
    socket: PathBuf,
    client: Client,
    api: OnceCell<Api>,
}

struct Api {
    /// `v1.41/`, for the API version of the engine.
    prefix: String,
    is_podman: bool,
}

impl Engine {
    pub fn new(socket: &Path) -> Result<Engine, String> {
        // A pool may open a connection that it never uses, for which Podman logs a warning.
        let builder = client_builder(None).pool_max_idle_per_host(0);
        let client = builder.unix_socket(socket).build();
        let client = client.map_err(|error| format!("cannot create an HTTP client: {error}"))?;
        Ok(Engine { socket: socket.into(), client, api: OnceCell::new() })
    }

    pub fn socket(&self) -> &Path {
        &self.socket
    }

    pub async fn is_podman(&self) -> bool {
        self.api().await.is_ok_and(|api| api.is_podman)
    }

    /// Repeats a failed connection for its error code, which the HTTP client hides. It is not tried
    /// beforehand, because Podman logs a warning for every connection without a request.
    async fn diagnose(&self) -> Result<(), String> {
        UnixStream::connect(&self.socket).await.map(drop).map_err(|error| {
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

    /// Docker deprecates paths without a version, and each release accepts a different range. So the
    /// engine is asked for its own.
    async fn api(&self) -> Result<&Api, String> {
        let negotiate = || async {
            let ping = self.send(Method::GET, "_ping", Some(PATIENCE)).await?;
            let version = ping.headers().get("api-version").and_then(|it| it.to_str().ok());
            let prefix = version.map(|version| format!("v{version}/")).unwrap_or_default();
            Ok(Api { prefix, is_podman: ping.headers().contains_key("libpod-api-version") })
        };
        self.api.get_or_try_init(negotiate).await
    }

    pub async fn get(&self, path: &str) -> Result<(StatusCode, Vec<u8>), String> {
        let response = self.request(Method::GET, path, Some(PATIENCE)).await?;
        Ok((response.status(), self.body(response).await?))
    }

    /// `limit` includes the body.
    async fn request(
        &self,
        method: Method,
        path: &str,
        limit: Option<Duration>,
    ) -> Result<Response, String> {
        self.send(method, &format!("{}{path}", self.api().await?.prefix), limit).await
    }

    async fn body(&self, response: Response) -> Result<Vec<u8>, String> {
        Ok(response.bytes().await.map_err(|error| self.failed(&error, None))?.to_vec())
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        limit: Option<Duration>,
    ) -> Result<Response, String> {
        let mut request = self.client.request(method, format!("http://localhost/{path}"));
        if let Some(limit) = limit {
            request = request.timeout(limit);
        }
        let response = request.send().await;
        if response.as_ref().is_err_and(reqwest::Error::is_connect) {
            self.diagnose().await?;
        }
        response.map_err(|error| self.failed(&error, limit))
    }

    fn failed(&self, error: &reqwest::Error, limit: Option<Duration>) -> String {
        let why = if error.is_timeout() {
            format!("no response within {} s", limit.unwrap_or(PATIENCE).as_secs())
        } else {
            root_cause(error)
        };
        format!("the container engine at {}: {why}", self.socket.display())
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

    /// Looks up a container by its name or ID. `None` if there is none.
    pub async fn inspect(&self, name: &str) -> Result<Option<Inspected>, String> {
        let fits = |c: char| c.is_ascii_alphanumeric() || "_.-".contains(c);
        if !name.starts_with(|c: char| c.is_ascii_alphanumeric()) || !name.chars().all(fits) {
            return Err(format!(
                "`{name}` is not a valid container name: expected letters, digits, `_`, `.` and `-`"
            ));
        }
        match self.get(&format!("containers/{name}/json")).await? {
            (StatusCode::OK, response) => self.read(&response).map(Some),
            (StatusCode::NOT_FOUND, _) => Ok(None),
            (status, response) => Err(self.complaint(status, &response)),
        }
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
