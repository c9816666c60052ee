//! After the last phase: did every node come back, and does it still serve what it served at first?
//!
//! - `restarts`: the wait for restarted nodes, for `crash-free`
//! - `services`: which node serves what, according to clients and probes
//! - `failing_writes`, `stalls`: single keys, kinds of write and subscriptions that stay broken
//! - `ready`: when a failing `ready` probe shows an outage
//! - `separate`: the driver for the last probes
//!
//! The probes follow the end of the history, so no checker sees them. Outages that remain go to
//! `recovery.json`, where `recovers` judges them.

mod failing_writes;
mod ready;
mod restarts;
mod separate;
mod services;
mod stalls;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::{Function, Name};
use splitbrain_targets::driver::Driver;
use tokio::time::{Instant, sleep};

pub use self::failing_writes::Completion;
pub use self::services::{Response, Services, service_of};
use super::clients::{ClientContext, NodeClients, Probe, ServiceProbe};
use super::session::Session;
use crate::backend::Readiness;
use crate::backend::cluster::monitor::Monitor;
use crate::spec::{PhaseSpec, RunSpec, TargetSpec};
use crate::store::RunFolder;
use crate::store::recovery::{Degraded, Outage, Recovery, Service};
use crate::support::error::HarnessFault;
use crate::support::pulse::Heart;
use crate::support::screen::say;
use crate::support::text;
use separate::Separate;

/// How long a node has at least to come back after the last heal.
const BACK_WITHIN: Duration = Duration::from_secs(30);
/// How long an outage lasts before the user is told what the run is waiting for.
const ANNOUNCED_AFTER: Duration = Duration::from_secs(5);

/// The pause between two probes of a node.
const PAUSE: Duration = Duration::from_millis(250);
/// For how long, and how often at least, a separate driver repeats the probes after the deadline.
const LAST_PROBES: (Duration, usize) = (Duration::from_secs(5), 3);

/// How long a cluster may take to serve again after a heal.
pub fn allowance(target: &TargetSpec) -> Duration {
    2 * target.failover_allowance + BACK_WITHIN
}

/// Requires every service but the setup jobs to be ready at the end of the run. Call before the first fault.
pub fn expect_services(session: &Session) {
    let (seen, now) = (&session.shared.tally.seen, session.shared.clock.now());
    for node in session.topology.all().iter().filter(|node| session.monitor.is_service(node)) {
        seen.services.observe(node, Service::Ready, now..now, Response::Served);
    }
}

/// Probes the services that the workload does not use. Clients that are routed to the leader cannot see a
/// follower that never rejoins. Call before the first fault.
pub async fn observe_baseline(plan: &RunSpec, session: &Session) {
    let (workload, prober) = (&plan.workload, Prober::of(&plan.target, session));
    let now = session.shared.clock.now();
    for (node, _) in &prober.readiness {
        // The run has started, so the probe has passed.
        prober.services().observe(node, Service::Ready, now..now, Response::Served);
    }
    if plan.target.is_attached() {
        return;
    }
    // An external driver needs to know replica reads only for `settle`.
    let is_supported =
        !plan.target.has_driver("external") || workload.phases.iter().any(PhaseSpec::is_settle);
    if is_supported && workload.data_type.copies.is_some() && workload.clients > 0 {
        let each =
            session.topology.replicas().into_iter().map(|node| (node, Service::ReplicaReads));
        prober.probe(each.collect(), &[], None).await;
    }
}

/// Waits until every node has recovered or the deadline has passed. Returns whether it recorded an outage.
/// `degraded` is what remained of the wait under load.
///
/// # Errors
/// If the record cannot be written.
pub async fn confirm(
    target: &TargetSpec,
    session: &Session,
    degraded: Vec<Degraded>,
) -> Result<bool, HarnessFault> {
    restarts::confirm(session).await;
    if session.monitor.first_crash().is_some() || given_up(session).is_some() {
        return Ok(false);
    }

    let Some(mut recovery) = Prober::of(target, session).unrecovered(degraded).await else {
        return Ok(false);
    };
    let errors = recovery.outages.iter_mut().map(|it| &mut it.error);
    let errors = errors.chain(recovery.degraded.iter_mut().map(|it| &mut it.error));
    for error in errors.chain(recovery.stalls.iter_mut().map(|it| &mut it.error)) {
        *error = session.shared.recorder.mask_error(error);
    }

    session.folder.write_recovery(&recovery).map_err(HarnessFault::unwritten)?;
    Ok(true)
}

/// How long the nodes may take to recover after the last heal.
pub fn deadline(target: &TargetSpec, session: &Session) -> Duration {
    Prober::of(target, session).longest_deadline()
}

/// Whether the node has finished its job, or a corruption lets it stay down.
pub fn may_stay_down(session: &Session, node: &Name) -> bool {
    session.monitor.has_finished(node) || restarts::is_lost(&session.monitor, node)
}

/// A node that has exited for an unclear reason and stays down, so that the run cannot pass.
pub fn given_up(session: &Session) -> Option<&Name> {
    session.topology.all().iter().find(|node| restarts::is_given_up(&session.monitor, node))
}

/// Whether every node serves the workload's clients again, unless a corruption lets it stay down.
pub fn serves_clients(session: &Session) -> bool {
    let outages = session.shared.tally.seen.services.outages();
    let mut of_clients = outages.iter().filter(|outage| outage.service.is_of_clients());
    of_clients.all(|outage| restarts::is_lost(&session.monitor, &outage.node))
}

/// Sends the probes of a run.
pub(super) struct Prober<'a> {
    pub target: &'a TargetSpec,
    pub shared: &'a ClientContext,
    pub clients: &'a [NodeClients],
    pub readiness: Vec<(Name, Arc<dyn Readiness>)>,
    pub monitor: &'a Monitor,
    pub heart: &'a Heart,
    pub folder: &'a RunFolder,
    pub patience: Patience,
}

/// How long the probes go on.
pub(super) struct Patience {
    /// The deadline, unless a node's `ready.within` is longer.
    pub allowance: Duration,
    pub pause: Duration,
    /// For how long a separate driver repeats the probes after the deadline.
    pub last_probes: Duration,
}

impl<'a> Prober<'a> {
    fn of(target: &'a TargetSpec, session: &'a Session) -> Prober<'a> {
        let Session { shared, clients, handles, monitor, heart, folder, .. } = session;
        // A lock whose release was lost stays taken until its lease expires.
        let lease = shared.workload.data_type.is_held().then(|| shared.cluster.lock_lease());
        let backoff = target.is_attached().then(|| shared.workload.tcp_backoff());
        let allowance = allowance(target) + lease.unwrap_or_default() + backoff.unwrap_or_default();
        let patience = Patience { allowance, pause: PAUSE, last_probes: LAST_PROBES.0 };
        let readiness = handles.readiness();
        Prober { target, shared, clients, readiness, monitor, heart, folder, patience }
    }

    /// `None` if everything works before the deadline.
    pub async fn unrecovered(&self, degraded: Vec<Degraded>) -> Option<Recovery> {
        let mut overdue = self.outages();
        overdue.retain(|outage| self.is_overdue(outage));
        let mut remaining = self.wait().await;
        if !remaining.is_empty() {
            overdue = remaining;
            remaining = self.probe_separately().await;
        }
        let new_client_was_served = remaining.is_empty() && !overdue.is_empty();
        let outages = if remaining.is_empty() { overdue } else { remaining };
        let stalls = if outages.is_empty() { self.stalls().await } else { Vec::new() };
        let starts = outages.iter().map(|it| it.since).chain(stalls.iter().map(|it| it.since));
        let starts = starts.chain(degraded.first().map(|_| self.monitor.last_heal()));
        let (since, ended) = (starts.min()?, self.shared.clock.now());
        let deadline = outages.iter().map(|outage| self.deadline(&outage.node)).min();
        let nodes = BTreeSet::from_iter(outages.iter().map(|it| &it.node));
        Some(Recovery {
            healed: self.monitor.last_heal(),
            ended,
            deadline: deadline.or(Some(self.longest_deadline())),
            pulse: self.heart.between(since, ended),
            new_client_was_served,
            crash_loops: nodes
                .into_iter()
                .filter_map(|node| self.monitor.crash_loop(node))
                .collect(),
            outages,
            stalls,
            degraded,
        })
    }

    /// Probes until there is no outage or each of their nodes is overdue, and returns them.
    async fn wait(&self) -> Vec<Outage> {
        let mut is_announced = false;
        // A node may hang while the run waits for another, so a wait is followed by a second pass.
        for _ in 0..2 {
            self.services().start_epoch(self.shared.clock.now());
            let (mut outages, mut has_waited) = (self.outages(), false);
            while !outages.is_empty() {
                outages = self.probe_again(&outages, None).await;
                if !outages.is_empty() {
                    let is_overdue =
                        |node| outages.iter().any(|it| it.node == node && self.is_overdue(it));
                    if outages.iter().all(|outage| is_overdue(outage.node.clone())) {
                        return outages;
                    }
                    if !is_announced && outages.iter().any(|it| it.asked >= ANNOUNCED_AFTER) {
                        self.announce(&outages);
                        is_announced = true;
                    }
                    has_waited = true;
                    sleep(self.patience.pause).await;
                }
            }
            if !has_waited {
                break;
            }
        }
        Vec::new()
    }

    fn announce(&self, outages: &[Outage]) {
        let nodes: BTreeSet<&Name> = outages.iter().map(|outage| &outage.node).collect();
        let deadline = nodes.iter().map(|node| self.deadline(node)).max().unwrap_or_default();
        let topology = self.target.nodes.topology();
        let labels: Vec<String> = nodes.iter().map(|node| topology.label(node)).collect();
        say(format!(
            "splitbrain: waiting up to {} for {} to recover",
            text::duration(deadline),
            text::list(&labels)
        ));
    }

    /// Returns the overdue outages that a separate driver sees too.
    async fn probe_separately(&self) -> Vec<Outage> {
        let driver = Separate::start(self.target, self.shared);
        let (end, mut rounds) = (Instant::now() + self.patience.last_probes, 0);
        let mut outages = self.outages();
        while !outages.is_empty() && (Instant::now() < end || rounds < LAST_PROBES.1) {
            sleep(self.patience.pause).await;
            outages = self.probe_again(&outages, driver.as_ref()).await;
            rounds += 1;
        }
        outages.retain(|outage| self.is_overdue(outage));
        outages
    }

    /// Probes the outages once, and returns those that remain.
    async fn probe_again(
        &self,
        outages: &[Outage],
        driver: Option<&Arc<dyn Driver>>,
    ) -> Vec<Outage> {
        let mut probes = BTreeSet::new();
        let failing: Vec<&Outage> = outages.iter().filter(|outage| outage.failures > 0).collect();
        // A former follower may have taken over.
        for service in failing.iter().map(|outage| outage.service) {
            probes.extend(self.services().lacking(service).into_iter().map(|node| (node, service)));
        }
        probes.extend(outages.iter().map(|outage| (outage.node.clone(), outage.service)));
        self.probe(probes, &failing, driver).await;
        self.outages()
    }

    /// Sends all probes at once and records their responses.
    async fn probe(
        &self,
        probes: BTreeSet<(Name, Service)>,
        failing: &[&Outage],
        driver: Option<&Arc<dyn Driver>>,
    ) {
        let (clock, probes) = (self.shared.clock, &probes);
        // An outage may be limited to the workload's keys, but one of its locks may be held.
        let spares_data = !self.target.warm_up.is_zero()
            && (self.shared.workload.data_type.is_held()
                || !failing.iter().any(|outage| outage.service == Service::Writes));
        let has_cas = self.target.operations.contains(&Function::Cas);
        let probe = |service| {
            let separate = driver.cloned();
            Probe::Service(ServiceProbe { service, spares_data, has_cas, separate })
        };
        let of_node = async |clients: &NodeClients| {
            let wanted = probes.iter().filter(|it| it.0 == clients.node && it.1 != Service::Ready);
            let responses = clients.probe(wanted.clone().map(|it| probe(it.1)).collect()).await;
            wanted.zip(responses).collect::<Vec<_>>()
        };
        let ready = probes.iter().filter(|(_, service)| *service == Service::Ready);
        let start = clock.now();
        let (of_ready, of_clients) = tokio::join!(
            join_all(ready.clone().map(|(node, _)| self.probe_ready(node))),
            join_all(self.clients.iter().map(of_node)),
        );
        let end = clock.now();
        for ((node, service), response) in
            ready.zip(of_ready).chain(of_clients.into_iter().flatten())
        {
            self.services().observe(node, *service, start..end, response);
        }
    }

    async fn probe_ready(&self, node: &Name) -> Response {
        if let Err(reason) = self.check_process(node) {
            return Response::Failed(reason);
        }
        let Some(readiness) = self.readiness_of(node) else { return Response::NoEffect };
        let result = readiness.check(self.monitor.last_heal()).await;
        result.map_or_else(Response::Failed, |()| Response::Served)
    }

    /// A service in a crash loop can pass its probe between two exits, or have none.
    fn check_process(&self, node: &Name) -> Result<(), String> {
        if restarts::is_lost(self.monitor, node) {
            return Ok(());
        }
        self.monitor.check_stable(node).and_then(|()| self.monitor.check_running(node))
    }

    /// The outages, without those that an injected corruption or a change of roles explains.
    fn outages(&self) -> Vec<Outage> {
        let (monitor, nodes) = (self.monitor, self.nodes());
        let mut outages = self.services().outages();
        outages.retain(|outage| !monitor.has_finished(&outage.node));
        // Only the probe of a database's recipe may expect a role.
        let has_roles = |node: &Name| {
            !self.target.is_attached()
                && self.nodes().any(|it| it == node)
                && self.check_process(node).is_ok()
        };
        let is_failing_probe =
            |it: &Outage| it.service == Service::Ready && it.failures > 0 && has_roles(&it.node);
        let failing = outages.iter().filter(|outage| is_failing_probe(outage)).count();
        if failing > 0 {
            let probes = ready::Probes {
                nodes: self.nodes().filter_map(|node| self.readiness_of(node)).count(),
                failing,
                leaders: &self.leaders(),
                first_node: &self.target.nodes.database()[0].name,
            };
            outages.retain(|outage| {
                let is_command = self.readiness_of(&outage.node).is_some_and(|it| it.is_command());
                !is_failing_probe(outage) || probes.show_outage_of(&outage.node, is_command)
            });
        }
        // The probes of other nodes may count the one that is down.
        let lost: Vec<&Name> = nodes.filter(|it| restarts::is_lost(monitor, it)).collect();
        outages.retain(|outage| {
            lost.is_empty() || outage.service != Service::Ready && !lost.contains(&&outage.node)
        });
        outages
    }

    /// The nodes that have led, in the order in which they first did.
    fn leaders(&self) -> Vec<Name> {
        let (samples, mut seen) = (self.folder.leaders(), BTreeSet::new());
        let leaders = samples.unwrap_or_default().into_iter().filter_map(|sample| sample.leader);
        leaders.filter(|leader| seen.insert(leader.clone())).collect()
    }

    fn is_overdue(&self, outage: &Outage) -> bool {
        outage.asked >= self.deadline(&outage.node)
    }

    fn deadline(&self, node: &Name) -> Duration {
        self.patience
            .allowance
            .max(self.readiness_of(node).map(|it| it.within()).unwrap_or_default())
            + self.monitor.probation(node)
    }

    fn longest_deadline(&self) -> Duration {
        self.nodes().map(|node| self.deadline(node)).max().unwrap_or_default()
    }

    fn nodes(&self) -> impl Iterator<Item = &Name> {
        self.target.nodes.database().iter().map(|node| &node.name)
    }

    fn readiness_of(&self, node: &Name) -> Option<&dyn Readiness> {
        self.readiness.iter().find(|(name, _)| name == node).map(|(_, readiness)| &**readiness)
    }

    fn services(&self) -> &Services {
        &self.shared.tally.seen.services
    }
}
