//! The client at the application's address. Its history serves only to measure downtime.
//!
//! It has one connection for reads and one for writes. After an error, each reconnects to the next host of the URL.

use std::cell::Cell;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use splitbrain_checkers::history::{Function, Kind, Name, Process, Value};
use splitbrain_drivers as drivers;
use splitbrain_spec::cluster::application::APPLICATION;
use splitbrain_store::APPLICATION_HISTORY;
use splitbrain_support::clock::Clock;
use splitbrain_support::error::HarnessFault;
use splitbrain_support::secrets::Secrets;
use splitbrain_targets::driver::{Client, Cluster, Driver, Node, Reply, Request};
use splitbrain_targets::sql::{Access, Session};
use splitbrain_workload::REGISTER;
use splitbrain_workload::setup::unique_prefix;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};

use super::background::Background;
use super::record::{Entry, Recorder};
use crate::{Run, no_thread};

/// Between two requests on one connection. It is below the shortest outage.
const PAUSE: Duration = Duration::from_millis(50);
/// How long the address gets to serve its first request.
const FIRST_RESPONSE: Duration = Duration::from_secs(3);
const PING: &str = "SELECT 1";

/// Sends requests until it is dropped.
pub struct ApplicationClient {
    _task: Background,
    /// Why the address served no request before the run, if so.
    pub failure: Option<String>,
}

impl Run<'_> {
    /// Returns once the first requests have succeeded or been given up. `None` if the run has no such address.
    pub(crate) async fn application_client(
        &self,
        clock: Clock,
        secrets: &Arc<Secrets>,
        faults: mpsc::UnboundedSender<HarnessFault>,
    ) -> Result<Option<ApplicationClient>, HarnessFault> {
        let Some(address) = &self.plan.target.survey.application else { return Ok(None) };
        let mut views = self.plan.views();
        let index = views.iter().position(|it| it.workload.table_type().is_some());
        let view = views.swap_remove(index.unwrap_or_default());
        let mut target = view.target;
        // PostgreSQL's poolers reject the startup parameter that sets it.
        target.settings.remove("isolation");
        let driver = drivers::following(&target, &self.addresses).map_err(HarnessFault::Sandbox)?;
        let (mut cluster, nodes) = drivers::application::view(&target, address);
        cluster.surroundings.timeout = view.workload.timeout;
        let key = Name::from(unique_prefix(&self.name(), self.salt) + APPLICATION);
        let mut functions = vec![Function::Read];
        if let Some((sweeper, index)) = self.sweeper.as_ref().zip(index)
            && address.allows_writes
        {
            sweeper.hear(index, &key);
            functions.push(Function::Write);
        }
        let recorder = Recorder::create(&self.folder.file(APPLICATION_HISTORY), clock);
        let recorder = recorder.map_err(HarnessFault::unwritten)?;
        recorder.mask(secrets);
        let driver = REGISTER.driver(driver, &target.operations);
        let route = Route { driver, cluster, nodes, key, only_reads: functions.len() == 1 };
        let (report, reported) = oneshot::channel();
        let task = async move || {
            if let Err(error) = route.serve(functions, &recorder, report).await {
                // A closed channel means that the run is over already.
                let _ = faults.send(HarnessFault::unwritten(error));
            }
        };
        let _task = Background::start(APPLICATION, task).map_err(no_thread)?;
        Ok(Some(ApplicationClient { _task, failure: reported.await.ok().flatten() }))
    }
}

/// What the connections share.
struct Route {
    driver: Arc<dyn Driver>,
    cluster: Cluster,
    /// The hosts of the URL.
    nodes: Vec<Node>,
    key: Name,
    only_reads: bool,
}

impl Route {
    /// Records the requests of each function that the address serves at first. Reports the error if it serves none.
    async fn serve(
        &self,
        functions: Vec<Function>,
        recorder: &Recorder,
        report: oneshot::Sender<Option<String>>,
    ) -> io::Result<()> {
        let new = |f| Connection { route: self, f, sent: 0, failures: 0, open: None };
        let tried = join_all(functions.into_iter().map(|f| new(f).await_response())).await;
        let error = tried.iter().find_map(|it| it.as_ref().err());
        let failure = error.filter(|_| tried.iter().all(Result::is_err));
        // A closed channel means that the run is over already.
        let _ = report.send(failure.map(|it| recorder.mask_error(it)));
        let processes = Cell::new(0);
        let loops = tried.into_iter().flatten().map(|it| it.repeat(recorder, &processes));
        join_all(loops).await.into_iter().collect()
    }
}

enum Open {
    Registers(Box<dyn Client>),
    /// The driver's table may not exist if the run must not write there.
    Sql(Box<dyn Session>),
}

struct Connection<'r> {
    route: &'r Route,
    f: Function,
    sent: i64,
    /// It selects the host.
    failures: usize,
    open: Option<Open>,
}

impl Connection<'_> {
    /// Repeats its request, unrecorded, until that succeeds.
    async fn await_response(mut self) -> Result<Self, String> {
        let deadline = Instant::now() + FIRST_RESPONSE;
        loop {
            match self.send().await {
                Ok(()) => return Ok(self),
                Err(error) if Instant::now() >= deadline => return Err(error),
                Err(_) => sleep(PAUSE).await,
            }
        }
    }

    /// `processes` counts the process numbers, of which each failure takes a new one.
    async fn repeat(mut self, recorder: &Recorder, processes: &Cell<u64>) -> io::Result<()> {
        let new_process = || Process::Client(processes.replace(processes.get() + 1));
        let mut entry = Entry {
            process: new_process(),
            node: Some(APPLICATION.into()),
            kind: Kind::Invoke,
            f: self.f.clone(),
            key: Some(self.route.key.clone()),
            value: Value::Nil,
            intended: None,
            error: None,
        };
        loop {
            entry.value = self.value();
            recorder.record(entry.clone())?;
            match self.send().await {
                Ok(()) => drop(recorder.record(Entry { kind: Kind::Ok, ..entry.clone() })?),
                Err(error) => {
                    let error = Some(error.into());
                    recorder.record(Entry { kind: Kind::Info, error, ..entry.clone() })?;
                    entry.process = new_process();
                }
            }
            sleep(PAUSE).await;
        }
    }

    /// Each write has a new value, because MySQL acknowledges an update that changes nothing without replicating it.
    fn value(&self) -> Value {
        if self.f == Function::Write { Value::Int(self.sent) } else { Value::Nil }
    }

    async fn send(&mut self) -> Result<(), String> {
        let limit = self.route.cluster.surroundings.timeout;
        let result = timeout(limit, self.request()).await.unwrap_or(Err("timed out".into()));
        self.sent += 1;
        self.failures += usize::from(result.is_err());
        result
    }

    /// An error or a timeout drops the connection.
    async fn request(&mut self) -> Result<(), String> {
        let mut open = match self.open.take() {
            Some(open) => open,
            None => self.connect().await?,
        };
        match &mut open {
            Open::Sql(session) => ping(&mut **session).await.map_err(|error| error.message)?,
            Open::Registers(client) => {
                let (f, key, value) = (self.f.clone(), self.route.key.clone(), self.value());
                if let Reply::Fail(error) | Reply::Info(error) | Reply::Broken(error) =
                    client.request(&Request { f, key, value }).await
                {
                    return Err(error);
                }
            }
        }
        self.open = Some(open);
        Ok(())
    }

    async fn connect(&self) -> Result<Open, String> {
        let Route { driver, cluster, nodes, only_reads, .. } = self.route;
        let node = &nodes[self.failures % nodes.len()];
        match only_reads.then(|| driver.sql_session(cluster, node, None)).flatten() {
            Some(session) => Ok(Open::Sql(session)),
            None => driver.connect(cluster, node).await.map(Open::Registers),
        }
    }
}

async fn ping(session: &mut dyn Session) -> Result<(), splitbrain_targets::sql::Error> {
    session.begin(Access::Read, &[PING]).await?;
    session.query(PING, &[], 1).await?;
    session.commit().await
}
