//! Readiness probes and final reads against two nodes whose responses are scripted.

use std::sync::Mutex;

use splitbrain_checkers::history::{History, Kind, Process};
use splitbrain_checkers::log::LOG;
use splitbrain_workload as workload;

use super::*;
use crate::clients::final_reads::final_reads;
use crate::observe::record::Entry;

/// The response of the node with this index.
type Script = Arc<Mutex<dyn FnMut(usize, &Request) -> Reply + Send>>;

/// A database that implements one type and has no registers.
#[derive(Clone)]
struct Scripted {
    data_type: &'static str,
    script: Script,
    node: usize,
}

#[async_trait]
impl Driver for Scripted {
    async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
        Err("no registers".into())
    }

    async fn connect_for(
        &self,
        _: &str,
        _: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(Scripted { node: node.index, ..self.clone() }))
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Ok(None)
    }

    fn types(&self) -> Vec<&str> {
        vec![self.data_type]
    }

    fn operations(&self) -> Vec<Function> {
        Vec::new()
    }
}

#[async_trait]
impl Client for Scripted {
    async fn request(&mut self, request: &Request) -> Reply {
        (self.script.lock().unwrap())(self.node, request)
    }
}

struct Nodes {
    shared: Arc<ClientContext>,
    clients: Vec<NodeClients>,
    directory: TempDir,
}

impl Nodes {
    fn start(name: &str, script: impl FnMut(usize, &Request) -> Reply + Send + 'static) -> Nodes {
        let data_type = workload::find(name).unwrap();
        let script = Arc::new(Mutex::new(script));
        let registers = Arc::new(Scripted { data_type: data_type.name, script, node: 0 });
        let (directory, clock) = (tempfile::tempdir().unwrap(), Clock::start());
        let objects =
            |prefix| Objects::of(data_type, Keys::new(prefix, 1, None, None), &Default::default());
        let shared = Arc::new(ClientContext {
            addresses: Default::default(),
            sessions: Default::default(),
            duties: Default::default(),
            driver: data_type.driver(registers.clone(), &[]),
            registers,
            cluster: Cluster::new(vec![node(1), node(2)], [].into()),
            workload: WorkloadSpec { data_type, timeout: PATIENCE, ..closed_loop() },
            seed: 1,
            clock,
            objects: objects("k"),
            warm_up_objects: objects("warm-up-").for_warm_up(),
            recorder: Recorder::create(&directory.path().join("history.jsonl"), clock).unwrap(),
            tally: Default::default(),
            faults: mpsc::unbounded_channel().0,
            next_process: AtomicU64::new(1),
        });
        let start =
            |node: &Node| NodeClients::spawn(shared.clone(), node.clone(), || Ok(())).unwrap();
        Nodes { clients: shared.cluster.nodes.iter().map(start).collect(), shared, directory }
    }

    /// Records that the values 0 to 4 were written with `f`, and runs the final reads.
    async fn settle(&self, f: &str, limit: Duration) -> History {
        let record = |entry| self.shared.recorder.record(entry).unwrap();
        for (value, kind) in (0..5).flat_map(|value| [(value, Kind::Invoke), (value, Kind::Ok)]) {
            let (process, key) = (Process::Client(0), Some("k1".into()));
            record(Entry { process, key, kind, ..Entry::nemesis(f, Value::Int(value)) });
        }
        record(Entry::nemesis("settle", Value::Nil));
        let path = self.directory.path().join("history.jsonl");
        final_reads(&self.clients, &self.shared, &path, limit).await.unwrap();
        record(Entry::nemesis("end", Value::Nil));
        splitbrain_analysis::input::history::read(&path).unwrap().history
    }
}

/// Up to two messages of a log that holds the first `length` values.
fn page(request: &Request, length: i64) -> Reply {
    let Value::Int(from) = request.value else { panic!("{request:?}") };
    let offsets = from..length.min(from + 2);
    Reply::Ok(Value::list(offsets.map(|offset| Value::pair(offset.into(), offset.into()))))
}

#[tokio::test]
async fn final_polls_wait_for_a_cluster_that_starts_and_catches_up() {
    let mut requests = 0;
    let nodes = Nodes::start("log", move |_, request| {
        requests += 1;
        match requests {
            ..=3 => Reply::Fail("connection refused".into()),
            4..=6 => page(request, 3),
            _ => page(request, 5),
        }
    });
    let history = nodes.settle("send", PATIENCE).await;
    let finding = LOG.run(&history, &Default::default());
    assert!(finding.validity.is_valid(), "{finding:?}");
}

#[tokio::test]
async fn what_is_missing_at_the_deadline_is_lost_and_silence_is_unknown() {
    let short = Nodes::start("log", |_, request| page(request, 3));
    let finding = LOG.run(&short.settle("send", SHORT).await, &Default::default());
    assert_eq!((finding.validity.rank(), finding.violations), (2, 2), "{finding:?}");
    let silent = Nodes::start("log", |_, _| Reply::Fail("connection refused".into()));
    let finding = LOG.run(&silent.settle("send", SHORT).await, &Default::default());
    assert_eq!(finding.validity.rank(), 1, "{finding:?}");
}

#[tokio::test]
async fn a_dead_node_does_not_keep_the_others_from_being_drained() {
    let mut values = 0..5;
    let nodes = Nodes::start("queue", move |node, _| match node {
        1 => Reply::Fail("connection refused".into()),
        _ => Reply::Ok(values.next().map_or(Value::Nil, Value::Int)),
    });
    let history = nodes.settle("enqueue", SHORT).await;
    let drained = history.operations.iter().filter(|it| it.node.as_deref() == Some("n2"));
    assert_eq!(drained.count(), 6);
}

#[tokio::test]
async fn readiness_needs_no_registers() {
    for (data_type, probe) in [("set", "read"), ("log", "poll"), ("ids", "generate")] {
        let nodes = Nodes::start(data_type, move |node, request| match node {
            1 if request.f.as_str() == probe => Reply::Ok(Value::Nil),
            _ => Reply::Fail("starting".into()),
        });
        assert_eq!(nodes.clients[0].first_answer(Duration::ZERO).await, Ok(()), "{data_type}");
        assert_eq!(nodes.clients[0].first_write(Duration::ZERO).await, Ok(()));
        assert_eq!(nodes.clients[1].first_answer(Duration::ZERO).await, Err("starting".into()));
    }
}

#[tokio::test]
async fn warm_up_data_under_another_key_is_reported() {
    let warm_up = Nodes::start("set", |_, _| Reply::Ok(Value::Nil));
    assert_eq!(warm_up.clients[0].keeps_keys_apart().await, Ok(()));
    let add = Function::from_name("add");
    let added = warm_up.shared.warm_up_objects.request(&add, 0, &mut rand::rng()).value;
    let single = Nodes::start("set", move |_, _| Reply::Ok(Value::list([added.clone()])));
    let error = single.clients[0].keeps_keys_apart().await.unwrap_err();
    assert!(error.contains("ignores `{key}`") && error.contains("[900001]"), "{error}");
}
