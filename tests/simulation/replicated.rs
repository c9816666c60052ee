//! A simulated store of one data type on three nodes, with asynchronous replication. Its whole state is a
//! [`Journal`] of what happened when, from which any earlier state can be read.

use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use async_trait::async_trait;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_checkers::history::{Function, Name, Time, Value};
use splitbrain_targets::driver::{Client, Cluster, Driver, Node, Reply, Request};
use splitbrain_targets::exchange;
use tokio::time::sleep;

use super::process::{Condition, Processes};
use super::store::LATENCY;

pub const NODES: usize = 3;
/// How often the nodes replicate, and check their leader.
const TICK: Duration = Duration::from_millis(20);
/// How long a client waits before it repeats a request.
const BACKOFF: Duration = Duration::from_millis(100);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Data {
    #[default]
    Register,
    Counter,
    Set,
    /// Transactions on lists, which read from a snapshot of this age.
    Lists(Duration),
}

#[derive(Debug, Clone, Copy)]
pub struct Design {
    pub data: Data,
    /// From a write to its arrival at the other nodes.
    pub lag: Duration,
    pub replication: Replication,
    /// The share of the writes during a fault whose response is lost, so that the client repeats them unseen.
    pub retries: f64,
    /// Whether a transaction's snapshot has all earlier appends to the keys that it appends to.
    pub has_snapshot_isolation: bool,
}

#[derive(Debug, Clone, Copy)]
pub enum Replication {
    Primary(Primary),
    /// Every node accepts writes, and the latest one wins. Those that missed a node reach it once the link has been
    /// up for this long, or never.
    Leaderless {
        repair: Option<Duration>,
    },
}

#[derive(Debug, Clone, Copy)]
pub struct Primary {
    /// From the loss of the leader to the election of the next. Without one, a restarted leader lacks the writes
    /// that it had not replicated.
    pub election: Option<Duration>,
    /// Whether a leader steps down once it lacks a majority.
    pub has_fencing: bool,
    pub reads_locally: bool,
    pub routing: Routing,
}

/// How a request gets to the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Routing {
    /// The driver sends it there, and records nothing.
    Unrecorded,
    /// The driver sends it there, and records where to.
    Recorded,
    /// The driver sends it to the client's node and records that. The node forwards it.
    Forwarded,
}

#[derive(Debug, Clone, Default)]
pub struct Journal {
    pub data: Data,
    pub requests: Vec<Handled>,
    pub writes: Vec<Write>,
    pub terms: Vec<Term>,
}

/// A request that succeeded, whether or not the response arrived.
#[derive(Debug, Clone)]
pub struct Handled {
    pub time: Time,
    pub client: usize,
    /// The node that the client sent it to.
    pub server: usize,
    /// The node whose replica it read or changed.
    pub replica: usize,
    pub request: Request,
    pub result: Value,
    /// Whether the client had sent it before.
    pub is_repeat: bool,
}

#[derive(Debug, Clone)]
pub struct Write {
    pub handled: Handled,
    /// When each node had it.
    presence: [Vec<Range<Time>>; NODES],
}

#[derive(Debug, Clone)]
pub struct Term {
    pub node: usize,
    pub period: Range<Time>,
}

/// A step of a transaction.
#[derive(Debug, Clone)]
pub struct Step {
    f: Value,
    pub key: Value,
    pub value: Value,
}

impl Step {
    pub fn is_append(&self) -> bool {
        self.f == "append".into()
    }
}

/// The elements of a list. Any other value has none.
pub fn items(value: &Value) -> &[Value] {
    if let Value::List(items) = value { items } else { &[] }
}

pub fn steps(transaction: &Value) -> Vec<Step> {
    let step = |it: &Value| {
        let [f, key, value] = items(it) else { return None };
        Some(Step { f: f.clone(), key: key.clone(), value: value.clone() })
    };
    items(transaction).iter().filter_map(step).collect()
}

/// Whether the request changes nothing.
pub fn is_read(request: &Request) -> bool {
    match request.f.as_str() {
        "txn" => !steps(&request.value).iter().any(Step::is_append),
        _ => matches!(request.f, Function::Read | Function::ReplicaRead),
    }
}

impl Write {
    pub fn is_at(&self, node: usize, time: Time) -> bool {
        self.presence[node].iter().any(|it| it.contains(&time))
    }

    fn set(&mut self, node: usize, is_present: bool, now: Time) {
        match (self.is_at(node, now), is_present, self.presence[node].last_mut()) {
            (false, true, _) => self.presence[node].push(now..Time::MAX),
            (true, false, Some(last)) => last.end = now,
            _ => {}
        }
    }
}

impl Journal {
    /// What the node's replica held.
    pub fn value(&self, node: usize, key: &Name, time: Time) -> Value {
        let own = self.writes.iter().filter(|it| it.handled.request.key == *key);
        let values = own.filter(|it| it.is_at(node, time)).map(|it| &it.handled.request.value);
        let amount = |it: &Value| if let Value::Int(amount) = it { *amount } else { 0 };
        match self.data {
            Data::Counter => Value::Int(values.map(amount).sum()),
            Data::Set => Value::list(Vec::from_iter(values.cloned())),
            Data::Register | Data::Lists(_) => values.cloned().next_back().unwrap_or_default(),
        }
    }

    /// The steps of a transaction with the lists that it reads. Its snapshot has the writes up to `snapshot`.
    fn execute(&self, node: usize, request: &Request, snapshot: Time, now: Time) -> Value {
        let visible =
            self.writes.iter().filter(|it| it.is_at(node, now) && it.handled.time <= snapshot);
        let mut appends = Vec::from_iter(visible.flat_map(|it| steps(&it.handled.request.value)));
        appends.retain(Step::is_append);
        let mut results = Vec::new();
        for mut step in steps(&request.value) {
            if step.is_append() {
                appends.push(step.clone());
            } else {
                let own = appends.iter().filter(|it| it.key == step.key);
                step.value = Value::list(Vec::from_iter(own.map(|it| it.value.clone())));
            }
            results.push(Value::list(vec![step.f, step.key, step.value]));
        }
        Value::list(results)
    }

    /// The time of the last append to a key that this transaction appends to.
    fn last_conflict(&self, request: &Request) -> Option<Time> {
        let keys = |request: &Request| {
            let appends = steps(&request.value).into_iter().filter(Step::is_append);
            Vec::from_iter(appends.map(|it| it.key))
        };
        let own = keys(request);
        let mut writes = self.writes.iter().map(|it| &it.handled);
        let last = writes.rfind(|it| keys(&it.request).iter().any(|key| own.contains(key)))?;
        Some(last.time)
    }

    pub fn leads(&self, node: usize, time: Time) -> bool {
        self.terms.iter().any(|it| it.node == node && it.period.contains(&time))
    }

    fn step_down(&mut self, node: usize, now: Time) {
        let open = self.terms.iter_mut().filter(|it| it.node == node && now < it.period.end);
        open.for_each(|it| it.period.end = now);
    }
}

#[derive(Clone)]
pub struct ReplicatedStore {
    design: Design,
    processes: Processes,
    state: Arc<Mutex<State>>,
}

struct State {
    journal: Journal,
    random: ChaCha8Rng,
    /// The winner of the last election.
    leader: usize,
    leader_lost: Option<Time>,
    /// Since when each link has been up.
    links: [[Option<Time>; NODES]; NODES],
}

impl ReplicatedStore {
    pub fn new(design: Design, processes: &Processes, seed: u64) -> ReplicatedStore {
        let has_leader = matches!(design.replication, Replication::Primary(_));
        let terms =
            Vec::from_iter(has_leader.then_some(Term { node: 0, period: Time(0)..Time::MAX }));
        let state = State {
            journal: Journal { data: design.data, terms, ..Journal::default() },
            random: ChaCha8Rng::seed_from_u64(seed),
            leader: 0,
            leader_lost: None,
            links: Default::default(),
        };
        ReplicatedStore { design, processes: processes.clone(), state: Arc::new(Mutex::new(state)) }
    }

    pub fn journal(&self) -> Journal {
        self.state().journal.clone()
    }

    /// Replicates, and elects leaders. Never returns.
    pub async fn run(&self) {
        loop {
            sleep(TICK).await;
            let (state, now) = (&mut *self.state(), self.processes.clock().now());
            match self.design.replication {
                Replication::Primary(primary) => {
                    self.elect(state, primary, now);
                    self.follow(state, now);
                }
                Replication::Leaderless { repair } => self.gossip(state, repair, now),
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    fn connects(&self, one: usize, other: usize) -> bool {
        self.processes.can_send(one, other) && self.processes.can_send(other, one)
    }

    fn can_lead(&self, node: usize) -> bool {
        self.processes.condition(node) == Condition::Running
            && (0..NODES).filter(|it| self.connects(node, *it)).count() > NODES / 2
    }

    fn elect(&self, state: &mut State, primary: Primary, now: Time) {
        let State { journal, leader, leader_lost, .. } = state;
        for node in 0..NODES {
            let steps_down = match self.processes.condition(node) {
                Condition::Paused => false,
                Condition::Down | Condition::Stopping => true,
                Condition::Running if node == *leader => {
                    primary.has_fencing && !self.can_lead(node)
                }
                Condition::Running => self.connects(node, *leader),
            };
            if steps_down {
                journal.step_down(node, now);
            }
        }
        if self.processes.condition(*leader) == Condition::Down {
            let is_unreplicated =
                |it: &&mut Write| (0..NODES).all(|node| node == *leader || !it.is_at(node, now));
            journal
                .writes
                .iter_mut()
                .filter(is_unreplicated)
                .for_each(|it| it.set(*leader, false, now));
        }
        if !self.can_lead(*leader) {
            let since = *leader_lost.get_or_insert(now);
            let is_due = primary.election.is_some_and(|it| now.since(since) >= it);
            let Some(successor) = (0..NODES).find(|it| is_due && self.can_lead(*it)) else {
                return;
            };
            *leader = successor;
        }
        *leader_lost = None;
        if !journal.leads(*leader, now) {
            journal.terms.push(Term { node: *leader, period: now..Time::MAX });
        }
    }

    /// Followers copy the leader's writes, and discard their others.
    fn follow(&self, State { journal, leader, .. }: &mut State, now: Time) {
        for node in (0..NODES).filter(|it| it != leader && self.connects(*it, *leader)) {
            if !journal.leads(*leader, now) || journal.leads(node, now) {
                continue;
            }
            for write in &mut journal.writes {
                let has_arrived =
                    write.is_at(node, now) || write.handled.time + self.design.lag <= now;
                write.set(node, has_arrived && write.is_at(*leader, now), now);
            }
        }
    }

    fn gossip(
        &self,
        State { journal, links, .. }: &mut State,
        repair: Option<Duration>,
        now: Time,
    ) {
        for (from, to) in (0..NODES).flat_map(|from| (0..NODES).map(move |to| (from, to))) {
            let link = &mut links[from][to];
            *link = link.or(Some(now)).filter(|_| self.connects(from, to));
            let Some(since) = *link else { continue };
            let is_repaired = repair.is_some_and(|it| since + it <= now);
            for write in journal.writes.iter_mut().filter(|it| it.handled.replica == from) {
                let arrival = write.handled.time + self.design.lag;
                if arrival <= now && (since <= arrival || is_repaired) {
                    write.set(to, true, now);
                }
            }
        }
    }

    /// The server and the replica of a client's request. `None` if the client finds no leader.
    fn route(&self, client: usize, request: &Request) -> Option<(usize, usize)> {
        let Replication::Primary(primary) = self.design.replication else {
            return Some((client, client));
        };
        if request.f == Function::ReplicaRead || is_read(request) && primary.reads_locally {
            return Some((client, client));
        }
        let (state, now) = (self.state(), self.processes.clock().now());
        let is_usable = |it: &usize| state.journal.leads(*it, now) && self.connects(client, *it);
        let leader = [client, state.leader].into_iter().chain(0..NODES).find(is_usable)?;
        Some((if primary.routing == Routing::Forwarded { client } else { leader }, leader))
    }

    fn serve(&self, client: usize, request: &Request, is_repeat: bool) -> Option<Value> {
        let (server, replica) = self.route(client, request)?;
        if !matches!(self.design.replication, Replication::Primary(it) if it.routing == Routing::Unrecorded)
        {
            exchange::sending(&name(server), || request.f.to_string());
            exchange::received(|| "ok".into());
        }
        let (journal, time) = (&mut self.state().journal, self.processes.clock().now());
        let is_read = is_read(request);
        let result = match self.design.data {
            Data::Lists(age) if request.f.as_str() == "txn" => {
                let conflict = journal.last_conflict(request);
                let conflict = conflict.filter(|_| self.design.has_snapshot_isolation);
                let snapshot = conflict.map_or(time - age, |it| it.max(time - age));
                journal.execute(replica, request, snapshot, time)
            }
            _ if is_read => journal.value(replica, &request.key, time),
            _ => Value::Nil,
        };
        let request = request.clone();
        let handled =
            Handled { time, client, server, replica, request, result: result.clone(), is_repeat };
        if !is_read {
            let mut write = Write { handled: handled.clone(), presence: Default::default() };
            write.set(replica, true, time);
            journal.writes.push(write);
        }
        journal.requests.push(handled);
        Some(result)
    }

    fn loses_response(&self, request: &Request) -> bool {
        let is_healthy = (0..NODES).all(|it| self.connects(0, it));
        !is_healthy && !is_read(request) && self.state().random.random_bool(self.design.retries)
    }
}

pub fn name(node: usize) -> Name {
    format!("n{}", node + 1).into()
}

struct Connection(ReplicatedStore, usize);

#[async_trait]
impl Client for Connection {
    async fn request(&mut self, request: &Request) -> Reply {
        let Connection(store, node) = self;
        if let Err(refusal) = store.processes.accept(*node, LATENCY).await {
            return refusal;
        }
        let Some(result) = store.serve(*node, request, false) else {
            return Reply::Fail("no leader".into());
        };
        if store.loses_response(request) {
            sleep(BACKOFF).await;
            if !store.processes.is_up(*node) || store.serve(*node, request, true).is_none() {
                return Reply::Info("connection reset".into());
            }
        }
        sleep(LATENCY).await;
        Reply::Ok(result)
    }
}

#[async_trait]
impl Driver for ReplicatedStore {
    async fn connect(&self, _: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(Connection(self.clone(), node.index - 1)))
    }

    /// The first of these nodes that claims to lead.
    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        sleep(LATENCY).await;
        let (state, now) = (self.state(), self.processes.clock().now());
        let claims = |it: &usize| self.processes.is_up(*it) && state.journal.leads(*it, now);
        Ok(cluster.nodes.iter().map(|it| it.index - 1).find(claims).map(name))
    }

    fn types(&self) -> Vec<&str> {
        vec!["counter", "set", "list-append"]
    }
}
