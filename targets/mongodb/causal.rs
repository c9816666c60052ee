//! Causally consistent sessions.
//!
//! A session of the library belongs to one server's `Client`. Each request therefore starts its own, and
//! advances it to the times that the last one ended with.

use mongodb::bson::Timestamp;
use mongodb::error::Error;
use mongodb::{Client, ClientSession, ClusterTime};

use crate::driver::SessionToken;

/// What a client has seen.
#[derive(Default)]
struct Times {
    cluster: Option<ClusterTime>,
    operation: Option<Timestamp>,
}

/// The session of one client. `None` if every request is independent.
pub struct CausalSession(Option<Times>);

impl CausalSession {
    pub fn new(is_causal: bool) -> CausalSession {
        CausalSession(is_causal.then(Times::default))
    }

    /// The library's session for one request to this server.
    pub async fn start(&self, server: &Client) -> Result<ClientSession, Error> {
        let mut session = server.start_session().await?;
        if let Some(Times { cluster, operation }) = &self.0 {
            cluster.iter().for_each(|time| session.advance_cluster_time(time));
            operation.iter().for_each(|time| session.advance_operation_time(*time));
        }
        Ok(session)
    }

    /// Remembers what a request has seen.
    pub fn advance(&mut self, session: &ClientSession) {
        if let Some(times) = &mut self.0 {
            let (cluster, operation) = (session.cluster_time().cloned(), session.operation_time());
            *times = Times { cluster, operation };
        }
    }

    pub fn is_causal(&self) -> bool {
        self.0.is_some()
    }

    pub fn take(&mut self) -> Option<SessionToken> {
        Some(Box::new(std::mem::take(self.0.as_mut()?)))
    }

    pub fn resume(&mut self, token: SessionToken) {
        if let Ok(times) = token.downcast() {
            self.0 = Some(*times);
        }
    }
}
