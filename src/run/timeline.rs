//! The one timeline of clients and faults.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use splitbrain_checkers::history::{Name, Time, Value};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::clients::{NodeClients, Shared};
use super::enough::Seen;
use super::final_reads::final_reads;
use super::pace::Pace;
use super::restarts;
use super::stage::{Ongoing, Stage, World, stopped};
use crate::plan::{Clients, Moment, Phase, Plan, Turn, Workload, schedule};
use crate::store::{Ending, RunFolder};
use crate::support::error::HarnessFault;
use crate::support::progress::{INTERVAL, Progress, Update};
use crate::support::pulse::Heart;

/// How much longer the healthy beginning may take until the cluster is well.
const WELL_WITHIN: Duration = Duration::from_secs(10);
/// How often the pace of the clients is set.
const PACE_INTERVAL: Duration = Duration::from_secs(1);

/// So few operations per second beside a node take no time that anybody would miss. Where links are slow
/// answers are, too, and it would be wrong to ask even less.
const LIGHT: f64 = 20.0;

/// A run that is ready to be played.
pub struct Timeline {
    phases: Vec<Phase>,
    total: Duration,
    stage: Stage,
    began: Instant,
    /// How fast the clients begin operations, and since when.
    pace: (Pace, Time),
}

/// How long something lasts: until enough was seen, but no less and no more than this.
struct Stretch<'a> {
    name: &'a str,
    least: Duration,
    most: Duration,
}

impl Timeline {
    pub fn new(
        plan: &Plan,
        folder: RunFolder,
        world: World,
        shared: Arc<Shared>,
        clients: Vec<NodeClients>,
    ) -> Timeline {
        Timeline {
            phases: plan.workload.phases.clone(),
            total: plan.workload.phases.iter().map(Phase::length).sum(),
            stage: Stage {
                folder,
                world,
                heart: Heart::start(shared.clock),
                shared,
                clients,
                clients_are_outside: plan.target.clients == Clients::Outside,
                failover_allowance: plan.target.failover_allowance,
            },
            began: Instant::now(),
            pace: (Pace::default(), Time::default()),
        }
    }

    /// Plays every phase. When `stop` turns true the cut is healed and the rest is left out.
    pub async fn play(
        &mut self,
        progress: &Progress,
        stop: watch::Receiver<bool>,
    ) -> Result<Ending, HarnessFault> {
        self.began = Instant::now();
        let phases = self.phases.clone();
        let first_cut = phases.iter().position(Phase::is_fault);
        for (number, phase) in phases.iter().enumerate() {
            match phase {
                Phase::Healthy { length } => {
                    self.stage.mark("healthy", Value::Nil)?;
                    self.resume();
                    let more = match first_cut == Some(number + 1) {
                        true => WELL_WITHIN,
                        false => Duration::ZERO,
                    };
                    let stretch = Stretch { name: "healthy", least: *length, most: *length + more };
                    let timeout = self.stage.shared.workload.timeout;
                    let is_well = |seen: &Seen, now| seen.is_well(timeout, now);
                    self.wait(stretch, is_well, progress, &stop).await?;
                }
                Phase::Faults { .. } => {
                    self.resume();
                    self.faults(phase, progress, &stop).await?;
                }
                Phase::Settle { limit } => self.settle(*limit, progress, &stop).await?,
            }
            if *stop.borrow() {
                break;
            }
        }
        self.end().await?;
        if *stop.borrow() {
            return Ok(Ending::Interrupted);
        }
        self.report("waiting for restarted nodes", progress);
        tokio::select! {
            biased;
            () = restarts::confirm(&self.stage) => {}
            // Every phase has run, whatever the node does now.
            () = self.stage.world.monitor.crashed() => {}
            () = stopped(&stop) => return Ok(Ending::Interrupted),
        }
        Ok(Ending::Complete)
    }

    /// Waits for the operations in flight and closes the history.
    pub async fn end(&self) -> Result<(), HarnessFault> {
        self.pause().await;
        self.stage.mark("end", Value::Nil)
    }

    fn resume(&self) {
        self.stage.clients.iter().for_each(NodeClients::resume);
    }

    /// No further operation begins; returns when none is in flight.
    async fn pause(&self) {
        self.stage.clients.iter().for_each(NodeClients::pause);
        for node in &self.stage.clients {
            node.drained().await;
        }
    }

    /// Begins and ends the faults of a phase when their time has come. A cut alone goes on until there
    /// is enough to judge. What is left at the end is undone in reverse.
    async fn faults(
        &mut self,
        phase: &Phase,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<(), HarnessFault> {
        let nodes: Vec<Name> =
            self.stage.clients.iter().map(|clients| clients.node.clone()).collect();
        let mut ongoing: Vec<(Turn, Ongoing)> = Vec::new();
        // What begins with the phase belongs to its beginning, however long that takes.
        let mut began = Instant::now();
        for (at, moment) in schedule(phase) {
            let least = at.saturating_sub(began.elapsed());
            let stretch = Stretch { name: &labels(&ongoing, &nodes), least, most: least };
            self.wait(stretch, |_, _| true, progress, stop).await?;
            if *stop.borrow() {
                break;
            }
            match moment {
                Moment::Begin(turn) => {
                    // A fault strikes at some point during `begin`, so seal on both sides.
                    self.stage.shared.objects.seal();
                    let begun = self.stage.begin(phase, turn, &nodes, stop).await?;
                    self.stage.shared.objects.seal();
                    ongoing.extend(begun.map(|begun| (turn, begun)));
                }
                Moment::End(turn) => {
                    let place = ongoing.iter().position(|(other, _)| *other == turn);
                    if let Some(place) = place {
                        self.stage.shared.objects.seal();
                        self.stage.end(ongoing.remove(place).1).await?;
                    }
                }
            }
            if at.is_zero() {
                began = Instant::now();
            }
        }
        let least = phase.length().saturating_sub(began.elapsed());
        let most = phase.longest().saturating_sub(began.elapsed());
        let is_judged = phase.node_faults().is_empty();
        let is_enough = |seen: &Seen, now| !is_judged || seen.is_enough(&nodes, now);
        let name = labels(&ongoing, &nodes);
        self.wait(Stretch { name: &name, least, most }, is_enough, progress, stop).await?;
        while let Some((_, fault)) = ongoing.pop() {
            self.stage.shared.objects.seal();
            self.stage.end(fault).await?;
        }
        Ok(())
    }

    /// Ends early when `stop` turns true: what was read until then refutes no agreement.
    async fn settle(
        &self,
        limit: Duration,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<(), HarnessFault> {
        self.pause().await;
        self.stage.mark("settle", Value::Nil)?;
        self.report("settling", progress);
        let Stage { clients, shared, folder, .. } = &self.stage;
        let history = folder.history();
        tokio::select! {
            read = final_reads(clients, shared, &history, limit) => read,
            () = stopped(stop) => Ok(()),
        }
    }

    /// Waits, showing where the run is; ends early when `stop` turns true.
    async fn wait(
        &mut self,
        Stretch { name, least, most }: Stretch<'_>,
        has_enough: impl Fn(&Seen, Time) -> bool,
        progress: &Progress,
        stop: &watch::Receiver<bool>,
    ) -> Result<(), HarnessFault> {
        let began = Instant::now();
        let mut until = began + least;
        loop {
            while Instant::now() < until {
                self.report(name, progress);
                tokio::select! {
                    () = sleep_until(until.min(Instant::now() + INTERVAL)) => {}
                    () = stopped(stop) => return Ok(()),
                }
                self.set_pace()?;
            }
            if has_enough(&self.stage.shared.tally.seen, self.stage.shared.clock.now()) {
                return Ok(());
            }
            if until >= began + most {
                tracing::info!(name, "phase ended with too few operations to judge");
                return Ok(());
            }
            let next = (until + INTERVAL).min(began + most);
            self.total += next - until;
            until = next;
        }
    }

    /// Once a second: lets clients slow down where the machine has no time left for them.
    fn set_pace(&mut self) -> Result<(), HarnessFault> {
        let (pace, since) = self.pace;
        let now = self.stage.shared.clock.now();
        if now.since(since) < PACE_INTERVAL {
            return Ok(());
        }
        let idle_percent = self.stage.heart.between(since, now).idle_percent;
        let next = pace.next(idle_percent, self.stage.shared.tally.seen.take_slowness());
        self.pace = (next, now);
        if next == pace || is_light(&self.stage.shared.workload) {
            return Ok(());
        }
        self.stage.clients.iter().for_each(|clients| clients.set_pace(next));
        self.stage.mark("pace", Value::Int(next.percent().into()))
    }

    fn report(&self, phase: &str, progress: &Progress) {
        let tally = &self.stage.shared.tally;
        progress.show(&Update {
            phase: phase.to_string(),
            elapsed_seconds: self.began.elapsed().as_secs_f64(),
            total_seconds: self.total.as_secs_f64(),
            ok: tally.ok.load(Ordering::Relaxed),
            fail: tally.fail.load(Ordering::Relaxed),
            info: tally.info.load(Ordering::Relaxed),
        });
    }
}

/// The faults in progress, with the nodes that they hit.
fn labels(ongoing: &[(Turn, Ongoing)], cluster: &[Name]) -> String {
    let labels: Vec<String> = ongoing.iter().map(|(_, fault)| fault.label(cluster)).collect();
    if labels.is_empty() { "between faults".into() } else { labels.join(", ") }
}

/// Whether it is no use to slow its clients down: they wait for answers anyway, or ask seldom.
fn is_light(workload: &Workload) -> bool {
    workload.rate.is_none_or(|rate| rate * workload.clients as f64 <= LIGHT)
}
