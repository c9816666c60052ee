//! The requests that change a container's state. None changes its configuration.

use std::time::Duration;

use reqwest::{Method, StatusCode};

use super::{Engine, PATIENCE};

/// How long an engine may take to start a container, or to clean up after one.
const CHANGES_WITHIN: Duration = Duration::from_secs(60);

impl Engine {
    /// Sends SIGKILL. The container then stays down whatever its restart policy. Returns `false` if it was
    /// not running.
    pub async fn kill(&self, id: &str) -> Result<bool, String> {
        self.post(&format!("containers/{id}/kill"), CHANGES_WITHIN, StatusCode::CONFLICT).await
    }

    /// Sends the container's stop signal, and SIGKILL after `grace`. Otherwise as [`Engine::kill`].
    pub async fn stop(&self, id: &str, grace: Duration) -> Result<bool, String> {
        let path = format!("containers/{id}/stop?t={}", grace.as_secs());
        self.post(&path, grace + CHANGES_WITHIN, StatusCode::NOT_MODIFIED).await
    }

    /// Returns `false` if it was running already.
    pub async fn start(&self, id: &str) -> Result<bool, String> {
        self.post(&format!("containers/{id}/start"), CHANGES_WITHIN, StatusCode::NOT_MODIFIED).await
    }

    /// Makes Podman run the container's health check now. It relies on systemd timers for that, which not
    /// every host has. Docker has no such request, and needs none.
    pub async fn run_healthcheck(&self, id: &str) {
        // The result, or its absence, shows in the container's state.
        let path = format!("libpod/containers/{id}/healthcheck");
        let _ = self.request(Method::GET, &path, Some(PATIENCE)).await;
    }

    /// `needless` is the status for a container that is in the requested state already.
    async fn post(
        &self,
        path: &str,
        limit: Duration,
        needless: StatusCode,
    ) -> Result<bool, String> {
        let response = self.request(Method::POST, path, Some(limit)).await?;
        match response.status() {
            status if status.is_success() => Ok(true),
            status if status == needless => Ok(false),
            status => Err(self.complaint(status, &self.body(response).await?)),
        }
    }
}
