//! The connections that the clients beside one node share: one statement at a time on each, and
//! as many as there are statements in flight.
//!
//! A server starts a process for every connection. What is given up is therefore cancelled, as
//! well-behaved clients do, and the connection used again; otherwise every write that waits for a
//! lost standby would leave a process behind.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use splitbrain_checkers::history::Name;
use tokio::sync::{OwnedMutexGuard, OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;

use super::Account;
use super::outcome::Trouble;
use super::session::Session;
use crate::connecting::TimeToConnect;
use crate::driver::{Barrier, Cluster, Node};
use crate::idle::IdlePool;

/// How long a search takes at least, so that what refuses at once is not asked in a busy loop.
const SEARCH_LEAST: Duration = Duration::from_millis(100);

/// How often a statement is begun that others get in the way of.
const ROUNDS_MAX: usize = 10;

/// Connections to whichever of some servers accepts them.
pub struct Pool {
    account: Account,
    /// Who may accept; the clients' own node first.
    servers: Vec<Node>,
    barrier: Barrier,
    /// How long an operation may be connecting.
    connect_limit: Duration,
    /// A permit for each connection that may be in use, including those that are being cancelled.
    permits: Arc<Semaphore>,
    idle: Mutex<IdlePool<Session>>,
    /// Who accepted last.
    known: Mutex<Option<Node>>,
    /// When the last search that found nobody ended, and why. Held while one is under way.
    search: Arc<tokio::sync::Mutex<Option<(Instant, String)>>>,
}

impl Pool {
    /// `account` says what a server has to accept; `servers` starts with the clients' own node. `size`
    /// limits the number of connections.
    pub fn new(
        account: Account,
        servers: Vec<Node>,
        cluster: &Cluster,
        size: Option<usize>,
    ) -> Pool {
        Pool {
            account,
            servers,
            barrier: cluster.barrier.clone(),
            connect_limit: cluster.surroundings.connect_limit(),
            permits: Arc::new(Semaphore::new(size.unwrap_or(Semaphore::MAX_PERMITS))),
            idle: Mutex::default(),
            known: Mutex::default(),
            search: Arc::default(),
        }
    }

    /// Carries out one statement; the first column of each row. One that was rolled back in
    /// favour of another is begun again, as applications have to. A caller that stops waiting
    /// cancels it.
    pub async fn ask(
        self: &Arc<Self>,
        statement: &str,
        parameters: &[&str],
    ) -> Result<Vec<String>, Trouble> {
        let lease = self.lease().await.map_err(Trouble::Refused)?;
        let session = lease.session();
        let mut result = session.ask(statement, parameters).await;
        for _ in 1..ROUNDS_MAX {
            if !matches!(result, Err(Trouble::Conflict(_))) {
                break;
            }
            result = session.ask(statement, parameters).await;
        }
        lease.give_back();
        result
    }

    /// A connection that nobody else uses meanwhile.
    ///
    /// # Errors
    /// Why there is none.
    pub async fn lease(self: &Arc<Self>) -> Result<Lease, String> {
        let time = TimeToConnect::new(self.connect_limit);
        let permit = time.connect("all connections are busy", self.permits.clone().acquire_owned());
        let permit = permit.await?;
        let session = self.take(time).await?;
        Ok(Lease { pool: self.clone(), held: Some((session, permit)) })
    }

    async fn take(self: &Arc<Self>, time: TimeToConnect) -> Result<Session, String> {
        let asked = Instant::now();
        loop {
            while let Some(session) = self.idle().pop() {
                if session.is_open() && self.is_reachable(&session.server) {
                    return Ok(session);
                }
            }
            let known = self.known().clone();
            if let Some(server) = known {
                return self.open(&server, time).await;
            }
            let searched = async {
                let last = self.search.clone().lock_owned().await;
                match &*last {
                    Some((ended, reason)) if *ended > asked => return Err(reason.clone()),
                    _ if self.known().is_some() => {}
                    _ => self.clone().search(last).await,
                }
                Ok(())
            };
            time.connect("any server", searched).await?;
        }
    }

    /// Looks for a server that accepts: the clients' own, else whoever answers first. On a task
    /// of its own, because whoever asked for it may stop waiting, and others wait as well.
    async fn search(self: Arc<Self>, mut last: OwnedMutexGuard<Option<(Instant, String)>>) {
        let task = tokio::spawn(async move {
            let least = tokio::time::sleep(SEARCH_LEAST);
            match self.find().await {
                Ok(session) => {
                    let server = self.servers.iter().find(|server| server.name == session.server);
                    *self.known() = server.cloned();
                    self.give_back(session);
                }
                Err(reason) => {
                    least.await;
                    *last = Some((Instant::now(), reason));
                }
            }
        });
        // An error means that the runtime ends.
        let _ = task.await;
    }

    async fn find(&self) -> Result<Session, String> {
        let (own, others) = self.servers.split_first().expect("a node has a server");
        let time = || TimeToConnect::new(self.connect_limit);
        let mut reasons = match Session::open(&self.account, own, time()).await {
            Ok(session) => return Ok(session),
            Err(reason) => vec![reason],
        };
        let mut attempts = JoinSet::new();
        for server in others.iter().filter(|server| self.is_reachable(&server.name)) {
            let (account, server, time) = (self.account.clone(), server.clone(), time());
            attempts.spawn(async move { Session::open(&account, &server, time).await });
        }
        while let Some(joined) = attempts.join_next().await {
            match joined.map_err(|error| error.to_string()).flatten() {
                Ok(session) => return Ok(session),
                Err(reason) => reasons.push(reason),
            }
        }
        Err(reasons.join("; "))
    }

    async fn open(&self, server: &Node, time: TimeToConnect) -> Result<Session, String> {
        if !self.is_reachable(&server.name) {
            self.forget(&server.name);
            return Err(format!("{} is on the other side of the partition", server.name));
        }
        let opened = Session::open(&self.account, server, time).await;
        opened.inspect_err(|_| self.forget(&server.name))
    }

    /// Whether no cut lies between the clients' own node and that server.
    fn is_reachable(&self, server: &Name) -> bool {
        !self.barrier.is_between(&self.servers[0].name, server)
    }

    /// The next connection begins with a search, unless somebody else was found meanwhile.
    fn forget(&self, server: &Name) {
        let mut known = self.known();
        if known.as_ref().is_some_and(|known| known.name == *server) {
            *known = None;
        }
    }

    fn give_back(&self, session: Session) {
        if session.is_open() {
            self.idle().push(session);
        }
    }

    fn idle(&self) -> MutexGuard<'_, IdlePool<Session>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn known(&self) -> MutexGuard<'_, Option<Node>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A connection that is in use. Who drops it has stopped waiting for a statement.
pub struct Lease {
    pool: Arc<Pool>,
    /// There until it is given back or dropped.
    held: Option<(Session, OwnedSemaphorePermit)>,
}

impl Lease {
    pub fn session(&self) -> &Session {
        &self.held.as_ref().expect("the lease is still held").0
    }

    /// Lets others use it: no statement is in flight, no transaction open.
    pub fn give_back(mut self) {
        if let Some((session, _permit)) = self.held.take() {
            self.pool.give_back(session);
        }
    }
}

impl Drop for Lease {
    /// The caller stopped waiting.
    fn drop(&mut self) {
        let Some((session, permit)) = self.held.take() else { return };
        // Without a runtime there is nobody left who could use the connection.
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };
        let pool = self.pool.clone();
        runtime.spawn(async move {
            if session.cancel().await {
                pool.give_back(session);
            } else {
                pool.forget(&session.server);
            }
            drop(permit);
        });
    }
}
