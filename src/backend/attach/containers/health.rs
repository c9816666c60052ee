//! Whether a container is ready: by its health check, or else by its port.
//!
//! The deadline of a recovery is at least the check's `start_period + interval * retries + timeout`.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_containers::engine::{Engine, Health, Inspected, Timestamp};
use splitbrain_spec::{Healthcheck, LISTENS_WITHIN, NodeRole, NodeSpec, TargetSpec};
use splitbrain_store::node_logs::printable;
use splitbrain_support::secrets::Secrets;
use splitbrain_support::{netns, text};
use tokio::time::{Instant, sleep};

use super::tracking::PROJECT;
use super::{Container, Containers, Project, policy};
use crate::Readiness;
use crate::attach::tell;

const HEALTHY: &str = "healthy";
const UNHEALTHY: &str = "unhealthy";
const NOT_RUNNING: &str = "its container is not running";
const PAUSE: Duration = Duration::from_millis(250);
/// How often Podman is asked to run a health check.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// How long a container without a health check may take to be ready.
const READY_WITHIN: Duration = Duration::from_secs(30);

/// Waits before a run until the containers are healthy or, without a health check, listen on a published port.
///
/// # Errors
/// If one is not, unless the target has a driver. Its responses then show that the cluster works, and the run
/// ignores that health check. Also if a container is paused or has an invalid label.
pub(in crate::attach) async fn await_healthy(
    project: &Project,
    target: &TargetSpec,
) -> Result<(), String> {
    if let Some((_, name, _)) = project.containers.iter().find(|it| it.2.state.status == "paused") {
        return Err(format!("container {name} is paused. Run `docker unpause {name}`"));
    }
    let invalid = project.containers.iter().flat_map(|(_, name, container)| {
        let labels = policy::labels(container).1.into_iter();
        labels.map(move |it| {
            format!("the label `{it}` of container {name} must be `true` or `false`")
        })
    });
    let mut errors: Vec<String> = invalid.collect();
    if target.driver.is_none() {
        errors.extend(crash_loops(project).await?);
        let services = project.containers.iter().filter(|it| it.0.role == NodeRole::Supporting);
        let waits = services.map(|(_, name, _)| await_port(&project.engine, name));
        errors.extend(join_all(waits).await.into_iter().filter_map(Result::err));
    }
    if !errors.is_empty() {
        return Err(errors.join("\n"));
    }
    let mut secrets = Secrets::default();
    project.containers.iter().for_each(|(.., it)| it.add_secrets_to(&mut secrets));
    let services = project.containers.iter().filter(|(node, ..)| node.role != NodeRole::Job);
    let waits = services.filter_map(|(node, name, first)| {
        let within = first.healthcheck().filter(|_| status(first) != HEALTHY)?.decided_within();
        tell(&[format!("waiting up to {} for {name} to be healthy", text::duration(within))]);
        Some(async move { (node, name, healthy(&project.engine, name, within).await) })
    });
    let failure = |(node, name, result): (&NodeSpec, &String, Result<(), String>)| {
        let why = printable(&secrets.mask_text(&result.err()?));
        Some(format!("{} (container {name}) is not healthy: {why}", node.name))
    };
    let failures: Vec<String> = join_all(waits).await.into_iter().filter_map(failure).collect();
    if failures.is_empty() || target.driver.is_some() {
        tell(&Vec::from_iter(
            failures.iter().map(|it| format!("{it}. Its health check is ignored")),
        ));
        return Ok(());
    }
    Err(format!(
        "{}\nhelp: fix the service or its health check, or disable that with `healthcheck: {{ disable: \
         true }}`. No fault was injected",
        failures.join("\n")
    ))
}

/// An error for each container of the Compose project that waits for its restart after a failure. It is not a
/// node, so the run would not notice that it never recovers.
async fn crash_loops(Project { engine, containers }: &Project) -> Result<Vec<String>, String> {
    let mut services = containers.iter().filter(|(node, ..)| node.service.is_some());
    let project = services.find_map(|(.., it)| it.config.labels.get(PROJECT));
    let (Some(project), mut errors) = (project, Vec::new()) else { return Ok(Vec::new()) };
    for listed in engine.list(true).await?.iter().filter(|it| it.project() == Some(project)) {
        let name = listed.name();
        if containers.iter().all(|(_, own, _)| own != name)
            && let Some(Inspected { state, .. }) = engine.inspect(name).await?
            && state.status == "restarting"
            && state.exit_code != 0
        {
            errors.push(format!(
                "container {name} is restarting after exit code {}. Fix it, or leave it out with \
                 `docker stop {name}`",
                state.exit_code
            ));
        }
    }
    Ok(errors)
}

/// A published port on which the container listens.
pub(super) fn served_port(container: &Inspected) -> Option<u16> {
    let listening = netns::listening_ports(container.process()?);
    container.published_ports().into_iter().map(|(_, own)| own).find(|it| listening.contains(it))
}

async fn await_port(engine: &Engine, name: &str) -> Result<(), String> {
    let is_pending = |it: &Inspected| {
        it.healthcheck().is_none() && !it.published_ports().is_empty() && served_port(it).is_none()
    };
    let Some(first) = engine.inspect(name).await?.filter(is_pending) else { return Ok(()) };
    let left = || LISTENS_WITHIN.saturating_sub(first.state.started_at.elapsed());
    if !left().is_zero() {
        tell(&[format!("waiting up to {} for {name} to listen", text::duration(left()))]);
    }
    while !left().is_zero() {
        sleep(PAUSE).await;
        if engine.inspect(name).await?.as_ref().and_then(served_port).is_some() {
            return Ok(());
        }
    }
    Err(format!(
        "container {name} listens on none of its published ports. If it does not use them, give it a \
         health check, or remove the ports"
    ))
}

/// Gives up at a new result that leaves the container unhealthy.
async fn healthy(engine: &Engine, name: &str, within: Duration) -> Result<(), String> {
    let (since, deadline) = (Timestamp::now(), Instant::now() + within);
    loop {
        let container = inspect(engine, name, since).await?;
        if status(&container) == HEALTHY {
            return Ok(());
        }
        let is_decided = status(&container) == UNHEALTHY && has_result(&container, since);
        if is_decided || Instant::now() >= deadline {
            return passes(&container, Timestamp::default());
        }
        sleep(PAUSE).await;
    }
}

/// Inspects a running container. Podman first runs its health check, unless one has passed since then.
async fn inspect(engine: &Engine, name: &str, since: Timestamp) -> Result<Inspected, String> {
    let running = async || {
        let container = engine.inspect(name).await?.filter(|it| it.process().is_some());
        container.ok_or_else(|| NOT_RUNNING.to_string())
    };
    let container = running().await?;
    let is_due = container.healthcheck().is_some()
        && passes(&container, since).is_err()
        && !has_result(&container, since.max(Timestamp::now().before(CHECK_INTERVAL)));
    if is_due && engine.is_podman().await {
        engine.run_healthcheck(name).await;
        return running().await;
    }
    Ok(container)
}

fn status(container: &Inspected) -> &str {
    container.state.health.as_ref().map_or("", |health| &health.status)
}

fn has_result(container: &Inspected, since: Timestamp) -> bool {
    let results = container.state.health.iter().flat_map(|health| &health.log);
    results.last().is_some_and(|result| result.start >= since.max(container.state.started_at))
}

/// Whether the latest health check began since then and passed. The status would lag behind by `retries`.
fn passes(container: &Inspected, since: Timestamp) -> Result<(), String> {
    let latest = container.state.health.as_ref().and_then(|Health { log, .. }| log.last());
    match latest.filter(|_| has_result(container, since)) {
        None => Err("its health check has not run yet".into()),
        Some(result) if result.exit_code == 0 => Ok(()),
        Some(result) => {
            let (code, output) = (result.exit_code, result.output.trim());
            let colon = if output.is_empty() { "" } else { ": " };
            Err(format!("its health check failed with exit code {code}{colon}{output}"))
        }
    }
}

struct ContainerReadiness {
    containers: Arc<Containers>,
    index: usize,
    /// Its health check, if it passed that at the start of the run.
    health: Option<Healthcheck>,
}

impl Containers {
    /// Of every node but the setup jobs.
    pub(crate) fn readiness(self: &Arc<Self>) -> Vec<(Name, Arc<dyn Readiness>)> {
        let services = self.all.iter().enumerate().filter(|(_, it)| it.node.role != NodeRole::Job);
        let readiness = |(index, container): (usize, &Container)| {
            let check =
                container.first.healthcheck().filter(|_| status(&container.first) == HEALTHY);
            let health = check.cloned();
            let readiness = ContainerReadiness { containers: Arc::clone(self), index, health };
            (container.node.name.clone(), Arc::new(readiness) as _)
        };
        services.map(readiness).collect()
    }
}

#[async_trait]
impl Readiness for ContainerReadiness {
    async fn check(&self, since: Time) -> Result<(), String> {
        let Containers { engine, all, recording, .. } = &*self.containers;
        let container = &all[self.index];
        if self.health.is_none() && container.port.is_none() {
            // The monitor knows whether it runs, and whether it has to.
            return Ok(());
        }
        let instance = container.running().ok_or(NOT_RUNNING)?;
        if self.health.is_none() {
            let listening = netns::listening_ports(instance.process);
            let closed = container.port.filter(|port| !listening.contains(port));
            return closed.map_or(Ok(()), |port| Err(format!("nothing listens on port {port}")));
        }
        let age = recording.get().map(|it| it.clock.now().since(since)).unwrap_or_default();
        let since = Timestamp::now().before(age);
        let result = passes(&inspect(engine, &container.name, since).await?, since);
        result.map_err(|why| printable(&self.containers.secrets().mask_text(&why)))
    }

    fn within(&self) -> Duration {
        self.health.as_ref().map_or(READY_WITHIN, Healthcheck::decided_within)
    }

    fn delay(&self) -> Duration {
        self.health.as_ref().map(Healthcheck::interval).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn at(second: u32) -> String {
        format!("2030-01-01T00:00:{second:02}Z")
    }

    /// The container started at second 10. Each result has its second and exit code.
    fn passed(results: &[(u32, i32)], since: u32) -> Result<(), String> {
        let result = |(second, code): &(u32, i32)| json!({"Start": at(*second), "ExitCode": code, "Output": "no response\n"});
        let health =
            json!({"Status": "healthy", "Log": Vec::from_iter(results.iter().map(result))});
        let container = json!({"State": {"StartedAt": at(10), "Health": health}});
        passes(
            &serde_json::from_value(container).unwrap(),
            serde_json::from_value(at(since).into()).unwrap(),
        )
    }

    #[test]
    fn only_the_latest_result_counts_and_only_if_it_is_new() {
        assert_eq!(passed(&[(15, 1), (21, 0)], 20), Ok(()));
        let failed = "its health check failed with exit code 1: no response";
        assert_eq!(passed(&[(21, 0), (22, 1)], 20).unwrap_err(), failed);
        for (results, since) in [(&[(19, 0)][..], 20), (&[(9, 0)], 0), (&[], 0)] {
            assert!(passed(results, since).unwrap_err().ends_with("has not run yet"));
        }
    }
}
