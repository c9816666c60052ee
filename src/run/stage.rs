//! What faults are done to, and how each begins and ends: a cut, or something that is done to nodes.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_checkers::history::{Name, Time, Value};
use splitbrain_checkers::partition::Pulse;
use tokio::sync::watch;

use super::choose::{self, choose};
use super::clients::{NodeClients, Shared};
use super::enough::Begun;
use super::record::Entry;
use crate::backend::cluster::RunningNode;
use crate::backend::cluster::monitor::{Injection, Monitor};
use crate::faults::partition::{Active, Cut, Nemesis};
use crate::faults::{self, FaultContext, FaultRecord, NodeState, Server};
use crate::plan::{NodeFault, Phase, Turn};
use crate::sandbox::SandboxLinks;
use crate::store::RunFolder;
use crate::store::exits::Exit;
use crate::support::error::HarnessFault;
use crate::support::pulse::Heart;
use crate::support::screen::say;

/// What faults are done to.
pub struct World {
    pub nemesis: Arc<dyn Nemesis>,
    /// In the order of the nodes.
    pub servers: Arc<[(Name, Arc<dyn Server>)]>,
    /// Between the nodes, if they are ours.
    pub links: Option<Arc<SandboxLinks>>,
    /// Empty for an attached cluster.
    pub nodes: Vec<Arc<RunningNode>>,
    pub monitor: Arc<Monitor>,
}

impl World {
    pub fn node(&self, name: &Name) -> Option<&Arc<RunningNode>> {
        self.nodes.iter().find(|node| node.name() == name)
    }
}

pub struct Stage {
    pub folder: RunFolder,
    pub world: World,
    pub heart: Heart,
    pub shared: Arc<Shared>,
    pub clients: Vec<NodeClients>,
    /// Whether the clients reach every node throughout.
    pub clients_are_outside: bool,
    pub failover_allowance: Duration,
}

/// A fault that has begun.
pub enum Ongoing {
    Cut(Active),
    /// What is known of it until it ends, and what undoes it.
    Nodes(Box<FaultRecord>, Box<dyn faults::Ongoing>, Injection),
}

impl Ongoing {
    /// With the nodes that were hit: `isolate n1 (primary)`.
    pub fn label(&self, cluster: &[Name]) -> String {
        match self {
            Ongoing::Cut(active) => active.cut.name.clone(),
            Ongoing::Nodes(record, ..) => record.label(cluster),
        }
    }
}

impl Stage {
    /// Begins one turn of a phase. `None` if `stop` turned true while somebody was to lead first.
    pub async fn begin(
        &self,
        phase: &Phase,
        turn: Turn,
        nodes: &[Name],
        stop: &watch::Receiver<bool>,
    ) -> Result<Option<Ongoing>, HarnessFault> {
        match turn {
            Turn::Cut => {
                let cut = tokio::select! {
                    cut = choose(phase, nodes, &self.shared) => cut?,
                    () = stopped(stop) => return Ok(None),
                };
                self.cut(cut).await.map(Some)
            }
            Turn::Fault { fault, number } => {
                let fault = &phase.node_faults()[fault];
                let (nodes, name) = tokio::select! {
                    hit = choose::hit(fault, number, &self.shared) => hit?,
                    () = stopped(stop) => return Ok(None),
                };
                self.hit(fault, nodes, name).await.map(Some)
            }
        }
    }

    /// Undoes it and keeps its record.
    pub async fn end(&self, fault: Ongoing) -> Result<(), HarnessFault> {
        let kept = match fault {
            Ongoing::Cut(active) => {
                let name = active.cut.name.clone();
                self.mark("heal", Value::Text(name.as_str().into()))?;
                let mut partition = self.world.nemesis.heal(active).await?;
                partition.pulse =
                    Some(self.heart.between(partition.began, partition.heal_commanded));
                self.tell_clients(None);
                self.mark("healed", Value::Text(name.into()))?;
                tracing::info!(?partition.proof, name = %partition.name, "partition verification");
                self.folder.append_partition(&partition)
            }
            Ongoing::Nodes(mut record, ongoing, injection) => {
                let name = Value::Text(record.name.as_str().into());
                let outside = self.outside(&record.fault, &record.nodes);
                self.mark("heal", name.clone())?;
                record.heal_commanded = self.shared.clock.now();
                self.world.monitor.healing(&injection);
                let (seen, effect) =
                    ongoing.heal().await.map_err(|error| self.not_healed(&record, error))?;
                self.world.monitor.healed(injection);
                record.seen = seen.words;
                (record.one_way, record.one_way_at_most) = (seen.one_way, seen.one_way_at_most);
                record.healed = self.shared.clock.now();
                if let Some(over) = seen.over {
                    record.healed = record.healed - over.elapsed();
                    record.heal_commanded = record.healed;
                }
                outside.for_each(NodeClients::resume);
                record.set_effect(effect);
                self.mark("healed", name)?;
                record.pulse = self.heart.between(record.began, record.heal_commanded);
                self.folder.append_fault(&record)
            }
        };
        kept.map_err(|error| HarnessFault::History(error.to_string()))
    }

    /// A timeout means that the supervisor of an attached server could not bring it back.
    fn not_healed(&self, record: &FaultRecord, error: io::Error) -> HarnessFault {
        let is_down =
            faults::fault(&record.fault).is_some_and(|fault| fault.leaves == NodeState::Ended);
        if is_down && self.world.nodes.is_empty() && error.kind() == io::ErrorKind::TimedOut {
            let message = error.to_string();
            let is_named =
                |node: &&Name| message.split([' ', ':']).any(|word| word == node.as_str());
            if let Some(node) = record.nodes.iter().find(is_named) {
                say(format!("splitbrain: {message}"));
                let exit = Exit::crash(node.clone(), self.shared.clock.now(), "it is still down");
                self.world.monitor.record(Exit { after: Some(record.fault.clone()), ..exit });
            }
        }
        failed(&record.name, error)
    }

    async fn cut(&self, cut: Cut) -> Result<Ongoing, HarnessFault> {
        self.mark("partition", words(&cut))?;
        self.tell_clients(Some(&cut));
        let active = self.world.nemesis.cut(cut).await?;
        self.shared.tally.seen.begin(Begun {
            applied: active.applied,
            failover_allowance: self.failover_allowance,
            timeout: self.shared.workload.timeout,
        });
        Ok(Ongoing::Cut(active))
    }

    async fn hit(
        &self,
        fault: &NodeFault,
        nodes: Vec<Name>,
        name: String,
    ) -> Result<Ongoing, HarnessFault> {
        let known = faults::fault(&fault.fault)
            .ok_or_else(|| HarnessFault::Sandbox(format!("unknown fault `{}`", fault.fault)))?;
        for clients in self.outside(known.name, &nodes) {
            clients.pause();
            clients.drained().await;
        }
        // How far a node is from whoever leads says how long its clients wait.
        let leader = match known.needs(&fault.options).links {
            true => choose::leader(&self.shared).await,
            false => None,
        };
        self.mark("fault", Value::Text(name.as_str().into()))?;
        let clock = self.shared.clock;
        let commanded = clock.now();
        let (options, cluster) = (fault.options.clone(), Arc::clone(&self.world.servers));
        let (nodes_hit, links, seed) = (nodes.clone(), self.world.links.clone(), self.shared.seed);
        let hit = FaultContext { options: options.clone(), seed, nodes: nodes_hit, cluster, links };
        let all: Vec<Name> = self.world.servers.iter().map(|(name, _)| name.clone()).collect();
        let injection = self.world.monitor.injecting(known.name, &options, &nodes, &all);
        let ongoing = known.inject(hit).await.map_err(|error| failed(&name, error))?;
        let began = clock.now();
        let record = FaultRecord {
            fault: fault.fault.clone(),
            name,
            options,
            nodes,
            commanded,
            began,
            heal_commanded: Time::default(),
            healed: Time::default(),
            seen: String::new(),
            one_way: None,
            one_way_at_most: None,
            leader,
            pulse: Pulse { wanted: 0, kept: 0, idle_percent: None },
        };
        Ok(Ongoing::Nodes(Box::new(record), ongoing, injection))
    }

    /// The clients of nodes that such a fault takes out of the cluster: nobody asks these meanwhile.
    fn outside(&self, fault: &str, nodes: &[Name]) -> impl Iterator<Item = &NodeClients> {
        let leaves = faults::fault(fault).is_some_and(|fault| fault.leaves == NodeState::Outside);
        self.clients.iter().filter(move |clients| leaves && nodes.contains(&clients.node))
    }

    /// Lets clients that reach every node know which are cut off from each other.
    fn tell_clients(&self, cut: Option<&Cut>) {
        if self.clients_are_outside {
            let links = cut.iter().flat_map(|cut| &cut.links);
            let pairs = links.map(|link| (link.from.clone(), link.to.clone()));
            self.shared.cluster.barrier.set(pairs);
        }
    }

    /// Writes into the history what happens now.
    pub fn mark(&self, f: &str, value: Value) -> Result<(), HarnessFault> {
        tracing::info!(%value, "{f}");
        self.shared
            .recorder
            .record(Entry::nemesis(f, value))
            .map(|_| ())
            .map_err(|error| HarnessFault::History(error.to_string()))
    }
}

/// Returns when somebody wants the run to end.
pub async fn stopped(stop: &watch::Receiver<bool>) {
    // An error means that nobody can want that any more.
    if stop.clone().wait_for(|&stop| stop).await.is_err() {
        std::future::pending().await
    }
}

fn failed(name: &str, error: io::Error) -> HarnessFault {
    HarnessFault::Sandbox(format!("{name}: {error}"))
}

/// A partition for the history: its name, then every link that is cut as `[from, to]`.
fn words(cut: &Cut) -> Value {
    let links = cut
        .links
        .iter()
        .map(|link| Value::list([Value::Text(link.from.clone()), Value::Text(link.to.clone())]));
    Value::list([Value::Text(cut.name.as_str().into()), Value::List(links.collect())])
}
