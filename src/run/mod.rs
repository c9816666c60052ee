//! A run: clients and nemesis on one timeline, inside the sandbox or against a cluster that runs
//! already.
//!
//! Everything that happens is written as it happens; nothing is concluded here.

mod choose;
pub mod clients;
pub(crate) mod driver_test;
mod enough;
mod final_reads;
pub mod generator;
mod leaders;
mod pace;
pub mod record;
pub(crate) mod recording;
mod restarts;
#[cfg(test)]
mod sabotage;
mod settle;
mod stage;
mod startup;
#[cfg(test)]
mod tests;
mod timeline;

use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_checkers::history::Value;
use splitbrain_injectors::links::LinksError;
use splitbrain_targets::driver::Driver;
use tokio::sync::{mpsc, watch};

use crate::backend::access::namespace;
use crate::backend::attach::AttachedCluster;
use crate::backend::cluster::monitor::Monitor;
use crate::backend::cluster::{Reporting, RunningCluster};
use crate::backend::sweeper::Sweeper;
use crate::faults::partition::SandboxNemesis;
use crate::plan::drivers;
use crate::plan::{self, NodePlan, Plan};
use crate::sandbox::link_log::LinkLog;
use crate::sandbox::{Inside, Network, Prober, SandboxLinks, try_links};
use crate::store::node_logs::{LogFile, Timestamper};
use crate::store::{Ending, RunFolder};
use crate::support::clock::Clock;
use crate::support::error::HarnessFault;
use crate::support::progress::{Progress, Update};
use crate::support::screen::say;
use clients::{NodeClients, Shared};
use leaders::LeaderSampler;
use record::{Entry, Recorder};
use stage::{World, stopped};
use timeline::Timeline;

/// How long it may take until probes get through on every link.
const LINKS_UP: Duration = Duration::from_secs(10);
/// How long killed servers may take to exit at the end.
const TEARDOWN: Duration = Duration::from_secs(10);

/// Starts the cluster or attaches to it, plays the timeline, and stops or releases the cluster.
/// `inside` is `None` for an attached cluster.
///
/// When `stop` turns true the faults are healed and the run ends as interrupted. A crash ends it
/// in the same way, with `Ok(Ending::Fault)`.
///
/// # Errors
/// If the harness failed, so that nothing can be judged.
pub async fn run(
    inside: Option<&Inside>,
    plan: &Plan,
    folder: &RunFolder,
    progress: &Progress,
    stop: watch::Receiver<bool>,
) -> Result<Ending, HarnessFault> {
    let driver = drivers::driver(&plan.target).map_err(HarnessFault::Sandbox)?;
    let verb = if inside.is_some() { "starting" } else { "attaching to" };
    progress.show(&Update {
        phase: format!("{verb} {} nodes", plan.target.nodes.len()),
        ..Update::default()
    });
    let sweeper = match inside.is_none() && driver.deletes() {
        true => Some(Sweeper::start(folder, plan)),
        false => None,
    };
    let sweeper = sweeper.transpose().map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
    let monitor = Arc::new(Monitor::new(folder.clone()));
    let stop = or_crash(stop, Arc::clone(&monitor));
    let run = Run { plan, folder, driver, sweeper: sweeper.map(Arc::new), progress, stop, monitor };
    let ending = match inside {
        Some(inside) => sandboxed(&run, inside).await?,
        None => attached(&run).await?,
    };
    progress.finish();
    Ok(ending)
}

/// Turns true with `stop`, or at the first crash.
fn or_crash(stop: watch::Receiver<bool>, monitor: Arc<Monitor>) -> watch::Receiver<bool> {
    let (sender, receiver) = watch::channel(*stop.borrow());
    tokio::spawn(async move {
        tokio::select! {
            () = stopped(&stop) => {}
            () = monitor.crashed() => {}
            () = sender.closed() => {}
        }
        sender.send_replace(true);
    });
    receiver
}

/// What every part of a run needs.
struct Run<'a> {
    plan: &'a Plan,
    folder: &'a RunFolder,
    driver: Arc<dyn Driver>,
    /// Deletes the keys; there if the cluster runs already and can forget them.
    sweeper: Option<Arc<Sweeper>>,
    progress: &'a Progress,
    stop: watch::Receiver<bool>,
    monitor: Arc<Monitor>,
}

type Faulted = mpsc::UnboundedReceiver<HarnessFault>;

async fn sandboxed(run: &Run<'_>, inside: &Inside) -> Result<Ending, HarnessFault> {
    let target = &run.plan.target;
    let addresses: Vec<_> = target.nodes.iter().map(|node| (node.name.clone(), node.ip)).collect();
    let network = Network::create(inside, &addresses, &target.sysctl)
        .map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
    let needs = run.plan.workload.needs();
    if needs.links {
        try_links(&network).map_err(no_links)?;
    }
    run.begin()?;
    let network = Arc::new(network);
    let (faults, mut faulted) = mpsc::unbounded_channel();
    let nodes = run.folder.nodes();
    let reporting = Reporting { monitor: Arc::clone(&run.monitor), faults: faults.clone() };
    let started = RunningCluster::start(target, needs, &network, &nodes, &reporting);
    let Some(cluster) = run.prepare(started, &mut faulted).await? else {
        return Ok(Ending::Interrupted);
    };
    let clock = Clock::start();
    run.monitor.set_clock(clock);
    let timestamper =
        Timestamper::start(&nodes, &LogFile::all(target), &run.folder.log_times(), clock)
            .map_err(|error| HarnessFault::History(error.to_string()))?;
    if target.nodes.iter().all(|node| node.site.tells_when_ready()) {
        run.monitor.cluster_is_ready();
    }
    let prepared = async {
        let mut links = LinkLog::create(&run.folder.links())
            .map_err(|error| HarnessFault::History(error.to_string()))?;
        let prober = Prober::start(&network.stations(), clock, move |event| links.write(&event))
            .map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        let enter = |node: &NodePlan| -> Enter {
            let (network, name) = (network.clone(), node.name.clone());
            Box::new(move || network.enter(&name).map_err(|error| error.to_string()))
        };
        let (shared, clients) = run.clients(clock, faults.clone(), enter).await?;
        prober.wait_until_up(LINKS_UP).map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        let prober = Arc::new(prober);
        let links = SandboxLinks::new(network.clone(), prober.clone(), clock, run.plan.seed);
        let world = World {
            nemesis: Arc::new(SandboxNemesis::new(network.clone(), prober, clock)),
            servers: cluster.servers(),
            links: Some(Arc::new(links)),
            nodes: cluster.nodes().to_vec(),
            monitor: Arc::clone(&run.monitor),
        };
        Ok(run.timeline(world, shared, clients))
    };
    let played = run.play(prepared, clock, &mut faulted).await;
    run.monitor.close();
    // Whatever is left goes with the sandbox.
    let _ = tokio::time::timeout(TEARDOWN, cluster.stop()).await;
    drop(timestamper);
    run.ending(played?, clock)
}

fn no_thread(error: std::io::Error) -> HarnessFault {
    HarnessFault::Sandbox(format!("cannot start a thread: {error}"))
}

fn no_links(error: LinksError) -> HarnessFault {
    HarnessFault::Sandbox(format!(
        "link faults require NFQUEUE, which is not available: {error}\nLoad the kernel modules: \
         sudo modprobe -a nfnetlink_queue xt_NFQUEUE xt_mark iptable_mangle ip6table_mangle"
    ))
}

/// Whatever happens, the machines are released before this returns.
async fn attached(run: &Run<'_>) -> Result<Ending, HarnessFault> {
    let (faults, mut faulted) = mpsc::unbounded_channel();
    let cluster = AttachedCluster::attach(run.plan, &faults)
        .await
        .map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
    let before = cluster.sightings().await;
    let clock = Clock::start();
    run.monitor.set_clock(clock);
    let prepared = async {
        run.begin()?;
        let servers = cluster.servers(run.plan).await;
        let servers = servers.map_err(|error| HarnessFault::Sandbox(error.to_string()))?;
        let nemesis = cluster.nemesis(run.plan, clock, &run.folder.links()).await?;
        let beside = run.plan.target.clients == plan::Clients::Beside;
        let enter = |node: &NodePlan| -> Enter {
            let site = node.site.clone();
            Box::new(move || if beside { namespace::enter(&site) } else { Ok(()) })
        };
        let (shared, clients) = run.clients(clock, faults.clone(), enter).await?;
        let monitor = Arc::clone(&run.monitor);
        let world = World { nemesis, servers, links: None, nodes: Vec::new(), monitor };
        Ok(run.timeline(world, shared, clients))
    };
    let played = run.play(prepared, clock, &mut faulted).await;
    if played.is_ok() {
        cluster.record_exits(&before, &run.monitor, clock).await;
    }
    let released = cluster.release().await;
    run.sweep(released.is_ok()).await;
    // What went wrong in the run comes first: the rest often follows from it.
    let ending = run.ending(played?, clock)?;
    released.map(|()| ending)
}

/// How a thread of clients gets to its node.
type Enter = Box<dyn FnOnce() -> Result<(), String> + Send>;

impl Run<'_> {
    /// Nobody refuses it any more.
    fn begin(&self) -> Result<(), HarnessFault> {
        self.folder.become_latest().map_err(|error| HarnessFault::History(error.to_string()))
    }

    /// Awaits a step before the timeline. `None` if the run is stopped first.
    async fn prepare<T>(
        &self,
        step: impl Future<Output = Result<T, HarnessFault>>,
        faulted: &mut Faulted,
    ) -> Result<Option<T>, HarnessFault> {
        // A reported error first: the others often follow from it.
        tokio::select! {
            biased;
            Some(fault) = faulted.recv() => Err(fault),
            () = stopped(&self.stop) => Ok(None),
            done = step => done.map(Some),
        }
    }

    /// Prepares and plays the timeline. A crash can explain the inner error, such as a leader that
    /// cannot be found, but not the outer one, such as a failure of the FUSE disk.
    async fn play(
        &self,
        prepare: impl Future<Output = Result<Timeline, HarnessFault>>,
        clock: Clock,
        faulted: &mut Faulted,
    ) -> Result<Result<Ending, HarnessFault>, HarnessFault> {
        let play = async {
            let mut timeline = tokio::select! {
                biased;
                () = stopped(&self.stop) => return Ok(Ending::Interrupted),
                timeline = prepare => timeline?,
            };
            let _sampler =
                LeaderSampler::start(self.plan, self.folder, clock).map_err(no_thread)?;
            let played = timeline.play(self.progress, self.stop.clone()).await;
            if played.is_err() && self.monitor.first_crash().is_some() {
                timeline.end().await?;
            }
            played
        };
        let reported = tokio::select! {
            biased;
            Some(fault) = faulted.recv() => fault,
            // An error that came with the very last operation still counts.
            played = play => match faulted.try_recv() {
                Ok(fault) => fault,
                Err(_) => return Ok(played),
            },
        };
        match reported {
            HarnessFault::DriverPanic { .. }
            | HarnessFault::DriverBroken { .. }
            | HarnessFault::NodeDied { .. } => Ok(Err(reported)),
            _ => {
                self.monitor.close();
                self.monitor.withdraw_crashes();
                Err(reported)
            }
        }
    }

    /// How the run ended, given that a crash is a finding and not a harness error.
    fn ending(
        &self,
        played: Result<Ending, HarnessFault>,
        clock: Clock,
    ) -> Result<Ending, HarnessFault> {
        let unwritten = |error: std::io::Error| HarnessFault::History(error.to_string());
        let flushed = self.monitor.flush().map_err(unwritten);
        let ending = match (self.monitor.first_crash(), played) {
            (None, played)
            | (_, played @ (Ok(Ending::Complete) | Err(HarnessFault::History(_)))) => played?,
            (Some(crash), played) => {
                if let Err(error) = played {
                    tracing::warn!("after the crash: {error}");
                }
                if !self.folder.has_history() {
                    // It crashed during the warm-up.
                    let file = File::create(self.folder.history()).map_err(unwritten)?;
                    let end = Entry::nemesis("end", Value::Nil);
                    Recorder::to(file, clock).record(end).map_err(unwritten)?;
                }
                Ending::Fault { message: format!("{} crashed", crash.subject()), log: None }
            }
        };
        flushed.map(|()| ending)
    }

    /// Leaves no key in a cluster that others use, or says what stays. `healed`: no link is cut.
    async fn sweep(&self, healed: bool) {
        let stay = match self.sweeper.clone() {
            None => "not deleted, because this driver cannot delete keys".to_string(),
            Some(sweeper) => {
                let swept = tokio::task::spawn_blocking(move || sweeper.sweep(healed)).await;
                match swept.unwrap_or_else(|error| Err(error.to_string())) {
                    Ok(0) => return,
                    Ok(left) => format!("{left} could not be deleted"),
                    Err(why) => why,
                }
            }
        };
        say(format!("splitbrain: keys with the prefix `{}`: {stay}", self.key_prefix()));
    }

    /// A cluster that runs already may hold the keys of an earlier run. Whoever finds them can tell
    /// whose they are.
    fn key_prefix(&self) -> String {
        let name = self.folder.path().file_name().unwrap_or_default().to_string_lossy();
        format!("splitbrain-{name}-")
    }

    fn timeline(&self, world: World, shared: Arc<Shared>, clients: Vec<NodeClients>) -> Timeline {
        Timeline::new(self.plan, self.folder.clone(), world, shared, clients)
    }
}
