//! Faults on a pod's server, and its readiness. Kubernetes decides when a server restarts, so a heal only
//! waits for that.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::try_join_all;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_containers::kube::objects::Container;
use splitbrain_faults::{Fault, NodeState, Server, StillDown};
use splitbrain_spec::{NodeRole, NodeSpec, RunSpec};
use tokio::sync::MutexGuard;
use tokio::time::{Instant, timeout};

use super::tracer::Tracer;
use super::{Member, Pause, Pods, State, agent};
use crate::Readiness;
use crate::access::AccessError;

/// The kubelet's back-off between restarts grows to five minutes.
const BACK_WITHIN: Duration = Duration::from_secs(360);
/// How long the kubelet may take to report an exit.
const REPORTED_WITHIN: Duration = Duration::from_secs(30);
/// The time allowed for the result of a probe to reach the watch of the pods.
const STATUS_DELAY: Duration = Duration::from_secs(2);
/// Added to the delay of a readiness probe.
const READY_WITHIN: Duration = Duration::from_secs(60);

#[derive(Clone)]
struct PodServer {
    pods: Arc<Pods>,
    index: usize,
}

pub fn needs_tracer(plan: &RunSpec, node: &NodeSpec) -> bool {
    let topology = plan.target.nodes.topology();
    let traces = |kind: &Fault| {
        matches!(kind.leaves, NodeState::Frozen | NodeState::Ended) && !kind.replaces_pod()
    };
    plan.possible_faults()
        .iter()
        .any(|it| it.kind().is_some_and(traces) && it.may_select(&node.name, &topology))
}

impl Pods {
    fn each(self: &Arc<Self>) -> impl Iterator<Item = PodServer> {
        (0..self.all.len()).map(|index| PodServer { pods: Arc::clone(self), index })
    }

    pub(in crate::attach) fn server(self: &Arc<Self>, index: usize) -> Arc<dyn Server> {
        Arc::new(PodServer { pods: Arc::clone(self), index })
    }

    /// Those that the plan needs.
    pub(in crate::attach) async fn start_tracers(self: &Arc<Self>) -> Result<(), AccessError> {
        let prepare = async |server: PodServer| {
            let Member { site, needs_tracer, .. } = server.member();
            if *needs_tracer && server.member().state().is_up() {
                let checked = async { server.tracer().await?.check(&site.container).await };
                checked.await.map_err(|why| agent::unreached(site, why))?;
            }
            Ok(())
        };
        try_join_all(self.each().map(prepare)).await.map(drop)
    }

    /// A tracer takes seconds to start, which would delay the next fault.
    pub(super) fn prepare_next_tracer(self: &Arc<Self>, index: usize) {
        let server = PodServer { pods: Arc::clone(self), index };
        if server.member().needs_tracer && server.member().state().is_up() {
            self.spawn(async move {
                if let Err(why) = server.tracer().await {
                    tracing::warn!("no tracer for {}: {why}", server.member().node.name);
                }
            });
        }
    }

    /// That of a pod covers its sidecars.
    pub fn readiness(self: &Arc<Self>) -> Vec<(Name, Arc<dyn Readiness>)> {
        let owners = self.each().take(self.owners().len());
        owners.map(|it| (it.member().node.name.clone(), Arc::new(it) as _)).collect()
    }
}

impl Member {
    /// Whether either may take the other's role. An operator may give each database pod a workload of its own.
    fn is_replica_of(&self, other: &Member) -> bool {
        self.node.role == other.node.role
            && (self.node.role == NodeRole::Database
                || self.first.workload() == other.first.workload())
    }

    pub(super) fn grace(&self) -> Duration {
        Duration::from_secs(self.first.spec.termination_grace_period_seconds)
    }
}

impl PodServer {
    fn member(&self) -> &Member {
        &self.pods.all[self.index]
    }

    fn failed(&self, why: impl std::fmt::Display) -> io::Error {
        io::Error::other(format!("{}: {why}", self.member().node.name))
    }

    async fn tracer(&self) -> Result<MutexGuard<'_, Tracer>, String> {
        let Member { site, tracer, .. } = self.member();
        let mut tracer = tracer.lock().await;
        if !tracer.is_open()
            && let Some(pod) = self.pods.pod_of(self.member())
        {
            let (kubectl, target) = (&self.pods.kubectl, Some(&*site.container));
            tracer.stream = agent::attach(kubectl, pod, &site.agent_image, target).await?;
        }
        Ok(tracer)
    }

    /// Waits until the server runs, as after an overlapping fault.
    async fn running(&self) -> io::Result<State> {
        timeout(BACK_WITHIN, self.member().until(State::is_up)).await.map_err(|_| {
            let (name, seconds) = (&self.member().node.name, BACK_WITHIN.as_secs());
            let message =
                format!("{name} IS STILL DOWN after {seconds} s. See `kubectl describe pod`");
            io::Error::other(StillDown { node: name.clone(), message })
        })
    }

    /// Whether the kubelet reports the exit of this instance in time.
    async fn exits(&self, serial: u64, within: Duration) -> bool {
        let has_exited = |it: &State| it.instance.serial > serial || !it.instance.is_running;
        timeout(within, self.member().until(has_exited)).await.is_ok()
    }

    /// Repeats the action on the next instance if this one exits first. Returns the serial number.
    async fn apply(&self, action: Action) -> io::Result<u64> {
        loop {
            let serial = self.running().await?.instance.serial;
            match self.try_to_apply(action).await {
                Ok(()) => return Ok(serial),
                Err(_) if self.exits(serial, REPORTED_WITHIN).await => {}
                Err(why) => return Err(self.failed(why)),
            }
        }
    }

    async fn try_to_apply(&self, action: Action) -> Result<(), String> {
        let (Member { site, state, .. }, mut tracer) = (self.member(), self.tracer().await?);
        match action {
            Action::Pause | Action::Kill => tracer.pause(&site.container).await?,
            Action::Terminate => tracer.terminate(&site.container).await?,
        }
        // Only now, so that a crash just before the fault is still recorded.
        state.send_modify(|it| match action {
            Action::Pause => it.instance.pause = Pause::InEffect,
            Action::Kill | Action::Terminate => it.instance.is_doomed = true,
        });
        if action == Action::Kill { tracer.kill(&site.container).await } else { Ok(()) }
    }

    /// Kills a server that is shutting down. Returns whether it was still running.
    async fn interrupt_shutdown(&self) -> bool {
        self.member().tracer.lock().await.kill(&self.member().site.container).await.is_ok()
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Action {
    Pause,
    Kill,
    Terminate,
}

#[async_trait]
impl Server for PodServer {
    async fn freeze(&self) -> io::Result<()> {
        self.apply(Action::Pause).await.map(drop)
    }

    async fn thaw(&self) -> io::Result<()> {
        let instance = self.member().state().instance;
        if self.member().tracer.lock().await.resume().await {
            self.member().state.send_modify(|it| it.instance.pause = Pause::Ended(Instant::now()));
            return Ok(());
        }
        // The kubelet kills a server that fails its liveness probe.
        if instance.pause == Pause::InEffect && !self.exits(instance.serial, REPORTED_WITHIN).await
        {
            return Err(self.failed("the server resumed during the pause"));
        }
        self.running().await.map(drop)
    }

    async fn kill(&self) -> io::Result<()> {
        let state = self.member().state();
        if state.instance.is_running && !state.is_up() && self.interrupt_shutdown().await {
            return Ok(());
        }
        self.apply(Action::Kill).await.map(drop)
    }

    async fn stop(&self) -> io::Result<bool> {
        let serial = self.apply(Action::Terminate).await?;
        Ok(self.exits(serial, self.member().grace()).await || !self.interrupt_shutdown().await)
    }

    async fn delete_pod(&self) -> io::Result<()> {
        let (member, pods) = (self.member(), &self.pods);
        if let Some(reason) = &member.site.undeletable {
            return Err(self.failed(reason));
        }
        let State { agent, instance, .. } = self.running().await?;
        let quarantine = pods.quarantine(&agent.pod).await;
        pods.depart(member, quarantine).await.map_err(|why| self.failed(why))?;
        let arguments = ["delete", "pod", "--wait=false", "--", &agent.pod.metadata.name];
        pods.kubectl
            .run(&member.site.namespace, &arguments, b"")
            .await
            .map_err(|why| self.failed(why))?;
        match self.exits(instance.serial, member.grace() + REPORTED_WITHIN).await {
            true => Ok(()),
            false => Err(self.failed("the pod still runs after its grace period")),
        }
    }

    async fn start(&self) -> io::Result<Option<Instant>> {
        let instance = self.member().state().instance;
        if instance.is_doomed && !self.exits(instance.serial, REPORTED_WITHIN).await {
            return Err(self.failed("the server did not exit"));
        }
        Ok(Some(self.running().await?.instance.started))
    }
}

#[async_trait]
impl Readiness for PodServer {
    async fn check(&self, _: Time) -> Result<(), String> {
        let member = self.member();
        let pod = self.pods.pod_of(member).filter(|_| member.state().is_up());
        let pod = pod.ok_or("its container is not running")?;
        let Err(why) = pod.readiness() else { return Ok(()) };
        // Some probes pass only on the leader, so another replica may have taken its place.
        let replicas = self.pods.owners().iter().filter(|it| it.is_replica_of(member));
        let before = replicas.clone().filter(|it| it.first.readiness().is_ok()).count();
        let pods = replicas.filter_map(|it| self.pods.pod_of(it));
        match pods.filter(|it| it.readiness().is_ok()).count() >= before {
            true => Ok(()),
            false => Err(format!("its pod is not Ready: {why}")),
        }
    }

    fn within(&self) -> Duration {
        self.delay() + READY_WITHIN
    }

    fn lag(&self) -> Duration {
        let probes = self.member().first.containers().flat_map(|it| &it.readiness_probe);
        probes.map(|it| it.fails_within() + STATUS_DELAY).max().unwrap_or_default()
    }

    fn delay(&self) -> Duration {
        let seconds = |container: &Container| -> u64 {
            let probes = container.startup_probe.iter().chain(&container.readiness_probe);
            probes.map(|it| it.initial_delay_seconds + it.period_seconds).sum()
        };
        Duration::from_secs(self.member().first.containers().map(seconds).max().unwrap_or_default())
    }
}
