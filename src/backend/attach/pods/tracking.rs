//! Notices that servers exit and restart, and moves the rules and the clients to replaced pods.
//!
//! A partition stays verified across `delete-pod` of one pod at a time, on the API server's side. The other
//! pods block unused addresses until the replacement has its rules. That must happen before the heal, and
//! before a cluster IP leads to it, as one with `publishNotReadyAddresses` does early.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_containers::kube::objects::{ContainerStatus, Pod};
use splitbrain_support::moves::Moves;
use tokio::time::timeout;

use super::agent::Agent;
use super::inventory::Inventory;
use super::{Instance, Member, Pods};
use crate::attach::partition::filter::Quarantine;
use crate::attach::partition::firewall::Escape;

/// The usual sizes of a cluster's pod network. A replacement outside of it counts as having escaped.
const PREFIX_V4: u8 = 16;
const PREFIX_V6: u8 = 56;
const WATCH_LAG: Duration = Duration::from_secs(10);

#[derive(Clone, Default)]
pub struct Absence {
    /// Keeps the replacement from the other nodes until it has its rules.
    quarantine: Option<Quarantine>,
}

impl Pods {
    /// Follows the containers of one pod. `index` is that of their owner.
    pub(super) async fn track(self: &Arc<Self>, index: usize) -> Result<Infallible, String> {
        let (member, mut changes) = (&self.all[index], self.inventory.subscribe());
        loop {
            changes.mark_unchanged();
            let (state, pod) = (member.state(), self.pod_of(member));
            let is_deleted = pod.as_ref().is_none_or(|it| it.metadata.deletion_timestamp.is_some());
            if is_deleted && state.absence.is_none() {
                self.record_deletion(index);
                self.depart(member, None).await?;
            }
            for container in self.containers_with(member) {
                let name = &self.all[container].site.container;
                if let Some(status) = pod.as_ref().and_then(|it| it.container_status(name)) {
                    self.observe(container, status);
                }
            }
            if pod.is_none_or(|it| it.has_ended()) {
                self.replace(index).await?;
                continue;
            }
            tokio::select! {
                _ = changes.changed() => {}
                why = until_lost(&state.agent) => return Err(why),
            }
        }
    }

    /// One status can show the exit of an instance, and both the start and the exit of the next.
    fn observe(self: &Arc<Self>, index: usize, status: &ContainerStatus) {
        let member = &self.all[index];
        let Instance { id, serial, .. } = member.state().instance;
        if id != status.id || !status.is_running() {
            self.note_exit(index, Some(status));
        }
        if id != status.id && (status.is_running() || status.exit_of(&status.id).is_some()) {
            member.state.send_modify(|it| it.instance = Instance::new(serial + 1, &status.id));
            member.serial.send_replace(serial + 1);
            self.report_running(member, true);
            self.observe(index, status);
            self.prepare_next_tracer(index);
        }
    }

    fn note_exit(self: &Arc<Self>, index: usize, status: Option<&ContainerStatus>) {
        let (member, state) = (&self.all[index], self.all[index].state());
        if !state.instance.is_running {
            return;
        }
        member.state.send_modify(|it| it.instance.is_running = false);
        self.report_running(member, false);
        if state.is_up() {
            let exit = status.and_then(|it| it.exit_of(&state.instance.id)).cloned();
            self.tasks().exits.push(tokio::spawn(Arc::clone(self).record_exit(index, state, exit)));
        }
    }

    fn report_running(&self, member: &Member, is_running: bool) {
        self.recording.get().inspect(|it| it.monitor.set_running(&member.node.name, is_running));
    }

    /// Notes that a pod is about to go, and saves the counters of its rules.
    pub(super) async fn depart(
        &self,
        member: &Member,
        mut quarantine: Option<Quarantine>,
    ) -> Result<(), String> {
        self.relocation.depart(&member.node.name);
        let mut relocating = self.relocation.begin().await;
        // Two replacements would reach each other.
        for other in self.all.iter().filter(|it| it.state().absence.is_some()) {
            other.state.send_modify(|it| it.absence = Some(Absence::default()));
            quarantine = None;
        }
        self.update_pod(member, |it| it.absence = Some(Absence { quarantine: quarantine.clone() }));
        relocating.quarantine(quarantine).await.map_err(|error| error.to_string())
    }

    /// The free addresses around those of a pod. `None` without the permission to list all pods, whose
    /// traffic must not be blocked.
    pub(super) async fn quarantine(&self, pod: &Pod) -> Option<Quarantine> {
        let addresses =
            "--output=jsonpath={.items[*].status.podIPs[*].ip} {.items[*].status.hostIP}";
        let arguments = ["get", "pods", "--all-namespaces", addresses];
        let listed = self.kubectl.run(&pod.metadata.namespace, &arguments, b"").await;
        let listed = listed.inspect_err(|error| tracing::info!("no quarantine: {error}")).ok()?;
        let mut used = self.infrastructure().await.ok()?;
        used.extend(
            String::from_utf8_lossy(&listed).split_whitespace().flat_map(str::parse::<IpAddr>),
        );
        let subnet = |ip: IpAddr| (ip, if ip.is_ipv4() { PREFIX_V4 } else { PREFIX_V6 });
        Some(Quarantine { subnets: pod.addresses().map(subnet).collect(), used })
    }

    /// Waits for the replacement of a pod that has ended, and applies the rules to it.
    async fn replace(self: &Arc<Self>, index: usize) -> Result<(), String> {
        let member = &self.all[index];
        member.state().agent.set_gone();
        self.containers_with(member).into_iter().for_each(|it| self.note_exit(it, None));
        if member.state().absence.is_none() {
            self.depart(member, None).await?;
        }
        let agent = loop {
            if let Some(agent) =
                member.connection.await_agent().await.map_err(|it| it.to_string())?
            {
                break agent;
            }
        };
        // A pod that the watch has yet to report would pass for deleted.
        let is_listed = |it: &Inventory| it.pods.contains_key(&agent.pod.metadata.uid);
        drop(timeout(WATCH_LAG, self.inventory.subscribe().wait_for(is_listed)).await);
        let _following = self.following.lock().await;
        let mut relocating = self.relocation.begin().await;
        self.update_pod(member, |it| it.agent = Arc::clone(&agent));
        let quarantine = member.state().absence.and_then(|it| it.quarantine);
        let was_quarantined = quarantine
            .is_some_and(|it| agent.pod.addresses().all(|ip| it.blocks(ip)))
            && !self.has_cluster_ip(member);
        let escape = Escape { node: member.node.name.clone(), was_quarantined };
        let replaced =
            relocating.replace(index, Arc::clone(&agent) as _, &self.moves(), escape).await;
        replaced.map_err(|error| error.to_string())?;
        tracing::info!(node = %member.node.name, pod = agent.pod.metadata.name, ip = %agent.ip, "replaced");
        self.known().insert(agent.pod.metadata.uid.clone());
        self.update_pod(member, |it| it.absence = None);
        self.publish();
        Ok(())
    }

    /// Whether a cluster IP may lead to the pod. Its responses would have that address, and escape a quarantine.
    fn has_cluster_ip(&self, member: &Member) -> bool {
        let Some(pod) = self.pod_of(member) else { return true };
        self.inventory.borrow().services.iter().any(|it| it.has_cluster_ip() && it.leads_to(&pod))
    }

    fn moves(&self) -> Moves {
        let mut moves = Vec::new();
        for member in self.owners() {
            let agent = member.state().agent;
            let now = |old: IpAddr| agent.pod.addresses().find(|it| it.is_ipv4() == old.is_ipv4());
            moves.extend(member.first.addresses().map(|old| (old, now(old))));
        }
        moves.into_iter().collect()
    }
}

/// Returns if the stream ends although the pod stays. Its clients' errors would count against the database.
async fn until_lost(agent: &Agent) -> String {
    let why = agent.stream.ended().await;
    if agent.confirm_gone().await {
        std::future::pending::<()>().await;
    }
    format!("{}. Its faults end within 30 s", agent.lost(why))
}
