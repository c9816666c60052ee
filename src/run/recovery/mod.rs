//! Sends the probes that the [recovery rule](splitbrain_analysis::measure::recovery) needs, and records them.
//!
//! They stay out of the history, so no checker sees them.

mod client;
mod final_reads;
mod journal;
mod separate;
mod snapshot;
mod suspects;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::BufWriter;
use std::ops::Range;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use futures::future::join_all;
pub(crate) use separate::Separate;
use splitbrain_analysis::measure::recovery::{Goal, STEADY, Standing};
use splitbrain_checkers::availability::Class;
use splitbrain_checkers::history::{Function, Name, Time};
use splitbrain_checkers::partition::Pulse;
use splitbrain_checkers::response::Response;
use splitbrain_spec::STABLE_UPTIME;
use splitbrain_spec::waits::{LAST_PROBES, PROBE_PAUSE};
use splitbrain_store::PROBES;
use splitbrain_store::probes::{Fact, Sample};
use splitbrain_store::processes::{ExitStatus, Observed};
use splitbrain_store::recovery::{Outage, Recovery, Service, Stalled};
use splitbrain_support::text;
use splitbrain_targets::driver::{Driver, Request};
use splitbrain_workload::is_read_only_transaction;
use tokio::time::{Instant, sleep, sleep_until};

pub use self::journal::Journal;
use super::clients::{ClientGroup, NodeClients, Probe, ServiceProbe};
use super::session::{ReadySign, Session};

/// The run does not end sooner after a restart, so that a crash on startup is seen.
const SHORTEST_UPTIME: Duration = Duration::from_secs(2);

/// The service that a request of the workload uses. A watcher's requests use none.
pub fn service_of(request: &Request) -> Option<Service> {
    Class::of(&request.f).map(|class| match class {
        Class::Write if !is_read_only_transaction(&request.f, &request.value) => Service::Writes,
        _ => Service::Reads,
    })
}

/// Probes with the clients of one workload.
#[derive(Clone, Copy)]
pub(super) struct Prober<'a> {
    pub group: &'a ClientGroup,
    pub session: &'a Session,
}

impl Session {
    pub(super) fn probers(&self) -> Vec<Prober<'_>> {
        self.groups.iter().map(|group| Prober { group, session: self }).collect()
    }
}

impl Prober<'_> {
    /// Creates `probes.jsonl`. Call before the warm-up.
    pub fn open_journal(&self) -> std::io::Result<()> {
        self.journal().file = Some(BufWriter::new(File::create(self.group.folder.file(PROBES))?));
        Ok(())
    }

    /// Records the services that the workload does not use. Clients that are routed to the leader cannot see
    /// a follower that never rejoins. Call after the warm-up.
    pub async fn probe_baseline(&self, has_faults: bool) {
        let Session { topology, monitor, .. } = self.session;
        let (workload, now) = (&self.group.shared.workload, self.now());
        self.journal().record(Fact::Epoch(now));
        for node in topology.all().iter().filter(|node| has_faults || monitor.is_service(node)) {
            // The run has started, so the probe has passed.
            self.record(&(node.clone(), Service::Ready), now..now, Ok(()));
        }
        let compares_replicas = workload.data_type.copies.is_some() && workload.clients > 0;
        if compares_replicas && topology.replicas().len() > 1 {
            self.group.shared.duties.reads.probe_replicas(self.group).await;
        }
        if has_faults && compares_replicas && !self.group.target.is_attached() {
            let each = topology.replicas().into_iter().map(|node| (node, Service::ReplicaReads));
            self.probe(each.collect(), None).await;
        }
    }

    /// Lets the restarted nodes that have not responded yet run for a while, and probes those with clients.
    pub async fn probe_restarts(&self) {
        let Session { shared, topology, monitor, .. } = self.session;
        let mut probes = BTreeSet::new();
        for node in topology.all().iter().filter(|node| !monitor.has_finished(node)) {
            let Some(restart) = monitor.unconfirmed_restart(node) else { continue };
            let is_serving = topology.serving().contains(node);
            let uptime = if is_serving { SHORTEST_UPTIME } else { STABLE_UPTIME };
            sleep_until(shared.clock.instant(restart.time + uptime).into()).await;
            if self.group.clients.iter().any(|it| it.node == *node) {
                probes.insert((node.clone(), Service::Restart));
            }
        }
        self.probe(probes, None).await;
    }

    /// Applies the rule, after a round of probes if the goal has any.
    pub async fn standing(&self, goal: Goal) -> Standing {
        // The diagnosis probes a client under test that has missed its deadline.
        let awaits_diagnosis = || self.code().is_some() && self.recorded(goal) == Standing::Failed;
        if goal == Goal::Probes && !awaits_diagnosis() {
            let outages = self.outages();
            // A former follower may have taken over.
            let is_wanted = |(node, service): &(Name, Service), is_served: bool| {
                let mut alike = outages.iter().filter(|it| it.service == *service);
                !is_served && alike.any(|it| it.node == *node || it.failures > 0)
            };
            self.probe(self.services(is_wanted), None).await;
            let stalls = self.journal().tracker().stalls.clone();
            self.probe_each(stalls.into_iter().map(|it| it.subject).collect()).await;
        }
        self.recorded(goal)
    }

    /// The standing by the facts so far.
    fn recorded(&self, goal: Goal) -> Standing {
        let snapshot = self.snapshot();
        self.journal().tracker().standing(goal, &snapshot)
    }

    /// Repeats the probes with a separate driver. Those of the other nodes show whether the host has CPU time.
    pub async fn probe_separately(&self) {
        let driver = Separate::start(self.group);
        if let Some(driver) = &driver
            && let Some(stuck) = self.find_stuck_client(driver).await
        {
            self.journal().stuck = Some(stuck);
            return;
        }
        let (end, mut rounds) = (Instant::now() + LAST_PROBES, 0);
        while rounds < STEADY || Instant::now() < end && !self.outages().is_empty() {
            sleep(PROBE_PAUSE).await;
            let probes =
                self.services(|(_, service), is_served| service.is_request() || !is_served);
            self.probe(probes, driver.as_ref()).await;
            rounds += 1;
        }
    }

    /// Probes what can stay broken while every node serves: keys, kinds of write and subscriptions.
    pub async fn probe_suspects(&self) {
        let is_native = self.group.target.types.has(self.group.shared.workload.data_type);
        let mut suspects = self.journal().suspects.list(is_native);
        suspects.retain(|it| {
            let used =
                if matches!(it, Stalled::Read(_)) { Service::Reads } else { Service::Writes };
            !self.services(|(_, service), is_served| *service == used && is_served).is_empty()
        });
        suspects.extend(self.group.serving().map(|it| Stalled::Subscription(it.node.clone())));
        self.probe_each(suspects).await;
    }

    /// One node that accepts a request clears its key or kind.
    async fn probe_each(&self, mut suspects: Vec<Stalled>) {
        for clients in self.group.serving() {
            let (mut own, sent) = (suspects.clone(), self.now());
            own.retain(|it| !matches!(it, Stalled::Subscription(node) if *node != clients.node));
            let probes = own.iter().map(|it| Probe::Suspect(it.clone(), None));
            let results = clients.probe(probes.collect()).await;
            for (suspect, result) in own.into_iter().zip(results) {
                suspects.retain(|it| result.is_err() || *it != suspect);
                let error = result.err().map(|it| self.group.shared.recorder.mask_error(&it));
                self.journal().record(Fact::Suspect(suspect, sent, error));
            }
        }
    }

    /// Sends the probes, and records their results.
    async fn probe(&self, probes: BTreeSet<(Name, Service)>, driver: Option<&Arc<dyn Driver>>) {
        let start = self.now();
        for (probe, result) in self.attempt(&probes, driver).await {
            self.record(&probe, start..self.now(), result);
        }
    }

    fn service_probe(&self, service: Service, driver: Option<&Arc<dyn Driver>>) -> Probe {
        // An outage may be limited to the workload's keys, but one of its locks may be held.
        let spares_data = !self.group.target.warm_up.is_zero()
            && (self.group.shared.workload.data_type.is_held()
                || !self
                    .outages()
                    .iter()
                    .any(|it| it.service == Service::Writes && it.failures > 0));
        let has_cas = self.group.target.operations.contains(&Function::Cas);
        Probe::Service(ServiceProbe { service, spares_data, has_cas, separate: driver.cloned() })
    }

    /// Sends all probes at once.
    async fn attempt(
        &self,
        probes: &BTreeSet<(Name, Service)>,
        driver: Option<&Arc<dyn Driver>>,
    ) -> Vec<((Name, Service), Result<(), String>)> {
        let session = self.session;
        let probe = |service| self.service_probe(service, driver);
        let request = async |clients: &NodeClients| {
            let own = probes.iter().filter(|it| it.0 == clients.node && it.1.is_request());
            let results = clients.probe(own.clone().map(|it| probe(it.1)).collect()).await;
            own.zip(results).collect::<Vec<_>>()
        };
        let healed = session.monitor.last_heal();
        let check = async |(node, service): &(Name, Service)| {
            if *service == Service::Restart {
                return session.check_ready(node, ReadySign::Serves, healed).await;
            }
            self.check_process(node)?;
            let Some(readiness) = self.readiness(node) else { return Ok(()) };
            readiness.check(healed).await
        };
        let checks = probes.iter().filter(|it| !it.1.is_request());
        let requests = join_all(self.group.clients.iter().map(request));
        let (checked, requested) = tokio::join!(join_all(checks.clone().map(check)), requests);
        let results = checks.zip(checked).chain(requested.into_iter().flatten());
        results.map(|(probe, result)| (probe.clone(), result)).collect()
    }

    fn record(&self, probe: &(Name, Service), during: Range<Time>, result: Result<(), String>) {
        let response = result.as_ref().err().map_or(Response::Success, |it| Response::from_tag(it));
        let error = self.group.shared.recorder.mask_error(&result.err().unwrap_or_default());
        let (node, service) = probe.clone();
        let sample = Sample { node, service, f: None, count: 1, during, response, error };
        self.journal().record(Fact::Sample(sample));
    }

    /// The nodes whose latest requests or probes have failed.
    pub fn failing_nodes(&self) -> impl Iterator<Item = Name> {
        self.outages().into_iter().filter(|it| it.failures > 0).map(|it| it.node)
    }

    pub fn has_overdue_outage(&self) -> bool {
        let (snapshot, pulse) = (self.snapshot(), self.pulse());
        self.journal().tracker().judge(&snapshot, pulse).is_some_and(|it| !it.outages.is_empty())
    }

    /// Completes the record, unless an exit has decided the run. Returns whether it has a failure.
    pub fn finish(&self) -> std::io::Result<bool> {
        let (snapshot, pulse) = (self.snapshot(), self.pulse());
        let recovery = self.journal().tracker().judge(&snapshot, pulse);
        self.report_restarts(recovery.as_ref());
        if self.session.given_up().is_some() {
            return Ok(false);
        }
        self.journal().close(snapshot, pulse)?;
        recovery.map_or(Ok(false), |it| self.group.folder.write_recovery(&it).map(|()| true))
    }

    /// Reports the restarted nodes that never responded, for `crash-free`.
    fn report_restarts(&self, recovery: Option<&Recovery>) {
        let Session { monitor, handles, .. } = self.session;
        let unresponsive = self.journal().tracker().failures(Service::Restart);
        for Outage { node, error, .. } in unresponsive {
            let Some(restart) = monitor.unconfirmed_restart(&node) else { continue };
            let failure = recovery.filter(|it| it.outages.iter().any(|it| it.node == node));
            // A corrupted node may refuse to serve, but then the rest of the run has to have tested something.
            let latest =
                self.session.clients().filter_map(|it| monitor.last_response(&it.node)).max();
            let detail = if failure.is_some() {
                let error = text::fit(&text::plain(&error), 200);
                format!("not ready within {}: {error}", text::duration(self.deadline(&node)))
            } else if self.is_lost(&node) && latest <= Some(restart.time + PROBE_PAUSE) {
                "no node responds".into()
            } else {
                continue;
            };
            let pulse = failure.and_then(Recovery::overload);
            let log = handles.node(&node).map_or(0..0, |node| node.current_log());
            let status = ExitStatus::NotReady { detail, pulse };
            monitor.exited(Observed { log, ..Observed::new(node, status) });
        }
    }

    /// The host's load since the first outage began, or else since the last heal.
    fn pulse(&self) -> Pulse {
        let since = self.outages().iter().map(|it| it.since).min();
        self.session.heart.between(since.unwrap_or(self.session.monitor.last_heal()), self.now())
    }

    fn services(&self, keep: impl Fn(&(Name, Service), bool) -> bool) -> BTreeSet<(Name, Service)> {
        let mut journal = self.journal();
        journal.tracker().services().filter(|it| keep(it.0, it.1)).map(|it| it.0.clone()).collect()
    }

    fn outages(&self) -> Vec<Outage> {
        let snapshot = self.snapshot();
        self.journal().tracker().outages(&snapshot)
    }

    pub fn journal(&self) -> MutexGuard<'_, Journal> {
        self.group.shared.tally.seen.journal()
    }

    pub fn now(&self) -> Time {
        self.group.shared.clock.now()
    }
}
