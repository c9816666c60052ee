//! A session with one server that several clients share, opened anew whenever it is broken.
//!
//! The library would reconnect by itself, but pauses twice as long after each attempt: after a
//! cut of eight seconds it may take six more, which would count against the database. So a
//! session that lost its connection is given up and the next request opens another one.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use zookeeper_client::{Client, SessionState};

use crate::connecting::{Shared, TimeToConnect};
use crate::login::{Login, Way};

/// How long the server remembers a session that says nothing; it allows at most 20 ticks.
const SESSION_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a server may leave a ping unanswered until the connection counts as lost.
const PING_LIMIT: Duration = Duration::from_secs(4);

/// A shared session.
pub struct Session {
    login: Login,
    /// The one server that it talks to.
    address: SocketAddr,
    /// The znode below which all paths are. Empty for the root.
    chroot: String,
    open: Shared<(Client, Arc<Way>)>,
}

impl Session {
    pub fn new(login: Login, address: SocketAddr) -> Session {
        Session { login, address, chroot: String::new(), open: Shared::default() }
    }

    pub fn below(self, chroot: &str) -> Session {
        Session { chroot: chroot.into(), ..self }
    }

    /// The open session. Opening one is agreed on by a majority.
    ///
    /// # Errors
    /// Why there is none in time; nothing was sent then.
    pub async fn open(&self, time: TimeToConnect) -> Result<Client, String> {
        let (login, address, chroot) = (self.login.clone(), self.address, self.chroot.clone());
        let connecting = async move {
            let connector = Client::connector()
                .with_session_timeout(SESSION_TIMEOUT)
                .with_connection_timeout(PING_LIMIT)
                .with_fail_eagerly();
            let way = login.way_to(address).await.map_err(|error| error.to_string())?;
            let client = connector.connect(&format!("{}{chroot}", way.endpoint())).await;
            let client = client.map_err(|error| error.to_string())?;
            if let (Some(user), Some(password)) = (&login.user, &login.password) {
                // Not with the request for a session: a server with TLS may then answer neither.
                let account = format!("{user}:{}", password.reveal()).into_bytes();
                client.auth("digest", &account).await.map_err(|error| error.to_string())?;
            }
            Ok((client, Arc::new(way)))
        };
        let is_open = |open: &(Client, _)| open.0.state() == SessionState::SyncConnected;
        let open = self.open.get::<String>(time, &address.to_string(), is_open, connecting).await?;
        Ok(open.0)
    }
}
