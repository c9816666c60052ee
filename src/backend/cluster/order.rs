//! Starts each node when its dependencies allow it, and waits until all are ready.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use tokio::sync::{OnceCell, watch};
use tokio::time::{Instant, sleep, sleep_until};

use super::monitor::Monitor;
use super::node::RunningNode;
use super::{bootstrap, listening, ready};
use crate::spec::{Awaited, Deployment, NodeRole, NodeSpec, TargetSpec};
use crate::support::error::HarnessFault;

/// How long a setup job may run.
const JOB_WITHIN: Duration = Duration::from_secs(300);
/// How long a service runs at least before the clients start, so that a failed start is no finding.
const SHORTEST_UPTIME: Duration = Duration::from_secs(1);
const POLL: Duration = Duration::from_millis(20);

pub struct Startup<'a> {
    target: &'a TargetSpec,
    monitor: &'a Monitor,
    /// In the order of the target's nodes.
    slots: Vec<Slot<'a>>,
}

struct Slot<'a> {
    spec: &'a NodeSpec,
    /// `None` in a target without services.
    deployment: Option<&'a Deployment>,
    started: watch::Sender<Option<(Arc<RunningNode>, Instant)>>,
    ready: OnceCell<()>,
}

impl<'a> Startup<'a> {
    pub fn new(target: &'a TargetSpec, monitor: &'a Monitor) -> Startup<'a> {
        let slot = |spec: &'a NodeSpec| {
            let deployment = target.stack.deployments.get(&spec.name);
            deployment.iter().for_each(|deployment| monitor.set_policy(spec, deployment));
            Slot { spec, deployment, started: watch::Sender::new(None), ready: OnceCell::new() }
        };
        Startup { target, monitor, slots: target.nodes.all().iter().map(slot).collect() }
    }

    /// Calls `start` for every node. Independent nodes do not wait for each other.
    pub async fn start_all(
        &self,
        start: &dyn Fn(&NodeSpec) -> Result<RunningNode, HarnessFault>,
    ) -> Result<Vec<Arc<RunningNode>>, HarnessFault> {
        let each = self.slots.iter().enumerate().map(async |(position, slot)| {
            for (dependency, awaited) in self.dependencies(position) {
                match awaited {
                    Awaited::Started => drop(dependency.started().await),
                    Awaited::Ready => self.ready(dependency).await?,
                }
            }
            let node = Arc::new(start(slot.spec)?);
            tracing::info!("{} started", slot.spec.name);
            if let Some(command) = self.target.hooks.after_start.get(&slot.spec.name) {
                bootstrap::after_start(command, &node).await?;
            }
            slot.started.send_replace(Some((Arc::clone(&node), Instant::now())));
            if self.target.in_turn {
                self.ready(slot).await?;
            }
            Ok(node)
        });
        try_join_all(each).await
    }

    /// Waits until every node is ready and every setup job has finished.
    pub async fn all_ready(&self) -> Result<(), HarnessFault> {
        let each = self.slots.iter().map(async |slot| {
            let (node, started) = slot.started().await;
            if slot.deployment.is_none() {
                // Also after `in-turn`: `prepare` and later nodes may have changed its state.
                return self.wait(slot, &node).await;
            }
            self.ready(slot).await?;
            if !self.monitor.has_finished(node.name()) {
                sleep_until(started + SHORTEST_UPTIME).await;
            }
            Ok(())
        });
        try_join_all(each).await.map(drop)
    }

    fn dependencies(&self, position: usize) -> Vec<(&Slot<'a>, Awaited)> {
        let slot = &self.slots[position];
        let service = |slot: &Slot<'a>| slot.spec.service.as_ref().map(|service| &service.name);
        let is_in_turn = self.target.in_turn || slot.deployment.is_some_and(|it| it.in_turn);
        let previous = self.slots[..position].last();
        let previous = previous.filter(|previous| is_in_turn && service(previous) == service(slot));
        let declared = self
            .slots
            .iter()
            .filter_map(|other| Some((other, *slot.deployment?.depends_on.get(service(other)?)?)));
        declared.chain(previous.map(|previous| (previous, Awaited::Ready))).collect()
    }

    async fn ready(&self, slot: &Slot<'a>) -> Result<(), HarnessFault> {
        let wait = async || self.wait(slot, &slot.started().await.0).await;
        slot.ready.get_or_try_init(wait).await.copied()
    }

    async fn wait(
        &self,
        Slot { spec, .. }: &Slot<'a>,
        node: &RunningNode,
    ) -> Result<(), HarnessFault> {
        let finished = async {
            while !self.monitor.has_finished(&spec.name) {
                sleep(POLL).await;
            }
        };
        let is_ready = async {
            if spec.role != NodeRole::Job {
                return self.wait_for_server(spec, node).await;
            }
            sleep(JOB_WITHIN).await;
            let reason = "it is a setup job, and is still running".into();
            Err(HarnessFault::NeverReady {
                within: JOB_WITHIN,
                reason,
                last_words: node.last_words(),
            })
        };
        tokio::select! {
            () = finished => {}
            ready = is_ready => ready?,
        }
        tracing::info!("{} is ready", spec.name);
        Ok(())
    }

    async fn wait_for_server(
        &self,
        spec: &NodeSpec,
        node: &RunningNode,
    ) -> Result<(), HarnessFault> {
        if let Some(probe) = node.recipe().ready {
            return ready::wait(&probe, node).await;
        }
        if let Some(health) = node.health() {
            return health.wait(node).await;
        }
        let Some(service) = &spec.service else { return Ok(()) };
        // A worker often runs the image of a server with another command.
        let mut deployments = self.target.stack.deployments.values();
        let is_server = deployments.any(|other| other.depends_on.contains_key(&service.name))
            || spec.role == NodeRole::Database
            || spec
                .site
                .container()
                .is_some_and(|it| it.command.is_none() && it.entrypoint.is_none());
        let exposes = node.image().is_some_and(|image| !image.exposed_ports.is_empty());
        if !service.ports.is_empty() || is_server && exposes {
            let port = listening::wait(node, &service.ports).await;
            // Clients show whether a database node recovers, and an undeclared port may change.
            let is_checked = spec.role == NodeRole::Supporting && !service.ports.is_empty();
            if let Some(port) = port.filter(|_| is_checked) {
                node.expect_port(port);
            }
        }
        Ok(())
    }
}

impl Slot<'_> {
    async fn started(&self) -> (Arc<RunningNode>, Instant) {
        let mut started = self.started.subscribe();
        let started = started.wait_for(Option::is_some).await.expect("the slot has the sender");
        started.clone().expect("awaited")
    }
}
