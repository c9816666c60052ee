//! Reads images from the local Docker or Podman engine. It never pulls or builds.
//!
//! Without an engine's socket it runs `podman`, which may start Podman's pause process.

use std::error::Error;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use reqwest::StatusCode;
use serde_json::Value;
use splitbrain_containers::engine::{Engine, block_on, socket};
use splitbrain_support::text::root_cause;
use splitbrain_targets::http::client_builder;

/// How the engine is reached.
pub(super) enum Client {
    Socket(PathBuf),
    /// Podman usually runs without a service.
    PodmanCommand,
}

impl Client {
    pub fn find() -> io::Result<Client> {
        let socket = socket(None).map_err(io::Error::other)?;
        let is_chosen = std::env::var_os("DOCKER_HOST").is_some_and(|host| !host.is_empty());
        let has_podman = || splitbrain_targets::tools::find("podman").is_some();
        Ok(if !is_chosen && !socket.exists() && has_podman() {
            Client::PodmanCommand
        } else {
            Client::Socket(socket)
        })
    }

    /// The program for the user's commands.
    pub fn program(&self) -> &'static str {
        match self {
            Client::Socket(socket) if !socket.ends_with("podman.sock") => "docker",
            _ => "podman",
        }
    }

    /// `None` if the engine does not have the image. The name must be a [reference](is_reference).
    pub fn image_id(&self, name: &str) -> io::Result<Option<String>> {
        let id = match self {
            Client::Socket(socket) => block_on(async {
                let engine = Engine::new(socket)?;
                match engine.get(&format!("images/{name}/json")).await? {
                    (StatusCode::NOT_FOUND, _) => Ok(None),
                    (StatusCode::OK, body) => {
                        Ok(engine.read::<Value>(&body)?["Id"].as_str().map(String::from))
                    }
                    (status, body) => Err(engine.complaint(status, &body)),
                }
            })
            .map_err(io::Error::other)?,
            Client::PodmanCommand => {
                let exists = podman(&["image", "exists", name], Stdio::null())?;
                if exists.status.code() == Some(1) {
                    return Ok(None);
                }
                let arguments = ["image", "inspect", "--format", "{{.Id}}", name];
                let output = succeeded(podman(&arguments, Stdio::piped())?)?;
                Some(String::from_utf8_lossy(&output.stdout).trim().into())
            }
        };
        // Podman omits the algorithm.
        Ok(id.map(|id: String| format!("sha256:{}", id.trim_start_matches("sha256:"))))
    }

    /// As `docker save`.
    pub fn save(&self, id: &str, file: &mut File) -> io::Result<()> {
        let id = super::digest::hex_of(id)?;
        match self {
            Client::Socket(socket) => block_on(async {
                download(socket, id, file).await.map_err(|error| root_cause(&*error))
            })
            .map_err(io::Error::other)?,
            Client::PodmanCommand => {
                succeeded(podman(&["save", "--quiet", id], file.try_clone()?.into())?)?;
            }
        }
        Ok(())
    }
}

/// Has no timeout: the engine writes the whole archive to its disk before it responds.
async fn download(socket: &Path, id: &str, file: &mut File) -> Result<(), Box<dyn Error>> {
    let client = client_builder(None).unix_socket(socket).build()?;
    // The containerd store rejects an ID without its algorithm.
    let request = client.get(format!("http://localhost/images/sha256:{id}/get"));
    let mut response = request.send().await?;
    let status = response.status();
    if !status.is_success() {
        return Err(Engine::new(socket)?.complaint(status, &response.bytes().await?).into());
    }
    while let Some(chunk) = response.chunk().await? {
        file.write_all(&chunk)?;
    }
    Ok(())
}

/// Whether it can be an image's name, and so is safe in a URL and as an argument.
pub fn is_reference(name: &str) -> bool {
    name.split('/').all(|part| part.starts_with(|c: char| c.is_ascii_alphanumeric()))
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "._-/:@".contains(c))
}

fn podman(arguments: &[&str], stdout: Stdio) -> io::Result<Output> {
    Command::new("podman").args(arguments).stdin(Stdio::null()).stdout(stdout).output()
}

fn succeeded(output: Output) -> io::Result<Output> {
    if output.status.success() {
        return Ok(output);
    }
    let message = String::from_utf8_lossy(&output.stderr);
    Err(io::Error::other(format!("podman failed: {}", message.trim())))
}
