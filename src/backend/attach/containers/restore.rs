//! What other processes do for a run that has ended or was killed: the watchdog and `heal` start the
//! containers that it has stopped, and the sweeper finds their addresses.

use std::path::Path;
use std::time::Duration;

use splitbrain_containers::engine::{Engine, Inspected};
use splitbrain_spec::TargetSpec;
use splitbrain_support::moves::Moves;

use super::Project;
use super::tracking::moved;
use crate::attach::agent::node_agent::own_program;

/// How long a container without a `stop_grace_period` may take to exit on its stop signal.
const STOPS_WITHIN: Duration = Duration::from_secs(20);

pub(super) fn grace(container: &Inspected) -> Duration {
    let seconds = container.config.stop_timeout.and_then(|it| u64::try_from(it).ok());
    seconds.map_or(STOPS_WITHIN, Duration::from_secs)
}

/// A container that is about to be stopped.
pub(super) struct Stopped<'a> {
    pub socket: &'a Path,
    pub name: &'a str,
    pub container: &'a Inspected,
}

impl Stopped<'_> {
    /// The node agent's record, from which it calls [`restore`].
    pub fn words(&self) -> Vec<String> {
        let socket = std::path::absolute(self.socket).unwrap_or_else(|_| self.socket.into());
        vec![
            self.name.into(),
            socket.to_string_lossy().into(),
            self.container.id.clone(),
            self.container.state.started_at.to_string(),
            own_program(),
        ]
    }
}

/// Starts a container, unless it has been removed. `started` identifies the instance that was to be stopped.
pub async fn restore(socket: &Path, id: &str, started: &str) -> Result<(), String> {
    let engine = Engine::new(socket)?;
    let Some(container) = engine.inspect(id).await? else { return Ok(()) };
    // The engine completes a shutdown whose client has died, and would leave the container stopped.
    if container.state.running && container.state.started_at.to_string() == started {
        engine.stop(id, grace(&container)).await?;
    }
    engine.start(id).await.map(drop)
}

/// Looks up where the containers of a target have moved since it was created.
pub(crate) struct Locator(Project);

impl Locator {
    /// `None` unless the nodes are containers that can be inspected.
    pub async fn new(target: &TargetSpec) -> Option<Locator> {
        Project::inspect(target).await.ok().flatten().map(Locator)
    }

    /// A container that cannot be inspected counts as down.
    pub async fn moves(&self) -> Moves {
        let mut moves = Vec::new();
        for (_, name, first) in &self.0.containers {
            let now = self.0.engine.inspect(name).await.ok().flatten();
            let now = now.filter(|it| it.process().is_some()).map(|it| it.endpoints());
            moves.extend(moved(first.endpoints(), &now.unwrap_or_default()));
        }
        moves.into_iter().collect()
    }
}
