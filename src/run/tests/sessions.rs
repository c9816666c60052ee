//! Sessions that move between nodes or outlive their connection, and clients that are paused.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use splitbrain_checkers::history::{History, Outcome};
use splitbrain_spec::{Load, Routing};
use splitbrain_targets::driver::SessionToken;
use splitbrain_workload as workload;

use super::*;

/// A read returns how many reads its session has made before. Every lock is granted.
#[derive(Clone, Default)]
struct Counting {
    node: usize,
    reads: i64,
    is_first_node_down: Arc<AtomicBool>,
    /// Every so many requests of a client hang. Zero: none.
    hangs_every: usize,
    requests: usize,
    /// Counted by a task on the clients' runtime, like the renewals of a lease.
    renewals: Arc<AtomicUsize>,
}

#[async_trait]
impl Driver for Counting {
    async fn connect(&self, _: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let renewals = Arc::clone(&self.renewals);
        tokio::spawn(async move {
            loop {
                renewals.fetch_add(1, Ordering::Relaxed);
                sleep(Duration::from_millis(5)).await;
            }
        });
        Ok(Box::new(Counting { node: node.index, ..self.clone() }))
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Ok(None)
    }
}

#[async_trait]
impl Client for Counting {
    async fn request(&mut self, _: &Request) -> Reply {
        sleep(Duration::from_millis(1)).await;
        self.requests += 1;
        if self.requests == self.hangs_every {
            return std::future::pending().await;
        }
        if self.node == 1 && self.is_first_node_down.load(Ordering::Relaxed) {
            return Reply::Fail("connection refused".into());
        }
        self.reads += 1;
        Reply::Ok(Value::Int(self.reads - 1))
    }

    fn take_session(&mut self) -> Option<SessionToken> {
        Some(Box::new(std::mem::take(&mut self.reads)))
    }

    fn resume_session(&mut self, token: SessionToken) {
        self.reads = *token.downcast().unwrap();
    }
}

struct TwoNodes {
    shared: Arc<ClientContext>,
    clients: Vec<NodeClients>,
    directory: TempDir,
}

impl TwoNodes {
    fn start(driver: &Counting, workload: WorkloadSpec) -> TwoNodes {
        let (directory, clock) = (tempfile::tempdir().unwrap(), Clock::start());
        let keys = || Keys::new("k", workload.keys, None, None);
        let objects = || Objects::of(workload.data_type, keys(), &Default::default());
        let history = directory.path().join("history.jsonl");
        let shared = Arc::new(ClientContext {
            addresses: Default::default(),
            sessions: Default::default(),
            duties: Default::default(),
            driver: Arc::new(driver.clone()),
            registers: Arc::new(driver.clone()),
            cluster: Cluster::new(vec![node(1), node(2)], [].into()),
            seed: 1,
            clock,
            objects: objects(),
            warm_up_objects: objects(),
            workload,
            recorder: Recorder::create(&history, clock).unwrap(),
            tally: Default::default(),
            faults: mpsc::unbounded_channel().0,
            next_process: Default::default(),
        });
        let start = |it: &Node| NodeClients::spawn(shared.clone(), it.clone(), || Ok(())).unwrap();
        let clients: Vec<NodeClients> = shared.cluster.nodes.iter().map(start).collect();
        clients.iter().for_each(NodeClients::resume);
        TwoNodes { shared, clients, directory }
    }

    /// Waits until each node has ended this many more operations.
    async fn run(&self, operations: usize, nodes: &[usize]) {
        for clients in nodes.iter().map(|index| &self.clients[index - 1]) {
            let ended = || self.shared.tally.seen.total(&clients.node).attempted;
            let goal = ended() + operations;
            while ended() < goal {
                sleep(Duration::from_millis(10)).await;
            }
        }
    }

    async fn end(self) -> History {
        self.clients.iter().for_each(NodeClients::pause);
        futures::future::join_all(self.clients.iter().map(NodeClients::drained)).await;
        self.shared
            .recorder
            .record(crate::observe::record::Entry::nemesis("end", Value::Nil))
            .unwrap();
        let reading =
            splitbrain_analysis::input::history::read(&self.directory.path().join("history.jsonl"));
        let reading = reading.unwrap();
        assert!(reading.problems.is_empty(), "a process has one operation in flight");
        reading.history
    }
}

fn reads(routing: Routing, rate: Option<f64>) -> WorkloadSpec {
    let (operations, load) = ([(Function::Read, 1)].into(), Load { routing, ..Load::default() });
    WorkloadSpec { operations, load, rate, timeout: PATIENCE, ..closed_loop() }
}

/// The nodes of the successful reads of each process. Asserts that no session has lost its token.
fn paths(history: &History) -> Vec<Vec<&str>> {
    let mut paths: BTreeMap<u64, Vec<&str>> = BTreeMap::new();
    for read in history.operations.iter().filter(|it| it.outcome == Outcome::Ok) {
        let path = paths.entry(read.process).or_default();
        assert_eq!(read.output, Value::Int(path.len() as i64), "process {}", read.process);
        path.push(read.node.as_deref().unwrap());
    }
    let distinct = |mut path: Vec<_>| {
        path.dedup();
        path
    };
    paths.into_values().map(distinct).collect()
}

#[tokio::test]
async fn a_session_moves_with_its_token_in_open_and_closed_loops() {
    for (routing, rate) in
        [(Routing::Sticky, None), (Routing::PerRequest, None), (Routing::PerRequest, Some(500.0))]
    {
        let nodes = TwoNodes::start(&Counting::default(), reads(routing, rate));
        nodes.run(50, &[1, 2]).await;
        let has_moved = paths(&nodes.end().await).iter().any(|path| path.len() > 1);
        assert_eq!(has_moved, routing.moves());
    }
}

#[tokio::test]
async fn a_session_fails_over_only_after_an_error() {
    let driver = Counting::default();
    let nodes = TwoNodes::start(&driver, reads(Routing::Failover, None));
    nodes.run(10, &[1, 2]).await;
    driver.is_first_node_down.store(true, Ordering::Relaxed);
    nodes.run(10, &[1, 2]).await;
    let history = nodes.end().await;
    let moved: Vec<_> = paths(&history).into_iter().filter(|path| path.len() > 1).collect();
    assert_eq!(moved, [["n1", "n2"]]);
    let failed = history.operations.iter().filter(|it| it.outcome == Outcome::Fail);
    let failed: BTreeSet<u64> = failed.map(|it| it.process).collect();
    assert_eq!(failed.len(), 2, "one has left, and a new one keeps the load on n1");
}

#[tokio::test]
async fn a_session_outlives_a_read_that_timed_out() {
    let driver = Counting { hangs_every: 5, ..Counting::default() };
    let workload = WorkloadSpec { timeout: SHORT, ..reads(Routing::Sticky, None) };
    let nodes = TwoNodes::start(&driver, workload);
    nodes.run(12, &[1]).await;
    assert!(paths(&nodes.end().await).len() <= 2);
}

#[tokio::test]
async fn a_pause_catches_a_lock_holder_and_stops_its_renewals() {
    let (driver, data_type) = (Counting::default(), workload::find("lock").unwrap());
    let operations = data_type.functions().map(|f| (f, 1)).collect();
    let workload = WorkloadSpec { data_type, operations, ..reads(Routing::Sticky, Some(20.0)) };
    let nodes = TwoNodes::start(&driver, workload);
    let (first, second) = (nodes.clients[0].pausable(), nodes.clients[1].pausable());
    for clients in [&first, &first, &second] {
        assert!(clients.pause().await.unwrap() >= Some(1));
    }
    let (began, renewals) = (nodes.shared.clock.now(), driver.renewals.load(Ordering::Relaxed));
    first.resume();
    sleep(4 * SHORT).await;
    assert_eq!(driver.renewals.load(Ordering::Relaxed), renewals);
    let ended = nodes.shared.clock.now();
    [first, second].iter().for_each(|clients| clients.resume());
    nodes.run(2, &[1, 2]).await;
    for operation in nodes.end().await.operations {
        let is_outside = operation.complete.unwrap() <= began || operation.due() >= ended;
        assert!(is_outside, "{operation} spans the pause");
    }
}

#[tokio::test]
async fn paused_clients_end_when_nobody_wants_them() {
    let nodes = TwoNodes::start(&Counting::default(), reads(Routing::Sticky, None));
    assert_eq!(nodes.clients[0].pausable().pause().await.unwrap(), None);
    let ended = tokio::task::spawn_blocking(move || drop(nodes));
    timeout(PATIENCE, ended).await.expect("the end of the thread").unwrap();
}
