//! The servers as they are seen from one place, and which of them leads.

use std::collections::BTreeMap;
use std::time::Duration;

use mongodb::bson::oid::ObjectId;
use mongodb::bson::{Document, doc};
use mongodb::event::EventHandler;
use mongodb::event::sdam::SdamEvent;
use mongodb::options::{ClientOptions, Credential, ReadConcern, ServerAddress, WriteConcern};
use mongodb::{Client, Collection};
use splitbrain_checkers::history::Name;
use tokio::sync::watch;

use super::account::Account;
use crate::driver::{Barrier, Cluster, Node};
use crate::idle::IDLE_TIMEOUT;
use crate::login::Way;

/// Where a node listens unless it says otherwise.
pub(super) const PORT: u16 = 27017;
/// The shortest interval that the protocol allows.
const HEARTBEAT: Duration = Duration::from_millis(500);
/// More than there are requests in flight: one that hangs holds up no other.
const CONNECTIONS_MAX: u32 = 1000;

/// What is asked of every request; `None`: the server's default.
#[derive(Debug, Clone)]
pub struct Concerns {
    pub write: Option<WriteConcern>,
    pub read: Option<ReadConcern>,
}

/// What came of each server's last heartbeat.
type Heard = BTreeMap<Name, Result<Role, String>>;

#[derive(Debug, Clone, PartialEq, Eq)]
enum Role {
    /// With the number of the election, which a server that stands alone does not have.
    Leads(Option<ObjectId>),
    Follows,
    /// A mongos.
    Routes,
}

/// The servers as the clients beside one node see them, with the connections of these clients.
#[derive(Debug)]
pub struct View {
    /// `None`: from outside, with every node in reach.
    own: Option<Name>,
    account: Account,
    barrier: Barrier,
    selection_limit: Duration,
    servers: BTreeMap<Name, Client>,
    heard: watch::Receiver<Heard>,
}

impl View {
    /// Begins to watch every server, on the runtime of whoever calls this.
    pub fn open(
        account: &Account,
        cluster: &Cluster,
        own: Option<&Name>,
        concerns: &Concerns,
    ) -> Result<View, String> {
        let (sender, heard) = watch::channel(Heard::new());
        let mut servers = BTreeMap::new();
        let connect_limit = cluster.surroundings.connect_limit();
        for node in &cluster.nodes {
            let options = options(account, node, concerns, connect_limit, sender.clone())?;
            let client = Client::with_options(options).map_err(|error| error.to_string())?;
            servers.insert(node.name.clone(), client);
        }
        Ok(View {
            own: own.cloned(),
            account: account.clone(),
            barrier: cluster.barrier.clone(),
            selection_limit: selection_limit(connect_limit),
            servers,
            heard,
        })
    }

    /// The documents as this server has them.
    pub fn registers(&self, server: &Name) -> Collection<Document> {
        self.servers[server].database(&self.account.database).collection(self.account.collection())
    }

    pub fn client(&self, server: &Name) -> &Client {
        &self.servers[server]
    }

    /// Whether the server's last heartbeat was that of a mongos.
    pub fn is_router(&self, server: &Name) -> bool {
        self.heard.borrow().get(server) == Some(&Ok(Role::Routes))
    }

    /// What this server says of its version.
    pub async fn version(&self, server: &Name) -> Option<String> {
        let admin = self.servers[server].database("admin");
        let answer = admin.run_command(doc! { "buildInfo": 1 }).await.ok()?;
        answer.get_str("version").ok().map(str::to_string)
    }

    /// The server in reach that leads, as soon as one does; of several the one elected last, as
    /// those that were elected before do not know it yet.
    ///
    /// # Errors
    /// That there is none, with what keeps servers from answering.
    pub async fn primary(&self) -> Result<Name, String> {
        let mut heard = self.heard.clone();
        let known = heard.wait_for(|heard| self.latest(heard).is_some());
        if let Ok(Ok(known)) = tokio::time::timeout(self.selection_limit, known).await
            && let Some(primary) = self.latest(&known)
        {
            return Ok(primary);
        }
        let mut text = "no primary is reachable".to_string();
        for (name, silence) in self.heard.borrow().iter() {
            if let (true, Err(why)) = (self.reaches(name), silence) {
                text += &format!("; {name}: {why}");
            }
        }
        Err(text)
    }

    fn reaches(&self, name: &Name) -> bool {
        self.own.as_ref().is_none_or(|own| !self.barrier.is_between(own, name))
    }

    fn latest(&self, heard: &Heard) -> Option<Name> {
        let leading = heard.iter().filter_map(|(name, said)| match said {
            Ok(Role::Leads(election)) if self.reaches(name) => Some((*election, name)),
            // Clients use their own mongos.
            Ok(Role::Routes) if self.own.as_ref().is_none_or(|own| own == name) => {
                Some((None, name))
            }
            _ => None,
        });
        leading.max_by_key(|(election, _)| *election).map(|(_, name)| name.clone())
    }
}

/// How long a request waits for one that leads, and then for that server to be there. It has not been
/// sent by then. A server that was waited for has just been heard, so connecting to it is quick.
fn selection_limit(connect_limit: Duration) -> Duration {
    connect_limit / 2
}

/// For one server, whatever it says of others. It may miss its heartbeat for `connect_limit`, too.
fn options(
    Account { login, auth_source, .. }: &Account,
    node: &Node,
    concerns: &Concerns,
    connect_limit: Duration,
    heard: watch::Sender<Heard>,
) -> Result<ClientOptions, String> {
    // The library's own TLS takes no custom certificate verifier. The handler keeps the forwarder alive.
    let way =
        login.lazy_way(node.endpoint(PORT), connect_limit).map_err(|error| error.to_string())?;
    let address = way.endpoint();
    let host = ServerAddress::Tcp { host: address.ip().to_string(), port: Some(address.port()) };
    let name = node.name.clone();
    let handler = EventHandler::callback(move |event| note(&name, event, &way, &heard));
    let mut options = ClientOptions::default();
    options.hosts = vec![host];
    options.direct_connection = Some(true);
    options.retry_reads = Some(false);
    options.retry_writes = Some(false);
    options.max_adaptive_retries = Some(0);
    options.server_selection_timeout = Some(selection_limit(connect_limit));
    options.connect_timeout = Some(connect_limit);
    options.heartbeat_freq = Some(HEARTBEAT);
    options.max_pool_size = Some(CONNECTIONS_MAX);
    options.max_idle_time = Some(IDLE_TIMEOUT);
    options.max_connecting = Some(CONNECTIONS_MAX);
    options.write_concern = concerns.write.clone();
    options.read_concern = concerns.read.clone();
    options.sdam_event_handler = Some(handler);
    if let (Some(user), Some(password)) = (&login.user, &login.password) {
        let mut credential = Credential::default();
        credential.username = Some(user.clone());
        credential.password = Some(password.reveal().to_string());
        credential.source.clone_from(auth_source);
        options.credential = Some(credential);
    }
    Ok(options)
}

/// Keeps what a heartbeat says of whether the server leads.
fn note(name: &Name, event: SdamEvent, way: &Way, heard: &watch::Sender<Heard>) {
    let said = match event {
        SdamEvent::ServerHeartbeatSucceeded(heartbeat) => {
            let said = |field| matches!(heartbeat.reply.get_bool(field), Ok(true));
            let leads = said("isWritablePrimary") || said("ismaster");
            Ok(match leads {
                true if matches!(heartbeat.reply.get_str("msg"), Ok("isdbgrid")) => Role::Routes,
                true => Role::Leads(heartbeat.reply.get_object_id("electionId").ok()),
                false => Role::Follows,
            })
        }
        SdamEvent::ServerHeartbeatFailed(heartbeat) => {
            Err(way.error().unwrap_or_else(|| heartbeat.failure.kind.to_string()))
        }
        _ => return,
    };
    heard.send_if_modified(|heard| heard.insert(name.clone(), said.clone()) != Some(said));
}
