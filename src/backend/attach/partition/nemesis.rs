//! Injects, heals and verifies partitions of an attached cluster.
//!
//! Slow connection tests, ssh or sudo must not decide the verdict. Clients therefore keep to their side only
//! from the command that adds the rules until the one that removes them has returned, and a partition's
//! length counts from when all its rules are in place. A slow heal lengthens the partition, and that time is
//! rated too.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use async_trait::async_trait;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Link;
use splitbrain_faults::kinds::partition::partitioner::{Findings, Switch};
use splitbrain_faults::kinds::partition::ruleset::Ruleset;
use splitbrain_faults::kinds::partition::{Active, Confinement, Cut, Partitioner, verify};
use splitbrain_sandbox::TICK;
use splitbrain_spec::{NodeSpec, OpenLink};
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use tokio::sync::Mutex;
use tokio::task::JoinHandle;

use super::bypasses::Recorder;
use super::connectivity::Rounds;
use super::firewall::Firewall;
use super::newcomers;
use super::probers::Probes;
use super::verify::{Observation, doubts, healed, unimpaired};
use crate::attach::agent::node_agent::KeeperError;
use crate::attach::follow;

/// How long to wait before a partition until all nodes can connect, on a busy machine.
const READY_LIMIT: Duration = Duration::from_secs(3);
/// How long to wait after a heal until all nodes can connect again.
const HEAL_LIMIT: Duration = Duration::from_secs(5);
/// How long a change may wait until the ruleset before it has been tested. An ssh host may take as long to
/// respond.
const TEST_LIMIT: Duration = Duration::from_secs(20);

/// The nemesis of an attached cluster.
pub struct AttachedNemesis {
    clock: Clock,
    nodes: Vec<NodeSpec>,
    firewall: Arc<Firewall>,
    rounds: Arc<Rounds>,
    /// Where they can run.
    probes: Option<Probes>,
    /// `None` with a single database node.
    recorder: Option<Recorder>,
    open_links: Vec<OpenLink>,
    installed: Mutex<Option<Installed>>,
}

/// The ruleset that is in effect.
struct Installed {
    /// Without the links that have no route, which cannot be tested.
    rules: Ruleset,
    /// Its closed links, and its times.
    active: Active,
    /// The start of the rounds that preceded it.
    prepared: Time,
    /// The closed links of the ruleset that it replaced, if any.
    closed_before: Option<BTreeSet<Link>>,
    /// Makes rounds meanwhile.
    testing: JoinHandle<KeeperError>,
}

impl AttachedNemesis {
    pub fn new(
        clock: Clock,
        nodes: Vec<NodeSpec>,
        firewall: Arc<Firewall>,
        rounds: Arc<Rounds>,
        probes: Option<Probes>,
        recorder: Option<Recorder>,
        open_links: Vec<OpenLink>,
    ) -> AttachedNemesis {
        let installed = Mutex::default();
        AttachedNemesis { clock, nodes, firewall, rounds, probes, recorder, open_links, installed }
    }

    async fn try_to_switch(&self, next: Ruleset, clients: &Confinement) -> anyhow::Result<Switch> {
        let mut installed = self.installed.lock().await;
        let (mut old, prepared) = (installed.take(), self.clock.now());
        let routed = self.routed(&next).await;
        let mut focus = routed.links();
        focus.extend(old.iter().flat_map(|old| old.rules.links()));
        let findings = match &mut old {
            Some(old) => self.collect_evidence(old).await?,
            None => self.check_ready(&focus).await.map(|()| Findings::default())?,
        };
        let observed = match self.recorder.as_ref().filter(|_| old.is_some()) {
            Some(recorder) => Some((recorder, recorder.observe(&self.firewall, self.clock).await?)),
            None => None,
        };
        let (commanded, applied) = self.firewall.switch(&next, clients, self.clock).await?;
        self.rounds.expect(&next);
        self.rounds.focus_on(&focus);
        let mut switch = Switch { commanded, applied, healed: Some(applied), findings };
        if next.is_empty() {
            self.probes.iter().for_each(Probes::hurry);
            self.rounds.make_until_whole(HEAL_LIMIT).await?;
            if let Some(old) = &old {
                self.wait_for_probes(&old.active.cut, commanded, applied + HEAL_LIMIT).await?;
            }
        } else {
            let rounds = Arc::clone(&self.rounds);
            *installed = Some(Installed {
                active: switch.started(Cut { name: String::new(), links: routed.closed_links() }),
                rules: routed,
                prepared,
                closed_before: old.as_ref().map(|old| old.active.cut.links.clone()),
                testing: tokio::spawn(async move { rounds.go_on().await }),
            });
        }
        if let Some(old) = old {
            let (doubts, healed) = self.verify(&old, commanded, &switch.findings).await?;
            switch.findings.doubts.extend(doubts);
            switch.findings.doubts.extend(newcomers::doubt(&self.nodes).await);
            switch.findings.doubts.extend(self.left_open(&old.rules));
            if installed.is_none() {
                switch.healed = healed;
            }
        }
        if let Some((recorder, observed)) = observed {
            let recorded = match &self.rounds.pods {
                Some(pods) => {
                    recorder.record_of_pods(observed, pods, pods.local_addresses().await?)
                }
                None => recorder.record(observed, &self.firewall.moves().await).await,
            };
            recorded.context("cannot write bypasses.jsonl")?;
        }
        Ok(switch)
    }

    /// Why traffic could cross links that these rules should block.
    fn left_open(&self, rules: &Ruleset) -> BTreeSet<String> {
        let blocked = rules.links();
        let is_blocked = |open: &&OpenLink| {
            blocked.iter().any(|it| open.ends.contains(&it.from) && open.ends.contains(&it.to))
        };
        self.open_links.iter().filter(is_blocked).map(|it| it.cause.clone()).collect()
    }

    async fn routed(&self, rules: &Ruleset) -> Ruleset {
        let mut rules = rules.clone();
        if let Some(routes) = self.firewall.routes().await {
            rules.0.iter_mut().for_each(|it| it.links.retain(|link| routes.contains_key(link)));
        }
        rules
    }

    async fn check_ready(&self, links: &BTreeSet<Link>) -> Result<(), KeeperError> {
        self.rounds.focus_on(links);
        follow(&self.firewall, &self.rounds, self.clock).await?;
        self.firewall.refresh().await?;
        self.rounds.make_until_whole(READY_LIMIT).await
    }

    /// Ends the rounds, and reads the counters.
    async fn collect_evidence(&self, old: &mut Installed) -> anyhow::Result<Findings> {
        // A round may take longer than the ruleset was meant to last.
        let deadline = self.clock.now() + TEST_LIMIT;
        while !self.is_tested(old.active.applied).await?
            && !old.testing.is_finished()
            && self.clock.now() < deadline
        {
            tokio::time::sleep(TICK).await;
        }
        old.testing.abort();
        if let Ok(error) = (&mut old.testing).await {
            return Err(error.into());
        }
        // A server may have been restarted since the last look.
        follow(&self.firewall, &self.rounds, self.clock).await?;
        // First, because a pod that gets its rules meanwhile is no newcomer any more.
        let new_pods =
            self.rounds.pods.as_ref().and_then(|it| newcomers::unaffected(&it.newcomers()));
        let mut findings = self.firewall.findings().await?;
        findings.doubts.extend(new_pods);
        Ok(findings)
    }

    async fn is_tested(&self, applied: Time) -> io::Result<bool> {
        let has_round = !self.rounds.since(applied).is_empty();
        match &self.probes {
            Some(probes) if has_round => probes.is_probed(applied).await,
            _ => Ok(has_round),
        }
    }

    /// Waits until the links of a healed partition deliver probes. A round may be faster than they are.
    async fn wait_for_probes(&self, cut: &Cut, healed: Time, deadline: Time) -> io::Result<()> {
        let Some(probes) = &self.probes else { return Ok(()) };
        while self.clock.now() < deadline {
            let cut = unimpaired(cut, &self.rounds.impaired_since(healed));
            if cut.links.is_empty()
                || verify::healed(&cut, healed, &probes.log(healed).await?).is_some()
            {
                break;
            }
            tokio::time::sleep(TICK).await;
        }
        Ok(())
    }

    /// The doubts about a ruleset that has ended, and when all links were up again.
    async fn verify(
        &self,
        old: &Installed,
        ended: Time,
        found: &Findings,
    ) -> io::Result<(Vec<String>, Option<Time>)> {
        let since = old.active.commanded;
        let mut probes = match &self.probes {
            Some(probes) => Some(probes.log(since - verify::BEFORE).await?),
            None => None,
        };
        probes.iter_mut().for_each(|log| log.retain(|stream, _| self.rounds.tests(&stream.link)));
        let names = Partitioner::nodes(self);
        let seen = Observation {
            course: old.active.course(&names, ended),
            rules: &old.rules,
            closed_before: old.closed_before.as_ref(),
            dropped: &found.counters.blocked,
            rounds: &self.rounds.since(old.prepared),
            ports: &self.rounds.ports(),
            probes: probes.as_ref(),
            impaired: &self.rounds.impaired_since(since - verify::BEFORE),
            down: &self.rounds.down_since(since),
        };
        Ok((doubts(&seen), healed(&seen)))
    }
}

#[async_trait]
impl Partitioner for AttachedNemesis {
    fn nodes(&self) -> Vec<Name> {
        self.nodes.iter().map(|node| node.name.clone()).collect()
    }

    fn discard_probes(&self, time: Time) {
        self.probes.iter().for_each(|probes| probes.discard_before(time));
    }

    async fn switch(&self, next: Ruleset, clients: &Confinement) -> Result<Switch, HarnessFault> {
        self.try_to_switch(next, clients)
            .await
            .map_err(|error| HarnessFault::Sandbox(error.to_string()))
    }
}
