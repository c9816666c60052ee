//! The real planner, session and timeline on a [`FakeBackend`]. On Tokio's paused clock a run takes
//! milliseconds, and every time is exact. There are no clients: a test reports their operations itself.

use std::fs;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use splitbrain_backend::cluster::monitor::Monitor;
use splitbrain_checkers::history::{Function, Kind, Process, Time, Value};
use splitbrain_checkers::response::Response;
use splitbrain_drivers as drivers;
use splitbrain_faults::{SKIPPED, TriggerRecord};
use splitbrain_plan as plan;
use splitbrain_plan::{Able, Registry};
use splitbrain_spec::{NodeRole, NodeSpec, RunRequest, RunSpec};
use splitbrain_store::probes::Sample;
use splitbrain_store::recovery::Service;
use splitbrain_store::{Ending, LeaderSample, RunFolder};
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::progress::Progress;
use splitbrain_support::pulse::Heart;
use splitbrain_workload::{Keys, Objects, REGISTER_TYPE, Transaction};
use tempfile::TempDir;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, sleep_until};

use super::backend::{FakeBackend, seconds};
use crate::clients::{ClientContext, ClientGroup};
use crate::controller::Controller;
use crate::observe::feed::Event;
use crate::observe::record::{Entry, Recorder};
use crate::session::Session;
use crate::timeline::Timeline;

const TARGET: &str = "\
driver: fake
about: three nodes that do not exist
nodes: 3
operations: [read, write, cas]
failover-allowance: 1s
start: exec true
ready: { command: echo up, contains: up, within: 1s }
";

pub struct Scene {
    pub backend: FakeBackend,
    pub plan: RunSpec,
    pub session: Session,
    stop: watch::Sender<bool>,
    _directory: TempDir,
}

fn load(directory: &TempDir, workload: &str) -> RunSpec {
    let path = directory.path().join("workload.yaml");
    fs::write(&path, format!("type: register\n{workload}")).unwrap();
    let operations = vec![Function::Read, Function::Write, Function::Cas];
    let able = Able { operations, types: Vec::new(), primary: true };
    let registry = Registry {
        targets: &[("fake", TARGET)],
        drivers: &["fake"],
        check_section: &|_, _, _| Ok(able.clone()),
        find_container: &|_, _| Err("no containers".into()),
    };
    let (workload, target) = (path.to_str().unwrap().into(), "fake".into());
    let request = RunRequest { workload, target, seed: Some(1), ..RunRequest::default() };
    plan::load_spec(&request, &registry).unwrap_or_else(|errors| panic!("{errors}"))
}

impl Scene {
    /// These phases from second 0, and one healthy second. n1 leads.
    pub fn new(phases: &str) -> Scene {
        Scene::of_workload(&format!("check: [linearizable]\nphases: [{phases}, {{ healthy: 1s }}]"))
    }

    /// `workload`: the fields of a register workload.
    pub fn of_workload(workload: &str) -> Scene {
        Scene::with_supporting_nodes(workload, &[])
    }

    pub fn with_supporting_nodes(workload: &str, names: &[&str]) -> Scene {
        let directory = tempfile::tempdir().unwrap();
        let mut plan = load(&directory, workload);
        // A scene plays only the phases that it lists.
        let (_, listed) = workload.split_once("phases:").unwrap();
        let begins_healthy =
            listed.trim_start_matches(['[', '{', '-', ' ', '\n']).starts_with("healthy");
        if !begins_healthy && !plan.workload.phases[0].is_fault() {
            plan.workload.phases.remove(0);
        }
        plan.workload.phases.retain(|it| !it.is_settle());
        let database = plan.target.nodes.all();
        let role = NodeRole::Supporting;
        let others =
            names.iter().map(|&it| NodeSpec { name: it.into(), role, ..database[0].clone() });
        plan.target.nodes = database.iter().cloned().chain(others).collect();
        let folder = RunFolder::for_run(directory.path(), &plan).unwrap();
        let clock = Clock::start();
        let backend = FakeBackend::new(clock, plan.target.nodes.all_names());
        let objects = || {
            let keys = Keys::new("k", 1, None, None);
            Objects::of(&REGISTER_TYPE, keys, &Transaction::default())
        };
        let context = Arc::new(ClientContext {
            addresses: Default::default(),
            sessions: Default::default(),
            duties: Default::default(),
            driver: Arc::new(backend.clone()),
            registers: Arc::new(backend.clone()),
            cluster: drivers::cluster(&plan.target),
            workload: plan.workload.clone(),
            seed: plan.seed,
            clock,
            objects: objects(),
            warm_up_objects: objects(),
            recorder: Recorder::create(&folder.history(), clock).unwrap(),
            tally: Default::default(),
            faults: mpsc::unbounded_channel().0,
            next_process: Default::default(),
        });
        let monitor = Arc::new(Monitor::default());
        monitor.set_clock(clock);
        let session = Session::new(
            &plan,
            &folder,
            backend.handles(),
            monitor,
            vec![ClientGroup {
                commands: None,
                target: plan.target.clone(),
                folder: folder.clone(),
                shared: context,
                clients: Vec::new(),
            }],
            Heart::simulated(clock, |_| false),
        );
        let stop = watch::Sender::new(false);
        let scene = Scene { backend, plan, session, stop, _directory: directory };
        scene.elect("n1");
        scene
    }

    /// Plays the timeline, and `script` meanwhile.
    pub async fn try_play(&self, script: impl Future) -> Result<Ending, HarnessFault> {
        let (progress, stop) = (Progress::Quiet, self.stop.subscribe());
        let controller = Controller::new(&self.plan, &self.session);
        let mut timeline = Timeline::new(&self.plan, &self.session, controller, &progress, &stop);
        let script = async {
            script.await;
            pending().await
        };
        tokio::select! {
            biased;
            ending = script => ending,
            ending = timeline.play() => ending,
            () = sleep(Duration::from_secs(3600)) => panic!("it hangs: {:?}", self.backend.calls()),
        }
    }

    /// Plays the timeline to its end, and returns the backend's calls.
    pub async fn play_with(&self, script: impl Future) -> Vec<String> {
        assert_eq!(self.try_play(script).await.unwrap(), Ending::Complete);
        assert_eq!(self.session.labels(), [""; 0], "faults are left");
        self.backend.calls()
    }

    pub async fn play(&self) -> Vec<String> {
        self.play_with(async {}).await
    }

    /// Plays the timeline until an interrupt at this second, and returns the backend's calls.
    pub async fn interrupt_at(&self, second: f64) -> Vec<String> {
        let script = async { self.at(second).await.stop.send_replace(true) };
        assert_eq!(self.try_play(script).await.unwrap(), Ending::Interrupted);
        self.backend.calls()
    }

    /// Waits until this second of the run.
    pub async fn at(&self, second: f64) -> &Scene {
        let time = Time::default() + Duration::from_secs_f64(second);
        sleep_until(self.session.shared.clock.instant(time).into()).await;
        self
    }

    pub fn now(&self) -> Time {
        self.session.shared.clock.now()
    }

    /// Makes a node the leader, for lookups and in a sample.
    pub fn elect(&self, node: &str) {
        let (asked, leader) = (self.now(), Some(node.into()));
        self.backend.set_leader(leader.clone());
        let sample = LeaderSample { asked, responded: asked, node: None, leader };
        self.session.shared.recorder.feed().publish_leader(&sample);
    }

    pub fn log(&self, node: &str, line: &str) {
        let event = || Event::Log { node: node.into(), line: line.into(), time: self.now() };
        self.session.shared.recorder.feed().publish(event);
    }

    /// An operation that ends at once.
    pub fn operation(&self, node: &str, f: &str, end: Kind) {
        let (process, node, key) = (Process::Client(0), Some(node.into()), Some("k1".into()));
        let error = (end == Kind::Fail).then(|| "422".into());
        let entry =
            Entry { process, node, key, error, kind: end, ..Entry::nemesis(f, Value::Int(1)) };
        let context = &self.session.shared;
        let seen = &context.tally.seen;
        seen.completed(seen.invoked(&entry, self.now()), &entry, self.now());
        context
            .recorder
            .record(Entry { kind: Kind::Invoke, error: None, ..entry.clone() })
            .unwrap();
        context.recorder.record(entry).unwrap();
    }

    /// A read at n1 that only the recovery rule sees.
    pub fn read(&self, response: Response) {
        self.read_since(self.now(), response);
    }

    pub fn read_since(&self, sent: Time, response: Response) {
        let (node, f, during) = ("n1".into(), Some("read".into()), sent..self.now());
        let (service, error) = (Service::Reads, String::new());
        let sample = Sample { node, service, f, count: 1, during, response, error };
        self.session.shared.tally.seen.journal().count(sample);
    }

    /// The nemesis events of the history: the second, the function and the value.
    fn nemesis(&self) -> Vec<(f64, String, serde_json::Value)> {
        let history = fs::read_to_string(self.session.folder.history()).unwrap();
        let events = history.lines().map(|line| serde_json::from_str(line).unwrap());
        let fields = |event: serde_json::Value| {
            let (time, f) = (Time(event["time"].as_u64()?), event["f"].as_str()?);
            let is_planned = event["process"] == "nemesis";
            is_planned.then(|| (seconds(time), f.to_string(), event["value"].clone()))
        };
        events.filter_map(fields).collect()
    }

    /// The nemesis events of the history: `1.5 heal`.
    pub fn marks(&self) -> Vec<String> {
        self.nemesis().iter().map(|(second, f, _)| format!("{second} {f}")).collect()
    }

    /// What the history says about each fault that was skipped.
    pub fn skipped(&self) -> Vec<serde_json::Value> {
        self.nemesis().into_iter().filter(|(_, f, _)| f == SKIPPED).map(|it| it.2).collect()
    }

    /// `triggers.jsonl`: `When armed at 1, fired at 2 on n3`.
    pub fn triggers(&self) -> Vec<String> {
        let line = |TriggerRecord { edge, armed, fired, .. }| {
            let fired = fired.map(|it| format!(", fired at {} on {}", seconds(it.time), it.node));
            format!("{edge:?} armed at {}{}", seconds(armed), fired.unwrap_or_default())
        };
        self.session.folder.triggers().unwrap().into_iter().map(line).collect()
    }
}
