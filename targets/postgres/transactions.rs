//! Operations of several statements.

use async_trait::async_trait;
use splitbrain_checkers::history::Name;

use super::outcome::Trouble;
use super::session::Session;
use super::{DELETE, Pools, READ, WRITE};
use crate::driver::{Client, Reply, Request};
use crate::transaction::{Statements, carry_out, only_reads};

const APPEND: &str = "INSERT INTO splitbrain (key, value) VALUES ($1, $2) ON CONFLICT (key) \
                      DO UPDATE SET value = splitbrain.value || excluded.value";

/// A client whose operations are transactions.
pub struct Transactions {
    pub pools: Pools,
    /// Whether a commit was sent.
    pub is_committing: bool,
}

#[async_trait]
impl Statements for &Session {
    type Error = Trouble;

    async fn read(&mut self, key: &str) -> Result<Option<String>, Trouble> {
        Ok(self.ask(READ, &[key]).await?.into_iter().next())
    }

    async fn write(&mut self, key: &str, text: &str) -> Result<(), Trouble> {
        self.ask(WRITE, &[key, text]).await.map(drop)
    }

    async fn append(&mut self, key: &str, text: &str) -> Result<(), Trouble> {
        self.ask(APPEND, &[key, text]).await.map(drop)
    }
}

#[async_trait]
impl Client for Transactions {
    /// One that only reads goes where reads go, any other to a server that takes writes.
    async fn request(&mut self, request: &Request) -> Reply {
        self.is_committing = false;
        let pool = if only_reads(request) { &self.pools.reads } else { &self.pools.writes };
        let lease = match pool.lease().await {
            Ok(lease) => lease,
            Err(why) => return Reply::Fail(why),
        };
        let mut session = lease.session();
        // The first statement goes with it: that saves waiting for an answer which is always the same.
        let begin = session.ask("BEGIN", &[]);
        let (begun, reply) = tokio::join!(biased; begin, carry_out(&mut session, request));
        let is_begun = begun.is_ok();
        let mut reply = begun.and(reply);
        let commits = matches!(reply, Ok(Reply::Ok(_)));
        // Without a beginning that statement may have been a transaction of its own.
        self.is_committing = commits || !is_begun && !only_reads(request);
        // Whoever uses the connection next begins anew; one that is broken is not used again.
        let ended = session.ask(if commits { "COMMIT" } else { "ROLLBACK" }, &[]).await;
        lease.give_back();
        if commits && let Err(trouble) = ended {
            reply = Err(trouble);
        }
        match reply {
            Ok(reply) => reply,
            // It gave way to another: that is an answer.
            Err(Trouble::Conflict(_)) => Reply::Mismatch,
            Err(trouble) if self.is_committing => trouble.of_a_write(),
            Err(trouble) => Reply::Fail(trouble.text()),
        }
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.pools.delete(DELETE, key).await
    }

    fn changed_nothing(&self) -> bool {
        !self.is_committing
    }
}
