//! The ruleset that is in effect on all machines, and its counters. It also applies to servers that are
//! restarted meanwhile.

use std::sync::Arc;

use futures::future::try_join_all;
use splitbrain_checkers::history::{Name, Time};
use splitbrain_checkers::partition::Link;
use splitbrain_faults::kinds::partition::Confinement;
use splitbrain_faults::kinds::partition::partitioner::Findings;
use splitbrain_faults::kinds::partition::ruleset::Ruleset;
use splitbrain_sandbox::hosts::CLIENTS;
use splitbrain_spec::API_SERVER;
use splitbrain_support::clock::Clock;
use splitbrain_support::moves::Moves;
use tokio::sync::{Mutex, MutexGuard};

use super::filter::{Filter, Restart};
use super::peers::{self, Peers};
use super::routes::Routes;
use crate::access::Machine;
use crate::access::namespace::NamespaceMachine;
use crate::attach::agent::node_agent::{Attempt, Keeper, KeeperError, Rules};

/// Our chains on all machines.
pub struct Firewall {
    keepers: Arc<Vec<Keeper>>,
    state: Mutex<State>,
}

struct State {
    filter: Box<dyn Filter>,
    blocked: Ruleset,
    /// Since the last switch. A restart replaces the rules, which resets their counters.
    findings: Findings,
    /// Whether the rules of link faults are installed.
    has_queues: bool,
    applied: Vec<Rules>,
    restarts: Vec<Escape>,
}

/// A restart after which the rules did not apply to a node for a while.
#[derive(Debug, Clone)]
pub struct Escape {
    pub node: Name,
    /// Whether a quarantine kept it from the other nodes meanwhile.
    pub was_quarantined: bool,
}

impl Escape {
    pub fn affects(&self, link: &Link) -> bool {
        let has = |end: &str| *link.from == *end || *link.to == *end;
        has(&self.node) && (!self.was_quarantined || has(CLIENTS) || has(API_SERVER))
    }
}

/// Exclusive access to the rules, to follow restarted nodes.
pub struct Update<'a> {
    firewall: &'a Firewall,
    state: MutexGuard<'a, State>,
}

impl Update<'_> {
    pub fn has_partition(&self) -> bool {
        !self.state.blocked.is_empty()
    }

    pub fn filter(&mut self) -> &mut dyn Filter {
        &mut *self.state.filter
    }

    /// Saves the counters of a partition. Call once before each [`Update::apply`], which resets them.
    pub async fn count(&mut self) -> Result<(), KeeperError> {
        if self.has_partition() { self.state.count(&self.firewall.keepers).await } else { Ok(()) }
    }

    pub async fn apply(&mut self) -> Result<(), KeeperError> {
        self.firewall.apply(&mut self.state).await
    }

    /// Moves the keeper with this index to a restarted node. See [`Keeper::move_to`].
    pub async fn enter(
        &self,
        index: usize,
        machine: &Arc<NamespaceMachine>,
    ) -> Result<Option<u32>, KeeperError> {
        let steps = self.steps(index);
        self.firewall.keepers[index].move_to(&**machine, &Vec::from_iter(&steps)).await
    }

    /// Moves the keeper with this index to the replacement of its machine.
    pub async fn replace(
        &self,
        index: usize,
        machine: Arc<dyn Machine>,
    ) -> Result<(), KeeperError> {
        let steps = self.steps(index);
        self.firewall.keepers[index].replace(machine, &Vec::from_iter(&steps)).await
    }

    /// All rules of one keeper, for a new network namespace.
    fn steps(&self, index: usize) -> Vec<Rules> {
        let state = &self.state;
        let mut steps = vec![state.filter.way_in()];
        steps.extend(state.has_queues.then(|| state.filter.way_to_queues()));
        steps.push(state.rules());
        steps.into_iter().map(|mut rules| rules.swap_remove(index)).collect()
    }

    pub fn note(&mut self, escape: Escape) {
        if self.state.blocked.links().iter().any(|link| escape.affects(link)) {
            let node = &escape.node;
            let doubt = format!("{node} restarted, and the partition did not apply to it at once");
            self.state.findings.doubts.push(doubt);
        }
        self.state.restarts.push(escape);
    }
}

impl Firewall {
    pub fn new(keepers: Arc<Vec<Keeper>>, filter: Box<dyn Filter>) -> Firewall {
        let (blocked, findings, applied, restarts) = Default::default();
        let state = State { filter, blocked, findings, has_queues: false, applied, restarts };
        Firewall { keepers, state: Mutex::new(state) }
    }

    /// Makes our chain on every machine, with nothing cut.
    ///
    /// # Errors
    /// If a rule is refused, or if a kernel would not end a cut by itself.
    pub async fn set_up(&self) -> Result<(), KeeperError> {
        let mut state = self.state.lock().await;
        self.put(&state.filter.way_in()).await?;
        self.apply(&mut state).await?;
        try_join_all(self.keepers.iter().map(Keeper::beat)).await.map(drop)
    }

    /// Sends the packets between nodes to the queues of link faults from now on.
    ///
    /// # Errors
    /// If a rule is rejected.
    pub async fn add_queues(&self) -> Result<(), KeeperError> {
        let mut state = self.state.lock().await;
        self.put(&state.filter.way_to_queues()).await?;
        state.has_queues = true;
        self.apply(&mut state).await
    }

    /// In order.
    pub async fn restarts(&self) -> Vec<Escape> {
        self.state.lock().await.restarts.clone()
    }

    pub async fn update(&self) -> Update<'_> {
        Update { firewall: self, state: self.state.lock().await }
    }

    pub async fn moves(&self) -> Moves {
        self.state.lock().await.filter.moves()
    }

    /// Servers that are in no target file but that nodes talk to.
    pub async fn strangers(&self) -> Vec<String> {
        self.state.lock().await.filter.strangers().to_vec()
    }

    /// A connection to try for every link, for each keeper.
    pub async fn attempts(&self) -> Vec<Vec<Attempt>> {
        self.state.lock().await.filter.attempts()
    }

    /// See [`Filter::routes`].
    pub async fn routes(&self) -> Option<Routes> {
        self.state.lock().await.filter.routes().cloned()
    }

    /// Makes sure that the nodes can be cut off.
    ///
    /// # Errors
    /// Why one cannot be.
    pub async fn refresh(&self) -> Result<(), KeeperError> {
        self.state.lock().await.filter.refresh(&self.keepers).await
    }

    /// Blocks `next` and nothing else. Returns when the change started and ended.
    ///
    /// # Errors
    /// If a rule is refused; some may be in effect then.
    pub async fn switch(
        &self,
        next: &Ruleset,
        clients: &Confinement,
        clock: Clock,
    ) -> Result<(Time, Time), KeeperError> {
        let mut state = self.state.lock().await;
        state.blocked.clone_from(next);
        state.findings = Findings::default();
        clients.switch(clock, self.apply(&mut state)).await
    }

    /// See [`Filter::expect`].
    ///
    /// # Errors
    /// If that fails, or a rule is refused.
    pub async fn expect(&self, node: &Name) -> Result<(), KeeperError> {
        let mut update = self.update().await;
        update.count().await?;
        update.filter().expect(node, &self.keepers).await?;
        update.apply().await
    }

    /// Puts servers that were started again where the rules see them. Returns a sentence for each.
    ///
    /// # Errors
    /// If that fails.
    pub async fn follow(&self, clock: Clock) -> Result<Vec<String>, KeeperError> {
        let mut state = self.state.lock().await;
        let restarts = state.filter.follow(&self.keepers).await?;
        // The queue rules are always in use, so they must follow the nodes' ports.
        if restarts.is_empty() && (!state.has_queues || state.applied == state.rules()) {
            return Ok(Vec::new());
        }
        let escape = |it: &Restart| Escape { node: it.node.clone(), was_quarantined: false };
        let escaped = || restarts.iter().filter(|it| !it.was_confined);
        state.restarts.extend(escaped().map(escape));
        if !state.blocked.is_empty() {
            state.count(&self.keepers).await?;
        }
        self.apply(&mut state).await?;
        let now = clock.now();
        let told = |Restart { node, was, is, .. }: &Restart| {
            format!("{node} was restarted at {now} or shortly before (process {was} -> {is})")
        };
        for restart in escaped() {
            let is_affected = |link: &Link| [&link.from, &link.to].contains(&&restart.node);
            if state.blocked.links().iter().any(is_affected) {
                state.findings.doubts.push(format!(
                    "{}, and the partition did not apply to it until then",
                    told(restart)
                ));
            }
        }
        Ok(restarts.iter().map(told).collect())
    }

    /// The counters since the last switch, and the restarts that escaped the rules.
    ///
    /// # Errors
    /// If it cannot be read.
    pub async fn findings(&self) -> Result<Findings, KeeperError> {
        let mut state = self.state.lock().await;
        state.count(&self.keepers).await?;
        Ok(std::mem::take(&mut state.findings))
    }

    /// The peers of the first `count` nodes during the current partition. They must have network namespaces.
    ///
    /// # Errors
    /// If they cannot be read.
    pub async fn peers(&self, count: usize) -> Result<Vec<Peers>, KeeperError> {
        // Keeps a restarted node from changing its namespace meanwhile.
        let _state = self.state.lock().await;
        try_join_all(self.keepers.iter().take(count).map(peers::read)).await
    }

    pub fn keepers(&self) -> &[Keeper] {
        &self.keepers
    }

    async fn put(&self, rules: &[Rules]) -> Result<(), KeeperError> {
        let keepers = self.keepers.iter().zip(rules);
        try_join_all(keepers.map(|(keeper, rules)| keeper.apply(rules))).await.map(drop)
    }

    async fn apply(&self, state: &mut State) -> Result<(), KeeperError> {
        state.filter.omit_removed_cgroups();
        loop {
            state.applied = state.rules();
            let result = self.put(&state.applied).await;
            // A node may have exited in the meantime.
            if result.is_ok() || !state.filter.omit_removed_cgroups() {
                return result;
            }
        }
    }
}

impl State {
    fn rules(&self) -> Vec<Rules> {
        match self.has_queues {
            true => self.filter.rules_with_queues(&self.blocked),
            false => self.filter.rules(&self.blocked),
        }
    }

    /// Adds the counters of the installed rules.
    async fn count(&mut self, keepers: &[Keeper]) -> Result<(), KeeperError> {
        for counters in try_join_all(keepers.iter().map(Keeper::counters)).await? {
            self.findings.counters.add(&counters);
        }
        Ok(())
    }
}
