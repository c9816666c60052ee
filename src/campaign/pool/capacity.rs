//! Decides from the measured cost of the clusters so far whether one more fits. Reads no clock.

use std::time::Duration;

use super::AtOnce;
use super::usage::Usage;

/// The share of the available CPU that the clusters may need on average. The rest absorbs bursts.
const UTILISATION: f64 = 0.9;
/// With a smaller share of the CPUs spare, the clusters may get less than they need.
const SATURATED_BELOW: f64 = 0.05;
/// The least time between two starts.
const STAGGER: Duration = Duration::from_millis(250);
/// The cost is known once clusters have played their schedule for this many seconds.
const MEASURED_AFTER: f64 = 0.5;
/// Until then a cluster is assumed to need this many CPUs.
const ASSUMED_COST: f64 = 0.5;
/// Clusters that wait cost next to no CPU, but each takes threads, namespaces and inotify instances.
const MOST_PER_CPU: f64 = 8.0;
const MOST: usize = 64;
/// Memory that stays free beyond the expected needs, in clusters: data on tmpfs is not resident memory.
const MEMORY_MARGIN: f64 = 1.0;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// Until the end of the warm-up.
    Starting,
    Playing,
    /// Confirming a suspicion, without load.
    Waiting,
}

/// One running cluster.
#[derive(Debug)]
pub struct Meter {
    pub stage: Stage,
    usage: Usage,
    load: Mean,
}

impl Default for Meter {
    fn default() -> Meter {
        Meter { stage: Stage::Starting, usage: Usage::default(), load: Mean::over(2.0) }
    }
}

/// An exponentially weighted mean of CPU time per second.
#[derive(Debug)]
struct Mean {
    /// The time constant, in seconds.
    window: f64,
    cpu: f64,
    seconds: f64,
}

impl Mean {
    fn over(window: f64) -> Mean {
        Mean { window, cpu: 0.0, seconds: 0.0 }
    }

    fn add(&mut self, cpu: f64, seconds: f64) {
        let decay = (-seconds / self.window).exp();
        (self.cpu, self.seconds) = (self.cpu * decay + cpu, self.seconds * decay + seconds);
    }

    fn get(&self) -> f64 {
        if self.seconds > 0.0 { self.cpu / self.seconds } else { 0.0 }
    }
}

pub struct Capacity {
    pub at_once: AtOnce,
    /// The most clusters before their cost is known.
    pub most_unmeasured: usize,
    cpus: f64,
    /// The CPUs that are spare or used by the clusters.
    available: Mean,
    /// The CPUs that one cluster needs in these stages.
    starting: Mean,
    playing: Mean,
    /// The most resident bytes of a cluster.
    memory: u64,
    /// At the last measurement.
    is_saturated: bool,
}

impl Capacity {
    pub fn new(at_once: AtOnce, cpus: f64) -> Capacity {
        Capacity {
            at_once,
            most_unmeasured: if at_once == AtOnce::Auto { 3 } else { usize::MAX },
            cpus,
            available: Mean::over(3.0),
            starting: Mean::over(60.0),
            playing: Mean::over(30.0),
            memory: 0,
            is_saturated: false,
        }
    }

    /// Takes the usage of each cluster, and the mean of the spare CPUs since the last call.
    pub fn observe<'m>(
        &mut self,
        elapsed: Duration,
        spare: f64,
        clusters: impl Iterator<Item = (&'m mut Meter, Usage)>,
    ) {
        let seconds = elapsed.as_secs_f64();
        let mut available = spare * seconds;
        self.is_saturated = spare < SATURATED_BELOW * self.cpus;
        // A starved cluster uses less CPU than it needs, which must not make it look cheap.
        let least = |cost: f64| if self.is_saturated { cost * seconds } else { 0.0 };
        let (least_starting, least_playing) = (least(self.starting.get()), least(self.cost()));
        for (meter, usage) in clusters {
            // A scan misses a process that its parent reaps meanwhile, and the next scan has it again.
            let usage = Usage { cpu: usage.cpu.max(meter.usage.cpu), ..usage };
            let cpu = (usage.cpu - meter.usage.cpu).as_secs_f64();
            meter.usage = usage;
            meter.load.add(cpu, seconds);
            match meter.stage {
                Stage::Starting => self.starting.add(cpu.max(least_starting), seconds),
                Stage::Playing => self.playing.add(cpu.max(least_playing), seconds),
                Stage::Waiting => {}
            }
            available += cpu;
            self.memory = self.memory.max(usage.memory);
        }
        self.available.add(available, seconds);
    }

    /// About how many clusters run in parallel.
    pub fn clusters(&self) -> usize {
        match self.at_once {
            AtOnce::Exactly(count) | AtOnce::Unpaced(count) => count,
            AtOnce::Auto => ((UTILISATION * self.available() / self.cost()) as usize).max(1),
        }
    }

    /// Whether one more cluster may start beside these. `free_memory` is in bytes.
    pub fn has_room(&self, running: &[&Meter], since_start: Duration, free_memory: u64) -> bool {
        if running.is_empty() {
            return true;
        }
        let is_early =
            since_start < STAGGER || !self.is_measured() && running.len() >= self.most_unmeasured;
        let in_stage = |stage| running.iter().filter(move |it| it.stage == stage);
        let count = |stage| in_stage(stage).count() as f64;
        let load = |stage| in_stage(stage).map(|it| it.load.get()).sum::<f64>();
        let (cost, start, waiting) = (self.cost(), self.starting.get(), load(Stage::Waiting));
        // A cluster under a fault or before its first election is about to need more than it does now.
        let demand = |stage, each: f64| load(stage).max(count(stage) * each);
        let now = demand(Stage::Starting, start) + demand(Stage::Playing, cost) + waiting;
        let can_start = !self.is_saturated && now + start <= self.available();
        match self.at_once {
            AtOnce::Unpaced(most) => running.len() < most,
            _ if is_early => false,
            AtOnce::Exactly(most) => {
                running.len() < most && (can_start || in_stage(Stage::Starting).next().is_none())
            }
            AtOnce::Auto => {
                let later = (count(Stage::Starting) + count(Stage::Playing) + 1.0) * cost + waiting;
                let growth: u64 = running.iter().map(|it| self.memory - it.usage.memory).sum();
                let memory = growth as f64 + (1.0 + MEMORY_MARGIN) * self.memory as f64;
                can_start
                    && later <= UTILISATION * self.available()
                    && memory <= free_memory as f64
                    && running.len() < MOST.min((MOST_PER_CPU * self.cpus) as usize)
            }
        }
    }

    fn is_measured(&self) -> bool {
        self.playing.seconds >= MEASURED_AFTER
    }

    fn cost(&self) -> f64 {
        if self.is_measured() { self.playing.get().max(1.0 / MOST_PER_CPU) } else { ASSUMED_COST }
    }

    fn available(&self) -> f64 {
        if self.available.seconds > 0.0 { self.available.get().min(self.cpus) } else { self.cpus }
    }
}

#[cfg(test)]
mod tests;
