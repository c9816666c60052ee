//! ZooKeeper, with one znode per key below the root or a chroot.
//!
//! The clients of a node share three sessions with that node's server: for local reads, for synced reads, and
//! for operations that need a quorum. A session is FIFO, so with only one a blocked write would delay all
//! local reads. A session per client does not work either: opening one needs a quorum, so a partition would
//! hide the stale reads that we look for.

mod leader;
mod locks;
mod members;
mod outcome;
mod session;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use splitbrain_checkers::history::{Function, Name, Value};
use zookeeper_client::{Acls, CreateMode, Error};

use self::locks::LockClient;
use self::outcome::{of_a_read, of_a_write};
use self::session::Session;
use crate::connecting::TimeToConnect;
use crate::driver::{Client, Cluster, Driver, Node, Reply, Request, Surroundings};
use crate::login::Login;
use crate::members::{CONNECT_LIMIT, Member};
use crate::section::{Mistake, Section};
use crate::tables::Footprint;
use crate::text::{pair_texts, text_value, unsendable, value_text};

/// Where a node listens for clients unless it says otherwise.
const PORT: u16 = 2181;
/// How often an operation starts over after an answer that nothing was changed.
const ROUNDS_MAX: usize = 10;

/// ZooKeeper.
pub struct ZooKeeperDriver {
    login: Login,
    /// Empty for the root.
    chroot: String,
    reads: Reads,
    sessions: Mutex<HashMap<(tokio::runtime::Id, Name), Arc<Sessions>>>,
}

/// How a read is made, as the setting `read` names it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reads {
    /// By the client's own server.
    Local,
    /// The same after a `sync`, which asks the leader, but not whether it still leads.
    Synced,
    /// By the client's own server, and confirmed by the majority.
    Confirmed,
}

/// What the clients of a node share.
struct Sessions {
    local: Session,
    synced: Session,
    agreed: Session,
}

impl ZooKeeperDriver {
    /// `config` has the login and `chroot`, or is null.
    ///
    /// # Errors
    /// The section or a setting is invalid.
    pub fn new(
        config: &serde_json::Value,
        settings: &BTreeMap<String, String>,
    ) -> Result<ZooKeeperDriver, Vec<Mistake>> {
        let mut mistakes = Vec::new();
        let (mut login, mut chroot) = (Login::default(), String::new());
        if !config.is_null()
            && let Some(mut section) = Section::new(config, Vec::new(), &mut mistakes)
        {
            login = Login::take(&mut section, &mut mistakes);
            let path = section.take_text("chroot", "a path such as /shop", &mut mistakes);
            let names = path.unwrap_or_default().split('/').filter(|name| !name.is_empty());
            chroot.extend(names.flat_map(|name| ["/", name]));
            section.finish(&mut mistakes);
        }
        login.require_password("zookeeper", &mut mistakes);
        let accepted = [("read", ["local", "sync", "confirmed"].as_slice())];
        let [read] = crate::choices(settings, accepted, mistakes)?;
        let reads = [Reads::Local, Reads::Synced, Reads::Confirmed][read];
        Ok(ZooKeeperDriver { login, chroot, reads, sessions: Mutex::default() })
    }

    fn session(&self, node: &Node) -> Session {
        Session::new(self.login.clone(), node.endpoint(PORT)).below(&self.chroot)
    }
}

#[async_trait]
impl Driver for ZooKeeperDriver {
    fn footprint(&self) -> Footprint {
        Footprint::of_keys("znodes")
    }

    fn client_port(&self) -> Option<u16> {
        Some(PORT)
    }

    /// A session is opened when a request needs it.
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let place = (tokio::runtime::Handle::current().id(), node.name.clone());
        let mut all = self.sessions.lock().unwrap_or_else(PoisonError::into_inner);
        let sessions = all.entry(place).or_insert_with(|| {
            let session = || self.session(node);
            Arc::new(Sessions { local: session(), synced: session(), agreed: session() })
        });
        Ok(Box::new(ZooKeeperClient {
            sessions: sessions.clone(),
            surroundings: cluster.surroundings.clone(),
            reads: self.reads,
            changed_nothing: false,
        }))
    }

    fn types(&self) -> Vec<&str> {
        vec!["lock"]
    }

    async fn connect_for(
        &self,
        _data_type: &str,
        cluster: &Cluster,
        node: &Node,
    ) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(LockClient::new(self.session(node), cluster.surroundings.clone())))
    }

    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        leader::find(&self.login, cluster).await
    }

    /// A write below a missing chroot would only fail with "no node".
    async fn check(&self, cluster: &Cluster) -> Result<(), String> {
        let Some(node) = cluster.nodes.first().filter(|_| !self.chroot.is_empty()) else {
            return Ok(());
        };
        let session = self.session(node);
        // The preflight reports a server that does not respond.
        let Ok(client) = session.open(TimeToConnect::new(CONNECT_LIMIT)).await else {
            return Ok(());
        };
        match client.check_stat("/").await {
            Ok(None) => Err(format!(
                "the chroot `{}` does not exist. Create it, or correct the path",
                self.chroot
            )),
            _ => Ok(()),
        }
    }

    async fn members(
        &self,
        _cluster: &Cluster,
        node: &Node,
    ) -> Option<Result<Vec<Member>, String>> {
        Some(members::ask(&self.login, node.endpoint(PORT)).await)
    }

    async fn version(&self, _cluster: &Cluster, node: &Node) -> Option<String> {
        leader::version(&self.login, node).await
    }
}

struct ZooKeeperClient {
    sessions: Arc<Sessions>,
    surroundings: Surroundings,
    reads: Reads,
    /// Whether the request in flight, if it is given up now, surely changed nothing.
    changed_nothing: bool,
}

#[async_trait]
impl Client for ZooKeeperClient {
    async fn request(&mut self, request: &Request) -> Reply {
        if request.key.is_empty() || request.key.contains('/') {
            return Reply::Fail(format!("`{}` is not a valid znode name", request.key));
        }
        let path = format!("/{}", request.key);
        let time = self.surroundings.time_to_connect();
        self.changed_nothing = false;
        match &request.f {
            Function::Read => self.read(&path, self.reads, time).await,
            Function::ReplicaRead => self.read(&path, Reads::Local, time).await,
            Function::Write => match value_text(&request.value) {
                Some(value) => self.write(&path, value.as_bytes(), time).await,
                None => unsendable("zookeeper", &request.value),
            },
            Function::Cas => match pair_texts(&request.value) {
                Some((expected, new)) => {
                    self.cas(&path, expected.as_bytes(), new.as_bytes(), time).await
                }
                None => unsendable("zookeeper", &request.value),
            },
            Function::Other(name) => Reply::Fail(format!("zookeeper does not support `{name}`")),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        let session = self.sessions.agreed.open(self.surroundings.time_to_connect()).await?;
        match session.delete(&format!("/{key}"), None).await {
            Ok(()) | Err(Error::NoNode) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    }

    fn changed_nothing(&self) -> bool {
        self.changed_nothing
    }
}

impl ZooKeeperClient {
    /// Reads from the client's own server; if the majority has to confirm what it says and does
    /// not, once more.
    async fn read(&self, path: &str, reads: Reads, time: TimeToConnect) -> Reply {
        for _ in 0..ROUNDS_MAX {
            let found = match self.look(path, reads, time).await {
                Ok(found) => found,
                Err(reply) => return reply,
            };
            if reads == Reads::Confirmed {
                match self.confirm(path, version(&found), time).await {
                    Ok(true) => {}
                    Ok(false) => continue,
                    Err(reply) => return reply,
                }
            }
            return match found.map(|(bytes, _)| String::from_utf8(bytes)) {
                None => Reply::Ok(Value::Nil),
                Some(Ok(text)) => Reply::Ok(text_value(&text)),
                Some(Err(error)) => Reply::Fail(format!("the value is not UTF-8: {error}")),
            };
        }
        Reply::contended(ROUNDS_MAX)
    }

    /// What the client's own server has, after a sync if one is asked for.
    async fn look(&self, path: &str, reads: Reads, time: TimeToConnect) -> Result<Found, Reply> {
        let sessions = &self.sessions;
        let session = if reads == Reads::Synced { &sessions.synced } else { &sessions.local };
        let session = session.open(time).await.map_err(Reply::Fail)?;
        if reads == Reads::Synced {
            session.sync(path).await.map_err(|error| of_a_read(&error))?;
        }
        match session.get_data(path).await {
            Ok((value, stat)) => Ok(Some((value, stat.version))),
            Err(Error::NoNode) => Ok(None),
            Err(error) => Err(of_a_read(&error)),
        }
    }

    /// Lets the majority say whether the znode has this version, or still is missing. Changes
    /// nothing. A leader that was deposed finds no majority, so it does not answer.
    async fn confirm(
        &self,
        path: &str,
        version: Option<i32>,
        time: TimeToConnect,
    ) -> Result<bool, Reply> {
        let session = self.sessions.agreed.open(time).await.map_err(Reply::Fail)?;
        let mut writer = session.new_multi_writer();
        let failed = |error: Error| of_a_read(&error);
        writer.add_check_version(path, version.unwrap_or(ANY_VERSION)).map_err(failed)?;
        match writer.commit().await.map_err(Error::from) {
            Ok(_) => Ok(version.is_some()),
            Err(Error::NoNode) => Ok(version.is_none()),
            Err(Error::BadVersion) => Ok(false),
            Err(error) => Err(failed(error)),
        }
    }

    /// Sets, or creates what is not there. `NoNode` and `NodeExists` say that nothing changed.
    async fn write(&self, path: &str, value: &[u8], time: TimeToConnect) -> Reply {
        let session = match self.sessions.agreed.open(time).await {
            Ok(session) => session,
            Err(text) => return Reply::Fail(text),
        };
        let persistent = CreateMode::Persistent.with_acls(Acls::anyone_all());
        for _ in 0..ROUNDS_MAX {
            match session.set_data(path, value, None).await {
                Ok(_) => return Reply::Ok(Value::Nil),
                Err(Error::NoNode) => {}
                Err(error) => return of_a_write(&error),
            }
            match session.create(path, value, &persistent).await {
                Ok(_) => return Reply::Ok(Value::Nil),
                Err(Error::NodeExists) => {}
                Err(error) => return of_a_write(&error),
            }
        }
        Reply::contended(ROUNDS_MAX)
    }

    /// Reads value and version from the client's own server, and then lets the majority decide
    /// on that version: set it if the value is the expected one, else check it. A read alone may
    /// be stale, so it is never the reason for a mismatch; and a version that has moved on says
    /// nothing about the value, so it is read again.
    async fn cas(&mut self, path: &str, expected: &[u8], new: &[u8], time: TimeToConnect) -> Reply {
        for _ in 0..ROUNDS_MAX {
            self.changed_nothing = true;
            let found = match self.look(path, Reads::Local, time).await {
                Ok(found) => found,
                Err(reply) => return reply,
            };
            let decided = match &found {
                Some((value, version)) if value == expected => {
                    self.set(path, new, *version, time).await
                }
                _ => match self.confirm(path, version(&found), time).await {
                    Ok(true) => return Reply::Mismatch,
                    Ok(false) => Ok(false),
                    Err(reply) => Err(reply),
                },
            };
            match decided {
                Ok(true) => return Reply::Ok(Value::Nil),
                Ok(false) => {}
                Err(reply) => return reply,
            }
        }
        Reply::contended(ROUNDS_MAX)
    }

    /// Sets the znode if it has this version; whether it had.
    async fn set(
        &mut self,
        path: &str,
        value: &[u8],
        version: i32,
        time: TimeToConnect,
    ) -> Result<bool, Reply> {
        let session = self.sessions.agreed.open(time).await.map_err(Reply::Fail)?;
        self.changed_nothing = false;
        match session.set_data(path, value, Some(version)).await {
            Ok(_) => Ok(true),
            Err(Error::BadVersion | Error::NoNode) => Ok(false),
            Err(error) => Err(of_a_write(&error)),
        }
    }
}

/// A znode's value and version, if there is one.
type Found = Option<(Vec<u8>, i32)>;

fn version(found: &Found) -> Option<i32> {
    found.as_ref().map(|(_, version)| *version)
}

/// Matches whatever version a znode has.
const ANY_VERSION: i32 = -1;
