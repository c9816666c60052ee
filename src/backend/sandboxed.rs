//! The sandbox backend: a cluster that the run starts from a recipe, one network namespace per node.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use splitbrain_drivers::references::Expanded;
use splitbrain_faults::Capabilities;
use splitbrain_faults::kinds::partition::SandboxNemesis;
use splitbrain_injectors::links::LinksError;
use splitbrain_sandbox::link_log::LinkLog;
use splitbrain_sandbox::{Inside, Network, NodeEntry, Prober, SandboxLinks, try_links};
use splitbrain_spec::{NodeSpec, RunSpec};
use splitbrain_store::node_logs::{LogFile, Timestamper};
use splitbrain_store::processes::Event;
use splitbrain_store::{ADJUSTED_OPTIONS, RunFolder, UNCONFIRMED_OPTIONS};
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_targets::driver::ClientClock;

use super::cluster::monitor::Monitor;
use super::cluster::write_tracing::WriteTracing;
use super::cluster::{Reporting, RunningCluster, wiring};
use super::{Backend, Enter, Handles};

/// How long it may take until probes get through on every link.
const LINKS_UP: Duration = Duration::from_secs(10);
/// How long killed servers may take to exit at the end.
const TEARDOWN: Duration = Duration::from_secs(10);

pub struct Sandboxed<'a> {
    plan: &'a RunSpec,
    folder: &'a RunFolder,
    monitor: Arc<Monitor>,
    network: Arc<Network>,
    cluster: RunningCluster,
    writes: WriteTracing,
    /// Outlives the cluster, to time its last log lines.
    timestamper: Option<Timestamper>,
}

impl<'a> Sandboxed<'a> {
    /// Creates the network, starts the nodes and waits until they are ready.
    pub async fn start(
        inside: &Inside,
        plan: &'a RunSpec,
        expanded: &Expanded,
        folder: &'a RunFolder,
        reporting: &Reporting,
    ) -> Result<Sandboxed<'a>, HarnessFault> {
        let target = &plan.target;
        let mut network =
            Network::create_with(inside, &target.sysctl, plan.hosts()).map_err(failed)?;
        wiring::apply(target, &mut network).map_err(failed)?;
        let needs = plan.workload.needs();
        if needs.links {
            try_links(&network).map_err(no_links)?;
        }
        folder.become_latest().map_err(HarnessFault::unwritten)?;
        let writes = WriteTracing::start(plan, &mut network).map_err(failed)?;
        let network = Arc::new(network);
        let cluster =
            RunningCluster::start(target, expanded, needs, &network, &folder.nodes(), reporting)
                .await?;
        if !cluster.notes.adjusted.is_empty() {
            let written = folder.write_json(ADJUSTED_OPTIONS, &cluster.notes.adjusted);
            written.map_err(HarnessFault::unwritten)?;
        }
        if !cluster.notes.unconfirmed.is_empty() {
            let written = folder.write_json(UNCONFIRMED_OPTIONS, &cluster.notes.unconfirmed);
            written.map_err(HarnessFault::unwritten)?;
        }
        let monitor = Arc::clone(&reporting.monitor);
        Ok(Sandboxed { plan, folder, monitor, network, cluster, writes, timestamper: None })
    }
}

#[async_trait(?Send)]
impl Backend for Sandboxed<'_> {
    async fn open(&mut self, clock: Clock) -> Result<Handles, HarnessFault> {
        let (target, folder, network) = (&self.plan.target, self.folder, &self.network);
        let timestamper =
            Timestamper::start(&folder.nodes(), &LogFile::all(target), &folder.log_times(), clock);
        self.timestamper = Some(timestamper.map_err(HarnessFault::unwritten)?);
        if target.nodes.all().iter().all(|node| node.site.tells_when_ready()) {
            self.monitor.record(Event::ClusterReady);
        }
        let mut log = LinkLog::create(&folder.links()).map_err(HarnessFault::unwritten)?;
        let nodes = network.names();
        let prober = Prober::start(&network.stations(), clock, move |event| {
            if nodes.contains(&event.from) && nodes.contains(&event.to) {
                log.write(&event);
            }
        });
        let prober = Arc::new(prober.map_err(failed)?);
        prober.wait_until_up(LINKS_UP).map_err(failed)?;
        let links = SandboxLinks::new(network.clone(), prober.clone(), clock, self.plan.seed);
        if self.plan.workload.needs().links {
            links.injector().map_err(no_links)?;
        }
        Ok(Handles {
            managed: None,
            capabilities: Capabilities::SANDBOX,
            nemesis: Arc::new(SandboxNemesis::new(network.clone(), prober, clock)),
            servers: self.cluster.servers(),
            links: Some(Arc::new(links)),
            nodes: self.cluster.nodes().to_vec(),
            simulated_probes: Vec::new(),
        })
    }

    async fn finish_bootstrap(&self) -> Result<(), HarnessFault> {
        for disk in self.cluster.nodes().iter().filter_map(|node| node.disk()) {
            disk.sync().await.map_err(failed)?;
            if self.plan.workload.searches_crash_states() {
                disk.start_record().await.map_err(failed)?;
            }
        }
        let files = self.network.outside_files();
        tokio::task::spawn_blocking(move || files.set_baseline()).await.map_err(failed)
    }

    fn client_entry(&self, node: &NodeSpec) -> Enter {
        let (network, name) = (Arc::clone(&self.network), node.name.clone());
        Box::new(move || network.enter_as_client(&name).map_err(|error| error.to_string()))
    }

    fn command_entry(&self) -> Result<Option<NodeEntry>, HarnessFault> {
        self.network.command_entry().map_err(failed)
    }

    fn client_clock(&self, node: &Name) -> Option<ClientClock> {
        self.network.skew(node).map(ClientClock::skewed)
    }

    async fn close(self: Box<Self>, _: bool) -> Result<(), HarnessFault> {
        let Sandboxed { plan, folder, monitor, cluster, writes, timestamper, .. } = *self;
        monitor.close();
        // After an outage, one more round tries to begin.
        let last = folder.last_round();
        let recordings = [folder.clone(), folder.round(last), folder.round(last.saturating_sub(1))];
        let has_outage =
            |view| recordings.iter().any(|it| matches!(it.view(&view).recovery(), Ok(Some(_))));
        if monitor.has_hung_restart() || plan.views().into_iter().any(has_outage) {
            cluster.record_stacks().await;
        }
        // Whatever is left goes with the sandbox.
        let _ = tokio::time::timeout(TEARDOWN, cluster.stop()).await;
        drop(timestamper);
        writes.record(folder).map_err(HarnessFault::unwritten)
    }
}

fn failed(error: impl Display) -> HarnessFault {
    HarnessFault::Sandbox(error.to_string())
}

fn no_links(error: LinksError) -> HarnessFault {
    HarnessFault::Sandbox(format!(
        "link faults require NFQUEUE, which is not available: {error}\nLoad the kernel modules: \
         sudo modprobe -a nfnetlink_queue xt_NFQUEUE xt_mark iptable_mangle ip6table_mangle"
    ))
}
